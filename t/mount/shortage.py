# SPDX-License-Identifier: MPL-2.0
"""Cases of t/5121-absent-workers.t. usage: shortage.py CASE

One of two workers is absent. Files in /one can be stored, those in / must wait, and those in /three
can never be stored. The mounts small_* have a write buffer of 2 MiB."""
import errno
import os
import sys
import time

from tools import MIB, fails, fork, is_in_request, kill, noise, run, wait_for, write

WAIT = 4  # seconds: the wait= of small_hasty


def create(path):
    return os.open(path, os.O_WRONLY | os.O_CREAT)


def fill(fd):
    for seed in range(100):
        os.write(fd, noise(65536, seed))


def save_others(mount):
    """A new file and a rewrite each exceed the buffer. Their first chunks equal those of fill."""
    for seed in 1, 2:
        data = noise(3 * MIB, seed)
        with open(f"{mount}/one/{mount}", "wb", buffering=0) as file:
            for offset in range(0, len(data), 65536):
                file.write(data[offset:offset + 65536])
        assert run("dfs-client", "cat", "/one/" + mount) == data


def failed():
    fails(errno.EIO, fill, fd := create("small_hasty/three/failed"))
    save_others("small_hasty")
    fails(errno.EIO, os.close, fd)


def timeout():
    fd, start = create("small_hasty/timeout"), time.monotonic()
    fails(errno.EIO, fill, fd)
    assert WAIT <= time.monotonic() - start < 2 * WAIT
    os.unlink("small_hasty/timeout")


def waiting():
    def partial_chunks():
        """Only a commit notices that this file lacks workers."""
        fd = create("small_patient/partial")
        for index in range(20):
            os.pwrite(fd, noise(60000, index), index * 65536)
        write("written", b"")
        time.sleep(600)

    def blocked():
        fill(create("small_patient/blocked"))

    pids = [fork(partial_chunks)]
    wait_for(lambda: os.path.exists("written"))
    save_others("small_patient")
    pids.append(fork(blocked))
    wait_for(lambda: os.path.exists("small_patient/blocked") and os.stat("small_patient/blocked").st_size and is_in_request(pids[1]))
    save_others("small_patient")
    for pid in pids:
        kill(pid)


def writeback():
    def hold(path, data):
        os.write(create(path), data)
        time.sleep(600)

    pids = [fork(hold, "patient/stuck", noise(200000, 1))]
    time.sleep(6)  # longer than the interval between two scans
    pids.append(fork(hold, "patient/one/log", b"line"))
    time.sleep(30)
    try:
        wait_for(lambda: run("dfs-client", "cat", "/one/log") == b"line", 30)
    finally:
        for pid in pids:
            kill(pid)


globals()[sys.argv[1]]()
