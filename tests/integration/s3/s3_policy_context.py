#!/usr/bin/env python3
"""Condition keys of real requests, and public access. Each check asks the gateway that took the change, so none waits.
Usage: s3_policy_context.py HTTP-THAT-TRUSTS-LOOPBACK HTTPS CATENA"""

import base64
import datetime
import hashlib
import hmac
import http.client
import json
import ssl
import subprocess
import sys
import time

from s3_harness import SECRET, check, expect, finish, run, section
from s3_signer import Client

proxied, secure, catena = sys.argv[1:4]
BUCKET = "context"
ARN = f"arn:aws:s3:::{BUCKET}"
owner = Client(proxied, "AKIATEST", SECRET)
secure_owner = Client(secure, "AKIATEST", SECRET)
reader = Client(proxied, "AKIAREAD", "secret-of-the-reader")
now = datetime.datetime.now(datetime.UTC)


def configure(name, body, client=owner, bucket=BUCKET):
    md5 = base64.b64encode(hashlib.md5(body.encode()).digest()).decode()
    return client.request("PUT", bucket, parameters={name: ""}, headers={"content-md5": md5}, body=body.encode())


def policy(effect, condition=None, client=owner, status=204, **elements):
    statement = {"Effect": effect, "Principal": "*", "Action": "s3:GetObject", "Resource": ARN + "/*", "Condition": condition or {}}
    document = json.dumps({"Version": "2012-10-17", "Statement": [statement | elements]}, indent=1)
    return expect(f"put {condition} {elements}", configure("policy", document, client), status)


def block(setting, bucket=BUCKET):
    document = f"<PublicAccessBlockConfiguration><{setting}>true</{setting}></PublicAccessBlockConfiguration>"
    expect(setting, configure("publicAccessBlock", document, bucket=bucket), 200)


def anonymous(target=f"/{BUCKET}/k", client=owner, method="GET", body=b"", **headers):
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    return client.send(method, target.removeprefix(proxied), {"host": client.url.netloc} | headers, body)


def post_form(when):
    stamp = when.strftime("%Y%m%dT%H%M%SZ")
    fields = {"key": "form", "x-amz-algorithm": "AWS4-HMAC-SHA256", "x-amz-date": stamp,
              "x-amz-credential": f"AKIATEST/{stamp[:8]}/us-east-1/s3/aws4_request"}
    terms = {"expiration": (now + datetime.timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ"),
             "conditions": [{"bucket": BUCKET}] + [{name: value} for name, value in fields.items()]}
    fields["policy"] = base64.b64encode(json.dumps(terms).encode()).decode()
    fields["x-amz-signature"] = hmac.new(owner.signing_key(stamp[:8]), fields["policy"].encode(), hashlib.sha256).hexdigest()
    body = "".join(f'--b\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in (fields | {"file": "x"}).items())
    return anonymous(f"/{BUCKET}", method="POST", body=f"{body}--b--\r\n".encode(), content_type="multipart/form-data; boundary=b",
                     x_forwarded_proto="https")


def status_with_tls(version):
    context = ssl._create_unverified_context()
    context.maximum_version = version
    connection = http.client.HTTPSConnection(secure_owner.url.netloc, context=context, timeout=30)
    connection.request("GET", f"/{BUCKET}/k")
    return connection.getresponse().status


def element(answer, name):
    return answer.body.decode().split(f"<{name}>")[1].split("<")[0]


section("bucket-public opens current objects only")
expect("create", owner.request("PUT", "shown"), 200)
expect("versioning", configure("versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>", bucket="shown"), 200)
old = owner.request("PUT", "shown", "k", body=b"old").headers["x-amz-version-id"]
owner.request("PUT", "shown", "k", body=b"new")
run(catena, "admin", "bucket-public", "shown", "on")
block("BlockPublicPolicy", "shown")  # makes this gateway read the flag now
check("the current object is public", anonymous("/shown/k").body == b"new")
expect("and the listing", anonymous("/shown?list-type=2"), 200)
expect("not the versions", anonymous("/shown?versions"), 403)
for method in ("GET", "HEAD"):
    expect("nor an old one", anonymous(f"/shown/k?versionId={old}", method=method), 403)
expect("nor for a key without rights", reader.request("GET", "shown", "k", {"versionId": old}), 403)
block("RestrictPublicBuckets", "shown")
expect("RestrictPublicBuckets closes it", anonymous("/shown/k"), 403)
for setting, closes in (("RestrictPublicBuckets", True), ("IgnorePublicAcls", True), ("BlockPublicAcls", False)):
    block(setting, "shown")
    done = subprocess.run([catena, "admin", "bucket-public", "shown", "on"], capture_output=True, text=True, timeout=60, check=True)
    check(f"the command's warning of {setting}", (setting in done.stderr) == closes, done.stderr)

section("behind a proxy")
expect("create", owner.request("PUT", BUCKET, headers={"x-amz-object-ownership": "BucketOwnerPreferred"}), 200)
for key in ("k", "home/AKIAREAD/a", "home/OTHER/a"):
    expect("put", owner.request("PUT", BUCKET, key, body=b"x"), 200)
office = {"IpAddress": {"aws:SourceIp": "198.51.100.0/24"}, "Bool": {"aws:SecureTransport": "true"}}
policy("Allow", office, secure_owner)
expect("others' headers are ignored", anonymous(client=secure_owner, x_forwarded_for="198.51.100.7"), 403)
policy("Allow", office)
expect("the proxy's count", anonymous(x_forwarded_for="198.51.100.7", x_forwarded_proto="https"), 200)
expect("not for the connection's next request", anonymous(), 403)
expect("plain HTTP", anonymous(x_forwarded_for="198.51.100.7", x_forwarded_proto="http"), 403)
expect("what the client prepended", anonymous(x_forwarded_for="198.51.100.7, 203.0.113.1", x_forwarded_proto="https"), 403)
expect("not an address", anonymous(x_forwarded_for="unknown"), 400)

section("public access block")
block("RestrictPublicBuckets")
shown = owner.request("GET", BUCKET, parameters={"publicAccessBlock": ""}).body
check("is shown as it was put", shown.endswith(b"</PublicAccessBlockConfiguration>"), shown)
expect("a policy that is not public works", anonymous(x_forwarded_for="198.51.100.7", x_forwarded_proto="https"), 200)
expect("put", owner.request("PUT", BUCKET, "acl", headers={"x-amz-acl": "public-read"}), 200)
expect("so does an ACL", anonymous(f"/{BUCKET}/acl"), 200)
policy("Allow")
expect("a public policy does not", anonymous(), 403)
block("BlockPublicPolicy")
policy("Allow", {"IpAddress": {"aws:SourceIp": "2001:db8::/31"}}, status=403)
expect("unblock", owner.request("DELETE", BUCKET, parameters={"publicAccessBlock": ""}), 204)

section("condition keys")
policy("Allow", {"NumericGreaterThan": {"s3:TlsVersion": 1.2}}, secure_owner)
check("TLS version", (status_with_tls(ssl.TLSVersion.TLSv1_2), status_with_tls(ssl.TLSVersion.TLSv1_3)) == (403, 200))
policy("Allow", {"DateGreaterThan": {"aws:CurrentTime": int(time.time()) - 60}, "DateLessThan": {"aws:CurrentTime": int(time.time()) + 600}},
       Resource=ARN + "/home/${aws:username}/*")
expect("own home", reader.request("GET", BUCKET, "home/AKIAREAD/a"), 200)
expect("another's home", reader.request("GET", BUCKET, "home/OTHER/a"), 403)
link_v2 = owner.presign_v2("GET", BUCKET, "k", int(time.time()) + 600)
policy("Deny", {"StringEquals": {"s3:signatureversion": "AWS", "s3:authType": "REST-QUERY-STRING"}})
expect("SigV2 link", anonymous(link_v2), 403)
expect("SigV4 link", anonymous(owner.presign("GET", BUCKET, "k")), 200)
policy("Deny", {"NumericGreaterThan": {"s3:signatureAge": 300000}}, Action="s3:*")
earlier = now - datetime.timedelta(minutes=10)
expect("new link", anonymous(owner.presign("GET", BUCKET, "k")), 200)
expect("old link", anonymous(owner.presign("GET", BUCKET, "k", 3600, when=earlier)), 403)
expect("link without a time", anonymous(link_v2), 403)
expect("header", owner.request("GET", BUCKET, "k", when=earlier), 200)
check("new form, whose location has the client's scheme", post_form(now).headers.get("location", "").startswith("https://"))
expect("old form", post_form(earlier), 403)
policy("Deny", {"Null": {"s3:if-none-match": "true"}, "Bool": {"s3:ObjectCreationOperation": "true"}}, Action="s3:PutObject")
expect("blind put", owner.request("PUT", BUCKET, "k"), 403)
expect("with a made-up ETag", owner.request("PUT", BUCKET, "k", headers={"if-none-match": '"0"'}), 403)
expect("conditional put", owner.request("PUT", BUCKET, "new", headers={"if-none-match": "*"}), 200)
upload = {"uploadId": element(owner.request("POST", BUCKET, "large", {"uploads": ""}), "UploadId")}
part = expect("part", owner.request("PUT", BUCKET, "large", upload | {"partNumber": "1"}, body=b"x"), 200)
parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.etag()}</ETag></Part></CompleteMultipartUpload>".encode()
expect("blind completion", owner.request("POST", BUCKET, "large", upload, body=parts), 403)
expect("conditional completion", owner.request("POST", BUCKET, "large", upload, {"if-none-match": "*"}, parts), 200)

section("errors and warnings")
refused = policy("Deny", Action="s3:Got", status=400)
check("an error has its position", "(statement 1, line 7, column 4)" in element(refused, "Message"), refused.body)
policy("Deny", {"ArnEquals": {"aws:PrincipalArn": "arn:aws:iam::111122223333:user/W"}}, status=400)
policy("Deny", Principal={"AWS": "arn:aws:iam:::user/*"}, status=400)
policy("Deny", {"StringEqual": {"aws:username": "W"}}, status=400)
run(catena, "admin", "key", "create", "FORMER")
users = [f"arn:aws:iam:::user/{name}" for name in ("AKIAREAD", "FORMER", "NOBODY", "NOBODY", "a\r\nb")]
warning = policy("Allow", Principal={"AWS": users}).headers.get("x-catena-warning", "")
check("unknown keys are named once", "exist: NOBODY a\\" in warning, warning)
check("known keys are not", "x-catena-warning" not in policy("Allow", Principal={"AWS": users[:2]}).headers)
run(catena, "admin", "key", "revoke", "FORMER")
for name, is_named in (("FORMER", True), ("FORM", False)):
    done = subprocess.run([catena, "admin", "key", "create", name], capture_output=True, text=True, timeout=60, check=True)
    check(f"creating {name}", (f"policy of bucket {BUCKET}" in done.stderr) == is_named, done.stderr)
finish()
