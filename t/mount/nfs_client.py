# SPDX-License-Identifier: MPL-2.0
"""An NFS client for the tests, on top of libnfs 4 or 5. It connects to the export /office on this host."""
import contextlib
import ctypes
import os
from collections.abc import Iterator
from ctypes import byref, c_char_p, c_uint64, c_void_p

try:
    lib = ctypes.CDLL("libnfs.so.14")
except OSError:
    lib = ctypes.CDLL("libnfs.so.13")
lib.nfs_init_context.restype = c_void_p
lib.nfs_get_error.restype = c_char_p
lib.nfs_readdir.restype = ctypes.POINTER(c_char_p * 2)  # the second member is the name
BLOCK = 3000  # libnfs 4 cannot encode larger writes for NFSv4


class Client:
    def __init__(self, uid: int, gid: int) -> None:
        self.context = c_void_p(lib.nfs_init_context())
        self.version = int(os.environ["NFS_VERSION"])
        lib.nfs_set_version(self.context, self.version)
        lib.nfs4_set_client_name(self.context, os.urandom(8).hex().encode())
        lib.nfs_set_uid(self.context, uid)
        lib.nfs_set_gid(self.context, gid)
        lib.nfs_set_dircache(self.context, 0)
        lib.nfs_set_timeout(self.context, 300000)
        lib.nfs_umask(self.context, 0)
        self.call("mount", "127.0.0.1", "/office")

    def call(self, function: str, *arguments: object) -> int:
        result: int = getattr(lib, "nfs_" + function)(self.context, *(a.encode() if isinstance(a, str) else a for a in arguments))
        if result < 0:
            raise OSError(-result, f"{function}: {lib.nfs_get_error(self.context)!r}")
        return result

    def open(self, path: str, flags: int, mode: int = 0o660) -> c_void_p:
        file = c_void_p()
        if flags & os.O_CREAT:
            self.call("create", path, flags, mode, byref(file))
        else:
            self.call("open", path, flags, byref(file))
        return file

    @contextlib.contextmanager
    def opened(self, path: str, flags: int, mode: int = 0o660) -> Iterator[c_void_p]:
        file = self.open(path, flags, mode)
        try:
            yield file
        finally:
            self.call("close", file)

    def read_file(self, file: c_void_p) -> bytes:
        data, buffer = b"", ctypes.create_string_buffer(BLOCK)
        while size := self.call("pread", file, c_uint64(len(data)), c_uint64(BLOCK), buffer):
            data += buffer.raw[:size]
        return data

    def write_file(self, file: c_void_p, data: bytes) -> None:
        offset = 0
        while block := data[offset:offset + BLOCK]:
            offset += self.call("pwrite", file, c_uint64(offset), c_uint64(len(block)), block)
        self.call("fsync", file)

    def read(self, path: str) -> bytes:
        with self.opened(path, os.O_RDONLY) as file:
            return self.read_file(file)

    def create(self, path: str, data: bytes, mode: int = 0o660) -> None:
        with self.opened(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode) as file:
            self.write_file(file, data)

    def identify(self, file: c_void_p) -> tuple[int, int]:
        """Returns the inode number and the size."""
        fields = (c_uint64 * 32)()
        self.call("fstat64", file, fields)
        return fields[1], fields[7]

    def names(self, path: str) -> list[str]:
        directory, names = c_void_p(), []
        self.call("opendir", path, byref(directory))
        while entry := lib.nfs_readdir(self.context, directory):
            names.append(entry.contents[1].decode())
        lib.nfs_closedir(self.context, directory)
        return sorted(name for name in names if name not in (".", ".."))
