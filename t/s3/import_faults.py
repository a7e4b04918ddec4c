# SPDX-License-Identifier: MPL-2.0
"""Imports from sources that fail, and from mocks of other servers: import_faults.py DFS-URL CASE

The mock and the proxy run in this process, on loopback. DFS_SEED and DFS_SEEDS select the seeds of the search.
"""
import base64
import gzip
import hashlib
import json
import os
import random
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import zlib
from collections import Counter, namedtuple
from email.utils import formatdate
from http.server import ThreadingHTTPServer

from http_faults import REPLIES, Proxy, Server
from import_source import BUCKETS, NEW, SETTINGS, Mock, Version, document

FAULTS = ("throttling", "page-404", "page-200", "retry-after", "retry-date", "reset", "restart", "cut", "unframed-cut", "no-range")
SSE = "x-amz-server-side-encryption"
SHORT = "10s"  # this timeout also limits the requests to the brokers
Result = namedtuple("Result", "status summary failed errors")


class Source(Mock):
    """Adds ranges and conditions. Buckets that begin with "r2" change the encoding of data to the accepted one."""

    def serve_bucket(self, bucket, query):
        if "list-type" not in query:
            return super().serve_bucket(bucket, query)
        rows = "".join(version.xml() for version in BUCKETS[bucket]).replace("Version>", "Contents>")
        self.reply(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{rows}</ListBucketResult>")

    def reply(self, status, body, headers=None):
        headers = dict(headers or {})
        if "ETag" in headers:
            stored, accepted = "Content-Encoding" in headers, "gzip" in self.headers.get("Accept-Encoding", "")
            if self.headers.get("If-Match", headers["ETag"]) != headers["ETag"]:
                status, body, headers = 412, "<Error><Code>PreconditionFailed</Code></Error>", {}
            elif self.path.startswith("/r2") and stored != accepted:
                body = gzip.compress(body) if accepted else gzip.decompress(body)
                headers = {"ETag": "W/" + headers["ETag"], **({"Content-Encoding": "gzip"} if accepted else {})}
            elif start := range_start(self):
                headers = {name: value for name, value in headers.items() if "checksum" not in name}
                headers["Content-Range"] = f"bytes {start}-{len(body) - 1}/{len(body)}"
                status, body = 206, body[start:]
        super().reply(status, body, headers)


def range_start(request):
    return int(request.headers.get("Range", "0").removeprefix("bytes=").split("-")[0])


def is_download(request):
    path, _, query = request.path.partition("?")
    return request.command == "GET" and path.count("/") > 1 and query.split("=")[0] in ("", "versionId")


class FaultyProxy(Proxy):
    """Fails a request as its network chooses, and checks the repetitions."""

    def do_GET(self):
        network, self.close_connection = self.server.network, True
        with network.lock:
            network.requests.append(self.path)
            fault = network.choose(self)
            network.faults[fault] += 1
        if time.time() < self.not_before.pop(self.path, 0):
            network.violations.append(f"{self.path} ignores Retry-After")
        if (due := self.delivered.get(self.path)) and "Accept-Encoding" not in self.headers:
            if range_start(self) != due or ("If-Match" in self.headers) == ("versionId" in self.path):
                network.violations.append(f"{self.path} does not resume at byte {due}")
        if fault in REPLIES:
            status, kind, page = REPLIES[fault]
            self.reply(status, {"Content-Type": kind, "Content-Length": len(page)}, page)
        elif fault in ("retry-after", "retry-date"):
            self.not_before[self.path] = time.time() + 1
            delay = 1 if fault == "retry-after" else formatdate(time.time() + 2, usegmt=True)
            self.reply(429, {"Retry-After": delay, "Content-Length": 0}, b"")
        elif fault == "retry-later":
            self.reply(503, {"Retry-After": 3000, "Content-Length": 0}, b"")
        elif fault == "restart":
            network.restart()
        elif fault == "stall":
            self.rfile.read()
        elif fault != "reset":
            self.relay(fault)

    do_HEAD = do_GET

    def setup(self):
        """A request keeps the records of its own run, even if that run was killed."""
        super().setup()
        self.delivered, self.not_before = self.server.network.records

    def relay(self, fault):
        if fault == "no-range":
            del self.headers["Range"], self.headers["If-Match"]
        status, headers, data = self.forward(b"")
        self.delivered.pop(self.path, None)
        if fault in ("cut", "unframed-cut") and data:
            if fault == "unframed-cut":
                del headers["Content-Length"]
            data = data[:len(data) // 2]
            if is_download(self) and status < 300:
                self.delivered[self.path] = range_start(self) + len(data)
        self.reply(status, headers, data)


class Listener(ThreadingHTTPServer):
    allow_reuse_port, request_queue_size = True, 128

    def handle_error(self, *args):
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(*args)


class Network:
    """A proxy for the loopback port UPSTREAM. The function `choose` returns the fault for a request, or None."""

    def __init__(self, upstream):
        self.upstream, self.lock, self.restarting = upstream, threading.Lock(), threading.Lock()
        self.faults, self.violations = Counter(), []
        self.reservation = socket.socket()  # keeps the port during a restart
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.url = "http://%s:%d" % self.reservation.getsockname()
        self.listen()

    def listen(self):
        self.server = Listener(self.reservation.getsockname(), FaultyProxy)
        self.server.network, self.server.upstream = self, self.upstream
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()

    def restart(self, seconds=0.7):
        with self.restarting:
            self.server.shutdown()
            self.server.socket.close()
            time.sleep(seconds)
            self.listen()

    def start(self, bucket, *options, choose=lambda request: None, timeout="1h"):
        self.restart(0)  # discards the queued connections of a killed run
        with self.lock:
            self.choose, self.requests, self.records = choose, [], ({}, {})
            self.output = tempfile.TemporaryFile()
            self.client = subprocess.Popen(
                ["dfs-client", "--user", "s3-user", "import", "--json", "--timeout", timeout, *options, f"{self.url}/{bucket}"],
                stdout=self.output, stderr=subprocess.PIPE, text=True)

    def finish(self):
        errors = self.client.communicate()[1]
        self.output.seek(0)
        print(errors, end="")
        assert not self.violations, self.violations
        report = json.load(self.output) if self.client.returncode >= 0 else {"summary": {}, "changes": []}
        failed = {change.get("key") for change in report["changes"] if change["action"] == "fail"}
        return Result(self.client.returncode, report["summary"], failed, errors)

    def run(self, *args, **options):
        self.start(*args, **options)
        return self.finish()


def get(path):
    return subprocess.check_output(
        ["curl", "-fsS", "--aws-sigv4", "aws:amz:us-east-1:s3", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
         "--user", "{AWS_ACCESS_KEY_ID}:{AWS_SECRET_ACCESS_KEY}".format_map(os.environ), f"{sys.argv[1]}/{path}"])


def stored(bucket):
    rows = json.loads(subprocess.check_output(["dfs-client", "version", "list", "--json", "/" + bucket]))
    return {(row["key"], row["version_id"]) for row in rows}


def check_copy(bucket, result, unreadable=()):
    """Each intact version must have arrived, and each other one must be named."""
    intact = [v for v in BUCKETS[bucket] if not v.sent and v.key not in unreadable]
    assert result.failed == {v.key for v in BUCKETS[bucket] if v not in intact}, result
    assert result.status == bool(result.failed), result
    assert stored(bucket) == {(v.key, v.id) for v in intact}
    for v in intact:
        assert get(f"{bucket}/{v.key}?versionId={v.id}") == v.body, v.key
        if (bucket, v.key, v.id, "tagging") in SETTINGS:
            assert f"<Value>{v.key}<".encode() in get(f"{bucket}/{v.key}?tagging=&versionId={v.id}"), v.key


def tag(bucket, key, value):
    SETTINGS[bucket, key, "1", "tagging"] = document(bucket, "tagging", value)


def in_parts(key, body, first, **members):
    sums = hashlib.md5(body[:first]).digest() + hashlib.md5(body[first:]).digest()
    return Version(key, "1", body, etag=hashlib.md5(sums).hexdigest() + "-2", parts=[first, len(body) - first], **members)


def draw_version(rng, key):
    """Only one digest protects each kind of version, and some have a wrong byte."""
    body = rng.randbytes(rng.choice([0, 1, 2, 5000, 5000, 300000]))
    crc = {"x-amz-checksum-crc32": base64.b64encode(zlib.crc32(body).to_bytes(4)).decode()}
    version = rng.choice([Version(key, "1", body), in_parts(key, body, rng.randint(0, len(body))),
                          Version(key, "1", body, etag="1" * 32 + "-2", headers={"x-amz-checksum-type": "FULL_OBJECT", **crc})])
    if body and rng.random() < 0.2:
        at = rng.randrange(len(body))
        version.sent = body[:at] + bytes([body[at] ^ 1]) + body[at + 1:]
    return version


def search_seed(seed):
    """The faults depend only on the seed, the request and its attempt, so they do not depend on the threads."""
    rng, bucket, attempts = random.Random(seed), f"seed-{seed}", Counter()
    BUCKETS[bucket] = [draw_version(rng, f"k{i:02}") for i in range(20)]
    for version in rng.sample(BUCKETS[bucket], 5):
        tag(bucket, version.key, version.key)
    jobs, finished = rng.randint(2, 4), set()
    certain = {f"/{bucket}/k{i:02}?versionId=1": fault for i, fault in enumerate(FAULTS)}

    def choose(request):
        attempts[request.path] += 1
        dice = random.Random(f"{seed} {request.path} {attempts[request.path]}")
        if ending and f"/k{last:02}?" in request.path:
            net.client.send_signal(ending)
            return "stall"
        if len(net.requests) == 1 or attempts[request.path] % 5 == 0:
            return None
        if request.path in certain:
            return certain.pop(request.path)
        if is_download(request) and dice.random() < 0.6:
            return dice.choice(FAULTS[-3:])
        return dice.choice(FAULTS) if dice.random() < 0.1 else None

    for ending, last in (rng.choice([signal.SIGINT, signal.SIGKILL]), rng.randrange(10, 20)), (None, None):
        result = net.run(bucket, f"-j{jobs}", choose=choose)
        asked = {key for key, _ in finished if any(f"/{key}?" in path for path in net.requests)}
        assert len(asked) <= jobs, f"the import asked again about {asked}"
        if ending:
            assert result.status == -ending, result
            finished = stored(bucket)
    check_copy(bucket, result)
    assert result.summary["unverified"] == 0 and result.summary["resumed"] >= len(finished) - len(asked), result


def search():
    first = int(os.environ["DFS_SEED"])
    for seed in range(first, first + int(os.environ.get("DFS_SEEDS", 60 if os.environ.get("DFS_LONG") else 2))):
        print(f"DFS_SEED={seed}", flush=True)
        search_seed(seed)
    print(net.faults)
    assert all(net.faults[name] for name in FAULTS)


def fill(bucket, keys):
    BUCKETS[bucket] = [Version(key, "1", key.encode() * 100) for key in keys]


def interrupt(bucket, text, *options):
    """Kills an import at the request that contains TEXT."""
    result = net.run(bucket, "-j1", *options, choose=lambda request: net.client.kill() if text in request.path else None)
    assert result.status == -signal.SIGKILL, result


def checkpoint():
    fill("again", ["denied-tags", "removed", "same", "tagged", "z"])
    interrupt("again", "/z?")
    tag("again", "tagged", "new")
    BUCKETS["again"].insert(2, Version("same", "2", time=NEW))
    BUCKETS["again"][3].latest = False
    subprocess.check_call(["dfs-client", "version", "remove", "/again/removed", "1"])
    assert net.run("again", "-n", "--delete").summary["resumed"] == 0
    for options in ["-n"], []:
        result = net.run("again", *options)
        assert result.failed == {"denied-tags"} and "not read again for 2 " in result.errors, result
        assert [result.summary[name] for name in ("resumed", "copied", "updated")] == [2, 3, 0], result
    result = net.run("again")
    assert (result.summary["resumed"], result.summary["updated"]) == (0, 1), result


def failed_attempts():
    """Each run fails before it reaches the versions of the second bucket."""
    fill("second", "abz")
    SETTINGS["", ""] = ("<ListAllMyBucketsResult><Buckets><Bucket><Name>first</Name></Bucket><Bucket><Name>second</Name></Bucket>"
                        "</Buckets></ListAllMyBucketsResult>")
    interrupt("", "/z?")
    for buckets, reply in (["first", "second"], "403 SignatureDoesNotMatch"), (["second"], "400 ExpiredToken"):
        SETTINGS.update({(bucket, "versioning"): "status " + reply for bucket in buckets})
        assert net.run("").summary["failed"] == len(buckets)
        SETTINGS.update({(bucket, "versioning"): "" for bucket in buckets})
    result = net.run("", timeout=SHORT, choose=lambda request: "throttling" if request.path.startswith("/second") else None)
    assert (result.summary["failed"], result.summary["resumed"]) == (1, 1), result
    SETTINGS["first", "versioning"] = "status 403 AccessDenied"
    assert [net.run("").summary["resumed"] for _ in range(2)] == [2, 0]


def large_checkpoint():
    fill("large", [f"{i:03}" for i in range(400)])
    interrupt("large", "?website", "-j16")
    result = net.run("large")
    assert (result.status, result.summary["resumed"]) == (0, 400) and "/large/" not in str(net.requests), result


def replaced():
    for bucket, second in ("replaced", None), ("unconditional", "no-range"):
        def choose(request):
            if range_start(request):
                BUCKETS[bucket][0].body = b"x" * 100
                return second
            return "cut" if is_download(request) else None

        BUCKETS[bucket], SETTINGS[bucket, "versioning"] = [Version("a", "null", b"a" * 100)], "<VersioningConfiguration/>"
        assert "changed at the source" in net.run(bucket, "--size-only", choose=choose).errors
        assert b"<Key>" not in get(bucket)


def signals():
    net.start("later", choose=lambda request: "retry-later")
    assert "waiting for the source" in net.client.stderr.readline()
    net.client.send_signal(signal.SIGINT)
    assert net.finish().status == -signal.SIGINT and len(net.requests) == 1


def wrong_address():
    assert net.run("wrong", choose=lambda request: "page-404").status == 1


def dead_source():
    for fault in "reset", "stall":
        fill(fault, "abcdef")
        interrupt(fault, "/c?")
        result = net.run(fault, "-j1", timeout=SHORT, choose=lambda request: fault if "/c?" in str(net.requests) else None)
        assert result.status == 1 and "still down" in result.errors and "/d?" not in str(net.requests), result
        result = net.run(fault)
        check_copy(fault, result)
        assert result.summary["resumed"] == 2, result


def dead_object():
    def choose(request):
        if "/c?" in request.path and not net.faults["stall"]:
            return "stall"
        return "throttling" if "/a?" in request.path else None

    fill("partly", "abc")
    check_copy("partly", net.run("partly", "-j1", timeout=SHORT, choose=choose), unreadable=["a"])


def amazon():
    """The ETag is an MD5 with SSE-S3, but not with SSE-KMS."""
    BUCKETS["amazon"] = [
        Version("damaged", "1", sent=b"dada", headers={SSE: "AES256"}),
        in_parts("damaged-parts", b"data", 3, sent=b"dada", headers={SSE: "AES256"}),
        Version("good", "1", headers={SSE: "AES256"}),
        Version("kms", "1", etag="1" * 32, headers={SSE: "aws:kms"}),
        in_parts("parts", b"data", 3, headers={SSE: "AES256"})]
    SETTINGS["amazon", "encryption"] = document("amazon", "encryption", "AES256")
    SETTINGS["amazon", "website"] = "status 404 NoSuchWebsiteConfiguration"
    result = net.run("amazon", "--allow-plaintext")
    check_copy("amazon", result)
    assert result.summary["unverified"] == 1, result


def ceph():
    SETTINGS["ceph", "website"] = SETTINGS["ceph-locks", "object-lock"] = "status 405 MethodNotAllowed"
    check_copy("ceph", net.run("ceph"))
    assert net.run("ceph-locks").status == 1


def garage():
    """Version 2.2 reports missing CORS rules with this status, and no document."""
    SETTINGS["garage", "cors"] = "status 404"
    check_copy("garage", net.run("garage"))


def cut_once(request):
    return "cut" if is_download(request) and "Range" not in request.headers else None


def r2():
    BUCKETS["r2-web"] = [Version("packed", "1", gzip.compress(b"text" * 99), headers={"Content-Encoding": "gzip"}), Version("plain", "1")]
    check_copy("r2-web", net.run("r2-web", choose=cut_once))


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a child would inherit an ignored signal
    net = Network(Server(Source).server_port)
    globals()[sys.argv[2]]()
