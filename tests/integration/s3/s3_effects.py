"""Requests are authorized on what they leave behind, and policies can address sessions and snapshots."""

import json
import os
import subprocess
from email.utils import parsedate_to_datetime
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

from s3_atomic_harness import (
    SSE_S3,
    URL,
    Case,
    catena,
    guest,
    multi_get,
    owner,
    reader,
    results,
    texts,
    transact,
    until,
    writer,
)
from s3_harness import SECRET, fetch
from s3_signer import Client

ACLS = "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>"
CLEAN = {"s3:ExistingObjectTag/scan": "clean"}
PRIVATE = {"x-amz-acl": "private"}
PUBLIC = {"x-amz-acl": "public-read"}


def command(*arguments, text=None):
    environment = os.environ | {"AWS_ENDPOINT_URL": URL, "AWS_ACCESS_KEY_ID": "READER", "AWS_SECRET_ACCESS_KEY": SECRET}
    return subprocess.run([os.environ["S3_CATENA"], *arguments], input=text, env=environment, capture_output=True, text=True, check=False)


class Rules(Case):
    def new_key(self, *rules):
        """Returns a client with only this policy, and what the command has warned of."""
        name = f"key-of-{self.bucket}"
        created = command("admin", "key", "create", name, "--policy", "-", "--json", text=json.dumps({"Statement": rules}))
        self.assertEqual(created.returncode, 0, created.stderr)
        client = Client(URL, name, json.loads(created.stdout)["secret"])
        until("the gateway knows the key", lambda: client.request("GET").status == 200)
        return client, created.stderr

    def is_public(self, key):
        return fetch(f"{URL}/{self.bucket}/{key}")[0] == 200

    def append(self, client, key, headers=None):
        size = str(len(self.get(key).body))
        return client.request("PUT", self.bucket, key, headers={"x-amz-write-offset-bytes": size} | (headers or {}), body=b"+")


class Effects(Rules):
    def test_append_needs_the_right_to_grant_what_the_object_grants(self):
        self.configure("ownershipControls", ACLS)
        for key in ("scan=clean", "scan=dirty", "team=red", "day=1"):
            self.put(key, headers={"x-amz-tagging": key})
        self.put("public", headers=PUBLIC)
        self.policy(self.rule("Allow", "PutObject", who=guest), self.rule("Allow", "GetObject", StringEquals=CLEAN))
        self.new_key(self.rule("Allow", "GetObject", StringEquals={"s3:ExistingObjectTag/team": "red"}))
        for key, action in (("scan=clean", "PutObjectTagging"), ("team=red", "PutObjectTagging"), ("public", "PutObjectAcl")):
            self.refused(self.append(guest, key), 403, "AccessDenied", DeniedAction=action)
            self.ok(self.append(writer, key))
        for key in ("scan=dirty", "day=1"):
            self.ok(self.append(guest, key))
        self.assertTrue(self.is_public("public"))
        self.assertEqual(set(self.state().values()), {b"old+"})
        self.ok(self.append(guest, "public", PRIVATE))
        self.assertFalse(self.is_public("public"))

    def test_headers_that_set_nothing_need_no_action(self):
        self.put("a")
        self.policy(self.rule("Allow", "PutObject GetObject", who=guest))
        for query, more in (({}, {}), ({}, {"x-amz-copy-source": f"{self.bucket}/a", "x-amz-tagging-directive": "REPLACE"}), ({"uploads": ""}, {})):
            for headers, status in ((PRIVATE | {"x-amz-tagging": ""}, 200), ({"x-amz-acl": "bucket-owner-full-control"}, 200),
                                    (PUBLIC, 403), ({"x-amz-tagging": "a="}, 403)):
                self.assertEqual(guest.request("POST" if query else "PUT", self.bucket, "b", query, headers | more).status, status, headers | more)

    def test_private_acl_holds_in_a_public_bucket(self):
        for key in ("before", "after", "other"):
            self.put(key, headers=PRIVATE)
        self.ok(owner.request("PUT", self.bucket, "before", {"acl": ""}, PRIVATE))
        catena("admin", "bucket-public", self.bucket, "on")
        until("the bucket is public", lambda: self.is_public("after"))
        self.ok(owner.request("PUT", self.bucket, "after", {"acl": ""}, PRIVATE))
        self.ok(self.append(owner, "after", PRIVATE))
        self.ok(owner.request("PUT", self.bucket, "copy", headers=PRIVATE | {"x-amz-copy-source": f"{self.bucket}/after"}))
        self.assertEqual([key for key in self.state() if self.is_public(key)], ["other"])
        self.ok(owner.request("PUT", self.bucket, "after", {"acl": ""}, PUBLIC))
        self.assertTrue(self.is_public("after"))
        self.configure("ownershipControls", ACLS.replace("ObjectWriter", "BucketOwnerEnforced"))
        self.ok(owner.request("PUT", self.bucket, "before", {"acl": ""}, PUBLIC))
        self.assertTrue(self.is_public("before"))

    def test_copy_in_parts_stays_private_and_the_acl_shows_it(self):
        self.put("open", bytes(5 << 20))
        self.put("hidden")
        self.ok(owner.request("PUT", self.bucket, "hidden", {"acl": ""}, PRIVATE))
        catena("admin", "bucket-public", self.bucket, "on")
        until("the bucket is public", lambda: self.is_public("open"))
        for key, sources, headers, is_public in (("mixed", ("open", "hidden"), {}, False), ("plain", ("open",), {}, True),
                                                 ("asked", ("hidden",), PUBLIC, True), ("hidden", ("hidden",), {}, False)):
            upload = {"uploadId": texts(owner.request("POST", self.bucket, key, {"uploads": ""}, headers), "UploadId")[0]}
            listed = ""
            for number, source in enumerate(sources, 1):
                copied = owner.request("PUT", self.bucket, key, upload | {"partNumber": str(number)}, {"x-amz-copy-source": f"{self.bucket}/{source}"})
                listed += f"<Part><PartNumber>{number}</PartNumber><ETag>{texts(copied, 'ETag')[0]}</ETag></Part>"
            self.ok(owner.request("POST", self.bucket, key, upload, body=f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode()))
            shown = "READ" in texts(owner.request("GET", self.bucket, key, {"acl": ""}), "Permission")
            self.assertEqual((self.is_public(key), shown), (is_public, is_public), key)
        stranger, _ = self.new_key(self.rule("Allow", "PutObject"))
        self.assertIn("marked private", command("admin", "key", "explain", stranger.access_key, "GetObject", f"{self.bucket}/hidden").stdout)
        self.ok(owner.request("PUT", self.bucket, None, {"acl": ""}, PRIVATE))
        until("the bucket's ACL has closed it", lambda: not self.is_public("asked"))

    def test_encrypted_object_is_renamed_where_encryption_is_required(self):
        self.put("plain")
        self.put("a", headers=SSE_S3)
        required = self.rule("Deny", "PutObject", StringNotEquals={"s3:x-amz-server-side-encryption": "AES256"})
        self.policy(required)
        self.refused(self.rename("plain", "b"), 403, "AccessDenied")
        self.refused(self.rename("a", "b", client=reader), 403, "AccessDenied")
        self.ok(self.rename("a", "b"))
        self.policy(required, self.rule("Deny", "PutObject", StringEquals=CLEAN))
        self.ok(self.rename("b", "c"))

    def test_private_object_is_renamed_where_a_header_is_required(self):
        self.configure("ownershipControls", ACLS)
        self.put("0")
        self.put("public", headers=PUBLIC | {"x-amz-storage-class": "STANDARD_IA"})
        conditions = [{"StringNotEquals": {"s3:x-amz-acl": "private"}}, {"StringNotEquals": {"s3:x-amz-acl": "bucket-owner-full-control"}},
                      {"StringNotEquals": {"s3:x-amz-storage-class": "STANDARD"}}, {"Null": {"s3:x-amz-acl": "false"}},
                      {"Null": {"s3:x-amz-storage-class": "false"}}]
        for number, condition in enumerate(conditions):
            self.policy(self.rule("Deny", "PutObject", **condition))
            self.ok(self.rename(str(number), str(number + 1)))
            self.refused(self.rename("public", "other"), 403, "AccessDenied")

    def test_ignored_input_meets_no_condition(self):
        self.put("a")
        self.policy(self.rule("Deny", "PutObject", StringNotEquals={"s3:x-amz-storage-class": "STANDARD_IA"}))
        self.refused(self.append(writer, "a", {"x-amz-storage-class": "STANDARD_IA"}), 403, "AccessDenied")
        self.put("b", headers={"x-amz-storage-class": "STANDARD_IA"})
        self.ok(self.append(writer, "b", {"x-amz-storage-class": "STANDARD_IA"}))
        self.policy(self.rule("Deny", "PutObject", StringEquals={"s3:x-amz-content-sha256": "UNSIGNED-PAYLOAD"}))
        link = Request(writer.presign("PUT", self.bucket, "c"), b"new", {"x-amz-content-sha256": "0" * 64}, method="PUT")
        with self.assertRaisesRegex(HTTPError, "403"):
            build_opener(ProxyHandler({})).open(link)

    def test_form_ignores_an_acl_in_its_http_headers(self):
        self.configure("ownershipControls", ACLS)
        self.policy(self.rule("Allow", "PutObject"))
        body = b"".join(b'--B\r\nContent-Disposition: form-data; name="%s"\r\n\r\na\r\n' % name for name in (b"key", b'file"; filename="f'))
        form = Request(f"{URL}/{self.bucket}", body + b"--B--\r\n", PUBLIC | {"content-type": "multipart/form-data; boundary=B"})
        build_opener(ProxyHandler({})).open(form).close()
        self.assertEqual((self.state(), self.is_public("a")), ({"a": b"a"}, False))

    def test_acl_document_works_like_the_header(self):
        def set_acl(*grants, key="a"):
            listed = "".join(f"<Grant><Grantee>{who}</Grantee><Permission>{what}</Permission></Grant>" for who, what in grants)
            document = f"<AccessControlPolicy><AccessControlList>{listed}</AccessControlList><Owner><ID>me</ID></Owner></AccessControlPolicy>"
            return owner.request("PUT", self.bucket, key, {"acl": ""}, body=document.encode())

        everybody, own = "<URI>http://acs.amazonaws.com/groups/global/AllUsers</URI>", ("<ID>catena</ID>", "FULL_CONTROL")
        self.configure("ownershipControls", ACLS)
        self.put("a")
        for key, path in (("a", "a"), (None, "")):
            self.ok(set_acl(own, (everybody, "READ"), key=key))
            self.assertTrue(self.is_public(path))
            for grant in ((everybody, "WRITE"), ("<ID>other</ID>", "READ"), ("<EmailAddress>a@b</EmailAddress>", "READ")):
                self.refused(set_acl(own, grant, key=key), 501, "NotImplemented")
            self.ok(set_acl(("<ID>me</ID>", "FULL_CONTROL"), key=key))
            self.assertFalse(self.is_public(path))
        self.refused(owner.request("PUT", self.bucket, "a", {"acl": ""}, body=b"<AccessControlPolicy>"), 400, "MalformedXML")
        self.policy(self.rule("Deny", "PutObjectAcl", StringNotEquals={"s3:x-amz-acl": "private"}))
        self.refused(set_acl(own, (everybody, "READ")), 403, "AccessDenied")
        self.ok(set_acl(own))

    def test_copy_onto_itself_stays_encrypted(self):
        self.configure("versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        version = self.put("a", headers=SSE_S3).headers["x-amz-version-id"]
        for source in (f"{self.bucket}/a", f"{self.bucket}/a?versionId={version}", self.snapshot() + "/a"):
            self.put("a", b"", {"x-amz-copy-source": source, "x-amz-metadata-directive": "REPLACE"})
            self.assertEqual((self.get("a").body, self.get("a").headers.get("x-amz-server-side-encryption")), (b"old", "AES256"))
        self.assertIn("the copy is not", self.put("b", b"", {"x-amz-copy-source": f"{self.bucket}/a"}).headers["x-catena-warning"])

    def test_listings_have_the_time_of_head_unless_asked_for_more(self):
        for key in "abc":
            self.put(key)
        of_head = [parsedate_to_datetime(self.get(key).headers["last-modified"]).strftime("%Y-%m-%dT%H:%M:%S.000Z") for key in "abc"]
        for query in ({}, {"list-type": "2"}):
            self.assertEqual(texts(owner.request("GET", self.bucket, None, query), "LastModified"), of_head)
            exact = texts(owner.request("GET", self.bucket, None, query, {"x-catena-time-precision": "ms"}), "LastModified")
            self.assertNotEqual(exact, of_head)
            self.assertEqual([time[:19] for time in exact], [time[:19] for time in of_head])

    def test_versions_and_delete_markers_are_listed_with_milliseconds(self):
        self.configure("versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        for _ in range(3):
            self.put("a")
            self.ok(owner.request("DELETE", self.bucket, "a"))
        times = texts(owner.request("GET", self.bucket, None, {"versions": ""}), "LastModified")
        for of_one_kind in times[0::2], times[1::2]:
            self.assertEqual(len(of_one_kind), 3)
            self.assertNotEqual({time[19:] for time in of_one_kind}, {".000Z"})

    def test_error_about_any_key_is_well_formed(self):
        self.refused(owner.request("GET", self.bucket, "a\x01\uffff\nb"), 404, "NoSuchKey", Key="a\ufffd\ufffd\nb")

    def test_caller_that_may_list_learns_what_is_missing(self):
        self.put("there")
        writing = self.rule("Allow", "PutObject", who=guest)
        for rules in ([], [self.rule("Allow", "GetObject", StringEquals=CLEAN)],
                      [self.rule("Allow", "GetObject"), self.rule("Deny", "GetObject", StringNotEquals=CLEAN)]):
            for listing, status in (([], 403), ([self.rule("Allow", "ListBucket", "", guest)], 404)):
                self.policy(writing, *rules, *listing)
                for key, expected in (("none", status), ("there", 403)):
                    answers = (guest.request("GET", self.bucket, key), guest.request("HEAD", self.bucket, key),
                               guest.request("PUT", self.bucket, "copy", headers={"x-amz-copy-source": f"{self.bucket}/{key}"}))
                    self.assertEqual([answer.status for answer in answers], [expected] * 3, (rules, key))
            self.assertEqual(results(multi_get(self.key("none"), client=guest))[0]["Status"], 404)
            self.refused(transact(self.op("Check", "none", {"If-None-Match": "*"}), client=guest), 403, "AccessDenied")
        self.policy(self.rule("Deny", "GetObject"))
        self.refused(owner.request("GET", self.bucket, "none"), 403, "AccessDenied")

    def test_public_listing_shows_what_is_missing(self):
        self.configure("ownershipControls", ACLS)
        self.put("there")
        self.ok(owner.request("PUT", self.bucket, None, {"acl": ""}, PUBLIC))
        self.assertEqual([fetch(f"{URL}/{self.bucket}/{key}")[0] for key in ("none", "there")], [404, 403])


class Names(Rules):
    def test_backup_job_gets_only_snapshots_and_an_application_none(self):
        self.put("k")
        alias = self.snapshot()
        job, warnings = self.new_key(self.rule("Allow", "GetObject ListBucket", "--*--snap*"), {"Effect": "Allow", "Action": "ec2:*", "Resource": "*"},
                                     {"Effect": "Deny", "Action": "kms:*", "Resource": "*"})
        self.assertIn("the Deny of kms:* has no effect", warnings)
        self.assertEqual([job.request("GET", *path).status for path in ((alias, "k"), (alias,), (alias, "none"), (self.bucket, "k"), (self.bucket,))],
                         [200, 200, 404, 403, 403])
        for action, name, status in (("GetObject", alias, 0), ("GetObject", f"{self.bucket}@cut", 0), ("GetObject", self.bucket, 4),
                                     ("PutObject", alias, 4), ("GetObject", f"{self.bucket}@none", 3)):
            self.assertEqual(command("admin", "key", "explain", job.access_key, action, f"{name}/k").returncode, status, (action, name))
        self.policy(self.rule("Deny", "*", "@*", writer), self.rule("Deny", "DeleteSnapshot", "--cut--snap"))
        self.ok(writer.request("GET", self.bucket, "k"))
        for answer in (writer.request("GET", alias, "k"), writer.request("GET", alias), self.manage("DELETE", "cut"),
                       writer.request("PUT", self.bucket, "copy", headers={"x-amz-copy-source": f"{alias}/k"})):
            self.refused(answer, 403, "AccessDenied")
        self.policy(self.rule("Deny", "PutObject", StringLike={"s3:x-amz-copy-source": "*--snap/*"}))
        for source, status in ((alias, 403), (self.bucket, 200)):
            self.assertEqual(writer.request("PUT", self.bucket, "copy", headers={"x-amz-copy-source": f"{source}/k"}).status, status)

    def test_pattern_for_all_snapshots_covers_their_list(self):
        self.snapshot()
        for path, status in (("@*", 200), ("--*--snap", 200), ("@cut", 403), ("@c*", 403), ("@*/*", 403)):
            self.policy(self.rule("Allow", "*", path, guest))
            self.assertEqual(self.manage("GET", client=guest).status, status, path)
        job, _ = self.new_key(self.rule("Allow", "GetObject ListBucket ListSnapshots", "@*"), self.rule("Allow", "DeleteSnapshot", ""))
        self.assertEqual(texts(self.ok(self.manage("GET", client=job)), "Name"), ["cut"])
        self.assertEqual(command("admin", "key", "explain", job.access_key, "ListSnapshots", self.bucket).returncode, 0)
        self.assertIn(f"ask about {self.bucket}@NAME", command("admin", "key", "explain", job.access_key, "DeleteSnapshot", self.bucket).stdout)
        self.policy(self.rule("Deny", "*", "@*", writer))
        self.refused(self.manage("GET", client=writer), 403, "AccessDenied")

    def test_public_policy_opens_no_snapshot_but_a_link_does(self):
        self.put("k")
        alias = self.snapshot()
        self.put("k", b"new")
        self.policy(self.rule("Allow", "GetObject"), self.rule("Allow", "ListBucket", ""))
        self.assertEqual([guest.request("GET", *path).status for path in ((self.bucket, "k"), (alias, "k"), (alias, "none"), (alias,))], [200, 403, 403, 403])
        for name in (alias, f"{self.bucket}@cut"):
            self.assertEqual(fetch(command("presign", f"{name}/k").stdout.strip()), (200, b"old"))
        self.assertEqual(command("presign", "--put", f"{self.bucket}@cut/k").returncode, 2)

    def test_idle_deny_is_stored_with_a_warning(self):
        for action, is_idle in (("ReplicateObject", True), ("GetObject", False)):
            document = json.dumps({"Statement": self.rule("Deny", action, who=guest)}).encode()
            answer = self.ok(owner.request("PUT", self.bucket, None, {"policy": ""}, body=document))
            self.assertEqual("has no effect" in answer.headers.get("x-catena-warning", ""), is_idle)
