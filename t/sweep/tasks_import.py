# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for `dfs-client import`. The source is a mock, and a gateway shows the results."""
import functools
import hashlib
import json
import os
import re
import subprocess

from engine import FOREVER, Task, main
from faults import BrokerFaults
from http_faults import HttpFaults, Server
from import_source import BUCKETS, NEW, SETTINGS, Mock, Version, document
from state import query

TWO_PARTS = hashlib.md5(hashlib.md5(b"da").digest() + hashlib.md5(b"ta").digest()).hexdigest() + "-2"
source = Server(Mock)


@functools.cache
def proxy():
    injector = HttpFaults(source.server_port)
    # The import only reads, so a lost reply is a reset, and the source needs no space.
    injector.failures = [name for name in injector.failures if name not in ("lost-reply", "no-space")]
    return injector


def run(place, options=""):
    """With a short timeout, the import gives up before an outage of the source ends.

    The timeout also limits the requests to the brokers, so a run that must succeed cannot have it.
    """
    timeout = "--timeout 500ms" if proxy().last == FOREVER else ""
    output = place.shell(f"dfs-client import --json -j 1 {timeout} {options} {proxy().url}/{place.name}")
    return json.loads(output)["summary"]["unverified"]


def configure(place, version=(), **settings):
    for name, value in settings.items():
        name = name.replace("_", "-")
        SETTINGS[(place.name, *version, name)] = value and document(place.name, name, value)


def new_source(place):
    BUCKETS[place.name] = [Version("k", "2", time=NEW, etag=TWO_PARTS, parts=[2, 2]), Version("k", "1", b"old", latest=False)]
    configure(place, object_lock="1", lifecycle="30", policy="*", tagging="a", cors="a")
    configure(place, ("k", "1"), retention="GOVERNANCE 2200", legal_hold="ON", tagging="a")


def changed_source(place):
    """After an import, the source gets a private object, and the cluster gets a legal hold."""
    new_source(place)
    run(place)
    place.shell("dfs-client version lock --legal-hold on $TOP/k 2")
    BUCKETS[place.name].append(Version("secret", "3"))
    configure(place, lifecycle="60", policy="k*", tagging="b")
    configure(place, ("k", "1"), retention="GOVERNANCE 2201", tagging="b")


def reduced_source(place):
    """After an import, the source loses a version, a legal hold and its public access."""
    new_source(place)
    BUCKETS[place.name][0] = Version("k", "marker", None, NEW)
    run(place)
    del BUCKETS[place.name][0]
    configure(place, publicAccessBlock="true", cors=None)
    configure(place, ("k", "1"), legal_hold="OFF")


def get(place, paths):
    """Returns the gateway's reply for each path in the bucket, unless the resource does not exist."""
    output = subprocess.check_output(
        ["env", "-u", "LD_PRELOAD",  # curl hangs if AddressSanitizer is preloaded
         "curl", "-sS", "-w", r"\r%{http_code}\r", "--aws-sigv4", "aws:amz:us-east-1:s3", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
         "--user", "{AWS_ACCESS_KEY_ID}:{AWS_SECRET_ACCESS_KEY}".format_map(os.environ),
         *(os.environ["SWEEP_GATEWAY"] + place.top + path for path in paths)]).decode().replace(place.name, "TOP").split("\r")
    assert set(output[1::2]) <= {"200", "404"}, output
    return {path: re.sub("<[^>]*>|\n", "", body) for path, body, status in zip(paths, output[::2], output[1::2]) if status == "200"}


def observe(place):
    """Rules and grants are exposures: a failed import may lack them, but must not have others."""
    replies = get(place, [f"?{name}=" for name in ("versioning", "object-lock", "lifecycle", "policy", "tagging", "cors")])
    versions = query("version", "list", place.top) if replies["?versioning="] else []
    objects = [row for row in versions if not row["delete_marker"]]
    if objects:
        replies |= get(place, [f"/{row['key']}?{name}versionId={row['version_id']}" for row in objects for name in ("", "tagging=&")])
    facts = {("exposed", path, replies[path]): True for path in ("?lifecycle=", "?policy=") if path in replies}
    facts |= {("reply", path): text for path, text in replies.items() if ("exposed", path, text) not in facts}
    prefixes = tuple(re.findall(r":::TOP/(\w*)", replies.get("?policy=", "")))
    for row in versions:
        name = row["key"], row["version_id"]
        facts["version", name] = row["latest"], row["written"]
        facts["lock", name] = row["lock"]
        facts["exposed", name, "with the lock", str(row["lock"])] = True
        if row in objects and row["latest"] and row["key"].startswith(prefixes):
            facts["exposed", name, "to the public"] = True
    return facts


def imports(name, prepare, options=""):
    return [Task(f"{name}-{side}", prepare, functools.partial(run, options=options), observe, injector=injector)
            for side, injector in (("source", proxy), ("broker", BrokerFaults))]


def write_accounts(place, action="Get*", secret="secret-1"):
    name = place.name
    policy = {"Statement": {"Effect": "Allow", "Action": "s3:" + action, "Resource": "*"}}
    files = {"users": {name: {"secretKey": secret, "status": "enabled"}}, "user_mappings": {name: {"policy": "p"}},
             "policies": {"p": policy}, "svcaccts": {}, "groups": {}, "group_mappings": {}, "stsuser_mappings": {}}
    for file, content in files.items():
        with open(f"{place.local}/{file}.json", "w") as out:
            json.dump(content, out)
    place.store({"bucket/k": b""})


def import_accounts(place):
    place.shell("env -u DFS_USER dfs-client import --iam --adopt . $TOP")


def changed_accounts(place):
    write_accounts(place, "GetObject")
    import_accounts(place)
    write_accounts(place, "PutObject", "secret-2")


def observe_accounts(place):
    """A dry run compares the secret and the shares."""
    plan = query("import", "--iam", "--adopt", "-n", place.local, place.top)["keys"]
    return {("plan",): [row["action"] == "unchanged" for row in plan if row["id"] == place.name]} | {
        ("exposed", grant["s3"]): True for key in query("key", "list") if key["id"] == place.name for grant in key["grants"]}


main([
    Task("iam-first", write_accounts, import_accounts, observe_accounts),
    Task("iam-repeated", changed_accounts, import_accounts, observe_accounts),
    *imports("first", new_source),
    *imports("repeated", changed_source),
    *imports("delete", reduced_source, "--delete"),
])
