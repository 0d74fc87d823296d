#!/usr/bin/env python3
"""What a signature covers, which actions an operation needs, and which version and tags a policy decides on.
Usage: s3_access.py GATEWAY GATEWAY-WITH-SIGV2-OFF GATEWAY-WITH-SIGV2-ALL"""

import base64
import email.utils
import hashlib
import json
import re
import sys
import threading
import time
import urllib.parse

from s3_harness import SECRET, check, expect, finish, section
from s3_operations import HOLD_OFF, HOLD_ON, LOCKED, RETENTION, each_operation, form, sign_v2, tagging
from s3_signer import Answer, Client

url, url_off, url_all = sys.argv[1:4]
owner, writer, guest = (Client(url, name, SECRET) for name in ("AKIATEST", "WRITER", "GUEST"))


def rule(effect, who, actions, **conditions):
    return {"Effect": effect, "Principal": {"AWS": "arn:aws:iam:::user/" + who.access_key},
            "Action": ["s3:" + action for action in actions.split()], **({"Condition": conditions} if conditions else {})}


def set_policy(bucket, *rules):
    """The gateway that takes a policy follows it at once."""
    resources = {"Resource": ["arn:aws:s3:::" + bucket, f"arn:aws:s3:::{bucket}/*"]}
    document = {"Version": "2012-10-17", "Statement": [each | resources for each in rules]}
    expect(f"policy {rules}", owner.request("PUT", bucket, parameters={"policy": ""}, body=json.dumps(document).encode()), 204)


def put(bucket, key, tag=None, client=owner):
    headers = {"x-amz-tagging": "class=" + tag} if tag else {}
    return expect("put", client.request("PUT", bucket, key, headers=headers, body=(tag or "none").encode()), 200)


def signatures():
    bucket = "signed"
    expect("bucket", owner.request("PUT", bucket, headers=LOCKED), 200)
    put(bucket, "k")
    expect("hold", owner.request("PUT", bucket, "k", {"legal-hold": ""}, body=HOLD_ON), 200)

    def by_link(client, more, body):
        link = client.presign_v2("PUT", bucket, "k", int(time.time()) + 600).split(client.url.netloc)[1]
        return client.send("PUT", link + more, {"host": client.url.netloc}, body)

    def by_header(client, path, signed):
        date = email.utils.formatdate(usegmt=True)
        signature = sign_v2(f"GET\n\n\n{date}\n{signed}")
        return client.send("GET", path, {"host": client.url.netloc, "date": date, "authorization": "AWS AKIATEST:" + signature}, b"")

    for more, body in (("&legal-hold", HOLD_OFF), ("&retention", RETENTION)):
        expect("an upload link with " + more, by_link(owner, more, body), 403, "SignatureDoesNotMatch")
    off, everywhere = Client(url_off, "AKIATEST", SECRET), Client(url_all, "AKIATEST", SECRET)
    for client, link, by_form, header in ((owner, 200, 204, 501), (off, 400, 400, 501), (everywhere, 200, 204, 200)):
        expect("a link", by_link(client, "", b"x"), link)
        expect("a form", form(client, bucket, {"key": "form"}), by_form)
        expect("a header", by_header(client, "/signed/k", "/signed/k"), header)
        expect("version 4", client.request("GET", bucket, "k"), 200)
    expect("a bucket signed with a slash", by_header(everywhere, "/signed", "/signed/"), 200)
    expect("a signed sub-resource", by_header(everywhere, "/signed/k?legal-hold", "/signed/k?legal-hold"), 200)
    expect("an unsigned one", by_header(everywhere, "/signed/k?legal-hold", "/signed/k"), 403, "SignatureDoesNotMatch")


def link_parameters():
    """boto3 signs the x-amz- values of a version 2 link as headers, and puts them into the query."""
    bucket = "links"
    expect("bucket", owner.request("PUT", bucket), 200)

    def by_link(signed, more="", headers=None, body=b"x", key="k"):
        expires = int(time.time()) + 600
        lines = "".join(f"{name}:{value.strip()}\n" for name, value in sorted(signed.items()))
        query = signed | {"AWSAccessKeyId": "WRITER", "Expires": expires, "Signature": sign_v2(f"PUT\n\n\n{expires}\n{lines}/{bucket}/{key}")}
        return writer.send("PUT", f"/{bucket}/{key}?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}{more}",
                           {"host": writer.url.netloc} | (headers or {}), body)

    values = {"x-amz-meta-a": " b c ", "x-amz-acl": "private", "x-amz-tagging": "class=a", "x-amz-storage-class": "STANDARD_IA"}
    expect("a link with values", by_link(values), 200)
    stored = owner.request("GET", bucket, "k").headers
    check("they take effect", [stored.get("x-amz-" + name) for name in ("meta-a", "tagging-count", "storage-class")] == ["b c", "1", "STANDARD_IA"], stored)
    expect("repeated as headers", by_link(values, headers=values), 200)
    expect("a header with another value", by_link(values, headers={"x-amz-meta-a": "d"}), 403, "SignatureDoesNotMatch")
    for more in ("&x-amz-meta-z=1", "&X-Amz-Storage-Class=GLACIER", "&x-amz-copy-source=links/k", "&x-amz-checksum-crc32=AAAAAA%3D%3D"):
        refused = expect("unsigned " + more, by_link({}, more), 403, "SignatureDoesNotMatch")
        check("the hint fits version 2", b"x-amz- headers" in refused.body and b"Host:" not in refused.body, refused.body)
    expect("a second value", by_link(values, "&x-amz-meta-a=d"), 400, "InvalidArgument")
    expect("a line break", by_link({"x-amz-meta-a": "b\nx-amz-meta-c:d"}), 400, "InvalidArgument")
    checksum = {"x-amz-checksum-sha256": base64.b64encode(hashlib.sha256(b"x").digest()).decode()}
    expect("a signed checksum", by_link(checksum), 200)
    expect("binds the body", by_link(checksum, body=b"y"), 400, "BadDigest")
    expect("a copy", by_link({"x-amz-copy-source": "links/k"}, body=b"", key="copy"), 200)
    check("has the bytes", owner.request("GET", bucket, "copy").body == b"x")
    set_policy(bucket, rule("Deny", writer, "PutObject", StringEquals={"s3:x-amz-storage-class": "STANDARD_IA"}))
    expect("a policy sees them", by_link(values), 403, "AccessDenied")
    expect("and their absence", by_link({}), 200)


def table():
    """The actions of a row are enough for a key without rights, and each of them is needed."""
    bucket = "table"
    expect("bucket", owner.request("PUT", bucket, headers=LOCKED), 200)
    put(bucket, "source")
    for name, actions, status in each_operation(owner, bucket):
        for action in actions:
            set_policy(bucket, rule("Allow", guest, "*"), rule("Deny", guest, action))
            check(f"{name} needs {action}", status(guest) == 403)
        set_policy(bucket, rule("Allow", guest, " ".join(actions + (["GetObject"] if "Copy" in name else []))))
        check(f"{actions} are enough for {name}", status(guest) != 403)


class Overtaken(Client):
    """Its requests are judged, then `meanwhile` runs, and only then their bodies come."""
    meanwhile = None

    def send(self, method, target, headers, body, transfer_chunked=False):
        connection = self.connect()
        connection.putrequest(method, target, skip_host=True, skip_accept_encoding=True)
        for name, value in (headers | {"expect": "100-continue", "content-length": str(len(body))}).items():
            connection.putheader(name, value)
        connection.endheaders()
        interim = b""
        while not interim.endswith(b"\r\n\r\n") and (byte := connection.sock.recv(1)):
            interim += byte
        assert interim.startswith(b"HTTP/1.1 100"), (method, target, interim)
        self.meanwhile()
        connection.send(body)
        response = connection.getresponse()
        answer = Answer(response, response.read())
        self.close()
        return answer


def existing_tags():
    bucket = "existing"
    is_public = {"StringEquals": {"s3:ExistingObjectTag/class": "public"}}
    expect("bucket", owner.request("PUT", bucket, headers=LOCKED), 200)
    set_policy(bucket, rule("Allow", guest, "*Object*", **is_public))
    late = Overtaken(url, "GUEST", SECRET)
    for method, sub, headers, body, good in (
            ("GET", "", {}, b" ", 200), ("GET", "", {"range": "bytes=-2"}, b" ", 206), ("HEAD", "", {}, b" ", 200),
            ("GET", "partNumber=2", {}, b" ", 416), ("GET", "attributes", {"x-amz-object-attributes": "ETag"}, b" ", 200),
            ("GET", "tagging", {}, b" ", 200), ("GET", "acl", {}, b" ", 200), ("GET", "legal-hold", {}, b" ", 200),
            ("PUT", "tagging", {}, tagging("public"), 200), ("DELETE", "tagging", {}, b" ", 204),
            ("PUT", "legal-hold", {}, HOLD_ON, 200), ("PUT", "retention", {}, RETENTION, 200),
            ("PUT", "", {}, b"new", 200), ("DELETE", "", {}, b" ", 204)):
        for tag, status in (("public", good), ("private", 403)):
            put(bucket, "k", "public")
            late.meanwhile = lambda tag=tag: put(bucket, "k", tag)
            parameters = dict([(sub + "=").split("=")[:2]]) if sub else {}
            expect(f"{method} ?{sub} of what became {tag}", late.request(method, bucket, "k", parameters, headers, body), status)
        check("which stays", owner.request("GET", bucket, "k").body == b"private")
    version = {"versionId": put(bucket, "k", "public").headers["x-amz-version-id"]}
    late.meanwhile = lambda: owner.request("PUT", bucket, "k", version | {"tagging": ""}, body=tagging("private"))
    expect("a version that got other tags", late.request("DELETE", bucket, "k", version, body=b" "), 403)

    set_policy(bucket, rule("Deny", writer, "*Object*", StringEquals={"s3:ExistingObjectTag/class": "private"}))
    marker = expect("what is missing is deleted", writer.request("DELETE", bucket, "none"), 204).headers["x-amz-version-id"]
    for what in ("a marker", "a missing version"):
        expect(what + " is deleted", writer.request("DELETE", bucket, "none", {"versionId": marker}), 204)
    check("for good", b"none" not in owner.request("GET", bucket, parameters={"versions": ""}).body)
    expect("what is missing gets no hold", writer.request("PUT", bucket, "none", {"legal-hold": ""}, body=HOLD_ON), 404)
    put(bucket, "new", client=writer)
    batch = b"<Delete><Object><Key>k</Key></Object><Object><Key>new</Key></Object><Object><Key>none</Key></Object></Delete>"
    answer = writer.request("POST", bucket, parameters={"delete": ""}, body=batch).body.decode()
    check("a batch", re.findall(r"<(\w+)><Key>(\w+)", answer) == [("Error", "k"), ("Deleted", "new"), ("Deleted", "none")], answer)

    # The source of a copy is judged and opened without a pause, so only a race can come between.
    bucket = "sources"
    expect("bucket", owner.request("PUT", bucket), 200)
    set_policy(bucket, rule("Allow", guest, "GetObject", **is_public), rule("Allow", guest, "PutObject"))
    done = threading.Event()

    def overwrite():
        other = Client(url, "AKIATEST", SECRET)
        while not done.is_set():
            for tag in ("private", "public"):
                put(bucket, "k", tag, other)

    def copy():
        return guest.request("PUT", bucket, "copy", headers={"x-amz-copy-source": bucket + "/k", "x-amz-tagging-directive": "REPLACE"})

    thread = threading.Thread(target=overwrite)
    thread.start()
    copies = [copy().body for _ in range(100)]
    done.set()
    thread.join()
    check("no private source is copied", not any(hashlib.md5(b"private").hexdigest().encode() in each for each in copies))
    expect("a public one is", copy(), 200)


def request_tags():
    bucket = "request"
    expect("bucket", owner.request("PUT", bucket), 200)
    for tag in ("good", "bad"):
        put(bucket, tag, tag)
    is_good, is_bad = ({"s3:RequestObjectTag/class": tag} for tag in ("good", "bad"))
    for client, rules in ((writer, [rule("Deny", writer, "PutObject PutObjectTagging", StringEquals=is_bad)]),
                          (guest, [rule("Allow", guest, "PutObject PutObjectTagging", StringEquals=is_good), rule("Allow", guest, "Get*")])):
        set_policy(bucket, *rules)
        put(bucket, "k")
        for tag, other in (("good", "bad"), ("bad", "good")):
            decoy = {"x-amz-tagging": "class=" + other}
            source, other_source = ({"x-amz-copy-source": f"{bucket}/{key}"} for key in (tag, other))
            for what, answer in (
                    ("a document", client.request("PUT", bucket, "k", {"tagging": ""}, decoy, tagging(tag))),
                    ("a form", form(client, bucket, {"key": "k", "tagging": tagging(tag).decode()} | decoy)),
                    ("a source", client.request("PUT", bucket, "k", headers=source)),
                    ("a source, beside a header", client.request("PUT", bucket, "k", headers=source | decoy)),
                    ("the object itself", client.request("PUT", bucket, tag, headers=source | decoy | {"x-amz-metadata-directive": "REPLACE"})),
                    ("a copy's header", client.request("PUT", bucket, "k", headers=other_source | {
                        "x-amz-tagging": "class=" + tag, "x-amz-tagging-directive": "REPLACE"}))):
                check(f"{client.access_key}: the {tag} tag of {what}", answer.status in ((200, 204) if tag == "good" else (403,)), answer.status)
    put(bucket, "plain")
    expect("a copy without the tag", guest.request("PUT", bucket, "k", headers={"x-amz-copy-source": bucket + "/plain"}), 403)


def further_actions():
    bucket = "further"
    expect("bucket", owner.request("PUT", bucket, headers=LOCKED | {"x-amz-object-ownership": "ObjectWriter"}), 200)
    stored = put(bucket, "team/k", "a")
    version = {"versionId": stored.headers["x-amz-version-id"]}
    of_version = {"x-amz-copy-source": f"{bucket}/team/k?versionId={version['versionId']}"}
    for more, counts in (("", [None, None]), ("GetObjectTagging", ["1", None]), ("GetObjectVersionTagging", [None, "1"])):
        set_policy(bucket, rule("Allow", guest, "GetObject GetObjectVersion " + more))
        check("the count of tags with " + more, counts == [
            expect("get", guest.request("GET", bucket, "team/k", which), 200).headers.get("x-amz-tagging-count") for which in ({}, version)])
    for actions, status in (("GetObjectVersion GetObjectVersionTagging", 200), ("GetObjectVersion GetObjectTagging", 403),
                            ("GetObject GetObjectVersionTagging", 403)):
        set_policy(bucket, rule("Allow", guest, "PutObject PutObjectTagging " + actions))
        expect("a copy of a version with " + actions, guest.request("PUT", bucket, "copy", headers=of_version), status)

    def delete_if(key, etag):
        body = f"<Delete><Object><Key>{key}</Key><ETag>{etag}</ETag></Object></Delete>".encode()
        return guest.request("POST", bucket, parameters={"delete": ""}, body=body).code()

    set_policy(bucket, rule("Allow", guest, "PutObject DeleteObject"))
    for method in ("PUT", "DELETE"):
        expect(method + " tests no ETag without GetObject", guest.request(method, bucket, "team/k", headers={"if-match": '"0"'}), 403)
    check("nor does a batch", delete_if("team/k", "0") == "AccessDenied")
    for listing in ({"StringLike": {"s3:prefix": "team/*"}}, {"StringEquals": {"s3:prefix": "team/", "s3:delimiter": "/"}}):
        set_policy(bucket, rule("Allow", guest, "*Object*"), rule("Allow", guest, "ListBucket", **listing))
        expect("with it they do", guest.request("PUT", bucket, "team/k", headers={"if-match": '"0"'}), 412)
        for key, status in (("team/none", 404), ("other/none", 403)):
            for method, parameters, headers in (
                    ("GET", {}, {}), ("HEAD", {}, {}), ("GET", {"prefix": "team/", "delimiter": "/"}, {}), ("GET", {"tagging": ""}, {}),
                    ("GET", {"attributes": ""}, {"x-amz-object-attributes": "ETag"}), ("PUT", {}, {"if-match": '"0"'}),
                    ("DELETE", {}, {"if-match": '"0"'}),
                    ("PUT", {}, {"x-amz-copy-source": f"{bucket}/{key}", "x-amz-metadata-directive": "REPLACE"})):
                expect(f"{method} {key} {parameters} {headers}", guest.request(method, bucket, key, parameters, headers), status)
            expect("a copy of " + key, guest.request("PUT", bucket, "copy", headers={"x-amz-copy-source": f"{bucket}/{key}"}), status)
            check("a batch with " + key, delete_if(key, "0") == {404: "NoSuchKey", 403: "AccessDenied"}[status])

    set_policy(bucket, rule("Allow", guest, "GetObject ListBucket", StringLike={"s3:prefix": "mine/*"}))
    expect("a listing has a prefix", guest.request("GET", bucket, parameters={"prefix": "mine/"}), 200)
    expect("a read cannot claim one", guest.request("GET", bucket, "team/k", {"prefix": "mine/"}), 403)

    set_policy(bucket, rule("Deny", owner, "PutBucketAcl"))
    expect("a bucket is not made public by making it again", owner.request("PUT", bucket, headers={"x-amz-acl": "public-read"}), 403)
    expect("private changes nothing", owner.request("PUT", bucket, headers={"x-amz-acl": "private"}), 200)


for part in (signatures, link_parameters, table, existing_tags, request_tags, further_actions):
    section(part.__name__)
    part()
finish()
