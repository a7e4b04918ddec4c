# SPDX-License-Identifier: MPL-2.0
"""Searches for differences that an import does not report, and for failures that its dry run misses.

import_search.py MINIO-URL DFS-URL PREFIX FIRST-SEED SEEDS CLIENT...

Each seed has one bucket. A round changes both sides at random, runs the import without and with effect, and reads
both sides through boto3. Both servers accept the access key in the environment.
"""

import json
import random
import subprocess
import sys
import urllib.request
from collections import Counter
from datetime import UTC, datetime, timedelta

import boto3
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.exceptions import ClientError

CONFIG = Config(retries={"max_attempts": 0}, read_timeout=600, parameter_validation=False)
old, new = (boto3.client("s3", endpoint_url=url, region_name="us-east-1", config=CONFIG) for url in sys.argv[1:3])
KEYS = ["a", "a b+ü.txt", "d/e", "d/"]
HEADERS = "CacheControl ContentType ContentDisposition Metadata StorageClass WebsiteRedirectLocation".split()
# The name in the report, the getter, the members of its reply, and the name in an error.
SETTINGS = [
    ("versioning", "bucket_versioning", "Status", "the versioning"),
    ("object-lock", "object_lock_configuration", "ObjectLockConfiguration", "the default retention"),
    ("lifecycle", "bucket_lifecycle_configuration", "Rules", "the lifecycle rules"),
    ("policy", "bucket_policy", "Policy", "the policy"),
    ("tagging", "bucket_tagging", "TagSet", "the tags"),
    ("cors", "bucket_cors", "CORSRules", "the CORS rules"),
]
START = datetime.now(UTC).replace(microsecond=0)
reached = Counter()


def client(*args, check=True, data=""):
    return subprocess.run([*sys.argv[6:], "--user", "s3-user", *args], input=data, capture_output=True, text=True, check=check)


def admin(method, path, body=b""):
    request = AWSRequest(method, f"{sys.argv[1]}/minio/admin/v3/{path}", data=body)
    S3SigV4Auth(boto3.DEFAULT_SESSION.get_credentials(), "s3", "us-east-1").add_auth(request)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return opener.open(urllib.request.Request(request.url, body, dict(request.headers), method=method)).read()


def unless_missing(call, **args):
    try:
        return call(**args)
    except ClientError as error:
        assert error.response["ResponseMetadata"]["HTTPStatusCode"] == 404, error
        return {}


class Side:
    """Changes and reads the bucket on one server."""

    def __init__(self, s3, bucket, rng):
        self.s3, self.bucket, self.rng = s3, bucket, rng

    def pick(self, *choices):
        return self.rng.choice(choices)

    def call(self, name, **args):
        print("  minio" if self.s3 is old else "  dfs", name, args)
        return getattr(self.s3, name)(Bucket=self.bucket, **args)

    def rows(self):
        listing = unless_missing(self.s3.list_object_versions, Bucket=self.bucket)
        return listing.get("Versions", []) + listing.get("DeleteMarkers", [])

    def version(self):
        row = self.pick(*self.rows() or [{"Key": "a", "VersionId": "null"}])
        return {"Key": row["Key"], "VersionId": row["VersionId"]}

    def tag_set(self):
        return {"TagSet": [{"Key": key, "Value": self.pick("1", "x y")} for key in self.rng.sample("tuv", self.pick(1, 2))]}

    def headers(self):
        if self.s3 is old and self.rng.random() < 0.1:
            return self.pick({"ServerSideEncryption": "AES256"}, {"Metadata": {f"m{i}": "1" for i in range(45)}})
        return self.pick({}, {"Metadata": {"m": self.pick("1", "=?utf-8?q?Gr=C3=BC=C3=9Fe?=")}}, {"ContentType": "text/html"}, {"Tagging": "t=0"},
                         {"CacheControl": "no-cache", "ContentDisposition": "inline"}, {"StorageClass": "REDUCED_REDUNDANCY"})

    def put(self):
        key = self.pick(*KEYS)
        self.call("put_object", Key=key, Body=b"" if key.endswith("/") else self.pick(b"", b"one", b"two"), **self.headers())

    def multipart(self):
        name = {"Key": self.pick(*KEYS[:3])}
        name["UploadId"] = self.call("create_multipart_upload", **name, **self.headers())["UploadId"]
        etag = self.call("upload_part", **name, PartNumber=1, Body=b"one")["ETag"]
        self.call("complete_multipart_upload", **name, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})

    def metadata(self):
        name = self.version()
        source = {"Bucket": self.bucket, **self.pick(name, {"Key": name["Key"]})}
        self.call("copy_object", Key=name["Key"], CopySource=source, MetadataDirective="REPLACE", Metadata={"m": self.pick(*"345")})

    def delete(self):
        self.call("delete_object", Key=self.version()["Key"])

    def delete_version(self):
        self.call("delete_object", **self.version(), **self.pick({}, {"BypassGovernanceRetention": True}))

    def tags(self):
        self.call("put_object_tagging", **self.version(), Tagging=self.pick(self.tag_set(), self.tag_set(), {"TagSet": []}))

    def hold(self):
        self.call("put_object_legal_hold", **self.version(), LegalHold={"Status": self.pick("ON", "OFF")})

    def retention(self):
        lock = {"Mode": self.pick("GOVERNANCE", "COMPLIANCE"), "RetainUntilDate": START + timedelta(self.pick(2, 5, 11000))}
        self.call("put_object_retention", **self.version(), Retention=self.pick(lock, lock, lock, {}), BypassGovernanceRetention=True)

    def versioning(self):
        self.call("put_bucket_versioning", VersioningConfiguration={"Status": self.pick("Enabled", "Suspended")})

    def object_lock(self):
        rule = {"Rule": {"DefaultRetention": {"Mode": self.pick("GOVERNANCE", "COMPLIANCE"), "Days": self.pick(1, 3, 11000)}}}
        self.call("put_object_lock_configuration", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", **self.pick({}, rule)})

    def lifecycle(self):
        rule = {"ID": "r", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": self.pick(30, 60)}}
        self.call("put_bucket_lifecycle_configuration", LifecycleConfiguration={"Rules": [rule]})

    def policy(self):
        statement = {"Effect": self.pick("Allow", "Allow", "Allow", "Deny"), "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject"],
                     "Resource": [f"arn:aws:s3:::{self.bucket}/{self.pick('', 'a', 'd/')}*"]}
        self.call("put_bucket_policy", Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))

    def bucket_tags(self):
        self.call("put_bucket_tagging", Tagging=self.tag_set())

    def cors(self):
        self.call("put_bucket_cors", CORSConfiguration={"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]})

    def unset(self):
        self.call("delete_bucket_" + self.pick("lifecycle", "policy", "tagging"))

    def quota(self):
        size = self.pick(0, 1 << 20, 1 << 30)
        print("  minio" if self.s3 is old else "  dfs", "quota", size)
        if self.s3 is old:
            admin("PUT", f"set-bucket-quota?bucket={self.bucket}", json.dumps({"quota": size, "quotatype": "hard"}).encode())
        else:
            client("quota", "/" + self.bucket, str(size or "none"))

    def command(self):
        name = self.version()
        path, other = (f"/{self.bucket}/{key}" for key in (name["Key"], self.pick(*KEYS[:3])))
        args = self.pick(["put", "-", other], ["append", "-", path], ["rm", "-r", path], ["mv", path, other], ["cp", path, other],
                         ["restore", other], ["mkdir", "-p", self.pick(other, f"/{self.bucket}/d")],
                         ["version", self.pick("restore", "remove"), path, name["VersionId"]])
        print("  dfs-client", args)
        client(*args, data="one")

    def change(self, locked):
        kinds = 3 * ["put"] + 2 * ["tags", "delete_version", "versioning"] + (4 if locked else 1) * ["hold", "retention"]
        kinds += "multipart metadata delete object_lock lifecycle policy bucket_tags unset quota".split()
        kind = self.pick(*kinds, *["cors"] + 8 * ["command"] if self.s3 is new else [])
        try:
            getattr(self, kind)()
            reached[kind] += 1
        except (ClientError, subprocess.CalledProcessError) as error:
            print("    refused:", getattr(error, "stderr", error))

    def read(self):
        """Returns the facts, by subject and property. A subject is a setting, or a key with a version ID."""
        facts = {}
        for name, getter, member, _ in SETTINGS:
            value = unless_missing(getattr(self.s3, "get_" + getter), Bucket=self.bucket).get(member)
            facts[name, "value"] = sorted(value, key=str) if isinstance(value, list) else value
        facts["policy", "value"] = json.loads(facts["policy", "value"] or "null")
        if self.s3 is old:
            facts["quota", "value"] = json.loads(admin("GET", f"get-bucket-quota?bucket={self.bucket}"))["quota"]
        elif unless_missing(self.s3.head_bucket, Bucket=self.bucket):
            quotas = json.loads(client("quota", "--json", "/" + self.bucket).stdout)
            facts["quota", "value"] = sum(quota["quota_bytes"] or 0 for quota in quotas)
        for row in self.rows():
            found = {"data": "marker", "time": row["LastModified"]}
            if "ETag" in row:
                name = {"Bucket": self.bucket, "Key": row["Key"], "VersionId": row["VersionId"]}
                reply = self.s3.get_object(**name)
                found |= {
                    "data": (reply["Body"].read(), reply["ETag"]),
                    "headers": [reply.get(header) for header in HEADERS],
                    "tags": reply.get("TagCount") and sorted(self.s3.get_object_tagging(**name)["TagSet"], key=str),
                    "hold": reply.get("ObjectLockLegalHoldStatus") == "ON",
                    "mode": reply.get("ObjectLockMode"),
                    "until": reply.get("ObjectLockRetainUntilDate"),
                }
            if row["IsLatest"]:
                facts[(row["Key"], None), "current"] = row["VersionId"] if "ETag" in row else "marker"
            facts |= {((row["Key"], row["VersionId"]), name): value for name, value in found.items()}
        return {name: value for name, value in facts.items() if value}


def run_import(bucket, options):
    """Returns the status, and the sorted pairs of an action and its subject."""
    result = client("import", "--json", *options, f"{sys.argv[1]}/{bucket}", check=False)
    settings = {text: name for name, _, _, text in SETTINGS} | {"the quota": "quota"}
    report = []
    for change in json.loads(result.stdout)["changes"]:
        what = change.get("error", "").removeprefix("cannot import ").partition(":")[0]
        subject = (change["key"], change["version_id"]) if "key" in change else change.get("setting") or settings.get(what, what)
        report.append((change["action"], subject))
    report.sort(key=str)
    print(" import", options, result.returncode, report, "\n" + result.stderr)
    assert result.returncode == any(action == "fail" for action, _ in report), "wrong status"
    return result.returncode, report


def without_directories(report):
    """An empty directory is a key, and a dry run does not know which directories the import fills or empties."""
    return [(action, subject) for action, subject in report
            if not (action in ("extra", "delete") and subject[0].endswith("/") and subject[1] == "null")]


def check_report(source, dest, report):
    """Each difference needs its own entry, also after failures. Only a failure explains missing or hidden data."""
    failed = [subject for action, subject in report if action == "fail"]
    if any("the bucket" in subject for subject in failed):
        return
    differences = {fact for fact in source | dest if source.get(fact) != dest.get(fact)}
    for subject, name in differences:
        if name == "current":
            named = (subject, name) not in source or any(other[0] == subject[0] for other in failed)
        elif name != "value" and (subject, "data") not in source:
            named = ("extra", subject) in report
        else:
            named = name != "data" and ("keep", subject) in report
        assert named or subject in failed, ("unreported difference", subject, name, source.get((subject, name)), dest.get((subject, name)))
    for action, subject in report:
        assert action not in ("keep", "extra") or subject in dict(differences), ("invented difference", subject)


def check_nothing_lost(before, after):
    """Without --delete, only a null version is replaced, and no lock becomes weaker."""
    for (subject, name), value in before.items():
        if name == "hold" or value == "COMPLIANCE" or (name == "data" and subject[1] != "null"):
            assert after.get((subject, name)) == value, ("lost", subject, name)
        assert name != "until" or after[subject, name] >= value, ("shortened", subject)


def search(seed):
    print("seed", seed)
    rng, bucket, locked, one_sided = random.Random(seed), f"{sys.argv[3]}-{seed}", seed % 3 == 0, seed % 4 == 3
    source, dest = Side(old, bucket, rng), Side(new, bucket, rng)
    source.call("create_bucket", ObjectLockEnabledForBucket=locked)
    source.put()
    for turn in range(6):
        for _ in range(rng.randint(2, 8)):
            (source if one_sided or turn == 0 else rng.choice([source, dest])).change(locked)
        options = [option for option in ("--delete", "--adopt", "--allow-plaintext") if rng.random() < 0.4]
        before = dest.read()
        _, predicted = run_import(bucket, ["--dry-run", *options])
        assert turn != seed % 6 or dest.read() == before, "the dry run has changed the cluster"
        status, report = run_import(bucket, options)
        assert without_directories(predicted) == without_directories(report), ("wrong prediction", set(predicted) ^ set(report))
        expected, after = source.read(), dest.read()
        check_report(expected, after, report)
        if "--delete" not in options:
            check_nothing_lost(before, after)
        elif one_sided and status == 0:
            assert expected == after, ("the import has kept a value that nobody set in the cluster",
                                       [(fact, value, after.get(fact)) for fact, value in expected.items() if value != after.get(fact)])
        reached.update([f"status {status}", *(f"reported {action}" for action, _ in report)])


if __name__ == "__main__":
    for number in range(int(sys.argv[4]), int(sys.argv[4]) + int(sys.argv[5])):
        search(number)
    print("reached", dict(reached))
