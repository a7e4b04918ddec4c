# SPDX-License-Identifier: MPL-2.0
"""One of the two clusters of search.py, with its dfs-link. Both sites keep the tree at /docs."""
import ctypes
import errno
import hashlib
import json
import os
import re
import struct
import subprocess
import time
from typing import Any, Callable, Optional

import dfs
from interfaces import command, encode_acl
from state import read

TOP = "/docs"
BULK = "bulk-"  # the files that make a directory large
ACL = b"system.posix_acl_access"
OUTSIDERS = {"user 1", "user 2", "the group", "others"}  # as modes and ACLs tell them apart
ADOPTED = "adopted group"
RECORD = "/.dfs/trees/" + hashlib.sha256(TOP.encode()).hexdigest()[:32]


class At(ctypes.Structure):
    _fields_ = [("inode", ctypes.c_uint64), ("path", ctypes.c_char_p)]


def wait_until(what: str, condition: Callable[[], Any]) -> None:
    deadline = time.monotonic() + 300
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.1)


class Site:
    other: "Site"

    def __init__(self, name: str, seed: int, users: list[str]) -> None:
        self.name, self.users, self.group, self.dir = name, users, name + "-staff", os.path.abspath(f"{name}-{seed}")
        self.config = self.dir + "/cluster.cfg"
        self.keys: list[str] = []
        self.visitor = name + "-visitor"  # this user has only the permissions of "everyone"
        self.link: Optional[subprocess.Popen[bytes]] = None

    def create(self) -> None:
        subprocess.run(["dfs-cluster", "-q", "init", self.dir, "--name", self.name, "--workers", "1", "--replicas", "1", "--base-port", "0", "--master-key"],
                       check=True, capture_output=True)
        subprocess.run(["sed", "-i", "/^heartbeat/,/^[a-z]/ s/timeout = .*/timeout = 60s/", self.config], check=True)
        subprocess.run(["dfs-cluster", "-q", "start", self.dir], check=True)
        self.admin = dfs.Client(config=self.config, user="admin", timeout=120)

    def start(self) -> None:
        self.create()
        self.run("admin", "policy", "create", "long", "--replicas", "1", "--history", "365d")
        for user in *self.users, self.visitor:
            self.run("admin", "user", "add", user, "--here")
        self.run("admin", "group", "add", self.group, *self.users)

    def stop(self) -> None:
        if self.link:
            self.link.kill()
        subprocess.run(["dfs-cluster", "-q", "stop", self.dir], check=False)

    def restore(self, backup: str) -> None:
        """Replaces the metadata with a backup, or with a copy of the broker's directory."""
        data = self.dir + "/data/b1"
        if os.path.isdir(backup):  # a version has its time only to the second
            self.restart(["rm", "-r", data], ["cp", "-a", backup, data], ["sleep", "1"])
        else:
            self.restart(["rm", "-r", data], ["dfs-cluster", "label", "--new", self.dir, "b1"], ["dfs-broker", "--config", self.config, "--node", "b1", "--restore", backup])

    def restart(self, *commands: list[str]) -> None:
        """Runs the COMMANDS while the broker is down."""
        for words in ["dfs-cluster", "kill", self.dir, "b1", "KILL"], *commands, ["dfs-cluster", "start", self.dir, "b1"]:
            subprocess.run(words, check=True)
        with open(self.dir + "/run/b1.ready") as ready:  # the broker has new ports
            port = next(line.split()[1] for line in ready if line.startswith("ports "))
        subprocess.run(["sed", "-i", f"s/port = .*/port = {port}/", f"{self.other.dir}/clusters/{self.name}/cluster.cfg"], check=True)
        self.admin = dfs.Client(config=self.config, user="admin", timeout=120)

    def connect(self, *options: str) -> None:
        self.run("remote", "add", *options, self.other.run("remote", "invite", "--admin", self.name).strip())

    def run(self, *words: str, data: bytes = b"") -> str:
        return command("admin", "--config", self.config, *words, data=data)

    def warnings(self, *words: str) -> str:
        return subprocess.run(["dfs-client", "--config", self.config, *words], capture_output=True, check=True, text=True).stderr

    def start_link(self) -> None:
        with open(self.dir + "/logs/l1.log", "ab") as log:
            self.link = self.link or subprocess.Popen(["dfs-link", "--config", self.config, "--node", "l1"], stderr=log)

    def stop_link(self, kill: bool = False) -> None:
        if self.link:
            ready = f"{self.dir}/run/l1.ready"
            wait_until("the start of dfs-link", lambda: os.path.exists(ready))
            self.link.kill() if kill else self.link.terminate()
            assert self.link.wait() == -9 * kill, "dfs-link has failed"
            subprocess.run(["rm", "-f", ready], check=True)
        self.link = None

    def record(self) -> Any:
        try:
            return json.loads(read(self.admin, RECORD))
        except OSError:  # dfs-link has just replaced it
            return {}

    def version(self) -> int:
        return dfs.Client(config=self.config, user="admin", timeout=120, at="0s").at or 0

    def store(self, path: str, content: bytes) -> None:
        with self.admin.open(path, "wb") as file:
            file.write(content)

    def paths(self, kind: str) -> list[str]:
        return sorted(entry.path for entry in self.admin.scandir(TOP, recursive=True) if entry.type == kind)

    def files(self) -> dict[str, bytes]:
        """The size and the original name of a bulk file stand for its content."""
        entries = sorted((entry.path, entry.size) for entry in self.admin.scandir(TOP, recursive=True) if entry.type == "file")
        return {path: f"{re.split('[ .]', os.path.basename(path))[0]} {size}".encode() if BULK in path else read(self.admin, path) for path, size in entries}

    def content(self, path: str) -> set[bytes]:
        """Returns the content of PATH if it is a file."""
        return {read(self.admin, path)} if self.admin.stat(path).type == "file" else set()

    def inode(self, path: str) -> int:
        return int(json.loads(self.run("stat", "--json", path))["inode"])

    def has_stored(self, inode: int, version: int) -> bool:
        """Tells whether the history has that state of a file, even if no path leads to it."""
        past = dfs.Client(config=self.config, user="admin", timeout=120, at=str(version))
        try:
            past._connections.get().call("dfs_at_stat", At(inode, b""), False, ctypes.create_string_buffer(4096), path="")
        except OSError as error:
            if error.errno != errno.ESTALE:
                raise
            return False
        return True

    def is_valid(self, key: str) -> bool:
        return any(holder["name"].split("/")[-1] == key for path in [TOP, *self.paths("directory")] for holder in self.admin.who(path)["access"])

    def is_shared_with_everyone(self, path: str) -> bool:
        return any(holder["name"] == self.visitor for holder in self.admin.who(path)["access"])

    def xattr(self, function: str, path: str, *arguments: Any) -> int:
        return self.admin._connections.get().call(function, At(0, path.encode()), ACL, *arguments, path=path)

    def set_acl(self, path: str, text: str) -> None:
        value = encode_acl(text)
        self.xattr("dfs_xattr_set", path, value, ctypes.c_size_t(len(value)), 0)

    def outsiders(self, path: str, mode: int) -> set[str]:
        """Returns those to whom the MODE and the ACL of PATH give read access."""
        value, bits = ctypes.create_string_buffer(4096), {name: mode >> 3 if name == "the group" else mode for name in OUTSIDERS}
        try:
            size = self.xattr("dfs_xattr_get", path, value, ctypes.c_size_t(len(value)))
        except OSError as error:
            if "no extended attribute" not in str(error):
                raise
            size = 0
        for tag, allowed, who in struct.iter_unpack("<HHI", value.raw[4:size]):
            if tag in (2, 4):  # a named user, or the owning group
                bits[f"user {who}" if tag == 2 else "the group"] = allowed & mode >> 3
        return {name for name in OUTSIDERS if bits[name] & 4}

    def exposure(self) -> dict[str, set[str]]:
        """Returns the outsiders who can read each entry. The search gives a directory read and search permission together."""
        found = {TOP: OUTSIDERS}
        for entry in sorted(self.admin.scandir(TOP, recursive=True), key=lambda entry: entry.path):
            if BULK not in entry.path:
                found[entry.path] = found[os.path.dirname(entry.path)] & self.outsiders(entry.path, entry.mode)
        return found

    def exposed_content(self) -> dict[bytes, set[str]]:
        found: dict[bytes, set[str]] = {}
        exposure = self.exposure()
        for path, content in self.files().items():
            found[content] = found.get(content, set()) | exposure.get(path, OUTSIDERS)
        return found

    def is_protected(self, path: str) -> bool:
        return any(self.admin.is_private(path[:end]) for end in range(1, len(path)) if path[end] == "/")

    def private_directories(self) -> dict[int, str]:
        return {self.inode(path): path for path in self.paths("directory") if self.admin.is_private(path)}

    def readers(self, path: str) -> set[str]:
        """Returns the users, keys and public grants that can read PATH, by the names that they have in their own cluster."""
        people = {*self.users, *self.other.users, *self.keys, *self.other.keys}
        holders = self.admin.who(path)["access"]
        names = {holder["name"].split("/")[-1].split("@")[0] for holder in holders} & people
        return names | {"the public" for holder in holders if holder["kind"] == "public"}

    def settings(self) -> Any:
        return json.loads(self.run("admin", "settings", "export"))

    def state(self, renamed: str) -> set[str]:
        """Returns the facts that a drill must keep. As in a single cluster, the directory RENAMED loses its bucket policy."""
        settings = self.settings()
        for item in settings["directories"]:
            if item["path"] == renamed:
                item.pop("public", None)
        settings["directories"] = [item for item in settings["directories"] if len(item) > 1]
        # The members of an adopted group are those of its own cluster, and show as readers.
        adopted = {f"{ADOPTED} {group['name']}" for group in settings["groups"] if "origin" in group}
        settings["groups"] = [group for group in settings["groups"] if "origin" not in group]
        facts = {f"{kind} {json.dumps(item, sort_keys=True)}" for kind in ("policies", "users", "groups", "directories") for item in settings.get(kind, [])}
        facts |= {f"{path} has {hashlib.sha256(content).hexdigest()[:8]}" for path, content in self.files().items()}
        facts |= {f"{path} admits {sorted(names)}" for path, names in self.exposure().items()}
        return facts | adopted | {f"{name} reads {path}" for path in self.paths("directory") for name in self.readers(path)
                                  if name != "the public" or not renamed or not f"{path}/".startswith(renamed + "/")}
