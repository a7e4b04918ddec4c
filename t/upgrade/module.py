# SPDX-License-Identifier: MPL-2.0
"""Uses the Python module of an earlier release, which has its own copies of the structs of libdfs.

Usage: module.py REPLIES. The cluster is the stored cluster of that release, and REPLIES is its
release-N-replies.json.
"""
import json
import sys
from pathlib import Path

import dfs

recorded = json.loads(Path(sys.argv[1]).read_text())["files"]
client = dfs.Client()

fields = ("path", "type", "size", "version")
listed = [[getattr(entry, field) for field in fields] for entry in client.scandir("/t")]
assert listed == [[row[field] for field in fields] for row in recorded["ls --json -R /t"]], listed

entry, row = client.stat("/t/patched"), recorded["stat --json /t/patched"]
assert (entry.size, entry.owner, entry.replicas, entry.mode) == (row["size"], row["owner"], row["replicas"], int(row["mode"], 8)), entry

content = bytes(range(256)) * 1000
with client.open("/python", "wb") as file:
    file.write(content)
client.rename("/python", "/python-renamed")
with client.open("/python-renamed", "rb") as file:
    file.seek(70_001)
    assert file.read() == content[70_001:]

# The module of release 4 cannot list versions.
if hasattr(client, "versions"):
    versions = [(version.version_id, version.size, version.legal_hold) for version in client.versions("/locked/dump")]
    assert versions == [(row["version_id"], row["size"], row["lock"]["legal_hold"]) for row in recorded["version list --json /locked"]], versions
