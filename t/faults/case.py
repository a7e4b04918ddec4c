# SPDX-License-Identifier: MPL-2.0
"""Runs one case on a copy of the template. The arguments are KEY=VALUE, and the seed decides whatever they leave open."""
import os
import random
import sys
from pathlib import Path

from clock_case import ClockCase
from cluster import Cluster, Mount, Violation, eventually, require, run
from disk_case import DiskCase
from workload import S3, Command, Library, Mounted, Workload

CLOCK_SHARE = 0.1


def copy_template():
    run("cp", "-a", "../template/c", "c")
    cluster = Cluster()
    cluster.nodes["mount"] = Mount("mount")
    if not Path("c/release-4").exists():
        cluster.nodes["early"] = Mount("early", "replicated")
    return cluster


def start_workload(cluster, seed):
    cluster.start()
    cluster.wait_for_health()
    require(eventually(cluster.is_serving), "the cluster does not serve")
    workload = Workload(seed)
    for interface in Library(), Command(cluster.command), Mounted("mount"), S3():
        workload.add(interface)
    if "early" in cluster.nodes:
        workload.add(Mounted("early"))
        require(eventually(lambda: cluster.carried("accepted")), "the log carries no chunk")
    return workload


def describe(plan):
    return " ".join(f"{key}={value}" for key, value in plan.items())


def conclude(status, text):
    """Exits without waiting for requests that hang."""
    print(text.replace("\n", " "), flush=True)
    os._exit(status)


def main():
    given = {"seed": "1", **dict(word.split("=", 1) for word in sys.argv[1:])}
    rng, cluster = random.Random(given["seed"]), copy_template()
    is_clock = given.get("fault", "clock" if rng.random() < CLOCK_SHARE else "") == "clock"
    case = (ClockCase if is_clock else DiskCase)(cluster, rng, given)
    case.prepare()
    try:
        workload = start_workload(cluster, given["seed"])
        case.run(workload)
        workload.stop()
    except Violation as violation:
        conclude(1, f"violation: {describe(case.plan)}: {violation}")
    conclude(0, f"passed: {describe(case.plan)}: the longest pause was {workload.longest_pause:.1f} s")


if __name__ == "__main__":
    main()
