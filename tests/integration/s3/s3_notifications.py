#!/usr/bin/env python3
"""Bucket notifications, from gateways of its own to webhooks of its own. Usage: s3_notifications.py BIN WORK [kills]"""

import atexit
import http.server
import json
import os
import pathlib
import signal
import ssl
import subprocess
import sys
import threading

from s3_harness import await_progress, check, expect, finish, metric, run, section
from s3_locking import Bucket, element

BIN, WORK = sys.argv[1], pathlib.Path(sys.argv[2])
TARGETS = WORK / "targets"
GATEWAY = [f"{BIN}/catena-gateway", f"--keys={WORK}/keys", "--listen=127.0.0.1:0", "--admin-listen=127.0.0.1:0",
           f"--notify-targets={TARGETS}", "--lifecycle-interval=200ms", "--ready-fd=1"]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True  # or the body waits for an acknowledgement of the head

    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["content-length"])))
        status = self.server.status() if self.headers["authorization"] == "Bearer secret-of-the-hook" else 401
        if status == 200:
            self.server.messages.append(message)
        self.send_response(status)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"{}")

    def log_message(self, *arguments):
        pass


class Hook(http.server.ThreadingHTTPServer):
    def __init__(self, pem=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if pem:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pem + ".crt", pem + ".key")
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.line = f"{'https' if pem else 'http'}://127.0.0.1:{self.server_port}/secret-of-the-url token=secret-of-the-hook"
        self.messages = []
        self.status = lambda: 200
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *arguments):
        if not isinstance(sys.exc_info()[1], ConnectionError):  # of a gateway that was stopped
            super().handle_error(*arguments)

    def records(self, prefix=""):
        """In the order of their first arrival."""
        first = {}
        for record in (record for message in list(self.messages) for record in message["Records"]):
            first.setdefault((record["s3"]["object"]["key"], record["s3"]["object"]["sequencer"]), record)
        return [record for (key, _), record in first.items() if key.startswith(prefix)]

    def wait(self, prefix, count=1):
        await_progress(lambda: len(self.records(prefix)), count)
        return self.records(prefix)


class Gateway:
    def __init__(self):
        with open(WORK / "notify.log", "a") as log:
            self.process = subprocess.Popen(GATEWAY, stdout=subprocess.PIPE, stderr=log, text=True)
        atexit.register(self.process.kill)
        ready = dict(word.split("=") for word in self.process.stdout.readline().split()[1:])
        self.admin = "http://" + ready["admin"]
        self.bucket = Bucket("http://" + ready["address"], "events")

    def figure(self, name):
        return metric(self.admin, "notify_" + name)

    def configure(self, rules):
        return self.bucket.ask("PUT", None, "notification", f"<NotificationConfiguration>{rules}</NotificationConfiguration>")

    def stop(self):
        self.process.terminate()
        check("a gateway stops", self.process.wait(60) == 0)


def rule(target, events=("ObjectCreated:*", "ObjectRemoved:*"), **filters):
    terms = "".join(f"<FilterRule><Name>{name}</Name><Value>{value}</Value></FilterRule>" for name, value in filters.items())
    return (f"<QueueConfiguration><Id>to-{target}</Id><Queue>arn:aws:sqs:::{target}</Queue>"
            + "".join(f"<Event>s3:{event}</Event>" for event in events)
            + (f"<Filter><S3Key>{terms}</S3Key></Filter>" if terms else "") + "</QueueConfiguration>")


def grow(bucket, prefix, sizes):
    for size in sizes:
        for key in range(6):
            expect("put", bucket.ask("PUT", f"{prefix}{key}", body="x" * size), 200)


def check_grown(prefix, count):
    for key in range(6):
        objects = [record["s3"]["object"] for record in hook.wait(f"{prefix}{key}", count)]
        check("all of a key, in order", [one["size"] for one in objects] == list(range(count)), objects)
        check("as their sequencers are", objects == sorted(objects, key=lambda one: one["sequencer"]))


def bad_files():
    section("files of targets that are wrong")
    for line in ("target b ftp://127.0.0.1/secret-of-the", "target a " + hook.line, "target b:c " + hook.line,
                 f"target b {hook.line} retries=3", f"target b {hook.line} ca={WORK}/nothing", hook.line):
        TARGETS.write_text(f"target a {hook.line} # good\n{line}\n")
        done = subprocess.run(GATEWAY, capture_output=True, text=True, timeout=60, check=False)
        check(line, done.returncode == 1 and "line 2" in done.stderr and "secret-of" not in done.stderr, done.stderr)


def events(gateway):
    section("events")
    bucket = gateway.bucket
    expect("no such target", gateway.configure(rule("nowhere")), 400, "InvalidArgument")
    rules = rule("all") + rule("photos", ["ObjectCreated:Put"], prefix="in/", suffix=".jpg")
    expect("rules", gateway.configure(rules), 200)
    check("are kept", rules.encode() in bucket.ask("GET", None, "notification").body)
    etag = bucket.ask("PUT", "in/a b+ü.jpg", body="photo").etag()
    told = hook.wait("in/")[0]["s3"]
    check("what it says", {"key": "in/a+b%2B%C3%BC.jpg", "size": 5, "eTag": etag}.items() < told["object"].items()
          and (told["bucket"]["name"], told["configurationId"]) == ("events", "to-all"), told)
    check("nothing else is in the bucket", element(bucket.ask("GET", **{"list-type": "2"}), "KeyCount") == "2")
    bucket.upload("in/k.jpg")
    bucket.ask("DELETE", "in/k.jpg", "tagging")
    bucket.ask("DELETE", "in/k.jpg")
    bucket.versioning("Enabled")
    version = bucket.put("in/k.jpg")
    marker = bucket.ask("DELETE", "in/k.jpg").headers["x-amz-version-id"]
    bucket.ask("DELETE", version)
    told = [(record["eventName"], record["s3"]["object"].get("versionId")) for record in hook.wait("in/k", 5)]
    check("each kind", told == [("ObjectCreated:CompleteMultipartUpload", None), ("ObjectRemoved:Delete", None), ("ObjectCreated:Put", version[1]),
                                ("ObjectRemoved:DeleteMarkerCreated", marker), ("ObjectRemoved:Delete", version[1])], told)

    section("HTTPS")
    await_progress(lambda: gateway.figure('failures_total{target="photos"}'), 1)
    check("an unknown certificate gets nothing", secure.messages == [])
    TARGETS.write_text(f"target all {hook.line}\ntarget photos {secure.line} ca={WORK}/hook.crt\n")
    gateway.process.send_signal(signal.SIGHUP)
    check("a known one what it has missed", [record["eventName"] for record in secure.wait("in/", 2)] == ["ObjectCreated:Put"] * 2)
    expect("one target less", gateway.configure(rule("all")), 200)


def names(gateway):
    section("each event has the name, ETag and size of its own version")
    bucket = Bucket("http://" + gateway.bucket.client.url.netloc, "names")
    expect("a bucket", bucket.ask("PUT"), 200)
    rules = rule("all", ["ObjectCreated:*", "LifecycleExpiration:*"], prefix="my+day%3D1/")
    expect("rules", bucket.ask("PUT", None, "notification", f"<NotificationConfiguration>{rules}</NotificationConfiguration>"), 200)
    policy = {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::names/*"}]}
    expect("forms for everybody", bucket.ask("PUT", None, "policy", json.dumps(policy)), 204)
    anybody = Bucket("http://" + bucket.client.url.netloc, "names", None)
    key, made = "my day=1/k", []

    def note(name):
        head = bucket.ask("HEAD", key)
        made.append(("ObjectCreated:" + name, head.etag(), int(head.headers["content-length"])))

    hook.status = lambda: 503  # all versions are gone when their events are sent
    bucket.ask("PUT", "source", body="to be copied")
    bucket.ask("PUT", key, body="1")
    note("Put")
    bucket.ask("PUT", key, headers={"x-amz-copy-source": "names/source"})
    note("Copy")
    bucket.ask("PUT", key, headers={"x-amz-copy-source": "names/my%20day%3D1/k", "x-amz-metadata-directive": "REPLACE"})
    note("Copy")
    expect("a line break in a form", anybody.post(key, {"x-amz-meta-note": "one\r\ntwo"}), 400, "InvalidArgument")
    expect("a form", anybody.post(key, {}), 204)
    note("Post")
    bucket.upload(key)
    note("CompleteMultipartUpload")
    run(f"{BIN}/catena", "put", f"{WORK}/hook.crt", "names/" + key)
    note("Put")
    lifecycle = "<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status>{}</Rule></LifecycleConfiguration>".format
    idle = "<NoncurrentVersionExpiration><NewerNoncurrentVersions>1</NewerNoncurrentVersions></NoncurrentVersionExpiration>"
    expect("a rule that would do nothing", bucket.ask("PUT", None, "lifecycle", lifecycle(idle)), 400, "InvalidArgument")
    expect("expiration", bucket.ask("PUT", None, "lifecycle", lifecycle("<Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>")), 200)
    made.append(("LifecycleExpiration:Delete", None, None))
    hook.status = lambda: 200
    told = [(one["eventName"], one["s3"]["object"].get("eTag"), one["s3"]["object"].get("size")) for one in hook.wait("my+day", len(made))]
    check("as they were", told == made, (told, made))
    expect("no rules", bucket.ask("PUT", None, "notification", "<NotificationConfiguration/>"), 200)


def restarts(gateway):
    section("a target that fails, and no gateway for a while")
    hook.status = lambda: 503
    grow(gateway.bucket, "grown/", range(4))
    await_progress(lambda: gateway.figure('failures_total{target="all"}'), 1)
    expect("the same rules again", gateway.configure(rule("all")), 200)
    gateway.stop()
    run(f"{BIN}/catena", "put", f"{WORK}/hook.crt", "events/native")
    answers = iter([200, 500, 200, 302])
    hook.status = lambda: next(answers, 200)
    hook.messages.clear()
    gateway = Gateway()
    check_grown("grown/", 4)
    hook.wait("native")
    check("it does not begin anew", hook.records("in/a") == [] and hook.records("before") == [])

    section("history that is lost")
    gateway.stop()
    run(f"{BIN}/catena", "watch", "--history=off", "events")
    gateway = Gateway()
    await_progress(lambda: any(message.get("Event") == "catena:EventsLost" for message in hook.messages), 1)
    check("is reported", gateway.figure("gaps_total") >= 1 and "level=error event=notifications_lost" in (WORK / "notify.log").read_text())
    gateway.bucket.put("after")
    hook.wait("after")
    expect("no rules", gateway.configure(""), 200)
    gateway.bucket.put("unheard")
    await_progress(lambda: gateway.figure("active_buckets") == 0, 1)
    check("no events", hook.records("unheard") == [])
    gateway.stop()


def kills(first):
    section("one of two delivers")
    await_progress(lambda: first.figure("active_buckets"), 1)
    second = Gateway()
    grow(second.bucket, "k", range(20))
    check_grown("k", 20)
    check("each once", len(hook.messages) == 120 and second.figure("delivered_total") == 0, len(hook.messages))
    turns = (WORK / "notify.log").read_text().count("event=notifying ")
    check("it keeps its lock when it stores its position", turns == 1, turns)
    section("it is paused while the target fails")
    hook.status = lambda: 503
    grow(second.bucket, "k", range(20, 30))
    await_progress(lambda: first.figure("lag_seconds"), 1)
    first.process.send_signal(signal.SIGSTOP)
    grow(second.bucket, "k", range(30, 40))
    await_progress(lambda: second.figure("failures_total"), 1)
    first.process.send_signal(signal.SIGCONT)
    await_progress(lambda: first.figure("active_buckets") == 0, 1)
    check("its lag outlasts its lock", first.figure("lag_seconds") >= 1)
    hook.status = lambda: 200
    check_grown("k", 40)
    await_progress(lambda: first.figure("lag_seconds") + second.figure("lag_seconds") == 0, 1)
    section("a node is killed, then the other gateway")
    nodes = [one["pid"] for one in json.loads((WORK / "cluster/cluster.json").read_text())["processes"] if one["role"] == "node"]
    os.kill(nodes[0], signal.SIGKILL)
    grow(first.bucket, "k", range(40, 60))
    second.process.kill()
    grow(first.bucket, "k", range(60, 80))
    check_grown("k", 80)
    print(f"{len(hook.records())} events in {len(hook.messages)} messages")
    section("the bucket goes")
    for key in ["before"] + [f"k{number}" for number in range(6)]:
        first.bucket.ask("DELETE", key)
    expect("while it is watched", first.bucket.ask("DELETE"), 204)
    await_progress(lambda: first.figure("active_buckets") == 0, 1)
    check("that is no loss", first.figure("gaps_total") == 0)
    first.stop()


run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "2", "-subj", "/CN=hook",
    "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", f"{WORK}/hook.key", "-out", f"{WORK}/hook.crt")
hook, secure = Hook(), Hook(f"{WORK}/hook")
TARGETS.touch(0o600)
bad_files()
TARGETS.write_text(f"target all {hook.line}\ntarget photos {secure.line}\n")
one = Gateway()
expect("no bucket", one.configure(rule("all")), 404, "NoSuchBucket")
expect("a bucket", one.bucket.ask("PUT"), 200)
expect("an object", one.bucket.ask("PUT", "before"), 200)
expect("a rule", one.configure(rule("all")), 200)
if sys.argv[3:] == ["kills"]:
    kills(one)
else:
    events(one)
    restarts(one)
    one = Gateway()
    names(one)
    one.stop()
finish()
