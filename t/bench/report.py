#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Measures the results of the performance page, and writes its tables, its chart and the table in the README.

The run needs root, an idle machine and about 70 minutes. It first names the programs and the disk space that are missing.

The output of each part is kept below BUILD/report, so a second run repeats only the parts that failed or were interrupted. An
output is reused only with the same command, the same programs, and on the same machine since its last boot. Remove that
directory to repeat all measurements.
"""
from __future__ import annotations

import argparse
import hashlib
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import report_tables
import scale

BENCH = Path(__file__).resolve().parent
TOP = BENCH.parents[1]
PAGES = ["doc/reference/performance.md", "README.md"]
PROGRAMS = "curl etcd fio ip losetup mfschunkserver mfsmaster mfsmount mfssetgoal minio mkfs.ext4 nft openssl tc weed".split()
TARGETS = ["all", "t/bench/broker_bench", "t/bench/fill", "t/bench/rack/disk", "t/lib/ledger"]
MEASURED = ["broker/dfs-broker", "worker/dfs-worker", "client/dfs-client", "client/dfs-gateway", "client/dfs-mount",
            "client/.libs/libdfs.so.0"]
PEERS = {"MooseFS": "mfsmaster -v", "etcd": "etcd --version", "SeaweedFS": "weed version", "MinIO": "minio --version"}
FILES = 20_000_000


def commands(build: Path, percent: int) -> dict[str, list[str]]:
    """Returns the command in t/bench for each part."""
    def part(amount: int) -> int:
        return max(1, amount * percent // 100)

    compare = f"compare.py BUILD --percent {percent}"
    lines = {
        "office": f"{compare} three-servers tar write read read-tree append save --systems dfs,moosefs --rounds {part(3)}",
        "remedies": f"{compare} three-servers tar append --systems replicated,ssd --rounds {part(3)}",
        "faults": f"rack/bad-network {' '.join(report_tables.FAULTS)}",
        "scale-out": f"{compare} scale-out 12 24 --rounds {part(3)}",
        "files": f"run BUILD {part(512)} {part(2000)} {part(3)}",
        "commits": f"commits BUILD {part(50)} {part(5)}",
        "repair": f"repair BUILD {part(1024)} 0 {part(3)} first",
        "s3": f"s3_peers.py BUILD {part(3)} short",
        "millions": f"scale.py BUILD {part(FILES // 100)} {part(FILES)} --events --one-broker",
    }
    return {name: [str(build) if word == "BUILD" else word for word in line.split()] for name, line in lines.items()}


def version_of(*command: str | Path) -> str:
    output = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout
    match = re.search(r"\d{4}-\d\d-\d\d|\d+(\.\d+)+", output)
    if not match:
        sys.exit(f"{command[0]} has printed no version:\n{output}")
    return match[0]


def describe(build: Path) -> report_tables.Setup:
    cpuinfo = Path("/proc/cpuinfo").read_text()
    model = re.findall(r"^model name\s*: (.*)", cpuinfo, re.M) or [os.uname().machine]
    return report_tables.Setup(version=version_of(build / "client/dfs-client", "--version"),
                               processor=f"{os.cpu_count()} cores ({' '.join(model[0].split())})",
                               sha=bool(re.search(r" (sha_ni|sha2)\b", cpuinfo)), virtual=" hypervisor" in cpuinfo,
                               kernel=".".join(os.uname().release.split(".")[:2]),
                               peers={name: version_of(*command.split()) for name, command in PEERS.items()})


def output_directory(build: Path, setup: report_tables.Setup, percent: int) -> Path:
    """Clones of a virtual machine share their machine ID, so the boot ID identifies the machine."""
    digest = hashlib.sha256(f"{setup} {percent}".encode())
    for path in Path("/proc/sys/kernel/random/boot_id"), *(build / name for name in MEASURED):
        digest.update(path.read_bytes())
    return build / "report" / digest.hexdigest()[:16]


def measure(command: list[str], output: Path, environment: dict[str, str]) -> bool:
    """Creates OUTPUT, whose first line is the command, unless an earlier run has done so. Returns false after a failure."""
    heading = f"# {' '.join(command)}\n"
    if output.exists() and output.read_text().startswith(heading):
        return True
    log, begun = output.with_suffix(".log"), time.monotonic()
    print(f"{time.strftime('%T')} {output.name}: writing {log}", file=sys.stderr)
    log.write_text(heading)
    with log.open("a") as file:
        status = subprocess.run([str(BENCH / command[0]), *command[1:]], env={**os.environ, **environment},
                                stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False).returncode
    if status or re.search(r"^failed: ", log.read_text(), re.M):
        print(f"{log.read_text()}\n{output.name} has failed", file=sys.stderr)
        return False
    log.replace(output)
    print(f"{time.strftime('%T')} {output.name}: took {time.monotonic() - begun:.0f} s", file=sys.stderr)
    return True


def fill_in(text: str, blocks: dict[str, str]) -> str:
    pattern = re.compile(r"(<!-- begin generated: ([\w-]+) -->\n).*?(<!-- end generated -->)", re.S)
    return pattern.sub(lambda match: f"{match[1]}{blocks[match[2]]}\n{match[3]}", text)


def write_pages(outputs: dict[str, str], setup: report_tables.Setup, top: Path) -> None:
    blocks, chart = report_tables.render(outputs, setup)
    files = {page: fill_in((TOP / page).read_text(), blocks) for page in PAGES}
    for name, text in {**files, f"doc/images/{report_tables.CHART}": chart}.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
        print(f"wrote {top / name}")


def check_machine(percent: int) -> None:
    missing = [program for program in PROGRAMS if not shutil.which(program)]
    if missing:
        sys.exit(f"these programs are not in PATH: {' '.join(missing)}")
    scale.check_disk(FILES * percent // 100, brokers=1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", metavar="BUILD", type=Path, help="measure the programs in this build directory")
    parser.add_argument("--percent", metavar="N", type=int, default=100,
                        help="try the benchmarks with N%% of the work, and write the pages below BUILD/report")
    args = parser.parse_args()
    build, trial = args.build.resolve(), args.percent < 100
    if not 1 <= args.percent <= 100:
        parser.error("--percent must be between 1 and 100")
    if not (build / "compiler-flags").exists() or not trial and "-Og" in (build / "compiler-flags").read_text().split():
        parser.error(f"{args.build} has no optimized build: run ./quickstart build")
    check_machine(args.percent)
    subprocess.run(["make", "-s", f"-j{os.cpu_count()}", "-C", build, *TARGETS], check=True)
    setup = describe(build)
    directory = output_directory(build, setup, args.percent)
    directory.mkdir(parents=True, exist_ok=True)
    environment = {"builddir": str(build), "DFS_BUILD": str(build), "PERCENT": str(args.percent), "PLAIN_TCP": "no", "LC_ALL": "C"}
    parts = commands(build, args.percent)
    failed = [name for name, command in parts.items() if not measure(command, directory / name, environment)]
    if failed:
        sys.exit(f"no page was written, because these parts have failed: {' '.join(failed)}")
    write_pages({name: (directory / name).read_text() for name in parts}, setup, directory if trial else TOP)


if __name__ == "__main__":
    main()
