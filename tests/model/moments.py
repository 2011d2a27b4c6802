"""Runs the daemon beside a source that keeps changing, and checks that each snapshot called exact is a moment of it.

usage: moments.py PROGRAM [--seconds N] [--seed N]

The source has a maildir, a git repository, a database in use, logs and directories that are renamed. A manifest is
taken after each step. Snapshots are restored with the state, and from the backup alone. Needs git.
"""

import argparse
import collections
import dataclasses
import datetime
import json
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import time

from tree import differences, manifest

CONFIG = """
server: { listen: "off" }
stores:
  source: { kind: local, path: source }
  copy: { kind: local, path: copy }
jobs:
  save: { kind: backup, from: source, to: copy, keep: { days: 30 }, max-overwrite: none }
"""
AREAS = ["mail", "git", "database", "logs", "folders"]


@dataclasses.dataclass
class Step:
    area: str
    began: float
    ended: float
    after: dict


def contents(top):
    """The manifest, with the rows of the database instead of its files: a copy of it has no log."""
    entries = {path: entry for path, entry in manifest(os.fsencode(top)).items() if not path.startswith(b"database")}
    database = sqlite3.connect(os.path.join(top, "database/app.db"))
    entries[b"database"] = {"rows": database.execute("SELECT count(*), total(value) FROM items").fetchone()}
    database.close()
    return entries


class Source:
    """Each method that is named after an area makes one step in it."""

    def __init__(self, top, chance):
        self.top, self.chance, self.count = top, chance, 0
        for directory in ["mail/tmp", "mail/new", "mail/cur", "git", "database", "logs", "folders/0/deep"]:
            os.makedirs(self.place(directory))
        self.connection = sqlite3.connect(self.place("database/app.db"), isolation_level=None)
        self.connection.executescript("PRAGMA journal_mode = WAL; CREATE TABLE items (value)")
        self.log = open(self.place("logs/app.log"), "ab", buffering=0)
        self.run_git("init", "-q")

    def place(self, name):
        return os.path.join(self.top, name)

    def pick(self, directory):
        names = sorted(os.listdir(self.place(directory)))
        return self.place(f"{directory}/{self.chance.choice(names)}") if names else None

    def write(self, path):
        with open(path, "wb") as file:
            file.write(self.chance.randbytes(self.chance.randint(1, 3000)))

    def run_git(self, *arguments):
        options = ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "maintenance.auto=false"]
        subprocess.run(["git", "-C", self.place("git"), *options, *arguments], check=True)

    def step(self):
        area, began = self.chance.choice(AREAS), time.time()
        self.count += 1
        getattr(self, area)()
        return Step(area, began, time.time(), contents(self.top))

    def mail(self):
        new, read, fate = self.pick("mail/new"), self.pick("mail/cur"), self.chance.random()
        if new and fate < 0.35:
            os.rename(new, self.place(f"mail/cur/{os.path.basename(new)}:2,S"))
        elif read and fate < 0.6:
            os.unlink(read)
        else:
            self.write(self.place(f"mail/tmp/{self.count}"))
            os.link(self.place(f"mail/tmp/{self.count}"), self.place(f"mail/new/{self.count}"))
            os.unlink(self.place(f"mail/tmp/{self.count}"))

    def git(self):
        self.write(self.place(f"git/{self.chance.randrange(5)}"))
        self.run_git("add", ".")
        self.run_git("commit", "-qm", "change")
        if self.chance.random() < 0.15:
            self.run_git("gc", "-q")

    def database(self):
        self.connection.execute("INSERT INTO items VALUES (?)", [self.count])

    def logs(self):
        self.log.write(b"line %d\n" % self.count)
        if self.chance.random() < 0.2:
            self.log.close()
            os.rename(self.place("logs/app.log"), self.place("logs/app.log.1"))
            self.log = open(self.place("logs/app.log"), "ab", buffering=0)

    def folders(self):
        folder = self.pick("folders")
        if self.chance.random() < 0.5:
            self.write(f"{folder}/deep/{self.chance.randrange(10)}")
        else:
            os.rename(folder, self.place(f"folders/{self.count}"))


class Trial:
    def __init__(self, program, directory):
        self.program, self.directory, self.steps = program, directory, []

    def start(self, *arguments, output=subprocess.PIPE):
        environment = {"HOLDFAST_CONFIG": "holdfast.yaml", "HOLDFAST_STATE": "state"}
        return subprocess.Popen(
            [self.program, *arguments],
            cwd=self.directory,
            env={**os.environ, **environment, "AWS_EC2_METADATA_DISABLED": "true"},
            stdout=output,
            stderr=subprocess.STDOUT,
            errors="replace",
        )

    def rows(self, *arguments):
        lines = self.start(*arguments, "--json").communicate()[0].split("\n")
        return [json.loads(line) for line in lines if line.startswith("{")]

    def live(self, chance, seconds):
        """Makes bursts of steps, some of them during a full scan."""
        source = Source(os.path.join(self.directory, "source"), chance)
        self.steps.append(source.step())
        with open(os.path.join(self.directory, "daemon.log"), "w") as log:
            daemon = self.start("daemon", output=log)
            try:
                end = time.monotonic() + seconds
                while time.monotonic() < end:
                    time.sleep(chance.uniform(0, 8))
                    scan = self.start("run", output=log) if chance.random() < 0.2 else None
                    for _ in range(chance.randint(1, 6)):
                        time.sleep(chance.choice([0, 0.02, 0.1, 0.5]))
                        self.steps.append(source.step())
                    if scan:
                        scan.wait()
            finally:
                daemon.terminate()
                daemon.wait()

    def judge(self, found, began, ended):
        """The differences to the nearest moment of a run. The area of a step under way has no manifest."""
        verdicts = []
        for step, following in zip(self.steps, self.steps[1:] + [None]):
            if step.began > ended or (following and following.ended < began):
                continue
            lines = differences(step.after, found)
            verdicts.append((len(lines), "exact", lines))
            if following and following.began < ended and not self.differs_outside(step, following.area, found):
                verdicts.append((0.5, "exact but for a step under way", []))
        return min(verdicts)[1:]

    @staticmethod
    def differs_outside(step, area, found):
        one, other = (
            {path: entry for path, entry in entries.items() if not path.startswith(area.encode())}
            for entries in (step.after, found)
        )
        return one != other

    def restore(self, snapshot, *command):
        """What comes back, or the output if the restore fails."""
        back = os.path.join(self.directory, "back")
        shutil.rmtree(back, ignore_errors=True)
        process = self.start("restore", *command, "--at", str(snapshot["number"]), "--to", back)
        output = process.communicate()[0]
        return contents(back) if process.returncode == 0 else output

    def check(self):
        counts = collections.Counter()
        runs = {run["id"]: run for run in self.rows("history", "--limit", "1000000") if "ended" in run}
        for snapshot in self.rows("snapshots", "copy", "--all"):
            if snapshot["state"] != "exact":
                counts[snapshot["state"]] += 1
                continue
            run = runs[snapshot["run"]]
            began, ended = (datetime.datetime.fromisoformat(run[key]).timestamp() for key in ("started", "ended"))
            for command in (["copy:."], ["--backup", "./copy"]):
                found = self.restore(snapshot, *command)
                verdict, lines = ("", [found]) if isinstance(found, str) else self.judge(found, began, ended)
                counts["wrong restores" if lines else f"restores {verdict}"] += 1
                if lines:
                    print(f"# snapshot {snapshot['number']}, {' '.join(command)}:", *lines[:10], sep="\n#   ")
        return counts


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--seconds", type=int, default=1800)
    parser.add_argument("--seed", type=int, default=random.randrange(10**9))
    options = parser.parse_args()
    directory = os.path.realpath(tempfile.mkdtemp(prefix="holdfast-moments-"))
    os.mkdir(os.path.join(directory, "copy"))
    with open(os.path.join(directory, "holdfast.yaml"), "w") as file:
        file.write(CONFIG)
    trial = Trial(options.program, directory)
    trial.live(random.Random(options.seed), options.seconds)
    counts = trial.check()
    summary = f"exact snapshots are moments of the source (seed {options.seed}, {len(trial.steps)} steps)"
    summary += "".join(f", {count} {name}" for name, count in sorted(counts.items()))
    if counts["wrong restores"] or not counts["restores exact"]:
        print(f"not ok {summary}; files in {directory}")
        return 1
    shutil.rmtree(directory)
    print(f"ok {summary}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
