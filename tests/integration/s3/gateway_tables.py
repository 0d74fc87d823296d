"""Counts the bytes that a gateway reads. Run by gateway_tables.sh, with the programs' folder and one for files."""

import functools
import json
import os
import re
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

import waiting
from s3_signer import Client

BIN, WORK = Path(sys.argv[1]), Path(sys.argv[2])
BUCKETS = 100
KEYS = 28  # with their policies, more than a page of the masters
REQUEST_BYTES = 2000  # a listing of the buckets takes 8,000, and one key with a policy 20,000
IDLE_BYTES_PER_SECOND = 600
DENY_ALL = {"Effect": "Deny", "Principal": "*", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::%s"}
until = functools.partial(waiting.until, seconds=60, pause=0.05)


def catena(*words, secret=None):
    done = subprocess.run([BIN / "catena", *words], input=secret, check=True, stdout=subprocess.PIPE, text=True)
    return done.stdout


class Gateway:
    def __init__(self, name):
        self.log = WORK / f"{name}.log"
        reader, writer = os.pipe()
        options = ["--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0", "--workers", "4", "--state", WORK]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [BIN / "catena-gateway", *options, "--ready-fd", str(writer)], pass_fds=[writer], stderr=log
            )
        os.close(writer)
        with os.fdopen(reader) as ready:
            line = ready.readline()
        self.url, self.admin = ("http://" + re.search(rf"{field}=(\S+)", line)[1] for field in ("address", "admin"))
        self.root = Client(self.url, "ROOT", "secret-of-root")

    def read_bytes(self):
        return int(re.search(r"rchar: (\d+)", Path(f"/proc/{self.process.pid}/io").read_text())[1])

    def costs_little(self, what, action):
        begun, before = time.monotonic(), self.read_bytes()
        action()
        spent = self.read_bytes() - before
        allowed = REQUEST_BYTES + IDLE_BYTES_PER_SECOND * (time.monotonic() - begun)
        print(f"{what}: {spent} bytes")
        assert spent <= allowed, f"{what}: {spent} bytes, more than {allowed:.0f}"

    def change_key(self, *words):
        """Returns what the command prints, once the gateway has the change."""
        seen = self.log.read_text().count("keys_changed")
        printed = catena("admin", "key", *words)
        until("the gateway has the changed key", lambda: self.log.read_text().count("keys_changed") > seen)
        return printed

    def status(self, key, secret, bucket):
        return Client(self.url, key, secret).request("GET", bucket).status


def expect(answer, status):
    assert answer.status == status, f"{answer.status} instead of {status}: {answer.body}"
    return answer.body.decode()


def name_of(number):
    return f"bucket-of-a-tenant-with-a-long-name-{number:03}"


def create_keys():
    policy = WORK / "policy.json"
    statement = {"Sid": "x" * 20000, "Effect": "Allow", "Action": "s3:ListBucket", "Resource": "*"}
    policy.write_text(json.dumps({"Statement": statement}))
    for number in range(KEYS):
        catena("admin", "key", "create", f"KEY{number:02}", "--secret-stdin", f"--policy={policy}", secret="some-secret")
    catena("admin", "key", "create", "SMALL", "--secret-stdin", "--grant", "*:read", secret="some-secret")


def check_keys(gateway):
    bucket = name_of(0)
    for key in ("KEY00", f"KEY{KEYS - 1}", "SMALL"):
        assert gateway.status(key, "some-secret", bucket) == 200, key
    gateway.costs_little("a rotation", lambda: gateway.change_key("rotate", "SMALL"))
    assert gateway.status("SMALL", "some-secret", bucket) == 403
    gateway.costs_little("a revocation", lambda: gateway.change_key("revoke", "KEY00"))
    assert gateway.status("KEY00", "some-secret", bucket) == 403
    assert gateway.status("KEY01", "some-secret", bucket) == 200


def check_questions(gateway):
    root, bucket = gateway.root, name_of(1)
    for what, name, parameters, status in (
        ("an empty listing", bucket, {"max-keys": "0"}, 200),
        ("an empty listing of no bucket", "missing", {"max-keys": "0"}, 404),
        ("a page of one bucket", "", {"max-buckets": "1"}, 200),
    ):
        gateway.costs_little(what, lambda n=name, p=parameters, s=status: expect(root.request("GET", n, None, p), s))
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    gateway.costs_little("a health check", lambda: opener.open(gateway.admin + "/health/ready").close())


def check_buckets(gateway, other):
    """Every bucket is in use, and one of them gets a policy through another gateway."""
    root, bucket = gateway.root, name_of(2)
    for number in range(BUCKETS):
        expect(root.request("GET", name_of(number)), 200)

    def deny():
        statement = DENY_ALL | {"Resource": DENY_ALL["Resource"] % bucket}
        policy = json.dumps({"Statement": statement}).encode()
        expect(other.root.request("PUT", bucket, None, {"policy": ""}, body=policy), 204)
        for _ in range(2):  # each takes a poll of the gateway, so a whole one for buckets lies between
            gateway.change_key("rotate", "SMALL")

    gateway.costs_little("a policy and two rotations", deny)
    until("the policy applies", lambda: root.request("GET", bucket).status == 403)
    expect(other.root.request("DELETE", name_of(3)), 204)
    expect(other.root.request("PUT", "newest"), 200)
    names = re.findall("<Name>(.*?)</Name>", expect(root.request("GET"), 200))
    assert names == [name_of(number) for number in range(BUCKETS) if number != 3] + ["newest"], names


def main():
    gateways = []
    try:
        create_keys()
        gateways.append(Gateway("other"))
        for number in range(BUCKETS):
            expect(gateways[0].root.request("PUT", name_of(number)), 200)
        gateways.append(Gateway("measured"))
        expect(gateways[1].root.request("GET"), 200)
        check_keys(gateways[1])
        check_questions(gateways[1])
        check_buckets(gateways[1], gateways[0])
    finally:
        for gateway in gateways:
            gateway.process.terminate()
            gateway.process.wait()


main()
