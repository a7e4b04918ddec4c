# SPDX-License-Identifier: MPL-2.0
"""Uses a mount as an NFS server does. usage: handles.py FUNCTION ARGUMENT…"""
import ctypes
import errno
import itertools
import os
import struct
import sys
from pathlib import Path

AT_FDCWD = -100
libc = ctypes.CDLL(None, use_errno=True)


def save(*paths: str) -> None:
    """Prints the handle of each path."""
    for path in paths:
        handle = ctypes.create_string_buffer(struct.pack("I", 24), 32)
        assert libc.name_to_handle_at(AT_FDCWD, os.fsencode(path), handle, ctypes.byref(ctypes.c_int()), 0) == 0
        print(handle.raw.hex())


def show(mount: str) -> None:
    """Prints the content of a file, the path of a directory or an error for each handle on standard input."""
    top = os.open(mount, os.O_RDONLY)
    for line in sys.stdin:
        fd = libc.open_by_handle_at(top, bytes.fromhex(line), os.O_RDONLY)
        if fd < 0:
            print(errno.errorcode[ctypes.get_errno()])
        elif os.path.isdir(fd):
            print(os.path.relpath(os.readlink(f"/proc/self/fd/{fd}")))
        else:
            print(os.read(fd, 100).decode().strip())


def append(mount: str, text: str) -> None:
    fd = libc.open_by_handle_at(os.open(mount, os.O_RDONLY), bytes.fromhex(input()), os.O_WRONLY | os.O_APPEND)
    os.write(fd, text.encode())
    os.close(fd)


def read_page(directory: str, offset: int) -> tuple[list[str], int]:
    """Returns a few names after OFFSET, and the next offset."""
    fd, buffer, names, at = os.open(directory, os.O_RDONLY), ctypes.create_string_buffer(200), [], 0
    os.lseek(fd, offset, os.SEEK_SET)
    size = libc.getdents64(fd, buffer, len(buffer))
    assert size >= 0
    while at < size:
        _, offset, length = struct.unpack_from("QqH", buffer.raw, at)
        names.append(buffer.raw[at + 19:].split(b"\0")[0].decode())
        at += length
    os.close(fd)
    return names, offset


def drain(*directories: str) -> None:
    """Prints the names of a directory, with a new descriptor on the next mount for each page. Removes the names that end in x."""
    offset = 0
    for directory in itertools.cycle(directories):
        names, offset = read_page(directory, offset)
        if not names:
            return
        for name in names:
            print(name)
            if name.endswith("x"):
                Path(directory, name).unlink()


def first_offset(directory: str) -> None:
    print(read_page(directory, 0)[1])


globals()[sys.argv[1]](*sys.argv[2:])
