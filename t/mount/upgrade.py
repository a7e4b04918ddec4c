# SPDX-License-Identifier: MPL-2.0
"""Upgrades a mount while programs use it.

Usage: upgrade.py CASE MOUNT OTHER [ARGUMENT...]. OTHER is a second mount of the same directory.
"""
import ctypes
import errno
import fcntl
import mmap
import os
import random
import signal
import sqlite3
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable

MOUNT, OTHER = Path(sys.argv[2]).absolute(), Path(sys.argv[3]).absolute()
ARGUMENTS = sys.argv[4:]
# A fork would close the open files of the test, which commits them, so this shell runs the commands.
SHELL = subprocess.Popen(["sh"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1,
                         env={**os.environ, "MOUNT": str(MOUNT)})


def run(command: str) -> None:
    assert SHELL.stdin and SHELL.stdout
    SHELL.stdin.write(f"({command}) >&2 </dev/null; echo $?\n")
    assert SHELL.stdout.readline() == "0\n", command


def upgrade() -> None:
    run(os.environ.get("UPGRADE", 'dfs-mount --upgrade "$MOUNT"'))


def refused(reason: str) -> None:
    run(f'! dfs-mount --upgrade "$MOUNT" 2>err && cat err && grep -q "not upgraded: .*{reason}" err')


def wait_until(condition: Callable[[], object]) -> None:
    while not condition():
        time.sleep(0.05)


def fails(call: Callable[..., object], *arguments: object) -> int:
    try:
        call(*arguments)
    except OSError as error:
        return error.errno or 0
    raise AssertionError("the call has succeeded")


def create(name: str, content: bytes = b"", flags: int = 0) -> int:
    fd = os.open(MOUNT / name, os.O_RDWR | os.O_CREAT | flags)
    os.write(fd, content)
    return fd


def read_uncached(fd: int) -> bytes:
    os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
    return os.pread(fd, 1 << 20, 0)


def is_locked(name: str, offset: int = -1) -> bool:
    """Tries to lock one byte through the other mount or, by default, the file with flock."""
    with open(OTHER / name, "r+") as file:
        try:
            if offset < 0:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            else:
                fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, offset)
        except BlockingIOError:
            return True
    return False


def files() -> None:
    data = random.randbytes(200_000)
    names = ["plain", "vault/secret", "unlinked", "vault/unlinked", "bucket/draft"]
    fds = [create(name, data, os.O_APPEND) for name in names]
    os.unlink(MOUNT / "unlinked")
    os.unlink(MOUNT / "vault/unlinked")
    (MOUNT / "replaced").write_bytes(data)
    run("dfs-client snapshot create before")
    old = [os.open(MOUNT / name, os.O_RDONLY) for name in ["replaced", ".at/before/replaced"]]
    run("echo new | dfs-client put - /office/replaced")
    stats = os.open(MOUNT / ".dfs-stats", os.O_RDONLY)
    mapping = mmap.mmap(create("mapped", b"old"), 3)
    mapping[:] = b"new"
    os.chdir(MOUNT / "vault")
    for count in 1, 2:
        upgrade()
        for fd in fds:
            os.write(fd, b"+")
            assert read_uncached(fd) == data + count * b"+"
        assert all(read_uncached(fd) == data for fd in old)
    assert b"dfs_mount_requests_total" in os.read(stats, 4096)
    Path("relative").write_bytes(data)
    mapping.flush()
    for fd in fds:
        os.fsync(fd)
        os.close(fd)
    assert all((OTHER / name).read_bytes() == data + b"++" for name in names if "unlinked" not in name)
    assert (OTHER / "mapped").read_bytes() == b"new" and (OTHER / "vault/relative").read_bytes() == data
    assert (MOUNT / "replaced").read_bytes() == b"new\n"


def reads() -> None:
    """Each read needs a worker, which has just had a stream to the previous process."""
    data = random.randbytes(300_000)
    (MOUNT / "streamed").write_bytes(data)
    fd = os.open(MOUNT / "streamed", os.O_RDONLY)
    for _ in range(10):
        upgrade()
        assert read_uncached(fd) == data


def listing() -> None:
    """Reads one name at a time, and removes it, as rm does."""
    names = list("abcdef")
    (MOUNT / "many").mkdir()
    for name in names:
        os.mknod(MOUNT / "many" / name)
    fd, entry, seen = os.open(MOUNT / "many", os.O_RDONLY), ctypes.create_string_buffer(24), []
    while ctypes.CDLL(None).getdents64(fd, entry, ctypes.c_size_t(len(entry))) > 0:
        seen.append(entry.raw[19:].split(b"\0")[0].decode())
        if seen[-1] in names[1:]:
            os.unlink(seen[-1], dir_fd=fd)
        if seen[-1] == "c":
            upgrade()
    assert seen == [".", ".."] + names, seen
    os.unlink(MOUNT / "many" / names[0])
    (MOUNT / "many").rmdir()


def locks() -> None:
    whole, ranges = create("whole"), create("ranges")
    fcntl.flock(whole, fcntl.LOCK_EX)
    fcntl.lockf(ranges, fcntl.LOCK_EX, 10, 0)
    upgrade()
    upgrade()
    assert is_locked("whole") and is_locked("ranges", 2), "a lock has lapsed"
    fcntl.lockf(ranges, fcntl.LOCK_UN, 5, 0)
    assert not is_locked("ranges", 2) and is_locked("ranges", 7)
    os.close(ranges)
    assert not is_locked("ranges", 7)
    os.close(whole)
    wait_until(lambda: not is_locked("whole"))


def lease() -> None:
    """The successor renews the locks, and gives them up if it is frozen."""
    fd = create("leased")
    fcntl.flock(fd, fcntl.LOCK_EX)
    upgrade()
    end = time.monotonic() + 45
    wait_until(lambda: time.monotonic() > end)
    assert is_locked("leased"), "a lock has lapsed"
    server = '$(pgrep -f "dfs-mount --continue-mount .*$MOUNT$")'
    run(f"kill -STOP {server}")
    wait_until(lambda: not is_locked("leased"))
    run(f"kill -CONT {server}")
    try:
        os.write(fd, b"late")
        os.fsync(fd)
    except OSError:
        pass
    assert (OTHER / "leased").read_bytes() == b""


def waiters() -> None:
    os.close(create("queue"))
    with open(OTHER / "queue") as holder:
        fcntl.flock(holder, fcntl.LOCK_EX)
        script = 'open F, shift or die; $| = 1; print "\n"; flock F, 2 or die $!'
        queue = [subprocess.Popen(["perl", "-e", script, MOUNT / "queue"], stdout=subprocess.PIPE) for _ in range(3)]
        for waiter in queue:
            assert waiter.stdout and waiter.stdout.readline()
            wait_until(lambda: ") S " in Path(f"/proc/{waiter.pid}/stat").read_text())
        upgrade()
        upgrade()
        assert all(waiter.poll() is None for waiter in queue)
        queue[0].terminate()
        assert queue[0].wait() == -signal.SIGTERM
    assert [waiter.wait() for waiter in queue[1:]] == [0, 0]


def rewrite() -> None:
    """A log under tee and a PID file are committed. A refused save and a removed file are discarded."""
    (MOUNT / "limited").mkdir()
    for name in "tee", "pid", "limited/document", "rotated":
        (OTHER / name).write_bytes(b"old")
    run("dfs-client quota /office/limited 1KiB")
    log, pid, save = create("tee", b"half", os.O_TRUNC), create("pid"), create("limited/document", b"half", os.O_TRUNC)
    os.ftruncate(pid, 0)
    os.write(pid, b"1")
    assert fails(os.pwrite, save, b"x", 2000) == errno.EDQUOT
    rotated = create("rotated", b"lost")
    run("dfs-client rm /office/rotated")
    upgrade()
    assert [(OTHER / name).read_bytes() for name in ("tee", "pid", "limited/document")] == [b"half", b"1", b"old"]
    assert fails(os.write, save, b"late") == fails(os.close, save) == errno.EDQUOT
    assert fails(os.close, rotated) == errno.ESTALE
    os.write(log, b" and half")
    os.close(log)
    assert (OTHER / "tee").read_bytes() == b"half and half" and (MOUNT / "limited/document").read_bytes() == b"old"


def failed_commit() -> None:
    (MOUNT / "small").mkdir()
    fd = create("small/file", b"x" * 100_000)
    run("dfs-client quota /office/small 1KiB")
    refused("small/file.*quota")
    run("dfs-client quota /office/small 1GiB")
    upgrade()
    assert (OTHER / "small/file").read_bytes() == b"x" * 100_000
    os.close(fd)


def interrupted() -> None:
    """$UPGRADE kills a process. A successful fsync must still mean that the data is stored."""
    name = f"interrupted-{os.getpid()}"
    fd = create(name, b"data")
    upgrade()
    try:
        os.fsync(fd)
    except OSError as error:
        assert error.errno == errno.EIO
    else:
        assert (OTHER / name).read_bytes() == b"data"


def half_loaded() -> None:
    """$UPGRADE kills a successor that has loaded a file, but not yet its lock."""
    fd = create("half-loaded")
    fcntl.flock(fd, fcntl.LOCK_EX)
    upgrade()
    os.write(fd, b"data")
    assert is_locked("half-loaded"), "a lock has lapsed"
    fcntl.flock(fd, fcntl.LOCK_UN)
    assert not is_locked("half-loaded") and (OTHER / "half-loaded").read_bytes() == b"data"


def load() -> None:
    """Arguments: the seed and the number of upgrades."""
    rng = random.Random(ARGUMENTS[0])
    stop = threading.Event()
    guard = create("guard")
    fcntl.flock(guard, fcntl.LOCK_EX)
    databases = [sqlite3.connect(top / "db", timeout=600, isolation_level=None, check_same_thread=False)
                 for top in (MOUNT, OTHER)]
    databases[0].executescript("create table counter (n); insert into counter values (0)")

    def transaction(index: int) -> None:
        databases[index].executescript("begin immediate; update counter set n = n + 1; commit")
        stop.wait(0.2 * index + 0.02)

    def check_lock(_: int) -> None:
        assert is_locked("guard"), "a lock has lapsed"
        stop.wait(0.02)

    def copy(index: int) -> None:
        name, data = f"copy-{rounds[index]}", random.Random(rounds[index]).randbytes(300_000)
        Path("sent").write_bytes(data)
        output = subprocess.check_output(["smbclient", "//127.0.0.1/office", "-t", "600", "-U", "anna%secret", "-c",
                                          f"put sent new; rename new {name}; get {name} got; ls"], stderr=subprocess.STDOUT)
        assert b"NT_STATUS" not in output, output
        assert Path("got").read_bytes() == data == (OTHER / "files" / name).read_bytes()

    def repeat(index: int) -> None:
        try:
            while not stop.is_set():
                steps[index](index)
                rounds[index] += 1
        finally:
            stop.set()

    steps: list[Callable[[int], None]] = [transaction, transaction, check_lock, copy]
    rounds = [0] * len(steps)
    with ThreadPoolExecutor(len(steps)) as pool:
        results = pool.map(repeat, range(len(steps)))
        try:
            for _ in range(int(ARGUMENTS[1])):
                before = rounds[:]
                wait_until(lambda: stop.is_set() or all(a < b for a, b in zip(before, rounds)))
                stop.wait(rng.random() / 4)
                upgrade()
        finally:
            stop.set()
        list(results)
    print("rounds:", rounds)
    for database in databases:
        assert database.execute("pragma integrity_check").fetchall() == [("ok",)]
        assert database.execute("select n from counter").fetchall() == [(rounds[0] + rounds[1],)]


globals()[sys.argv[1]]()
