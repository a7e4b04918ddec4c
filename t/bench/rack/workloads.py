#!/usr/bin/python3
# SPDX-License-Identifier: MPL-2.0
"""The inputs and the timed loops of three-servers. A loop prints its result, and may add a line with a remark.

usage: workloads.py tree DIRECTORY FILES     creates small files with random content
       workloads.py archive STOP             prints a tar archive of such files, which ends when the file STOP exists
       workloads.py save FILE PID DELAY      replaces FILE while the process exists, and prints the median in ms
       workloads.py read DIRECTORY SECONDS   rereads the files of a tree, and prints the rate
       workloads.py append FILE SECONDS      appends 8 KiB and syncs, and prints the rate
       workloads.py zeros DISK...            prints the KB of unused zeros in the brokers' journals
"""
import io
import itertools
import os
import sys
import tarfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path


def small_files() -> Iterator[tuple[str, bytes]]:
    for i, size in enumerate(itertools.cycle([1000, 3000, 8000, 20000, 60000])):
        yield f"{i // 25}/{i}", os.urandom(size)


def tree(directory: str, files: str) -> None:
    for name, content in itertools.islice(small_files(), int(files)):
        path = Path(directory, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)


def archive(stop: str) -> None:
    with tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as output:
        for name, content in small_files():
            if os.path.exists(stop):
                break
            member = tarfile.TarInfo(name)
            member.size, member.mtime = len(content), int(time.time())
            output.addfile(member, io.BytesIO(content))


def save(path: str, pid: str, delay: str) -> None:
    times = []
    time.sleep(float(delay))
    while os.path.exists(f"/proc/{pid}"):
        begun = time.monotonic()
        with open(f"{path}.new", "wb", buffering=0) as file:
            file.write(os.urandom(50_000))
            os.fsync(file.fileno())
        os.rename(f"{path}.new", path)
        times.append((time.monotonic() - begun) * 1000)
    if not times:
        sys.exit("the large write ended before the first save")
    times.sort()
    print(f"{times[len(times) // 2]}\nworst {times[-1]:.0f}")


def print_rate(step: Callable[[], object], seconds: str) -> None:
    begun, count = time.monotonic(), 0
    while (elapsed := time.monotonic() - begun) < float(seconds):
        step()
        count += 1
    print(count / elapsed)


def read(directory: str, seconds: str) -> None:
    paths = list(Path(directory).glob("*/*"))
    for path in paths:  # every measurement starts with filled caches
        path.read_bytes()
    cycle = itertools.cycle(paths)
    print_rate(lambda: next(cycle).read_bytes(), seconds)


def append(path: str, seconds: str) -> None:
    def step() -> None:
        file.write(os.urandom(8192))
        os.fsync(file.fileno())

    with open(path, "ab", buffering=0) as file:
        print_rate(step, seconds)


def zeros(*disks: str) -> None:
    segments = [path for disk in disks for path in Path(disk).glob("b?/journal/**/*.wal")]
    print(sum(path.stat().st_size - len(path.read_bytes().rstrip(b"\0")) for path in segments) // 1000)


if __name__ == "__main__":
    commands: dict[str, Callable[..., None]] = {"tree": tree, "archive": archive, "save": save, "read": read, "append": append, "zeros": zeros}
    if len(sys.argv) < 3 or sys.argv[1] not in commands:
        sys.exit(__doc__)
    commands[sys.argv[1]](*sys.argv[2:])
