# SPDX-License-Identifier: MPL-2.0
"""The episodes of a search. Each one begins and ends with a current mirror."""
import json
import os
import shutil

from failback import Failback
from interfaces import Refused
from promises import LONG, PLAIN, require
from sites import ADOPTED, BULK, TOP, Site, wait_until
from writer import Writer


class Episodes(Failback):
    def fill(self) -> str:
        """Returns a new directory whose deletion needs a confirmation."""
        name = self.fresh("d")
        os.mkdir(local := f"{self.primary.dir}/{name}")
        for i in range(1050):
            open(f"{local}/{BULK}{name}-{i}", "w").close()
        self.do(self.primary, "put", "-q", "-r", local, TOP + "/")
        self.settle()
        return f"{TOP}/{name}"

    def reuse(self, expired: bool) -> None:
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
        if expired:
            self.do(site, "admin", "history", "prune", TOP)
        self.settle()
        require(self.given or not self.mirror.is_shared_with_everyone(name), "a permission passes to another directory", name)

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
            self.secrets(self.primary)
            self.settle()
        for _ in range(2):
            if not PLAIN:
                self.unprotect(self.primary)
            self.switch()
            self.share_mirror()
            self.unshare(self.primary)
            self.revoke_copy()
            self.revoke_member()
            self.settle()
            self.change(self.primary)
            self.settle()

    def disaster(self) -> None:
        if not PLAIN and self.draw.random() < 0.7:  # the lost primary then has copies of keys
            self.switch()
            self.settle()
        self.fail_back()

    def false_alarm(self) -> None:
        """The old primary stays the primary after a forced takeover."""
        old, new = self.primary, self.mirror
        secrets = self.secrets(old)
        for _ in range(2 * self.draw.randint(0, 1)):  # both sites then have records of takeovers
            self.settle()
            self.switch()
            if self.primary is new:
                self.add_key(new)
        self.settle()
        self.promote("--lost")
        wait_until("the fence", lambda: old.record().get("late") and not new.record().get("lost"))
        self.do(old, "mirror", "remove", TOP)
        if self.draw.random() < 0.5:
            self.do(new, "mirror", "remove", TOP)
        self.primary, self.mirror = old, new
        self.write(new, TOP)
        newer = set(new.files().values())
        self.rejoin("--merge")
        require(newer <= set(old.files().values()), "the merge loses content")
        self.revoke_secrets(old, secrets)
        self.revoke_copy()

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

    def ransom(self) -> None:
        """A program rewrites each file of a large directory in place, and then renames it."""
        path = self.fill()
        dest = self.draw.choice([path, TOP])
        self.mirror.stop_link()
        print(f"{self.primary.name}: rewrite the files of {path}, and rename them into {dest}")
        for entry in list(self.primary.admin.scandir(path)):
            self.primary.store(entry.path, b"unreadable")
            self.primary.admin.rename(entry.path, f"{dest}/{os.path.basename(entry.path)}.locked")
        entries = len(list(self.mirror.admin.scandir(TOP, recursive=True)))
        self.mirror.start_link()
        if self.catch_up():  # the limit is a third of a large tree
            require(entries > 3000, "the mirror repeats the rewriting of a large directory", entries)
        else:
            self.fail_back(mass=True)

    def busy_drill(self) -> None:
        """People save files at both sites during two planned takeovers, a forced one and its failback."""
        self.do(self.primary, "mkdir", inbox := f"{TOP}/{self.fresh('d')}")
        self.do(self.primary, "share", "--write", inbox, self.primary.users[0], f"{self.mirror.users[0]}@{self.mirror.name}")
        self.settle()
        with Writer(inbox, self.primary) as writer:
            for lost in False, False, True:
                writer.await_turn()
                self.mirror.start_link()
                self.catch_up()
                self.promote(*["--lost"] * lost)
            if self.draw.random() < 0.5:
                wait_until("the fence", lambda: self.mirror.record().get("late"))
            self.mirror.stop_link()  # the writer comes before the first round
            self.rejoin()
            writer.await_turn()
        self.settle()
        missing = writer.saved.keys() - {os.path.basename(path) for path in self.primary.paths("file")}
        require(not missing, "an acknowledged file is lost", len(missing), sorted(missing)[:5])
        require(len({*writer.saved.values()}) == len(writer.people), "a user can never write", {*writer.saved.values()})

    def large_rename(self) -> None:
        self.rename(self.primary, self.fill())
        self.settle()
        if not PLAIN:  # the mirror copies a directory that leaves a private one
            large = os.path.dirname(next(path for path in self.primary.paths("file") if BULK in path))
            self.do(self.primary, "mkdir", private := f"{TOP}/{self.fresh('d')}")
            self.do(self.primary, "share", "--private", private)
            self.copied = True
            for source, dest in (large, private + "/large"), (private + "/large", large):
                self.do(self.primary, "mv", source, dest)
                self.settle()
        public = [item["path"] for item in self.primary.settings()["directories"] if "public" in item and item["path"] != TOP]
        path = self.draw.choice(public or self.primary.paths("directory"))
        self.do(self.primary, "admin", "policy", "assign", "long", path)
        self.idle_drill(renamed=path)

    def change_in_place(self) -> None:
        self.patch(self.primary)
        self.settle()
        for expired in [] if PLAIN else [False, True]:
            self.reuse(expired)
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
        secrets = [] if PLAIN else self.secrets(old)
        self.do(old, "admin", "settings", "export", "--secrets", settings)
        if secrets:
            self.revoke_secrets(old, secrets)
            self.settle()
        files, readers = old.files(), {path: old.readers(path) for path in old.paths("directory")}
        closed = self.closed_keys()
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
        if lines or secrets:  # switch() checks that those keys have returned, and nothing else
            with open(settings) as file:
                export = json.load(file)
            if secrets and self.draw.random() < 0.7:  # more than the manual advises
                export["directories"] = [item for item in export["directories"] if item["path"] != renamed]
            else:
                export = {name: export[name] for name in ("dfs_settings", "credentials")}
            self.do(old, "admin", "settings", "import", "-", data=json.dumps(export).encode())
        self.switch()
        self.do(new, "remote", "add", "--users", old.name)
        require(old.files() == files, "the rebuilt cluster lacks content")
        os.remove(settings)

    def leave_private(self, path: str) -> str:
        """The directory changes while it leaves a private one. Like the next two moves, this makes a copy at the other site."""
        site, (parent, new) = self.primary, (f"{TOP}/{self.fresh('d')}" for _ in range(2))
        for words in ["mkdir", parent], ["share", "--private", parent], ["mv", path, parent + "/d"]:
            self.do(site, *words)
        self.settle()
        self.mirror.stop_link()
        self.write(site, parent + "/d")
        self.do(site, "mv", parent + "/d", new)
        return new

    def move_aside(self, path: str) -> str:
        """Another key root takes the name."""
        self.do(self.primary, "mv", path, new := f"{TOP}/{self.fresh('d')}")
        self.primary.admin.mkdir_encrypted(path)
        self.primary.store(path + "/bystander", path.encode())
        return new

    def move_unseen(self, path: str) -> str:
        """The history no longer has the move."""
        self.mirror.stop_link()
        new = self.move_aside(path)
        self.do(self.primary, "admin", "history", "prune", TOP)
        return new

    def move_apart(self, path: str) -> str:
        """The old primary moves the directory after a forced takeover."""
        for site in self.primary, self.mirror:
            site.stop_link()
        new = self.move_aside(path)
        self.promote("--lost")
        self.rejoin()
        return new

    def rename_file(self, path: str, way: str) -> str:
        """Renames a file between two rounds, and returns its new path."""
        site, parent, name = self.primary, os.path.dirname(path), self.fresh("f")
        other, new = f"{parent}/{name}", f"{TOP}/{self.fresh('d')}"
        if way in ("replace", "rotate"):
            site.store(other, b"another file")
            self.settle()
        self.mirror.stop_link()
        if way == "rotate":
            self.do(site, "mv", other, f"{parent}/{self.fresh('f')}")
        if way == "move":
            self.do(site, "mkdir", new)
            self.do(site, *self.draw.choice([["share", "--private"], ["chmod", "755"]]), new)
            other = f"{new}/{name}"
        self.do(site, "mv", path, other)
        if way != "move" and self.draw.random() < 0.5:
            site.store(other, self.fresh("to be erased ").encode())
        if parent != TOP and way != "move" and self.draw.random() < 0.5:
            self.do(site, "mv", parent, new)
            other = f"{new}/{name}"
        return other

    def erase_renamed(self) -> None:
        """An erasure of a file's last path covers its former paths at both sites."""
        self.primary.store(path := f"{TOP}/{self.fresh('f')}", b"to be erased")
        versions: list[tuple[Site, int]] = []
        paths = []
        for way in *self.draw.sample(["rename", "move", "move", "replace", "rotate"], 5), "":
            self.settle()
            versions += [(site, site.version()) for site in (self.primary, self.mirror)]
            paths.append(path)
            path = self.rename_file(path, way) if way else path
        self.do(self.primary, "rm", "--purge", path)
        self.settle()
        self.do(self.mirror, "admin", "history", "prune", path)
        self.require_erased(versions, paths)

    def erase_replaced(self, way: str) -> None:
        """An erasure of a path covers a file whose successor has been renamed since."""
        site, (path, other, new) = self.primary, (f"{TOP}/{self.fresh('f')}" for _ in range(3))
        site.store(older := f"/{self.fresh('f')}", b"successor")
        site.store(path, b"to be erased")
        self.settle()
        secrets = [(each, each.inode(path), each.version()) for each in (site, self.mirror)]
        require(all(each.has_stored(inode, version) for each, inode, version in secrets), "the check is wrong")
        self.mirror.stop_link()
        if way == "delete":
            self.do(site, "rm", path)
        site.store(path if way == "delete" else other, b"successor")
        if way != "delete":
            self.do(site, "mv", older if way == "import" else other, path)
        if way == "merge":
            site.stop_link()
            self.promote("--lost")
            self.rejoin()
        self.settle()
        self.do(self.primary, "mv", path, new)
        self.settle()
        for each, inode, version in secrets:
            self.do(each, "admin", "history", "prune", path)
            require(not each.has_stored(inode, version), "erased content is stored", each.name, way)

    def erasure(self) -> None:
        """Erases a deleted file and shreds a moved directory at both sites."""
        for way in self.draw.sample(["delete", "save", "import", "merge"], 4):
            self.erase_replaced(way)
        self.erase_renamed()
        sites, plain, encrypted = (self.primary, self.mirror), f"{TOP}/{self.fresh('f')}", f"{TOP}/{self.fresh('d')}"
        self.primary.admin.mkdir_encrypted(encrypted)
        for path in plain, encrypted + "/f":
            self.primary.store(path, b"to be erased")
        self.settle()
        versions, former = [(site, site.version()) for site in sites], [plain]
        for move in self.draw.sample([self.leave_private, self.move_unseen, self.move_apart], 3):
            former.append(encrypted + "/f")
            encrypted = move(encrypted)
            self.settle()
            versions += [(site, site.version()) for site in sites]
        bystanders = {path: content for path, content in self.primary.files().items() if path.endswith("/bystander")}
        earlier: list[str] = self.draw.choice([[], ["--at", str(self.mirror.version())]])
        self.do(self.primary, "rm", plain)
        self.do(self.primary, "admin", "encryption", "shred", "--force", encrypted)
        if earlier:  # another key root takes the name before the mirror's shred
            self.primary.admin.mkdir_encrypted(encrypted)
            self.primary.store(encrypted + "/bystander", b"later")
            bystanders[encrypted + "/bystander"] = b"later"
        self.settle()
        self.do(self.mirror, "admin", "encryption", "shred", "--force", *earlier, encrypted)
        for site in sites:
            self.do(site, "admin", "history", "prune", plain)
        self.switch()
        self.settle()
        require(all(bystanders.items() <= site.files().items() for site in sites), "a shred destroys another directory")
        self.require_erased(versions, [*former, encrypted + "/f"])

    def require_erased(self, versions: list[tuple[Site, int]], paths: list[str]) -> None:
        for site, version in versions:
            for path in paths:
                for words in ["cat", path], ["cat", "--at", str(version), path]:
                    try:
                        require(not site.run(*words), "erased content is readable", site.name, words)
                    except Refused as refusal:
                        require(refusal.args[1] != 2, "the check is wrong", refusal)
