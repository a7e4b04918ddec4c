# SPDX-License-Identifier: MPL-2.0
"""Copies and moves of trees keep their protection, with every kind of operand."""

import os
import signal
import subprocess
import threading
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from fsspec.callbacks import Callback

import dfs
from dfs.spec import DfsFileSystem

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")
# These operands copy the protected directory /t/a/hr, and the others may take files out of it.
WITH_DIRECTORY = [("/t/a", None), ("/t/a", 2), ("/t/a/hr", 1), ("/t/a/*", None), ("/t/a/**", 3), ("/t/a/*/pay", None)]
OPERANDS = [*WITH_DIRECTORY, ("/t/a/hr/*", None), ("/t/a/h*/pay", None), (["/t/a/hr"], None)]


@pytest.fixture
def fs(client: dfs.Client, config: str) -> DfsFileSystem:
    fs = DfsFileSystem(config)
    fs.pipe("/t/a/open/pay", b"public")
    return fs


def command(config: str, words: str) -> None:
    subprocess.run(["dfs-client", "--config", config, "--user", "admin", *words.split()], check=True)


@pytest.fixture
def private(fs: DfsFileSystem, config: str) -> None:
    fs.pipe({"/t/a/hr/pay": b"secret", "/t/a/hr/more": b"secret"})
    command(config, "share /t/a/hr --private")
    command(config, "share /t/a/hr tester --write")


def secrets(fs: DfsFileSystem, top: str) -> list[str]:
    return [name for name in fs.find(top, on_error="omit") if fs.cat_file(name) == b"secret"]


def test_a_vault_never_becomes_plaintext(fs: DfsFileSystem, config: str) -> None:
    fs.client.create_vault("/t/a/hr")
    try:
        fs.pipe({"/t/a/hr/pay": b"secret", "/t/a/hr/more": b"secret", "/t/a/hr/d/old": b"secret"})
        for n, (source, depth) in enumerate([*OPERANDS, ("/t/a/hr/d", None)]):
            outcome: Any = pytest.warns(match="token") if n < len(WITH_DIRECTORY) else suppress(OSError)
            with outcome:
                fs.copy(source, f"/t/{n}", recursive=True, maxdepth=depth)
                assert secrets(fs, f"/t/{n}")
            assert {fs.client.encryption(name) for name in secrets(fs, f"/t/{n}")} <= {"end-to-end"}
        with pytest.warns(match="encryption"):
            fs.copy("/t/a/hr/d", "/t/plain", recursive=True, allow_plaintext=True)
        assert secrets(fs, "/t/plain")
    finally:
        for file in (Path(config).parent / "keys").glob("vault-*"):
            file.unlink()


def test_a_private_directory_never_opens(fs: DfsFileSystem, private: None, config: str) -> None:
    admin = DfsFileSystem(config, "admin")
    for n, (source, depth) in enumerate(OPERANDS):
        with pytest.raises(OSError, match="private"):
            fs.copy(source, f"/t/b/user{n}", recursive=True, maxdepth=depth)
        with suppress(OSError):
            admin.copy(source, f"/t/b/admin{n}", recursive=True, maxdepth=depth)
        assert secrets(admin, f"/t/b/admin{n}") or n >= len(WITH_DIRECTORY)
    with pytest.raises(OSError, match="private"):
        fs.mv("/t/a/*/pay", "/t/b/moved/")
    assert secrets(fs, "/t/b") == [] and fs.cat("/t/b/user0/open/pay") == b"public"


def test_a_download_closes_a_private_directory(fs: DfsFileSystem, private: None, tmp_path: Path) -> None:
    for n, (source, depth) in enumerate(OPERANDS):
        with pytest.warns(match="private"):
            fs.get(source, f"{tmp_path}/{n}", recursive=True, maxdepth=depth)
    files = [file for file in tmp_path.rglob("*") if file.is_file() and file.read_bytes() == b"secret"]
    tmp_path.chmod(0o755)
    assert len(files) >= len(OPERANDS) and not [file for file in files if file.stat().st_mode & file.parent.stat().st_mode & 0o077]


def test_only_missing_sources_are_ignored(fs: DfsFileSystem, config: str) -> None:
    operands = ["/t/a/missing", "/t/a/open/pay"], ["/t/x", "/t/y"]
    with pytest.raises(FileNotFoundError):
        fs.copy(*operands)
    fs.copy(*operands, on_error="ignore")
    assert fs.cat("/t/y") == b"public"
    command(config, "share /t/a/open --private")
    with pytest.raises(PermissionError, match="/t/a/open"):
        fs.copy("/t/a", "/t/b", recursive=True, on_error="ignore")


def test_modes_times_and_links_survive_a_round_trip(fs: DfsFileSystem, tmp_path: Path) -> None:
    top, back, odd = tmp_path / "top", tmp_path / "back", os.fsdecode(b"[\xff]")
    top.mkdir(0o750)
    for file in top / odd, tmp_path / "blob":
        file.write_bytes(b"data")
    (top / "inner").symlink_to(odd)
    (top / "outer").symlink_to("../blob")
    os.utime(top / odd, (5, 5))
    fs.put(str(top), "/t/up", recursive=True)
    fs.copy("/t/up", "/t/copy", recursive=True)
    fs.get("/t/copy", str(back), recursive=True)
    assert (back.stat().st_mode & 0o777, (back / odd).stat().st_mtime, os.readlink(back / "inner")) == (0o750, 5, odd)
    assert fs.cat("/t/copy/outer") == b"data"
    fs.put(str(top), "/t", recursive=True, mode="create")
    with pytest.raises(FileExistsError):
        fs.put(str(top), "/t", recursive=True, mode="create")


def test_callbacks_count_entries_and_bytes(fs: DfsFileSystem, tmp_path: Path) -> None:
    for method, old, new in (fs.get, "/t/a", f"{tmp_path}/a"), (fs.put, f"{tmp_path}/a", "/t/b"):
        parent, child = Callback(), Callback()
        parent.branch = lambda source, target, options: options.update(callback=child)
        method(old, new, recursive=True, callback=parent)
        assert (parent.size, parent.value, child.size, child.value) == (3, 3, 6, 6)
        parent.branch = lambda *_: 1 / 0
        with pytest.raises(ZeroDivisionError):
            method(old, new + "2", recursive=True, callback=parent)


def test_an_interrupt_ends_a_copy(fs: DfsFileSystem, monkeypatch: pytest.MonkeyPatch) -> None:
    libdfs, interrupted = dfs.library.load(), threading.Event()
    interrupt = libdfs.dfs_interrupt

    def note(*arguments: Any) -> None:
        interrupt(*arguments)
        interrupted.set()

    def skip(path: str, link: str) -> bool:
        if not interrupted.is_set():
            signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGUSR1)
        return not interrupted.wait()

    monkeypatch.setattr(libdfs, "dfs_interrupt", note)
    signal.signal(signal.SIGUSR1, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        fs.client._tree("dfs_tree_copy", "/t/a", "/t/b", 0, skip)
    assert fs.find("/t") == ["/t/a/open/pay"]
