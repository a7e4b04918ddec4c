# SPDX-License-Identifier: MPL-2.0
"""The S3 cases of t/5551-gateway-encrypted.t. Usage: encryption.py ENDPOINT CLUSTER_DIR"""

import base64
import hashlib
import random
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

ENDPOINT, CLUSTER = sys.argv[1:]
MARKER = b"s3-plaintext-marker"
SMALL = MARKER + b" in an inline file"
LARGE = MARKER + random.Random(1).randbytes(5 * 2**20)
SSE = "ServerSideEncryption"
s3 = boto3.client("s3", endpoint_url=ENDPOINT, region_name="us-east-1",
                  config=Config(retries={"total_max_attempts": 1}, proxies={}))


def etag(data: bytes) -> str:
    return f'"{hashlib.md5(data).hexdigest()}"'


def read(bucket: str, key: str, **options: Any) -> bytes:
    return bytes(s3.get_object(Bucket=bucket, Key=key, **options)["Body"].read())


def refused(status: int, text: str, call: Callable[..., Any], **arguments: Any) -> None:
    try:
        call(**arguments)
    except ClientError as error:
        assert error.response["ResponseMetadata"]["HTTPStatusCode"] == status and text in str(error), error
    else:
        raise AssertionError(f"not refused: {arguments}")


def complete(upload: dict[str, str], etags: list[str]) -> Any:
    parts = [{"PartNumber": i + 1, "ETag": tag} for i, tag in enumerate(etags)]
    return s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})


def start(bucket: str, key: str, **options: Any) -> dict[str, str]:
    reply = s3.create_multipart_upload(Bucket=bucket, Key=key, **options)
    assert (reply.get(SSE) == "AES256") == (bucket != "plain" or key.startswith("inner/"))
    return {"Bucket": bucket, "Key": key, "UploadId": reply["UploadId"]}


def objects() -> None:
    contents = {"o/empty": b"", "o/small": SMALL, "o/small/below": LARGE}
    for key, data in contents.items():
        checksum = base64.b64encode(hashlib.sha256(data).digest()).decode()
        put = s3.put_object(Bucket="one", Key=key, Body=data, ChecksumSHA256=checksum)
        head = s3.head_object(Bucket="one", Key=key, ChecksumMode="ENABLED")
        assert put[SSE] == head[SSE] == "AES256" and put["ETag"] == head["ETag"] == etag(data)
        assert head["ChecksumSHA256"] == checksum and read("one", key, IfMatch=etag(data)) == data
    assert read("one", "o/small/below", Range="bytes=65000-66000") == LARGE[65000:66001]
    listed = s3.list_objects_v2(Bucket="one", Prefix="o/")["Contents"]
    assert {item["Key"]: item["ETag"] for item in listed} == {k: etag(v) for k, v in contents.items()}
    assert s3.head_object(Bucket="one", Key="by-client")[SSE] == "AES256"


def multipart() -> None:
    for bucket, key in ("one", "parts"), ("plain", "inner/a/parts"):
        upload = start(bucket, key, ServerSideEncryption="AES256")
        replies = [s3.upload_part(**upload, PartNumber=i + 1, Body=d) for i, d in enumerate((LARGE, SMALL))]
        assert [part["ETag"] for part in s3.list_parts(**upload)["Parts"]] == [etag(LARGE), etag(SMALL)]
        done = complete(upload, [reply["ETag"] for reply in replies])
        assert done[SSE] == replies[0][SSE] == "AES256" and read(bucket, key) == LARGE + SMALL
        assert s3.head_object(Bucket=bucket, Key=key)["ETag"] == done["ETag"]


def nothing_is_stored_in_plaintext() -> None:
    """This case must run before any other one stores the contents in the plain bucket."""
    digests = [hashlib.new(kind, data).digest() for kind in ("md5", "sha256") for data in (SMALL, LARGE)]
    forms = [form for d in digests for form in (d, d.hex().encode(), base64.b64encode(d)[:20])]

    def found() -> set[bytes]:
        files = [f for part in ("data", "logs") for f in Path(CLUSTER, part).rglob("*") if f.is_file()]
        try:
            return {text for data in map(Path.read_bytes, files) for text in [MARKER, *forms] if text in data}
        except FileNotFoundError:  # A node renamed or deleted the file, so this search is incomplete.
            return found()

    assert not found(), found()
    s3.put_object(Bucket="plain", Key="control", Body=SMALL)
    assert {MARKER, hashlib.md5(SMALL).hexdigest().encode()} <= found()


def headers() -> None:
    rule = s3.get_bucket_encryption(Bucket="one")["ServerSideEncryptionConfiguration"]["Rules"][0]
    assert rule["ApplyServerSideEncryptionByDefault"]["SSEAlgorithm"] == "AES256"
    for bucket in "plain", "vault":
        refused(404, "ConfigurationNotFound", s3.get_bucket_encryption, Bucket=bucket)
    for bucket, key in ("one", "asked"), ("one", "asked/below"), ("plain", "inner/asked"):
        assert s3.put_object(Bucket=bucket, Key=key, Body=b"x", ServerSideEncryption="AES256")[SSE] == "AES256"
    for bucket, algorithm in ("plain", "AES256"), ("one", "aws:kms"):
        target = {"Bucket": bucket, "Key": "refused", SSE: algorithm}
        refused(501, "only with AES256", s3.put_object, Body=b"x", **target)
        refused(501, "only with AES256", s3.create_multipart_upload, **target)
        refused(501, "only with AES256", s3.copy_object, CopySource="one/asked", **target)
        refused(404, "", s3.head_object, Bucket=bucket, Key="refused")
    assert SSE not in s3.put_object(Bucket="plain", Key="open", Body=b"x")
    assert SSE not in s3.head_object(Bucket="plain", Key="open")


def copies() -> None:
    s3.put_object(Bucket="one", Key="source", Body=LARGE, Metadata={"color": "red"})
    source = "one/source"
    for i, bucket in enumerate(("one", "two", "plain", "one")):
        reply = s3.copy_object(Bucket=bucket, Key=f"copy{i}", CopySource=source)
        assert reply["CopyObjectResult"]["ETag"] == etag(LARGE) and (SSE in reply) == (bucket != "plain")
        assert read(bucket, f"copy{i}") == LARGE
        assert s3.head_object(Bucket=bucket, Key=f"copy{i}")["Metadata"]["color"] == "red"
        upload = start(bucket, f"joined{i}")
        first = s3.upload_part_copy(**upload, PartNumber=1, CopySource=source)
        second = s3.upload_part_copy(**upload, PartNumber=2, CopySource=source, CopySourceRange="bytes=7-70006")
        assert first["CopyPartResult"]["ETag"] == etag(LARGE)
        complete(upload, [part["CopyPartResult"]["ETag"] for part in (first, second)])
        assert read(bucket, f"joined{i}") == LARGE + LARGE[7:70007]
        source = f"{bucket}/copy{i}"


def vault() -> None:
    text = "end-to-end encrypted"
    head = s3.head_object(Bucket="vault", Key="file")
    assert head["ContentLength"] == 7 and SSE not in head
    refused(403, text, s3.get_object, Bucket="vault", Key="file")
    refused(403, text, s3.put_object, Bucket="vault", Key="new", Body=SMALL)
    refused(403, text, s3.create_multipart_upload, Bucket="vault", Key="new")
    refused(403, text, s3.copy_object, Bucket="vault", Key="new", CopySource="one/source")
    refused(403, text, s3.copy_object, Bucket="one", Key="new", CopySource="vault/file")
    refused(403, text, s3.upload_part_copy, **start("one", "new"), PartNumber=1, CopySource="vault/file")
    s3.put_object_tagging(Bucket="vault", Key="file", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
    s3.delete_object(Bucket="vault", Key="obsolete")
    assert [item["Key"] for item in s3.list_objects_v2(Bucket="vault")["Contents"]] == ["file"]


for case in objects, multipart, nothing_is_stored_in_plaintext, headers, copies, vault:
    case()
