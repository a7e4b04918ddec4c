# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for cp -r, and for a mv that takes several requests."""
from engine import Task, main
from state import query

TREE = {"in/src/a": b"public", "in/src/d/pay": b"salaries"}
ADMIN = "dfs-client --user admin"
BUCKET = f"{ADMIN} bucket set --versioning enabled $TOP"
MODES = f"{ADMIN} share --enforce-modes $TOP/in"
POLICY = f"{ADMIN} admin policy assign long $TOP/in/src/d"
PRIVATE = f"{ADMIN} share --manage $TOP anna; dfs-client share --private $TOP/in/src/d"
SNAPSHOT = "echo | dfs-client put --json - $TOP/mark | grep -Po '\"version\": *\\K[0-9]+' >../at; dfs-client rm $TOP/in/src/a"
MOVE_TREE = "dfs-client mv $TOP/in/src $TOP/out/dst"
MOVE_FILE = "dfs-client mv $TOP/in/src/a $TOP/out/a"
COPY = "dfs-client cp -r $TOP/in/src/. $TOP/out/dst"


def with_policies(place):
    facts = place.state()
    names = [key[1] for key in facts if key[0] == "entry" and key[1].endswith("/pay")]
    return facts | {("policy", name): query("stat", f"{place.top}/{name}")["policy"] for name in names}


def task(name, script, *settings, keys=(), **options):
    """The directories in `keys` get their own keys before the files are stored. The commands in `settings` run afterward."""
    def prepare(place):
        place.shell("".join(f"dfs-client mkdir -p --encrypt managed $TOP/{path}; " for path in keys) + "dfs-client mkdir -p $TOP/out")
        place.store(TREE)
        place.shell("; ".join(settings))
    return Task(name, prepare, lambda place: place.shell(script), **options)


main([
    task("mv-in-bucket", MOVE_TREE, BUCKET),
    task("mv-private-into-bucket", MOVE_TREE, PRIVATE, BUCKET + "/out"),
    task("mv-private-in-bucket", MOVE_TREE, PRIVATE, BUCKET),
    task("mv-settings-across-keys", MOVE_TREE, PRIVATE, POLICY, BUCKET + "/out", keys=["out"], observe=with_policies),
    task("mv-across-keys", MOVE_TREE, keys=["in", "out", "in/src/d"]),
    task("mv-out-of-modes", MOVE_TREE, MODES),
    task("mv-inherit-policy", MOVE_TREE + " --inherit-policy", POLICY, keys=["out"], observe=with_policies),
    task("mv-file-across-keys", MOVE_FILE, keys=["in", "out"]),
    task("mv-file-into-bucket", MOVE_FILE, MODES, BUCKET + "/out"),
    task("cp", COPY),
    task("cp-protected", COPY, PRIVATE, keys=["in/src/d"]),
    task("cp-across-keys", COPY, keys=["in", "out"]),
    task("cp-at", COPY + " --at $(cat ../at)", PRIVATE, SNAPSHOT),
])
