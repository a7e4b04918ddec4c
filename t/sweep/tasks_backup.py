# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for "dfs-client backup". The shell test creates the source and the repositories."""
import json

import dfs
from engine import Place, Task, main
from faults import LOCAL_CLIENT, BrokerFaults, HelperFaults
from state import digest, query, read

RESTIC = "restic -r repo -p ../password --no-cache --no-lock"
Facts = dict[tuple[str, ...], object]


def schedule(place: Place) -> None:
    place.shell("cp -r ../empty repo && DFS_BACKUP_DIR=$PWD/own dfs-client backup schedule --config ../source/cluster.cfg "
                "--time none --password-file ../password repo", "admin")


def complete_backup(place: Place) -> Facts:
    backups = json.loads(place.shell(f"{RESTIC} snapshots --json --tag dfs-state=complete"))
    paths = ["lists/manifest.jsonl", "lists/entries.jsonl", "files/top/a", "files/top/hr/pay"] if backups else []
    return {("entry", path): place.shell(f"{RESTIC} dump {backups[0]['id']} /dfs/{path} | cksum") for path in paths}


def new_cluster(place: Place) -> None:
    place.shell("dfs-cluster init new --base-port 0 --workers 1 --replicas 1 --master-key && dfs-cluster start new", "admin")


def restored(place: Place) -> Facts:
    config = place.local + "/new/cluster.cfg"
    facts: Facts = {}
    admin = dfs.Client(config=config, user="admin")
    for entry in admin.scandir("/top", recursive=True) if admin.exists("/top") else []:
        facts["entry", entry.path] = entry.mode, entry.target
        if entry.type != "file":
            continue
        facts["content", entry.path] = digest(read(admin, entry.path))
        if not admin.encryption(entry.path):
            facts["exposed", entry.path, "as plaintext"] = True
        if '"ben"' in json.dumps(query("share", "--who", entry.path, config=config)):
            facts["exposed", entry.path, "to ben"] = True
    return facts


def tasks(suffix: str, injector: type, client: str) -> list[Task]:
    return [
        Task("run" + suffix, schedule, lambda place: place.shell(f"DFS_BACKUP_DIR=$PWD/own {client}backup run -q"), complete_backup,
             injector=injector),
        Task("restore" + suffix, new_cluster,
             lambda place: place.shell(client + "backup restore -q --config new/cluster.cfg --password-file ../password ../repo", "admin"),
             restored, cleanup=lambda place: place.shell("dfs-cluster stop new", "admin"), injector=injector),
    ]


main(tasks("", BrokerFaults, "dfs-client ") + tasks("-restic", HelperFaults, LOCAL_CLIENT))
