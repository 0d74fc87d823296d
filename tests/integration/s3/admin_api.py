"""admin_api.py BIN WORK contract|faults: the admin API against its OpenAPI document, the command line and S3."""

import contextlib
import functools
import json
import os
import re
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import jsonschema
import waiting
from admin_api_client import ADMIN, DOCUMENT, OPERATIONS, REPOSITORY, Client, schema_of, send, sign
from botocore.auth import S3SigV4Auth, SigV4Auth

BIN, WORK = Path(sys.argv[1]), Path(sys.argv[2])
OWNER = ("owner", "secret-of-owner")
INVALID, DENIED, MISMATCH = "400 InvalidRequest", "403 AccessDenied", "403 SignatureDoesNotMatch"
POLICY = {
    "Version": "2012-10-17",
    "Statement": [{"Sid": "Hide", "Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::data/*"}],
}
secrets = [ADMIN[1], OWNER[1]]
until = functools.partial(waiting.until, seconds=60)


def catena(*words):
    return json.loads(subprocess.check_output([BIN / "catena", *words, "--json"]))


@contextlib.contextmanager
def gateway(*options):
    words = ["--listen=127.0.0.1:0", "--admin-listen=127.0.0.1:0", "--workers=4", "--ready-fd=1"]
    words += [f"--state={WORK}", f"--keys={WORK}/keys", *options]
    with (WORK / "gateway.log").open("a") as log:
        process = subprocess.Popen([BIN / "catena-gateway", *words], stdout=subprocess.PIPE, stderr=log, text=True)
    try:
        ready = dict(re.findall(r"(\w+)=(\S+)", process.stdout.readline()))
        api = Client(ready["admin"])
        api.s3_address, api.process = ready["address"], process
        yield api
    finally:
        process.terminate()
        assert process.wait() in (0, -signal.SIGKILL)


@contextlib.contextmanager
def third_host():
    words = ["--id=4", "--host=three", f"--dir={WORK}/node-4", f"--cluster={catena('status')['cluster']}"]
    with (WORK / "node-4.log").open("a") as log:
        process = subprocess.Popen([BIN / "catena-node", *words, f"--masters={os.environ['CATENA_MASTERS']}"], stderr=log)
    try:
        until("the cluster has three hosts", lambda: catena("status")["hosts"] == 3)
        yield
    finally:
        process.terminate()
        process.wait()


def s3(api, method, path, key=OWNER):
    return send(api.s3_address, method, path, headers=sign(api.s3_address, method, path, key=key)).status


def audit_lines():
    return [json.loads(line) for line in (WORK / "audit").read_text().splitlines()]


def key_names():
    return [key["access_key"] for key in catena("admin", "key", "list")["access_keys"]]


def check_document(api):
    standard = Path("/usr/share/openapi-specification/schemas/v3.0/schema.json")
    jsonschema.Draft4Validator(json.loads(standard.read_text())).validate(DOCUMENT)
    assert api("GetOpenApi", key=None) == DOCUMENT
    served = api("ListOperations", key=None)["operations"]
    assert sorted((item["operation"], item["method"], item["path"], sorted(item["members"])) for item in served) == sorted(
        (name, item["method"], item["path"], sorted(schema_of(item.get("requestBody")).get("properties", [])))
        for name, item in OPERATIONS.items()
    )
    manual = (REPOSITORY / "docs/reference/admin-api.md").read_text()
    for path, item in DOCUMENT["paths"].items():
        response = send(api.address, "OPTIONS", re.sub("{.*}", "1", path))
        assert response.status == 405
        assert set(response.headers["Allow"].lower().split(", ")) == set(item) - {"parameters"}
        assert f"`{path}` | {response.headers['Allow']} |" in manual, path
    assert send(api.address, "GET", "/v1/keys/a/b").status == 404


def invalid_values(schema):
    """Each comes with what the error must say, so that the server's limits are the document's."""
    yield {}, ""
    if "maximum" in schema:
        for value in (schema["minimum"] - 1, schema["maximum"] + 1, 1.5, "1"):
            yield value, f" {schema['minimum']} to {schema['maximum']}"
    if "maxLength" in schema:
        yield "x" * (schema["maxLength"] + 1), f" {schema['minLength']} to {schema['maxLength']} "
    if "maxItems" in schema:
        yield [{}] * (schema["maxItems"] + 1), f" to {schema['maxItems']} "
    if not schema.get("nullable"):
        yield None, ""


def check_bad_bodies(api):
    for name, operation in OPERATIONS.items():
        schema = schema_of(operation.get("requestBody"))
        if not schema.get("additionalProperties"):
            assert "surprise" in api.refuses(INVALID, name, 1, {"surprise": 1})
        required = dict.fromkeys(schema.get("required", []), "abc")
        for member in required:
            assert member in api.refuses(INVALID, name, 1, {})
        for member, rules in schema.get("properties", {}).items():
            for value, limits in invalid_values(rules):
                message = api.refuses(INVALID, name, 1, required | {member: value})
                assert f'"{member}" must' in message, message
                assert limits in message, message
    for end in (b'"', b'"}x', b'\xff"}', b'\\u0000"}', b'\\uzzzz"}', b'","access_key":"xyz"}', b' d"}'):
        api.refuses(INVALID, "CreateKey", body=b'{"access_key":"abc' + end)
    for grant in (7, {"bucket": "data", "right": "all"}, {"bucket": "a:read,*", "right": "owner"}):
        api.refuses(INVALID, "CreateKey", body={"access_key": "abc", "grants": [grant]})
    api.refuses(INVALID, "CreateKey", body=b"[" * 60000)
    api.refuses("400 LimitExceeded", "CreateKey", body=b" " * 1000000)
    api.refuses("400 MalformedPolicy", "CreateKey", body={"access_key": "abc", "policy": "{}"})
    assert key_names() == []


class UnsignedPayload(S3SigV4Auth):
    def payload(self, _request):
        return "UNSIGNED-PAYLOAD"


def check_access(api):
    assert api("GetCaller", key=OWNER) == {"access_key": "owner", "is_admin": False}
    for name, operation in OPERATIONS.items():
        if operation.get("security") != []:
            api.refuses(DENIED, name, 1, key=None)
            api.refuses(MISMATCH, name, 1, key=("root", "wrong"))
            assert "Caller" in name or "admin right" in api.refuses(DENIED, name, 1, key=OWNER)
    api.refuses("403 InvalidAccessKeyId", "ListKeys", key=ADMIN[::-1])
    assert "temporary" in api.refuses(DENIED, "ListKeys", key=(*ADMIN, "token"))
    for signer in (S3SigV4Auth, SigV4Auth, UnsignedPayload):
        headers = sign(api.address, "POST", "/v1/keys", b'{"access_key": "abc"}', signer=signer)
        api.refuses(MISMATCH, "CreateKey", body={"access_key": "xyz"}, key=None, headers=headers)
    headers = sign(api.address, "GET", "/v1/keys", signer=SigV4Auth)
    assert api("ListKeys", key=None, headers=headers) == {"access_keys": []}
    old = {name: value.replace(headers["X-Amz-Date"][:8], "20200101") for name, value in headers.items()}
    api.refuses("403 RequestTimeTooSkewed", "ListKeys", key=None, headers=old)
    assert send(api.address, "GET", "/v1/keys?X-Amz-Signature=0").status == 400
    for host in ("elsewhere.test", "data.localhost"):
        api.refuses("421 MisdirectedRequest", "ListKeys", key=None, headers=sign(host, "GET", "/v1/keys"))
    api("ListKeys", key=None, headers=sign("console.test", "GET", "/v1/keys"))
    assert s3(api, "GET", "/v1/keys", ADMIN) in (400, 403)
    assert s3(api, "GET", "/data/object", ADMIN) == 403


def check_browsers(api):
    own = f"http://{api.address}"
    for foreign in ({"Origin": f"http://{api.s3_address}"}, {"Origin": "null"}, {"Sec-Fetch-Site": "same-site"}):
        api.refuses(DENIED, "ListKeys", headers=foreign)
        assert send(api.address, "GET", "/status", headers=foreign).status == 403
    api("ListKeys", headers={"Origin": own})
    assert send(api.address, "GET", "/", headers={"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "document"}).status == 200
    assert send(api.address, "GET", "/data/object").status == 404
    assert send(api.address, "GET", "/status", headers={"Content-Length": "many"}).status == 400
    ask = {"Access-Control-Request-Method": "GET", "Access-Control-Request-Headers": "authorization"}
    for origin, status in ((own, 200), ("https://console.test", 200), ("https://console.test.other.test", 403)):
        for path in ("/", "/data/object"):
            assert send(api.s3_address, "OPTIONS", path, headers=ask | {"Origin": origin}).status == status
    service = json.loads(send(api.address, "GET", "/service").body)
    assert (service["public_url"], service["addresses"], service["admin_api"]) == ("https://s3.test", [], True)


def check_keys(api):
    new = {"access_key": "app", "grants": [{"bucket": "data", "right": "read"}], "policy": json.dumps(POLICY)}
    app = ("app", api("CreateKey", body=new)["secret"])
    deputy = ("deputy", "secret-of-deputy")
    assert "secret" not in api("CreateKey", body={"access_key": "deputy", "secret": deputy[1], "is_admin": True})
    api.refuses("409 AccessKeyExists", "CreateKey", body=new)
    api.refuses("409 Conflict", "RevokeKey", "owner")
    assert api("ListKeys")["access_keys"] == catena("admin", "key", "list")["access_keys"]
    until("the deputy's key counts", lambda: api.attempt("ListKeys", key=deputy)[0] == 200)
    assert (s3(api, "GET", "/data", app), s3(api, "GET", "/data/object", app)) == (200, 403)
    question = {"action": "s3:GetObject", "bucket": "data", "key": "object"}
    assert api("ExplainAccess", "app", question)["sid"] == "Hide"
    api.refuses(INVALID, "ExplainAccess", "app", {"action": "fly"})
    api.refuses("409 Conflict", "RevokeKey", "deputy", key=deputy)
    for change in ({"is_admin": False}, {"expires_ms": 1}):
        api.refuses("409 Conflict", "UpdateKey", "deputy", change, key=deputy)

    assert api("UpdateKey", "deputy", {"expires_ms": 1})["warnings"]
    api("DeleteKeyPolicy", "app")
    api.refuses("404 NoSuchPolicy", "GetKeyPolicy", "app")
    api("UpdateKey", "app", {"grants": [{"bucket": "logs-*", "right": "write"}]})
    api("UpdateKey", "app", {})
    assert '"none"' in api.refuses(INVALID, "UpdateKey", "app", {"grants": []})
    assert len(api("GetKey", "app")["grants"]) == 2
    rotated = ("app", api("RotateKey", "app", {"keep_old": True})["secret"])
    until("the rotated key counts", lambda: s3(api, "GET", "/data/object", rotated) == 200)
    api("GetCaller", key=app)
    assert "expired" in api.attempt("ListKeys", key=deputy)[1]["message"]
    assert "Rotate" in api("UpdateKey", "deputy", {"expires_ms": 0})["warnings"][0]
    assert not api("UpdateKey", "deputy", {"expires_ms": 0})["warnings"]

    allow = {"Statement": POLICY["Statement"][0] | {"Effect": "Allow"}}
    assert "data:read" in api("PutKeyPolicy", "app", allow)["warnings"][0]
    assert not api("PutKeyPolicy", "app", POLICY)["warnings"]
    for bad in (b"", b"{\n", {"Statement": 1}):
        api.refuses("400 MalformedPolicy", "PutKeyPolicy", "app", bad)
    assert api("GetKeyPolicy", "app") == POLICY
    api("RevokeKey", "deputy")
    for name in ("GetKey", "UpdateKey", "RevokeKey", "RotateKey", "DeleteKeyPolicy", "PutKeyQuota"):
        api.refuses("404 NoSuchAccessKey", name, "deputy")
    api.refuses("404 NoSuchAccessKey", "GetKey", '"\nforged')
    secrets.extend((app[1], deputy[1], rotated[1]))


def check_caller(api):
    question = {"bucket": "data", "actions": ["GetObject", "LiftLegalHold"], "objects": [{"key": "object", "version_id": "null"}]}
    assert api("CheckCallerAccess", body=question, key=OWNER)["allowed"] == [question["actions"]]
    assert api("CheckCallerAccess", body=question)["allowed"] == [[]]
    for wrong in ({"bucket": "a/b"}, {"snapshot": "a--b"}, {"actions": [""]}, {"actions": [1]}, {"objects": [1]}, {"objects": [{"version_id": "x"}]}):
        api.refuses(INVALID, "CheckCallerAccess", body=question | wrong)
    assert [api("ListCallerBuckets", key=key)["may_create"] for key in (OWNER, ADMIN)] == [True, False]
    assert api("ListCallerBuckets", key=OWNER)["folders"] == []


def check_buckets(api):
    check_caller(api)
    assert [bucket["objects"] for bucket in api("ListBucketUsage")["buckets"]] == [1]
    api("UpdateBucketSettings", "data", {"owner": "app", "is_public": True})
    api("UpdateBucketSettings", "data", {})
    until("everybody may read", lambda: s3(api, "GET", "/data/object", None) == 200)
    for kind, target in (("Bucket", "data"), ("Key", "app")):
        assert "removed" not in str(api(f"Put{kind}Quota", target, {"bytes_max": 1000}))
        assert '"bytes_max": 1000 was removed' in api(f"Put{kind}Quota", target, {"objects_max": 1})["warnings"][0]
        assert [quota["objects_max"] for quota in api("ListQuotas")["quotas"]] == [1]
        assert [len(api("ListCallerQuotas", key=key)["quotas"]) for key in (OWNER, ADMIN)] == [kind == "Bucket", 0]
        assert s3(api, "PUT", f"/data/{kind}") != 200
        api(f"Delete{kind}Quota", target)
        assert s3(api, "PUT", f"/data/{kind}") == 200
    api("UpdateBucketSettings", "data", {"owner": None})
    api.refuses("404 NoSuchAccessKey", "UpdateBucketSettings", "data", {"owner": "nobody", "is_public": False})
    public = {"is_public": True, "is_public_by_policy": False, "is_public_by_acl": False}
    assert api("GetBucketSettings", "data") == {"name": "data", "owner": None} | public
    for name in ("GetBucketSettings", "UpdateBucketSettings", "PutBucketQuota"):
        api.refuses("404 NoSuchBucket", name, "missing")


def nodes_with(api, member):
    return [node["id"] for node in api("GetStatus")["nodes"] if node[member]]


def scrub_times(api):
    return [max(scrub["pass_ms"], scrub["last_begun_ms"]) for scrub in api("GetScrub")["scrubs"]]


def check_nodes(api):
    assert [(host["host"], host["nodes"]) for host in api("GetStatus")["by_host"]] == [("one", [1]), ("two", [2, 3])]
    for kind, target, nodes in (("Node", 2, [2]), ("Host", "two", [2, 3])):
        api(f"Start{kind}Maintenance", target, {"seconds": 600})
        assert nodes_with(api, "maintenance_ms") == nodes
        api(f"End{kind}Maintenance", target)
        assert nodes_with(api, "maintenance_ms") == []
        api.refuses(f"404 NoSuch{kind}", f"Start{kind}Drain", 2**32 + 1)
    api.refuses("404 NoSuchNode", "StartNodeScrub", 0)
    before = scrub_times(api)
    api("StartNodeScrub", 2, {"bytes_per_second": 1 << 20})
    until("only the second node is scrubbed", lambda: [now > then for now, then in zip(scrub_times(api), before, strict=True)] == [False, True, False])
    api("StopNodeScrub", 2)
    api("StartScrub")
    until("every node is scrubbed", lambda: min(scrub_times(api)) > max(before))
    api("StopScrub")
    api.refuses(INVALID, "StartHostDrain", "two")
    for kind, target, nodes in (("Node", 3, [3]), ("Host", "one", [1])):
        assert bool(api(f"Estimate{kind}Drain", target)["warnings"]) == (kind == "Host")
        assert nodes_with(api, "is_draining") == []
        api(f"Start{kind}Drain", target)
        assert nodes_with(api, "is_draining") == nodes
        assert "left" in api.refuses(INVALID, "StartNodeDrain", 2)
        api(f"Cancel{kind}Drain", target)
    assert nodes_with(api, "is_draining") == []


def check_coding(api):
    assert api("GetStatus")["coding"] is None
    api.refuses("404 NoSuchBucket", "GetBucketCoding", "missing")
    for name in ("PlanBucketCoding", "UpdateBucketCoding"):
        assert "4+2" in api.refuses(INVALID, name, "data", {"shape": "4"})
        api.refuses("409 Conflict", name, "data", {"shape": "12+4"})
    policy = {"shape": "2+1", "after_s": 0, "min_bytes": 1 << 22}
    assert api("PlanBucketCoding", "data", policy).items() >= policy.items()
    assert api("GetBucketCoding", "data")["shape"] == "off"
    api("UpdateBucketCoding", "data", policy)
    api("UpdateBucketCoding", "data", {"shape": "2+1", "after_s": 60})
    assert api("ListBucketCoding")["buckets"][0].items() >= (policy | {"after_s": 60}).items()
    until("the margin is 1", lambda: (api("GetStatus")["coding"] or {}).get("margin") == 1)
    api("UpdateBucketCoding", "data", {"shape": "off"})
    assert catena("admin", "bucket-coding", "data")["shape"] == "off"


def check_audit(api):
    assert {name for _, name, status in api.history if status == 200} == set(OPERATIONS)
    lines = audit_lines()
    log = (WORK / "gateway.log").read_text()
    outcomes = {(line["request"], line["operation"], line["status"]) for line in lines}
    intents = {line["request"]: line for line in lines if line.get("intent")}
    assert outcomes >= set(api.history)
    for request, name, status in api.history:
        if status == 200 and OPERATIONS[name]["method"] != "GET" and name not in ("ExplainAccess", "PlanBucketCoding", "CheckCallerAccess"):
            assert intents[request]["access_key"] == "root"
            assert f"event=admin_change id={request}" in log
    changes = [(line["target"], line["parameters"]) for line in intents.values()]
    assert ("deputy", {"access_key": "deputy", "is_admin": True}) in changes
    assert ("app", {"document": json.dumps(POLICY)}) in changes
    assert not any(secret in log + str(lines) for secret in [*secrets, "\nforged"])


def contract():
    history = WORK / f"capacity-{catena('status')['cluster']}"
    history.write_text(f"{int(time.time() - 86400) * 1000} {1 << 40} {1 << 41}\n")
    with gateway("--admin-api", f"--audit-log={WORK}/audit", "--admin-host=console.test", "--public-url=https://S3.test/") as api:
        assert s3(api, "PUT", "/data") == s3(api, "PUT", "/data/object") == 200
        for check in (check_document, check_bad_bodies, check_access, check_browsers, check_keys, check_buckets, check_nodes):
            check(api)
        with third_host():
            check_coding(api)
        assert api("GetCapacity")["bytes_per_day"] < -(1 << 39)
        assert len(history.read_text().splitlines()) == 2
        check_audit(api)
    history.unlink()
    with gateway("--admin-api") as api:
        first = api("GetCapacity")["samples"][0]
    with gateway("--admin-api") as api:
        assert api("GetCapacity")["samples"][0] == first
    with gateway() as api:
        api.refuses("404 ApiDisabled", "RevokeKey", "app")
        assert [len(api("ListCallerBuckets", key=key)["buckets"]) for key in (OWNER, ADMIN)] == [1, 0]
    with gateway("--admin-api", "--audit-log=/dev/full", "--audit-required") as api:
        for _ in range(2):
            assert "audit log" in api.refuses("503 ServiceUnavailable", "RevokeKey", "app")
    assert key_names() == ["app"]


@contextlib.contextmanager
def paused(processes):
    for process in processes:
        os.kill(process["pid"], signal.SIGSTOP)
    try:
        yield
    finally:
        for process in processes:
            os.kill(process["pid"], signal.SIGCONT)


def check_causes(api):
    def causes():
        found = api("GetStatus")["causes"]
        return [cause["text"] for cause in found if cause["chains"] or " down" in cause["text"]]

    assert causes() == []
    with paused(api("GetStatus")["nodes"][1:]):
        until("the status names the nodes that are down", lambda: causes() == ["nodes 2, 3 on host two are down; 4 chain(s) under-replicated"])
        api.refuses("409 Conflict", "StartNodeScrub", 2)
        assert len(api("StartScrub")["warnings"]) == 2
    until("the status names no cause", lambda: causes() == [])


def faults():
    with gateway("--admin-api", "--timeout=60s", f"--audit-log={WORK}/audit") as api, ThreadPoolExecutor(12) as pool:
        check_causes(api)
        # Changes that wait for the masters hold up no monitoring, and a crash does not hide them.
        with paused(api("GetStatus")["masters"]):
            waiting = [pool.submit(api, "CreateKey", body={"access_key": f"late-{i}"}) for i in range(12)]
            until("the audit log has the new keys", lambda: (WORK / "audit").read_text().count('"CreateKey"') >= 4)
            assert send(api.address, "GET", "/metrics").status == 200
            assert not any(call.done() for call in waiting)
            api.process.kill()
            api.process.wait()
    with gateway("--admin-api", "--timeout=60s", f"--audit-log={WORK}/audit") as api, ThreadPoolExecutor(4) as pool:
        # Each change takes effect once, although the leader dies.
        names = [f"key-{i}" for i in range(200)]
        calls = [pool.submit(api, "CreateKey", body={"access_key": name}) for name in names]
        calls[20].result()
        os.kill(next(master["pid"] for master in api("GetStatus")["masters"] if master["is_leader"]), signal.SIGKILL)
        for call in calls:
            key = (call.result()["access_key"], call.result()["secret"])
            until("the key counts", lambda key=key: api.attempt("GetCaller", key=key)[0] == 200)
        assert set(names) <= set(key_names()) <= {line["target"] for line in audit_lines() if line.get("intent")}
        # A graceful shutdown waits for a change in flight, and starts no other.
        with paused([master for master in api("GetStatus")["masters"] if master["is_leader"]]):
            rotation = pool.submit(api, "RotateKey", "key-1")
            until("the audit log has the rotation", lambda: "RotateKey" in (WORK / "audit").read_text())
            api.process.terminate()
            until("the gateway drains", lambda: "event=draining" in (WORK / "gateway.log").read_text())
            api.refuses("503 ServiceUnavailable", "RevokeKey", "key-1")
        assert rotation.result()["secret"]
    with gateway("--admin-api", "--timeout=3s") as api:
        api("ListKeys")
        with paused([master for master in api("GetStatus")["masters"] if master["is_leader"]]):
            api.refuses("503 OutcomeUnknown", "RevokeKey", "key-0")
            api.refuses("503 ServiceUnavailable", "ListKeys")
        until("the API answers again", lambda: api.attempt("ListKeys")[0] == 200)


(WORK / "keys").touch(0o600)
(WORK / "keys").write_text(f"key root {ADMIN[1]} admin\nkey owner {OWNER[1]} *:owner\n")
{"contract": contract, "faults": faults}[sys.argv[3]]()
