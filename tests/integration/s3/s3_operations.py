"""A request for each operation in docs/reference/s3-actions.md, for the tests of policies."""

import base64
import hashlib
import hmac
import json
import pathlib
import re

from s3_harness import SECRET, check, expect

MANUAL = pathlib.Path(__file__).parent / "../../../docs/reference/s3-actions.md"
LOCKED = {"x-amz-bucket-object-lock-enabled": "true"}
HOLD_ON, HOLD_OFF = (f"<LegalHold><Status>{status}</Status></LegalHold>".encode() for status in ("ON", "OFF"))
RETENTION = b"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2099-01-01T00:00:00Z</RetainUntilDate></Retention>"


def tagging(value):
    return f"<Tagging><TagSet><Tag><Key>class</Key><Value>{value}</Value></Tag></TagSet></Tagging>".encode()


def sign_v2(text):
    return base64.b64encode(hmac.new(SECRET.encode(), text.encode(), hashlib.sha1).digest()).decode()


def form(client, bucket, fields):
    """Signed with version 2."""
    conditions = [{"bucket": bucket}] + [["starts-with", "$" + name, ""] for name in fields]
    policy = base64.b64encode(json.dumps({"expiration": "2099-01-01T00:00:00Z", "conditions": conditions}).encode()).decode()
    fields = fields | {"AWSAccessKeyId": client.access_key, "policy": policy, "signature": sign_v2(policy)}
    body = "".join(f'--B\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in fields.items())
    body += '--B\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\nform\r\n--B--\r\n'
    return client.send("POST", "/" + bucket, {"host": client.url.netloc, "content-type": "multipart/form-data; boundary=B"}, body.encode())


def manual_rows():
    rows = re.findall(r"^\| (\w+) \| `(\w+) /bucket(/key)?\??([^`]*)` \|([^|]*)\|([^|]*)\|$", MANUAL.read_text(), re.M)
    check("the manual has the table", len(rows) > 70, len(rows))
    for *request, plain, of_version in rows:
        for cell, has_version in ((plain, False), (of_version, True)):
            if actions := cell.replace(",", " ").split():
                yield *request, has_version, actions


def each_operation(owner, bucket):
    """Yields name, actions and status(client). The bucket has object lock and the object "source"."""
    bodies = {"PutObjectTagging": tagging("a"), "PutObjectLegalHold": HOLD_ON, "PutObjectRetention": RETENTION}
    for name, method, key, query, has_version, actions in manual_rows():
        parameters = dict([(query + "=").split("=")[:2]]) if query else {}
        headers = {"x-amz-copy-source": bucket + "/source"} if "Copy" in name else {}
        if key:
            version = expect("put", owner.request("PUT", bucket, name, body=b"none"), 200).headers["x-amz-version-id"]
            parameters |= {"versionId": version} if has_version else {}
        if query == "uploadId":
            created = owner.request("POST", bucket, name, {"uploads": ""}).body.decode()
            parameters = {"uploadId": re.search("<UploadId>(.*)</UploadId>", created)[1]} | ({"partNumber": "1"} if method == "PUT" else {})

        def status(client, name=name, method=method, key=key, parameters=parameters, headers=headers):
            if name == "PostObject":
                return form(client, bucket, {"key": name}).status
            return client.request(method, bucket, name if key else None, parameters, headers, bodies.get(name, b"")).status

        yield name, actions, status
