# SPDX-License-Identifier: MPL-2.0
"""Fails the requests to an S3 server, as a proxy on the loopback interface."""
import http.client
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

# The replies that take the place of the server's. The server does not see these requests.
REPLIES = {
    "denial": (403, "application/xml", b"<Error><Code>AccessDenied</Code></Error>"),
    "no-space": (507, "application/xml", b"<Error><Code>XMinioStorageFull</Code></Error>"),
    "throttling": (503, "application/xml", b"<Error><Code>SlowDown</Code></Error>"),
    "page-404": (404, "text/plain", b"404 page not found\n"),
    "page-200": (200, "text/html", b"<html><body>We will be back soon.</body></html>"),
}


class Server(ThreadingHTTPServer):
    """Serves on a free loopback port, until the process ends."""

    request_queue_size = 128

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Proxy(BaseHTTPRequestHandler):
    """Closes each connection, because libcurl would hide the failure of a reused one by repeating the request."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def forward(self, body):
        connection = http.client.HTTPConnection("127.0.0.1", self.server.upstream)
        del self.headers["Expect"]
        connection.request(self.command, self.path, body or None, self.headers)
        reply = connection.getresponse()
        data = reply.read()
        connection.close()
        del reply.headers["Transfer-Encoding"], reply.headers["Connection"]
        return reply.status, reply.headers, data

    def reply(self, status, headers, body):
        self.send_response_only(status)
        for name, value in [*headers.items(), ("Connection", "close")]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        failure = self.server.failure_of(self)
        self.close_connection = True
        if failure in REPLIES:
            status, kind, page = REPLIES[failure]
            self.reply(status, {"Content-Type": kind, "Content-Length": len(page)}, page)
        elif failure != "reset":
            status, headers, data = self.forward(body)
            if failure == "cut-body" and data:
                del headers["Content-Length"]  # Only the content then shows the cut.
                data = data[:len(data) // 2]
            if failure != "lost-reply":
                self.reply(status, headers, data)

    do_HEAD = do_PUT = do_POST = do_DELETE = do_GET


class HttpFaults(Server):
    """An injector like BrokerFaults. Clients use `url` instead of the server on the loopback port `upstream`."""

    failures = ("reset", "lost-reply", "cut-body", *REPLIES)

    def __init__(self, upstream):
        self.upstream, self.lock = upstream, threading.Lock()
        self.start()
        super().__init__(Proxy)

    def belongs_to_task(self, request):
        """Other requests are not counted, and fail only during an outage."""
        return True

    def failure_of(self, request):
        with self.lock:
            counted = self.belongs_to_task(request)
            self.requests += counted
            if not self.first <= self.requests <= (self.last if counted else self.last - 1):
                return None
            self.failed = self.failed or f"{request.command} {request.path}"
            return self.failure

    def start(self, failure=None, first=0, last=0):
        with self.lock:
            self.failure, self.first, self.last, self.requests, self.failed = failure, first, last, 0, ""

    def stop(self):
        self.last = 0

    def count(self):
        return self.requests

    def failed_request(self):
        return self.failed
