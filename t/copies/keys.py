# SPDX-License-Identifier: MPL-2.0
"""States which key and which chunks the result of each operation has. doc/reference/key-boundaries.md has the same rules.

The user admin has all vault keys, and the user boss is an administrator with none."""
import errno
import hashlib
import os
import re
import stat
import subprocess
from typing import Callable, Iterator

from commands import AWAY, HOME, Call, mirror
from interfaces import S3, Denied, Port, Refused, command
from oracle import cleanup
from reports import ERRNO, OTHER_VAULT
from stores import Cluster

# A column names the keys at the source and the destination: plain, managed or end-to-end. Two letters that are equal mean two
# different keys, but "same" means one managed key. The operations on a key root put it into a directory with the second key.
#
# shares:   the result has the chunks of the source     recodes: the result has the content under the destination's key
# new-key:  the result has a new key of the same kind   refused: DFS_EXDEV, and nothing changes     no-key: status 403
# stuck:    the mirror says why it copies nothing       -:       does not apply
# denied:   DFS_EPERM, because the encryption would be weaker, and nothing changes
TABLE = """
                same     p-m      p-e      m-p      m-m      m-e      e-p      e-m      e-e
mv              shares   recodes  recodes  denied   recodes  recodes  denied   denied   recodes
mv-decrypt      -        -        -        recodes  -        -        recodes  recodes  -
mv-mount        shares   recodes  recodes  denied   recodes  recodes  denied   denied   recodes
rename          shares   refused  refused  denied   refused  refused  denied   denied   refused
link            shares   refused  refused  refused  refused  refused  refused  refused  refused
cp              shares   recodes  recodes  recodes  recodes  recodes  recodes  recodes  recodes
cp-mount        shares   recodes  recodes  recodes  recodes  recodes  recodes  recodes  recodes
cp-s3           shares   recodes  no-key   recodes  recodes  no-key   no-key   no-key   no-key
restore-to      shares   refused  refused  refused  refused  refused  refused  refused  refused
restore-tree-to shares   refused  refused  refused  refused  refused  refused  refused  refused
mv-root         -        -        -        shares   shares   recodes  shares   shares   recodes
rename-root     -        -        -        shares   shares   refused  shares   shares   refused
cp-root         -        -        -        new-key  new-key  recodes  new-key  new-key  recodes
restore-root-to -        -        -        shares   shares   refused  shares   shares   refused
mirror          -        recodes  stuck    new-key  new-key  stuck    shares   shares   stuck
"""
HEADER, *ROWS = (line.split() for line in TABLE.strip().splitlines())
EXPECTED = {row[0]: dict(zip(HEADER, row[1:], strict=True)) for row in ROWS}
MOUNT = "mnt-admin"


class Failure(Exception):
    """Has the outcome as its argument."""


def make(cluster: Cluster, path: str, kind: str) -> str:
    """Creates a directory, and returns the token of a vault."""
    if kind == "e":
        return cluster.admin.create_vault(path)
    (cluster.admin.mkdir_encrypted if kind == "m" else cluster.admin.mkdir)(path)
    return ""


def chunks(cluster: Cluster, path: str) -> set[str]:
    return set(re.findall('"([0-9a-f]{64})"', command("admin", "--config", cluster.config, "explain", "--json", path)))


class Pair:
    """The directory `source` has the file d/f. The operation sets `result` to the file that it is to produce below `dest`."""

    def __init__(self, operation: str, column: str) -> None:
        top = f"/k{os.getpid()}-{operation}-{column}"  # also an S3 bucket
        self.source, self.dest = top + "/a", top + ("/a/b" if column == "same" else "/b")
        self.file, self.result = self.source + "/d/f", self.dest + "/f"
        self.kinds = "mp" if column == "same" else column[::2]
        self.origin = AWAY if operation == "mirror" else HOME
        self.content = hashlib.shake_128(top.encode()).digest(100000)
        for cluster in {HOME, self.origin}:
            make(cluster, top, "p")
        self.token = make(self.origin, self.source, self.kinds[0])
        make(HOME, self.dest, self.kinds[1])
        make(self.origin, self.source + "/d", "p")
        self.origin.make("admin", self.file, stat.S_IFREG, self.content)
        self.origin.set_xattr(self.file, "user.note", b"kept")
        self.origin.make("admin", top + "/mark", stat.S_IFREG)
        self.at = str(self.origin.stat(top + "/mark").version)

    def root(self) -> str:
        """Returns the destination for the whole source directory."""
        self.result = self.dest + "/r/d/f"
        return self.dest + "/r"

    def observe(self, operation: str, old_chunks: set[str]) -> str:
        if self.token and self.origin is AWAY:
            HOME.admin.import_vault(self.token, self.dest + "/r")
        assert HOME.read(self.result) == self.content
        assert self.origin.admin.exists(self.file) != operation.startswith(("mv", "rename"))
        assert operation == "cp-s3" or HOME.xattr(self.result, "user.note") == b"kept"
        found = chunks(HOME, self.result)
        if found == old_chunks:
            return "shares"
        # Encryption is convergent, so the chunks of a probe tell which key the result has.
        HOME.make("admin", self.dest + "/probe", stat.S_IFREG, self.content)
        if found == chunks(HOME, self.dest + "/probe"):
            return "recodes"
        assert hashlib.sha256(self.content).hexdigest() not in found
        readable = subprocess.run(["dfs-client", "--user", "boss", "cat", self.result], capture_output=True).returncode == 0
        assert readable == (self.kinds[0] == "m")
        return "new-key"


def client(*words: str) -> None:
    try:
        command("admin", *words)
    except Refused as refusal:
        _, status, text = refusal.args
        assert (status == 1 and re.search(b"(encryption|another) key", text)) or (status == 5 and b"--allow-plaintext" in text), refusal
        raise Failure("refused" if status == 1 else "denied") from refusal


def system_call(call: Callable[[str, str], None], old: str, new: str) -> None:
    try:
        call(MOUNT + old, MOUNT + new)
    except OSError as error:
        assert error.errno in (errno.EXDEV, errno.EACCES, errno.EPERM), error
        raise Failure("refused" if error.errno == errno.EXDEV else "denied") from error


def in_mount(pair: Pair, *words: str) -> None:
    done = subprocess.run([*words, MOUNT + pair.file, MOUNT + pair.result], capture_output=True, text=True)
    if done.returncode:
        assert re.search(ERRNO, done.stderr), done
        raise Failure("denied")


def copy_object(pair: Pair) -> None:
    key = {"id": os.environ["AWS_ACCESS_KEY_ID"], "secret": os.environ["AWS_SECRET_ACCESS_KEY"]}
    try:
        S3(Port(int(os.environ["S3_PORT"])), key).call("PUT", pair.result, copy_source=pair.file)
    except Denied as denial:
        assert denial.args[2] == 403, denial
        raise Failure("no-key") from denial


def restore_tree(pair: Pair) -> None:
    pair.result = pair.dest + "/new/d/f"
    client("restore", "--at", pair.at, "--to", pair.dest + "/new/d", pair.source + "/d")


def mirror_root(pair: Pair) -> None:
    result = mirror(Call("admin", pair.source, pair.root(), False, False, lambda: None))
    if result.failed:
        assert re.search(OTHER_VAULT, result.text), result
        raise Failure("stuck")


OPERATIONS: dict[str, Callable[[Pair], object]] = {
    "mv": lambda pair: client("mv", pair.file, pair.result),
    "mv-decrypt": lambda pair: client("mv", "--allow-plaintext", pair.file, pair.result),
    "mv-mount": lambda pair: in_mount(pair, "mv"),
    "rename": lambda pair: system_call(os.rename, pair.file, pair.result),
    "link": lambda pair: system_call(os.link, pair.file, pair.result),
    "cp": lambda pair: client("cp", pair.file, pair.result),
    "cp-mount": lambda pair: in_mount(pair, "cp", "--preserve=xattr"),
    "cp-s3": copy_object,
    "restore-to": lambda pair: client("restore", "--at", pair.at, "--to", pair.result, pair.file),
    "restore-tree-to": restore_tree,
    "mv-root": lambda pair: client("mv", pair.source, pair.root()),
    "rename-root": lambda pair: system_call(os.rename, pair.source, pair.root()),
    "cp-root": lambda pair: client("cp", "-r", pair.source, pair.root()),
    "restore-root-to": lambda pair: client("restore", "--at", pair.at, "--to", pair.root(), pair.source),
    "mirror": mirror_root,
}


def check(operation: str, column: str) -> bool:
    """Runs a cell, and prints a wrong outcome."""
    with cleanup():
        pair, wanted = Pair(operation, column), EXPECTED[operation][column]
        old_chunks = chunks(pair.origin, pair.file)
        assert old_chunks
        try:
            OPERATIONS[operation](pair)
            seen = pair.observe(operation, old_chunks)
        except Failure as failure:
            assert not HOME.admin.exists(pair.result) and pair.origin.read(pair.file) == pair.content
            assert operation == "mirror" or not HOME.admin.listdir(pair.dest)
            seen = str(failure)
    if seen != wanted:
        print(f"VIOLATION: keys {operation}:{column}: {seen}, not {wanted}", flush=True)
    return seen == wanted


def cells(turn: int, is_complete: bool) -> Iterator[tuple[str, str]]:
    """The sample has one cell for each outcome, in columns that vary by row, and every cell that denies weaker encryption."""
    assert list(EXPECTED) == list(OPERATIONS), "the table lacks a row"
    for number, (operation, row) in enumerate(EXPECTED.items(), turn):
        for outcome in sorted(set(row.values()) - {"-"}):
            columns = [column for column in row if row[column] == outcome]
            for column in columns if is_complete or outcome == "denied" else [columns[number % len(columns)]]:
                yield operation, column
