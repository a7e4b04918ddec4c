# SPDX-License-Identifier: MPL-2.0
"""Measures and evicts the cached pages of the files that another process has mapped. Eviction needs CAP_SYS_NICE."""
from __future__ import annotations

import ctypes
import errno
import mmap
import os
import random
import re
from pathlib import Path

PAGE = mmap.PAGESIZE
SYS_PROCESS_MADVISE = 440
MADV_PAGEOUT = 21
SAMPLES = 256
SAMPLE_PAGES = 64
MADVISE_MAX = 1 << 30

libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_void_p
libc.mmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int, ctypes.c_int, ctypes.c_int, ctypes.c_long]


def checked(result: int, name: str) -> None:
    if result < 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


def counter(pid: int, file: str, key: str) -> int:
    """Returns a number from /proc/PID/io or /proc/PID/status."""
    return int(re.findall(rf"^{key}:\s*(\d+)", Path(f"/proc/{pid}/{file}").read_text(), re.M)[0])


def cached_bytes(path: Path) -> int:
    """Returns the cached bytes of a file. For a large file, this is an estimate from samples."""
    pages = path.stat().st_size // PAGE
    step = max(pages // SAMPLES, SAMPLE_PAGES)
    found = sampled = 0
    with open(path, "rb") as file:
        address = libc.mmap(None, pages * PAGE, mmap.PROT_READ, mmap.MAP_SHARED, file.fileno(), 0)
    for window in range(0, pages, step):
        first = min(window + random.randrange(step - SAMPLE_PAGES + 1), pages - 1)
        vector = ctypes.create_string_buffer(min(SAMPLE_PAGES, pages - first))
        checked(libc.mincore(ctypes.c_void_p(address + first * PAGE), ctypes.c_size_t(len(vector) * PAGE), vector), "mincore")
        sampled += len(vector)
        found += len(vector) - vector.raw.count(0)
    libc.munmap(ctypes.c_void_p(address), ctypes.c_size_t(pages * PAGE))
    return found * pages * PAGE // max(sampled, 1)


def unmap(pid: int, path: Path, offset: int, length: int) -> None:
    """Takes a range of a file out of the page tables of a process, because the kernel keeps mapped pages."""
    process = os.pidfd_open(pid)
    try:
        for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
            if not line.endswith(f" {path}"):
                continue
            start, end, mapped_from = (int(number, 16) for number in re.findall(r"^(\w+)-(\w+) \S+ (\w+)", line)[0])
            end = min(end, start + offset + length - mapped_from)
            for address in range(start + max(offset - mapped_from, 0), end, MADVISE_MAX):
                vector = (ctypes.c_size_t * 2)(address, min(end - address, MADVISE_MAX))
                result = libc.syscall(SYS_PROCESS_MADVISE, process, vector, ctypes.c_size_t(1), MADV_PAGEOUT, 0)
                if ctypes.get_errno() != errno.ENOMEM:  # else the process has just unmapped the file
                    checked(result, "process_madvise")
    finally:
        os.close(process)


def evict(path: Path, pid: int | None = None, offset: int = 0, length: int = 0) -> None:
    """Removes a range of a file from the page cache, by default all of it. PID may have mapped the file."""
    with open(path, "rb") as file:
        if not length:
            os.fsync(file.fileno())
        if pid:
            unmap(pid, path, offset, length or -(-path.stat().st_size // PAGE) * PAGE)
        os.posix_fadvise(file.fileno(), offset, length, os.POSIX_FADV_DONTNEED)


def trim(paths: list[Path], pid: int, limit: int) -> None:
    """Evicts random ranges of the files until at most about LIMIT of their bytes are cached."""
    cached = sum(map(cached_bytes, paths))
    if cached <= limit:
        return
    for path in paths:
        size = path.stat().st_size
        length = (size // PAGE // 1024 + 1) * PAGE
        for offset in range(0, size, length):
            if random.random() > limit / cached:
                evict(path, pid, offset, length)
