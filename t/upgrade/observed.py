# SPDX-License-Identifier: MPL-2.0
"""Compares a running cluster, started from t/data/release-N.tar.xz, with the observations of release N.

release-N.json holds the files as a mount showed them, the S3 objects, and the results of access
checks. release-N-replies.json holds the output of its dfs-client for a list of commands. A later
release may add keys to that output, but must keep the recorded keys and their values.

The script runs the dfs-client on PATH and changes nothing in an intact cluster. The group `mount`
needs a mount at ./m. The group `s3` needs --endpoint, and the stored access key in the environment.
"""
from __future__ import annotations

import argparse
import hashlib
import json
import os
import stat
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterator
from xml.etree import ElementTree

DATA = Path(__file__).resolve().parent.parent / "data"
OBSERVED: dict[str, Any] = {}
REPLIES: dict[str, Any] = {}
SNAPSHOT = "m/.at/before"
GRANTED = ("photos/cat", "inbox/letter")

# Each comparison is a name, the recorded value, and the current value.
Comparisons = Iterator[tuple[str, Any, Any]]


def output(*command: str) -> bytes:
    return subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout


def client(line: str) -> bytes:
    return output("dfs-client", *line.split())


def exit_status(line: str, data: bytes = b"") -> int:
    return subprocess.run(["dfs-client", *line.split()], input=data, stdout=subprocess.DEVNULL).returncode


def without_new_keys(now: Any, recorded: Any) -> Any:
    if isinstance(now, dict) and isinstance(recorded, dict):
        return {key: without_new_keys(now[key], recorded[key]) for key in now if key in recorded}
    if isinstance(now, list) and isinstance(recorded, list) and len(now) == len(recorded):
        return [without_new_keys(*pair) for pair in zip(now, recorded)]
    return now


def without_rounding(row: dict[str, Any], recorded: dict[str, Any]) -> dict[str, Any]:
    """After a week, a row of `history` may have the time of an earlier change in the same minute."""
    then, minute = recorded["time"], recorded["time"][:len("YYYY-MM-DDThh:mm")]
    if minute <= row["time"] <= then:
        return row | {"time": then}
    return row


def replies(group: str, aged: bool = False) -> Comparisons:
    for line, recorded in REPLIES[group].items():
        now = without_new_keys(json.loads(client(line)), recorded)
        if aged and line.startswith("history ") and len(now) == len(recorded):
            now = list(map(without_rounding, now, recorded))
        yield line, recorded, now


def contents(mounted: str, cat: str) -> Comparisons:
    """Reads the regular files of the directory `mounted` without a mount, with the command `cat`."""
    for name, recorded in OBSERVED.items():
        # A record is either the result of describe, or only the digest of the content.
        if name.startswith(f"{mounted}/") and (isinstance(recorded, str) or stat.S_ISREG(recorded[0])):
            digest = recorded if isinstance(recorded, str) else recorded[5]
            yield name, digest, hashlib.sha256(client(cat + name.removeprefix(mounted))).hexdigest()


def files() -> Comparisons:
    for top in ("t", "shared", "coded", "compressed", "managed", "vault"):
        yield from contents(f"m/{top}", f"cat /{top}")
    if "the file is coded" in OBSERVED:
        yield "the file is coded", True, b"shard" in client("explain /coded/random")
    yield from replies("files")


def history(aged: bool) -> Comparisons:
    yield from contents(f"{SNAPSHOT}/t", "cat --at before /t")
    yield from contents("m/.at/encrypted", "cat --at encrypted ")
    yield from replies("history", aged)


def access() -> Comparisons:
    seen = {
        "anna reads her file": client("cat --user anna /shared/hers").decode(),
        "anna reads a private file": exit_status("cat --user anna /private/secret"),
        "the backup key lists its directory": exit_status("ls --user nas /backup"),
        "the backup key reads elsewhere": exit_status("cat --user nas /t/small"),
        "a put beyond the quota": exit_status("put -q - /limited/x", bytes(range(256)) * 1000),
    }
    if "removing locked versions" in OBSERVED:
        seen["removing locked versions"] = exit_status("version remove --all /locked/dump")
        seen |= {f"anna reads {name}": exit_status(f"cat --user anna /office/{name}") for name in ("closed", "granted")}
    if "the renamed user reads through the group" in OBSERVED:
        seen["the renamed user reads through the group"] = "jürgen@example.com" in client("share --who /photos/cat").decode()
        seen |= {f"the key with two grants reads {path}": exit_status(f"cat --user app /{path}") for path in GRANTED}
    for name, now in seen.items():
        yield name, OBSERVED[name], now
    yield from replies("access")


def describe(path: Path) -> list[Any]:
    info = path.lstat()
    content = ""
    if stat.S_ISLNK(info.st_mode):
        content = os.readlink(path)
    elif stat.S_ISREG(info.st_mode):
        content = hashlib.sha256(path.read_bytes()).hexdigest()
    # The mount of release 2 lists no extended attributes in a snapshot.
    names = [] if path.is_relative_to(SNAPSHOT) else os.listxattr(path, follow_symlinks=False)
    xattrs = {name: os.getxattr(path, name).hex() for name in names}
    return [info.st_mode, info.st_uid, info.st_gid, info.st_nlink, info.st_mtime_ns, content, xattrs]


def mount() -> Comparisons:
    seen = {str(path): describe(path) for top in ("m/t", f"{SNAPSHOT}/t", "m/shared") for path in Path(top).iterdir()}
    for name in sorted({*seen, *(name for name in OBSERVED if name.startswith("m/"))}):
        if isinstance(OBSERVED.get(name), str):
            seen[name] = describe(Path(name))[5]
        yield name, OBSERVED.get(name), seen.get(name)


def signed_by(key_id: str, secret: str) -> list[str]:
    return ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{key_id}:{secret}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]


def s3_get(url: str) -> bytes:
    signature = signed_by(os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
    return output("curl", "-sSi", "--fail", "--path-as-is", *signature, url)


def s3_body(url: str) -> bytes:
    return s3_get(url).split(b"\r\n\r\n", 1)[1]


def http_status(url: str, *options: str) -> int:
    return int(output("curl", "-sS", "-o", os.devnull, "-w", "%{http_code}", *options, url))


def versions(endpoint: str, bucket: str, key: str) -> Comparisons:
    seen = {}
    for entry in ElementTree.fromstring(s3_body(f"{endpoint}/{bucket}?versions=")).findall("{*}Version"):
        version, *fields = (entry.findtext("{*}" + field) for field in ("VersionId", "IsLatest", "LastModified", "ETag"))
        seen[f"{bucket} {version}"] = [*fields, hashlib.sha256(s3_body(f"{endpoint}/{bucket}/{key}?versionId={version}")).hexdigest()]
    yield f"the versions of {bucket}", {name: value for name, value in OBSERVED.items() if name.startswith(bucket + " ")}, seen


def passwords(endpoint: str) -> Comparisons:
    for name, password in (("anna's password", "a fixture's password"), ("a wrong password", "not her password")):
        form = json.dumps({"name": "anna", "password": password})
        yield name, OBSERVED[name], http_status(f"{endpoint}/api/1/login/password", "-H", "X-Dfs: 1", "-d", form)


def links(endpoint: str) -> Comparisons:
    stored = json.loads(Path("c/links.json").read_text())
    content = output("curl", "-fsSL", f"{endpoint}/{stored['file']}")
    yield "the file link", OBSERVED["the file link"], hashlib.sha256(content).hexdigest()
    for kind in ("folder", "upload"):
        query = stored[kind].split("#")[1]
        statuses = [http_status(f"{endpoint}/api/1/shared/{route}") for route in (f"about?{query}", f"file?{query}&path=/offer")]
        yield f"the {kind} link", OBSERVED[f"the {kind} link"], statuses


def key_policy(endpoint: str) -> Comparisons:
    key = json.loads(Path("c/policy-key.json").read_text())
    for path in GRANTED:
        name = f"the key with a policy is denied {path}"
        yield name, 403 if OBSERVED[name] else 200, http_status(f"{endpoint}/{path}", *signed_by(key["id"], key["secret"]))


def s3(endpoint: str) -> Comparisons:
    if "the notification rule exists" in OBSERVED:
        yield "the notification rule exists", True, b"PRIMARY" in s3_body(f"{endpoint}/events?notification=")
        yield from key_policy(endpoint)
    if "versions null" in OBSERVED:
        yield from versions(endpoint, "versions", "plan")
        yield from versions(endpoint, "locked", "dump")
        for path in ("public/logo", "locked/dump"):
            yield f"anonymous GET {path}", OBSERVED[f"anonymous GET {path}"], http_status(f"{endpoint}/{path}")
    if "the object has its tag" in OBSERVED:
        yield "the object has its tag", True, b"<Value>blue</Value>" in s3_get(f"{endpoint}/bucket/tagged?tagging=")
    for name, recorded in OBSERVED.items():
        if not name.startswith("s3 "):
            continue
        reply = s3_get(f"{endpoint}/bucket/{name.removeprefix('s3 ')}")
        head, body = reply.decode().split("\r\n\r\n", 1)
        headers = [line for line in head.lower().splitlines() if line.startswith(("etag", "content-type", "x-amz-meta-"))]
        yield name, recorded, [body, sorted(headers)]


def main() -> int:
    groups = {"files": files, "history": lambda: history(args.aged), "access": access, "mount": mount,
              "s3": lambda: s3(args.endpoint), "passwords": lambda: passwords(args.endpoint), "links": lambda: links(args.endpoint)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--aged", action="store_true", help="the cluster is older than a week")
    parser.add_argument("--endpoint", help="send HTTP requests to this URL")
    parser.add_argument("release", type=int)
    parser.add_argument("group", nargs="+", choices=groups)
    args = parser.parse_args()
    if {"s3", "passwords", "links"} & {*args.group} and not args.endpoint:
        parser.error("the groups s3, passwords and links need --endpoint")
    OBSERVED.update(json.loads((DATA / f"release-{args.release}.json").read_text()))
    REPLIES.update(json.loads((DATA / f"release-{args.release}-replies.json").read_text()))
    comparisons = [comparison for group in args.group for comparison in groups[group]()]
    wrong = [(name, recorded, now) for name, recorded, now in comparisons if recorded != now]
    for name, recorded, now in wrong:
        print(f"differs: {name}: {recorded}, now {now}")
    print(f"{len(comparisons)} observations, {len(wrong)} differ")
    return 1 if wrong or not comparisons else 0


if __name__ == "__main__":
    sys.exit(main())
