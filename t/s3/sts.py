# SPDX-License-Identifier: MPL-2.0
"""The cases of t/5745-temporary-credentials.t: sts.py ENDPOINT OTHER-ENDPOINT CASE

The parent key comes from the environment, and manages the buckets one and two. One gateway issues
the credentials, and the other one receives them.
"""
from http.client import HTTPConnection
import itertools
import json
import os
import subprocess
import sys
import time
from urllib.parse import urlsplit

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.exceptions import ClientError
import urllib3

ISSUER, OTHER = sys.argv[1:3]
PARENT = (os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"], None)
http = urllib3.PoolManager(retries=False)


def connect(key, service="s3", version=None):
    return boto3.client(service, endpoint_url=OTHER if service == "s3" else ISSUER, region_name="us-east-1",
                        aws_access_key_id=key[0], aws_secret_access_key=key[1], aws_session_token=key[2],
                        config=Config(signature_version=version, parameter_validation=False))


def allow(actions, resource, **more):
    return {"Effect": "Allow", "Action": [f"s3:{action}" for action in actions.split()],
            "Resource": f"arn:aws:s3:::{resource}", **more}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def assume(*statements, parent=PARENT, **more):
    if statements:
        more["Policy"] = policy(*statements)
    given = connect(parent, "sts").assume_role(RoleArn="arn:xxx:xxx:xxx:xxxx", RoleSessionName="test", **more)["Credentials"]
    return given["AccessKeyId"], given["SecretAccessKey"], given["SessionToken"]


def outcome(call, *arguments, **named):
    try:
        call(*arguments, **named)
    except ClientError as error:
        return "{Code}: {Message}".format(**error.response["Error"])
    return "success"


def refused(text, call, *arguments, **named):
    assert text in (actual := outcome(call, *arguments, **named)), actual


def denied(call, **named):
    refused("AccessDenied", call, **named)


def wait_for(condition):
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.1)


def run(command, text=None):
    return subprocess.check_output(["dfs-client", *command.split()], input=text, text=True)


def new_key(arguments, text=None):
    made = json.loads(run(f"key add --s3 --json --owner s3-user {arguments}", text))
    return made["id"], text or made["secret"], None


def begin_upload(key, name):
    """Returns a function that completes an upload which the gateway has admitted."""
    url = urlsplit(connect(key, version="s3v4").generate_presigned_url("put_object", {"Bucket": "one", "Key": name}))
    connection = HTTPConnection(url.netloc)
    connection.request("PUT", f"{url.path}?{url.query}", headers={"Content-Length": "4", "Expect": "100-continue"})
    assert b" 100 " in connection.sock.recv(100)

    def complete():
        connection.send(b"late")
        return connection.getresponse().status
    return complete


def prefix():
    s3 = connect(assume(allow("GetObject PutObject", "one/users/anna/*"),
                        allow("ListBucket", "one", Condition={"StringLike": {"s3:prefix": "users/anna/*"}})))
    assert s3.list_objects_v2(Bucket="one", Prefix="users/anna/")["KeyCount"] == 0
    for body in b"small", os.urandom(300000):
        s3.put_object(Bucket="one", Key="users/anna/a", Body=body)
        assert s3.get_object(Bucket="one", Key="users/anna/a")["Body"].read() == body
    s3.copy_object(Bucket="one", Key="users/anna/b/c", CopySource="one/users/anna/a")
    assert s3.list_objects_v2(Bucket="one", Prefix="users/anna/")["KeyCount"] == 2
    denied(s3.delete_object, Bucket="one", Key="users/anna/a")
    denied(s3.copy_object, Bucket="one", Key="users/anna/d", CopySource="one/file")
    os.mkdir("links")
    os.symlink("/two", "links/link")
    run("sync links/ :/one/users/anna")
    assert run("cat /one/users/anna/link/file") == "text\n"
    denied(s3.get_object, Bucket="one", Key="users/anna/link/file")
    for bucket, key in ("one", "file"), ("one", "users/annabel"), ("one", "users/ben/a"), ("two", "users/anna/a"):
        denied(s3.get_object, Bucket=bucket, Key=key)
        denied(s3.put_object, Bucket=bucket, Key=key)
        denied(s3.list_objects_v2, Bucket=bucket, Prefix=key)
    assert "two" not in str(connect(assume(allow("*", "one"), allow("*", "one/*"))).list_buckets()["Buckets"])


def multipart():
    mine, other = allow("PutObject", "one/parts/a"), connect(assume(allow("*", "one/parts/b")))
    upload = {"Bucket": "one", "Key": "parts/a"}
    upload["UploadId"] = connect(assume(mine)).create_multipart_upload(**upload)["UploadId"]
    s3 = connect(assume(mine))  # as after a refresh
    part = s3.upload_part(**upload, PartNumber=1, Body=b"part")
    denied(other.list_parts, **upload)
    denied(other.abort_multipart_upload, **upload)
    denied(other.upload_part, **upload, PartNumber=1)
    s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
    assert run("cat /one/parts/a") == "part"


def presigned():
    keys = assume(allow("GetObject PutObject", "one/links/*")), assume(allow("*", "*"), allow("*Object", "one/f?le", Effect="Deny"))
    for key, version in itertools.product(keys, ("s3v4", "s3")):
        s3 = connect(key, version=version)
        for name, good in (f"links/{version}", True), ("file", False):
            where = {"Bucket": "one", "Key": name}
            form = s3.generate_presigned_post(**where)
            replies = [http.request("PUT", s3.generate_presigned_url("put_object", where), body=b"put"),
                       http.request("POST", form["url"], fields={**form["fields"], "file": ("name", b"form")}),
                       http.request("GET", s3.generate_presigned_url("get_object", where))]
            assert [r.status for r in replies] == ([200, 204, 200] if good else [403] * 3), [r.data for r in replies]
            assert (replies[2].data == b"form") == good


def parent_limits():
    with open("policy.json", "w") as file:
        file.write(policy(allow("GetObject", "one/fi*")))
    for parent in new_key("--read --dir /one reader"), new_key("--policy policy.json by-policy"):
        for key in assume(parent=parent), assume(allow("*", "*"), parent=parent):
            s3 = connect(key)
            s3.head_object(Bucket="one", Key="file")
            denied(s3.put_object, Bucket="one", Key="file")
            denied(s3.get_object, Bucket="two", Key="file")
    denied(s3.get_object, Bucket="one", Key="other")


def no_delegation():
    key = assume()
    refused("cannot create another", assume, parent=key)
    public = policy(allow("GetObject", "two/*", Principal="*"))
    for s3, expected in (connect(key), "AccessDenied"), (connect(PARENT), "success"):
        s3.put_bucket_versioning(Bucket="two", VersioningConfiguration={"Status": "Enabled"})
        refused(expected, s3.put_object, Bucket="two", Key="public", ACL="public-read")
        refused(expected, s3.put_object_acl, Bucket="two", Key="file", ACL="public-read")
        refused(expected, s3.put_bucket_acl, Bucket="two", ACL="public-read")
        refused(expected, s3.put_bucket_policy, Bucket="two", Policy=public)


def wrong_credentials():
    narrow, wide = assume(allow("GetObject", "one/file")), assume()
    for key, code in [(narrow, "success"), ((*narrow[:2], wide[2]), "InvalidAccessKeyId"),
                      ((*narrow[:2], None), "InvalidAccessKeyId"), ((*narrow[:2], narrow[2][:-3]), "InvalidToken"),
                      ((wide[0], narrow[1], wide[2]), "SignatureDoesNotMatch"),
                      ((PARENT[0], narrow[1], None), "SignatureDoesNotMatch"), ((*PARENT[:2], "of-amazon"), "success")]:
        refused(code, connect(key).get_object, Bucket="one", Key="file")
    refused("SignatureDoesNotMatch", assume, parent=(PARENT[0], "wrong", None))


def post(body, service="sts", sent=None, query=""):
    request = AWSRequest("POST", f"{ISSUER}/{query}", {"Content-Type": "application/x-www-form-urlencoded"}, body)
    SigV4Auth(boto3.Session(*PARENT).get_credentials(), service, "us-east-1").add_auth(request)
    return http.request("POST", request.url, body=sent or body, headers=dict(request.headers)).data.decode()


def wrong_requests():
    for seconds in 899, 365 * 86400 + 1, -1, 2 ** 64 + 900, "900s":
        refused("DurationSeconds", assume, DurationSeconds=seconds)
    refused("PolicyArns", assume, PolicyArns=[{"arn": "arn:aws:iam::aws:policy/ReadOnlyAccess"}])
    refused("NotResource", assume, allow("*", "*", NotResource="*"))
    refused("IpAddress", assume, allow("*", "*", Condition={"IpAddress": {"aws:SourceIp": "127.0.0.1"}}))
    for text in "{", "{}", " ", policy():
        refused("MalformedPolicyDocument", assume, Policy=text)
    refused("PackedPolicyTooLarge", assume, *(allow("GetObject", f"one/{i:0100}/*") for i in range(40)))
    refused("GetSessionToken", connect(PARENT, "sts").get_session_token)
    form = "Action=AssumeRole&Policy="
    assert "<SessionToken>" in post("", query="?Action=AssumeRole")
    assert "repeated" in post(form + "&Policy=x")
    assert "32 KiB" in post(form + "\0x") and "32 KiB" in post(form + "x" * 40000)
    assert "SignatureDoesNotMatch" in post(form + "x", sent=form)
    assert "signed for the service" in post(form, "s3")


def many():
    def connections():
        pid = open("c/run/g1.pid").read().split()[0]
        return len(os.listdir(f"/proc/{pid}/fd"))

    def issue(n):
        for _ in range(n):
            sts.assume_role()
        return connections()

    sts, audit, keys, before = connect(PARENT, "sts"), run("admin audit"), run("key list"), connections()
    full = issue(70)
    issue(50)
    wait_for(lambda: connections() < full + 50)
    print("descriptors:", before, full, connections())
    assert (audit, keys) == (run("admin audit"), run("key list"))


def revocation():
    def ends(key):
        s3 = connect(key)
        wait_for(lambda: "InvalidAccessKeyId" in outcome(s3.list_buckets))

    key = assume(parent=new_key("--id chosen first", "first-secret"))
    complete = begin_upload(key, "revoked")
    run("key remove first")
    assert complete() == 403 and "revoked" not in run("ls /one")
    ends(key)
    second = assume(parent=new_key("--id chosen second", "first-secret"))
    connect(second).list_buckets()
    ends(key)
    run("key renew --id chosen second", "second-secret")
    ends(second)


def expiry():
    short, long = assume(DurationSeconds=900), assume()
    late, timely = begin_upload(short, "late"), begin_upload(long, "timely")
    os.truncate("clock-b1", os.path.getsize("clock-b1") + 1000)
    s3 = connect(short)
    wait_for(lambda: "ExpiredToken" in outcome(s3.list_buckets))
    assert (late(), timely()) == (403, 200) and "late" not in run("ls /one")
    connect(long).head_object(Bucket="one", Key="timely")


def restart():
    s3 = connect(assume(allow("GetObject PutObject", "one/kept/*")))
    s3.put_object(Bucket="one", Key="kept/a")
    for command in "stop", "start":
        subprocess.check_call(["dfs-cluster", command, "c", "b1"])
    s3.copy_object(Bucket="one", Key="kept/b", CopySource="one/kept/a")
    denied(s3.get_object, Bucket="one", Key="file")


globals()[sys.argv[3]]()
