"""Snapshots as read-only buckets, and the requests that manage them."""

import time

from s3_atomic_harness import (
    LARGE,
    SSE_S3,
    URL,
    Case,
    audit_lines,
    catena,
    guest,
    multi_get,
    owner,
    reader,
    texts,
    transact,
    until,
    writer,
)
from s3_harness import fetch
from s3_operations import manual_rows
from s3_signer import sha256


class Snapshots(Case):
    def test_reads_answer_as_the_bucket_did(self):
        self.bucket = self.new_bucket(is_locked=True)
        first = self.put("k", b"first").headers["x-amz-version-id"]
        self.put_in_parts("k", [LARGE], SSE_S3 | {"x-amz-tagging": "a=b", "x-amz-object-lock-legal-hold": "ON"})
        self.put("dir/gone")
        reads = [("GET", None, query, {}) for query in ({}, {"list-type": "2", "delimiter": "/"}, {"max-keys": "0"}, {"versions": ""},
                                                        {"location": ""}, {"uploads": ""}, {"versioning": ""})]
        reads += [("GET", "k", query, {}) for query in ({}, {"partNumber": "1"}, {"versionId": first}, {"tagging": ""}, {"legal-hold": ""})]
        reads += [("HEAD", None, {}, {}), ("HEAD", "k", {}, {}), ("GET", "k", {}, {"range": "bytes=-70000"}), ("GET", "dir/gone", {"acl": ""}, {}),
                  ("GET", "k", {"attributes": ""}, {"x-amz-object-attributes": "ETag,ObjectParts,ObjectSize"})]

        def read_all(bucket):
            answers = [self.ok(reader.request(method, bucket, *rest)) for method, *rest in reads]
            return [(answer.etag(), sha256(answer.body.replace(bucket.encode(), b""))) for answer in answers]

        before = read_all(self.bucket)
        alias = self.snapshot()
        self.assertEqual(alias, f"{self.bucket}--cut--snap")
        for method, key, query in (("DELETE", "k", {"tagging": ""}), ("PUT", "k", {}), ("PUT", "later", {}), ("DELETE", "dir/gone", {}),
                                   ("DELETE", "k", {"versionId": first}), ("POST", "open", {"uploads": ""})):
            self.ok(owner.request(method, self.bucket, key, query))
        self.assertEqual(read_all(alias), before)
        self.refused(owner.request("GET", alias, "later"), 404, "NoSuchKey", BucketName=alias)
        answer = owner.request("GET", raw_path="/dir/gone", headers={"host": f"{alias}.localhost"})
        self.assertEqual((answer.body, *(audit_lines(answer, 1)[0][name] for name in ("bucket", "snapshot"))), (b"old", self.bucket, "cut"))

    def test_is_a_source_of_copies(self):
        self.put("k", LARGE, SSE_S3)
        source = {"x-amz-copy-source": self.snapshot() + "/k"}
        self.put("k", b"new")
        upload = texts(owner.request("POST", self.bucket, "part", {"uploads": ""}), "UploadId")[0]
        part = self.ok(owner.request("PUT", self.bucket, "part", {"uploadId": upload, "partNumber": "1"}, source))
        self.ok(owner.request("PUT", self.bucket, "k", headers=source))
        self.assertEqual(self.state(), {"k": LARGE})
        self.assertEqual(texts(part, "ETag"), [self.get("k").headers["etag"]])

    def test_no_write_reaches_the_snapshot_or_its_bucket(self):
        self.put("k")
        alias = self.snapshot()
        for name, method, key, query, _, _ in manual_rows():
            if method not in ("GET", "HEAD") and name != "PostObject":
                answer = owner.request(method, alias, "k" if key else None, {query: ""} if query else {})
                self.assertIn("read-only", self.refused(answer, 403, "AccessDenied"), name)
        self.refused(owner.request("POST", alias, None, {"delete": ""}, body=b"<Delete><Object><Key>k</Key></Object></Delete>"), 403, "AccessDenied")
        self.refused(transact(self.op("Delete", "k", Bucket=alias)), 403, "AccessDenied", Bucket=alias)
        self.refused(transact(self.op("Check", "k", {"If-Match": "*"}, Bucket=alias)), 400, "InvalidRequest")
        self.refused(multi_get(self.key("k"), self.key("k", Bucket=alias)), 400, "InvalidRequest", Operation=1)
        self.refused(owner.request("PUT", alias), 400, "InvalidBucketName")
        self.assertEqual([self.state(), self.state(alias)], [{"k": b"old"}] * 2)

    def test_has_the_rights_of_its_bucket(self):
        target = self.bucket
        self.bucket = self.new_bucket("prefixed")  # GUEST owns "prefixed-*", which matches the alias
        for key in ("open", "denied", "tagged"):
            self.put(key, headers={"x-amz-tagging": "class=" + key})
        alias = self.snapshot()
        self.put("tagged")
        self.refused(guest.request("GET", alias, "open"), 403, "AccessDenied")
        self.policy(self.rule("Allow", "GetObject", who=guest), self.rule("Deny", "GetObject", "/denied"),
                    self.rule("Deny", "GetObject", StringEquals={"s3:ExistingObjectTag/class": "tagged"}))
        self.put("open", b"new", {"x-amz-tagging": "class=tagged"})
        self.assertEqual(guest.request("GET", alias, "open").body, b"old")
        for key in (None, "missing"):
            self.refused(guest.request("GET", alias, key), 403, "AccessDenied")
        for key in ("denied", "tagged"):
            self.refused(owner.request("GET", alias, key), 403, "AccessDenied")
            self.refused(multi_get(self.key(key, Bucket=alias)), 403, "AccessDenied")
            self.refused(owner.request("PUT", target, "copy", headers={"x-amz-copy-source": f"{alias}/{key}"}), 403, "AccessDenied")
        self.bucket = target
        self.ok(owner.request("PUT", target, "copy", headers={"x-amz-copy-source": f"{alias}/open"}))
        self.policy(self.rule("Deny", "PutObject", StringLike={"s3:x-amz-copy-source": "prefixed/*"}))
        self.refused(owner.request("PUT", target, "copy", headers={"x-amz-copy-source": f"{alias}/open"}), 403, "AccessDenied")

    def test_is_never_public(self):
        self.put("k")
        alias = self.snapshot()
        catena("admin", "bucket-public", self.bucket, "on")
        until("the bucket is public", lambda: guest.request("GET", self.bucket, "k").status == 200)
        self.refused(transact(self.op("Check", "k", {"If-Match": "*"}), client=guest), 403, "AccessDenied")
        for key in (None, "k"):
            self.refused(guest.request("GET", alias, key), 403, "AccessDenied")
        self.policy(self.rule("Allow", "GetObject"), self.rule("Allow", "List*", ""))
        for path in (alias, f"{alias}/k", f"{self.bucket}?catena-snapshots"):
            self.assertEqual(fetch(f"{URL}/{path}")[0], 403, path)
        for url in (reader.presign("GET", alias, "k"), reader.presign_v2("GET", alias, "k", int(time.time()) + 600)):
            self.assertEqual(fetch(url), (200, b"old"))

    def test_aliases_of_future_snapshots_are_reserved(self):
        self.bucket = self.new_bucket("elsewhere")
        for client, name in ((guest, "prefixed--none--snap"), (owner, f"{self.bucket}--none--snap")):
            self.assertEqual(client.request("HEAD", name).status, 404)
            self.refused(client.request("PUT", name, "k"), 404, "NoSuchBucket")
            self.refused(client.request("PUT", name), 400, "InvalidBucketName")
        for name in ("a--b--snap", "bucket----snap"):  # reserved, although no snapshot can have these names
            self.refused(owner.request("PUT", name), 400, "InvalidBucketName")
        self.refused(guest.request("PUT", "elsewhere--other--snap"), 403, "AccessDenied")

    def test_longest_names_have_an_alias(self):
        self.bucket = self.new_bucket("a--b." + "c" * 58)
        self.put("k")
        alias = self.snapshot("n" * 40)
        self.assertEqual(alias, f"{sha256(self.bucket.encode())[:15]}--{'n' * 40}--snap")
        self.assertEqual(self.state(alias), {"k": b"old"})

    def test_create_list_and_delete(self):
        alias = self.snapshot()
        self.assertIn("or a schedule has reserved", self.refused(self.manage("PUT", "cut"), 409, "SnapshotAlreadyExists"))
        for method in ("PUT", "DELETE"):
            self.refused(self.manage(method, "cut", writer), 403, "AccessDenied")
            for name in (None, "", "A", "a--b", "a" * 41, "cut~1"):
                self.refused(self.manage(method, name), 400, "InvalidArgument")
        self.assertIn("snapshots", self.refused(owner.request("DELETE", self.bucket), 409, "BucketNotEmpty"))
        catena("snapshot", "create", self.bucket, "kept", "--lock", "1d")
        listed = self.ok(self.manage("GET", client=reader))
        self.assertEqual((texts(listed, "Name"), len(texts(listed, "LockedUntil"))), (["cut", "kept"], 1))
        self.assertIn("locked", self.refused(self.manage("DELETE", "kept"), 403, "AccessDenied"))
        self.assertEqual(self.state(alias), {})
        self.ok(self.manage("DELETE", "cut"))
        self.refused(self.manage("DELETE", "cut"), 404, "NoSuchSnapshot")
        for key, query in (("k", {}), (None, {}), (None, {"location": ""})):
            self.refused(owner.request("GET", alias, key, query), 404, "NoSuchBucket", BucketName=alias)
        self.put("k")
        self.assertEqual(self.state(self.snapshot()), {"k": b"old"})
