# SPDX-License-Identifier: MPL-2.0
"""Sources for the tests of `dfs-client import`. Both listen on loopback, and print their URL.

import_source.py mock              an S3 server with keys and faults that MinIO cannot have
import_source.py relay URL BYTES   forwards to URL, stalls after BYTES, and then prints "stalled"

The mock's buckets with other names than those in BUCKETS have the version 1 of the key k.
A PUT request sets a setting to document() of its body. An empty body removes the setting.
The body "status N [CODE]" makes the mock reply with that status, and with an error document if CODE is given.
"""

import hashlib
import select
import socket
import sys
import threading
from collections import defaultdict
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import BaseRequestHandler, ThreadingTCPServer
from urllib.parse import parse_qsl, quote_plus, unquote, urlsplit

OLD, NEW = "2020-01-01T00:00:00.000Z", "2021-01-01T00:00:00.000Z"
ODD_KEYS = ["/", "//a", "../up", "a", "a/", "a//", "a/./b", "a/b", "a+b c%20", "%=", "d/%~", "\x01\r\n", "é" * 512]


@dataclass
class Version:
    """A version, or a delete marker if BODY is None. The other members default to correct values."""

    key: str
    id: str
    body: bytes | None = b"data"
    time: str = OLD  # most times are equal, so only the listing tells the order
    latest: bool = True
    sent: bytes | None = None
    etag: str = ""
    parts: list[int] = field(default_factory=list)
    headers: dict[str, str] = field(default_factory=dict)

    def tag(self) -> str:
        """Returns the ETag."""
        return '"' + (self.etag or hashlib.md5(self.body or b"").hexdigest()) + '"'

    def xml(self) -> str:
        """Returns the element for a listing."""
        kind = "DeleteMarker" if self.body is None else "Version"
        return (
            f"<{kind}><Key>{quote_plus(self.key)}</Key><VersionId>{self.id}</VersionId>"
            f"<IsLatest>{str(self.latest).lower()}</IsLatest><LastModified>{self.time}</LastModified>"
            f"<ETag>{self.tag()}</ETag><Size>{len(self.body or b'')}</Size></{kind}>"
        )


def odd_versions() -> list[Version]:
    """Returns two versions of each odd key, and a delete marker for every third one."""
    versions = []
    for i, key in enumerate(sorted(ODD_KEYS)):
        if i % 3 == 0:
            versions.append(Version(key, f"marker{i}", None, NEW))
        versions.append(Version(key, f"a+/={i}", b"new " + key.encode(), latest=i % 3 != 0))
        versions.append(Version(key, f"z{i}", b"old " + key.encode(), latest=False))
    return versions


BUCKETS = defaultdict(lambda: [Version("k", "1")])
BUCKETS |= {
    "odd": odd_versions(),
    "faulty": [
        Version("bad-checksum", "1", headers={"x-amz-checksum-crc32": "AAAAAA=="}),
        Version("bad-data", "1", sent=b"dada"),
        Version("bad-id", "x" * 200),
        Version("bad-parts", "1", etag="0" * 32 + "-2", parts=[3, 1]),
        Version("big-metadata", "1", headers={"x-amz-meta-big": "x" * 9000}),
        Version("denied-tags", "1"),
        Version("encrypted", "1", etag="1" * 32, headers={"x-amz-server-side-encryption": "aws:kms"}),
        Version("good", "1"),
        Version("long", "1", sent=b"data and more"),
        Version("nul\0", "1"),
        Version("other-etag", "1", etag="0x8D"),
        Version("short", "1", sent=b"da"),
        Version("unknown-parts", "1", etag="2" * 32 + "-2"),
    ],
    "redirect": [Version("k", "1", headers={"x-amz-website-redirect-location": "/other"})],
    "vanished": [Version("k", "1", etag="0" * 32 + "-2")],  # is deleted after each listing
    "paged": [Version("k", f"id{i}", latest=i == 5) for i in range(5, 0, -1)],
    "ancient": [Version("epoch", "1", time="1970-01-01T00:00:00.000Z"), Version("zero", "1", time="0001-01-01T00:00:00Z")],
    "endless": [Version("k", "1")],
    "retry": [
        Version("k", "3", b"3", NEW),
        Version("k", "2", b"2", "2020-06-01T00:00:00.000Z", latest=False, sent=b"x"),
        Version("k", "1", b"1", latest=False),
    ],
}
SETTINGS: dict[tuple[str, ...], str] = {
    ("faulty", "lifecycle"): "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Transition><Days>1"
    "</Days><StorageClass>GLACIER</StorageClass></Transition></Rule></LifecycleConfiguration>",
    ("faulty", "notification"): "<NotificationConfiguration><QueueConfiguration><Queue>q</Queue>"
    "</QueueConfiguration></NotificationConfiguration>",
    ("faulty", "policy"): '{"Statement":[{"Effect":"Deny","Principal":"*","Action":"*","Resource":"*"}]}',
    ("odd", "cors"): "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"
    "<AllowedOrigin>https://example.org</AllowedOrigin></CORSRule></CORSConfiguration>",
    ("retry", "lifecycle"): "<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter><Prefix>tmp/"
    "</Prefix></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>",
}
TEMPLATES = {
    "cors": "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"
    "<AllowedOrigin>https://{}.example.org</AllowedOrigin></CORSRule></CORSConfiguration>",
    "encryption": "<ServerSideEncryptionConfiguration><Rule>{}</Rule></ServerSideEncryptionConfiguration>",
    "legal-hold": "<LegalHold><Status>{}</Status></LegalHold>",
    "lifecycle": "<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix>"
    "</Filter><Expiration><Days>{}</Days></Expiration></Rule></LifecycleConfiguration>",
    "object-lock": "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
    "<Mode>GOVERNANCE</Mode><Days>{}</Days></DefaultRetention></Rule></ObjectLockConfiguration>",
    "policy": '{{"Statement":[{{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",'
    '"Resource":"arn:aws:s3:::{bucket}/{}"}}]}}',
    "publicAccessBlock": "<PublicAccessBlockConfiguration><RestrictPublicBuckets>{}</RestrictPublicBuckets>"
    "</PublicAccessBlockConfiguration>",
    "retention": "<Retention><Mode>{}</Mode><RetainUntilDate>{}-01-01T00:00:00Z</RetainUntilDate></Retention>",
    "tagging": "<Tagging><TagSet><Tag><Key>t</Key><Value>{}</Value></Tag></TagSet></Tagging>",
    "versioning": "<VersioningConfiguration><Status>{}</Status></VersioningConfiguration>",
}
PAGE = "404 page not found"


def document(bucket: str, name: str, value: str) -> str:
    """Returns the setting NAME with the words of VALUE. A document, a status and a proxy's PAGE stand for themselves."""
    literal = not value or value.startswith((PAGE, "status ", "<", "{"))
    return value if literal else TEMPLATES[name].format(*value.split(), bucket=bucket)


def page_of(bucket: str, start: int) -> tuple[list[Version], bool]:
    """Returns a page, and whether more follow. many-N-K has N markers, and K belong to one key."""
    if bucket.startswith("many-"):
        total, deep = map(int, bucket.split("-")[1:])
        numbers = range(start, min(start + 1000, total))
        rows = [Version(f"k/{max(i, deep - 1):09}", f"{i:036}", None, latest=not 0 < i < deep) for i in numbers]
        return rows, numbers.stop < total
    rows = sorted(BUCKETS[bucket][start:start + 7], key=lambda version: version.body is None)
    return rows, start + 7 < len(BUCKETS[bucket]) or bucket == "endless"


class Mock(BaseHTTPRequestHandler):
    """Serves BUCKETS. It checks no signature, and lists the markers of a page after its versions."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_: object) -> None:
        """Logs nothing."""

    def reply(self, status: int, body: bytes | str, headers: dict[str, str] | None = None) -> None:
        """Sends the reply."""
        data = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in {"Content-Length": str(len(data)), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else data)

    def serve_bucket(self, bucket: str, query: dict[str, str]) -> None:
        """Serves a listing or a setting."""
        if "versions" in query and bucket == "junk":
            self.reply(200, '<!DOCTYPE a [<!ENTITY b "c">]><ListVersionsResult>&b;</ListVersionsResult>')
        elif "versions" in query and bucket == "hollow":
            self.reply(200, "<ListVersionsResult/>")
        elif "versions" in query:
            start = int(query.get("version-id-marker", 0))
            rows, more = page_of(bucket, start)
            self.reply(
                200,
                f"<ListVersionsResult><IsTruncated>{str(more).lower()}</IsTruncated><NextKeyMarker>k</NextKeyMarker>"
                f"<NextVersionIdMarker>{start + len(rows)}</NextVersionIdMarker>{''.join(row.xml() for row in rows)}"
                "<EncodingType>url</EncodingType></ListVersionsResult>",
            )
        elif "versioning" in query:
            option = "<MfaDelete>Enabled</MfaDelete>" if bucket == "faulty" else ""
            self.reply(200, f"<VersioningConfiguration>{option}<Status>Enabled</Status></VersioningConfiguration>")
        else:
            self.reply(501, "<Error><Code>NotImplemented</Code></Error>")

    def serve_object(self, bucket: str, key: str, query: dict[str, str]) -> None:
        """Serves a version, one of its parts, or its tags."""
        wanted = query.get("versionId")
        version = next((v for v in BUCKETS[bucket] if v.key == key and wanted in (v.id, None)), None)
        if not version or (bucket == "vanished" and "tagging" not in query):
            self.reply(404, "<Error><Code>NoSuchVersion</Code></Error>")
        elif "retention" in query or "legal-hold" in query:
            self.reply(404, "<Error><Code>NoSuchObjectLockConfiguration</Code></Error>")
        elif "tagging" in query and key == "denied-tags":
            self.reply(403, "<Error><Code>AccessDenied</Code></Error>")
        elif "tagging" in query:
            self.reply(200, "<Tagging><TagSet/></Tagging>")
        elif "partNumber" in query and version.parts:
            size = version.parts[int(query["partNumber"]) - 1]
            self.reply(206, bytes(size), {"x-amz-mp-parts-count": str(len(version.parts))})
        else:
            body = version.sent or version.body or b""
            if (bucket, version.id) == ("retry", "2"):  # every second download is damaged
                version.sent = None if version.sent else b"x"
            self.reply(200, body, {"ETag": version.tag(), **version.headers})

    def target(self) -> tuple[str, str, dict[str, str], tuple[str, ...]]:
        """Returns the bucket, the key, the query, and the index in SETTINGS."""
        path, _, text = self.path.partition("?")
        bucket, _, key = unquote(path[1:]).partition("/")
        query = dict(parse_qsl(text, keep_blank_values=True))
        version = (key, query.get("versionId", "1")) if key else ()
        return bucket, key, query, (bucket, *version, next(iter(query), ""))

    def do_PUT(self) -> None:
        """Changes a setting."""
        bucket, _, _, setting = self.target()
        SETTINGS[setting] = document(bucket, setting[-1], self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.reply(200, "")

    def do_GET(self) -> None:
        """Routes a request."""
        bucket, key, query, setting = self.target()
        text = SETTINGS.get(setting) or ""
        if text.startswith("status "):
            _, status, *code = text.split()
            self.reply(int(status), f"<Error><Code>{code[0]}</Code></Error>" if code else "")
        elif text:
            self.reply(404 if text == PAGE else 200, text)
        elif not bucket:
            self.reply(
                200,
                "<ListAllMyBucketsResult><Buckets><Bucket><Name>../escape</Name></Bucket></Buckets>"
                "</ListAllMyBucketsResult>",
            )
        elif key:
            self.serve_object(bucket, key, query)
        else:
            self.serve_bucket(bucket, query)

    def do_HEAD(self) -> None:
        """Works like GET."""
        self.do_GET()


class Relay(BaseRequestHandler):
    """Forwards one connection. All connections share one limit."""

    forwarded = 0

    def handle(self) -> None:
        """Copies data in both directions."""
        with socket.create_connection(("127.0.0.1", urlsplit(sys.argv[2]).port or 80)) as server:
            while Relay.forwarded < int(sys.argv[3]):
                ready = select.select([self.request, server], [], [])[0][0]
                if not (data := ready.recv(65536)):
                    return
                (self.request if ready is server else server).sendall(data)
                Relay.forwarded += len(data)
            print("stalled", flush=True)
            threading.Event().wait()


def main() -> None:
    """Serves until the process is killed."""
    address = ("127.0.0.1", 0)
    ThreadingTCPServer.request_queue_size = ThreadingHTTPServer.request_queue_size = 128
    server = ThreadingHTTPServer(address, Mock) if sys.argv[1] == "mock" else ThreadingTCPServer(address, Relay)
    print(f"http://127.0.0.1:{server.server_address[1]}", flush=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
