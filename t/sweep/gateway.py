# SPDX-License-Identifier: MPL-2.0
"""Sends the requests of the failure sweep to the gateway of t/4403-sweep-gateway.t, and cuts their bodies."""
import contextlib
import hashlib
import hmac
import http.client
import os
import re
import socket
import time
from pathlib import Path
from urllib.parse import quote

from engine import Failed, Task
from state import connect


class Refused(Exception):
    """The gateway has stated that an item is missing or has changed. Clients believe that, so it counts as a result."""


def wait_until_read(sock):
    """libmicrohttpd notices an end that arrives together with data only after its idle timeout."""
    unread = re.compile(rf":{sock.getpeername()[1]:04X} \w+:{sock.getsockname()[1]:04X} 01 \w+:0*[1-9A-F]")
    while unread.search(Path("/proc/net/tcp").read_text()):
        time.sleep(0.01)


class CutBodies:
    """An injector that ends the connection within the body of a request, whose length is declared or open."""

    failures = ("cut", "cut-chunked")

    def __init__(self):
        self.start()

    def start(self, failure=None, first=0, last=0):
        self.failure, self.first, self.last, self.requests, self.failed = failure, first, last, 0, ""

    def stop(self):
        self.last = 0

    def count(self):
        return self.requests

    def failed_request(self):
        return self.failed

    def apply(self, connection, method, target, body, headers):
        """Counts a request. If it must fail, sends it without its last byte, and raises Failed."""
        self.requests += 1
        if not self.first <= self.requests <= self.last:
            return
        self.failed = self.failed or f"{method} {target}"
        if self.failure == "cut":
            connection.request(method, target, body[:-1], headers | {"content-length": str(len(body))})
        else:
            chunk = b"%x\r\n%s\r\n" % (len(body) - 1, body[:-1]) if body[:-1] else b""
            connection.request(method, target, chunk, headers | {"transfer-encoding": "chunked"})
        with contextlib.suppress(OSError):
            wait_until_read(connection.sock)
            connection.sock.shutdown(socket.SHUT_WR)
            assert connection.getresponse().status >= 400
        raise Failed("the connection was cut")


CUTS = CutBodies()


def exchange(port, method, target, body, headers):
    """Returns the headers and the body of a successful reply."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(port))) as connection:
        if body:
            CUTS.apply(connection, method, target, body, headers)
        try:
            connection.request(method, target, body, headers)
            reply = connection.getresponse()
        except ConnectionResetError as error:
            raise Failed(error) from error
        text = reply.read()
    if reply.status >= 300:
        raise (Refused if reply.status in (404, 412) else Failed)(f"{method}: status {reply.status}: {text[:200]}")
    return reply.headers, text


def web(method, target, body=b""):
    headers = {"x-dfs": "1", "cookie": os.environ["SWEEP_COOKIE"]}
    return exchange(os.environ["SWEEP_WEB_PORT"], method, "/api/1/" + target, body, headers)[1]


def s3(method, path, query=None, body=b"", headers=None):
    """Signs a request. The body has no checksum, which would hide a cut from the code under test."""
    port, now = os.environ["SWEEP_S3_PORT"], time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    headers = {"host": f"127.0.0.1:{port}", "x-amz-date": now, "x-amz-content-sha256": "UNSIGNED-PAYLOAD", **(headers or {})}
    query = "&".join(f"{name}={quote(str(value), safe='')}" for name, value in sorted((query or {}).items()))
    names, scope = ";".join(sorted(headers)), f"{now[:8]}/us-east-1/s3/aws4_request"
    request = "\n".join([method, path, query, *(f"{name}:{headers[name]}" for name in sorted(headers)), "", names, "UNSIGNED-PAYLOAD"])
    key = ("AWS4" + os.environ["AWS_SECRET_ACCESS_KEY"]).encode()
    for text in *scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}":
        key = hmac.digest(key, text.encode(), "sha256")
    headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={os.environ['AWS_ACCESS_KEY_ID']}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
    return exchange(port, method, f"{path}?{query}", body, headers)


def enable_versioning(place):
    s3("PUT", place.top, {"versioning": ""}, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")


def make_confidential(place, name):
    """Creates a private folder that has its own key."""
    connect("anna").mkdir_encrypted(f"{place.top}/{name}")
    place.shell(f"dfs-client share --private $TOP/{name}")


def task(name, prepare, run, cut=False, **options):
    def with_refusal(place):
        try:
            return run(place)
        except Refused as refusal:
            return refusal

    return Task(name, prepare, with_refusal, **options, **({"injector": lambda: CUTS} if cut else {}))
