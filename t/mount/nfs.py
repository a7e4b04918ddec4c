# SPDX-License-Identifier: MPL-2.0
"""The cases of t/5193-nfs.t. Each has its own directory in the export. usage: nfs.py CASE"""
import contextlib
import fcntl
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from ctypes import CDLL, c_uint64
from pathlib import Path

from nfs_client import Client

TEAM = 2000
anna, ben, carl = Client(1001, TEAM), Client(1002, TEAM), Client(1003, 1003)
NAME = f"{sys.argv[1]}{anna.version}"
# The directory through NFS, in the cluster, and on the mount of another machine.
DIR, REMOTE, LOCAL = f"/{NAME}", f"/office/files/{NAME}", Path("desk/files", NAME)
SERVED = Path(os.environ["NFS_MOUNT"], "files", NAME)  # on the mount of the server
REPORT = DIR + "/report"


def client(*words: str, data: bytes = b"") -> bytes:
    return subprocess.run(["dfs-client", *words], input=data, stdout=subprocess.PIPE, check=True).stdout


@contextlib.contextmanager
def refused(*reasons: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        assert any(reason in str(error) for reason in reasons), error
    else:
        raise AssertionError(f"no error, instead of {reasons}")


def wait_for(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end, "the condition did not become true"
        time.sleep(0.05)


def save(person: Client, data: bytes) -> None:
    """Replaces the report as an office program does."""
    person.create(DIR + "/~lock", b"in use")
    person.create(DIR + "/new.tmp", data)
    person.call("rename", REPORT, DIR + "/old.tmp")
    person.call("rename", DIR + "/new.tmp", REPORT)
    person.call("unlink", DIR + "/old.tmp")
    person.call("unlink", DIR + "/~lock")


def carried() -> None:
    def save_is_carried() -> bool:
        data, before = os.urandom(16384), json.loads(client("status", "--json"))
        save(anna, data)
        assert ben.read(REPORT) == client("cat", REMOTE + "/report") == data
        return bool(json.loads(client("status", "--json"))["carried"]["accepted"] > before["carried"]["accepted"])
    wait_for(save_is_carried)  # an election resets the counter


def office() -> None:
    data = os.urandom(300000)
    save(ben, data)
    assert anna.read(REPORT) == client("cat", REMOTE + "/report") == data and anna.names(DIR) == ["report"]
    assert (LOCAL / "report").stat().st_uid == 1002
    anna.create(DIR + "/private", b"mine", 0o600)
    for person, path in ((ben, DIR + "/private"), (carl, REPORT), (Client(0, 0), REPORT)):
        with refused("ACCES"):
            person.read(path)


def folder() -> None:
    client("bucket", "set", "--versioning", "enabled", REMOTE)
    anna.call("mkdir2", DIR + "/old", 0o775)
    ben.call("mkdir2", DIR + "/old/sub", 0o755)
    ben.create(DIR + "/old/sub/f", b"kept")
    anna.call("rename", DIR + "/old", DIR + "/new")
    ben.create(DIR + "/new/sub/g", b"added")
    assert anna.read(DIR + "/new/sub/f") == b"kept" and sorted(anna.names(DIR)) == ["new", "report"]
    assert (LOCAL / "new/sub").stat().st_uid == (LOCAL / "new/sub/f").stat().st_uid == 1002


def elsewhere() -> None:
    with ben.opened(REPORT, os.O_RDONLY) as file:
        assert ben.read_file(file) == b"first" and ben.names(DIR) == ["report"]
        client("put", "-", REMOTE + "/report", data=b"replaced")
        wait_for(lambda: anna.read(REPORT) == b"replaced")
    with anna.opened(REPORT, os.O_WRONLY) as file:
        anna.write_file(file, b"R")
    assert (LOCAL / "report").read_bytes() == b"Replaced"
    names = [f"{number:03}" + "x" * 100 for number in range(150)]
    client("mkdir", *(f"{REMOTE}/{name}" for name in names))
    assert ben.names(DIR) == [*names, "report"]


def renamed() -> None:
    """An editor on another machine keeps the old report as a backup. The server's lookup must find the new one."""
    os.umask(0)
    for turn in range(5):
        old = (SERVED / "report").stat().st_ino
        (LOCAL / "report").rename(LOCAL / "backup")
        (LOCAL / "report").write_bytes(b"edited")
        assert (SERVED / "report").stat().st_ino != old, turn
        with ben.opened(REPORT, os.O_WRONLY | os.O_TRUNC) as file:
            ben.write_file(file, b"saved")
        assert (LOCAL / "report").read_bytes() == b"saved"


def stable() -> None:
    """After a failover, a client repeats only its writes. All other changes must be stored before their replies."""
    def stored() -> bytes:
        return client("cat", REMOTE + "/report")

    with anna.opened(REPORT, os.O_RDWR) as file:
        for size in (3, 0):
            anna.call("ftruncate", file, c_uint64(size))
            assert stored() == b"first"[:size]
        anna.write_file(file, b"second")
    with anna.opened(REPORT, os.O_WRONLY | os.O_TRUNC):
        assert stored() == b""
    # libnfs cannot send the remaining requests, so these calls are those of the server.
    with (SERVED / "new").open("wb", buffering=0) as new:
        new.write(b"data")
        os.utime(new.fileno(), (1, 1))
        assert (LOCAL / "new").stat().st_mtime == 1
        keep_size, punch_hole = 1, 2
        assert CDLL(None).fallocate(new.fileno(), keep_size | punch_hole, c_uint64(0), c_uint64(2)) == 0
        assert (LOCAL / "new").read_bytes() == b"\0\0ta"
        with (SERVED / "new").open("wb"):
            assert (LOCAL / "new").read_bytes() == b""


def previous() -> None:
    client("snapshot", "create", NAME)
    save(ben, b"a mistake")
    old = f"{DIR}/.at/{NAME}/report"
    assert NAME in anna.names(DIR + "/.at")
    save(anna, anna.read(old))
    assert ben.read(REPORT) == b"first"
    with refused("ROFS"):
        anna.call("unlink", old)
    assert ben.read(old) == b"first"
    anna.call("chmod", REPORT, 0o600)
    with refused("ACCES"):
        ben.read(old)
    anna.call("mkdir2", DIR + "/newer", 0o775)
    assert anna.names(DIR + "/newer/.at") == []


def people() -> None:
    save(ben, b"second")
    with anna.opened(REPORT, os.O_WRONLY) as file:
        anna.write_file(file, b"S")
    assert json.loads(client("stat", "--json", REMOTE + "/report"))["owner"] == "ben"
    history = client("history", REMOTE + "/report").decode().splitlines()[1:]
    authors = {line.split()[3] for line in history if "written" in line or "moved" in line}  # ganesha sets attributes as root
    assert "anna" in history[0] and authors == {"anna", "ben"}, "\n".join(history)
    client("quota", "--owner", "ben", "1KiB")
    try:
        anna.create(DIR + "/annas", bytes(2000))
        with refused("DQUOT"):
            ben.create(DIR + "/bens", bytes(2000))
    finally:
        client("quota", "--owner", "ben", "none")


def acls() -> None:
    def set_acl(entries: str, path: Path) -> None:
        subprocess.run(["setfacl", "-m", entries, path], check=True)

    for name, entries in (("not-team", "g::-,u:7:rw"), ("not-ben", "u:1002:-"), ("not-carl", "o::r,g:1003:-")):
        (LOCAL / name).write_text(name)
        os.chown(LOCAL / name, 1001, TEAM)
        set_acl(entries, LOCAL / name)
    client("snapshot", "create", NAME)
    for directory in (DIR, f"{DIR}/.at/{NAME}"):
        assert anna.read(directory + "/not-team") and ben.read(directory + "/not-carl")
        for person, name in ((ben, "not-team"), (ben, "not-ben"), (carl, "not-carl")):
            with refused("ACCES"):
                person.read(f"{directory}/{name}")
        (LOCAL / "not-team").unlink(missing_ok=True)  # only its old ACL remains
    set_acl("d:u:1003:rw", LOCAL)
    save(ben, b"second")
    assert b"user:1003:rw-\n" in subprocess.check_output(["getfacl", "-n", LOCAL / "report"]) and anna.read(REPORT) == b"second"


def private() -> None:
    anna.call("mkdir2", DIR + "/hr", 0o775)
    anna.create(DIR + "/hr/pay", b"secret")
    client("share", "--private", "--write", REMOTE + "/hr", "anna", "it")
    with refused("ACCES", "STALE"):
        Client(1002, TEAM).read(DIR + "/hr/pay")
    assert ben.names(DIR) == ["hr", "report"]
    client("admin", "user", "disable", "ben")
    try:
        with refused("ACCES"):
            Client(1002, TEAM).create(DIR + "/late", b"x")
    finally:
        client("admin", "user", "enable", "ben")


def quota() -> None:
    client("quota", REMOTE, "100KiB")
    # After a failed write with NFSv3, libnfs 4 prints the status as a character. NFS3ERR_DQUOT is 69.
    with refused("DQUOT", f'failed with "{chr(69)}"'):
        save(Client(1002, TEAM), os.urandom(200000))  # libnfs 4 loses its sequence number after a failed close
    assert anna.read(REPORT) == b"first"
    ben.call("unlink", DIR + "/new.tmp")
    ben.call("unlink", DIR + "/~lock")
    save(ben, b"shorter")
    assert anna.read(REPORT) == b"shorter"


def locks() -> None:
    try_lock, unlock, length = 1, 2, 5
    file = anna.open(REPORT, os.O_RDWR)  # libnfs 4 sends a wrong sequence number when it closes a file after a lock
    with (LOCAL / "report").open("r+") as local:
        anna.call("lockf", file, try_lock, length)
        with refused("unavailable"):
            fcntl.lockf(local, fcntl.LOCK_EX | fcntl.LOCK_NB)
        anna.call("lockf", file, unlock, length)
        fcntl.lockf(local, fcntl.LOCK_EX | fcntl.LOCK_NB)


def faults() -> None:
    """Saves while the shell kills nodes, and a few more times afterward."""
    left = 4
    while left:
        left -= Path("resume").exists()
        for writer, reader in ((anna, ben), (ben, anna)):
            data = os.urandom(200000)
            save(writer, data)
            assert reader.read(REPORT) == client("cat", REMOTE + "/report") == data
        Path("ready").touch()


def restart() -> None:
    """Keeps a file open while the shell kills the mount under the server."""
    file = anna.open(REPORT, os.O_RDWR)
    Path("ready").touch()
    wait_for(Path("resume").exists)
    assert anna.read_file(file) == b"first"
    ben.create(DIR + "/later", b"second")
    assert client("cat", REMOTE + "/later") == b"second"


def standby() -> None:
    """Holds handles while the shell switches servers. The files move meanwhile, so only their handles can find them."""
    for size in range(1, 11):
        anna.create(f"{DIR}/{size}", b"x" * size)
    held = [(person, person.open(f"{DIR}/{size}", os.O_RDWR)) for size in range(1, 11) for person in (anna, ben)]
    before = [person.identify(file) for person, file in held]
    client("mv", REMOTE, REMOTE + "-moved")
    Path("ready").touch()
    wait_for(Path("resume").exists)
    if anna.version == 4:  # libnfs neither reconnects nor reclaims its open files
        reconnected = {anna: Client(1001, TEAM), ben: Client(1002, TEAM)}
        assert [reconnected[person].identify(file) for person, file in held] == before
        return
    for (person, file), (_, size) in zip(held, before):
        assert person.read_file(file) == client("cat", f"{REMOTE}-moved/{size}")
        person.write_file(file, data := os.urandom(size))
        assert client("cat", f"{REMOTE}-moved/{size}") == data


anna.call("mkdir2", DIR, 0o775)
anna.create(REPORT, b"first")
globals()[sys.argv[1]]()
