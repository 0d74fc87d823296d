"""catena txn, and the atomic catena mv."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cli_harness import ENCRYPTED, KEY_FILE, Case, attempt, catena, contents, document, new_bucket, refused, request


class TxnCase(Case):
    def txn(self, line):
        """The arguments of a command, in which ~ stands for the bucket."""
        return ["txn", *line.replace("~", self.bucket).split()]

    def versions(self, line):
        return [row.split()[0] for row in catena(*self.txn(line)).splitlines()]


class Quick(TxnCase):
    def test_all_operations_happen_or_none(self):
        other, large = new_bucket(), os.urandom(1_200_000)
        Path("large").write_bytes(large)
        before = {"guard": b"g", "old": b"o"}
        self.write(before)
        guard, new = self.versions("stat ~/guard stat ~/new")
        line = f"put large {other}/large put - ~/in set ~/new if if {new} rm ~/old rm ~/none check ~/guard if "
        failed = document(*self.txn(line + "absent"), input="piped", status=4)["failed"]
        self.assertEqual((failed["index"], failed["key"], failed["found"]), (5, "guard", guard))
        self.assertEqual((contents(self.bucket), contents(other)), (before, {}))
        self.assertTrue(document(*self.txn(line + guard), input="piped")["committed"])
        self.assertEqual(contents(self.bucket), {"guard": b"g", "in": b"piped", "new": b"if"})
        self.assertEqual(catena(*self.txn(f"get {other}/large copy get ~/in -")), "piped")
        self.assertEqual(Path("copy").read_bytes(), large)

    def test_repetition_under_an_idempotency_key_changes_nothing(self):
        words = self.txn("--idempotency-key job-1 set ~/a 1 if absent set ~/b 1 if absent")
        catena(*words)
        self.write({"a": b"later"})
        catena(*words)
        self.assertEqual(contents(self.bucket), {"a": b"later", "b": b"1"})

    def test_repeat_says_so(self):
        Path("empty").write_bytes(b"")
        for number, line in enumerate(("set ~/a 1", "put empty ~/a", "rm ~/a")):
            words = self.txn(f"--idempotency-key said-{number} {line}")
            self.assertEqual([document(*words)["is_repeat"] for _ in range(2)], [False, True], line)
        self.assertIn("this is a repeat", attempt(*self.txn("--idempotency-key said-0 set ~/a 2")).stderr)
        self.assertFalse(document(*self.txn("--idempotency-key said-0 set ~/b 3"))["is_repeat"])
        self.assertEqual(contents(self.bucket), {"b": b"3"})

    def test_repeat_outlives_a_bucket(self):
        other = new_bucket()
        second, first = (self.txn(f"--idempotency-key gone {line}") for line in (f"set ~/a 1 set {other}/b 1", f"set {other}/c 1 set ~/d 1"))
        catena(*second)
        catena(*first)
        catena("rb", "-f", other)
        self.assertTrue(document(*second)["is_repeat"])
        refused(5, "whether an earlier run has committed", *first)
        refused(3, "nothing was written", *self.txn(f"--idempotency-key new set ~/e 1 set {other}/b 1"))
        self.assertEqual(contents(self.bucket), {"a": b"1", "d": b"1"})

    def test_missing_bucket_is_a_refusal_in_json_unless_the_outcome_is_unknown(self):
        failed = {"index": 0, "operation": "set", "bucket": "missing", "key": "a"}
        for option in "", "--idempotency-key missing":
            self.assertEqual(document(*self.txn(f"{option} set missing/a 1"), status=3), {"committed": False, "failed": failed})
        self.assertEqual(catena("--json", *self.txn("--idempotency-key missing set missing/a 1 set ~/b 1"), status=5), "")

    def test_move_that_cannot_delete_leaves_no_copy(self):
        other = new_bucket()
        self.write({"a": b"1"})
        refused(12, "cannot move", "mv", "--fence", self.stale_fence(), f"//{self.bucket}/a", f"//{other}")
        self.assertEqual((contents(self.bucket), contents(other)), ({"a": b"1"}, {}))


class Slow(TxnCase):
    def test_repetition_uploads_nothing(self):
        Path("large").write_bytes(bytes(200_000))
        words = self.txn("--idempotency-key job-1 put large ~/a put - ~/b")
        catena(*words, input="piped")
        self.write({"a": b"later"})
        catena("admin", "bucket-quota", self.bucket, "1")
        self.assertEqual(catena(*words, input="piped" * 100_000), "committed 2 operations\n")
        self.assertEqual(contents(self.bucket), {"a": b"later", "b": b"piped"})

    def test_bad_input_changes_nothing(self):
        self.write({"a": b"1"})
        hundred = " ".join(f"set ~/{key} x" for key in range(100))
        for status, message, line in (
            (2, "at most 100 keys", f"{hundred} rm ~/a"),
            (2, "1 and 3 name the same key", "rm ~/a rm ~/b set s3://~/a x"),
            (2, "mix reads and writes", "rm ~/a stat ~/b"),
            (2, "same file", "put - ~/a put - ~/b"),
            (2, "same file", "get ~/a f get ~/b f"),
            (2, "operation 2 begins", "rm ~/a ~/b"),
            (2, "must have the form", "rm ~/a if"),
            (2, "must have the form", "rm ~/a check ~/b"),
            (2, "must have the form", "stat ~/a if exists"),
            (2, "not a condition", "rm ~/a if new"),
            (2, "the key is empty", "rm ~"),
            (2, "ends in a slash", "rm ~/a put /dev/null ~/dir/"),
            (2, "read-only snapshot", "rm ~@old/a"),
            (2, "is empty", "--idempotency-key= rm ~/a"),
            (2, "does not apply", "--legal-hold stat ~/a"),
            (2, "needs standard output", "--json get ~/a -"),
            (3, "cannot set missing/b: no such bucket", "rm ~/a set missing/b x"),
            (3, "cannot read missing", "rm ~/a put missing ~/b"),
            (3, "no file was written", "get ~/a f get ~/b g"),
            (1, "directory", "rm ~/a put . ~/b"),
            (4, '/b: "if exists" does not hold: the key is absent', "rm ~/a rm ~/b if exists"),
            (4, '/b: "if 1.1" does not hold: the key is absent', "rm ~/a check ~/b if 1.1"),
            (12, "nothing was written", f"--fence {self.stale_fence()} rm ~/a set ~/b x"),
        ):
            with self.subTest(line):
                refused(status, message, *self.txn(line))
        self.assertEqual((contents(self.bucket), os.listdir()), ({"a": b"1"}, []))
        catena(*self.txn(hundred))
        self.assertEqual(len(contents(self.bucket)), 101)

    def test_failed_multi_get_delivers_no_value(self):
        self.write({"a": b"1", "b": b"2"})
        done = attempt(*self.txn("get ~/a - get ~/absent f"))
        self.assertEqual((done.returncode, done.stdout), (3, ""))
        refused(1, "cannot write missing/g", *self.txn("get ~/a f get ~/b missing/g"))
        self.assertEqual(os.listdir(), [])

    def test_concurrent_transfers_keep_the_total(self):
        def transfer(number):
            while True:
                versions = self.versions(f"get ~/a a{number} get ~/b b{number}")
                a, b = (int(Path(f"{key}{number}").read_text()) for key in "ab")
                self.assertEqual(a + b, 0)
                done = attempt(*self.txn(f"-- set ~/a {a - 1} if {versions[0]} set ~/b {b + 1} if {versions[1]}"))
                if done.returncode != 4:
                    return done.returncode

        self.write({"a": b"0", "b": b"0"})
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual(set(pool.map(transfer, range(20))), {0})
        self.assertEqual(contents(self.bucket), {"a": b"-20", "b": b"20"})

    def test_retention_applies_to_the_puts(self):
        self.bucket = new_bucket("--object-lock")
        catena(*self.txn("--retain compliance:1d set ~/a 1 rm ~/b"))
        self.assertIn("compliance", catena("retention", f"{self.bucket}/a"))

    def test_encrypted_parts_are_moved_and_read(self):
        parts = [os.urandom(5 << 20), b"end"]
        self.write_parts("a/f", parts, ENCRYPTED)
        move = ("mv", "-r", f"//{self.bucket}/a", f"//{self.bucket}/b")
        catena(*move, "--dry-run")
        self.assertGreater(document(*move)["bytes"], 5 << 20)
        self.assertEqual(document("mv", f"//{self.bucket}/b/f", f"//{self.bucket}/c")["replicas_durable"], 1)
        self.assertEqual(request("GET", self.bucket, "c", {"partNumber": "2"}).body, b"end")
        refused(1, "encrypted", *self.txn("get ~/c f"))
        catena(*self.txn("get ~/c f"), "--key-file", KEY_FILE)
        self.assertEqual(Path("f").read_bytes(), b"".join(parts))


class Level8(TxnCase):
    def test_transactions_are_refused_and_moves_work(self):
        self.write({"a": b"1"})
        refused(1, "level", *self.txn("rm ~/a set ~/b 2"))
        catena("mv", f"//{self.bucket}/a", f"//{self.bucket}/d/c")
        catena("mv", "-r", f"//{self.bucket}/d", f"//{self.bucket}/e")
        self.assertEqual(contents(self.bucket), {"e/c": b"1"})
