# SPDX-License-Identifier: MPL-2.0
"""What each operation does across a key boundary. doc/reference/key-boundaries.md has the same rules.

usage: boundaries.py OPERATION | --list
The current directory is that of cell.py. The user has all vault keys, and the user boss is an administrator with none."""
import concurrent.futures
import errno
import hashlib
import os
import subprocess
import sys
from collections.abc import Callable

from cell import HOME, client, query, run, wait_for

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
KINDS = {"m": "managed", "e": "end-to-end"}
Cluster = tuple[str, ...]


class Refused(Exception):
    """Has the outcome as its argument."""


def make(path: str, kind: str, cluster: Cluster = ()) -> str:
    """Creates a directory, and returns the token of a vault."""
    return str(client(*cluster, "mkdir", *(("--encrypt", KINDS[kind]) if kind != "p" else ()), path).stdout.decode().strip())


def chunks(path: str, cluster: Cluster = ()) -> set[str]:
    text = client(*cluster, "explain", "--json", path).stdout.decode()
    return {word for word in text.split('"') if len(word) == 64}


def exists(path: str, cluster: Cluster = ()) -> bool:
    return bool(client(*cluster, "stat", path, check=False).returncode == 0)


class Pair:
    """The directory `source` has the file d/f. The operation sets `result` to the file that it is to produce below `dest`."""

    def __init__(self, operation: str, column: str) -> None:
        self.top = f"/{operation}-{column}"  # also an S3 bucket
        self.source, self.dest = self.top + "/a", self.top + "/b"
        self.kinds = "mp" if column == "same" else column[::2]
        self.cluster: Cluster = HOME if operation == "mirror" else ()
        self.content = hashlib.shake_128(self.top.encode()).digest(100000)
        self.file = self.source + "/d/f"
        if column == "same":
            self.dest = self.source + "/b"
        self.result = self.dest + "/f"
        for cluster in {(), self.cluster}:
            make(self.top, "p", cluster)
        self.token = make(self.source, self.kinds[0])
        make(self.dest, self.kinds[1], self.cluster)
        client("mkdir", self.source + "/d")
        client("put", "-", self.file, data=self.content)
        os.setxattr("mnt" + self.file, "user.note", b"kept")
        self.at = str(query("put", "-", self.top + "/mark")[0]["version"])
        self.chunks = chunks(self.file)
        assert self.chunks

    def root(self) -> str:
        """Returns the destination for the whole source directory."""
        self.result = self.dest + "/r/d/f"
        return self.dest + "/r"

    def observe(self, operation: str) -> str:
        if self.token and self.cluster:
            client(*HOME, "vault", "import", self.token, self.dest + "/r")
        assert client(*self.cluster, "cat", self.result).stdout == self.content
        assert exists(self.file) != operation.startswith(("mv", "rename"))
        if operation != "cp-s3":
            assert os.getxattr(("mnt-home" if self.cluster else "mnt") + self.result, "user.note") == b"kept"
        found = chunks(self.result, self.cluster)
        if found == self.chunks:
            return "shares"
        # Encryption is convergent, so the chunks of a probe tell which key the result has.
        self.release()
        client(*self.cluster, "put", "-", self.dest + "/probe", data=self.content)
        if found == chunks(self.dest + "/probe", self.cluster):
            return "recodes"
        assert hashlib.sha256(self.content).hexdigest() not in found
        readable = client(*self.cluster, "--user", "boss", "cat", self.result, check=False).returncode == 0
        assert readable == (self.kinds[0] == "m")
        return "new-key"

    def release(self) -> None:
        if self.cluster:
            client(*HOME, "admin", "tree", "forget", self.dest + "/r", check=False)


def command(*words: str) -> None:
    done = client(*words, check=False)
    if done.returncode == 1 and b" key" in done.stderr:
        raise Refused("refused")
    if done.returncode == 5 and b"--allow-plaintext" in done.stderr:
        raise Refused("denied")
    assert done.returncode == 0, (words, done.stderr)


def system_call(call: Callable[[str, str], None], old: str, new: str) -> None:
    try:
        call("mnt" + old, "mnt" + new)
    except PermissionError as error:
        raise Refused("denied") from error
    except OSError as error:
        assert error.errno == errno.EXDEV, error
        raise Refused("refused") from error


def move_in_mount(pair: Pair) -> None:
    done = subprocess.run(["mv", "mnt" + pair.file, "mnt" + pair.result], capture_output=True, check=False)
    if done.returncode and b"Permission denied" in done.stderr:
        raise Refused("denied")
    assert done.returncode == 0, done.stderr


def rename_root(pair: Pair) -> None:
    system_call(os.rename, pair.source, pair.root())


def copy_object(pair: Pair) -> None:
    key = os.environ["AWS_ACCESS_KEY_ID"] + ":" + os.environ["AWS_SECRET_ACCESS_KEY"]
    reply = subprocess.check_output(
        ["curl", "-sS", "-w", "%{http_code}", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", key, "-X", "PUT", "-H",
         "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "x-amz-copy-source: " + pair.file, os.environ["S3"] + pair.result])
    if reply.endswith(b"403"):
        raise Refused("no-key")
    assert reply.endswith(b"200"), reply


def restore_tree(pair: Pair) -> None:
    pair.result = pair.dest + "/new/d/f"
    command("restore", "--at", pair.at, "--to", pair.dest + "/new/d", pair.source + "/d")


def mirror(pair: Pair) -> None:
    path = pair.root()
    client(*HOME, "admin", "tree", "follow", "away:" + pair.source, path)
    tree = wait_for(lambda: [t for t in query(*HOME, "trees") if t["path"] == path and t["here"] in ("follower", "stuck")])[0]
    if tree["here"] == "stuck":
        assert "in a vault" in tree["trouble"], tree
        raise Refused("stuck")


OPERATIONS: dict[str, Callable[[Pair], object]] = {
    "mv": lambda pair: command("mv", pair.file, pair.result),
    "mv-decrypt": lambda pair: command("mv", "--allow-plaintext", pair.file, pair.result),
    "mv-mount": move_in_mount,
    "rename": lambda pair: system_call(os.rename, pair.file, pair.result),
    "link": lambda pair: system_call(os.link, pair.file, pair.result),
    "cp": lambda pair: command("cp", pair.file, pair.result),
    "cp-mount": lambda pair: run("cp", "--preserve=xattr", "mnt" + pair.file, "mnt" + pair.result),
    "cp-s3": copy_object,
    "restore-to": lambda pair: command("restore", "--at", pair.at, "--to", pair.result, pair.file),
    "restore-tree-to": restore_tree,
    "mv-root": lambda pair: command("mv", pair.source, pair.root()),
    "rename-root": rename_root,
    "cp-root": lambda pair: command("cp", "-r", pair.source, pair.root()),
    "restore-root-to": lambda pair: command("restore", "--at", pair.at, "--to", pair.root(), pair.source),
    "mirror": mirror,
}


def check(operation: str, column: str) -> str:
    pair = Pair(operation, column)
    try:
        OPERATIONS[operation](pair)
        return pair.observe(operation)
    except Refused as refusal:
        assert not exists(pair.result, pair.cluster) and client("cat", pair.file).stdout == pair.content
        assert pair.cluster or not client("ls", pair.dest).stdout
        return str(refusal)
    finally:
        pair.release()


def sample(operation: str, cells: dict[str, str]) -> dict[str, str]:
    """Returns one cell for each outcome, in columns that vary by row, and every cell that denies weaker encryption."""
    row = list(EXPECTED).index(operation)
    chosen = {}
    for outcome in dict.fromkeys(cells.values()):
        columns = [column for column in cells if cells[column] == outcome]
        chosen.update(dict.fromkeys(columns if outcome == "denied" else [columns[row % len(columns)]], outcome))
    return chosen


def main(operation: str) -> None:
    assert list(EXPECTED) == list(OPERATIONS), "the table lacks a row"
    if operation == "--list":
        print(*EXPECTED)
        return
    wanted = {column: outcome for column, outcome in EXPECTED[operation].items() if outcome != "-"}
    if not os.environ.get("DFS_LONG"):
        wanted = sample(operation, wanted)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        seen = dict(zip(wanted, pool.map(lambda column: check(operation, column), wanted), strict=True))
    sys.exit("\n".join(f"{operation} {column}: {seen[column]}, not {outcome}"
                       for column, outcome in wanted.items() if seen[column] != outcome) or 0)


main(sys.argv[1])
