"""The model test of retention: months pass, runs are killed while they delete, and the state gets lost.

Each snapshot that the rules or a pin keep must come back exactly, with the state and without it.
Takes the arguments of history.py, for a store on this machine. Also needs faketime.
"""

import datetime
import os
import shutil
import sys
import time

from history import History, main
from program import expect

RULES = {
    "days: 9, deleted: 2d": lambda begin, end, today: (today - end).days < 8,
    "daily: 7, deleted: 1d": lambda begin, end, today: (today - end).days < 6,
    "monthly: 12, deleted: 3d": lambda begin, end, today: begin.month != end.month,
    "last: 1, deleted: 1d": lambda begin, end, today: False,
    "monthly: 12": lambda begin, end, today: begin.month != end.month,
}
ROUNDS = 12
# Without the library's shared memory, which a killed process would leave behind.
FAKE_CLOCK = [
    "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1",
    "FAKETIME_DISABLE_SHM=1",
    "FAKETIME_DONT_FAKE_MONOTONIC=1",
    "NO_FAKE_STAT=1",
]


class Months(History):
    """A history with one snapshot every few days."""

    jobs = [f"kind: backup, keep: {{ {rules} }}, max-delete: none" for rules in RULES]

    def __init__(self, options, seed, directory):
        super().__init__(options, seed, directory)
        self.keeps = list(RULES.values())[self.jobs.index(self.job)]
        self.began, self.today = time.time(), datetime.date.today() + datetime.timedelta(days=1)
        self.days, self.pinned = {}, set()

    def start(self, *arguments, state="state", under=()):
        noon = datetime.datetime.combine(self.today, datetime.time(12)).timestamp()
        clock = ["env", *FAKE_CLOCK, f"FAKETIME=+{int(noon - self.began)}"]
        return super().start(*arguments, state=state, under=[*under, *clock])

    def pass_days(self):
        self.today += datetime.timedelta(days=self.chance.randint(1, 6))
        self.log.append(f"it is {self.today}")

    def rotate(self, round):
        """Adds a directory of files, and deletes an earlier one, so that retention has work in each round."""
        os.mkdir(f"{self.source}/day {round}")
        for number in range(4):
            with open(f"{self.source}/day {round}/{number}", "w") as file:
                file.write(f"file {number} of round {round}")
        earlier = f"{self.source}/day {round - self.chance.randint(1, 2)}"
        if os.path.isdir(earlier) and not os.path.islink(earlier):
            shutil.rmtree(earlier)

    def live(self):
        for round in range(ROUNDS):
            # Without changes, a run renames and deletes only for retention.
            if round and self.chance.random() < 0.6:
                self.pass_days()
                self.kill_at(self.chance.choice(["renameat2", "unlinkat"]), self.chance.randint(1, 5))
            if round and self.chance.random() < 0.2:
                self.lose_state()
            self.pass_days()
            self.log += [self.tree.change() for _ in range(self.chance.randint(2, 8) if round else 25)]
            self.rotate(round)
            self.run_approved()
            self.note_snapshot()
            last = max(self.manifests)
            self.days.setdefault(last, self.today)
            if self.chance.random() < 0.2:
                self.run("pin", "copy", str(last))
                self.pinned.add(last)

    def check(self):
        numbers = sorted(self.manifests)
        kept = {numbers[-1], *self.pinned}
        for one, after in zip(numbers, numbers[1:]):
            if self.keeps(self.days[one], self.days[after], self.today):
                kept.add(one)
        listed = {row["number"]: row["state"] for row in self.rows("snapshots", "copy", "--all")}
        inexact = [f"{number}: {listed.get(number)}" for number in kept if listed.get(number) != "exact"]
        expect(inexact, "snapshots that the rules keep are not exact")
        for number in numbers:
            # One that need not be kept is either right or refused.
            if number in listed:
                self.check_restore(number, number in kept, f"with-{number}", "state")
                self.check_restore(number, number in kept, f"without-{number}", f"new-state-{number}")
        self.run("verify", "--read")


if __name__ == "__main__":
    sys.exit(main(Months))
