# SPDX-License-Identifier: MPL-2.0
"""Reading an earlier state with `at`."""

import errno
import os
import pickle
import subprocess
from collections.abc import Callable
from datetime import datetime, timezone

import pytest

import dfs
from dfs.spec import DfsFileSystem


def write(client: dfs.Client, path: str, text: str) -> int:
    with client.open(path, "w") as f:
        f.write(text)
    return client.stat(path).version


def test_versions_and_snapshots(client: dfs.Client, config: str) -> None:
    client.mkdir_encrypted("/t/secret")
    version = write(client, "/t/secret/f", "old")
    subprocess.run(["dfs-client", "snapshot", "create", "--config", config, "--user", "admin", "monday"], check=True)
    write(client, "/t/secret/f", "newer")
    points: list[int | str | datetime] = [version, str(version), "monday"]
    for at in points:
        assert dfs.open("/t/secret/f", config=config, at=at).read() == "old"
        assert DfsFileSystem(config, at=at).cat("/t/secret/f") == b"old"
        assert DfsFileSystem(config, at=at).size("/t/secret/f") == 3
        assert DfsFileSystem(config).open("/t/secret/f", at=at).read() == b"old"
    assert dfs.open("/t/secret/f", config=config).read() == "newer"


def test_an_age_is_resolved_once(client: dfs.Client, config: str) -> None:
    write(client, "/t/f", "old")
    fs = DfsFileSystem(config, at="0s")
    write(client, "/t/f", "new")
    assert pickle.loads(pickle.dumps(fs)).cat("/t/f") == b"old"
    assert DfsFileSystem(config, at="0s").cat("/t/f") == b"new"
    if (child := os.fork()) == 0:
        os._exit(fs.client.open("/t/f").read() != "old")
    assert os.waitpid(child, 0)[1] == 0


def test_history_is_read_only(client: dfs.Client, config: str) -> None:
    past = dfs.Client(config, at=write(client, "/t/f", "old"))
    changes: list[Callable[[str], object]] = [past.remove, past.mkdir, lambda path: past.open(path, "r+"), lambda path: past.put(__file__, path)]
    for change in changes:
        with pytest.raises(OSError) as caught:
            change("/t/f")
        assert caught.value.errno == errno.EROFS
    assert client.open("/t/f").read() == "old"


def test_mistakes_are_refused(client: dfs.Client, config: str) -> None:
    write(client, "/t/f", "present")
    points: list[int | str | datetime] = ["no-such-snapshot", "", 0, datetime(2001, 1, 1, tzinfo=timezone.utc)]
    for at in points:
        with pytest.raises(OSError):
            dfs.open("/t/f", config=config, at=at)
    with pytest.raises(TypeError, match="snapshot"):
        DfsFileSystem(config, snapshot="monday")


def test_restore(client: dfs.Client) -> None:
    version = write(client, "/t/a", "old")
    write(client, "/t/a", "newer")
    assert client.restore("/t/a", version, dry_run=True)["changed"] == 1
    assert client.stat("/t/a").size == 5
    assert client.restore("/t/a", version, permissions=True)["permissions"] == 0
    assert client.stat("/t/a").size == 3
