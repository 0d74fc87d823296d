"""The S3 client of invisible.sh. It reads the name of a step from each line, and answers with the bytes that it has written."""

import base64
import hashlib
import http.client
import random
import re
import socket
import sys

from s3_harness import SECRET
from s3_signer import Client, crc32, sha256

MIB = 1 << 20
SNAPSHOT = "data--cut--snap"
SSE = "x-amz-server-side-encryption"
CUSTOMER_KEY = {
    f"{SSE}-customer-algorithm": "AES256",
    f"{SSE}-customer-key": base64.b64encode(b"k" * 32).decode(),
    f"{SSE}-customer-key-md5": base64.b64encode(hashlib.md5(b"k" * 32).digest()).decode(),
}
LOCK = {
    "x-amz-object-lock-mode": "COMPLIANCE",
    "x-amz-object-lock-retain-until-date": "2090-01-01T00:00:00Z",
    "x-amz-object-lock-legal-hold": "ON",
}
# Within a fragment, and across the edges of fragments, chunks and parts.
RANGES = [(0, 0), (1000, 5000), (MIB // 4 - 1, MIB // 4), (MIB // 3 - 9, MIB - 9), (MIB - 1, MIB), (5 * MIB - 5, 5 * MIB + 70000)]
DOWNLOAD_BYTES = 40 * MIB  # more than the gateway and the sockets buffer

client = Client(sys.argv[1], "AKIATEST", SECRET)
generator = random.Random(1)


def request(*arguments, **options):
    answer = client.request(*arguments, **options)
    assert answer.status < 300, (arguments, answer.status, answer.body)
    return answer


def visible(answer):
    """All that a client sees, except what differs between any two requests."""
    return sha256(answer.body), {name: value for name, value in answer.headers.items() if name not in ("date", "x-amz-request-id", "x-amz-id-2")}


class Download:
    """A GET that has begun, and whose client has stopped reading."""

    def __init__(self):
        self.connection = http.client.HTTPConnection(client.url.netloc, timeout=60)
        self.connection.connect()
        self.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 256 << 10)
        self.connection.request("GET", client.presign("GET", "data", "download").removeprefix(sys.argv[1]))
        self.response = self.connection.getresponse()
        self.start = self.response.read(MIB)

    def finish(self):
        body = self.start + self.response.read()
        self.connection.close()
        return body


class Steps:
    def __init__(self):
        self.versions = []  # (bucket, key, query, body)
        self.large = generator.randbytes(DOWNLOAD_BYTES)
        self.download = None
        self.before = {}

    def put(self, key, size, headers=None, read_from="data"):
        body = generator.randbytes(size)
        answer = request("PUT", "data", key, headers={"x-amz-checksum-crc32": crc32(body)} | (headers or {}), body=body)
        self.versions.append((read_from, key, {"versionId": answer.headers["x-amz-version-id"]}, body))

    def put_parts(self, key, headers=None):
        parts = [generator.randbytes(size) for size in (5 * MIB + 1, 200000)]
        upload = {"uploadId": re.search("<UploadId>(.*?)<", request("POST", "data", key, {"uploads": ""}, headers).body.decode())[1]}
        chosen = ""
        for number, part in enumerate(parts, 1):
            etag = request("PUT", "data", key, upload | {"partNumber": str(number)}, body=part).headers["etag"]
            chosen += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        request("POST", "data", key, upload, body=f"<CompleteMultipartUpload>{chosen}</CompleteMultipartUpload>".encode())
        self.versions.append(("data", key, {}, b"".join(parts)))

    def query_of(self, wanted):
        return next(query for _, key, query, _ in self.versions if key == wanted)

    def write(self):
        request("PUT", "copies")
        request("PUT", "data", "download", body=self.large)
        self.put("versioned", MIB + 1)
        self.put("versioned", 2 * MIB, {"x-amz-tagging": "a=b", "x-amz-meta-colour": "red", "content-type": "text/plain"})
        self.put("locked", 300001, LOCK)
        self.put("behind-marker", 70000)
        request("DELETE", "data", "behind-marker")
        self.put("snapshot-only", MIB + 7, read_from=SNAPSHOT)
        self.put("sse-s3", 2 * MIB, {SSE: "AES256"})
        self.put("sse-c", MIB + 100, CUSTOMER_KEY)
        self.put_parts("multipart")
        self.put_parts("multipart-sse", {SSE: "AES256"})

    def observe(self):
        seen = {}
        for number, (bucket, key, query, body) in enumerate(self.versions):
            headers = {"x-amz-checksum-mode": "ENABLED"} | (CUSTOMER_KEY if key == "sse-c" else {})
            whole = request("GET", bucket, key, query, headers)
            assert whole.body == body, f"the bytes of {key}"
            for first, last in [*RANGES, (len(body) - 1, len(body))]:
                if first < len(body):
                    part = request("GET", bucket, key, query, headers | {"range": f"bytes={first}-{last}", "if-match": whole.headers["etag"]})
                    assert part.body == body[first : last + 1], f"bytes {first}-{last} of {key}"
            headers["x-amz-object-attributes"] = "ETag,Checksum,ObjectParts,ObjectSize,StorageClass"
            seen[number, key] = visible(whole), visible(request("GET", bucket, key, query | {"attributes": ""}, headers))
        for bucket in "data", SNAPSHOT:
            for key, name, value in ((None, "versions", ""), (None, "list-type", "2"), ("multipart", "partNumber", "2"),
                                     ("locked", "retention", ""), ("locked", "legal-hold", ""), ("versioned", "tagging", "")):
                seen[bucket, name] = visible(request("GET", bucket, key, {name: value}))
        request("PUT", "copies", "copy", headers={"x-amz-copy-source": "data/locked"})
        seen["copy"] = sha256(request("GET", "copies", "copy").body)
        assert client.request("DELETE", "data", "locked", self.query_of("locked")).status == 403, "a locked version was deleted"
        return seen

    def remember(self):
        request("DELETE", "data", "snapshot-only", self.query_of("snapshot-only"))
        self.before = self.observe()
        self.download = Download()

    def compare(self):
        self.finish()
        for name, now in self.observe().items():
            assert now == self.before[name], (name, self.before[name], now)
        self.download = Download()

    def finish(self):
        assert self.download.finish() == self.large, "the download that was in progress"


steps = Steps()
for line in sys.stdin:
    getattr(steps, line.strip())()
    print(DOWNLOAD_BYTES + sum(len(body) for *_, body in steps.versions), flush=True)
