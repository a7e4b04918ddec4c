# SPDX-License-Identifier: MPL-2.0
"""Applies disk faults to one cluster for SECONDS, and checks the processes that never restart for growth."""
import os
import random
import re
import statistics
import sys
import time
from pathlib import Path

from case import conclude, copy_template, describe, start_workload
from cluster import BROKERS, WORKERS, Mount, Violation, note, require
from disk_case import DiskCase
from workload import lengthen_log

SPARED = ["b1", "w1", "g1", "mount", "early"]
# The permitted growth from the second to the last quarter of the run. Pools of connections fill during the first one.
SLACK = {"RssAnon": 8192, "RssShmem": 2048, "Threads": 2}
DESCRIPTOR_SLACK = 8
# A worker keeps the stream of a finished client for up to 120 seconds, so its descriptors follow the rate of requests.
REST_SECONDS = 135


def measure(node):
    process = Path(f"/proc/{node.pid()}")
    status = dict(re.findall(r"(RssAnon|RssShmem|Threads):\s*(\d+)", (process / "status").read_text()))
    if not isinstance(node, Mount):  # The value would include a database on tmpfs.
        status["RssShmem"] = 0
    return {"descriptors": len(os.listdir(process / "fd")), **{key: int(value) for key, value in status.items()}}


def descriptors_at_rest(cluster, workload):
    with workload.paused():
        time.sleep(REST_SECONDS)
        return {name: measure(cluster.nodes[name])["descriptors"] for name in SPARED}


def check_growth(samples, first, last):
    quarter, grown = max(len(samples) // 4, 1), []
    for name in SPARED:
        note(f"{name}: descriptors at rest went from {first[name]} to {last[name]}")
        if last[name] > first[name] + DESCRIPTOR_SLACK:
            grown.append(f"descriptors of {name} grew from {first[name]} to {last[name]}")
        for key, slack in SLACK.items():
            values = [sample[name][key] for sample in samples]
            early, late = statistics.median(values[quarter:2 * quarter]), statistics.median(values[-quarter:])
            noise = statistics.median(abs(after - before) for before, after in zip(values, values[1:]))  # mostly from connections
            note(f"{name}: {key} went from {early} to {late}, and changes by {noise} between samples")
            if late > early + slack + noise:
                grown.append(f"{key} of {name} grew from {early} to {late}")
    require(not grown, "; ".join(grown))


def main(seconds, seed):
    rng, cluster, samples = random.Random(seed), copy_template(), []
    with open("c/cluster.cfg", "a") as config:  # The workload needs most of the hour to fill a worker's default cache.
        config.write("\ncache\n    size = 2MiB\n")
    for name in sorted(set(BROKERS + WORKERS) - set(SPARED)):
        cluster.nodes[name].use_own_file_system()
        cluster.nodes[name].use_bad_disk()
    workload = start_workload(cluster, seed)
    lengthen_log(17)  # The workload alone needs over an hour to fill a broker's log cache of 16 MiB.
    deadline, first = time.monotonic() + int(seconds), None
    try:
        while time.monotonic() < deadline or len(samples) < 2:
            case = DiskCase(cluster, rng, {"source": "older", "chunks": "move"}, SPARED)
            note(describe(case.plan))
            case.run(workload)
            samples.append({name: measure(cluster.nodes[name]) for name in SPARED})
            note(describe(samples[-1]))
            if not first and deadline - time.monotonic() < int(seconds) * 0.75:
                first = descriptors_at_rest(cluster, workload)
        workload.stop()
        check_growth(samples, first, descriptors_at_rest(cluster, workload))
    except Violation as violation:
        conclude(1, f"violation: after {len(samples)} faults: {violation}")
    conclude(0, f"passed: {len(samples)} faults: the longest pause was {workload.longest_pause:.1f} s")


main(*sys.argv[1:])
