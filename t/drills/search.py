# SPDX-License-Identifier: MPL-2.0
"""Draws changes, takeovers and failbacks on two real clusters, and checks the promises of doc/admin/mirrors.md.

usage: search.py SEED
The search creates its clusters in the current directory, prints its steps, and stops at the first violation."""
import json
import os
import random
import re
import shutil
import subprocess
import sys
import time
from typing import Callable, Optional

from interfaces import Refused, mounted
from sites import ADOPTED, BULK, OUTSIDERS, TOP, Site, wait_until

LONG = bool(os.environ.get("DFS_LONG"))
PLAIN = bool(os.environ.get("DRILL_PLAIN"))  # no modes, ACLs, moves or shares on the mirror


class Violation(Exception):
    pass


def require(condition: object, promise: str, *details: object) -> None:
    if not condition:
        raise Violation(f"{promise}: {str(details)[:1500]}")


class Search:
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

    # --- changes ---

    def write(self, site: Site, directory: str = "") -> None:
        old = [path for path in site.paths("file") if BULK not in path and "/patched" not in path]
        path = self.draw.choice(old) if old and not directory and self.draw.random() < 0.4 else f"{directory or self.directory(site)}/{self.fresh('f')}"
        print(f"{site.name}: write {path}")
        site.store(path, self.fresh("content ").encode())

    def remove(self, site: Site, path: str = "") -> None:
        path = path or self.draw.sample([path for path in site.paths("file") if BULK not in path], 1)[0]
        self.deleted |= site.content(path)
        self.do(site, "rm", path)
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

    def reuse(self) -> None:
        """Within one round, a directory takes the name of one that is shared on the mirror."""
        site, (name, other) = self.primary, (f"{TOP}/{self.fresh('d')}" for _ in range(2))
        self.do(site, "mkdir", name, other)
        self.do(site, "share", "--private", name)
        self.write(site, other)
        self.catch_up()
        self.do(self.mirror, "share", name, "everyone")
        self.mirror.stop_link()
        self.do(site, "rm", "-r", name)
        self.do(site, "mv", other, name)
        self.settle()
        require(self.given or not self.mirror.is_shared_with_everyone(name), "a permission passes to another directory", name)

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

    def add_key(self, site: Site) -> None:
        site.keys.append(self.fresh("key"))
        self.do(site, "key", "add", "--s3", site.keys[-1], "--dir", self.directory(site))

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

    def cross(self, site: Site, path: str, renames: bool) -> None:
        """One side renames the directory of the file PATH, and the other side deletes or closes that file or directory."""
        if path and renames:
            self.rename(site, os.path.dirname(path))
        elif path and self.draw.random() < 0.5:
            self.remove(site, path)
        elif path:
            self.chmod(site, True, self.draw.choice([path, os.path.dirname(path)]))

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

    def fill(self) -> str:
        """Returns a new directory whose deletion needs a confirmation."""
        name = self.fresh("d")
        os.mkdir(local := f"{self.primary.dir}/{name}")
        for i in range(1050):
            open(f"{local}/{BULK}{name}-{i}", "w").close()
        self.do(self.primary, "put", "-q", "-r", local, TOP + "/")
        self.settle()
        return f"{TOP}/{name}"

    # --- rounds and takeovers ---

    def is_stopped(self) -> bool:
        return {"trouble", "deletions"} <= set(self.mirror.record())

    def catch_up(self) -> bool:
        """Returns false if the mirror waits for the confirmation of a deletion."""
        self.primary.store("/tick", b"")
        version = self.primary.version()
        wait_until("a round", lambda: self.is_stopped() or self.mirror.record().get("version", 0) >= version)
        return not self.is_stopped()

    def settle(self) -> None:
        """A demoted directory withdraws its access before its second round."""
        self.mirror.start_link()
        self.primary.start_link()
        require(self.catch_up() and self.catch_up(), "the mirror stops", self.mirror.record().get("trouble"))
        theirs, ours = self.primary.files(), self.mirror.files()
        require(theirs == ours, "the mirror differs", [path for path in {*theirs, *ours} if theirs.get(path) != ours.get(path)])
        for path in theirs:
            exempt = BULK in path or (self.given and self.mirror.is_shared_with_everyone(path))
            surplus = not exempt and self.mirror.readers(path) - self.primary.readers(path)
            require(not surplus, "the mirror allows what the primary denies", self.mirror.name, path, surplus)
        for key in self.revoked:
            require(not self.mirror.is_valid(key), "a revoked key works in its own cluster", key)
        self.revoked.clear()
        wanted, found = self.primary.exposure(), self.mirror.exposure()
        require(PLAIN or wanted == found, "the modes differ", [(path, wanted.get(path), names) for path, names in found.items() if wanted.get(path) != names])

    def interrupt(self, site: Site, *words: str) -> None:
        """A killed process may hold the mirror's lock for 30 s, so only the long form kills."""
        kills, delay = self.draw.random() < 0.4, self.draw.random() ** 3
        if kills and LONG:
            print(f"{site.name}: kill {' '.join(words)} after {delay:.3f} s")
            process = subprocess.Popen(["dfs-client", "--config", site.config, *words])
            time.sleep(delay)
            process.kill()
            process.wait()

    def promote(self, *options: str) -> None:
        self.interrupt(self.mirror, "mirror", "promote", *options, TOP)
        try:
            self.do(self.mirror, "mirror", "promote", *options, TOP)
        except Refused as refusal:
            require(LONG and "is already the primary" in str(refusal), "the takeover fails", refusal)
        self.primary, self.mirror, self.given = self.mirror, self.primary, False
        kept = [path for path in self.primary.paths("directory") if self.primary.is_shared_with_everyone(path)]
        require(not kept, "a permission that was given on the mirror survives a takeover", kept)

    def closed_keys(self) -> set[str]:
        """Returns the keys that the next takeover names as left without access."""
        closed = set(re.findall(r"key (\S+) is disabled here, or has lost its directory", self.mirror.warnings("mirror", "promote", "--dry-run", TOP)))
        require(self.copied or closed <= self.disabled, "a key is closed without a cause", closed)
        return closed

    def switch(self) -> set[str]:
        """Returns the keys of which the takeover warns that they lose their access."""
        before = self.primary
        readers = {path: before.readers(path) for path in before.paths("directory")}
        closed = self.closed_keys()
        self.promote()
        for path, names in readers.items():
            require(names - closed <= self.primary.readers(path) <= names, "a takeover changes the access", path, names, self.primary.readers(path))
        return closed

    def rejoin(self) -> None:
        words = "mirror", "create", f"{self.primary.name}:{TOP}", TOP
        self.interrupt(self.mirror, *words)
        try:
            self.do(self.mirror, *words)
        except Refused as refusal:
            raise Violation(f"there is no way back: {refusal}") from None

    def fail_back(self, mass: bool = False, expired: bool = False) -> None:
        """Loses the primary after its last changes, and merges them when it returns."""
        old, new = self.primary, self.mirror
        old.stop_link()
        new.stop_link()
        base, exposed_base = set(new.files().values()), new.exposed_content()
        self.share_mirror()
        revoked = {content: old.readers(path) for path, content in old.files().items() if BULK not in path}
        self.renamed, self.deleted, self.touched = False, set(), set()
        nested = [path for path in old.paths("file") if BULK not in path and os.path.dirname(path) != TOP]
        crossed, renamer = (self.draw.choice(nested), self.draw.choice([old, new])) if nested and not PLAIN else ("", old)
        private = old.private_directories()
        self.cross(old, crossed, renamer is old)
        closed = self.protect(old)
        self.unshare(old)
        self.change(old, apart=True)
        ended = [key for key in old.keys[:1] if not PLAIN and old.is_valid(key) and self.draw.random() < 0.3]
        for key in ended:
            self.do(old, "key", "remove", key)
        revoked = {content: revoked[content] - old.readers(path) for path, content in old.files().items() if content in revoked}
        sealed = tuple(path + "/" for inode, path in old.private_directories().items() if inode not in private)
        allowed = {(path, content): old.readers(path) for path, content in old.files().items() if content not in base and path.startswith(sealed)}
        self.copied |= self.renamed
        self.promote("--lost")
        self.admitted = {*old.keys, *new.keys}
        self.renamed = False
        self.cross(new, crossed, renamer is new)
        self.change(new, apart=True)
        self.revoke_copy()
        if not PLAIN and closed in new.paths("directory"):
            self.share(new, closed)
        if forgotten := not PLAIN and self.draw.random() < 0.2:
            self.do(new, "admin", "history", "prune", TOP)
        self.copied |= self.renamed and (expired or forgotten)
        if expired:
            self.do(old, "admin", "history", "prune", TOP)
        mine, before = old.files(), new.files()
        theirs = set(before.values())
        secrets = {content for path, content in mine.items() if content not in base and old.is_protected(path)}
        secrets |= {content for path, content in before.items() if new.is_protected(path)}
        opened = {(path, content) for path, content in before.items() if content in secrets and not new.is_protected(path)}  # duplicates
        sides = old.exposed_content(), new.exposed_content()
        if self.draw.random() < 0.5:
            new.start_link()
            wait_until("the fence", lambda: old.record().get("late"))
        self.rejoin()
        require(not any(new.is_valid(f"{key}@{old.name}") for key in ended), "the merge undoes the revocation of a key", ended)
        merged = new.files()
        kept = {content for content in theirs if expired or content in mine.values() or (mass and BULK.encode() in content)}
        lost = ({*mine.values(), *theirs} - base | kept) - {*merged.values()}
        require(not lost, "the merge loses content", len(lost), sorted(lost)[:5])
        returned = self.deleted - self.touched & {*merged.values()}  # a change wins over a deletion
        require(PLAIN or mass or expired or forgotten or not returned, "a deleted file returns", returned)
        exposed = [path for path, content in merged.items() if content in secrets and not new.is_protected(path) and (path, content) not in opened]
        require(not exposed, "the merge exposes content", exposed)
        for path, content in merged.items():
            back = revoked.get(content) and revoked[content] & new.readers(path) - self.admitted
            require(not back, "the merge undoes a revocation", path, back)
            gained = (path, content) in allowed and new.readers(path) - allowed[path, content] - {*old.keys, *new.keys}
            require(PLAIN or not gained, "the merge opens a private directory", path, gained)
        for content, names in new.exposed_content().items():
            for site, side in zip((old, new), sides):
                denied = exposed_base.get(content, OUTSIDERS) - side.get(content, OUTSIDERS)
                require(not names & denied, "the merge opens a mode", content, site.name, names & denied)
        if not PLAIN and self.draw.random() < 0.5:
            self.share_mirror()  # before the first round
            self.settle()
            self.switch()

    # --- episodes, which begin and end with a current mirror ---

    def work(self) -> None:
        self.change(self.primary)
        self.mirror.stop_link(kill=LONG and self.draw.random() < 0.3)
        self.change(self.primary)

    def idle_drill(self, renamed: str = "") -> None:
        """The directory RENAMED has another name for a part of the drill."""
        for _ in range(2 * self.given):  # ends the permissions that were given on the mirror
            self.switch()
            self.settle()
        before = {site: site.state(renamed) for site in (self.primary, self.mirror)}
        closed = self.switch()
        self.settle()
        for names in [(renamed, renamed + "x"), (renamed + "x", renamed)] * bool(renamed):
            self.do(self.primary, "mv", *names)
            self.settle()
        closed |= self.switch()
        self.settle()
        for site, facts in before.items():
            now = site.state(renamed)
            require(not any("public" in item for item in site.settings()["directories"] if item["path"] == renamed), "a rename keeps a bucket policy")
            gained = {fact for fact in now - facts if not fact.startswith(ADOPTED)}  # like an account, it stays without permissions
            lost = {fact for fact in facts - now if fact.split(" reads ")[0] not in closed}
            require(not lost and not gained, "a drill changes a cluster", site.name, "lost", lost, "gained", gained)

    def drill(self) -> None:
        if not PLAIN:
            self.protect(self.primary)
            self.settle()
        for _ in range(2):
            if not PLAIN:
                self.unprotect(self.primary)
            self.switch()
            self.share_mirror()
            self.unshare(self.primary)
            self.revoke_copy()
            self.settle()
            self.change(self.primary)
            self.settle()

    def disaster(self) -> None:
        self.fail_back()

    def long_absence(self) -> None:
        self.fail_back(expired=True)

    def mass_deletion(self) -> None:
        path = self.fill()
        self.mirror.stop_link()  # one round must see all deletions
        self.do(self.primary, "rm", "-r", path)
        self.mirror.start_link()
        if self.catch_up():  # earlier episodes have made the tree too large
            return
        self.fail_back(mass=True)

    def large_rename(self) -> None:
        self.rename(self.primary, self.fill())
        self.settle()
        public = [item["path"] for item in self.primary.settings()["directories"] if "public" in item and item["path"] != TOP]
        path = self.draw.choice(public or self.primary.paths("directory"))
        self.do(self.primary, "admin", "policy", "assign", "long", path)
        self.idle_drill(renamed=path)

    def change_in_place(self) -> None:
        self.patch(self.primary)
        self.settle()
        if not PLAIN:
            self.reuse()
        self.mirror.stop_link()  # a round would see the other size
        self.patch(self.primary)

    def restored(self) -> None:
        """The primary returns to a backup or to an older disk. It repeats version numbers, except after its first restore."""
        backup = f"{self.primary.dir}/{self.fresh('backup')}"
        if disk := not PLAIN and self.draw.random() < 0.5:
            self.mirror.stop_link()
            self.primary.stop_link()
            self.primary.restart(["cp", "-a", self.primary.dir + "/data/b1", backup])
        else:
            self.do(self.primary, "admin", "backup", "create", backup)
        if not disk and self.draw.random() < 0.7:
            self.mirror.stop_link()
            self.primary.stop_link()
            self.primary.restore(backup)
        self.mkdir(self.primary)
        self.do(self.primary, "admin", "user", "add", lost := self.fresh("user"), "--here")
        self.do(self.primary, "share", shared := self.directory(self.primary), lost)
        self.settle()
        self.primary.stop_link()
        self.mirror.stop_link()
        newer, version = set(self.mirror.files().values()), self.primary.version()
        self.primary.restore(backup)
        self.do(self.primary, "admin", "user", "add", heir := self.fresh("user"), "--here")  # with the same ID
        self.mkdir(self.primary)
        while self.primary.version() <= version:
            self.primary.store("/tick", b"")
        newer |= set(self.primary.files().values())
        self.mirror.start_link()
        require(not self.catch_up(), "the mirror follows its primary back in time")
        self.do(self.mirror, "remote", "add", "--users", self.primary.name)
        self.promote("--lost")
        require(heir + "@" not in self.primary.run("share", shared), "a new user inherits a permission", heir, shared)
        self.rejoin()
        require(newer <= set(self.primary.files().values()), "the merge loses content")

    def rebuilt(self) -> None:
        """Follows the manual after the destruction of the primary."""
        old, new, settings = self.primary, self.mirror, os.path.abspath(self.fresh(os.path.basename(self.primary.dir) + ".settings"))
        if renamed := "" if PLAIN else f"{TOP}/{self.fresh('d')}":  # after the export
            self.do(old, "mkdir", renamed)
            self.do(old, "share", renamed, old.users[0])
            self.settle()
        files, readers = old.files(), {path: old.readers(path) for path in old.paths("directory")}
        closed = self.closed_keys()
        self.do(old, "admin", "settings", "export", "--secrets", settings)
        old.stop_link()
        old.stop()
        shutil.rmtree(old.dir)
        self.promote("--lost")
        old.create()
        lines: list[str] = []
        try:
            self.do(old, "admin", "settings", "import", settings)
        except Refused as refusal:
            lines = refusal.args[2].decode().splitlines()
            require(lines and all("not imported: the key" in line and "directory does not exist" in line for line in lines), "the import fails", lines)
        self.do(new, "remote", "remove", old.name)
        for path, names in readers.items():
            require(names - closed <= new.readers(path) <= names, "the permissions do not return", path, names, new.readers(path))
        if renamed:
            self.rename(new, renamed)
        new.connect()
        old.connect("--users")
        self.rejoin()
        self.settle()
        if lines:  # switch() checks that those keys have returned
            self.do(old, "admin", "settings", "import", settings)
        self.switch()
        self.do(new, "remote", "add", "--users", old.name)
        require(old.files() == files, "the rebuilt cluster lacks content")
        os.remove(settings)

    def erasure(self) -> None:
        """Erases a deleted file and shreds a directory at both sites."""
        sites, plain, encrypted = (self.primary, self.mirror), f"{TOP}/{self.fresh('f')}", f"{TOP}/{self.fresh('d')}"
        self.primary.admin.mkdir_encrypted(encrypted)
        for path in plain, encrypted + "/f":
            self.primary.store(path, b"to be erased")
        self.settle()
        self.switch()
        self.settle()
        versions = [(site, site.version()) for site in sites]
        self.do(self.primary, "rm", plain)
        self.do(self.primary, "admin", "encryption", "shred", "--force", encrypted)
        self.settle()
        self.do(self.mirror, "admin", "encryption", "shred", "--force", encrypted)
        for site in sites:
            self.do(site, "admin", "history", "prune", plain)
        self.switch()
        self.settle()
        for site, version in versions:
            for path in plain, encrypted + "/f":
                for words in ["cat", path], ["cat", "--at", str(version), path]:
                    try:
                        require(not site.run(*words), "erased content is readable", site.name, words)
                    except Refused as refusal:
                        require(refusal.args[1] != 2, "the check is wrong", refusal)

    def run(self, seed: int) -> None:
        office, annex = self.primary, self.mirror
        for site in office, annex:
            site.start()
        for site in office, annex:
            site.other.connect("--users")
        office.run("mkdir", TOP)
        for _ in range(3):
            self.mkdir(office)
            self.share(office)
        for _ in range(0 if PLAIN else 3):
            self.chmod(office, False)
        self.add_key(office)
        self.set_policy(office, self.directory(office))
        annex.run("mirror", "create", f"office:{TOP}", TOP)
        self.settle()
        episodes: list[Callable[[], None]] = [self.drill, self.disaster, self.idle_drill, self.long_absence, self.mass_deletion, self.large_rename,
                                              self.change_in_place, self.erasure, self.restored, self.rebuilt, self.work]
        for episode in episodes[(seed - 1) % len(episodes)], *self.draw.choices(episodes[:4] + episodes, k=4 * LONG):
            print("episode:", episode.__name__, flush=True)
            episode()
            self.settle()


def main(seed: int) -> Optional[str]:
    search = Search(seed)
    try:
        search.run(seed)
    except Violation as violation:
        return f"VIOLATION: DFS_SEED={seed}: {violation}"
    finally:
        try:
            search.primary.stop_link()
            search.mirror.stop_link()
        finally:
            search.primary.stop()
            search.mirror.stop()
    return None


sys.exit(main(int(sys.argv[1])))
