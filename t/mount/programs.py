# SPDX-License-Identifier: MPL-2.0
"""Interleaves random programs on the mounts a and b, dfs-client and S3, and checks each result
against model.py. usage: programs.py NAME SEED STEPS [--fault COMMAND] [CHOICE=VALUE…]

The words restrict the draws (draws.py), and step= selects the kinds of steps.
COMMAND is run from time to time with a random number. It prints the name of a mount if it has
killed and restarted that one."""
import argparse
import contextlib
import errno
import fcntl
import os
import time

from calls import CALLS, FLAGS, READS, commits
from draws import Draws
from model import Content, File, Violation, require
from overlaps import large_write, overlapping_writes
from tools import CACHE, DIR, by_flock, fails, outlast_cache, put_by_client, put_by_s3, run, s3_command, try_run

MOUNTS = ("a", "b")
NAMES = ("one", "two", "three")
SIZE = 20000
WEIGHTS = dict(open=12, read=20, stat=8, write=20, truncate=3, sync=5, lock=12, unlock=10, close=6, rename=3, unlink=1,
               wait=0.4, put=2, append=1, get=3, large=2, overlap=1)


def put_by_copy(path, data):
    put_by_client(DIR + "-source", data)
    run("dfs-client", "cp", DIR + "-source", path)


class Descriptor:
    def __init__(self, fd, mount, file, flags):
        self.fd, self.mount, self.file, self.content = fd, mount, file, file.content
        self.flags = flags
        self.writable = flags & os.O_ACCMODE != os.O_RDONLY
        self.appends = bool(flags & os.O_APPEND)
        self.wrote = False

    def seen(self):
        return self.content.views[self.mount]


class Programs:
    def __init__(self, options):
        self.options = options
        self.draw = Draws(options.seed, options.words)
        self.random = self.draw.random
        self.names = {}
        self.last_change = {name: (None, 0) for name in NAMES}
        self.descriptors = []
        self.log = []

    def some_bytes(self, most):
        return self.random.randbytes(self.random.randint(1, self.random.choice((50, most))))

    def pick(self, condition=lambda _: True):
        suitable = [d for d in self.descriptors if condition(d)]
        descriptor = self.random.choice(suitable) if suitable else None
        if descriptor:
            self.note(descriptor.mount, "fd", descriptor.fd)
        return descriptor

    def pick_name(self):
        name = self.random.choice(NAMES)
        self.note(name)
        return name

    def pick_mount(self):
        mount = self.random.choice(MOUNTS)
        self.note(mount)
        return mount

    def note(self, *words):
        self.log[-1] += words

    def is_removable(self, name):
        """Uncommitted changes to a file that is removed or replaced fail: other tests cover that."""
        return name not in self.names or self.names[name].content.is_clean()

    def remove(self, name):
        if name in self.names:
            self.names.pop(name).content.current = False

    def change(self, d, change):
        self.note(change[0], change[1], len(change[2]))
        d.content.change(d.mount, change, time.monotonic())
        d.wrote = True

    def commit(self, d):
        d.content.commit(d.mount, time.monotonic())
        d.wrote = False

    def commit_if_writer(self, d):
        if d.wrote or (d.writable and not d.seen().rewriting):
            self.commit(d)

    def can_change(self, d, appends):
        """A mount commits when a program switches between appending and writing at an offset."""
        return d.writable and d.content.current and all((c[0] == "append") == appends for c in d.seen().pending)

    # --- programs on a mount ---

    def step_open(self):
        mount, name = self.pick_mount(), self.pick_name()
        flags = self.random.choice((os.O_RDONLY, os.O_RDWR, os.O_RDWR | os.O_CREAT, os.O_RDWR | os.O_CREAT | os.O_APPEND,
                                    os.O_RDWR | os.O_CREAT | os.O_TRUNC))
        flags |= FLAGS[self.draw("flags", "none", "none", "none", *FLAGS)]
        self.note(oct(flags))
        path, existed = f"{mount}{DIR}/{name}", name in self.names
        if not existed and not flags & os.O_CREAT:
            return fails(errno.ENOENT, os.open, path, flags)
        if existed and any(c[0] == "append" for c in self.names[name].content.views[mount].pending):
            flags &= ~os.O_TRUNC
        if len(self.descriptors) == 8:
            self.close(self.descriptors[0])
        file = self.names.setdefault(name, File(Content(b"", MOUNTS)))
        d = Descriptor(os.open(path, flags), mount, file, flags)
        self.descriptors.append(d)
        self.note("fd", d.fd)
        d.seen().revalidate()
        if existed and flags & os.O_TRUNC:
            self.change(d, ("truncate", 0, b""))
        self.first_read(d)

    def first_read(self, d):
        """After an open or a lock, every call must find the newest content."""
        call = self.draw("read", *READS)
        self.note(call)
        self.read(d, call=READS[call])

    def read(self, d, offset=0, length=4 * SIZE, call=os.pread):
        if any(change[0] == "append" for change in d.seen().pending):
            # A read of buffered appends commits them. Read-ahead decides whether a shorter read reaches them.
            d.content.commit(d.mount, time.monotonic())
            offset, length = 0, 100 * SIZE
        begun = time.monotonic()
        found = call(d.fd, length, offset)
        d.content.check_read(d.mount, offset, length, found, begun - CACHE - 0.05)

    def step_read(self):
        if d := self.pick():
            self.read(d, *self.random.choice(((), (self.random.randrange(SIZE), self.random.randint(1, 9000)))))

    def step_write(self):
        if d := self.pick(lambda d: self.can_change(d, d.appends)):
            offset, data = self.random.randrange(SIZE), self.some_bytes(9000)
            call = self.draw("call", *CALLS)
            if call == "mmap":  # A mapping writes complete pages, so they must be current.
                size = len(d.seen().states[-1][0])
                if d.appends or not d.seen().is_current or not size:
                    return
                offset %= size
                data = data[:size - offset]
            self.note(call)
            require(CALLS[call](d.fd, data, offset) == len(data), "a write is short")
            self.change(d, ("append" if d.appends else "write", offset, data))
            if commits(d.flags, call):
                self.commit(d)

    def step_large(self):
        paths = [f"{mount}{DIR}-large" for mount in self.random.sample(MOUNTS, 2)]
        large_write(self.draw, self.note, *paths)

    def step_overlap(self):
        overlapping_writes(self.draw, self.note, [f"{mount}{DIR}-overlap" for mount in MOUNTS])

    def sizes(self, mount):
        """Returns the size of each name, first by a lookup and then by a listing."""
        found = {}
        for name in NAMES:
            with contextlib.suppress(FileNotFoundError):
                found[name] = os.stat(f"{mount}{DIR}/{name}").st_size
        return found, sorted(os.listdir(mount + DIR))

    def step_stat(self):
        """Fills the caches that a lock must expire."""
        self.sizes(self.pick_mount())

    def note_changes(self):
        """Records when the committed state of each name has last changed."""
        for name in NAMES:
            state = (self.names[name].content, self.names[name].content.data) if name in self.names else None
            if state != self.last_change[name][0]:
                self.last_change[name] = state, time.monotonic()

    def check_order(self, mount, released):
        """A new holder sees every change from before the last holder has RELEASED the lock, also in other files."""
        self.note_changes()
        sizes, listing = self.sizes(mount)
        for name in NAMES:
            if self.last_change[name][1] < released:
                size = len(self.names[name].content.views[mount].states[-1][0]) if name in self.names else None
                require(sizes.get(name) == size, f"stale size of {name} after a lock: {sizes.get(name)}, expected: {size}")
                require((name in listing) == (name in self.names), f"stale listing after a lock: {listing}")
        for d in self.descriptors:
            if d.mount == mount and d.content.current:
                self.note(d.fd)
                d.seen().revalidate(released)
                self.read(d)

    def step_truncate(self):
        if d := self.pick(lambda d: self.can_change(d, False)):
            size = self.random.choice((0, self.random.randrange(SIZE)))
            os.ftruncate(d.fd, size)
            self.change(d, ("truncate", size, b""))

    def step_sync(self):
        if d := self.pick():
            os.fsync(d.fd)
            self.commit(d)

    def step_lock(self):
        if d := self.pick(lambda d: d.content.current and d not in d.file.locks):
            exclusive = self.random.random() < 0.7
            kind = fcntl.LOCK_EX if exclusive else fcntl.LOCK_SH
            self.note(exclusive)
            if not d.file.can_lock(d, exclusive):
                return fails(errno.EAGAIN, by_flock, d.fd, kind, False)
            by_flock(d.fd, kind, False)
            d.file.locks[d] = exclusive
            d.seen().revalidate()
            self.first_read(d)
            self.check_order(d.mount, d.file.last_release(d.mount, exclusive))

    def unlock(self, d):
        by_flock(d.fd, fcntl.LOCK_UN)
        exclusive = d.file.locks.pop(d)
        self.commit(d) if exclusive else self.commit_if_writer(d)
        for other in self.descriptors:  # An unlock also commits the other files that its process has written.
            if other.mount == d.mount and other.content is not d.content:
                other.content.commit(d.mount, time.monotonic())
        self.note_changes()
        d.file.releases[d.mount, exclusive] = time.monotonic()

    def step_unlock(self):
        if d := self.pick(lambda d: d in d.file.locks):
            self.unlock(d)

    def close(self, d):
        if d in d.file.locks:  # a close releases a flock only shortly after it has returned
            self.unlock(d)
        os.close(d.fd)
        self.commit_if_writer(d)
        self.descriptors.remove(d)

    def step_close(self):
        if d := self.pick():
            self.close(d)

    def step_rename(self):
        mount, source, target = self.pick_mount(), self.pick_name(), self.pick_name()
        if source != target and source in self.names and self.is_removable(target):
            os.rename(f"{mount}{DIR}/{source}", f"{mount}{DIR}/{target}")
            self.names[source].content.commit(mount, time.monotonic())
            self.remove(target)
            self.names[target] = self.names.pop(source)

    def step_unlink(self):
        mount, name = self.pick_mount(), self.pick_name()
        if name not in self.names:
            fails(errno.ENOENT, os.unlink, f"{mount}{DIR}/{name}")
        elif self.is_removable(name):
            os.unlink(f"{mount}{DIR}/{name}")
            self.remove(name)

    def step_wait(self):
        outlast_cache()
        for d in self.descriptors:
            self.note(d.fd)
            self.read(d)

    # --- other interfaces ---

    def step_put(self):
        name, data = self.pick_name(), self.some_bytes(SIZE)
        if self.is_removable(name):
            self.random.choice((put_by_client, put_by_s3, put_by_copy))(f"{DIR}/{name}", data)
            file = self.names.setdefault(name, File(Content(b"", MOUNTS)))
            file.content.current = False
            file.content = Content(data, MOUNTS)

    def step_append(self):
        name, data = self.pick_name(), self.some_bytes(5000)
        if name in self.names:
            run("dfs-client", "append", "-", f"{DIR}/{name}", data=data)
            self.names[name].content.apply([("append", 0, data)], time.monotonic())

    def get(self, name):
        status, found, err = try_run(*self.random.choice((("dfs-client", "cat", f"{DIR}/{name}"), s3_command(f"{DIR}/{name}"))))
        if (status == 0) != (name in self.names) or (status == 0 and found != self.names[name].content.data):
            raise Violation(f"{name} is not as it was committed: {status} {len(found)} {err}")

    def step_get(self):
        self.get(self.pick_name())

    # --- the run ---

    def sync_older_than(self, seconds):
        """A mount commits by itself after half a minute, at a time that the model cannot know."""
        for d in self.descriptors:
            if d.seen().pending and d.seen().pending_since <= time.monotonic() - seconds:
                os.fsync(d.fd)
                self.commit(d)

    def inject_fault(self):
        for d in self.descriptors:  # the cluster keeps the locks of a killed mount for 30 seconds
            if d in d.file.locks:
                self.unlock(d)
        self.sync_older_than(0)
        killed = run("sh", "-c", self.options.fault + ' "$0"', str(self.random.randrange(1 << 30))).decode().strip()
        self.note(killed)
        for d in [d for d in self.descriptors if d.mount == killed]:
            with contextlib.suppress(OSError):
                os.close(d.fd)
            self.descriptors.remove(d)

    def run(self):
        weights = {kind: WEIGHTS[kind] for kind in self.draw.restricted.get("step", WEIGHTS)}
        for number in range(1, self.options.steps + 1):
            kind = self.random.choices(list(weights), weights.values())[0]
            self.log.append([number, kind])
            self.sync_older_than(5)
            getattr(self, "step_" + kind)()
            self.note_changes()
            if self.options.fault and number % 300 == 0:
                self.log.append([number, "fault"])
                self.inject_fault()
        while self.descriptors:
            self.close(self.descriptors[0])
        for name in NAMES if "get" in weights else ():  # That step needs a gateway.
            self.get(name)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("name")
    parser.add_argument("seed", type=int)
    parser.add_argument("steps", type=int)
    parser.add_argument("--fault")
    parser.add_argument("words", nargs="*")
    programs = Programs(parser.parse_intermixed_args())
    os.mkdir(MOUNTS[0] + DIR)
    try:
        programs.run()
    except BaseException:
        for words in programs.log[-60:]:
            print(*words)
        raise


main()
