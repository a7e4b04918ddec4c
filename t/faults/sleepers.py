# SPDX-License-Identifier: MPL-2.0
"""usage: sleepers.py ABSENCE kept|lost

Pauses four clients while their last change is only in the memory of the brokers. The change is then kept or lost, and the clients
return after the absence. Two mounts have had an early reply, and one of them crashes. A default mount and dfs-client have had no reply."""
import errno
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from absence import ServerClocks
from case import conclude
from cluster import BROKERS, PATIENCE, Cluster, Mount, Violation, client, eventually, require, run

MOUNTS = {"early": "replicated", "crashed": "replicated", "waiting": "wait"}


def exists(path: str) -> bool:
    return bool(client("stat", path, check=False).returncode == 0)


class Site(Cluster):
    def __init__(self) -> None:
        super().__init__()
        self.nodes = {name: self.nodes[name] for name in [*BROKERS, "w1"]}
        run("dfs-cluster", "init", os.path.abspath("c"), "--brokers", 3, "--workers", 1, "--replicas", 1)
        os.makedirs("c/logs", exist_ok=True)
        for name in BROKERS:
            self.nodes[name].use_bad_disk()
            self.nodes[name].env["BADDISK"] += "/journal/"
        self.clocks = ServerClocks(self, list(self.nodes.values()))
        self.start()
        client("admin", "user", "add", "anna", "--here", "--write", "/")
        client("mkdir", "/command", *(f"/{name}" for name in MOUNTS))
        self.nodes.update((name, Mount(name, close)) for name, close in MOUNTS.items())
        self.start()

    def block_journals(self, block: bool) -> None:
        for name in BROKERS:
            self.nodes[name].disk_fault.write_text("write hang" if block else "")

    def begin_changes(self) -> bool:
        """Returns False if the leader has chosen to commit first, as it may on a busy machine."""
        for name in MOUNTS:
            run("chmod", 755, f"{name}/{name}")
            run("sync", name)
        self.old_leader = eventually(self.leader)
        self.block_journals(True)
        early = subprocess.Popen(["mkdir", "early/early/new", "crashed/crashed/new"])
        if eventually(lambda: early.poll() == 0, 3):
            return True
        self.block_journals(False)
        early.wait()
        run("rmdir", "early/early/new", "crashed/crashed/new")
        return False

    def fall_asleep(self, victims: list[str]) -> None:
        self.call = subprocess.Popen(["mkdir", "waiting/waiting/new"])
        self.program = subprocess.Popen(["dfs-client", "mkdir", "--timeout", str(PATIENCE), "/command/new"], stderr=subprocess.PIPE, text=True)
        time.sleep(1)  # nothing shows that a blocked broker has received the two requests
        self.program.send_signal(signal.SIGSTOP)
        for name in MOUNTS:
            self.nodes[name].send(signal.SIGSTOP)
        for name in victims:
            self.nodes[name].send(signal.SIGSTOP)
        for name in victims:
            self.nodes[name].stop(kill=True)
        self.block_journals(False)
        self.start()

    def wake(self) -> None:
        os.kill(self.nodes["crashed"].pid(), signal.SIGKILL)
        self.program.send_signal(signal.SIGCONT)
        for name in MOUNTS:
            self.nodes[name].send(signal.SIGCONT)

    def works(self, name: str) -> bool:
        try:
            Path(f"{name}/{name}/later").write_text("text")
        except OSError as error:
            require(error.errno == errno.EIO and eventually(lambda: "changes_lost" in self.nodes[name].log.read_text(), 5), f"{name}: {error}")
            return False
        run("sync", name)
        return bool(client("cat", f"/{name}/later").stdout == b"text")


def check(absence: str, kept: bool) -> list[str]:
    """Returns all broken promises."""
    site = Site()
    require(eventually(site.begin_changes), "the leader sends no early reply")
    site.fall_asleep([site.old_leader] if kept else BROKERS)
    require(exists("/early/new") == exists("/crashed/new") == kept, "the test has not reached its starting point")
    removed = exists("/command/new") and client("rmdir", "/command/new")
    site.clocks.skip(absence)
    site.wake()
    message = site.program.communicate(timeout=PATIENCE)[1]
    faults = {"the call in flight fails": site.call.wait(PATIENCE) != 0 or not exists("/waiting/new"),
              "a request is applied twice": removed and exists("/command/new"),
              "dfs-client reports a wrong outcome": removed and "expired" not in message,
              "the default mount fails": not site.works("waiting")}
    for name in "early", "crashed":
        faults[f"the mount {name} {'reports a loss' if kept else 'hides its loss'}"] = site.works(name) != kept
    return [fault for fault in faults if faults[fault]]


try:
    found = check(sys.argv[1], sys.argv[2] == "kept")
    require(not found, "; ".join(found))
except Violation as violation:
    conclude(1, f"violation: {' '.join(sys.argv[1:])}: {violation}")
conclude(0, f"passed: {' '.join(sys.argv[1:])}")
