"""The versions and notifications that files on a mount make, also under object lock."""

import errno
import http.server
import json
import os
import re
import subprocess
import sys
import threading
import unittest

from mount_contents import setUpModule  # noqa: F401
from mount_harness import ACCESS_KEY, SECRET, WORK, Mount, fails, new_bucket, new_directory, numbers, run, s3, until
from s3_signer import Client


def versions(bucket, key):
    """Ids and sizes, the oldest first."""
    body = s3.request("GET", bucket, parameters={"versions": "", "prefix": key}).body.decode()
    found = re.findall(f"<Version><Key>{key}</Key>.*?</Version>", body)
    return [(re.search("<VersionId>(.*?)<", v)[1], int(re.search("<Size>(.*?)<", v)[1])) for v in reversed(found)]


def sizes(bucket, key):
    return [size for _, size in versions(bucket, key)]


def create(path, content=b""):
    """As cp and tar do."""
    with open(path, "xb", 0) as file:
        os.chmod(file.fileno(), 0o640)
        file.write(content)


class Versions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bucket = new_bucket()
        cls.early = cls.enterClassContext(Mount(cls.bucket, "--no-watch"))
        run("catena", "versioning", cls.bucket, "on")
        cls.mount = cls.enterClassContext(Mount(cls.bucket, "--no-watch"))

    def notifications(self):
        """Starts a gateway that delivers those of the bucket, and returns the list that they arrive in."""
        records = []

        class Hook(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                records.extend(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Records"])
                self.send_response(200)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Hook))
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.shutdown)
        home = new_directory("gateway")
        (home / "targets").touch(0o600)
        (home / "targets").write_text(f"target hook http://127.0.0.1:{server.server_port}/\n")
        words = ["catena-gateway", "--keys", WORK / "keys", "--notify-targets", home / "targets"]
        with (home / "log").open("w") as log, (home / "ready").open("w") as ready:
            words += ["--listen", "127.0.0.1:8433", "--admin-listen", "127.0.0.1:8434", "--ready-fd", str(ready.fileno())]
            gateway = self.enterContext(subprocess.Popen(words, stderr=log, pass_fds=[ready.fileno()]))
        self.addCleanup(gateway.kill)
        until("the gateway is ready", (home / "ready").read_text)
        rule = "<Queue>arn:aws:sqs:::hook</Queue><Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event>"
        body = f"<NotificationConfiguration><QueueConfiguration>{rule}</QueueConfiguration></NotificationConfiguration>"
        client = Client("http://127.0.0.1:8433", ACCESS_KEY, SECRET)
        self.addCleanup(client.close)
        answer = client.request("PUT", self.bucket, parameters={"notification": ""}, body=body.encode())
        self.assertEqual(answer.status, 200, answer.body)
        return records

    def test_new_file_makes_one_version_and_one_notification(self):
        def events(key):
            """A notification may be delivered twice."""
            mine = {r["s3"]["object"]["sequencer"]: r for r in list(records) if r["s3"]["object"]["key"] == key}
            return [(r["eventName"], r["s3"]["object"].get("size")) for r in mine.values()]

        records = self.notifications()
        last = ("ObjectRemoved:DeleteMarkerCreated", None)
        for key, content, command in (
            ("full", b"12345", None),
            ("empty", b"", None),
            ("builtin", b"12345", "printf 12345 >builtin"),
            ("program", b"12345", "env printf 12345 >program 2>&1"),
            ("errors", b"12345", "env printf 12345 2>>errors >&2"),
            ("exclusive", b"12345", "set -C; printf 12345 >exclusive"),
            ("silent", b"", "env true >silent"),
        ):
            if command is None:
                create(self.mount / key, content)
            else:
                run("sh", "-c", command, cwd=self.mount.path)
            self.assertEqual(sizes(self.bucket, key), [len(content)])
            os.unlink(self.mount / key)
            until("the last event has come", lambda key=key: last in events(key))
            self.assertEqual(events(key), [("ObjectCreated:Put", len(content)), last])

    def test_redirection_empties_a_file_at_once_and_adds_one_version(self):
        (self.mount / "out").write_text("old")
        with subprocess.Popen(["sh", "-c", "exec cat >out"], stdin=subprocess.PIPE, cwd=self.mount.path) as shell:
            until("the other host sees it empty", lambda: (self.early / "out").read_text() == "")
            shell.stdin.write(b"newer")
        self.assertEqual(sizes(self.bucket, "out"), [3, 5])

    def test_exec_can_close_the_duplicate_of_its_standard_output(self):
        """The mount looks into /proc then, where some files wait for the end of the exec."""
        script = "import os; os.dup2(os.open('exec', os.O_WRONLY | os.O_CREAT), 1); os.execvp('echo', ['echo'])"
        run(sys.executable, "-c", script, cwd=self.mount.path, timeout=90)
        self.assertEqual(sizes(self.bucket, "exec"), [1])

    def test_reading_unsaved_appends_makes_no_version(self):
        with open(self.mount / "followed", "ab", 0) as writer:
            for count in (1, 2):
                writer.write(b"+")
                self.assertEqual((self.mount / "followed").read_bytes(), b"+" * count)
        self.assertEqual(sizes(self.bucket, "followed"), [2])

    def test_open_exclusive_file_keeps_out_hosts_and_conditional_puts(self):
        with open(self.mount / "lock", "xb", 0):
            with fails(errno.EEXIST):
                create(self.early / "lock")
            self.assertEqual(s3.request("PUT", self.bucket, "lock", headers={"if-none-match": "*"}).status, 412)

    def test_close_of_an_unwritten_file_undoes_nothing_that_others_did(self):
        with open(self.mount / "broken", "xb", 0), open(self.mount / "taken", "xb", 0):
            os.unlink(self.early / "broken")
            (self.early / "taken").write_text("theirs")
        self.assertEqual(((self.early / "broken").exists(), sizes(self.bucket, "taken")), (False, [6]))

    def test_append_makes_a_version(self):
        (self.mount / "log").write_bytes(bytes(100_000))
        for mount in (self.early, self.mount):  # the first does not know that the bucket has versions
            with open(mount / "log", "ab") as file:
                file.write(b"+")
        self.assertEqual(sizes(self.bucket, "log"), [100_000, 100_001, 100_002])
        self.assertTrue(s3.request("GET", self.bucket, "log").body == bytes(100_000) + b"++")


class ObjectLock(unittest.TestCase):
    def test_attributes_of_a_retained_file_change_in_a_new_version(self):
        bucket = f"vault-{next(numbers)}"
        run("catena", "mb", "--object-lock", bucket)
        run("catena", "retention", bucket, "compliance:1d")
        mount = self.enterContext(Mount(bucket, "--no-watch"))
        content = os.urandom(1_100_000)
        create(mount / "f", content)
        self.assertEqual(sizes(bucket, "f"), [len(content)])
        for _ in range(2):  # the second time nothing changes
            os.chmod(mount / "f", 0o600)
            os.utime(mount / "f", (1, 2))
        os.setxattr(mount / "f", "user.colour", b"red")
        answer = s3.request("GET", bucket, "f")
        wanted = {"x-amz-meta-mode": "33152", "x-amz-meta-mtime": "2.000000000", "x-amz-meta-xattr-colour": "red"}
        self.assertLessEqual(wanted.items(), answer.headers.items())
        self.assertTrue(answer.body == content)
        self.assertEqual(sizes(bucket, "f"), [len(content)] * 4)

        create(mount / "empty")
        (mount / "d").mkdir()
        os.chmod(mount / "d", 0o700)
        os.symlink("f", mount / "link")
        os.utime(mount / "link", (1, 2), follow_symlinks=False)
        self.assertEqual(s3.request("GET", bucket, "d/").headers["x-amz-meta-mode"], str(0o40700))
        self.assertEqual((sizes(bucket, "empty"), os.readlink(mount / "link")), ([0], "f"))
        for key in ("f", "empty"):
            for version, _ in versions(bucket, key):
                answer = s3.request("HEAD", bucket, key, parameters={"versionId": version})
                self.assertEqual(answer.headers["x-amz-object-lock-mode"], "COMPLIANCE")
