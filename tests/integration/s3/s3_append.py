#!/usr/bin/env python3
"""PutObject with x-amz-write-offset-bytes, over the wire. Usage: s3_append.py ENDPOINT CATENA"""

import base64
import hashlib
import random
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from s3_harness import SECRET, check, expect, finish, section
from s3_locking import Bucket, element
from s3_signer import Client, crc32

bucket = Bucket(sys.argv[1], "appends")
WITH_CHECKSUM = {"x-amz-checksum-mode": "ENABLED"}


def append(key, offset, record, headers=None):
    """As SDKs send it over HTTPS."""
    return Client(sys.argv[1], "AKIATEST", SECRET).request(
        "PUT", bucket.name, key, headers={"x-amz-write-offset-bytes": str(offset), **(headers or {})}, body=record,
        form="STREAMING-UNSIGNED-PAYLOAD-TRAILER", trailer=("x-amz-checksum-crc32", crc32(record)))


def looks_like(key, value):
    got = bucket.ask("GET", key, headers=WITH_CHECKSUM)
    check(key + ": its bytes", got.body == value, len(got.body))
    check("no wrong checksum", [v for k, v in got.headers.items() if k.startswith("x-amz-checksum-crc")] in ([], [crc32(value)]), got.headers)
    check("no wrong MD5", "-" in got.etag(), got.etag())
    check("a range", bucket.ask("GET", key, headers={"range": "bytes=3-"}).body == value[3:])
    part = bucket.ask("GET", key, partNumber="1")
    check("it is one part", part.body == value and "x-amz-mp-parts-count" not in part.headers)
    expect("and no more", bucket.ask("HEAD", key, partNumber="2"), 416)
    listed = bucket.ask("GET", prefix=key)
    check("listed", element(listed, "Size") == str(len(value)) and got.etag() in element(listed, "ETag"), listed.body)
    told = bucket.ask("GET", key, "attributes", headers={"x-amz-object-attributes": "ObjectParts,ObjectSize"})
    check("attributes", element(told, "ObjectSize") == str(len(value)) and element(told, "ObjectParts") is None, told.body)
    copy = bucket.ask("PUT", "copy", headers={"x-amz-copy-source": "appends/" + key})
    check("a copy", hashlib.md5(value).hexdigest() in element(copy, "ETag"), copy.body)


section("records")
expect("a bucket", bucket.ask("PUT"), 200)
expect("nothing to append to", append("log", 5, b"x"), 404, "NoSuchKey")
value = b"first"
OF_THE_BYTES = {"x-amz-meta-" + name: "1" for name in ("mtime", "md5chksum", "s3cmd-attrs", "catena-source")}
etags = {expect("a new object", append("log", 0, value, {"content-type": "text/plain", "x-amz-meta-a": "b"} | OF_THE_BYTES), 200).etag()}
check("has all its metadata", OF_THE_BYTES.items() <= bucket.ask("HEAD", "log").headers.items())
for size in (1, 20000, 200000, 7):
    record = random.Random(size).randbytes(size)
    answer = expect(f"{size} bytes", append("log", len(value), record), 200)
    value += record
    head = bucket.ask("HEAD", "log", headers=WITH_CHECKSUM)
    check("its size", answer.headers.get("x-amz-object-size") == head.headers["content-length"] == str(len(value)))
    check("a new ETag", answer.etag() == head.etag() and head.etag() not in etags)
    check("the CRC of all", head.headers.get("x-amz-checksum-crc32") == crc32(value))
    check("metadata stays", (head.headers["content-type"], head.headers.get("x-amz-meta-a")) == ("text/plain", "b"))
    check("unless it describes the bytes", not OF_THE_BYTES.keys() & head.headers.keys(), head.headers)
    etags.add(head.etag())
expect("other metadata", bucket.ask("DELETE", "log", "tagging"), 204)

section("refusals")
for offset in (0, len(value) - 1, len(value) + 1):
    expect(f"at {offset}", append("log", offset, b"x"), 400, "InvalidWriteOffset")
expect("no number", append("log", -1, b"x"), 400, "InvalidArgument")
expect("no bytes", append("log", len(value), b""), 400, "InvalidRequest")
CUSTOMER = "x-amz-server-side-encryption-customer-"
sealed = {CUSTOMER + "algorithm": "AES256", CUSTOMER + "key": base64.b64encode(bytes(32)).decode(),
          CUSTOMER + "key-md5": base64.b64encode(hashlib.md5(bytes(32)).digest()).decode()}
for headers, status in (({"x-amz-meta-a": "c"}, 400), ({"if-match": '"other"'}, 412), ({"if-none-match": "*"}, 412),
                        ({"x-amz-copy-source": "appends/log"}, 501), ({"x-catena-request-id": "a"}, 501), (sealed, 501)):
    expect(str(headers), append("log", len(value), b"x", headers), status)
expect("an encrypted object", bucket.ask("PUT", "sealed", body="a", headers=sealed), 200)
expect("takes none", append("sealed", 1, b"x"), 501)
looks_like("log", value)

section("objects of other kinds")
expect("put", bucket.ask("PUT", "whole", body="w" * 100000), 200)
expect("upload", bucket.upload("parts"), 200)
for key, old in (("whole", b"w" * 100000), ("parts", b"part")):
    expect(key, append(key, len(old), b"more"), 200)
    looks_like(key, old + b"more")
subprocess.run([sys.argv[2], "append", "-", "appends/log"], input=b"native", check=True)
looks_like("log", value + b"native")
check("catena append changes the ETag", bucket.ask("HEAD", "log").etag() not in etags)

section("writers at one offset")
value = b""
with ThreadPoolExecutor(6) as pool:
    for size in (10, 70000, 10):
        records = [bytes([writer]) * size for writer in range(6)]
        codes = [answer.code() for answer in pool.map(append, ["race"] * 6, [len(value)] * 6, records)]
        check("one wins", sorted(codes) == [""] + ["InvalidWriteOffset"] * 5, codes)
        value += records[codes.index("")]
looks_like("race", value)
finish()
