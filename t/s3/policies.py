# SPDX-License-Identifier: MPL-2.0
"""Bucket policies: policies.py ENDPOINT [CASE...]

The gateway needs `s3-public = yes`, and the access key must be one of s3-user with --manage."""
import json
import os
import tempfile

from botocore import UNSIGNED

from cases import keys_of, main, noise, refused
from features import client, dfs, read, send, signed
from migration import complete, new_key, start


def allow(action, *resources, **more):
    return {"Effect": "Allow", "Principal": "*", "Action": action, "Resource": ["arn:aws:s3:::" + r for r in resources], **more}


def document(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements}, indent=1)


def publish(s3, bucket, *statements):
    """Returns an anonymous client."""
    s3.put_bucket_policy(Bucket=bucket, Policy=document(*statements))
    return client(s3, UNSIGNED)


def denied(call, **arguments):
    refused(403, "AccessDenied", call, **arguments)


def case_a_grant_covers_only_its_keys_and_actions(s3, bucket):
    public, private = ["one", "pub/", "pub//odd", "pub/a", "pub/a/b"], ["one/more", "ones", "pub", "public"]
    for key in public + private:
        s3.put_object(Bucket=bucket, Key=key, Body=key.encode() * 3000)
    anyone = publish(s3, bucket, allow("s3:GetObject", f"{bucket}/pub/*", f"{bucket}/one"),
                     allow("s3:ListBucket", bucket, Condition={"StringLike": {"s3:prefix": "pub/*"}}))
    for reader in anyone, new_key(s3, "elsewhere", "--dir", "/team"):
        assert all(read(reader, bucket, key) == key.encode() * 3000 for key in public)
        assert keys_of(reader, bucket, Prefix="pub/")[0] == public[1:]
        for key in private + ["missing"]:
            denied(reader.get_object, Bucket=bucket, Key=key)
        refused(404, "NoSuchKey", reader.get_object, Bucket=bucket, Key="pub/missing")
        denied(reader.list_objects, Bucket=bucket, Prefix="pub")
        for call in reader.put_object, reader.delete_object, reader.get_object_tagging, reader.create_multipart_upload:
            denied(call, Bucket=bucket, Key="one")
        denied(reader.get_bucket_policy, Bucket=bucket)
    assert f"/{bucket}/pub/*" in dfs("share", "--all").decode()
    assert json.loads(dfs("share", "--json", f"/{bucket}/pub"))["public"][1] == {
        "path": f"/{bucket}", "key": "one", "prefix": False, "actions": ["get"], "by": "s3-user"}
    assert b"bucket policy" in dfs("unshare", "--anonymous", "--dry-run", f"/{bucket}")
    assert s3.get_bucket_policy_status(Bucket=bucket)["PolicyStatus"]["IsPublic"]
    dfs("--user", "s3-user", "unshare", "--anonymous", f"/{bucket}")
    denied(anyone.get_object, Bucket=bucket, Key="one")
    assert f"bucket policy of /{bucket} removed" in dfs("admin", "audit").decode()


def case_anonymous_uploads_belong_to_the_author(s3, bucket):
    dfs("mkdir", "--encrypt", "managed", f"/{bucket}/in")
    anyone = publish(s3, bucket, allow("s3:*", bucket, f"{bucket}/in/*"))
    keys = ["in/a", "in/a/b", "in/dir/", "in/" + "x" * 300]
    for key in keys:
        data = b"" if key[-1] == "/" else noise(20000)
        anyone.put_object(Bucket=bucket, Key=key, Body=data, Metadata={"a": "b"})
        assert read(anyone, bucket, key) == data
    complete(anyone, start(anyone, bucket, "in/a"), noise(30000))
    assert read(s3, bucket, "in/a") == noise(30000)
    assert json.loads(dfs("stat", "--json", f"/{bucket}/in/a/b"))["owner"] == "s3-user"
    own, other = start(anyone, bucket, "in/own"), start(s3, bucket, "in/other")
    assert [u["Key"] for u in anyone.list_multipart_uploads(Bucket=bucket)["Uploads"]] == ["in/own"]
    denied(anyone.abort_multipart_upload, **other)
    anyone.abort_multipart_upload(**own)
    s3.abort_multipart_upload(**other)
    s3.put_object(Bucket=bucket, Key="out")
    denied(anyone.put_object, Bucket=bucket, Key="in/acl", ACL="public-read")
    denied(anyone.copy_object, Bucket=bucket, Key="in/copy", CopySource=f"{bucket}/out")
    denied(anyone.delete_bucket_policy, Bucket=bucket)
    dfs("quota", "--owner", "s3-user", "1")
    refused(403, "QuotaExceeded", anyone.put_object, Bucket=bucket, Key="in/more", Body=b"more")
    dfs("quota", "--owner", "s3-user", "none")
    result = anyone.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": key} for key in keys + ["out"]]})
    assert [e["Key"] for e in result["Errors"]] == ["out"], result
    dfs("rmdir", f"/{bucket}/in")


def case_grants_stop_at_private_directories_and_symlinks(s3, bucket):
    for key in "secret", "pub/open", "pub/closed/x", "pub/closed":
        s3.put_object(Bucket=bucket, Key=key)
    dfs("share", "--private", "--write", f"/{bucket}/pub/closed", "s3-user")
    with tempfile.TemporaryDirectory() as tree:
        for name, target in ("file", "../../secret"), ("dir", "../.."), ("%=", "../../secret"):
            os.symlink(target, f"{tree}/{name}")
        dfs("put", "-r", tree, f"/{bucket}/pub/links")
    anyone = publish(s3, bucket, allow("*", bucket, f"{bucket}/pub/*"))
    for key in "pub/closed", "pub/closed/x", "pub/links", "pub/links/file", "pub/links/dir/secret":
        assert read(s3, bucket, key) == b""
        denied(anyone.get_object, Bucket=bucket, Key=key)
    for prefix in "pub/closed/", "pub/links/dir/":
        denied(anyone.list_objects, Bucket=bucket, Prefix=prefix)
        for call in anyone.put_object, anyone.delete_object:
            denied(call, Bucket=bucket, Key=prefix + "secret")
    assert keys_of(anyone, bucket, Prefix="pub/")[0] == ["pub/links/", "pub/open"]
    assert keys_of(anyone, bucket, Prefix="pub/", Delimiter="/") == (["pub/open"], ["pub/links/"])
    dfs("unshare", f"/{bucket}/pub/closed", "s3-user")
    denied(s3.list_objects, Bucket=bucket)  # a backup must not silently get the shorter public listing
    dfs("rm", "-r", f"/{bucket}/pub")


def case_grants_follow_their_author_and_end_with_the_name(s3, bucket):
    def works(name=bucket):
        return send("GET", f"{s3.meta.endpoint_url}/{name}/k")[0]

    grant = allow("s3:Get*", f"{bucket}/*")
    s3.put_object(Bucket=bucket, Key="k")
    dfs("admin", "user", "add", "author", "--here")
    dfs("share", "--manage", f"/{bucket}", "author")
    publish(new_key(s3, "authors", "--manage", "--dir", f"/{bucket}", owner="author"), bucket, grant)
    for command, status in [("key remove authors", 200), (f"unshare /{bucket} author", 403), (f"share /{bucket} author", 200),
                            ("admin user disable author", 403), ("admin user enable author", 200), ("admin user remove author", 403)]:
        dfs(*command.split())
        assert works() == status, command
    refused(404, "NoSuchBucketPolicy", s3.get_bucket_policy, Bucket=bucket)
    publish(s3, bucket, grant)
    assert works() == 200
    dfs("mv", f"/{bucket}", "/renamed")
    assert works("renamed") == 403
    dfs("mv", "/renamed", f"/{bucket}")


def case_a_refusal_names_the_element_and_changes_nothing(s3, bucket):
    good = allow("s3:GetObject", f"{bucket}/*")
    text = document(good).replace("\n", "\r\n")
    assert signed(s3, "PUT", f"{bucket}?policy", text.encode("utf-8-sig"))[0] == 204
    statements = {
        "Effect": good | {"Effect": "Deny"}, "Principal": good | {"Principal": {"AWS": ["*", "anna"]}},
        "NotAction": good | {"NotAction": "s3:PutObject"}, "s3:PutBucketAcl": good | {"Action": "s3:PutBucketAcl"},
        "IpAddress": good | {"Condition": {"IpAddress": {}}}, "aws:Referer": good | {"Condition": {"StringLike": {"aws:Referer": "a"}}},
        "s3:ListBucket": good | {"Condition": {"StringLike": {"s3:prefix": "a"}}}, "Resource must be a string": good | {"Resource": []},
        f"{bucket}2": allow("*", f"{bucket}2/*"), "*.jpg": allow("*", f"{bucket}/*.jpg"), "${aws": allow("*", bucket + "/${aws:username}"),
        "does not apply": allow("s3:GetObject", bucket), "limit of 100": allow("*", *(f"{bucket}/{n}" for n in range(100))),
    }
    bodies = {word: document(good, statement).encode() for word, statement in statements.items()} | {
        "UTF-8": text.encode("utf-16"), "invalid JSON": b"", "nesting": b"[" * 9000, "20480": text.encode() + b" " * 20480,
        "duplicate": b'{"Id":1,"Id":2}', "Statement is missing": b"{}"}
    for word, body in bodies.items():
        status, _, reply = signed(s3, "PUT", f"{bucket}?policy", body)
        assert status == 400 and b"MalformedPolicy" in reply and word.encode() in reply, (word, reply)
    writer = new_key(s3, "writer")
    denied(writer.put_bucket_policy, Bucket=bucket, Policy=document(good))
    denied(writer.delete_bucket_policy, Bucket=bucket)
    assert s3.get_bucket_policy(Bucket=bucket)["Policy"] == text


if __name__ == "__main__":
    main(globals())
