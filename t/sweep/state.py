# SPDX-License-Identifier: MPL-2.0
"""Observes a tree as a dictionary of facts, which the engine compares between runs.

A key is a tuple that begins with the kind of the fact. The kind "exposed" means that content lacks a protection."""
import functools
import hashlib
import json
import os
import subprocess

import dfs


@functools.cache
def connect(user="admin", config=None):
    return dfs.Client(config=config, user=user)


def digest(data):
    """Returns a short text that identifies `data`."""
    return repr(data) if len(data) <= 24 else f"{len(data)} bytes {hashlib.sha256(data).hexdigest()[:12]}"


def read(client, path):
    with client.open(path, "rb") as file:
        return file.read()


def query(*words, config=None):
    """Returns the JSON output of an administrator's dfs-client command."""
    return json.loads(subprocess.check_output(["dfs-client", *(["--config", config] if config else []), *words, "--json"]))


def cluster_state(top, config=None):
    """Returns the names, contents and protection below `top`. The user ben stands for any colleague."""
    admin, facts = connect("admin", config), {}
    for entry in admin.scandir(top, recursive=True) if admin.exists(top) else []:
        name = entry.path[len(top) + 1:]
        facts["entry", name] = entry.target or entry.type
        facts["mode", name] = oct(entry.mode)
        if entry.type == "directory":
            facts["protection", name] = admin.is_private(entry.path), admin.encryption(entry.path)
        elif entry.type == "file":
            content = facts["entry", name] = digest(read(admin, entry.path))
            if entry.size == 0:
                continue
            facts["content", content] = True
            if not admin.encryption(entry.path):
                facts["exposed", content, "as plaintext"] = True
            try:
                connect("ben", config).stat(entry.path)
                facts["exposed", content, "to ben"] = True
            except PermissionError:
                pass
    return facts


def local_state(top):
    """Returns the names, contents and modes below the local directory `top`."""
    facts = {}
    for parent, directories, files in os.walk(top):
        for path in (os.path.join(parent, name) for name in directories + files):
            name = os.path.relpath(path, top)
            facts["local mode", name] = oct(os.lstat(path).st_mode)
            if os.path.islink(path):
                facts["local entry", name] = os.readlink(path)
            elif os.path.isfile(path):
                with open(path, "rb") as file:
                    facts["local entry", name] = digest(file.read())
    return facts
