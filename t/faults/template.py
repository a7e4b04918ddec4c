# SPDX-License-Identifier: MPL-2.0
"""Creates the stopped cluster ./c, of which each case uses a copy."""
import os
import subprocess
from pathlib import Path

from cluster import BROKERS, TIMED, Cluster, Mount, client, client_json, eventually, require, run
from workload import ARCHIVE, Library, lengthen_log


def configure():
    run("dfs-cluster", "init", os.path.abspath("c"), "--brokers", 3, "--gateways", 1, "--chunk-size", "64KiB", "--history", "2s")
    config = Path("c/cluster.cfg")
    if TIMED:  # reclaim runs during a case
        config.write_text(config.read_text().replace("policy\n", "policy\n    upload-timeout = 15s\n"))
    else:  # a busy machine does not make workers appear dead
        config.write_text(config.read_text().replace("timeout = 2500ms", "timeout = 20s"))
    os.makedirs("c/logs", exist_ok=True)


def trim_log():
    """In a cluster that has been in use, the log alone cannot rebuild the namespace."""
    lengthen_log(5)  # fills the first segment
    require(eventually(lambda: not list(Path("c/data").glob("*/journal/0000000000000001.wal"))), "the log is not trimmed")


def populate():
    client("admin", "user", "add", "anna", "--here", "--write", "/")
    Path("c/s3-key").write_bytes(client("key", "add", "application", "--s3", "--owner", "anna", "--json").stdout)
    client("key", "add", "quarter", "--owner", "anna", "--expires", "90d")
    client("mkdir", "--user", "anna", "/archive", "/dated", "/filler", "/library", "/mount", "/early", "/command", "/objects")
    if TIMED:
        trim_log()
    client("admin", "policy", "create", "archive", "--replicas", 2, "--history", "7d")
    client("admin", "policy", "assign", "archive", "/archive", "/dated")
    library = Library()
    library.write("/archive/deleted", b"only in the history")
    Path("c/deleted-version").write_text(str(library.client.stat("/archive/deleted").version))
    library.remove("/archive/deleted")
    for path, data in sorted(ARCHIVE.items()):
        library.write(path, data)
    client("admin", "policy", "set", "archive", "--keep", "hourly=24,daily=14")


def replies_early(cluster):
    """Returns True if a change on the mount returns while no broker can sync."""
    faults = [cluster.nodes[name].disk_fault for name in BROKERS]
    for fault in faults:
        fault.write_text("sync hang journal")
    with subprocess.Popen(["mktemp", "-d", "early/dated/XXXXXX"], stdout=subprocess.DEVNULL) as change:
        returned = eventually(lambda: change.poll() == 0, 1)
        for fault in faults:
            fault.unlink()
    return returned


def check_fast_paths(cluster):
    cluster.nodes["early"] = Mount("early", "replicated")
    cluster.start()
    require(eventually(lambda: replies_early(cluster)), "the mount gets no early reply")
    require(eventually(lambda: cluster.carried("chunks") == 0), "chunks stay in the log")


configure()
cluster = Cluster()
for node in cluster.nodes.values():  # a schedule takes its first snapshot in the next hour
    node.use_own_clock()
    node.set_clock(-3600)
cluster.start()
cluster.wait_for_health()
populate()
cluster.stop()
cluster = Cluster()
for name in BROKERS:
    cluster.nodes[name].use_bad_disk()
cluster.start()
require(eventually(lambda: client_json("snapshot", "list")), "the schedule takes no snapshot")
cluster.wait_for_health()
if "carried" not in cluster.last_status:
    Path("c/release-4").touch()
else:
    check_fast_paths(cluster)
cluster.stop()
run("find", "c/run", "c/logs", "-type", "f", "-delete")
run("find", "c/data", "-type", "f", "-size", "+512k", "-exec", "fallocate", "--dig-holes", "{}", ";")
