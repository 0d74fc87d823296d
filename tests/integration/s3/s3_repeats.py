"""Repeats under a full quota, request ids that are not signed, and quotas across chains. Run by s3_atomic.sh."""

import os
import urllib.parse
import uuid

from s3_atomic_harness import LARGE, Case, catena, other_gateway, owner, transact, until

CHUNKED = os.urandom(2_500_000)


def named(name):
    return {"x-catena-request-id": name}


class Repeats(Case):
    def limit(self, size, *command):
        catena("admin", *(command or ("bucket-quota", self.bucket)), str(size))
        until("the quota holds", lambda: owner.request("PUT", self.bucket, uuid.uuid4().hex, body=bytes(size + 1)).status == 403)

    def keep_versions(self):
        """So that writing a key again needs room again."""
        self.configure("versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")

    def by_link(self, key, body, name):
        url = urllib.parse.urlsplit(owner.presign("PUT", self.bucket, key))
        return self.ok(owner.send("PUT", f"{url.path}?{url.query}", {"host": url.netloc} | named(name), body))

    def test_unsigned_id_does_not_swallow_the_signers_put(self):
        first = self.by_link("k", b"by link", "1")
        self.put("k", b"signed", named("1"))
        self.assertEqual(self.by_link("k", b"by link", "1").headers["x-catena-version"], first.headers["x-catena-version"])
        self.assertEqual(self.state(), {"k": b"signed"})

    def test_signed_id_does_not_swallow_another_upload_by_link(self):
        self.put("k", b"signed", named("1"))
        first = self.by_link("k", b"by link", "1")
        self.assertEqual(self.state(), {"k": b"by link"})
        self.assertEqual(self.by_link("k", b"by link", "1").headers["x-catena-version"], first.headers["x-catena-version"])

    def test_repeated_put_needs_no_room(self):
        self.keep_versions()
        self.limit(len(CHUNKED) + 100)
        first = self.put("k", CHUNKED, named("1"))
        self.assertEqual(self.put("k", CHUNKED, named("1")).headers["x-amz-version-id"], first.headers["x-amz-version-id"])
        self.refused(owner.request("PUT", self.bucket, "k", headers=named("2"), body=CHUNKED), 403, "QuotaExceeded")

    def test_repeated_transaction_needs_no_room(self):
        self.keep_versions()
        self.limit(len(LARGE) + len(CHUNKED) + 100)
        operations = [self.op("Put", "small"), self.op("Put", "a", Size=len(LARGE)), self.op("Put", "b", Size=len(CHUNKED))]
        for client in (owner, other_gateway):
            self.ok(transact(*operations, values=LARGE + CHUNKED, headers=named("1"), client=client))
        self.assertEqual(owner.request("GET", self.bucket, None, {"versions": ""}).body.count(b"<Version>"), 3)
        self.refused(transact(*operations, values=LARGE + CHUNKED, headers=named("2")), 403, "QuotaExceeded")

    def test_id_that_removed_another_version_is_refused(self):
        self.keep_versions()
        first, second = (self.put("k", body).headers["x-amz-version-id"] for body in (b"1", b"2"))
        self.ok(transact(self.op("Delete", "k", VersionId=first), headers=named("1")))
        self.refused(transact(self.op("Delete", "k", VersionId=second), headers=named("1")), 400, "IdempotencyParameterMismatch")
        self.assertEqual(self.state(), {"k": b"2"})

    def test_quota_of_a_key_holds_across_its_buckets(self):
        tenant, buckets = f"T{uuid.uuid4().hex[:8].upper()}", [self.bucket, self.new_bucket()]
        catena("admin", "key", "create", tenant)
        for bucket in buckets:
            catena("admin", "bucket-owner", bucket, tenant)
        self.limit(1000, "key", "quota", tenant)

        def put_in_both(size):
            return transact(*(self.op("Put", "k", Bucket=bucket, Value="x" * size) for bucket in buckets))

        self.refused(put_in_both(501), 403, "QuotaExceeded")
        self.ok(put_in_both(500))
