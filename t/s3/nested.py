#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Keys that lie inside each other, all at work at once: nested.py SECONDS ENDPOINT...

Each key belongs to one thread, which knows what it holds: whatever the others do beside,
above and below it, each operation succeeds, and each look finds that.
"""
from __future__ import annotations

from collections import Counter
from concurrent.futures import ThreadPoolExecutor
import os
import random
import sys
import time
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

KEYS = ["a", "a/", "a/b", "a/b/", "a/b/c", "a/b/c/d", "a-b/c", "a//b", "a/b/e", "b", "b/c", "b/c/d"]
BUCKET = "nested"
MIB = 1024 * 1024


def client(endpoint: str) -> Any:
    return boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1",
                        config=Config(retries={"max_attempts": 0}, s3={"addressing_style": "path"}))


def put(s3: Any, name: dict[str, str], body: bytes) -> None:
    s3.put_object(Body=body, **name)


def put_parts(s3: Any, name: dict[str, str], body: bytes) -> None:
    upload = {"UploadId": s3.create_multipart_upload(**name)["UploadId"], **name}
    etag = s3.upload_part(PartNumber=1, Body=body, **upload)["ETag"]
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]}, **upload)


def put_copy(s3: Any, name: dict[str, str], body: bytes) -> None:
    source = {"Bucket": BUCKET, "Key": f"from-{hash(name['Key']) & 0xffffffff}"}
    s3.put_object(Body=body, **source)
    s3.copy_object(CopySource=source, **name)
    s3.delete_object(**source)


def found(s3: Any, name: dict[str, str]) -> bytes | None:
    try:
        body: bytes = s3.get_object(**name)["Body"].read()
    except ClientError as error:
        if error.response["Error"]["Code"] != "NoSuchKey":
            raise
        return None
    return body


def listed(s3: Any) -> list[str]:
    return [item["Key"] for item in s3.list_objects_v2(Bucket=BUCKET).get("Contents", [])]


def work(key: str, doors: list[Any], until: float) -> Counter[str]:
    """Returns how often what was done, and what went wrong."""
    rng, count = random.Random(f"{os.environ['DFS_SEED']} {key}"), Counter[str]()
    name, body = {"Bucket": BUCKET, "Key": key}, None
    while time.monotonic() < until:
        way = rng.choice([put, put, put_parts, put_copy, None, None])
        what = way.__name__ if way else "delete"
        size = rng.choice([0, 5, 100, 3 * MIB if rng.random() < 0.1 else 3000])
        wanted = rng.randbytes(size) if way else None
        try:
            if way and wanted is not None:
                way(rng.choice(doors), name, wanted)
            else:
                rng.choice(doors).delete_object(**name)
            body = wanted
            count[what] += 1
            for _ in range(rng.randrange(4)):
                now = found(rng.choice(doors), name)
                if now != body:
                    count[f"WRONG {key} after {what}: {now and now[:9]!r} for {body and body[:9]!r}"] += 1
            if body is not None and key not in listed(rng.choice(doors)):
                count[f"WRONG {key} after {what}: the listing omits it"] += 1
        except ClientError as error:
            count[f"WRONG {key}: {error}"] += 1
            body = found(doors[0], name)
    rng.choice(doors).delete_object(**name)
    return count


def main() -> int:
    doors = [client(endpoint) for endpoint in sys.argv[2:]]
    doors[0].create_bucket(Bucket=BUCKET)
    until = time.monotonic() + float(sys.argv[1])
    with ThreadPoolExecutor(len(KEYS)) as threads:
        total = sum(threads.map(lambda key: work(key, doors, until), KEYS), Counter[str]())
    doors[0].delete_bucket(Bucket=BUCKET)  # nothing is left of what they needed
    for what, n in sorted(total.items()):
        print(f"# {n} {what}")
    return any(what.startswith("WRONG") for what in total)


if __name__ == "__main__":
    sys.exit(main())
