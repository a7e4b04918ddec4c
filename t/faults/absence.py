# SPDX-License-Identifier: MPL-2.0
"""Lets time pass on the servers while a client is paused. Unless the client shares their clocks, its own stand still."""
import ctypes
import mmap
import os
import time
from pathlib import Path

from cluster import BROKERS, Cluster, Node, eventually, note, require

ABSENCES = {"no": 0, "11m": 11 * 60, "25h": 25 * 3600}
STEPS = 20, 20, 610, 4, 4, 4, 4  # seconds, in which the connections end, the sessions age, and the leader scans them
LEAP = 3400  # a broker does not count a gap of an hour as running time


class ServerClocks:
    """The wall clock, the monotonic clock and the boot clock that the servers share (t/mount/skipclock.c)."""

    def __init__(self, cluster: Cluster, servers: list[Node]) -> None:
        self.cluster, self.path = cluster, Path("servers.clock").absolute()
        self.path.write_bytes(bytes(24))
        with self.path.open("r+b") as file:
            self.ahead = (ctypes.c_int64 * 3).from_buffer(mmap.mmap(file.fileno(), 0))
        self.share_with(servers)

    def share_with(self, nodes: list[Node]) -> None:
        for node in nodes:
            libraries = f"{node.env.get('LD_PRELOAD', '')} {os.environ['builddir']}/t/mount/skipclock.so"
            node.env.update(LD_PRELOAD=libraries, SKIPCLOCK=str(self.path))

    def step(self, seconds: int) -> None:
        for clock in range(3):
            self.ahead[clock] += seconds * 10**9
        time.sleep(0.2)

    def elections(self) -> int:
        require(eventually(self.cluster.leader), "the brokers elect no leader")
        return sum(self.cluster.nodes[name].log.read_bytes().count(b" role=leader ") for name in BROKERS)

    def lead_for_ten_minutes(self) -> bool:
        """Only such a leader expires sessions, but any step can cause an election."""
        before = self.elections()
        for seconds in STEPS:
            self.step(seconds)
        return self.elections() == before

    def skip(self, absence: str) -> None:
        note(f"the clients are away for {absence}")
        for _ in range(ABSENCES[absence] // LEAP):
            self.step(LEAP)
            self.elections()  # makes the leader read its clocks
        require(absence == "no" or eventually(self.lead_for_ten_minutes), "no leader lasts for ten minutes")
