# SPDX-License-Identifier: MPL-2.0
"""Vaults and managed directories, through dfs.Client and fsspec."""

import base64
import ctypes
import errno
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import ANY

import pytest

import dfs
from dfs import library
from dfs.spec import DfsFileSystem

MARKER = b"python-plaintext-marker"
DATA = MARKER + os.urandom(5 * 2**20)


def read(client: dfs.Client, path: str) -> bytes:
    with client.open(path, "rb") as file:
        return bytes(file.read())


def is_on_disk(config: str, text: bytes) -> bool:
    """Search the files of all nodes. A search in which a node has renamed a file is incomplete, and starts again."""
    files = [file for file in (Path(config).parent / "data").rglob("*") if not file.is_dir()]
    assert files
    try:
        return any(text in file.read_bytes() for file in files)
    except FileNotFoundError:
        return is_on_disk(config, text)


def write(client: dfs.Client, path: str, data: bytes, mode: str = "wb") -> None:
    with client.open(path, mode) as file:
        file.write(data)


def xattrs(client: dfs.Client, path: str) -> dict[bytes, bytes]:
    at, buffer = library.At(path=path.encode()), ctypes.create_string_buffer(4096)

    def query(function: str, *name: bytes) -> bytes:
        size = client._connections.get().call(function, at, *name, buffer, ctypes.c_size_t(len(buffer)))
        return buffer.raw[:size]

    return {name: query("dfs_xattr_get", name) for name in query("dfs_xattr_list").split(b"\0")[:-1]}


def key_files(config: str) -> list[Path]:
    return list((Path(config).parent / "keys").glob("vault-*"))


@pytest.fixture(autouse=True)
def forget_vaults(config: str) -> Iterator[None]:
    yield
    for file in key_files(config):
        file.unlink()


@pytest.fixture(params=["managed", "end-to-end"])
def secret(client: dfs.Client, request: pytest.FixtureRequest) -> str:
    """An empty encrypted directory of each kind."""
    if request.param == "managed":
        client.mkdir_encrypted("/t/secret")
    else:
        client.create_vault("/t/secret")
    assert client.encryption("/t/secret/new") == request.param
    assert client.encryption("/t") is None
    return "/t/secret"


def test_files_are_stored_encrypted(client: dfs.Client, config: str, secret: str) -> None:
    marker = b"only-in-encrypted-files"
    write(client, f"{secret}/small", marker)
    write(client, f"{secret}/large", marker + DATA[len(MARKER):])
    write(client, f"{secret}/small", b"!", "ab")
    with client.open(f"{secret}/large", "r+b") as file:
        file.seek(70000)
        file.write(b"changed")
    assert read(client, f"{secret}/small") == marker + b"!"
    with client.open(f"{secret}/large", "rb") as file:
        file.seek(69999)
        assert file.read(8)[1:] == b"changed"
    assert not is_on_disk(config, marker)
    write(client, "/t/plain", b"only-in-a-plain-file")
    assert is_on_disk(config, b"only-in-a-plain-file")


def dumped_memory(pid: int) -> bytes:
    """Return the writable memory that a core dump of the process would contain."""
    parts, start, end = [], 0, 0
    with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        for words in map(str.split, Path(f"/proc/{pid}/smaps").read_text().splitlines()):
            if not words[0].endswith(":"):
                start, end = (int(address, 16) for address in words[0].split("-"))
            elif words[0] == "VmFlags:" and "wr" in words and "dd" not in words:
                parts.append(os.pread(memory.fileno(), end - start, start))
    return b"".join(parts)


@pytest.mark.skipif("asan" in os.environ.get("LD_PRELOAD", ""), reason="the sanitizer maps too much memory")
def test_a_core_dump_omits_the_key_of_a_vault(client: dfs.Client, config: str) -> None:
    digits = client.create_vault("/t/dumped").split("_", 1)[1].encode()
    key = base64.urlsafe_b64decode(digits + b"==")[13:45]
    write(client, "/t/dumped/file", MARKER)
    program = f"import dfs; c = dfs.Client({config!r}); data = c.open('/t/dumped/file', 'rb').read(); input('.')"
    with subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        assert child.stdout and child.stdout.read(1) == b"."
        memory = dumped_memory(child.pid)
        child.communicate(b"\n")
    found = [text in memory for text in (MARKER, key, digits)]
    assert found == [True, False, False]


def test_a_rename_fails_across_keys_and_a_copy_works(client: dfs.Client, secret: str) -> None:
    write(client, "/t/plain", DATA)
    client.chmod("/t/plain", 0o640)
    with pytest.raises(OSError) as failure:
        client.rename("/t/plain", f"{secret}/moved")
    assert failure.value.errno == errno.EXDEV
    client.copy("/t/plain", f"{secret}/copy")
    client.copy(f"{secret}/copy", "/t/back")
    before, after = client.stat("/t/plain"), client.stat("/t/back")
    assert read(client, "/t/back") == DATA and (after.mode, after.mtime) == (0o640, before.mtime)


def test_fsspec_copies_and_moves_trees(client: dfs.Client, config: str, secret: str) -> None:
    fs = DfsFileSystem(config)
    client.makedirs("/t/tree/empty")
    write(client, "/t/tree/file", MARKER)
    fs.copy("/t/tree", f"{secret}/copy", recursive=True)
    assert fs.cat(f"{secret}/copy/file") == MARKER
    client.symlink("file", "/t/tree/link")
    fs.mv("/t/tree", secret, recursive=True)
    assert not fs.exists("/t/tree") and client.listdir(f"{secret}/tree") == ["empty", "file", "link"]
    assert client.stat(f"{secret}/tree/link", follow_symlinks=False).target == "file"
    for source in f"{secret}/tree/file", f"{secret}/tree/f*", f"{secret}/tree":
        with pytest.raises(OSError, match="allow_plaintext"):
            fs.mv(source, "/t/refused/", recursive=True)
    assert fs.find("/t/refused") == []
    fs.mv(f"{secret}/tree/file", "/t/out", allow_plaintext=True)
    assert fs.cat("/t/out") == MARKER and not fs.exists(f"{secret}/tree/file")


def test_content_attributes_are_encrypted(client: dfs.Client, config: str, secret: str) -> None:
    name, value, path = b"content.digest", b"only-in-encrypted-attributes", f"{secret}/file"
    write(client, path, b"data")
    at = library.At(path=path.encode())
    client._connections.get().call("dfs_xattr_set", at, name, value, ctypes.c_size_t(len(value)), 0)
    client.create_vault("/t/other")
    client.copy(path, "/t/other/file")
    client.symlink("file", "/t/later")
    version = client.stat("/t/later", follow_symlinks=False).version
    client.remove(path)
    past = dfs.Client(config)
    library.load().dfs_read_at(past._connections.get()._handle, ctypes.c_uint64(version))
    assert xattrs(past, path) == {name: value}
    assert xattrs(dfs.Client(config), "/t/other/file") == {name: value, b"content.origin": ANY}
    assert not is_on_disk(config, value)
    for file in key_files(config):
        file.unlink()
    assert xattrs(dfs.Client(config), "/t/other/file") == {}


def test_a_vault_needs_its_token(client: dfs.Client, config: str) -> None:
    token = client.create_vault("/t/vault")
    write(client, "/t/vault/file", MARKER)
    assert client.export_vault("/t/vault/file") == token
    for file in key_files(config):
        file.unlink()
    other = dfs.Client(config)
    for path, mode in ("/t/vault/file", "rb"), ("/t/vault/new", "wb"):
        with pytest.raises(OSError, match="import") as failure:
            other.open(path, mode)
        assert failure.value.errno == errno.ENOKEY
    with pytest.raises(OSError, match="mistyped"):
        other.import_vault(token[:-1])
    assert other.import_vault(token + "\n") == "/t/vault"
    assert read(other, "/t/vault/file") == MARKER and other.listdir("/t/vault") == ["file"]


def test_the_key_follows_a_renamed_vault(client: dfs.Client) -> None:
    client.create_vault("/t/vault")
    client.rename("/t/vault", "/t/moved")
    client.mkdir("/t/vault")
    write(client, "/t/vault/plain", b"allowed again")
    client.rmdir("/t/moved")
    client.mkdir("/t/moved")
    with pytest.raises(OSError) as failure:
        write(client, "/t/moved/plain", MARKER)
    assert failure.value.errno == errno.ENOKEY
