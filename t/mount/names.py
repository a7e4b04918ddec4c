# SPDX-License-Identifier: MPL-2.0
"""Cases of t/5150-sharing.t: names that other machines change. usage: names.py CASE [PID]"""
import ctypes
import errno
import multiprocessing
import os
import sys

from tools import (A, B, DIR, LONG, become_nobody, fails, fork, join, libc, outlast_cache, read, repeats, run, run_case,
                   write)


def repeat_until(stop, function, *args):
    def loop():
        while not os.path.exists(stop):
            function(*args)
    return fork(loop)


def open_races_with_rename():
    def save(mount):
        write(mount + "/tmp", b"whole")
        os.rename(mount + "/tmp", mount + "/f")
        os.symlink("f", mount + "/tmp")
        os.rename(mount + "/tmp", mount + "/link")

    save(A)
    saver = repeat_until("stop-saving", save, A)
    try:
        for _ in repeats(40, 150):
            for path in (A + "/f", B + "/f", A + "/link", LONG + "/link"):
                assert read(path) == b"whole"
    finally:
        write("stop-saving", b"")
    join(saver)


def open_finds_new_file():
    os.mkdir(A + "/d")
    write(A + "/d/f", b"start")
    for turn in range(12):
        mount, text = (B, LONG)[turn % 2], b"%d" % turn
        old = read(mount + "/d/f")
        held = os.open(mount + "/d/f", os.O_RDONLY) if turn % 4 < 2 else None
        os.rename(A + "/d/f", A + "/d/f.old")
        write(A + "/d/f", text)
        if turn >= 8:
            outlast_cache()
        if turn % 3 == 0:
            assert read(mount + "/d/f.old") == old
        with open(mount + "/d/f", "ab") as file:
            file.write(b"+")
        assert (read(A + "/d/f"), read(A + "/d/f.old")) == (text + b"+", old)
        if held is not None:
            os.close(held)
    read(LONG + "/d/f")
    os.unlink(A + "/d/f")
    fails(errno.ENOENT, read, LONG + "/d/f")


def open_follows_new_path():
    for turn in range(6):
        text = b"%d" % turn
        if turn:
            os.rename(A + "/d", A + f"/d{turn}")
        os.mkdir(A + "/d")
        write(A + "/d/same", text)
        write(A + f"/d/only{turn}", text)
        assert read(LONG + ("/d/same", f"/d/only{turn}")[turn % 2]) == text == read(LONG + "/d/same")
    for turn in range(1, 6):
        os.symlink(f"d{turn}", A + "/tmp")
        if turn > 1:
            os.rename(A + "/current", A + "/previous")
        os.rename(A + "/tmp", A + "/current")
        assert read(LONG + "/current/same") == b"%d" % (turn - 1)
    inside = os.open(LONG + "/d", os.O_RDONLY)
    os.rename(A + "/d", A + "/moved")
    assert os.read(os.open("same", os.O_RDONLY, dir_fd=inside), 9) == b"5"
    fails(errno.ENOENT, lambda: os.stat("missing", dir_fd=inside))


def rotation_in_turns():
    write(A + "/f", b"0")
    for turn in range(1, 9):
        mount = (A, LONG)[turn % 2]
        os.rename(mount + "/f", mount + "/f.old")
        write(mount + "/f", b"%d" % turn)
        assert (read(B + "/f"), read(B + "/f.old")) == (b"%d" % turn, b"%d" % (turn - 1))
    for name, make in dict(dir=os.mkdir, link=lambda path: os.symlink("f", path), fifo=os.mkfifo).items():
        make(f"{A}/{name}")
        for mount in (A, LONG) * 3:
            os.rename(f"{mount}/{name}", f"{mount}/{name}.old")
            make(f"{mount}/{name}")  # the name is still taken if the rename has done nothing


def truncate_finds_new_file() -> None:
    write(LONG + "/log", b"rotated")
    os.rename(A + "/log", A + "/log.1")
    write(A + "/log", b"new")
    os.truncate(LONG + "/log", 1)
    assert (read(A + "/log"), read(A + "/log.1")) == (b"n", b"rotated")


def open_checks_new_mode():
    def try_reading():
        become_nobody()
        fails(errno.EACCES, read, LONG + "/f")

    write(A + "/f", b"secret")
    read(LONG + "/f")
    os.stat(LONG + "/f")
    os.chmod(A + "/f", 0o600)
    join(fork(try_reading))


def create_races():
    def create(mount, user, barrier, flags):
        if user:
            become_nobody()
        for number in repeats(30, 100):
            barrier.wait()
            try:
                fd = os.open(f"{mount}/{number}", os.O_RDWR | os.O_CREAT | flags, 0o600)
            except (PermissionError, FileExistsError):
                continue
            if os.fstat(fd).st_uid != os.getuid():
                barrier.abort()
            os.close(fd)

    os.chmod(A, 0o777)
    barrier = multiprocessing.Barrier(2, timeout=120)
    join(fork(create, A, False, barrier, os.O_EXCL), fork(create, B, True, barrier, 0))


def create_races_with_remove():
    def churn(mount):
        os.close(os.open(mount + "/f", os.O_RDWR | os.O_CREAT))
        try:
            os.unlink(mount + "/f")
        except FileNotFoundError:
            pass

    join(*[fork(lambda m=mount: [churn(m) for _ in repeats(30, 100)]) for mount in (A, B, LONG)])


def get_entries(fd, size):
    buffer, names, at = ctypes.create_string_buffer(size), [], 0
    length = libc.getdents64(fd, buffer, size)
    assert length >= 0
    raw = buffer.raw
    while at < length:
        names.append((raw[at + 19:raw.index(0, at + 19)].decode(), int.from_bytes(raw[at + 8:at + 16], sys.byteorder)))
        at += int.from_bytes(raw[at + 16:at + 18], sys.byteorder)
    return names


def put_names(names):
    os.mkdir("local-names")
    for name in names:
        write("local-names/" + name, b"")
    run("dfs-client", "put", "-r", "local-names", DIR + "/d")
    run("rm", "-r", "local-names")


def listing_while_changing():
    names = [f"f{number:03}" for number in range(120)]
    put_names(names)
    fd, seen = os.open(B + "/d", os.O_RDONLY), []
    while entries := get_entries(fd, 512):
        seen += [name for name, _ in entries]
        for name, _ in entries[::2]:
            if name in names:
                os.unlink(f"{A}/d/{name}")
        write(f"{A}/d/a{len(seen)}", b"")
    assert [name for name in seen if name[0] == "f"] == names and len(set(seen)) == len(seen)


def seek_in_changed_listing():
    names = [f"{number:04}" + "x" * 200 for number in range(3200)]  # more than the mount keeps in memory
    put_names(names)
    fd, after = os.open(B + "/d", os.O_RDONLY), {}
    while entries := get_entries(fd, 32768):
        after.update(entries)
    assert list(after)[2:] == names
    for number in (0, 1, 2, 1500, 2500):
        os.unlink(f"{A}/d/{names[number]}")
    write(A + "/d/0001 new", b"")
    for number, following in ((10, 11), (2499, 2501), (1500, 1501), (3100, 3101), (0, 3)):
        os.lseek(fd, after[names[number]], os.SEEK_SET)
        assert get_entries(fd, 512)[0] == (names[following], after[names[following]])


run_case(globals())
