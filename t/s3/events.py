# SPDX-License-Identifier: MPL-2.0
"""The steps of t/5297-events.t that use boto3. Usage: events.py STEP ARGUMENT..."""
import json
import os
import re
import subprocess
import sys

import boto3
from botocore.exceptions import ClientError

ARN = "arn:minio:sqs::APP:webhook"


def connect(endpoint):
    assert endpoint.startswith("http://127.0.0.1:")
    return boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1")


def produce(endpoint):
    """Causes nine events, of every kind."""
    s3 = connect(endpoint)
    odd = {"Bucket": "same", "Key": 'a/ü b+~%20"&.txt'}
    s3.put_object(**odd, Body=b"x", ContentType="text/x", Metadata={"my-name": "a b+\\c"}, CacheControl="no-cache")
    s3.copy_object(Bucket="same", Key="copy", CopySource=odd)
    s3.put_object(Bucket="same", Key="empty")
    form = s3.generate_presigned_post("same", "form", {"Content-Type": "text/y"}, [{"Content-Type": "text/y"}])
    fields = [word for name, value in form["fields"].items() for word in ("--form-string", f"{name}={value}")]
    subprocess.run(["curl", "-fsS", *fields, "-F", "file=@small", form["url"]], check=True)
    parts = {"Bucket": "same", "Key": "parts"}
    parts["UploadId"] = s3.create_multipart_upload(**parts, ContentType="text/z")["UploadId"]
    etag = s3.upload_part(**parts, PartNumber=1, Body=b"y" * 100000)["ETag"]
    s3.complete_multipart_upload(**parts, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
    s3.delete_object(**odd)
    s3.put_bucket_versioning(Bucket="same", VersioningConfiguration={"Status": "Enabled"})
    version = s3.put_object(Bucket="same", Key="versions", Body=b"z")["VersionId"]
    s3.delete_object(Bucket="same", Key="versions")
    s3.delete_object(Bucket="same", Key="versions", VersionId=version)


def normalize(path):
    """Prints the requests in PATH, without the values that differ between servers."""
    varying = {"eventTime": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z", "sequencer": "[0-9A-F]{16}", "versionId": ".+"}
    varying |= dict.fromkeys(("sourceIPAddress", "x-amz-id-2", "x-amz-request-id", "x-minio-deployment-id", "host",
                              "x-minio-origin-endpoint", "userAgent", "Host", "User-Agent", "Content-Length"), ".*")

    def blank(fields):
        fields = {name: value for name, value in fields.items() if name not in ("time", "Accept", "content-length")}
        return fields | {name: bool(re.fullmatch(varying[name], fields[name])) for name in varying.keys() & fields}

    requests = [json.loads(line, object_hook=blank) for line in open(path) if '"Key": "same/' in line]
    requests = list({json.dumps(request): request for request in requests}.values())  # delivery may repeat
    requests.sort(key=lambda request: (request["body"]["Key"], request["body"]["EventName"]))
    for request in requests:
        text = json.dumps(request, indent=1, sort_keys=True)
        is_form = request["body"]["Key"] == "same/form"  # MinIO omits the principal of a form
        print(text.replace(os.environ["AWS_ACCESS_KEY_ID"], "" if is_form else "KEY"))


def documents(endpoint):
    s3 = connect(endpoint)

    def rule(**changes):
        return {"Id": "a&b", "QueueArn": ARN, "Events": ["s3:ObjectCreated:Put"]} | changes

    def filtered(*pairs):
        return rule(Filter={"Key": {"FilterRules": [{"Name": name, "Value": value} for name, value in pairs]}})

    def put(rules, kind="QueueConfigurations"):
        try:
            s3.put_bucket_notification_configuration(Bucket="rules", NotificationConfiguration={kind: rules})
        except ClientError as error:
            return str(error)
        return ""

    good = [filtered(("prefix", "ü <"), ("suffix", ".x"))] + [rule(Id=str(i)) for i in range(99)]
    assert put(good) == ""
    for words, *arguments in (
            ("100 rules", good + [rule()]),
            ("amqp", [rule(QueueArn="arn:minio:sqs::APP:amqp")]),
            ("PutTagging", [rule(Events=["s3:ObjectCreated:PutTagging"])]),
            ("one prefix", [filtered(("prefix", "a"), ("prefix", "b"))]),
            ("a*b", [filtered(("prefix", "a*b"))]),
            ("too long", [filtered(("suffix", "a" * 1025))]),
            ("TopicConfiguration", [{"TopicArn": ARN, "Events": ["s3:ObjectCreated:*"]}], "TopicConfigurations")):
        assert words in (reply := put(*arguments)), (words, reply)
    assert s3.get_bucket_notification_configuration(Bucket="rules")["QueueConfigurations"] == good


globals()[sys.argv[1]](*sys.argv[2:])
