# SPDX-License-Identifier: MPL-2.0
"""Starts a real S3 server on loopback, imports from it, and compares both sides: import_servers.py DFS-URL SERVER"""
import base64
import gzip
import json
import os
import random
import socket
import subprocess
import sys
import time
from pathlib import Path

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError
from import_faults import Network, cut_once

NAME = sys.argv[2]
DIRECTORY = Path(NAME).absolute()
KEY, SECRET = "GK" + "1" * 24, "2" * 64  # Garage requires this form
KEYS = ["a b", "a+b", "100%25", "größe/日本", "q?x=1&y#", "dir/in", "dir.txt"]


def connect(url):
    config = Config(request_checksum_calculation="when_required", response_checksum_validation="when_required",
                    retries={"max_attempts": 0}, read_timeout=600)
    return boto3.Session().client("s3", endpoint_url=url, region_name="us-east-1", config=config)


def free_ports(n):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(n)]
    return [each.getsockname()[1] for each in sockets]


def when_ready(function):
    for _ in range(600):
        try:
            return function()
        except (BotoCoreError, ClientError, subprocess.CalledProcessError):
            assert server.poll() is None, (DIRECTORY / "log").read_text()
            time.sleep(0.5)
    return function()


def minio():
    os.environ.update(MINIO_ROOT_USER=KEY, MINIO_ROOT_PASSWORD=SECRET, MINIO_UPDATE="off", MINIO_BROWSER="off",
                      MINIO_CALLHOME_ENABLE="off", MINIO_KMS_SECRET_KEY="test:" + base64.b64encode(bytes(32)).decode())
    return ["minio", "server", "--address", f"127.0.0.1:{ports[0]}", "data"]


def garage():
    os.environ["GARAGE_CONFIG_FILE"] = str(DIRECTORY / "config")
    (DIRECTORY / "config").write_text(f"""
metadata_dir = "{DIRECTORY}/meta"
data_dir = "{DIRECTORY}/data"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:{ports[1]}"
rpc_public_addr = "127.0.0.1:{ports[1]}"
rpc_secret = "{SECRET}"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:{ports[0]}"
""")
    return ["garage", "server"]


def prepare_garage():
    def ask(words):
        return subprocess.check_output(["garage", *words.split()], text=True)

    when_ready(lambda: ask("status"))
    ask("layout assign -z here -c 1G " + ask("node id -q")[:16])
    ask("layout apply --version 1")
    ask(f"key import --yes {KEY} {SECRET}")
    ask(f"key allow --create-bucket {KEY}")


def seaweedfs():
    identity = {"name": "test", "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}
    (DIRECTORY / "config").write_text(json.dumps({"identities": [identity]}))
    names = [f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
    return ["weed", "-logtostderr", "server", "-ip=127.0.0.1", "-dir=.", "-s3", "-s3.config=config", "-s3.port.iceberg=0",
            "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=100", "-volume.minFreeSpace=0", "-master.peers=none",
            "-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock", *(f"-{name}={port}" for name, port in zip(names, ports))]


def start():
    with open(DIRECTORY / "log", "a") as log:
        return subprocess.Popen(command, cwd=DIRECTORY, stdout=log, stderr=log)


def fill(bucket, expected, **options):
    """Adds the data and the tags of each new version to EXPECTED."""
    def put(key, body, **more):
        reply = old.put_object(Bucket=bucket, Key=key, Body=body, **options, **more)
        expected.append((key, reply.get("VersionId"), body, more))

    for key in KEYS:
        put(key, random.randbytes(5000))
    put("empty", b"")
    put("page", gzip.compress(b"text" * 999), ContentEncoding="gzip", ContentType="text/html", Metadata={"author": "anna"})
    put("text", b"text" * 9999, ContentType="text/plain", CacheControl="max-age=5")
    put("summed", random.randbytes(5000), ChecksumAlgorithm="CRC32", **({} if NAME == "garage" else {"Tagging": "a=1"}))
    name, bodies = {"Bucket": bucket, "Key": "film"}, [random.randbytes((5 << 20) + 3), b"end"]
    name["UploadId"] = old.create_multipart_upload(**name, **options)["UploadId"]
    parts = [{"PartNumber": n, "ETag": old.upload_part(**name, PartNumber=n, Body=body)["ETag"]} for n, body in enumerate(bodies, 1)]
    reply = old.complete_multipart_upload(**name, MultipartUpload={"Parts": parts})
    expected.append(("film", reply.get("VersionId"), b"".join(bodies), {}))


def check_bucket(kind, **options):
    bucket, expected, versioned = f"{NAME}-{kind}", [], kind == "versions"
    when_ready(lambda: old.create_bucket(Bucket=bucket))
    if versioned:
        old.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        fill(bucket, expected)
    fill(bucket, expected, **options)
    if versioned:
        old.delete_object(Bucket=bucket, Key="text")
    result = net.run(bucket, "--allow-plaintext", choose=cut_once, timeout="2m")
    print(bucket, result.summary)
    assert result.status == result.summary["unverified"] == 0 and result.summary["copied"] == len(expected) + versioned, result
    for key, version, body, more in expected:
        name = {"Bucket": bucket, "Key": key, **({"VersionId": version} if versioned else {})}
        copy = new.get_object(**name)
        assert copy["Body"].read() == body and copy["ETag"] == old.head_object(**name)["ETag"], name
        assert copy.get("TagCount", 0) == ("Tagging" in more), name
        assert all(copy[header] == more[header] for header in more.keys() - {"Tagging", "ChecksumAlgorithm"}), copy
    result = net.run(bucket, "--allow-plaintext", "--delete", timeout="2m")
    assert (result.status, result.summary["copied"], result.summary["deleted"]) == (0, 0, 0), result


def check_restart():
    """The bucket has more than one page. The server stays down until the import waits for it."""
    global server
    bucket, keys = f"{NAME}-pages", [f"d {i % 3}/{i}+" for i in range(1100)]
    old.create_bucket(Bucket=bucket)
    for key in keys:
        old.put_object(Bucket=bucket, Key=key, Body=key.encode())
    first = server
    net.start("", "--allow-plaintext", choose=lambda request: first.kill() if f"/{bucket}/d%201" in request.path else None, timeout="5m")
    for line in net.client.stderr:
        print(line, end="")
        if "waiting for the source" in line:
            break
    first.wait(60)
    server = start()
    result = net.finish()
    assert (result.status, result.summary["copied"]) == (0, len(keys)), result
    assert sorted(new.get_paginator("list_objects_v2").paginate(Bucket=bucket).search("Contents[].Key")) == sorted(keys)


DIRECTORY.mkdir()
ports, new = free_ports(8), connect(sys.argv[1])
os.environ.update(AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET)
old, net, command = connect(f"http://127.0.0.1:{ports[0]}"), Network(ports[0]), globals()[NAME]()
server = start()
try:
    if NAME == "garage":
        prepare_garage()
    check_bucket("plain")
    if NAME != "garage":
        check_bucket("versions")
        check_bucket("sse", ServerSideEncryption="AES256")
    check_restart()
finally:
    server.kill()
    server.wait()
