# SPDX-License-Identifier: MPL-2.0
"""Connections to a cluster. This module calls libdfs and raises its errors as exceptions."""

import ctypes
import errno
import os
import sys
import threading
import warnings
import weakref
from ctypes import byref
from datetime import datetime
from typing import Any, Optional, Union

from dfs import library

PointInTime = Union[str, int, datetime]


class Connection:
    """A libdfs handle that all threads of one process share.

    The handle is closed when no client or open file refers to it any more.
    """

    def __init__(self, options: library.Options, at: Optional[PointInTime] = None) -> None:
        self._library = library.load()
        self._options = options
        self.process = os.getpid()
        error = library.Error()
        self._handle = ctypes.c_void_p(self._library.dfs_open(byref(options), byref(error)))
        if not self._handle:
            raise library.failure(error)
        # At the end of the program a daemon thread may be in a call: nothing is closed then.
        weakref.finalize(self, self._library.dfs_close, byref(self._handle)).atexit = False
        self.version: Optional[int] = None  # the state that is read, or None for the present
        if at is not None:
            moment = library.Moment()
            when = f"@{int(at.timestamp())}" if isinstance(at, datetime) else str(at)
            self.call("dfs_moment", when.encode(), byref(moment))
            self._library.dfs_read_at(self._handle, moment.version)
            self.version = moment.version

    def __reduce__(self) -> tuple[Any, ...]:
        """The copy connects with the key files of its own machine."""
        options = self._options
        return _connect, (options.config, options.user, options.timeout_ms, self.version)

    def check_writable(self, path: object) -> None:
        """Raise OSError if this connection reads an earlier state."""
        if self.version is not None:
            raise OSError(errno.EROFS, "history is read-only: omit 'at' to make changes", path)

    def call(self, name: str, *arguments: Any, path: object = None, file: Any = None) -> int:
        """Call a libdfs function, with `file` or the handle as its first argument.

        Raise OSError if the function fails. `path` becomes the filename of the exception.
        """
        if self.process != os.getpid():
            text = b"the file was opened before a fork: open it again in this process"
            raise library.failure(library.Error(-34, text), path)
        if name in library.CHANGES:
            self.check_writable(path)
        if not hasattr(self._library, name):
            raise OSError(errno.ENOSYS, f"libdfs has no function {name}: install libdfs0 0.5 or later")
        error = library.Error()
        first = self._handle if file is None else file
        result = getattr(self._library, name)(first, *arguments, byref(error))
        if hasattr(self._library, "dfs_warning"):
            pending: list[bytes] = list(iter(self._library.dfs_warning, None))
            for warning in pending:
                warnings.warn(warning.decode(), stacklevel=4)
        if result is None or result < 0:
            raise library.failure(error, path)
        return int(result)

    def transfer(self, name: str, *arguments: Any, path: object) -> None:
        """Make a long-running call. A signal handler that raises, as for Ctrl-C, cancels it."""
        if sys.is_finalizing():  # a new thread would never run
            self.call(name, *arguments, path=path)
            return
        failures: list[BaseException] = []
        ended = threading.Event()  # Thread.is_alive() is wrong once a signal has ended a join()

        def work() -> None:
            try:
                self.call(name, *arguments, path=path)
            except BaseException as e:
                failures.append(e)
            finally:
                ended.set()

        thread = threading.Thread(target=work)
        try:
            try:
                thread.start()  # also waits, so a signal can end it
            except RuntimeError:  # the program is ending
                work()
            ended.wait()
        except BaseException:
            while thread.ident and not ended.is_set():
                self._library.dfs_interrupt(self._handle, thread.ident)
                ended.wait(0.1)
            raise
        finally:
            if thread.ident:
                thread.join()
        if failures:
            raise failures[0]

    def close_file(self, file: int) -> None:
        """Close a file that dfs_file_open returned."""
        if self.process == os.getpid():
            self._library.dfs_file_close(byref(ctypes.c_void_p(file)))


def _connect(config: Optional[bytes], user: Optional[bytes], timeout_ms: int, version: Optional[int]) -> Connection:
    return Connection(library.Options(config=config, user=user, timeout_ms=timeout_ms), version)


class Connections:
    """Holds the connection of a client, and opens a new one in a child process after a fork."""

    def __init__(
        self, config: Optional[str], user: Optional[str], timeout: float, at: Optional[PointInTime] = None
    ) -> None:
        self._options = library.Options(
            config=os.fsencode(config) if config else None,
            user=user.encode() if user else None,
            timeout_ms=round(timeout * 1000),
        )
        self._mine = Connection(self._options, at)  # reports configuration errors immediately

    def at(self, at: Optional[PointInTime]) -> Connection:
        """Open another connection, which reads an earlier state. For None, return the usual one."""
        return self.get() if at is None else Connection(self._options, at)

    def get(self) -> Connection:
        """Return the connection of the current process."""
        if self._mine.process != os.getpid():
            self._mine = Connection(self._options, self._mine.version)
        return self._mine
