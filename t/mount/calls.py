# SPDX-License-Identifier: MPL-2.0
"""The open flags and the system calls with which a program can write and read."""
import ctypes
import functools
import mmap
import os
import platform
import struct

libc = ctypes.CDLL(None, use_errno=True)
# io_setup, io_submit and io_getevents. The second set is that of arm64 and other recent architectures.
AIO_SETUP, AIO_SUBMIT, AIO_EVENTS = (206, 209, 208) if platform.machine() == "x86_64" else (0, 2, 4)
FLAGS = {"none": 0, "direct": os.O_DIRECT, "dsync": os.O_DSYNC, "sync": os.O_SYNC, "direct+dsync": os.O_DIRECT | os.O_DSYNC}


def system_call(*arguments):
    result = libc.syscall(*(ctypes.c_long(value) if isinstance(value, int) else value for value in arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


@functools.cache
def aio_context():
    context = ctypes.c_ulong()
    system_call(AIO_SETUP, 1, ctypes.byref(context))
    return context


def by_write(fd, data, offset):
    os.lseek(fd, offset, os.SEEK_SET)
    return os.write(fd, data)


def by_writev(fd, data, offset):
    os.lseek(fd, offset, os.SEEK_SET)
    return os.writev(fd, [data[:len(data) // 3], b"", data[len(data) // 3:]])


def by_libaio(fd, data, offset):
    source, event = ctypes.create_string_buffer(data), ctypes.create_string_buffer(32)
    iocb = ctypes.create_string_buffer(struct.pack("QIIHhIQQq16x", 0, 0, 0, 1, 0, fd, ctypes.addressof(source), len(data), offset))
    system_call(AIO_SUBMIT, aio_context(), 1, ctypes.byref(ctypes.pointer(iocb)))
    system_call(AIO_EVENTS, aio_context(), 1, 1, event, None)
    result = struct.unpack("16xq8x", event)[0]
    if result < 0:
        raise OSError(-result, os.strerror(-result))
    return result


def by_mmap(fd, data, offset):
    """The range must be inside the file. The msync commits."""
    with mmap.mmap(fd, offset + len(data)) as mapping:
        mapping[offset:] = data
        mapping.flush()
    return len(data)


CALLS = {"write": by_write, "pwrite": os.pwrite, "writev": by_writev, "libaio": by_libaio, "mmap": by_mmap}


def by_sendfile(fd, length, offset):
    """Unlike a read, it does not make the kernel refresh the size of the file."""
    with open(os.memfd_create("copy"), "w+b", buffering=0) as copy:
        while os.sendfile(copy.fileno(), fd, offset + copy.tell(), length - copy.tell()):
            pass
        return os.pread(copy.fileno(), length, 0)


READS = {"pread": os.pread, "sendfile": by_sendfile}


def commits(flags, call):
    """O_SYNC contains the bit of O_DSYNC."""
    return bool(flags & os.O_DSYNC) or call == "mmap"
