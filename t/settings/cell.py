# SPDX-License-Identifier: MPL-2.0
"""The tree on which one operation runs, and the commands that reach it.

The current directory holds the mounts mnt and locks of the cluster away, and the cluster home, which knows it."""
import functools
import json
import os
import random
import subprocess
import time

import dfs

# Only this process needs the preloaded sanitizer. The commands are checked for leaks, and curl would hang.
os.environ.pop("LD_PRELOAD", None)
os.environ["ASAN_OPTIONS"] = os.environ["ASAN_OPTIONS"].removesuffix(":detect_leaks=0")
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


@functools.cache
def module(cluster=(), user=None):
    """Returns a client of the Python module. Fixtures and probes use it, because a command costs a process and a connection."""
    return dfs.Client(cluster[1] if cluster else None, user, timeout=300)


def write(path, data=b"", cluster=(), user=None):
    with module(cluster, user).open(path, "wb") as file:
        file.write(data)


def read(path, cluster=()):
    """Returns the content of a file, or None if it does not exist."""
    try:
        with module(cluster).open(path, "rb") as file:
            return file.read()
    except FileNotFoundError:
        return None


def python(function, *arguments):
    """Runs an operation of the Python module."""
    try:
        function(*arguments)
    except OSError as error:
        raise Failed(error) from error


def wait_for(function):
    start = time.monotonic()
    while not (result := function()):
        assert time.monotonic() < start + 120, "the condition did not become true"
        time.sleep(0.2 + (time.monotonic() - start) / 2)
    return result


class Cell:
    """The operation acts on `tree`. The settings belong to `dir` in it, and to `file` in that.

    The files of a `large` cell are big enough for an erasure code, even when they are compressed. In a `keyed` cell,
    `dir` has its own managed key."""

    def __init__(self, operation, interface, variant):
        self.large = variant == "large"
        self.name = f"{operation}-{interface}" + f"-{variant}" * (variant != "small")
        self.top = "/" + self.name  # also an S3 bucket
        self.tree = self.top + "/t"
        self.dir = self.tree + "/d"
        self.file = self.dir + "/f"
        self.result = self.tree  # the operation says where its result is, and in which cluster
        self.cluster = ()
        module().makedirs(self.tree)
        (module().mkdir_encrypted if variant == "keyed" else module().mkdir)(self.dir)
        write(self.file, b"old", user="owner")

    def content(self, word):
        """Returns the bytes for the version WORD of a file. No two large cells share a chunk."""
        return random.Random(self.name + word).randbytes(LARGE // 2).hex().encode() if self.large else word.encode()

    def mark_restore_point(self):
        write(self.top + "/mark")
        self.at = str(module().stat(self.top + "/mark").version)

    def ask(self, *words):
        """Runs a command in the cluster of the result."""
        return client(*self.cluster, *words, check=False)

    def stat(self, path):
        return module(self.cluster).stat(path)

    def query(self, *words):
        return query(*self.cluster, *words)
