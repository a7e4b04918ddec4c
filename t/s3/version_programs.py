# SPDX-License-Identifier: MPL-2.0
"""Runs random operations through S3 gateways, a mount and `dfs-client restore`, and checks each
result against version_model.py.

The files manager.key and writer.key hold the output of `key add --s3 --json`, with and without --manage."""
from __future__ import annotations

import argparse
import contextlib
import datetime
import errno
import json
import os
import random
import subprocess
import time
from typing import Any, Callable, Iterator

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

from version_model import Bucket, Retention, Version, Violation

FILE_KEYS = ["a", "b", "d/a", "d/e/a"]
# These keys need the same names as files and as directories, so only S3 and restore change them.
KEYS = FILE_KEYS + ["o", "o/", "o/x", "o//y"]
MODES = ["GOVERNANCE", "GOVERNANCE", "COMPLIANCE"]
DAY = 86400
WEIGHTS = dict(put=14, multipart=1, copy=3, delete=7, delete_version=20, delete_many=2, get=8, tag=3, retain=6, hold=4,
               configure=3, list=2, write=7, append=3, truncate=2, unlink=3, rename=4, chmod=1, link=1, read=4, mark=2,
               restore=3, restore_version=4, cut_synced=3)


def expect(found: object, wanted: object, what: str) -> None:
    if found != wanted:
        raise Violation(f"{what}: found {found!r:.300}, but the model has {wanted!r:.300}")


def attempt(call: Callable[..., Any], **arguments: Any) -> tuple[int, Any]:
    """Returns the status, with 200 for any success, and the reply."""
    try:
        return 200, call(**arguments)
    except ClientError as error:
        return error.response["ResponseMetadata"]["HTTPStatusCode"], error.response


def date(seconds: int | None) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(seconds or 0, datetime.timezone.utc)


def connect(endpoint: str, key_file: str) -> Any:
    with open(key_file) as file:
        key = json.load(file)
    config = Config(signature_version="s3v4", s3={"addressing_style": "path"}, retries={"max_attempts": 0},
                    region_name="us-east-1", read_timeout=600, parameter_validation=False)
    return boto3.client("s3", endpoint_url=endpoint, aws_access_key_id=key["id"], aws_secret_access_key=key["secret"],
                        config=config)


class Programs:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.random = random.Random(options.seed)
        self.log: list[list[object]] = [["setup"]]
        self.managers = [connect(endpoint, "manager.key") for endpoint in options.endpoints]
        self.writers = [connect(endpoint, "writer.key") for endpoint in options.endpoints]
        self.buckets = [Bucket(options.name + "-locked", True, "Enabled"), Bucket(options.name + "-switched")]
        self.bucket = self.buckets[0]  # the bucket of the running step
        self.touched: list[tuple[Bucket, str]] = []
        self.old_versions: dict[int, dict[tuple[Bucket, str], list[Version]]] = {}
        self.points: list[tuple[int, dict[tuple[Bucket, str], Version | None]]] = []
        self.start = int(time.time())

    # --- choices ---

    def note(self, *words: object) -> None:
        self.log[-1].extend(words)

    def s3(self, manager: bool = False) -> Any:
        return self.random.choice(self.managers if manager else self.writers)

    def pick_key(self, keys: list[str], bucket: Bucket | None = None) -> str:
        key = self.random.choice(keys)
        bucket = bucket or self.bucket
        self.note(f"{bucket.name}/{key}")
        self.touched.append((bucket, key))
        return key

    def pick_version(self, markers: bool) -> tuple[str, Version | None]:
        key = self.pick_key(KEYS)
        versions = [v for v in self.bucket.versions(key) if markers or v.data is not None]
        version = self.random.choice(versions[:1] + versions) if versions else None
        self.note(version and (version.id, version.retention, version.hold))
        return key, version

    def pick_data(self) -> bytes:
        return self.random.randbytes(self.random.choice([0, 20, 30, 40, 50, 3000, 70000]))

    def pick_retention(self) -> Retention:
        return Retention(self.random.choice(MODES), self.start + self.random.randrange(3, 9) * DAY)

    def pick_bypass(self, version: Version) -> tuple[Any, bool, bool]:
        """Returns a client, whether it asks for a bypass, and whether it gets one."""
        manager = self.random.random() < 0.7
        asks = version.retention is not None and self.random.random() < 0.7
        self.note("manager" if manager else "writer", "bypass" if asks else "")
        return self.s3(manager), asks, asks and manager

    def at(self, key: str, version: Version | None = None) -> dict[str, Any]:
        return {"Bucket": self.bucket.name, "Key": key, **({"VersionId": version.id} if version else {})}

    def path(self, key: str, bucket: Bucket | None = None) -> str:
        return os.path.join(self.options.mount, (bucket or self.bucket).name, key)

    # --- checks ---

    def listed(self, bucket: Bucket, **arguments: Any) -> dict[str, tuple[list[Any], list[Any]]]:
        """Returns the versions and the markers of each key. Clients lose the order between the two."""
        found: dict[str, tuple[list[Any], list[Any]]] = {}
        while True:
            page = self.s3().list_object_versions(Bucket=bucket.name, **arguments)
            for kind, element in enumerate(["Versions", "DeleteMarkers"]):
                for entry in page.get(element, []):
                    found.setdefault(entry["Key"], ([], []))[kind].append(entry)
            if not page["IsTruncated"]:
                return found
            arguments.update(KeyMarker=page["NextKeyMarker"], VersionIdMarker=page["NextVersionIdMarker"])

    def check_key(self, bucket: Bucket, key: str, listed: dict[str, tuple[list[Any], list[Any]]]) -> None:
        versions = bucket.versions(key)
        for is_marker, entries in enumerate(listed.get(key, ([], []))):
            wanted = [v for v in versions if (v.data is None) == bool(is_marker)]
            what = f"the {'markers' if is_marker else 'versions'} of {bucket.name}/{key}"
            expect([(e.get("Size", 0), e["IsLatest"]) for e in entries],
                   [(len(v.data or b""), v is versions[0]) for v in wanted], what)
            for version, entry in zip(wanted, entries):
                is_new = version.id is None
                bucket.identify(key, version, entry["VersionId"])
                if is_new and not is_marker:
                    self.check_version(bucket, key, version)

    def check_version(self, bucket: Bucket, key: str, version: Version) -> None:
        at = {"Bucket": bucket.name, "Key": key, "VersionId": version.id}
        what = f"{bucket.name}/{key} {version.id}"
        reply = self.s3().get_object(**at)
        expect(reply["Body"].read(), version.data, "the content of " + what)
        retention = version.retention
        if retention and retention.until is None:
            # The kernel reports the last close of a file to the mount after close() has returned.
            deadline = time.monotonic() + 120
            while "ObjectLockMode" not in reply and time.monotonic() < deadline:
                reply = self.s3().head_object(**at)
            retention.until = int(reply.get("ObjectLockRetainUntilDate", date(0)).timestamp())
            expect(self.start - 60 <= retention.until - DAY <= time.time() + 60, True, "the default retention of " + what)
        until = reply.get("ObjectLockRetainUntilDate")
        expect(until and Retention(reply["ObjectLockMode"], int(until.timestamp())), retention, "the retention of " + what)
        expect(reply.get("ObjectLockLegalHoldStatus") == "ON", version.hold, "the legal hold of " + what)
        if version.tag is not None:
            tags = self.s3().get_object_tagging(**at)["TagSet"]
            expect("".join(tag["Value"] for tag in tags), version.tag, "the tag of " + what)

    def check_bucket(self, bucket: Bucket, page_size: int = 1000) -> None:
        listed = self.listed(bucket, MaxKeys=page_size)
        # An empty directory from the mount is a key too.
        expect(set(listed) - set(KEYS) - {"d/", "d/e/"}, set(), "unknown keys")
        for key in KEYS:
            self.check_key(bucket, key, listed)
        objects = self.s3().list_objects_v2(Bucket=bucket.name).get("Contents", [])
        expect([o["Key"] for o in objects if o["Key"] in KEYS], sorted(filter(bucket.current, KEYS)), "the current keys")

    def written(self, key: str, version: Version, reply: Any) -> None:
        self.bucket.write(key, version)
        self.bucket.identify(key, version, reply.get("VersionId", "null"))

    # --- steps through S3 ---

    def step_put(self) -> None:
        key = self.pick_key(KEYS)
        # An unversioned bucket stores an empty key with a final slash as a directory.
        version = Version(self.pick_data() or (b"/" if key.endswith("/") else b""), tag=self.random.choice(["", "new"]))
        arguments = {"Tagging": "t=new"} if version.tag else {}
        lock: dict[str, Any] = {}
        if self.bucket.object_lock and self.random.random() < 0.3:
            version.retention = self.pick_retention()
            lock.update(ObjectLockMode=version.retention.mode, ObjectLockRetainUntilDate=date(version.retention.until))
        if self.bucket.object_lock and self.random.random() < 0.1:
            version.hold = True
            lock.update(ObjectLockLegalHoldStatus="ON")
        self.note(version.retention, version.hold)
        self.written(key, version, self.s3().put_object(**self.at(key), Body=version.data, **arguments, **lock))
        self.check_version(self.bucket, key, version)

    def step_multipart(self) -> None:
        key, version = self.pick_key(KEYS), Version(self.pick_data() + b"part", tag="")
        upload = {**self.at(key), "UploadId": self.s3().create_multipart_upload(**self.at(key))["UploadId"]}
        etag = self.s3().upload_part(**upload, PartNumber=1, Body=version.data)["ETag"]
        parts = {"Parts": [{"PartNumber": 1, "ETag": etag}]}
        self.written(key, version, self.s3().complete_multipart_upload(**upload, MultipartUpload=parts))
        self.check_version(self.bucket, key, version)

    def step_copy(self) -> None:
        source_key, source = self.pick_version(markers=False)
        if source is None or not source.data:
            return
        origin, self.bucket = self.at(source_key, source), self.random.choice(self.buckets)
        key, version = self.pick_key(KEYS), Version(source.data, tag=source.tag)
        self.written(key, version, self.s3().copy_object(**self.at(key), CopySource=origin, MetadataDirective="REPLACE"))
        self.check_version(self.bucket, key, version)

    def step_delete(self) -> None:
        key = self.pick_key(KEYS)
        reply = self.s3().delete_object(**self.at(key))
        expect(reply.get("DeleteMarker", False), self.bucket.versioning is not None, "DeleteMarker")
        self.written(key, Version(None), reply)

    def step_delete_version(self) -> None:
        key, version = self.pick_version(markers=True)
        if version is None:
            return
        s3, asks, bypass = self.pick_bypass(version)
        status, reply = attempt(s3.delete_object, **self.at(key, version), **({"BypassGovernanceRetention": True} if asks else {}))
        expect(status, 200 if version.can_delete(bypass) else 403, "the status")
        if status == 200:
            expect(reply.get("DeleteMarker", False), version.data is None, "DeleteMarker")
            self.bucket.versions(key).remove(version)
            expect(attempt(self.s3().get_object, **self.at(key, version))[0], 404, "the status of a deleted version")
        else:
            self.check_version(self.bucket, key, version)

    def step_delete_many(self) -> None:
        chosen = {version: key for key, version in (self.pick_version(markers=True) for _ in range(4)) if version}
        if not chosen:
            return
        objects = [{"Key": key, "VersionId": version.id} for version, key in chosen.items()]
        reply = self.s3().delete_objects(Bucket=self.bucket.name, Delete={"Objects": objects})
        expect(sorted(error["VersionId"] for error in reply.get("Errors", [])),
               sorted(str(version.id) for version in chosen if not version.can_delete(False)), "the refused versions")
        for version, key in chosen.items():
            if version.can_delete(False):
                self.bucket.versions(key).remove(version)

    def step_get(self) -> None:
        key, version = self.pick_version(markers=True)
        current = self.bucket.current(key)
        status, reply = attempt(self.s3().get_object, **self.at(key))
        expect((status, reply["Body"].read() if status == 200 else None), (200, current.data) if current else (404, None), key)
        if current:
            self.bucket.identify(key, current, reply.get("VersionId", "null"))
        if version and version.data is None:
            expect(attempt(self.s3().get_object, **self.at(key, version))[0], 405, "the status of a marker")
        elif version:
            self.check_version(self.bucket, key, version)

    def step_tag(self) -> None:
        key, version = self.pick_version(markers=False)
        if version:
            version.tag = str(self.random.randrange(1000))
            self.s3().put_object_tagging(**self.at(key, version), Tagging={"TagSet": [{"Key": "t", "Value": version.tag}]})
            self.check_version(self.bucket, key, version)

    def step_retain(self) -> None:
        self.bucket = self.buckets[0]
        key, version = self.pick_version(markers=False)
        if version is None:
            return
        new = self.pick_retention() if self.random.random() < 0.8 else None
        self.note(new)
        s3, asks, bypass = self.pick_bypass(version)
        if asks and not bypass and version.can_retain(new, False):
            asks = False  # S3 does not define the result of a needless bypass without the permission
        document = {"Mode": new.mode, "RetainUntilDate": date(new.until)} if new else {}
        status, _ = attempt(s3.put_object_retention, **self.at(key, version), Retention=document, BypassGovernanceRetention=asks)
        expect(status, 200 if version.can_retain(new, bypass) else 403, "the status")
        if status == 200:
            version.retention = new
        self.check_version(self.bucket, key, version)

    def step_hold(self) -> None:
        self.bucket = self.buckets[0]
        key, version = self.pick_version(markers=False)
        if version is None:
            return
        manager = self.random.random() < 0.7
        hold = not version.hold
        status, _ = attempt(self.s3(manager).put_object_legal_hold, **self.at(key, version), LegalHold={"Status": "ON" if hold else "OFF"})
        expect(status, 200 if hold or manager else 403, "the status")
        if status == 200:
            version.hold = hold
        self.check_version(self.bucket, key, version)

    def step_configure(self) -> None:
        bucket, status = self.bucket, self.random.choice(["Enabled", "Suspended"])
        self.note(bucket.name, status)
        found, _ = attempt(self.s3(True).put_bucket_versioning, Bucket=bucket.name, VersioningConfiguration={"Status": status})
        expect(found, 409 if bucket.object_lock and status == "Suspended" else 200, "the status")
        if not bucket.object_lock:
            bucket.versioning = status
            return
        bucket.default_mode = self.random.choice([None, None] + MODES)
        self.note(bucket.default_mode)
        rule = {"Rule": {"DefaultRetention": {"Mode": bucket.default_mode, "Days": 1}}} if bucket.default_mode else {}
        self.s3(True).put_object_lock_configuration(Bucket=bucket.name, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", **rule})

    def step_list(self) -> None:
        self.note(self.bucket.name)
        total = sum(map(len, self.bucket.keys.values()))
        self.check_bucket(self.bucket, 1 + self.random.randrange(3) + total // 10)

    # --- steps through the mount ---

    @contextlib.contextmanager
    def opened(self, key: str, flags: int) -> Iterator[int]:
        os.makedirs(os.path.dirname(self.path(key)), exist_ok=True)
        fd = os.open(self.path(key), os.O_WRONLY | os.O_CREAT | flags)
        try:
            yield fd
        finally:
            os.close(fd)

    def write_pieces(self, key: str, flags: int, data: bytes) -> None:
        with self.opened(key, flags) as fd:
            for _ in range(self.random.randrange(1, 4)):
                piece = self.pick_data() + b"."
                expect(os.write(fd, piece), len(piece), "the length of a write")
                data += piece
                if self.random.random() < 0.5:
                    self.note("fsync")
                    os.fsync(fd)
        self.bucket.write(key, Version(data))

    def step_write(self) -> None:
        self.write_pieces(self.pick_key(FILE_KEYS), os.O_TRUNC, b"")

    def step_append(self) -> None:
        key = self.pick_key(FILE_KEYS)
        current = self.bucket.current(key)
        self.write_pieces(key, os.O_APPEND, current and current.data or b"")

    def step_truncate(self) -> None:
        key = self.pick_key(FILE_KEYS)
        current = self.bucket.current(key)
        if current and current.data:
            size = self.random.randrange(len(current.data))
            os.truncate(self.path(key), size)
            self.bucket.write(key, Version(current.data[:size]))

    def step_cut_synced(self) -> None:
        key, data = self.pick_key(FILE_KEYS), self.pick_data() + self.random.randbytes(8)  # in no earlier version
        size = self.random.randrange(len(data))
        with self.opened(key, os.O_TRUNC) as fd:
            expect(os.write(fd, data), len(data), "the length of a write")
            os.fsync(fd)
            os.ftruncate(fd, size)
        if self.bucket.default_mode:
            self.bucket.write(key, Version(data))
        self.bucket.write(key, Version(data[:size]))

    def step_unlink(self) -> None:
        key = self.pick_key(FILE_KEYS)
        if self.bucket.current(key):
            os.unlink(self.path(key))
            self.bucket.write(key, Version(None))

    def step_rename(self) -> None:
        key, target = self.pick_key(FILE_KEYS), self.random.choice(self.buckets)
        new_key, current = self.pick_key(FILE_KEYS, target), self.bucket.current(key)
        if current and (target, new_key) != (self.bucket, key):
            os.makedirs(os.path.dirname(self.path(new_key, target)), exist_ok=True)
            os.rename(self.path(key), self.path(new_key, target))
            self.bucket.write(key, Version(None))
            target.write(new_key, Version(current.data, tag=current.tag))

    def step_chmod(self) -> None:
        key = self.pick_key(FILE_KEYS)
        if self.bucket.current(key):
            os.chmod(self.path(key), self.random.choice([0o600, 0o644]))

    def step_link(self) -> None:
        key = self.pick_key(FILE_KEYS)
        if self.bucket.current(key) and self.bucket.versioning:
            try:
                os.link(self.path(key), self.path("link"))
            except OSError as error:
                expect(error.errno, errno.EPERM, "the error of a hard link")
            else:
                raise Violation("a hard link was created in a versioned bucket")

    def step_read(self) -> None:
        key = self.pick_key(FILE_KEYS)
        current, found = self.bucket.current(key), None
        with contextlib.suppress(FileNotFoundError), open(self.path(key), "rb") as file:
            found = file.read()
        expect(found, current and current.data, "the content of the file")

    # --- restores ---

    def step_mark(self) -> None:
        put = subprocess.run(["dfs-client", "put", "--json", "-", "/clock"], input=b"", stdout=subprocess.PIPE, check=True)
        state = {(bucket, key): bucket.current(key) for bucket in self.buckets for key in KEYS}
        self.points.append((json.loads(put.stdout)[0]["version"], state))
        self.note(self.points[-1][0])
        self.old_versions[self.points[-1][0]] = {(bucket, key): bucket.versions(key)[:] for bucket, key in state if bucket.versioning}

    def step_restore_version(self) -> None:
        point, key = self.random.choice(self.points[-3:])[0], self.pick_key(FILE_KEYS)
        old = self.old_versions[point].get((self.bucket, key), [])
        if all(version.data is None for version in old):
            return
        arguments = ["--json", "--at", str(point), f"/{self.bucket.name}/{key}"]
        rows = json.loads(subprocess.check_output(["dfs-client", "version", "list", *arguments]))
        expect([row["version_id"] for row in rows], [version.id for version in old], "the old versions")
        version = self.random.choice([version for version in old if version.data is not None])
        self.note(point, version.id)
        row = json.loads(subprocess.check_output(["dfs-client", "version", "restore", *arguments, str(version.id)]))
        self.bucket.identify(key, self.bucket.write(key, Version(version.data)), row["version_id"])

    def step_restore(self) -> None:
        bucket, (point, state) = self.bucket, self.random.choice(self.points[-3:])
        path, keys = "/" + bucket.name, KEYS
        if self.random.random() < 0.5:
            keys = [self.pick_key(FILE_KEYS)]
            path += "/" + keys[0]
            if state[bucket, keys[0]] is None:
                return
            os.makedirs(os.path.dirname(self.path(keys[0])), exist_ok=True)
        self.note(path, point)
        report = json.loads(subprocess.check_output(["dfs-client", "restore", "--json", "--at", str(point), path]))
        missing = [version for key in keys for version in self.old_versions[point].get((bucket, key), [])[1:]
                   if version.data is not None and version not in bucket.versions(key)]
        expect(report["missing_versions"], len(missing), "the number of missing versions")
        listed = self.listed(bucket)
        for key in keys:
            then, now = state[bucket, key], bucket.current(key)
            if then and now and then.data == now.data:
                # A restore may keep a file that has the right content, and only reset its tags.
                now.tag = None
                if next(iter(listed.get(key, ([], []))[0]), {}).get("VersionId") == now.id:
                    continue
            markers = listed.get(key, ([], []))[1]
            if then and now and key in ("o", "o/") and len(markers) > sum(v.data is None for v in bucket.versions(key)):
                # The file has moved into or out of the directory of that name, so the restore deleted it first.
                bucket.write(key, Version(None), restores=True)
            if then or now:
                bucket.write(key, Version(then and then.data), restores=True)
        self.check_bucket(bucket)

    # --- the run ---

    def run(self) -> None:
        for bucket in self.buckets:
            self.s3(True).create_bucket(Bucket=bucket.name, **({"ObjectLockEnabledForBucket": True} if bucket.object_lock else {}))
        self.step_mark()
        fault = None
        for number in range(1, self.options.steps + 1):
            kind = self.random.choices(list(WEIGHTS), list(WEIGHTS.values()))[0]
            self.log.append([number, kind])
            self.bucket, self.touched = self.random.choice(self.buckets), []
            getattr(self, "step_" + kind)()
            for bucket, key in dict.fromkeys(self.touched):
                self.check_key(bucket, key, self.listed(bucket, Prefix=key))
            if self.options.fault and number % 200 == 0:
                expect(fault.wait() if fault else 0, 0, "the status of the last fault")
                self.log.append([number, "fault"])
                fault = subprocess.Popen(["sh", "-c", self.options.fault])  # the next steps run meanwhile
        expect(fault.wait() if fault else 0, 0, "the status of the last fault")
        self.log.append(["the final check"])
        for bucket in self.buckets:
            self.check_bucket(bucket)
            for key, versions in bucket.keys.items():
                for version in versions:
                    if version.data is not None:
                        self.check_version(bucket, key, version)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("name", help="the start of the names of the buckets")
    parser.add_argument("seed", type=int)
    parser.add_argument("steps", type=int)
    parser.add_argument("mount")
    parser.add_argument("endpoints", nargs="+")
    parser.add_argument("--fault", help="a shell command that is started every 200 steps")
    programs = Programs(parser.parse_args())
    try:
        programs.run()
    except BaseException:
        for words in programs.log[-60:]:
            print(*words)
        print(f"DFS_SEED={programs.options.seed}")
        raise


main()
