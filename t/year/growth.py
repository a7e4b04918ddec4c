# SPDX-License-Identifier: MPL-2.0
"""Measures the disks, tables, logs and processes each month, and finds those that keep growing."""
import contextlib
import ctypes
import os
import re
import struct
from datetime import datetime
from pathlib import Path

from cluster import client, client_json, note, require
from servers import DAY

MIB = 1 << 20
MDB_NOSUBDIR, MDB_RDONLY, MDB_NOLOCK, MDB_NEXT = 0x4000, 0x20000, 0x400000, 8
SLACK = {"rows": 30, "bytes": MIB, "memory": 4 * MIB, "threads": 30, "descriptors": 30, "log": 50000}
# This office does not reach these limits within a year.
LIMITS = {
    "bytes b1/journal": 100 * MIB,  # a margin of 64 MiB, in whole segments
    "bytes w1/names": 80 * MIB,  # the state, and 64 MiB of entries
    "rows index/changes": 65536,
    "rows namespace/audit": 4000,  # see check_audit_log
    # These rows stay by design: one for each minute with a change, and one for each user and key.
    "rows namespace/moment": 400 * 30,
    "rows namespace/user": 400,
}


class Value(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("data", ctypes.c_void_p)]

    def __bytes__(self):
        return ctypes.string_at(self.data, self.size)


def count_rows(path):
    """Returns the number of rows in each table of the LMDB file PATH."""
    lmdb, counts = ctypes.CDLL("liblmdb.so.0"), {}
    env, txn, cursor, main, name, table = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_uint(), Value(), Value()
    require(not (lmdb.mdb_env_create(ctypes.byref(env)) or lmdb.mdb_env_open(env, path.encode(), MDB_NOSUBDIR | MDB_RDONLY | MDB_NOLOCK, 0o600)
                 or lmdb.mdb_txn_begin(env, None, MDB_RDONLY, ctypes.byref(txn)) or lmdb.mdb_dbi_open(txn, None, 0, ctypes.byref(main))
                 or lmdb.mdb_cursor_open(txn, main, ctypes.byref(cursor))), f"cannot read {path}")
    while lmdb.mdb_cursor_get(cursor, ctypes.byref(name), ctypes.byref(table), MDB_NEXT) == 0:
        counts[bytes(name).decode().strip("\0")] = struct.unpack("32xQ8x", bytes(table))[0]  # MDB_db.md_entries
    lmdb.mdb_cursor_close(cursor)
    lmdb.mdb_txn_abort(txn)
    lmdb.mdb_env_close(env)
    return counts


def allocated(paths):
    total = 0
    for top in paths:
        for path in [top, *top.rglob("*")]:
            try:
                total += path.stat().st_blocks * 512
            except FileNotFoundError:
                continue
    return total


def measure(servers, files):
    figures, data = {}, servers.top / "data"
    for node, database in ("b1", "namespace"), ("b1", "locations"), ("w1", "index"):
        servers.copy_database(node, f"{database}/data.mdb", "copy.mdb")
        figures |= {f"rows {database}/{table}": rows for table, rows in count_rows("copy.mdb").items()}
    for path in [*data.glob("b1/*"), *data.glob("w1/*")]:
        figures[f"bytes {path.relative_to(data)}"] = allocated([path])
    for name, pid in (servers.processes() | {machine.name: machine.pid() for machine in files.machines}).items():
        status = Path(f"/proc/{pid}/status").read_text()
        figures[f"memory {name}"] = int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) * 1024
        figures[f"threads {name}"] = len(os.listdir(f"/proc/{pid}/task"))
        figures[f"descriptors {name}"] = len(os.listdir(f"/proc/{pid}/fd"))
        figures[f"log {name}"] = (servers.top / f"logs/{name}.log").stat().st_size
    return figures


def written(path):
    """Returns the bytes of PATH that are neither holes nor preallocated."""
    total, end = 0, 0
    with contextlib.suppress(OSError), open(path, "rb") as file:  # ENXIO follows the last data.
        while True:
            start = os.lseek(file.fileno(), end, os.SEEK_DATA)
            end = os.lseek(file.fileno(), start, os.SEEK_HOLE)
            total += end - start
    return total


def check_disk_use(servers, files):
    """The formula omits the space that each disk preallocates, because that has a fixed limit."""
    disks = list(servers.top.glob("data/w*/volumes"))
    used, expected = sum(written(path) for disk in disks for path in disk.iterdir()), files.expected_bytes()
    ahead = allocated(disks) - used
    note(f"the workers use {used / MIB:.0f} MiB and preallocate {ahead / MIB:.0f} MiB, and the formula gives {expected / MIB:.0f} MiB")
    require(abs(used / expected - 1) <= 0.2 and ahead <= len(disks) * 32 * MIB,
            f"disk use: {used / expected:.2f} times the formula: {client('df').stdout.decode()}")


def grows(key, values):
    """Compares the last two months with the first half of the run."""
    kind = key.split()[0]
    if kind == "log":  # The system rotates the logs, so only their rate matters.
        values = [after - before for before, after in zip(values, values[1:])]
    return min(values[-2:]) > 1.25 * max(values[:len(values) // 2]) + SLACK[kind]


def check_growth(months):
    grown = []
    for key in sorted(months[-1]):
        values = [month.get(key, 0) for month in months]
        note(f"{key}: {' '.join(map(str, values))}")
        if key in ("memory desktop", "memory laptop"):  # A mount has a pool of up to 64 threads, each with a buffer for one write.
            threads = [month[key.replace("memory", "threads")] for month in months]
            values = [value - (count - threads[0]) * MIB for value, count in zip(values, threads)]
        if values[-1] > LIMITS[key] if key in LIMITS else len(values) >= 10 and grows(key, values):
            grown.append(f"{key} {values}")
    require(not grown, f"growth: {'; '.join(grown)}")


def check_audit_log(now):
    age = (now - datetime.fromisoformat(client_json("admin", "audit")[0]["time"][:19] + "+00:00").timestamp()) / DAY
    require(age <= 367, f"growth: the oldest audit record has an age of {age:.0f} days")
