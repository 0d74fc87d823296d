"""The console shows what the key may see, and offers what it may do."""

import json

from chromium import until
from harness import S3, WORK, Case, browser, catena, fetch, lists, s3, sign_in, sign_out, visit

CHANGES = ("Create", "New", "Upload", "Delete", "Undelete", "Remove", "Restore", "Edit", "Enable", "Suspend", "Add", "Abort", "Place",
           "Lift", "Select", "Make", "Set ", "Keys", "Quotas", "Drain", "Maintenance", "Start")


def offered():
    """The controls that lead to a change."""
    return {label for label in browser.run("controls().map(labelOf)") if label.startswith(CHANGES) and not label.startswith("Settings")}


class Access(Case):
    def sign_in_with(self, *options, statements=None):
        name = "KEY-" + self.bucket
        if statements:
            (WORK / name).write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
            options += ("--policy", WORK / name)
        sign_in(name, catena("admin", "key", "create", name, *options)["secret"])

    def offers_in_all_views(self):
        found = set()
        for view, parameters in (("overview", {}), ("hosts", {}), ("buckets", {}), ("objects", {}), ("object", {"key": "a"}), ("settings", {}),
                                 ("snapshots", {}), ("snapshot", {"snapshot": "monday"}), ("snapshot", {"snapshot": "monday", "key": "a"})):
            self.visit(view, **parameters)
            found |= {label.split(" version ")[0] for label in offered()}
        return found

    def fill_bucket(self):
        self.versioning()
        self.configure("object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")
        self.configure("cors", "<CORSConfiguration><CORSRule><AllowedOrigin>http://a.test</AllowedOrigin><AllowedMethod>GET</AllowedMethod>"
                       "</CORSRule></CORSConfiguration>")
        self.put("a")
        self.put("a", headers={"x-amz-object-lock-legal-hold": "ON"})
        s3("POST", self.bucket, "part", {"uploads": ""})
        catena("snapshot", "create", self.bucket, "monday")

    def open_by_policy(self):
        statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{self.bucket}/*"}
        self.configure("policy", json.dumps({"Statement": [statement]}))

    def test_reader_sees_its_bucket_and_is_offered_no_change(self):
        self.fill_bucket()
        self.open_by_policy()
        s3("PUT", "of-somebody-else")
        self.sign_in_with("--grant", f"{self.bucket}:read")
        self.assertEqual(self.offers_in_all_views(), set())
        visit("buckets")
        lists([self.bucket])
        browser.sees("Public by policy")
        browser.screenshot("buckets-of-a-reader")
        self.visit("objects")
        self.assertIn("Download a", browser.run("controls().map(labelOf)"))
        browser.screenshot("objects-of-a-reader")
        sign_out()
        visit("buckets")
        self.assertEqual(browser.run("document.querySelector('h1').textContent"), "Sign in")

    def test_writer_is_offered_changes_to_objects_only(self):
        self.fill_bucket()
        self.sign_in_with("--grant", f"{self.bucket}:write")
        self.assertEqual(self.offers_in_all_views(), {"New folder", "Upload", "Upload folder", "Select page", "Select a", "Delete", "Restore",
                                                      "Restore a", "Edit tags", "Edit retention", "Abort part"})

    def test_policy_decides_for_each_folder_and_object(self):
        for key in ("in/a", "in/kept", "out"):
            self.put(key)
        arn = f"arn:aws:s3:::{self.bucket}"
        self.sign_in_with(statements=[
            {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": arn, "Condition": {"StringLike": {"s3:prefix": "in/*"}}},
            {"Effect": "Allow", "Action": "s3:*", "Resource": arn + "/in/*"},
            {"Effect": "Deny", "Action": "s3:DeleteObject", "Resource": arn + "/in/kept"}])
        visit("buckets")
        lists([f"{self.bucket}/in/"])
        browser.click(f"{self.bucket}/in/")
        lists(["a", "kept"])
        visit("buckets")
        browser.fill({"Filter by name": "other"})
        browser.sees("Open other")
        self.visit("objects")
        browser.sees("limited to a prefix")
        browser.idle()
        self.assertEqual(offered(), set())
        self.visit("objects", prefix="in/")
        self.assertEqual(offered(), {"New folder", "Upload", "Upload folder", "Select page", "Select a"})

    def test_tenant_sees_its_quotas(self):
        self.sign_in_with("--grant", f"{self.bucket}:write")
        catena("admin", "bucket-quota", self.bucket, "3GiB")
        catena("admin", "key", "quota", "KEY-" + self.bucket, "5GiB")
        self.visit("settings")
        browser.sees("3.0 GiB")
        visit("buckets")
        browser.sees("5.0 GiB")
        self.assertEqual(offered(), set())

    def test_bucket_that_is_public_by_policy_can_be_made_private(self):
        def anonymous_gets(status):
            until(f"an anonymous GET gets {status}", lambda: fetch(f"{S3}/{self.bucket}/a")[0] == status)
        self.put("a")
        self.open_by_policy()
        anonymous_gets(200)
        self.visit("settings")
        self.assertNotIn("Make public", offered())
        browser.screenshot("public-by-policy")
        browser.click("Make private")
        browser.answer("Make private")
        anonymous_gets(403)
        browser.click("Unblock")
        browser.answer("Unblock", {f"Type {self.bucket} to confirm": self.bucket})
        anonymous_gets(200)
        browser.sees("Public by policy")
