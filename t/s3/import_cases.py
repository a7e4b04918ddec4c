# SPDX-License-Identifier: MPL-2.0
"""Prepares and compares the two sides of an import: import_cases.py MINIO-URL DFS-URL STEP...

Both servers accept the access key in the environment.
"""

import json
import random
import sys
from datetime import UTC, datetime, timedelta
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from import_source import BUCKETS

CONFIG = Config(request_checksum_calculation="when_required", retries={"max_attempts": 0}, read_timeout=600)
old, new = (boto3.client("s3", endpoint_url=url, region_name="us-east-1", config=CONFIG) for url in sys.argv[1:3])
KEYS = ["a b", "a+b", "100%25", "größe/日本", "control\x01\t", "q?x=1&y#", "folder/", "folder/in"]
HEADERS = "CacheControl ContentDisposition ContentEncoding ContentLanguage ContentType ETag ExpiresString LastModified"
HEADERS += " Metadata ChecksumCRC32 ObjectLockMode ObjectLockRetainUntilDate"


def later(days: int) -> datetime:
    """Returns a date in the future."""
    return datetime.now(UTC).replace(microsecond=0) + timedelta(days=days)


def tags(**pairs: str) -> dict[str, Any]:
    """Returns a Tagging document."""
    return {"TagSet": [{"Key": key, "Value": value} for key, value in pairs.items()]}


def put_parts(bucket: str, key: str, sizes: list[int]) -> None:
    """Uploads an object in parts."""
    name = {"Bucket": bucket, "Key": key}
    name["UploadId"] = old.create_multipart_upload(**name)["UploadId"]
    parts = [
        {"PartNumber": n, "ETag": old.upload_part(**name, PartNumber=n, Body=random.randbytes(size))["ETag"]}
        for n, size in enumerate(sizes, 1)
    ]
    old.complete_multipart_upload(**name, MultipartUpload={"Parts": parts})


def set_versioning(bucket: str, status: str) -> None:
    """Enables or suspends versioning."""
    old.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": status})


def fill_locked() -> None:
    """Creates a bucket whose default retention is newer than its versions."""
    old.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    for mode in "GOVERNANCE", "COMPLIANCE":
        lock = {"ObjectLockMode": mode, "ObjectLockRetainUntilDate": later(2)}
        old.put_object(Bucket="locked", Key=mode, Body=b"1", ChecksumAlgorithm="CRC32", **lock)
    for key in "free", "held":
        old.put_object(Bucket="locked", Key=key, Body=b"2")
    old.put_object_legal_hold(Bucket="locked", Key="held", LegalHold={"Status": "ON"})
    rule = {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 3}}
    old.put_object_lock_configuration(
        Bucket="locked", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": rule}
    )


def fill() -> None:
    """Creates the buckets of the source."""
    fill_locked()
    for bucket in "plain", "suspended", "versions":
        old.create_bucket(Bucket=bucket)
        old.put_object(Bucket=bucket, Key="doc", Body=b"before versioning")
        if bucket != "plain":
            set_versioning(bucket, "Enabled")
        old.put_object(Bucket=bucket, Key="doc", Body=b"second", Tagging="a=1&b=x%20y")
    set_versioning("suspended", "Suspended")
    old.put_object(Bucket="suspended", Key="doc", Body=b"null again")
    for key in KEYS:
        for bucket in "plain", "versions", "versions":
            old.put_object(Bucket=bucket, Key=key, Body=b"" if key.endswith("/") else random.randbytes(9))
    for key in "doc", "a b":
        old.delete_object(Bucket="versions", Key=key)
    old.put_object(Bucket="versions", Key="doc", Body=b"after the marker")
    old.put_object(
        Bucket="plain",
        Key="page.txt",
        Body=b"not gzip",
        ContentType="text/html",
        ContentEncoding="gzip",
        ContentLanguage="de",
        ContentDisposition="inline",
        CacheControl="max-age=5",
        Expires=later(1),
        Metadata={"author": "anna", "$c++": "17", "mtime": "1500000000.5", "word": "=?UTF-8?Q?_a?= b"},
    )
    put_parts("versions", "film", [5 << 20, (5 << 20) + 3, 17])
    old.put_bucket_tagging(Bucket="plain", Tagging=tags(team="web"))
    statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::plain/*"}
    old.put_bucket_policy(Bucket="plain", Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
    rule = {"ID": "r", "Status": "Enabled", "Filter": {"Prefix": "d"}, "Expiration": {"Days": 30}}
    old.put_bucket_lifecycle_configuration(Bucket="versions", LifecycleConfiguration={"Rules": [rule]})


def change() -> None:
    """Makes 4 new versions, changes the tags or locks of 4, and changes 1 setting."""
    for bucket in "plain", "suspended", "versions":
        old.put_object(Bucket=bucket, Key="doc", Body=b"changed")
    old.delete_object(Bucket="versions", Key="a+b")
    oldest = old.list_object_versions(Bucket="versions", Prefix="100")["Versions"][-1]
    old.put_object_tagging(Bucket="versions", Key=oldest["Key"], VersionId=oldest["VersionId"], Tagging=tags(n="1"))
    old.put_object_legal_hold(Bucket="locked", Key="held", LegalHold={"Status": "OFF"})
    for mode, days in ("GOVERNANCE", 1), ("COMPLIANCE", 5):
        retention = {"Mode": mode, "RetainUntilDate": later(days)}
        old.put_object_retention(Bucket="locked", Key=mode, Retention=retention, BypassGovernanceRetention=True)
    old.delete_bucket_policy(Bucket="plain")


def delete() -> None:
    """Deletes 2 objects, and the delete marker that hides the key `a b`."""
    for key in "a b", "folder/":
        old.delete_object(Bucket="plain", Key=key)
    marker = old.list_object_versions(Bucket="versions", Prefix="a b")["DeleteMarkers"][0]
    old.delete_object(Bucket="versions", Key="a b", VersionId=marker["VersionId"])


def setting(s3: Any, name: str, bucket: str) -> Any:
    """Returns a setting of a bucket, or None."""
    try:
        reply = getattr(s3, "get_" + name)(Bucket=bucket)
    except ClientError as error:
        assert error.response["ResponseMetadata"]["HTTPStatusCode"] == 404, error
        return None
    return {k: v for k, v in reply.items() if k not in ("ResponseMetadata", "TransitionDefaultMinimumObjectSize")}


def describe(s3: Any, bucket: str) -> list[Any]:
    """Returns everything that an import must preserve."""
    names = "bucket_versioning object_lock_configuration bucket_lifecycle_configuration bucket_policy bucket_tagging"
    found = [setting(s3, name, bucket) for name in names.split()]
    listing = s3.list_object_versions(Bucket=bucket)
    for kind in "DeleteMarkers", "Versions":
        for row in sorted(listing.get(kind, []), key=lambda row: row["Key"]):
            found.append([row.get(name) for name in ("Key", "VersionId", "IsLatest", "LastModified", "ETag", "Size")])
            if kind == "Versions":
                name = {"Bucket": bucket, "Key": row["Key"], "VersionId": row["VersionId"]}
                reply = s3.get_object(**name, ChecksumMode="ENABLED")
                found.append([row["Key"], hash(reply["Body"].read()), *(reply.get(h) for h in HEADERS.split())])
                held = reply.get("ObjectLockLegalHoldStatus") == "ON"
                found.append([row["Key"], held, sorted(s3.get_object_tagging(**name)["TagSet"], key=str)])
    return found


def compare() -> None:
    """Checks that both sides are equal."""
    buckets = [bucket["Name"] for bucket in old.list_buckets()["Buckets"]]
    assert len(buckets) == 4
    for bucket in buckets:
        for expected, actual in zip(describe(old, bucket), describe(new, bucket), strict=True):
            assert expected == actual, (bucket, expected, actual)
    assert new.head_object(Bucket="versions", Key="film", PartNumber=2)["ContentLength"] == (5 << 20) + 3


def compare_mock(bucket: str) -> None:
    """Checks the copy of a bucket of the mock."""
    listing = new.list_object_versions(Bucket=bucket)
    for kind in "DeleteMarkers", "Versions":
        expected = [(v.key, v.id, v.latest) for v in BUCKETS[bucket] if (v.body is None) == (kind != "Versions")]
        actual = [(row["Key"], row["VersionId"], row["IsLatest"]) for row in listing.get(kind, [])]
        assert expected == actual, (expected, actual)
    for version in BUCKETS[bucket]:
        if version.body:
            assert new.get_object(Bucket=bucket, Key=version.key, VersionId=version.id)["Body"].read() == version.body


def compare_mocks() -> None:
    """Checks the buckets of the mock that can be imported completely."""
    compare_mock("odd")
    compare_mock("retry")
    assert new.get_bucket_cors(Bucket="odd")["CORSRules"][0]["AllowedOrigins"] == ["https://example.org"]


def prune_pages() -> None:
    """Keeps the newest version, and deletes the others page by page."""
    listed = []
    for page in new.get_paginator("list_object_versions").paginate(Bucket="paged", PaginationConfig={"PageSize": 2}):
        for row in page.get("Versions", []):
            if listed:
                new.delete_object(Bucket="paged", Key=row["Key"], VersionId=row["VersionId"])
            listed.append(row["VersionId"])
    assert listed == [version.id for version in BUCKETS["paged"]], listed


for step in sys.argv[3:]:
    globals()[step]()
