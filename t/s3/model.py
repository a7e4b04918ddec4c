#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Calls every operation of botocore's S3 model, alone and with each of its optional headers and parameters.

usage: model.py ENDPOINT MANUAL
An operation that the manual's table does not list, or an option that is not in UNDERSTOOD, must be refused
and change nothing, also in a presigned URL. A listed operation must not be refused as unknown."""
import datetime
import os
import re
import sys

import boto3
from botocore import xform_name
from botocore.auth import S3SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.exceptions import ClientError

ENDPOINT, MANUAL = sys.argv[1:]
# The options that dfs obeys, or that ask for nothing. cases.py and features.py test their effects.
UNDERSTOOD = re.compile(
    "(ACL|BucketRegion|BypassGovernanceRetention|CacheControl|Checksum(Algorithm|Mode|Type|CRC32C?|CRC64NVME|SHA1|SHA256)"
    "|Content(Disposition|Encoding|Language|Length|MD5|Type)|ContinuationToken|CopySource(If.*|Range)|Delimiter|EncodingType"
    "|Expires|FetchOwner|If(Match|NoneMatch|ModifiedSince|UnmodifiedSince)|(Key|UploadId|VersionId|PartNumber)?Marker|MFA"
    "|Max(Buckets|Keys|Parts|Uploads)|Metadata(Directive)?|MpuObjectSize|(Object)?AnnotationDirective|ObjectOwnership"
    "|IfMatch(Size|LastModifiedTime)|ObjectLock(Mode|RetainUntilDate|LegalHoldStatus|EnabledForBucket)|TransitionDefault.*"
    "|OptionalObjectAttributes|PartNumber|Prefix|Range|RequestPayer|Response.*|StartAfter|StorageClass|Tagging(Directive)?)$")
BUCKET = "model"
CREDENTIALS = boto3.Session().get_credentials()
# Encrypted buckets also accept this option. encryption.py tests its effect.
ALSO_UNDERSTOOD = "ServerSideEncryption" if os.environ.get("DFS_TEST_ENCRYPT") else None

config = Config(signature_version="s3v4", s3={"addressing_style": "path"}, retries={"max_attempts": 0}, region_name="us-east-1",
                inject_host_prefix=False, parameter_validation=False)
s3 = boto3.client("s3", endpoint_url=ENDPOINT, config=config)


def stay_local(request, **_):
    assert request.url.startswith(ENDPOINT + "/"), request.url


def presign(request, **_):
    """Moves the signature into the URL, where the gateway ignores more parameters."""
    headers = {name: value for name, value in request.headers.items()
               if name.lower() not in ("authorization", "x-amz-date", "x-amz-content-sha256")}
    link = AWSRequest(request.method, request.url, {name: value.decode() if isinstance(value, bytes) else value
                                                    for name, value in headers.items()})
    S3SigV4QueryAuth(CREDENTIALS, "s3", "us-east-1").add_auth(link)
    request.url, request.headers = link.url, headers


def sample(shape):
    if shape.type_name == "structure":
        return {name: sample(shape.members[name]) for name in shape.required_members}
    if shape.type_name == "list":
        return [sample(shape.member)]
    if getattr(shape, "enum", None):
        return shape.enum[0]
    return {"map": {"a": "1"}, "blob": b"new", "boolean": True, "integer": 1, "long": 1, "string": "AAAA",
            "timestamp": datetime.datetime(2030, 1, 1)}[shape.type_name]


def state():
    buckets = [bucket["Name"] for bucket in s3.list_buckets()["Buckets"]]
    objects = [(o["Key"], o["ETag"], o["LastModified"]) for o in s3.list_objects_v2(Bucket=BUCKET).get("Contents", [])]
    uploads = [(u["UploadId"], s3.list_parts(Bucket=BUCKET, Key=u["Key"], UploadId=u["UploadId"]).get("Parts"))
               for u in s3.list_multipart_uploads(Bucket=BUCKET).get("Uploads", [])]
    return buckets, objects, uploads


def prepare():
    """Returns the arguments that name existing things. The empty bucket is there for a wrong DeleteBucket."""
    for bucket in BUCKET, "empty":
        s3.create_bucket(Bucket=bucket)
    for upload in s3.list_multipart_uploads(Bucket=BUCKET).get("Uploads", []):
        s3.abort_multipart_upload(Bucket=BUCKET, Key=upload["Key"], UploadId=upload["UploadId"])
    for key in "k", "source":
        s3.put_object(Bucket=BUCKET, Key=key, Body=key.encode())
    return {"Key": "k", "UploadId": s3.create_multipart_upload(Bucket=BUCKET, Key="k")["UploadId"],
            "CopySource": BUCKET + "/source", "RenameSource": BUCKET + "/source"}


def call(operation, names, option):
    """Returns the error code, or None."""
    shape = operation.input_shape
    members = shape.members if shape else {}
    arguments = sample(shape) if shape else {}
    arguments.update({name: value for name, value in names.items() if name in arguments})
    if "Bucket" in members:
        arguments["Bucket"] = BUCKET if "Key" in members else "empty"
    if "Body" in members:
        arguments["Body"] = b"new"
    if option:
        arguments[option] = sample(members[option])
    try:
        getattr(s3, xform_name(operation.name))(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return None


def options_to_refuse(operation):
    shape = operation.input_shape
    return [name for name, member in (shape.members.items() if shape else [])
            if member.serialization.get("location") in ("header", "headers", "querystring")
            and name not in shape.required_members and not UNDERSTOOD.match(name) and name != ALSO_UNDERSTOOD]


def main():
    s3.meta.events.register("before-send", stay_local)
    model = s3.meta.service_model
    rows = [line.split("|") for line in open(MANUAL, encoding="utf-8") if re.match(r"\| `[A-Z]", line)]
    listed = {name for row in rows for name in re.findall(r"`(\w+)`", row[1])}
    listed |= {"GetBucketLifecycle", "PutBucketLifecycle", "GetBucketNotification", "PutBucketNotification"}  # older names
    assert listed - set(model.operation_names) == {"PostObject", "ListenBucketNotification"}, listed - set(model.operation_names)
    assert "RenameObject" in model.operation_names
    names = prepare()
    before, wrong, calls = state(), [], 0
    on_objects = [name for name in model.operation_names if "{Key+}" in model.operation_model(name).http["requestUri"]]
    for i, name in enumerate(model.operation_names + on_objects):
        operation = model.operation_model(name)
        if i == len(model.operation_names):
            s3.meta.events.register("before-send", presign)
        for option in options_to_refuse(operation) if name in listed else [None]:
            code = call(operation, names, option)
            calls += 1
            if code is None or (name not in listed and code not in ("NotImplemented", "AuthorizationHeaderMalformed", "NoSuchBucket")):
                wrong.append(f"{name} with {option}: {code or 'success'}")
            if operation.http["method"] not in ("GET", "HEAD") and state() != before:
                wrong.append(f"{name} with {option} changed something")
                names = prepare()
                before = state()
    for name in sorted(listed & set(model.operation_names)):
        if call(model.operation_model(name), prepare(), None) in ("NotImplemented", "MethodNotAllowed"):
            wrong.append(f"{name} is listed, but not implemented")
    print(f"{len(model.operation_names)} operations, {calls} calls that must be refused")
    sys.exit("\n".join(wrong) or 0)


main()
