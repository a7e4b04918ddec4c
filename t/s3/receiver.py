# SPDX-License-Identifier: MPL-2.0
"""Receives webhook requests on loopback. Usage: receiver.py FILE [PORT [CERTIFICATE]].

The program prints its port, and appends each accepted request to FILE as a line of JSON. While FILE.mode
exists, it accepts nothing. That file contains an HTTP status and an optional location, or "hang". It always
refuses a key that ends with "refuse-STATUS". If FILE.moved has a status and a location, only /moved/ accepts
requests.
"""
import http.server
import json
import ssl
import sys
import time
from pathlib import Path


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        switch = Path(sys.argv[1] + ".mode")
        try:
            mode = switch.read_text().strip() or "500"
        except FileNotFoundError:
            mode = None
        mode, _, location = (mode or body["Key"].partition("refuse-")[2]).partition(" ")
        moved = Path(sys.argv[1] + ".moved")
        if not mode and moved.exists() and self.path != "/moved/":
            mode, location = moved.read_text().split()
        if not mode:
            mode = "204"
            line = {"time": time.time(), "path": self.path, "headers": dict(self.headers), "body": body}
            log.write(json.dumps(line).encode() + b"\n")
        elif mode == "hang":
            print("hanging", file=sys.stderr, flush=True)
            while switch.exists():
                time.sleep(0.05)
            mode = "503"
        self.send_response_only(int(mode))
        self.send_header("Location", location or "/")
        self.send_header("Content-Length", "0")
        self.end_headers()


log = open(sys.argv[1], "ab", buffering=0)
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2]) if sys.argv[2:] else 0), Handler, False)
server.allow_reuse_port = True
server.server_bind()
server.server_activate()
if sys.argv[3:]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[3])
    server.socket = context.wrap_socket(server.socket, server_side=True)
print(server.server_port, flush=True)
server.serve_forever()
