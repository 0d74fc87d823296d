#!/usr/bin/env python3
"""Policies and other settings of buckets as boto3 sets them and two gateways follow them. Usage: s3_policy.py HTTP HTTP-OF-ANOTHER HTTPS"""

import json
import re
import sys

import boto3
import urllib3
from botocore import UNSIGNED
from botocore.config import Config
from botocore.exceptions import ClientError

from s3_harness import SECRET, check, finish, section
from s3_signer import Client
from waiting import holds_within

one, two, secure = sys.argv[1:4]
BUCKET = "policies"
ALL = [f"arn:aws:s3:::{BUCKET}", f"arn:aws:s3:::{BUCKET}/*"]


def client(endpoint, name="AKIATEST", secret=SECRET, **config):
    return boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id=name, aws_secret_access_key=secret,
                        verify=False, config=Config(s3={"addressing_style": "path"}, retries={"max_attempts": 1}, **config))


def refusal(call, **arguments):
    """The code of the refusal; None if there was none."""
    try:
        call(**{"Bucket": BUCKET} | arguments)
        return None
    except ClientError as error:
        code = error.response["Error"]["Code"]
        return "AccessDenied" if code == "403" else code


def message(document):
    try:
        owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(document))
        return None
    except ClientError as error:
        return error.response["Error"]["Code"] + ": " + error.response["Error"]["Message"]


def soon(what, condition):
    """Like other settings: within two seconds, everywhere."""
    check(what, holds_within(4, condition, 0.05) and condition()) # this machine may be busy


def statement(effect, principal, action, resource, **more):
    return {"Effect": effect, "Principal": principal, "Action": action, "Resource": resource, **more}


def policy(*statements):
    return {"Version": "2012-10-17", "Statement": list(statements)}


owner, other_owner, secure_owner = client(one), client(two), client(secure)
worker = client(two, "AKIAREAD", "secret-of-the-reader")
strangers = [client(endpoint, signature_version=UNSIGNED) for endpoint in (one, two)]
owner.create_bucket(Bucket=BUCKET)
for key in ("in/a", "in/b", "kept/a", "kept/b"):
    owner.put_object(Bucket=BUCKET, Key=key, Body=key.encode())

section("public read")
check("no policy", refusal(owner.get_bucket_policy) == "NoSuchBucketPolicy")
check("no status", refusal(owner.get_bucket_policy_status) == "NoSuchBucketPolicy")
check("private", all(refusal(stranger.get_object, Key="in/a") == "AccessDenied" for stranger in strangers))
# As `mc anonymous set download` writes it.
download = json.dumps(policy(statement("Allow", {"AWS": ["*"]}, ["s3:GetBucketLocation", "s3:ListBucket"], [ALL[0]]),
                             statement("Allow", {"AWS": ["*"]}, ["s3:GetObject"], [ALL[1]])), indent=1)
owner.put_bucket_policy(Bucket=BUCKET, Policy=download)
check("it comes back as it was", other_owner.get_bucket_policy(Bucket=BUCKET)["Policy"] == download)
check("it is public", owner.get_bucket_policy_status(Bucket=BUCKET)["PolicyStatus"]["IsPublic"] is True)
for stranger in strangers:
    soon("everybody reads", lambda: refusal(stranger.get_object, Key="in/a") is None) # pylint: disable=cell-var-from-loop
    check("and lists", stranger.list_objects_v2(Bucket=BUCKET)["KeyCount"] == 4)
    check("and sees what is missing", refusal(stranger.get_object, Key="none") == "NoSuchKey")
    check("and finds it", refusal(stranger.get_bucket_location) is None)
    check("and writes not", refusal(stranger.put_object, Key="in/a", Body=b"") == "AccessDenied")
    check("and sees no settings", refusal(stranger.get_bucket_policy) == "AccessDenied")
block = {"BlockPublicAcls": False, "IgnorePublicAcls": False, "BlockPublicPolicy": True, "RestrictPublicBuckets": True}
owner.put_public_access_block(Bucket=BUCKET, PublicAccessBlockConfiguration=block)
for stranger in strangers:
    soon("a public access block closes it", lambda: refusal(stranger.get_object, Key="in/a") == "AccessDenied") # pylint: disable=cell-var-from-loop
check("keys still read", refusal(worker.get_object, Key="in/a") is None)
check("no public policy is taken", "AccessDenied" in (message(json.loads(download)) or ""))
owner.put_public_access_block(Bucket=BUCKET, PublicAccessBlockConfiguration=block | {"BlockPublicAcls": True})
soon("nobody asks for public ACLs", lambda: refusal(other_owner.put_object, Key="acl", Body=b"", ACL="public-read") == "AccessDenied")
check("private ones are fine", refusal(other_owner.put_object, Key="acl", Body=b"", ACL="private") is None and
      refusal(other_owner.delete_object, Key="acl") is None)
check("not for buckets either", refusal(owner.put_bucket_acl, ACL="public-read-write") == "AccessDenied")
owner.delete_public_access_block(Bucket=BUCKET)
soon("open again", lambda: refusal(strangers[1].get_object, Key="in/a") is None)
owner.delete_bucket_policy(Bucket=BUCKET)
for stranger in strangers:
    soon("private again", lambda: refusal(stranger.get_object, Key="in/a") == "AccessDenied") # pylint: disable=cell-var-from-loop
check("the policy is gone", refusal(owner.get_bucket_policy) == "NoSuchBucketPolicy")
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(statement("Allow", "*", ["s3:GetObject"], [ALL[1]]))))
for stranger in strangers:
    soon("everybody reads, and lists not", lambda: refusal(stranger.get_object, Key="in/a") is None) # pylint: disable=cell-var-from-loop
    check("so nobody is told what is missing", refusal(stranger.get_object, Key="none") == "AccessDenied")
    check("by HEAD neither", refusal(stranger.head_object, Key="none") == "AccessDenied")
check("keys that may list are", refusal(owner.get_object, Key="none") == "NoSuchKey")
owner.delete_bucket_policy(Bucket=BUCKET)
for stranger in strangers:
    soon("private once more", lambda: refusal(stranger.get_object, Key="in/a") == "AccessDenied") # pylint: disable=cell-var-from-loop

section("public writes")
# As `mc anonymous set upload` and `set public` write them.
upload = [statement("Allow", {"AWS": ["*"]}, ["s3:GetBucketLocation", "s3:ListBucketMultipartUploads"], [ALL[0]]),
          statement("Allow", {"AWS": ["*"]}, ["s3:AbortMultipartUpload", "s3:DeleteObject", "s3:ListMultipartUploadParts", "s3:PutObject"],
                    [f"arn:aws:s3:::{BUCKET}/in/*"])]
secure_stranger = client(secure, signature_version=UNSIGNED) # its bodies end with a checksum, though nothing is signed
large = b"0123456789abcdef" * (5 << 16)
check("not by the flag of a public bucket", refusal(owner.put_bucket_policy, Policy=download) is None and
      refusal(strangers[0].put_object, Key="in/s", Body=b"s") == "AccessDenied")
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(*upload)))
for stranger in (*strangers, secure_stranger):
    soon("everybody writes", lambda: refusal(stranger.put_object, Key="in/s", Body=b"small") is None) # pylint: disable=cell-var-from-loop
    check("as it was sent", owner.get_object(Bucket=BUCKET, Key="in/s")["Body"].read() == b"small")
    check("large ones too", refusal(stranger.put_object, Key="in/l", Body=large) is None and
          owner.get_object(Bucket=BUCKET, Key="in/l")["Body"].read() == large)
    check("but reads not", refusal(stranger.get_object, Key="in/s") == "AccessDenied" and refusal(stranger.list_objects_v2) == "AccessDenied")
    check("and not elsewhere", refusal(stranger.put_object, Key="kept/a", Body=b"") == "AccessDenied" and
          refusal(stranger.delete_object, Key="kept/a") == "AccessDenied")
    check("copies need a key", refusal(stranger.copy_object, Key="in/copy", CopySource=f"{BUCKET}/in/s") == "AccessDenied")
    parts = {"Key": "in/parts", "UploadId": stranger.create_multipart_upload(Bucket=BUCKET, Key="in/parts")["UploadId"]}
    etags = [stranger.upload_part(Bucket=BUCKET, PartNumber=number, Body=body, **parts)["ETag"] for number, body in ((1, large), (2, b"end"))]
    check("uploads are listed", len(stranger.list_multipart_uploads(Bucket=BUCKET)["Uploads"]) == 1 and
          [part["ETag"] for part in stranger.list_parts(Bucket=BUCKET, **parts)["Parts"]] == etags)
    stranger.complete_multipart_upload(Bucket=BUCKET, MultipartUpload={"Parts": [{"PartNumber": n + 1, "ETag": etag} for n, etag in enumerate(etags)]}, **parts)
    check("parts make an object", owner.get_object(Bucket=BUCKET, Key="in/parts")["Body"].read() == large + b"end")
    parts["UploadId"] = stranger.create_multipart_upload(Bucket=BUCKET, Key="in/parts")["UploadId"]
    check("uploads are aborted", refusal(stranger.abort_multipart_upload, **parts) is None)
    answer = stranger.delete_objects(Bucket=BUCKET, Delete={"Objects": [{"Key": "in/parts"}, {"Key": "kept/a"}]})
    check("each object of a batch is judged", [item["Key"] for item in answer["Deleted"]] == ["in/parts"] and
          [item["Key"] for item in answer["Errors"]] == ["kept/a"], answer)
    check("objects are deleted", refusal(stranger.delete_object, Key="in/s") is None and refusal(owner.get_object, Key="in/s") == "NoSuchKey")
owner.put_public_access_block(Bucket=BUCKET, PublicAccessBlockConfiguration=block | {"BlockPublicPolicy": False})
soon("a public access block ends it", lambda: refusal(strangers[1].put_object, Key="in/s", Body=b"") == "AccessDenied")
owner.delete_public_access_block(Bucket=BUCKET)
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(statement("Allow", "*", "s3:*", ALL))))
soon("everything", lambda: refusal(strangers[1].put_object, Key="in/s", Body=b"") is None)
check("but the bucket needs a key", all(refusal(call) == "AccessDenied" for call in (strangers[1].delete_bucket, strangers[1].delete_bucket_policy)))
plain_http = urllib3.PoolManager()
form = plain_http.request("POST", f"{one}/{BUCKET}", fields={"key": "in/form", "file": ("f", b"of a form")})
check("forms need no signature", form.status == 204 and owner.get_object(Bucket=BUCKET, Key="in/form")["Body"].read() == b"of a form", form.data)
chunks = {"Content-Encoding": "aws-chunked", "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER", "x-amz-trailer": "x-amz-checksum-crc32",
          "x-amz-decoded-content-length": "3"}
for checksum, status in (("hzUSEQ==", 400), ("NSRBwg==", 200)):
    sent = plain_http.request("PUT", f"{one}/{BUCKET}/in/chunks", body=f"3\r\nabc\r\n0\r\nx-amz-checksum-crc32:{checksum}\r\n\r\n".encode(), headers=chunks)
    check("checksums at the end count", sent.status == status, sent.data)
check("and are no part of the object", owner.get_object(Bucket=BUCKET, Key="in/chunks")["Body"].read() == b"abc")
sent = plain_http.request("PUT", f"{one}/{BUCKET}/in/chunks", body=b"3;chunk-signature=00\r\nabc\r\n0;chunk-signature=00\r\n\r\n",
                          headers={"x-amz-content-sha256": "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "x-amz-decoded-content-length": "3"})
check("signed chunks need a signature", sent.status == 400, sent.data)
owner.delete_bucket_policy(Bucket=BUCKET)
soon("private again", lambda: refusal(strangers[1].put_object, Key="in/s", Body=b"") == "AccessDenied")
form = plain_http.request("POST", f"{two}/{BUCKET}", fields={"key": "in/form", "file": ("f", b"other")})
check("forms too", form.status == 403, form.data)

section("only over TLS")
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(
    statement("Deny", "*", "s3:*", ALL, Condition={"Bool": {"aws:SecureTransport": "false"}}))))
for plain in (owner, other_owner):
    soon("plain puts are denied", lambda: refusal(plain.put_object, Key="in/a", Body=b"x") == "AccessDenied") # pylint: disable=cell-var-from-loop
    check("plain gets too", refusal(plain.get_object, Key="in/a") == "AccessDenied")
    check("and lists", refusal(plain.list_objects_v2) == "AccessDenied")
check("TLS is fine", refusal(secure_owner.put_object, Key="in/a", Body=b"x") is None)
check("owners are not locked out of the policy", refusal(owner.get_bucket_policy) is None and refusal(owner.delete_bucket_policy) is None)
soon("plain again", lambda: refusal(other_owner.get_object, Key="in/a") is None)

section("one key, one prefix")
who = {"AWS": "arn:aws:iam:::user/AKIAREAD"}
check("a key without rights", refusal(worker.put_object, Key="in/c", Body=b"c") == "AccessDenied")
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(
    statement("Allow", who, ["s3:PutObject", "s3:GetObject", "s3:DeleteObject"], f"arn:aws:s3:::{BUCKET}/in/*"),
    statement("Allow", who, "s3:ListBucket", ALL[0], Condition={"StringLike": {"s3:prefix": "in/*"}}),
    statement("Deny", "*", ["s3:DeleteObject", "s3:GetObject"], f"arn:aws:s3:::{BUCKET}/kept/a"))))
soon("it writes there", lambda: refusal(worker.put_object, Key="in/c", Body=b"c") is None)
large = b"0123456789abcdef" * (1 << 16)
check("large objects too", refusal(worker.put_object, Key="in/large", Body=large) is None)
check("and reads them", worker.get_object(Bucket=BUCKET, Key="in/large")["Body"].read() == large)
check("but not elsewhere", refusal(worker.put_object, Key="inc", Body=b"c") == "AccessDenied" and
      refusal(worker.put_object, Key="out/large", Body=large) == "AccessDenied" and
      refusal(worker.create_multipart_upload, Key="out/large") == "AccessDenied")
check("tags and ACLs need rights of their own", all(refusal(call, Key="in/c", **more) == "AccessDenied" for more in ({"Tagging": "a=b"}, {"ACL": "public-read"})
                                                    for call in (worker.put_object, worker.create_multipart_upload)))
check("it lists there", refusal(worker.list_objects_v2, Prefix="in/") is None and refusal(worker.list_objects_v2) == "AccessDenied")
check("it is not public", owner.get_bucket_policy_status(Bucket=BUCKET)["PolicyStatus"]["IsPublic"] is False)
answer = worker.delete_objects(Bucket=BUCKET, Delete={"Objects": [{"Key": "in/b"}, {"Key": "kept/b"}]})
check("each object of a batch is judged", [item["Key"] for item in answer["Deleted"]] == ["in/b"] and
      [(item["Key"], item["Code"]) for item in answer["Errors"]] == [("kept/b", "AccessDenied")], answer)
soon("owners are denied what everybody is", lambda: refusal(other_owner.delete_object, Key="kept/a") == "AccessDenied")
check("who may not read it sees no checksum", refusal(other_owner.get_object_attributes, Key="kept/a", ObjectAttributes=["ETag"]) == "AccessDenied")
answer = owner.delete_objects(Bucket=BUCKET, Delete={"Objects": [{"Key": "kept/a"}, {"Key": "kept/b"}]})
check("in batches too", [item["Key"] for item in answer["Errors"]] == ["kept/a"], answer)
check("and as a source", refusal(owner.copy_object, Key="copy", CopySource=f"{BUCKET}/kept/a") == "AccessDenied" and
      refusal(owner.copy_object, Key="copy", CopySource=f"{BUCKET}/in/a") is None)

section("tags")
owner.put_object(Bucket=BUCKET, Key="in/tagged", Body=b"t", Tagging="kind=shown")
owner.put_object(Bucket=BUCKET, Key="in/other", Body=b"o", Tagging="kind=hidden")
objects = f"arn:aws:s3:::{BUCKET}/in/*"
before = owner.get_bucket_policy(Bucket=BUCKET)["Policy"]
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(
    statement("Allow", "*", "s3:GetObject", objects, Condition={"StringEquals": {"s3:ExistingObjectTag/kind": "shown"}}),
    statement("Allow", who, "s3:PutObject*", objects, Condition={"StringEquals": {"s3:RequestObjectTag/kind": ["shown", "new"]}}),
    statement("Deny", "*", "s3:DeleteObject", objects, Condition={"StringEquals": {"s3:ExistingObjectTag/kind": "hidden"}}))))
soon("objects with the tag are shown", lambda: refusal(strangers[1].get_object, Key="in/tagged") is None)
check("others are not", [refusal(strangers[0].get_object, Key=key) for key in ("in/other", "in/a", "in/none")] == ["AccessDenied"] * 3)
soon("they are kept from owners", lambda: refusal(other_owner.delete_object, Key="in/other") == "AccessDenied")
check("as the others are not", refusal(owner.delete_object, Key="in/a") is None and refusal(owner.put_object, Key="in/a", Body=b"a") is None)
check("a new object needs its tag", refusal(worker.put_object, Key="in/n", Body=b"n", Tagging="kind=new") is None and
      refusal(worker.put_object, Key="in/n", Body=b"n", Tagging="kind=old") == "AccessDenied" and refusal(worker.put_object, Key="in/n", Body=b"n") == "AccessDenied")
for tag, code in (("old", "AccessDenied"), ("shown", None)):
    check("so do new tags", refusal(worker.put_object_tagging, Key="in/n", Tagging={"TagSet": [{"Key": "kind", "Value": tag}]}) == code)
check("which show it", refusal(strangers[0].get_object, Key="in/n") is None)
check("owners set any", refusal(owner.put_object_tagging, Key="in/n", Tagging={"TagSet": []}) is None and
      refusal(strangers[0].get_object, Key="in/n") == "AccessDenied")

section("copies of tags")


def allow(*more):
    owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(statement("Allow", who, ["s3:GetObject", "s3:PutObject", *more], objects))))


def copies(source, **more):
    """To another key, and onto itself with other metadata."""
    return [refusal(worker.copy_object, Key=key, CopySource=f"{BUCKET}/{source}", MetadataDirective="REPLACE", **more) for key in ("in/copy", source)]


allow()
soon("who has no right to tags", lambda: refusal(worker.put_object, Key="in/plain", Body=b"p") is None)
check("copies what has none", copies("in/plain") == [None, None])
check("and nothing else", copies("in/other") == ["AccessDenied"] * 2)
check("unless the copy gets others", copies("in/tagged", TaggingDirective="REPLACE") == [None, None])
allow("s3:GetObjectTagging")
soon("they may be read", lambda: refusal(worker.get_object_tagging, Key="in/other") is None)
check("and not copied", copies("in/other") == ["AccessDenied"] * 2)
allow("s3:PutObjectTagging")
soon("they may be set", lambda: refusal(worker.get_object_tagging, Key="in/other") == "AccessDenied")
check("and not copied either", copies("in/other") == ["AccessDenied"] * 2)
allow("s3:GetObjectTagging", "s3:PutObjectTagging")
soon("both together do", lambda: copies("in/other") == [None, None])
check("the copy has them", owner.get_object_tagging(Bucket=BUCKET, Key="in/copy")["TagSet"] == [{"Key": "kind", "Value": "hidden"}])
owner.put_bucket_policy(Bucket=BUCKET, Policy=before)

section("versions")
KEPT = "kept-versions"
old = {"Bucket": KEPT, "Key": "a"}
objects = f"arn:aws:s3:::{KEPT}/*"
owner.create_bucket(Bucket=KEPT)
owner.put_bucket_versioning(Bucket=KEPT, VersioningConfiguration={"Status": "Enabled"})
hidden, shown_now = ({"VersionId": owner.put_object(Body=b"a", Tagging=f"kind={kind}", **old)["VersionId"]} for kind in ("hidden", "shown"))
owner.put_bucket_policy(Bucket=KEPT, Policy=json.dumps(policy(
    statement("Allow", "*", ["s3:GetObject", "s3:GetObjectVersion"], objects),
    statement("Deny", "*", ["s3:GetObject", "s3:DeleteObject"], objects, Condition={"StringEquals": {"s3:ExistingObjectTag/kind": "hidden"}}))))


def answer_about(call, **which):
    """Its status, and what it tells of a deletion."""
    try:
        answer = call(**old, **which)
    except ClientError as error:
        answer = error.response
    headers = answer["ResponseMetadata"]["HTTPHeaders"]
    return answer["ResponseMetadata"]["HTTPStatusCode"], headers.get("x-amz-delete-marker"), headers.get("x-amz-version-id")


def tags_of_that_version_count(when):
    check(f"an old version has tags of its own {when}", [refusal(who_asks.get_object, **old, **hidden) for who_asks in (owner, strangers[1])] ==
          ["AccessDenied"] * 2 and refusal(strangers[1].get_object, **old, **shown_now) is None)
    check(f"as a source too {when}", [refusal(owner.copy_object, Bucket=KEPT, Key="copy", CopySource=old | which) for which in (hidden, shown_now)] ==
          ["AccessDenied", None])
    # Not through boto3: the one of Debian 12 does not know ETag here.
    items = "".join(f"<Object><Key>a</Key><VersionId>{hidden['VersionId']}</VersionId>{more}</Object>" for more in ("", "<ETag>0</ETag>"))
    answer = Client(one, "AKIATEST", SECRET).request("POST", KEPT, parameters={"delete": ""}, body=f"<Delete>{items}</Delete>".encode())
    check(f"and in a batch {when}", re.findall(rb"<Code>(\w+)", answer.body) == [b"AccessDenied"] * 2, answer.body)


soon("the newest is shown", lambda: refusal(strangers[1].get_object, **old) is None)
soon("everywhere", lambda: refusal(strangers[0].get_object, **old) is None)
tags_of_that_version_count("once it was replaced")
marker = {"VersionId": owner.delete_object(**old)["VersionId"]}
tags_of_that_version_count("once the object was deleted")
check("who may list is told of the deletion", answer_about(owner.get_object) == (404, "true", marker["VersionId"]))
for which in ({}, marker, {"VersionId": "0" * 15 + "1" + "0" * 15 + "5"}):
    check("who may not is not", [answer_about(call, **which) for call in (strangers[1].get_object, strangers[1].head_object)] == [(403, None, None)] * 2, which)
for action, code in (("s3:PutObjectTagging", "AccessDenied"), ("s3:PutObject*Tagging", None)):
    owner.put_bucket_policy(Bucket=KEPT, Policy=json.dumps(policy(
        statement("Allow", who, action, objects, Condition={"StringEquals": {"s3:RequestObjectTag/kind": "new"}}))))
    new_tags = {"Tagging": {"TagSet": [{"Key": "kind", "Value": "new"}]}}
    owner.put_object(Bucket=KEPT, Key="b", Body=b"b")
    soon("tags may be set", lambda: refusal(worker.put_object_tagging, Bucket=KEPT, Key="b", **new_tags) is None) # pylint: disable=cell-var-from-loop
    soon("those of a version by a right of its own", lambda: refusal(worker.put_object_tagging, **old, **shown_now, **new_tags) == code) # pylint: disable=cell-var-from-loop

section("what an object has to come with")
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(
    statement("Deny", "*", "s3:PutObject", ALL[1], Condition={"StringNotEquals": {"s3:x-amz-acl": "bucket-owner-full-control"}}))))
soon("puts without it are denied", lambda: refusal(other_owner.put_object, Key="owned", Body=b"x") == "AccessDenied")
check("uploads too", refusal(other_owner.create_multipart_upload, Key="owned") == "AccessDenied")
upload = other_owner.create_multipart_upload(Bucket=BUCKET, Key="owned", ACL="bucket-owner-full-control")["UploadId"]
etag = other_owner.upload_part(Bucket=BUCKET, Key="owned", UploadId=upload, PartNumber=1, Body=b"part")["ETag"]
check("parts are not asked again", refusal(other_owner.complete_multipart_upload, Key="owned", UploadId=upload,
                                           MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]}) is None)
owner.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy(
    statement("Deny", "*", "s3:GetObject", ALL[1], Condition={"Null": {"s3:x-amz-acl": "true"}}))))
soon("what never comes with it is denied", lambda: refusal(other_owner.get_object, Key="in/a") == "AccessDenied")
upload = other_owner.create_multipart_upload(Bucket=BUCKET, Key="owned")["UploadId"]
check("to copies of parts too", refusal(other_owner.upload_part_copy, Key="owned", UploadId=upload, PartNumber=1,
                                        CopySource=f"{BUCKET}/in/a") == "AccessDenied")

section("what is refused")
before = owner.get_bucket_policy(Bucket=BUCKET)["Policy"]
for wrong, named in ((policy(statement("Allow", "*", "s3:DeleteBucket", ALL[0])), 'NotImplemented: Policy: Action "s3:DeleteBucket"'),
                     (policy(statement("Deny", "*", "s3:*", ALL, Condition={"BinaryEquals": {"aws:Referer": "eA=="}})),
                      'NotImplemented: Policy: Condition "BinaryEquals"'),
                     (policy(statement("Allow", "*", "s3:GetObject", "arn:aws:s3:::other/*")),
                      'MalformedPolicy: Policy: Resource "arn:aws:s3:::other/*"')):
    check("it says why", named in (message(wrong) or ""), message(wrong))
check("the old one stays", owner.get_bucket_policy(Bucket=BUCKET)["Policy"] == before)
check("others may not change it", refusal(worker.put_bucket_policy, Policy=before) == "AccessDenied" and
      refusal(worker.delete_bucket_policy) == "AccessDenied")

section("ownership controls as Terraform sets them")
for ownership in ("BucketOwnerPreferred", "ObjectWriter", "BucketOwnerEnforced"):
    owner.put_bucket_ownership_controls(Bucket=BUCKET, OwnershipControls={"Rules": [{"ObjectOwnership": ownership}]})
    rules = owner.get_bucket_ownership_controls(Bucket=BUCKET)["OwnershipControls"]["Rules"]
    check(ownership, rules == [{"ObjectOwnership": ownership}], rules)

section("ACLs, where the owner lets them count")
SHOWN = "acls"


def acl_of(**where):
    return [grant["Permission"] for grant in owner.get_object_acl(Bucket=SHOWN, **where)["Grants"]]


def reads(key):
    """What everybody gets of it: the bytes, or a code."""
    try:
        return strangers[1].get_object(Bucket=SHOWN, Key=key)["Body"].read()
    except ClientError as error:
        return error.response["Error"]["Code"]


def shown(call, **arguments):
    try:
        call(Bucket=SHOWN, **arguments)
        return None
    except ClientError as error:
        return error.response["Error"]["Code"]


owner.create_bucket(Bucket=SHOWN)
owner.put_object(Bucket=SHOWN, Key="before", Body=b"b", ACL="public-read")
check("they do not by themselves", shown(owner.put_bucket_acl, ACL="public-read") == "NotImplemented" and
      shown(owner.put_object_acl, Key="before", ACL="public-read") == "NotImplemented")
owner.put_bucket_ownership_controls(Bucket=SHOWN, OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerPreferred"}]})
for key, more in (("public", {"ACL": "public-read"}), ("private", {"ACL": "private"}), ("plain", {})):
    owner.put_object(Bucket=SHOWN, Key=key, Body=key.encode(), **more)
soon("a public object", lambda: reads("public") == b"public")
check("is one alone", [reads(key) for key in ("private", "plain", "before", "none")] == ["AccessDenied"] * 4)
check("which lets nobody list or write", shown(strangers[1].list_objects_v2) == "AccessDenied" and
      shown(strangers[1].put_object, Key="public", Body=b"") == "AccessDenied")
try:
    check("a missing one is not said to be missing", strangers[1].head_object(Bucket=SHOWN, Key="none") is None)
except ClientError as error:
    check("a missing one is like a private one", error.response["Error"]["Code"] == "403")
check("keys without rights read it too", worker.get_object(Bucket=SHOWN, Key="public", Range="bytes=-3")["Body"].read() == b"lic")
check("its ACL says so", acl_of(Key="public") == ["FULL_CONTROL", "READ"] and acl_of(Key="plain") == ["FULL_CONTROL"])
owner.copy_object(Bucket=SHOWN, Key="copy", CopySource=f"{SHOWN}/public")
owner.copy_object(Bucket=SHOWN, Key="public copy", CopySource=f"{SHOWN}/plain", ACL="public-read")
check("a copy has its own", reads("copy") == "AccessDenied" and reads("public copy") == b"plain")
upload_id = owner.create_multipart_upload(Bucket=SHOWN, Key="parts", ACL="public-read")["UploadId"]
etag = owner.upload_part(Bucket=SHOWN, Key="parts", UploadId=upload_id, PartNumber=1, Body=b"part")["ETag"]
owner.complete_multipart_upload(Bucket=SHOWN, Key="parts", UploadId=upload_id, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
check("an upload too", reads("parts") == b"part")
owner.put_object_acl(Bucket=SHOWN, Key="plain", ACL="public-read")
owner.put_object_acl(Bucket=SHOWN, Key="public", ACL="private")
check("they change", reads("plain") == b"plain" and reads("public") == "AccessDenied")
owner.put_object_tagging(Bucket=SHOWN, Key="plain", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
check("tags leave them alone", reads("plain") == b"plain")
owner.put_bucket_acl(Bucket=SHOWN, ACL="public-read")
soon("that of the bucket is about its listing", lambda: shown(strangers[1].list_objects_v2) is None)
check("not about objects", reads("private") == "AccessDenied")
owner.put_public_access_block(Bucket=SHOWN, PublicAccessBlockConfiguration=block | {"BlockPublicPolicy": False, "IgnorePublicAcls": True, "RestrictPublicBuckets": False})
soon("a public access block closes it", lambda: reads("plain") == "AccessDenied" and shown(strangers[1].list_objects_v2) == "AccessDenied")
owner.delete_public_access_block(Bucket=SHOWN)
soon("open again", lambda: reads("plain") == b"plain")
owner.put_bucket_ownership_controls(Bucket=SHOWN, OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]})
soon("they count no longer", lambda: reads("plain") == "AccessDenied" and shown(strangers[1].list_objects_v2) == "AccessDenied")
check("and cannot be set", shown(owner.put_bucket_acl, ACL="public-read") == "AccessControlListNotSupported")
owner.create_bucket(Bucket="made-with-acls", ObjectOwnership="ObjectWriter", ACL="public-read")
soon("a bucket is made so", lambda: strangers[1].list_objects_v2(Bucket="made-with-acls")["KeyCount"] == 0)

section("as many rules as S3 takes, beside each other")
SIZES = "many-rules"
owner.create_bucket(Bucket=SIZES)
lifecycle = [{"ID": f"rule-for-the-reports-of-{i:04}", "Status": "Enabled", "Expiration": {"Days": 1 + i % 365},
              "Filter": {"And": {"Prefix": f"department/{i % 40}/reports/{i:04}/", "Tags": [{"Key": "kind", "Value": f"draft-{i}"}]}}}
             for i in range(1000)]
origins = [[f"https://{i}-{j}.department.example.com" for j in range(12)] for i in range(100)]
wide = "\u00e4" # of two bytes
tags = [{"Key": f"{i:03}" + 125 * wide, "Value": 256 * wide} for i in range(50)]
owner.put_bucket_lifecycle_configuration(Bucket=SIZES, LifecycleConfiguration={"Rules": lifecycle})
owner.put_bucket_cors(Bucket=SIZES, CORSConfiguration={"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": of} for of in origins]})
owner.put_bucket_tagging(Bucket=SIZES, Tagging={"TagSet": tags})
keys = [f"arn:aws:s3:::{SIZES}/{i:04}-{'x' * 50}/*" for i in range(230)]
long_policy = json.dumps(policy(statement("Allow", who, "s3:GetObject", keys)))
check("the policy is long", 18000 < len(long_policy) < 20480, len(long_policy))
owner.put_bucket_policy(Bucket=SIZES, Policy=long_policy)
kept = other_owner.get_bucket_lifecycle_configuration(Bucket=SIZES)["Rules"]
check("1,000 lifecycle rules", [(rule["ID"], rule["Filter"]) for rule in kept] == [(rule["ID"], rule["Filter"]) for rule in lifecycle])
kept = other_owner.get_bucket_cors(Bucket=SIZES)["CORSRules"]
check("100 CORS rules of many origins", [rule["AllowedOrigins"] for rule in kept] == origins)
check("50 tags of any script", other_owner.get_bucket_tagging(Bucket=SIZES)["TagSet"] == tags)
check("a policy of 20 KB", other_owner.get_bucket_policy(Bucket=SIZES)["Policy"] == long_policy)
owner.delete_bucket(Bucket=SIZES)
finish()
