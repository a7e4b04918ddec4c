# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for the commands of dfs-client."""
import random

from engine import Task, main

LARGE = random.Random(1).randbytes(20000)  # too large to be stored inline
TREE = {"src/a": b"new a", "src/d/large": LARGE, "src/hr/pay": b"salaries"}
OLD_COPY = {"dst/a": b"an older a", "dst/d/large": LARGE, "dst/extra/x": b"extra"}


def command(name, prepare, script, **options):
    return Task(name, prepare, lambda place: place.shell(script), **options)


def upload(place):
    place.store_local(TREE)
    place.store(OLD_COPY)


def download(place):
    place.store(TREE)
    place.store_local(OLD_COPY)


main([
    command("put", upload, "dfs-client put -q -r src/. $TOP/dst"),
    command("get", download, "dfs-client get -q -r $TOP/src/. dst"),
])
