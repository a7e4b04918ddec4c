# SPDX-License-Identifier: MPL-2.0
"""Compares dfs with MinIO under everyday clients. Usage: minio_clients.py MINIO-URL DFS-URL mc|python|javascript.

Each row runs against both servers, and must have the same result. A row that ends with "## TEXT" must
differ instead: dfs must refuse it, and the section of the reference on MinIO's clients must contain TEXT.
"""
import http.client
import json
import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

SERVERS = {"minio": sys.argv[1], "dfs": sys.argv[2]}
KEY, SECRET = os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]
HERE = Path(__file__).parent
REFERENCE = (HERE / "../../doc/reference/s3.md").read_text().partition("## MinIO's clients")[2].partition("\n## ")[0]
assert all(url.startswith("http://127.0.0.1:") for url in SERVERS.values())

# $B, $V and $L are buckets of the tested server, and $M is a bucket of MinIO. The result of a row is its exit
# status and its output. `q` discards the output of mc. The rows build on each other.
COMMANDS = r"""
q mb $B $M && q mb --with-versioning $V && q mb --with-lock $L
q mirror -a tree $B/t && q mirror -a $B/t out && diff -r tree out && stat -c '%a %Y' out/f
q cp -a $B/t/f kept && stat -c '%a %Y' kept
q cp -a tree/f $B/moved && q mv -a $B/moved moved && cat moved && ! q stat $B/moved
q cp --attr 'a=b;Cache-Control=no-cache' --tags k=v tree/f $B/t/marked && q mirror -a $B/t $M/out && describe $M/out/marked
q mirror -a $M/out $B/back && describe $B/back/marked
q cp -a $B/t/marked $B/copy && describe $B/copy
q rm $B/t/marked && q mirror --overwrite --remove $B/t $M/out && mc find $M/out --print {base}
watches $B/t watched 1
watches $B/t $M/watched 2
watches $M/out $B/watched 3
q event add $B $ARN --event put,ilm && mc event ls $B && q event rm $B $ARN --event put,ilm && mc event ls $B
q event add -p $B $ARN --event put && q event add -p $B $ARN --event put && mc event ls $B && q event rm --force $B
q event add $B $ARN --event replica,scanner && mc event ls $B && q event rm --force $B
q event add $B $ARN --event get ## `--event get`
q cp tree/f $V/f && q rm $V/f && q undo $V/f && mc cat $V/f
mc cat --offset 1 $B/t/f && mc head -n 1 $B/t/f
q cp --storage-class REDUCED_REDUNDANCY --checksum CRC32C tree/f $B/class && describe $B/class
q cp --retention-mode governance --retention-duration 1d --legal-hold on tree/f $L/f && q cp -a $L/f locked && ! q rm --versions --force $L/f
mc share download --json $B/t/f | jq_field share | xargs curl -fsS
q cp tree/f $B/purged && q rm --force --purge $B/purged ## `--purge`
q cp tree.zip $B/a.zip && mc cat --zip $B/a.zip/tree/f ## `--zip`
"""
LONG_COMMANDS = r"""
q cp -r -a $B/t/ recursive && diff -r tree/d recursive/d
q cp -a $B/t/f $M/f && q mv -a $M/f $B/returned && mc cat $B/returned
head -c 20000000 /dev/zero >large && q cp -a large $B/large && q cp -a $B/large $M/large && q mv -a $M/large $B/large2 && mc cat $B/large2 | cmp - large
echo piped | q pipe --attr a=b --tags k=v $B/piped && describe $B/piped
q put tree/f $B/put && q get $B/put fetched && cat fetched
q cp --md5 --disable-multipart tree/f $B/md5 && q od if=$B/md5 of=od parts=1 && cat od
mc diff tree $B/t | wc -l && mc du $B/t | cut -f 1,2 && mc tree --files $B/t | tail -n +2
mc find $B --metadata a=b --print {base} && mc find $B --tags k=v --print {base}
q tag set $B/put a=b && describe $B/put && q tag remove $B/put && q tag set $B c=d && q tag list $B && q tag remove $B
q cp tree/d/* $V/f && mc ls --versions $V/f | wc -l && q cp -a --version-id "$(mc ls --json --versions $V/f | tail -n 1 | jq_field versionId)" $V/f first && cat first
q version suspend $V && q version enable $V && q version info $V
q version enable --excluded-prefixes tmp/ $V ## `--excluded-prefixes`
q ilm rule add --expire-days 9 --noncurrent-expire-days 3 $V && mc ilm rule export $V >rules && q ilm rule import $B <rules && q ilm rule rm --all --force $B
q retention set --default governance 1d $L && q retention info --default $L && q legalhold clear $L/f && q rm --bypass --versions --force $L/f
q anonymous set download $B/t && q anonymous links $B/t && q anonymous set none $B/t
mc share upload --json $B/shared | jq_field share | sed 's|<FILE>|tree/f -fsS|' | sh && mc cat $B/shared
q ls --incomplete $B && q rm --incomplete --recursive --force $B && q stat $B && q ready ${B%/*}
echo a,b >t.csv && q cp t.csv $B && mc sql --query 'select * from S3Object' $B/t.csv 2>&1 | { ! grep -i 'error\|unable'; } ## `mc sql`
q quota set --size 1GiB $B ## `mc quota`
q rb --force $B $V
"""
FUNCTIONS = r"""
q () { mc "$@" >&2; }
jq_field () { sed -n "s/.*\"$1\":\"\([^\"]*\)\".*/\1/p" | sed 's/\\u0026/\&/g; s/\\u003c/</g; s/\\u003e/>/g'; }
describe () {
    mc stat "$1" | grep -E '^(Size|ETag)|X-Amz-(Meta-A|Storage)|Cache' | tr -d ' ' | sort && mc tag list --json "$1" | grep -o '"tagset":{[^}]*}' | cat
}
# watches SOURCE TARGET NUMBER: succeeds when mc has copied an old object and a new one, and fails at its first error.
watches () {
    mc mirror --watch "$1" "$2" >watch.out 2>&1 &
    until q stat "$2/f"; do ! grep '<ERROR>' watch.out >&2 || return; done
    until echo new | q pipe "$1/new-$3" && q stat "$2/new-$3"; do ! grep '<ERROR>' watch.out >&2 || return; done
}
"""

# A row has the method, the signed parameters, and optionally a header that the sender adds.
REQUESTS = """
PUT -
PUT response-content-type=a/b
PUT Content-Type=a/b
PUT content-type=a/b
PUT Cache-Control=no-cache&Content-Disposition=inline
PUT filename=x
PUT x-amz-meta-a=b
PUT - Content-Type:a/b
PUT - x-amz-acl:private ## `x-amz-acl`
PUT - x-amz-tagging:a=b ## `x-amz-tagging`
PUT future= ## without a value
PUT If-None-Match=* ## `If-None-Match`
GET -
GET download=
GET 1700000000=
GET v=2&filename=x
GET response-content-type=a/b&response-content-disposition=attachment
GET x-amz-tagging-directive=ACCESS
GET - Range:bytes=1-
HEAD download=
DELETE -
DELETE response-content-type=a/b
"""
# The operations of boto3, with their parameters.
BOTO3 = [
    ("put_object", {}), ("put_object", {"Metadata": {"a": "b"}, "ContentType": "a/b"}), ("head_object", {}), ("delete_object", {}),
    ("get_object", {"ResponseContentType": "a/b", "ResponseContentDisposition": "attachment"}),
]


def rows_of(table):
    return [(row.strip(), reason.strip()) for row, _, reason in (line.partition("##") for line in table.strip().splitlines())]


def run_commands(name, rows):
    tree = Path(f"on-{name}/tree")
    (tree / "d").mkdir(parents=True)
    (tree / "d/ü +%.txt").write_text("odd\n")
    (tree / "f").write_text("data\n")
    (tree / "f").chmod(0o640)
    os.utime(tree / "f", (1e9, 1e9))
    subprocess.run([sys.executable, "-m", "zipfile", "-c", "tree.zip", "tree"], cwd=tree.parent, check=True)
    env = os.environ | {f"MC_HOST_{alias}": url.replace("//", f"//{KEY}:{SECRET}@") for alias, url in SERVERS.items()}
    env |= {"B": f"{name}/plain", "V": f"{name}/versions", "L": f"{name}/locks", "M": f"minio/other-{name}", "MC_UPDATE": "off",
            "MC_CONFIG_DIR": str(tree.parent.resolve() / "config"), "ARN": "arn:minio:sqs:us-east-1:APP:webhook"}
    for row, _ in rows:
        with open(tree.parent / "stdout", "w+") as out, open(tree.parent / "stderr", "w+") as err:
            shell = subprocess.Popen(["sh", "-c", FUNCTIONS + row], cwd=tree.parent, env=env, stdout=out, stderr=err, process_group=0)
            try:
                os.waitid(os.P_PID, shell.pid, os.WEXITED | os.WNOWAIT)
            finally:
                os.killpg(shell.pid, signal.SIGKILL)  # ends a watch
            yield shell.wait() == 0, Path(out.name).read_text(), Path(err.name).read_text()[-400:]


def send(method, url, headers=None):
    parts = urlsplit(url)
    assert parts.hostname == "127.0.0.1", url
    connection = http.client.HTTPConnection(parts.netloc)
    connection.request(method, f"{parts.path}?{parts.query}", b"new" if method == "PUT" else None, headers or {})
    reply = connection.getresponse()
    return reply.status, reply.headers, reply.read()


def connect(name, version="s3v4"):
    import boto3
    from botocore.config import Config
    return boto3.client("s3", endpoint_url=SERVERS[name], region_name="us-east-1", config=Config(signature_version=version))


def observe(s3, bucket, key, method, url, headers):
    """Sends a request for an existing object. The result includes the state of that object afterward."""
    def shown(status, fields, body):
        names = "Content-Type", "Content-Disposition", "Cache-Control", "x-amz-meta-a"
        return (status, [fields[name] for name in names], body) if status in (200, 206) and body else status

    s3.put_object(Bucket=bucket, Key=key, Body=b"old", ContentType="text/old")
    reply = send(method, url, headers)
    after = send("GET", s3.generate_presigned_url("get_object", {"Bucket": bucket, "Key": key}))
    return reply[0] < 300, (shown(*reply), shown(*after)), reply[2][:300]


def presign_python(name, requests):
    from minio import Minio
    client = Minio(urlsplit(SERVERS[name]).netloc, access_key=KEY, secret_key=SECRET, secure=False, region="us-east-1")
    return [client.get_presigned_url(method, bucket, key, extra_query_params=query) for method, bucket, key, query in requests]


def presign_javascript(name, requests):
    return subprocess.check_output(["node", HERE / "presign.mjs", SERVERS[name], json.dumps(requests)], text=True).split()


def run_requests(name, rows):
    s3, bucket = CLIENTS[name, "s3v4"], sys.argv[3]
    s3.create_bucket(Bucket=bucket)
    words = [row.split() for row, _ in rows if not row.startswith("boto3")]
    requests = [(row[0], bucket, f"ü +{i}", dict(parse_qsl(row[1].strip("-"), True))) for i, row in enumerate(words)]
    for row, request, url in zip(words, requests, globals()[f"presign_{bucket}"](name, requests), strict=True):
        yield observe(s3, bucket, request[2], row[0], url, dict(header.split(":") for header in row[2:]))
    for version, (operation, parameters) in BOTO3_ROWS:
        url = CLIENTS[name, version].generate_presigned_url(operation, {"Bucket": bucket, "Key": "k"} | parameters)
        headers = {"Content-Type": "a/b", "x-amz-meta-a": "b"} if "Metadata" in parameters else {}
        yield observe(s3, bucket, "k", operation.split("_")[0].upper(), url, headers)


if sys.argv[3] == "mc":
    run, table = run_commands, rows_of(COMMANDS) + (rows_of(LONG_COMMANDS) if os.environ.get("DFS_LONG") else [])
else:
    CLIENTS = {(name, version): connect(name, version) for name in SERVERS for version in ("s3v4", "s3")}
    BOTO3_ROWS = [(version, row) for version in ("s3v4", "s3") for row in BOTO3 if sys.argv[3] == "python"]
    run, table = run_requests, rows_of(REQUESTS) + [(f"boto3 {row}", "") for row in BOTO3_ROWS]
wrong = 0
for (row, reason), theirs, ours in zip(table, *ThreadPoolExecutor().map(lambda name: list(run(name, table)), SERVERS), strict=True):
    if not (theirs[0] and (not ours[0] and reason in REFERENCE if reason else theirs[:2] == ours[:2])):
        print(f"differs: {row}\n    MinIO: {theirs}\n    dfs:   {ours}")
        wrong += 1
print(f"{len(table)} rows, {wrong} unexpected results")
sys.exit(wrong > 0)
