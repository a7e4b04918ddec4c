#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Runs the commands of one manual page and checks their output: page.py PAGE [FUNCTIONS]

doc/testing.md describes the markup. The commands for simulated hosts run in one shell, in a PID
namespace, so no process outlives the page. With FUNCTIONS, a file with the functions of
t/hosts/lib.sh, the commands for real hosts run instead, in one shell on each host.
The transcript goes to standard output.
"""
from __future__ import annotations

from dataclasses import dataclass, field
import os
from pathlib import Path
import re
import shlex
import subprocess
import sys
import tempfile
import time

SHOWN_HOME = "/home/me"
EVENTUALLY_SECONDS = 300
SIMULATED, HARNESS = "simulated", "harness"  # the places that are not real hosts
TESTS = Path(__file__).resolve().parent.parent
UNIT = r"(?:[KMGTP]i?B(?:/s)?|B(?:/s)?|[mµun]?s)"


@dataclass
class Step:
    line: int
    place: str
    command: str
    eventually: bool = False
    output: list[str] = field(default_factory=list)

    @property
    def status(self) -> int:
        stated = re.search(r"# exit status (\d+)$", self.command)
        return int(stated[1]) if stated else 0


def next_block(lines: list[str]) -> str:
    start, end = [i for i, line in enumerate(lines) if line.lstrip().startswith("```")][:2]
    return "\n".join(line[lines[start].index("`"):] for line in lines[start + 1:end])


def parse(text: str) -> list[Step]:
    steps: list[Step] = []
    indent: int | None = None  # of the console block that is open
    eventually, place = False, SIMULATED
    lines = text.splitlines()
    for number, line in enumerate(lines, 1):
        if indent is None:
            markup = re.fullmatch(r"\s*<!-- (test|on|hosts|input): (.*) -->", line)
            kind, argument = markup.groups() if markup else ("", "")
            if kind == "on":
                place = argument
            elif (kind, argument) == ("test", "eventually"):
                eventually = True
            elif kind == "input":
                steps.append(Step(number, place, f"{{ {argument}; }} <<'BLOCK'\n{next_block(lines[number:])}\nBLOCK"))
            elif kind:
                steps.append(Step(number, HARNESS if kind == "hosts" else place, argument))
            elif line.strip() == "```console":
                indent, first = line.index("`"), len(steps)
            continue
        line = line[indent:]
        if line == "```":
            indent, eventually = None, False
        elif line.startswith("$ "):
            steps.append(Step(number, place, line[2:], eventually))
        elif len(steps) == first:
            sys.exit(f"line {number}: a console block must begin with a command")
        elif not steps[-1].output and (line == ">" or line.startswith("> ")):
            steps[-1].command += "\n" + line[2:]
        else:
            steps[-1].output.append(line)
    return steps


def generalize(line: str) -> str:
    """Replaces each word with a digit, and its unit, because these differ between runs."""
    line = re.sub(r"[\w.:+-]*\d[\w.:+-]*", "#", line)
    return " ".join(re.sub(rf"# {UNIT}(?!\w)", "#", line).split())


def first_missing(shown: list[str], printed: str) -> str | None:
    """Returns the first shown line that was not printed in that order."""
    lines = iter([generalize(line) for line in printed.splitlines()])
    for line in shown:
        if line.strip() in ("", "..."):
            continue
        pattern = ".*".join(re.escape(generalize(part)) for part in line.split("..."))
        if not any(re.fullmatch(pattern, candidate) for candidate in lines):
            return line
    return None


class Shell:
    """A bash process in one place. It exchanges commands and output through files in SCRATCH."""

    def __init__(self, place: str, scratch: Path) -> None:
        self.scratch = self.scratch_inside = scratch
        self.home = SHOWN_HOME
        if place == SIMULATED:
            self.home = os.environ["HOME"]
            enter, functions = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"], TESTS / "manual/fixtures.sh"
        elif place == HARNESS:
            enter, functions = [], Path(sys.argv[2])
        else:
            scratch.chmod(0o777)
            self.scratch_inside = Path("/shared", scratch.name)
            enter, functions = [str(TESTS / "hosts/lib/enter"), "me", place], TESTS / "lib/wait.sh"
        self.process = subprocess.Popen([*enter, "bash", "-o", "pipefail"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True, cwd=os.environ["HOME"])
        status, printed = self.run(functions.read_text())
        if status:
            sys.exit(f"cannot start a shell ({place}): {printed}")

    def run(self, command: str) -> tuple[int, str]:
        assert self.process.stdin and self.process.stdout
        output = self.scratch / "output"
        (self.scratch / "step").write_text(command.replace(SHOWN_HOME, self.home) + "\n")
        output.unlink(missing_ok=True)  # a background job may still write to it
        inside = shlex.quote(str(self.scratch_inside))
        print(f". {inside}/step >{inside}/output 2>&1 </dev/null; echo $?", file=self.process.stdin, flush=True)
        status = self.process.stdout.readline()
        return int(status or -1), output.read_text(errors="replace").replace(self.home, SHOWN_HOME)


def check(shell: Shell, step: Step) -> str | None:
    """Runs STEP, and returns the reason if it does not behave as the page shows."""
    deadline, pause = time.monotonic() + EVENTUALLY_SECONDS, 0.1
    while True:
        status, printed = shell.run(step.command)
        missing = first_missing(step.output, printed)
        fault = (f"the exit status is {status}, not {step.status}" if status != step.status
                 else f"the output lacks this line: {missing}" if missing else None)
        if not fault or not step.eventually or time.monotonic() > deadline:
            print(f"$ {step.command}\n{printed}", end="", flush=True)
            return fault
        time.sleep(pause)
        pause = min(2 * pause, 2)


def main() -> int:
    page = Path(sys.argv[1])
    real = len(sys.argv) > 2
    shells: dict[str, Shell] = {}
    faults: list[str] = []
    with tempfile.TemporaryDirectory(dir="/run/shared" if real else None) as scratch:
        for step in parse(page.read_text()):
            if real == (step.place == SIMULATED):
                continue
            if step.place not in shells or shells[step.place].process.poll() is not None:  # after a reboot
                shells[step.place] = Shell(step.place, Path(scratch))
            fault = check(shells[step.place], step)
            if fault:
                faults.append(f"FAULT {page}:{step.line}: {fault}")
            if fault and fault.startswith("the exit status"):
                break  # the later commands depend on this one
        for shell in shells.values():
            shell.process.communicate()
    for fault in faults:  # last, because a report of CI shows only the end
        print(fault)
    return int(bool(faults))


if __name__ == "__main__":
    sys.exit(main())
