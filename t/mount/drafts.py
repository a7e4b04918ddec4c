# SPDX-License-Identifier: MPL-2.0
"""Changes synced files that stay open, and checks their versions. usage: drafts.py MOUNTED_BUCKET BUCKET

The bucket must have a default retention."""
import ctypes
import json
import os
import subprocess
import sys

LOCAL, BUCKET = sys.argv[1:]
PUNCH_HOLE_KEEP_SIZE = 3


def client(*words):
    return subprocess.check_output(["dfs-client", *words])


def check(name, change, expected, size=0, old=None):
    """Compares the versions after the change, the oldest first. Each noncurrent version must be locked."""
    path, remote = f"{LOCAL}/{name}", f"{BUCKET}/{name}"
    if old:
        subprocess.run(["dfs-client", "put", "-", remote], input=old, check=True)
    with open(path, "rb+" if old else "xb+", buffering=0) as file:
        if not old:
            file.truncate(size)
        file.write(b"synced")
        os.fsync(file)
        change(file.fileno(), path)
        os.fsync(file)
        ids = [row["version_id"] for row in reversed(json.loads(client("version", "list", "--json", remote)))]
        found = [client("version", "cat", remote, version) for version in ids]
        assert found == expected, f"{name} has the versions {[data[:20] for data in found]}"
        for version in ids[:-1]:
            assert subprocess.run(["dfs-client", "version", "remove", remote, version]).returncode == 5


def punch(fd, path):
    assert ctypes.CDLL(None).fallocate64(fd, PUNCH_HOLE_KEEP_SIZE, ctypes.c_int64(0), ctypes.c_int64(2)) == 0


check("truncate", lambda fd, path: os.truncate(path, 0), [b"synced", b""])
check("ftruncate", lambda fd, path: os.ftruncate(fd, 4), [b"synced", b"sync"])
check("regrow", lambda fd, path: [os.ftruncate(fd, size) for size in (4, 7)], [b"synced", b"sync\0\0\0"])
check("reopen", lambda fd, path: os.close(os.open(path, os.O_RDONLY | os.O_TRUNC)), [b"synced", b""])
check("punch", punch, [b"synced", b"\0\0nced"])
check("overwrite", lambda fd, path: os.pwrite(fd, b"S", 0), [b"synced", b"Synced"])
check("copy", lambda fd, path: os.copy_file_range(fd, fd, 2, 4, 0), [b"synced", b"ednced"])
check("append", lambda fd, path: os.write(fd, b"!"), [b"synced!"])
check("fill", lambda fd, path: os.write(fd, b"!"), [b"synced!\0"], size=8)

# The previous version already protects the data that a draft has inherited.
OLD, LARGE = b"0123456789", 40 << 20
check("in-place", lambda fd, path: os.write(fd, b"n" * LARGE), [b"o" * LARGE, b"synced" + b"n" * LARGE], old=b"o" * LARGE)
check("inherited", lambda fd, path: os.write(fd, b"!"), [OLD, b"synced!789"], old=OLD)
check("cut-inherited", lambda fd, path: os.ftruncate(fd, 6), [OLD, b"synced"], old=OLD)
check("cut-own", lambda fd, path: os.ftruncate(fd, 5), [OLD, b"synced6789", b"synce"], old=OLD)
check("overlap", lambda fd, path: os.pwrite(fd, b"!!", 5), [OLD, b"synced6789", b"synce!!789"], old=OLD)
