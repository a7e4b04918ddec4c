# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for mirrors, and for copies from the cluster "away"."""
import functools
import hashlib
import json
import os
import subprocess

from engine import LARGE, Failed, Place, Task, main
from faults import BrokerFaults
from state import connect, query, read

AWAY = os.path.abspath("away/cluster.cfg")


# The trees at the primary, and their changes.

def away():
    return connect("admin", AWAY)


def command(words):
    subprocess.run(["dfs-client", "--config", AWAY, "-q", *words.split()], check=True, stdout=subprocess.DEVNULL)


def store(path, content):
    away().makedirs(os.path.dirname(path), exist_ok=True)
    with away().open(path, "wb") as file:
        file.write(content)


def private_tree(top):
    store(top + "/hr/pay", b"salaries")
    command(f"share {top}/hr --private")
    store(top + "/large", LARGE)


def set_id_program(top):
    store(top + "/tool", b"tool")
    away().chmod(top + "/tool", 0o4755)


def plain_tree(top):
    for name in "kept", "changed", "d/moved":
        store(f"{top}/{name}", name.encode())


def change_files(top):
    store(top + "/changed", b"new")
    away().rename(top + "/d/moved", top + "/moved")
    away().rmdir(top + "/d")


def encrypted_tree(top):
    away().mkdir_encrypted(top)
    store(top + "/d/kept", b"secret")


def add_file(top):
    store(top + "/d/new", b"new secret")


def locked_bucket(top):
    away().makedirs(top + "/hr")
    command(f"bucket set --object-lock --retention governance --for 1d {top}")
    command(f"share {top}/hr --private")
    store(top + "/hr/pay", b"salaries")
    store(top + "/deleted", b"withdrawn")
    away().remove(top + "/deleted")


def held_bucket(top):
    store(top + "/d/gone", b"gone")
    command(f"bucket set --object-lock {top}")
    store(top + "/held", b"evidence")
    command(f"version lock --legal-hold on {top}/held")


def change_versions(top):
    command(f"version lock --legal-hold off --retention governance --for 1d {top}/held")
    command(f"version remove {top}/d/gone null")
    away().rmdir(top + "/d")


@functools.cache
def unchanging(build):
    """Returns a tree that all runs share."""
    top = f"/shared-{os.getpid()}"
    build(top)
    return top


def with_versions(place):
    """Adds the versions and their locks to the state. IDs and times differ between runs."""
    facts, bucket = place.state(), place.top + "/copy"
    try:
        versions = query("version", "list", bucket) if ("entry", "copy") in facts else []
    except subprocess.CalledProcessError:
        assert query("bucket", "show", bucket)["versioning"] == "off"
        versions = []
    for version in versions:
        name = version["path"][len(bucket):], version["size"]
        lock = version["lock"] or {}
        facts |= {("hold", name): lock.get("legal_hold"), ("retention", name): lock.get("mode"), ("locked", name): bool(lock)}
    return facts


# Mirrors.

def record_file(place):
    return "/.dfs/trees/" + hashlib.sha256(f"{place.top}/copy".encode()).hexdigest()[:32]


def read_record(place):
    """Ends the fault, and reads the mirror's record without counting the requests."""
    faults = BrokerFaults()
    faults.stop()
    count = faults.count()
    record = json.loads(read(connect("admin", None), record_file(place)))
    faults.plan.count = count
    return record


def run_round(place):
    """A round reports its success by recording a new version. The result says if it has also recorded the base of a merge."""
    place.daemon.stdin.write(b"\n")
    assert place.daemon.stdout.readline(), "mirror_steps has ended"
    record = read_record(place)
    assert record.get("trouble") != "", "the error has no text, so the health would be ok"
    if "trouble" in record or record.get("version") == place.record.get("version"):
        raise Failed(record.get("trouble", "no new version"))
    return record.get("whole") != place.record.get("whole")


def stop_mirror(place):
    place.daemon.communicate()
    connect("admin", None).remove(record_file(place))


def mirror(name, build, change=None, observe=Place.state):
    """Returns a row for the first round, or for the round after `change`."""
    def prepare(place):
        if change:
            build(place.top)
        source, copy = place.top if change else unchanging(build), place.top + "/copy"
        place.shell(f"dfs-client mirror create away:{source} {copy}", user="admin")
        place.daemon = subprocess.Popen(["mirror_steps", os.environ["DFS_CONFIG"], copy], bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        place.record = {}
        if change:
            run_round(place)
            place.record = read_record(place)
            change(place.top)

    return Task(name, prepare, run_round, observe, cleanup=stop_mirror)


def own_versions(place):
    """The destination looks like a part of the source, but has a version that a mirror would delete."""
    unchanging(held_bucket)
    place.store({"copy/d/mine": b"mine"})
    place.shell("dfs-client bucket set -q --versioning enabled $TOP/copy")
    connect("anna").remove(place.top + "/copy/d/mine")


def create_mirror(place):
    try:
        return place.shell(f"dfs-client mirror create away:{unchanging(held_bucket)} $TOP/copy", user="admin")
    except Failed as failure:
        if "version would be deleted" not in str(failure):
            raise
        return "refused"


# Takeovers.

def shared_tree(top):
    private_tree(top)
    command(f"admin group add {top[1:]} admin")
    command(f"share {top}/hr {top[1:]} --write")
    command(f"key add --s3 key-{top[1:]} --dir {top}/hr")


def prepare_takeover(place):
    mirror("", shared_tree, lambda top: None).prepare(place)
    place.daemon.communicate()


def take_over(place):
    try:
        place.shell("dfs-client mirror promote --lost $TOP/copy", user="admin")
    except Failed as failure:
        if "is already the primary" not in str(failure):
            raise


def adopted_access(place):
    keys, shares = (place.shell(f"dfs-client {words}", user="admin") for words in ("key list", "share $TOP/copy/hr"))
    return {("adopted", "key"): "key-TOP@away" in keys, ("adopted", "group"): "TOP@away" in shares}


# Copies.

class WithoutDenial(BrokerFaults):
    """A copy omits set-ID bits if the user may not set them, so a denial changes the right result."""

    failures = {name: failure for name, failure in BrokerFaults.failures.items() if name != "denial"}


def copy(name, build, options="", existing=None, user="anna", **more):
    def prepare(place):
        unchanging(build)
        place.store(existing or {})

    return Task(name, prepare, lambda place: place.shell(f"dfs-client cp -q -r {options} away:{unchanging(build)} $TOP/copy", user), **more)


main([
    mirror("first-round", private_tree),
    mirror("later-round", plain_tree, change_files),
    mirror("encrypted-round", encrypted_tree, add_file),
    mirror("first-versions", locked_bucket, observe=with_versions),
    mirror("later-versions", held_bucket, change_versions, with_versions),
    Task("takeover", prepare_takeover, take_over, adopted_access),
    Task("create-refused", own_versions, create_mirror),
    copy("cp", private_tree),
    copy("cp-set-id", set_id_program, user="admin", injector=WithoutDenial),
    copy("cp-encrypted", encrypted_tree),
    copy("cp-delete", plain_tree, "--delete", {"copy/changed": b"old", "copy/before/moved": b"d/moved"}),
])
