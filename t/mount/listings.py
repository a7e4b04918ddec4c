# SPDX-License-Identifier: MPL-2.0
"""Compares the listings of a mount with those of a mount without caches, while both make random changes.

Usage: listings.py CACHED UNCACHED SEED STEPS SECONDS

Both paths lead to the same directory, which has the large subdirectories x and y. Only a name
that the uncached mount has changed may differ, and only for SECONDS.
"""
import ctypes
import errno
import os
import random
import sys
import time
from typing import Callable

AT_FDCWD = -100
RENAME_EXCHANGE = 2
# These sort before, among and after the existing names.
NAMES = [b"!", b"1", b"100", b"15x", b"A", b"a", b"\xff\xfe", b"z" * 255]
DIRECTORIES = [b"x", b"y"]
REFUSALS = {errno.ENOENT, errno.EEXIST, errno.EISDIR, errno.ENOTDIR, errno.EPERM, errno.ESTALE}
LIBC = ctypes.CDLL(None, use_errno=True)


def exchange(a: bytes, b: bytes) -> None:
    if LIBC.renameat2(AT_FDCWD, a, AT_FDCWD, b, RENAME_EXCHANGE) < 0:
        raise OSError(ctypes.get_errno(), "renameat2")


OPERATIONS: dict[str, Callable[[bytes, bytes], None]] = {
    "create": lambda a, _: open(a, "xb").close(),
    "mkdir": lambda a, _: os.mkdir(a),
    "symlink": lambda a, _: os.symlink(b"nowhere", a),
    "link": lambda a, b: os.link(a, b, follow_symlinks=False),
    "unlink": lambda a, _: os.unlink(a),
    "rmdir": lambda a, _: os.rmdir(a),
    "rename": os.rename,
    "exchange": exchange,
}


def listing(path: bytes) -> set[tuple[bytes, int, bool, bool]]:
    rows = [(e.name, e.inode(), e.is_dir(follow_symlinks=False), e.is_symlink()) for e in os.scandir(path)]
    names = [row[0] for row in rows]
    assert names == sorted(set(names)), f"wrong order: {names}"
    return set(rows)


class Search:
    def __init__(self, cached: bytes, uncached: bytes, seed: int, seconds: float) -> None:
        self.cached, self.uncached, self.seconds = cached, uncached, seconds
        self.random = random.Random(seed)
        self.foreign: dict[bytes, set[bytes]] = {directory: set() for directory in DIRECTORIES}

    def change(self) -> None:
        top = self.uncached if self.random.random() < 0.15 else self.cached
        operation = self.random.choice(list(OPERATIONS))
        places = [(self.random.choice(DIRECTORIES), self.random.choice(NAMES)) for _ in range(2)]
        print(top, operation, [(directory, name[:8]) for directory, name in places])
        try:
            OPERATIONS[operation](*(os.path.join(top, *place) for place in places))
        except OSError as error:
            if error.errno not in REFUSALS:
                raise
        if top == self.uncached:
            for directory, name in places:
                self.foreign[directory].add(name)

    def check(self, directory: bytes) -> None:
        expected = listing(os.path.join(self.uncached, directory))
        deadline = time.monotonic() + self.seconds
        while difference := expected ^ listing(os.path.join(self.cached, directory)):
            assert {row[0] for row in difference} <= self.foreign[directory], f"wrong listing: {difference}"
            assert time.monotonic() < deadline, f"stale listing: {difference}"
            time.sleep(0.02)
        self.foreign[directory].clear()

    def step(self) -> None:
        directory = self.random.choice(DIRECTORIES)
        self.change()
        if self.random.random() < 0.3:
            with os.scandir(os.path.join(self.cached, directory)) as entries:
                next(entries)
                self.change()
                if self.random.random() < 0.7:
                    list(entries)
        self.check(directory)


if __name__ == "__main__":
    search = Search(os.fsencode(sys.argv[1]), os.fsencode(sys.argv[2]), int(sys.argv[3]), float(sys.argv[5]))
    for _ in range(int(sys.argv[4])):
        search.step()
