"""Random changes of a directory tree, and its manifest. Nothing here uses Holdfast."""

import hashlib
import os
import random
import shutil
import stat
import subprocess

NAMES = [b"a", b"a.txt", b"a-1", b"b", b"B", b"log", b"two words", "grün".encode(), b"\xff\xfe", b"x:y", b"end."]
MEBIBYTE = 1 << 20
# Never changes: a source without files needs approval.
ANCHOR = b"anchor"
# Has further names of symbolic links and special files. Other changes do not pick anything in it.
TWINS = b"twins"
BALLAST = b"ballast"
UNCHANGED = (ANCHOR, TWINS, BALLAST)


def walk(top):
    """All paths below a directory, relative to it and sorted."""
    found = []
    for directory, directories, files in os.walk(top):
        if directory == top and b".holdfast" in directories:
            directories.remove(b".holdfast")
        found += [os.path.relpath(os.path.join(directory, name), top) for name in directories + files]
    return sorted(found)


def manifest(top):
    """Kind, content and all metadata of each path."""
    entries, first_names = {}, {}
    for path in walk(top):
        full = os.path.join(top, path)
        info = os.lstat(full)
        names = os.listxattr(full, follow_symlinks=False)
        entry = {
            "mode": stat.filemode(info.st_mode),
            "owner": (info.st_uid, info.st_gid),
            "time": info.st_mtime_ns,
            "attributes": {name: os.getxattr(full, name, follow_symlinks=False) for name in names},
            "device": info.st_rdev,
        }
        if not stat.S_ISDIR(info.st_mode):
            entry["first name"] = first_names.setdefault(info.st_ino, path)
        if stat.S_ISREG(info.st_mode):
            with open(full, "rb") as file:
                entry["content"] = hashlib.sha256(file.read()).hexdigest()
        elif stat.S_ISLNK(info.st_mode):
            entry["content"] = os.readlink(full)
        entries[path] = entry
    return entries


def differences(wanted, found):
    """One line for each path that differs between two manifests."""
    lines = [f"missing: {path}" for path in wanted if path not in found]
    lines += [f"was not there: {path}" for path in found if path not in wanted]
    for path in wanted.keys() & found.keys():
        for key in wanted[path].keys() | found[path].keys():
            if wanted[path].get(key) != found[path].get(key):
                lines.append(f"{path}: {key} is {found[path].get(key)}, not {wanted[path].get(key)}")
    return sorted(lines)


class Tree:
    """A directory that changes at random. Each method whose name begins with do_ is one kind of change."""

    def __init__(self, top, chance, has_set_ids):
        self.top, self.chance = top, chance
        self.mode_bits = 0o7777 if has_set_ids else 0o1777
        self.earlier = []
        # Changes that were added later have their own generator, so that seeds keep their histories.
        self.later = random.Random(str(chance.getstate()))
        with open(os.path.join(top, ANCHOR), "xb"):
            pass
        self.kinds = sorted(name for name in dir(self) if name.startswith("do_"))

    def add_ballast(self):
        """Adds files that never change. The state records a few changes among many files in another way."""
        os.mkdir(os.path.join(self.top, BALLAST))
        for number in range(100):
            with open(os.path.join(self.top, BALLAST, b"%d" % number), "xb"):
                pass

    def change(self):
        """Makes one change, and says which."""
        while True:
            kind = self.chance.choice(self.kinds + ["do_create", "do_overwrite", "do_rename"])
            path = getattr(self, kind)()
            if path:
                return f"{kind[3:]} {os.path.relpath(path, self.top)}{self.change_twin()}"

    def change_twin(self):
        """Sometimes adds, replaces or removes a hard link to a symbolic link, FIFO or device."""
        others = self.paths(stat.S_ISLNK, stat.S_ISFIFO, stat.S_ISCHR)
        if not others or self.later.random() < 0.7:
            return ""
        old, name = self.later.choice(others), self.later.choice([b"1", b"2", b"3"])
        new = os.path.join(self.top, TWINS, name)
        os.makedirs(os.path.dirname(new), exist_ok=True)
        if os.path.lexists(new):
            os.unlink(new)
            if self.later.random() < 0.5:
                return f", remove twin {name}"
        os.link(old, new, follow_symlinks=False)
        return f", twin {name} of {os.path.relpath(old, self.top)}"

    def paths(self, *tests):
        paths = [os.path.join(self.top, path) for path in walk(self.top) if path.split(b"/")[0] not in UNCHANGED]
        return [path for path in paths if not tests or any(test(os.lstat(path).st_mode) for test in tests)]

    def pick(self, *tests):
        paths = self.paths(*tests)
        return self.chance.choice(paths) if paths else None

    def file(self):
        return self.pick(stat.S_ISREG)

    def file_or_directory(self):
        return self.pick(stat.S_ISREG, stat.S_ISDIR)

    def free(self):
        directory = self.pick(stat.S_ISDIR) if self.chance.random() < 0.6 else None
        path = os.path.join(directory or self.top, self.chance.choice(NAMES))
        return None if os.path.lexists(path) else path

    def write(self, path, content, mode="wb"):
        with open(path, mode) as file:
            file.write(content)
        self.earlier.append((path, content))
        return path

    def remove(self, path):
        if stat.S_ISDIR(os.lstat(path).st_mode):
            shutil.rmtree(path)
        else:
            os.unlink(path)
        return path

    def content(self):
        return self.chance.randbytes(self.chance.choice([0, 1, 10, 10, 5000]))

    def do_create(self):
        return (path := self.free()) and self.write(path, self.content())

    def do_create_large(self):
        return (path := self.free()) and self.write(path, self.chance.randbytes(MEBIBYTE + 4096))

    def do_create_sparse(self):
        if path := self.do_create():
            os.truncate(path, 2 * MEBIBYTE)
        return path

    def do_overwrite(self):
        return (path := self.file()) and self.write(path, self.content())

    def do_append(self):
        return (path := self.file()) and self.write(path, self.content(), "ab")

    def do_patch_and_keep_the_time(self):
        if path := self.file():
            info = os.stat(path)
            self.write(path, self.chance.randbytes(min(info.st_size, 8)), "r+b")
            os.utime(path, ns=(info.st_atime_ns, info.st_mtime_ns))
        return path

    def do_bring_back(self):
        path, content = self.chance.choice(self.earlier or [(self.top, b"")])
        parent = os.path.dirname(path)
        is_free = not os.path.lexists(path) or stat.S_ISREG(os.lstat(path).st_mode)
        return is_free and os.path.isdir(parent) and os.path.realpath(parent) == parent and self.write(path, content)

    def do_remove(self):
        return (path := self.pick()) and self.remove(path)

    def do_make_directory(self):
        if path := self.free():
            os.mkdir(path)
        return path

    def do_change_kind(self):
        if path := self.pick():
            was_directory = stat.S_ISDIR(os.lstat(path).st_mode)
            self.remove(path)
            if not was_directory:
                os.mkdir(path)
            self.write(path if was_directory else os.path.join(path, b"inside"), self.content())
        return path

    def do_rename(self):
        old, new = self.pick(), self.free()
        if not old or not new or new.startswith(old + b"/"):
            return None
        os.rename(old, new)
        return new

    def do_swap(self):
        one, other = self.file(), self.file()
        if one == other:
            return None
        for old, new in [(one, one + b"~"), (other, one), (one + b"~", other)]:
            os.rename(old, new)
        return one

    def do_link(self):
        old, new = self.file(), self.free()
        if old and new:
            os.link(old, new)
        return old and new

    def do_symlink(self):
        if path := self.free():
            os.symlink(self.chance.choice(NAMES), path)
        return path

    def do_make_special(self):
        if path := self.free():
            os.mknod(path, 0o640 | self.chance.choice([stat.S_IFIFO, stat.S_IFCHR]), os.makedev(1, 3))
        return path

    def do_chmod(self):
        if path := self.file_or_directory():
            os.chmod(path, self.chance.choice([0o600, 0o640, 0o700, 0o755, 0o1777, 0o2750, 0o4755]) & self.mode_bits)
        return path

    def do_chown(self):
        if path := self.pick():
            os.lchown(path, self.chance.choice([0, 1, 4711]), self.chance.choice([0, 2, 4712]))
        return path

    def do_set_time(self):
        if path := self.pick():
            time = self.chance.randrange(10**18, 17 * 10**17)
            os.utime(path, ns=(time, time), follow_symlinks=False)
        return path

    def do_set_attribute(self):
        if path := self.file_or_directory():
            name = self.chance.choice(["user.a", "trusted.b"])
            if name in os.listxattr(path) and self.chance.random() < 0.5:
                os.removexattr(path, name)
            else:
                os.setxattr(path, name, self.chance.randbytes(6))
        return path

    def do_set_list(self):
        if path := self.file_or_directory():
            choices = [["-m", "u:4713:rw"], ["-m", "g::-,g:4714:r"], ["-b"]]
            choices += [["-d", "-m", "u:4713:r"]] if os.path.isdir(path) else []
            subprocess.run(["setfacl", *self.chance.choice(choices), path], check=True)
        return path
