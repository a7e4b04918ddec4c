# SPDX-License-Identifier: MPL-2.0
"""dfs:// by fsspec, found by its name as others find it."""

import gzip
from pathlib import Path

import pytest

import dfs

fsspec = pytest.importorskip("fsspec")


def test_open_by_address(client: dfs.Client, config: str) -> None:
    with fsspec.open("dfs:///t/a.csv", "wt", config=config) as f:
        f.write("a,b\n1,2\n")
    with fsspec.open("dfs:///t/a.csv", "rt", config=config) as f:
        assert f.read() == "a,b\n1,2\n"


def test_half_done(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    for mode in "w", "wt", "wb":
        with pytest.raises(KeyError), fs.open("/t/half", mode) as f:
            f.write(b"half" if "b" in mode else "half")
            raise KeyError
        assert not fs.exists("/t/half")
    with fs.open("/t/whole", "w", encoding="latin-1", newline="\r\n") as f:
        f.write("ä\n")
    assert fs.cat_file("/t/whole") == b"\xe4\r\n"


def test_names(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.makedirs("/t/d/e")
    fs.pipe("/t/d/x", b"12345")
    assert fs.cat_file("dfs:///t/d/x", 1, 3) == b"23"
    assert fs.find("/t") == ["/t/d/x"]
    assert fs.ls("/t/d", detail=False) == ["/t/d/e", "/t/d/x"]
    assert fs.glob("/t/*/x") == ["/t/d/x"]
    fs.copy("/t/d/x", "/t/d/y")
    fs.mv("/t/d/y", "/t/d/z")
    assert fs.isdir("/t/d") and fs.isfile("/t/d/z") and not fs.exists("/t/d/y")
    assert fs.size("/t/d/z") == 5 and fs.du("/t") == 10
    fs.rm("/t/d", recursive=True)
    assert fs.ls("/t") == []
    with pytest.raises(FileNotFoundError):
        fs.ls("/t/d")


def test_trees_and_parts(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.makedirs("/t/d/e")
    fs.pipe("/t/d/e/x", b"1\n2\n3\n")
    fs.copy("/t/d", "/t/copy", recursive=True)
    with pytest.raises(IsADirectoryError):
        fs.cp_file("/t/d/e/x", "/t/copy/e")
    assert fs.cat_file("/t/copy/e/x", -2) == fs.tail("/t/d/e/x", 2) == b"3\n"
    assert fs.read_block("/t/d/e/x", 1, 2, b"\n") == b"2\n"
    assert fs.modified("/t/copy/e/x").timestamp() > 0
    client.symlink("nowhere", "/t/d/link")
    assert fs.info("/t/d/link")["type"] == "link" and fs.du("/t/d") > 0
    with pytest.raises(NotImplementedError), fs.transaction:
        fs.open("/t/late", "wb")
    assert not fs.exists("/t/late")


def test_pandas(client: dfs.Client, config: str) -> None:
    pandas = pytest.importorskip("pandas")
    where = {"config": config}
    pandas.DataFrame({"a": [1, 2]}).to_csv("dfs:///t/a.csv", index=False, storage_options=where)
    assert pandas.read_csv("dfs:///t/a.csv", storage_options=where)["a"].sum() == 3


@pytest.mark.parametrize("compression", ["gzip", "bz2", "xz", "zip"])
def test_compression(client: dfs.Client, config: str, compression: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    for mode, data in ("wb", b"a\nb\n"), ("wt", "a\nb\n"):
        with pytest.raises(KeyError), fs.open("/t/half", mode, compression=compression) as f:
            f.write(data)
            raise KeyError
        assert not fs.exists("/t/half")
        with fs.open("/t/" + mode, mode, compression=compression) as f:
            f.write(data)
        with fs.open("/t/" + mode, mode.replace("w", "r"), compression=compression) as f:
            assert list(f) == [data[:2], data[2:]]
        assert fs.cat_file("/t/" + mode) != b"a\nb\n"


def test_dropped_files_are_stored(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.open("/t/binary", "wb").write(b"1")
    fs.open("/t/text", "w").write("2")
    fs.open("/t/x.gz", "wt", compression="infer").write("3")
    assert fs.cat_file("/t/binary") + fs.cat_file("/t/text") + gzip.decompress(fs.cat_file("/t/x.gz")) == b"123"


def test_duckdb(client: dfs.Client, config: str) -> None:
    duckdb = pytest.importorskip("duckdb")
    database = duckdb.connect(config={"autoinstall_known_extensions": False})
    database.register_filesystem(fsspec.filesystem("dfs", config=config, auto_mkdir=False))
    for name in "x.csv.gz", "x.csv", "x.parquet", "x.csv.gz":
        database.execute(f"COPY (SELECT * FROM range(1000)) TO 'dfs:///t/{name}'")
        assert database.execute(f"SELECT count(*) FROM 'dfs:///t/{name}'").fetchall() == [(1000,)]
    with pytest.raises((duckdb.Error, FileNotFoundError)):
        database.execute("COPY (SELECT 1) TO 'dfs:///t/missing/x.csv.gz'")


def test_move(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.pipe({"/t/a": b"a", "/t/b": b"b", "/t/c[1]": b"c", "/t/d/e/f": b"f", "/t/d/g": b"g"})
    fs.mkdir("/t/empty")
    fs.mv("/t/a", "/t/new/")
    fs.mv("/t/d", "/t/empty", recursive=True)
    fs.mv("/t/c[1]", "/t/c")
    fs.mv(["/t/b", "/t/c"], "/t/new/")
    fs.mv(["/t/new/b"], ["/t/b2"])
    assert fs.find("/t") == ["/t/b2", "/t/empty/d/e/f", "/t/empty/d/g", "/t/new/a", "/t/new/c"]
    fs.mv("/t/empty/d/*", "/t/all/", recursive=True)
    assert fs.find("/t/all") == ["/t/all/e/f", "/t/all/g"] and fs.ls("/t/empty/d") == []
    fs.mv("/t/new/*", "/t/new/inside/")
    assert fs.cat(fs.find("/t/new")) == {"/t/new/inside/a": b"a", "/t/new/inside/c": b"c"}


def test_remove(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config)
    fs.pipe({"/t/d/a": b"", "/t/d/e/b": b"", "/t/d/z": b""})
    fs.rm("/t/d", recursive=True, maxdepth=1)
    assert fs.find("/t") == ["/t/d/e/b"]
    fs.rm("/t/d/**", recursive=True)
    assert fs.find("/t") == []
    with pytest.raises(FileNotFoundError):
        fs.rm("/t/missing", recursive=True)


def test_missing_directories_are_created(client: dfs.Client, config: str) -> None:
    mapper = fsspec.get_mapper("dfs:///t/store", config=config)
    mapper.setitems({"group/array/0.0": b"chunk"})
    assert dict(mapper) == {"group/array/0.0": b"chunk"}
    with pytest.raises(FileNotFoundError):
        mapper.fs.open("/t/missing/a", "r+b")
    with pytest.raises(NotADirectoryError):
        mapper.setitems({"group/array/0.0/below": b""})
    with pytest.raises(PermissionError):
        mapper.fs.pipe("/outside/a", b"")
    with pytest.raises(FileNotFoundError):
        fsspec.get_mapper("dfs:///t/strict", config=config, auto_mkdir=False).setitems({"a/b": b""})
    assert client.listdir("/t") == ["store"]


def test_parquet(client: dfs.Client, config: str) -> None:
    pandas, _ = pytest.importorskip("pandas"), pytest.importorskip("pyarrow")
    frame, where = pandas.DataFrame({"a": [1, 2], "b": ["x", "y"]}), {"config": config}
    frame.to_parquet("dfs:///t/new/a.parquet", storage_options=where)
    frame.to_parquet("dfs:///t/other/parts", partition_cols=["b"], storage_options=where)
    assert pandas.read_parquet("dfs:///t/new/a.parquet", storage_options=where).equals(frame)
    assert pandas.read_parquet("dfs:///t/other/parts", storage_options=where)["a"].sum() == 3


def test_zarr(client: dfs.Client, config: str) -> None:
    zarr, xarray = pytest.importorskip("zarr", "3"), pytest.importorskip("xarray")
    where = {"config": config}
    zarr.create_array("dfs:///t/new/a.zarr", shape=(4, 4), chunks=(2, 2), dtype="i4", storage_options=where)[:] = 7
    assert zarr.open_array("dfs:///t/new/a.zarr", storage_options=where)[:].sum() == 112
    data = xarray.Dataset({"v": ("x", [1.0, 2.0])})
    for mode in "w-", "w":
        data.to_zarr("dfs:///t/d/x.zarr", mode=mode, storage_options=where)
        assert xarray.open_zarr("dfs:///t/d/x.zarr", storage_options=where).equals(data)


def test_errors_come_at_open(client: dfs.Client, config: str) -> None:
    fs = fsspec.filesystem("dfs", config=config, auto_mkdir=False)
    fs.pipe("/t/a", b"a")
    with pytest.raises(FileExistsError):
        fs.open("/t/a", "xb")
    with pytest.raises(FileNotFoundError):
        fs.open("/t/missing/a", "wb")
    fs.cp("/t/a*", "/t/new/", recursive=True)
    assert len(fs.find("/t/new")) == 1


@pytest.mark.parametrize("cache", ["blockcache", "filecache", "simplecache"])
def test_caches(client: dfs.Client, config: str, cache: str, tmp_path: Path) -> None:
    data = bytes(range(256)) * 50000
    fsspec.filesystem("dfs", config=config).pipe("/t/a", data)
    with fsspec.open(f"{cache}::dfs:///t/a", dfs={"config": config}, **{cache: {"cache_storage": str(tmp_path)}}) as f:
        f.seek(6000000)
        assert f.read(10) == data[6000000:6000010]
        f.seek(0)
        assert f.read() == data
