# SPDX-License-Identifier: MPL-2.0
"""The faults of a disk. Files are found by listing a directory, so a new kind of file is covered without a change here."""
import collections
import contextlib
import fnmatch
import os
import re
import shutil
import struct
import subprocess

from cluster import run

PAGE = 4096
ZEROS = bytes(PAGE)


def list_files(directory, rng, pattern="*"):
    """Returns the relative paths in random order. Numbered files count as one kind, and large kinds tend to come first."""
    kinds = collections.defaultdict(list)
    for path in sorted(directory.rglob("*")):
        name = str(path.relative_to(directory))
        if path.is_file() and fnmatch.fnmatch(name, pattern):
            kinds[re.sub("[0-9a-f]{8,}", "N", name)].append(name)
    rank = {kind: rng.random() / (3 if len(read(directory / names[0], 3 * PAGE)) > 2 * PAGE else 1) for kind, names in kinds.items()}
    return [name for kind in sorted(rank, key=rank.get) for name in rng.sample(kinds[kind], len(kinds[kind]))]


def read(path, size=-1):
    with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
        return file.read(size)
    return b""


def write(path, offset, data):
    with open(path, "r+b", buffering=0) as file:
        os.pwrite(file.fileno(), data, offset)


def lmdb_ranges(data):
    """Returns the byte ranges that the last transaction uses, by table."""
    meta = max(0, PAGE, key=lambda start: struct.unpack_from("Q", data, start + 144))
    tables = collections.defaultdict(list, header=[(meta + 16, meta + 152)])
    pending = [(name, struct.unpack_from("q", data, meta + offset)[0]) for name, offset in (("free list", 80), ("main", 128))]
    while pending:
        table, page = pending.pop()
        if page < 0:
            continue
        start = page * PAGE
        flags, lower, upper = struct.unpack_from("HHH", data, start + 10)
        tables[table] += [(start, start + lower), (start + upper, start + PAGE)]
        for offset in struct.unpack_from(f"{(lower - 16) // 2}H", data, start + 16):
            size, node_flags, key_size = struct.unpack_from("IHH", data, start + offset)
            value = start + offset + 8 + key_size
            if flags & 1:  # a branch
                pending.append((table, size))
            elif node_flags & 1:  # an overflow value
                first = struct.unpack_from("Q", data, value)[0] * PAGE
                tables[table].append((first, first + 16 + size))
            elif node_flags & 2:  # a named table
                pending.append((data[value - key_size:value].decode(), struct.unpack_from("q", data, value + 40)[0]))
    return tables


def live_ranges(path, data):
    """Returns named groups of byte ranges that hold live data. The ends of a file have its header and its latest write."""
    if path.name == "data.mdb":
        with contextlib.suppress(struct.error, UnicodeError):  # a commit overlapped the read
            return lmdb_ranges(data)
    pages = [(start, start + len(page.rstrip(b"\0")))
             for start in range(0, len(data), PAGE) if (page := data[start:start + PAGE]) != ZEROS[:len(page)]]
    return {"first page": pages[:1], "last page": pages[-1:], "any page": pages}


def live_offset(path, data, rng, accept=lambda start: True):
    groups = {name: [pair for pair in ranges if accept(pair[0] // PAGE * PAGE)] for name, ranges in live_ranges(path, data).items()}
    names = sorted(name for name in groups if groups[name])
    if not names:
        return None, None
    name = rng.choices(names, [min(len(groups[name]), 8) for name in names])[0]
    return rng.randrange(*rng.choices(groups[name], [end - start for start, end in groups[name]])[0]), name


# Each of these functions damages PATH and describes the damage, or returns None if it would change nothing.
# OLD is an earlier copy of the file.

def flip(path, old, rng):
    data = read(path)
    offset, place = live_offset(path, data, rng)
    if place:
        write(path, offset, bytes([data[offset] ^ 1 << rng.randrange(8)]))
        return f"at {offset} ({place})"


def flip_in(path, pattern):
    """Flips a bit in the second byte of each occurrence of PATTERN."""
    offsets = [match.start() + 1 for match in re.finditer(re.escape(pattern), read(path))]
    for offset in offsets:
        write(path, offset, bytes([pattern[1] ^ 0x10]))
    return offsets and f"at {offsets}"


def replace_page(path, source, rng):
    data = read(path)
    source = source[:len(data)].ljust(len(data), b"\0")
    offset, place = live_offset(path, data, rng, lambda start: data[start:start + PAGE] != source[start:start + PAGE])
    if place:
        start = offset // PAGE * PAGE
        write(path, start, source[start:start + PAGE])
        return f"at {start} ({place})"


def zero(path, old, rng):
    return replace_page(path, b"", rng)


def lost_write(path, old, rng):
    return replace_page(path, read(old), rng)


def truncate(path, old, rng):
    offset, place = live_offset(path, read(path), rng)
    if place:
        size = rng.choice([0, offset, offset // PAGE * PAGE])
        os.truncate(path, size)
        return f"to {size}"


def delete(path, old, rng):
    path.unlink()
    return "completely"


def older_copy(path, old, rng):
    if not old.exists() or read(old) == read(path):
        return None
    if rng.random() < 0.5:
        shutil.copyfile(old, path)
        return "in place"
    os.rename(shutil.copy(old, f"{path}.older"), path)
    return "by a rename"


DAMAGE = {function.__name__: function for function in (flip, zero, lost_write, truncate, delete, older_copy)}


def roll_back(node, old):
    run("find", node.data, "-mindepth", 1, "-delete")
    run("cp", "-a", f"{old}/.", node.data)


# Each of these faults lasts until its context ends. An empty NAME stands for all files.

@contextlib.contextmanager
def failing(node, words):
    node.disk_fault.write_text(words)
    try:
        yield
    finally:
        node.disk_fault.unlink()


def eio(node, name):
    return failing(node, f"any EIO {name}")


def enospc(node, name):
    return failing(node, f"write ENOSPC {name}")


@contextlib.contextmanager
def full(node, name):
    assert node.data.is_mount()
    with open(os.open(node.data, os.O_TMPFILE | os.O_WRONLY), "wb") as filler:
        with contextlib.suppress(OSError):  # ext4 keeps the blocks that it has allocated
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(node.data).total)
        yield


@contextlib.contextmanager
def freeze(node, name):
    assert node.data.is_mount()
    # The shell thaws the file system when its input closes, so also if this process dies.
    script = 'trap "" HUP INT TERM PIPE; fsfreeze -f "$0" && { echo frozen; read -r _; fsfreeze -u "$0"; }'
    with subprocess.Popen(["sh", "-c", script, node.data], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
        assert shell.stdout.readline()
        yield


OUTAGES = {function.__name__: function for function in (eio, enospc, full, freeze)}
