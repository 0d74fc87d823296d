"""What the tests of transactions, renames and snapshots share. s3_atomic.sh starts their gateways."""

import base64
import functools
import hashlib
import io
import json
import os
import unittest
import uuid
from pathlib import Path
from xml.etree import ElementTree

import waiting
from s3_harness import SECRET, run
from s3_signer import Client

URL = os.environ["S3_URL"]
OTHER_URL = os.environ["S3_OTHER_URL"]  # with HTTPS
WORK = Path(os.environ["S3_WORK"])
LARGE = os.urandom(300_000)
SSE_S3 = {"x-amz-server-side-encryption": "AES256"}
SSE_C = {"x-amz-server-side-encryption-customer-algorithm": "AES256",
         "x-amz-server-side-encryption-customer-key": base64.b64encode(bytes(32)).decode(),
         "x-amz-server-side-encryption-customer-key-md5": base64.b64encode(hashlib.md5(bytes(32)).digest()).decode()}
GOVERNED = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": "2099-01-01T00:00:00Z"}

owner, writer, reader, guest = (Client(URL, name, SECRET) for name in ("AKIATEST", "WRITER", "READER", "GUEST"))
other_gateway = Client(OTHER_URL, "AKIATEST", SECRET)
until = functools.partial(waiting.until, pause=0.05)


def catena(*arguments):
    return run(os.environ["S3_CATENA"], *arguments)


def texts(answer, element):
    return [found.text for found in ElementTree.fromstring(answer.body).iterfind(f".//{{*}}{element}")]


def manifest(operations):
    return json.dumps({"Operations": operations}).encode() + b"\n"


def transact(*operations, values=b"", client=owner, **options):
    return client.request("POST", parameters={"catena-transaction": ""}, body=manifest(operations) + values, **options)


def multi_get(*operations, client=owner, **options):
    return client.request("POST", parameters={"catena-multi-get": ""}, body=manifest(operations), **options)


def results(answer):
    assert answer.status == 200, answer.body
    body = io.BytesIO(answer.body)
    found = [result | {"Body": body.read(result.get("Size", 0))} for result in json.loads(body.readline())["Results"]]
    assert body.read() == b""
    return found


def audit_lines(answer, count):
    def find():
        lines = [line for line in (WORK / "audit").read_text().split("\n")[:-1] if answer.headers["x-amz-request-id"] in line]
        return len(lines) >= count and [json.loads(line) for line in lines]
    return until("the audit log has the request", find)


class Case(unittest.TestCase):
    """Starts with an empty bucket."""

    def setUp(self):
        self.bucket = self.new_bucket()

    def new_bucket(self, name=None, is_locked=False):
        name = name or f"test-{uuid.uuid4().hex[:8]}"
        self.ok(owner.request("PUT", name, headers={"x-amz-bucket-object-lock-enabled": str(is_locked)}))
        return name

    def ok(self, answer):
        self.assertLess(answer.status, 300, answer.body)
        return answer

    def refused(self, answer, status, code, **members):
        self.assertEqual(answer.status, status, answer.body[:500])
        if answer.headers["content-type"] == "application/json":
            error = json.loads(answer.body)["Error"]
        else:
            error = {element.tag: element.text for element in ElementTree.fromstring(answer.body)}
        self.assertEqual({name: error.get(name) for name in ("Code", *members)}, {"Code": code, **members}, error)
        return error["Message"]

    def put(self, key, body=b"old", headers=None):
        return self.ok(owner.request("PUT", self.bucket, key, headers=headers, body=body))

    def put_in_parts(self, key, parts, headers=None):
        upload = {"uploadId": texts(owner.request("POST", self.bucket, key, {"uploads": ""}, headers), "UploadId")[0]}
        listed = ""
        for number, part in enumerate(parts, 1):
            etag = self.ok(owner.request("PUT", self.bucket, key, upload | {"partNumber": str(number)}, body=part)).etag()
            listed += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        self.ok(owner.request("POST", self.bucket, key, upload, body=f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode()))

    def get(self, key, headers=None):
        return self.ok(owner.request("GET", self.bucket, key, headers=headers))

    def state(self, bucket=None):
        bucket = bucket or self.bucket
        return {key: self.ok(owner.request("GET", bucket, key)).body for key in texts(self.ok(owner.request("GET", bucket)), "Key")}

    def configure(self, name, document):
        self.ok(owner.request("PUT", self.bucket, None, {name: ""}, body=document.encode()))

    def rule(self, effect, actions, path="/*", who=None, **conditions):
        return {"Effect": effect, "Action": [f"s3:{action}" for action in actions.split()], "Resource": f"arn:aws:s3:::{self.bucket}{path}",
                **({"Principal": {"AWS": f"arn:aws:iam:::user/{who.access_key}"}} if who else {}),
                **({"Condition": conditions} if conditions else {})}

    def policy(self, *rules):
        self.configure("policy", json.dumps({"Version": "2012-10-17", "Statement": [{"Principal": "*"} | rule for rule in rules]}))

    def key(self, key, headers=None, **members):
        return {"Bucket": self.bucket, "Key": key, "Headers": headers or {}, **members}

    def op(self, action, key, headers=None, **members):
        value = {"Value": "new"} if action == "Put" and "Size" not in members else {}
        return self.key(key, headers, Action=action, **(value | members))

    def rename(self, source, target, headers=None, client=owner):
        return client.request("PUT", self.bucket, target, {"renameObject": ""}, {"x-amz-rename-source": source} | (headers or {}))

    def manage(self, method, name=None, client=owner):
        return client.request(method, self.bucket, None, {"catena-snapshots": ""} | ({} if name is None else {"snapshotName": name}))

    def snapshot(self, name="cut"):
        return texts(self.ok(self.manage("PUT", name)), "Alias")[0]
