# SPDX-License-Identifier: MPL-2.0
"""The state of a replay: the clients of all subjects, and the tree that the model expects."""
import collections
import json
import os
import stat
from typing import Any

from interfaces import S3, Caller, Inode, Port, W, Web, X, command

Record = dict[str, Any]  # a step or an entry of the script
GUEST = 1999
UNCACHED, CACHED = "mount", "cached-mount"  # the mount points


class Mismatch(Exception):
    pass


def parents(path: str) -> list[str]:
    """Returns the directories above PATH, from the nearest to the root."""
    return [] if path == "/" else [os.path.dirname(path), *parents(os.path.dirname(path))]


class World:
    def __init__(self, web_port: int, s3_port: int) -> None:
        self.web_port, self.s3_port = Port(web_port), Port(s3_port)
        self.web: dict[str, Web] = {}
        self.s3 = {"public": S3(self.s3_port)}  # also by user, and by the name of a key
        self.links: dict[str, Record] = {}
        self.uids: dict[str, int] = {}
        self.gids: dict[str, int] = {}
        self.groups: dict[str, set[str]] = collections.defaultdict(set)  # by user
        self.disabled: set[str] = set()
        self.versioned: set[int] = set()  # inodes
        self.has_public_acls = False
        self.model: dict[str, Record] = {}
        self.inodes: dict[str, Inode] = {}
        self.reports: dict[str, dict[str, Record]] = {}
        self.tally: collections.Counter[str] = collections.Counter()
        self.connect("admin")

    def connect(self, user: str) -> None:
        """Logs USER in, and creates an access key that is as wide as a key can be."""
        self.web[user] = Web(self.web_port, user)
        if user not in self.s3:
            self.s3[user] = S3(self.s3_port, json.loads(command(user, "key", "add", "--s3", "--manage", "--json", f"s3-{user}")))

    def callers(self, top: str) -> dict[str, Caller]:
        callers = {"mount": Caller(top, 0, [0]), f"mount:{GUEST}": Caller(top, GUEST, [GUEST])}
        for user, uid in self.uids.items():
            callers[f"mount:{uid}"] = Caller(top, uid, [self.gids[name] for name in (user, *self.groups[user])])
        return callers

    def scan(self, path: str = "/") -> None:
        """Reads the real attributes of PATH and of everything below it."""
        if path == "/":
            self.inodes, self.reports = {}, {}
        self.inodes[path] = Inode(UNCACHED + path)
        if self.is_dir(path):
            for name in os.listdir(UNCACHED + path):
                if name != ".dfs":
                    self.scan(os.path.join(path, name))

    def is_dir(self, path: str) -> bool:
        return path in self.inodes and stat.S_ISDIR(self.inodes[path].stat.st_mode)

    def is_file(self, path: str) -> bool:
        return path in self.inodes and stat.S_ISREG(self.inodes[path].stat.st_mode)

    def may(self, subject: str, path: str) -> str:
        return str(self.model[path]["may"].get(subject, "")) if path in self.model else ""

    def who(self, path: str) -> dict[str, Record]:
        """Returns the rows of `share --who` by subject. The web sends the same object, at a lower cost."""
        if path not in self.reports:
            links = {link["key"]: name for name, link in self.links.items()}
            rows = self.reports[path] = collections.defaultdict(lambda: {"letters": set(), "reasons": []})
            for row in json.loads(self.web["admin"].call("GET", "who", path=path))["access"]:
                subject = "public" if row["kind"] == "public" else links.get(row["name"], row["name"])
                rows[subject]["letters"] |= {action[0] for action in row["actions"]}
                rows[subject]["reasons"] += row["reasons"]
        return self.reports[path]

    def is_recent(self, subject: str, path: str) -> bool:
        """Returns true if SUBJECT relies on the one-day rule, which a user's key does not inherit."""
        return path in self.model and any(reason["cause"] == "recent" for reason in self.who(path)[subject]["reasons"])

    def kernel_allows(self, caller: Caller, path: str, needed: int) -> bool:
        return (path in self.inodes and self.inodes[path].allows(caller, needed)
                and all(self.inodes[above].allows(caller, X) for above in parents(path)))

    def kernel_allows_name(self, caller: Caller, path: str) -> bool:
        """Returns true if the modes let CALLER create, replace or remove the name PATH."""
        parent = os.path.dirname(path)
        if not self.kernel_allows(caller, parent, W | X):
            return False
        sticky = path in self.inodes and self.inodes[parent].stat.st_mode & stat.S_ISVTX
        return not sticky or caller.uid in (0, self.inodes[parent].stat.st_uid, self.inodes[path].stat.st_uid)
