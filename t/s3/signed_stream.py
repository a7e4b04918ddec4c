# SPDX-License-Identifier: MPL-2.0
"""Uploads a file in signed chunks to a local gateway: signed_stream.py URL FILE [VARIANT]

It prints the status and the body of the reply. The variant "trailer" adds a signed checksum. The
other variants alter the body after it has been signed:

  data              changes a byte of the second chunk
  order             exchanges the first two chunks
  end               changes the signature of the empty last chunk
  trailer-checksum  changes the checksum in the trailer"""
import base64
import hashlib
import hmac
import http.client
import os
import sys
import time
from urllib.parse import urlsplit

CHUNK = 8192
url, variant = urlsplit(sys.argv[1]), "".join(sys.argv[3:])
with open(sys.argv[2], "rb") as file:
    content = file.read()
has_trailer = variant.startswith("trailer")
now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
scope = f"{now[:8]}/us-east-1/s3/aws4_request"
key = b"AWS4" + os.environ["AWS_SECRET_ACCESS_KEY"].encode()
for word in scope.split("/"):
    key = hmac.digest(key, word.encode(), "sha256")


def sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def sign(kind: str, *lines: str) -> str:
    return hmac.digest(key, "\n".join([f"AWS4-HMAC-SHA256{kind}", now, scope, *lines]).encode(), "sha256").hex()


def checksum(data: bytes) -> str:
    return "x-amz-checksum-sha256:" + base64.b64encode(hashlib.sha256(data).digest()).decode()


payload = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" + "-TRAILER" * has_trailer
headers = {"content-encoding": "aws-chunked", "host": url.netloc, "x-amz-content-sha256": payload, "x-amz-date": now,
           "x-amz-decoded-content-length": str(len(content))}
if has_trailer:
    headers["x-amz-trailer"] = "x-amz-checksum-sha256"
names = ";".join(headers)
request = ["PUT", url.path, url.query, *(f"{name}:{value}" for name, value in headers.items()), "", names, payload]
signature = sign("", sha256("\n".join(request).encode()))
headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={os.environ['AWS_ACCESS_KEY_ID']}/{scope}, "
                            f"SignedHeaders={names}, Signature={signature}")

chunks = []
for data in [content[at:at + CHUNK] for at in range(0, len(content), CHUNK)] + [b""]:
    signature = sign("-PAYLOAD", signature, sha256(b""), sha256(data))
    chunks.append((signature, data))
if variant == "data":
    chunks[1] = (chunks[1][0], bytes([chunks[1][1][0] ^ 1]) + chunks[1][1][1:])
elif variant == "order":
    chunks[0], chunks[1] = chunks[1], chunks[0]
elif variant == "end":
    chunks[-1] = (signature[::-1], b"")
body = b"\r\n".join(f"{len(data):x};chunk-signature={signed}\r\n".encode() + data for signed, data in chunks)
if has_trailer:
    signature = sign("-TRAILER", signature, sha256(f"{checksum(content)}\n".encode()))
    sent = checksum(b"other" if variant == "trailer-checksum" else content)
    body += f"{sent}\r\nx-amz-trailer-signature:{signature}\r\n".encode()

connection = http.client.HTTPConnection("127.0.0.1", url.port or 0)
connection.request("PUT", f"{url.path}?{url.query}", body + b"\r\n", headers)
reply = connection.getresponse()
print(reply.status, *reply.read().decode().split())
