"""Restores parts of a tree whose permissions keep changing, and lets the kernel judge who can read what.

usage: access.py PROGRAM [--restic] [--seed N] [--count N] [--seconds N]

A restore without --force must show nobody a file that they could not read before or in the snapshot. It must not keep
anybody from a file that is there, unless its directory was made anew since the last run. One that the restore of an
earlier snapshot has made counts as that for a restore of the last one. Needs root and setfacl.
"""

import argparse
import os
import random
import shutil
import subprocess
import sys

from program import Program, expect, try_seeds

CONFIG = """
stores:
  source: { kind: local, path: source }
  copy: { kind: local, path: copy FORMAT }
jobs:
  save: { kind: backup, from: source, to: copy, keep: { days: 30 }, max-overwrite: none }
"""
USERS = {7001: [7101], 7002: [7102], 7003: [7101, 7102], 7004: []}


class Access(Program):
    """Each file has a text of its own, by which it is known."""

    def __init__(self, options, seed, directory):
        super().__init__(options.program, directory)
        self.chance, self.count = random.Random(seed), 0
        self.format = ', format: restic, password: "file:password"' if options.restic else ""
        self.snapshots, self.ever, self.made, self.made_as_earlier = {}, set(), [], set()

    def describe(self):
        return f"{len(self.snapshots)} snapshots"

    def shell(self, command):
        self.log.append(command)
        subprocess.run(f"umask 022; {command}", shell=True, cwd=self.directory, check=True)

    def walk(self, top):
        found = sorted(os.walk(self.place(top)))
        return [(os.path.relpath(path, self.directory), names) for path, _, names in found if ".holdfast" not in path]

    def directories(self):
        return [path for path, _ in self.walk("source")]

    def files(self, top="source"):
        return [f"{path}/{name}" for path, names in self.walk(top) for name in sorted(names)]

    def read(self, paths, **user):
        command = ["cat", "/dev/null", *paths]
        return subprocess.run(command, cwd=self.directory, capture_output=True, text=True, **user).stdout.split()

    def paths(self, top="source"):
        files = self.files(top)
        return dict(zip(self.read(files), files, strict=True))

    def readers(self, top="source"):
        files = self.files(top)
        return {
            (user, text)
            for user, groups in USERS.items()
            for text in self.read(files, user=user, group=user, extra_groups=groups)
        }

    def write(self, directory):
        self.count += 1
        self.shell(f"echo t{self.count} > {directory}/{self.chance.choice(['x', 'y', f'z{self.count}'])}")

    def set_access(self, directory):
        pick = self.chance.choice
        commands = [
            f"chmod {pick(['700', '711', '750', '755', '770'])} $d",
            f"chgrp {pick([0, 7101, 7102])} $d; chmod {pick(['750', '770'])} $d",
            f"chown {pick([0, 7001, 7002])} $d; chmod {pick(['700', '750'])} $d",
            f"setfacl -b $d; chmod o= $d; setfacl -m u:{pick([7001, 7002, 7004])}:rx $d",
            "setfacl -b $d",
        ]
        self.shell(f"d={directory}; {pick(commands)}")

    def make(self, directory):
        self.shell(f"mkdir -p {directory}")
        self.made.append(directory)
        self.write(directory)
        self.write(directory)
        if self.chance.random() < 0.7:
            self.set_access(directory)

    def change(self):
        for _ in range(self.chance.randint(1, 4)):
            directory, kind = self.chance.choice(self.directories()), self.chance.randrange(6)
            if kind < 2:
                self.set_access(directory)
            elif kind == 2:
                self.write(directory)
            elif kind < 5 and len(self.files()) > 4:
                self.shell(f"rm {self.chance.choice(self.files())}")
            elif len(self.files()) - len(self.files(directory)) > 2:
                self.shell(f"rm -r {directory}")
                if self.chance.random() < 0.5:
                    self.save()
                if self.chance.random() < 0.7:
                    self.make(directory)

    def save(self):
        self.run_approved()
        readers, self.made = self.readers(), []
        self.ever |= readers
        last = self.rows("snapshots", "copy")[0]["number"]
        self.snapshots.setdefault(last, (readers, self.files() + self.directories()))

    def live(self):
        os.chmod(self.directory, 0o755)
        with open(self.place("holdfast.yaml"), "w", encoding="utf-8") as file:
            file.write(CONFIG.replace("FORMAT", self.format))
        self.shell("mkdir source; mkdir -m 700 copy; echo top > source/top")
        self.shell(f"umask 077; echo {'0123456789abcdef' * 2} > password")
        expect(["nobody can read the source"] if not self.readers() else [], "the set-up")
        for directory in ["a", "a/c", "b", "b/d"]:
            self.make(f"source/{directory}")
        self.save()
        for _ in range(self.chance.randint(1, 3)):
            self.change()
            self.save()
        if self.chance.random() < 0.5:
            self.shell("rm -r source")
            self.lose_state()
            password = ["--password-file", "password"] if self.format else []
            self.run("restore", "--backup", "copy", "--in-place", *password)
            if self.chance.random() < 0.6:
                self.save()
        if self.chance.random() < 0.5:
            self.change()

    def check(self):
        for _ in range(3):
            number = self.chance.choice(list(self.snapshots))
            readers, paths = self.snapshots[number]
            restore = ["restore", "source:" + os.path.relpath(self.chance.choice(paths), "source"), "--from", "copy"]
            if self.chance.random() < 0.7:
                restore += ["--at", str(number)]
            else:
                readers = self.ever
            check = self.check_elsewhere if self.chance.random() < 0.2 else self.check_in_place
            check(restore, readers)

    def check_in_place(self, restore, allowed):
        before, there, directories = self.readers(), self.paths(), set(self.directories())
        self.run(*restore, must_succeed=False)
        after = self.readers()
        opened = [(user, text) for user, text in after - before if text in there or (user, text) not in allowed]
        expect([f"{user} reads {text}" for user, text in opened], "access was given")
        is_earlier = "--at" in restore and restore[-1] != str(max(self.snapshots))
        made = tuple(f"{directory}/" for directory in [*self.made, *([] if is_earlier else self.made_as_earlier)])
        closed = [f"{user} {there[text]}" for user, text in before - after if not there[text].startswith(made)]
        expect(closed, "access was taken")
        if is_earlier:
            self.made_as_earlier |= set(self.directories()) - directories

    def check_elsewhere(self, restore, allowed):
        shutil.rmtree(self.place("back"), ignore_errors=True)
        self.run(*restore, "--to", "./back", must_succeed=False)
        # The owner of what is restored keeps access.
        owners = {os.stat(self.place(path)).st_uid for path, _ in self.walk("back")[:2]}
        opened = [f"{user} reads {text}" for user, text in self.readers("back") - allowed if user not in owners]
        expect(opened, "access was given elsewhere")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--restic", action="store_true")
    return try_seeds(parser, Access)


if __name__ == "__main__":
    sys.exit(main())
