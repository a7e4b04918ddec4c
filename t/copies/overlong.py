# SPDX-License-Identifier: MPL-2.0
"""Runs each copy and each recursive reader on a tree in which a rename has made one path too long."""
import json
import os
import shutil
import subprocess

from commands import COMMANDS, DISK, HOME, Call, program, remove_mirrors, session
from interfaces import command
from properties import DIRECTORY, FILE
from stores import Cluster, Store

# The lengths of the deepest directory's path below the top. Its file has a name of four bytes.
LENGTHS = (4091, 4092, 4096, 4300)
READERS = ("ls -R {}", "ls -R --json {}", "find {}", "get -r --dry-run {} nowhere", "sync --dry-run :{}/ nowhere", "chmod -R o-r {}",
           "admin policy assign -r long {}", "admin settings export exported", "unshare --anonymous -r {}")


def plant(store: Cluster, top: str, length: int) -> None:
    def chain(size: int) -> str:
        return "/".join("d" * len(part) for part in ("x" * 199 + "/").join([""] * 30)[:size - 1].split("/")) + "d"

    outer, inner = f"{top}/{chain(2100)}", f"{top}-inner"
    store.admin.makedirs(outer)
    store.admin.makedirs(deep := f"{inner}/{chain(length - 2103)}")
    for path in (deep + "/deep", top + "/open"):
        store.make("admin", path, FILE, b"content")
    store.admin.rename(inner, outer + "/m")


def count_files(store: Store, top: str) -> int:
    if isinstance(store, Cluster):
        return int(json.loads(subprocess.check_output(["dfs-client", "--config", store.config, "du", "--json", top]))[0]["files"])
    return len(subprocess.run(["find", top, "-type", "f", "-printf", "x"], capture_output=True).stdout)


def check_copy(name: str, length: int, encrypt: bool) -> bool:
    """A move into a directory with another key copies the files."""
    tool = COMMANDS[name]
    assert isinstance(tool.source, Cluster)
    old, new = tool.source.top(f"from-{name}-{length}-{encrypt:d}"), tool.dest.top(f"to-{name}-{length}-{encrypt:d}")
    plant(tool.source, old + "/top", length)
    if encrypt:
        command("admin", "mkdir", "--encrypt", "managed", new)
    else:
        tool.dest.make("admin", new, DIRECTORY | 0o755)
    result = tool.run(Call("admin", old + "/top", new + "/top", False, False, lambda: None))
    remove_mirrors()
    left, copied = count_files(tool.source, old), count_files(tool.dest, new)
    good = copied == 2 or result.failed and bool(result.text) and left == 2
    if not good:
        print(f"VIOLATION: {name} {length} {encrypt}: {copied} files copied, {left} left, {result}")
    return good


def check_reader(line: str, top: str) -> bool:
    result = program("dfs-client " + line.format(top))(Call("admin", "", "", False, False, lambda: None))
    if not (good := result.failed and "omitted" in result.text):
        print(f"VIOLATION: {line.format(top)}: {result}")
    return good


def check_download(top: str, line: str, failed: bool) -> bool:
    """The file next to an overlong path is copied in any case."""
    shutil.rmtree("download", ignore_errors=True)
    result = program(f"dfs-client {line.format(top)} download")(Call("admin", "", "", False, False, lambda: None))
    if not (good := result.failed == failed and os.path.exists("download/open")):
        print(f"VIOLATION: {line.format(top)}: {result}")
    return good


def check_all(long: bool) -> list[bool]:
    copies = [(name, encrypt) for name, tool in COMMANDS.items() if tool.source is not DISK for encrypt in (False, True)[:1 + tool.moves]]
    results = [check_copy(name, length, encrypt) for turn, (name, encrypt) in enumerate(copies)
               for length in (LENGTHS if long else [LENGTHS[1 + turn % 3]])]
    for length in LENGTHS[1:]:
        plant(HOME, top := f"/read{length}", length)
        results += [check_reader(line, top) for line in (READERS if long or length == 4300 else READERS[:1])]
        results.append(check_reader("ls -R --deleted {}", top))
        results.append(b"omitted" in session("admin").call("GET", "search", path=top, text="deep"))
    plant(HOME, "/longest", LENGTHS[0])
    results.append(command("admin", "ls", "-R", "/longest").count("/deep") == 1)
    results += [check_download("/longest", line, True) for line in ("get -r {}", "sync -a :{}/")]
    results += [check_download("/read4300", f"sync {options} --exclude {name} :{{}}/", name != "m")
                for options in ("-a", "-ac") for name in ("m", "other")]
    return results
