"""catena mirror between two servers, checked through their S3 gateways.

    second_site.py CASE...

The cases `failover` and `unversioned` run the commands of the manual."""

import functools
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
import urllib.parse
import urllib.request
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import waiting
from manual_blocks import printed
from s3_signer import Client

SECRET = "secret-of-the-test"
METRICS_AGE_S = 0.2  # a daemon shows the same figures for this long
ENCRYPTED = {"x-amz-server-side-encryption": "AES256"}
COMPARED = ("etag", "content-type", "x-amz-meta-", "x-amz-object-lock-", "x-amz-server-side-", "x-amz-mp-")
children = []
until = functools.partial(waiting.until, seconds=120, pause=0.05)


def manual(name):
    return printed("docs/guides/second-site.md", name) + "\n"


def run(commands, status=0):
    done = subprocess.run(["bash", "-ec", commands], capture_output=True, text=True, timeout=240, check=False)
    assert done.returncode == status, f"{commands}: status {done.returncode}: {done.stdout[-800:]}{done.stderr}"
    return done.stderr if status else done.stdout


def start(commands, log):
    """The last command replaces the shell."""
    *first, last = commands.replace("\\\n", "").splitlines()
    run("\n".join(first))
    with Path(log).open("w", encoding="utf-8") as out:
        children.append(subprocess.Popen(["bash", "-c", f"exec {last}"], stdout=out, stderr=out))
    return children[-1]


def kill(process):
    process.kill()
    process.wait()


def equal(found, expected):
    assert found == expected, f"{str(found)[:2000]}\ninstead of\n{str(expected)[:2000]}"


class Site:
    def __init__(self, name, port):
        self.name, self.port = name, port
        self.client = Client(f"http://127.0.0.1:{port + 50}", "admin", SECRET)
        os.environ[name] = f"--masters 127.0.0.1:{port} --certificate {name}/host/operator.pem"
        os.environ[f"TO_{name}"] = os.environ[name].replace("--", "--to-")
        os.environ |= {f"{name}_MASTERS": f"127.0.0.1:{port}", f"{name}_CA": f"{name}/host/state"}
        self.start()

    def start(self):
        self.process = start(
            f"env HOME=$PWD CATENA_ROOT_SECRET={SECRET} catena server {self.name} --chains 3 --cluster-port {self.port} "
            f"--s3-listen 127.0.0.1:{self.port + 50} --admin-listen off --health-listen off "
            "--gateway-option encryption-keys=keys",
            f"{self.name}.log",
        )
        run(f"CATENA_SERVER={self.name} catena health --wait 120")
        until("feature level 9", lambda: json.loads(self.catena("status --json"))["features"] >= 9)

    def catena(self, arguments):
        return run(f"catena ${self.name} {arguments}")

    def s3(self, method, name, query=None, **rest):
        bucket, _, key = name.partition("/")
        answer = self.client.request(method, bucket, key or None, query, **rest)
        assert answer.status < 300, (method, name, answer.status, answer.body)
        return answer

    def put(self, name, body, headers=None):
        return self.s3("PUT", name, body=body, headers=headers or {}).headers.get("x-amz-version-id")

    def upload(self, name, parts, headers=None):
        created = self.s3("POST", name, {"uploads": ""}, headers=headers or {})
        upload = {"uploadId": element("UploadId", created.body.decode())}
        listed = ""
        for number, part in enumerate(parts, 1):
            etag = self.s3("PUT", name, {"partNumber": str(number), **upload}, body=part).headers["etag"]
            listed += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        self.s3("POST", name, upload, body=f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode())

    def tag(self, name, version, value):
        body = f"<Tagging><TagSet><Tag><Key>k</Key><Value>{value}</Value></Tag></TagSet></Tagging>"
        self.s3("PUT", name, {"tagging": "", "versionId": version}, body=body.encode())

    def histories(self, bucket, prefix=""):
        """For each key, all that S3 shows of its versions but their ids; the oldest first."""
        found = {}
        listing = self.s3("GET", bucket, {"versions": "", "prefix": prefix}).body.decode()
        equal(element("IsTruncated", listing), "false")
        for kind, entry in re.findall(r"<(Version|DeleteMarker)>(.*?)</\1>", listing):
            key, query = element("Key", entry), {"versionId": element("VersionId", entry)}
            version = {"time": element("LastModified", entry), "body": None}
            if kind == "Version":
                name = f"{bucket}/{key}"
                head = self.s3("HEAD", name, {"partNumber": "1", **query}).headers
                version |= {field: value for field, value in head.items() if field.lower().startswith(COMPARED)}
                version["body"] = self.s3("GET", name, query).body
                version["tags"] = self.s3("GET", name, {"tagging": "", **query}).body
            found.setdefault(key, []).insert(0, version)
        return found

    def bodies(self, name):
        bucket, _, key = name.partition("/")
        return [version["body"] for version in self.histories(bucket, key).get(key, [])]


def element(name, xml):
    return re.search(f"<{name}>(.*?)</{name}>", xml)[1]


def metric(name):
    with suppress(OSError), urllib.request.urlopen("http://127.0.0.1:8336/metrics", timeout=30) as page:
        return float(re.search(rf"^catena_mirror_{name} (.*)", page.read().decode(), re.MULTILINE)[1])
    return float("inf")


def caught_up():
    """Trusts the lag, so the comparison that follows also checks the lag."""
    until("the comparison ends", lambda: metric("comparing") == 0)
    now = time.time()
    until("the lag covers all writes", lambda: time.time() - metric("lag_seconds") > now + METRICS_AGE_S + 0.002)
    equal(metric("failed_total"), 0)


def once(bucket, options=""):
    return json.loads(run(f"catena $A mirror $TO_B --once --json {options} {bucket} {bucket}").splitlines()[-1])


def versioned(bucket):
    for site in a, b:
        site.catena(f"mb {bucket}")
        site.catena(f"versioning {bucket} on")


def fail_back():
    """Returns the lines to review, and the new mirror."""
    run(manual("copy-back"))
    b.put("data/late", b"between the two passes")
    run(manual("copy-rest"))
    review = sorted(" ".join(line.split()[:2]) for line in run(manual("review")).splitlines()[:-1])
    return review, start(manual("mirror-again"), "mirror.log")


def case_failover():
    a.catena("mb data")
    a.put("data/doc", b"null version")
    a.catena("versioning data on")
    a.catena("retention --object-lock data none")
    first = a.put("data/doc", b"first", {"content-type": "text/plain", "x-amz-meta-by": "a", **ENCRYPTED})
    a.s3("DELETE", "data/doc")
    a.upload("data/doc", [os.urandom(5 << 20), b"end"], {"x-amz-object-lock-legal-hold": "ON"})
    a.s3("DELETE", "data/doc-only-a-marker")
    for key in "both", "only-a", "deleted":
        a.put(f"data/{key}", b"0")
    run(manual("create-bucket"))
    mirror = start(manual("mirror"), "mirror.log")
    until("the comparison ends", lambda: metric("comparing") == 0)
    many = [a.put("data/doc", b"%d" % i) for i in range(12)]
    a.tag("data/doc", first, "later")
    a.catena(f"retention --version {first} data/doc compliance:1d")
    a.s3("DELETE", "data/doc", {"versionId": many[1]})
    caught_up()
    equal(b.histories("data"), a.histories("data"))
    equal(len(b.bodies("data/doc")), 15)

    print("A fails with writes that it has not sent")
    kill(mirror)
    for key in "both", "only-a", "new":
        a.put(f"data/{key}", b"a")
    a.s3("DELETE", "data/deleted")
    a.catena(f"hold --version {first} data/doc on")
    kill(a.process)
    run(manual("revoke"))
    b.put("data/both", b"b")
    b.put("data/only-b", b"b")
    a.start()
    review, mirror = fail_back()
    equal(review, ["hidden both", "unsent deleted", "unsent new", "unsent only-a"])
    equal(a.bodies("data/both"), [b"0", b"a", b"b"])
    equal(a.bodies("data/only-b"), [b"b"])
    a.catena("rm --versions data/only-b")
    caught_up()
    expected = a.histories("data")
    del expected["both"][1]
    equal(b.histories("data"), expected)
    equal((b.bodies("data/only-a"), b.bodies("data/deleted")), ([b"0", b"a"], [b"0", None]))
    equal((len(expected["doc"]), expected["doc"][1]["x-amz-object-lock-legal-hold"]), (15, "ON"))
    kill(mirror)


def case_failover_again():
    print("a planned failover, after which an operator runs the old mirror by mistake")
    a.put("data/both", b"a2")
    run(manual("send-rest") + manual("revoke"))
    b.put("data/both", b"b2")
    b.put("data/only-b", b"b2")
    a.put("data/both", b"stray")
    before = b.histories("data")
    stale = 'catena $A mirror $TO_B --versions --delete --once --adopt-before "$(cat failback.time)" data data'
    equal(run(stale, 1).count("written at the target"), 2)
    equal(b.histories("data"), before)
    review, mirror = fail_back()
    equal(review, ["hidden both"] * 2)
    equal(a.bodies("data/both"), [b"0", b"a", b"b", b"a2", b"stray", b"b2"])
    caught_up()

    print("the lag grows while either site is down")
    for site in b, a:
        kill(site.process)
        if site is b:
            a.put("data/both", b"a3")
        until("the lag grows", lambda: 5 < metric("lag_seconds") < float("inf"))
        site.start()
        caught_up()
    equal(b.bodies("data/both"), [b"0", b"b", b"a2", b"b2", b"a3"])

    print("A has lost everything")
    kill(mirror)
    a.process.terminate()
    a.process.wait()
    run("rm -r A")
    run(manual("revoke"))
    a.start()
    run(manual("create-bucket").replace("$B", "$A"))
    review, mirror = fail_back()
    caught_up()
    equal((review, metric("copied_total"), a.histories("data")), ([], 0, b.histories("data")))
    kill(mirror)


def append(site, name, body):
    Path("record").write_bytes(body)
    site.catena(f"append record {name}")


def case_unversioned():
    a.catena("mb logs")
    log = os.urandom(300000)
    a.put("logs/log", log)
    a.upload("logs/parts", [b"unchanged"])
    mirror = start(manual("mirror-logs"), "mirror.log")
    until("the comparison ends", lambda: "compared" in Path("mirror.log").read_text(encoding="utf-8"))
    kill(mirror)
    for record in b"first", os.urandom(100000), b"third":
        append(a, "logs/log", record)
        log += record
        equal(once("logs")["bytes"], len(record))
    equal((once("logs")["copied"], b.bodies("logs/log")), (0, [log]))

    print("a replaced log is copied whole, although it has the same end")
    log = bytes([log[0] ^ 1]) + log[1:] + b"more"
    a.s3("DELETE", "logs/log")
    append(a, "logs/log", log)
    equal((once("logs")["bytes"], b.bodies("logs/log")), (len(log), [log]))

    print("after a failover, the old mirror changes nothing, whether it runs on or starts again")
    run("cp client-12.pem forgotten.pem")
    stale = manual("mirror-logs").splitlines()[-1].replace("client-12", "forgotten")
    a.put("logs/last", b"a")
    mirror = start(stale, "mirror.log")
    until("the mirror runs", lambda: b.bodies("logs/last"))
    run(manual("revoke-logs"))
    append(b, "logs/log", b"bb")
    append(a, "logs/log", b"a")
    a.put("logs/new", b"a")
    until("the mirror is refused", lambda: "revoked" in Path("mirror.log").read_text(encoding="utf-8"))
    kill(mirror)
    assert "revoked" in run(f"! {stale} --once 2>&1")
    run(manual("copy-logs-back"))
    equal((a.bodies("logs/log"), a.bodies("logs/new")), ([log + b"bb"], []))
    equal([a.bodies(f"logs-saved/{key}") for key in ("log", "new", "parts")], [[log + b"a"], [b"a"], []])
    equal(once("logs", "--delete")["copied"], 0)

    print("a target with versions takes no appends")
    append(a, "logs/more", b"1")
    once("logs")
    b.catena("versioning logs on")
    append(a, "logs/more", b"2")
    equal((once("logs")["bytes"], b.bodies("logs/more")), (2, [b"1", b"12"]))


def case_recreated():
    """A new bucket of the same name has nothing to do with the old one, whose version ids it may repeat."""

    def recreate(site):
        for command in "rm --versions anew/key", "rb anew", "mb anew", "versioning anew on":
            site.catena(command)

    mirror = "catena $A mirror $TO_B --once --versions anew anew"
    versioned("anew")
    a.put("anew/key", b"old")
    run(f"{mirror} --state anew.state")
    recreate(b)
    assert "belongs to something else" in run(f"{mirror} --state anew.state", 2)
    run(mirror)
    recreate(a)
    a.put("anew/key", b"new")
    assert "left alone" in run(f"{mirror} --delete", 1)
    equal(b.bodies("anew/key"), [b"old"])


def keys(site, bucket):
    return site.catena(f"ls -r {bucket}").split()


def is_full(bucket):
    answer = b.client.request("PUT", bucket, "probe", body=bytes(2000))
    if answer.status == 200:
        b.catena(f"rm --versions {bucket}/probe")
    return answer.status != 200


def case_renames():
    """The new name cannot be copied, so the old one has to stay."""
    for bucket, options in ("moves", ""), ("moves-versions", "--versions"):
        mirror = f"catena $A mirror $TO_B --delete {options} {bucket} {bucket}"
        if options:
            versioned(bucket)
        else:
            run(f"catena $A mb {bucket}; catena $B mb {bucket}")
        a.put(f"{bucket}/old", bytes(60000))
        a.put(f"{bucket}/stays", b"")
        process = start(f"{mirror} --metrics-listen 127.0.0.1:8336", "mirror.log")
        caught_up()
        b.catena(f"admin bucket-quota {bucket} 1K")
        until("the quota applies", lambda name=bucket: is_full(name))
        a.catena(f"mv s3://{bucket}/old s3://{bucket}/new")
        until("the mirror waits", lambda: "quota" in Path("mirror.log").read_text(encoding="utf-8") and metric("pending_keys") == 1)
        assert "old" in keys(b, bucket)
        kill(process)
        run(f"{mirror} --once --timeout 1", 7)
        assert "old" in keys(b, bucket)
        b.catena(f"admin bucket-quota {bucket} none")
        run(f"{mirror} --once")
        equal(keys(b, bucket), ["new", "stays"])


def case_held_deletions():
    """A key that is given up holds the deletions and the lag, until it is dealt with."""
    run("catena $A mb held; catena $B mb held")
    for key in "old", "stays", "too":
        a.put(f"held/{key}", b"1")
    mirror = start("catena $A mirror $TO_B --delete --metrics-listen 127.0.0.1:8336 held held/dir", "mirror.log")
    caught_up()
    too_long = "k" * 1024
    a.catena(f"mv s3://held/old s3://held/{too_long}")
    until("the alarm", lambda: metric("held_deletions") == 1 and metric("lag_seconds") > 4)
    assert "dir/old" in keys(b, "held")
    a.catena(f"mv s3://held/{too_long} s3://held/new")
    until("the alarm ends", lambda: metric("held_deletions") == 0 and metric("lag_seconds") < 3)
    equal(keys(b, "held"), ["dir/new", "dir/stays", "dir/too"])
    kill(mirror)


def case_busy_source():
    """Writers that never pause do not keep a deletion waiting."""
    def write(key):
        client = Client(a.client.url.geturl(), "admin", SECRET)
        while not done.is_set():
            version = client.request("PUT", "restless", key, body=b"x").headers["x-amz-version-id"]
            client.request("DELETE", "restless", key, {"versionId": version})

    versioned("restless")
    first = a.put("restless/0", b"first")
    mirror = start("catena $A mirror $TO_B --versions --delete --metrics-listen 127.0.0.1:8336 restless restless", "mirror.log")
    caught_up()
    done = threading.Event()
    writers = [threading.Thread(target=write, args=(str(i),), daemon=True) for i in range(3)]
    for writer in writers:
        writer.start()
    a.s3("DELETE", "restless/0", {"versionId": first})
    caught_up()
    assert b"<Size>5<" not in b.s3("GET", "restless", {"versions": ""}).body
    done.set()
    for writer in writers:
        writer.join()
    kill(mirror)


def case_recreated_target():
    """Without versions, a new target bucket is filled again, also if it is not empty."""
    def recreate():
        b.catena("rb --force refill")
        until("the name is free", lambda: b.client.request("PUT", "refill").status == 200)

    os.environ |= {"AWS_ACCESS_KEY_ID": "admin", "AWS_SECRET_ACCESS_KEY": SECRET}
    run("catena $A mb refill; catena $B mb refill")
    a.put("refill/key", b"1")
    for state, target in ("s3", f"--endpoint {b.client.url.geturl()}"), ("cluster", "$TO_B"):
        mirror = f"catena $A mirror {target} --state {state}.state refill refill"
        run(f"{mirror} --once")
        recreate()
        b.put("refill/other", b"")
        run(f"{mirror} --once")
        equal(keys(b, "refill"), ["key", "other"])
        print("the state of an older release")
        run(f"rm {state}.state.target")
        recreate()
        run(f"{mirror} --once")
        equal(keys(b, "refill"), ["key"])
    process = start(f"{mirror} --metrics-listen 127.0.0.1:8336", "mirror.log")
    caught_up()
    recreate()
    until("the running mirror notices", lambda: keys(b, "refill") == ["key"])
    kill(process)


def case_mass_deletion():
    mirror = "catena $A mirror $TO_B --once --delete wrong wrong"
    run("catena $A mb wrong; catena $B mb wrong")
    a.put("wrong/a", b"")
    for key in "xyz":
        b.put(f"wrong/{key}", b"")
    assert "--max-delete is 2" in run(f"{mirror} --max-delete 2", 1)
    equal(keys(b, "wrong"), list("axyz"))
    b.catena("rm wrong/a")
    for options in "--dry-run", "":
        assert "3 of 3" in run(f"{mirror} {options} 2>&1")
    equal(keys(b, "wrong"), ["a"])


def case_split_transaction():
    failback = "catena $B mirror $TO_A --versions --failback --once bank bank 2>&1"
    versioned("bank")
    a.catena("txn set bank/ada 70 set bank/bob 30")
    assert "transaction" not in run(failback)
    b.put("bank/ada", b"50")
    assert "ada is hidden, but a write of bob takes effect" in run(failback)


def case_adopted_second():
    versioned("adopt")
    b.put("adopt/key", b"b")
    second = b.histories("adopt")["key"][0]["time"][:19]
    a.put("adopt/key", b"a")
    equal(once("adopt", f"--versions --adopt-before {second}Z")["copied"], 1)


def case_removed_during_failback():
    versioned("returns")
    a.put("returns/key", b"1")
    once("returns", "--versions --failback")
    a.catena("rm --versions returns/key")
    equal(once("returns", "--versions --failback --dry-run")["unsent"], 1)


def case_failback_lifecycle():
    def set_rule(prefix, status):
        action = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"
        rule = f"<Rule><Filter><Prefix>{prefix}</Prefix></Filter><Status>{status}</Status>{action}</Rule>"
        rule = f"<Rule><Filter><Prefix>x</Prefix></Filter><Status>Disabled</Status>{action}</Rule>{rule}"
        b.s3("PUT", "aging", {"lifecycle": ""}, body=f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>".encode())

    mirror = "catena $A mirror $TO_B --once --versions --failback aging/dir aging/dir"
    versioned("aging")
    b.put("aging/dir/key", b"unsent")
    a.put("aging/dir/key", b"new")
    for prefix in "", "dir/k":
        set_rule(prefix, "Enabled")
        assert "lifecycle rules" in run(mirror, 1)
    run(f"{mirror} --dry-run")
    equal(b.bodies("aging/dir/key"), [b"unsent"])
    for prefix, status in ("other/", "Enabled"), ("", "Disabled"):
        set_rule(prefix, status)
        run(mirror)
    equal(b.bodies("aging/dir/key"), [b"unsent", b"new"])


def case_locks():
    mirror = "catena $A mirror $TO_B --once --versions locks locks"
    run("catena $A mb locks; catena $B mb locks")
    assert "source bucket keeps no versions" in run(mirror, 1)
    a.catena("versioning locks on")
    a.catena("retention --object-lock locks none")
    assert "target bucket keeps no versions" in run(mirror, 1)
    b.catena("versioning locks on")
    assert "only the source has object lock" in run(mirror, 1)
    b.catena("retention --object-lock locks compliance:1d")
    for options in "--adopt-before 2999-01-01", "--adopt-before now", "--set-aside other":
        assert options.split()[0] in run(f"{mirror} {options}", 2)
    assert "needs --versions" in run(mirror.replace("--versions", "--failback"), 2)

    a.put("locks/key", b"1")
    second = a.put("locks/key", b"2")
    equal((once("locks", "--versions --dry-run")["copied"], b.histories("locks")), (2, {}))
    for change in "hold locks/key on", "retention locks/key governance:2d", "hold locks/key off":
        a.catena(change)
        once("locks", "--versions --state locks.state")
        equal(b.histories("locks"), a.histories("locks"))
    a.catena("retention --bypass-governance locks/key governance:1d")
    equal(once("locks", "--versions")["updated"], 0)
    equal(once("locks", "--versions --bypass-governance")["updated"], 1)
    a.catena(f"rm --bypass-governance --version {second} locks/key")
    for _ in "first", "again":
        run(f"{mirror} --delete", 10)
        equal(b.bodies("locks/key"), [b"1", b"2", b"1"])
    equal(once("locks", "--versions --delete --bypass-governance")["removed"], 1)


def case_kills():
    """The mirror is killed again and again, while both sites split their chains."""
    versioned("busy")
    command = "catena $A mirror $TO_B --versions --delete --state busy.state --metrics-listen 127.0.0.1:8336 busy busy"
    a.put("busy/k", b"")
    for turn in range(6):
        a.upload("busy/large", [os.urandom(5 << 20), b"end"], ENCRYPTED)
        for i in range(100):
            name = "busy/" + "k" * (1 + i % 3)
            version = a.put(name, b"%d %d" % (turn, i))
            if i % 7 == 0:
                a.s3("DELETE", name, {"versionId": version} if i % 2 else {})
        mirror = start(command, "mirror.log")
        if turn in (2, 4):
            (a if turn == 2 else b).catena("admin split-chains --yes")
        until("it copies", lambda: "copied" in Path("mirror.log").read_text(encoding="utf-8"))
        kill(mirror)
    mirror = start(command, "mirror.log")
    a.catena("versioning busy suspended")
    for i in range(50):
        a.put("busy/k", b"null %d" % i)
    caught_up()
    equal(b.histories("busy"), a.histories("busy"))
    assert b"<Upload>" not in b.s3("GET", "busy", {"uploads": ""}).body
    kill(mirror)


def case_sealed_parts():
    versioned("parts")
    run("CATENA_MASTERS=127.0.0.1:7000 CATENA_CERTIFICATE=A/host/operator.pem sealed_parts parts key")
    equal([once("parts")["copied"] for _ in range(2)], [1, 0])
    equal(b.s3("GET", "parts/key").body, bytes(sum(range(131))))


def case_rekey():
    """A change of tags does not bring the source's old key back to the target."""
    versioned("rekeyed")
    version = a.put("rekeyed/key", b"secret", ENCRYPTED)
    once("rekeyed", "--versions")
    Path("new").write_text("1" * 64 + "\n", encoding="utf-8")
    run("cat new keys >both")
    b.catena("admin rekey rekeyed --key-file both --yes")
    a.tag("rekeyed/key", version, "later")
    equal([once("rekeyed", "--versions")["updated"] for _ in range(2)], [1, 0])
    b.catena("cp --key-file new catena:rekeyed/key plain")
    equal(Path("plain").read_bytes(), b"secret")


def case_long_history():
    """More versions than a page has, with the least rights, to a target that fills up on the way."""
    versioned("long")
    run("catena cert issue client 1 --authority A/host/state --grant long:read")
    run("catena cert issue client 2 --authority B/host/state --grant long:owner")
    mirror = (
        "catena --masters 127.0.0.1:7000 --certificate client-1.pem mirror --to-masters 127.0.0.1:7100 "
        "--to-certificate client-2.pem --versions --delete --state long.state --metrics-listen 127.0.0.1:8336 long long"
    )
    ids = [a.put("long/key", bytes(size)) for size in range(1100)]
    a.put("long/key2", b"")
    b.catena("admin bucket-quota long 100K")
    process = start(mirror, "mirror.log")
    until("the target is full", lambda: "quota" in Path("mirror.log").read_text(encoding="utf-8"))
    b.catena("admin bucket-quota long none")
    caught_up()
    a.s3("DELETE", "long/key", {"versionId": ids[3]})
    caught_up()
    sizes = [int(size) for size in re.findall(r'"size": *(\d+)', b.catena("ls --json --versions long"))]
    equal(sizes, [*range(1099, 3, -1), 2, 1, 0, 0])
    kill(process)


class TroubledServer(BaseHTTPRequestHandler):
    """B's gateway behind throttling, errors inside a 200, and a check of session tokens."""

    def answer(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.server.hooks.pop(f"{self.command} {self.path}", lambda: None)()
        troubles = self.server.troubles.get(self.command)
        if self.headers["x-amz-security-token"] != self.server.token:
            troubles = [(400, "ExpiredToken")]
        if troubles and (trouble := troubles.pop()):  # None lets one request pass
            status, code = trouble
            data, headers = f"<Error><Code>{code}</Code></Error>".encode() if code else b"<html>Welcome</html>", {}
        else:
            url = urllib.parse.urlsplit(self.path)
            query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
            meta = {name: value for name, value in self.headers.items() if name.startswith(("x-amz-meta-", "x-catena-"))}
            client = Client(b.client.url.geturl(), "admin", SECRET)
            real = client.request(self.command, parameters=query, headers=meta, body=body, raw_path=url.path)
            client.close()
            status, data, headers = real.status, real.body, real.headers
        self.send_response_only(status)
        for name, value in ({"content-length": len(data)} | headers | {"connection": "close"}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else data)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = answer


def case_rename_behind_the_listing():
    """A single run has no feed. The new name is one that its listing has passed."""
    run("catena $A mb behind; catena $B mb behind")
    for site in a, b:
        site.put("behind/m", b"m")
        site.put("behind/z", b"z")
    with ThreadingHTTPServer(("127.0.0.1", 9001), TroubledServer) as server:
        server.token, server.troubles = None, {}
        server.hooks = {"HEAD /behind/m": lambda: a.catena("mv s3://behind/z s3://behind/a")}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        run(f"AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY={SECRET} catena $A mirror --once --delete --jobs 1 "
            "--endpoint http://127.0.0.1:9001 behind behind")
        server.shutdown()
    equal(keys(b, "behind"), ["a", "m"])


def case_upload_of_a_killed_mirror():
    run("catena $A mb left; catena $B mb left")
    a.put("left/large", bytes(9 << 20))
    b.s3("POST", "left/large", {"uploads": ""})
    mirror = (f"env AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY={SECRET} catena $A mirror --once --state left.state "
              "--endpoint http://127.0.0.1:9002 left left")

    def uploads():
        return re.findall("<UploadId>(.*?)<", b.s3("GET", "left", {"uploads": ""}).body.decode())

    others = uploads()
    with ThreadingHTTPServer(("127.0.0.1", 9002), TroubledServer) as server:
        server.token, server.hooks, server.troubles = None, {}, {"PUT": [(503, "SlowDown")] * 1000}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        process = start(mirror, "mirror.log")
        until("it sends a part", lambda: len(server.troubles["PUT"]) < 1000)
        kill(process)
        equal(len(uploads()), 2)
        server.troubles = {}
        run(mirror)
        equal(uploads(), others)

        a.put("left/large", bytes(10 << 20))
        server.hooks["POST /left/large?uploads="] = lambda: kill(children[-1])  # before it learns the id
        start(mirror, "mirror.log").wait()
        until("its upload is open", lambda: len(uploads()) == 2)
        others.append(element("UploadId", b.s3("POST", "left/large", {"uploads": ""}).body.decode()))
        run(mirror)
        server.shutdown()
    equal(sorted(uploads()), sorted(others))


def case_foreign_target():
    """A target without ACLs, behind a proxy that answers the start and the end of an upload with a web page."""
    run("catena $A mb foreign; catena $B mb abroad")
    a.put("foreign/large", bytes(9 << 20))
    run("echo 1 >hidden; echo 'acl: private' >hidden.catena-meta; catena $A cp --sidecar hidden catena:foreign/hidden")
    with ThreadingHTTPServer(("127.0.0.1", 9003), TroubledServer) as server:
        server.token, server.troubles = None, {"POST": [(200, None), None, (200, None)]}
        server.hooks = {"PUT /abroad/hidden?acl=": lambda: server.troubles.update(PUT=[(501, "NotImplemented")])}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        said = run(f"AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY={SECRET} catena $A mirror --once --jobs 1 "
                   "--endpoint http://127.0.0.1:9003 foreign abroad 2>&1")
        server.shutdown()
    assert "the target has no ACLs, so private objects such as abroad/hidden" in said, said
    assert not any(server.troubles.values())
    equal((b.bodies("abroad/hidden"), b.bodies("abroad/large")), ([b"1\n"], [bytes(9 << 20)]))


def case_appended_parts():
    """The copy keeps its parts, and still gets only what is appended."""
    run("catena $A mb grows; catena $B mb grows")
    a.upload("grows/log", [bytes(5 << 20), b"end"])
    once("grows")
    equal(b.s3("GET", "grows/log", {"partNumber": "2"}).body, b"end")
    append(a, "grows/log", b"more")
    equal(([once("grows")["bytes"] for _ in range(2)], b.bodies("grows/log")), ([4, 0], a.bodies("grows/log")))


def case_s3_troubles():
    def log_in(token):
        profile = f"[far]\naws_access_key_id=temporary\naws_secret_access_key={SECRET}\naws_session_token={token}\n"
        Path("credentials.new").write_text(profile, encoding="utf-8")
        Path("credentials.new").replace("credentials")

    versioned("cloud")
    a.put("cloud/a/small", b"1")
    a.put("cloud/a/large", bytes(9 << 20))
    server = ThreadingHTTPServer(("127.0.0.1", 9000), TroubledServer)
    server.token, server.hooks = "first", {}
    server.troubles = {"GET": [(503, "SlowDown")] * 2, "PUT": [(429, "SlowDown")], "POST": [(200, "InternalError")]}
    threading.Thread(target=server.serve_forever, daemon=True).start()
    log_in("first")
    mirror = start(
        "catena $A mirror --endpoint http://127.0.0.1:9000 --credentials credentials --profile far "
        "--metrics-listen 127.0.0.1:8336 cloud/a cloud/b",
        "mirror.log",
    )
    caught_up()
    server.token = "second"
    a.put("cloud/a/small", b"2")
    until("the mirror waits", lambda: metric("pending_keys") == 1 and metric("lag_seconds") > 3)
    log_in("second")
    caught_up()
    equal((b.bodies("cloud/b/small"), b.bodies("cloud/b/large")), ([b"1", b"2"], [bytes(9 << 20)]))
    assert not any(server.troubles.values())
    kill(mirror)


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
Path("keys").write_text("0" * 64, encoding="utf-8")
try:
    a, b = Site("A", 7000), Site("B", 7100)
    for case in sys.argv[1:]:
        print(case, flush=True)
        globals()[f"case_{case}"]()
finally:
    for child in reversed(children):
        child.terminate()
        child.wait()
