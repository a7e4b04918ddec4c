# SPDX-License-Identifier: MPL-2.0
"""Runs the cluster ./c, three mounts and their programs, on clocks that can skip time (skipclock.c).

The mounts a and b are under test. The mount w caches nothing, and shows what the cluster has
stored. This process keeps no file open, so that its children inherit none."""
import contextlib
import ctypes
import mmap
import multiprocessing
import os
import select
import shutil
import signal
import socket
import subprocess
import time
from pathlib import Path

from calls import libc
from model import Violation, require

PATIENCE = int(os.environ.get("MODEL_PATIENCE", 120))  # real seconds
WALL, MONOTONIC, BOOT = range(3)
# The clocks that advance on an absent machine. A suspended laptop stops only its monotonic clock.
CLOCKS = {"running": (WALL, MONOTONIC, BOOT), "suspended": (WALL, BOOT), "stopped": ()}
STEP = 1.5    # seconds; a broker takes two seconds for a late heartbeat, and five for a suspension of its own
LEAP = 3400   # seconds; a broker does not count a gap of an hour as running time
PAUSE = 0.06  # real seconds after a step, in which each worker sends a heartbeat
PIDFD_GETFD = 438


def command(*words, **options):
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    require(done.returncode == 0, f"'{' '.join(words)}' has failed: {done.stdout.strip()}")


def eventually(condition, failure, pause=lambda: time.sleep(0.05)):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        require(time.monotonic() < deadline, failure)
        pause()


class Program:
    """A process that calls functions on request."""

    def __init__(self):
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.get_context("fork").Process(target=self.serve, args=[theirs], daemon=True)
        self.process.start()

    @staticmethod
    def serve(pipe):
        while True:
            function, *arguments = pipe.recv()
            try:
                pipe.send(function(*arguments))
            except OSError as error:
                pipe.send(error)

    def begin(self, *call):
        self.pipe.send(call)

    def result(self):
        """Returns the result of the call that has begun, or its OSError."""
        require(self.pipe.poll(PATIENCE), "a call does not return")
        return self.pipe.recv()

    def attempt(self, *call):
        self.begin(*call)
        return self.result()

    def call(self, *call):
        result = self.attempt(*call)
        require(not isinstance(result, OSError), f"{call[0].__name__} has failed: {result}")
        return result

    def end(self):
        self.process.kill()
        self.process.join(PATIENCE)
        require(self.process.exitcode is not None, "a killed program does not end")
        self.pipe.close()


class Machine:
    """Processes that share their clocks, and that are absent together."""

    def __init__(self, name):
        self.name, self.absent, self.clocks = name, False, CLOCKS["running"]
        path = Path(f"c/{name}.clock").absolute()
        path.write_bytes(bytes(24))
        with path.open("r+b") as file:
            self.ahead = (ctypes.c_int64 * 3).from_buffer(mmap.mmap(file.fileno(), 0))
        self.env = dict(os.environ, LD_PRELOAD=f"{os.environ['builddir']}/t/mount/skipclock.so", SKIPCLOCK=str(path))

    def send(self, number):
        for pid in self.pids():
            os.kill(pid, number)

    def pause(self, clocks):
        self.send(signal.SIGSTOP)
        self.absent, self.clocks = True, CLOCKS[clocks]

    def resume(self):
        self.absent, self.clocks = False, CLOCKS["running"]
        self.send(signal.SIGCONT)


class Servers(Machine):
    def __init__(self, *nodes):
        super().__init__(nodes[0])
        self.nodes = nodes

    def pids(self):
        return [int(Path(f"c/run/{node}.pid").read_text().split()[0]) for node in self.nodes]

    def start(self):
        self.absent, self.clocks = False, CLOCKS["running"]
        command("dfs-cluster", "start", "c", *self.nodes, env=self.env)

    def cut_power(self):
        """The machine must be paused."""
        for pid in self.pids():
            kill_and_wait(pid)


def kill_and_wait(pid):
    process = os.pidfd_open(pid)
    os.kill(pid, signal.SIGKILL)
    select.select([process], [], [], PATIENCE)
    os.close(process)


class Mount(Machine):
    def __init__(self, name, options, buffer=0):
        super().__init__(name)
        self.options, self.buffer, self.program = options, buffer, Path(f"c/{name}/dfs-mount").absolute()
        if buffer:
            self.env["DFS_TEST_WRITE_BUFFER"] = str(buffer)
        self.program.parent.mkdir()
        self.install()
        os.makedirs(name, exist_ok=True)
        with open(f"c/logs/{name}.log", "ab") as log:
            self.supervisor = subprocess.Popen([self.program, "-f", "-o", f"user=machine,{options}", os.path.abspath(name)], env=self.env,
                                               stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        eventually(lambda: os.path.ismount(name), f"the mount {name} does not start")

    def install(self):
        os.rename(shutil.copy(shutil.which("dfs-mount"), f"{self.program}.new"), self.program)

    def send(self, number):
        os.killpg(self.supervisor.pid, number)

    def server(self):
        return int(subprocess.check_output(["pgrep", "-n", "-P", str(self.supervisor.pid)]))

    def disconnect(self):
        """Ends the connections of the paused mount, as the servers do when a machine stops responding."""
        pid = self.server()
        process = os.pidfd_open(pid)
        for link in Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                if os.readlink(link).startswith("socket:"):
                    fd = libc.syscall(PIDFD_GETFD, process, int(link.name), 0)
                    assert fd >= 0, os.strerror(ctypes.get_errno())
                    with socket.socket(fileno=fd) as connection, contextlib.suppress(OSError):
                        if connection.family != socket.AF_UNIX:
                            connection.shutdown(socket.SHUT_RDWR)
        os.close(process)

    def crash(self):
        kill_and_wait(self.server())

    def upgrade(self):
        self.install()
        command("dfs-mount", "--upgrade", self.name)

    def reaches_leader(self):
        """A mount does not cache that a name is missing."""
        try:
            os.stat(f"{self.name}/missing")
        except OSError as error:
            return isinstance(error, FileNotFoundError)
        raise Violation("a name exists that was never created")


class Site:
    """All machines, and the simulated time."""

    def __init__(self):
        self.skipped, self.mounts = 0, []
        self.brokers, self.workers = Servers("b1", "b2", "b3"), [Servers("w1"), Servers("w2")]
        for servers in self.brokers, *self.workers:
            servers.start()
        command("sh", "-c", '. "$0"/../lib/mounts.sh && mount_key', os.path.dirname(__file__))

    def machines(self):
        return [self.brokers, *self.workers, *self.mounts]

    def now(self):
        return time.monotonic() + self.skipped

    def step(self, seconds=STEP):
        """Skips time. The leader then hears from each present mount, as it would have meanwhile."""
        self.skipped += seconds
        for machine in self.machines():
            for clock in machine.clocks:
                machine.ahead[clock] += int(seconds * 1e9)
        for mount in self.mounts:
            if not mount.absent and not self.brokers.absent:
                mount.reaches_leader()
        time.sleep(2 * PAUSE if STEP < seconds < LEAP else PAUSE)  # An idle mount checks its timeouts every 100 ms.

    def skip_until(self, end):
        """Takes small steps at both ends, for the timers that a suspension restarts, and minutes for the timeouts of calls."""
        begun = self.now()
        while (left := end - self.now()) > 0:
            passed = self.now() - begun
            most = STEP if passed < 36 else 65 if passed < 700 else LEAP
            self.step(min(left, max(STEP, min(most, left - 8))))

    def eventually(self, condition, failure):
        """Skips up to a minute, and continues in real time. An election restarts the timers of the brokers."""
        end = self.now() + 60
        eventually(condition, failure, lambda: self.step(STEP if self.now() < end else 0))

    def set_wall_clocks(self):
        """Corrects the machines whose clocks have stood still, as NTP does."""
        latest = max(machine.ahead[WALL] for machine in self.machines())
        for machine in self.machines():
            machine.ahead[WALL] = latest

    def close(self):
        for machine in self.machines():
            with contextlib.suppress(OSError):
                machine.resume()
        for mount in self.mounts:
            with contextlib.suppress(ProcessLookupError):
                mount.send(signal.SIGKILL)
            subprocess.run(["umount", "-lc", os.path.abspath(mount.name)])
