"""restic as the judge of a repository, and as a second program that works in it."""

import json
import os
import random
import shutil
import subprocess
from collections.abc import Iterator

from tree import differences, manifest

HOST = "other-machine"


class Restic:
    """Runs restic on one repository. Each method that judges yields what is wrong."""

    def __init__(self, program: str, repository: str, directory: str, log: list[str], seed: int) -> None:
        self.password_file = os.path.join(directory, "password")
        with open(os.open(self.password_file, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            file.write(f"a long password is tried faster: {seed}\n")
        self.command = [program, "--repo", repository, "--password-file", self.password_file, "--no-cache"]
        self.directory, self.log, self.chance = directory, log, random.Random(f"restic {seed}")

    def run(self, *arguments: str) -> Iterator[str]:
        self.log.append("restic " + " ".join(arguments))
        done = subprocess.run([*self.command, *arguments], capture_output=True, errors="replace", check=False)
        self.output = done.stdout
        if done.returncode != 0:
            yield done.stdout + done.stderr

    def begin(self) -> Iterator[str]:
        """Some repositories are restic's, in either version of the format."""
        if self.chance.random() < 0.3:
            yield from self.run("init", "--repository-version", self.chance.choice("12"))

    def check(self) -> Iterator[str]:
        yield from self.run("check", "--read-data", "--no-lock")

    def compare(self, source: str) -> Iterator[str]:
        """Restores the last snapshot that Holdfast made, which must be the source."""
        target = os.path.join(self.directory, "by-restic")
        yield from self.run("restore", "latest", "--tag", "holdfast", "--target", target, "--no-lock")
        wanted, found = manifest(os.fsencode(source)), manifest(os.fsencode(target + source))
        yield from self.run("version")
        for entry in wanted.values():
            # That version knows only targets in UTF-8.
            if entry["mode"].startswith("l") and self.output.startswith("restic 0.14"):
                entry["content"] = entry["content"].decode(errors="replace").encode()
        for entry in [*wanted.values(), *found.values()]:
            # restic links only regular files.
            if not entry["mode"].startswith("-"):
                entry.pop("first name", None)
        yield from differences({path: entry for path, entry in wanted.items() if entry["mode"][0] != "s"}, found)
        shutil.rmtree(target)

    def work(self, source: str) -> Iterator[str]:
        """Now and then saves the source as another machine, forgets those snapshots, or prunes."""
        step = self.chance.random()
        if step < 0.5:
            yield from self.run("unlock")
        if step < 0.2:
            yield from self.run("backup", "--host", HOST, source)
        elif step < 0.35:
            yield from self.run("snapshots", "--host", HOST, "--json")
            if own := [snapshot["id"] for snapshot in json.loads(self.output) or []]:
                yield from self.run("forget", *own)
        if 0.2 <= step < 0.5:
            yield from self.run("prune", "--max-unused", "0")
