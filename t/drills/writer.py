# SPDX-License-Identifier: MPL-2.0
"""Saves files in a thread, as the administrator and as an ordinary user of each site."""
import subprocess
import threading

from sites import BULK, Site, wait_until


class Writer:
    def __init__(self, directory: str, site: Site) -> None:
        self.people = [(side, user) for side in (site, site.other) for user in ("admin", side.users[0])]
        self.saved: dict[str, tuple[str, str]] = {}  # the site and the user of each acknowledged file
        self.directory, self.turns = directory, 0
        self.stop, self.thread = threading.Event(), threading.Thread(target=self.run)

    def run(self) -> None:
        while not self.stop.wait(0.05):
            for site, user in self.people:
                name = f"{BULK}{self.directory.split('/')[-1]}-{site.name}-{user}-{self.turns}"
                words = ["dfs-client", "--config", site.config, "--user", user, "put", "-", f"{self.directory}/{name}"]
                if subprocess.run(words, input=name.encode(), capture_output=True, check=False).returncode == 0:
                    self.saved[name] = site.name, user
            self.turns += 1

    def await_turn(self) -> None:
        """Waits until each person has begun and ended another attempt."""
        turns = self.turns
        wait_until("the writer", lambda: self.turns > turns + 1)

    def __enter__(self) -> "Writer":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop.set()
        self.thread.join()
