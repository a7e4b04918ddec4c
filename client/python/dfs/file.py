# SPDX-License-Identifier: MPL-2.0
"""File objects: the standard classes of the io module, on top of a raw dfs file.

Reads fetch byte ranges from the cluster. Writes go to a local temporary file, which is stored
atomically when the file is closed. Nothing is stored if a `with` block ends with an exception
or if the file is never closed. As an exception, an unclosed file that was opened through fsspec
is stored when it is garbage-collected, because users of fsspec expect that.
"""

import ctypes
import errno
import fcntl
import io
import os
import tempfile
import warnings
from ctypes import byref
from typing import IO, Any, Optional

from dfs import library
from dfs.connection import Connection, Connections

BUFFER = 4 * 2**20  # the default size of a chunk
_READ_MIN = 16 * 2**10  # the buffer of a reader, and so the least that it fetches
_GROWTH = 8  # a sequential reader fetches this many times as much as it has read so far


def _umask() -> int:
    """As the kernel tells it: os.umask would change it, also for other threads."""
    try:
        with open("/proc/self/status", "rb") as status:
            for line in status:
                if line.startswith(b"Umask:"):
                    return int(line.split()[1], 8)
    except OSError:
        pass
    return 0o022


class Reader(io.RawIOBase):
    """Reads one version of a file, even if other clients replace or remove the file.

    The first read after a seek fetches only its range. Further reads fetch ahead, up to BUFFER bytes.
    """

    def __init__(self, connection: Connection, path: str, name: bytes, version_id: Optional[bytes] = None) -> None:
        self.name = path
        self._file: Optional[int] = None
        self._connection = connection
        self._address = name, version_id
        self._position = 0
        self._sought = 0  # the position at which the sequential reads began
        self._memory = bytearray()  # reused for each read-ahead
        self._ahead = memoryview(self._memory)  # the fetched bytes from the position on
        if version_id is None:
            self._file = connection.call("dfs_file_open", name, path=path)
        else:
            self._file = connection.call("dfs_version_open", name, version_id, path=path)
        self._size = int(library.load().dfs_file_size(self._file))

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def tell(self) -> int:
        return self._position

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        start = {os.SEEK_SET: 0, os.SEEK_CUR: self._position, os.SEEK_END: self._size}[whence]
        if start + offset < 0:
            raise ValueError(f"negative seek position {start + offset}")
        distance = start + offset - self._position
        if distance:
            self._ahead = self._ahead[distance:] if distance > 0 else self._ahead[:0]
            self._position = self._sought = start + offset
        return self._position

    def _fetch(self, view: memoryview) -> int:
        target = (ctypes.c_char * len(view)).from_buffer(view)
        return self._connection.call("dfs_file_read", target, len(view), self._position, path=self.name, file=self._file)

    def _fetch_size(self, wanted: int) -> int:
        """Return how many bytes to fetch. A read-ahead ends where a chunk usually ends."""
        size = _GROWTH * (self._position - self._sought)
        if not size and wanted > _READ_MIN:  # BufferedReader asks separately for the end of a long range
            size = wanted + _READ_MIN
        return min(size, BUFFER - self._position % BUFFER, self._size - self._position)

    def readinto(self, buffer: Any) -> int:
        if self._file is None:
            raise ValueError("I/O operation on closed file")
        view = memoryview(buffer).cast("B")
        if not view:
            return 0
        if not self._ahead and (size := self._fetch_size(len(view))) > len(view):
            if len(self._memory) < size:
                self._memory = bytearray(size)
            memory = memoryview(self._memory)
            self._ahead = memory[:self._fetch(memory[:size])]
        if self._ahead:
            got = min(len(view), len(self._ahead))
            view[:got], self._ahead = self._ahead[:got], self._ahead[got:]
        else:
            got = self._fetch(view)
        self._position += got
        return got

    def readall(self) -> bytes:
        whole = bytearray(max(0, self._size - self._position))
        done = 0
        while done < len(whole):
            got = self.readinto(memoryview(whole)[done:])
            if got == 0:
                break
            done += got
        return bytes(memoryview(whole)[:done])

    def close(self) -> None:
        if self._file is not None:
            self._connection.close_file(self._file)
            self._file = None
            self._memory = bytearray()
            self._ahead = memoryview(self._memory)
        super().close()

    def identity(self) -> tuple[int, ...]:
        """Return numbers that differ for other content. An object version can move to another inode."""
        attr = library.Attr()
        self._connection.call("dfs_file_stat", byref(attr), path=self.name, file=self._file)
        return attr.inode if self._address[1] is None else 0, attr.version, attr.size, attr.mtime_ns

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        if self._file is None:
            raise ValueError("cannot pickle a closed file")
        return _reopen, (self._connection, self.name, self._address, self.identity(), self._position)


def _reopen(
    connection: Connection, path: str, address: tuple[bytes, Optional[bytes]], identity: tuple[int, ...], position: int
) -> Reader:
    reader = Reader(connection, path, *address)
    if reader.identity() != identity:
        reader.close()
        raise OSError(errno.ESTALE, "the file has changed since the pickled reader opened it", path)
    reader.seek(position)
    return reader


def reopen_at(position: int, wrap: Any, *arguments: Any) -> Any:
    """Unpickle a file that wraps another one."""
    file = wrap(*arguments)
    file.seek(position)
    return file


class BufferedReader(io.BufferedReader):
    """A binary reader that can be pickled."""

    def __init__(self, raw: Reader) -> None:
        super().__init__(raw, _READ_MIN)

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        return reopen_at, (self.tell(), BufferedReader, self.raw), vars(self)


class Writer(io.FileIO):
    """A temporary file that `close` stores, unless it was discarded or a write failed."""

    def __init__(self, connections: Connections, path: str, name: bytes, flags: int) -> None:
        with tempfile.TemporaryFile(buffering=0) as temporary:
            super().__init__(os.dup(temporary.fileno()), "r+b")
        self.path = path
        self._connections = connections
        self.process = os.getpid()
        self.store_when_dropped = False
        masked = 0o666 & _umask()
        mode = 0o666 & ~masked | masked << library.MODE_MASKED_SHIFT | library.MODE_IF_NEW
        self._item = library.PutItem(dest=name, mode=mode, mtime_ns=library.UNCHANGED_64, fd=self.fileno())
        self._options = library.PutOptions(flags=flags)
        self._given_up = True
        self._base = 0  # what is there before the first byte of the temporary file
        self._before: Optional[int] = None  # a position there

    def replace(self, mode: int) -> None:
        """Send the mode of the existing file again, which brokers below format level 3 need."""
        self._item.mode = mode | library.MODE_IF_NEW

    def append_to(self, size: int) -> None:
        """Count positions from the start of the existing file, which has `size` bytes."""
        self._base = size

    def change(self, version: int) -> None:
        """Start from the existing content. `close` fails if another client changes the file."""
        self._item.if_version = version
        item = library.GetItem(
            source=self._item.dest, fd=self.fileno(), length=library.UNCHANGED_64
        )
        options = library.GetOptions()
        self._connections.get().transfer("dfs_get", byref(item), 1, byref(options), path=self.path)

    def only_append(self) -> None:
        """Send every write to the end of the file, regardless of the current position."""
        flags = fcntl.fcntl(self.fileno(), fcntl.F_GETFL)
        fcntl.fcntl(self.fileno(), fcntl.F_SETFL, flags | os.O_APPEND)

    def tell(self) -> int:
        return super().tell() + self._base if self._before is None else self._before

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        if whence == os.SEEK_END:
            offset += os.fstat(self.fileno()).st_size + self._base
        elif whence == os.SEEK_CUR:
            offset += self.tell()
        self._before = offset if 0 <= offset < self._base else None
        super().seek(offset - self._base if self._before is None else 0)
        return offset

    def write(self, data: Any) -> int:
        self._before = None  # whoever appends does so at the end
        try:
            return super().write(data)
        except BaseException:
            self._given_up = True  # it would have a hole
            raise

    def truncate(self, size: Optional[int] = None) -> int:
        size = self.tell() if size is None else size
        if 0 <= size < self._base:
            raise io.UnsupportedOperation("mode 'a' cannot remove stored data: use mode 'r+' or 'w'")
        return super().truncate(size - self._base) + self._base

    def give_up(self) -> bool:
        """Discard the written data. Return False if it was already discarded."""
        before, self._given_up = self._given_up, True
        return not before

    def accept(self) -> None:
        """Let `close` store the file. Until then, it must not, because a failed `open` also closes it."""
        self._given_up = False

    def close(self) -> None:
        if self.closed:
            return
        try:
            if not self._given_up:
                self._given_up = True
                os.lseek(self.fileno(), 0, os.SEEK_SET)
                self._connections.get().transfer(
                    "dfs_put", byref(self._item), 1, byref(self._options), path=self.path
                )
        finally:
            super().close()


def _writer(file: Any) -> Optional[Writer]:
    """Where the bytes of an open file go; None when it is closed or was never made."""
    try:
        binary = getattr(file, "buffer", file)
        raw = (binary.inner if isinstance(binary, Compressed) else binary).raw
        return raw if isinstance(raw, Writer) and not file.closed else None
    except (AttributeError, ValueError):
        return None


def _leave(file: Any, kind: Optional[type[BaseException]]) -> None:
    writer = _writer(file)
    if kind is not None and writer is not None:
        writer.give_up()


def _forget(file: Any) -> None:
    writer = _writer(file)
    if writer is not None and writer.process != os.getpid():  # the parent still writes to it
        writer.give_up()
        writer.close()
    elif writer is not None and writer.store_when_dropped:
        file.close()
    elif writer is not None and writer.give_up():
        warnings.warn(f"{writer.path} was not closed, so the data written to it was discarded", RuntimeWarning)


class _Buffered(io.BufferedWriter):
    def __exit__(self, kind: Any, value: Any, trace: Any) -> None:
        _leave(self, kind)
        super().__exit__(kind, value, trace)

    def __del__(self) -> None:
        _forget(self)


class _Random(io.BufferedRandom):
    def __exit__(self, kind: Any, value: Any, trace: Any) -> None:
        _leave(self, kind)
        super().__exit__(kind, value, trace)

    def __del__(self) -> None:
        _forget(self)


class _Text(io.TextIOWrapper):
    def __init__(self, binary: Any, encoding: str, errors: Optional[str], newline: Optional[str]) -> None:
        super().__init__(binary, encoding, errors, newline)
        self._arguments = encoding, errors, newline

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        return reopen_at, (self.tell(), _Text, self.buffer, *self._arguments)

    def __exit__(self, kind: Any, value: Any, trace: Any) -> None:
        _leave(self, kind)
        super().__exit__(kind, value, trace)

    def __del__(self) -> None:
        _forget(self)


class Compressed(io.BufferedIOBase):
    """Wraps a codec such as gzip.GzipFile, and also closes the underlying file."""

    def __init__(self, codec: Any, inner: Any) -> None:
        self._codec = codec
        self.inner = inner

    def __getattr__(self, name: str) -> Any:
        return getattr(self._codec, name)

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        raise TypeError("cannot pickle a file that was opened with compression")

    def readable(self) -> bool:
        return bool(self._codec.readable())

    def writable(self) -> bool:
        return bool(self._codec.writable())

    def seekable(self) -> bool:
        return bool(self._codec.seekable())

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        return int(self._codec.seek(offset, whence))

    def tell(self) -> int:
        return int(self._codec.tell())

    def read(self, size: Optional[int] = -1) -> bytes:
        return bytes(self._codec.read(-1 if size is None else size))

    def read1(self, size: int = -1) -> bytes:
        return self.read(size if size >= 0 else io.DEFAULT_BUFFER_SIZE)

    def readline(self, size: Optional[int] = -1) -> bytes:
        if isinstance(self._codec, io.BufferedIOBase):
            return self._codec.readline(-1 if size is None else size)
        return super().readline(size)

    def write(self, data: Any) -> int:
        self._codec.write(data)
        return memoryview(data).nbytes

    def close(self) -> None:
        if self.closed:
            return
        try:
            with self.inner:  # if the codec fails, nothing is stored
                self._codec.close()
        finally:
            super().close()

    def __exit__(self, kind: Any, value: Any, trace: Any) -> None:
        _leave(self, kind)
        super().__exit__(kind, value, trace)

    def __del__(self) -> None:
        _forget(self)


def text_of(
    binary: Any, encoding: Optional[str], errors: Optional[str], newline: Optional[str]
) -> IO[str]:
    """Wrap a binary file in a text file. If that fails, discard the binary file."""
    try:
        return _Text(binary, encoding=encoding or "utf-8", errors=errors, newline=newline)
    except BaseException as error:
        binary.__exit__(type(error), error, None)
        raise


def buffered(writer: Writer, update: bool) -> IO[bytes]:
    """Return a buffered file for `writer`. With `update`, the file is also readable."""
    file: IO[bytes] = _Random(writer, BUFFER) if update else _Buffered(writer, BUFFER)
    writer.accept()
    return file
