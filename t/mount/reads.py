# SPDX-License-Identifier: MPL-2.0
"""Cases of t/5152-mount-reads.t. usage: reads.py CASE PID_OF_MOUNT"""
import errno
import fcntl
import itertools
import json
import os
import random
import re
import struct
import sys

from tools import A, B, DIR, MIB, fails, noise, outlast_cache, put_by_client, read, run, run_case, wait_for

BLOCK = 4096
RWF_NOAPPEND = 0x20
FLOCK = struct.Struct("hhqqi4x")


def requests(kind: bytes) -> int:
    """Counts the calls that have sent a request of KIND. A retry has the same number."""
    return len(set(re.findall(rb"req=(\w+) kind=%s " % kind, read("c/logs/b1.log"), re.I)))


def kernel_bytes() -> float:
    return float(re.findall(rb"^dfs_mount_read_bytes_total (\S+)", read("a/.dfs-stats"), re.M)[0])


def network_bytes(counter: str = "received") -> int:
    found = re.findall(rf"pid={sys.argv[2]},.* bytes_{counter}:(\d+)", run("ss", "-tinpO").decode())
    return sum(map(int, found))


def patch(path: str, model: bytearray, offsets: list[int], size: int = BLOCK) -> None:
    with open(path, "r+b", buffering=0) as file:
        for at in offsets:
            model[at:at + size] = os.urandom(size)
            os.pwrite(file.fileno(), model[at:at + size], at)


def upload(name: str, size: int) -> bytearray:
    data = os.urandom(size)
    put_by_client(DIR + name, data)
    return bytearray(data)


def lock_tests() -> None:
    def conflict(fd: int, kind: int, start: int) -> tuple[int, ...]:
        found = FLOCK.unpack(fcntl.fcntl(fd, fcntl.F_GETLK, FLOCK.pack(kind, 0, start, 1, 0)))
        return () if found[0] == fcntl.F_UNLCK else (found[0], found[2], found[3])

    upload("/f", 1)
    holder, tester = os.open(A + "/f", os.O_RDWR), os.open(B + "/f", os.O_RDWR)
    fcntl.lockf(holder, fcntl.LOCK_EX, 10, 100)
    fcntl.lockf(holder, fcntl.LOCK_SH, 0, 200)
    changes = requests(b"change")
    assert conflict(tester, fcntl.F_RDLCK, 109) == (fcntl.F_WRLCK, 100, 10)
    assert conflict(tester, fcntl.F_WRLCK, 300) == (fcntl.F_RDLCK, 200, 0)
    assert not conflict(tester, fcntl.F_WRLCK, 110) and not conflict(tester, fcntl.F_RDLCK, 300)
    assert not conflict(holder, fcntl.F_WRLCK, 100)
    assert requests(b"change") == changes > 0
    os.close(holder)
    assert not conflict(tester, fcntl.F_WRLCK, 100)
    run("dfs-client", "share", DIR, "--private")
    fails(errno.EACCES, conflict, tester, fcntl.F_RDLCK, 0)
    run("dfs-client", "share", DIR, "mounter")
    assert not conflict(tester, fcntl.F_RDLCK, 0)
    fails(errno.EACCES, conflict, tester, fcntl.F_WRLCK, 0)


def chmod_needs_no_content() -> None:
    before, size = network_bytes(), 60000
    for name in ("/1", "/2", "/3", "/4"):
        upload(name, size)
        os.utime(A + name, (1, 1))
        with open(A + name) as file:
            os.fchmod(file.fileno(), 0o600)
    assert network_bytes() - before < size


def open_prefetches() -> None:
    names, size = (f"/{i}" for i in itertools.count()), 60000

    def needs_no_fetch() -> bool:  # an open waits only briefly for a slow worker
        name = next(names)
        data = upload(name, size)
        opens, fetches = requests(b"open"), requests(b"fetch")
        assert read(A + name) == data
        return (requests(b"open"), requests(b"fetch")) == (opens + 1, fetches)

    wait_for(needs_no_fetch)
    before = network_bytes()
    for _ in range(10):
        read(A + "/0")
    assert network_bytes() - before < 3 * size


def own_writes_keep_pages() -> None:
    data = upload("/f", 4 * MIB)
    assert read(A + "/f") == data
    before = kernel_bytes()
    for _ in range(2):
        old = os.stat(A + "/f")
        with open(A + "/f", "ab") as log:
            log.write(b"x\n")
        data += b"x\n"
        outlast_cache()
        new = os.stat(A + "/f")
        assert old.st_mtime_ns < new.st_mtime_ns == os.stat(B + "/f").st_mtime_ns and new.st_size == len(data)
        assert os.listdir(A) == ["f"] and read(A + "/f") == data
    with open(A + "/f", "rb") as file:
        patch(A + "/f", data, [MIB + 5])
        fcntl.flock(file, fcntl.LOCK_SH)
        assert file.read() == data
    assert before >= 4 * MIB and kernel_bytes() - before < MIB, kernel_bytes() - before


def foreign_writes_drop_pages() -> None:
    """The other machine keeps the size, and restores an mtime that this one has seen."""
    for step, time in itertools.product(("reopen", "wait", "lock", "commit"), (0, 1)):
        name = f"/{step}{time}"
        data = upload(name, MIB)
        fd = os.open(A + name, os.O_RDWR)
        assert os.pread(fd, MIB, 0) == data
        first = os.fstat(fd).st_mtime_ns
        patch(A + name, data, [0])
        mtime = (first, os.fstat(fd).st_mtime_ns)[time]
        if step == "reopen":
            os.close(fd)
        patch(B + name, data, [MIB // 2])
        os.utime(B + name, ns=(mtime, mtime))
        if step == "wait":
            outlast_cache()
        elif step == "lock":
            fcntl.flock(fd, fcntl.LOCK_SH)
        elif step == "commit":
            os.pwrite(fd, data[:BLOCK], 0)
            os.close(fd)
        assert (os.pread(fd, MIB, 0) if step in ("wait", "lock") else read(A + name)) == data, name


def failed_commit_drops_pages() -> None:
    data = upload("/f", MIB)
    assert read(A + "/f") == data
    fd = os.open(A + "/f", os.O_RDWR)
    os.write(fd, noise(BLOCK, 1))
    run("dfs-client", "share", DIR, "mounter")
    run("dfs-client", "share", DIR, "--private")
    fails(errno.EACCES, os.close, fd)
    wait_for(lambda: read(A + "/f") == data)  # the kernel does not wait for the release


def displaced_append_drops_pages() -> None:
    """The kernel caches the bytes at their offset, but the mount appends them."""
    data = upload("/f", MIB)
    assert read(A + "/f") == data
    with open(A + "/f", "ab") as file:
        try:
            os.pwritev(file.fileno(), [b"misplaced"], 0, RWF_NOAPPEND)
        except OSError as error:  # before Linux 6.9
            assert error.errno == errno.EOPNOTSUPP
        os.ftruncate(file.fileno(), MIB)
    assert read(A + "/f") == data


def fragmented_reads() -> None:
    data, rng = upload("/f", 16 * MIB), random.Random(1)
    patch(B + "/f", data, rng.sample(range(0, len(data), BLOCK), 700))
    offsets = rng.sample(range(0, len(data), BLOCK), 40)
    before = network_bytes()
    fd = os.open(A + "/f", os.O_RDONLY | os.O_DIRECT)
    assert all(os.pread(fd, BLOCK, at) == data[at:at + BLOCK] for at in offsets)
    each, pages = (network_bytes() - before) // len(offsets), requests(b"extents")
    print(each, "bytes for each read")
    assert BLOCK < each < 173000
    assert all(os.pread(fd, BLOCK, at) == data[at:at + BLOCK] for at in offsets)
    assert requests(b"extents") == pages > 0
    assert read(A + "/f") == data


def merges_in_proportion() -> None:
    def extents() -> int:
        return int(json.loads(run("dfs-client", "stat", "--json", DIR + "/f"))["chunks"])

    path, data = "merging" + DIR + "/f", upload("/f", 11 * MIB)
    sparse, dense = range(BLOCK, 4 * MIB, 8 * BLOCK), range(4 * MIB, 8 * MIB, 3 * BLOCK)
    patch(B + "/f", data, [*sparse, *dense])
    for _ in range(5):
        patch(B + "/f", data, [len(data)], 10)
    patch(path, data, [len(data)], 10)
    # The dense chunk, the last chunk and the appended bytes have one extent each.
    wait_for(lambda: extents() == 2 * len(sparse) + 1 + 3)
    assert network_bytes("acked") // MIB == 4
    assert read(path) == data
    wait_for(lambda: extents() == 4)
    assert network_bytes("acked") // MIB == 8
    assert read(B + "/f") == data


run_case(globals())
