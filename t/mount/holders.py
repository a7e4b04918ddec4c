# SPDX-License-Identifier: MPL-2.0
"""A model of one lock through an episode of episodes.py, with its holder and the program that waits for it.

- The brokers free the locks of a client that they have not heard for 30 seconds while they were serving.
  A lock survives everything else, until its holder unlocks it, closes the file or dies.
- After a lock was freed, each commit through its descriptor fails and changes nothing.
- A call that succeeds has stored its data.
- The next holder sees every committed change, also in other files. An unlock commits the other files of its process."""
import fcntl
import os
from pathlib import Path

from machines import Program
from model import require
from tools import by_fcntl, by_flock, by_ofd

LOCKS = {"flock": by_flock, "fcntl": by_fcntl, "ofd": by_ofd}


def save(fd, data):
    assert os.pwrite(fd, data, 0) == len(data)
    os.fsync(fd)


def look(directory, fd):
    """The listing comes last, because it refreshes the attributes."""
    return os.stat(f"{directory}/closed").st_size, os.path.exists(f"{directory}/removed"), os.pread(fd, 99, 0), sorted(os.listdir(directory))


def change_others(directory):
    for name in "closed", "open", "new":
        (directory / name).write_bytes(b"changed")
    (directory / "removed").unlink()


def failed(result):
    return isinstance(result, OSError)


class User:
    """A program with a descriptor of the locked file."""

    def __init__(self, lock, mount):
        self.lock, self.mount, self.program = lock, mount, Program()
        self.directory = f"{mount.name}/{lock.directory}"
        self.fd = self.program.call(os.open, f"{self.directory}/data", os.O_RDWR)

    def try_lock(self):
        result = self.program.attempt(self.lock.call, self.fd, fcntl.LOCK_EX, False)
        require(not failed(result) or isinstance(result, BlockingIOError), f"{self.directory}: a lock request has failed: {result}")
        if not failed(result):
            self.lock.observe(self.program.call(os.pread, self.fd, 1 << 20, 0), "a new holder reads")
        return not failed(result)

    def unlock(self):
        self.program.call(self.lock.call, self.fd, fcntl.LOCK_UN)

    def save(self):
        data = self.lock.new_version()
        result = self.program.attempt(save, self.fd, data)
        if failed(result) and self.lock.unreported and self.mount is self.lock.mount:
            self.lock.unreported, result = False, self.program.attempt(save, self.fd, data)
        require(not failed(result), f"{self.directory}: the holder of a valid lock cannot commit: {result}")
        self.lock.allowed = {data}


class Lock:
    def __init__(self, site, draw, directory, mount, waiter_mount):
        self.site, self.directory, self.mount = site, directory, mount
        kind, self.size, self.dirty = draw("lock", *LOCKS), draw("bytes", 100, 100000), draw("dirty", 0, 1, deck=mount.name)
        self.action = draw("action", "stay", "stay", "save", "unlock", "close", "kill", deck=f"{mount.name} {self.dirty}")
        self.takeover, self.reopen = draw("takeover", "hold", "write", "look"), draw("reopen", "before", "after")
        self.changes_others, self.unsynced = draw("order", 1), draw("unsynced", 0, 1, deck=self.action)
        print(f"    {directory}: held on {mount.name}, awaited on {waiter_mount.name}, lock={kind} bytes={self.size} dirty={self.dirty}",
              f"action={self.action} unsynced={self.unsynced} takeover={self.takeover} reopen={self.reopen}", flush=True)
        self.call, self.versions = LOCKS[kind], 0
        self.freed = self.may_be_freed = self.crashed = self.may_fail = self.lost = False
        self.unreported = False  # The mount may know of lost data that no call has reported. The next fsync then fails.
        self.path = Path("w", directory, "data")
        self.path.parent.mkdir()
        self.path.write_bytes(self.new_version())
        for name in "closed", "open", "removed", "journal":
            self.path.with_name(name).write_bytes(b"old")
        self.allowed = {self.latest}  # the contents that the cluster may have

        self.holder, self.waiter = User(self, mount), User(self, waiter_mount)
        require(self.holder.try_lock(), f"{directory}: a new file is locked")
        self.side = self.waiter.program.call(os.open, f"{self.waiter.directory}/open", os.O_RDONLY)
        self.waiter.program.call(look, self.waiter.directory, self.side)
        if self.changes_others:
            self.holder.program.call(change_others, Path(self.holder.directory))
        self.holder.save()
        if self.unsynced:  # A killed program closes this descriptor after that of the lock.
            self.holder.program.call(os.write, self.holder.program.call(os.open, f"{self.holder.directory}/journal", os.O_WRONLY), b"unsynced")
        if self.dirty:
            self.holder.program.call(os.pwrite, self.holder.fd, self.new_version(), 0)
            self.allowed.add(self.latest)

    def new_version(self):
        self.versions += 1
        self.latest = b"%d." % (self.versions % 10) * (self.size // 2)
        return self.latest

    def observe(self, found, who):
        require(found in self.allowed, f"{self.directory}: {who} {found[:2]}…{found[-2:]}, allowed: {[data[:2] for data in self.allowed]}")
        self.allowed = {found}

    def check_stored(self):
        self.observe(self.path.read_bytes(), "the cluster has")

    def check_order(self, is_complete):
        found = self.waiter.program.call(look, self.waiter.directory, self.side)
        require(found == (7, False, b"changed", ["closed", "data", "journal", "new", "open"]) or not self.changes_others,
                f"{self.directory}: a new holder sees other files stale: {found}")
        if is_complete and self.unsynced:
            found = self.waiter.program.call(Path(self.waiter.directory, "journal").read_bytes)
            require(found == b"unsynced", f"{self.directory}: a new holder misses a write of the last one to another file")

    # --- during the trouble ---

    def note_crash(self):
        """The descriptors may fail if the file had uncommitted writes, and must fail if those are lost."""
        self.check_stored()
        self.crashed, self.may_fail = True, bool(self.dirty)
        self.lost = self.latest not in self.allowed

    def begin_action(self):
        program, fd = self.holder.program, self.holder.fd
        if self.action == "save":
            program.begin(save, fd, self.new_version())
        elif self.action == "unlock":
            program.begin(self.call, fd, fcntl.LOCK_UN)
        elif self.action == "close":
            program.begin(os.close, fd)
        elif self.action == "kill":
            program.process.kill()

    def try_takeover(self):
        """Lets the waiter try the lock while the holder's mount is absent."""
        if not self.freed and self.waiter.try_lock():
            self.freed, self.lost = True, self.latest not in self.allowed
            self.check_order(is_complete=False)
            if self.takeover != "look":
                self.waiter.save()
            if self.takeover != "hold":
                self.waiter.unlock()
        return self.freed

    # --- afterward ---

    def finish(self, may_time_out):
        result = self.holder.program.end() if self.action == "kill" else None if self.action == "stay" else self.holder.program.result()
        is_freed = self.freed or self.may_be_freed
        self.unreported = bool(self.dirty) and not failed(result) and (self.action == "kill" and (is_freed or may_time_out) or self.may_be_freed and not self.freed)
        if is_freed:
            self.finish_freed(result)
        else:
            self.finish_kept(result, may_time_out)
        self.holder.program.end()
        self.waiter.program.end()
        self.check_stored()

    def finish_freed(self, result):
        is_open = self.action in ("stay", "save", "unlock")
        if self.freed:
            if self.lost and self.action in ("save", "close"):
                require(failed(result), f"{self.directory}: a former holder has committed, or lost its data without an error")
            if is_open:
                result = self.holder.program.attempt(save, self.holder.fd, self.new_version())
                require(failed(result), f"{self.directory}: a former holder has committed")
                result = self.holder.program.attempt(os.fsync, self.holder.fd)
                require(failed(result) or not self.lost or self.action == "save", f"{self.directory}: an fsync conceals a loss")
            self.check_stored()
        else:
            self.allowed.add(self.latest)
        if self.reopen == "after" or not self.freed:
            self.holder.program.end()
        again = User(self, self.mount)
        if self.freed and self.takeover == "hold":
            require(not again.try_lock(), f"{self.directory}: the lock has two holders")
            self.waiter.save()
            self.waiter.unlock()
        self.site.eventually(again.try_lock, f"{self.directory}: a lock stays without a holder")
        again.save()
        self.holder.program.end()
        require(not self.waiter.try_lock(), f"{self.directory}: the end of a former holder has freed the lock of another")
        again.program.end()

    def finish_kept(self, result, may_time_out):
        holder, writes = self.holder, self.action == "save" or (self.dirty and self.action != "stay")
        require(not failed(result) or may_time_out or self.may_fail, f"{self.directory}: the holder's {self.action} has failed: {result}")
        if writes and (failed(result) or (self.action == "kill" and (may_time_out or self.may_fail))):
            self.allowed |= set() if self.may_fail and self.lost else {self.latest}
        elif writes and not (self.may_fail and self.action == "unlock"):
            require(not (self.may_fail and self.lost), f"{self.directory}: the holder's {self.action} conceals the loss of its data")
            self.allowed = {self.latest}
        if self.action in ("stay", "save"):
            require(not self.waiter.try_lock(), f"{self.directory}: the lock has two holders")
            if not self.may_fail:
                holder.save()
                holder.unlock()
            elif self.lost:
                require(failed(holder.program.attempt(save, holder.fd, self.new_version())), f"{self.directory}: a descriptor conceals a loss")
        if self.may_fail:
            holder.program.end()
        self.site.eventually(self.waiter.try_lock, f"{self.directory}: a lock stays without a holder")
        self.check_order(is_complete=not may_time_out and not self.crashed)
        self.waiter.save()
