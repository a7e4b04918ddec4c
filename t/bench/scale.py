#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Compares the costs of a broker at two numbers of files. It needs root, and a $TMPDIR on a disk.

For each size, t/bench/fill writes the real tables of one broker and the real stores of eight workers. Each file has one chunk
of 100 bytes with two replicas. The real daemons then run on these data. The pages that a node reads are those of its
databases, and have 4 KiB.

At 20 million files, the broker has 2 GiB including the page cache of its databases. At other sizes, the same share of the
databases is cached. The benchmark enforces that limit by evicting random ranges five times a second, which is harsher than a
cgroup, because it also evicts the most used pages. With --cgroup, the kernel enforces the limit at the full size.
"""
from __future__ import annotations

import argparse
import importlib
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from scale_cluster import Cluster, repeating, run, succeeds, wait_until

# By the number of brokers. Each file is also in a copy of the namespace, three backups and two replicas.
DISK_BYTES_PER_FILE = {1: 3300, 2: 3800}
COMMIT_SECONDS = 5.5
OPERATIONS = 200
WARM_UP_SECONDS = 300
LIMIT_PAUSE = 0.2
WRITER_PAUSE = 0.05

# The title of each row, and the kind and the value of its goal.
ROWS: dict[str, tuple[str, str, float]] = {
    "start": ("pages read: start after kill -9", "growth", 1.5),
    "files": ("  and from the journal and other files", "", 0),
    "election": ("pages read: election", "growth", 1.5),
    "worker": ("pages read: restart of a worker", "growth", 1.5),
    "status": ("pages read: status", "growth", 1.5),
    "policy": ("pages read: policy for one file", "growth", 1.5),
    "cold": ("pages read: first get", "", 0),
    "own": ("pages read by that worker itself", "", 0),
    "put": ("pages read: one put", "growth", 1.5),
    "written": ("pages written: one put", "growth", 1.5),
    "get": ("pages read: one get of a random file", "growth", 1.5),
    "idle": ("p99 of a lookup in us: idle", "", 0),
    "repair": ("p99 during repair / idle", "limit", 2),
    "check": ("p99 during the daily check / idle", "limit", 2),
    "backup": ("p99 during a backup / idle", "limit", 2),
    "lost": ("error in the count of unavailable chunks", "limit", 0),
    "short": ("error in the count of under-replicated chunks", "limit", 0),
    "backups": ("copies for a backup under writes", "limit", 1),
    "follower": ("copies for a new follower under writes", "limit", 1),
    "disk": ("bytes of the broker's databases per file", "limit", 650),
    "namespace": ("  namespace", "", 0),
    "inode": ("    inode", "", 0),
    "dentry": ("    dentry", "", 0),
    "page": ("    page", "", 0),
    "chunk": ("    chunk", "", 0),
    "locations": ("  location table", "", 0),
    "stores": ("bytes of the workers per replica of 100 bytes", "", 0),
}


def connect() -> Any:
    """Imports the module late, because main () selects the library of the build directory."""
    return importlib.import_module("dfs").Client(timeout=600)


def put(client: Any) -> None:
    with client.open(f"/new/{time.time_ns()}", "wb") as file:
        file.write(os.urandom(100))


class Benchmark:
    def __init__(self, cluster: Cluster, settle: float, seconds: float) -> None:
        self.cluster = cluster
        self.settle = settle
        self.seconds = seconds
        self.results: dict[str, float] = {}
        self.writer: Any = None

    def note(self, key: str, value: float, remark: str = "") -> None:
        self.results[key] = value
        print(f"{time.strftime('%T')} {self.cluster.files} files: {ROWS[key][0].strip()}: {value:.2f} {remark}", file=sys.stderr)

    def write(self) -> None:
        self.writer = self.writer or connect()
        put(self.writer)

    def begin(self) -> None:
        cluster = self.cluster
        sizes = [(path.stat().st_size + path.with_name("sums.mdb").stat().st_size) / cluster.files for path in cluster.databases]
        self.results.update(namespace=sizes[0], locations=sizes[1])
        self.results.update({name: size / cluster.files for name, size in cluster.filled["tables"].items() if name in ROWS})
        self.note("disk", sum(sizes))
        stores = [path for path in cluster.directory.glob("data/w*/**/*") if path.is_file() and path.name != "spare"]
        self.note("stores", sum(min(path.stat().st_size, 512 * path.stat().st_blocks) for path in stores) / cluster.files / 2)
        cluster.start_in_order()
        wait_until(lambda: all(cluster.logged(name, "names_kept") for name in cluster.workers(with_backup=True)),
                   "three workers have a backup")
        cluster.wait_until_healthy()
        run("dfs-client", "mkdir", "/new")
        run("dfs-client", "admin", "policy", "create", "three", "--replicas", 3)

    # --- events with a cold cache ---

    def event(self, key: str, action: Callable[[], object]) -> None:
        """Also counts the work that follows the event in the background."""
        self.cluster.evict("b1", running=True)
        before = self.cluster.faults()
        action()
        time.sleep(self.settle)
        self.note(key, self.cluster.faults() - before)

    def restart_worker(self) -> None:
        worker = self.cluster.workers(with_backup=False)[0]
        self.cluster.control("stop", worker)
        self.cluster.evict(worker, running=False)
        self.cluster.start(worker)
        self.cluster.wait_until_healthy()
        self.note("own", self.cluster.faults(worker))

    def assign_policy(self) -> None:
        run("dfs-client", "admin", "policy", "assign", "three", self.cluster.random_file())
        self.cluster.wait_until_healthy()

    def events(self) -> None:
        cluster = self.cluster
        time.sleep(self.settle)
        self.event("status", cluster.status)
        self.event("worker", self.restart_worker)
        self.event("policy", self.assign_policy)
        self.event("cold", lambda: run("dfs-client", "get", "-q", cluster.random_file(), os.devnull))
        cluster.control("kill", "b1")
        wait_until(lambda: succeeds("flock", "-n", cluster.broker / "lock", "true"), "the broker has ended")
        cluster.evict("b1", running=False)
        cluster.start("b1")
        cluster.wait_until_healthy()
        time.sleep(self.settle + 2)  # a daily check would begin after two seconds
        self.note("start", cluster.faults())
        self.note("files", cluster.pages("read_bytes") - cluster.faults())

    def follower(self) -> None:
        cluster = self.cluster
        with repeating(self.write, WRITER_PAUSE), repeating(cluster.limit_cache, LIMIT_PAUSE):
            wait_until(lambda: succeeds("dfs-cluster", "add-broker", cluster.directory, "b2"), "b2 has a vote")
        self.note("follower", cluster.logged("b2", "installed"))
        cluster.elect("b2")
        time.sleep(max(self.settle, COMMIT_SECONDS))  # The commit of the writes above rereads the pages that it replaces.
        self.event("election", lambda: cluster.elect("b1"))

    # --- damage ---

    def damage(self) -> None:
        """Kills three workers while repair is almost stopped. No file may have been added since the fill."""
        cluster = self.cluster
        dead = cluster.workers(with_backup=False)[-3:]
        pairs = [((a in dead) + (b in dead), chunks) for a, b, chunks in cluster.filled["pairs"]]
        with cluster.configured("repair\n    bandwidth = 1\n"):
            for worker in dead:
                cluster.control("kill", worker)
            wait_until(lambda: [worker["state"] for worker in cluster.status()["workers"]].count("dead") == 3, "the workers are dead")
            time.sleep(self.settle)
            status = cluster.status()
            cluster.start(*dead)
        surviving = sum(worker["chunks"] for worker in status["workers"] if worker["name"] not in dead)
        repaired = surviving - sum((2 - missing) * chunks for missing, chunks in pairs)
        lost = sum(chunks for missing, chunks in pairs if missing == 2)
        short = sum(chunks for missing, chunks in pairs if missing) - repaired
        for key, reported, true in ("lost", status["chunks_lost"], lost), ("short", status["chunks_under_replicated"], short):
            self.note(key, abs(reported - true), f"({reported} reported, {true} true, {repaired} repaired)")

    # --- operations with a warm cache ---

    def get(self, client: Any) -> None:
        with client.open(self.cluster.random_file(), "rb") as file:
            if len(file.read()) != 100:
                sys.exit("a file has the wrong length")

    def warm_up(self, client: Any) -> None:
        end = time.monotonic() + WARM_UP_SECONDS
        while self.cluster.cached_bytes() < 0.9 * self.cluster.cache_limit() and time.monotonic() < end:
            for _ in range(self.cluster.files // 5000 + 1):
                self.get(client)

    def pages_read(self, action: Callable[[], None]) -> float:
        total = 0.0
        for _ in range(OPERATIONS // 10):
            self.cluster.limit_cache()
            before = self.cluster.faults()
            for _ in range(10):
                action()
            total += self.cluster.faults() - before
        return total / OPERATIONS

    def pages_of_lone_put(self, client: Any) -> float:
        before = self.cluster.pages("wchar")
        put(client)
        time.sleep(COMMIT_SECONDS)
        return self.cluster.pages("wchar") - before

    def operations(self, client: Any) -> None:
        self.warm_up(client)
        self.note("get", self.pages_read(lambda: self.get(client)))
        self.note("put", self.pages_read(lambda: put(client)))
        time.sleep(COMMIT_SECONDS)
        self.note("written", statistics.median(self.pages_of_lone_put(client) for _ in range(3)))

    # --- latency ---

    def latency(self, key: str, client: Any, lasts: Callable[[], bool]) -> None:
        """Looks up random files while the activity lasts, but for a limited time."""
        times: list[int] = []
        client.stat("/")  # the client may have to reconnect
        end = time.monotonic() + self.seconds
        while not times or (time.monotonic() < end and lasts()):
            pause = time.monotonic() + 0.1
            while time.monotonic() < pause:
                path, begun = self.cluster.random_file(), time.perf_counter_ns()
                client.stat(path)
                times.append(time.perf_counter_ns() - begun)
        p99 = sorted(times)[len(times) * 99 // 100] / 1000
        self.note(key, p99 / self.results.get("idle", 1), f"({len(times)} lookups, the slowest in {max(times) / 1e6:.1f} ms)")

    def during_backup(self, client: Any) -> None:
        before = self.cluster.logged("b1", "backup_begins")
        with repeating(self.write, WRITER_PAUSE):
            backup = subprocess.Popen(["dfs-client", "-q", "admin", "backup", "-"], stdout=subprocess.DEVNULL)
            self.latency("backup", client, lambda: backup.poll() is None)
            if backup.wait():
                sys.exit("the backup has failed")
        self.note("backups", self.cluster.logged("b1", "backup_begins") - before)

    def during_check(self, client: Any) -> None:
        """Makes a check due, and afterwards restores the record of the last one."""
        cluster = self.cluster
        record = cluster.broker / "namespace/check"
        started, finished = cluster.logged("b1", "check_started"), cluster.logged("b1", "check_finished")
        cluster.control("stop", "b1")
        saved = record.read_bytes()
        record.unlink()
        cluster.start("b1")
        wait_until(lambda: cluster.logged("b1", "check_started") > started, "the check has started")
        self.latency("check", client, lambda: cluster.logged("b1", "check_finished") == finished)
        cluster.control("stop", "b1")
        record.write_bytes(saved)
        cluster.start("b1")
        cluster.wait_until_healthy()

    def during_repair(self, client: Any) -> None:
        def repairs() -> bool:
            return bool(self.cluster.status()["repair"]["active"])

        def damaged() -> bool:
            return bool(self.cluster.status()["chunks_under_replicated"])

        self.warm_up(client)
        self.cluster.control("kill", self.cluster.workers(with_backup=False)[0])
        wait_until(repairs, "repair has started")
        self.latency("repair", client, damaged)

    def measure(self, events_only: bool, one_broker: bool) -> None:
        cluster = self.cluster
        self.begin()
        if events_only:
            self.events()
            if not one_broker:
                self.follower()
            return
        self.damage()
        self.events()
        client = connect()
        self.operations(client)
        with repeating(cluster.limit_cache, LIMIT_PAUSE):
            self.latency("idle", client, lambda: True)
            self.during_backup(client)
            self.during_check(client)
        self.follower()
        cluster.control("remove-broker", "b2", "--force")
        with repeating(cluster.limit_cache, LIMIT_PAUSE):
            self.during_repair(client)


def print_table(sizes: list[int], small: dict[str, float], large: dict[str, float]) -> None:
    print(f"{'files':<48}{sizes[0]:>12}{sizes[1]:>12}{'ratio':>8}  goal")
    for key, (title, kind, goal) in ROWS.items():
        if key not in large:
            continue
        ratio = large[key] / small[key] if small[key] else float("inf") if large[key] else 1
        verdict = "met" if (ratio if kind == "growth" else large[key]) <= goal else "MISSED"
        text = f"  {'ratio' if kind == 'growth' else 'value'} <= {goal}: {verdict}" if kind else ""
        print(f"{title:<48}{small[key]:12.2f}{large[key]:12.2f}{ratio:8.2f}{text}")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="the build directory, after `make t/bench/fill`")
    parser.add_argument("small", type=int, nargs="?", default=2_000_000, help="the smaller number of files (2,000,000)")
    parser.add_argument("large", type=int, nargs="?", default=20_000_000, help="the larger number of files (20,000,000)")
    parser.add_argument("--events", action="store_true", help="count only the pages of events, with four workers")
    parser.add_argument("--one-broker", action="store_true", help="with --events, omit the new broker and the election")
    parser.add_argument("--settle", type=float, default=10, help="count pages for so many seconds after an event (10)")
    parser.add_argument("--seconds", type=float, default=30, help="measure each latency for at most so many seconds (30)")
    parser.add_argument("--cgroup", type=Path, help="move the broker to this existing cgroup, whose limit should be 2 GiB")
    options = parser.parse_args()
    if options.one_broker and not options.events:
        parser.error("--one-broker needs --events")
    return options


def check_disk(files: int, brokers: int) -> None:
    directory, needed = tempfile.gettempdir(), files * DISK_BYTES_PER_FILE[brokers]
    if os.geteuid() != 0 or run("stat", "-f", "-c", "%T", directory).strip() == "tmpfs":
        sys.exit("the benchmark needs root, and a $TMPDIR on a disk")
    if shutil.disk_usage(directory).free < needed:
        sys.exit(f"{files:,} files need {needed / 1e9:.0f} GB of free space in {directory}")


def main() -> None:
    options = parse_arguments()
    build, sizes = options.build.resolve(), [options.small, options.large]
    os.environ["PATH"] = f"{build}/client:{build}/broker:{build}/worker:{os.environ['PATH']}"
    os.environ["DFS_LIBRARY"] = f"{build}/client/.libs/libdfs.so.0"
    sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "client/python"))
    check_disk(max(sizes), 1 if options.one_broker else 2)
    results = []
    for files in sizes:
        with tempfile.TemporaryDirectory(prefix="dfs-bench-") as work:
            cluster = Cluster(Path(work, "cluster").resolve(), files, options.cgroup)
            benchmark = Benchmark(cluster, options.settle, options.seconds)
            try:
                cluster.create(build / "t/bench/fill", 4 if options.events else 8)
                benchmark.measure(options.events, options.one_broker)
            finally:
                succeeds("dfs-cluster", "stop", cluster.directory)
        results.append(benchmark.results)
    print_table(sizes, *results)


if __name__ == "__main__":
    main()
