#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""What S3 clients may rely on, asked by boto3: cases.py ENDPOINT [CASE...]

Keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Each function called case_...
gets a client and a fresh bucket. Prints TAP.
"""
import base64
from concurrent.futures import ThreadPoolExecutor
from email.header import decode_header, make_header
import hashlib
import io
import os
import random
import sys
import traceback
import urllib.error
import urllib.request

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

MIB = 1024 * 1024
LONG = bool(os.environ.get("DFS_LONG"))
SEED = int(os.environ["DFS_SEED"])


def refused(status, code, call, **arguments):
    """CALL must be refused with that HTTP status, and by that name."""
    try:
        call(**arguments)
    except ClientError as error:
        found = error.response["ResponseMetadata"]["HTTPStatusCode"], error.response["Error"]["Code"]
        assert found == (status, code), f"{found} instead of {(status, code)}"
    else:
        raise AssertionError(f"not refused; {code} was expected")


def noise(size, seed=1):
    return random.Random(seed).randbytes(size)


def keys_of(s3, bucket, **arguments):
    """All keys and common prefixes, page by page."""
    keys, prefixes = [], []
    for page in s3.get_paginator("list_objects_v2").paginate(Bucket=bucket, **arguments):
        found = [o["Key"] for o in page.get("Contents", [])]
        common = [p["Prefix"] for p in page.get("CommonPrefixes", [])]
        assert page["KeyCount"] == len(found) + len(common)
        keys += found
        prefixes += common
    return keys, prefixes


def case_objects_come_back_as_they_were(s3, bucket):
    for size in (0, 1, 5000, 70000, 4 * MIB, 9 * MIB + 17):
        data = noise(size)
        put = s3.put_object(Bucket=bucket, Key=f"dir/{size}", Body=data)
        got = s3.get_object(Bucket=bucket, Key=f"dir/{size}")
        assert got["Body"].read() == data
        assert got["ContentLength"] == size
        assert got["ETag"] == put["ETag"]
        head = s3.head_object(Bucket=bucket, Key=f"dir/{size}")
        assert head["ContentLength"] == size and head["ETag"] == put["ETag"]


def md5(data):
    return hashlib.md5(data).digest()


def case_etags_are_md5s(s3, bucket):
    """Of one piece, and of the MD5s of parts; lists say the same, and copies keep it."""
    parts = [noise(5 * MIB, 2), noise(100, 3)]
    one = s3.put_object(Bucket=bucket, Key="one", Body=parts[0])["ETag"]
    assert one == f'"{md5(parts[0]).hex()}"'
    name = {"Bucket": bucket, "Key": "two"}
    name["UploadId"] = s3.create_multipart_upload(**name)["UploadId"]
    etags = [s3.upload_part(PartNumber=n, Body=p, **name)["ETag"] for n, p in enumerate(parts, 1)]
    assert etags == [f'"{md5(p).hex()}"' for p in parts]
    assert [p["ETag"] for p in s3.list_parts(**name)["Parts"]] == etags
    wish = {"Parts": [{"PartNumber": n, "ETag": e} for n, e in enumerate(etags, 1)]}
    done = s3.complete_multipart_upload(MultipartUpload=wish, **name)
    assert done["ETag"] == f'"{md5(b"".join(map(md5, parts))).hex()}-2"'
    # Who did not hear the answer asks again.
    again = s3.complete_multipart_upload(MultipartUpload=wish, **name)
    assert again["ETag"] == done["ETag"] and again["Location"] == done["Location"]
    for number, part in enumerate(parts, 1):
        got = s3.get_object(Bucket=bucket, Key="two", PartNumber=number)
        assert got["Body"].read() == part and got["PartsCount"] == 2 and got["ETag"] == done["ETag"]
        assert s3.head_object(Bucket=bucket, Key="two", PartNumber=number)["ContentLength"] == len(part)
    refused(400, "InvalidPart", s3.get_object, Bucket=bucket, Key="two", PartNumber=3)
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/one")
    listed = {o["Key"]: o["ETag"] for o in s3.list_objects_v2(Bucket=bucket)["Contents"]}
    assert listed == {"one": one, "copy": one, "two": done["ETag"]}
    s3.put_object(Bucket=bucket, Key="two", Body=b"")
    assert s3.head_object(Bucket=bucket, Key="two")["ETag"] == f'"{md5(b"").hex()}"'
    refused(404, "NoSuchUpload", s3.complete_multipart_upload, MultipartUpload=wish, **name)


def case_overlapping_completions_succeed(s3, bucket):
    """A client that has lost its connection repeats a completion that may still be running."""
    for n in range(4):
        name = {"Bucket": bucket, "Key": str(n)}
        name["UploadId"] = s3.create_multipart_upload(**name)["UploadId"]
        wish = {"Parts": [{"PartNumber": 1, "ETag": s3.upload_part(PartNumber=1, Body=b"data", **name)["ETag"]}]}
        with ThreadPoolExecutor(6) as pool:
            attempts = [pool.submit(s3.complete_multipart_upload, MultipartUpload=wish, **name) for _ in range(6)]
        got = s3.get_object(Bucket=bucket, Key=str(n))
        assert got["Body"].read() == b"data" and {attempt.result()["ETag"] for attempt in attempts} == {got["ETag"]}
    assert "Uploads" not in s3.list_multipart_uploads(Bucket=bucket)


def case_ranges(s3, bucket):
    data = noise(3 * MIB)
    s3.put_object(Bucket=bucket, Key="r", Body=data)
    for text, part in (
        ("bytes=0-0", data[:1]),
        ("bytes=1048570-2097160", data[1048570:2097161]),
        ("bytes=3000000-", data[3000000:]),
        ("bytes=-5", data[-5:]),
    ):
        got = s3.get_object(Bucket=bucket, Key="r", Range=text)
        assert got["Body"].read() == part, text
        assert got["ResponseMetadata"]["HTTPStatusCode"] == 206
    refused(416, "InvalidRange", s3.get_object, Bucket=bucket, Key="r", Range=f"bytes={len(data)}-")


def case_missing_things_have_their_names(s3, bucket):
    refused(404, "NoSuchKey", s3.get_object, Bucket=bucket, Key="no")
    refused(404, "NoSuchBucket", s3.get_object, Bucket="no-such-bucket", Key="no")
    refused(404, "NoSuchBucket", s3.list_objects_v2, Bucket="no-such-bucket")
    refused(404, "NoSuchBucket", s3.put_object, Bucket="no-such-bucket", Key="a/b", Body=b"x")
    refused(404, "404", s3.head_object, Bucket=bucket, Key="no")
    refused(404, "404", s3.head_bucket, Bucket="no-such-bucket")
    refused(404, "NoSuchUpload", s3.upload_part, Bucket=bucket, Key="a", UploadId="0" * 32, PartNumber=1, Body=b"")
    s3.delete_object(Bucket=bucket, Key="no")
    refused(404, "NoSuchBucket", s3.delete_object, Bucket="no-such-bucket", Key="no")


def case_buckets(s3, bucket):
    s3.create_bucket(Bucket=bucket)  # in us-east-1 that is no failure
    assert bucket in [b["Name"] for b in s3.list_buckets()["Buckets"]]
    s3.put_object(Bucket=bucket, Key="a/b/c", Body=b"x")
    refused(409, "BucketNotEmpty", s3.delete_bucket, Bucket=bucket)
    s3.delete_object(Bucket=bucket, Key="a/b/c")
    s3.delete_bucket(Bucket=bucket)  # what a/b/c needed went with it
    refused(404, "404", s3.head_bucket, Bucket=bucket)
    s3.create_bucket(Bucket=bucket)
    assert s3.get_bucket_location(Bucket=bucket)["LocationConstraint"] is None


ODD = [
    "a", "a/b", "a-b", "a.b", "a/b/c", "a//b", "a/", "a/b/", "/lead", "//", "dots/.", "dots/..", "dots/../x",
    "%~", "%+", "%=", "%~a/%=", "sp ace", "plus+and%20percent", "q?x=1&y=2#z", "üñí/日本", "quote\"'<>&;", "tab\there",
    "x" * 255, "x" * 256, "x" * 254 + "b", "x" * 253 + "a/b", "long/" + "y" * 600 + "/z", "new\nline", "~", "!", " ",
]


def case_odd_keys_are_kept_and_sorted(s3, bucket):
    """Every key there and back; `a` and `a/b` and `a/` together, in either order."""
    for seed in range(2):
        order = ODD[:]
        random.Random(seed).shuffle(order)
        for key in order:
            s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
        wanted = sorted(ODD, key=lambda k: k.encode())
        for key in wanted:
            assert s3.get_object(Bucket=bucket, Key=key)["Body"].read() == key.encode(), key
        for size in (1000, 7, 1):
            found, _ = keys_of(s3, bucket, PaginationConfig={"PageSize": size})
            assert found == wanted, [(f, w) for f, w in zip(found, wanted) if f != w][:1]
        for key in order:
            s3.delete_object(Bucket=bucket, Key=key)
            refused(404, "NoSuchKey", s3.get_object, Bucket=bucket, Key=key)
        assert keys_of(s3, bucket) == ([], [])


def model(keys, prefix, delimiter):
    objects, prefixes = [], []
    for key in keys:
        if not key.startswith(prefix):
            continue
        at = key.find(delimiter, len(prefix)) if delimiter else -1
        if at < 0:
            objects.append(key)
        elif key[: at + len(delimiter)] not in prefixes:
            prefixes.append(key[: at + len(delimiter)])
    return objects, prefixes


def case_lists_are_those_of_a_model(s3, bucket):
    rng = random.Random(SEED)
    keys = set()
    while len(keys) < 120:
        keys.add("/".join("".join(rng.choice("ab-.0") for _ in range(rng.randint(1, 2))) for _ in range(rng.randint(1, 4))))
    keys = {k for k in keys if not set(k.split("/")) & {".", ".."}}
    # More than a gateway looks at in one go, between a key and what is below it.
    keys |= {"c", "c/d", "c-1/d", "c-1"} | {f"c-{n:03}" for n in range(230)}
    with ThreadPoolExecutor(8) as threads:
        list(threads.map(lambda key: s3.put_object(Bucket=bucket, Key=key, Body=b""), keys))
    keys = sorted(keys)
    for _ in range(60 if LONG else 10):
        some = rng.choice(keys)
        prefix = some[: rng.randint(0, len(some))]
        delimiter = rng.choice(["", "/", "/", "/", "a", "b/"])
        size = rng.choice([1, 3, 1000])
        if not LONG:  # at most about 20 pages
            size = max(size, sum(map(len, model(keys, prefix, delimiter))) // 20)
        found = keys_of(s3, bucket, Prefix=prefix, Delimiter=delimiter, PaginationConfig={"PageSize": size})
        assert found == model(keys, prefix, delimiter), (prefix, delimiter, size)
        after = rng.choice(keys)
        found, _ = keys_of(s3, bucket, Prefix=prefix, StartAfter=after)
        assert found == [k for k in keys if k.startswith(prefix) and k > after], (prefix, after)
    old = [o["Key"] for page in s3.get_paginator("list_objects").paginate(Bucket=bucket, PaginationConfig={"PageSize": 11})
           for o in page.get("Contents", [])]
    assert old == keys
    versions = s3.list_object_versions(Bucket=bucket)["Versions"]
    assert [v["Key"] for v in versions] == keys and {v["VersionId"] for v in versions} == {"null"}


def case_parts_become_one_object(s3, bucket):
    parts = [noise(5 * MIB, 1), noise(6 * MIB + 5, 2), noise(77, 3)]
    upload = s3.create_multipart_upload(Bucket=bucket, Key="deep/er/m")["UploadId"]
    name = {"Bucket": bucket, "Key": "deep/er/m", "UploadId": upload}
    etags = {n: s3.upload_part(PartNumber=n, Body=parts[n - 1], **name)["ETag"] for n in (3, 1, 2)}
    assert [(p["PartNumber"], p["Size"]) for p in s3.list_parts(**name)["Parts"]] == [
        (n + 1, len(p)) for n, p in enumerate(parts)]
    assert [u["Key"] for u in s3.list_multipart_uploads(Bucket=bucket)["Uploads"]] == ["deep/er/m"]
    assert keys_of(s3, bucket) == ([], [])

    def wish(*numbers, etag=None):
        return {"Parts": [{"PartNumber": n, "ETag": etag or etags[n]} for n in numbers]}

    finish = s3.complete_multipart_upload
    refused(400, "InvalidPartOrder", finish, MultipartUpload=wish(2, 1), **name)
    refused(400, "InvalidPart", finish, MultipartUpload=wish(1, etag='"0"'), **name)
    refused(400, "EntityTooSmall", finish, MultipartUpload=wish(3) and wish(1, 2, 3)["Parts"] and
            {"Parts": [{"PartNumber": 3, "ETag": etags[3]}, {"PartNumber": 4, "ETag": s3.upload_part(
                PartNumber=4, Body=b"x", **name)["ETag"]}]}, **name)
    done = finish(MultipartUpload=wish(1, 2, 3), **name)
    got = s3.get_object(Bucket=bucket, Key="deep/er/m")
    assert got["Body"].read() == b"".join(parts) and got["ETag"] == done["ETag"]
    refused(404, "NoSuchUpload", s3.list_parts, **name)
    assert "Uploads" not in s3.list_multipart_uploads(Bucket=bucket)


def case_an_upload_that_is_aborted_leaves_nothing(s3, bucket):
    upload = s3.create_multipart_upload(Bucket=bucket, Key="m")["UploadId"]
    name = {"Bucket": bucket, "Key": "m", "UploadId": upload}
    s3.upload_part(PartNumber=1, Body=b"x", **name)
    refused(404, "NoSuchUpload", s3.upload_part, Bucket=bucket, Key="other", UploadId=upload, PartNumber=1, Body=b"")
    s3.abort_multipart_upload(**name)
    refused(404, "NoSuchUpload", s3.upload_part, PartNumber=2, Body=b"", **name)
    assert "Uploads" not in s3.list_multipart_uploads(Bucket=bucket)


ATTACHED = {
    "ContentType": "text/x-odd; charset=utf-8", "CacheControl": "max-age=60", "ContentLanguage": "de",
    "ContentDisposition": 'attachment; filename="a & 50%.txt"', "ContentEncoding": "br", "Metadata": {"colour": "r&d=50%"},
}


def case_what_is_attached_stays_with_the_object(s3, bucket):
    def look(key, wanted=ATTACHED):
        head = s3.head_object(Bucket=bucket, Key=key)
        for name, value in wanted.items():
            assert head.get(name) == value, (key, name, head.get(name), value)

    plain = {name: None for name in ATTACHED} | {"ContentType": "text/plain", "Metadata": {}}
    s3.put_object(Bucket=bucket, Key="a.txt", Body=b"x", **ATTACHED)
    look("a.txt")
    s3.copy_object(Bucket=bucket, Key="copy", CopySource={"Bucket": bucket, "Key": "a.txt"})
    look("copy")
    s3.copy_object(Bucket=bucket, Key="a.txt", CopySource={"Bucket": bucket, "Key": "a.txt"}, MetadataDirective="REPLACE")
    look("a.txt", plain)
    upload = s3.create_multipart_upload(Bucket=bucket, Key="parts", **ATTACHED)["UploadId"]
    name = {"Bucket": bucket, "Key": "parts", "UploadId": upload}
    part = s3.upload_part(PartNumber=1, Body=b"x", **name)["ETag"]
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part}]}, **name)
    look("parts")
    s3.put_object(Bucket=bucket, Key="parts.txt", Body=b"x", **ATTACHED)
    s3.put_object(Bucket=bucket, Key="parts.txt", Body=b"x")
    look("parts.txt", plain)
    refused(400, "MetadataTooLarge", s3.put_object, Bucket=bucket, Key="m", Body=b"", Metadata={"a": "x" * 9000})


def case_attached_text_stays_as_it_was(s3, bucket):
    texts = {"empty": "", "mtime": "1600000000.5", "spaces": "a  b"} | {f"a{sign}b": "1" for sign in "!#$%&'*+-.^_`|~"}
    s3.put_object(Bucket=bucket, Key="t", Body=b"x", Metadata=texts)
    assert s3.head_object(Bucket=bucket, Key="t")["Metadata"] == texts
    for given, kept in (("gzip, aws-chunked", "gzip"), ("aws-chunked,br", "br"), ("aws-chunked", None)):
        s3.put_object(Bucket=bucket, Key="t", Body=b"x", ContentEncoding=given)
        assert s3.head_object(Bucket=bucket, Key="t").get("ContentEncoding") == kept, given


def case_attached_text_may_have_any_characters(s3, bucket):
    """As RFC 2047 writes them, which is how they come back."""
    texts = {"plain": "a =?b?= c", "word": "=?UTF-8?Q?Gr=C3=BC=C3=9Fe?="}
    s3.put_object(Bucket=bucket, Key="t", Body=b"x", Metadata=texts)
    found = s3.head_object(Bucket=bucket, Key="t")["Metadata"]
    assert found["plain"] == texts["plain"]
    assert str(make_header(decode_header(found["word"]))) == "Grüße", found


def case_deletes_may_depend_on_what_is_there(s3, bucket):
    etag = s3.put_object(Bucket=bucket, Key="k", Body=b"x")["ETag"]
    refused(404, "NoSuchVersion", s3.delete_object, Bucket=bucket, Key="k", VersionId="older")
    wish = {"Objects": [{"Key": "k", "VersionId": "older"}]}
    assert s3.delete_objects(Bucket=bucket, Delete=wish)["Errors"][0]["Code"] == "NoSuchVersion"

    def delete(key, **headers):
        """boto3 of Debian 12 does not know conditions on deleting."""
        def add(request, **_):
            for name, value in headers.items():
                request.headers.add_header(name.replace("_", "-"), value)

        s3.meta.events.register("before-sign.s3.DeleteObject", add)
        try:
            s3.delete_object(Bucket=bucket, Key=key)
        finally:
            s3.meta.events.unregister("before-sign.s3.DeleteObject", add)

    refused(412, "PreconditionFailed", delete, key="k", x_amz_if_match_size="2")
    refused(412, "PreconditionFailed", delete, key="k", If_Match='"0"')
    s3.head_object(Bucket=bucket, Key="k")
    delete("k", If_Match=etag)
    refused(404, "404", s3.head_object, Bucket=bucket, Key="k")
    delete("k", If_Match=etag)  # it is gone
    for key in ("a", "a/b", "a/"):
        s3.put_object(Bucket=bucket, Key=key, Body=b"")
        delete(key, If_Match="*")
    assert keys_of(s3, bucket) == ([], [])


def case_parts_add_up_to_their_object(s3, bucket):
    """A stream that ends with a full part leaves an empty last one."""
    for bodies in [b""], [noise(5 * MIB), b""]:
        name = {"Bucket": bucket, "Key": "k", "UploadId": s3.create_multipart_upload(Bucket=bucket, Key="k")["UploadId"]}
        parts = [{"PartNumber": n, "ETag": s3.upload_part(PartNumber=n, Body=body, **name)["ETag"]} for n, body in enumerate(bodies, 1)]
        s3.complete_multipart_upload(MultipartUpload={"Parts": parts}, **name)
        for n, body in enumerate(bodies, 1):
            assert s3.head_object(Bucket=bucket, Key="k", PartNumber=n)["ContentLength"] == len(body)
            assert s3.get_object(Bucket=bucket, Key="k", PartNumber=n)["Body"].read() == body


def case_copies(s3, bucket):
    data = noise(6 * MIB)
    s3.put_object(Bucket=bucket, Key="from/ä b", Body=data)
    source = {"Bucket": bucket, "Key": "from/ä b"}
    s3.copy_object(Bucket=bucket, Key="to/b", CopySource=source)
    assert s3.get_object(Bucket=bucket, Key="to/b")["Body"].read() == data
    refused(400, "InvalidRequest", s3.copy_object, Bucket=bucket, Key="from/ä b", CopySource=source)
    refused(404, "NoSuchKey", s3.copy_object, Bucket=bucket, Key="x", CopySource={"Bucket": bucket, "Key": "no"})
    s3.put_object(Bucket=bucket, Key="folder/")
    s3.copy_object(Bucket=bucket, Key="as/file", CopySource={"Bucket": bucket, "Key": "folder/"})
    s3.copy_object(Bucket=bucket, Key="as/folder/", CopySource={"Bucket": bucket, "Key": "folder/"})
    assert keys_of(s3, bucket, Prefix="as/") == (["as/file", "as/folder/"], [])
    upload = s3.create_multipart_upload(Bucket=bucket, Key="m")["UploadId"]
    name = {"Bucket": bucket, "Key": "m", "UploadId": upload}
    one = s3.upload_part_copy(PartNumber=1, CopySource=source, **name)["CopyPartResult"]["ETag"]
    two = s3.upload_part_copy(PartNumber=2, CopySource=source, CopySourceRange="bytes=5-10", **name)["CopyPartResult"]["ETag"]
    s3.complete_multipart_upload(
        MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": one}, {"PartNumber": 2, "ETag": two}]}, **name)
    got = s3.get_object(Bucket=bucket, Key="m")
    assert got["Body"].read() == data + data[5:11]
    assert got["ETag"] == f'"{md5(md5(data) + md5(data[5:11])).hex()}-2"'


def case_copied_parts_have_the_digests_of_their_data(s3, bucket):
    def begin(key, **options):
        return {"Bucket": bucket, "Key": key, "UploadId": s3.create_multipart_upload(Bucket=bucket, Key=key, **options)["UploadId"]}

    def sha256(data):
        return base64.b64encode(hashlib.sha256(data).digest()).decode()

    data = noise(1000)
    s3.put_object(Bucket=bucket, Key="plain", Body=data)
    name = begin("joined")
    part = {"PartNumber": 1, "ETag": s3.upload_part(PartNumber=1, Body=data, **name)["ETag"]}
    s3.complete_multipart_upload(MultipartUpload={"Parts": [part]}, **name)
    for checksum in {}, {"ChecksumAlgorithm": "SHA256"}:
        for source, span, copied in ("plain", {}, data), ("joined", {}, data), ("plain", {"CopySourceRange": "bytes=5-10"}, data[5:11]):
            name = begin("copy", **checksum)
            result = s3.upload_part_copy(PartNumber=1, CopySource=f"{bucket}/{source}", **span, **name)["CopyPartResult"]
            part = {"ETag": f'"{md5(copied).hex()}"'} | ({"ChecksumSHA256": sha256(copied)} if checksum else {})
            assert part.items() <= result.items(), (source, span, result)
            done = s3.complete_multipart_upload(MultipartUpload={"Parts": [part | {"PartNumber": 1}]}, **name)
            assert done["ETag"] == f'"{md5(md5(copied)).hex()}-1"'
            assert not checksum or done["ChecksumSHA256"] == sha256(hashlib.sha256(copied).digest()) + "-1"


def case_copied_parts_are_of_one_version(s3, bucket):
    """And of the one that was asked for, whoever writes the source meanwhile."""
    one = s3.put_object(Bucket=bucket, Key="from", Body=b"1" * 1000)["ETag"]
    source = {"CopySource": {"Bucket": bucket, "Key": "from"}, "CopySourceIfMatch": one}
    copies, writes = 0, True
    any_version = {"Bucket": bucket, "Key": "any", "CopySource": source["CopySource"],
                   "UploadId": s3.create_multipart_upload(Bucket=bucket, Key="any")["UploadId"]}

    def write():
        while writes:
            for digit in b"21":
                s3.put_object(Bucket=bucket, Key="from", Body=bytes([digit]) * 1000)

    def copy(wish):
        upload = s3.create_multipart_upload(Bucket=bucket, Key="to")["UploadId"]
        name = {"Bucket": bucket, "Key": "to", "UploadId": upload}
        try:
            part = s3.upload_part_copy(PartNumber=1, **wish, **source, **name)
        except ClientError as error:
            assert error.response["Error"]["Code"] == "PreconditionFailed", error
            s3.abort_multipart_upload(**name)
            return 0
        parts = [{"PartNumber": 1, "ETag": part["CopyPartResult"]["ETag"]}]
        s3.complete_multipart_upload(MultipartUpload={"Parts": parts}, **name)
        assert s3.get_object(Bucket=bucket, Key="to")["Body"].read() == b"1" * 1000
        return 1

    with ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write)
        try:
            rounds = 0
            while (rounds := rounds + 1) <= (100 if LONG or not copies else 10):
                copies += copy({}) + copy({"CopySourceRange": "bytes=0-999"})
                s3.upload_part_copy(PartNumber=1, **any_version)
        finally:
            writes = False
        writing.result()
    assert copies > 0


def case_conditions(s3, bucket):
    one = s3.put_object(Bucket=bucket, Key="c", Body=b"one")["ETag"]
    refused(304, "304", s3.get_object, Bucket=bucket, Key="c", IfNoneMatch=one)
    refused(412, "PreconditionFailed", s3.get_object, Bucket=bucket, Key="c", IfMatch='"other"')
    two = s3.put_object(Bucket=bucket, Key="c", Body=b"two")["ETag"]
    assert one != two
    assert s3.get_object(Bucket=bucket, Key="c", IfMatch=two)["Body"].read() == b"two"

    def put(key, header, value, status):
        """boto3 of Debian 12 does not know conditions on writing."""
        s3.meta.events.register_first("before-sign.s3.PutObject", add := lambda request, **_: request.headers.add_header(header, value))
        try:
            if status == 200:
                s3.put_object(Bucket=bucket, Key=key, Body=b"three")
            else:
                refused(status, {412: "PreconditionFailed", 404: "NoSuchKey"}[status], s3.put_object, Bucket=bucket, Key=key, Body=b"x")
        finally:
            s3.meta.events.unregister("before-sign.s3.PutObject", add)

    put("c", "If-None-Match", "*", 412)
    put("c", "If-Match", one, 412)
    put("new", "If-Match", one, 404)
    put("new", "If-None-Match", "*", 200)
    put("c", "If-Match", two, 200)
    assert s3.get_object(Bucket=bucket, Key="c")["Body"].read() == b"three"


def case_checksums_that_do_not_fit_store_nothing(s3, bucket):
    wrong = "1B2M2Y8AsgTpgAmY7PhCfg=="
    refused(400, "BadDigest", s3.put_object, Bucket=bucket, Key="a/d", Body=b"x", ContentMD5=wrong)
    refused(400, "BadDigest", s3.put_object, Bucket=bucket, Key="a/d", Body=b"x", ChecksumCRC32="AAAAAA==")
    refused(400, "BadDigest", s3.put_object, Bucket=bucket, Key="a/d", Body=noise(9 * MIB), ContentMD5=wrong)
    assert keys_of(s3, bucket) == ([], [])
    for kind in ("CRC32", "SHA1", "SHA256"):
        put = s3.put_object(Bucket=bucket, Key=kind, Body=b"hello", ChecksumAlgorithm=kind)
        assert put[f"Checksum{kind}"], kind
    s3.put_object(Bucket=bucket, Key="md5", Body=b"x", ContentMD5="nUeeNWrrxcoRhuT+iRCBwg=="[:0] or
                  __import__("base64").b64encode(hashlib.md5(b"x").digest()).decode())


def case_many_are_deleted_at_once(s3, bucket):
    keys = [f"d/{i}" for i in range(30)]
    for key in keys:
        s3.put_object(Bucket=bucket, Key=key, Body=b"")
    done = s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": k} for k in keys + ["never"]]})
    assert sorted(d["Key"] for d in done["Deleted"]) == sorted(keys + ["never"])
    assert keys_of(s3, bucket) == ([], [])
    for key in ODD:
        s3.put_object(Bucket=bucket, Key=key, Body=b"")
    done = s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": k} for k in ODD]})
    assert [d["Key"] for d in done["Deleted"]] == ODD and "Errors" not in done, done
    assert keys_of(s3, bucket) == ([], [])
    refused(404, "NoSuchBucket", s3.delete_objects, Bucket="no-such-bucket", Delete={"Objects": [{"Key": "k"}]})


def case_urls_that_are_signed(s3, bucket):
    url = s3.generate_presigned_url("put_object", {"Bucket": bucket, "Key": "u ü"}, ExpiresIn=60)
    urllib.request.urlopen(urllib.request.Request(url, data=b"by url", method="PUT")).read()
    url = s3.generate_presigned_url("get_object", {"Bucket": bucket, "Key": "u ü", "ResponseContentType": "text/x"}, ExpiresIn=60)
    answer = urllib.request.urlopen(url)
    assert answer.read() == b"by url" and answer.headers["Content-Type"] == "text/x"
    spoiled = urllib.request.Request(url, headers={"x-amz-copy-source": "/a/b"})
    for bad in (spoiled, url.replace("X-Amz-Expires=60", "X-Amz-Expires=61"), url.split("?")[0]):
        try:
            urllib.request.urlopen(bad)
        except urllib.error.HTTPError as error:
            assert error.code == 403
        else:
            raise AssertionError("not refused")


def case_what_there_is_not_is_said(s3, bucket):
    assert "Status" not in s3.get_bucket_versioning(Bucket=bucket)
    refused(501, "NotImplemented", s3.put_bucket_logging, Bucket=bucket, BucketLoggingStatus={})
    refused(404, "NoSuchBucketPolicy", s3.get_bucket_policy, Bucket=bucket)
    refused(404, "NoSuchBucket", s3.get_bucket_location, Bucket="no-such-bucket")
    refused(404, "NoSuchKey", s3.get_object_acl, Bucket=bucket, Key="no")
    refused(404, "NoSuchLifecycleConfiguration", s3.get_bucket_lifecycle_configuration, Bucket=bucket)
    refused(404, "NoSuchCORSConfiguration", s3.get_bucket_cors, Bucket=bucket)
    refused(400, "AccessControlListNotSupported", s3.put_object, Bucket=bucket, Key="p", Body=b"", ACL="public-read")
    if os.environ.get("DFS_TEST_ENCRYPT"):
        assert s3.get_bucket_encryption(Bucket=bucket)["ServerSideEncryptionConfiguration"]["Rules"]
    else:
        refused(404, "ServerSideEncryptionConfigurationNotFoundError", s3.get_bucket_encryption, Bucket=bucket)
        refused(501, "NotImplemented", s3.put_object, Bucket=bucket, Key="p", Body=b"", ServerSideEncryption="AES256")
    s3.put_object(Bucket=bucket, Key="p", Body=b"", ACL="private")
    acl = s3.get_object_acl(Bucket=bucket, Key="p")
    s3.put_object_acl(Bucket=bucket, Key="p", AccessControlPolicy={"Owner": acl["Owner"], "Grants": acl["Grants"]})
    assert s3.get_object_tagging(Bucket=bucket, Key="p")["TagSet"] == []


def case_transfers_of_boto3(s3, bucket):
    """Its own parts, threads and streams."""
    data = noise(20 * MIB)
    s3.upload_fileobj(io.BytesIO(data), bucket, "t/file")
    into = io.BytesIO()
    s3.download_fileobj(bucket, "t/file", into)
    assert into.getvalue() == data
    s3.copy({"Bucket": bucket, "Key": "t/file"}, bucket, "t/copy")
    assert s3.head_object(Bucket=bucket, Key="t/copy")["ContentLength"] == len(data)


def empty(s3, bucket):
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket):
        for version in page.get("Versions", []) + page.get("DeleteMarkers", []):
            s3.delete_object(Bucket=bucket, Key=version["Key"], VersionId=version["VersionId"], BypassGovernanceRetention=True)
    s3.delete_bucket(Bucket=bucket)


def main(scope):
    config = Config(signature_version="s3v4", s3={"addressing_style": "path"}, retries={"max_attempts": 1}, region_name="us-east-1")
    s3 = boto3.client("s3", endpoint_url=sys.argv[1], config=config)
    cases = [(n, f) for n, f in scope.items() if n.startswith("case_") and (not sys.argv[2:] or n in sys.argv[2:])]
    print(f"1..{len(cases)}")
    failed = 0
    for number, (name, case) in enumerate(cases, 1):
        bucket = f"case-{number}-{os.urandom(4).hex()}"
        s3.create_bucket(Bucket=bucket)
        try:
            case(s3, bucket)
            empty(s3, bucket)
            print(f"ok {number} - {name}", flush=True)
        except Exception:  # pylint: disable=broad-except
            failed += 1
            print("# " + traceback.format_exc().replace("\n", "\n# "))
            print(f"not ok {number} - {name}", flush=True)
    sys.exit(failed > 0)


if __name__ == "__main__":
    main(globals())
