# SPDX-License-Identifier: MPL-2.0
"""Waits for rounds and exchanges the roles of the sites, and checks the access after each step."""
import re
import subprocess
import time

from changes import Changes
from interfaces import Refused
from promises import LONG, PLAIN, Violation, require
from sites import BULK, TOP, Site, wait_until


class Takeovers(Changes):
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

    def interrupt(self, site: Site, *words: str) -> str:
        """Returns the output. A killed process may hold the mirror's lock for 30 s, so only the long form kills."""
        kills, delay = self.draw.random() < 0.4, self.draw.random() ** 3
        if kills and LONG:
            print(f"{site.name}: kill {' '.join(words)} after {delay:.3f} s")
            process = subprocess.Popen(["dfs-client", "--config", site.config, *words], stdout=subprocess.PIPE, text=True)
            time.sleep(delay)
            process.kill()
            return process.communicate()[0]
        return ""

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

    def rejoin(self, *options: str) -> str:
        words = "mirror", "create", *options, f"{self.primary.name}:{TOP}", TOP
        killed = self.interrupt(self.mirror, *words)
        try:
            return killed + self.do(self.mirror, *words)
        except Refused as refusal:
            raise Violation(f"there is no way back: {refusal}") from None
