# SPDX-License-Identifier: MPL-2.0
"""Gives one program, or all servers, a wrong clock, corrects it, and checks that no trace remains."""
import os
import time
from pathlib import Path

from cluster import BROKERS, WORKERS, YEAR, Node, client, client_json, eventually, note, require, run
from workload import PAUSE_LIMIT, content

ROLES = ["leader", "follower", "worker", "gateway", "mount", "client", "link", "servers", "servers"]
TOLERANCE = 6  # seconds; brokers accept clocks that differ by less than five
MIRROR = ["--config", "mirror/cluster.cfg"]


class ClockCase:
    def __init__(self, cluster, rng, given):
        self.cluster, self.rng = cluster, rng
        self.plan = {"fault": "clock", "role": rng.choice(ROLES), "offset": rng.choice([20, 3600, YEAR]) * rng.choice([1, -1]),
                     "state": rng.choice(["running", "stopped"]), "then": rng.choice(["continue", "stop"]), **given}
        self.leader, follower = rng.sample(BROKERS, 2)
        self.names = {"leader": [self.leader], "follower": [follower], "worker": [rng.choice(WORKERS)], "gateway": ["g1"],
                      "mount": ["mount"], "client": [], "link": [], "servers": BROKERS + WORKERS}[self.plan["role"]]
        self.nodes = [cluster.nodes[name] for name in self.names]
        if self.plan["role"] == "link":
            self.nodes = [Node("l1", "mirror")]
        self.programs = self.nodes or [cluster.command]

    def prepare(self):
        for program in self.programs:
            program.use_own_clock()

    def start_mirror(self):
        top = os.path.abspath("mirror")
        run("dfs-cluster", "init", top, "--workers", 1, "--base-port", 9200)
        with open("mirror/cluster.cfg", "a") as config:
            config.write("links\n    l1\n")
        run("dfs-cluster", "apply", top)
        run("dfs-cluster", "stop", top, "l1")
        Path("invitation").write_bytes(client("remote", "invite", "mirror").stdout)
        client("remote", "add", "invitation", *MIRROR)
        client("mirror", "create", "c:/filler", "/filler", *MIRROR)
        self.nodes[0].start()

    def check_mirror(self):
        if self.plan["role"] == "link":
            data = self.rng.randbytes(10000)
            client("put", "-", "/filler/mirrored", input=data)
            require(eventually(lambda: client("cat", "/filler/mirrored", *MIRROR, check=False).stdout == data), "the mirror is not updated")

    def set_clocks(self, workload, offset, restart):
        note(f"the clock of {[program.name for program in self.programs]} is off by {offset} s")
        restarted = self.nodes if restart else []
        with workload.paused():
            for node in reversed(restarted):
                node.stop()
            for program in self.programs:
                program.set_clock(offset)
            for node in restarted:
                node.start()
            require(eventually(self.cluster.is_serving), "the cluster does not serve")

    def check_dates(self, workload):
        path, data, start = "/dated/file", content(5), time.time()
        client("put", "-", path, input=data)
        date = workload.reader.client.stat(path).mtime
        require(start - TOLERANCE < date < time.time() + TOLERANCE, f"the date of a new file is off by {date - start:.0f} s")
        workload.proceed(TOLERANCE)
        require(client("cat", "--at", time.strftime("%F %T"), path).stdout == data, "--at with the present time returns old content")
        client("ls", "--user", "quarter", "/")
        client("key", "add", "month", "--user", "anna", "--expires", "30d")

    def run(self, workload):
        cluster = self.cluster
        cluster.elect(self.leader)
        snapshots = {row["name"] for row in client_json("snapshot", "list")}
        if self.plan["role"] == "link":
            self.start_mirror()
        self.set_clocks(workload, int(self.plan["offset"]), self.plan["state"] != "running")
        workload.proceed(PAUSE_LIMIT + 5)
        workload.check_everything()
        self.check_mirror()

        self.set_clocks(workload, 0, self.plan["then"] != "continue")
        workload.check_everything()
        cluster.wait_for_health()
        cluster.elect(next((name for name in self.names if name in BROKERS), self.leader))
        cluster.wait_for_health()
        lost = snapshots - {row["name"] for row in client_json("snapshot", "list")}
        require(not lost, f"snapshots were deleted: {lost}")
        client("cat", "--at", Path("c/deleted-version").read_text(), "/archive/deleted")
        self.check_dates(workload)
        self.check_mirror()
        workload.check_everything()
        cluster.wait_for_health()
