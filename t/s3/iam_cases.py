# SPDX-License-Identifier: MPL-2.0
"""Sends the same requests with the same keys to MinIO and to dfs, and compares the decisions.

Usage: iam_cases.py fill MINIO | compare MINIO DFS [ID…]. DFS_SEED and DFS_SEEDS select the random policies.
"""
import base64
import collections
import hashlib
import http.client
import json
import os
import random
import re
import sys
import zipfile
from concurrent.futures import ThreadPoolExecutor

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

ROOT = os.environ["AWS_ACCESS_KEY_ID"]
UNTIL = "2099-01-01T00:00:00Z"
TAGS = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
LOCK = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": UNTIL}
ON_OBJECTS = """GetObject PutObject DeleteObject GetObjectVersion DeleteObjectVersion GetObjectTagging PutObjectTagging
    DeleteObjectTagging GetObjectVersionTagging GetObjectRetention PutObjectRetention PutObjectLegalHold GetObjectLegalHold
    BypassGovernanceRetention AbortMultipartUpload ListMultipartUploadParts GetObjectAttributes""".split()
ON_BUCKETS = """ListBucket ListBucketVersions GetBucketLocation ListBucketMultipartUploads GetBucketPolicy PutBucketTagging
    GetBucketTagging PutBucketVersioning GetLifecycleConfiguration PutLifecycleConfiguration ListAllMyBuckets""".split()


def allow(actions, resources, **conditions):
    return {"Effect": "Allow", "Action": ["s3:" + name for name in actions.split()],
            "Resource": ["arn:aws:s3:::" + name for name in resources.split()],
            **({"Condition": {test: {"s3:prefix": values} for test, values in conditions.items()}} if conditions else {})}


def document(statements):
    return {"Version": "2012-10-17", "Statement": statements}


def draw(rng):
    def some(items, most):
        return rng.sample(items, rng.randint(1, most))

    resources = "one one/* one/home/* one/home* one/home/x one/h** two two/* two/home/* * o* */*".split()
    return [allow("ListBucket", rng.choice(["one", "two", "*"]), StringLike=some(["home/*", "home/", "h*"], 2)) if rng.random() < .2 else
            allow(" ".join(some(ON_OBJECTS[:3] * 3 + ON_OBJECTS + ON_BUCKETS + ["*", "Get*", "Put*", "List*", "Delete*"], 6)),
                  " ".join(some(resources, 3))) for _ in range(rng.randint(2, 4))]


POLICIES = {
    "usual": [allow("GetObject PutObject DeleteObject", "one/* two/*"), allow("ListBucket GetBucketLocation", "one two")],
    "upload": [allow("PutObject", "one/home/* two/home/*")],
    "all": [allow("*", "one one/*")],
    "home": [allow("*", "one/${aws:username}/* two/home/*"), allow("ListBucket", "one", StringLike=["${aws:username}/*"])],
    "exact": [allow("GetObject", "one/home/x"), allow("DeleteObject", "two/ho* one/home/x"), allow("ListBucket", "two", StringEquals=["", "home/"])],
    "lists": [allow("ListBucket", "one"), allow("ListBucketVersions", "two")],
}
SERVICES = {"inherits": ("exact", None), "narrows": ("usual", [allow("Get* List*", "one one/home/*")]),
            "crosses": ("lists", [allow("ListBucketVersions HeadBucket", "one"), allow("ListBucket", "two")]),
            "versions": ("all", [allow("ListBucketVersions", "one")]),
            "of-root": (ROOT, [allow("GetObject", "two/*")])}
for number in range(int(os.environ.get("DFS_SEEDS", 60 if os.environ.get("DFS_LONG") else 2))):
    generator = random.Random(int(os.environ["DFS_SEED"]) + number)
    POLICIES[f"random-{number}"] = draw(generator)
    SERVICES[f"random-{number}-service"] = f"random-{number}", draw(generator)
USERS = {**{name: name for name in POLICIES}, "ann@example.org": "readwrite", "member": "writeonly", "disabled": "readwrite"}


class Server:
    def __init__(self, url):
        self.url, self.connection = url, http.client.HTTPConnection(url.removeprefix("http://"))

    def send(self, who, method, path, body="", headers=()):
        digest = base64.b64encode(hashlib.md5(body.encode()).digest()).decode()
        request = AWSRequest(method, self.url + path, {"content-md5": digest, **dict(headers)}, body.encode())
        secret = os.environ["AWS_SECRET_ACCESS_KEY"] if who == ROOT else "secret-" + who
        S3SigV4Auth(Credentials(who, secret), "s3", "us-east-1").add_auth(request)
        self.connection.request(method, path, body, dict(request.headers))
        reply = self.connection.getresponse()
        self.text, self.headers = reply.read().decode(), reply.headers
        self.connection.close()
        code = re.search("<Code>(.*?)<", self.text)
        if reply.status == 403 or code and (code[1] in ("AccessDenied", "InvalidAccessKeyId") or "WORM" in self.text):
            return "denied"
        return code[1] if code else "ok" if reply.status < 300 else reply.status

    def store(self, path, headers=()):
        assert self.send(ROOT, "PUT", path, "data", headers) == "ok", self.text
        return "versionId=" + self.headers.get("x-amz-version-id", "null")

    def decisions(self, who):
        found = {}

        def ask(method, path, body="", headers=()):
            label = " ".join([method, re.sub("Id=[^&]*", "Id", path), *headers, *re.findall("<Key>(h.*?)<", body), *re.findall("<VersionId", body)])
            found[label] = self.send(who, method, path, body, headers)
            return found[label] == "ok"

        self.send(who, "GET", "/")
        found |= {f"sees {name}": "ok" if f"<Name>{name}<" in self.text else "denied" for name in ("one", "two", "colleague")}
        for bucket in "/one", "/two":
            ask("HEAD", bucket)
            for query in ("prefix= list-type=2&prefix=home%2F prefix=home prefix=home%2Fx versions=&prefix=home%2F uploads= location= "
                          "policy= acl= tagging= versioning= lifecycle= object-lock= encryption= notification=").split():
                ask("GET", f"{bucket}?{query}")
            if ask("PUT", bucket + "?tagging=", TAGS):
                self.send(ROOT, "DELETE", bucket + "?tagging=")
            for name in "tagging", "lifecycle", "policy":
                ask("DELETE", f"{bucket}?{name}=")
        ask("PUT", "/one?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        ask("PUT", "/two/home/folder/")
        for path in "/one/home/x", "/one/homework", "/two/home/x":
            bucket, key, version = path[:4], path[5:], self.store(path)
            for query in "", version, "tagging=", "tagging=&" + version, "acl=":
                ask("GET", f"{path}?{query}")
            ask("HEAD", path)
            ask("GET", path + "?attributes=", headers={"x-amz-object-attributes": "ETag"})
            ask("PUT", path + "?tagging=", TAGS)
            ask("DELETE", path + "?tagging=")
            ask("PUT", "/two/home/copy-" + path.replace("/", "-"), headers={"x-amz-copy-source": path})
            ask("PUT", path, "new", {"x-amz-tagging": "a=b", "content-type": "text/x"})
            if ask("POST", path + "?uploads="):
                upload = path + "?uploadId=" + re.search("<UploadId>(.*?)<", self.text)[1]
                ask("PUT", upload + "&partNumber=1", "part")
                part = f"<Part><PartNumber>1</PartNumber><ETag>{self.headers['etag']}</ETag></Part>"
                ask("GET", upload)
                ask("POST", upload, f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>")
                ask("POST", path + "?uploads=")
                ask("DELETE", path + "?uploadId=" + re.search("<UploadId>(.*?)<", self.text)[1])
            ask("DELETE", path)
            ask("DELETE", f"{path}?{version}")
            for more in "", f"<VersionId>{version[10:]}</VersionId>":
                ask("POST", bucket + "?delete=", f"<Delete><Object><Key>{key}</Key>{more}</Object></Delete>")
        path = "/one/home/locked"
        ask("PUT", path, "new", LOCK)
        version = self.store(path, LOCK)
        ask("HEAD", path)
        found["sees the lock"] = "ok" if "x-amz-object-lock-mode" in self.headers else "denied"
        ask("GET", path + "?retention=")
        ask("PUT", path + "?retention=", f"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{UNTIL}</RetainUntilDate></Retention>")
        ask("PUT", path + "?legal-hold=", "<LegalHold><Status>OFF</Status></LegalHold>")
        ask("DELETE", f"{path}?{version}", headers={"x-amz-bypass-governance-retention": "true"})
        return found


def fill(url):
    """Creates the buckets, and writes the accounts for `mc admin cluster iam import`."""
    assert Server(url).send(ROOT, "PUT", "/one", headers={"x-amz-bucket-object-lock-enabled": "true"}) == "ok"
    assert Server(url).send(ROOT, "PUT", "/two") == "ok"
    files = {
        "policies": {name: document(statements) for name, statements in POLICIES.items()},
        "users": {name: {"secretKey": "secret-" + name, "status": "disabled" if name == "disabled" else "enabled"} for name in USERS},
        "groups": {"readers": {"status": "enabled", "members": ["member"]}},
        "user_mappings": {name: {"policy": policy} for name, policy in USERS.items()},
        "group_mappings": {"readers": {"policy": "readonly"}},
        "svcaccts": {name: {"parent": parent, "accessKey": name, "secretKey": "secret-" + name, "status": "on", "claims": {},
                            "sessionPolicy": own and document(own)} for name, (parent, own) in SERVICES.items()},
    }
    with zipfile.ZipFile("accounts.zip", "w") as archive:
        for name, content in files.items():
            archive.writestr(f"iam-assets/{name}.json", json.dumps(content))


def compare(minio, dfs, *names):
    """The usual policies must have equal results. With a random one, dfs may also deny more."""
    tally = collections.Counter()
    for who in names or [*USERS, *SERVICES]:
        with ThreadPoolExecutor() as pool:
            theirs, ours = pool.map(lambda url: Server(url).decisions(who), (minio, dfs))
        for request, result in ours.items():
            expected = theirs.get(request, "denied")
            kind = ("equal" if result == expected else "WIDER" if expected == "denied" else
                    "narrower" if result == "denied" and who.startswith("random") else "DIFFERENT")
            tally.update([kind, result])
            if kind != "equal":
                print(f"{kind}: {who}: {request}: MinIO {expected}, dfs {result}")
    print(dict(tally))
    assert tally["ok"] and tally["denied"] and not tally["WIDER"] and not tally["DIFFERENT"]


if __name__ == "__main__":
    {"fill": fill, "compare": compare}[sys.argv[1]](*sys.argv[2:])
