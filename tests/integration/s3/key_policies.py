#!/usr/bin/env python3
"""Policies of access keys reach every operation, and `admin key explain` agrees with the gateway.
Usage: key_policies.py CATENA GATEWAY"""

import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from s3_harness import SECRET, await_progress, check, expect, fetch, finish, run, section
from s3_operations import LOCKED, each_operation, form, manual_rows, tagging
from s3_signer import Client

catena, url = sys.argv[1:3]
numbers = itertools.count()


def rule(effect, actions, resource="*", **conditions):
    statement = {"Effect": effect, "Action": ["s3:" + each for each in actions.split()], "Resource": "arn:aws:s3:::" + resource}
    return statement | ({"Condition": conditions} if conditions else {})


def document(*rules):
    return json.dumps({"Version": "2012-10-17", "Statement": rules}).encode()


def new_key(*rules, options=()):
    name = f"key-{next(numbers)}"
    with tempfile.NamedTemporaryFile(buffering=0) as file:
        file.write(document(*rules))
        subprocess.run([catena, "admin", "key", "create", name, "--secret-stdin", "--policy", file.name if rules else "none", *options],
                       input=SECRET.encode(), stdout=subprocess.DEVNULL, check=True)
    return Client(url, name, SECRET)


def new_owner(*rules):
    return new_key(*rules, options=["*:owner"])


def await_keys():
    last = new_key()
    await_progress(lambda: last.request("GET").status == 200, True)


def explain(client, is_allowed, decided_by, *question):
    done = subprocess.run([catena, "admin", "key", "explain", "--json", client.access_key, *question], capture_output=True, check=False)
    answer = json.loads(done.stdout or "{}")
    check(f"explain {question}", (done.returncode, answer.get("is_allowed"), answer.get("decided_by")) ==
          (0 if is_allowed else 4, is_allowed, decided_by), done)
    return answer


def reads(client, path, is_allowed, decided_by):
    expect(f"GET {path}", client.request("GET", *path.split("/", 1)), 200 if is_allowed else 403)
    return explain(client, is_allowed, decided_by, "s3:GetObject", path, "--source-ip", "127.0.0.1")


def make_bucket(bucket, *keys, headers=None):
    expect("bucket", owner.request("PUT", bucket, headers=headers), 200)
    for key in keys:
        expect("put", owner.request("PUT", bucket, key, body=b"x"), 200)


def table():
    def needed(name, actions):
        return " ".join(actions + (["GetObject"] if "Copy" in name else []))

    rows = list(manual_rows())
    denied = {action: new_owner(rule("Deny", action)) for action in {action for row in rows for action in row[-1]}}
    allowed = {actions: new_key(rule("Allow", actions)) for actions in {needed(row[0], row[-1]) for row in rows}}
    elsewhere = new_key(rule("Allow", "*", "other*"))
    await_keys()
    make_bucket("table", "source", headers=LOCKED)
    for name, actions, status in each_operation(owner, "table"):
        for action in actions:
            check(f"{name} needs {action}", status(denied[action]) == 403)
        check(f"{name} with rights to another bucket", status(elsewhere) == 403)
        check(f"{actions} are enough for {name}", status(allowed[needed(name, actions)]) != 403)


def prefixes():
    """Policies with patterns in conditions are evaluated by a worker, the others on the fast path."""
    objects = rule("Allow", "*Object", "shared/mine/*")
    quick = new_key(objects)
    slow = new_key(objects, rule("Allow", "ListBucket", "shared", StringLike={"s3:prefix": "mine/*"}))
    fenced = new_owner(rule("Deny", "*", "shared/theirs/*"))
    await_keys()
    make_bucket("shared", "theirs/k")
    batch = b"<Delete><Object><Key>mine/k</Key></Object><Object><Key>theirs/k</Key></Object></Delete>"
    for client in (quick, slow, fenced):
        for key, status in (("mine/k", 200), ("theirs/k", 403)):
            for method, body in (("PUT", b"y"), ("PUT", b"y" * 300000), ("HEAD", b"")):
                expect(f"{method} {key}", client.request(method, "shared", key, body=body), status)
            expect("copy of " + key, client.request("PUT", "shared", "mine/copy", headers={"x-amz-copy-source": "shared/" + key}), status)
            expect("form for " + key, form(client, "shared", {"key": key, "success_action_status": "200"}), status)
            check("link to " + key, fetch(client.presign("GET", "shared", key))[0] == status)
        reads(client, "shared/mine/k", True, "grant" if client is fenced else "key_policy")
        reads(client, "shared/theirs/k", False, "key_policy" if client is fenced else "default")
        expect("the null version", client.request("GET", "shared", "theirs/k", {"versionId": "null"}), 403)
        answer = client.request("POST", "shared", parameters={"delete": ""}, body=batch).body.decode()
        check("a batch", re.findall(r"<(\w+)><Key>(\w+)", answer) == [("Deleted", "mine"), ("Error", "theirs")], answer)
        expect("only a key that may list learns of absence", client.request("GET", "shared", "mine/k"), 403 if client is quick else 404)
    check("the other object is untouched", owner.request("GET", "shared", "theirs/k").body == b"x")
    for prefix, is_allowed in (("mine/", True), ("theirs/", False)):
        expect("list " + prefix, slow.request("GET", "shared", parameters={"prefix": prefix}), 200 if is_allowed else 403)
        explain(slow, is_allowed, "key_policy" if is_allowed else "default", "listbucket", "shared/" + prefix)


def buckets():
    maker = new_key(rule("Allow", "CreateBucket ListBucket", "${aws:username}-*"))
    lister = new_key(rule("Allow", "ListAllMyBuckets"))
    barred = new_owner(rule("Deny", "CreateBucket ListAllMyBuckets"))
    hiding = new_owner(rule("Deny", "ListBucket", "table"))
    await_keys()
    own = maker.access_key + "-a"
    for headers in (LOCKED, {"x-amz-acl": "public-read"}, {"x-amz-object-ownership": "ObjectWriter"}):
        expect(f"create with {headers}", maker.request("PUT", own + "b", headers=headers), 403)
    tags = b"<CreateBucketConfiguration><Tags><Tag><Key>a</Key><Value>b</Value></Tag></Tags></CreateBucketConfiguration>"
    expect("create with tags", maker.request("PUT", own + "b", body=tags), 403)
    for client, bucket, status, by in ((maker, own, 200, "key_policy"), (maker, "other", 403, "default"), (barred, "other", 403, "key_policy")):
        explain(client, status == 200, by, "CreateBucket", bucket)
        expect("create " + bucket, client.request("PUT", bucket), status)
    for client, names in ((maker, [own]), (lister, [own, "shared", "table"]), (hiding, [own, "shared"])):
        check(f"ListBuckets shows {names}", re.findall("<Name>(.*?)</Name>", client.request("GET").body.decode()) == names)
    expect("ListBuckets", barred.request("GET"), 403)
    explain(barred, False, "key_policy", "ListAllMyBuckets")
    explain(maker, True, "default", "ListAllMyBuckets")


def together():
    client = new_key(rule("Allow", "GetObject", "both/a"), rule("Deny", "GetObject", "both/b") | {"Sid": "NotB"})
    tagged = new_owner(rule("Deny", "GetObject", StringEquals={"s3:ExistingObjectTag/class": "secret"}),
                       rule("Deny", "Put*", StringEquals={"s3:RequestObjectTag/class": "secret"}))
    local = new_key(rule("Allow", "GetObject", IpAddress={"aws:SourceIp": "127.0.0.0/8"}))
    await_keys()
    make_bucket("both", "a", "b", "c", "d")
    run(catena, "admin", "bucket-public", "both", "on")
    everybody = {"Principal": "*"}
    policy = document(*(rule(effect, "GetObject", "both/" + key) | everybody for effect, key in (("Deny", "a"), ("Allow", "b"), ("Allow", "c"))))
    expect("policy", owner.request("PUT", "both", parameters={"policy": ""}, body=policy), 204)
    reads(client, "both/a", False, "bucket_policy")
    answer = reads(client, "both/b", False, "key_policy")
    check("the statement is named", (answer["statement_number"], answer["sid"]) == (2, "NotB"), answer)
    reads(client, "both/c", True, "bucket_policy")
    reads(client, "both/d", True, "public_access")
    reads(local, "shared/theirs/k", True, "key_policy")
    explain(local, False, "default", "GetObject", "shared/theirs/k", "--source-ip", "192.0.2.1")
    reads(tagged, "shared/theirs/k", True, "grant")
    for who, status in ((tagged, 403), (owner, 200)):
        expect("tagging", who.request("PUT", "shared", "theirs/k", {"tagging": ""}, body=tagging("secret")), status)
    reads(tagged, "shared/theirs/k", False, "key_policy")


def expiry():
    client = new_key(options=["*:owner", "--expires", "1d"])
    await_keys()
    reads(client, "both/d", True, "grant")
    run(catena, "admin", "key", "set", client.access_key, "--expires", "2s")
    await_progress(lambda: b"has expired" in client.request("GET").body, True)
    reads(client, "both/d", False, "expiry")
    expect("a form", form(client, "both", {"key": "late"}), 403, "InvalidAccessKeyId")
    for link in (client.presign("GET", "both", "d"), client.presign_v2("GET", "both", "d", int(time.time()) + 600)):
        check("a link", fetch(link)[0] == 403)


def manual_example():
    manual = Path(__file__).resolve().parents[3] / "docs/guides/key-policies.md"
    client = new_key(*json.loads(manual.read_text().split("$ cat app.json")[1].split("$")[0].replace(":data", ":manual"))["Statement"])
    tagged = new_key(rule("Allow", "GetObject"), rule("Deny", "GetObject", StringEquals={"s3:ExistingObjectTag/a": "b"}))
    fenced = new_owner(rule("Deny", "GetObject"))
    await_keys()
    make_bucket("manual", headers=LOCKED)
    subprocess.run(["rclone", "--config=", "--retries=1", "--s3-provider=Other", f"--s3-endpoint={url}", "--s3-no-check-bucket",
                    f"--s3-access-key-id={client.access_key}", f"--s3-secret-access-key={SECRET}", "copy", manual, ":s3:manual/app/"],
                   env={"PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true"}, check=True)
    check("rclone uploads", client.request("GET", "manual", f"app/{manual.name}").body == manual.read_bytes())
    for action, answer in (("CreateBucket", client.request("PUT", "manual")),
                           ("PutObject", client.request("PUT", "manual", "app/2024/k")),
                           ("PutObjectTagging", client.request("PUT", "manual", "app/k", headers={"x-amz-tagging": "a=b"})),
                           ("GetObjectVersion", client.request("GET", "manual", "k", {"versionId": "null"})),
                           ("GetObject", fenced.request("GET", "manual", "k"))):
        check(f"the error names {action}", f"s3:{action} is not allowed".encode() in answer.body, answer.body)
    expect("put", owner.request("PUT", "manual", "hidden", headers={"x-amz-tagging": "a=b"}), 200)
    for key in ("hidden", "missing"):
        check("the error does not reveal what exists", b">Access Denied.<" in tagged.request("GET", "manual", key).body)
    check("the prefix is named", 'prefix "app"' in explain(client, False, "default", "ListBucket", "manual/app")["reason"])


owner = new_owner()
for part in (table, prefixes, buckets, together, expiry, manual_example):
    section(part.__name__)
    part()
finish()
