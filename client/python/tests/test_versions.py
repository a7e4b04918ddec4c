# SPDX-License-Identifier: MPL-2.0
"""The versions of the files in the bucket /t/b."""

import errno
import pickle
import subprocess
import time
from collections.abc import Iterator

import pytest

import dfs


def administer(config: str, command: str) -> None:
    subprocess.run(["dfs-client", "--config", config, "--user", "admin", *command.split()], check=True)


def write(client: dfs.Client, path: str, text: str) -> str:
    with client.open(path, "w") as file:
        file.write(text)
    return client.versions(path)[0].version_id


@pytest.fixture(autouse=True)
def bucket(client: dfs.Client, config: str) -> Iterator[None]:
    client.mkdir("/t/b")
    administer(config, "bucket set --object-lock /t/b")
    yield
    administer(config, "version remove --all --bypass-governance /t/b")


def test_list_read_restore_and_remove(client: dfs.Client) -> None:
    path, start = "/t/b/d/ä 100%.txt", time.time()
    client.mkdir("/t/b/d")
    first, second = write(client, path, "one"), write(client, path, "second")
    client.rmtree("/t/b/d")
    marker, *older = client.versions("/t/b/")
    assert marker.delete_marker and marker.latest and start - 1 < marker.written < time.time() + 1
    assert [(v.path, v.version_id, v.size, v.latest) for v in older] == [(path, second, 6, False), (path, first, 3, False)]
    assert client.open(path, version_id=first).read() == "one"
    restored = client.restore_version(path, first)
    assert client.open(path).read() == "one" and client.restore_version(path, restored) == restored
    client.remove_version(path, restored)
    client.remove_version(path, marker.version_id)
    assert client.open(path).read() == "second"


def test_a_deleted_version_returns_from_the_history(client: dfs.Client, config: str) -> None:
    first, second = write(client, "/t/b/f", "one"), write(client, "/t/b/f", "two")
    at = client.stat("/t/b/f").version
    client.remove_version("/t/b/f", first)
    with pytest.warns(UserWarning, match="restore_version"):
        assert client.restore("/t/b/f", at)["missing_versions"] == 1
    assert [v.version_id for v in client.versions("/t/b/f", at)] == [second, first]
    past = dfs.Client(config, at=at)
    assert past.open("/t/b/f", "rb", version_id=first).read() == b"one"
    for change in past.remove_version, past.restore_version:
        with pytest.raises(OSError) as caught:
            change("/t/b/f", second)
        assert caught.value.errno == errno.EROFS
    assert client.restore_version("/t/b/f", first, at) == client.versions("/t/b/f")[0].version_id
    assert client.open("/t/b/f").read() == "one"


def test_locks(client: dfs.Client, administrator: dfs.Client, config: str) -> None:
    locked = write(client, "/t/b/f", "one")
    administer(config, "version lock --retention governance --for 1d --legal-hold on /t/b/f")
    (version,) = client.versions("/t/b/f")
    assert version.retention == "governance" and version.legal_hold and (version.retain_until or 0) > time.time()
    administer(config, "version lock --legal-hold off /t/b/f")
    for user, bypass in (client, True), (administrator, False):
        with pytest.raises(PermissionError):
            user.remove_version("/t/b/f", locked, bypass)
    administrator.remove_version("/t/b/f", locked, bypass_governance=True)
    assert client.versions("/t/b/f") == []


def test_versioning_state(client: dfs.Client, administrator: dfs.Client, config: str) -> None:
    client.mkdir("/t/other")
    assert client.versioning("/t/other") is None and client.versioning("/t/b") == "enabled"
    with pytest.raises(PermissionError):
        client.set_versioning("/t/other", "enabled")
    with pytest.raises(ValueError, match="suspended"):
        administrator.set_versioning("/t/other", "Enabled")  # type: ignore[arg-type]
    with pytest.raises(FileNotFoundError):
        client.versioning("/t/missing")
    administrator.set_versioning("/t/other", "enabled")
    assert write(client, "/t/other/f", "one") != "null" and client.versioning("/t/other/f") == "enabled"
    administrator.set_versioning("/t/other", "suspended")
    assert write(client, "/t/other/f", "two") == "null" and client.versioning("/t/other") == "suspended"
    administer(config, "version remove --all /t/other")


def test_a_pickled_version_outlasts_its_replacement(client: dfs.Client) -> None:
    pickled = pickle.dumps(client.open("/t/b/f", version_id=write(client, "/t/b/f", "one")))
    write(client, "/t/b/f", "two")
    assert pickle.loads(pickled).read() == "one"


def test_mistakes_change_nothing(client: dfs.Client) -> None:
    only = write(client, "/t/b/f", "one")
    for change in client.remove_version, client.restore_version:
        with pytest.raises(FileNotFoundError):
            change("/t/b/f", "unknown")
        with pytest.raises((ValueError, OSError), match="empty"):
            change("/t/b/f", "")
    with pytest.raises(ValueError, match="read-only"):
        client.open("/t/b/f", "w", version_id=only)
    with pytest.raises(OSError, match="not in a bucket"):
        client.versions("/t")
    assert [v.version_id for v in client.versions("/t/b")] == [only]
