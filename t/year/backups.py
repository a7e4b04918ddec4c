# SPDX-License-Identifier: MPL-2.0
"""The nightly backup with its default schedule, and restores into new clusters."""
import os
import shutil
import time
from pathlib import Path

from cluster import client, client_json, note, require, run
from files import check_tree
from growth import MIB, allocated
from people import DEPARTMENTS, notice

PASSWORD = "--password-file", "../password"


class Backups:
    def __init__(self, people, files, rng):
        self.people, self.files, self.rng, self.states = people, files, rng, {}
        shutil.copytree("../empty", "repository")
        os.environ.update(DFS_BACKUP_DIR=os.path.abspath("schedules"), NIGHTS_NOTES=os.getcwd(), NIGHTS_PARTS="30", NIGHTS_FAULT="",
                          XDG_CACHE_HOME=os.path.abspath("cache"))
        client("backup", "schedule", "--time", "none", *PASSWORD, "repository")

    def call(self, *words):
        """restic reads the clock without the C library, so a wrapper gives it the date."""
        return run("dfs-client", "backup", *words, env={**os.environ, "PATH": f"{os.environ['srcdir']}/t/backup:{os.environ['PATH']}",
                                                        "NIGHTS_DATE": time.strftime("%F %T", time.gmtime(self.people.now()))})

    def run(self):
        self.call("run")
        self.states[time.strftime("%F", time.gmtime(self.people.now()))] = (
            dict(self.files.current), {person.name: person.department for person in self.people.all})

    def check(self):
        kept = client_json("backup", "list")
        dates = [backup["time"][:10] for backup in kept]
        require(set(sorted(self.states)[-14:]) <= set(dates) and len(dates) <= 14 + 8 + 12, f"backups: the repository has {dates}")
        needed = sum(size for _, size in {version for date in dates for version in self.states[date][0].values()})
        used = allocated([Path("repository")])
        require(used <= 1.2 * needed + 4 * MIB, f"backups: the repository has {used} bytes for {needed} bytes of files")
        kept.sort(key=lambda backup: backup["time"])
        for backup in kept[-1], self.rng.choice(kept[:3]):
            self.restore(backup)

    def restore(self, backup):
        files, departments = self.states[backup["time"][:10]]
        top = os.path.abspath("restored")
        config = "--config", top + "/cluster.cfg"
        run("dfs-cluster", "init", top, "--base-port", 0, "--workers", 1)
        run("dfs-cluster", "start", top)
        self.call("restore", *config, *PASSWORD, "--id", backup["id"], "repository")
        check_tree(["get", *config], files, f"the backup of {backup['time']}")
        for name, own in departments.items():
            client("admin", "user", "invite", "--here", name, *config, check=bool(own))
            for department in DEPARTMENTS:
                reads = client("cat", notice(department), "--user", name, *config, check=False).returncode == 0
                require(reads == (department == own), f"access: after a restore, {name} of {own} {'reads' if reads else 'cannot read'} {department}")
        run("dfs-cluster", "stop", top)
        shutil.rmtree(top)
        note(f"the backup of {backup['time']} restores")
