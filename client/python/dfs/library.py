# SPDX-License-Identifier: MPL-2.0
"""ctypes bindings for the structs, functions and error codes of libdfs.

The struct layouts are those of the first release. Every later libdfs is compatible with them.
"""

import ctypes
import errno
import functools
import os
from ctypes import POINTER, c_bool, c_char, c_char_p, c_int, c_size_t
from ctypes import c_ssize_t, c_uint8, c_uint32, c_uint64, c_void_p
from typing import Any, Optional

UNCHANGED_32 = 2**32 - 1
UNCHANGED_64 = 2**64 - 1


class Error(ctypes.Structure):
    _fields_ = [("code", c_int), ("text", c_char * 508)]


class Options(ctypes.Structure):
    _fields_ = [
        ("config", c_char_p),
        ("user", c_char_p),
        ("timeout_ms", c_uint32),
        ("log", c_void_p),
        ("log_arg", c_void_p),
        ("stale", c_bool),
        ("trace", c_void_p),
        ("trace_arg", c_void_p),
    ]


class Stat(ctypes.Structure):
    _fields_ = [
        ("type", c_int),
        ("mode", c_uint32),
        ("uid", c_uint32),
        ("gid", c_uint32),
        ("nlink", c_uint32),
        ("inode", c_uint64),
        ("size", c_uint64),
        ("mtime_ns", c_uint64),
        ("ctime_ns", c_uint64),
        ("version", c_uint64),
        ("chunks", c_uint64),
        ("chunk_size", c_uint64),
        ("replicas", c_uint32),
        ("policy", c_uint32),
        ("owner", c_char * 64),
        ("sha256_tree", c_uint8 * 32),
        ("has_tree", c_bool),
        ("target", c_char_p),
        ("lost", c_uint64),
    ]


class ListOptions(ctypes.Structure):
    _fields_ = [
        ("recursive", c_bool),
        ("brief", c_bool),
        ("pattern", c_char_p),
        ("lost", c_bool),
        ("content", c_void_p),
        ("content_bits", c_uint32),
    ]


class PutItem(ctypes.Structure):
    _fields_ = [
        ("source", c_char_p),
        ("fd", c_int),
        ("dest", c_char_p),
        ("mode", c_uint32),
        ("mtime_ns", c_uint64),
        ("if_version", c_uint64),
        ("code", c_int),
        ("error", Error),
        ("version", c_uint64),
        ("size", c_uint64),
        ("copies", c_uint32),
        ("wanted", c_uint32),
    ]


class PutOptions(ctypes.Structure):
    _fields_ = [
        ("flags", c_int),
        ("chunk_size", c_uint64),
        ("policy", c_uint32),
        ("replicas", c_uint32),
        ("progress", c_void_p),
        ("progress_arg", c_void_p),
    ]


class GetItem(ctypes.Structure):
    _fields_ = [
        ("source", c_char_p),
        ("dest", c_char_p),
        ("fd", c_int),
        ("offset", c_uint64),
        ("length", c_uint64),
        ("keep_attributes", c_bool),
        ("code", c_int),
        ("error", Error),
        ("size", c_uint64),
        ("version", c_uint64),
    ]


class GetOptions(ctypes.Structure):
    _fields_ = [("sync", c_bool), ("progress", c_void_p), ("progress_arg", c_void_p)]


class Change(ctypes.Structure):
    _fields_ = [
        ("kind", c_int),
        ("option", c_bool),
        ("path", c_char_p),
        ("other", c_char_p),
        ("mode", c_uint32),
        ("mtime_ns", c_uint64),
        ("error", Error),
        ("if_version", c_uint64),
        ("reserved", c_uint64 * 3),
    ]


class Rights(ctypes.Structure):
    _fields_ = [("right", c_int), ("admin", c_bool), ("is_private", c_bool), ("reserved", c_uint64 * 8)]


class Reason(ctypes.Structure):
    _fields_ = [
        ("next", c_void_p),
        *((name, c_char_p) for name in ("cause", "text", "path", "who")),
        ("actions", c_uint32),
        ("allows", c_bool),
    ]


class Holder(ctypes.Structure):
    _fields_ = [
        *((name, c_char_p) for name in ("name", "kind", "owner", "label")),
        ("reasons", c_void_p),
        ("actions", c_uint32),
    ]


class WhoInfo(ctypes.Structure):
    _fields_ = [("notes", c_char_p * 4), ("partial", c_bool), ("modes_apply", c_bool), ("reserved", c_uint64 * 4)]


class Moment(ctypes.Structure):
    _fields_ = [("version", c_uint64), ("time_ns", c_uint64), ("reserved", c_uint64 * 8)]


RESTORE_DRY_RUN, RESTORE_PERMISSIONS = 2, 4
RESTORE_COUNTS = ("at", "at_ns", "files", "back", "changed", "gone", "failed", "permissions")


class RestoreReport(ctypes.Structure):
    _fields_ = [*((name, c_uint64) for name in RESTORE_COUNTS), ("reserved", c_uint64 * 7)]


class RestoreOptions(ctypes.Structure):
    _fields_ = [
        ("at", c_uint64),
        ("to", c_char_p),
        ("no_replace", ctypes.c_bool),
        ("flags", c_uint64),
        ("report", c_void_p),
        ("note", c_void_p),
        ("arg", c_void_p),
        ("reserved", c_uint64 * 4),
    ]


class At(ctypes.Structure):
    _fields_ = [("inode", c_uint64), ("path", c_char_p)]


class KeyInfo(ctypes.Structure):
    _fields_ = [
        ("kind", c_int),
        ("generation", c_uint32),
        ("id", c_uint64),
        ("root", c_uint64),
        ("available", c_bool),
        ("compress", c_bool),
        ("reserved", c_uint64 * 4),
    ]


class EncryptOptions(ctypes.Structure):
    _fields_ = [
        ("kind", c_int),
        ("mode", c_uint32),
        ("parents", c_bool),
        ("compress", c_bool),
        ("reserved", c_uint64 * 4),
    ]


class Attr(ctypes.Structure):
    _fields_ = [
        *((name, c_uint64) for name in ("inode", "size", "version")),
        ("mode_to_rdev", c_uint64 * 3),
        ("mtime_ns", c_uint64),
        ("unused", c_uint64 * 11),
        ("written_ns", c_uint64),
    ]


class Bucket(ctypes.Structure):
    _fields_ = [("versioning", c_int), ("unused", c_uint32 * 5), ("unused_too", c_uint64 * 13)]


class ObjectLock(ctypes.Structure):
    _fields_ = [("mode", c_int), ("legal_hold", c_bool), ("until_ns", c_uint64), ("reserved", c_uint64 * 2)]


class VersionInfo(ctypes.Structure):
    _fields_ = [
        ("id", c_char * 129),
        *((name, c_bool) for name in ("marker", "latest", "tracked")),
        ("lock", ObjectLock),
        ("expires_ns", c_uint64),
        ("expiry_rule", c_char * 256),
        ("position", c_char * 24),
        ("reserved", c_uint64 * 5),
    ]


class ListedVersion(ctypes.Structure):
    _fields_ = [*((name, c_char_p) for name in ("key", "path", "object")), ("attr", POINTER(Attr)), ("info", VersionInfo)]


class Removal(ctypes.Structure):
    _fields_ = [
        ("path", c_char_p),
        ("id", c_char_p),
        ("if_version", c_uint64),
        ("bypass", c_bool),
        ("error", Error),
        ("info", VersionInfo),
        ("reserved", c_uint64 * 4),
    ]


class TreeEvent(ctypes.Structure):
    _fields_ = [("kind", c_int), ("code", c_int), ("path", c_char_p), ("text", c_char_p), ("size", c_uint64)]


TREE_EVENT = ctypes.CFUNCTYPE(c_int, POINTER(TreeEvent), c_void_p)


class TreeOptions(ctypes.Structure):
    _fields_ = [("flags", c_uint64), ("event", TREE_EVENT), ("arg", c_void_p), ("reserved", c_uint64 * 8)]


TREE_FOUND, TREE_COPIED, TREE_FAILED, TREE_WARNING = range(4)
TREE_NO_REPLACE, TREE_PLAINTEXT, TREE_UPLOAD, TREE_DOWNLOAD, TREE_FOLLOW, TREE_PRIVATE = 1, 2, 4, 8, 16, 32
KEY_NONE, KEY_MANAGED, KEY_END_TO_END = 0, 1, 2
RIGHT_ADD = 2
BUCKET_VERSIONING = 1
CHANGE_UNLINK = 3
MODE_IF_NEW = 0x40000000
MODE_MASKED_SHIFT = 20  # see DFS_MODE_UMASK
DIRECTORY_MODE = 0o755 | 0o022 << MODE_MASKED_SHIFT
PUT_CREATE, PUT_REPLACE, PUT_APPEND, PUT_PARENTS = 1, 2, 4, 8
EACH_ENTRY = ctypes.CFUNCTYPE(c_int, c_char_p, POINTER(Stat), c_void_p)
EACH_HOLDER = ctypes.CFUNCTYPE(c_int, POINTER(Holder), c_void_p)
EACH_VERSION = ctypes.CFUNCTYPE(c_int, POINTER(ListedVersion), c_void_p)

# Name: result, arguments between the handle and the error.
_FUNCTIONS: dict[str, tuple[Any, list[Any]]] = {
    "dfs_stat": (c_int, [c_char_p, c_bool, POINTER(Stat)]),
    "dfs_list": (c_int, [c_char_p, POINTER(ListOptions), EACH_ENTRY, c_void_p]),
    "dfs_mkdir": (c_int, [c_char_p, c_uint32, c_bool]),
    "dfs_rmdir": (c_int, [c_char_p]),
    "dfs_unlink": (c_int, [c_char_p, c_bool]),
    "dfs_change_many": (c_int, [POINTER(Change), c_size_t]),
    "dfs_rename": (c_int, [c_char_p, c_char_p, c_bool]),
    "dfs_symlink": (c_int, [c_char_p, c_char_p, c_bool]),
    "dfs_setattr": (c_int, [c_char_p, c_uint32, c_uint64]),
    "dfs_rights": (c_int, [c_char_p, c_char_p, POINTER(Rights), c_void_p, c_void_p]),
    "dfs_moment": (c_int, [c_char_p, POINTER(Moment)]),
    "dfs_restore": (c_int, [c_char_p, POINTER(RestoreOptions), c_void_p]),
    "dfs_put": (c_int, [POINTER(PutItem), c_size_t, POINTER(PutOptions)]),
    "dfs_get": (c_int, [POINTER(GetItem), c_size_t, POINTER(GetOptions)]),
    "dfs_file_open": (c_void_p, [c_char_p]),
    "dfs_file_read": (c_ssize_t, [c_void_p, c_size_t, c_uint64]),
    "dfs_file_stat": (c_int, [POINTER(Attr)]),
    "dfs_bucket_get": (c_int, [At, POINTER(Bucket)]),
    "dfs_bucket_set": (c_int, [c_char_p, POINTER(Bucket), c_int]),
    "dfs_versions_list": (c_int, [c_char_p, EACH_VERSION, c_void_p]),
    "dfs_versions_missing": (c_int, [c_char_p, c_uint64, POINTER(c_uint64)]),
    "dfs_versions_remove": (c_int, [POINTER(Removal), c_size_t]),
    "dfs_version_open": (c_void_p, [c_char_p, c_char_p]),
    "dfs_version_restore": (c_int, [c_char_p, c_char_p, POINTER(VersionInfo)]),
    "dfs_key_info": (c_int, [At, POINTER(KeyInfo)]),
    "dfs_mkdir_encrypted": (c_int, [c_char_p, POINTER(EncryptOptions), POINTER(c_void_p)]),
    "dfs_vault_export": (c_void_p, [c_char_p]),
    "dfs_vault_import": (c_int, [c_char_p, c_char_p, POINTER(c_void_p)]),
    "dfs_vault_move": (c_int, [c_char_p, c_char_p]),
    "dfs_who": (c_int, [c_char_p, c_char_p, POINTER(WhoInfo), EACH_HOLDER, c_void_p]),
    "dfs_tree_copy": (c_int, [c_char_p, c_char_p, POINTER(TreeOptions)]),
    "dfs_tree_move": (c_int, [c_char_p, c_char_p, POINTER(TreeOptions)]),
    "dfs_tree_is_moving": (c_int, [c_char_p, c_char_p]),
}
# These change the cluster, which a client that reads history must not do.
CHANGES = frozenset(
    "dfs_mkdir dfs_rmdir dfs_unlink dfs_rename dfs_symlink dfs_setattr dfs_put "
    "dfs_mkdir_encrypted dfs_change_many dfs_restore dfs_versions_remove dfs_bucket_set".split()
)

# errno of a DFS_E… code; the others are EIO.
_ERRNO = {
    -2: errno.EINVAL,
    -3: errno.EINVAL,
    -4: errno.ENOENT,
    -5: errno.EEXIST,
    -6: errno.ENOTDIR,
    -7: errno.EISDIR,
    -8: errno.ENOTEMPTY,
    -9: errno.ESTALE,
    -10: errno.EACCES,
    -11: errno.EDQUOT,
    -12: errno.EACCES,
    -13: errno.EHOSTUNREACH,
    -14: errno.EHOSTUNREACH,
    -15: errno.ETIMEDOUT,
    -18: errno.ENOSPC,
    -20: errno.EROFS,
    -21: errno.EINVAL,
    -22: errno.ENAMETOOLONG,
    -23: errno.EPROTO,
    -25: errno.EACCES,
    -26: errno.ESTALE,
    -27: errno.EBUSY,
    -29: errno.EFBIG,
    -30: errno.EBUSY,
    -31: errno.ECANCELED,
    -36: errno.ENOMEM,
    -37: errno.ELOOP,
    -44: errno.EXDEV,
    -45: errno.ENOKEY,
}


@functools.lru_cache(maxsize=None)
def load() -> ctypes.CDLL:
    """Load libdfs from $DFS_LIBRARY, or else from the system library path or /usr/local/lib."""
    named = os.environ.get("DFS_LIBRARY")
    problem: object = None
    for name in [named] if named else ["libdfs.so.0", "/usr/local/lib/libdfs.so.0"]:
        try:
            library = ctypes.CDLL(name)
            break
        except OSError as e:
            problem = problem or e
    else:
        raise ImportError(
            "cannot load libdfs.so.0: install the package libdfs0, or set DFS_LIBRARY to the "
            f"path of the library ({problem})"
        )
    if not hasattr(library, "dfs_interrupt"):
        raise ImportError(f"{name} is too old for this module: install libdfs0 0.2 or later")
    for name, (result, arguments) in _FUNCTIONS.items():
        if function := getattr(library, name, None):  # an older libdfs lacks some
            function.restype = result
            function.argtypes = [c_void_p, *arguments, POINTER(Error)]
    library.dfs_open.restype = c_void_p
    library.dfs_open.argtypes = [POINTER(Options), POINTER(Error)]
    library.dfs_close.restype = None
    library.dfs_close.argtypes = [POINTER(c_void_p)]
    library.dfs_read_at.restype = None
    library.dfs_read_at.argtypes = [c_void_p, c_uint64]
    library.dfs_interrupt.restype = None
    library.dfs_interrupt.argtypes = [c_void_p, ctypes.c_ulong]
    library.dfs_stat_clear.restype = None
    library.dfs_stat_clear.argtypes = [POINTER(Stat)]
    library.dfs_file_size.restype = c_uint64
    library.dfs_file_size.argtypes = [c_void_p]
    library.dfs_file_close.restype = None
    library.dfs_file_close.argtypes = [POINTER(c_void_p)]
    library.dfs_version.restype = c_char_p
    library.dfs_version.argtypes = []
    if hasattr(library, "dfs_warning"):
        library.dfs_warning.restype = c_char_p
        library.dfs_warning.argtypes = []
    return library


def has_encryption() -> bool:
    """Return True if the loaded libdfs supports encrypted directories."""
    return hasattr(load(), "dfs_key_info")


def take_text(address: Optional[int]) -> bytes:
    """Return and free a string that libdfs has allocated. NULL gives an empty string."""
    text = ctypes.string_at(address) if address else b""
    ctypes.CDLL(None).free(c_void_p(address))
    return text


def version() -> str:
    """Return the version of the loaded libdfs."""
    return str(load().dfs_version().decode())


# The ends of Error.text, as common/error.c stores them, for the reasons MOVE_DROPS_KEY,
# MOVE_DROPS_KEY_AND_POLICY and MOVE_WEAKENS_KEY.
_WEAKER_KEY = tuple(bytes(ctypes.c_uint16(reason)) + b"\1" for reason in (374, 375, 3506))


def failure(error: Error, path: object = None) -> OSError:
    """Return the OSError, or a subclass such as FileNotFoundError, for a libdfs error."""
    code = _ERRNO.get(error.code, errno.EIO)
    text = error.text.decode("utf-8", "replace")
    if bytes(error).endswith(_WEAKER_KEY):
        # EXDEV from a rename would invite the caller to copy.
        code = errno.EXDEV if bytes(error).endswith(_WEAKER_KEY[-1]) else code
        text = "the move would lose the encryption key: pass allow_plaintext=True to fsspec's mv"
    return OSError(code, text) if path is None else OSError(code, text, path)
