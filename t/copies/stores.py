# SPDX-License-Identifier: MPL-2.0
"""Creates and inspects single entries on the local disk and in a cluster. Nothing here uses the engine that copies trees."""
import contextlib
import ctypes
import dataclasses
import errno
import functools
import os
import stat
import struct
from typing import Any, Optional, Union

import dfs
from dfs import library
from interfaces import ACL_OWN_GROUP, NO_ID, Caller, Denied, Inode, R, W, X

ACL, DEFAULT_ACL = "system.posix_acl_access", "system.posix_acl_default"
# anna copies. carl is in her group, and ben and dora are not. All may write in both clusters.
IDS = {"admin": (0, 0), "anna": (1001, 2000), "ben": (1002, 2002), "carl": (1003, 2000), "dora": (1004, 2004)}
CALLERS = {user: Caller("", uid, [gid]) for user, (uid, gid) in IDS.items()}
LIBDFS = ctypes.CDLL(os.environ["DFS_LIBRARY"])
LIBDFS.dfs_open.restype = ctypes.c_void_p
U32, U64 = ctypes.c_uint32, ctypes.c_uint64


class At(ctypes.Structure):
    _fields_ = [("inode", U64), ("path", ctypes.c_char_p)]


class Attr(ctypes.Structure):
    """This is dfs_attr_t."""
    _fields_ = [("inode", U64), ("size", U64), ("version", U64), ("mode", U32), ("nlink", U32), ("uid", U32), ("gid", U32),
                ("rdev", U64), ("mtime_ns", U64), ("unused", U64 * 3), ("policy", U32), ("replicas", U32), ("totals", U64 * 4),
                ("hole_bytes", U64), ("implicit", U64), ("key_id", U64), ("written_ns", U64)]


def at(path: str) -> At:
    return At(0, path.encode())


class Disk:
    def top(self, name: str) -> str:
        return os.path.abspath("disk/" + name)

    def make(self, user: str, path: str, mode: int, data: bytes = b"") -> None:
        if stat.S_ISDIR(mode):
            os.mkdir(path, mode)
        elif stat.S_ISLNK(mode):
            os.symlink(data, path)
        elif stat.S_ISREG(mode):
            CALLERS["admin"].put(path, data)
        else:
            os.mknod(path, mode, os.makedev(1, 3))
        os.lchown(path, *IDS[user])

    def link(self, old: str, new: str) -> None:
        os.link(old, new)

    def change(self, path: str, field: str, value: int) -> None:
        if field == "mtime_ns":
            os.utime(path, ns=(value, value))
        elif field == "mode":
            os.chmod(path, value)
        elif field == "size":
            os.truncate(path, value)
        else:
            os.chown(path, *((value, -1) if field == "uid" else (-1, value)))

    def stat(self, path: str) -> Attr:
        st = os.lstat(path)
        return Attr(inode=st.st_ino, size=st.st_size, mode=st.st_mode, nlink=st.st_nlink, uid=st.st_uid, gid=st.st_gid,
                    rdev=st.st_rdev, mtime_ns=st.st_mtime_ns, hole_bytes=max(0, st.st_size - 512 * st.st_blocks))

    def set_xattr(self, path: str, name: str, value: bytes) -> None:
        os.setxattr(path, name, value)

    def xattr(self, path: str, name: str) -> Optional[bytes]:
        return os.getxattr(path, name) if name in os.listxattr(path) else None

    def target(self, path: str) -> Optional[str]:
        return os.readlink(path) if os.path.islink(path) else None

    def paths(self, top: str) -> list[str]:
        return [f"{parent}/{name}" for parent, directories, files in os.walk(top) for name in directories + files]

    def read(self, path: str) -> bytes:
        return CALLERS["admin"].read(path)

    def admits(self, user: str, path: str) -> bool:
        with contextlib.suppress(Denied):
            CALLERS[user].read(path)
            return True
        return False

    def encryption(self, path: str) -> Optional[str]:
        return None


class Cluster:
    def __init__(self, name: str) -> None:
        self.name, self.config = name, os.path.abspath(name + "/cluster.cfg")
        self.admin = self.client("admin")

    @functools.cache
    def client(self, user: str) -> dfs.Client:
        return dfs.Client(self.config, user)

    @functools.cache
    def handle(self, user: str) -> ctypes.c_void_p:
        handle = LIBDFS.dfs_open(ctypes.byref(library.Options(config=self.config.encode(), user=user.encode())), None)
        assert handle
        return ctypes.c_void_p(handle)

    def call(self, function: str, *arguments: Any, user: str = "admin") -> int:
        """Calls a function of libdfs that the Python module lacks."""
        error = library.Error()
        encoded = [value.encode() if isinstance(value, str) else value for value in arguments]
        result: int = getattr(LIBDFS, function)(self.handle(user), *encoded, ctypes.byref(error))
        if result < 0:
            raise library.failure(error, function)
        return result

    def top(self, name: str) -> str:
        return "/" + name

    def make(self, user: str, path: str, mode: int, data: bytes = b"") -> None:
        if stat.S_ISREG(mode):
            with self.client(user).open(path, "wb") as file:
                file.write(data)
        else:
            uid, gid, rdev = (*IDS[user], os.makedev(1, 3)) if stat.S_ISCHR(mode) else (NO_ID, NO_ID, 0)
            self.call("dfs_at_make", at(path), ctypes.byref(Attr(mode=mode, uid=uid, gid=gid, rdev=rdev)), data or None, None,
                      user="admin" if rdev else user)

    def link(self, old: str, new: str) -> None:
        self.call("dfs_at_link", at(old), at(new), None)

    def change(self, path: str, field: str, value: int) -> None:
        bit = {"mode": 1, "uid": 2, "gid": 4, "mtime_ns": 8, "size": 32}[field]
        self.call("dfs_at_setattr", at(path), ctypes.byref(Attr(**{field: value})), bit, None)

    def stat(self, path: str) -> Attr:
        self.call("dfs_at_stat", at(path), False, ctypes.byref(attr := Attr()))
        return attr

    def set_xattr(self, path: str, name: str, value: bytes) -> None:
        self.call("dfs_xattr_set", at(path), name, value, U64(len(value)), 0)

    def xattr(self, path: str, name: str) -> Optional[bytes]:
        value = ctypes.create_string_buffer(1000)
        size = self.call("dfs_xattr_list", at(path), value, U64(len(value)))
        if name.encode() not in value.raw[:size].split(b"\0"):
            return None
        size = self.call("dfs_xattr_get", at(path), name, value, U64(len(value)))
        return value.raw[:size]

    def target(self, path: str) -> Optional[str]:
        return self.admin.stat(path, follow_symlinks=False).target

    def paths(self, top: str) -> list[str]:
        return [entry.path for entry in self.admin.scandir(top, recursive=True)]

    def read(self, path: str, user: str = "admin") -> bytes:
        with self.client(user).open(path, "rb") as file:
            return bytes(file.read())

    def admits(self, user: str, path: str) -> bool:
        """A user who lacks only the key of a vault counts as a reader, because encryption is checked separately."""
        try:
            self.read(path, user)
        except PermissionError:
            return False
        except OSError as error:
            if error.errno != errno.ENOKEY:
                raise
        return True

    def encryption(self, path: str) -> Optional[str]:
        return self.admin.encryption(path)


Store = Union[Disk, Cluster]


class Modes(Inode):
    """Decides as the kernel of a mount would."""

    def __init__(self, attr: Attr, acl: Optional[bytes]) -> None:
        self.stat = os.stat_result((attr.mode, 0, 0, 0, attr.uid, attr.gid, 0, 0, 0, 0))
        self.acl = list(struct.iter_unpack("<HHI", acl[4:])) if acl and attr.mode & 0o070 else [(ACL_OWN_GROUP, R | W | X, NO_ID)]


@dataclasses.dataclass
class Entry:
    path: str
    attr: Attr
    acl: Optional[bytes]
    by_mode: set[str]  # the users whom the modes and ACLs along the path admit
    content: bytes
    encryption: Optional[str]


def scan(store: Store, top: str) -> dict[str, Entry]:
    """Returns the entries below TOP by their relative paths."""
    entries: dict[str, Entry] = {}
    for path in sorted(store.paths(top)):
        attr, name = store.stat(path), os.path.relpath(path, top)
        is_file = stat.S_ISREG(attr.mode)
        acl = store.xattr(path, ACL) if is_file or stat.S_ISDIR(attr.mode) else None
        above = entries[os.path.dirname(name)].by_mode if "/" in name else set(IDS)
        by_mode = {user for user in above if Modes(attr, acl).allows(CALLERS[user], R if is_file else X)}
        entries[name] = Entry(path, attr, acl, by_mode, store.read(path) if is_file else b"",
                              store.encryption(path) if attr.key_id and is_file else None)
    return entries
