#!/usr/bin/env python3
"""Answers as clients compare them: names in errors, letters beyond ASCII, storage classes, regions, settings that hold anyway.
Usage: s3_answers.py ENDPOINT ENDPOINT-THAT-ANSWERS-COPIES-AT-ONCE"""

import base64
import datetime
import hashlib
import sys
import xml.etree.ElementTree

from s3_harness import SECRET, check, expect, fetch, finish, section
from s3_signer import Client

endpoint = sys.argv[1]
client = Client(endpoint, "AKIATEST", SECRET)
reader = Client(endpoint, "AKIAREAD", "secret-of-the-reader")
BUCKET = "answers"


def put(key, body=b"", **headers):
    return client.request("PUT", BUCKET, key, body=body, headers={name.replace("_", "-"): value for name, value in headers.items()})


def head(key, **more):
    return client.request("HEAD", BUCKET, key, **more).headers


def setting(name, document="", method="PUT", bucket=BUCKET):
    return client.request(method, bucket, parameters={name: ""}, body=document.encode())


def names(what, answer, element, value):
    check(what + " is named", f"<{element}>{value}</{element}>".encode() in answer.body, answer.body)


def objects():
    section("errors and headers of objects")
    for header, value in (("If-None-Match", "*"), ("If-Match", '"0"'), ("x-amz-copy-source-If-None-Match", "*")):
        put("there", b"x")
        source = {"x_amz_copy_source": f"{BUCKET}/there"} if "source" in header else {}
        answer = expect(header, put("there" if not source else "copy", **{header: value}, **source), 412, "PreconditionFailed")
        names(header, answer, "Condition", header)
    answer = expect("read", client.request("GET", BUCKET, "there", headers={"If-Match": '"0"'}), 412)
    names("the condition of a read", answer, "Condition", "If-Match")
    answer = expect("encryption", put("no", x_amz_server_side_encryption="AES256"), 501, "NotImplemented")
    names("the header", answer, "Header", "x-amz-server-side-encryption")
    check("also in the message", b"x-amz-server-side-encryption" in answer.body.split(b"</Message>")[0])

    expect("letters", put("letters", x_amz_meta_title="Übung"), 200)
    title = head("letters")["x-amz-meta-title"]
    check("come as words of ASCII", title == f"=?UTF-8?B?{base64.b64encode('Übung'.encode()).decode()}?=", title)
    expect("codings", put("codings", Content_Encoding="deflate , gzip"), 200)
    check("stay", head("codings")["content-encoding"] == "deflate , gzip")

    expect("empty", put("empty"), 200)
    for method in ("GET", "HEAD"):
        answer = expect("the end of nothing", client.request(method, BUCKET, "empty", headers={"Range": "bytes=-8"}), 200)
        check("is nothing", answer.headers["content-length"] == "0" and "content-range" not in answer.headers, answer.headers)
    expect("its beginning", client.request("GET", BUCKET, "empty", headers={"Range": "bytes=0-8"}), 416)
    expect("a checksum that got lost", put("lost", b"x", x_amz_sdk_checksum_algorithm="CRC32"), 400, "InvalidRequest")

    section("storage classes")
    expect("put", put("class", b"c", x_amz_storage_class="STANDARD_IA", x_amz_meta_a="1"), 200)
    check("shown", head("class").get("x-amz-storage-class") == "STANDARD_IA")
    check("listed", b"<StorageClass>STANDARD_IA</StorageClass>" in client.request("GET", BUCKET, parameters={"prefix": "class"}).body)
    itself = {"x_amz_copy_source": f"{BUCKET}/class"}
    expect("no change", put("class", **itself, x_amz_storage_class="STANDARD_IA"), 400, "InvalidRequest")
    expect("a change in place", put("class", **itself, x_amz_storage_class="GLACIER"), 200)
    after = head("class")
    check("keeps the rest", after.get("x-amz-storage-class") == "GLACIER" and after.get("x-amz-meta-a") == "1" and
          'ongoing-request="false"' in after.get("x-amz-restore", ""), after)
    expect("a copy", put("class-copy", **itself), 200)
    check("has none", "x-amz-storage-class" not in head("class-copy"))
    expect("an unknown one", put("class", x_amz_storage_class="COLDER"), 400, "InvalidStorageClass")

    section("what is missing")
    expect("a bucket, for who may nothing there", reader.request("PUT", "answers-none", "a", body=b"x"), 404, "NoSuchBucket")
    expect("a bucket of an upload", client.request("PUT", "answers-none", "a", parameters={"uploadId": "x", "partNumber": "1"}), 404,
           "NoSuchBucket")
    expect("an upload", client.request("PUT", BUCKET, "a", parameters={"uploadId": "x", "partNumber": "1"}), 404, "NoSuchUpload")
    expect("a bucket that is there", reader.request("PUT", BUCKET, "a", body=b"x"), 403, "AccessDenied")
    check("checksums of versions", b"<ChecksumType>FULL_OBJECT</ChecksumType>" in (
        put("sum", b"123456789", x_amz_checksum_crc32c="4waSgw==") and
        client.request("GET", BUCKET, parameters={"versions": "", "prefix": "sum"}).body))


def buckets():
    section("regions")
    where = "<CreateBucketConfiguration><LocationConstraint>{}</LocationConstraint></CreateBucketConfiguration>"
    far = "answers-far"
    expect("elsewhere", client.request("PUT", far, body=where.format("eu-west-1").encode()), 200)
    expect("once more", client.request("PUT", far, body=where.format("eu-west-1").encode()), 200)
    expect("in another region", client.request("PUT", far, body=where.format("eu-west-2").encode()), 409, "BucketAlreadyOwnedByYou")
    expect("no region", client.request("PUT", "answers-no", body=where.format("a b").encode()), 400, "InvalidLocationConstraint")
    check("location", b">eu-west-1<" in client.request("GET", far, parameters={"location": ""}).body)
    check("head", client.request("HEAD", far).headers.get("x-amz-bucket-region") == "eu-west-1")
    check("list", b"<BucketRegion>eu-west-1</BucketRegion>" in client.request("GET", parameters={"prefix": far}).body)
    body = client.request("GET", parameters={"bucket-region": "eu-west-1"}).body
    check("list of a region", far.encode() in body and b"<Name>answers</Name>" not in body, body)
    expect("delete", client.request("DELETE", far), 204)

    section("settings that hold anyway")
    for name, document in (
            ("versioning", "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"),
            ("notification", "<NotificationConfiguration/>"), ("logging", "<BucketLoggingStatus/>"),
            ("replication", "<ReplicationConfiguration/>"),
            ("ownershipControls", "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule>"
                                  "</OwnershipControls>"),
            ("publicAccessBlock", "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls>"
                                  "</PublicAccessBlockConfiguration>")):
        expect(name, setting(name, document), 200)
        expect(name + " of a missing bucket", setting(name, document, bucket="answers-none"), 404, "NoSuchBucket")
    check("versioning", b"<Status>Suspended</Status>" in setting("versioning", method="GET").body)
    check("a block", b"<BlockPublicAcls>true<" in setting("publicAccessBlock", method="GET").body)
    for name in ("policy", "website", "encryption", "replication", "ownershipControls", "publicAccessBlock"):
        expect("delete " + name, setting(name, method="DELETE"), 204)
        expect("no " + name, setting(name, method="GET"), 404)
    expect("no bucket", setting("policy", method="DELETE", bucket="answers-none"), 404, "NoSuchBucket")
    answer = expect("transfers", setting("accelerate", "<AccelerateConfiguration><Status>Enabled</Status></AccelerateConfiguration>"),
                    501, "NotImplemented")
    names("the element", answer, "Element", "Status")
    names("a parameter", expect("inventory", setting("inventory"), 501), "Parameter", "inventory")
    held = {"x-amz-bucket-object-lock-enabled": "false", "x-amz-object-ownership": "BucketOwnerEnforced"}
    expect("create", client.request("PUT", BUCKET, headers=held), 200)
    held["x-amz-bucket-object-lock-enabled"] = "true"
    expect("create again, with locks", client.request("PUT", BUCKET, headers=held), 409, "InvalidBucketState")
    bypass = {"x-amz-bypass-governance-retention": "true"}
    expect("delete what nothing locks", client.request("DELETE", BUCKET, "there", headers=bypass), 204)

    section("lifecycle as Terraform sets it")
    rules = ("<LifecycleConfiguration><Rule><ID>u</ID><Filter/><Status>Enabled</Status><AbortIncompleteMultipartUpload>"
             "<DaysAfterInitiation>3</DaysAfterInitiation></AbortIncompleteMultipartUpload><NoncurrentVersionExpiration>"
             "<NoncurrentDays>9</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>")
    size = "x-amz-transition-default-minimum-object-size"
    for value in ("varies_by_storage_class", "all_storage_classes_128K"):
        answer = client.request("PUT", BUCKET, parameters={"lifecycle": ""}, body=rules.encode(), headers={size: value})
        check(value, expect("set", answer, 200).headers.get(size) == value, answer.headers)
        answer = expect("get", setting("lifecycle", method="GET"), 200)
        check("it is kept", answer.headers.get(size) == value and b"<NoncurrentDays>9<" in answer.body, answer.headers)
    answer = client.request("POST", BUCKET, "upload", parameters={"uploads": ""})
    check("an upload says when it ends", answer.headers.get("x-amz-abort-rule-id") == "u" and
          answer.headers.get("x-amz-abort-date", "").endswith("GMT"), answer.headers)
    upload = answer.body.decode().split("<UploadId>")[1].split("<")[0]
    check("its parts too", "x-amz-abort-date" in client.request("GET", BUCKET, "upload", parameters={"uploadId": upload}).headers)
    expect("delete", setting("lifecycle", method="DELETE"), 204)


def copies():
    section("copies that outlast their clients' patience")
    body = bytes(range(256)) * 12000
    late = Client(sys.argv[2], "AKIATEST", SECRET)
    source = {"x-amz-copy-source": f"{BUCKET}/large"}
    expect("put", put("large", body), 200)

    def copy(what, key, root, parameters=None, headers=None):
        answer = expect(what, late.request("PUT", BUCKET, key, parameters=parameters, headers={**source, **(headers or {})}), 200)
        document = xml.etree.ElementTree.fromstring(answer.body)
        check(what + " ends with its outcome", document.tag.split("}")[-1] == root and answer.body.endswith(b"\n\n"), answer.body[:300])
        return answer.body.decode()

    check("the ETag", hashlib.md5(body).hexdigest() in copy("copy", "late", "CopyObjectResult"))
    check("the copy", client.request("GET", BUCKET, "late").body == body)
    check("the reason", "PreconditionFailed" in copy("copy onto another", "late", "Error", headers={"If-None-Match": "*"}))
    expect("no source", late.request("PUT", BUCKET, "late", headers={"x-amz-copy-source": f"{BUCKET}/none"}), 404, "NoSuchKey")
    upload = client.request("POST", BUCKET, "parts", parameters={"uploads": ""}).body.decode().split("<UploadId>")[1].split("<")[0]
    where = {"uploadId": upload, "partNumber": "1"}
    check("a part", hashlib.md5(body[5:]).hexdigest() in copy(
        "copy a part", "parts", "CopyPartResult", where, {"x-amz-copy-source-range": f"bytes=5-{len(body) - 1}"}))
    expect("abort", client.request("DELETE", BUCKET, "parts", parameters={"uploadId": upload}), 204)


def checksums():
    section("checksums")
    usual, said, kind = "x-amz-checksum-crc64nvme", "rosUhgp5mIg=", {"x-amz-checksum-mode": "ENABLED"}
    check("the usual one", put("none", b"123456789").headers.get(usual) == said)
    check("is kept", head("none", headers=kind).get(usual) == said)
    upload = client.request("POST", BUCKET, "none-parts", parameters={"uploads": ""}).body.decode().split("<UploadId>")[1].split("<")[0]
    part = client.request("PUT", BUCKET, "none-parts", parameters={"uploadId": upload, "partNumber": "1"}, body=b"123456789")
    document = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.etag()}</ETag></Part></CompleteMultipartUpload>"
    answer = client.request("POST", BUCKET, "none-parts", parameters={"uploadId": upload}, body=document.encode())
    check("of parts", f"<ChecksumCRC64NVME>{said}</ChecksumCRC64NVME>".encode() in answer.body, answer.body)
    for name, digest in (("sha512", hashlib.sha512), ("md5", hashlib.md5)):
        value = base64.b64encode(digest(b"x").digest()).decode()
        expect(name, client.request("PUT", BUCKET, name, body=b"x", headers={"x-amz-checksum-" + name: value}), 200)
        check("comes back", head(name, headers=kind).get("x-amz-checksum-" + name) == value)
        expect("a wrong one", client.request("PUT", BUCKET, name, body=b"y", headers={"x-amz-checksum-" + name: value}), 400, "BadDigest")


def signatures():
    section("what helps to find a wrong signature")
    liar = Client(endpoint, "AKIATEST", "another-secret")
    answer = expect("signature", liar.request("GET", BUCKET, "there"), 403, "SignatureDoesNotMatch")
    said = xml.etree.ElementTree.fromstring(answer.body)
    check("what was signed", said.findtext("CanonicalRequest").startswith(f"GET\n/{BUCKET}/there\n\nhost:{client.url.netloc}\n") and
          f"Host: {client.url.netloc}" in said.findtext("Message"), answer.body)
    early = datetime.datetime(2020, 1, 2, 3, 4, 5, tzinfo=datetime.timezone.utc)
    answer = expect("an old request", client.request("GET", BUCKET, when=early), 403, "RequestTimeTooSkewed")
    check("both times", b"<RequestTime>20200102T030405Z</RequestTime><ServerTime>20" in answer.body, answer.body)


expect("bucket", client.request("PUT", BUCKET), 200)
check("a stranger", fetch(f"{endpoint}/{BUCKET}", "HEAD")[0] == 403)
objects()
buckets()
copies()
checksums()
signatures()
for key in client.request("GET", BUCKET).body.decode().split("<Key>")[1:]:
    client.request("DELETE", BUCKET, key.split("<")[0])
expect("the bucket goes", client.request("DELETE", BUCKET), 204)
finish()
