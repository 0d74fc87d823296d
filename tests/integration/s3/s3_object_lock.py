#!/usr/bin/env python3
"""Object lock, over the wire. Usage: s3_object_lock.py ENDPOINT AUDIT_LOG CATENA"""

import json
import pathlib
import sys

from s3_harness import await_progress, check, expect, finish, run, section
from s3_locking import BYPASS, DAY, HOLD, Bucket, date, element, retained

owner, writer, stranger, nobody = (Bucket(sys.argv[1], "locked", who) for who in ("AKIATEST", "WRITER", "STRANGER", None))
plain = Bucket(sys.argv[1], "unlocked")
SOON, LATER = date(DAY), date(3 * DAY)
GOVERNED = retained("GOVERNANCE", SOON)


def protected(what, answer):
    expect(what, answer, 403, "AccessDenied")
    check(what + " says why", element(answer, "Message") == "Access Denied because object protected by object lock.", answer.body)


section("a bucket without")
expect("a bucket", plain.ask("PUT"), 200)
expect("an object", plain.ask("PUT", "old", body="old"), 200)
again = plain.ask("PUT", headers={"x-amz-bucket-object-lock-enabled": "true"})
expect("made again, with lock: no error that tools take for success", again, 409, "InvalidBucketState")
check("it says why", "without object lock" in element(again, "Message"), again.body)
expect("no configuration", plain.ask("GET", None, "object-lock"), 404, "ObjectLockConfigurationNotFoundError")
expect("not without versions", plain.configure(), 409, "InvalidBucketState")
onto_itself = {"x-amz-copy-source": "unlocked/old", "x-amz-metadata-directive": "REPLACE"}
for what, answer in {
    "put": plain.ask("PUT", "k", headers=GOVERNED), "large put": plain.ask("PUT", "k", body="x" * 70000, headers=HOLD),
    "upload": plain.upload("k", HOLD), "copy": plain.ask("PUT", "old", headers=onto_itself | HOLD),
    "retain": plain.retain("old", "GOVERNANCE", SOON), "hold": plain.hold("old", "ON"), "lift": plain.hold("old", "OFF"),
    "retention": plain.ask("GET", "old", "retention"), "hold of nothing": plain.ask("GET", "k", "legal-hold"),
}.items():
    expect(what + " without object lock", answer, 400, "InvalidRequest")
expect("nothing was stored", plain.ask("HEAD", "k"), 404)
expect("versions", plain.versioning("Enabled"), 200)
expect("it gets object lock", plain.configure(), 200)
expect("what was there is held", plain.hold("old", "ON"), 200)
protected("the null version", plain.ask("DELETE", ("old", "null")))
expect("lifted", plain.hold(("old", "null"), "OFF"), 200)
expect("it goes", plain.ask("DELETE", ("old", "null")), 204)
expect("and its bucket", plain.ask("DELETE"), 204)

section("configuration")
owner.create_locked()
check("it has versions", element(owner.ask("GET", None, "versioning"), "Status") == "Enabled")
expect("for good", owner.versioning("Suspended"), 409, "InvalidBucketState")
expect("not by a writer", writer.configure(), 403)
MODE = "<Mode>GOVERNANCE</Mode>"
for period in ("<Days>0</Days>", "<Years>-1</Years>", "<Days>36526</Days>", "<Years>4294967297</Years>"):
    expect(period, owner.configure(MODE + period), 400, "InvalidRetentionPeriod")
for period in ("", "<Days>1</Days><Years>1</Years>", "<Days>1</Days><Days>2</Days>", "<Days>x</Days>", "<Days>1</Days><Weeks/>"):
    expect(period, owner.configure(MODE + period), 400, "MalformedXML")
expect("the longest default", owner.configure(MODE + "<Days>36525</Days>"), 200)
expect("a default", owner.configure(MODE + "<Days>2</Days>"), 200)
owner.create_locked()
check("is kept", element(owner.ask("GET", None, "object-lock"), "DefaultRetention") == MODE + "<Days>2</Days>")
expect("an upload", writer.upload("default-parts"), 200)
for version in (writer.put("default"), writer.put("default", HOLD), "default-parts"):
    check("gets it", SOON < owner.protection(version).get("x-amz-object-lock-retain-until-date", "") < LATER)
check("its own goes first", owner.protection(writer.put("own", GOVERNED)) == GOVERNED)
expect("no default", owner.configure(), 200)

section("every way in")
expect("forms", owner.policy({"Action": "s3:Put*"}), 204)
expect("form", nobody.post("form", GOVERNED | HOLD), 204)
expect("upload", writer.upload("parts", GOVERNED | HOLD), 200)
expect("copy", writer.ask("PUT", "copy", headers={"x-amz-copy-source": "locked/own"} | GOVERNED | HOLD), 200)
writer.put("large", GOVERNED | HOLD, "x" * 70000)
run(sys.argv[3], "put", __file__, "locked/native")
writer.retain("native", "GOVERNANCE", SOON)
writer.hold("native", "ON")
for key in ("form", "parts", "copy", "large", "native"):
    expect("tags change", writer.ask("PUT", key, "tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"), 200)
    check(key, owner.protection(key) == GOVERNED | HOLD, owner.protection(key))
    check(key + " by GET", (GOVERNED | HOLD).items() <= owner.ask("GET", key).headers.items())
check("a copy does not inherit", owner.protection(writer.put("free", {"x-amz-copy-source": "locked/parts"}, "")) == {})
for headers in ({"x-amz-object-lock-mode": "GOVERNANCE"}, retained("governance", SOON), retained("COMPLIANCE", "tomorrow"),
                retained("COMPLIANCE", date(-60)), {"x-amz-object-lock-legal-hold": "MAYBE"}):
    expect(str(headers), writer.ask("PUT", "bad", headers=headers), 400, "InvalidArgument")
expect("where they would be ignored", writer.ask("DELETE", "free", headers=HOLD), 501)

section("retention and legal hold")
expect("no policy", owner.ask("DELETE", None, "policy"), 204)
first, newest = writer.put("k"), writer.put("k")
expect("none", owner.ask("GET", first, "retention"), 404, "NoSuchObjectLockConfiguration")
expect("in the past", writer.retain(first, "GOVERNANCE", date(-60)), 400, "InvalidArgument")
expect("no mode", writer.retain(first, "STRICT", SOON), 400, "MalformedXML")
expect("no key", writer.retain("nothing", "GOVERNANCE", SOON), 404, "NoSuchKey")
expect("of another key", writer.hold(("nothing", first[1]), "ON"), 404, "NoSuchVersion")
expect("of a marker", writer.hold(("k", writer.ask("DELETE", "k").headers["x-amz-version-id"]), "ON"), 405, "MethodNotAllowed")
expect("set", writer.retain(first, "GOVERNANCE", SOON), 200)
expect("extended", writer.retain(first, "GOVERNANCE", LATER), 200)
check("of that version", element(owner.ask("GET", first, "retention"), "RetainUntilDate") == LATER and owner.protection(newest) == {})
protected("shortened", owner.retain(first, "GOVERNANCE", SOON))
protected("deleted", owner.ask("DELETE", first))
expect("shortened by an owner who says so", owner.retain(first, "GOVERNANCE", SOON, BYPASS), 200)
for status, who in (("ON", writer), ("OFF", owner)):
    expect("hold " + status, who.hold(first, status), 200)
    check("is told", element(owner.ask("GET", first, "legal-hold"), "Status") == status)
check("the retention stays", owner.protection(first) == GOVERNED)
expect("deleted by an owner who says so", owner.ask("DELETE", first, headers=BYPASS), 204)
expect("gone", owner.ask("GET", first), 404, "NoSuchVersion")
expect("taken away", owner.retain("own", headers=BYPASS), 200)
check("it has none", owner.protection("own") == {})

section("policies")
inside, matched, outside = (writer.put(key, GOVERNED) for key in ("tmp/a", "tmp/b", "b"))
DAYS = "s3:object-lock-remaining-retention-days"
expect("no number", owner.policy({"Action": "s3:*", "Condition": {"NumericEquals": {DAYS: "few"}}}), 400, "MalformedPolicy")
expect("a policy", owner.policy(
    {"Action": ["s3:BypassGovernanceRetention", "s3:GetObjectRetention"], "Resource": "arn:aws:s3:::locked/tmp/*"},
    {"Action": ["s3:GetObject", "s3:PutObject"]},
    {"Action": "s3:PutObjectLegalHold", "Condition": {"StringEquals": {"s3:object-lock-legal-hold": "OFF"}}},
    {"Effect": "Deny", "Action": "s3:BypassGovernanceRetention", "Principal": {"AWS": "arn:aws:iam:::user/AKIATEST"}},
    {"Effect": "Deny", "Action": "s3:PutObjectRetention", "Condition": {"NumericGreaterThan": {DAYS: 2}}},
    {"Effect": "Deny", "Action": "s3:PutObjectRetention", "Condition": {"StringEquals": {"s3:object-lock-mode": "COMPLIANCE"}}}), 204)
check("who may read is not told more", nobody.protection("form") == {} and stranger.protection("tmp/a") == GOVERNED)
expect("by version too", stranger.ask("GET", inside, "retention"), 200)
for headers in (GOVERNED, HOLD):
    expect("who may put may not lock", stranger.ask("PUT", "s", headers=headers), 403)
    expect("nor by a form", nobody.post("s", headers), 403)
expect("nor later", stranger.retain(newest, "GOVERNANCE", SOON), 403)
expect("no hold", stranger.hold("form", "ON"), 403)
expect("but lift one", stranger.hold("form", "OFF"), 200)
for mode, until, status in (("GOVERNANCE", date(2 * DAY + 3600), 403), ("COMPLIANCE", SOON, 403), ("GOVERNANCE", date(2 * DAY), 200)):
    expect(f"put {mode} {until}", writer.ask("PUT", "bounded", headers=retained(mode, until)), status)
    expect(f"retain {mode} {until}", writer.retain(newest, mode, until), status)
protected("an owner who is denied", owner.ask("DELETE", inside, headers=BYPASS))
answer = writer.delete_many([inside, outside], BYPASS)
check("each of many is judged", "tmp/a" in element(answer, "Deleted") and "<Key>b<" in element(answer, "Error"), answer.body)
check("with a condition too", element(writer.delete_many([matched], BYPASS, "<ETag>*</ETag>"), "Deleted") is not None)
scratch, record = (writer.put(kind, GOVERNED | {"x-amz-tagging": f"kind={kind}"}) for kind in ("scratch", "record"))
expect("a bypass by tag", owner.policy({"Action": ["s3:BypassGovernanceRetention", "s3:DeleteObjectVersion"],
                                        "Condition": {"StringEquals": {"s3:ExistingObjectTag/kind": "scratch"}}}), 204)
protected("a version with another tag", writer.ask("DELETE", record, headers=BYPASS))
expect("a version with that tag", writer.ask("DELETE", scratch, headers=BYPASS), 204)
expect("all for all", owner.policy({"Action": "s3:*"}), 204)
expect("without a key no hold is lifted", nobody.hold("parts", "OFF"), 403, "AccessDenied")
protected("shortened without a key", nobody.retain(outside, "GOVERNANCE", date(3600), BYPASS))
protected("deleted without a key", nobody.ask("DELETE", outside, headers=BYPASS))
nobody.delete_many([outside], BYPASS)
check("nor as one of many", owner.protection(outside) == GOVERNED)
expect("no policy", owner.ask("DELETE", None, "policy"), 204)

section("the end of a retention")
for seconds in (1, 5, 25):  # on a busy machine the date may pass before its request is there
    brief = retained("COMPLIANCE", date(seconds))
    answer = writer.ask("PUT", "brief", headers=brief)
    if answer.status == 200:
        version = ("brief", answer.headers["x-amz-version-id"])
        answer = writer.upload("slow", brief | HOLD, lambda v=version: await_progress(lambda: writer.ask("DELETE", v).status == 204, 1))
    if answer.status == 200:
        break
expect("an upload that outlasts its retention", answer, 200)
check("keeps its hold", owner.protection("slow") == HOLD)

section("audit log")
lines = [json.loads(line) for line in pathlib.Path(sys.argv[2]).read_text().split("\n")[:-1]]
for wanted in ({"operation": "DeleteObject", "version": first[1], "bypass_governance": True, "status": 204},
               {"operation": "DeleteObjects", "version": inside[1], "bypass_governance": True, "access_key": "WRITER"},
               {"operation": "DeleteObjects", "version": outside[1], "error": "AccessDenied"},
               {"operation": "PutObjectRetention", "retention": "GOVERNANCE", "retain_until": LATER},
               {"operation": "PutObjectLegalHold", "legal_hold": "OFF", "access_key": "STRANGER"}):
    check(str(wanted), any(wanted.items() <= line.items() for line in lines))
finish()
