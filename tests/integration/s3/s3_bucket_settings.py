#!/usr/bin/env python3
"""CreateBucket with tags, the tagging calls of S3 Control, and BlockedEncryptionTypes. Usage: s3_bucket_settings.py URL"""

import base64
import concurrent.futures
import hashlib
import hmac
import json
import re
import sys
import time

from s3_harness import SECRET, check, expect, finish, section
from s3_signer import Client, encode

s3 = Client(sys.argv[1], "AKIATEST", SECRET)


def tag_list(tags):
    return "<Tags>" + "".join(f"<Tag><Key>{k}</Key><Value>{v}</Value></Tag>" for k, v in tags.items()) + "</Tags>"


def tags_in(answer):
    return dict(re.findall("<Key>(.*?)</Key><Value>(.*?)</Value>", answer.body.decode()))


def create(bucket, tags):
    return s3.request("PUT", bucket, body=f"<CreateBucketConfiguration>{tag_list(tags)}</CreateBucketConfiguration>".encode())


def control(method, bucket, tags=None, remove=None, client=s3, headers=None):
    return client.request(method, raw_path="/v20180820/tags/" + encode("arn:aws:s3:::" + bucket),
                          headers={"x-amz-account-id": "123456789012", **(headers or {})},
                          parameters={"tagKeys": remove} if remove else None,
                          body=f"<TagResourceRequest>{tag_list(tags)}</TagResourceRequest>".encode() if tags else b"")


def stored(bucket):
    return tags_in(s3.request("GET", bucket, parameters={"tagging": ""}))


section("CreateBucket with tags")
expect("create", create("shared", {"team": "data", "empty": ""}), 200)
check("it has them", stored("shared") == {"team": "data", "empty": ""})
expect("a retry", create("shared", {"team": "data", "empty": ""}), 200)
expect("in another order", create("shared", {"empty": "", "team": "data"}), 200)
for other in ({"team": "web"}, {"team": "data"}, {"team": "web", "empty": ""}, {"team": "data", "empty": "", "more": ""}):
    refused = expect("other tags", create("shared", other), 409, "BucketAlreadyOwnedByYou")
    check("are the reason given", b"other tags" in refused.body, refused.body)
expect("no tags", s3.request("PUT", "shared"), 200)
check("they stay", stored("shared") == {"team": "data", "empty": ""})
expect("a reserved key", create("never", {"aws:x": "1"}), 400, "InvalidTag")
expect("51 tags", create("never", {f"k{i}": "v" for i in range(51)}), 400, "InvalidTag")
expect("bad tags make no bucket", s3.request("HEAD", "never"), 404)

section("S3 Control")
expect("tag", control("POST", "shared", {"team": "web", "cost": "7"}), 204)
expect("untag", control("DELETE", "shared", remove="empty"), 204)
expect("untag what is not there", control("DELETE", "shared", remove="empty"), 204)
expect("untag nothing", control("DELETE", "shared"), 400, "InvalidArgument")
check("both APIs agree", tags_in(control("GET", "shared")) == stored("shared") == {"team": "web", "cost": "7"})
check("an account in the host name is no bucket",
      tags_in(control("GET", "shared", headers={"host": "123456789012.localhost"})) == stored("shared"))
expect("too many in all", control("POST", "shared", {f"k{i}": "v" for i in range(49)}), 400, "InvalidTag")
answer = expect("no bucket", control("GET", "never"), 404, "NoSuchBucket")
check("errors have the form of that API", b"<ErrorResponse><Error>" in answer.body)
path, expires = "/v20180820/tags/" + encode("arn:aws:s3:::shared"), int(time.time()) + 600
digest = hmac.new(SECRET.encode(), f"DELETE\n\n\n{expires}\nx-amz-account-id:1\n{path}".encode(), hashlib.sha1).digest()
expect("a signature that does not cover tagKeys",
       s3.send("DELETE", f"{path}?tagKeys=team&AWSAccessKeyId=AKIATEST&Expires={expires}&Signature={encode(base64.b64encode(digest))}",
               {"host": s3.url.netloc, "x-amz-account-id": "1"}, b""), 400, "InvalidRequest")
reader = Client(sys.argv[1], "AKIAREAD", "secret-of-the-reader")
expect("a reader lists", control("GET", "shared", client=reader), 200)
expect("a reader tags", control("POST", "shared", {"a": "b"}, client=reader), 403)
expect("a reader untags", control("DELETE", "shared", remove="team", client=reader), 403)
for action, method in (("TagResource", "POST"), ("UntagResource", "DELETE"), ("ListTagsForResource", "GET"),
                       ("PutBucketTagging", "POST"), ("PutBucketTagging", "DELETE"), ("GetBucketTagging", "GET")):
    policy = {"Version": "2012-10-17",
              "Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:" + action, "Resource": "arn:aws:s3:::shared"}]}
    expect("policy", s3.request("PUT", "shared", parameters={"policy": ""}, body=json.dumps(policy).encode()), 204)
    expect(f"{method} when {action} is denied",
           control(method, "shared", {"a": "b"} if method == "POST" else None, "team" if method == "DELETE" else None), 403)
s3.request("DELETE", "shared", parameters={"policy": ""})
check("refused requests changed nothing", stored("shared") == {"team": "web", "cost": "7"})
with concurrent.futures.ThreadPoolExecutor(8) as pool:
    for answer in pool.map(lambda i: control("POST", "shared", {f"k{i}": "v"}, client=Client(sys.argv[1], "AKIATEST", SECRET)), range(8)):
        expect("concurrent tag", answer, 204)
check("no concurrent change is lost", len(stored("shared")) == 10, stored("shared"))
create("single", {"a": "b"})
control("DELETE", "single", remove="a")
expect("the last tag takes the set along", s3.request("GET", "single", parameters={"tagging": ""}), 404, "NoSuchTagSet")
check("an empty list", tags_in(expect("list", control("GET", "single"), 200)) == {})

section("the size of all configuration")
create("crowded", {"a": "b"})
rules = "".join(f"<Rule><Filter><Prefix>{i:01000}</Prefix></Filter><Status>Disabled</Status><Expiration><Days>1</Days></Expiration></Rule>"
                for i in range(380))
origins = "".join(f"<AllowedOrigin>https://{i:0500}.test</AllowedOrigin>" for i in range(100))
cors = f"<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>{origins}</CORSRule></CORSConfiguration>".encode()
expect("large rules", s3.request("PUT", "crowded", parameters={"lifecycle": ""},
                                 body=f"<LifecycleConfiguration>{rules}</LifecycleConfiguration>".encode()), 200)
answer = expect("too much together", s3.request("PUT", "crowded", parameters={"cors": ""}, body=cors), 400, "MaxMessageLengthExceeded")
check("it names the limit", b"448 KiB" in answer.body, answer.body)
expect("no rules", s3.request("DELETE", "crowded", parameters={"lifecycle": ""}), 204)
expect("now it fits", s3.request("PUT", "crowded", parameters={"cors": ""}, body=cors), 200)

section("blocked encryption types")
KEY = bytes(range(32))
SSE_C = {"x-amz-server-side-encryption-customer-algorithm": "AES256",
         "x-amz-server-side-encryption-customer-key": base64.b64encode(KEY).decode(),
         "x-amz-server-side-encryption-customer-key-md5": base64.b64encode(hashlib.md5(KEY).digest()).decode()}
DEFAULT = "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault>"
BLOCK = "<BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes>"


def set_rule(rule):
    document = f"<ServerSideEncryptionConfiguration><Rule>{rule}</Rule></ServerSideEncryptionConfiguration>"
    expect("rule", s3.request("PUT", "single", parameters={"encryption": ""}, body=document.encode()), 200)
    check("it is returned", f"<Rule>{rule}</Rule>" in s3.request("GET", "single", parameters={"encryption": ""}).body.decode())


def post_form():
    fields = {"key": "form", **SSE_C}
    body = "".join(f'--b\r\nContent-Disposition: form-data; name="{k}"\r\n\r\n{v}\r\n' for k, v in fields.items())
    body += '--b\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\nx\r\n--b--\r\n'
    return s3.send("POST", "/single", {"host": s3.url.netloc, "content-type": "multipart/form-data; boundary=b"}, body.encode())


policy = {"Version": "2012-10-17",
          "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::single/form"}]}
s3.request("PUT", "single", parameters={"policy": ""}, body=json.dumps(policy).encode())
expect("before the block", s3.request("PUT", "single", "old", headers=SSE_C, body=b"old"), 200)
upload = re.search("<UploadId>(.*?)<", s3.request("POST", "single", "parts", {"uploads": ""}, SSE_C).body.decode())[1]
part = {"uploadId": upload, "partNumber": "1"}
copy = {**SSE_C, "x-amz-copy-source": "single/plain"}
WRITES = {
    "PutObject": lambda: s3.request("PUT", "single", "new", headers=SSE_C, body=b"x"),
    "a large PutObject": lambda: s3.request("PUT", "single", "new", headers=SSE_C, body=bytes(100000)),
    "CopyObject": lambda: s3.request("PUT", "single", "new", headers=copy),
    "PostObject": post_form,
    "CreateMultipartUpload": lambda: s3.request("POST", "single", "new", {"uploads": ""}, SSE_C),
    "UploadPart": lambda: s3.request("PUT", "single", "parts", part, SSE_C, b"x"),
    "UploadPartCopy": lambda: s3.request("PUT", "single", "parts", part, copy),
}
for rule in (DEFAULT + BLOCK, BLOCK):
    set_rule(rule)
    answer = expect("other uploads go on", s3.request("PUT", "single", "plain", body=b"x"), 200)
    check("only a default encrypts", ("x-amz-server-side-encryption" in answer.headers) == (DEFAULT in rule))
    for name, write in WRITES.items():
        check(name + " names the setting", b"BlockedEncryptionTypes" in expect(name, write(), 403, "AccessDenied").body)
    check("old objects are read", s3.request("GET", "single", "old", headers=SSE_C).body == b"old")
set_rule(DEFAULT + BLOCK.replace("SSE-C", "NONE"))
for name, write in WRITES.items():
    check(name + " after the block", write().status in (200, 204))
set_rule(BLOCK)
expect("delete", s3.request("DELETE", "single", parameters={"encryption": ""}), 204)
expect("it is gone", s3.request("GET", "single", parameters={"encryption": ""}), 404)
expect("so is the block", WRITES["PutObject"](), 200)
finish()
