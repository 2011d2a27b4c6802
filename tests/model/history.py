"""The model test of snapshots: random histories, each restored and compared with manifests taken at the time.

usage: history.py PROGRAM STORE [--files DIR] [--untrusted] [--listed] [--restic PROGRAM REPOSITORY]
                  [--seed N] [--count N] [--seconds N]

STORE is the destination's configuration, such as "kind: local, path: /mnt/disk/NAME". NAME stands for a name that each
history gets. DIR, with NAME too, is where the files of that store are on this machine; some histories damage them.
With --untrusted no file gets set-id bits: others than root can write such a store, so its catalog does not grant them.
With --listed the job has a list of sources.
With --restic the store has restic's format. That program judges it after each step, and works in it between them.
Needs root, rsync, setfacl and strace.
"""

import argparse
import base64
import os
import random
import shutil
import subprocess
import sys
import time

from program import Program, Wrong, expect, try_seeds
from restic import Restic
from tree import Tree, differences, manifest, walk

JOBS = [
    "kind: backup, keep: { days: 30 }",
    "kind: backup, keep: { days: 30 }",
    "kind: backup",
    "kind: backup, keep: { last: 1 }",
    "kind: backup, keep: { last: 2 }",
    "kind: mirror, extraneous: delete, max-delete: none",
    "kind: mirror",
    "kind: copy",
]
RUNS = 6


class History(Program):
    """One source, its destination, and what the source was at each snapshot."""

    jobs = JOBS

    def __init__(self, options, seed, directory):
        super().__init__(options.program, directory)
        self.chance = random.Random(seed)
        # Accidents have their own generator, so that the trees of a seed do not depend on them.
        self.accidents = random.Random(f"accidents {seed}")
        name = f"h{seed}-{os.getpid()}"
        self.files = options.files and options.files.replace("NAME", name)
        self.job = self.chance.choice([job for job in self.jobs if "backup" in job or not options.restic])
        self.log, self.manifests, self.is_damaged = [self.job], {}, False
        # New paths that a lost run may have copied. Nothing tells them from the files of others.
        self.unrecorded = set()
        self.source = self.place("source")
        os.makedirs(self.source)
        if self.files:
            os.makedirs(self.files)
        self.tree = Tree(os.fsencode(self.source), self.chance, has_set_ids=not options.untrusted)
        if seed % 4 == 3:
            self.tree.add_ballast()
        store, self.restic = options.store.replace("NAME", name), None
        if options.restic:
            self.restic = Restic(options.restic[0], options.restic[1].replace("NAME", name), directory, self.log, seed)
            store += f', format: restic, password: "file:{self.restic.password_file}"'
        self.store = store
        # "holdfast backup" makes a list, whose sources each have a directory in the copy.
        self.sources, self.top = ("[source]", "source/") if options.listed else ("source", "")
        self.configure()

    def configure(self, more=""):
        with open(self.place("holdfast.yaml"), "w") as file:
            file.write(
                f"stores:\n  source: {{ kind: local, path: source }}\n"
                f"  copy: {{ {self.store} }}\n"
                f"jobs:\n  save: {{ {self.job}{more}, from: {self.sources}, to: copy, max-overwrite: none }}\n"
            )

    def describe(self):
        return f"{len(self.manifests)} snapshots; {self.job}"

    def remove(self):
        super().remove()
        if self.files:
            shutil.rmtree(self.files)

    def live(self):
        """Changes the source and saves it, several times. Runs are killed, and the state or machine gets lost."""
        duration = 0
        self.ask_restic(Restic.begin)
        for round in range(RUNS):
            for _ in range(self.chance.randint(1, 6) if round else 12):
                self.log.append(self.tree.change())
            fate = self.chance.random() if round else 1
            if fate < 0.2:
                self.kill_a_run(self.chance.uniform(0.3, 1) * duration)
            elif fate < 0.3:
                self.lose_state()
                self.run_approved(may_be_partial=bool(self.unrecorded))
            elif round and self.accidents.random() < 0.3:
                self.lose_a_run(duration)
            began = time.monotonic()
            # A server can complete a request of the killed run during the next one, which then skips that file.
            if self.run("run", must_succeed=fate >= 0.2 and not self.unrecorded)[0] != 0 or self.unrecorded:
                self.settle_conflicts()
                self.run("run")
            duration = time.monotonic() - began
            self.note_snapshot()
            self.ask_restic(Restic.check)
            self.ask_restic(Restic.compare, self.source)
            self.ask_restic(Restic.work, self.source)
        # The machine can be lost in the middle of a run.
        if self.chance.random() < 0.3:
            self.log += [self.tree.change() for _ in range(6)]
            self.kill_a_run(self.chance.uniform(0.5, 1) * duration)

    def lose_a_run(self, duration):
        """The state is lost in the middle of a run, and sometimes the source too. The backup goes on."""
        if self.files and not self.restic:
            self.kill_at("renameat2", self.accidents.randint(1, 6))
        else:
            self.kill_a_run(self.accidents.uniform(0.5, 1) * duration)
        self.lose_state()
        saved = self.manifests[max(self.manifests)]
        self.unrecorded |= {path for path in walk(os.fsencode(self.source)) if path not in saved}
        if self.accidents.random() < 0.4:
            self.restore_source()
        if self.accidents.random() < 0.5:
            self.log += [self.tree.change() for _ in range(2)]
        self.run_approved(may_be_partial=True)

    def settle_conflicts(self):
        """Follows the advice for new paths of a lost run that are in the way. No other path may be."""
        rows = [row for row in self.rows("findings") if row.get("code") == "conflict"]
        paths = [base64.b64decode(row["path_b64"]) if "path_b64" in row else row["path"].encode() for row in rows]
        paths = [path.removeprefix(self.top.encode()) for path in paths]
        others = [path for path in paths if not any((one + b"/").startswith(path + b"/") for one in self.unrecorded)]
        expect([str(path) for path in others], "own copies count as conflicts")
        if paths:
            self.configure(", conflict: overwrite")

    def restore_source(self):
        """Replaces the source by its last snapshot, as on a new machine."""
        self.log.append("the source is lost")
        shutil.rmtree(self.source)
        os.mkdir(self.source)
        number = max(self.manifests)
        code, output = self.run("restore", "source:.", "--at", str(number), must_succeed="last" not in self.job)
        if code == 0:
            expect(differences(self.manifests[number], manifest(os.fsencode(self.source))), "the source is not back")

    def kill_at(self, call, number):
        """Kills a run when one of its threads begins that many system calls of a kind."""
        tracer = ["strace", "-f", "-o", os.devnull, "-e", f"trace={call}"]
        self.start("run", under=[*tracer, "-e", f"inject={call}:signal=KILL:when={number}"]).communicate(timeout=300)
        self.log.append(f"killed at {call} {number}")

    def kill_a_run(self, seconds):
        process = self.start("run")
        try:
            process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            process.kill()
            process.communicate()
            self.log.append(f"killed after {seconds:.3f} s")
            self.ask_restic(Restic.check)

    def ask_restic(self, step, *arguments):
        if self.restic:
            expect(list(step(self.restic, *arguments)), f"restic objects in the step '{step.__name__}'")

    def note_snapshot(self):
        last = self.rows("snapshots", "copy", "--limit", "1")[0]
        now = manifest(os.fsencode(self.source))
        if last["state"] != "exact":
            raise Wrong(f"a run succeeded, and its snapshot is {last['state']}")
        if last["number"] in self.manifests:
            expect(differences(now, self.manifests[last["number"]]), "the source changed without a new snapshot")
            return
        files = sum(not entry["mode"].startswith("d") for entry in now.values())
        expect([f"{last['files']} instead of {files}"] * (last["files"] != files), "the number of files is wrong")
        self.manifests[last["number"]] = now
        subprocess.run(["cp", "-a", self.source, self.place(f"was-{last['number']}")], check=True)

    def damage(self):
        """Changes a byte of a stored file, cuts it short or deletes it."""
        paths = sorted(os.path.join(top, name) for top, _, names in os.walk(self.files) for name in names)
        paths = [path for path in paths if not os.path.islink(path) and os.path.isfile(path) and os.path.getsize(path)]
        path, how = self.chance.choice(paths), self.chance.choice(["change", "cut", "delete"])
        info = os.stat(path)
        self.log.append(f"damage: {how} {os.fsencode(path)}")
        self.is_damaged = True
        if how == "delete":
            os.unlink(path)
            return
        with open(path, "r+b") as file:
            offset = file.seek(self.chance.randrange(info.st_size))
            if how == "cut":
                file.truncate()
            else:
                byte = file.read(1)[0]
                file.seek(offset)
                file.write(bytes([byte ^ 0x20]))
        os.utime(path, ns=(info.st_atime_ns, info.st_mtime_ns))

    def check(self):
        """Restores each snapshot with the state and without it."""
        listed = {row["number"]: row["state"] for row in self.rows("snapshots", "copy", "--all")}
        if "last" not in self.job:
            inexact = [f"{number}: {listed.get(number)}" for number in self.manifests if listed.get(number) != "exact"]
            expect(inexact, "snapshots that the rules keep are not exact")
        self.check_diff()
        if self.files and self.chance.random() < 0.3:
            self.damage()
        for number in self.manifests:
            is_exact = listed.get(number) == "exact" and not self.is_damaged
            self.check_restore(number, is_exact, f"with-{number}", "state")
            self.check_restore(number, is_exact, f"without-{number}", f"new-state-{number}")
        # What a restore of one snapshot left becomes another one.
        first, second = (self.chance.choice(list(self.manifests)) for _ in range(2))
        self.check_restore(
            second, listed.get(second) == "exact" and not self.is_damaged, f"with-{first}", "state", "--exact"
        )

    def check_restore(self, number, is_exact, name, state, *options):
        wanted = self.manifests[number]
        command = ["restore", f"copy:{self.top}.", "--at", str(number), "--to", f"./{name}", *options]
        code, output = self.run(*command, state=state, must_succeed=is_exact)
        if code != 0:
            expect([output] * ("Unhandled" in output or code < 0), "the restore crashed")
            return
        expect(differences(wanted, manifest(os.fsencode(self.place(name)))), f"{name} is not snapshot {number}")
        judge = ["rsync", "-aHAXn", "--checksum", "--delete", "--itemize-changes", "--exclude=/.holdfast"]
        judged = subprocess.run(
            [*judge, self.place(f"was-{number}/"), self.place(name)], capture_output=True, check=True
        )
        lines = [str(line) for line in judged.stdout.splitlines() if not line.endswith(b" ./")]
        expect(lines, f"rsync finds differences in {name}")

    def check_diff(self):
        first, last = min(self.manifests), max(self.manifests)
        then, now = self.manifests[first], self.manifests[last]
        rows = self.rows("diff", f"copy:{self.top}.", "--from", str(first), "--to", str(last))
        added = sum(row["change"] in ("added", "renamed") for row in rows)
        removed = sum(row["change"] in ("removed", "renamed") for row in rows)
        before, after = ({(path, entry["mode"][0] == "d") for path, entry in one.items()} for one in (then, now))
        wanted = (len(after - before), len(before - after))
        expect([f"{(added, removed)} instead of {wanted}"] * ((added, removed) != wanted), "diff counts wrongly")


def main(model):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("store")
    parser.add_argument("--files")
    parser.add_argument("--untrusted", action="store_true")
    parser.add_argument("--listed", action="store_true")
    parser.add_argument("--restic", nargs=2)
    return try_seeds(parser, model)


if __name__ == "__main__":
    sys.exit(main(History))
