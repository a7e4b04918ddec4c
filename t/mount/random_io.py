# SPDX-License-Identifier: MPL-2.0
"""Reads or writes random ranges of a file on a mount, and compares it with a local file. It has one thread.

usage: random_io.py read|write MOUNTED_FILE LOCAL_FILE SEED
DFS_SEED and SEED together choose the ranges. Writes go to both files.
Most ranges cross a border between cells, shards or chunks."""
import mmap
import os
import random
import sys

CELL = 256 * 1024
BLOCK = 64 * 1024
rng = random.Random(f"{os.environ['DFS_SEED']} {sys.argv[4]}")


def ranges(size, count):
    for _ in range(count):
        unit = rng.choice((BLOCK, CELL, 4 * CELL, 16 * CELL))
        length = rng.choice((2, 5000, 300000, 1500000))
        offset = max(0, rng.randrange(size // unit + 1) * unit - rng.randrange(1, length))
        yield offset, min(length, size - offset)


def read(mounted, local):
    size = os.fstat(local).st_size
    assert os.fstat(mounted).st_size == size
    for offset, length in ranges(size, 12):
        os.posix_fadvise(mounted, 0, 0, os.POSIX_FADV_DONTNEED)
        assert os.pread(mounted, length, offset) == os.pread(local, length, offset), (offset, length)
    os.posix_fadvise(mounted, 0, 0, os.POSIX_FADV_DONTNEED)
    with mmap.mmap(mounted, size, prot=mmap.PROT_READ) as mapped:
        for offset, length in ranges(size, 6):
            assert mapped[offset:offset + length] == os.pread(local, length, offset), (offset, length)


def write(mounted, local):
    size = os.fstat(local).st_size
    for offset, length in ranges(size, 3):
        data = rng.randbytes(length)
        assert os.pwrite(mounted, data, offset) == os.pwrite(local, data, offset) == length
        os.fsync(mounted)
    with mmap.mmap(mounted, size) as mapped:
        for offset, length in ranges(size, 2):
            mapped[offset:offset + length] = data = rng.randbytes(length)
            os.pwrite(local, data, offset)
        mapped.flush()
    tail = rng.randbytes(70000)
    for descriptor in mounted, local:
        os.ftruncate(descriptor, size - 100001)
        os.pwrite(descriptor, tail, size - 100001)
        os.fsync(descriptor)
    read(mounted, local)


def main(action, mounted, local):
    flags = os.O_RDWR if action == "write" else os.O_RDONLY
    {"read": read, "write": write}[action](os.open(mounted, flags), os.open(local, flags))


main(*sys.argv[1:4])
