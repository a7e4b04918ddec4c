# SPDX-License-Identifier: MPL-2.0
"""Fails requests to the brokers (inject.c), and local system calls and helper programs (local_calls.c)."""
import ctypes
import errno
import mmap
import os

DFS_EPERM, DFS_EQUOTA, DFS_ETIMEOUT = -10, -11, -15
PATHS = "placed", "carried", "tentative", "lock_queries"
LOCAL_CLIENT = 'LD_PRELOAD="$LD_PRELOAD $builddir/t/sweep/local_calls.so" dfs-client '


class Plan(ctypes.Structure):
    _fields_ = [("count", ctypes.c_uint32), ("first", ctypes.c_uint32), ("last", ctypes.c_uint32),
                ("code", ctypes.c_int32), ("executed", ctypes.c_uint32), ("kind", ctypes.c_char * 32),
                ("originals", ctypes.c_uint32), ("listings", ctypes.c_uint32), *((path, ctypes.c_uint32) for path in PATHS)]


class BrokerFaults:
    """An injector. The engine needs the attribute `failures` and these methods. Only a task with `paths` needs that method."""

    # The error that the caller sees, and whether the broker executes the request.
    failures = {
        "timeout": (DFS_ETIMEOUT, False),
        "lost-reply": (DFS_ETIMEOUT, True),
        "denial": (DFS_EPERM, False),
        "no-space": (DFS_EQUOTA, False),
    }
    offset = 0  # of the plan in its file

    def __init__(self) -> None:
        with open(os.environ["DFS_SWEEP_PLAN"], "r+b") as file:
            self.plan = Plan.from_buffer(mmap.mmap(file.fileno(), 0), self.offset)

    def start(self, failure: str = "", first: int = 0, last: int = 0) -> None:
        """Restarts the count, and fails the requests `first` to `last`, which are counted from 1."""
        self.plan.code, self.plan.executed = self.failures.get(failure, (0, False))
        self.plan.count, self.plan.kind, self.plan.first, self.plan.last = 0, b"", first, last
        for path in PATHS:
            setattr(self.plan, path, 0)

    def paths(self) -> set[str]:
        """Returns the paths that requests have taken since the start."""
        return {path for path in PATHS if getattr(self.plan, path)}

    def stop(self) -> None:
        """Lets all further requests pass."""
        self.plan.last = 0

    def count(self) -> int:
        """Returns the number of requests since the start."""
        return int(self.plan.count)

    def failed_request(self) -> str:
        """Describes the first request that has failed since the start, or returns an empty string."""
        return str(self.plan.kind.decode())


class FileFaults(BrokerFaults):
    """Fails the system calls on local files of a command that begins with LOCAL_CLIENT."""

    failures = {"io-error": (errno.EIO, False), "denial": (errno.EACCES, False), "no-space": (errno.ENOSPC, False)}
    offset = 1024


class HelperFaults(BrokerFaults):
    """Fails the helper programs of a command that begins with LOCAL_CLIENT."""

    # The exit status or 0 for SIGKILL, and whether the helper does its work first.
    failures = {"error": (1, False), "late-error": (1, True), "killed": (0, False), "killed-late": (0, True)}
    offset = 2048
