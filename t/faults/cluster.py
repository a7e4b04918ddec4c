# SPDX-License-Identifier: MPL-2.0
"""Runs the cluster in ./c. Each program has its own clock and its own disk faults, and nothing restarts a node that exits."""
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

# Only the long tests, which run on an idle machine, set tight limits.
TIMED = bool(os.environ.get("FAULT_TIMED"))
PATIENCE = int(os.environ.get("FAULT_PATIENCE", 90 if TIMED else 300))
YEAR = 366 * 86400
S3_PORT = 9080
BROKERS, WORKERS = ["b1", "b2", "b3"], ["w1", "w2", "w3"]
PROGRAMS = {"b": "dfs-broker", "w": "dfs-worker", "g": "dfs-gateway", "l": "dfs-link"}


class Violation(Exception):
    """The cluster has broken a promise."""


def require(condition, text):
    if not condition:
        raise Violation(text)


def note(text):
    print(f"{time.strftime('%H:%M:%S')}.{int(time.time() * 1000) % 1000:03} {text}", flush=True)


def run(*command, check=True, input=b"", **options):
    result = subprocess.run([str(word) for word in command], capture_output=True, input=input, **options)
    require(not check or result.returncode == 0,
            f"'{' '.join(result.args)}' exited with {result.returncode}: {result.stderr.decode(errors='replace').strip()}")
    return result


def client(*arguments, **options):
    return run("dfs-client", *arguments, "--timeout", PATIENCE, **options)


def client_json(*arguments, **options):
    return json.loads(client(*arguments, "--json", **options).stdout or "{}")


def eventually(condition, seconds=PATIENCE):
    deadline, pause = time.monotonic() + seconds, 0.05
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(pause)
        pause = min(2 * pause, 1)
    return result


class Program:
    """The environment of one program."""

    def __init__(self, name):
        self.name = name
        self.clock, self.disk_fault = Path(f"{name}.clock").absolute(), Path(f"{name}.fault").absolute()
        self.env = dict(os.environ)

    def preload(self, library, **variables):
        libraries = f"{self.env.get('LD_PRELOAD', '')} {os.environ['builddir']}/t/lib/{library}.so"
        self.env.update(variables, LD_PRELOAD=libraries)

    def use_own_clock(self):
        self.preload("otherclock", OTHERCLOCK=str(-YEAR), OTHERCLOCK_FILE=str(self.clock))
        self.clock.touch()
        self.set_clock(0)

    def set_clock(self, offset):
        os.truncate(self.clock, YEAR + offset)


class Node(Program):
    def __init__(self, name, top="c"):
        super().__init__(name)
        self.top = Path(top).absolute()
        self.data, self.log = self.top / "data" / name, self.top / "logs" / f"{name}.log"
        self.command = [PROGRAMS.get(name[0]), "--config", self.top / "cluster.cfg", "--node", name]
        self.process = None

    def use_bad_disk(self):
        self.preload("baddisk", BADDISK=str(self.data), BADDISK_SAYS=str(self.disk_fault), BADDISK_NO_URING="1")

    def use_own_file_system(self):
        image = f"{self.name}.img"
        run("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1", image, "1G")
        self.data.rename("moved")
        self.data.mkdir()
        run("mount", "-o", "loop,noinit_itable", image, self.data)
        run("cp", "-a", "moved/.", self.data)
        run("rm", "-r", "moved")

    def start(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        # dfs-cluster would take a zombie for a running node.
        threading.Thread(target=self.process.wait, daemon=True).start()

    def has_exited(self):
        return self.process is not None and self.process.returncode is not None

    def pid(self):
        return self.process.pid

    def send(self, number):
        self.process.send_signal(number)

    def stop(self, kill=False):
        if self.process:
            self.send(signal.SIGKILL if kill else signal.SIGTERM)
            require(eventually(self.has_exited), f"{self.name} does not stop")
            self.process = None

    def copy_data(self, target):
        """Copies the data directory as of one instant."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            threads = Path(f"/proc/{self.process.pid}/task")
            eventually(lambda: not re.search(rb"\) [RSD] ", run("cat", *threads.glob("*/stat"), check=False).stdout), 1)
            run("rm", "-rf", target)
            run("cp", "-a", "--sparse=always", self.data, target)
        finally:
            self.process.send_signal(signal.SIGCONT)


class Mount(Node):
    """Is mounted at ./NAME."""

    def __init__(self, name, close="wait"):
        super().__init__(name)
        self.command = ["dfs-mount", "-f", "-o", f"user=anna,close={close}", Path(name).absolute()]

    def start(self):
        os.makedirs(self.name, exist_ok=True)
        super().start()
        require(eventually(lambda: os.path.ismount(self.name)), "dfs-mount does not start")

    def pid(self):
        """Returns the ID of the serving process."""
        return int(run("pgrep", "-P", self.process.pid).stdout)

    def send(self, number):
        """Signals the server together with its supervisor."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)


class Cluster:
    def __init__(self):
        self.nodes = {name: Node(name) for name in BROKERS + WORKERS + ["g1"]}
        self.command = Program("client")
        self.last_status = {}

    def start(self):
        for node in self.nodes.values():
            if not node.process:
                node.start()

    def stop(self):
        for node in reversed(self.nodes.values()):
            node.stop()

    def status(self):
        self.last_status = json.loads(run("dfs-client", "status", "--json", "--timeout", 5, check=False).stdout or "{}")
        return self.last_status

    def leader(self):
        return next((row["name"] for row in self.status().get("brokers", []) if row["role"] == "leader"), None)

    def carried(self, counter):
        """Returns a counter of the carried chunks, or None without a leader and in release 4."""
        return self.status().get("carried", {}).get(counter)

    def elect(self, name):
        def leads():
            if self.leader() == name:
                return True
            client("admin", "broker", "transfer", name, check=False)
        require(eventually(leads), f"{name} cannot become the leader")

    def is_serving(self):
        with socket.socket() as probe:
            return (probe.connect_ex(("127.0.0.1", S3_PORT)) == 0 and self.leader()
                    and all(row["state"] == "up" for row in self.last_status["workers"]))

    def is_healthy(self):
        for node in self.nodes.values():
            if node.has_exited():
                raise Violation(f"{node.name} exited with {node.process.returncode}: {node.log.read_text(errors='replace').splitlines()[-1]}")
        return self.status().get("state") == "OK"

    def wait_for_health(self):
        """Asks twice, because the status can be older than the latest restart."""
        healthy = eventually(lambda: self.is_healthy() and not time.sleep(1) and self.is_healthy())
        require(healthy, f"the health does not return: {self.last_status.get('summary')}")
        note("the health is ok")

    @contextlib.contextmanager
    def without(self, name, kill=False):
        note(f"{name} {'is killed' if kill else 'stops'}")
        self.nodes[name].stop(kill)
        yield
        self.nodes[name].start()
