#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Measures the figures of the performance page, and writes its tables, its chart and the table in the README.

The run needs root, an idle machine and about two hours. The output of each benchmark is kept in BUILD/report, and a benchmark
whose output exists there does not run again. Remove that directory to repeat all measurements.
"""
from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import report_tables

BENCH = Path(__file__).resolve().parent
TOP = BENCH.parents[1]
PROGRAMS = ["curl", "etcd", "fio", "garage", "mfsmaster", "mfsmount", "minio", "nft", "nginx", "rsync", "smbclient", "sqlite3", "weed"]
TARGETS = ["t/bench/broker_bench", "t/bench/rack/disk", "t/bench/read_latency", "t/lib/ledger"]

# The name of each output, and the command in t/bench that prints it.
COMMANDS = {
    "office": "compare.py {build} three-servers --earlier {earlier} --systems dfs,replicated,ssd,earlier,moosefs",
    "background": "rack/three-servers dfs ssd read background",
    "faults": "rack/bad-network",
    "scale-out": "compare.py {build} scale-out --earlier {earlier}",
    "put": "compare.py {build} put --earlier {earlier}",
    "files": "run {build} 512 2000 3",
    "commits": "commits {build} 50 10",
    "repair": "repair {build}",
    "idle": "idle {build}",
    "space": "space {build} 256 3",
    "encryption": "encryption {build} 256 3",
    "s3": "s3_peers.py {build} 3",
}


def describe_machine() -> str:
    cpuinfo = Path("/proc/cpuinfo").read_text()
    model = re.findall(r"^model name\s*: (.*)", cpuinfo, re.M) or [os.uname().machine]
    kind = "virtual machine" if " hypervisor" in cpuinfo else "machine"
    sha = "with" if re.search(r" (sha_ni|sha2)\b", cpuinfo) else "without"
    kernel = ".".join(os.uname().release.split(".")[:2])
    return (f"The figures were measured in {time.strftime('%B %Y')} on one {kind} with Linux {kernel} and {os.cpu_count()} cores\n"
            f"({model[0]}, {sha} SHA instructions).")


def measure(name: str, build: Path, earlier: Path) -> str:
    output = build / "report" / name
    if not output.exists():
        missing = [program for program in PROGRAMS if not shutil.which(program)]
        if missing or os.geteuid() != 0:
            sys.exit(f"the benchmarks need root, and these programs in PATH: {' '.join(missing or PROGRAMS)}")
        subprocess.run(["make", "-s", "-C", build, *TARGETS], check=True)
        command, *arguments = (word.format(build=build, earlier=earlier) for word in COMMANDS[name].split())
        print(f"{time.strftime('%T')} {command} {' '.join(arguments)}", file=sys.stderr)
        result = subprocess.run([BENCH / command, *arguments], env={**os.environ, "builddir": str(build)}, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        if result.returncode or re.search(r"^failed: ", result.stdout, re.M):
            sys.exit(f"{result.stdout}\n{command} has failed")
        output.write_text(result.stdout)
    return output.read_text()


def fill_in(page: Path, blocks: dict[str, str]) -> None:
    pattern = re.compile(r"(<!-- begin generated: ([\w-]+) -->\n).*?(<!-- end generated -->)", re.S)
    page.write_text(pattern.sub(lambda match: f"{match[1]}{blocks[match[2]]}\n{match[3]}", page.read_text()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="the build directory")
    parser.add_argument("earlier", type=Path, help="the build directory of the previous release")
    args = parser.parse_args()
    build = args.build.resolve()
    if "-Og" in (build / "compiler-flags").read_text().split():
        parser.error("this build is not optimized: run ./quickstart build")
    machine = build / "report/machine"
    machine.parent.mkdir(exist_ok=True)
    if not machine.exists():
        machine.write_text(describe_machine())
    blocks, charts = report_tables.render({name: measure(name, build, args.earlier) for name in COMMANDS})
    for page in "doc/reference/performance.md", "README.md":
        fill_in(TOP / page, {"machine": machine.read_text(), **blocks})
    for name, svg in charts.items():
        (TOP / f"doc/images/{name}.svg").write_text(svg)


if __name__ == "__main__":
    main()
