#!/usr/bin/python3
# SPDX-License-Identifier: MPL-2.0
"""Measures a search and the list of deleted files in the web API, and the listings of another user meanwhile.

Usage: t/bench/search.py BUILD-DIRECTORY [FILES]. Build t/bench/fill first. The default is a million files.
Each result is the median of five runs with a warm cache."""
from __future__ import annotations

import http.client
import json
import os
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

from scale_cluster import Cluster, run

ROUNDS = 5


class Session:
    def __init__(self, user: str) -> None:
        run("dfs-client", "admin", "user", "add", user, "--here", "--read", "/data")
        address, token = run("dfs-client", "login", "--user", user).strip().removeprefix("http://").split("/#login=")
        self.connection = http.client.HTTPConnection(address)
        self.connection.request("POST", "/api/1/login", token, {"X-Dfs": "1"})
        reply = self.connection.getresponse()
        reply.read()
        self.cookie = reply.headers["Set-Cookie"].split(";")[0]

    def get(self, query: str) -> Any:
        self.connection.request("GET", f"/api/1/{query}", headers={"Cookie": self.cookie})
        reply = self.connection.getresponse()
        body = reply.read()
        if reply.status != 200:
            raise RuntimeError(f"{query}: {body!r}")
        return json.loads(body)

    def walk(self, query: str) -> int:
        found, after = 0, ""
        while after is not None:
            reply = self.get(f"{query}&after={after}")
            found, after = found + len(reply["entries"]), reply.get("next")
        return found


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(cluster: Cluster, anna: Session, ben: Session, query: str) -> None:
    """Without a QUERY, Anna is idle. Ben's listing needs the same thread of the broker as her search."""
    latencies: list[float] = []
    done = threading.Event()

    def browse() -> None:
        while not done.wait(0.02):
            begun = time.monotonic()
            ben.get("list?path=/data/0&limit=10&after=I")
            latencies.append(1000 * (time.monotonic() - begun))

    def once() -> tuple[float, ...]:
        before = time.monotonic(), cpu_seconds(cluster.pid("b1")), cpu_seconds(cluster.pid("g1"))
        found = anna.walk(query) if query else done.wait(1)
        return time.monotonic() - before[0], cpu_seconds(cluster.pid("b1")) - before[1], cpu_seconds(cluster.pid("g1")) - before[2], found

    once()
    browser = threading.Thread(target=browse)
    browser.start()
    try:
        seconds, broker, gateway, found = map(statistics.median, zip(*(once() for _ in range(ROUNDS))))
    finally:
        done.set()
        browser.join()
    latencies.sort()
    print(f"{query or 'idle':42} {found:5.0f} found in {seconds:.2f} s; CPU: broker {broker:.2f} s, gateway {gateway:.2f} s; other user: "
          f"median {statistics.median(latencies):.1f} ms, 99% {latencies[len(latencies) * 99 // 100]:.1f} ms", flush=True)


def main() -> None:
    build, files = Path(sys.argv[1]).resolve(), int(sys.argv[2]) if sys.argv[2:] else 1_000_000
    os.environ["PATH"] = f"{build}/client:{build}/broker:{build}/worker:{os.environ['PATH']}"
    with tempfile.TemporaryDirectory(prefix="dfs-bench-") as work:
        cluster = Cluster(Path(work) / "c", files, None)
        try:
            cluster.create(build / "t/bench/fill", 2, "--gateways", "1")
            cluster.start()
            cluster.wait_until_healthy()
            run("dfs-client", "rm", cluster.random_file())
            anna, ben = Session("anna"), Session("ben")
            print(f"# {files} files, load {os.getloadavg()[0]:.1f}, {os.cpu_count()} cores")
            for query in "", "search?path=/data&text=img%201234", "search?path=/data&text=*.pdf", "deleted?path=/data":
                measure(cluster, anna, ben, query)
        finally:
            cluster.control("stop")


main()
