# SPDX-License-Identifier: MPL-2.0
"""Clients for S3, the web, a mount and the command. Each one acts as one subject.

A method raises Denied for a lack of permission, Refused if the request does not fit the tree, and
another exception for any other failure.
"""
import contextlib
import errno
import hashlib
import hmac
import http.client
import json
import os
import re
import ssl
import struct
import subprocess
import time
from typing import Any, Iterator, Optional
from urllib.parse import quote, urlencode

R, W, X = 4, 2, 1
ACL_USER, ACL_OWN_GROUP, ACL_GROUP = 2, 4, 8
NO_ID = 0xffffffff


class Refused(Exception):
    pass


class Denied(Refused):
    pass


def command(user: str, *words: str, data: bytes = b"") -> str:
    done = subprocess.run(["dfs-client", "--user", user, *words], input=data, capture_output=True)
    if done.returncode and not (done.returncode == 1 and "--partial" in words and done.stdout):
        raise (Denied if done.returncode == 5 else Refused)(words, done.returncode, done.stderr)
    return done.stdout.decode()


class Port:
    """Keeps a connection to one port of the gateway."""

    def __init__(self, number: int, tls: Optional[ssl.SSLContext] = None) -> None:
        self.host = f"127.0.0.1:{number}"
        self.connection = http.client.HTTPSConnection(self.host, context=tls) if tls else http.client.HTTPConnection(self.host)
        self.used = 0.0

    def send(self, method: str, url: str, headers: dict[str, str], body: bytes = b"") -> bytes:
        if time.monotonic() > self.used + 2:  # the gateway closes idle connections
            self.connection.close()
        self.connection.request(method, url, body or None, headers)
        reply = self.connection.getresponse()
        data, self.headers, self.used = reply.read(), reply.headers, time.monotonic()
        if reply.status >= 300:
            error = Denied if reply.status in (401, 403) else Refused if reply.status < 500 else RuntimeError
            raise error(method, url, reply.status, data)
        return data


class Web:
    kind = "web"

    def __init__(self, port: Port, user: str) -> None:
        self.port, self.headers = port, {"X-Dfs": "1"}
        self.call("POST", "login", command(user, "login").strip().split("#login=")[1].encode())
        self.headers["Cookie"] = port.headers["Set-Cookie"].split(";")[0]
        self.headers["X-Dfs-Confirmation"] = port.headers["X-Dfs-Confirmation"]

    def call(self, method: str, route: str, body: bytes = b"", /, **query: str) -> bytes:
        return self.port.send(method, f"/api/1/{route}?{urlencode(query, quote_via=quote)}", self.headers, body)

    def post(self, route: str, **query: str) -> Any:
        return json.loads(self.call("POST", route, **query) or "{}")

    def read(self, path: str) -> bytes:
        return self.call("GET", "file", path=path)

    def names(self, path: str) -> set[str]:
        return {os.path.basename(entry["path"]) for entry in json.loads(self.call("GET", "list", path=path))["entries"]}

    def put(self, path: str, data: bytes) -> None:
        self.call("PUT", "file", data, path=path)

    def remove(self, path: str) -> None:
        self.post("remove", path=path)


class S3:
    """Signs its requests with KEY, which has an "id" and a "secret", or sends them anonymously."""

    def __init__(self, port: Port, key: Optional[dict[str, str]] = None, date: Optional[float] = None) -> None:
        self.port, self.key, self.date, self.kind = port, key, date, "s3" if key else "anonymous"

    def call(self, method: str, path: str, body: bytes = b"", query: str = "", **amz: str) -> bytes:
        headers = {"x-amz-" + name.replace("_", "-"): value for name, value in amz.items()}
        if self.key:
            now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(self.date))
            scope = f"{now[:8]}/us-east-1/s3/aws4_request"
            headers |= {"host": self.port.host, "x-amz-date": now, "x-amz-content-sha256": "UNSIGNED-PAYLOAD"}
            names = ";".join(sorted(headers))
            lines = [method, path, query, *(f"{name}:{headers[name]}" for name in sorted(headers)), "", names, "UNSIGNED-PAYLOAD"]
            digest = hashlib.sha256("\n".join(lines).encode()).hexdigest()
            signature = b"AWS4" + self.key["secret"].encode()
            for part in *scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}":
                signature = hmac.digest(signature, part.encode(), "sha256")
            headers["Authorization"] = (f"AWS4-HMAC-SHA256 Credential={self.key['id']}/{scope}, "
                                        f"SignedHeaders={names}, Signature={signature.hex()}")
        return self.port.send(method, f"{path}?{query}" if query else path, headers, body)

    def read(self, path: str) -> bytes:
        return self.call("GET", path)

    def names(self, path: str) -> set[str]:
        _, bucket, prefix = f"{path}/".split("/", 2)
        listing = self.call("GET", f"/{bucket}", query="delimiter=%2F&list-type=2&prefix=" + quote(prefix, safe=""))
        return {os.path.basename(key) for key in re.findall("<Key>([^<]*)", listing.decode())}

    def put(self, path: str, data: bytes) -> None:
        self.call("PUT", path, data)

    def remove(self, path: str) -> None:
        self.call("DELETE", path)


@contextlib.contextmanager
def mounted(top: str, key: str, cache: str, program: str = "dfs-mount") -> Iterator[None]:
    os.makedirs(top, exist_ok=True)
    subprocess.run([program, "-u", key, "-o", f"cache={cache}", "/", os.path.abspath(top)], check=True)
    try:
        yield
    finally:
        subprocess.run(["umount", top], check=True)


def encode_acl(text: str) -> bytes:
    """TEXT has one entry of each of the six tags, in their order."""
    value = struct.pack("<I", 2)
    for i, entry in enumerate(text.split(",")):
        _, who, letters = entry.split(":")
        bits = sum(bit for bit, letter in zip((R, W, X), letters) if letter != "-")
        value += struct.pack("<HHI", 1 << i, bits, int(who or NO_ID))
    return value


class Inode:
    """Has the attributes by which the kernel decides."""

    def __init__(self, path: str) -> None:
        self.stat = os.lstat(path)
        self.xattrs = os.listxattr(path, follow_symlinks=False)
        self.acl: list[tuple[int, ...]] = [(ACL_OWN_GROUP, R | W | X, NO_ID)]
        if "system.posix_acl_access" in self.xattrs and self.stat.st_mode & 0o070:
            self.acl = list(struct.iter_unpack("<HHI", os.getxattr(path, "system.posix_acl_access")[4:]))

    def allows(self, caller: "Caller", needed: int) -> bool:
        """This is the algorithm of acl(5)."""
        mode = self.stat.st_mode
        if caller.uid in (0, self.stat.st_uid):
            return caller.uid == 0 or mode >> 6 & needed == needed
        matches = [bits for tag, bits, who in self.acl if (tag, who) == (ACL_USER, caller.uid)]
        matches = matches or [bits for tag, bits, who in self.acl
                              if {ACL_GROUP: who, ACL_OWN_GROUP: self.stat.st_gid}.get(tag) in caller.gids]
        return any(bits & mode >> 3 & needed == needed for bits in matches) if matches else mode & needed == needed


class Caller:
    """A local user of the mount at TOP. The first of GIDS is the primary group."""

    def __init__(self, top: str, uid: int, gids: list[int]) -> None:
        self.kind = self.top = top
        self.uid, self.gids = uid, gids

    @contextlib.contextmanager
    def acting(self) -> Iterator[None]:
        os.setgroups(self.gids)
        os.setegid(self.gids[0])
        os.seteuid(self.uid)
        try:
            yield
        except PermissionError as error:
            raise Denied(str(error)) from None
        except OSError as error:
            if error.errno in (errno.ENOENT, errno.EEXIST, errno.EISDIR, errno.ENOTDIR, errno.ENOTEMPTY, errno.EINVAL, errno.ELOOP):
                raise Refused(str(error)) from None
            raise
        finally:
            os.seteuid(0)
            os.setegid(0)

    def read(self, path: str) -> bytes:
        with self.acting(), open(self.top + path, "rb", 0) as file:
            return file.read()

    def names(self, path: str) -> set[str]:
        with self.acting():
            return set(os.listdir(self.top + path))

    def stat(self, path: str) -> None:
        with self.acting():
            os.stat(self.top + path)

    def open_for_writing(self, path: str) -> None:
        with self.acting():
            os.close(os.open(self.top + path, os.O_WRONLY))

    def put(self, path: str, data: bytes, flag: int = os.O_TRUNC) -> None:
        # With fs.protected_regular, O_CREAT fails on other users' files in a sticky directory.
        flag |= 0 if os.path.exists(self.top + path) else os.O_CREAT
        with self.acting(), open(os.open(self.top + path, os.O_WRONLY | flag, 0o666), "wb", 0) as file:
            file.write(data)
            os.fsync(file)

    def remove(self, path: str) -> None:
        with self.acting():
            os.unlink(self.top + path)
