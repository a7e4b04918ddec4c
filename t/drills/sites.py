# SPDX-License-Identifier: MPL-2.0
"""One of the two clusters of search.py, with its dfs-link. Both sites keep the tree at /docs."""
import hashlib
import json
import os
import subprocess
import time
from typing import Any, Callable, Optional

import dfs
from interfaces import command
from state import read

TOP = "/docs"
BULK = "bulk-"  # the files that make a directory large
RECORD = "/.dfs/trees/" + hashlib.sha256(TOP.encode()).hexdigest()[:32]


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
        self.link: Optional[subprocess.Popen[bytes]] = None

    def start(self) -> None:
        subprocess.run(["dfs-cluster", "-q", "init", self.dir, "--name", self.name, "--workers", "1", "--replicas", "1", "--base-port", "0", "--master-key"],
                       check=True, capture_output=True)
        subprocess.run(["sed", "-i", "/^heartbeat/,/^[a-z]/ s/timeout = .*/timeout = 60s/", self.config], check=True)
        subprocess.run(["dfs-cluster", "-q", "start", self.dir], check=True)
        self.admin = dfs.Client(config=self.config, user="admin", timeout=120)
        self.run("admin", "policy", "create", "long", "--replicas", "1", "--history", "365d")
        for user in self.users:
            self.run("admin", "user", "add", user, "--here")
        self.run("admin", "group", "add", self.group, *self.users)

    def stop(self) -> None:
        if self.link:
            self.link.kill()
        subprocess.run(["dfs-cluster", "-q", "stop", self.dir], check=False)

    def run(self, *words: str, data: bytes = b"") -> str:
        return command("admin", "--config", self.config, *words, data=data)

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
        return dfs.Client(config=self.config, user="admin", at="0s").at or 0

    def store(self, path: str, content: bytes) -> None:
        with self.admin.open(path, "wb") as file:
            file.write(content)

    def paths(self, kind: str) -> list[str]:
        return sorted(entry.path for entry in self.admin.scandir(TOP, recursive=True) if entry.type == kind)

    def files(self) -> dict[str, bytes]:
        """The name of a bulk file stands for its content."""
        return {path: os.path.basename(path).encode() if BULK in path else read(self.admin, path) for path in self.paths("file")}

    def is_protected(self, path: str) -> bool:
        return any(self.admin.is_private(path[:end]) for end in range(1, len(path)) if path[end] == "/")

    def readers(self, path: str) -> set[str]:
        """Returns the users, keys and public grants that can read PATH, by the names that they have in their own cluster."""
        people = {*self.users, *self.other.users, *self.keys, *self.other.keys}
        holders = self.admin.who(path)["access"]
        names = {holder["name"].split("/")[-1].split("@")[0] for holder in holders} & people
        return names | {"the public" for holder in holders if holder["kind"] == "public"}

    def settings(self) -> Any:
        return json.loads(self.run("admin", "settings", "export"))

    def state(self) -> set[str]:
        """Returns the facts that a drill must keep."""
        settings = self.settings()
        holders = {row["name"] for item in settings["directories"] for row in item.get("permissions", [])}
        # A demotion removes the adopted groups, and only a permission brings one back.
        settings["groups"] = [group for group in settings["groups"] if "origin" not in group or group["name"] in holders]
        facts = {f"{kind} {json.dumps(item, sort_keys=True)}" for kind in ("policies", "users", "groups", "directories") for item in settings.get(kind, [])}
        facts |= {f"{path} has {hashlib.sha256(content).hexdigest()[:8]}" for path, content in self.files().items()}
        return facts | {f"{name} reads {path}" for path in self.paths("directory") for name in self.readers(path)}
