# SPDX-License-Identifier: MPL-2.0
"""Draws single changes of files, protections, people and keys, and notes their effects for the checks."""
import json
import os
import random
from typing import Callable

from interfaces import Refused, mounted
from promises import PLAIN
from sites import BULK, OUTSIDERS, TOP, Site


class Changes:
    def __init__(self, seed: int) -> None:
        self.draw, self.count = random.Random(seed), 0
        self.admitted: set[str] = set()  # the readers whom the latest changes may have added
        self.renamed = False  # those changes have renamed a directory
        self.deleted: set[bytes] = set()  # the content that they have deleted
        self.touched: set[bytes] = set()  # the content of the files that they have moved or given a mode
        self.revoked: set[str] = set()  # the keys whose copies the primary has revoked since the last round
        self.disabled: set[str] = set()  # all keys that were revoked in that way
        self.copied = False  # a renamed directory may have been copied, and no grant of a key follows a copy
        self.given = False  # the mirror has permissions that were given there
        self.primary, self.mirror = Site("office", seed, ["anna", "ben"]), Site("annex", seed, ["carl", "dora"])
        self.primary.other, self.mirror.other = self.mirror, self.primary

    def fresh(self, prefix: str) -> str:
        self.count += 1
        return f"{prefix}{self.count}"

    def do(self, site: Site, *words: str, data: bytes = b"") -> str:
        print(f"{site.name}: {' '.join(words)}", flush=True)
        return site.run(*words, data=data)

    def directory(self, site: Site) -> str:
        return self.draw.choice(site.paths("directory") or [TOP])

    def holder(self, site: Site) -> str:
        return self.draw.choice([*site.users, site.group, *(f"{user}@{site.other.name}" for user in site.other.users)])

    def write(self, site: Site, directory: str = "") -> None:
        old = [path for path in site.paths("file") if BULK not in path and "/patched" not in path]
        path = self.draw.choice(old) if old and not directory and self.draw.random() < 0.4 else f"{directory or self.directory(site)}/{self.fresh('f')}"
        print(f"{site.name}: write {path}")
        site.store(path, self.fresh("content ").encode())

    def remove(self, site: Site, path: str = "") -> None:
        path = path or self.draw.sample([path for path in site.paths("file") if BULK not in path], 1)[0]
        content = site.content(path)
        self.do(site, "rm", path)
        self.deleted |= content - {*site.files().values()}  # an earlier merge may have made a duplicate
        self.write(site, TOP)

    def mkdir(self, site: Site) -> None:
        path = f"{self.directory(site)}/{self.fresh('d')}"
        self.do(site, "mkdir", path)
        self.write(site, path)

    def rename(self, site: Site, path: str = "") -> None:
        path = path or self.directory(site)
        if path != TOP:
            self.renamed = True
            self.do(site, "mv", path, f"{os.path.dirname(path)}/{self.fresh('d')}")

    def entry(self, site: Site) -> str:
        return self.draw.choice([path for path in site.paths(self.draw.choice(["file", "directory"])) if BULK not in path and "/patched" not in path] or [TOP])

    def move(self, site: Site) -> None:
        path = self.entry(site)
        parents = [parent for parent in [TOP, *site.paths("directory")] if not f"{parent}/".startswith(path + "/") and parent != os.path.dirname(path)]
        if parents:
            parent = self.draw.choice(parents)
            self.renamed = True
            self.touched |= site.content(path)
            self.admitted |= site.readers(parent)
            self.do(site, "mv", path, f"{parent}/{self.fresh(os.path.basename(path)[0])}")

    def chmod(self, site: Site, apart: bool, path: str = "") -> None:
        """Changes a mode or an ACL. While the sites are apart, it admits no further user."""
        if (path := path or self.entry(site)) == TOP:
            return
        self.touched |= site.content(path)
        entry = site.admin.stat(path)
        full = 5 if entry.type == "directory" else 4
        if self.draw.random() < 0.5:
            mode = 0o600 | full << 6 | self.draw.choice([0, full << 3, full << 3 | full])
            self.do(site, "chmod", f"{mode & entry.mode if apart else mode:o}", path)
            return
        names = {name for name in sorted(site.outsiders(path, entry.mode) if apart else OUTSIDERS) if self.draw.random() < 0.7}
        user, other = self.draw.sample(["user 1", "user 2"], 2)
        names -= set() if other in names else {"others"}  # the ACL names only one user
        letters = {name: ("r-x" if full == 5 else "r--") * (name in names) for name in OUTSIDERS}
        text = f"u::rw{'x' * (full == 5)},u:{user[-1]}:{letters[user]},g::{letters['the group']},g:9:,m::r{'x' * (full == 5)},o::{letters['others']}"
        print(f"{site.name}: setfacl {text} {path}")
        site.set_acl(path, text)

    def share_mirror(self) -> None:
        """The permission of everyone marks the paths on which the mirror may allow more than the primary."""
        if not PLAIN and self.draw.random() < 0.5:
            self.given = True
            self.do(self.mirror, "share", self.directory(self.mirror), "everyone", self.holder(self.mirror))

    def protect(self, site: Site) -> str:
        path = self.directory(site)
        self.do(site, "share", "--private", path)
        self.write(site, path)
        return path

    def unprotect(self, site: Site) -> None:
        for path in [path for path in site.paths("directory") if site.admin.is_private(path)][-1:]:
            self.do(site, "unshare", "--private", path)

    def share(self, site: Site, path: str = "") -> None:
        holder = self.holder(site)
        self.admitted |= set(site.users) if holder == site.group else {holder.split("@")[0]}
        self.do(site, "share", path or self.directory(site), holder, *self.draw.choice([(), ("--write",)]))

    def unshare(self, site: Site) -> None:
        directories = site.settings()["directories"]
        shares = [(item["path"], row["name"]) for item in directories if item["path"].startswith(TOP) for row in item.get("permissions", [])]
        for path, name in self.draw.sample(shares, min(2, len(shares))):
            self.do(site, "unshare", path, name)

    def publish(self, site: Site) -> None:
        if any("public" in item for item in site.settings()["directories"]):
            self.do(site, "unshare", "--anonymous", "-r", TOP)
        if self.draw.random() < 0.4:
            self.set_policy(site, TOP)

    def set_policy(self, site: Site, path: str) -> None:
        self.admitted.add("the public")
        public = {"author": "admin", "policy": {"document": self.fresh("policy "), "grants": [{"actions": 1, "key": "", "prefix": True}]}}
        now = next(item for item in [*site.settings()["directories"], {"path": path}] if item["path"] == path)
        self.do(site, "admin", "settings", "import", "-", data=json.dumps({"dfs_settings": 1, "directories": [now | {"public": public}]}).encode())

    def quota(self, site: Site) -> None:
        self.do(site, "quota", self.directory(site), f"{self.draw.randint(1, 9)}GiB")

    def people(self, site: Site) -> None:
        user = self.draw.choice(site.users[1:])
        members = next(item for item in site.settings()["groups"] if item["name"] == site.group)["members"]
        self.do(site, "admin", "group", "remove" if user in members else "add", site.group, user)

    def add_key(self, site: Site, path: str = "") -> None:
        site.keys.append(self.fresh("key"))
        self.do(site, "key", "add", "--s3", site.keys[-1], "--dir", path or self.directory(site))

    def change_key(self, site: Site) -> None:
        listed = site.run("key", "list")
        for key in [key for key in site.keys if f"{key} " in listed][-1:]:
            self.do(site, "key", *self.draw.choice([["remove", key], ["set", key, "--owner", self.draw.choice(site.users)]]))
            site.keys.remove(key)
            site.keys.insert(0, key)

    def revoke_copy(self) -> None:
        """Revokes a key of the other site only in the primary."""
        listed = self.primary.run("key", "list")
        keys = [key for key in self.mirror.keys if f"{key}@{self.mirror.name} " in listed]
        if keys and not PLAIN and self.draw.random() < 0.5:
            self.mirror.keys.remove(key := self.draw.choice(keys))
            self.revoked.add(key)
            self.disabled.add(key)
            words, copy = self.draw.choice([["key", "remove"], ["key", "renew"], ["admin", "user", "disable"]]), f"{key}@{self.mirror.name}"
            self.do(self.primary, *(words if self.primary.is_valid(copy) else ["key", "remove"]), copy)  # a key without access gets no new secret

    def revoke_member(self) -> None:
        """Removes a member of the other site's group, or that whole group, only in the primary."""
        group, user = (f"{name}@{self.mirror.name}" for name in (self.mirror.group, self.mirror.users[1]))
        if not PLAIN and any(item["name"] == group and user in item["members"] for item in self.primary.settings()["groups"]):
            self.do(self.primary, "admin", "group", "remove", group, *([user] if self.draw.random() < 0.8 else []))

    def secrets(self, site: Site) -> list[str]:
        """Returns three new private directories: for the second user, for the group and for the last key."""
        paths = [f"{TOP}/{self.fresh('d')}" for _ in range(3)]
        self.do(site, "admin", "group", "add", site.group, *site.users)
        holders: list[list[str]] = [[site.users[1]], [site.group], []]
        for path, names in zip(paths, holders):
            self.do(site, "mkdir", path)
            self.do(site, "share", "--private", path, *names)
            self.write(site, path)
        self.add_key(site, paths[2])
        return paths

    def revoke_secrets(self, site: Site, paths: list[str]) -> None:
        """Draws at least one revocation of the access that secrets() has given."""
        key, user = site.keys[-1], site.users[1]
        ending = self.draw.choice([["key", "remove", key], ["admin", "user", "disable", key]])
        for words in self.draw.sample([["unshare", paths[0], user], ["admin", "group", "remove", site.group, user], ending], self.draw.choice([1, 2, 3, 3])):
            self.do(site, *words)
            if words is ending:
                self.disabled.add(key)

    def cross(self, site: Site, path: str, renames: bool) -> None:
        """One side renames the directory of the file PATH, and the other side deletes or closes that file or directory."""
        if path and renames:
            self.rename(site, os.path.dirname(path))
        elif path and self.draw.random() < 0.5:
            self.remove(site, path)
        elif path:
            self.chmod(site, True, self.draw.choice([path, os.path.dirname(path)]))

    def succeed(self, site: Site, path: str) -> str:
        """Renames and closes the directory of the file PATH, and gives its name to an open one. Returns the file's new path."""
        directory, renamed = os.path.dirname(path), f"{os.path.dirname(os.path.dirname(path))}/{self.fresh('d')}"
        self.renamed = True
        self.do(site, "mv", directory, renamed)
        self.do(site, *self.draw.choice([["share", "--private"], ["chmod", "700"]]), renamed)
        self.do(site, "mkdir", directory)
        self.share(site, directory)
        return f"{renamed}/{os.path.basename(path)}"

    def patch(self, site: Site) -> None:
        """Changes a file that ends in a part of a chunk, and keeps its size and time."""
        os.environ["DFS_CONFIG"] = site.config
        print(f"{site.name}: patch")
        with mounted(top := site.dir + "/mnt", "admin", "0s"):
            with open(f"{top}{TOP}/patched", "wb") as file:
                file.write(random.Random(self.fresh("")).randbytes(300000))
            os.truncate(f"{top}{TOP}/patched", 200000)
            os.utime(f"{top}{TOP}/patched", (1e9, 1e9))

    def change(self, site: Site, apart: bool = False) -> None:
        """While the sites are apart, the changes add no keys or members, because the other site could not follow them."""
        changes: list[Callable[[Site], object]] = [self.write, self.write, self.remove, self.mkdir, self.rename, self.protect, self.share, self.unshare, self.publish]
        for change in self.draw.sample(changes + [self.quota, self.people, self.add_key, self.change_key] * (not apart), 4):
            try:
                change(site)
            except Refused as refusal:
                if change != self.change_key:  # the new owner may lack access
                    raise
                print("refused:", refusal)
        for _ in range(0 if PLAIN else 3):
            self.move(site) if self.draw.random() < 0.5 else self.chmod(site, apart)
