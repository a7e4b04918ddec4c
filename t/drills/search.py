# SPDX-License-Identifier: MPL-2.0
"""Draws changes, takeovers and failbacks on two real clusters, and checks the promises of doc/admin/mirrors.md.

usage: search.py SEED
The search creates its clusters in the current directory, prints its steps, and stops at the first violation."""
import sys
from typing import Callable, Optional

from episodes import Episodes
from promises import LONG, PLAIN, Violation
from sites import TOP


class Search(Episodes):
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
        episodes[-1:-1] = [] if PLAIN else [self.ransom, self.busy_drill, self.false_alarm]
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
