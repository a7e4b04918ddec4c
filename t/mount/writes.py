# SPDX-License-Identifier: MPL-2.0
"""Cases of t/5135-mount-writes.t. usage: writes.py CASE [PID…]"""
import contextlib
import ctypes
import errno
import fcntl
import itertools
import json
import mmap
import os
import re
import signal
import struct
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from tools import (A, B, DIR, MIB, become_nobody, fails, fork, is_in_request, join, kill, libc, noise, outlast_cache,
                   paused, put_by_client, read, run, run_case, wait_for, write)

SMALL, IDLE = "small" + DIR, "idle" + DIR
PIDS = [int(word) for word in sys.argv[2:]]
# Linux 6.6 allows shared mappings of direct handles. Before that, only O_WRONLY appends are direct.
MAPS_DIRECT = tuple(map(int, os.uname().release.split(".")[:2])) >= (6, 6)


def stored(name):
    return run("dfs-client", "cat", DIR + name)


def limit(size):
    """Sets the quota of the directory q."""
    run("dfs-client", "quota", DIR + "/q", str(size))


def document(name, quota="700000"):
    os.makedirs(B + "/q", exist_ok=True)
    put_by_client(DIR + name, b"old")
    limit(quota)


def refused_save(path, size, flags=0):
    fd = os.open(path, os.O_RDWR | os.O_TRUNC | flags)
    os.write(fd, bytes(size))
    fails(errno.EDQUOT, os.pwrite, fd, b"x", MIB)
    return fd


def fill_buffer():
    """A new file and an overwrite each pass through the buffer several times."""
    for seed in 1, 2:
        write(SMALL + "/large", noise(3 * MIB, seed))
        assert read(B + "/large") == noise(3 * MIB, seed)


def time_limit():
    for name in "/log", "/pid", "/removed":
        put_by_client(DIR + name, b"old")
    document("/q/doc")
    save, removed = refused_save(IDLE + "/q/doc", 10), os.open(IDLE + "/removed", os.O_WRONLY | os.O_APPEND)
    os.write(removed, b"lost")
    run("dfs-client", "rm", DIR + "/removed")
    os.write(log := os.open(IDLE + "/log", os.O_WRONLY | os.O_TRUNC), b"line")
    os.ftruncate(os.open(IDLE + "/pid", os.O_WRONLY), 0)
    time.sleep(30)
    wait_for(lambda: stored("/log") == b"line" and stored("/pid") == b"" and os.fstat(save).st_size == 3 == os.fstat(removed).st_size)
    fails(errno.EDQUOT, os.write, save, b"late")
    fails(errno.ESTALE, os.write, removed, b"late")
    os.write(log, b"s")
    os.close(log)
    assert stored("/q/doc") == b"old" and stored("/log") == b"lines"


def pressure_keeps_saves():
    put_by_client(DIR + "/unfinished", b"old")
    os.write(unfinished := os.open(SMALL + "/unfinished", os.O_WRONLY | os.O_TRUNC), b"half")
    for size in 10, 600000:  # only the large one is in the way
        document("/q/doc")
        fd = refused_save(SMALL + "/q/doc", size)
        fill_buffer()
        assert os.fstat(fd).st_size == (10 if size == 10 else 3)
        fails(errno.EDQUOT, os.close, fd)
        assert stored("/q/doc") == stored("/unfinished") == b"old"
    os.close(unfinished)
    assert stored("/unfinished") == b"half"


def pressure_discards_one_file():
    document("/q/hog", "none")
    document("/q/tiny", "none")
    earlier, hog, tiny = (os.open(SMALL + name, os.O_RDWR) for name in ("/q/hog", "/q/hog", "/q/tiny"))
    os.write(earlier, b"O")
    os.fsync(hog)
    os.write(hog, bytes(400000))
    os.pwrite(hog, bytes(200000), MIB)
    os.write(tiny, b"small change")
    limit(1)
    fill_buffer()
    limit("none")
    fails(errno.EDQUOT, os.write, hog, b"late")
    fails(errno.EDQUOT, os.fsync, hog)
    fails(errno.EDQUOT, os.rename, SMALL + "/q/hog", SMALL + "/q/tiny")
    assert os.pread(earlier, MIB, 0) == b"Old"
    os.write(earlier, b"L")
    for fd in earlier, tiny:
        os.close(fd)
    assert stored("/q/hog") == b"OLd" and stored("/q/tiny") == b"small change"


def lost_scratch_file():
    for flags in 0, os.O_APPEND:
        document("/q/scratch", "none")
        fd = os.open(SMALL + "/q/scratch", os.O_RDWR | flags)
        os.unlink(SMALL + "/q/scratch")
        os.write(fd, noise(600000, 1))
        run("dfs-client", "share", DIR + "/q", "--private")
        run("dfs-client", "share", DIR + "/q", "mounter")
        fill_buffer()
        fails(errno.EACCES, os.pread, fd, MIB, 0)
        fails(errno.EACCES, os.fstat, fd)
        run("dfs-client", "share", DIR + "/q", "mounter", "--write")


def readers_cannot_open_to_write():
    """Shells and many other programs ignore the error of a close."""
    os.mkdir(B + "/d")
    write(B + "/d/f", b"old")
    reader = os.open(A + "/d/f", os.O_RDONLY)
    run("dfs-client", "share", DIR + "/d", "--private")
    run("dfs-client", "share", DIR + "/d", "mounter")
    for mount, flags in itertools.product((A, B), (os.O_RDWR, os.O_WRONLY | os.O_CREAT | os.O_APPEND, os.O_WRONLY | os.O_TRUNC)):
        fails(errno.EACCES, os.open, mount + "/d/f", flags)
    fails(errno.EACCES, os.truncate, A + "/d/f", 1)
    run("dfs-client", "share", DIR + "/d", "mounter", "--write")
    os.fsync(reader)
    fcntl.lockf(locker := os.open(B + "/d/f", os.O_RDWR), fcntl.LOCK_EX)
    with open(A + "/d/f", "ab") as file:
        file.write(b"er")
    assert read(B + "/d/f") == b"older"
    os.close(locker)


def mapped_holes():
    for reopens in False, True:
        fd = os.open(f"{A}/{reopens}", os.O_RDWR | os.O_CREAT)
        os.ftruncate(fd, 2 * MIB)
        if reopens:
            os.close(fd)
            fd = os.open(f"{A}/{reopens}", os.O_RDWR)
        with mmap.mmap(fd, 0) as mapping:
            assert mapping[:] == bytes(2 * MIB)
            mapping[MIB] = 1
            run("cp", f"{A}/{reopens}", "copy")
            assert read("copy") == mapping[:]


def refused_saves():
    document("/q/doc")
    fd = os.open(A + "/q/doc", os.O_WRONLY | os.O_TRUNC | os.O_DIRECT)
    os.write(fd, bytes(4096))
    fails(errno.EDQUOT, os.write, fd, bytes(800000))
    fails(errno.EDQUOT, os.close, fd)
    fd = refused_save(A + "/q/doc", 10)
    os.posix_fallocate(fd, 0, 20)
    fails(errno.EDQUOT, os.close, fd)
    fd = os.open(A + "/q/doc", os.O_WRONLY | os.O_TRUNC | os.O_APPEND)
    fails(errno.EDQUOT, os.write, fd, bytes(800000))
    fails(errno.EDQUOT, os.fsync, fd)
    assert stored("/q/doc") == b"old"
    limit("none")
    os.write(fd, bytes(800000))
    os.write(fd, b"end")
    os.close(fd)
    assert stored("/q/doc") == bytes(800000) + b"end"


def refused_direct_append():
    document("/q/log")
    fd = os.open(A + "/q/log", os.O_WRONLY)
    fcntl.fcntl(fd, fcntl.F_SETFL, os.O_APPEND | os.O_DIRECT)
    run("dfs-client", "append", "-", DIR + "/q/log", data=b" other")
    fails(errno.EDQUOT, os.write, fd, bytes(800000))
    os.close(fd)
    assert stored("/q/log") == b"old other"


def rolled_back_append():
    document("/q/log", "none")
    fd = os.open(A + "/q/log", os.O_WRONLY | os.O_APPEND | os.O_DSYNC)
    os.write(fd, b" good")
    limit(100)  # the mount has cached the old limit, so normally only the commit fails
    fails(errno.EDQUOT, os.write, fd, b"x" * 1000)
    limit("700000")
    os.ftruncate(fd, 8)
    os.write(fd, b" next")
    os.close(fd)
    assert stored("/q/log") == b"old good next"
    fd = os.open(A + "/q/log", os.O_WRONLY | os.O_TRUNC | os.O_APPEND)
    fails(errno.EDQUOT, os.write, fd, bytes(800000))
    os.ftruncate(fd, 0)
    os.write(fd, b"short")
    os.close(fd)
    assert stored("/q/log") == b"short"


def rolled_back_write():
    document("/q/switched")
    fd = os.open(A + "/q/switched", os.O_WRONLY | os.O_APPEND | os.O_DSYNC)
    fcntl.fcntl(fd, fcntl.F_SETFL, 0)
    os.pwrite(fd, b" good", 3)
    limit(100)
    fails(errno.EDQUOT, os.pwrite, fd, b"x" * 1000, 8)
    limit("none")
    os.ftruncate(fd, 8)
    os.close(fd)
    assert stored("/q/switched") == b"old good"


def rollback_among_appenders():
    """After a failed asynchronous write, the kernel sends the same truncation."""
    for flags in 0, os.O_DIRECT:
        for before in True, False:
            document(name := f"/q/log-{flags}-{before}")
            fd = os.open(A + name, os.O_WRONLY | os.O_APPEND | os.O_DSYNC | flags)
            os.write(fd, b" good")
            limit(100)
            fails(errno.EDQUOT, os.write, fd, b"x" * 1000)
            limit("none")
            if before:
                run("dfs-client", "append", "-", DIR + name, data=b" other")
            with contextlib.suppress(OSError):
                os.ftruncate(fd, 8)
            if not before:
                run("dfs-client", "append", "-", DIR + name, data=b" other")
            os.close(fd)
            assert stored(name).replace(b"x", b"") == b"old good other", (name, stored(name))


def append_lines(mounts, followers):
    """Six processes append through MOUNTS. FOLLOWERS has a mount, open flags and a comparison for each reader."""
    def lines(number):
        return [f"{number} {index:03} ".encode().ljust(2999, b"abcdef"[number:][:1]) + b"\n" for index in range(60)]

    def append(number):
        for line in lines(number):
            mode = os.O_RDWR if MAPS_DIRECT and number % 3 == 0 else os.O_WRONLY
            fd = os.open(mounts[number % len(mounts)] + "/log", mode | os.O_APPEND)
            assert os.write(fd, line) == len(line)
            os.close(fd)

    def follow(fd, matches):
        data = b""
        while len(data) < 6 * 60 * 3000:
            data += os.read(fd, MIB)
            time.sleep(0.002)
        log = read(B + "/log")
        assert matches(data, log), [(at, data[at:at + 9]) for at in range(0, len(log), 3000) if data[at:at + 3000] != log[at:at + 3000]]

    write(A + "/log", b"")
    readers = [fork(follow, os.open(mount + "/log", flags), matches) for mount, flags, matches in followers]
    join(*[fork(append, number) for number in range(6)])
    found = stored("/log").splitlines(keepends=True)
    join(*readers)
    for number in range(6):
        assert [line for line in found if line.startswith(b"%d " % number)] == lines(number)


def concurrent_appends():
    def equal_or_padded(data, log):
        """The kernel can return the padding of a cached page for bytes that another machine has appended."""
        for gap in re.finditer(rb"\0+", data):
            log = log[:gap.start()] + gap[0] + log[gap.end():]
            assert gap.start() // mmap.PAGESIZE == (gap.end() - 1) // mmap.PAGESIZE
        return data == log

    direct = [(A, os.O_RDWR | os.O_APPEND, bytes.__eq__)] if MAPS_DIRECT else []
    append_lines((A, B), [*direct, (A, os.O_RDONLY, equal_or_padded), (B, os.O_RDONLY, equal_or_padded)])


def local_appends():
    append_lines((A,), [(A, os.O_RDONLY, bytes.__eq__)] * 2)


@contextlib.contextmanager
def busy_appender(path, flags):
    def append():
        fd = os.open(path, os.O_WRONLY | os.O_APPEND | flags)
        while True:
            os.write(fd, b"x" * 99 + b"\n")

    size, pid = os.stat(path).st_size, fork(append)
    try:
        wait_for(lambda: os.stat(path).st_size > size)
        yield
    finally:
        kill(pid)


def busy_appenders():
    def is_refused(top):
        become_nobody()
        os.stat("log", dir_fd=top)
        fails(errno.EACCES, lambda: os.open("log", os.O_RDONLY, dir_fd=top))

    for flags in 0, os.O_DSYNC:
        write(A + "/log", b"first\n")
        os.chmod(A + "/log", 0o644)
        with busy_appender(A + "/log", flags):
            for number in range(10):
                with open(B + "/log", "ab") as log:
                    log.write(b"y" * 50000 + b"<%d>" % number)
                mark = stored("/log").index(b"<%d>" % number)
                fd = os.open(A + "/log", os.O_RDONLY)
                assert os.pread(fd, 3, mark) == b"<%d>" % number
                os.close(fd)
            os.truncate(B + "/log", 0)
            assert b"\0" not in (data := read(A + "/log")) and b"first" not in data
            os.chmod(B + "/log", 0o600)
            join(*[fork(is_refused, os.open(A, os.O_RDONLY)) for _ in range(5)])


def io_uring_read(ring, parameters, fd, size):
    """Returns the result of one IORING_OP_READ at offset 0 on an unused ring: bytes, or a negative errno."""
    data = ctypes.create_string_buffer(size)
    with mmap.mmap(ring, 4096) as queues, mmap.mmap(ring, 64, offset=0x10000000) as entry:
        struct.pack_into("BBHiQQI", entry, 0, 22, 0, 0, fd, 0, ctypes.addressof(data), size)
        struct.pack_into("I", queues, parameters[11], 1)  # sq_off.tail
        assert libc.syscall(426, ring, 1, 1, 1, None, ctypes.c_long(0)) == 1  # io_uring_enter
        result, = struct.unpack_from("i", queues, parameters[25] + 8)  # cq_off.cqes
    return data.raw[:result] if result >= 0 else result


def io_uring_reads():
    def setup():
        parameters = (ctypes.c_uint32 * 30)()
        return libc.syscall(425, 1, parameters), parameters  # io_uring_setup

    appender = os.open(A + "/log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
    os.write(appender, b"line")
    earlier, rings = os.open(A + "/log", os.O_RDONLY), [setup() for _ in range(3)]
    later, refused = os.open(A + "/log", os.O_RDONLY), -errno.EINVAL if MAPS_DIRECT else b"line"
    found = [io_uring_read(*ring, fd, 20) for ring, fd in zip(rings, (appender, earlier, later), strict=True)]
    assert found == [refused, refused, b"line"], found
    assert os.pread(appender, 20, 0) == os.pread(earlier, 20, 0) == b"line"


def large_appends():
    def size():
        return json.loads(run("dfs-client", "stat", "--json", DIR + "/log"))["size"]

    record = noise(MIB - 4096, 1)
    fd = os.open(A + "/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    for _ in range(20):
        os.write(fd, record)
    wait_for(size)
    run("dfs-client", "append", "-", DIR + "/log", data=b"other")
    os.close(fd)
    assert read(B + "/log").replace(record, b"") == b"other"


def reader_order():
    write(A + "/log", b"0")
    earlier, writer = os.open(A + "/log", os.O_RDONLY), os.open(A + "/log", os.O_WRONLY | os.O_APPEND)
    for direct in False, True:
        os.write(writer, b"mine")
        reader = os.open(A + "/log", os.O_RDONLY) if direct else earlier
        seen = os.read(reader, 99)
        run("dfs-client", "append", "-", DIR + "/log", data=b"theirs")
        os.fsync(writer)
        outlast_cache()
        assert seen + os.read(reader, 99) == stored("/log")


def append_descriptors():
    write(A + "/f", b"one")
    fd = os.open(A + "/f", os.O_RDWR | os.O_APPEND | os.O_DSYNC)
    shared, private = mmap.mmap(fd, 3), mmap.mmap(fd, 3, mmap.MAP_PRIVATE)
    assert shared[:] == private[:] == b"one"
    os.write(fd, b" two")
    assert stored("/f") == mmap.mmap(fd, 7)[:] == b"one two"
    shared[:] = b"ONE"
    assert os.pread(fd, 99, 0) == b"ONE two"
    shared.flush()
    run("dfs-client", "append", "-", DIR + "/f", data=b" three")
    outlast_cache()
    assert os.pread(fd, 99, 0) == b"ONE two three"
    fcntl.fcntl(fd, fcntl.F_SETFL, 0)
    os.pwrite(fd, b"TWO", 4)
    assert stored("/f") == read(A + "/f") == b"ONE TWO three"
    os.pwritev(os.open(A + "/f", os.O_WRONLY | os.O_APPEND), [b" fo", b"ur"], 0, os.RWF_SYNC)
    assert stored("/f") == b"ONE TWO three four"


def unmapped():
    write(A + "/f", bytes(MIB))
    fd, size = os.open(A + "/f", os.O_RDWR), ctypes.c_size_t(MIB)
    libc.mmap.restype = ctypes.c_void_p
    address = ctypes.c_void_p(libc.mmap(None, size, mmap.PROT_READ | mmap.PROT_WRITE, mmap.MAP_SHARED, fd, ctypes.c_long(0)))
    ctypes.memmove(address, noise(MIB, 1), MIB)
    os.close(fd)
    with ThreadPoolExecutor() as pool:
        with paused(PIDS[0]):
            ctypes.memmove(address, noise(MIB, 2), MIB)
            unmapping = pool.submit(libc.munmap, address, size)
            time.sleep(0.5)
            early = unmapping.done()
        assert unmapping.result() == 0
    assert not early and stored("/f") == noise(MIB, 2)


def scattered_pages():
    """Each page is a request of its own. The last one completes although the first commit cannot."""
    def write_back():
        start, start_and_wait = 2, 7  # the flags of sync_file_range
        return [libc.sync_file_range(reader, ctypes.c_long(offset), ctypes.c_long(0), flags)
                for offset, flags in ((0, start), (7 * MIB, start_and_wait))]

    os.ftruncate(fd := os.open(A + "/f", os.O_RDWR | os.O_CREAT), 8 * MIB)
    mapping, reader = mmap.mmap(fd, 8 * MIB), os.open(A + "/f", os.O_RDONLY)
    os.close(fd)
    for offset in range(0, 8 * MIB, 8192):
        mapping[offset] = 1
    with ThreadPoolExecutor() as pool, paused(PIDS[0]):
        assert pool.submit(write_back).result(20) == [0, 0]
    mapping.flush()
    assert stored("/f") == (b"\1" + bytes(8191)) * 1024


def attributes():
    def mode(name):
        with open(B + name) as file:
            return os.fstat(file.fileno()).st_mode & 0o777

    os.umask(0o77)
    write(A + "/old", b"old")
    os.write(os.open(A + "/old", os.O_WRONLY), b"new")
    os.chmod(A + "/old", 0o644)
    os.write(os.open(A + "/new", os.O_WRONLY | os.O_CREAT), b"new")
    run("chmod", "644", A + "/new")
    assert mode("/old") == mode("/new") == 0o644
    write(A + "/secret", b"secret")
    os.write(fd := os.open(A + "/secret", os.O_WRONLY | os.O_TRUNC), b"public")
    run("chmod", "644", A + "/secret")
    assert mode("/secret") == 0o600 and stored("/secret") == b"secret"
    os.close(fd)
    assert mode("/secret") == 0o644


def removed():
    os.mkdir("team/d")
    directory = os.open("team/d", os.O_RDONLY)
    files = [os.open("team/f", os.O_WRONLY | os.O_CREAT | flags) for flags in (0, os.O_APPEND)]
    os.unlink("b/team/f")
    os.rmdir("b/team/d")
    fails(errno.ESTALE, os.fchmod, directory, 0o700)
    fails(errno.ESTALE, os.setxattr, directory, "user.a", b"1")
    fails(errno.ESTALE, os.fchmod, files[0], 0o600)
    fcntl.flock(files[0], fcntl.LOCK_EX)
    os.write(files[0], b"data")
    fails(errno.ESTALE, os.fsync, files[0])
    fails(errno.ESTALE, os.write, files[1], b"data")


def killed():
    def work():
        os.write(os.open(A + "/f", os.O_WRONLY | os.O_CREAT), noise(MIB, 1))
        os.kill(os.getpid(), signal.SIGKILL)

    with paused(PIDS[0]):
        pid = fork(work)
        os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
        time.sleep(1)  # the mount checks its requests five times
    wait_for(lambda: stored("/f") == noise(MIB, 1), 30)
    os.waitpid(pid, 0)


def repeated():
    def crash_under(*calls):
        with paused(PIDS[0]):
            pids = [fork(*call) for call in calls]
            wait_for(lambda: all(map(is_in_request, pids)))
            os.statvfs("a")  # the mount reads its requests in order
            os.kill(PIDS[1], signal.SIGKILL)
        join(*pids)

    def expect(result, function, *args):
        assert function(*args) == result

    name = "n" * 255
    write(B + "/" + name, b"long")
    write(A + "/f", b"data")
    top, fd = os.open(A, os.O_RDONLY), os.open(A + "/f", os.O_RDONLY)
    outlast_cache()
    crash_under((expect, b"long", read, f"/proc/self/fd/{top}/{name}"), (expect, b"data", os.pread, fd, 9, 0),
                (os.fstat, fd), (os.stat, "a"), (expect, ["f", name], os.listdir, top), (fails, errno.EIO, os.fchmod, fd, 0o600))


run_case(globals())
