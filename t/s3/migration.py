# SPDX-License-Identifier: MPL-2.0
"""What applications that come from MinIO rely on: migration.py ENDPOINT [CASE...]

The cases run as those of cases.py do."""
import json
import random

import boto3

from cases import LONG, SEED, keys_of, main, model, refused
from features import dfs, read, signed


def case_only_content_and_names_change_the_times(s3, bucket):
    def times():
        found = {o["Key"]: o["LastModified"] for o in s3.list_objects_v2(Bucket=bucket)["Contents"]}
        for key, time in found.items():
            assert s3.head_object(Bucket=bucket, Key=key)["LastModified"] == time.replace(microsecond=0)
        return found | {b["Name"]: b["CreationDate"] for b in s3.list_buckets()["Buckets"]}

    for key in "d/", "d/k":
        s3.put_object(Bucket=bucket, Key=key)
    before = times()
    dfs("admin", "policy", "create", "other", "--replicas", "1")
    dfs("admin", "policy", "assign", "-r", "other", f"/{bucket}")
    dfs("chmod", "600", f"/{bucket}/d/k")
    s3.put_object_tagging(Bucket=bucket, Key="d/k", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
    for key in "new", "d/new", "d/k/below":
        s3.put_object(Bucket=bucket, Key=key)
        s3.delete_object(Bucket=bucket, Key=key)
    assert times() == before
    s3.put_object(Bucket=bucket, Key="d/k", Body=b"new")
    written = times()["d/k"]
    dfs("chmod", "644", f"/{bucket}/d/k")
    dfs("mv", f"/{bucket}/d/k", f"/{bucket}/d/m")
    assert before["d/k"] < written < times()["d/m"]


def case_listings_of_escaped_keys_match_a_model(s3, bucket):
    rng = random.Random(SEED)
    pieces = ["a", "b", "-", ".", "/", "/", "/", "0", "%", "%~", "%=", "%+", "x" * 252, "x"]
    keys = {"".join(rng.choices(pieces, k=rng.randint(1, 5)))[:1024] for _ in range(1500 if LONG else 80)}
    keys = sorted(keys | {"x" * n + end for n in range(253, 257) for end in ("", "/a")})
    for key in keys:
        s3.put_object(Bucket=bucket, Key=key, Body=rng.choice([b"", b"data"]))
    assert keys_of(s3, bucket)[0] == keys
    for _ in range(3000 if LONG else 60):
        key, delimiter = rng.choice(keys), rng.choice(["", "/", "/", "a", "%", "//"])
        prefix = key[:rng.choice([0, 1, rng.randint(0, len(key))])]
        after = rng.choice(["", key, key[:-1], rng.choice(keys)])
        objects, prefixes = model([k for k in keys if k > after], prefix, delimiter)
        page = {"PageSize": 1 + len(objects + prefixes) // 3}
        found = keys_of(s3, bucket, Prefix=prefix, Delimiter=delimiter, StartAfter=after, PaginationConfig=page)
        assert found == (objects, [p for p in prefixes if p != after]), (prefix, delimiter, after)


def complete(s3, upload, data=b"part"):
    etag = s3.upload_part(PartNumber=1, Body=data, **upload)["ETag"]
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]}, **upload)


def start(s3, bucket, key, **options):
    return {"Bucket": bucket, "Key": key, "UploadId": s3.create_multipart_upload(Bucket=bucket, Key=key, **options)["UploadId"]}


def case_the_storage_class_is_kept(s3, bucket):
    reduced = {"StorageClass": "REDUCED_REDUNDANCY"}
    for key in "put", "replaced", "folder/":
        s3.put_object(Bucket=bucket, Key=key, **reduced)
    complete(s3, start(s3, bucket, "parts", **reduced))
    for key in "replaced", "changed":
        s3.put_object(Bucket=bucket, Key=key)
    s3.copy_object(Bucket=bucket, Key="changed", CopySource=f"{bucket}/changed", **reduced)
    listed = {o["Key"]: o["StorageClass"] for o in s3.list_objects_v2(Bucket=bucket)["Contents"]}
    assert [key for key in listed if listed[key] == "STANDARD"] == ["replaced"], listed
    assert listed == {key: s3.head_object(Bucket=bucket, Key=key).get("StorageClass", "STANDARD") for key in listed}
    refused(400, "InvalidStorageClass", s3.put_object, Bucket=bucket, Key="k", StorageClass="GLACIER")


def case_an_empty_bucket_can_be_encrypted(s3, bucket):
    def encrypt(algorithm="AES256", name=bucket):
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": algorithm}}
        s3.put_bucket_encryption(Bucket=name, ServerSideEncryptionConfiguration={"Rules": [rule]})

    refused(501, "NotImplemented", encrypt, algorithm="aws:kms")
    refused(404, "NoSuchBucket", encrypt, name="missing")
    assert "ServerSideEncryption" not in s3.put_object(Bucket=bucket, Key="put")
    refused(409, "BucketNotEmpty", encrypt)
    s3.delete_object(Bucket=bucket, Key="put")
    for _ in range(2):
        encrypt()
        assert s3.put_object(Bucket=bucket, Key="put", Body=b"x")["ServerSideEncryption"] == "AES256"
    case_the_storage_class_is_kept(s3, bucket)


def case_extensions_are_refused_by_name(s3, bucket):
    s3.put_object(Bucket=bucket, Key="k", Body=b"old")
    for method, header in ("PUT", "x-amz-meta-snowball-auto-extract"), ("DELETE", "x-minio-force-delete"), ("GET", "x-minio-extract"):
        status, _, body = signed(s3, method, f"{bucket}/k", headers={header: "true"})
        assert status == 501 and header.encode() in body
    assert b"does not report the event" in signed(s3, "GET", f"{bucket}?events=b&events=a")[2]
    assert read(s3, bucket, "k") == b"old"


def new_key(s3, name, *options, owner="s3-user"):
    key = json.loads(dfs("key", "add", "--s3", "--json", "--owner", owner, *options, name))
    return boto3.client("s3", endpoint_url=s3.meta.endpoint_url, config=s3.meta.config,
                        aws_access_key_id=key["id"], aws_secret_access_key=key["secret"])


def case_uploads_are_listed_in_pages(s3, bucket):
    keys = ["a", "a", "a-b", "a/1", "a/2", "b/c/d", "b/e", "c"] + [f"z/{n:03}" for n in range(300 * LONG)]
    for key in reversed(keys):
        start(s3, bucket, key)
    for prefix, delimiter, size in ("", "", 1), ("", "/", 1), ("", "/", 9), ("b/", "/", 2):
        found = s3.get_paginator("list_multipart_uploads").paginate(
            Bucket=bucket, Prefix=prefix, Delimiter=delimiter, PaginationConfig={"PageSize": size}).build_full_result()
        assert ([u["Key"] for u in found["Uploads"]], [p["Prefix"] for p in found.get("CommonPrefixes", [])]) == model(keys, prefix, delimiter)
    refused(404, "NoSuchBucket", s3.list_multipart_uploads, Bucket="missing")


def case_an_upload_survives_the_rotation_of_its_key(s3, bucket):
    dfs("admin", "user", "add", "anna", "--here", "--write", f"/{bucket}")
    first, second = (new_key(s3, name, "--dir", f"/{bucket}") for name in ("first", "second"))
    other = new_key(s3, "annas", "--dir", f"/{bucket}", owner="anna")
    kept, dropped = start(first, bucket, "kept"), start(first, bucket, "dropped")
    dfs("key", "remove", "first")
    assert "Uploads" not in other.list_multipart_uploads(Bucket=bucket)
    refused(403, "AccessDenied", other.abort_multipart_upload, **kept)
    assert len(second.list_multipart_uploads(Bucket=bucket)["Uploads"]) == 2
    complete(second, kept)
    second.abort_multipart_upload(**dropped)
    assert read(s3, bucket, "kept") == b"part" and "Uploads" not in second.list_multipart_uploads(Bucket=bucket)


if __name__ == "__main__":
    main(globals())
