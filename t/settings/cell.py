# SPDX-License-Identifier: MPL-2.0
"""The tree on which one operation runs, and the commands that reach it.

The current directory holds the mounts mnt and locks of the cluster away, and the cluster home, which knows it."""
import json
import os
import random
import subprocess
import time

HOME = ("--config", os.path.abspath("home/cluster.cfg"))
LARGE = 2200 * 1024


class Failed(AssertionError):
    """A command has failed."""


def run(*words, data=b"", check=True):
    done = subprocess.run(words, input=data, capture_output=True)
    if check and done.returncode != 0:
        raise Failed(words, done.returncode, done.stdout[:200], done.stderr)
    return done


def client(*words, **options):
    return run("dfs-client", *words, **options)


def query(*words):
    return json.loads(client(*words, "--json").stdout)


def wait_for(function):
    end = time.monotonic() + 120
    while not (result := function()):
        assert time.monotonic() < end, "the condition did not become true"
        time.sleep(0.2)
    return result


class Cell:
    """The operation acts on `tree`. The settings belong to `dir` in it, and to `file` in that.

    The files of a `large` cell are big enough for an erasure code, even when they are compressed. In a `keyed` cell,
    `dir` has its own managed key."""

    def __init__(self, operation, interface, variant, creator="admin", owner="owner"):
        self.large = variant == "large"
        self.name = f"{operation}-{interface}" + f"-{variant}" * (variant != "small")
        self.top = "/" + self.name  # also an S3 bucket
        self.tree = self.top + "/t"
        self.dir = self.tree + "/d"
        self.file = self.dir + "/f"
        self.result = self.tree  # the operation says where its result is, and in which cluster
        self.cluster = ()
        client("--user", creator, "mkdir", "-p", *["--encrypt", "managed"] * (variant == "keyed"), self.dir)
        client("--user", owner, "put", "-", self.file, data=b"old")

    def content(self, word):
        """Returns the bytes for the version WORD of a file. No two large cells share a chunk."""
        return random.Random(self.name + word).randbytes(LARGE // 2).hex().encode() if self.large else word.encode()

    def mark_restore_point(self):
        self.at = str(query("put", "-", self.top + "/mark")[0]["version"])

    def ask(self, *words):
        """Runs a command in the cluster of the result."""
        return client(*self.cluster, *words, check=False)

    def query(self, *words):
        return query(*self.cluster, *words)
