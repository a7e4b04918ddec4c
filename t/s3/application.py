# SPDX-License-Identifier: MPL-2.0
"""A photo gallery that was written for MinIO: application.py ENDPOINT

Its key reaches the buckets photos and thumbs. A browser uploads from the gallery's own origin, a
webhook makes the thumbnails, and a phone gets a temporary credential. Each run serves one visitor,
and prints the number of photos of all runs. Only the endpoint can be configured.
"""
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
import json
from pathlib import Path
import queue
import subprocess
import sys
import threading
from urllib.parse import unquote_plus
import uuid

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

ADDRESS = ("127.0.0.1", 8000)
FOLDER = f"visitors/{uuid.uuid4()}/"
PAGE = """<!doctype html><meta charset=utf-8><title>Gallery</title><input type=file><output></output><script>
const links = %s;
async function send(url, options) {
    const reply = await fetch(url, options);
    if (!reply.ok)
        throw new Error(await reply.text());
    return reply;
}
async function upload(file) {
    const put = await send(links.put, {method: "PUT", body: file});
    const form = new FormData();
    for (const [name, value] of [...Object.entries(links.post.fields), ["file", file]])
        form.append(name, value);
    await send(links.post.url, {method: "POST", body: form});
    return `${put.headers.get("ETag")} ${await (await send(links.get)).text()}`;
}
document.querySelector("input").onchange = async event =>
    document.querySelector("output").value = await upload(event.target.files[0]).catch(String);
</script>"""


def connect(service, key="gallery", secret="gallery-password", token=None):
    return boto3.client(service, endpoint_url=sys.argv[1], region_name="us-east-1", aws_access_key_id=key,
                        aws_secret_access_key=secret, aws_session_token=token,
                        config=Config(signature_version="s3v4" if service == "s3" else "v4"))


s3 = connect("s3")
events = queue.Queue()


class Site(BaseHTTPRequestHandler):
    def reply(self, body=""):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(body.encode())

    do_HEAD = reply

    def do_GET(self):
        photo = {"Bucket": "photos", "Key": FOLDER + "café 1.jpg"}
        self.reply(PAGE % json.dumps({"put": s3.generate_presigned_url("put_object", photo),
                                      "get": s3.generate_presigned_url("get_object", photo),
                                      "post": s3.generate_presigned_post("photos", FOLDER + "form.jpg")}))

    def do_POST(self):
        events.put((self.headers["Authorization"], self.rfile.read(int(self.headers["Content-Length"]))))
        self.reply()

    def log_message(self, *_):
        pass


def denied(call, **arguments):
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"] == "AccessDenied"
    return False


def keys(client, bucket, prefix):
    return [entry["Key"] for entry in client.list_objects_v2(Bucket=bucket, Prefix=prefix).get("Contents", [])]


def upload_from_browser():
    shown = subprocess.check_output(["node", Path(__file__).with_suffix(".mjs"), "http://%s:%d/" % ADDRESS], text=True)
    stored = s3.head_object(Bucket="photos", Key=FOLDER + "café 1.jpg")
    assert (shown.strip(), stored["ContentType"]) == (stored["ETag"] + " a sunset", "image/jpeg"), shown


def upload_from_phone():
    policy = {"Version": "2012-10-17", "Statement": [
        {"Effect": "Allow", "Action": ["s3:PutObject", "s3:GetObject"], "Resource": f"arn:aws:s3:::photos/{FOLDER}*"},
        {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::photos",
         "Condition": {"StringLike": {"s3:prefix": FOLDER + "*"}}}]}
    given = connect("sts").assume_role(RoleArn="arn:xxx:xxx:xxx:xxxx", RoleSessionName="phone", DurationSeconds=900,
                                       Policy=json.dumps(policy))["Credentials"]
    phone = connect("s3", given["AccessKeyId"], given["SecretAccessKey"], given["SessionToken"])
    phone.put_object(Bucket="photos", Key=FOLDER + "phone.jpg", Body=b"a beach")
    assert len(keys(phone, "photos", FOLDER)) == 3
    assert denied(phone.put_object, Bucket="photos", Key="visitors/other.jpg")
    assert denied(phone.delete_object, Bucket="photos", Key=FOLDER + "phone.jpg")
    assert denied(phone.list_objects_v2, Bucket="thumbs")


def make_thumbnails():
    missing = set(keys(s3, "photos", FOLDER))
    while missing:
        authorization, body = events.get(timeout=300)
        assert authorization == "Bearer webhook-password", authorization
        for record in json.loads(body)["Records"]:
            described = record["s3"]["object"]
            key = unquote_plus(described["key"])
            assert record["eventName"].startswith("s3:ObjectCreated:"), record
            photo = s3.get_object(Bucket=record["s3"]["bucket"]["name"], Key=key, VersionId=described["versionId"])
            assert (photo["ETag"].strip('"'), photo["ContentLength"]) == (described["eTag"], described["size"]), record
            s3.put_object(Bucket="thumbs", Key=key, Body=photo["Body"].read()[:3])
            missing.discard(key)


def main():
    threading.Thread(target=ThreadingHTTPServer(ADDRESS, Site).serve_forever, daemon=True).start()
    assert [bucket["Name"] for bucket in s3.list_buckets()["Buckets"]] == ["photos", "thumbs"]
    assert denied(s3.put_object, Bucket="invoices", Key="new") and denied(s3.list_objects_v2, Bucket="invoices")
    upload_from_browser()
    upload_from_phone()
    make_thumbnails()
    photos = keys(s3, "photos", "visitors/")
    assert photos == keys(s3, "thumbs", "visitors/")
    print(len(photos), "photos")


main()
