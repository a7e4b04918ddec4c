# SPDX-License-Identifier: MPL-2.0
"""Changes both sites while they are apart, and checks their merge."""
import os

from promises import PLAIN, require
from sites import BULK, OUTSIDERS, TOP, wait_until
from takeovers import Takeovers


class Failback(Takeovers):
    def fail_back(self, mass: bool = False, expired: bool = False) -> None:
        """Loses the primary after its last changes, and merges them when it returns."""
        old, new = self.primary, self.mirror
        old.stop_link()
        new.stop_link()
        base, exposed_base = set(new.files().values()), new.exposed_content()
        self.share_mirror()
        self.revoke_copy()
        unseen = set(self.revoked)  # no round brings these revocations to the keys' own cluster
        revoked = {content: old.readers(path) for path, content in old.files().items() if BULK not in path}
        self.renamed, self.deleted, self.touched = False, set(), set()
        nested = [path for path in old.paths("file") if BULK not in path and os.path.dirname(path) != TOP]
        crossed, renamer = (self.draw.choice(nested), self.draw.choice([old, new])) if nested and not PLAIN else ("", old)
        private = old.private_directories()
        self.cross(old, crossed, renamer is old)
        closed = self.protect(old)
        self.unshare(old)
        self.change(old, apart=True)
        common = {path: content for path, content in sorted(old.files().items() & new.files().items()) if path in nested and not PLAIN}
        if rewritten := self.draw.choice(list(common)) if common and self.draw.random() < 0.5 else "":
            print(f"{old.name}: write {rewritten}")
            old.store(rewritten, b"re" + common[rewritten])
        ended = [key for key in old.keys[:1] if not PLAIN and old.is_valid(key) and self.draw.random() < 0.3]
        for key in ended:
            self.do(old, "key", "remove", key)
        revoked = {content: revoked[content] - old.readers(path) for path, content in old.files().items() if content in revoked}
        sealed = tuple(path + "/" for inode, path in old.private_directories().items() if inode not in private)
        allowed = {(path, content): old.readers(path) for path, content in old.files().items() if content not in base and path.startswith(sealed)}
        if late := "" if PLAIN else f"{TOP}/{self.fresh('d')}":
            for words in ["mkdir", late], ["share", late, old.users[0]], ["quota", late, "1GiB"]:
                self.do(old, *words)
        self.copied |= self.renamed
        self.promote("--lost")
        self.admitted = set()
        self.renamed = False
        self.cross(new, crossed, renamer is new)
        self.change(new, apart=True)
        self.revoke_copy()
        self.revoke_member()
        ended = [key for key in ended if key not in self.revoked]  # a renewed copy is a new key of the new primary
        if not PLAIN and closed in new.paths("directory"):
            self.share(new, closed)
        former = self.succeed(new, rewritten) if rewritten and new.files().get(rewritten) == common[rewritten] else ""
        admitted = (new.readers(former), new.exposure()[former]) if former else None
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
        duplicates = {content for _, content in opened}  # the old primary may have moved them to another open place
        opened |= {(path, content) for path, content in mine.items() if content in duplicates and not old.is_protected(path)}
        sides = old.exposed_content(), new.exposed_content()
        could_read = {content: new.readers(path) for path, content in before.items() if revoked.get(content)}
        valid = {key for key in (*old.keys, *new.keys) if old.is_valid(key) or old.is_valid(f"{key}@{new.name}")}
        if self.draw.random() < 0.5:
            new.start_link()
            wait_until("the fence", lambda: old.record().get("late"))
        print(report := self.rejoin())
        if late and "sent " in report:  # otherwise a killed command has completed the merge
            require(f"{old.users[0]} on {late}/" in report and f"quota of {late}/" in report, "the merge omits a setting without a word", late)
        require(not any(new.is_valid(key) for key in unseen), "the merge misses the revocation of a copy", unseen)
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
            back = revoked[content] & new.readers(path) - self.admitted if revoked.get(content) else set()
            if f"{path} stays in its protected directory" in report:  # the merge has refused the move that took it from them
                back -= could_read.get(content, set())
            elif back and new.is_protected(path):  # a private directory does not stop the key of an administrator
                back -= could_read.get(content, set()) & valid
            require(not back, "the merge undoes a revocation", path, back)
            gained = new.readers(path) - allowed[path, content] - {*old.keys, *new.keys} if (path, content) in allowed else set()
            require(PLAIN or not gained, "the merge opens a private directory", path, gained)
            if admitted and content == b"re" + common[rewritten]:
                gained = new.readers(path) - admitted[0] | new.exposure()[path] - admitted[1]
                require(not gained, "a new directory opens the files of its namesake", path, gained)
        for content, names in new.exposed_content().items():
            for site, side in zip((old, new), sides):
                denied = exposed_base.get(content, OUTSIDERS) - side.get(content, OUTSIDERS)
                require(not names & denied, "the merge opens a mode", content, site.name, names & denied)
        if not PLAIN and self.draw.random() < 0.5:
            self.share_mirror()  # before the first round
            self.settle()
            self.switch()
