# SPDX-License-Identifier: MPL-2.0
"""Plants each property in a tree, and probes for it. A property is kept if its probe gives the same value in the copy."""
import ctypes
import dataclasses
import stat
import struct
from typing import Any, Callable

from interfaces import command, encode_acl
from stores import ACL, DEFAULT_ACL, IDS, U64, Cluster, Store, at

TIME = 1_500_000_000_250_000_000
READ, MANAGE = 1, 4  # enum dfs_right
TOKENS: list[str] = []  # of the vaults of the current case


@dataclasses.dataclass
class Property:
    row: str  # in the engine's table
    kind: int  # S_IFDIR: it belongs to the directory; otherwise to a new entry of this type in the directory
    plant: Callable[[Any, str, str], object]  # receives the store, the path and the acting user
    probe: Callable[[Any, str], object]
    is_setting: bool = False  # only a cluster can have it


def attribute(row: str, kind: int, field: str, value: int) -> Property:
    return Property(row, kind, lambda store, path, _: store.change(path, field, value),
                    lambda store, path: getattr(store.stat(path), field))


def xattr(row: str, kind: int, name: str, value: bytes) -> Property:
    return Property(row, kind, lambda store, path, _: store.set_xattr(path, name, value), lambda store, path: store.xattr(path, name))


def special(kind: int) -> Property:
    return Property("SPECIALS", kind, lambda *_: None,
                    lambda store, path: (stat.S_IFMT((attr := store.stat(path)).mode), attr.rdev))


def setting(row: str, plant: Callable[[Cluster, str, str], object], probe: Callable[[Cluster, str], object],
            kind: int = stat.S_IFDIR) -> Property:
    return Property(row, kind, plant, lambda store, path: isinstance(store, Cluster) and probe(store, path), True)


def member(cluster: Cluster, function: str, layout: str, *arguments: Any) -> Any:
    """Returns the last member in LAYOUT of a structure that FUNCTION fills. The argument `...` stands for the structure."""
    result = ctypes.create_string_buffer(256)
    cluster.call(function, *(result if value is ... else value for value in arguments))
    return struct.unpack_from(layout, result)[-1]


def rights(layout: str) -> Callable[[Cluster, str], object]:
    return lambda cluster, path: member(cluster, "dfs_rights", layout, path, None, ..., None, None)


def bucket(layout: str) -> Callable[[Cluster, str], object]:
    return lambda cluster, path: member(cluster, "dfs_bucket_get", layout, at(path), ...)


def is_shared(cluster: Cluster, path: str) -> bool:
    names = []

    def each(grant: Any, _: Any) -> int:
        names.append(grant[0])  # dfs_grant_t.who
        return 0

    callback = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.POINTER(ctypes.c_char_p), ctypes.c_void_p)(each)
    member(cluster, "dfs_rights", "i", path, None, ..., callback, None)
    return b"dora" in names


def make_private(cluster: Cluster, path: str, user: str) -> None:
    cluster.call("dfs_share_private", path, True)
    if user != "admin":
        cluster.call("dfs_share", path, user, MANAGE)


def make_public(cluster: Cluster, path: str, _: str) -> None:
    grant = ctypes.create_string_buffer(struct.pack("PI?", 0, 1, True))
    cluster.call("dfs_public_set", path, ctypes.create_string_buffer(struct.pack("PN", ctypes.addressof(grant), 1), 64))


def make_vault(cluster: Cluster, path: str, user: str) -> None:
    TOKENS.append(cluster.admin.create_vault(path))
    if user != "admin":
        cluster.client(user).import_vault(TOKENS[-1])


def make_remote_link(cluster: Cluster, path: str, _: str) -> None:
    cluster.admin.remove(path)
    command("admin", "--config", cluster.config, "remote", "link", {"home": "away", "away": "home"}[cluster.name] + ":/long", path)


def give_to_user_without_uid(cluster: Cluster, path: str, _: str) -> None:
    command("admin", "--config", cluster.config, "chown", "erik", path)


def make_set_id(store: Store, path: str, _: str) -> None:
    store.change(path, "uid", IDS["dora"][0])
    store.change(path, "mode", 0o4755)


def assign_policy(cluster: Cluster, path: str, _: str) -> None:
    cluster.call("dfs_policy_assign", path, cluster.stat("/long").policy)


def has_policy(cluster: Cluster, path: str) -> bool:
    return bool(cluster.stat(path).policy == cluster.stat("/long").policy)


def lock_history(cluster: Cluster, path: str, _: str) -> None:
    for name in path, path + "/open":
        cluster.call("dfs_policy_assign", name, cluster.stat("/held").policy)


def key_name(path: str) -> str:
    return "key-" + path.split("/")[1]


def lock_object(cluster: Cluster, path: str, _: str) -> None:
    command("admin", "bucket", "set", "--object-lock", path)
    command("admin", "version", "lock", "--retention", "compliance", "--for", "1d", path + "/open")


def is_locked(cluster: Cluster, path: str) -> bool:
    try:
        cluster.admin.remove_version(path + "/open", "null", bypass_governance=True)
    except PermissionError:
        return bool(bucket("i?")(cluster, path))
    return False


FILE, DIRECTORY = stat.S_IFREG, stat.S_IFDIR
# Properties are planted in this order. A key precedes the content of its directory, and all others follow it.
PROPERTIES = {
    "managed-key": setting("KEY", lambda c, path, _: c.admin.mkdir_encrypted(path), lambda c, path: bool(c.encryption(path))),
    "vault": setting("VAULT", make_vault, lambda c, path: c.encryption(path) == "end-to-end"),
    "symlink": Property("", stat.S_IFLNK, lambda *_: None, lambda store, path: store.target(path)),
    "remote-link": Property("REMOTE", stat.S_IFLNK, make_remote_link, lambda store, path: store.target(path), True),
    "fifo": special(stat.S_IFIFO),
    "device": special(stat.S_IFCHR),
    "hard-link": Property("LINKS", FILE, lambda store, path, _: store.link(path, path + "-twin"),
                          lambda store, path: store.stat(path).nlink == 2),
    "holes": Property("HOLES", FILE, lambda store, path, _: store.change(path, "size", 200_000),
                      lambda store, path: store.stat(path).hole_bytes > 0),
    "file-mode": attribute("MODE", FILE, "mode", 0o700),
    "file-time": attribute("TIME", FILE, "mtime_ns", TIME),
    "owner": attribute("OWNER", FILE, "uid", IDS["dora"][0]),
    "group": attribute("GROUP", FILE, "gid", IDS["dora"][1]),
    "user": setting("USER", give_to_user_without_uid, lambda c, path: c.admin.stat(path).owner == "erik", FILE),
    "set-id": Property("SET_ID", FILE, make_set_id, lambda store, path: store.stat(path).mode & stat.S_ISUID),
    # Without this ACL, the same mode would admit ben and carl.
    "file-acl": xattr("ACL", FILE, ACL, encode_acl("u::rw-,u:1002:---,g::---,g:2004:r--,m::r--,o::r--")),
    "file-xattr": xattr("XATTRS", FILE, "user.note", b"file"),
    "trusted": xattr("XATTRS", FILE, "trusted.note", b"trusted"),
    "dir-mode": attribute("MODE", DIRECTORY, "mode", 0o700),
    "dir-acl": xattr("ACL", DIRECTORY, ACL, encode_acl("u::rwx,u:1002:---,g::---,g:2004:r-x,m::r-x,o::r-x")),
    # ben could read a copy that has inherited this ACL.
    "default-acl": xattr("DEFAULT_ACL", DIRECTORY, DEFAULT_ACL, encode_acl("u::rwx,u:1002:r-x,g::r-x,g:2004:---,m::r-x,o::r-x")),
    "dir-xattr": xattr("XATTRS", DIRECTORY, "user.note", b"directory"),
    "private": setting("PRIVATE", make_private, rights("i??")),
    "closed": setting("PRIVATE", lambda c, path, _: make_private(c, path, "admin"), rights("i??")),
    "enforced": setting("ENFORCED_MODES", lambda c, path, _: c.call("dfs_enforce_modes", path, True), rights("i??3Q")),
    "shares": setting("PERMISSIONS", lambda c, path, _: c.call("dfs_share", path, "dora", READ), is_shared),
    "public": setting("PUBLIC", make_public, rights("i??Q")),
    "quota": setting("QUOTA", lambda c, path, _: c.call("dfs_quota_set", at(path), U64(10**9), U64(0)),
                     lambda c, path: member(c, "dfs_usage", "6Q", at(path), ...)),
    "policy": setting("POLICY", assign_policy, has_policy),
    "versioning": setting("BUCKET", lambda c, path, _: c.call("dfs_bucket_set", path, struct.pack("i252x", 1), 1), bucket("i")),
    "dir-time": attribute("TIME", DIRECTORY, "mtime_ns", TIME),
    # Only moves.py uses the remaining properties.
    "history-lock": setting("POLICY", lock_history, lambda c, path: c.stat(path + "/open").policy == c.stat("/held").policy),
    "access-key": setting("", lambda _, path, __: command("admin", "key", "add", key_name(path), "--dir", path),
                          lambda _, path: command(key_name(path), "cat", path + "/open")),
    "file-policy": setting("POLICY", assign_policy, has_policy, FILE),
    "object-lock": setting("BUCKET", lock_object, is_locked),
    "lifecycle": setting("BUCKET", lambda _, path, __: command("admin", "bucket", "rule", "add", "--expire-after", "100", path, "rule"),
                         lambda c, path: bucket("i?iIIPN")(c, path)),
}
KEYS = {"managed-key", "vault"}
PROTECTIONS = KEYS | {"private", "closed", "enforced"}  # a copy omits the directory if it cannot keep one of these
