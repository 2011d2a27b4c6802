"""The model test of a recovery from a disk that was away: the source comes back older than its other backup.

usage: older.py PROGRAM [--seed N] [--count N] [--seconds N]

The first run to the later backup must ask, and an update must leave no difference unnamed.
Needs root and setfacl.
"""

import argparse
import os
import random
import re
import shutil
import sys

from program import Program, Wrong, expect, try_seeds
from tree import Tree, differences, manifest

REFUSED = 3
ACCESS_CHANGES = ["do_chmod", "do_chown", "do_set_list", "do_set_attribute"]


class Older(Program):
    """One source, a disk that stops getting it, and one that gets all."""

    def __init__(self, options, seed, directory):
        super().__init__(options.program, directory)
        self.chance = random.Random(seed)
        self.source = self.place("source")
        os.mkdir(self.source)
        self.tree = Tree(os.fsencode(self.source), self.chance, has_set_ids=True)
        self.tree.add_ballast()
        self.outcome = "nothing differed"

    def describe(self):
        return self.outcome

    def manifest(self):
        """Without the times of directories: each restored entry changes one."""
        entries = manifest(os.fsencode(self.source))
        return {path: {**one, "time": None} if one["mode"][0] == "d" else one for path, one in entries.items()}

    def change(self, count):
        self.log += [self.tree.change() for _ in range(count)]

    def live(self):
        self.change(12)
        self.run("backup", "source", "./later")
        self.change(self.chance.randint(0, 4))
        self.run("backup", "source", "./earlier")
        self.run("run", "backup")
        if self.chance.random() < 0.5:
            self.tree.kinds = ACCESS_CHANGES * 20
        for _ in range(self.chance.randint(1, 3)):
            self.change(self.chance.randint(1, 3))
            self.run("run", "backup")
        self.last = self.manifest()
        shutil.rmtree(self.source)
        os.remove(self.place("holdfast.yaml"))
        self.lose_state()

    def check(self):
        self.run("restore", "--backup", "./earlier", "--in-place")
        now = self.manifest()
        # The guard asks about files. Those in a missing directory are still compared.
        wanted = {path: one for path, one in self.last.items() if path in now or one["mode"][0] != "d"}
        before = differences(wanted, now)
        code, output = self.run("backup", "source", "./later", must_succeed=False)
        if code == 0:
            expect(before, "an older source was saved without a question")
            return
        if code != REFUSED:
            raise Wrong(f"exit code {code}: {output}")
        output = self.run("restore", "[source]:.", "--from", "later", "--update", must_succeed=False)[1]
        kept = {os.fsencode(name) for name in re.findall(r"Note: (.*): kept: it gives less access", output)}
        unnamed = differences(without(self.last, kept), without(self.manifest(), kept))
        expect(unnamed, f"the update leaves differences: {output}")
        self.outcome = "updated, but for entries that give less access" if kept else "updated"
        if not kept:
            self.run("run", "backup")


def without(entries, names):
    """The entries whose paths are not among some names, as the program prints them."""
    return {path: one for path, one in entries.items() if path.decode(errors="backslashreplace").encode() not in names}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    return try_seeds(parser, Older)


if __name__ == "__main__":
    sys.exit(main())
