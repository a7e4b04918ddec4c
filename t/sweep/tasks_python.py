# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for the Python module. A row is named after its method, and a dot adds a variant.

The argument --all sweeps the selected rows in one process, and --missing lists the methods without a row."""
import functools
import gc
import importlib.util
import inspect
import os
import sys

import fsspec
from dfs.spec import DfsFileSystem

from engine import LARGE, Failed, Place, Task, main

TREE = {"src/a": b"1\n2\n", "src/d/b": LARGE, "old": b"old"}
WITHOUT_ROW = {
    "sends no request": "clear_instance_cache end_transaction invalidate_cache start_transaction to_dict to_json unstrip_protocol",
    "only connects": "current from_dict from_json",
    "is not implemented": "created sign",
    "is an alias": "cp delete disk_usage download listdir makedir mkdirs move read_bytes rename stat upload write_bytes",
}

fsspec.register_implementation("dfs", DfsFileSystem, clobber=True)
fs = DfsFileSystem(user="anna")
client = fs.client
gc.freeze()


def reporting(function, *arguments):
    """Only an OSError reports a failure. A KeyError is a result, because it claims that a key is absent."""
    try:
        return repr(function(*arguments))
    except OSError as error:
        text = repr(error)
    except KeyError:
        return "a missing key"
    gc.collect()  # A file that the call has dropped may store its data now.
    raise Failed(text)


def tree(place):
    place.store(TREE)


@functools.cache
def shared(prepare):
    place = Place()
    prepare(place)
    return place.top


def reads(name, function, prepare=tree):
    """Returns a row whose function changes nothing, so that all runs can share one tree."""
    return Task(name, lambda _: shared(prepare), lambda _: reporting(function, shared(prepare)), observe=lambda _: {})


def changes(name, function, prepare=tree, repeat=None):
    """Returns a row whose functions receive the directory in the cluster and the local one."""
    return Task(name, prepare, lambda place: reporting(function, place.top, place.local),
                repeat=lambda place: reporting(repeat or function, place.top, place.local))


def one_file(place):
    place.store({"old": b"old"})


def large_file(place):
    place.store({"old": LARGE})


def upload(place):
    one_file(place)
    place.store_local(TREE)


def download(place):
    tree(place)
    place.store_local({"old": b"local"})


def empty_directory(place):
    client.mkdir(place.top + "/d")


def two_keys(place):
    client.mkdir_encrypted(place.top + "/safe")
    place.store({"src/a": b"a", "safe/old": b"old"})
    client.symlink("src", place.top + "/link")


def bucket(place):
    place.store({"src/d/b": b"b"})
    place.shell("dfs-client bucket set -q --versioning enabled $TOP", user="admin")


def similar_names(place):
    place.store({"a[1]": b"named", "a1": b"only matches"})


def partitions(place):
    import pandas
    place.store({f"part={n}/0.parquet": pandas.DataFrame({"a": range(100)}).to_parquet() for n in range(3)})


def read_parquet(top):
    import pandas
    return len(pandas.read_parquet("dfs://" + top, storage_options={"user": "anna"}, use_threads=False))


def ranges(top):
    """fsspec returns the errors of this method in its list."""
    results = fs.cat_ranges([top + "/src/a", top + "/src/d/b"], [0, 1], [2, 3])
    for result in results:
        if isinstance(result, Exception):
            raise result
    return results


def write(opener, path, mode):
    with opener(path, mode) as file:
        file.write(b"new")


def mapper(top):
    """Returns fsspec's own class, as zarr uses it."""
    return fsspec.get_mapper("dfs://" + top, user="anna")


FILE_SYSTEM = [
    *(reads(name, lambda top, name=name: getattr(fs, name)(top + "/src/a"))
      for name in "checksum exists head info isfile lexists modified read_text size tail ukey".split()),
    *(reads(name, lambda top, name=name: getattr(fs, name)(top + "/src")) for name in "du find isdir ls tree".split() if hasattr(fs, name)),
    reads("walk", lambda top: list(fs.walk(top))),
    reads("glob", lambda top: fs.glob(top + "/*/*/b")),
    reads("expand_path", lambda top: fs.expand_path(top + "/s*", recursive=True)),
    reads("sizes", lambda top: fs.sizes([top + "/old", top + "/src/a"])),
    reads("cat", lambda top: fs.cat([top + "/o*", top + "/src/a", top + "/missing"], on_error="omit")),
    reads("cat_file", lambda top: fs.cat_file(top + "/src/d/b", -9)),
    reads("cat_ranges", ranges),
    reads("read_block", lambda top: fs.read_block(top + "/src/a", 1, 2, b"\n")),
    changes("open", lambda top, _: write(fs.open, top + "/old", "wb"), one_file),
    changes("open.update", lambda top, _: write(fs.open, top + "/old", "r+b"), large_file),
    changes("touch", lambda top, _: fs.touch(top + "/new", truncate=False), one_file, lambda top, _: fs.touch(top + "/new")),
    changes("write_text", lambda top, _: fs.write_text(top + "/old", "new"), one_file),
    changes("pipe", lambda top, _: fs.pipe({top + "/old": b"1", top + "/new": b"2"}), one_file),
    changes("pipe_file", lambda top, _: fs.pipe_file(top + "/new", LARGE, mode="create"), one_file),
    changes("put", lambda top, local: fs.put(local + "/src", top, recursive=True), upload),
    changes("put_file", lambda top, local: fs.put_file(local + "/src/a", top + "/old"), upload),
    changes("get", lambda top, local: fs.get(top + "/src/", local + "/copy/", recursive=True)),
    changes("get_file", lambda top, local: fs.get_file(top + "/src/d/b", local + "/old"), download),
    changes("copy", lambda top, _: fs.copy(top + "/src/", top + "/copy/", recursive=True)),
    changes("copy.pattern", lambda top, _: fs.copy(top + "/s*/*", top + "/copy/", recursive=True), two_keys),
    changes("cp_file", lambda top, _: fs.cp_file(top + "/old", top + "/new/file"), one_file),
    changes("mkdir", lambda top, _: fs.mkdir(top + "/d/e/f"), empty_directory),
    changes("makedirs", lambda top, _: fs.makedirs(top + "/d/e/f", exist_ok=True), empty_directory),
    changes("rmdir", lambda top, _: fs.rmdir(top + "/d"), empty_directory),
    changes("rm_file", lambda top, _: fs.rm_file(top + "/old"), one_file),
    changes("rm", lambda top, _: fs.rm(top + "/src/**", recursive=True)),
    changes("rm.depth", lambda top, _: fs.rm(top + "/src", recursive=True, maxdepth=1)),
    # Once the file is gone, its name is a pattern.
    changes("rm.literal", lambda top, _: fs.rm(top + "/a[1]"), similar_names, lambda top, _: fs.rm_file(top + "/a[1]")),
    changes("mv", lambda top, _: fs.mv(top + "/old", top + "/src")),
    changes("mv.pattern", lambda top, _: fs.mv(top + "/src/*", top + "/new/", recursive=True)),
    changes("mv.keys", lambda top, _: fs.mv(top + "/src", top + "/safe/", recursive=True), two_keys),
    changes("mv.bucket", lambda top, _: fs.mv(top + "/src", top + "/new", recursive=True), bucket),
    changes("mv.symlink", lambda top, _: fs.mv(top + "/link", top + "/safe/old"), two_keys),
    changes("get_mapper", lambda top, _: len(fs.get_mapper(top + "/new", create=True)), empty_directory),
]
MAPPER = [
    *(reads("mapper." + name, lambda top, name=name: sorted(getattr(mapper(top + "/src"), name)())) for name in ("items", "keys", "values")),
    reads("mapper.contains", lambda top: "old" in mapper(top)),
    reads("mapper.get", lambda top: mapper(top).get("old")),
    reads("mapper.getitems", lambda top: mapper(top).getitems(["old", "src/a", "missing"], on_error="omit")),
    changes("mapper.setdefault", lambda top, _: mapper(top).setdefault("old", b"new"), one_file),
    changes("mapper.update", lambda top, _: mapper(top).update({"d/new": b"new"}), one_file),
    changes("mapper.setitems", lambda top, _: mapper(top).setitems({"old": b"new"}), one_file),
    changes("mapper.delitems", lambda top, _: mapper(top).delitems(["old"]), one_file),
    # In these methods, fsspec's own class discards every exception of the file system.
    changes("mapper.clear", lambda top, _: fs.get_mapper(top + "/src").clear()),
    changes("mapper.pop", lambda top, _: fs.get_mapper(top).pop("old"), one_file),
    changes("mapper.popitem", lambda top, _: fs.get_mapper(top).popitem(), one_file),
]
CLIENT = [
    reads("client.scandir", lambda top: client.scandir(top, recursive=True), empty_directory),
    reads("client.encryption", lambda top: client.encryption(top + "/safe"), two_keys),
    changes("client.append", lambda top, _: write(client.open, top + "/old", "ab"), one_file,
            lambda top, _: fs.size(top + "/old") > 3 or write(client.open, top + "/old", "ab")),
    changes("client.put", lambda top, local: client.put(local + "/src/d/b", top + "/old"), upload),
    changes("client.get", lambda top, local: client.get(top + "/src/d/b", local + "/old"), download),
    changes("client.copy", lambda top, _: client.copy(top + "/src/a", top + "/safe/old"), two_keys),
    changes("client.rename", lambda top, _: client.rename(top + "/safe", top + "/moved"), two_keys),
    changes("client.rmtree", lambda top, _: client.rmtree(top + "/src"), bucket),
    changes("client.mkdir_encrypted", lambda top, _: client.mkdir_encrypted(top + "/d"), empty_directory),
]
TASKS = FILE_SYSTEM + MAPPER + CLIENT
if importlib.util.find_spec("pandas") and importlib.util.find_spec("pyarrow"):
    TASKS.append(reads("read_parquet", read_parquet, partitions))


def missing_rows():
    methods = {prefix + name for prefix, kind in (("", DfsFileSystem), ("mapper.", fsspec.FSMap))
               for name, member in inspect.getmembers(kind, callable) if name[0] != "_" and not inspect.isclass(member)}
    return sorted(methods - {task.name for task in TASKS} - set(" ".join(WITHOUT_ROW.values()).split()))


def fails(name):
    sys.argv[1:] = [name]
    try:
        main(TASKS)
    except SystemExit as status:
        return bool(status.code)


if sys.argv[1:] == ["--missing"]:
    sys.exit(" ".join(missing_rows()) or 0)
if sys.argv[1:] == ["--all"]:
    selected = os.environ.get("SWEEP_TASKS", "").split()
    sys.exit(" ".join(task.name for task in TASKS if (task.name in selected or not selected) and fails(task.name)) or 0)
main(TASKS)
