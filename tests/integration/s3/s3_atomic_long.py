"""Transactions, renames and snapshots with real clients, concurrent writers, large values and a killed node."""

import contextlib
import http.server
import itertools
import json
import os
import random
import re
import signal
import subprocess
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import boto3
from s3_atomic_harness import (
    LARGE,
    OTHER_URL,
    SSE_S3,
    URL,
    WORK,
    Case,
    catena,
    manifest,
    multi_get,
    owner,
    results,
    texts,
    transact,
    until,
)
from s3_harness import SECRET, is_sanitized
from s3_signer import Client, sha256

GATEWAY = int(os.environ["S3_PID"])


def sdk(service):
    return boto3.client(service, endpoint_url=URL, region_name="us-east-1", aws_access_key_id="AKIATEST", aws_secret_access_key=SECRET)


@contextlib.contextmanager
def repeating(step, threads):
    """Calls step(client, thread, round) over and over, through both gateways. Yields each thread's number of finished rounds."""
    rounds = [0] * threads
    done = threading.Event()

    def loop(thread):
        with contextlib.closing(Client((URL, OTHER_URL)[thread % 2], "AKIATEST", SECRET)) as client:
            while not done.is_set():
                step(client, thread, rounds[thread])
                rounds[thread] += 1

    with ThreadPoolExecutor(threads) as pool:
        futures = [pool.submit(loop, thread) for thread in range(threads)]
        try:
            yield rounds
        finally:
            done.set()
            for future in futures:
                future.result()


class Backup(Case):
    WRITERS, KEYS = 4, 40

    def change(self, writer, step):
        """A writer's steps are known in advance. Returns the key and its new value; None deletes it."""
        chance = random.Random(f"{writer} {step}")
        size = chance.choice([None, 20, 20, 3000, 3000, 70_000, 400_000])
        return f"{writer}/{step % self.KEYS}", size and chance.randbytes(size)

    def write(self, client, writer, step):
        key, value = self.change(writer, step)
        self.ok(client.request("PUT" if value else "DELETE", self.bucket, key, body=value or b""))

    def state_after(self, writer, steps):
        return {key: value for key, value in (self.change(writer, step) for step in range(steps - self.KEYS, steps)) if value}

    def rclone(self, *arguments):
        subprocess.run(["rclone", "--config", "/dev/null", "--s3-provider", "Other", "--s3-endpoint", URL, "--s3-access-key-id", "READER",
                        "--s3-secret-access-key", SECRET, "--s3-list-chunk", "10", "--retries", "1", "-q", *arguments], check=True, timeout=300)

    def test_rclone_copies_the_state_at_the_cut(self):
        """Each writer is sequential, so the backup must hold a prefix of its steps that ends between call and return."""
        backup = WORK / "backup"
        with repeating(self.write, self.WRITERS) as steps:
            for name in ("first", "second"):
                until("the bucket is filled", lambda: min(steps) > self.KEYS)
                called = list(steps)
                alias = self.snapshot(name)
                returned = list(steps)
                self.rclone("sync", "--checksum", "--tpslimit", "40", f":s3:{alias}", backup)
                during = sum(steps) - sum(returned)
                self.assertGreater(during, 0)
                for writer in range(self.WRITERS):
                    copied = {f"{writer}/{path.name}": path.read_bytes() for path in (backup / str(writer)).iterdir()}
                    self.assertTrue(any(copied == self.state_after(writer, count) for count in range(called[writer], returned[writer] + 2)))
                until("all is rewritten", lambda returned=returned: all(now > then + self.KEYS for now, then in zip(steps, returned, strict=True)))
                self.rclone("check", "--download", f":s3:{alias}", backup)
                print(f"{name}: {len(list(backup.glob('*/*')))} files equal the cut; {during} writes during the backup")

    def test_lifecycle_and_deletion_by_id_spare_the_snapshot(self):
        for is_versioned in (False, True):
            self.bucket = self.new_bucket(is_locked=is_versioned)
            versions = {}
            for key, size in itertools.product(("expired", "removed"), (10, 200_000)):
                value = os.urandom(size)
                versions[key, self.put(key, value).headers.get("x-amz-version-id", "null")] = value
            alias = self.snapshot()
            for key, version in versions:
                if key == "removed":
                    self.ok(owner.request("DELETE", self.bucket, key, {"versionId": version}))
            self.configure("lifecycle", "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Days>1</Days></Expiration>"
                           "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>")
            until("the rule has emptied the bucket", lambda: not texts(self.ok(owner.request("GET", self.bucket, None, {"versions": ""})), "Key"))
            self.refused(owner.request("DELETE", self.bucket), 409, "BucketNotEmpty")
            self.assertCountEqual(texts(owner.request("GET", alias, None, {"versions": ""}), "VersionId"), [version for _, version in versions])
            for (key, version), value in versions.items():
                answer = self.ok(owner.request("GET", alias, key, {"versionId": version}))
                self.assertTrue(answer.body == value and "x-amz-expiration" not in answer.headers)
            self.ok(self.manage("DELETE", "cut"))
            self.ok(owner.request("DELETE", self.bucket))


class Features(Case):
    def test_boto3_renames_a_multipart_object(self):
        parts = [os.urandom(5 << 20), LARGE]
        self.put_in_parts("a", parts, SSE_S3)
        etag = self.get("a").headers["etag"]
        with contextlib.closing(sdk("s3")) as s3:
            request = {"Bucket": self.bucket, "RenameSource": f"{self.bucket}/a", "SourceIfMatch": etag, "DestinationIfNoneMatch": "*", "ClientToken": "t"}
            for _ in range(2):
                s3.rename_object(Key="b", **request)
            self.assertRaises(s3.exceptions.IdempotencyParameterMismatch, s3.rename_object, Key="c", **request)
            second = s3.get_object(Bucket=self.bucket, Key="b", PartNumber=2)
            self.assertTrue((second["ETag"], second["Body"].read()) == (etag, LARGE))
        self.assertTrue(self.state() == {"b": b"".join(parts)})

    def test_policies_of_keys_and_sessions_apply(self):
        document = json.dumps({"Version": "2012-10-17", "Statement": [self.rule("Allow", "*Object"), self.rule("Deny", "*Object", "/theirs")]})
        (WORK / "policy").write_text(document)
        limited = Client(URL, "LIMITED", json.loads(catena("admin", "key", "create", "LIMITED", "--policy", str(WORK / "policy"), "--json"))["secret"])
        until("the gateway knows the key", lambda: limited.request("PUT", self.bucket, "mine").status == 200)
        with contextlib.closing(sdk("sts")) as sts:
            issued = sts.assume_role(RoleArn="arn:aws:iam::catena:role/any", RoleSessionName="test", Policy=document)["Credentials"]
        session = Client(URL, issued["AccessKeyId"], issued["SecretAccessKey"])
        self.put("theirs")
        alias = self.snapshot()
        for client, headers in ((limited, {}), (session, {"x-amz-security-token": issued["SessionToken"]})):
            self.addCleanup(client.close)
            for key, status in (("theirs", 403), ("mine", 200)):
                answers = [transact(self.op("Put", "a"), self.op("Put", key), client=client, headers=headers),
                           multi_get(self.key(key), client=client, headers=headers), client.request("GET", alias, key, headers=headers),
                           self.rename(key, "moved", headers, client)]
                self.assertEqual([answer.status for answer in answers], [status] * 4)

    def test_quota_of_one_bucket_fails_the_whole(self):
        full = self.new_bucket()
        catena("admin", "bucket-quota", full, "100KiB")
        until("the quota is in effect", lambda: owner.request("PUT", full, uuid.uuid4().hex, body=LARGE).status == 403)
        self.refused(transact(self.op("Put", "a"), self.op("Put", "b", Bucket=full, Size=len(LARGE)), values=LARGE), 403, "QuotaExceeded", Operation=1)
        self.assertEqual(self.state(), {})

    def test_only_committed_changes_are_notified(self):
        events = set()

        class Hook(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                for record in json.loads(self.rfile.read(int(self.headers["content-length"])))["Records"]:
                    events.add((record["eventName"], record["s3"]["object"]["key"], record["s3"]["object"].get("size")))
                self.send_response_only(200)
                self.end_headers()

        server = http.server.HTTPServer(("127.0.0.1", 0), Hook)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        (WORK / "targets").write_text(f"target hook http://127.0.0.1:{server.server_port}/\n")
        os.kill(GATEWAY, signal.SIGHUP)
        self.put("gone")
        rules = (b"<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::hook</Queue><Event>s3:ObjectCreated:*</Event>"
                 b"<Event>s3:ObjectRemoved:*</Event></QueueConfiguration></NotificationConfiguration>")
        until("the target is loaded", lambda: owner.request("PUT", self.bucket, None, {"notification": ""}, body=rules).status == 200)
        self.refused(transact(self.op("Put", "gone", {"If-None-Match": "*"}), self.op("Put", "a", Value="aborted")), 412, "PreconditionFailed")
        self.ok(transact(self.op("Delete", "gone"), self.op("Put", "a"), self.op("Check", "b", {"If-None-Match": "*"})))
        self.ok(self.rename("a", "b", {"x-amz-client-token": "t"}))
        expected = {("ObjectRemoved:Delete", "gone", None), ("ObjectCreated:Put", "a", 3), ("ObjectRemoved:Delete", "a", None), ("ObjectCreated:Copy", "b", 3)}
        until("the events arrive", lambda: len(events) >= len(expected))
        self.assertEqual(events, expected)


class Load(Case):
    def test_large_values_take_little_memory(self):
        sizes = [100 << 20] + [1 << 20] * 99
        values = [bytes([i]) * size for i, size in enumerate(sizes)]
        self.ok(transact(*(self.op("Put", str(i), SSE_S3 if i % 2 else {}, Size=size) for i, size in enumerate(sizes)), values=b"".join(values)))
        self.assertTrue([read["Body"] for read in results(multi_get(*(self.key(str(i)) for i in range(100))))] == values)
        self.ok(self.rename("0", "moved"))
        self.assertEqual(sha256(self.get("moved").body), sha256(values[0]))
        peak_mib = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{GATEWAY}/status").read_text())[1]) >> 10
        print(f"199 MiB in 100 values: the gateway's peak is {peak_mib} MiB")
        self.assertTrue(peak_mib < 96 or is_sanitized(GATEWAY))

    def test_stalled_clients_lock_nothing_and_are_limited(self):
        class Stalling(Client):
            def send(self, method, target, headers, body, transfer_chunked=False):
                self.connect().request(method, target, body, headers | {"content-length": str(len(body) + (8 << 20))})

        puts = [self.op("Put", str(i), Size=65536) for i in range(100)]
        with contextlib.ExitStack() as stack:
            def stall_one_more():
                client = stack.enter_context(contextlib.closing(Stalling(URL, "WRITER", SECRET)))
                client.request("POST", parameters={"catena-transaction": ""}, body=manifest(puts) + LARGE)
                return transact(*puts).status == 503
            until("the memory for transactions is used up", stall_one_more)
            self.put("0")
        until("the memory is free again", lambda: transact(*puts).status == 400)
        self.assertEqual(self.state(), {"0": b"old"})
        self.ok(transact(*puts, values=bytes(65536 * 100)))

    def test_one_of_racing_renames_wins(self):
        def rename(target):
            with contextlib.closing(Client((URL, OTHER_URL)[target % 2], "AKIATEST", SECRET)) as client:
                return self.rename("source", str(target), client=client).status

        for first in range(0, 40, 8):
            self.put("source", LARGE)
            with ThreadPoolExecutor(8) as pool:
                self.assertEqual(sorted(pool.map(rename, range(first, first + 8))), [200] + [404] * 7)
        self.assertTrue(list(self.state().values()) == [LARGE] * 5)

    def test_transfers_happen_once_while_a_node_is_killed(self):
        accounts = [self.key(str(i)) for i in range(6)]
        committed = []

        def insist(request):
            return until("the cluster answers", lambda: (answer := request()).status < 500 and answer)

        def transfer(client, _thread, _round):
            reads = results(insist(lambda: multi_get(*accounts, client=client)))
            self.assertEqual(sum(int(read["Body"]) for read in reads), 0)
            changes = dict(zip(random.sample(range(len(accounts)), 2), (-1, 1), strict=True))
            puts = [self.op("Put", str(i), {"If-Match": reads[i]["Headers"]["etag"]}, Value=str(int(reads[i]["Body"]) + change))
                    for i, change in changes.items()]
            name = {"x-catena-request-id": uuid.uuid4().hex}
            statuses = [insist(lambda: transact(*puts, client=client, headers=name)).status for _ in range(2)]
            self.assertIn(statuses, ([200, 200], [412, 412], [412, 200]))
            if 200 in statuses:
                committed.append(changes)

        self.ok(transact(*(account | {"Action": "Put", "Value": "0"} for account in accounts)))
        processes = json.loads((WORK / "cluster/cluster.json").read_text())["processes"]
        with repeating(transfer, 4):
            until("transfers commit", lambda: len(committed) > 50)
            self.assertEqual(sum(map(int, self.state(self.snapshot()).values())), 0)
            os.kill(next(process["pid"] for process in processes if process["role"] == "node"), signal.SIGKILL)
            before = len(committed)
            until("transfers commit after the kill", lambda: len(committed) > before + 50)
        self.assertEqual(self.state(), {str(i): b"%d" % sum(changes.get(i, 0) for changes in committed) for i in range(len(accounts))})
