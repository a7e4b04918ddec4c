# SPDX-License-Identifier: MPL-2.0
"""A cluster on this machine that is filled with synthetic files, for t/bench/scale.py. The observed broker is b1."""
from __future__ import annotations

import contextlib
import json
import multiprocessing
import os
import random
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import page_cache

FULL_SIZE = 20_000_000
MEMORY = 2 << 30
TIMEOUT = 4 * 3600


def run(*command: str | Path | int) -> str:
    result = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode:
        sys.exit(f"failed: {' '.join(map(str, command))}")
    return result.stdout


def succeeds(*command: str | Path) -> bool:
    return subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False).returncode == 0


def wait_until(condition: Callable[[], object], what: str) -> None:
    begun = time.monotonic()
    while not condition():
        waited = time.monotonic() - begun
        if waited > TIMEOUT:
            sys.exit(f"timed out while waiting until {what}")
        time.sleep(min(0.1 + waited / 10, 5))


@contextlib.contextmanager
def repeating(action: Callable[[], None], pause: float) -> Iterator[None]:
    """Repeats ACTION in another process, where it cannot delay the measuring thread."""
    context = multiprocessing.get_context("fork")
    stop = context.Event()

    def loop() -> None:
        while not stop.wait(pause):
            action()

    process = context.Process(target=loop)
    process.start()
    try:
        yield
    finally:
        stop.set()
        process.join()
    if process.exitcode:
        sys.exit(f"the background task {action.__name__} has failed")


class Cluster:
    def __init__(self, directory: Path, files: int, cgroup: Path | None) -> None:
        self.directory = directory
        self.files = files
        self.cgroup = cgroup
        self.broker = directory / "data/b1"
        self.databases = [self.broker / "namespace/data.mdb", self.broker / "locations/data.mdb"]
        self.random = random.Random(files)
        self.filled: dict[str, Any] = {}

    def control(self, command: str, *arguments: str) -> None:
        run("dfs-cluster", "-q", command, self.directory, *arguments)

    def create(self, fill: Path, workers: int, *options: str) -> None:
        """Leaves the cluster stopped."""
        run("dfs-cluster", "-q", "init", self.directory, "--base-port", 0, "--workers", workers, "--inline-max", 0, *options)
        os.environ["DFS_CONFIG"] = str(self.directory / "cluster.cfg")
        self.start_in_order()
        self.wait_until_healthy()
        wait_until((self.broker / "namespace/check").exists, "the first daily check has ended")
        self.control("stop")
        shutil.rmtree(self.broker / "journal")
        for path in [*self.directory.glob("data/w*/names"), *self.directory.glob("logs/*")]:
            path.unlink()
        self.filled = json.loads(run(fill, self.directory / "cluster.cfg", self.files))

    def start(self, *nodes: str) -> None:
        self.control("start", *nodes)
        if self.cgroup:
            (self.cgroup / "cgroup.procs").write_text(str(self.pid("b1")))

    def start_in_order(self) -> None:
        """The first three workers to join keep the metadata backup, and others replace them while they are absent."""
        first = self.workers(with_backup=True)
        self.start("b1", *first)
        wait_until(lambda: sum(worker["state"] == "up" for worker in self.status().get("workers", [])) == len(first),
                   "the first workers are up")
        self.start()

    @contextlib.contextmanager
    def configured(self, section: str) -> Iterator[None]:
        """Runs the broker with an additional section in cluster.cfg."""
        config = self.directory / "cluster.cfg"
        original = config.read_text()

        def restart_with(text: str) -> None:
            self.control("stop", "b1")
            config.write_text(text)
            self.start("b1")
            self.wait_until_healthy()

        restart_with(f"{original}\n{section}")
        yield
        restart_with(original)

    def pid(self, node: str) -> int:
        return int(re.findall(r"^pid (\d+)", (self.directory / f"run/{node}.ready").read_text(), re.M)[0])

    def logged(self, node: str, event: str) -> int:
        return (self.directory / f"logs/{node}.log").read_text().count(f" {event} ")

    def status(self) -> dict[str, Any]:
        result = subprocess.run(["dfs-client", "status", "--json"], capture_output=True, check=False)
        return dict(json.loads(result.stdout or "{}"))

    def wait_until_healthy(self) -> None:
        wait_until(lambda: self.status().get("health") == "ok", "the cluster is healthy")

    def leader(self) -> str | None:
        return next((broker["name"] for broker in self.status().get("brokers", []) if broker["role"] == "leader"), None)

    def elect(self, broker: str) -> None:
        wait_until(lambda: succeeds("dfs-client", "admin", "brokers", "transfer", broker) and self.leader() == broker,
                   f"{broker} leads")
        self.wait_until_healthy()

    def random_file(self) -> str:
        number = self.random.randrange(self.files)
        return f"/data/{number // 1000}/IMG_{number:08}.jpg"

    def workers(self, with_backup: bool) -> list[str]:
        names = sorted(path.name for path in self.directory.glob("data/w*"))
        return names[:3] if with_backup else names[3:]

    def faults(self, node: str = "b1") -> int:
        """Returns the pages that a node has read from its databases. LMDB reads one page for each major fault."""
        return int(Path(f"/proc/{self.pid(node)}/stat").read_text().rsplit(") ", 1)[1].split()[9])

    def pages(self, key: str) -> float:
        """Returns the pages of all files that the broker has read from the disk (read_bytes) or has written (wchar)."""
        return page_cache.counter(self.pid("b1"), "io", key) / page_cache.PAGE

    def evict(self, node: str, running: bool) -> None:
        for path in (self.directory / "data" / node).rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                page_cache.evict(path, self.pid(node) if running and path.name == "data.mdb" else None)

    def cache_limit(self) -> int:
        """Returns the cache for the databases: the rest of 2 GiB at the full size, and the same share at any other."""
        return (MEMORY - 1024 * page_cache.counter(self.pid("b1"), "status", "RssAnon")) * self.files // FULL_SIZE

    def cached_bytes(self) -> int:
        return sum(map(page_cache.cached_bytes, self.databases))

    def limit_cache(self) -> None:
        if self.cgroup and self.files >= FULL_SIZE:
            return
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, IndexError):  # the broker is restarting
            page_cache.trim(self.databases, self.pid("b1"), self.cache_limit())
