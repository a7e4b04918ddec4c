# SPDX-License-Identifier: MPL-2.0
"""Each command and interface that copies or moves a tree. It makes DEST the copy of SOURCE, also if DEST exists."""
import contextlib
import dataclasses
import functools
import glob
import json
import os
import subprocess
import warnings
from typing import Callable
from urllib.parse import unquote

from faults import BrokerFaults
from interfaces import Port, Refused, Web, command
from stores import CALLERS, IDS, Cluster, Disk, Store

HOME, AWAY, DISK = Cluster("home"), Cluster("away"), Disk()
FAULTS = BrokerFaults()
MIRRORS: dict[str, subprocess.Popen[bytes]] = {}


@dataclasses.dataclass
class Call:
    user: str
    source: str
    dest: str
    exists: bool  # the destination
    is_local: bool  # one side is the disk, so the command runs under the user's UID
    begin: Callable[[], None]  # starts the fault


@dataclasses.dataclass
class Result:
    failed: bool
    text: str  # everything that the user is told


Run = Callable[[Call], Result]


def lend_keys(call: Call) -> None:
    for path in ["home", "home/keys", HOME.config, *glob.glob("home/keys/*")] if call.is_local else []:
        os.chown(path, *IDS[call.user])


def program(line: str) -> Run:
    def run(call: Call) -> Result:
        words = [word.format(**vars(call), parent=os.path.dirname(call.dest)) for word in line.split()]
        uid, gid = IDS[call.user]
        prefix = ["setpriv", f"--reuid={uid}", f"--regid={gid}", "--clear-groups"] if uid and call.is_local else []
        lend_keys(call)
        call.begin()
        done = subprocess.run(prefix + words, capture_output=True, text=True, env=os.environ | {"DFS_USER": call.user})
        assert done.returncode >= 0 and "Sanitizer" not in done.stderr, done
        return Result(done.returncode != 0, done.stderr)
    return run


def mirror(call: Call) -> Result:
    """Runs one round. A repetition uses the same process, which holds the lock of the mirror."""
    if call.dest not in MIRRORS:
        try:
            command("admin", "mirror", "create", "away:" + call.source, call.dest)
        except Refused as refusal:
            return Result(True, str(refusal))
        MIRRORS[call.dest] = subprocess.Popen(["mirror_steps", HOME.config, call.dest], bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    daemon = MIRRORS[call.dest]
    call.begin()
    assert daemon.stdin and daemon.stdout
    daemon.stdin.write(b"\n")
    assert daemon.stdout.readline(), "mirror_steps has ended"
    FAULTS.stop()
    records = (json.loads(HOME.read(entry.path)) for entry in HOME.admin.scandir("/.dfs/trees") if len(os.path.basename(entry.path)) == 32)
    record, = (record for record in records if record["path"] == call.dest)
    return Result("trouble" in record or "version" not in record, record.get("trouble", ""))


def remove_mirrors() -> None:
    while MIRRORS:
        path, daemon = MIRRORS.popitem()
        daemon.communicate()
        command("admin", "mirror", "remove", path)


@functools.cache
def session(user: str) -> Web:
    return Web(Port(int(os.environ["WEB_PORT"])), user)


def web(route: str) -> Run:
    """The text has one line for each error and warning. A list of losses is a warning."""
    def run(call: Call) -> Result:
        browser, notes, after = session(call.user), [], ""
        errors: list[str] = []
        call.begin()
        while True:
            try:
                reply = browser.post(route, path=call.source, to=call.dest, **({"after": after} if after else {}))
            except (Refused, RuntimeError) as error:
                reply = {"problems": [error.args[-1].decode()]}
            errors += map(str, reply.get("problems", []))
            notes += [json.dumps({"lost": reply.get("lost", {})}), *browser.port.headers.get_all("X-Dfs-Warning", [])]
            if not (after := unquote(reply.get("next", ""))):
                return Result(bool(errors), "\n".join(errors + [f"warning: {note}" for note in notes]))
    return run


def fsspec(method: str) -> Run:
    def run(call: Call) -> Result:
        from dfs.spec import DfsFileSystem  # The import is slow, and most commands do not need it.
        function, result = getattr(DfsFileSystem(HOME.config, call.user), method), Result(False, "")
        source, dest = call.source, call.dest
        if call.exists:  # These operands merge in all versions of fsspec.
            source, dest = (source, os.path.dirname(dest) + "/") if method == "put" else (source + "/", dest)
        lend_keys(call)
        with warnings.catch_warnings(record=True) as notes, CALLERS[call.user].acting() if call.is_local else contextlib.nullcontext():
            warnings.simplefilter("always", UserWarning)
            call.begin()
            try:
                function(source, dest, recursive=True)
            except OSError as error:
                result = Result(True, f"{error.filename!r}: {error.strerror}")
        result.text += "".join(f"\nwarning: {note.message}" for note in notes)
        return result
    return run


@dataclasses.dataclass
class Command:
    column: str  # of table.py
    source: Store
    dest: Store
    run: Run
    merges: bool = True  # the destination may exist
    repeats: bool = True  # the same command finishes the work after a failure

    @property
    def moves(self) -> bool:
        return self.column in ("mv", "mount")


COMMANDS = {
    "put": Command("put", DISK, HOME, program("dfs-client put -r {source} {parent}/")),
    "get": Command("get", HOME, DISK, program("dfs-client get -r {source} {parent}/")),
    "sync-up": Command("put", DISK, HOME, program("dfs-client sync {source}/ :{dest}")),
    "sync-down": Command("get", HOME, DISK, program("dfs-client sync :{source}/ {dest}")),
    "archive-up": Command("up-a", DISK, HOME, program("dfs-client sync -a {source}/ :{dest}")),
    "archive-down": Command("down-a", HOME, DISK, program("dfs-client sync -a :{source}/ {dest}")),
    "cp": Command("cp", HOME, HOME, program("dfs-client cp -r {source} {parent}/")),
    "cp-remote": Command("remote", AWAY, HOME, program("dfs-client cp -r away:{source} {dest}")),
    "mirror": Command("mirror", AWAY, HOME, mirror, merges=False),
    "mv": Command("mv", HOME, HOME, program("dfs-client mv {source} {parent}/"), merges=False),
    "web-copy": Command("cp", HOME, HOME, web("copy"), merges=False, repeats=False),
    "web-rename": Command("mv", HOME, HOME, web("rename"), merges=False),
    "fsspec-put": Command("put", DISK, HOME, fsspec("put")),
    "fsspec-get": Command("get", HOME, DISK, fsspec("get")),
    "fsspec-copy": Command("cp", HOME, HOME, fsspec("copy")),
    "fsspec-mv": Command("mv", HOME, HOME, fsspec("mv"), merges=False),
    "mount-mv": Command("mount", HOME, HOME, program("mv -T mnt-{user}{source} mnt-{user}{dest}"), merges=False, repeats=False),
}
