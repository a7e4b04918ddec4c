# SPDX-License-Identifier: MPL-2.0
"""Sends the same requests with the same keys to MinIO and to dfs, and compares the decisions.

Usage: iam_cases.py fill MINIO | grow MINIO | compare MINIO DFS [ID…]. The file import.json has the output of the
import. DFS_SEED and DFS_SEEDS select the random policies and their requests.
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
from fnmatch import fnmatchcase
from urllib.parse import quote, urlencode

from botocore.auth import S3SigV4Auth, S3SigV4QueryAuth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

ROOT = os.environ["AWS_ACCESS_KEY_ID"]
UNTIL = "2099-01-01T00:00:00Z"
TAGS = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
LOCK = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": UNTIL}
ON_OBJECTS = """GetObject PutObject DeleteObject GetObjectVersion DeleteObjectVersion GetObjectTagging PutObjectTagging
    DeleteObjectTagging GetObjectVersionTagging PutObjectVersionTagging GetObjectRetention PutObjectRetention PutObjectLegalHold
    GetObjectLegalHold BypassGovernanceRetention AbortMultipartUpload ListMultipartUploadParts GetObjectAttributes
    GetObjectVersionAttributes""".split()
ON_BUCKETS = """ListBucket ListBucketVersions GetBucketLocation ListBucketMultipartUploads GetBucketPolicy PutBucketTagging
    GetBucketTagging PutBucketVersioning GetBucketVersioning GetLifecycleConfiguration PutLifecycleConfiguration ListAllMyBuckets
    HeadBucket CreateBucket DeleteBucket""".split()
WILD_ACTIONS = "* * * Get* Put* List* Delete* *Object *Version* *Part* ?etObject *Tagging".split()
# These reach s3: through a wildcard in the name of the service, or have no colon.
WILD_SERVICES = "*:* s*:* s?:Get* ?3:PutObject *:GetObject *3:List* *:DeleteObject *:GetObjectVersion *:*l* s3* s3?Put* *Object s*Tagging".split()
RESOURCES = """one one/* one/ one/home/* one/home* one/home/x one/home/folder one/h** two two/* two/home/* two/home/folder * * o* */*
    on? t?o/* one? *e */home/* one/*/x one/*/table/* *x one/home/? */h*k* one/${aws:username}/* one/a${$}b one/a$b two/a,b%20* new*""".split()
PREFIXES = ["", "*", "home", "home/", "home/*", "h*", "*/x", "home/?", "*/table", "${aws:username}/*"]
KEYS = ["/one/home/x", "/one/homework", "/two/home/x", "/one/db/table/x", "/one/a$b", "/one/a${$}b", "/two/a,b%20 c", "/one/home/é"]
# doc/reference/iam.md lists the elements that dfs refuses.
REFUSED = [{"Condition": {test: {key: value}}} for test, key, value in [
    ("Bool", "aws:SecureTransport", "false"), ("IpAddress", "aws:SourceIp", "127.0.0.0/8"), ("Null", "aws:Referer", True),
    ("DateLessThan", "aws:CurrentTime", UNTIL), ("StringLike", "aws:UserAgent", "*"), ("NumericLessThan", "aws:EpochTime", 1),
    ("StringEqualsIgnoreCase", "aws:username", "x"), ("ForAnyValue:StringEquals", "aws:groups", "x")]
] + [{"Resource": ["arn:aws:s3:::one/${aws:userid}/*"]}, {"Resource": None, "NotResource": ["arn:aws:s3:::one/home/*"]},
     {"Action": None, "NotAction": ["s3:DeleteObject"]}]
IS_REFUSED = re.compile(r'"Not(Action|Resource)"|aws:(?!s3:|username})|"Deny", "Action": \["\*"')


def allow(actions, resources, delimiter=None, **conditions):
    tests = {test: {"s3:prefix": values} for test, values in conditions.items()}
    for test, values in (delimiter or {}).items():
        tests.setdefault(test, {})["s3:delimiter"] = values
    return {"Effect": "Allow", "Action": [name if ":" in name else "s3:" + name for name in actions.split()],
            "Resource": ["arn:aws:s3:::" + name for name in resources.split()], **({"Condition": tests} if tests else {})}


def deny(*arguments, **conditions):
    return {**allow(*arguments, **conditions), "Effect": "Deny"}


def document(statements):
    return {"Version": "2012-10-17", "Statement": statements}


def draw(rng, refused=REFUSED[:-1]):
    """MinIO cannot export a policy with NotAction, so only sessions have one."""
    def some(items, most):
        return rng.sample(items, rng.randint(1, most))

    def statement():
        effect, kind = rng.choice([allow, allow, deny]), rng.random()
        tests = ["StringLike", "StringLike", "StringEquals", "StringNotLike", "StringNotEquals"]
        if kind < .07:
            return {"Effect": rng.choice(["Allow", "Deny"]), "Action": [rng.choice(["admin:CreateUser", "admin:ServerInfo", "kms:Status"])]}
        if kind < .3:
            return effect(rng.choice(["ListBucket", "ListBucket", "ListBucketVersions", "*"]), rng.choice(["one", "two", "*", "one one/*"]),
                          {rng.choice(tests): some(["/", "", "e", "*"], 2)} if rng.random() < .4 else None,
                          **{test: some(PREFIXES, 3) for test in rng.sample(tests, rng.choice([0, 1, 1, 1, 2]))})
        drawn = effect(" ".join(some(ON_OBJECTS[:5] * 2 + ON_OBJECTS + ON_BUCKETS + WILD_ACTIONS, 6)), " ".join(some(RESOURCES, 3)))
        if rng.random() < .3:
            drawn["Action"][rng.randrange(2):] = some(WILD_SERVICES, 2)
        if kind < .33:  # MinIO accepts no other action next to it
            drawn["Action"] = ["*"]
        return {name: value for name, value in (drawn | (rng.choice(refused) if kind > .96 else {})).items() if value}

    return [allow(rng.choice(["*", "Get* List*"]), rng.choice(["*", "one/*"]))] * (rng.random() < .5) + [statement() for _ in range(rng.randint(2, 5))]


POLICIES = {
    "usual": [allow("GetObject PutObject DeleteObject", "one/* two/*"), allow("ListBucket GetBucketLocation", "one two")],
    "upload": [allow("PutObject", "one/home/* two/home/*")],
    "all": [allow("*", "one one/*")],
    "home": [allow("*", "one/${aws:username}/* two/home/*"), allow("ListBucket", "one", StringLike=["${aws:username}/*"])],
    "exact": [allow("GetObject", "one/home/x"), allow("DeleteObject", "two/ho* one/home/x"), allow("ListBucket", "two", StringEquals=["", "home/"])],
    "lists": [allow("ListBucket", "one"), allow("ListBucketVersions", "two")],
    "keeps": [allow("*", "one/* two/*"), deny("DeleteObject", "one/*"), deny("GetObject PutObject", "two/home/x"),
              {"Effect": "Deny", "Action": ["admin:CreateUser"]}],
    "catalog": [allow("GetObject PutObject DeleteObject", "one/*/table/* one/a${$}b"), allow("ListBucket", "one", StringLike=["*/table"]),
                allow("ListBucket", "two", {"StringEquals": ["/"]}, StringEquals=["", "home/"])],
}
SERVICES = {"inherits": ("exact", None), "narrows": ("usual", [allow("Get* List*", "one one/home/*")]),
            "crosses": ("lists", [allow("ListBucketVersions HeadBucket", "one"), allow("ListBucket", "two")]),
            "versions": ("all", [allow("ListBucketVersions", "one")]),
            "of-root": (ROOT, [allow("GetObject", "two/*")])}
SESSIONS = {"keeps-session": ("usual", POLICIES["keeps"]), "catalog-session": ("all", POLICIES["catalog"]),
            "star-session": ("usual", [allow("*", "*"), deny("*", "two/*") | {"Action": ["*"]}]),
            "case-session": ("usual", [allow("*:*l* s?:Get*", "*"), deny("*:DeleteObject", "one/*")]),
            "versions-session": ("ann@example.org", [allow("GetObject", "one/*"), allow("*", "two/*")])}
for number in range(int(os.environ.get("DFS_SEEDS", 60 if os.environ.get("DFS_LONG") else 2))):
    name = f"random-{int(os.environ['DFS_SEED']) + number}"
    generator = random.Random(name)
    POLICIES[name], own = draw(generator), draw(generator)
    SERVICES[name + "-service"] = generator.choice([name, name, ROOT]), own
    SESSIONS[name + "-session"] = generator.choice([name, "ann@example.org"]), generator.choice([draw(generator, REFUSED), POLICIES[name]])
USERS = {**{name: name for name in POLICIES}, "ann@example.org": "readwrite", "member": "writeonly", "disabled": "readwrite"}


class Server:
    def __init__(self, url):
        self.url, self.connection = url, http.client.HTTPConnection(url.removeprefix("http://"))
        self.sessions = {}

    def send(self, who, method, path, body="", headers=(), presigned=False):
        digest = base64.b64encode(hashlib.md5(body.encode()).digest()).decode()
        request = AWSRequest(method, self.url + path, {} if presigned else {"content-md5": digest, **dict(headers)}, body.encode())
        key = self.sessions.get(who) or (who, os.environ["AWS_SECRET_ACCESS_KEY"] if who == ROOT else "secret-" + who)
        signer, service = (SigV4Auth, "sts") if body.startswith("Action=") else (S3SigV4QueryAuth if presigned else S3SigV4Auth, "s3")
        signer(Credentials(*key), service, "us-east-1").add_auth(request)
        self.connection.request(method, request.url.removeprefix(self.url), body.encode(), dict(request.headers))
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
        found, rng = {}, random.Random(who)

        def ask(method, path, body="", headers=(), presigned=False):
            label = " ".join([method, re.sub("Id=[^&]*", "Id", path), *headers, *re.findall("<Key>(.*?)<", body), *re.findall("<VersionId", body)]
                             + ["presigned"] * presigned + ["versionId"] * ("versionId" in str(headers)))
            found[label] = self.send(who, method, path, body, headers, presigned)
            return found[label] == "ok"

        if who in SESSIONS:
            form = urlencode({"Action": "AssumeRole", "Version": "2011-06-15", "Policy": json.dumps(document(SESSIONS[who][1]))})
            if self.send(SESSIONS[who][0], "POST", "/", form, {"content-type": "application/x-www-form-urlencoded"}) != "ok":
                return {"AssumeRole": self.text}
            self.sessions[who] = [re.search(f"<{name}>(.*?)<", self.text)[1] for name in ("AccessKeyId", "SecretAccessKey", "SessionToken")]
        self.send(who, "GET", "/")
        found |= {f"sees {name}": "ok" if f"<Name>{name}<" in self.text else "denied" for name in ("one", "two", "colleague")}
        for bucket in "/one", "/two":
            ask("HEAD", bucket)
            for query in ("prefix= list-type=2&prefix=home%2F prefix=home prefix=home%2Fx versions=&prefix=home%2F uploads= location= "
                          "policy= acl= tagging= versioning= lifecycle= object-lock= encryption= notification= website= "
                          "list-type=2 delimiter=%2F&prefix= delimiter=e&prefix=home%2F prefix=db%2Ftable").split():
                ask("GET", f"{bucket}?{query}")
            for _ in range(4):
                values = {"prefix": rng.choice([None, "", "h", "home/", "home/y", "db/x", who + "/"]), "delimiter": rng.choice([None, "", "/"])}
                ask("GET", f"{bucket}?{rng.choice(['list-type=2', 'versions=', 'uploads='])}" +
                    "".join(f"&{name}={quote(value, safe='')}" for name, value in values.items() if value is not None))
            if ask("PUT", bucket + "?tagging=", TAGS):
                self.send(ROOT, "DELETE", bucket + "?tagging=")
            for name in "tagging", "lifecycle", "policy":
                ask("DELETE", f"{bucket}?{name}=")
        ask("PUT", "/one?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        ask("PUT", "/two/home/folder/")
        self.store("/two/home/source")
        if ask("PUT", "/new"):
            self.send(ROOT, "DELETE", "/new")
        for name in KEYS[3:6] if "catalog" in who else [KEYS[0], *rng.sample(KEYS[1:], 2)] if "random" in who else KEYS[:3]:
            bucket, key, path = name[:4], name[5:], quote(name)
            version = self.store(path)
            for query in "", version, "tagging=", "tagging=&" + version, "acl=":
                ask("GET", f"{path}?{query}")
            ask("HEAD", path)
            ask("GET", path, presigned=True)
            for query in "attributes=", "attributes=&" + version:
                ask("GET", f"{path}?{query}", headers={"x-amz-object-attributes": "ETag"})
            ask("PUT", path + "?tagging=", TAGS)
            ask("DELETE", path + "?tagging=")
            for source in path, f"{path}?{version}":
                ask("PUT", "/two/home/copy-" + path.replace("/", "-"), headers={"x-amz-copy-source": source})
            ask("PUT", path, "new", {"x-amz-tagging": "a=b", "content-type": "text/x"})
            if ask("POST", path + "?uploads="):
                upload = path + "?uploadId=" + re.search("<UploadId>(.*?)<", self.text)[1]
                ask("PUT", upload + "&partNumber=1", headers={"x-amz-copy-source": "/two/home/source"})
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


def grow(url):
    for number in range(100):
        assert Server(url).send(ROOT, "PUT", f"/more-{number}") == "ok"


def policies_of(who):
    parent, own = {**SERVICES, **SESSIONS}.get(who, (who, None))
    return POLICIES.get(parent, []) + (own or [])


def is_listed(who, request, ours):
    """Does doc/reference/iam.md say that dfs can deny this request, although MinIO allows it?"""
    def denies(*actions):
        return any(fnmatchcase("s3:" + action, pattern) for statement in policies_of(who) if statement["Effect"] == "Deny"
                   for pattern in statement.get("Action", []) for action in actions)

    if any(statement.get("Action") == ["*"] and "arn:aws:s3:::*" not in statement.get("Resource", []) for statement in policies_of(who)):
        return True
    if request.startswith("sees") and request != "sees the lock":
        return denies("ListAllMyBuckets")
    if "version" in request.lower() and "versioning" not in request:
        return ("attributes" in request and ours[request.replace("&versionId", "")] == "denied" or
                denies("ListBucketVersions" if "versions=" in request else "GetObjectVersionTagging" if "tagging" in request else "GetObjectVersion"))
    return request in ("HEAD /one", "HEAD /two") and denies("HeadBucket")


def compare(minio, dfs, *names):
    """dfs must never allow more, and may deny more only for a reason that the import or the manual gives."""
    tally, named = collections.Counter(), collections.defaultdict(str)
    with open("import.json") as file:
        for row in json.load(file)["keys"]:
            named[row["id"]] += f"{row['action']}: {row.get('reason')}\n"
    for who in names or [*USERS, *SERVICES, *SESSIONS]:
        with ThreadPoolExecutor() as pool:
            theirs, ours = pool.map(lambda url: Server(url).decisions(who), (minio, dfs))
        text, report = json.dumps(policies_of(who)), named[SESSIONS[who][0] if who in SESSIONS else who]
        refusal = ours.pop("AssumeRole", None)
        assert "AssumeRole" not in theirs, theirs
        if refusal:
            ours = dict.fromkeys(theirs, "denied")
        no_key = not re.search("^(created|updated|unchanged)", report, re.M)
        excused = (no_key and "not supported" in report or refusal and "not supported" in refusal) and (
            IS_REFUSED.search(text) or who in SESSIONS and "${aws:username}" in json.dumps(SESSIONS[who]))
        for request, result in ours.items():
            expected = theirs.get(request, "denied")
            kind = ("equal" if result == expected else "WIDER" if expected == "denied" else "DIFFERENT" if result != "denied" else
                    "refused" if excused else "named" if request == "PUT /new" and re.search("^(limited|failed): .*imported bucket", report, re.M) else
                    "listed" if is_listed(who, request, ours) else "NARROWER")
            tally.update([kind, result])
            if kind not in ("equal", "refused"):
                print(f"{kind}: {who}: {request}: MinIO {expected}, dfs {result}")
            if kind.isupper() and text:
                print(f"  {text}\n  {report}  {refusal}")
                text = None
    print(dict(tally))
    assert tally["ok"] and tally["denied"] and not tally["WIDER"] and not tally["NARROWER"] and not tally["DIFFERENT"]


if __name__ == "__main__":
    {"fill": fill, "grow": grow, "compare": compare}[sys.argv[1]](*sys.argv[2:])
