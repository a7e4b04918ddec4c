# SPDX-License-Identifier: MPL-2.0
"""Draws episodes in which programs on two mounts meet trouble, and checks them against holders.py.
usage: episodes.py SEED EPISODES [CHOICE=VALUE…]

The words restrict the draws (draws.py). The cluster ./c must be new and stopped, with three brokers
and two workers. The output names each draw, so its words repeat a scenario."""
import errno
import os
import sys
from pathlib import Path

from draws import Draws
from holders import Lock, failed
from machines import CLOCKS, Mount, Program, Site, command, eventually
from model import require
from tools import MIB

ABSENCES = 25, 35, 11 * 60, 25 * 3600
LEASE = 30  # seconds after which the brokers free the locks of a client that they do not hear
WAIT = 120  # the default of wait=
BUFFER = 128 * MIB  # the default size of the write buffer


def store(path, data, count=1):
    with open(path, "wb") as file:
        for _ in range(count):
            file.write(data)


def sync_directory(path):
    fd = os.open(path, os.O_RDONLY)
    os.fsync(fd)
    os.close(fd)


class Episodes:
    def __init__(self, site, draw):
        self.site, self.draw, self.finished = site, draw, []
        for name in "a", "b":
            close, wait, buffer = draw("close", "wait", "replicated"), draw("wait", "2m", "forever"), draw("buffer", 262144, 0)
            print(f"mount {name}: close={close} wait={wait} buffer={buffer}")
            # The kernel's clock does not skip, so the mount must not conclude from its own that a cache has expired.
            site.mounts.append(Mount(name, f"close={close},wait={wait},cache=365d", buffer))
        self.pair = list(site.mounts)
        site.mounts.append(Mount("w", "cache=0s,wait=forever"))

    def choose(self, name, *values, deck=""):
        value = self.draw(name, *values, deck=deck)
        print(f"    {name}={value}", flush=True)
        return value

    def choose_mount(self, deck):
        return self.pair["ab".index(self.choose("mount", "a", "b", deck=deck))]

    # --- the frame of an episode with locks ---

    def take_locks(self, absent=None):
        """The waiter of a lock is usually on the other mount, and never on the one that will be absent or crash."""
        self.locks, self.writers = [], []
        for number in range(self.draw("locks", 4)):
            mount = absent if absent and number < 3 else self.pair[number % 2]
            other = self.pair[mount is self.pair[0]]
            same = other is absent or (mount is not absent and self.draw("same", 0, 0, 0, 1))
            self.locks.append(Lock(self.site, self.draw, f"{self.directory}/{number}", mount, mount if same else other))

    def begin_calls(self):
        """Lets each holder act, and a program on each mount store a file that is too large for the log."""
        self.begun = self.site.now()
        for lock in self.locks:
            lock.begin_action()
        for mount in self.pair:
            program, data = Program(), self.draw.random.randbytes(MIB)
            program.begin(store, f"{mount.name}/{self.directory}/from-{mount.name}", data)
            self.writers.append((mount, program, data))

    def finish(self, outage=False, expired=None):
        """EXPIRED is a mount whose session may have ended, which leaves the outcome of a call in flight unknown."""
        def may_time_out(mount):
            return outage and "wait=forever" not in mount.options and self.site.now() - self.begun > WAIT - 10

        for mount in self.pair:
            self.site.eventually(mount.reaches_leader, f"the mount {mount.name} does not work again")
        for mount, program, data in self.writers:
            result, path = program.result(), f"{self.directory}/from-{mount.name}"
            if failed(result):
                require(may_time_out(mount) or mount is expired, f"a write has not waited, with {mount.options}: {result}")
                program.call(store, f"{mount.name}/{path}", data)
            require(Path("w", path).read_bytes() == data, f"{path} is not stored")
            program.end()
        for lock in self.locks:
            lock.finish(may_time_out(lock.mount))
        self.finished += self.locks
        self.site.set_wall_clocks()

    # --- the episodes ---

    def episode_calm(self):
        self.take_locks()
        self.begin_calls()
        self.finish()

    def episode_upgrade(self):
        self.take_locks()
        self.choose_mount("upgrade").upgrade()
        self.site.skip_until(self.site.now() + 35)
        self.begin_calls()
        self.finish()

    def episode_crash(self):
        mount = self.choose_mount("crash")
        self.take_locks(mount)
        sync_directory(mount.name)
        mount.crash()
        eventually(mount.reaches_leader, f"the mount {mount.name} does not work again")
        for lock in self.locks:
            if lock.mount is mount:
                lock.note_crash()
        self.site.skip_until(self.site.now() + 65)  # A third crash within a minute would end the mount.
        for lock in self.locks:
            require(not lock.waiter.try_lock(), f"{lock.directory}: a crash has freed a lock")
        self.begin_calls()
        self.finish()

    def episode_client(self):
        site, seconds = self.site, self.choose("seconds", *ABSENCES, deck="client")
        mount, clocks = self.choose_mount(f"client {seconds > 600}"), self.choose("clocks", *CLOCKS, deck="client")
        disconnects = seconds > 600 or self.choose("disconnect", 0, 1)
        self.take_locks(mount)
        held = [lock for lock in self.locks if lock.mount is mount]
        heard = site.now()
        # With close=replicated, the mount leaves before it has confirmed these changes.
        early = [f"{self.directory}/early-{number}" for number in range(5)]
        for path in early:
            os.mkdir(f"{mount.name}/{path}")
        mount.pause(clocks)
        if disconnects:
            mount.disconnect()
        self.begin_calls()
        site.skip_until(heard + seconds)
        for lock in held:
            if seconds > LEASE:
                site.eventually(lock.try_takeover, f"{lock.directory}: the lock of an absent client stays")
            elif lock.try_takeover():
                require(site.now() - heard >= LEASE, f"{lock.directory}: a short absence has freed a lock")
        mount.resume()
        eventually(mount.reaches_leader, f"the mount {mount.name} does not work again")
        for lock in held:  # On a busy machine, the absence can take longer than planned.
            lock.may_be_freed = site.now() - heard >= LEASE
        self.finish(expired=mount if seconds > 600 else None)
        require(all(Path("w", path).is_dir() for path in early), "a change with an early reply is lost")

    def episode_workers(self):
        self.outage("workers", self.site.workers[:self.choose("workers", 1, 2)])

    def episode_cluster(self):
        self.outage("cluster", [self.site.brokers, *self.site.workers])

    def outage(self, deck, machines):
        site, seconds = self.site, self.choose("seconds", *ABSENCES, deck=deck)
        power_cut = self.choose("power_cut", 0, 1, deck=f"{deck} {seconds > 600}")
        clocks = "running" if power_cut else self.choose("clocks", "running", "stopped", deck=deck)
        late = self.choose("late", 15, 15, 0) if deck == "cluster" else 0
        self.take_locks()
        for mount in self.pair:  # A power cut of all brokers may lose a change that had an early reply.
            sync_directory(mount.name)
        for machine in machines:
            machine.pause(clocks)
        for machine in machines if power_cut else []:
            machine.cut_power()
        self.begin_calls()
        site.skip_until(site.now() + seconds)
        for machine in machines:
            if machine is machines[-1]:
                site.skip_until(site.now() + late)
            machine.start() if power_cut else machine.resume()
        self.finish(outage=True)

    def episode_rewrite(self):
        """A rewrite stays open, next to a save that a quota has refused. An event then makes the mount commit."""
        event, refused = self.choose("event", "time", "upgrade", "pressure"), self.choose("refused", 1)
        mount = max(self.pair, key=lambda mount: mount.buffer) if event == "pressure" else self.choose_mount("rewrite")
        top, stored = Path(mount.name, self.directory), Path("w", self.directory)
        (stored / "limited").mkdir()
        command("dfs-client", "quota", f"/{self.directory}/limited", "100KiB")
        for name in "log", "large", "limited/document":
            store(stored / name, b"old content")
        saver, logger, other = Program(), Program(), Program()
        if refused:
            document = saver.call(os.open, top / "limited/document", os.O_WRONLY | os.O_TRUNC)
            saver.call(os.write, document, b"fragment")
            result = saver.attempt(os.pwrite, document, b"end", MIB)
            require(failed(result) and result.errno == errno.EDQUOT, f"a quota has not refused a write: {result}")
        truncation = self.choose("truncation", "open", "append", "ftruncate")
        log = logger.call(os.open, top / "log", os.O_WRONLY | {"open": os.O_TRUNC, "append": os.O_TRUNC | os.O_APPEND}.get(truncation, 0))
        if truncation == "ftruncate":
            logger.call(os.ftruncate, log, 0)
        logger.call(os.write, log, b"first")

        if event == "pressure":
            piece, count = b"x" * MIB, (mount.buffer or BUFFER) // MIB + 12
            other.call(store, top / "large", piece, count)
            require((stored / "large").stat().st_size == count * MIB, "a large file is not stored")
        else:
            mount.upgrade() if event == "upgrade" else self.site.skip_until(self.site.now() + 36)
            eventually(lambda: (stored / "log").read_bytes() == b"first", "a rewrite that stays open is not committed")
        for _ in "before the close", "after the close":
            require((stored / "limited/document").read_bytes() == b"old content", "a refused save has destroyed the old document")
            saver.end()
        logger.call(os.write, log, b" second")
        logger.call(os.close, log)
        require((stored / "log").read_bytes() == b"first second", "a rewrite is incomplete")
        logger.end()
        other.end()

    def run(self, count):
        for number in range(count):
            kind = self.draw("episode", *["client", "workers", "cluster"] * len(ABSENCES), *["rewrite"] * 3, "crash", "upgrade", "calm")
            print(f"{number}: episode={kind}", flush=True)
            self.directory = f"e{number}"
            os.mkdir(f"w/{self.directory}")
            getattr(self, "episode_" + kind)()
        for mount in self.site.mounts:
            command("umount", mount.name)
            require(mount.supervisor.wait() == 0, f"the mount {mount.name} has ended with an error")
            for lock in self.finished if mount is self.pair[-1] else []:  # No late commit has replaced newer data.
                lock.check_stored()
        self.site.mounts.clear()


def main():
    site = Site()
    try:
        Episodes(site, Draws(int(sys.argv[1]), sys.argv[3:])).run(int(sys.argv[2]))
    finally:
        site.close()


main()
