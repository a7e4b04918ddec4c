# SPDX-License-Identifier: MPL-2.0
"""Turns the output of the benchmarks into tables and charts, for report.py and compare.py."""
from __future__ import annotations

import json
import re
import sys
from statistics import median

import report_chart

Results = dict[str, dict[str, list[float]]]  # the value of each run, by system and row

TIE = 1.3  # repeated runs on one machine differ by about this factor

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
SCALE_ROWS = ["Upload", "Download", "Plain TCP", "Bytes sent for each byte read"]
FAULTS = {
    "none": "No fault",
    "slow-port": "One port at 100 Mbit/s",
    "very-slow-port": "One port at 10 Mbit/s",
    "slow-leader-port": "The leader's port at 100 Mbit/s",
    "lossy-cable": "One cable loses 5% of the packets",
    "wrong-mtu": "One host drops large packets",
    "client-misses-host": "The client cannot reach one host",
    "client-misses-leader": "The client cannot reach the leader",
    "two-hosts-apart": "Two hosts cannot reach each other",
    "leader-misses-host": "The leader cannot reach one host",
}
OPTIONS = {
    "put of random data, with compression": "Upload of random data, with compression",
    "put of text, with compression": "Upload of text, with compression",
    "put of text over 1 Gbit/s, with compression": "The same over a link of 1 Gbit/s",
    "put until coded, with --code-after 0": "Upload until all chunks have a 4+2 code, with `--code-after 0`",
    "get of coded chunks": "Download of coded chunks",
    "get of coded chunks with two shards lost": "The same with two workers lost",
    "put of random data, managed": "Upload to an encrypted directory",
    "get of random data, managed": "Download from an encrypted directory",
}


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


def link_mbit(workers: int) -> int:
    """Returns a rate at which two cores can fill the links of scale-out."""
    return 50 if workers <= 6 else 20


def background(output: str) -> str:
    idle = find(output, "read one file, MB/s +#")[0]
    scrub, coding, repair = (find(output, f"read one file during {work}, MB/s +#")[0] / idle for work in ("scrub", "coding", "repair"))
    return (f"A large read keeps {scrub:.0%} of its speed during a scrub, {coding:.0%} during erasure coding, and {repair:.0%}\n"
            "during the repair of a lost server.")


def local(outputs: dict[str, str]) -> list[list[str]]:
    def one(name: str, pattern: str, divisor: float = 1) -> str:
        return number(find(outputs[name], pattern)[0] / divisor)

    def commits(system: str, clients: int) -> str:
        rate, latency = find(outputs["commits"], rf"{system}: \w+ clients={clients} depth=1 \S+ #/s p50=#us")
        return f"{number(latency / 1000)} ms" if clients == 1 else f"{number(rate)} per second"

    ours, etcd = "dfs, 3 brokers", "etcd, 3 members"
    return [
        ["Upload of 512 MiB", f"{one('files', 'dfs put, fsynced +curve +#')} MB/s", f"MooseFS: {one('files', 'MooseFS put, .* mfs +#')} MB/s"],
        ["Download of 512 MiB", f"{one('files', 'dfs get to /dev/null +curve +#')} MB/s",
         f"MooseFS: {one('files', 'MooseFS get .* mfs +#')} MB/s"],
        ["Uploads of 4 KiB by eight clients", f"{one('files', '8 clients put .* curve +#')} files/s", ""],
        ["Downloads of 4 KiB by eight clients", f"{one('files', '8 clients get .* curve +#')} files/s", ""],
        ["One metadata change, with three brokers", commits(ours, 1), f"etcd: {commits(etcd, 1)}"],
        ["Metadata changes by 64 clients", commits(ours, 64), f"etcd: {commits(etcd, 64)}"],
        ["Pause when the leader is killed", f"{one('commits', 'leader killed .* median # ms', 1000)} s", ""],
        ["Repair after a worker with 1 GiB is killed", f"{one('repair', 'large chunks +median # s')} s", ""],
        ["Repair after a worker with 12,000 small chunks is killed", f"{one('repair', 'small chunks +median # s')} s", ""],
        ["CPU use of three idle brokers, three workers and a gateway", f"{one('idle', 'all .* # % of a core')}% of one core", ""],
    ]


def verdict(rates: dict[str, float]) -> str:
    ratio = rates["dfs"] / max(rate for name, rate in rates.items() if name != "dfs")
    return "faster" if ratio > TIE else "slower" if ratio < 1 / TIE else "a tie"


def render(outputs: dict[str, str]) -> tuple[dict[str, str], dict[str, str]]:
    """Returns the generated blocks of the pages, and the charts."""
    faults = {title: find(outputs["faults"], f"{name}: put #, get #, small #") for name, title in FAULTS.items()}
    s3: dict[str, dict[str, float]] = json.loads(outputs["s3"].splitlines()[-1])
    stores = {"dfs": "dfs", "seaweedfs": "SeaweedFS", "minio": "MinIO", "garage": "Garage"}
    rows = local(outputs)
    blocks = {
        **{name: medians(json.loads(outputs[name].splitlines()[-1])) for name in ("office", "scale-out", "put")},
        "background": background(outputs["background"]),
        "local": table(["Measurement", "dfs", "For comparison"], rows),
        "options": table(["Measurement", "Relative speed"],
                         [[title, f"{find(outputs['space'] + outputs['encryption'], f'{key} +#')[0]:.2f}"] for key, title in OPTIONS.items()]),
        "s3": table(["Workload", *stores.values(), "dfs against the best other"],
                    [[work, *(number(rates[name]) if name in rates else "–" for name in stores), verdict(rates)] for work, rates in s3.items()]),
        "headline": table(["Measurement", "Result"], [rows[i][:2] for i in (0, 1, 2, 4, 6, 7)]),
    }
    charts = {
        "network-faults": report_chart.draw("Seconds with one network fault (shorter is better)",
                                            ["Upload, 200 MB", "Download, 200 MB", "Ten small uploads"], faults),
    }
    return blocks, charts
