# SPDX-License-Identifier: MPL-2.0
"""Runs a command while one user has many slow uploads: slots.py URL CREDENTIAL,... COMMAND...

A credential is the ID:SECRET of an access key, or the NAME=VALUE of a session cookie."""
import base64
import hmac
import socket
import subprocess
import sys
from email.utils import formatdate
from urllib.parse import urlsplit

URL = urlsplit(sys.argv[1])
UPLOADS, SHARE = 260, 128


def authentication(credential: str) -> str:
    if ":" not in credential:
        return f"Cookie: {credential}\r\nX-Dfs: 1"
    key, secret = credential.split(":")
    date = formatdate(usegmt=True)
    signature = hmac.digest(secret.encode(), f"PUT\n\n\n{date}\n{URL.path}".encode(), "sha1")
    return f"Date: {date}\r\nAuthorization: AWS {key}:{base64.b64encode(signature).decode()}"


def begin_upload(credential: str) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", URL.port or 0))
    connection.sendall(f"PUT {URL.path}?{URL.query} HTTP/1.1\r\nHost: {URL.netloc}\r\n{authentication(credential)}\r\n"
                       "Content-Length: 1\r\nExpect: 100-continue\r\n\r\n".encode())
    return connection


credentials = sys.argv[2].split(",")
uploads = [begin_upload(credentials[i % len(credentials)]) for i in range(UPLOADS)]
statuses = [upload.recv(1000).split()[1] for upload in uploads]
assert set(statuses) == {b"100", b"503"} and statuses.count(b"100") <= SHARE, statuses
sys.exit(subprocess.call(sys.argv[3:]))
