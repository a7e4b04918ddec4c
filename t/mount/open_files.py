# SPDX-License-Identifier: MPL-2.0
"""Cases of t/5150-sharing.t: open files that other programs change. usage: open_files.py CASE [PID]"""
import errno
import fcntl
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

from calls import READS, by_sendfile
from tools import (A, B, DIR, LONG, MIB, by_flock, fails, noise, outlast_cache, put_by_client, put_by_s3, read, repeats,
                   run, run_case, s3_command, wait_for, write)


def readers_commit_nothing():
    write(A + "/f", b"old content")
    writer = os.open(A + "/f", os.O_WRONLY | os.O_TRUNC)
    os.write(writer, b"half")
    assert run("cat", A + "/f") == b"half"
    assert run("flock", "-s", A + "/f", "cat", A + "/f") == b"half"
    run("cp", A + "/f", A + "/copy")
    run("touch", A + "/f")
    outlast_cache()
    assert read(B + "/copy") == b"half" and read(B + "/f") == b"old content"
    os.write(writer, b" and half")
    os.close(writer)
    assert read(B + "/f") == b"half and half"


def replaced_while_open():
    old = noise(3 * MIB, 1)
    restore = lambda path, _: run("dfs-client", "restore", "--at", "short", path)  # noqa: E731
    short = noise(5000, 2)
    write(A + "/f", short)
    run("dfs-client", "snapshot", "create", "short")
    for replace, new in ((put_by_client, noise(4 * MIB, 3)), (put_by_s3, short), (restore, short)):
        write(A + "/f", old)
        fds = [os.open(mount + "/f", os.O_RDWR) for mount in (B, LONG)]
        assert all(os.read(fd, 4096) == old[:4096] for fd in fds)
        replace(DIR + "/f", new)
        assert os.pread(fds[0], 4096, MIB) == old[MIB:MIB + 4096]
        outlast_cache()
        for mount, fd in zip((B, LONG), fds):
            assert read(mount + "/f") == new
            assert os.read(fd, 9 * MIB) == old[4096:] and os.fstat(fd).st_size == len(old)
            assert read(mount + "/f") == new and read(f"/proc/self/fd/{fd}") == old
            os.pwrite(fd, b"would corrupt the new content", 10)
            fails(errno.ESTALE, os.close, fd)
        assert read(A + "/f") == new


def changes_become_visible():
    write(A + "/f", b"first")
    fd = os.open(B + "/f", os.O_RDONLY)
    assert os.pread(fd, 99, 0) == b"first"
    run("dfs-client", "append", "-", DIR + "/f", data=b" second")
    outlast_cache()
    os.stat(B + "/f")  # a lookup must not get ahead of the open file
    assert os.pread(fd, 99, 0) == b"first second"
    before = os.stat(A + "/f").st_mtime_ns
    for word in (b"FIRST", b"1st. "):
        with open(A + "/f", "r+b", buffering=0) as file:
            file.write(word)
            os.utime(file.fileno(), ns=(before, before))
        outlast_cache()
        assert os.pread(fd, 99, 0) == word + b" second"
    write(A + "/f", b"new")
    outlast_cache()
    assert os.pread(fd, 99, 0) == b"new"


def growth_reaches_sendfile():
    """The kernel of the mount "long" does not refresh the size by itself."""
    write(B + "/f", data := b"short")
    for how in "open", "second open", "open by descriptor", "lock":
        fd = os.open(LONG + "/f", os.O_RDONLY)
        os.fstat(fd)
        if how == "open":
            os.close(fd)
        write(B + "/f", data := data + how.encode())
        if how == "lock":
            by_flock(fd, fcntl.LOCK_SH)
        else:
            fd = os.open(f"/proc/self/fd/{fd}" if how == "open by descriptor" else LONG + "/f", os.O_RDONLY)
        assert by_sendfile(fd, 100, 0) == data, how


def growth_reaches_all_openers():
    """Each open makes the kernel ignore the attributes that another one is waiting for."""
    def size_found(call):
        with open(A + "/f", "rb", buffering=0) as file:
            return len(call(file.fileno(), 1000, 0))

    with ThreadPoolExecutor(6) as pool:
        for size in repeats(60, 900):
            write(B + "/f", bytes(size))
            assert set(pool.map(size_found, [*READS.values()] * 3)) == {size}


def growth_after_a_truncate():
    write(A + "/f", b"old content")
    fd = os.open(B + "/f", os.O_RDWR)
    os.pwrite(fd, b"O", 0)
    os.fsync(fd)
    os.ftruncate(fd, 3)
    os.fsync(fd)
    run("dfs-client", "append", "-", DIR + "/f", data=b" and new")
    outlast_cache()
    assert os.pread(fd, 99, 0) == b"Old and new"


def truncate_does_not_renew_the_cache():
    write(A + "/f", b"old content")
    fd = os.open(B + "/f", os.O_RDWR)
    assert os.pread(fd, 3, 0) == b"old"
    with open(A + "/f", "r+b") as file:
        file.write(b"new")
    outlast_cache()
    os.ftruncate(fd, 5)
    assert os.pread(fd, 3, 0) == b"new"


def utime_does_not_hide_a_change():
    write(A + "/f", b"old content")
    fd = os.open(B + "/f", os.O_RDWR)
    assert os.pread(fd, 3, 0) == b"old"
    with open(A + "/f", "r+b") as file:
        file.write(b"new")
    outlast_cache()
    os.lseek(fd, 0, os.SEEK_DATA)  # the mount learns of the change, but the kernel does not
    os.utime(fd)
    outlast_cache()
    assert os.pread(fd, 3, 0) == b"new"


def removed_while_open():
    def rename_over():
        write(A + "/new", b"other")
        os.rename(A + "/new", A + "/f")

    data = noise(3 * MIB, 4)
    for remove in (lambda: os.unlink(A + "/f"), rename_over, lambda: run("dfs-client", "rm", DIR + "/f")):
        write(A + "/f", data[:MIB])
        fd = os.open(B + "/f", os.O_RDONLY)
        by_flock(fd, fcntl.LOCK_SH)
        with open(A + "/f", "ab") as file:
            file.write(data[MIB:])
        remove()
        assert os.read(fd, 4096) == data[:4096]
        outlast_cache()
        assert os.read(fd, 9 * MIB) == data[4096:] and os.fstat(fd).st_nlink == 0
        by_flock(fd, fcntl.LOCK_UN)
        os.close(fd)


def merge_is_invisible():
    def observe():
        headers = run(*s3_command(DIR + "/f", "-I")).decode().lower().splitlines()
        st = os.stat(B + "/f")
        return ([h for h in headers if h.startswith(("etag", "last-modified"))], st.st_ctime_ns, st.st_mtime_ns,
                run("dfs-client", "history", DIR + "/f"), run("dfs-client", "stat", "--json", DIR + "/f").split(b'"version"')[1][:12])

    def count_pieces():
        return int(run("dfs-client", "stat", "--json", DIR + "/f").split(b'"chunks":')[1].split(b",")[0])

    data, pid = bytearray(noise(MIB // 4, 5)), int(sys.argv[2])
    while True:  # the mount is paused until the pieces have been observed, unless it was faster
        put_by_s3(DIR + "/f", data)
        with open("merging" + DIR + "/f", "r+b", buffering=0) as file:
            for at in range(0, len(data), 9000):
                data[at:at + 4] = b"part"
                os.pwrite(file.fileno(), b"part", at)
        os.kill(pid, signal.SIGSTOP)
        fd = os.open(B + "/f", os.O_RDONLY)
        before, pieces = observe(), count_pieces()
        os.kill(pid, signal.SIGCONT)
        if pieces > 50:
            break
        os.close(fd)
    assert os.read(fd, 4096) == data[:4096]
    wait_for(lambda: count_pieces() < 10)
    outlast_cache()
    assert observe() == before and len(before[0]) == 2 and os.fstat(fd).st_ctime_ns == before[1]
    assert os.read(fd, MIB) == data[4096:]


run_case(globals())
