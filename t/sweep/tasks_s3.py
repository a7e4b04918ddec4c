# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for the S3 API."""
from xml.etree import ElementTree

from engine import LARGE, SMALL, Failed, main
from faults import BrokerFaults
from gateway import enable_versioning, make_confidential, s3, task
from state import digest

LABELS = {"x-amz-tagging": "a=1", "x-amz-meta-color": "red"}
LOCK = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": "2100-01-01T00:00:00Z", "x-amz-object-lock-legal-hold": "ON"}
OBSERVED = ["x-amz-tagging-count", "x-amz-meta-color", "x-amz-server-side-encryption", *LOCK]


class WithoutDenials(BrokerFaults):
    failures = {name: failure for name, failure in BrokerFaults.failures.items() if name != "denial"}


def document(*request, **options):
    root = ElementTree.fromstring(s3(*request, **options)[1])
    for element in root.iter():
        element.tag = element.tag.rpartition("}")[2]
        if element.tag == "Error":
            raise Failed(list(element.itertext()))
    return root


def texts(root, tag):
    return [element.text for element in root.iter(tag)]


# --- observations ---

def describe(place, version):
    if version.tag == "DeleteMarker":
        return "marker"
    headers, body = s3("GET", f"{place.top}/{version.findtext('Key')}", {"versionId": version.findtext("VersionId")})
    return digest(body), *(headers[name] for name in OBSERVED)


def uploads(place):
    return document("GET", place.top, {"uploads": ""}).findall("Upload")


def parts(place, upload):
    return texts(document("GET", f"{place.top}/hr/k", {"uploadId": upload}), "Size")


def objects(place, merge=False):
    facts = place.state()
    for version in document("GET", place.top, {"versions": ""}):
        if version.tag in ("Version", "DeleteMarker"):
            fact = "count", version.findtext("Key"), describe(place, version)
            facts[fact] = 1 if merge else facts.get(fact, 0) + 1
    return facts | {("upload", n): parts(place, upload.findtext("UploadId")) for n, upload in enumerate(uploads(place))}


def without_repeats(place):
    """S3 cannot recognize a PUT or DELETE that is repeated after a lost reply, so an equal version or marker follows."""
    return objects(place, merge=True)


# --- buckets ---

def plain(place):
    place.headers = LABELS
    make_confidential(place, "hr")
    for key, body in {"hr/k": b"salaries", "source": LARGE, "d/": b""}.items():
        s3("PUT", f"{place.top}/{key}", body=body, headers=LABELS if body else {})


def versioned(place):
    plain(place)
    enable_versioning(place)
    s3("PUT", place.top, {"object-lock": ""}, b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")
    s3("PUT", f"{place.top}/d/", body=b"newer")
    place.headers = LABELS | LOCK


def uploading(bucket):
    def prepare(place):
        bucket(place)
        create_upload(place)
        put_part(place, b"a part")
    return prepare


def with_marker(place):
    versioned(place)
    s3("DELETE", f"{place.top}/source")


# --- tasks ---

def put(place, body=LARGE[1:]):
    return s3("PUT", f"{place.top}/hr/k", body=body, headers=place.headers)[0]["etag"]


def put_folder(place):
    s3("PUT", f"{place.top}/new/", headers=LABELS | {"if-none-match": "*"})


def copy(place, key):
    return texts(document("PUT", f"{place.top}/{key}", headers=place.headers | {"x-amz-copy-source": f"{place.top}/source"}), "ETag")


def create_upload(place):
    place.upload = {"uploadId": document("POST", f"{place.top}/hr/k", {"uploads": ""}, headers=place.headers).findtext("UploadId")}


def put_part(place, body=LARGE[1:]):
    place.etag = s3("PUT", f"{place.top}/hr/k", place.upload | {"partNumber": 1}, body)[0]["etag"]


def copy_part(place, headers):
    source = {"x-amz-copy-source": f"{place.top}/source", "x-amz-copy-source-if-match": "*"}
    document("PUT", f"{place.top}/hr/k", place.upload | {"partNumber": 1}, headers=source | headers)


def complete(place):
    body = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{place.etag}</ETag></Part></CompleteMultipartUpload>\n"
    return texts(document("POST", f"{place.top}/hr/k", place.upload, body.encode()), "ETag")


def abort(place, upload=None):
    s3("DELETE", f"{place.top}/hr/k", upload or place.upload)


def multipart(place):
    create_upload(place)
    put_part(place)
    return complete(place)


def multipart_again(place):
    for upload in uploads(place):
        abort(place, {"uploadId": upload.findtext("UploadId")})
    return multipart(place)


def delete(place, extra=""):
    keys = "".join(f"<Object><Key>{key}</Key>{extra}</Object>" for key in ("d/", "hr/k", "hr/", "missing"))
    return texts(document("POST", place.top, {"delete": ""}, f"<Delete>{keys}</Delete>\n".encode()), "Key")


def delete_hidden(place):
    body = b"<Delete><Object><Key>source</Key><ETag>other</ETag></Object></Delete>"
    reply = s3("POST", place.top, {"delete": ""}, body)[1]
    if b"<Error>" in reply and b"PreconditionFailed" not in reply:
        raise Failed(reply)
    return reply


def listings(place):
    queries = {"delimiter": "/"}, {"list-type": 2, "prefix": "missing/"}, {"versions": "", "key-marker": "d/", "version-id-marker": "null"}
    return [texts(document("GET", place.top, query), "Key") for query in queries], parts(place, place.upload["uploadId"])


def row(name, prepare, run, observe=objects, **options):
    return task(name, prepare, run, observe=observe, **options)


main([
    row("put", plain, put, paths={"placed"}),
    row("put-carried", plain, lambda place: put(place, SMALL), paths={"carried"}),
    row("put-locked", versioned, put, without_repeats),
    row("put-cut", versioned, put, cut=True),
    row("put-folder", plain, put_folder),
    row("copy", plain, lambda place: copy(place, "copy")),
    row("copy-encrypted", versioned, lambda place: copy(place, "hr/k"), without_repeats),
    row("multipart", plain, multipart, repeat=multipart_again),
    row("multipart-cut", plain, multipart, repeat=multipart_again, cut=True),
    row("copy-part", uploading(plain), lambda place: copy_part(place, {})),
    row("copy-range", uploading(versioned), lambda place: copy_part(place, {"x-amz-copy-source-range": "bytes=1-99"})),
    row("complete-twice", uploading(versioned), lambda place: complete(place) + complete(place)),
    row("abort", uploading(plain), abort),
    row("batch", plain, lambda place: delete(place, "<ETag>*</ETag>")),
    row("batch-cut", plain, delete, cut=True),
    row("batch-markers", versioned, delete, without_repeats),
    row("batch-versions", versioned, lambda place: delete(place, "<VersionId>null</VersionId>")),
    row("batch-condition", with_marker, delete_hidden),
    row("list", uploading(versioned), listings),
    # A denial is the regular reply for the upload of another user, which the listing must omit.
    row("list-uploads", uploading(plain), lambda place: len(uploads(place)), injector=WithoutDenials),
])
