# SPDX-License-Identifier: MPL-2.0
"""Gives the cluster `a` random settings, and imports them into `b` with many interruptions.

Usage: round_trip.py SEED staged|files-first|planted
The brokers' own answers to `share --who` and `--reach` check the result independently of the export."""
import json
import random
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from faults import BrokerFaults

SEED, FLOW = sys.argv[1:]
TOP = f"/top{SEED}"
USERS = [name + SEED for name in ("anna", "ben", "cleo", "dan")]
GROUPS = [name + SEED for name in ("staff", "board")]
rng = random.Random(SEED)


def command(cluster: str, words: str, *operands: object) -> list[str]:
    return ["dfs-client", "--config", f"{cluster}/cluster.cfg", *words.split(), *map(str, operands)]


def run(cluster: str, words: str, *operands: object) -> bytes:
    return subprocess.check_output(command(cluster, words, *operands), input=b"content")


def sometimes(words: str, *operands: object) -> None:
    if rng.random() < 0.4:
        run("a", words, *operands)


def draw_accounts() -> None:
    for name in USERS:
        run("a", "admin user add -q --here", name)
    for name in USERS[:2]:
        run("a", "admin user set --external", "id-" + name, name)
    for group in GROUPS:
        run("a", "admin group add", group, *rng.sample(USERS, 2))
    for number, name in enumerate(USERS + GROUPS, 1000 + 10 * int(SEED)):
        sometimes("admin id set", name, number if name in GROUPS else f"{number}:100")
        sometimes("admin limit set --priority low --ops", number, name)
    for name in USERS:
        sometimes("quota --owner", name, "1GiB")
        sometimes("key add --s3 --read --owner", name, "app")
    run("a", "admin links --max-lifetime 9d --allow", rng.choice(GROUPS))
    run("a", "admin policy create --replicas 1 --compress on --history 3d --keep daily=2", "p" + SEED)


def draw_tree() -> dict[str, bool]:
    """Creates directories, and returns whether each one is encrypted."""
    tree = {TOP: False, TOP + "/hr": False}
    run("a", "mkdir -p", TOP + "/hr")
    run("a", "share", TOP, "everyone")
    run("a", "share --private", TOP + "/hr", USERS[0])
    for name in ("a b", "a-b", "M\udcfcller", 'back\\x41"', "größe\n"):
        parent, encrypt = rng.choice(list(tree)), rng.random() < 0.3
        path = f"{parent}/{name}"
        tree[path] = tree[parent] or encrypt
        run("a", "mkdir --encrypt managed" if encrypt else "mkdir", path)
        run("a", "share " + rng.choice(["", "--add", "--write", "--manage"]), path, rng.choice(USERS + GROUPS))
        sometimes("share --private", path)
        sometimes("share --enforce-modes", path)
        sometimes("quota --files 99", path, "2GiB")
        sometimes("admin policy assign", "p" + SEED, path)
    return tree


def store(cluster: str, directories: list[str]) -> None:
    """Stands for a copy of the files with their modes."""
    for path in directories:
        run(cluster, "mkdir -p", path)
        run(cluster, "put -q -", path + "/file")
        run(cluster, "chmod 755", path)
        run(cluster, "chmod", 600 if len(path) % 2 else 644, path + "/file")


def access(cluster: str, directories: list[str]) -> set[tuple[str, ...]]:
    return {(path, row["owner"], row["name"].split("/")[-1], action) for path in directories
            for row in json.loads(run(cluster, "share --json --who", path + "/file"))["access"]
            for action in row["actions"]}


def export(cluster: str) -> Any:
    run(cluster, "admin settings export --secrets --entries", f"{cluster}.entries", f"{cluster}.json")
    settings = json.loads(Path(f"{cluster}.json").read_text())
    del settings["credentials"]  # each cluster has its own key for the administrator
    return settings, Path(f"{cluster}.entries").read_text()


def interrupted_import(options: str, stored: list[str], status: int = 0) -> None:
    """Stops the import ever later, by an outage or by SIGKILL, until it completes with this status."""
    allowed, faults = access("a", stored), BrokerFaults()
    words = command("b", f"admin settings import --entries a.entries {options} a.json")
    faults.start()
    subprocess.run([*words, "-q", "--dry-run"], check=True)
    limit = faults.count() // 2  # the validation changes nothing
    for stops in range(200):
        limit += rng.randint(2, 9)
        faults.start("timeout", limit + 2, 2**31)
        with subprocess.Popen(words) as process:
            while stops % 2 and process.poll() is None:
                if faults.count() >= limit:
                    process.kill()
                time.sleep(0.001)
        reached = faults.count() >= limit
        faults.stop()
        assert not (extra := access("b", stored) - allowed), f"more open: {extra}"
        if process.returncode == 0 or not reached:
            break
    print(f"seed {SEED}: {stops} interruptions")
    assert process.returncode == status and stops > 0


def swap_names() -> None:
    """Two external users exchange their names, and a private directory stays with the name."""
    for old, new in ((USERS[0], "spare"), (USERS[1], USERS[0]), ("spare", USERS[1])):
        run("a", "admin user rename", old, new)
    run("a", "share", TOP + "/hr", USERS[0])
    run("a", "unshare", TOP + "/hr", USERS[1])


def main() -> None:
    draw_accounts()
    tree = draw_tree()
    store("a", list(tree))
    for path in tree:
        sometimes("chown", rng.choice(USERS), path + "/file")
    run("a", "admin user disable", USERS[-1])
    original = export("a")
    if FLOW == "planted":
        Path("a.json").write_text(Path("a.json").read_text().replace('"private": true', '"private": false'))
    if FLOW == "staged":
        interrupted_import("--stage before", [])
    first = [path for path in tree if FLOW == "staged" or not tree[path]]
    store("b", first)
    interrupted_import("", first, 1 if len(first) < len(tree) else 0)  # it reports missing entries
    store("b", [path for path in tree if path not in first])
    run("b", "admin settings import --stage after --entries a.entries a.json")
    assert export("b") == original, "the exports differ"
    assert access("b", list(tree)) == access("a", list(tree))
    for name in USERS[:-1]:
        assert run("b", "share --reach", name) == run("a", "share --reach", name)
    assert run("b", "admin settings import --entries a.entries a.json") == b"changed 0 settings\n"
    swap_names()
    later = export("a")
    run("b", "admin settings import --entries a.entries a.json")
    assert export("b") == later, "the exports differ after the renames"


main()
