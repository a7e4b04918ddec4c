#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Conditions, checksums, tags, CORS, forms, version 2 signatures and public ACLs: features.py ENDPOINT [CASE...]

The gateway needs `s3-public = yes`. The cases run as those of cases.py do."""
import base64
import functools
import hashlib
import http.client
import json
import os
import subprocess
import threading
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from email.utils import formatdate
from urllib.parse import urlsplit

import boto3
from botocore.auth import HmacV1Auth, S3SigV4Auth, S3SigV4QueryAuth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config

from cases import MIB, keys_of, main, noise, refused


def send(method, url, body=None, headers=None):
    """Returns the status, the headers and the body of the reply."""
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc)
    connection.request(method, parts.path + "?" * bool(parts.query) + parts.query, body, headers or {})
    reply = connection.getresponse()
    return reply.status, reply.headers, reply.read()


def signed(s3, method, path, body=b"", headers=None, signer=S3SigV4Auth):
    request = AWSRequest(method, f"{s3.meta.endpoint_url}/{path}", headers, body)
    signer(boto3.Session().get_credentials(), "s3", "us-east-1").add_auth(request)
    return send(method, request.url, body, dict(request.headers))


@functools.cache
def client(s3, version):
    config = Config(signature_version=version, s3={"addressing_style": "path"}, region_name="us-east-1")
    return boto3.client("s3", endpoint_url=s3.meta.endpoint_url, config=config)


def read(s3, bucket, key):
    return s3.get_object(Bucket=bucket, Key=key)["Body"].read()


def tags_of(s3, bucket, key):
    return {tag["Key"]: tag["Value"] for tag in s3.get_object_tagging(Bucket=bucket, Key=key)["TagSet"]}


def dfs(*words):
    return subprocess.run(["dfs-client", *words], check=True, capture_output=True).stdout


def case_unknown_words_change_nothing(s3, bucket):
    s3.put_object(Bucket=bucket, Key="k", Body=b"old")
    for method, query, headers in [
        ("PUT", "?uploadId=1", {}), ("PUT", "?future", {}), ("PUT", "?future=1", {}), ("PUT", "?delete", {}),
        ("DELETE", "?future", {}), ("GET", "?future", {}), ("PUT", "", {"x-amz-future": "1"}),
        ("PUT", "?x-amz-future=1", {}), ("PUT", "", {"Content-Range": "bytes 1-3/4"}),
        ("PUT", "", {"If-Unmodified-Since": "Sat, 01 Jan 2000 00:00:00 GMT"}), ("DELETE", "", {"If-None-Match": "*"}),
    ]:
        assert signed(s3, method, f"{bucket}/k{query}", b"new" * (method == "PUT"), headers)[0] == 501, (method, query, headers)
    for method, query in [
        ("PUT", "future"), ("DELETE", "future"), ("PUT", "uploadId=1"), ("PUT", "versionId=null"), ("DELETE", "partNumber=1"),
        ("DELETE", "retention=1"), ("PUT", "If-None-Match=%2A"), ("PUT", "x-amz-future=1"), ("GET", "lambdaArn=a"), ("HEAD", "acl"),
        ("GET", "x-amz-server-side-encryption-customer-algorithm=AES256"), ("PUT", "Content-Range=bytes%201-3%2F4"),
        ("DELETE", "VersionId=1"), ("DELETE", "uploadid=1"), ("PUT", "PartNumber=1&UploadId=1"), ("PUT", "Tagging=a%3Db"),
        ("GET", "versionid=1"),
    ]:
        assert signed(s3, method, f"{bucket}/k?{query}", signer=S3SigV4QueryAuth)[0] == 501, (method, query)
    assert signed(s3, "DELETE", f"{bucket}?future=1", signer=S3SigV4QueryAuth)[0] == 501
    assert signed(s3, "GET", f"{bucket}/k", headers={"x-amz-future": "1"})[2] == b"old"
    assert signed(s3, "GET", f"{bucket}/k?v=2&x-id=GetObject")[2] == b"old"


def case_one_conditional_creation_of_a_folder_wins(s3, bucket):
    gateways = s3.meta.endpoint_url, os.environ.get("OTHER_GATEWAY", s3.meta.endpoint_url)
    signer, start = S3SigV4Auth(boto3.Session().get_credentials(), "s3", "us-east-1"), threading.Barrier(16)
    copy = {"x-amz-copy-source": f"{bucket}/source/", "x-amz-metadata-directive": "REPLACE"}

    def create(key, n):
        headers = {"If-None-Match": "*", "x-amz-meta-n": str(n)} | (copy if key == "copied/" else {})
        request = AWSRequest("PUT", f"{gateways[n % 2]}/{bucket}/{key}", headers, b"data" if key == "mixed/" and n > 7 else b"")
        signer.add_auth(request)
        start.wait()
        return send("PUT", request.url, request.data, dict(request.headers))[0]

    for key in "implicit/k", "source/":
        s3.put_object(Bucket=bucket, Key=key)
    for key in "dir/", "new/deep/", "implicit/", "mixed/", "copied/":
        with ThreadPoolExecutor(16) as pool:
            statuses = list(pool.map(create, [key] * 16, range(16)))
        assert sorted(statuses) == [200] + [412] * 15, (key, statuses)
        assert s3.head_object(Bucket=bucket, Key=key)["Metadata"] == {"n": str(statuses.index(200))}
        assert keys_of(s3, bucket)[0] == sorted([key, "implicit/k", "source/"])
        s3.delete_object(Bucket=bucket, Key=key)


def case_a_copy_reports_its_own_etag(s3, bucket):
    """With the ETag of another writer, a client's next If-Match would overwrite data that it has never seen."""
    etags = {key: s3.put_object(Bucket=bucket, Key=key, Body=key)["ETag"] for key in "abcdefgh"}

    def copy(key):
        return s3.copy_object(Bucket=bucket, Key="target", CopySource=f"{bucket}/{key}")["CopyObjectResult"]["ETag"]

    with ThreadPoolExecutor(8) as pool:
        assert list(pool.map(copy, list(etags) * 8)) == list(etags.values()) * 8


def case_a_signature_for_no_body_takes_none(s3, bucket):
    request = AWSRequest("PUT", f"{s3.meta.endpoint_url}/{bucket}/k")
    SigV4Auth(boto3.Session().get_credentials(), "s3", "us-east-1").add_auth(request)
    assert send("PUT", request.url, b"another body", dict(request.headers))[0] == 400
    assert keys_of(s3, bucket)[0] == []
    assert send("PUT", request.url, b"", dict(request.headers))[0] == 200


def case_copies_obey_conditions_on_the_target(s3, bucket):
    s3.put_object(Bucket=bucket, Key="from", Body=b"new")
    etag = s3.put_object(Bucket=bucket, Key="to", Body=b"old")["ETag"]

    def copy(key, source="from", **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        return signed(s3, "PUT", f"{bucket}/{key}", headers={"x-amz-copy-source": f"{bucket}/{source}", **headers})[0]
    assert [copy("to", If_None_Match="*"), copy("to", If_Match='"0"'), copy("none", If_Match=etag)] == [412, 412, 404]
    assert copy("to", "from?versionId=1") == 404 and copy("to", x_amz_metadata_directive="MERGE") == 400
    assert read(s3, bucket, "to") == b"old"
    assert [copy("to", If_Match=etag), copy("fresh", If_None_Match="*")] == [200, 200]
    assert read(s3, bucket, "to") == read(s3, bucket, "fresh") == b"new"


def case_if_range(s3, bucket):
    old = s3.put_object(Bucket=bucket, Key="k", Body=b"0123456789")["ETag"]
    status, headers, body = signed(s3, "GET", f"{bucket}/k", headers={"Range": "bytes=5-", "If-Range": old})
    assert (status, body) == (206, b"56789")
    assert signed(s3, "GET", f"{bucket}/k", headers={"Range": "bytes=5-", "If-Range": headers["Last-Modified"]})[0] == 206
    s3.put_object(Bucket=bucket, Key="k", Body=b"new")
    for validator in old, "Sat, 01 Jan 2000 00:00:00 GMT":
        for span in "bytes=1-", "bytes=5-":
            assert signed(s3, "GET", f"{bucket}/k", headers={"Range": span, "If-Range": validator})[::2] == (200, b"new")


def case_no_checksum_goes_unchecked(s3, bucket):
    for name in "sha512", "md5", "xxhash64":
        assert signed(s3, "PUT", f"{bucket}/k", b"x", {f"x-amz-checksum-{name}": "AAAA"})[0] == 501

    class Streaming(S3SigV4Auth):
        def payload(self, request):
            return "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
    body = b"1\r\nx\r\n0\r\nx-amz-checksum-sha512:AAAA\r\n\r\n"
    for announced in {"x-amz-trailer": "x-amz-checksum-sha512"}, {}:
        assert signed(s3, "PUT", f"{bucket}/k", body, {"x-amz-decoded-content-length": "1", **announced}, Streaming)[0] == 501
    name = {"Bucket": bucket, "Key": "k"}
    name["UploadId"] = s3.create_multipart_upload(**name)["UploadId"]
    crc = base64.b64encode(zlib.crc32(b"x").to_bytes(4, "big")).decode()
    part = {"PartNumber": 1, "ETag": s3.upload_part(PartNumber=1, Body=b"x", ChecksumCRC32=crc, **name)["ETag"]}
    complete = s3.complete_multipart_upload
    refused(400, "InvalidPart", complete, MultipartUpload={"Parts": [{"ChecksumCRC32": "AAAAAA==", **part}]}, **name)
    refused(400, "InvalidPart", complete, MultipartUpload={"Parts": [{"ChecksumSHA1": crc, **part}]}, **name)
    refused(400, "BadDigest", complete, MultipartUpload={"Parts": [part]}, ChecksumCRC32="AAAAAA==", **name)
    refused(400, "InvalidRequest", complete, MultipartUpload={"Parts": [part]}, ChecksumSHA256=crc, **name)
    assert keys_of(s3, bucket)[0] == []
    complete(MultipartUpload={"Parts": [part]}, ChecksumCRC32=crc, **name)
    copied = s3.copy_object(Bucket=bucket, Key="c", CopySource=f"{bucket}/k", ChecksumAlgorithm="SHA256")
    assert copied["CopyObjectResult"]["ChecksumSHA256"] == base64.b64encode(hashlib.sha256(b"x").digest()).decode()


def case_a_completion_checks_the_declared_size(s3, bucket):
    name = {"Bucket": bucket, "Key": "k"}
    name["UploadId"] = s3.create_multipart_upload(**name)["UploadId"]
    parts = {"Parts": [{"PartNumber": 1, "ETag": s3.upload_part(PartNumber=1, Body=b"xy", **name)["ETag"]}]}
    for size in 1, 3:
        refused(400, "InvalidRequest", s3.complete_multipart_upload, MultipartUpload=parts, MpuObjectSize=size, **name)
    assert keys_of(s3, bucket)[0] == []
    s3.complete_multipart_upload(MultipartUpload=parts, MpuObjectSize=2, **name)


def case_a_multipart_checksum_must_be_computable(s3, bucket):
    for algorithm, kind in ("SHA256", "FULL_OBJECT"), ("CRC64NVME", "COMPOSITE"):
        refused(400, "InvalidRequest", s3.create_multipart_upload, Bucket=bucket, Key="k", ChecksumAlgorithm=algorithm, ChecksumType=kind)


def case_a_malformed_batch_deletes_nothing(s3, bucket):
    s3.put_object(Bucket=bucket, Key="k")
    for rest in b"", b"<Object></Object></Delete>", b"<Object><Key>a</Key><Size>x</Size></Object></Delete>":
        status, _, body = signed(s3, "POST", f"{bucket}?delete", b"<Delete><Object><Key>k</Key></Object>" + rest)
        assert status == 400 and b"MalformedXML" in body and keys_of(s3, bucket)[0] == ["k"], rest


def case_encryption_needs_a_master_key(s3, bucket):
    rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}
    request = {"Bucket": bucket, "ServerSideEncryptionConfiguration": {"Rules": [rule]}}
    if os.environ.get("DFS_TEST_ENCRYPT"):  # only such a cluster has a master key
        s3.put_bucket_encryption(**request)
    else:
        refused(400, "InvalidRequest", s3.put_bucket_encryption, **request)
        refused(404, "ServerSideEncryptionConfigurationNotFoundError", s3.get_bucket_encryption, Bucket=bucket)


def case_tags(s3, bucket):
    odd = {"a b": "<&>=+%", "ü": ""}
    s3.put_object(Bucket=bucket, Key="k", Body=b"", Tagging="x=1&y=a+b")
    assert tags_of(s3, bucket, "k") == {"x": "1", "y": "a b"} and s3.get_object(Bucket=bucket, Key="k")["TagCount"] == 2
    s3.put_object_tagging(Bucket=bucket, Key="k", Tagging={"TagSet": [{"Key": k, "Value": v} for k, v in odd.items()]})
    s3.copy_object(Bucket=bucket, Key="same", CopySource=f"{bucket}/k", MetadataDirective="REPLACE")
    s3.copy_object(Bucket=bucket, Key="other", CopySource=f"{bucket}/k", TaggingDirective="REPLACE", Tagging="n=1")
    s3.put_object(Bucket=bucket, Key="folder/", Tagging="f=1", Metadata={"mode": "1"})
    name = {"Bucket": bucket, "Key": "parts"}
    name["UploadId"] = s3.create_multipart_upload(Tagging="p=1", **name)["UploadId"]
    etag = s3.upload_part(PartNumber=1, Body=b"x", **name)["ETag"]
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]}, **name)
    assert [tags_of(s3, bucket, key) for key in ("k", "same", "other", "folder/", "parts")] == [odd, odd, {"n": "1"}, {"f": "1"}, {"p": "1"}]
    assert s3.head_object(Bucket=bucket, Key="folder/")["Metadata"]["mode"] == "1"
    for bad in "a=1&a=2", "=1", "&".join(f"{n}=1" for n in range(11)), "a=%ff":
        refused(400, "InvalidTag", s3.put_object, Bucket=bucket, Key="k", Body=b"x", Tagging=bad)
    refused(404, "NoSuchKey", s3.delete_object_tagging, Bucket=bucket, Key="none")
    s3.put_object(Bucket=bucket, Key="k", Body=b"")
    s3.delete_object_tagging(Bucket=bucket, Key="same")
    assert tags_of(s3, bucket, "k") == tags_of(s3, bucket, "same") == {}
    many = [{"Key": f"{n:02}", "Value": "v" * 256} for n in range(50)]
    s3.put_bucket_tagging(Bucket=bucket, Tagging={"TagSet": many})
    assert s3.get_bucket_tagging(Bucket=bucket)["TagSet"] == many
    s3.delete_bucket_tagging(Bucket=bucket)
    refused(404, "NoSuchTagSet", s3.get_bucket_tagging, Bucket=bucket)


def case_cors(s3, bucket):
    url = f"{s3.meta.endpoint_url}/{bucket}/k"

    def preflight(origin, method="PUT", headers="Content-Type"):
        return send("OPTIONS", url, None, {"Origin": origin, "Access-Control-Request-Method": method, "Access-Control-Request-Headers": headers})
    rules = [{"ID": "a&b", "AllowedOrigins": ["https://*.example.org"], "AllowedMethods": ["PUT", "POST"],
              "AllowedHeaders": ["content-*"], "ExposeHeaders": ["ETag"], "MaxAgeSeconds": 60}]
    assert preflight("https://a.example.org")[0] == 403
    s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": rules})
    for bad in {"AllowedMethods": ["PATCH"]}, {"AllowedOrigins": ["*.*"]}, {"AllowedOrigins": []}:
        refused(400, "InvalidRequest", s3.put_bucket_cors, Bucket=bucket, CORSConfiguration={"CORSRules": [{**rules[0], **bad}]})
    assert s3.get_bucket_cors(Bucket=bucket)["CORSRules"] == rules
    status, headers, _ = preflight("https://a.example.org")
    assert (status, headers["Access-Control-Allow-Origin"], headers["Access-Control-Max-Age"]) == (200, "https://a.example.org", "60")
    denied = preflight("https://a.example.org.evil"), preflight("https://a.example.org", "GET"), preflight("https://a.example.org", headers="x-other")
    assert [(status, "Access-Control-Allow-Origin" in headers) for status, headers, _ in denied] == [(403, False)] * 3
    status, headers, _ = send("PUT", url, b"x", {"Origin": "https://a.example.org"})
    assert (status, headers["Access-Control-Expose-Headers"]) == (403, "ETag")
    s3.delete_bucket_cors(Bucket=bucket)
    assert preflight("https://a.example.org")[0] == 403


def encode(fields, data, after):
    body = "".join(f'--edge\r\nContent-Disposition: form-data; name="{k}"\r\n\r\n{v}\r\n' for k, v in fields.items()).encode()
    return body + b'--edge\r\nContent-Disposition: form-data; name="file"; filename="C:\\dir\\a; b.txt"\r\n\r\n' + data + b"\r\n--edge" + after


def post(form, data, after=b"--\r\n", **changes):
    headers = {"Content-Type": "multipart/form-data; boundary=edge", "x-amz-acl": "public-read"}
    return send("POST", form["url"], encode({**form["fields"], **changes}, data, after), headers)


def case_forms(s3, bucket):
    for version in "s3", "s3v4":
        def form(expires=60, **fields):
            conditions = [["content-length-range", 1, 5 * MIB], *({k: v} for k, v in fields.items())]
            return client(s3, version).generate_presigned_post(bucket, "up/${filename}", fields, conditions, expires)
        second = b'\r\nContent-Disposition: form-data; name="file"\r\n\r\nx\r\n--edge--\r\n'
        statuses = [post(form(), b"")[0], post(form(), noise(5 * MIB + 1))[0], post(form(), b"x", second)[0], post(form(), b"x", b"")[0],
                    post(form(), b"x", key="other")[0], post(form(), b"x", acl="public-read")[0], post(form(-60), b"x")[0],
                    post(form(), b"x", policy=form(120)["fields"]["policy"])[0], post(form(**{"x-amz-future": "1"}), b"x")[0]]
        assert statuses == [400] * 4 + [403] * 4 + [501] and keys_of(s3, bucket)[0] == [], statuses
        # The delimiter falls on each side of the end of the first buffer.
        end = 32768 - len(encode(form()["fields"], b"", b"")) + len(b"\r\n--edge")
        for size in 1, 3 * MIB, *range(end - 12, end + 3):
            data = (b"\r\n--edg" * size)[:size]
            assert post(form(), data)[0] == 204 and read(s3, bucket, "up/a; b.txt") == data, size
        status, _, body = post(form(success_action_status="201", **{"x-amz-meta-a": "1", "Content-Type": "text/x"}), b"x")
        head = s3.head_object(Bucket=bucket, Key="up/a; b.txt")
        assert status == 201 and b"<Key>up/a; b.txt</Key>" in body and (head["Metadata"], head["ContentType"]) == ({"a": "1"}, "text/x")
        assert len(s3.get_object_acl(Bucket=bucket, Key="up/a; b.txt")["Grants"]) == 1  # the request's own header is not signed
        status, headers, _ = post(form(success_action_redirect="http://127.0.0.1/done?a=1"), b"x")
        assert status == 303 and headers["Location"].startswith(f"http://127.0.0.1/done?a=1&bucket={bucket}&key=up/a%3B%20b.txt&etag=")
        s3.delete_object(Bucket=bucket, Key="up/a; b.txt")


def case_a_form_policy_must_name_its_bucket(s3, bucket):
    signer = HmacV1Auth(boto3.Session().get_credentials())
    for conditions, status in ([], 403), ([{"bucket": bucket}], 204):
        document = {"expiration": "2200-01-01T00:00:00Z", "conditions": [{"key": "k"}, *conditions]}
        policy = base64.b64encode(json.dumps(document).encode()).decode()
        fields = {"key": "k", "AWSAccessKeyId": signer.credentials.access_key, "policy": policy, "signature": signer.sign_string(policy)}
        assert post({"url": f"{s3.meta.endpoint_url}/{bucket}", "fields": fields}, b"x")[0] == status, conditions


def case_a_version_2_header_needs_a_current_date(s3, bucket):
    signer = HmacV1Auth(boto3.Session().get_credentials())
    for offset in -3600, 0, 3600:
        date = formatdate(time.time() + offset, usegmt=True)
        signature = signer.sign_string(f"GET\n\n\n{date}\n/{bucket}/")
        headers = {"Date": date, "Authorization": f"AWS {signer.credentials.access_key}:{signature}"}
        status, _, body = send("GET", f"{s3.meta.endpoint_url}/{bucket}/", None, headers)
        assert (status, b"RequestTimeTooSkewed" in body) == ((403, True) if offset else (200, False)), (offset, body)


def case_version_2(s3, bucket):
    old = client(s3, "s3")
    name = {"Bucket": bucket, "Key": "a ü+/b"}
    url = old.generate_presigned_url("put_object", {**name, "Metadata": {"a": "1"}, "ContentType": "text/x", "Tagging": "t=1"})
    assert "AWSAccessKeyId=" in url and send("PUT", url, b"x", {"Content-Type": "text/html"})[0] == 403
    assert send("PUT", url, b"x", {"x-amz-acl": "public-read"})[0] == send("PUT", url + "&acl", b"")[0] == 403
    assert send("PUT", url, b"x", {"Content-Type": "text/x"})[0] == 200 and tags_of(s3, bucket, name["Key"]) == {"t": "1"}
    status, headers, body = send("GET", old.generate_presigned_url("get_object", {**name, "ResponseCacheControl": "max-age=1"}))
    assert (status, body, headers["x-amz-meta-a"], headers["Cache-Control"]) == (200, b"x", "1", "max-age=1")
    assert send("PUT", old.generate_presigned_url("put_object", name), b"y", {"Content-Type": "text/plain"})[0] == 200
    assert send("GET", old.generate_presigned_url("get_object", name, ExpiresIn=-5))[0] == 403
    assert send("DELETE", old.generate_presigned_url("get_object", name))[0] == 403
    assert send("GET", old.generate_presigned_url("list_objects", {"Bucket": bucket}))[0] == 200
    assert read(old, bucket, name["Key"]) == b"y" and len(old.list_objects(Bucket=bucket)["Contents"]) == 1


def case_a_version_2_url_allows_only_its_operation(s3, bucket):
    """Version 2 signs only the selectors that existed in its time."""
    old = client(s3, "s3")
    name = {"Bucket": bucket, "Key": "k"}
    s3.put_object(**name, Body=b"x")
    for method, operation, parameters, selectors in [
        ("PUT", "put_object", name, "retention legal-hold acl tagging"),
        ("GET", "get_object", name, "retention legal-hold attributes acl tagging"),
        ("GET", "list_objects", {"Bucket": bucket}, "events=s3:ObjectRemoved:* encryption policyStatus publicAccessBlock versions"),
        ("PUT", "create_bucket", {"Bucket": bucket}, "encryption versioning"),
    ]:
        for selector in selectors.split():
            assert send(method, f"{old.generate_presigned_url(operation, parameters)}&{selector}")[0] == 403, (operation, selector)
    for operation, parameters in ("list_objects_v2", {"Bucket": bucket}), ("get_object_tagging", name):
        assert send("GET", old.generate_presigned_url(operation, parameters))[0] == 200
    assert old.get_object_attributes(**name, ObjectAttributes=["ObjectSize"])["ObjectSize"] == 1
    assert send("GET", client(s3, "s3v4").generate_presigned_url("get_bucket_policy_status", {"Bucket": bucket}))[0] != 403


def case_stored_pages_run_in_a_sandbox(s3, bucket):
    s3.put_object(Bucket=bucket, Key="a.html", Body=b"<script>")
    headers = signed(s3, "GET", f"{bucket}/a.html")[1]
    assert (headers["Content-Security-Policy"], headers["X-Content-Type-Options"]) == ("sandbox", "nosniff")


def case_public_acls(s3, bucket):
    def anonymous(path="", method="GET"):
        return send(method, f"{s3.meta.endpoint_url}/{bucket}{path}", b"x" * (method == "PUT"))[0]
    s3.put_object(Bucket=bucket, Key="open", Body=b"x", ACL="public-read")
    s3.put_object(Bucket=bucket, Key="open/secret", Body=b"x")
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/open")
    dfs("cp", f"/{bucket}/open/%=", f"/{bucket}/clone")
    assert anonymous("/open") == 200
    assert {anonymous(path) for path in ("", "/none", "/copy", "/clone", "/open/secret", "/open?acl", "/open?tagging")} == {403}
    s3.put_bucket_acl(Bucket=bucket, ACL="public-read")
    assert [anonymous(), anonymous("/none"), anonymous("/open/secret"), anonymous("/new", "PUT"), anonymous("/open", "DELETE")] == [200, 404, 403, 403, 403]
    s3.put_bucket_acl(Bucket=bucket, ACL="public-read-write")
    acl = s3.get_bucket_acl(Bucket=bucket)
    s3.put_bucket_acl(Bucket=bucket, AccessControlPolicy={"Owner": acl["Owner"], "Grants": acl["Grants"]})
    assert [anonymous("/new", "PUT"), anonymous("/new"), anonymous("/new", "DELETE"), anonymous(method="DELETE")] == [200, 403, 204, 403]
    refused(400, "AccessControlListNotSupported", s3.put_bucket_acl, Bucket=bucket, ACL="authenticated-read")
    s3.put_object(Bucket=bucket, Key="open", Body=b"now private")
    assert anonymous("/open") == 403


def case_a_restore_keeps_the_current_settings(s3, bucket):
    rules = [{"AllowedOrigins": ["*"], "AllowedMethods": ["GET"]}]
    s3.put_bucket_acl(Bucket=bucket, ACL="public-read")
    s3.put_object(Bucket=bucket, Key="k", Body=b"old", ACL="public-read", Tagging="a=1")
    at = str(json.loads(dfs("stat", "--json", f"/{bucket}/k"))["version"])
    s3.put_bucket_acl(Bucket=bucket, ACL="private")
    s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": rules})
    for delete, path in (False, bucket), (False, f"{bucket}/k"), (True, bucket):
        s3.put_object(Bucket=bucket, Key="k", Body=b"new")
        if delete:
            dfs("rm", "-r", f"/{bucket}")
        dfs("restore", "--at", at, f"/{path}")
        assert read(s3, bucket, "k") == b"old" and tags_of(s3, bucket, "k") == {"a": "1"}
        assert s3.get_bucket_cors(Bucket=bucket)["CORSRules"] == rules
        assert [send("GET", f"{s3.meta.endpoint_url}/{bucket}{key}")[0] for key in ("", "/k")] == [403, 403]


def case_copies_and_parts_get_the_replicas_of_their_target(s3, bucket):
    data = noise(9 * MIB)
    dfs("admin", "policy", "create", bucket, "--replicas", "2")
    dfs("mkdir", f"/{bucket}/safe")
    dfs("admin", "policy", "assign", bucket, f"/{bucket}/safe")
    s3.put_object(Bucket=bucket, Key="k", Body=data)
    s3.copy_object(Bucket=bucket, Key="safe/copy", CopySource=f"{bucket}/k")
    name = {"Bucket": bucket, "Key": "safe/parts"}
    name["UploadId"] = s3.create_multipart_upload(**name)["UploadId"]
    etag = s3.upload_part(PartNumber=1, Body=data[::-1], **name)["ETag"]
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]}, **name)
    assert json.loads(dfs("status", "--json"))["chunks_under_replicated"] == 0
    assert [json.loads(dfs("stat", "--json", f"/{bucket}/{key}"))["replicas"] for key in ("k", "safe/copy", "safe/parts")] == [1, 2, 2]
    assert read(s3, bucket, "safe/copy") == data and read(s3, bucket, "safe/parts") == data[::-1]
    for key in "safe/copy", "safe/parts", "safe/":
        s3.delete_object(Bucket=bucket, Key=key)


def case_every_listed_key_can_be_read_and_deleted(s3, bucket):
    names = [b"caf\xe9.txt", "café.txt".encode(), "caf\uefe9.txt".encode(), b"\xff/\xfe", b"a\x01b", "\uef80\uefc3".encode()]
    for delete_all in False, True:
        for name in names:
            subprocess.run([b"dfs-client", b"mkdir", b"-p", f"/{bucket}/".encode() + name.rpartition(b"/")[0]], check=True)
            subprocess.run([b"dfs-client", b"put", b"-", f"/{bucket}/".encode() + name], input=name, check=True)
        keys = keys_of(s3, bucket)[0]
        assert keys == [o["Key"] for page in s3.get_paginator("list_objects").paginate(Bucket=bucket, MaxKeys=1) for o in page["Contents"]]
        if delete_all:  # without URL encoding, as some clients list
            listing = signed(s3, "GET", bucket)[2].decode()
            keys = [piece.partition("</Key>")[0] for piece in listing.split("<Key>")[1:]]
        assert sorted(read(s3, bucket, key) for key in keys if key[-1] != "/") == sorted(names)
        assert len(keys_of(s3, bucket, Prefix=keys_of(s3, bucket, Delimiter="/")[1][0])[0]) == 2
        if delete_all:
            assert len(s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": key} for key in keys]})["Deleted"]) == len(keys)
        for key in [] if delete_all else keys:
            s3.delete_object(Bucket=bucket, Key=key)
        assert dfs("ls", f"/{bucket}") == b""
    for key in names[1:3] + names[4:]:  # what a client stores, it gets back
        s3.put_object(Bucket=bucket, Key=key.decode())
        assert key.decode() in keys_of(s3, bucket)[0]


if __name__ == "__main__":
    main(globals())
