# SPDX-License-Identifier: MPL-2.0
"""Searches for headers, tags and ETags that describe other content: headers.py ENDPOINT WEB BUCKET SEED ROUNDS

Each round runs every operation once, in random order and on random keys. After each, a model predicts
all objects. The cluster is mounted at ./mnt, and ./cookies has a web session."""
import hashlib
import os
import random
import shutil
import subprocess
import sys
from collections import namedtuple
from pathlib import Path

import boto3

from cases import refused
from features import dfs, tags_of

endpoint, web, bucket, seed, rounds = sys.argv[1:]
s3 = boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1")
rng = random.Random(seed)
TYPES = {"a.png": "image/png", "b.html": "text/html", "c": "binary/octet-stream"}
# TYPE is None if the key implies it. MARK is the encoding and the metadata. MD5: the ETag is one.
Object = namedtuple("Object", "data type mark tag md5", defaults=(None, None, None, False))
objects, versions, contents = {}, {}, {}
top, mount = f"/{bucket}/d", Path(f"mnt/{bucket}/d")
snapshots = []


def fresh(name="local"):
    """Equal sizes and times leave only the content to tell files apart."""
    data = rng.randbytes(rng.choice((20, 20, 70000)))
    Path(name).write_bytes(data)
    os.utime(name, (1e9, 1e9))
    return data


def at(key):
    return {"Bucket": bucket, "Key": f"d/{key}"}


def op_s3_put(key, _, data=None):
    mark = f"m{rng.randrange(2)}"
    objects[key] = new = Object(fresh() if data is None else data, rng.choice((TYPES[key], TYPES[key], "text/x")), mark, mark, True)
    s3.put_object(**at(key), Body=new.data, ContentType=new.type, ContentEncoding=mark, Metadata={"m": mark}, Tagging=f"t={mark}")


def op_s3_copy(key, source):
    s3.copy_object(**at(key), CopySource=at(source))
    objects[key] = objects[source]._replace(type=objects[source].type or TYPES[source])


def op_put(key, _):
    objects[key] = Object(fresh())
    dfs("put", "local", f"{top}/{key}")


def op_web(key, _):
    objects[key] = Object(fresh())
    subprocess.run(["curl", "-sf", "-b", "cookies", "-H", "X-Dfs: 1", "-T", "local", f"{web}/api/1/file?path={top}/{key}"], check=True)


def op_sync(key, _):
    os.mkdir("tree")
    objects[key] = Object(fresh(f"tree/{key}"))
    os.utime(f"tree/{key}")
    dfs("sync", "tree/", f":{top}")
    shutil.rmtree("tree")


def op_cp(key, source):
    dfs("cp", f"{top}/{source}", f"{top}/{key}")
    objects[key] = objects[source]


def op_cp_across_keys(key, source):
    """The client rewrites such a copy. Its target has the same headers, but other content."""
    op_mount_copy(key, source)
    dfs("cp", f"{top}/{key}", "/Other/file")
    op_mount_tar(key, source)
    dfs("cp", "/Other/file", f"{top}/{key}")
    objects[key] = objects[source]._replace(md5=False)


def op_mv(key, source):
    dfs("mv", f"{top}/{source}", f"{top}/{key}")
    objects[key] = objects[source]
    op_put(source, None)


def op_mount_write(key, _):
    if rng.randrange(2):
        op_s3_put(key, None, b"")
    objects[key] = Object(fresh())
    (mount / key).write_bytes(objects[key].data)


def op_mount_edit(key, _):
    with open(mount / key, "r+b") as file:
        file.write(b"edit")
    objects[key] = Object(b"edit" + objects[key].data[4:])


def op_mount_truncate(key, _):
    objects[key] = Object(objects[key].data[:-1])
    os.truncate(mount / key, len(objects[key].data))


def op_append(key, _):
    old = objects[key]
    data = old.data + fresh()
    dfs("append", "local", f"{top}/{key}")
    objects[key] = Object(data) if old.md5 else old._replace(data=data)


def op_mount_copy(key, source):
    subprocess.run(["cp", "--preserve=xattr", mount / source, mount / key], check=True)
    objects[key] = objects[source]._replace(md5=False)


def op_mount_tar(key, source):
    """Like tar, sets the attributes before it writes the data."""
    data = fresh()
    with open(mount / "new", "wb", buffering=0) as file:
        for name in os.listxattr(mount / source):
            os.setxattr(file.fileno(), name, os.getxattr(mount / source, name))
        for part in data[:10], data[10:]:
            file.write(part)
            os.fsync(file.fileno())
    os.rename(mount / "new", mount / key)
    objects[key] = objects[source]._replace(data=data, md5=False)


def op_snapshot(*_):
    snapshots.append((f"{bucket}-{len(snapshots)}", dict(objects)))
    dfs("--user", "admin", "snapshot", "create", snapshots[-1][0])


def op_restore(*_):
    name, old = rng.choice(snapshots)
    dfs("restore", "--at", name, top)
    objects.update(old)


def op_undelete(key, source):
    op_put(key, None)
    op_put(source, None)
    op_snapshot()
    dfs("rm", "-r", top)
    dfs("restore", "--at", snapshots[-1][0], top)


def op_restore_mode(key, _):
    before = s3.head_object(**at(key))["ETag"]
    op_snapshot()
    dfs("chmod", "666", f"{top}/{key}")
    dfs("restore", "--at", snapshots[-1][0], top)
    assert s3.head_object(**at(key))["ETag"] == before


def op_version_restore(key, _):
    if old := [v for k, v in versions if k == key][:-1]:
        version = rng.choice(old)
        dfs("version", "restore", f"{top}/{key}", version)
        objects[key] = versions[key, version][0]


def check():
    listed = {o["Key"]: o["ETag"] for o in s3.list_objects_v2(Bucket=bucket)["Contents"]}
    for key, want in objects.items():
        got = s3.get_object(**at(key))
        etag = got["ETag"]
        assert got["Body"].read() == want.data, key
        tag = tags_of(s3, bucket, f"d/{key}")["t"] if got.get("TagCount") else None
        found = got["ContentType"], got.get("ContentEncoding"), got["Metadata"].get("m"), tag
        assert found == (want.type or TYPES[key], want.mark, want.mark, want.tag), (key, found, want[1:])
        assert etag == f'"{hashlib.md5(want.data).hexdigest()}"' if want.md5 else etag.endswith('-1"'), (key, etag)
        assert etag == listed[f"d/{key}"], (key, etag, listed)
        assert contents.setdefault(etag, want.data) == want.data, f"{key}: other content had the ETag {etag}"
        if "VersionId" in got:
            versions[key, got["VersionId"]] = want, etag


def check_old_etags():
    for key, want in objects.items():
        stale = rng.choice([etag for etag, data in contents.items() if data != want.data])
        refused(412, "PreconditionFailed", s3.put_object, **at(key), IfMatch=stale)
    pages = s3.get_paginator("list_object_versions").paginate(Bucket=bucket)
    listed = {(v["Key"][2:], v["VersionId"]): v["ETag"] for page in pages for v in page.get("Versions", [])}
    for (key, version), (_, etag) in versions.items():
        assert listed[key, version] == etag == s3.head_object(**at(key), VersionId=version)["ETag"], (key, version)


def search():
    operations = [f for name, f in globals().items() if name.startswith("op_")]
    for key in TYPES:
        op_put(key, None)
    op_snapshot()
    for _ in range(int(rounds)):
        for operation in rng.sample(operations, len(operations)):
            keys = rng.sample(list(TYPES), 2)
            for key in keys:
                if rng.randrange(2):
                    op_s3_put(key, None)
            print(operation.__name__, *keys, flush=True)
            operation(*keys)
            check()
    check_old_etags()


search()
