#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Runs a benchmark on several systems in turns, and prints the medians as a Markdown table.

Each run has a new cluster, and its output goes to stderr. The last line on stdout has every result as JSON.

benchmarks and their rows:
  three-servers   the rows of rack/three-servers; the default is most of them
  scale-out       numbers of workers; the default is 3 6 12
  put             MBxREPLICAS, on loopback; the default is 10x1 10x2 400x2

systems:
  dfs             BUILD with default settings
  replicated      BUILD with the mount option close=replicated (three-servers)
  ssd             BUILD with its metadata on SSDs (three-servers, only on request)
  earlier         the release that --earlier names
  moosefs         MooseFS without syncs, and with its metadata on an SSD (three-servers, scale-out)
"""
from __future__ import annotations

import argparse
import json
import os
import re
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

import report_tables
from report_tables import Results, find

BENCH = Path(__file__).resolve().parent


@dataclass
class System:
    title: str
    build: Path
    kind: str = "dfs"
    metadata: str = "hdd"
    mount_options: str = ""

    def run(self, script: str, *arguments: object) -> str:
        print(f"{time.strftime('%T')} {self.title}: {script}", *arguments, file=sys.stderr)
        result = subprocess.run([str(word) for word in (BENCH / script, *arguments)], text=True, check=False,
                                env={**os.environ, "DFS_BUILD": str(self.build), "MOUNT_OPTIONS": self.mount_options, "LC_ALL": "C"},
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        sys.stderr.write(result.stdout)
        if result.returncode or re.search(r"^failed: ", result.stdout, re.M):
            sys.exit(f"{script} has failed")
        return result.stdout


def parse_rows(output: str) -> dict[str, float]:
    """Returns the lines that have a title of 38 columns and a number."""
    return {title.strip(): float(value) for title, value in re.findall(r"^(\S.{37}) +(\d+\.\d+)(?:   |$)", output, re.M)}


def three_servers(system: System, rows: list[str], percent: int) -> dict[str, float]:
    os.environ["PERCENT"] = str(percent)
    output = system.run("rack/three-servers", system.kind, system.metadata, *rows)
    return {report_tables.OFFICE_ROWS.get(title, title): value for title, value in parse_rows(output).items()}


def scale_out(system: System, rows: list[str], percent: int) -> dict[str, float]:
    results = {}
    for workers in map(int, rows):
        mbit, mb = (50, 80) if workers <= 6 else (20, 80) if workers <= 12 else (12, 40)  # Two cores can fill these links.
        output = system.run("rack/scale-out", workers, mbit, max(1, mb * percent // 100), system.kind)
        put, get, sent = find(output, ".* put #, get # of .* byte read: #")
        values = {"Upload": put, "Download": get, "Bytes sent for each byte read": sent}
        if ": repair" in output:
            values["Repair"] = find(output, ".*: repair # of")[0]
        if "plain TCP" in output:
            values["Plain TCP"] = find(output, ".* plain TCP # of")[0]
        results.update({f"{title}, {workers} workers": value for title, value in values.items()})
    return results


def loopback_put(system: System, rows: list[str], percent: int) -> dict[str, float]:
    results = {}
    for row in rows:
        size, _, replicas = row.partition("x")
        mb = max(1, int(size) * percent // 100)
        output = system.run("put", system.build, mb, replicas or 2, 15 if int(size) < 100 else 3)
        results.update({f"{mb} MB, `--replicas {replicas or 2}`: {title}": value for title, value in parse_rows(output).items()})
    return results


# The function, the default systems and the default rows of each benchmark.
BENCHMARKS = {
    "three-servers": (three_servers, "dfs replicated earlier moosefs",
                      "tar write write-four read read-tree append rm save rsync sqlite smb-copy smb-read written other"),
    "scale-out": (scale_out, "dfs earlier moosefs", "3 6 12"),
    "put": (loopback_put, "dfs earlier", "10x1 10x2 400x2"),
}


def build_directory(text: str) -> Path:
    if not Path(text, "client/dfs-client").exists():
        raise argparse.ArgumentTypeError(f"{text} has no client/dfs-client")
    return Path(text).resolve()


def choose_systems(parser: argparse.ArgumentParser, args: argparse.Namespace) -> list[System]:
    known = {"dfs": System("dfs", args.build)}
    if args.benchmark == "three-servers":
        known["replicated"] = System("dfs, `close=replicated`", args.build, mount_options="close=replicated")
        known["ssd"] = System("dfs, metadata on SSDs", args.build, metadata="ssd")
    if args.earlier:
        version = subprocess.check_output([args.earlier / "client/dfs-client", "--version"], text=True).split()[1]
        known["earlier"] = System(f"dfs {version}", args.earlier)
    if args.benchmark != "put":
        known["moosefs"] = System(report_tables.MOOSEFS, args.build, kind="moosefs", metadata="ssd")
    names = args.systems.split(",") if args.systems else [name for name in BENCHMARKS[args.benchmark][1].split() if name in known]
    if not known.keys() >= set(names):
        parser.error(f"with these arguments, the systems are {', '.join(known)}")
    return [known[name] for name in names]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", metavar="BUILD", type=build_directory, help="measure the programs in this build directory")
    parser.add_argument("benchmark", choices=BENCHMARKS)
    parser.add_argument("rows", metavar="ROW", nargs="*", default=[], help="measure only these rows")
    parser.add_argument("--earlier", metavar="DIR", type=build_directory, help="also measure the release in this build directory")
    parser.add_argument("--systems", metavar="NAME,...", help="measure only these systems")
    parser.add_argument("--rounds", metavar="N", type=int, default=3, help="run each system N times (default: 3)")
    parser.add_argument("--percent", metavar="N", type=int, default=100, help="scale the amount of work (default: 100)")
    args = parser.parse_intermixed_args()
    if min(args.rounds, args.percent) < 1:
        parser.error("--rounds and --percent must be at least 1")
    os.environ["builddir"] = str(args.build)
    measure, _, default_rows = BENCHMARKS[args.benchmark]
    systems = choose_systems(parser, args)
    results: Results = {system.title: {} for system in systems}
    for turn in range(args.rounds):
        for system in systems[::-1 if turn % 2 else 1]:
            for title, value in measure(system, args.rows or default_rows.split(), args.percent).items():
                results[system.title].setdefault(title, []).append(value)
    print(report_tables.medians(results), json.dumps(results), sep="\n\n")


if __name__ == "__main__":
    main()
