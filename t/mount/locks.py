# SPDX-License-Identifier: MPL-2.0
"""Cases of t/5150-sharing.t: locks between machines. usage: locks.py CASE [PID…]"""
import errno
import fcntl
import mmap
import multiprocessing
import os
import shutil
import signal
import sqlite3
import sys
import threading
import time
import traceback

from draws import Draws
from tools import (A, B, DIR, LOCK_CALLS, LONG, MIB, by_fcntl, by_flock, by_ofd, fails, fork, is_in_request, join, kill, noise,
                   outlast_cache, put_by_client, read, repeats, run, run_case, wait_for, write)


def increment(fd):
    os.pwrite(fd, b"%8d" % (int(os.pread(fd, 8, 0)) + 1), 0)


def lock_hands_over():
    for lock in LOCK_CALLS:
        write(A + "/n", b"%8d" % 0)
        fds = [os.open(mount + "/n", os.O_RDWR) for mount in (A, B, LONG)]
        for turn in range(12):
            fd = fds[turn % 3]
            lock(fd, fcntl.LOCK_EX)
            increment(fd)
            os.utime(fd, (1, 1))  # neither the size nor the mtime shows the change
            lock(fd, fcntl.LOCK_UN)
            if turn == 5:
                outlast_cache()
        assert int(run("dfs-client", "cat", DIR + "/n")) == 12, lock
        for fd in fds:
            os.close(fd)


def downgrade_hands_over():
    for lock in LOCK_CALLS:
        write(A + "/f", b"old")
        writer, reader = os.open(A + "/f", os.O_RDWR), os.open(LONG + "/f", os.O_RDONLY)
        mapped = mmap.mmap(reader, 3, prot=mmap.PROT_READ)
        assert mapped[:] == b"old"
        lock(writer, fcntl.LOCK_EX)
        os.write(writer, b"new and longer")
        lock(writer, fcntl.LOCK_SH)
        lock(reader, fcntl.LOCK_SH)
        assert mapped[:] == b"new" and os.fstat(reader).st_size == 14 and os.read(reader, 99) == b"new and longer"
        mapped.close()
        os.close(writer)
        os.close(reader)


def count_under_lock(path, lock, times):
    fd = os.open(path, os.O_RDWR)
    for _ in range(times):
        lock(fd, fcntl.LOCK_EX)
        increment(fd)
        lock(fd, fcntl.LOCK_UN)


def count_and_close(path, lock, times):
    for _ in range(times):
        fd = os.open(path, os.O_RDWR)
        lock(fd, fcntl.LOCK_EX)
        increment(fd)
        os.close(fd)


def lock_contention():
    for lock in LOCK_CALLS:
        write(A + "/n", b"%8d" % 0)
        join(*[fork(count, mount + "/n", lock, 10) for mount in (A, LONG) for count in (count_under_lock, count_and_close)])
        assert int(read(B + "/n")) == 40, lock


ROWS = repeats(8, 20)


def insert_rows(path, writer):
    db = sqlite3.connect(path, timeout=600, isolation_level=None)
    for number in ROWS:
        db.execute("insert into t values (?, ?)", (writer, number))


def check_writers(journal, mounts):
    db = sqlite3.connect(A + "/db", isolation_level=None)
    assert db.execute("pragma journal_mode = " + journal).fetchall() == [(journal,)]
    db.executescript("create table t (writer, number); create index i on t (number, writer)")
    db.close()
    join(*[fork(insert_rows, mount + "/db", mount) for mount in mounts])
    db = sqlite3.connect(B + "/db")
    assert db.execute("select count(*) from t").fetchall() == [(3 * len(ROWS),)]
    assert db.execute("pragma integrity_check").fetchall() == [("ok",)]


def sqlite_writers():
    check_writers("delete", (A, B, LONG))


def sqlite_wal_writers():
    check_writers("wal", (A, A, A))


def lock_covers_closed_files():
    fast = "behind" + DIR
    lock = os.open(fast + "/lock", os.O_RDWR | os.O_CREAT)
    for turn in repeats(3, 10):
        by_flock(lock, fcntl.LOCK_EX)
        write(fast + "/data", noise(MIB, turn))
        by_flock(lock, fcntl.LOCK_UN)
        assert read(B + "/data") == noise(MIB, turn)


def lock_orders_other_files():
    for number, lock in enumerate(LOCK_CALLS):
        there, here = f"{A}/{number}/", f"{LONG}/{number}/"
        os.makedirs(there + "dir")
        for name in "lock", "grown", "open", "removed", "replaced", "rewritten":
            write(there + name, b"old")
        first, second = os.open(there + "lock", os.O_RDWR), os.open(here + "lock", os.O_RDWR)
        reader, _ = os.open(here + "open", os.O_RDONLY), os.open(here + "rewritten", os.O_RDONLY)
        lock(second, fcntl.LOCK_SH)
        lock(second, fcntl.LOCK_UN)
        lock(first, fcntl.LOCK_SH if number == 2 else fcntl.LOCK_EX)
        assert all(os.stat(here + name) for name in os.listdir(here)) and os.read(reader, 9) == b"old"
        for name in "grown", "open":
            with open(there + name, "r+b") as file:
                file.write(b"longer" if name == "grown" else b"new")
        os.unlink(there + "removed")
        os.rename(there + "dir", there + "moved")
        write(there + "new", b"longer")
        os.rename(there + "new", there + "replaced")
        put_by_client(f"{DIR}/{number}/rewritten", b"longer")
        lock(first, fcntl.LOCK_UN)
        lock(second, fcntl.LOCK_EX if number == 2 else fcntl.LOCK_SH)
        assert [os.stat(here + name).st_size for name in ("grown", "replaced", "rewritten")] == [6, 6, 6]
        assert os.pread(reader, 9, 0) == b"new" and not os.path.exists(here + "removed") and not os.path.exists(here + "dir")
        assert sorted(os.listdir(here)) == ["grown", "lock", "moved", "open", "replaced", "rewritten"]


def replace_lock_file(path):
    write(path + ".new", b"")
    os.rename(path + ".new", path)


def remove_lock_directory(path):
    shutil.rmtree(os.path.dirname(path))
    os.mkdir(os.path.dirname(path))


def move_lock_directory(path):
    os.rename(os.path.dirname(path), f"{os.path.dirname(path)}.{time.monotonic_ns()}")
    os.mkdir(os.path.dirname(path))


# A replaced lock file no longer excludes anybody, but an overwritten one does.
REPLACEMENTS = dict(unlink=os.unlink, replace=replace_lock_file, rename=lambda path: os.rename(path, path + ".old"),
                    rmtree=remove_lock_directory, move=move_lock_directory)
OVERWRITES = dict(none=lambda _: None, put=lambda _: put_by_client(DIR + "/locks/lock", b"put"),
                  cp=lambda _: run("dfs-client", "cp", DIR + "/n", DIR + "/locks/lock"))
SERVERS = sys.argv[2:]  # of the mounts a and long, which crash under the first two holders


def hold_in_relay(number, mount, reader, lock, roles, change, release, change_lock_file):
    """The process that writes may have opened the lock file, taken the lock, both or neither.

    An heir also ends the lock. A guest only inherits the descriptor and writes, like the command of flock(1)."""
    def write_counter():
        os.pwrite(os.open(mount + "/n", os.O_WRONLY), b"%8d" % (number + 1), 0)

    def visit():
        write_counter()
        if release == "close" or (release == "never" and change in OVERWRITES):
            os.close(guard)
        os.kill(os.getpid(), signal.SIGSTOP)

    path = mount + "/locks/lock"
    guard = os.open(path, os.O_RDWR | os.O_CREAT)
    join(fork(lock, guard, fcntl.LOCK_EX)) if "child" in roles else lock(guard, fcntl.LOCK_EX)
    assert int(os.pread(reader, 8, 0)) == number, "a new holder misses the write of the last one"
    if number < len(SERVERS):
        os.kill(int(SERVERS[number]), signal.SIGKILL)
        wait_for(lambda: not os.path.exists(f"/proc/{SERVERS[number]}"))
    if "heir" in roles:
        closed, tell = os.pipe()
        if os.fork():
            os.close(guard)
            os.write(tell, b"!")
            os.wait()
            os._exit(1)
        os.read(closed, 1)
    if "guest" in roles:
        assert os.WIFSTOPPED(os.waitpid(fork(visit), os.WUNTRACED)[1])
    else:
        write_counter()
    if release == "before":
        lock(guard, fcntl.LOCK_UN)
    change_lock_file()
    if change in OVERWRITES and release != "before":
        fails(errno.EAGAIN, lock, os.open(B + "/locks/lock", os.O_RDWR), fcntl.LOCK_EX, False)
    if release == "after":
        lock(guard, fcntl.LOCK_UN)
    elif release == "close" or change in OVERWRITES:
        os.close(guard)


def lock_relay():
    """Two mounts increment a counter in turns. A holder lives on during the next turn, because its exit would commit."""
    def take_part(*turn):
        os.setpgid(0, 0)
        try:
            hold_in_relay(*turn, change_lock_file if changer == "holder" else ask_outsider)
        except BaseException:
            traceback.print_exc()
            os.killpg(0, signal.SIGKILL)
        holder.send("done")
        signal.pause()

    def change_lock_file():
        if changer == "remote":
            read(B + "/locks/lock")  # only an open is sure to find the current directory
        (REPLACEMENTS | OVERWRITES)[change]((B if changer == "remote" else mount) + "/locks/lock")

    def ask_outsider():
        holder.send("change")
        holder.recv()

    draw, groups = Draws(int(os.environ["DFS_SEED"]), os.environ.get("MODEL_CASE", "").split()), []
    is_closing = False
    os.mkdir(A + "/locks")
    write(A + "/n", b"%8d" % 0)
    readers = {mount: os.open(mount + "/n", os.O_RDONLY) for mount in (A, LONG)}
    try:
        for number in repeats(64, 640):
            mount, change = (A, LONG)[number % 2], draw("change", *REPLACEMENTS, *OVERWRITES, deck=str(number % 2))
            roles = draw("roles", "self", "child", "heir", "child+heir", "guest", "child+guest", deck=f"{mount} {change}")
            release = draw("release", "before", "after", "close", "never", deck=f"{mount} {change}")
            # A mount cannot commit in time for a removal on another machine, so only a release orders the holders then.
            changer = draw("changer", "holder", "outsider", *["remote"] * (release != "never"), deck=f"{roles} {release}")
            if number < len(SERVERS):
                roles, change, release = ("child", "heir")[number], "none", "close"
            if not is_closing:  # A close releases late, and a flock does not wait for the other kinds.
                is_flock = draw("flock", 0, 1)
            lock = by_flock if is_flock else by_fcntl if roles == "self" and draw("fcntl", 0, 1, 1) else by_ofd
            is_closing = release in ("close", "never")
            print(f"{number}: {mount} {lock.__name__} roles={roles} change={change} changer={changer} release={release}", flush=True)
            outsider, holder = multiprocessing.Pipe()
            groups.append(fork(take_part, number, mount, readers[mount], lock, roles, change, release))
            holder.close()
            while outsider.recv() == "change":
                outsider.send(change_lock_file())
            outsider.close()
            if len(groups) > 1:
                os.killpg(groups.pop(0), signal.SIGKILL)
    finally:
        for group in groups:
            os.killpg(group, signal.SIGKILL)


def new_lock_file_hands_over():
    """Unlike in the relay, the mount of the next holder changes nothing, so only the lock can expire its caches."""
    os.mkdir(A + "/locks")
    write(A + "/n", b"%8d" % 0)
    counter, reader = os.open(A + "/n", os.O_RDWR), os.open(LONG + "/n", os.O_RDONLY)
    for number, (name, replace) in enumerate(REPLACEMENTS.items()):
        take_turn(os.open(LONG + "/locks/lock", os.O_RDWR | os.O_CREAT))
        assert int(os.pread(reader, 8, 0)) == number
        by_flock(guard := os.open(A + "/locks/lock", os.O_RDWR), fcntl.LOCK_EX)
        increment(counter)
        by_flock(guard, fcntl.LOCK_UN)
        replace(A + "/locks/lock")
        take_turn(os.open(LONG + "/locks/lock", os.O_RDWR | os.O_CREAT))
        assert int(os.pread(reader, 8, 0)) == number + 1, name


def wait_for_removed_file():
    for lock, end, remover in zip(LOCK_CALLS, (os.unlink, replace_lock_file, os.unlink), (A, A, LONG)):
        holder, waiter, last = (os.open(mount + "/lock", os.O_RDWR | os.O_CREAT) for mount in (A, B, "behind" + DIR))
        lock(holder, fcntl.LOCK_EX)
        threads, results = in_threads(lock, [(waiter, fcntl.LOCK_EX)])
        wait_for(lambda: is_in_request(threads[0].native_id))
        end(remover + "/lock")
        fails(errno.EAGAIN, lock, last, fcntl.LOCK_EX, False)
        os.close(holder)
        threads[0].join()
        assert results and os.fstat(waiter).st_nlink == 0
        fails(errno.EAGAIN, lock, last, fcntl.LOCK_EX, False)
        lock(waiter, fcntl.LOCK_UN)
        lock(last, fcntl.LOCK_EX, False)


def unlock_commits_own_files():
    def write_and_wait(written):
        os.write(os.open(A + "/unrelated", os.O_WRONLY), b"new")
        os.write(written, b"!")
        signal.pause()

    for name in "lock", "journal", "unrelated":
        write(f"{A}/{name}", b"old")
    ready, written = os.pipe()
    other = fork(write_and_wait, written)
    try:
        os.read(ready, 1)
        guard, journal = os.open(A + "/lock", os.O_RDWR), os.open(A + "/journal", os.O_WRONLY)
        for number, lock in enumerate([*LOCK_CALLS, by_fcntl]):
            lock(guard, fcntl.LOCK_EX)
            for thread in in_threads(os.pwrite, [(journal, b"%3d" % number, 0)])[0]:
                thread.join()
            if number < len(LOCK_CALLS):
                lock(guard, fcntl.LOCK_UN)
            else:
                os.close(guard)
            assert read(B + "/journal") == b"%3d" % number and read(B + "/unrelated") == b"old"
    finally:
        kill(other)


def relock_replaced_file():
    """The kernel often gives the new descriptor the owner ID of the old one, whose release must first commit the log."""
    log = os.open(A + "/log", os.O_WRONLY | os.O_CREAT)
    for number, lock in enumerate([by_flock, by_ofd] * 3):
        write(f"{A}/{number}", b"old")
        old = os.open(f"{A}/{number}", os.O_RDWR)
        lock(old, fcntl.LOCK_EX)
        put_by_client(f"{DIR}/{number}", b"new")
        os.write(log, noise(4 * MIB, number))
        os.close(old)
        lock(os.open(f"{A}/{number}", os.O_RDWR), fcntl.LOCK_EX)
        os.fsync(log)
        outlast_cache()
        fails(errno.EAGAIN, lock, os.open(f"{B}/{number}", os.O_RDWR), fcntl.LOCK_EX, False)


def refused_under_lock():
    write(A + "/data", b"old")
    guard, data = os.open(A + "/lock", os.O_RDWR | os.O_CREAT), os.open(A + "/data", os.O_WRONLY)
    by_flock(guard, fcntl.LOCK_EX)
    os.write(data, noise(50_000, 1))
    run("dfs-client", "quota", DIR, "1000")
    by_flock(guard, fcntl.LOCK_UN)
    run("dfs-client", "quota", DIR, "1GiB")
    with open(B + "/data", "r+b") as file:
        file.write(b"new")
    fails(errno.EDQUOT, os.close, data)
    assert read(B + "/data") == b"new"


def ofd_locks_end():
    write(A + "/f", b"")
    stays_open = os.open(A + "/f", os.O_RDWR)
    join(fork(lambda: by_ofd(os.open(A + "/f", os.O_RDWR), fcntl.LOCK_EX)))
    other = os.open(B + "/f", os.O_RDWR)
    signal.alarm(120)
    by_ofd(other, fcntl.LOCK_EX)
    os.close(os.dup(other))  # only the last close of a description ends its lock
    fails(errno.EAGAIN, by_ofd, stays_open, fcntl.LOCK_EX, False)


def upgrade(path, barrier):
    fd = os.open(path, os.O_RDONLY)
    by_flock(fd, fcntl.LOCK_SH)
    barrier.wait()
    by_flock(fd, fcntl.LOCK_EX)
    os.close(fd)


def in_threads(function, arguments):
    """Starts FUNCTION for each tuple of ARGUMENTS. Returns the threads and a list of their results."""
    results = []
    threads = [threading.Thread(target=lambda a=a: results.append(function(*a)), daemon=True) for a in arguments]
    for thread in threads:
        thread.start()
    return threads, results


def both_upgrade():
    write(A + "/f", b"")
    barrier = threading.Barrier(2)
    _, results = in_threads(upgrade, [(mount + "/f", barrier) for mount in (A, B)])
    wait_for(lambda: len(results) == 2)


def take_turn(fd):
    by_flock(fd, fcntl.LOCK_EX)
    by_flock(fd, fcntl.LOCK_UN)


def many_waiters():
    write(A + "/f", b"")
    holder = os.open(B + "/f", os.O_RDONLY)
    by_flock(holder, fcntl.LOCK_EX)
    victim = fork(lambda: take_turn(os.open(A + "/f", os.O_RDONLY)))
    threading.stack_size(256 << 10)
    threads, results = in_threads(take_turn, [(os.open(A + "/f", os.O_RDONLY),) for _ in repeats(250, 1000)])
    wait_for(lambda: all(is_in_request(thread.native_id) for thread in threads))
    write(A + "/other", b"served")
    assert read(B + "/other") == b"served" and len(os.listdir(A)) == 2
    assert len(os.listdir(f"/proc/{sys.argv[2]}/task")) < 200
    kill(victim)
    assert not results
    by_flock(holder, fcntl.LOCK_UN)
    wait_for(lambda: len(results) == len(threads), 600)


def signals_and_locks():
    def raise_timeout(*_):
        raise TimeoutError

    def count_with_timer(path):
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.setitimer(signal.ITIMER_REAL, 0.002, 0.002)
        signal.siginterrupt(signal.SIGALRM, False)
        count_under_lock(path, by_flock, 25)

    write(A + "/n", b"%8d" % 0)
    join(*[fork(count_with_timer, mount + "/n") for mount in (A, B)])
    assert int(read(A + "/n")) == 50
    by_flock(os.open(B + "/n", os.O_RDONLY), fcntl.LOCK_EX)
    fd = os.open(A + "/n", os.O_RDONLY)
    signal.signal(signal.SIGALRM, raise_timeout)
    signal.setitimer(signal.ITIMER_REAL, 0.2)
    fails(None, by_flock, fd, fcntl.LOCK_EX)


run_case(globals())
