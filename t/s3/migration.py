# SPDX-License-Identifier: MPL-2.0
"""What applications that come from MinIO rely on: migration.py ENDPOINT [CASE...]

The cases run as those of cases.py do."""
import random

from cases import LONG, keys_of, main, model
from features import dfs


def case_only_content_and_names_change_the_times(s3, bucket):
    def times():
        found = {o["Key"]: o["LastModified"] for o in s3.list_objects_v2(Bucket=bucket)["Contents"]}
        for key, time in found.items():
            assert s3.head_object(Bucket=bucket, Key=key)["LastModified"] == time.replace(microsecond=0)
        return found | {b["Name"]: b["CreationDate"] for b in s3.list_buckets()["Buckets"]}

    for key in "d/", "d/k":
        s3.put_object(Bucket=bucket, Key=key)
    before = times()
    dfs("admin", "policy", "create", "other", "--replicas", "1")
    dfs("admin", "policy", "assign", "-r", "other", f"/{bucket}")
    dfs("chmod", "600", f"/{bucket}/d/k")
    s3.put_object_tagging(Bucket=bucket, Key="d/k", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
    for key in "new", "d/new", "d/k/below":
        s3.put_object(Bucket=bucket, Key=key)
        s3.delete_object(Bucket=bucket, Key=key)
    assert times() == before
    s3.put_object(Bucket=bucket, Key="d/k", Body=b"new")
    written = times()["d/k"]
    dfs("chmod", "644", f"/{bucket}/d/k")
    dfs("mv", f"/{bucket}/d/k", f"/{bucket}/d/m")
    assert before["d/k"] < written < times()["d/m"]


def case_listings_of_escaped_keys_match_a_model(s3, bucket):
    rng = random.Random(1)
    pieces = ["a", "b", "-", ".", "/", "/", "/", "0", "%", "%~", "%=", "%+", "x" * 252, "x"]
    keys = {"".join(rng.choices(pieces, k=rng.randint(1, 5)))[:1024] for _ in range(1500 if LONG else 80)}
    keys = sorted(keys | {"x" * n + end for n in range(253, 257) for end in ("", "/a")})
    for key in keys:
        s3.put_object(Bucket=bucket, Key=key, Body=rng.choice([b"", b"data"]))
    assert keys_of(s3, bucket)[0] == keys
    for _ in range(3000 if LONG else 60):
        key, delimiter = rng.choice(keys), rng.choice(["", "/", "/", "a", "%", "//"])
        prefix = key[:rng.choice([0, 1, rng.randint(0, len(key))])]
        after = rng.choice(["", key, key[:-1], rng.choice(keys)])
        objects, prefixes = model([k for k in keys if k > after], prefix, delimiter)
        page = {"PageSize": 1 + len(objects + prefixes) // 3}
        found = keys_of(s3, bucket, Prefix=prefix, Delimiter=delimiter, StartAfter=after, PaginationConfig=page)
        assert found == (objects, [p for p in prefixes if p != after]), (prefix, delimiter, after)


if __name__ == "__main__":
    main(globals())
