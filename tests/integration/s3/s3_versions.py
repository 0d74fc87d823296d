#!/usr/bin/env python3
"""Buckets with versions, over the wire. Usage: s3_versions.py ENDPOINT"""

import sys
import xml.etree.ElementTree as ET

from s3_harness import SECRET, check, expect, finish, section
from s3_signer import Client

client = Client(sys.argv[1], "AKIATEST", SECRET)
BUCKET = "versions"
KEY = "notes & <names>.txt"
STATUS = "<VersioningConfiguration><Status>{}</Status></VersioningConfiguration>"


def versioning(status, bucket=BUCKET):
    return client.request("PUT", bucket, parameters={"versioning": ""}, body=STATUS.format(status).encode())


def request(method, key=KEY, parameters=None, **more):
    return client.request(method, BUCKET, key, parameters=parameters or {}, **more)


def put(body, key=KEY, **more):
    answer = expect(f"put {body}", request("PUT", key, body=body, **more), 200)
    return answer.headers.get("x-amz-version-id")


def get(identity=None, key=KEY, method="GET"):
    return request(method, key, {"versionId": identity} if identity else {})


def listed(**parameters):
    """[(kind, key, id, is latest)], and where to go on."""
    answer = expect("list versions", client.request("GET", BUCKET, parameters={"versions": "", **parameters}), 200)
    root = ET.fromstring(answer.body)
    space = "{http://s3.amazonaws.com/doc/2006-03-01/}"
    items = []
    for element in root:
        kind = element.tag.removeprefix(space)
        if kind in ("Version", "DeleteMarker"):
            items.append((kind, *(element.findtext(space + name) for name in ("Key", "VersionId", "IsLatest"))))
        elif kind == "CommonPrefixes":
            items.append((kind, element.findtext(space + "Prefix")))
    return items, root.findtext(space + "NextKeyMarker"), root.findtext(space + "NextVersionIdMarker"), root.findtext(space + "IsTruncated") == "true"


section("switching it on")
expect("a bucket", client.request("PUT", BUCKET), 200)
before = put(b"before")
check("no id without versions", before is None, before)
expect("the only version is null", get("null"), 200)
expect("no other", get("0" * 15 + "1" + "0" * 15 + "5"), 404, "NoSuchVersion")
answer = client.request("GET", BUCKET, parameters={"versioning": ""})
check("it says nothing", b"<Status>" not in answer.body, answer.body)
expect("on", versioning("Enabled"), 200)
expect("a document without a status", client.request("PUT", BUCKET, parameters={"versioning": ""},
       body=b"<VersioningConfiguration><MfaDelete>Disabled</MfaDelete></VersioningConfiguration>"), 200)
check("it says Enabled", b"<Status>Enabled</Status>" in client.request("GET", BUCKET, parameters={"versioning": ""}).body)
check("what was there is the null version", get().headers.get("x-amz-version-id") == "null")
answer = client.request("PUT", BUCKET, parameters={"versioning": ""}, body=b"<VersioningConfiguration><Status>Enabled</Status>"
                        b"<MfaDelete>Enabled</MfaDelete></VersioningConfiguration>")
expect("no MFA delete", answer, 501, "NotImplemented")
check("which is named", b"<Element>MfaDelete</Element>" in answer.body, answer.body)
expect("no other status", versioning("Off"), 501)

section("values")
first, second = put(b"first"), put(b"second")
check("ids sort by time", first is not None and second is not None and first < second, f"{first} {second}")
for identity, body in ((None, b"second"), (second, b"second"), (first, b"first"), ("null", b"before")):
    answer = expect(f"get {identity}", get(identity), 200)
    check(f"value of {identity}", answer.body == body, answer.body)
    check(f"id of {identity}", answer.headers.get("x-amz-version-id") == (identity or second), answer.headers.get("x-amz-version-id"))
answer = expect("a range of an old one", request("GET", parameters={"versionId": first}, headers={"Range": "bytes=-3"}), 206)
check("its bytes", answer.body == b"rst", answer.body)
expect("head of an old one", get(first, method="HEAD"), 200)
expect("an id of nothing", get("abc"), 404, "NoSuchVersion")
expect("an id of another key", get(first, "other"), 404, "NoSuchVersion")

section("deletion")
answer = expect("delete", request("DELETE"), 204)
marker = answer.headers.get("x-amz-version-id")
check("a marker", answer.headers.get("x-amz-delete-marker") == "true" and marker > second, marker)
answer = expect("it is gone", get(), 404, "NoSuchKey")
check("because of the marker", answer.headers.get("x-amz-delete-marker") == "true" and answer.headers.get("x-amz-version-id") == marker)
answer = expect("the marker has no value", get(marker), 405, "MethodNotAllowed")
check("but a time", answer.headers.get("last-modified") is not None)
expect("nor has its head", get(marker, method="HEAD"), 405)
expect("the old one is there", get(first), 200)
check("not in the usual listing", b"<Key>" not in client.request("GET", BUCKET).body)
items = listed()[0]
check("all in the other", items == [("DeleteMarker", KEY, marker, "true"), ("Version", KEY, second, "false"),
                                    ("Version", KEY, first, "false"), ("Version", KEY, "null", "false")], items)
answer = expect("without the marker", request("DELETE", parameters={"versionId": marker}), 204)
check("which is told", answer.headers.get("x-amz-delete-marker") == "true" and answer.headers.get("x-amz-version-id") == marker)
check("the object is back", expect("get", get(), 200).body == b"second")
expect("one version for good", request("DELETE", parameters={"versionId": second}), 204)
expect("again", request("DELETE", parameters={"versionId": second}), 204)
check("the one before shows", expect("get", get(), 200).body == b"first")
expect("under a condition that does not hold", request("DELETE", parameters={"versionId": first}, headers={"If-Match": '"0"'}), 412)
expect("still there", get(first), 200)

section("tags, attributes, copies")
tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
back = put(b"back", "back")
marker = expect("delete", request("DELETE", "back"), 204).headers.get("x-amz-version-id")
expect("undelete", request("DELETE", "back", {"versionId": marker}), 204)
expect("tags of what is back", request("PUT", "back", {"tagging": "", "versionId": back}, body=tags), 200)
check("it shows them", b"<Value>b</Value>" in request("GET", "back", {"tagging": ""}).body)
expect("its removal if it is another", request("DELETE", "back", {"versionId": back}, headers={"If-Match": '"0"'}), 412)
etag = get(back, "back").headers.get("etag")
expect("if it is that one", request("DELETE", "back", {"versionId": back}, headers={"If-Match": etag}), 204)
expect("which is gone", get(back, "back"), 404, "NoSuchVersion")
newest = put(b"newest")
answer = expect("tags of an old version", request("PUT", parameters={"tagging": "", "versionId": first}, body=tags), 200)
check("of that one", answer.headers.get("x-amz-version-id") == first, answer.headers.get("x-amz-version-id"))
check("it has them", b"<Value>b</Value>" in request("GET", parameters={"tagging": "", "versionId": first}).body)
check("the newest has none", b"<Value>b</Value>" not in request("GET", parameters={"tagging": ""}).body)
answer = request("GET", parameters={"attributes": "", "versionId": first}, headers={"x-amz-object-attributes": "ObjectSize"})
check("attributes", expect("attributes", answer, 200).body.count(b"<ObjectSize>5<") == 1, answer.body)
source = {"x-amz-copy-source": f"{BUCKET}/{KEY.replace('&', '%26')}?versionId={first}"}
answer = expect("an old version made the newest", request("PUT", headers=source), 200)
check("from that one", answer.headers.get("x-amz-copy-source-version-id") == first)
check("it shows", expect("get", get(), 200).body == b"first")
plain = {"x-amz-copy-source": f"{BUCKET}/{KEY.replace('&', '%26')}", "x-amz-metadata-directive": "REPLACE", "x-amz-meta-a": "b"}
copied = expect("onto itself", request("PUT", headers=plain), 200).headers.get("x-amz-version-id")
check("is a new version", copied != answer.headers.get("x-amz-version-id"), copied)
check("beside the one before", len(listed()[0]) == 5, listed()[0])

section("pages")
for number in range(5):
    put(b"x", f"many/{number % 2}/{number}")
    put(b"y", f"many/{number % 2}/{number}")
whole = listed()[0]
for size in ("1", "2", "3", "7"):
    seen, key, identity, more = listed(**{"max-keys": size})
    while more:
        arguments = {"max-keys": size, "key-marker": key}
        if identity is not None:
            arguments["version-id-marker"] = identity
        page, key, identity, more = listed(**arguments)
        seen += page
    check(f"pages of {size}", seen == whole, f"{len(seen)} instead of {len(whole)}")
items = listed(delimiter="/", prefix="many/")[0]
check("groups", items == [("CommonPrefixes", "many/0/"), ("CommonPrefixes", "many/1/")], items)
expect("an id without a key", client.request("GET", BUCKET, parameters={"versions": "", "version-id-marker": first}), 400, "InvalidArgument")

section("many at once")
document = "<Delete>" + "".join(f"<Object><Key>{item[1]}</Key><VersionId>{item[2]}</VersionId></Object>"
                                for item in whole if item[1] != KEY) + "<Object><Key>many/new</Key></Object></Delete>"
answer = expect("delete", client.request("POST", BUCKET, parameters={"delete": ""}, body=document.encode()), 200)
check("no error", b"<Error>" not in answer.body, answer.body)
check("a marker was made", answer.body.count(b"<DeleteMarker>true</DeleteMarker>") == 1, answer.body)
check("the rest is gone", len(listed(prefix="many/")[0]) == 1, listed(prefix="many/")[0])

section("expiration")
expect("a rule", client.request("PUT", BUCKET, parameters={"lifecycle": ""}, body=b"<LifecycleConfiguration><Rule><Status>Enabled</Status>"
                                b"<Filter/><Expiration><Days>900</Days></Expiration></Rule></LifecycleConfiguration>"), 200)
put(b"current")
check("is that of the current version alone", "x-amz-expiration" in get().headers and "x-amz-expiration" not in get(first).headers)

section("suspended")
expect("suspend", versioning("Suspended"), 200)
check("it says so", b"<Status>Suspended</Status>" in client.request("GET", BUCKET, parameters={"versioning": ""}).body)
check("the null version", put(b"null one") == "null")
count = len(listed(prefix=KEY)[0])
check("is replaced", put(b"null two") == "null" and len(listed(prefix=KEY)[0]) == count)
check("others stay", expect("get", get(first), 200).body == b"first")
whole = listed(prefix=KEY)[0]
check("the newest one", whole[0][2:] == ("null", "true"), whole[0])
check("a page after it", listed(prefix=KEY, **{"key-marker": KEY, "version-id-marker": "null"})[0] == whole[1:])
answer = expect("delete", request("DELETE"), 204)
check("by a null marker", answer.headers.get("x-amz-version-id") == "null" and answer.headers.get("x-amz-delete-marker") == "true")

section("the end of a bucket")
expect("not while there are versions", client.request("DELETE", BUCKET), 409, "BucketNotEmpty")
for item in listed()[0]:
    expect("a version", request("DELETE", item[1], {"versionId": item[2]}), 204)
check("none left", listed()[0] == [], listed()[0])
expect("now", client.request("DELETE", BUCKET), 204)
finish()
