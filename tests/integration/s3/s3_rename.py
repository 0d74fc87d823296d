"""RenameObject."""

from s3_atomic_harness import GOVERNED, LARGE, SSE_C, SSE_S3, Case, audit_lines, guest, other_gateway, owner, reader

PAST, FUTURE = "Fri, 24 May 2013 00:00:00 GMT", "Thu, 01 Jan 2099 00:00:00 GMT"


class Rename(Case):
    def test_object_stays_as_it_is(self):
        for value, encryption, key, source in ((b"", {}, {}, "a%20%2B"), (b"small", SSE_S3, {}, f"{self.bucket}/a%20%2B"),
                                               (LARGE, SSE_C, SSE_C, f"/{self.bucket}%2Fa+%2B")):
            self.put("a +", value, encryption | {"content-type": "text/x", "x-amz-meta-a": "b", "x-amz-tagging": "c=d"})
            before = self.get("a +", key)
            answer = self.ok(self.rename(source, "b"))
            after = self.get("b", key)
            self.assertEqual(after.body, value)
            self.assertLessEqual({name for name, _ in before.headers.items() ^ after.headers.items()},
                                 {"date", "x-catena-version", "x-amz-request-id"})
            self.refused(self.rename(source, "b"), 404, "NoSuchKey", Key="a +")
        self.assertEqual([(line["operation"], line["key"]) for line in audit_lines(answer, 2)], [("DeleteObject", "a +"), ("RenameObject", "b")])

    def test_each_condition_must_hold(self):
        true = {}
        false = {}
        for key, spell in (("a", lambda name: "x-amz-rename-source-" + name.lower()), ("b", str)):
            etag = self.put(key, key.encode()).etag()
            for name, holds, fails in (("If-Match", etag, "0"), ("If-None-Match", "0", "*"), ("If-Modified-Since", PAST, FUTURE),
                                       ("If-Unmodified-Since", FUTURE, PAST)):
                true[spell(name)], false[spell(name)] = holds, fails
        for name, value in false.items():
            self.refused(self.rename("a", "b", true | {name: value}), 412, "PreconditionFailed", Condition=name)
        for name in ("If-Match", "If-Modified-Since"):
            self.refused(self.rename("a", "absent", {name: true[name]}), 412, "PreconditionFailed", Condition=name)
        self.assertEqual(self.state(), {"a": b"a", "b": b"b"})
        self.ok(self.rename("a", "b", true))
        self.ok(self.rename("b", "c", {"If-None-Match": "*", "If-Unmodified-Since": PAST}))
        self.assertEqual(self.state(), {"c": b"a"})

    def test_client_token(self):
        token = {"x-amz-client-token": "first"}
        self.refused(self.rename("a", "b", token), 404, "NoSuchKey")
        self.put("a")
        self.ok(self.rename("a", "b", token))
        self.ok(self.rename("a", "b", token, other_gateway))
        self.put("a", b"later")
        self.ok(self.rename("a", "b", token))
        for target, more in (("c", {}), ("b", {"if-match": "*"})):
            self.refused(self.rename("a", target, token | more), 400, "IdempotencyParameterMismatch")
        self.assertEqual(self.state(), {"a": b"later", "b": b"old"})

    def test_needs_the_rights_of_a_copy_and_a_deletion(self):
        self.configure("ownershipControls", "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>")
        self.put("a", headers={"x-amz-tagging": "class=secret", "x-amz-acl": "public-read"})
        self.put("b", b"target", {"x-amz-tagging": "class=kept"})
        self.refused(self.rename("a", "b", client=reader), 403, "AccessDenied")
        needed = [self.rule("Allow", action, "/a", guest) for action in ("GetObject", "GetObjectTagging", "DeleteObject")]
        needed += [self.rule("Allow", action, "/b", guest) for action in ("PutObject", "PutObjectTagging", "PutObjectAcl")]
        policies = [[rule for rule in needed if rule is not lacking] for lacking in needed]
        policies += [[*needed, self.rule("Deny", action, StringEquals={f"s3:{tags}ObjectTag/class": value})]
                     for action, tags, value in (("PutObject", "Request", "secret"), ("PutObject", "Existing", "kept"),
                                                 ("GetObject", "Existing", "secret"), ("DeleteObject", "Existing", "secret"))]
        for rules in policies:
            self.policy(*rules)
            self.refused(self.rename("a", "b", client=guest), 403, "AccessDenied")
        self.policy(*needed)
        self.ok(self.rename("a", "b", client=guest))
        self.assertEqual(self.state(), {"b": b"old"})

    def test_policy_sees_the_headers_that_would_make_the_object(self):
        self.configure("ownershipControls", "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>")
        for headers in ({"x-amz-acl": "public-read"}, {"x-amz-storage-class": "REDUCED_REDUNDANCY"}, SSE_S3, SSE_C):
            name = min(headers)
            with self.subTest(name):
                self.policy(self.rule("Deny", "PutObject", "/b", StringEquals={f"s3:{name}": headers[name]}))
                self.put("a", headers=headers)
                self.refused(self.rename("a", "b"), 403, "AccessDenied")
                self.put("a")
                self.ok(self.rename("a", "b"))

    def test_locked_version_stays_under_its_key(self):
        self.bucket = self.new_bucket(is_locked=True)
        version = self.put("a", headers=GOVERNED).headers["x-amz-version-id"]
        self.ok(self.rename("a", "b"))
        self.assertEqual(self.state(), {"b": b"old"})
        self.assertEqual(owner.request("GET", self.bucket, "a", {"versionId": version}).body, b"old")

    def test_bad_input_changes_nothing(self):
        self.put("a")
        for source, headers in (("", {}), ("%zz", {}), ("a?versionId=null", {}), ("a", {"if-unmodified-since": "today"}),
                                ("a", {"x-amz-client-token": "x" * 65})):
            self.refused(self.rename(source, "b", headers), 400, "InvalidArgument")
        self.refused(self.rename("a", "a"), 400, "InvalidRequest")
        self.refused(self.rename("a", "b", {"x-amz-acl": "private"}), 501, "NotImplemented", Header="x-amz-acl")
        self.refused(owner.request("PUT", self.bucket, "b", headers={"x-amz-rename-source": "a"}), 501, "NotImplemented")
        self.assertEqual(self.state(), {"a": b"old"})
