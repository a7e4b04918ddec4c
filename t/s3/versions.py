# SPDX-License-Identifier: MPL-2.0
"""Versions, object lock and lifecycle rules through boto3: versions.py ENDPOINT [CASE...]

The cases run as those of cases.py do. They need a key with --manage, `s3-public = yes` and a short lifecycle day."""
from __future__ import annotations

import json
import time
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

from cases import keys_of, main, refused
from features import dfs, send, signed
from migration import new_key, start

LATER = datetime.now(timezone.utc).replace(microsecond=0) + timedelta(days=2)
GOVERNED = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": LATER}


def set_versioning(s3: Any, bucket: str, status: str = "Enabled") -> None:
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": status})


def enable_lock(s3: Any, bucket: str, **default: Any) -> None:
    set_versioning(s3, bucket)
    rule = {"Rule": {"DefaultRetention": default}} if default else {}
    s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", **rule})


def set_rules(s3: Any, bucket: str, *rules: dict[str, Any]) -> None:
    s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": list(rules)})


def put(s3: Any, bucket: str, key: str, body: bytes = b"", **options: Any) -> dict[str, str]:
    """Returns the arguments that name the new version."""
    reply = s3.put_object(Bucket=bucket, Key=key, Body=body, **options)
    return {"Bucket": bucket, "Key": key, "VersionId": reply.get("VersionId", "null")}


def versions_of(s3: Any, bucket: str, size: int = 1000, **options: str) -> list[tuple[str, str]]:
    pages = s3.get_paginator("list_object_versions").paginate(Bucket=bucket, PaginationConfig={"PageSize": size}, **options)
    return [(v["Key"], v["VersionId"]) for page in pages for v in page.get("Versions", []) + page.get("DeleteMarkers", [])]


def content(s3: Any, **version: str) -> bytes:
    return bytes(s3.get_object(**version)["Body"].read())


def wait_until(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end, "the condition did not become true"
        time.sleep(0.05)


def case_versions_keep_their_content_and_metadata(s3: Any, bucket: str) -> None:
    at = {"Bucket": bucket, "Key": "d/k"}
    null = put(s3, bucket, "d/k", b"before")
    set_versioning(s3, bucket)
    first = put(s3, bucket, "d/k", b"first", Metadata={"n": "1"}, Tagging="a=1", ContentType="text/x")
    etag = s3.head_object(**at)["ETag"]
    second = put(s3, bucket, "d/k", b"second")
    assert [content(s3, **v) for v in (null, first, second, at)] == [b"before", b"first", b"second", b"second"]
    head = s3.head_object(**first)
    assert (head["Metadata"], head["ContentType"], head["ETag"], head["VersionId"]) == ({"n": "1"}, "text/x", etag, first["VersionId"])
    assert content(s3, Range="bytes=1-2", **first) == b"ir"
    assert s3.get_object_attributes(ObjectAttributes=["ObjectSize"], **first)["ObjectSize"] == 5
    tags = [{"Key": "b", "Value": "2"}]
    assert s3.put_object_tagging(Tagging={"TagSet": tags}, **first)["VersionId"] == first["VersionId"]
    assert [s3.get_object_tagging(**v)["TagSet"] for v in (first, at)] == [tags, []]
    assert len(versions_of(s3, bucket)) == 3
    for wrong in "0123456789abcdef", "x" * 200:
        refused(404, "NoSuchVersion", s3.get_object, VersionId=wrong, **at)
    s3.delete_object(**second)
    assert content(s3, **at) == b"first" and s3.head_object(**at)["LastModified"] == head["LastModified"]


def case_a_file_of_another_interface_keeps_its_etag(s3: Any, bucket: str) -> None:
    set_versioning(s3, bucket)
    Path("local").write_bytes(b"from a file")
    dfs("put", "local", f"/{bucket}/k")
    head = s3.head_object(Bucket=bucket, Key="k")
    newer = put(s3, bucket, "k")
    assert content(s3, Bucket=bucket, Key="k", VersionId=head["VersionId"], IfMatch=head["ETag"]) == b"from a file"
    s3.delete_object(**newer)
    assert content(s3, Bucket=bucket, Key="k") == b"from a file"


def case_a_marker_hides_a_key(s3: Any, bucket: str) -> None:
    set_versioning(s3, bucket)
    kept = put(s3, bucket, "d/k", b"data")
    reply = s3.delete_object(Bucket=bucket, Key="d/k")
    marker = reply["VersionId"]
    assert reply["DeleteMarker"] and keys_of(s3, bucket) == ([], [])
    for query, expected in ("", 404), (f"?versionId={marker}", 405):
        status, headers, _ = signed(s3, "GET", f"{bucket}/d/k{query}")
        assert (status, headers["x-amz-delete-marker"], headers["x-amz-version-id"]) == (expected, "true", marker)
    refused(400, "InvalidRequest", s3.copy_object, Bucket=bucket, Key="c", CopySource=kept | {"VersionId": marker})
    refused(409, "BucketNotEmpty", s3.delete_bucket, Bucket=bucket)
    for deleted_marker in True, None:
        assert s3.delete_object(**kept | {"VersionId": marker}).get("DeleteMarker") is deleted_marker
    assert content(s3, Bucket=bucket, Key="d/k") == b"data"


def case_old_versions_can_be_copied(s3: Any, bucket: str) -> None:
    set_versioning(s3, bucket)
    old = put(s3, bucket, "k", b"old")
    put(s3, bucket, "k", b"new")
    reply = s3.copy_object(Bucket=bucket, Key="k", CopySource=old)
    assert reply["CopySourceVersionId"] == old["VersionId"] and versions_of(s3, bucket)[0] == ("k", reply["VersionId"])
    assert content(s3, Bucket=bucket, Key="k") == b"old"
    for options, expected in ({}, b"old"), ({"CopySourceRange": "bytes=1-2"}, b"ld"):
        upload = start(s3, bucket, "parts")
        part = s3.upload_part_copy(PartNumber=1, CopySource=old, **options, **upload)
        assert part["CopySourceVersionId"] == old["VersionId"]
        parts = {"Parts": [{"PartNumber": 1, "ETag": part["CopyPartResult"]["ETag"]}]}
        ids = [s3.complete_multipart_upload(MultipartUpload=parts, **upload)["VersionId"] for _ in range(2)]
        assert ids[0] == ids[1] and content(s3, Bucket=bucket, Key="parts", VersionId=ids[0]) == expected


def case_folder_keys_have_versions(s3: Any, bucket: str) -> None:
    before = put(s3, bucket, "old/")
    set_versioning(s3, bucket)
    assert versions_of(s3, bucket) == [("old/", "null")]
    s3.head_object(**before)
    s3.delete_object(**before)
    assert not versions_of(s3, bucket)
    versions = [put(s3, bucket, "d/", Metadata={"n": n}) for n in "12"]
    assert [s3.head_object(**v)["Metadata"]["n"] for v in versions] == ["1", "2"]
    for key in "d/", "missing/":
        assert s3.delete_object(Bucket=bucket, Key=key)["DeleteMarker"]
    assert keys_of(s3, bucket) == ([], []) and sorted(key for key, _ in versions_of(s3, bucket)) == ["d/"] * 3 + ["missing/"]


def case_a_new_directory_hides_the_null_marker_of_its_key(s3: Any, bucket: str) -> None:
    set_versioning(s3, bucket, "Suspended")
    folder = put(s3, bucket, "d/")
    s3.delete_object(Bucket=bucket, Key="d/")
    refused(405, "MethodNotAllowed", s3.get_object, **folder)
    dfs("mkdir", f"/{bucket}/d")
    assert [version["Key"] for version in s3.list_object_versions(Bucket=bucket)["Versions"]] == ["d/"]
    assert s3.get_object(**folder)["ContentLength"] == 0
    for key, version in versions_of(s3, bucket):
        s3.delete_object(Bucket=bucket, Key=key, VersionId=version)
    assert not versions_of(s3, bucket)


def case_versions_are_listed_and_deleted_in_pages(s3: Any, bucket: str) -> None:
    keys = ["a", "a-b", "a/", "a//b", "a/b", "a/b/c", "b%="]
    expected = [(key, put(s3, bucket, key, b"x")["VersionId"]) for key in keys[::2]]
    set_versioning(s3, bucket)
    expected += [(key, put(s3, bucket, key, b"x")["VersionId"]) for key in keys * 2]
    expected += [(key, s3.delete_object(Bucket=bucket, Key=key)["VersionId"]) for key in keys[::3]]
    expected = sorted(reversed(expected), key=lambda version: version[0])
    assert versions_of(s3, bucket, 1) == expected
    assert versions_of(s3, bucket, 1, Delimiter="/") == [v for v in expected if "/" not in v[0]]
    page = s3.list_object_versions(Bucket=bucket)
    assert sorted(v["Key"] for v in page["Versions"] + page["DeleteMarkers"] if v["IsLatest"]) == keys
    refused(400, "InvalidArgument", s3.list_object_versions, Bucket=bucket, VersionIdMarker="null")
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket, PaginationConfig={"PageSize": 2}):
        objects = [{"Key": v["Key"], "VersionId": v["VersionId"]} for v in page.get("Versions", []) + page.get("DeleteMarkers", [])]
        assert len(s3.delete_objects(Bucket=bucket, Delete={"Objects": objects})["Deleted"]) == len(objects)
    assert not versions_of(s3, bucket)


def case_a_listing_continues_behind_a_deleted_version(s3: Any, bucket: str) -> None:
    versions = []
    for key in "d/", "k":
        for status in "Enabled", "Enabled", "Suspended", "Enabled":
            set_versioning(s3, bucket, status)
            put(s3, bucket, key)
    expected = versions_of(s3, bucket)
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket, PaginationConfig={"PageSize": 1}):
        version, = page["Versions"]
        versions.append((version["Key"], version["VersionId"]))
        if not version["IsLatest"]:
            s3.delete_object(Bucket=bucket, Key=version["Key"], VersionId=version["VersionId"])
    assert versions == expected and versions_of(s3, bucket) == expected[::4]
    for deleted in "null", "an-imported-id":
        for key in "d/", "k":
            refused(400, "InvalidArgument", s3.list_object_versions, Bucket=bucket, KeyMarker=key, VersionIdMarker=deleted)
        assert versions_of(s3, bucket, KeyMarker="gone", VersionIdMarker=deleted) == [expected[4]]


def case_suspension_replaces_the_null_version(s3: Any, bucket: str) -> None:
    set_versioning(s3, bucket)
    kept = put(s3, bucket, "k")["VersionId"]
    set_versioning(s3, bucket, "Suspended")
    assert s3.get_bucket_versioning(Bucket=bucket)["Status"] == "Suspended"
    for change in s3.put_object, s3.put_object, s3.delete_object:
        change(Bucket=bucket, Key="k")
        assert sorted(versions_of(s3, bucket)) == [("k", kept), ("k", "null")]


def case_every_kind_of_upload_takes_a_lock(s3: Any, bucket: str) -> None:
    at = {"Bucket": bucket, "Key": "k"}
    for call in s3.put_object, s3.create_multipart_upload:
        refused(400, "InvalidRequest", call, **at, **GOVERNED)
    refused(409, "BucketAlreadyOwnedByYou", s3.create_bucket, Bucket=bucket, ObjectLockEnabledForBucket=True)
    enable_lock(s3, bucket)
    refused(400, "InvalidArgument", s3.put_object, ObjectLockMode="GOVERNANCE", **at)
    refused(400, "InvalidArgument", s3.put_object, **at, **GOVERNED | {"ObjectLockRetainUntilDate": datetime(2020, 1, 1)})
    refused(400, "InvalidArgument", s3.put_object, ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=datetime(2200, 1, 1), **at)
    assert not versions_of(s3, bucket)
    source = put(s3, bucket, "put", **GOVERNED)
    put(s3, bucket, "folder/", **GOVERNED)
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=source, **GOVERNED)
    upload = start(s3, bucket, "parts", **GOVERNED)
    etag = s3.upload_part(PartNumber=1, Body=b"x", **upload)["ETag"]
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]}, **upload)
    fields = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": LATER.isoformat()}
    form = s3.generate_presigned_post(bucket, "form", dict(fields), [{name: value} for name, value in fields.items()])
    body = "".join(f'--b\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in (form["fields"] | {"file": "x"}).items())
    assert send("POST", form["url"], body + "--b--\r\n", {"Content-Type": "multipart/form-data; boundary=b"})[1]["x-amz-version-id"]
    assert len(versions_of(s3, bucket)) == 5
    for key, version in versions_of(s3, bucket):
        assert s3.head_object(Bucket=bucket, Key=key).items() >= GOVERNED.items(), key
        refused(403, "AccessDenied", s3.delete_object, Bucket=bucket, Key=key, VersionId=version)
    s3.copy_object(CopySource=source, **at)
    refused(404, "NoSuchObjectLockConfiguration", s3.get_object_retention, **at)


def case_a_misspelled_lock_stores_nothing(s3: Any, bucket: str) -> None:
    enable_lock(s3, bucket)
    valid = {"legal-hold": "ON", "mode": "GOVERNANCE", "retain-until-date": LATER.isoformat()}
    replies = {}
    for name, wrong in ("legal-hold", "on"), ("mode", "COMPLIANT"), ("retain-until-date", "tomorrow"):
        headers = {f"x-amz-object-lock-{key}": value for key, value in (valid | {name: wrong}).items()}
        status, _, body = signed(s3, "PUT", f"{bucket}/k", b"", headers)
        replies[name] = status, f"{name} must be".encode() in body
    assert set(replies.values()) == {(400, True)} and not versions_of(s3, bucket), replies


def case_an_unclear_request_for_object_lock_creates_no_bucket(s3: Any, bucket: str) -> None:
    assert signed(s3, "PUT", f"{bucket}-new", headers={"x-amz-bucket-object-lock-enabled": "no"})[0] == 400
    refused(404, "404", s3.head_bucket, Bucket=f"{bucket}-new")


def case_only_a_manager_weakens_a_lock(s3: Any, bucket: str) -> None:
    plain = new_key(s3, "plain")
    refused(403, "AccessDenied", lambda: set_versioning(plain, bucket))
    refused(403, "AccessDenied", plain.create_bucket, Bucket="not-made", ObjectLockEnabledForBucket=True)
    refused(404, "NoSuchBucket", s3.list_objects_v2, Bucket="not-made")
    enable_lock(s3, bucket, Mode="GOVERNANCE", Days=1)
    refused(409, "InvalidBucketState", lambda: set_versioning(s3, bucket, "Suspended"))
    version = put(plain, bucket, "k")
    plain.delete_object(Bucket=bucket, Key="k")
    default = plain.get_object_retention(**version)["Retention"]
    plain.put_object_retention(Retention=default, **version)
    plain.put_object_retention(Retention={"Mode": "GOVERNANCE", "RetainUntilDate": LATER}, **version)
    for client, bypass in (plain, True), (s3, False):
        refused(403, "AccessDenied", client.put_object_retention, Retention=default, BypassGovernanceRetention=bypass, **version)
        refused(403, "AccessDenied", client.delete_object, BypassGovernanceRetention=bypass, **version)
    plain.put_object_legal_hold(LegalHold={"Status": "ON"}, **version)
    s3.put_object_retention(Retention={}, BypassGovernanceRetention=True, **version)
    refused(403, "AccessDenied", s3.delete_object, BypassGovernanceRetention=True, **version)
    refused(403, "AccessDenied", plain.put_object_legal_hold, LegalHold={"Status": "OFF"}, **version)
    assert plain.get_object_legal_hold(**version)["LegalHold"] == {"Status": "ON"}
    s3.put_object_legal_hold(LegalHold={"Status": "OFF"}, **version)
    plain.delete_object(BypassGovernanceRetention=True, **version)


def case_public_access_covers_only_current_versions(s3: Any, bucket: str) -> None:
    enable_lock(s3, bucket)
    old, new = (put(s3, bucket, "k", body)["VersionId"] for body in (b"secret", b"public"))
    statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": [f"arn:aws:s3:::{bucket}{end}" for end in ("", "/*")]}
    s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": statement}))
    url = f"{s3.meta.endpoint_url}/{bucket}"
    assert send("GET", f"{url}/k?versionId={new}")[2] == b"public"
    for method, path in ("GET", f"/k?versionId={old}"), ("DELETE", f"/k?versionId={new}"), ("GET", "?versions"), ("GET", "/k?retention"):
        assert send(method, url + path)[0] == 403, (method, path)
    assert send("PUT", f"{url}/k", b"", {"x-amz-object-lock-legal-hold": "ON"})[0] == 403
    assert b"AccessDenied" in send("POST", f"{url}?delete", f"<Delete><Object><Key>k</Key><VersionId>{old}</VersionId></Object></Delete>")[2]
    assert send("DELETE", f"{url}/k")[1]["x-amz-delete-marker"] == "true" and len(versions_of(s3, bucket)) == 3


def case_a_refused_rule_changes_nothing(s3: Any, bucket: str) -> None:
    rule = {"ID": "a rule", "Status": "Enabled", "Filter": {"Prefix": "a/"}, "Expiration": {"Days": 10000}}
    set_rules(s3, bucket, rule)
    moved = rule | {"ID": "b", "Transitions": [{"Days": 1, "StorageClass": "GLACIER"}]}
    refused(501, "NotImplemented", lambda: set_rules(s3, bucket, moved))
    refused(400, "InvalidArgument", lambda: set_rules(s3, bucket, rule, rule))
    assert s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"] == [rule]
    expiry = s3.put_object(Bucket=bucket, Key="a/k")["Expiration"]
    assert expiry.endswith('00:00:00 GMT", rule-id="a%20rule"') and s3.head_object(Bucket=bucket, Key="a/k")["Expiration"] == expiry
    assert not s3.put_object(Bucket=bucket, Key="k").keys() & {"Expiration", "VersionId"}
    s3.delete_bucket_lifecycle(Bucket=bucket)
    refused(404, "NoSuchLifecycleConfiguration", s3.get_bucket_lifecycle_configuration, Bucket=bucket)
    assert "Expiration" not in s3.head_object(Bucket=bucket, Key="a/k")


def case_rules_expire_versions_markers_and_uploads(s3: Any, bucket: str) -> None:
    enable_lock(s3, bucket)
    kept = [put(s3, bucket, "keep"), put(s3, bucket, "tmp/locked", **GOVERNED)]
    for key in "tmp/k", "tmp/k", "tmp/folder/":
        put(s3, bucket, key)
    for key in "keep", "tmp/a b":
        start(s3, bucket, key)
    set_rules(s3, bucket, {"Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 1},
                           "NoncurrentVersionExpiration": {"NoncurrentDays": 1}, "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1}})
    wait_until(lambda: sorted(key for key, _ in versions_of(s3, bucket)) == ["keep", "tmp/locked", "tmp/locked"])
    wait_until(lambda: [upload["Key"] for upload in s3.list_multipart_uploads(Bucket=bucket)["Uploads"]] == ["keep"])
    assert [content(s3, **version) for version in kept] == [b"", b""]


if __name__ == "__main__":
    main(globals())
