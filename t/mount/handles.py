# SPDX-License-Identifier: MPL-2.0
"""Checks that a file handle opens its own file or is stale. usage: handles.py DIR REMOUNT-COMMAND"""
import ctypes
import errno
import os
import struct
import subprocess
import sys
from pathlib import Path

AT_FDCWD = -100
libc = ctypes.CDLL(None, use_errno=True)
top = Path(sys.argv[1])


def create(name: str) -> bytes:
    (top / name).write_text(name)
    handle = ctypes.create_string_buffer(struct.pack("I", 128), 136)
    assert libc.name_to_handle_at(AT_FDCWD, bytes(top / name), handle, ctypes.byref(ctypes.c_int()), 0) == 0
    return handle.raw


def count_valid(handles: dict[str, bytes]) -> int:
    mount, valid = os.open(top, os.O_RDONLY), 0
    for name, handle in handles.items():
        fd = libc.open_by_handle_at(mount, handle, os.O_RDONLY)
        if fd < 0:
            assert ctypes.get_errno() == errno.ESTALE, ctypes.get_errno()
            continue
        with open(fd) as file:
            assert (content := file.read()) == name, f"the handle of {name} opened {content}"
        valid += 1
    os.close(mount)
    return valid


old = {f"old{number}": create(f"old{number}") for number in range(30)}
held = [os.open(top / name, os.O_PATH) for name in old]
assert count_valid(old) == len(old)
for descriptor, name in zip(held, old):
    os.close(descriptor)
    (top / name).unlink()  # the kernel evicts the inode
new = {f"new{number}": create(f"new{number}") for number in range(30)}
count_valid(old)
subprocess.run(sys.argv[2], shell=True, check=True)
for name in reversed(new):
    (top / name).stat()
count_valid(old | new)
