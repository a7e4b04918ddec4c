# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for the bucket tier. The worker `cold` reaches the server in ./s3 through the proxy."""
import functools
import hashlib
import json
import os
import random
import re
import subprocess
import time
from pathlib import Path

from engine import Place, Task, main
from http_faults import HttpFaults
from state import connect, read

SIZE = 1100000  # a smaller chunk would stay on the disks
PROBE = "bytes=0-67"  # the CRC table of such a chunk
WAIT_SECONDS = 120


def wait_for(condition):
    """Gives up silently, because the observed facts then show the violation."""
    deadline = time.monotonic() + WAIT_SECONDS
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.3)


def output_of(*command):
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE).stdout)


def is_healthy():
    return output_of("dfs-client", "status", "--json")["health"] == "ok"


def replicas_on_disks():
    storage = output_of(os.environ["builddir"] + "/t/lib/storage")
    return storage["ssd"]["copies"] + storage["hdd"]["copies"]


def objects(place):
    return len(list(Path("s3/objects").glob(f"*{place.digest}*")))


class TierFaults(HttpFaults):
    """Puts the proxy in front of the worker, and lets the worker claim its folder."""

    digest = ""  # of the chunk of the current run

    def __init__(self, mode="ok", without=()):
        super().__init__(int(Path("s3/port").read_text()))
        self.failures = [name for name in self.failures if name not in without]
        Path("s3/mode").write_text(mode)
        config = Path("c/cluster.cfg")
        config.write_text(re.sub(r"http://127.0.0.1:\d+(?=/cold)", self.url, config.read_text()))
        subprocess.run(["dfs-cluster", "-q", "restart", "c", "cold"], check=True)
        wait_for(is_healthy)
        in_bucket(Place())

    def belongs_to_task(self, request):
        """The periodic probes would make the count depend on the speed of the machine."""
        if ".v1" in request.path:
            return self.digest in request.path and request.headers["Range"] != PROBE
        return "dfs-owner" in request.path and self.requests > 0


def on_disks(place):
    place.data = random.Random(place.name).randbytes(SIZE)
    place.digest = TierFaults.digest = hashlib.sha256(place.data).hexdigest()
    place.store({"file": place.data})
    wait_for(lambda: replicas_on_disks() == 2)


def move(place):
    """Each change of the policy starts a scan at once."""
    place.shell("dfs-client admin policy assign cold $TOP/file && dfs-client admin policy set cold --bucket-after 0", user="admin")
    wait_for(lambda: objects(place) == 1 and replicas_on_disks() == 0)


def in_bucket(place):
    on_disks(place)
    move(place)
    Path("s3/noncurrent").unlink(missing_ok=True)


def read_range(place):
    place.shell("dfs-client get -q --range 700000-799999 $TOP/file part")
    return Path(place.local, "part").read_bytes() == place.data[700000:800000]


def delete(place):
    connect("anna").remove(place.top + "/file")
    wait_for(lambda: objects(place) == 0)


def observe(place):
    wait_for(is_healthy)
    anna, path = connect("anna"), place.top + "/file"
    return {
        ("healthy",): is_healthy(),
        ("readable",): anna.exists(path) and read(anna, path) == place.data,
        ("objects",): objects(place),
        ("replicas on disks",): replicas_on_disks(),
        ("noncurrent version",): Path("s3/noncurrent").exists(),
        ("marked as damaged",): bool(re.search(f"object_damaged.*{place.digest}", Path("c/logs/cold.log").read_text())),
    }


main([
    Task("move", on_disks, move, observe, injector=TierFaults),
    Task("read", in_bucket, read_range, observe, injector=TierFaults),
    Task("delete", in_bucket, delete, observe, injector=TierFaults),
    # A bucket with Object Lock denies the deletion of versions. The worker then adds a delete marker, and logs a warning.
    Task("delete-versions", in_bucket, delete, observe, injector=functools.partial(TierFaults, "versions", without=["denial"])),
])
