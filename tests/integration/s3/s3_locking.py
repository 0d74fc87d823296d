"""Requests about versions and their locks, for the checks that make them."""

import datetime
import json
import re

from s3_harness import SECRET, expect
from s3_signer import Client

BYPASS = {"x-amz-bypass-governance-retention": "true"}
HOLD = {"x-amz-object-lock-legal-hold": "ON"}
DAY = 86400


def date(seconds):
    """So long from now, as answers write it."""
    then = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
    return then.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def retained(mode, until):
    return {"x-amz-object-lock-mode": mode, "x-amz-object-lock-retain-until-date": until}


def element(answer, name):
    found = re.search(f"<{name}>(.*?)</{name}>", answer.body.decode())
    return found and found[1]


class Bucket:
    """As one access key sees it; None: without a signature. A version is a pair of key and id."""

    def __init__(self, endpoint, name, who="AKIATEST"):
        self.client = Client(endpoint, who, SECRET)
        self.name = name
        self.who = who

    def ask(self, method, key=None, sub=None, body="", headers=None, **parameters):
        if isinstance(key, tuple):
            key, parameters["versionId"] = key
        if sub:
            parameters[sub] = ""
        client = self.client
        if self.who is not None:
            return client.request(method, self.name, key, parameters, headers, body.encode())
        target = f"{client.path(self.name, key)}?{client.query(parameters)}"
        return client.send(method, target, {"host": client.url.netloc, **(headers or {})}, body.encode())

    def create_locked(self):
        expect("a bucket with object lock", self.ask("PUT", headers={"x-amz-bucket-object-lock-enabled": "true"}), 200)

    def put(self, key, headers=None, body="kept"):
        return key, expect(f"put {key}", self.ask("PUT", key, body=body, headers=headers), 200).headers["x-amz-version-id"]

    def upload(self, key, headers=None, before_completion=lambda: None):
        begun = self.ask("POST", key, "uploads", headers=headers)
        if begun.status != 200:
            return begun
        upload = element(begun, "UploadId")
        etag = self.ask("PUT", key, body="part", uploadId=upload, partNumber="1").etag()
        before_completion()
        parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
        return self.ask("POST", key, body=parts, uploadId=upload)

    def post(self, key, fields):
        """A form without a signature."""
        body = "".join(f'--edge\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
                       for name, value in {"key": key, **fields}.items())
        body += '--edge\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\nform\r\n--edge--\r\n'
        return self.ask("POST", body=body, headers={"content-type": "multipart/form-data; boundary=edge"})

    def protection(self, version):
        headers = expect("head", self.ask("HEAD", version), 200).headers
        return {name: value for name, value in headers.items() if "object-lock" in name}

    def retain(self, version, mode=None, until=None, headers=None):
        terms = f"<Mode>{mode}</Mode><RetainUntilDate>{until}</RetainUntilDate>" if mode else ""
        return self.ask("PUT", version, "retention", f"<Retention>{terms}</Retention>", headers)

    def hold(self, version, status):
        return self.ask("PUT", version, "legal-hold", f"<LegalHold><Status>{status}</Status></LegalHold>")

    def delete_many(self, versions, headers=None, more=""):
        items = "".join(f"<Object><Key>{key}</Key><VersionId>{identity}</VersionId>{more}</Object>" for key, identity in versions)
        return self.ask("POST", None, "delete", f"<Delete>{items}</Delete>", headers)

    def versioning(self, status):
        return self.ask("PUT", None, "versioning", f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>")

    def configure(self, default="", enabled="Enabled"):
        rule = f"<Rule><DefaultRetention>{default}</DefaultRetention></Rule>" if default else ""
        return self.ask("PUT", None, "object-lock",
                        f"<ObjectLockConfiguration><ObjectLockEnabled>{enabled}</ObjectLockEnabled>{rule}</ObjectLockConfiguration>")

    def policy(self, *statements):
        usual = {"Effect": "Allow", "Principal": "*", "Resource": f"arn:aws:s3:::{self.name}/*"}
        return self.ask("PUT", None, "policy", json.dumps({"Version": "2012-10-17", "Statement": [usual | one for one in statements]}))
