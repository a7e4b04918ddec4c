# SPDX-License-Identifier: MPL-2.0
"""Runs a task once for each request that can fail, and checks the rules of the failure sweep (doc/testing.md)."""
import dataclasses
import itertools
import os
import random
import shutil
import subprocess
import sys
import threading
from typing import Callable, Optional

from faults import BrokerFaults
from state import cluster_state, connect, local_state

OUTAGE_SECONDS = 2  # An outage ends, because some programs wait for the cluster indefinitely.
FOREVER = 2**32 - 1
SAMPLE = 4
REPORTED_MAX = 5
CLEAN_RUNS_MAX = 30
SMALL = random.Random(2).randbytes(20000)  # too large to be stored inline, so that the log carries it
LARGE = random.Random(1).randbytes(70000)  # goes directly to the workers


class Failed(Exception):
    """The task has reported a failure to its user."""


class Place:
    """The directories of one run: `top` in the cluster, which is also a bucket, and `local` on this machine."""

    numbers = itertools.count()

    def __init__(self):
        self.name = f"sweep-{os.getpid()}-{next(self.numbers):05}"
        self.top, self.local = "/" + self.name, os.path.abspath(self.name)
        connect("anna").mkdir(self.top)
        os.mkdir(self.local)

    def store(self, files):
        """Stores a dictionary of relative names and contents in the cluster, as the user anna."""
        for name, content in files.items():
            connect("anna").makedirs(os.path.dirname(f"{self.top}/{name}"), exist_ok=True)
            with connect("anna").open(f"{self.top}/{name}", "wb") as file:
                file.write(content)

    def store_local(self, files):
        for name, content in files.items():
            os.makedirs(os.path.dirname(f"{self.local}/{name}"), exist_ok=True)
            with open(f"{self.local}/{name}", "wb") as file:
                file.write(content)

    def shell(self, script, user="anna"):
        """Runs a bash script in the local directory, with $TOP set. Returns its output, or raises Failed."""
        done = subprocess.run(["bash", "-ec", script], cwd=self.local, stdin=subprocess.DEVNULL, capture_output=True,
                              env={**os.environ, "TOP": self.top, "DFS_USER": user}, errors="backslashreplace")
        assert 0 <= done.returncode < 126, f"{script}: exit status {done.returncode}: {done.stderr}"
        if done.returncode:
            raise Failed(f"exit status {done.returncode}: {done.stderr.strip()}")
        return done.stdout.replace(self.name, "TOP")

    def state(self):
        return cluster_state(self.top) | local_state(self.local)


@dataclasses.dataclass
class Task:
    """One row of the sweep. Each function receives the Place of the run."""

    name: str
    prepare: Callable
    run: Callable  # returns the result that the user sees, or raises Failed
    observe: Callable = Place.state
    repeat: Optional[Callable] = None  # the documented way to finish after a failure, if it is not `run`
    cleanup: Optional[Callable] = None
    injector: Callable = BrokerFaults  # is called once, without arguments
    paths: Optional[set] = None  # exactly these of faults.PATHS occur in the clean run


def differences(expected, found):
    return [f"{key} is {found.get(key, 'missing')} instead of {expected.get(key, 'missing')}"
            for key in sorted(expected.keys() | found.keys(), key=str) if expected.get(key) != found.get(key)]


def damage(before, clean, found):
    """Lists the losses and exposures of a failed run. A fact that the clean run keeps has its old or its new value."""
    lost = [f"{key} is {found.get(key, 'missing')} instead of {before[key]} or {clean[key]}" for key in before
            if key[0] != "exposed" and key in clean and found.get(key) not in (before[key], clean[key])]
    return lost + [str(key) for key in found if key[0] == "exposed" and key not in before and key not in clean]


def attempt(function, place):
    try:
        return function(place)
    except Failed as failure:
        return failure


class Sweep:
    """Holds the clean run of a task, with which every other run is compared."""

    def __init__(self, task):
        self.task, self.injector, self.injected = task, task.injector(), 0
        # A commit can overtake an early reply, and a client stops carrying chunks for a while after a refusal.
        assert any(self.run_cleanly() for _ in range(CLEAN_RUNS_MAX)), f"the task takes the paths {self.paths} instead of {task.paths}"
        assert self.requests, "the injector sees no request"
        assert self.result not in (None, "") or self.clean != self.before, "the task has neither a result nor an effect"

    def run_cleanly(self):
        """Returns True if the run has taken the paths that the task is meant to cover."""
        task, place = self.task, self.prepare()
        self.before = task.observe(place)
        self.injector.start()
        self.result = task.run(place)
        self.requests, self.paths = self.injector.count(), task.paths and self.injector.paths()
        self.clean = task.observe(place)
        self.finish(place)
        return self.paths == task.paths

    def prepare(self):
        place = Place()
        self.task.prepare(place)
        return place

    def finish(self, place):
        if self.task.cleanup:
            self.task.cleanup(place)
        shutil.rmtree(place.local)

    def cases(self):
        """Returns the names of the runs, such as denial:3 for the third request, and denial:3+ for an outage."""
        if os.environ.get("SWEEP_CASE"):
            return os.environ["SWEEP_CASE"].split()
        cases = [f"{failure}:{n}{outage}" for failure in self.injector.failures
                 for n in range(1, self.requests + 1) for outage in ("", "+")]
        if os.environ.get("DFS_LONG"):
            return cases
        size = min(len(cases), int(os.environ.get("SWEEP_SAMPLE", SAMPLE)))
        # Consecutive seeds take consecutive parts of one order, so that they repeat no case.
        order, first = random.Random(self.task.name).sample(cases, len(cases)), (int(os.environ["DFS_SEED"]) - 1) * size
        return [order[(first + i) % len(order)] for i in range(size)]

    def run_with_fault(self, case, place):
        failure, number = case.rstrip("+").split(":")
        end_of_outage = threading.Timer(OUTAGE_SECONDS, self.end_outage, [finished := threading.Event()])
        self.injector.start(failure, int(number), FOREVER if case.endswith("+") else int(number))
        end_of_outage.start()
        try:
            return attempt(self.task.run, place)
        finally:
            finished.set()
            end_of_outage.cancel()
            end_of_outage.join()
            self.injector.stop()

    def end_outage(self, finished):
        """On a slow machine, the outage may not have begun yet."""
        while not self.injector.failed_request() and not finished.wait(OUTAGE_SECONDS):
            pass
        self.injector.stop()

    def violations(self, outcome, place):
        found = self.task.observe(place)
        if not isinstance(outcome, Failed):
            wrong = differences(self.clean | {"the result": self.result}, found | {"the result": outcome})
            return [f"after a success: {text}" for text in wrong]
        wrong = [f"after the failure: {text}" for text in damage(self.before, self.clean, found)]
        again = attempt(self.task.repeat or self.task.run, place)
        # After a lost reply, the work may be complete, so that the repetition finds no source.
        if isinstance(again, Failed) and (found != self.clean or found == self.before):
            wrong.append(f"the repetition failed: {again}")
        elif self.clean == self.before and again != self.result:
            wrong.append(f"the repetition returned {again} instead of {self.result}")
        wrong += [f"after the repetition: {text}" for text in differences(self.clean, self.task.observe(place))]
        return wrong and [f"the task reported: {outcome}"] + wrong

    def check(self, case):
        """Performs one run, prints its violations, and returns True if there are any.

        Caches and resent requests make the number of requests vary. If the run ends before the drawn request,
        another run fails its last request, so that no case of the sample passes without a fault.
        """
        place = self.prepare()
        outcome = self.run_with_fault(case, place)
        request, count = self.injector.failed_request(), self.injector.count()
        self.injected += bool(request)
        wrong = self.violations(outcome, place)
        self.finish(place)
        if wrong:
            print(f"VIOLATION: SWEEP_TASKS={self.task.name} SWEEP_CASE={case} ({request})", *wrong[:12], sep="\n    ", flush=True)
            return True
        drawn = case.rstrip("+").split(":")[1]
        if 0 < count < int(drawn) and not os.environ.get("SWEEP_CASE"):
            return self.check(case.replace(f":{drawn}", f":{count}"))
        return False


def main(tasks):
    """Lists the tasks, or sweeps the task that the command line names."""
    if len(sys.argv) == 1:
        selected = os.environ.get("SWEEP_TASKS", "").split()
        print(*(task.name for task in tasks if task.name in selected or not selected))
        return
    sweep = Sweep(next(task for task in tasks if task.name == sys.argv[1]))
    failed = list(itertools.islice(filter(sweep.check, sweep.cases()), REPORTED_MAX))
    print(f"{sweep.task.name}: {sweep.requests} requests, {sweep.injected} runs with a fault, {len(failed)} with violations")
    sys.exit(bool(failed) or not sweep.injected)
