# SPDX-License-Identifier: MPL-2.0
"""Turns the output of the benchmarks into tables and charts, for report.py and compare.py."""
from __future__ import annotations

import json
import re
import sys
import time
from dataclasses import dataclass
from statistics import median
from typing import Any

import report_chart

Results = dict[str, dict[str, list[float]]]  # the value of each run, by system and row

CHART = "network-faults.svg"
MOOSEFS = "MooseFS, without syncs"

OFFICE_ROWS = {
    "tar x, files/s": "Unpack small files with `tar x`, files/s",
    "write one file, MB/s": "Write and sync one large file, MB/s",
    "write four files, MB/s": "Write and sync four large files, MB/s",
    "read one file, MB/s": "Read one large file, MB/s",
    "read the tree, files/s": "Read small files, files/s",
    "append 8 KiB and fsync, /s": "Append 8 KiB and sync, per second",
    "save during a large write, ms": "Save a document during a large write, ms",
    "read the tree again, files/s": "Read small files again, files/s",
    "rm -r, files/s": "Delete small files with `rm -r`, files/s",
    "rsync -a, files/s": "Copy small files with `rsync -a`, files/s",
    "SQLite transactions, /s": "SQLite transactions, per second",
    "copy in through SMB, files/s": "Copy a folder in through SMB, files/s",
    "read one file through SMB, MB/s": "Read one large file through SMB, MB/s",
    "disk writes for each file, KB": "Writes to the hard disks for each unpacked file, KB",
    "other client reads alone, /s": "A second client rereads small files, files/s",
    "other client appends alone, /s": "A second client appends and syncs, per second",
    "other client reads during tar, /s": "The second client rereads during `tar x`, files/s",
    "other client appends during tar, /s": "The second client appends during `tar x`, per second",
}
FAULTS = {
    "none": "No fault",
    "slow-port": "One port at 100 Mbit/s",
    "slow-leader-port": "The leader's port at 100 Mbit/s",
    "lossy-cable": "One cable loses 5% of the packets",
    "client-misses-leader": "The client cannot reach the leader",
    "leader-misses-host": "The leader cannot reach one host",
}
MILLIONS_ROWS = {
    "bytes of the broker's databases per file": "Size of the broker's databases, in bytes for each file",
    "pages read: start after kill -9": "Pages read for a start after `kill -9`, besides the log",
    "pages read: restart of a worker": "Pages read for the restart of a worker",
    "pages read: status": "Pages read for `status`",
    "pages read: policy for one file": "Pages read for a new policy of one file",
    "pages read: first get": "Pages read for the download of one file",
}
STORES = {"dfs": "dfs", "seaweedfs": "SeaweedFS", "minio": "MinIO"}


@dataclass
class Setup:
    version: str
    processor: str
    sha: bool
    virtual: bool
    kernel: str
    peers: dict[str, str]  # the version of each other system


def find(output: str, pattern: str) -> list[float]:
    """Returns the numbers at the places of # in PATTERN, which must match at the start of a line."""
    match = re.search("^" + pattern.replace("#", r"(\d+(?:\.\d+)?)"), output, re.M)
    if not match:
        sys.exit(f"no line matches '{pattern}' in this output:\n{output}")
    return [float(number) for number in match.groups()]


def number(value: float) -> str:
    """Rounds to three significant digits, or to two below 100."""
    rounded = float(f"{value:.3g}" if value >= 100 else f"{value:.2g}")
    return f"{rounded:,.0f}" if rounded >= 10 else f"{rounded:#.2g}"


def table(head: list[str], rows: list[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(row)} |" for row in [head, ["---"] * len(head), *rows])


def medians(results: Results) -> str:
    def cell(values: list[float]) -> str:
        value = median(values)
        return f"{value:.2f}" if value < 3 else number(value)

    titles = dict.fromkeys(title for rows in results.values() for title in rows)
    return table(["Measurement", *results],
                 [[title, *(cell(rows[title]) if title in rows else "–" for rows in results.values())] for title in titles])


def last_json(output: str) -> Any:
    return json.loads(re.findall(r"^[{].*", output, re.M)[-1])


def spread(results: Results) -> str:
    factor = max(max(values) / min(values) for rows in results.values() for values in rows.values())
    return f"The runs behind one cell differed by up to a factor of {factor:.1f}."


def loopback(files: str, commits: str, repair: str) -> dict[str, list[str]]:
    """Returns the rows of the table by short names."""
    def rate(title: str, system: str = "curve") -> str:
        return number(find(files, f"{title} +{system} +#")[0])

    def changes(system: str, clients: int) -> str:
        per_second, latency = find(commits, rf"{system}: \w+ clients={clients} depth=1 \S+ #/s p50=#us")
        return f"{number(latency / 1000)} ms" if clients == 1 else f"{number(per_second)} per second"

    ours, etcd = "dfs, 3 brokers", "etcd, 3 members"
    return {
        "put": ["Upload of 512 MiB", f"{rate('dfs put, fsynced')} MB/s", f"MooseFS, with syncs: {rate('MooseFS put, fsynced', 'mfs')} MB/s"],
        "get": ["Download of 512 MiB", f"{rate('dfs get to /dev/null')} MB/s", f"MooseFS: {rate('MooseFS get to /dev/null', 'mfs')} MB/s"],
        "small puts": ["Uploads of 4 KiB by eight clients", f"{rate('8 clients put .* each')} files/s", ""],
        "small gets": ["Downloads of 4 KiB by eight clients", f"{rate('8 clients get .* each')} files/s", ""],
        "change": ["One metadata change", changes(ours, 1), f"etcd, through its JSON gateway: {changes(etcd, 1)}"],
        "changes": ["Metadata changes by 64 clients", changes(ours, 64), f"etcd, through its JSON gateway: {changes(etcd, 64)}"],
        "pause": ["Pause when the leader is killed", f"{number(find(commits, 'leader killed .* median # ms')[0] / 1000)} s", ""],
        "repair": ["Repair after a worker with 1 GiB is killed", f"{number(find(repair, 'large chunks +median # s')[0])} s", ""],
    }


def headline(office: Results, local: dict[str, list[str]]) -> str:
    def on_hard_disks(title: str, row: str, unit: str, peer: str) -> list[str]:
        ours, theirs = (number(median(rows[OFFICE_ROWS[row]])) for rows in (office["dfs"], office[MOOSEFS]))
        return [title, f"{ours} {unit}", f"{peer}: {theirs} {unit}"]

    return table(["Measurement", "dfs", "For comparison"], [
        *(local[name] for name in ("put", "get", "small puts", "changes", "pause", "repair")),
        on_hard_disks("Hard disks: read a large file", "read one file, MB/s", "MB/s", "MooseFS"),
        on_hard_disks("Hard disks: unpack small files", "tar x, files/s", "files/s", "MooseFS, which does not sync"),
    ])


def millions(output: str) -> str:
    def cells(title: str) -> list[str]:
        return [f"{value:,.0f}" for value in find(output, f"{title} +# +#")]

    return table(["Measurement", *(f"{count} files" for count in cells("files"))],
                 [[title, *cells(row)] for row, title in MILLIONS_ROWS.items()])


def machine(setup: Setup) -> str:
    peers = [f"{name} {version}" for name, version in setup.peers.items()]
    return (f"Runs in {time.strftime('%B %Y')} measured dfs {setup.version} on a {'virtual ' * setup.virtual}machine with Linux {setup.kernel} and\n"
            f"{setup.processor}, {'with' if setup.sha else 'without'} SHA instructions.\n"
            f"The other systems were {', '.join(peers[:-1])} and {peers[-1]}.")


def render(outputs: dict[str, str], setup: Setup) -> tuple[dict[str, str], str]:
    """Returns the generated blocks of the pages, and the chart. t/lint/performance.py checks their versions."""
    office = last_json(outputs["office"])
    office = {"dfs": office["dfs"], **last_json(outputs["remedies"]), MOOSEFS: office[MOOSEFS]}
    local = loopback(outputs["files"], outputs["commits"], outputs["repair"])
    results = {
        "office": f"{medians(office)}\n\n{spread(office)}",
        "faults": f"![The duration of uploads and downloads with each network fault](../images/{CHART})",
        "scale-out": medians(last_json(outputs["scale-out"])),
        "local": table(["Measurement", "dfs", "For comparison"], list(local.values())),
        "s3": table(["Workload", *STORES.values()],
                    [[work, *(number(rates[name]) for name in STORES)] for work, rates in last_json(outputs["s3"]).items()]),
        "millions": millions(outputs["millions"]),
        "headline": headline(office, local),
    }
    source = f"dfs {setup.version} on {setup.processor}"
    chart = report_chart.draw(f"Seconds with one network fault, dfs {setup.version} (shorter is better)",
                              ["Upload, 200 MB", "Download, 200 MB", "Ten small uploads"],
                              {title: find(outputs["faults"], f"{name}: put #, get #, small #") for name, title in FAULTS.items()})
    return {"machine": machine(setup), **{name: f"Results of {source}:\n\n{text}" for name, text in results.items()}}, chart
