# SPDX-License-Identifier: MPL-2.0
"""Kills the processes of a mount under writers, SQLite and Samba. A second mount checks every successful fsync, close and commit."""
import argparse
import contextlib
import errno
import multiprocessing
import os
import random
import signal
import sqlite3
import subprocess
import time
from pathlib import Path
from typing import Callable, Iterator

from crashes import kill, until

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("mount")
parser.add_argument("top", type=Path, help="an empty directory of the mount")
parser.add_argument("witness", type=Path, help="the same directory on a mount with cache=0s")
parser.add_argument("seed", type=int)
parser.add_argument("kills", type=int)
parser.add_argument("--smb", help="the same directory in the share of t/lib/samba.sh")
args = parser.parse_args()
ledgers = Path(f"ledgers-{args.top.name}")
processes = multiprocessing.get_context("fork")


@contextlib.contextmanager
def may_fail() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        if error.errno != errno.EIO:
            raise


def verify(name: str, content: bytes, call: str) -> None:
    assert (args.witness / name).read_bytes() == content, f"violation: {call} has succeeded for lost data of {name}"


def save(name: str, rng: random.Random, pause: Callable[[], None]) -> bool:
    """Changes a file in one of the usual ways, and calls PAUSE while it is dirty."""
    path, content = args.top / name, rng.randbytes(rng.choice([0, 100, 70000]))
    flags, closed = rng.choice([0, os.O_APPEND, os.O_TRUNC]), False
    with may_fail():
        path.write_bytes(content)
        verify(name, content, "close")
        with open(path, "rb", 0) as reader:
            fd, complete = os.open(path, os.O_RDWR | flags), False
            content = b"" if flags == os.O_TRUNC else content
            with may_fail():
                for _ in range(rng.randint(1, 3)):
                    data = rng.randbytes(rng.choice([10, 5000, 100000]))
                    at = len(content) if flags else rng.randint(0, len(content))
                    data = data[:os.pwrite(fd, data, at)]
                    content = content[:at] + data + content[at + len(data):]
                complete = True
            pause()
            for way in rng.sample(["writer", "reader", "new"], rng.randint(0, 2)) if complete else []:
                with may_fail(), open(path, "rb", 0) as new:
                    os.fsync({"writer": fd, "reader": reader.fileno(), "new": new.fileno()}[way])
                    verify(name, content, f"fsync of the {way} descriptor")
            os.close(fd)
            if closed := complete:
                verify(name, content, "close")
    return closed


def upload(name: str, rng: random.Random) -> bool:
    content = rng.randbytes(rng.choice([100, 300000]))
    result = subprocess.run(["smbclient", "//127.0.0.1/office", "-t", "120", "-U", "root%secret", "-c", f"put - {args.smb}/{name}"],
                            input=content, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if stored := result.returncode == 0 and b"NT_STATUS" not in result.stdout:
        verify(name, content, "an SMB upload")
    return stored


def insert(name: str, journal: str) -> bool:
    """Runs in its own process, because the mapping of a lost WAL index raises SIGBUS."""
    def transaction() -> None:
        try:
            database = sqlite3.connect(args.top / f"{journal}.db", timeout=1)
            database.executescript(f"pragma synchronous = full; begin immediate; insert into items values ('{name}', randomblob(5000));"
                                   "update total set n = n + 1; commit")
            database.close()
        except sqlite3.OperationalError as error:
            print(f"{name}: {error.sqlite_errorname}", flush=True)
            os._exit(2)
        except sqlite3.DatabaseError:  # SQLite also calls a database malformed if a read fails with EIO.
            with may_fail():
                for fd in range(64):
                    with contextlib.suppress(FileNotFoundError):
                        if f"/{journal}.db" in os.readlink(f"/proc/self/fd/{fd}"):
                            os.pread(fd, 1, 0)
                raise
            os._exit(2)

    child = processes.Process(target=transaction)
    child.start()
    child.join()
    assert child.exitcode in (0, 2, -signal.SIGBUS), "violation: SQLite has found damage"
    return child.exitcode == 0


STEPS: dict[str, Callable[[str, random.Random], bool]] = {
    "writer1": lambda name, rng: save(name, rng, lambda: time.sleep(0.05)),
    "writer2": lambda name, rng: save(name, rng, lambda: None),
    "delete1": lambda name, rng: insert(name, "delete"),
    "delete2": lambda name, rng: insert(name, "delete"),
    "wal1": lambda name, rng: insert(name, "wal"),
    **({"smb": upload} if args.smb else {}),
}


def acknowledged(worker: str) -> list[str]:
    return (ledgers / worker).read_text().split()


def work(worker: str) -> None:
    rng = random.Random(f"{args.seed} {worker}")
    with open(ledgers / worker, "a", buffering=1) as ledger:
        while not (ledgers / "stop").exists():
            name, started = f"{worker}-{rng.getrandbits(64):x}", time.monotonic()
            if STEPS[worker](name, rng):
                print(name, file=ledger)
            time.sleep(rng.random() * min(time.monotonic() - started, 2))  # lets the other user of a database in


def main() -> None:
    rng = random.Random(args.seed)
    ledgers.mkdir()
    for journal in "delete", "wal":
        with contextlib.closing(sqlite3.connect(args.top / f"{journal}.db")) as database:
            database.executescript(f"pragma journal_mode = {journal}; create table items (name, data); create table total as select 0 n")
    workers = {name: processes.Process(target=work, args=[name]) for name in STEPS}
    for name, worker in workers.items():
        (ledgers / name).touch()
        worker.start()

    def crash() -> None:
        time.sleep(rng.random() / 5)
        if rng.random() < 0.3:
            kill(args.mount, supervisor=True)
        started = time.monotonic()
        kill(args.mount)
        print(f"the mount serves after {time.monotonic() - started:.2f} s", flush=True)

    try:
        for number in range(args.kills):
            save(f"victim-{number}", rng, crash)
            counts = {name: len(acknowledged(name)) for name in workers}
            for name, worker in workers.items():
                until(lambda: len(acknowledged(name)) > counts[name] or not worker.is_alive(), f"{name} makes no progress")
    finally:
        (ledgers / "stop").touch()
        for worker in workers.values():
            worker.join()
    assert not any(worker.exitcode for worker in workers.values())
    for journal in "delete", "wal":
        with contextlib.closing(sqlite3.connect(args.witness / f"{journal}.db", timeout=120)) as database:
            names = {name for name, in database.execute("select name from items")}
            assert database.execute("pragma integrity_check").fetchall() == [("ok",)], "violation: a database is damaged"
            assert database.execute("select n from total").fetchall() == [(len(names),)], "violation: a transaction is incomplete"
            assert all(names >= set(acknowledged(name)) for name in workers if name.startswith(journal)), "violation: a commit is lost"
    print("acknowledged:", {name: len(acknowledged(name)) for name in workers})


main()
