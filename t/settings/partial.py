# SPDX-License-Identifier: MPL-2.0
"""Creates, damages and compares the backup of t/6605-restic-partial.t.

usage: partial.py fill | describe HEADER | damage PATH first|middle|last|all | compare LOSS..."""
import functools
import json
import os
import random
import re
import stat
import subprocess
import sys
import zlib
from pathlib import Path
from typing import Any


def output(*words: str) -> bytes:
    return subprocess.check_output(words)


def fill() -> None:
    """The extended attributes make the manifest large enough for several blobs."""
    draw = random.Random(1)
    for n in range(12):
        top = Path(f"mnt/office/d{n}" + ["", "-x", ".y"][n % 3])
        (top / "sub").mkdir(parents=True)
        for k in range(10):
            path = top / ["", "sub"][k % 2] / f"f{k}"
            path.write_text(str(path))
            os.setxattr(path, "user.large", draw.randbytes(25000).hex().encode())
            os.chown(path, 1001, 3000)
            os.chmod(path, 0o2754)
            os.utime(path, (k, n))
        os.link(top / "f0", top / "link")
        os.symlink("f0", top / "symlink")
        os.mkfifo(top / "fifo")
        os.mknod(top / "device", stat.S_IFCHR | 0o644, os.makedev(1, 3))
        os.chmod(top, 0o4755)


def describe(header: str) -> None:
    """Prints the fields that the table of properties takes from a backup. A field without a probe is an error."""
    rows = re.findall(r"\((\w+), \w+, (\w+)\)", Path(header).read_text().partition("RecInode(S, P, L)")[2])
    assert {source for _, source in rows} == {"MANIFEST", "SETTINGS", "NEW"}
    entries = {}
    for path in sorted(path for top in ("office", "bucket") for path in Path("mnt", top).rglob("*")):
        name, st = str(path)[3:], path.lstat()
        is_file = stat.S_ISREG(st.st_mode)
        found = {"type": stat.S_IFMT(st.st_mode), "special": stat.S_IFMT(st.st_mode), "mode": stat.S_IMODE(st.st_mode),
                 "setuid": st.st_mode & stat.S_ISUID, "uid": st.st_uid, "gid": st.st_gid, "owner_gid": st.st_gid,
                 "nlink": st.st_nlink, "rdev": st.st_rdev, "mtime_ns": st.st_mtime_ns, "atime_ns": st.st_atime_ns,
                 "size": zlib.crc32(path.read_bytes()) if is_file else 0, "target": path.is_symlink() and os.readlink(path),
                 "xattrs": is_file and {key: zlib.crc32(os.getxattr(path, key)) for key in os.listxattr(path)}}
        shown = json.loads(output("dfs-client", "stat", "--json", name)) if path.name in ("ben", "anna", "file") else {}
        if shown:
            locks = output("dfs-client", "version", "list", "--json", name) if name.startswith("/bucket") else b""
            found |= {"user": shown["owner"], "policy": shown["policy"], "key_id": shown.get("encryption"), "lock": b"governance" in locks}
        entries[name] = {field: found[field] for field, source in rows if source == "MANIFEST" or source == "SETTINGS" and shown}
    json.dump(entries, sys.stdout, indent=1)


@functools.cache
def restic(*words: str) -> bytes:
    return output("restic", "-r", "repo", "-p", "password", "--no-cache", "--no-lock", "-q", *words)


def damage(path: str, which: str) -> None:
    """Flips one bit in each of the chosen blobs of a file or a directory."""
    node: Any = {"subtree": json.loads(restic("snapshots", "--json"))[0]["tree"]}
    for name in path.split("/"):
        node, = (child for child in json.loads(restic("cat", "blob", node["subtree"]))["nodes"] if child["name"] == name)
    blobs = node["content"] or [node["subtree"]]
    assert which == "all" or len(blobs) >= 3, blobs
    chosen = {"all": blobs, "first": blobs[:1], "middle": blobs[1:2], "last": blobs[-1:]}[which]
    for index in os.listdir("repo/index"):
        for pack in json.loads(restic("cat", "index", index))["packs"]:
            file = Path("damaged/data", pack["id"][:2], pack["id"])
            data = bytearray(file.read_bytes())
            for blob in pack["blobs"]:
                data[blob["offset"] + blob["length"] // 2] ^= blob["id"] in chosen
            file.chmod(0o600)
            file.write_bytes(data)


def compare(*losses: str) -> None:
    """Only a named entry may lack its attributes, and then nobody but its owner has access."""
    expected, actual = (json.loads(Path(name).read_text()) for name in ("expected", "actual"))
    named = set(re.findall(r" (/\S+): attributes not restored", Path("err").read_text()))
    assert expected.keys() == actual.keys()
    for path, old in expected.items():
        new = actual[path]
        may_differ = {"user", "policy", "lock"} if "entries" in losses else set()
        if path in named or {path.replace("/link", "/f0"), path.replace("/f0", "/link")} & named:
            may_differ |= {"mode", "setuid", "uid", "gid", "owner_gid", "nlink", "atime_ns", "xattrs", "rdev"}
            assert new["mode"] & 0o7077 == 0 or new["target"] or path not in named, (path, new)
        assert {field for field in old if old[field] != new[field]} <= may_differ, (path, old, new)
    lost = len(named & expected.keys())
    assert lost == len(expected) if "all" in losses else lost == 0 if losses == ("entries",) else 0 < lost < len(expected), lost


globals()[sys.argv[1]](*sys.argv[2:])
