#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Measures how the cost of a small file grows with the number of stored files.

usage: t/bench/growth.py BUILD-DIRECTORY [FILES [BATCHES [BYTES]]]

One client uploads BATCHES (10) trees of FILES (100,000) files into one cluster with three brokers, three workers and two
replicas, and downloads each tree again. Every file has BYTES (1,024) of new random content. The local trees are in /dev/shm,
so that the local file system does not age along with the cluster.
"""
from __future__ import annotations

import filecmp
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

FILES_PER_DIRECTORY = 1000


def run(*command: str | Path) -> None:
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def fill(tree: Path, files: int, size: int) -> None:
    for i in range(files):
        if i % FILES_PER_DIRECTORY == 0:
            directory = tree / str(i // FILES_PER_DIRECTORY)
            directory.mkdir(parents=True, exist_ok=True)
        with open(f"{directory}/{i}", "wb", buffering=0) as file:
            file.write(os.urandom(size))


def server_usage(cluster: Path) -> tuple[float, float]:
    """Returns the CPU seconds of all servers so far, and the MB that they have written."""
    ticks = written = 0
    for ready in cluster.glob("run/*.ready"):
        process = Path("/proc", re.findall(r"^pid (\d+)", ready.read_text(), re.M)[0])
        ticks += sum(map(int, (process / "stat").read_text().rsplit(") ", 1)[1].split()[11:13]))
        written += int(re.findall(r"^wchar: (\d+)", (process / "io").read_text(), re.M)[0])
    return ticks / os.sysconf("SC_CLK_TCK"), written / 1e6


def measure(cluster: Path, *arguments: str | Path) -> float:
    """Runs dfs-client, prints its columns, and returns the elapsed seconds."""
    before, begun = server_usage(cluster), time.monotonic()
    run("dfs-client", *arguments, "--config", cluster / "cluster.cfg")
    seconds, after = time.monotonic() - begun, server_usage(cluster)
    print(f"{seconds:10.1f}{after[0] - before[0]:14.1f}{after[1] - before[1]:12.0f}", end="", flush=True)
    return seconds


def grow(cluster: Path, local: Path, files: int = 100_000, batches: int = 10, size: int = 1024) -> None:
    puts, gets = [], []
    print(f"{'files':>10}" + "".join(f"{name + ' s':>10}{'server CPU s':>14}{'MB written':>12}" for name in ("put", "get")))
    for batch in range(1, batches + 1):
        fill(local / "tree", files, size)
        print(f"{batch * files:10}", end="")
        puts.append(measure(cluster, "put", "-r", local / "tree", f"/{batch}"))
        gets.append(measure(cluster, "get", "-r", f"/{batch}", local / "back"))
        print()
        if not filecmp.cmp(local / "tree/0/0", local / "back/0/0", shallow=False):
            sys.exit("the download differs from the upload")
        shutil.rmtree(local / "back")
    print(f"last batch / first batch: put {puts[-1] / puts[0]:.2f}, get {gets[-1] / gets[0]:.2f}")


def main() -> None:
    if not 2 <= len(sys.argv) <= 5 or not Path(sys.argv[1], "client/dfs-cluster").exists():
        sys.exit(__doc__)
    build = Path(sys.argv[1]).resolve()
    os.environ["PATH"] = f"{build}/client:{build}/broker:{build}/worker:{os.environ['PATH']}"
    with tempfile.TemporaryDirectory(prefix="dfs-bench-") as work, tempfile.TemporaryDirectory(dir="/dev/shm") as local:
        cluster = Path(work, "cluster")
        run("dfs-cluster", "init", cluster, *"--base-port 0 --brokers 3 --workers 3 --replicas 2".split())
        try:
            run("dfs-cluster", "start", cluster)
            grow(cluster, Path(local), *map(int, sys.argv[2:]))
        finally:
            run("dfs-cluster", "stop", "-q", cluster)


if __name__ == "__main__":
    main()
