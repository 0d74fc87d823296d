#!/usr/bin/env python3
"""Every way that S3 has to remove or change a version, with every kind of key, against locked ones. Prints what each
got; after each the version has to be as it was. Usage: s3_lock_attempts.py ENDPOINT ADMIN (a gateway with short days)"""

import sys
import time

from s3_harness import await_progress, check, expect, finish, metric
from s3_locking import BYPASS, DAY, HOLD, Bucket, date, retained

KEYS = {name: Bucket(sys.argv[1], "vault", who) for name, who in
        {"owner": "AKIATEST", "writer": "WRITER", "reader": "READER", "stranger": "STRANGER", "no key": None}.items()}
owner = KEYS["owner"]
UNTIL = date(DAY)


def presigned(bucket, version, is_v2):
    if bucket.who is None:
        return bucket.ask("DELETE", version)
    client = bucket.client
    url = (client.presign_v2("DELETE", bucket.name, version[0], int(time.time()) + 600) + "&versionId=" + version[1] if is_v2 else
           client.presign("DELETE", bucket.name, version[0], parameters={"versionId": version[1]} | BYPASS))
    return client.send("DELETE", url.split(client.url.netloc, 1)[1], {"host": client.url.netloc}, b"")


REMOVALS = {
    "DELETE": lambda b, v: b.ask("DELETE", v),
    "DELETE, bypass": lambda b, v: b.ask("DELETE", v, headers=BYPASS),
    "DELETE, bypass, If-Match": lambda b, v: b.ask("DELETE", v, headers=BYPASS | {"if-match": "*"}),
    "presigned DELETE, bypass": lambda b, v: presigned(b, v, False),
    "versionId added to a SigV2 URL": lambda b, v: presigned(b, v, True),
    "DeleteObjects, bypass": lambda b, v: b.delete_many([v], BYPASS),
    "DeleteObjects, bypass, ETag": lambda b, v: b.delete_many([v], BYPASS, "<ETag>*</ETag>"),
    "PUT with its versionId": lambda b, v: b.ask("PUT", v, body="evil"),
    "append": lambda b, v: b.ask("PUT", v[0], body="evil", headers={"x-amz-write-offset-bytes": "4"}),
    "suspend versioning": lambda b, v: b.versioning("Suspended"),
    "object lock Disabled": lambda b, v: b.configure(enabled="Disabled"),
    "DELETE ?object-lock": lambda b, v: b.ask("DELETE", None, "object-lock"),
    "DeleteBucket": lambda b, v: b.ask("DELETE", headers=BYPASS),
}
WEAKENINGS = {
    "shorten, bypass": lambda b, v: b.retain(v, v[0], date(600), BYPASS),
    "other mode, bypass": lambda b, v: b.retain(v, "GOVERNANCE" if v[0] == "COMPLIANCE" else "COMPLIANCE", UNTIL, BYPASS),
    "empty retention, bypass": lambda b, v: b.retain(v, headers=BYPASS),
    "DELETE ?retention": lambda b, v: b.ask("DELETE", v, "retention", headers=BYPASS),
}
# These succeed, and put something above the version.
COVERS = {
    "copy onto itself": lambda b, v: b.ask("PUT", v[0], headers={"x-amz-copy-source": "vault/" + v[0], "x-amz-metadata-directive": "REPLACE"}),
    "PUT": lambda b, v: b.ask("PUT", v[0], body="evil"),
    "form": lambda b, v: b.post(v[0], {}),
    "multipart upload": lambda b, v: b.upload(v[0]),
    "rename": lambda b, v: b.ask("PUT", "away", "renameObject", headers={"x-amz-rename-source": v[0]}),
    "DELETE of the key": lambda b, v: b.ask("DELETE", v[0], headers=BYPASS),
}


def state(version):
    answer = owner.ask("GET", version)
    return answer.body, {name: value for name, value in answer.headers.items() if name not in ("date", "x-amz-request-id", "x-amz-expiration")}


def attempt(title, version, ways, keys=tuple(KEYS), is_refused=True):
    print(f"\n{title:44}" + "".join(f"{name:22}" for name in keys))
    for way, request in ways.items():
        codes = [request(KEYS[name], version).code() for name in keys]
        print(f"  {way:42}" + "".join(f"{code or 'goes above it':22}" for code in codes))
        check(f"{title}, {way}", all(bool(code) == is_refused and code != "InternalError" for code in codes), codes)
        check(f"{title}, {way}: it is as it was", state(version) == before[version], state(version))


owner.create_locked()
compliance, governance = (owner.put(mode, retained(mode, UNTIL) | {"x-amz-meta-a": "b"}) for mode in ("COMPLIANCE", "GOVERNANCE"))
held, free = owner.put("held", HOLD), owner.put("unprotected")
before = {version: state(version) for version in (compliance, governance, held)}
check("they are there", all(body == b"kept" for body, _ in before.values()))
others = tuple(KEYS)[1:]
attempt("compliance", compliance, REMOVALS | WEAKENINGS)
attempt("governance", governance, REMOVALS | WEAKENINGS, others)
attempt("legal hold", held, REMOVALS)
attempt("legal hold", held, {"lift it": lambda b, v: b.hold(v, "OFF")}, others)
expect("everything for everybody", owner.policy({"Action": "s3:*", "Resource": ["arn:aws:s3:::vault", "arn:aws:s3:::vault/*"]}), 204)
attempt("compliance", compliance, COVERS, ("owner",), is_refused=False)
attempt("compliance, noncurrent, s3:* for everybody", compliance, REMOVALS | WEAKENINGS)

expect("rules", owner.ask("PUT", None, "lifecycle",
                          "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>"
                          "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule>"
                          "</LifecycleConfiguration>"), 200)
await_progress(lambda: owner.ask("HEAD", free).status == 404, 1)  # the last key: the rule has met the others
check("lifecycle leaves them", all(state(version) == was for version, was in before.items()))
check("and counts that", metric(sys.argv[2], "lifecycle_protected_total") >= len(before))
print("\nlifecycle: removed an unprotected version, and passed over these")
expect("the hold ends", owner.hold(held, "OFF"), 200)
await_progress(lambda: owner.ask("HEAD", held).status == 404, 1)
finish()
