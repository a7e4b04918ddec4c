# SPDX-License-Identifier: MPL-2.0
"""Receives events on loopback, and prints its port and then the key and the status of each request.

The name of the bucket selects the behavior. Each behavior counts requests, so none depends on timing.
"""
import collections
import http.server
import json

history = collections.defaultdict(list)


def status(bucket, key):
    """Returns the status of the reply, or 0 to close the connection without a reply."""
    past = history[bucket]
    if bucket.startswith("refuses-"):
        return int(bucket[-3:]) if key == "a" else 200
    if bucket == "crashes":  # a later event directly after a crash reaches only the proxy
        return 0 if key == "a" else 502 if past[-1] == ("a", 0) else 200
    if bucket == "replies-and-crashes":
        return 500 if key == "a" else 0 if past[-1] == ("a", 500) else 200
    if bucket == "relapses":  # it recovers for one later event, and then fails for six attempts again
        if ("b", 200) not in past:
            return 200 if key == "b" else 500
        return 200 if past[past.index(("b", 200)):].count(("a", 500)) >= 6 and key == "a" or ("a", 200) in past else 500
    return 200


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        bucket, key = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Key"].split("/", 1)
        code = status(bucket, key)
        history[bucket].append((key, code))
        print(f"{bucket}/{key} {code}", flush=True)
        if code:
            self.send_response_only(code)
            self.end_headers()


server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
