"""Runs Holdfast for the model tests, and tries their seeds."""

import json
import os
import random
import shutil
import subprocess
import tempfile
import time


class Wrong(Exception):
    """Holdfast did something else than the model expects."""


def expect(problems, what):
    if problems:
        raise Wrong(what + ":\n  " + "\n  ".join(problems))


class Program:
    """Holdfast with its configuration and state in a directory, and a log of what was done."""

    def __init__(self, program, directory):
        self.program, self.directory, self.log = program, directory, []

    def place(self, name):
        return os.path.join(self.directory, name)

    def start(self, *arguments, state="state", under=()):
        self.log.append("holdfast " + " ".join(arguments) + f" --state {state}")
        return subprocess.Popen(
            [*under, self.program, *arguments, "--config", "holdfast.yaml", "--state", state],
            cwd=self.directory,
            env={**os.environ, "AWS_EC2_METADATA_DISABLED": "true"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
        )

    def run(self, *arguments, state="state", must_succeed=True):
        process = self.start(*arguments, state=state)
        output = process.communicate(timeout=300)[0]
        if process.returncode != 0 and must_succeed:
            raise Wrong(f"exit code {process.returncode}: {output}")
        return process.returncode, output

    def rows(self, *arguments, state="state"):
        output = self.run(*arguments, "--json", state=state)[1]
        return [json.loads(line) for line in output.split("\n") if line.startswith("{")]

    def lose_state(self):
        self.log.append("the state is lost")
        shutil.rmtree(self.place("state"), ignore_errors=True)

    def run_approved(self, may_be_partial=False):
        """Random changes also set times back, so a new state may ask whether the source is from an older copy."""
        code, output = self.run("run", "--json", must_succeed=False)
        # A new machine cannot tell that the holder of a bucket's lock was killed.
        deadline = time.monotonic() + 300
        while "its lock expires by itself" in output and time.monotonic() < deadline:
            time.sleep(10)
            code, output = self.run("run", "--json", must_succeed=False)
        rows = [json.loads(line) for line in output.split("\n") if line.startswith("{")]
        asked = [row["id"] for row in rows if "first run to an existing backup" in row.get("message", "")]
        if code != 0 and not asked and not (code == 1 and may_be_partial):
            raise Wrong(f"exit code {code}: {output}")
        for run in asked:
            self.run("approve", run, must_succeed=not may_be_partial)

    def remove(self):
        shutil.rmtree(self.directory)


def try_seed(model, options, seed):
    """Whether a history is right. The files of one that is not stay."""
    directory = os.path.realpath(tempfile.mkdtemp(prefix=f"holdfast-history-{seed}-"))
    history = model(options, seed, directory)
    try:
        history.live()
        history.check()
    except Wrong as wrong:
        print("\n".join(["# " + line for line in history.log]))
        print(f"not ok seed {seed} (files in {directory}): {wrong}", flush=True)
        return False
    history.remove()
    print(f"ok seed {seed}: {history.describe()}", flush=True)
    return True


def try_seeds(parser, model):
    """Reads the arguments, tries the seeds that they ask for, and returns the exit code."""
    parser.add_argument("--seed", type=int, default=random.randrange(10**9))
    parser.add_argument("--count", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=0)
    options = parser.parse_args()
    end, results = time.monotonic() + options.seconds, []
    while len(results) < options.count or time.monotonic() < end:
        results.append(try_seed(model, options, options.seed + len(results)))
    return 0 if all(results) else 1
