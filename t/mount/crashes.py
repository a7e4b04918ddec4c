# SPDX-License-Identifier: MPL-2.0
"""usage: crashes.py CASE. Kills the mount ./a under open files; ./b is a second mount with cache=0s.

A case starts no program while it has a dirty file, because the close of an inherited descriptor would commit that file."""
import contextlib
import ctypes
import errno
import fcntl
import json
import mmap
import os
import signal
import sqlite3
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable

A, B = Path("a").absolute(), Path("b").absolute()


def until(condition: Callable[[], Any], failure: str = "the condition stays false") -> Any:
    deadline = time.monotonic() + 240
    while not (result := condition()):
        assert time.monotonic() < deadline, failure
        time.sleep(0.05)
    return result


def find(mount: str, supervisor: bool, other_than: int = 0) -> int:
    """Returns the ID of a process of MOUNT in this mount namespace, or 0."""
    names = ["dfs-supervisor\n"] if supervisor else ["dfs-mount\n", "planted_mount\n"]
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if ((process / "comm").read_text() in names and (process / "ns/mnt").samefile("/proc/self/ns/mnt")
                    and (process / "cmdline").read_text().endswith(f"\0{mount}\0") and int(process.name) != other_than):
                return int(process.name)
    return 0


def kill(mount: str = str(A), supervisor: bool = False, number: int = signal.SIGKILL) -> None:
    """Returns when the replacement serves."""
    old = until(lambda: find(mount, supervisor))
    os.kill(old, number)
    until(lambda: find(mount, supervisor, other_than=old))  # the old process can outlive the start of its replacement
    os.listdir(mount)


def fails(call: Callable[..., Any], *arguments: Any) -> None:
    try:
        call(*arguments)
    except OSError as error:
        assert error.errno == errno.EIO, error
    else:
        raise AssertionError(f"{call.__name__} has succeeded")


def opened(name: str, flags: int = os.O_RDWR) -> int:
    (A / name).write_bytes(b"old")
    return os.open(A / name, flags)


def clean() -> None:
    reader, writer, log = opened("read", os.O_RDONLY), opened("synced"), opened("log", os.O_WRONLY | os.O_APPEND)
    replaced, stats = opened("replaced", os.O_RDONLY), os.open(A / ".dfs-stats", os.O_RDONLY)
    subprocess.run(["dfs-client", "put", "-", "/replaced"], input=b"other", check=True)
    fcntl.flock(writer, fcntl.LOCK_EX)
    fcntl.flock(writer, fcntl.LOCK_UN)
    fcntl.lockf(writer, fcntl.LOCK_EX, 1, 5)
    fcntl.lockf(writer, fcntl.LOCK_UN, 1, 5)
    os.write(writer, b"one")
    os.fsync(writer)
    os.fchmod(writer, 0o600)
    kill()
    kill()
    os.unlink(A / "read")
    assert os.read(reader, 9) == os.read(replaced, 9) == b"old" and (A / "replaced").read_bytes() == b"other" and os.read(stats, 9)
    for fd in writer, log:
        os.write(fd, b"two")
        os.close(fd)
    assert (B / "synced").read_bytes() == b"onetwo" and (B / "log").read_bytes() == b"oldtwo"


def listing() -> None:
    names = [f"{number:0200}" for number in range(60)]
    (A / "many").mkdir()
    for name in names:
        os.mknod(A / "many" / name)
    fd, buffer = os.open(A / "many", os.O_RDONLY), ctypes.create_string_buffer(4096)
    assert ctypes.CDLL(None).getdents64(fd, buffer, 4096) > 0
    first = [name for name in names if name.encode() in buffer.raw]
    os.unlink(A / "many" / first[0])
    kill()
    assert first + os.listdir(fd) == names


def dirty() -> None:
    writer, reader = opened("dirty"), os.open(A / "dirty", os.O_RDONLY)
    (A / "good").write_bytes(b"good")
    os.write(writer, b"new")
    for _ in range(2):
        kill()
        with open(A / "dirty", "rb") as later:
            assert later.read() == b"old"
            for fd in later.fileno(), writer, reader:
                fails(os.fsync, fd)
    fails(os.write, writer, b"more")
    fails(os.ftruncate, writer, 0)
    fails(os.close, writer)
    fails(os.rename, A / "dirty", A / "good")
    fails(os.fsync, os.open(A / "dirty", os.O_RDONLY))
    assert (B / "dirty").read_bytes() == b"old"
    os.fsync(opened("dirty"))
    os.rename(A / "dirty", A / "good")


def journal() -> None:
    with contextlib.closing(sqlite3.connect(A / "db")) as database:
        database.executescript("create table items (data);" + "insert into items values (zeroblob(100000));" * 3)
        # The small cache makes SQLite sync the journal and change the database during the transaction.
        database.executescript("pragma cache_size = 10; begin; update items set data = randomblob(100000)")
        fd = os.open(A / "db-journal", os.O_WRONLY | os.O_APPEND)
        os.write(fd, b"lost")
        kill()
        fails(os.close, fd)
    with open(A / "db-journal", "r+b") as unread:
        fails(os.fsync, unread.fileno())
    with contextlib.closing(sqlite3.connect(A / "db", timeout=120)) as database:
        assert database.execute("select data from items").fetchall() == [(bytes(100000),)] * 3
    assert not (B / "db-journal").exists()


def truncated() -> None:
    files = {"emptied": opened("emptied", os.O_RDWR | os.O_TRUNC), "cut": opened("cut"), "punched": opened("punched")}
    os.ftruncate(files["cut"], 1)
    assert ctypes.CDLL(None).fallocate64(files["punched"], 3, ctypes.c_int64(0), ctypes.c_int64(2)) == 0
    kill()
    for name, fd in files.items():
        fails(os.close, fd)
        assert (A / name).read_bytes() == b"old"


def mapped() -> None:
    kept, fd = mmap.mmap(opened("kept"), 3), opened("stale")
    stale = mmap.mmap(fd, 3)
    os.pwrite(fd, b"d", 2)
    kept[:] = stale[:] = b"new"
    kill()
    with open(A / "stale", "r+b") as later, mmap.mmap(later.fileno(), 3) as fresh:
        fails(stale.flush)
        fails(os.fsync, later.fileno())
        assert fresh[:] == b"old"
    assert (B / "stale").read_bytes() == b"old"
    try:
        kept.flush()
    except OSError:  # A sync(2) elsewhere on the machine has passed the page to the dead process.
        assert "/kept err=\"its last changes" in Path("a.log").read_text()
    else:
        assert (B / "kept").read_bytes() == b"new"


def is_locked(name: str, lock: Callable[..., Any], *byte_range: int) -> bool:
    with open(B / name, "r+") as file:
        try:
            lock(file, fcntl.LOCK_EX | fcntl.LOCK_NB, *byte_range)
        except BlockingIOError:
            return True
    return False


def holders(name: str) -> list[Any]:
    return list(json.loads(subprocess.check_output(["dfs-client", "admin", "locks", "--json", "/" + name])))


def locked() -> None:
    whole, part, waiter = opened("whole"), opened("part"), opened("awaited")
    for name in "removed", "also-removed":  # neither their locks nor their reopening can succeed
        fcntl.flock(opened(name), fcntl.LOCK_EX)
        (B / name).unlink()
    fcntl.flock(whole, fcntl.LOCK_EX)
    fcntl.lockf(part, fcntl.LOCK_SH, 2)
    with ThreadPoolExecutor() as pool, open(B / "awaited") as holder:
        fcntl.flock(holder, fcntl.LOCK_EX)
        waiting = pool.submit(fcntl.flock, waiter, fcntl.LOCK_EX)
        until(lambda: any("request_wait" in path.read_text() for path in Path("/proc/self/task").glob("*/wchan")))
        os.listdir(A)  # the mount reads its requests in order
        kill()
        fails(waiting.result)
    kill()
    assert is_locked("whole", fcntl.flock) and is_locked("part", fcntl.lockf, 1) and not is_locked("part", fcntl.lockf, 1, 2)
    assert [(row["pid"], bool(row["address"])) for row in holders("whole")] == [(os.getpid(), True)]
    os.write(whole, b"new")
    fcntl.lockf(part, fcntl.LOCK_UN, 1)
    assert not is_locked("part", fcntl.lockf, 1) and is_locked("part", fcntl.lockf, 1, 1)
    os.close(part)
    fcntl.flock(whole, fcntl.LOCK_UN)
    assert (B / "whole").read_bytes() == b"new" and holders("whole") == holders("part") == []
    fcntl.flock(waiter, fcntl.LOCK_EX)


def locked_dirty() -> None:
    locks: dict[str, Callable[..., Any]] = {"closed": fcntl.flock, "flushed": fcntl.lockf, "unlocked": fcntl.lockf}
    fds = {name: opened(name) for name in locks}
    for name, fd in fds.items():
        locks[name](fd, fcntl.LOCK_EX)
    for fd in fds.values():
        os.write(fd, b"new")
    kill()
    kill()
    for name, fd in fds.items():
        fails(os.write, fd, b"new")
        assert is_locked(name, locks[name]), "the lock has ended before its holder knows"
        if name == "unlocked":
            fails(fcntl.lockf, fd, fcntl.LOCK_UN)
        else:
            fails(os.close, fd if name == "closed" else os.dup(fd))
        until(lambda: not is_locked(name, locks[name]))
        assert (B / name).read_bytes() == b"old"


def stuck() -> None:
    """A lock makes the mount drop the pages of a file, of which one waits for a stopped worker."""
    def waits_for_page(pid: int) -> bool:
        with contextlib.suppress(OSError):
            return any(word in path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/wchan") for word in ("folio", "page"))
        return False

    worker = int(Path("c/run/w1.pid").read_text().split()[0])
    for number in signal.SIGKILL, signal.SIGABRT:
        (B / number.name).write_bytes(os.urandom(300000))
        fd, server = os.open(A / number.name, os.O_RDONLY), find(str(A), False)
        with ThreadPoolExecutor() as pool:
            os.kill(worker, signal.SIGSTOP)
            try:
                pool.submit(os.read, fd, 1)
                until(lambda: waits_for_page(os.getpid()))
                locking = pool.submit(fcntl.flock, fd, fcntl.LOCK_SH)
                until(lambda: waits_for_page(server))
                kill(number=number)
            finally:
                os.kill(worker, signal.SIGCONT)
            fails(locking.result)
        until(lambda: not Path(f"/proc/{server}").exists())


def unlinked() -> None:
    writer, reader = opened("scratch"), opened("program", os.O_RDONLY)
    os.unlink(A / "scratch")
    os.unlink(A / "program")
    kill()
    fails(os.write, writer, b"new")
    fails(os.fsync, writer)
    assert os.read(reader, 9) == b"old"


if __name__ == "__main__":
    globals()[sys.argv[1]]()
