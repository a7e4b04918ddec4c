# SPDX-License-Identifier: MPL-2.0
"""No call destroys or exposes more than it names."""

import errno
import os
import pickle
import subprocess
from pathlib import Path

import pytest

import dfs
from dfs.spec import DfsFileSystem


@pytest.fixture
def fs(client: dfs.Client, config: str) -> DfsFileSystem:
    return DfsFileSystem(config)


def test_the_key_is_restricted(client: dfs.Client) -> None:
    with pytest.raises(PermissionError):
        client.open("/outside", "w")


def test_who_gives_reasons(client: dfs.Client) -> None:
    admin = next(holder for holder in client.who("/t")["access"] if holder["name"] == "admin")
    assert "manage" in admin["actions"] and admin["reasons"][0]["cause"] == "admin"
    assert client.who("/t", "admin")["access"] == [admin]


@pytest.mark.parametrize("recursive", [False, True])
def test_an_existing_name_is_no_pattern(fs: DfsFileSystem, recursive: bool) -> None:
    fs.pipe({"/t/a[1]": b"", "/t/a1": b""})
    fs.rm("/t/a[1]", recursive=recursive)
    assert fs.find("/t") == ["/t/a1"]


def test_an_empty_path_is_not_the_root(fs: DfsFileSystem) -> None:
    with pytest.raises(ValueError):
        fs.rm("", recursive=True, maxdepth=3)


def test_symlinks_are_not_followed(fs: DfsFileSystem) -> None:
    fs.pipe("/t/data/file", b"")
    fs.client.symlink("/t/data", "/t/link")
    fs.mv("/t/l*", "/t/moved/", recursive=True)
    fs.rm("/t/moved/link", recursive=True, maxdepth=2)
    assert fs.find("/t") == ["/t/data/file"]


def test_moves_do_not_replace_each_other(fs: DfsFileSystem) -> None:
    files = {"/t/a/x": b"a", "/t/b/x": b"b"}
    fs.pipe(files)
    for target in "/t/all/", ["/t/y", "/t/y"], ["/t/b/x", "/t/a/x"]:
        with pytest.raises(FileExistsError):
            fs.mv(list(files), target)
    assert fs.cat(fs.find("/t")) == files
    fs.mv("/t/*/x", "/t/all/")
    assert fs.find("/t") == ["/t/all/a/x", "/t/all/b/x"]


def test_moves_merge_and_obey_maxdepth(fs: DfsFileSystem) -> None:
    fs.pipe({"/t/a/x": b"", "/t/a/d/y": b"", "/t/b/d/z": b""})
    fs.mv("/t/a/", "/t/b/", recursive=True, maxdepth=1)
    assert fs.find("/t") == ["/t/a/d/y", "/t/b/d/z", "/t/b/x"]
    fs.mv("/t/a/", "/t/b/", recursive=True)
    assert fs.find("/t") == ["/t/b/d/y", "/t/b/d/z", "/t/b/x"]


def test_patterns_keep_the_key_of_a_directory(fs: DfsFileSystem) -> None:
    fs.client.mkdir_encrypted("/t/hr")
    fs.pipe("/t/hr/d/file", b"")
    fs.mv("/t/h*", "/t/moved/", recursive=True)
    assert fs.client.encryption("/t/moved/hr/d/file") == "managed"
    fs.rm("/t/moved/hr/**", recursive=True)
    assert fs.ls("/t/moved/hr") == [] and fs.client.encryption("/t/moved/hr") == "managed"


def test_a_private_directory_stays_private(fs: DfsFileSystem, config: str) -> None:
    fs.pipe("/t/hr/file", b"")
    fs.client.mkdir_encrypted("/t/secret")
    for words in ["--private"], ["tester", "--write"]:
        subprocess.run(["dfs-client", "--config", config, "--user", "admin", "share", "/t/hr", *words], check=True)
    with pytest.raises(OSError, match="private"):
        fs.mv("/t/hr", "/t/secret/", recursive=True)
    fs.mv("/t/h*", "/t/moved/", recursive=True)
    assert fs.client.is_private("/t/moved/hr") and fs.find("/t") == ["/t/moved/hr/file"]


def test_a_changed_file_is_not_removed(fs: DfsFileSystem) -> None:
    fs.pipe("/t/a", b"old")
    version = fs.client.stat("/t/a").version
    fs.pipe("/t/a", b"new")
    with pytest.raises(OSError) as failure:
        fs.client.remove("/t/a", if_version=version)
    assert failure.value.errno == errno.ESTALE and fs.cat("/t/a") == b"new"


def test_a_failed_open_keeps_the_file(fs: DfsFileSystem) -> None:
    fs.pipe("/t/a", b"old")
    with pytest.raises(LookupError):
        fs.open("/t/a", "w", encoding="no-such-encoding")
    assert fs.cat("/t/a") == b"old"


def test_a_child_does_not_store_the_file_of_its_parent(fs: DfsFileSystem) -> None:
    file = fs.open("/t/a", "wb")
    file.write(b"once")
    if (child := os.fork()) == 0:
        del file
        os._exit(0)
    os.waitpid(child, 0)
    assert not fs.exists("/t/a")
    file.close()
    assert fs.cat("/t/a") == b"once"


def test_appending_and_creating_replace_nothing(fs: DfsFileSystem, tmp_path: Path) -> None:
    (tmp_path / "a").write_bytes(b"theirs")
    with pytest.raises(FileExistsError), fs.client.open("/t/a", "a+"):
        fs.put_file(str(tmp_path / "a"), "/t/a", mode="create")
    with pytest.raises(FileExistsError):
        fs.put_file(__file__, "/t/a", mode="create")
    with pytest.raises(FileExistsError):
        fs.pipe_file("/t/a", b"mine", mode="create")
    with pytest.raises(OSError, match="stored data"), fs.client.open("/t/a", "ab") as file:
        file.truncate(0)
    assert fs.cat("/t/a") == b"theirs"


def test_an_unreadable_directory_is_not_empty(fs: DfsFileSystem, config: str) -> None:
    fs.pipe({"/t/a1/file": b"", "/t/a[1]/file": b""})
    subprocess.run(["dfs-client", "--config", config, "--user", "admin", "share", "/t/a[1]", "--private"], check=True)
    for method, path in (fs.find, "/t"), (fs.du, "/t"), (fs.glob, "/t/*/file"), (fs.isfile, "/t/a[1]/file"), (fs.rm, "/t/a[1]/file"):
        with pytest.raises(PermissionError):
            method(path)
    with pytest.raises(PermissionError):
        fs.client.scandir("/t", recursive=True)
    assert fs.find("/t", on_error="omit") == fs.glob("/t/*/file", on_error="omit") == fs.glob("/t/*1/file") == ["/t/a1/file"]


def test_a_missing_path_is_absent(fs: DfsFileSystem) -> None:
    fs.pipe("/t/a", b"a")
    for path in "/t/missing", "/t/a/below":
        assert not (fs.isdir(path) or fs.isfile(path) or fs.lexists(path) or fs.find(path) or fs.glob(path + "/*"))
        assert fs.cat(["/t/a", path], on_error="omit") == {"/t/a": b"a"}
    with pytest.raises(KeyError):
        del fs.get_mapper("/t")["missing"]


def test_a_cleared_mapper_stays_encrypted(fs: DfsFileSystem) -> None:
    fs.client.mkdir_encrypted("/t/hr")
    mapper = pickle.loads(pickle.dumps(fs.get_mapper("/t/hr")))
    mapper.update({"a": b"a", "d/b": b"b"})
    mapper.clear()
    assert fs.ls("/t/hr") == [] and fs.client.encryption("/t/hr") == "managed"


def test_a_download_reaches_an_open_file(fs: DfsFileSystem, tmp_path: Path) -> None:
    fs.pipe("/t/a", b"a")
    with open(tmp_path / "a", "w+b") as file:
        fs.get_file("/t/a", file.name)
        assert file.read() == b"a"
