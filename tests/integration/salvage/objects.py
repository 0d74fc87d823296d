"""Writes encrypted objects and versions to the bucket "data", and the files that a salvage should make of them.

objects.py URL FOLDER before|after     before and after the snapshot "cut"
"""

import os
import re
import shutil
import sys
from pathlib import Path

from s3_signer import Client

ENCRYPTED = {"x-amz-server-side-encryption": "AES256"}
MIB = 1 << 20
client = Client(sys.argv[1], "AKIATEST", "secret-of-the-test")
folder = Path(sys.argv[2])


def request(method, key, **options):
    answer = client.request(method, "data", key, **options)
    assert answer.status in (200, 204), (method, key, answer.status, answer.body)
    return answer


def expect(path, body):
    (folder / path).parent.mkdir(parents=True, exist_ok=True)
    (folder / path).write_bytes(body)


def retire(key):
    """The current version is about to become an older one."""
    if (folder / "data" / key).exists():
        version = request("HEAD", key).headers["x-amz-version-id"]
        expect(f"_versions/data/{key}/{version}", (folder / "data" / key).read_bytes())
        (folder / "data" / key).unlink()


def put(key, size, headers=ENCRYPTED):
    retire(key)
    body = os.urandom(size)
    request("PUT", key, headers=headers, body=body)
    expect(f"data/{key}", body)


def put_in_parts(key, sizes):
    retire(key)
    begun = request("POST", key, parameters={"uploads": ""}, headers=ENCRYPTED)
    upload = re.search(rb"<UploadId>(.*?)</UploadId>", begun.body).group(1).decode()
    bodies = [os.urandom(size) for size in sizes]
    parts = ""
    for number, body in enumerate(bodies, 1):
        etag = request("PUT", key, parameters={"partNumber": str(number), "uploadId": upload}, body=body).headers["etag"]
        parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
    document = f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>"
    request("POST", key, parameters={"uploadId": upload}, body=document.encode())
    expect(f"data/{key}", b"".join(bodies))


def delete(key):
    retire(key)
    request("DELETE", key)


if sys.argv[3] == "before":
    for length in (0, 1, 600, 40000, 65537, MIB - 1, MIB, 2 * MIB + 3):
        put(f"sizes/{length}", length)
    put("plain", 300001, headers={"content-type": "text/x-salvaged"})
    put_in_parts("parts", (5 * MIB + 1, 70000))
    for name in ("replaced", "replaced", "deleted"):
        put(name, 200000)
    shutil.copytree(folder / "data", folder / "data@cut")
else:
    put("replaced", 100)
    put("later", 400000)
    delete("deleted")
