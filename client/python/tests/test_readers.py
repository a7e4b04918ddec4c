# SPDX-License-Identifier: MPL-2.0
"""How much open readers fetch, and how they are pickled."""

import errno
import json
import pickle
import random
import re
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any

import pytest

import dfs

fsspec = pytest.importorskip("fsspec")
KIB, MIB = 2**10, 2**20
DATA = random.Random(1).randbytes(12 * MIB + 5)


def bytes_sent(config: str) -> int:
    """Return the workers' total after two more heartbeats, because the first may already be in flight."""
    command = ["dfs-client", "--config", config, "--user", "admin", "status", "--json"]
    for _ in range(2):
        start = time.monotonic()
        while True:
            waited = time.monotonic() - start
            workers = json.loads(subprocess.check_output(command))["workers"]
            if all(worker["heard_ago_ms"] < waited * 1000 for worker in workers):
                break
            time.sleep(0.1)
    return sum(worker["bytes_out"] for worker in workers)


def test_scattered_ranges_fetch_little(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.pipe("/t/a", DATA)
    starts = [0, 4 * MIB - 100, 9 * MIB - 100, *random.Random(3).sample(range(len(DATA) - 4 * KIB), 17)]
    ends = [start + 4 * KIB for start in starts]

    def read(file: IO[bytes]) -> list[bytes]:
        with file:
            return [file.read(4 * KIB) for start in starts if file.seek(start) == start]

    ways: dict[str, Callable[[], list[bytes]]] = {
        "cat_file": lambda: [fs.cat_file("/t/a", start, end) for start, end in zip(starts, ends)],
        "cat_ranges": lambda: list(fs.cat_ranges(["/t/a"] * len(starts), starts, ends)),
        "fs.open": lambda: read(fs.open("/t/a")),
        "Client.open": lambda: read(client.open("/t/a", "rb")),
    }
    total = bytes_sent(config)
    for name, way in ways.items():
        assert way() == [DATA[start:end] for start, end in zip(starts, ends)]
        before, total = total, bytes_sent(config)
        print(name, (total - before) / len(starts) / KIB, "KiB for each range")
        assert 4 * KIB <= (total - before) / len(starts) <= 128 * KIB, name


def test_sequential_reads_fetch_whole_chunks(client: dfs.Client, monkeypatch: pytest.MonkeyPatch) -> None:
    with client.open("/t/a", "wb") as f:
        f.write(DATA)
    sizes: list[int] = []
    fetch = dfs.file.Reader._fetch

    def record(reader: Any, view: memoryview) -> int:
        sizes.append(fetch(reader, view))
        return sizes[-1]

    monkeypatch.setattr(dfs.file.Reader, "_fetch", record)
    for piece in 100, 64 * KIB, MIB + 1:
        sizes.clear()
        with client.open("/t/a", "rb") as f:
            assert b"".join(f.read(piece) for _ in range(0, len(DATA), piece)) == DATA
        assert sum(sizes) == len(DATA) and sizes.count(4 * MIB) == 2 and len(sizes) <= 10


def test_random_seeks_and_reads(client: dfs.Client) -> None:
    with client.open("/t/a", "wb") as f:
        f.write(DATA)
    choose = random.Random(2)
    with client.open("/t/a", "rb") as f:
        for _ in range(400):
            if choose.random() < 0.4:
                f.seek(max(0, f.tell() + choose.choice([-1, 1]) * int(2 ** choose.uniform(0, 23))) % (len(DATA) + 9))
            at, size = f.tell(), int(2 ** choose.uniform(0, 21))
            assert f.read(size) == DATA[at:at + size]


def test_a_pickled_reader_continues_in_another_process(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.pipe("/t/a", b"one\r\nzw\xf6\r\n")
    files = [client.open("/t/a", "rb"), fs.open("/t/a"), fs.open("/t/a", cache_type="readahead")]
    files.append(fs.open("/t/a", "r", encoding="latin-1", newline=""))
    for file in files:
        file.readline()
    pickled = pickle.dumps(files)
    program = "import pickle, sys; print(ascii([f.read() for f in pickle.load(sys.stdin.buffer)]))"
    output = subprocess.run([sys.executable, "-c", program], input=pickled, stdout=subprocess.PIPE, check=True).stdout
    assert output.decode().strip() == ascii([b"zw\xf6\r\n"] * 3 + ["zw\xf6\r\n"]) == ascii([f.read() for f in files])
    assert pickle.loads(pickled)[1].size == 10
    (secret,) = re.findall(b'secret-key = "(.*)"', (Path(config).parent / "keys/user-tests_secret").read_bytes())
    assert secret not in pickled and len(pickled) < 2000


def test_a_pickled_reader_never_reads_another_version(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.pipe("/t/a", b"old")
    files = client.open("/t/a"), fs.open("/t/a"), fs.open("/t/a", cache_type="bytes")
    earlier = client.open("/t/a", "rb", at=client.stat("/t/a").version)
    fs.pipe("/t/a", b"new")
    for file in files:
        with pytest.raises(OSError) as caught:
            pickle.loads(pickle.dumps(file))
        assert caught.value.errno == errno.ESTALE
    assert pickle.loads(pickle.dumps(earlier)).read() == b"old"


def test_other_files_refuse_pickling(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    for mode, compression in ("wb", None), ("w", None), ("r+b", None), ("wb", "gzip"), ("rb", "gzip"):
        with fs.open("/t/a", mode, compression=compression) as f, pytest.raises(TypeError):
            pickle.dumps(f)
    with fs.open("/t/a") as f:
        pass
    with pytest.raises(ValueError, match="closed"):
        pickle.dumps(f)
