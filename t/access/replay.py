# SPDX-License-Identifier: MPL-2.0
"""Usage: replay.py WEB-PORT S3-PORT [MOUNT-PROGRAM] <SCRIPT

Replays the output of `access_sim --script` on the empty cluster of $DFS_CONFIG. It logs the steps to
stderr, and prints how often each interface allowed and denied each action. It needs root, and mounts
the cluster below the working directory.
"""
import contextlib
import json
import os
import re
import sys

from interfaces import Denied, Refused, command, mounted
from probes import Prober
from steps import Step
from world import CACHED, UNCACHED, Mismatch, Record, World


def lengthen_names(record: Record) -> Record:
    """Turns /p/a into /ppp/aaa, because the name of a bucket needs three characters."""
    for member in {"path", "to", "target", "prefix"} & set(record):
        record[member] = re.sub("[a-z]", r"\g<0>" * 3, record[member]).replace("//", "/")
    return record


def perform(world: World, step: Step) -> None:
    """Attempts a denied step through every interface, and another step through the least used one."""
    ways = step.ways()
    names = list(ways) if step.denied else [min(ways, key=lambda name: world.tally[f"{name} step ok"])]
    print(*(f"{key}={value}" for key, value in step.line.items() if key not in ("access", "setup")), "through", *names, file=sys.stderr)
    for name in names:
        try:
            ways[name]()
            result = "ok"
        except Refused as error:
            if not step.denied:
                raise Mismatch(f"the step fails through {name}: {error!r}") from None
            # A client may notice a missing or taken name before the brokers deny the request.
            result = "denied" if isinstance(error, Denied) else "refused"
            if result == "refused":
                print(f"    {error!r}", file=sys.stderr)
        if step.denied and result == "ok":
            raise Mismatch(f"the step succeeds through {name}")
        if world.model and step.actor != "admin":
            world.tally[f"{name} step {result}"] += 1


def replay(world: World, script: list[Record], program: str) -> None:
    restored = {line["at"] for line in script if line["op"] == "restore"}
    prober = Prober(world)
    command("admin", "key", "add", "--mount", "mount")
    with mounted(UNCACHED, "mount", "0s", program), contextlib.ExitStack() as cached:
        for line in script:
            step = Step(world, line)
            if step.op not in ("mount_add", "ready"):
                perform(world, step)
            if step.denied:
                continue
            step.record()
            if line["setup"]:
                continue
            if line["step"] in restored:
                world.web["admin"].post("snapshots", name=f"step{line['step']}")
            if step.op == "ready":
                cached.enter_context(mounted(CACHED, "mount", "1s", program))
            world.model = {entry["path"]: entry for entry in line["access"]}
            world.scan()
            prober.check()
        world.scan()
        prober.finish()


def main(web_port: str, s3_port: str, program: str = "dfs-mount") -> None:
    os.umask(0o022)
    world = World(int(web_port), int(s3_port))
    try:
        replay(world, [json.loads(line, object_hook=lengthen_names) for line in sys.stdin], program)
    except Mismatch as error:
        sys.exit(f"contrary to the model, {error}")
    for name, count in sorted(world.tally.items()):
        print(name, count)


if __name__ == "__main__":
    main(*sys.argv[1:])
