# SPDX-License-Identifier: MPL-2.0
"""The steps of programs.py in which requests overlap: a large write, which the kernel splits, and
simultaneous writers on two mounts. Each step has a file of its own."""
import os
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from calls import CALLS, FLAGS, commits
from model import changed, require
from tools import MIB, read, write


def large_write(draw, note, path, elsewhere):
    flags, appends = draw("flags", *FLAGS, deck="large"), draw("append", 0, 1, deck="large")
    call, size = draw("call", *CALLS, deck="large"), draw("size", 70000, MIB + 1, 4 * MIB)
    call = "pwrite" if appends and call == "mmap" else call
    note(f"flags={flags} append={appends} call={call} size={size}")
    offset, data = draw.random.choice((0, 4096, 5000)), draw.random.randbytes(size)
    old = b"o" * (offset if appends else offset + size)
    write(path, old)
    fd = os.open(path, os.O_RDWR | FLAGS[flags] | appends * os.O_APPEND)
    require(CALLS[call](fd, data, offset) == size, "a write is short")
    if not commits(FLAGS[flags], call):
        os.fsync(fd)
    found = read(elsewhere)
    require(found != old, "a synchronous write has completed, but is not stored")
    require(found == changed(old, ("write", offset, data)), "a large write is scrambled")
    os.close(fd)


def record(writer, number, size):
    return (b"%d %d " % (writer, number)).ljust(size - 1, b"abcdef"[writer:writer + 1]) + b"\n"


def overlapping_writes(draw, note, paths):
    """Four writers append records, or write them to interleaved ranges. Each mount commits meanwhile."""
    appends, size, flags = draw("append", 1, 1, 0, deck="overlap"), draw("record", 300, 5000, 70000), draw("flags", *FLAGS, deck="overlap")
    call = draw("call", "write", "pwrite", "writev", deck="overlap")
    note(f"append={appends} record={size} flags={flags} call={call}")
    writers, count, done = range(4), 12, threading.Event()

    def work(writer, rng):
        fd = None
        for number in range(count):
            fd = fd or os.open(paths[writer % 2], os.O_WRONLY | FLAGS[flags] | appends * os.O_APPEND)
            written = CALLS[call](fd, record(writer, number, size), (number * len(writers) + writer) * size)
            require(written == size, "a write is short")
            if number == count - 1 or rng.random() < 0.3:
                fd = os.close(fd)

    def commit(path):
        while not done.wait(0.001):
            os.close(os.open(path, os.O_WRONLY | appends * os.O_APPEND))

    write(paths[0], b"")
    with ThreadPoolExecutor(len(writers) + len(paths)) as pool:
        committers = [pool.submit(commit, path) for path in paths]
        try:
            for job in [pool.submit(work, writer, random.Random(draw.random.random())) for writer in writers]:
                job.result()
        finally:
            done.set()
        for job in committers:
            job.result()
    expected = [record(writer, number, size) for number in range(count) for writer in writers]
    for path in paths:
        lines = read(path).splitlines(keepends=True)
        require(set(lines) <= set(expected), f"a record is torn in {path}")
        if appends:  # The sort is stable, so it keeps the order of each writer.
            require(sorted(lines, key=lambda line: line[0]) == sorted(expected, key=lambda line: line[0]),
                    f"appended records are missing, repeated or out of order in {path}")
        else:
            require(lines == expected, f"records are missing or misplaced in {path}")
