# SPDX-License-Identifier: MPL-2.0
"""The cluster ./c, its clocks, and the work of its administrator. It starts with release 5."""
import ctypes
import mmap
import os
import shutil
import signal
import ssl
import time
from pathlib import Path

from cluster import S3_PORT, client, client_json, eventually, note, require, run
from interfaces import Port

HOUR, DAY = 3600, 86400
STEP = 3400  # A broker does not count a gap of an hour as running time.
NEW_PATH = os.environ["PATH"]


class Clocks:
    """All clocks of every program that the test starts (t/mount/skipclock.c)."""

    def __init__(self):
        path = Path("clocks").absolute()
        path.write_bytes(bytes(24))
        with path.open("r+b") as file:
            self.ahead = (ctypes.c_int64 * 3).from_buffer(mmap.mmap(file.fileno(), 0))
        os.environ.update(SKIPCLOCK=str(path), LD_PRELOAD=f"{os.environ['LD_PRELOAD']} {os.environ['builddir']}/t/mount/skipclock.so")

    def now(self):
        return time.time() + self.ahead[0] / 1e9

    def advance(self, seconds, longest):
        """After each step, a request to every broker makes it read its clocks."""
        while step := min(seconds, longest):
            for clock in range(3):
                self.ahead[clock] += step * 10**9
            seconds -= step
            client("admin", "upgrade", "--dry-run", check=False)

    def advance_to(self, hour):
        self.advance(int(hour * HOUR - self.now()) % DAY, STEP)

    def linger(self, seconds):
        """A broker takes a longer step for a suspension, after which it ends no session."""
        self.advance(seconds, 2)


class Servers:
    def __init__(self, clocks, certificate_days):
        self.clocks, self.certificate_days = clocks, certificate_days
        self.top, self.remedies = Path("c").absolute(), []
        self.dead_disk, self.disk_fault = self.top / "data/w2-second", Path("disk.fault").absolute()
        os.environ.update(PATH=f"{os.environ['NIGHTS_RELEASE']}/bin:{NEW_PATH}", TZ="UTC", BADDISK=str(self.dead_disk),
                          BADDISK_SAYS=str(self.disk_fault), BADDISK_NO_URING="1")
        self.create()

    def create(self):
        """Uses the settings of `init --hosts`, with two disks for each worker."""
        config = run("dfs-cluster", "init", self.top, "--brokers", 3, "--dry-run").stdout.decode()
        config = config.replace("\npolicy\n", "\npolicy\n    daily-snapshots = 30\n")
        for worker in "w1", "w2", "w3":
            config = config.replace(f"data = data/{worker}\n", f"data = data/{worker}, data/{worker}-second\n")
        Path("template.cfg").write_text(config)
        run("dfs-cluster", "init", self.top, "--from", "template.cfg")
        self.manage("start")
        self.manage("gateway add", *self.new_certificate())

    def manage(self, command, *arguments):
        environment = {**os.environ, "LD_PRELOAD": f"{os.environ['LD_PRELOAD']} {os.environ['builddir']}/t/lib/baddisk.so"}
        run("dfs-cluster", *command.split(), self.top, *arguments, env=environment)

    def new_certificate(self):
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", self.certificate_days,
            "-subj", "/CN=office", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "tls.key", "-out", "tls.pem")
        self.certificate_end = self.clocks.now() + self.certificate_days * DAY
        return "--certificate", "tls.pem", "--key", "tls.key"

    def port(self, interface):
        """Accepts only the newest certificate, and judges its dates by the advanced clock."""
        require(self.clocks.now() < self.certificate_end, "the certificate has expired without a warning")
        tls = ssl.create_default_context(cafile="tls.pem")
        tls.verify_flags |= 0x200000  # X509_V_FLAG_NO_CHECK_TIME
        return Port(S3_PORT + (interface == "web"), tls)

    def upgrade(self):
        note("the administrator upgrades the cluster")
        os.environ["PATH"] = NEW_PATH
        self.manage("upgrade")

    def break_disk(self):
        note("a disk dies")
        self.disk_fault.write_text("any EIO")

    def apply_remedy(self, status, condition):
        """Does what the printed remedy says, if it is one that an office must expect."""
        remedy = condition["remedy"]
        if condition["code"] == "CERTIFICATE_EXPIRING" and "dfs-cluster gateway renew" in remedy:
            if self.certificate_end - self.clocks.now() > self.certificate_days * DAY / 2:
                return  # The report is older than the renewal.
            self.manage("gateway renew", "g1", *self.new_certificate())
        elif condition["code"] == "FORMAT_LEVEL_OLD" and "dfs-client admin upgrade" in remedy:
            client("admin", "upgrade")
        elif "dfs-cluster replace" in remedy and self.disk_fault.exists() and status["chunks_under_replicated"] == 0:
            self.manage("stop", "w2")
            self.disk_fault.unlink()
            shutil.rmtree(self.dead_disk)
            self.dead_disk.mkdir()
            self.manage("replace --apply", "w2")
        else:
            return
        note(f"{condition['code']}: {remedy}")
        self.remedies.append(condition["code"])

    def restore_health(self):
        conditions = []

        def is_healthy():
            status = client_json("status", check=False)
            conditions[:] = status.get("conditions", [])
            for condition in conditions:
                self.apply_remedy(status, condition)
            return status.get("state") == "OK" and not conditions
        require(eventually(is_healthy), f"the health does not return: {conditions}")

    def processes(self):
        """Returns the process ID of each node."""
        found = {}
        for process in Path("/proc").glob("[0-9]*"):
            try:
                words = (process / "cmdline").read_text().split("\0")
            except OSError:
                continue
            if "--node" in words and str(self.top / "cluster.cfg") in words:
                found[words[words.index("--node") + 1]] = int(process.name)
        return found

    def copy_database(self, node, path, target):
        pid = self.processes()[node]
        os.kill(pid, signal.SIGSTOP)
        try:
            shutil.copyfile(self.top / "data" / node / path, target)
        finally:
            os.kill(pid, signal.SIGCONT)
