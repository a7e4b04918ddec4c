# SPDX-License-Identifier: MPL-2.0
"""Cases of t/5150-sharing.t: sizes, attributes and signals. usage: attributes.py CASE [PID]"""
import errno
import itertools
import os
import signal
import sys
import time
from collections.abc import Callable

from tools import (A, B, DIR, LONG, MIB, become_nobody, fails, fork, is_in_request, join, kill, paused, read, run,
                   run_case, try_run, wait_for, write)


def allocate():
    run("fallocate", "-l", "1M", A + "/f")
    fd = os.open(A + "/g", os.O_WRONLY | os.O_CREAT)
    write(B + "/g", b"x" * 9000)  # the first mount does not know this yet
    os.posix_fallocate(fd, 0, 5000)
    assert read(B + "/g") == b"x" * 9000
    os.posix_fallocate(fd, 1000, 19000)
    assert os.fstat(fd).st_size == 20000
    os.close(fd)
    assert read(B + "/f") == bytes(MIB) and read(B + "/g") == b"x" * 9000 + bytes(11000)
    run("fallocate", "-z", "-o", "8000", "-l", "22000", A + "/g")
    assert read(B + "/g") == b"x" * 8000 + bytes(22000)
    fd = os.open(A + "/g", os.O_WRONLY | os.O_TRUNC)
    os.posix_fallocate(fd, 0, 10)
    assert len(read(B + "/g")) == 30000
    os.close(fd)
    assert read(B + "/g") == bytes(10) and try_run("fallocate", "-n", "-l", "1M", A + "/g")[0] != 0


def holes():
    def check(path):
        fd = os.open(path, os.O_RDONLY)
        assert 8192 <= os.fstat(fd).st_blocks * 512 < MIB, os.fstat(fd)
        found = [os.lseek(fd, *seek) for seek in ((0, os.SEEK_HOLE), (4096, os.SEEK_DATA), (far, os.SEEK_HOLE), (9, os.SEEK_DATA))]
        assert found == [4096, far, far + 4096, 9], found
        fails(errno.ENXIO, os.lseek, fd, far + 4096, os.SEEK_DATA)
        fails(errno.ENXIO, os.lseek, fd, 2 * far, os.SEEK_HOLE)
        os.close(fd)

    far = 100 * MIB
    fd = os.open(A + "/f", os.O_WRONLY | os.O_CREAT)
    os.pwrite(fd, b"a" * 4096, 0)
    os.pwrite(fd, b"b" * 4096, far)
    os.ftruncate(fd, 2 * far)
    check(A + "/f")
    os.close(fd)
    assert int(run("du", "-k", B + "/f").split()[0]) == 8
    run("dfs-client", "cp", DIR + "/f", DIR + "/clone")
    run("dfs-client", "snapshot", "create", "holes")
    for path in ("/f", "/clone", "/.at/holes/f"):
        check(B + path)
    assert len(run("tar", "-cS", "-C", B, "f")) < MIB
    with open(A + "/f", "r+b") as file:
        file.seek(MIB)
        file.write(b"c" * 8192)
        file.truncate(far)
    assert int(run("du", "-k", LONG + "/f").split()[0]) == 12


def past_xattrs():
    write(A + "/f", b"text")
    os.setxattr(A + "/f", "user.colour", b"blue")
    run("dfs-client", "snapshot", "create", "xattrs")
    os.setxattr(A + "/f", "user.colour", b"red")
    run("cp", "-a", B + "/.at/xattrs/f", B + "/copy")
    assert os.getxattr(A + "/copy", "user.colour") == b"blue" and os.listxattr(B + "/.at") == []


def past_directory_keeps_its_path():
    os.mkdir(A + "/d")
    run("dfs-client", "snapshot", "create", "paths")
    top = os.getcwd()
    os.chdir(B + "/.at/paths/d")
    os.stat(f"{top}/{B}/d/.at/paths")
    assert os.getcwd() == f"{top}/{B}/.at/paths/d"


def df_shows_quota():
    os.makedirs(A + "/q/below")
    write(A + "/q/below/f", bytes(MIB))
    run("dfs-client", "quota", DIR + "/q", "10MiB")
    for path in ("/q", "/q/below", "/q/below/f"):
        # Only a cluster that takes seconds to reply needs a second call.
        wait_for(lambda: os.statvfs(B + path)[2:5] == (2560, 2304, 2304), 30)
    wait_for(lambda: os.statvfs(B).f_blocks > 2560, 30)


def capabilities_count():
    def list_as_user():
        become_nobody()
        assert os.listxattr(B + "/f") == ["user.b"]

    write(A + "/f", b"program")
    os.setxattr(A + "/f", "trusted.a", b"1")
    os.setxattr(A + "/f", "user.b", b"2")
    assert os.listxattr(B + "/f") == ["trusted.a", "user.b"]
    join(fork(list_as_user))
    for script, mode in (("echo x >>$0", 0o777), ("truncate -s 1 $0", 0o777), (": >$0", 0o777)):
        os.chmod(A + "/f", 0o6777)
        run("setpriv", "--bounding-set", "-fsetid", "sh", "-c", script, A + "/f")
        assert os.stat(A + "/f").st_mode & 0o7777 == mode, script


def setid_rules() -> None:
    def change(uid: int, groups: list[int], how: str) -> None:
        os.setgroups(groups)
        os.setgid(uid)
        os.setuid(uid)
        if how == "chown":
            os.chown(path, -1, uid)
        elif how == "truncate":
            os.truncate(path, 1)
        else:
            with open(path, how) as file:
                file.write("x")

    path = A + "/f"
    write(path, b"program")
    for mode, how, (uid, groups) in itertools.product((0o6766, 0o6776, 0o4766), ("a", "w", "truncate", "chown"),
                                                      ((7, []), (0, []), (7, [50]))):
        os.chown(path, 7, 50)
        os.chmod(path, mode)
        join(fork(change, uid, groups, how))
        keeps_setgid = not mode & 0o010 and (uid == 0 or groups)
        cleared = 0 if uid == 0 and how != "chown" else 0o4000 if keeps_setgid else 0o6000
        assert current_mode(B + "/f") == mode & ~cleared, (oct(mode), how, uid, groups)
    os.stat(LONG + "/f")
    os.chmod(path, 0o6777)  # the other mount does not know these bits
    os.chown(LONG + "/f", 8, 8)
    assert current_mode(B + "/f") == 0o777


def current_mode(path: str) -> int:
    with open(path) as file:
        return os.fstat(file.fileno()).st_mode & 0o7777


def repeated_mode() -> None:
    fd = os.open(LONG + "/f", os.O_WRONLY | os.O_CREAT, 0o600)
    os.fchmod(fd, 0o600)
    os.fchown(fd, os.getuid(), os.getgid())
    os.fchmod(fd, 0o4755)
    assert current_mode(B + "/f") == 0o4755
    os.close(fd)
    assert current_mode(B + "/f") == 0o4755
    fd = os.open(LONG + "/g", os.O_WRONLY | os.O_CREAT, 0o600)
    os.chmod(B + "/g", 0o666)
    os.fchmod(fd, 0o600)
    os.close(fd)
    assert current_mode(B + "/g") == 0o600


def stat_after_close() -> None:
    def append_under_lock(path: str) -> None:
        with open(path, "a") as file:
            os.lockf(file.fileno(), os.F_LOCK, 0)
            file.write("more")

    changes: list[Callable[[str], None]] = [
        append_under_lock, lambda path: os.setxattr(path, "user.a", b"1"), lambda path: os.truncate(path, 1),
        lambda path: os.link(path, path + ".link"), lambda path: os.rename(path, path + ".new")]
    for number, change in enumerate(changes):
        write(f"{LONG}/{number}", b"data")
        change(f"{LONG}/{number}")
        name = next(name for name in (f"{number}", f"{number}.new") if os.path.exists(f"{B}/{name}"))
        with open(f"{B}/{name}") as file:
            here, there = os.stat(f"{LONG}/{name}"), os.fstat(file.fileno())
        assert (here.st_size, here.st_nlink, here.st_ctime_ns) == (there.st_size, there.st_nlink, there.st_ctime_ns), name


def largest_file() -> None:
    limit, fd = 1 << 60, os.open(A + "/f", os.O_RDWR | os.O_CREAT)
    os.pwrite(fd, b"a", limit - 1)
    fails(errno.EFBIG, os.pwrite, fd, b"b", limit)
    fails(errno.EFBIG, os.write, os.open(A + "/f", os.O_WRONLY | os.O_APPEND), b"b")
    fails(errno.EFBIG, os.ftruncate, fd, limit + 1)
    fails(errno.EFBIG, os.posix_fallocate, fd, limit, 1)
    fails(errno.EFBIG, os.copy_file_range, fd, fd, 1, 0, limit)
    os.close(fd)
    fails(errno.EFBIG, os.truncate, B + "/f", limit + 1)
    assert os.pread(os.open(B + "/f", os.O_RDONLY), 2, limit - 1) == b"a"
    os.unlink(A + "/f")


def extreme_times():
    write(A + "/f", b"")
    for year, stored in ((2300, 2262), (1500, 1677), (1960, 1960)):
        run("touch", "-d", f"{year}-06-01", A + "/f")
        read(B + "/f")
        assert time.gmtime(os.stat(B + "/f").st_mtime).tm_year == stored


def kill_ends_waits():
    """The brokers are paused, so every request waits. More programs wait than the mount has threads."""
    brokers = [int(word) for word in sys.argv[2:]]
    os.stat(LONG)  # the kernel lets only one program at a time look up a name
    signal.signal(signal.SIGUSR1, lambda *_: None)
    with paused(*brokers):
        pids = [fork(os.stat, f"{LONG}/missing{number}") for number in range(70)]
        wait_for(lambda: all(map(is_in_request, pids)))
        for pid in pids:
            os.kill(pid, signal.SIGUSR1)
        time.sleep(0.3)  # the mount reads the kernel's only interrupt
        for pid in pids:
            os.kill(pid, signal.SIGKILL if pid % 2 else signal.SIGTERM)
        for pid in pids:
            kill(pid, 0)


run_case(globals())
