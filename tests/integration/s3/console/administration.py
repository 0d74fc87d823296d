"""Buckets and their settings, keys, policies, quotas and nodes."""

import json

from chromium import until
from harness import LAN, S3, Case, browser, catena, fetch, lists, s3, sign_in, visit


class Buckets(Case):
    def test_bucket_is_created_and_deleted(self):
        visit("buckets")
        browser.click("Create bucket")
        browser.click("Object lock")
        browser.attempt("Create", {"Name": self.bucket})
        browser.sees("already exists")
        self.assertEqual(self.stored("versioning", "Status"), [])
        self.bucket += "-new"
        browser.answer("Create", {"Name": self.bucket})
        self.assertEqual(self.stored("object-lock", "ObjectLockEnabled"), ["Enabled"])
        version = self.put("a")
        browser.click("Settings")
        browser.click("Delete bucket")
        browser.attempt("Delete", {f"Type {self.bucket} to confirm": self.bucket})
        browser.sees("BucketNotEmpty")
        s3("DELETE", self.bucket, "a", parameters={"versionId": version})
        browser.answer("Delete")
        self.assertEqual(self.get(None).status, 404)

    def test_protection_is_configured(self):
        self.configure("encryption", "<ServerSideEncryptionConfiguration><Rule><BlockedEncryptionTypes><EncryptionType>SSE-C"
                       "</EncryptionType></BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>")
        self.visit("settings")
        for action, status in (("Enable", "Enabled"), ("Suspend", "Suspended"), ("Enable", "Enabled")):
            browser.click(f"{action} versioning")
            browser.answer(action)
            self.assertEqual(self.stored("versioning", "Status"), [status])
        browser.click("Enable object lock")
        browser.answer("Save", {"Mode": "COMPLIANCE", "Period": "3", "Type compliance to confirm": "compliance"})
        browser.sees("Compliance, 3 days")
        self.assertEqual(self.stored("object-lock", "Days"), ["3"])
        for action, algorithms in (("Enable", ["AES256"]), ("Disable", [])):
            browser.click(f"{action} encryption")
            browser.answer(action)
            self.assertEqual(self.stored("encryption", "SSEAlgorithm"), algorithms)
            self.assertEqual(self.stored("encryption", "EncryptionType"), ["SSE-C"])

    def test_lifecycle_edits_keep_the_rules_of_others(self):
        self.visit("settings")
        self.configure("lifecycle", "<LifecycleConfiguration><Rule><ID>other</ID><Status>Enabled</Status><Filter><And>"
                       "<Prefix> a&amp;&#13;</Prefix><Tag><Key>k</Key><Value>v</Value></Tag><ObjectSizeLessThan>9"
                       "</ObjectSizeLessThan></And></Filter><Expiration><Days>5</Days></Expiration></Rule></LifecycleConfiguration>")
        before = self.stored("lifecycle", "*")
        browser.click("Add rule for lifecycle")
        browser.answer("Add", {"Name": "logs", "Prefix": "logs/", "Effect": "Delete objects", "After days": "30"})
        browser.sees("delete objects after 30 days")
        browser.sees("tag k=v, smaller than 9 B")
        self.assertEqual(self.stored("lifecycle", "Status"), ["Enabled", "Disabled"])
        browser.click("Enable logs")
        browser.answer("Enable", {"Type enable to confirm": "enable"})
        self.assertEqual(self.stored("lifecycle", "Status"), ["Enabled", "Enabled"])
        browser.click("Remove logs")
        browser.answer("Remove")
        self.assertEqual(self.stored("lifecycle", "*"), before)

    def test_cors_tags_and_unfinished_uploads(self):
        s3("POST", self.bucket, "left over", parameters={"uploads": ""})
        self.visit("settings")
        browser.click("Add rule for CORS")
        browser.answer("Add", {"Origins": "https://a.test"})
        self.assertEqual(self.stored("cors", "AllowedMethod"), ["GET", "HEAD"])
        browser.click("Remove https://a.test")
        browser.answer("Remove")
        self.assertEqual(self.stored("cors", "AllowedMethod"), [])
        browser.click("Edit tags")
        browser.answer("Save", {"Key": "team", "Value": "red"})
        self.assertEqual(self.stored("tagging", "Value"), ["red"])
        browser.click("Abort left over")
        browser.answer("Abort")
        self.assertEqual(self.stored("uploads", "Key"), [])

    def test_policy_and_public_access(self):
        def anonymous_gets(status):
            until(f"an anonymous GET gets {status}", lambda: fetch(f"{S3}/{self.bucket}/FOLDER/a")[0] == status)
        self.put("FOLDER/a")
        self.visit("settings")
        browser.click("Edit policy")
        browser.attempt("Save", {"JSON document": "{"})
        browser.sees("MalformedPolicy")
        browser.answer("Save", {"Start from an example": "Anyone can read a folder"})
        browser.sees("Public by policy")
        anonymous_gets(200)
        browser.click("Remove policy")
        browser.answer("Remove")
        anonymous_gets(403)
        browser.click("Make public")
        browser.answer("Make public", {f"Type {self.bucket} to confirm": self.bucket})
        anonymous_gets(200)
        browser.click("Make private")
        browser.answer("Make private")
        anonymous_gets(403)

    def test_public_acl_is_shown(self):
        self.configure("ownershipControls",
                       "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>")
        self.put(None, b"", parameters={"acl": ""}, headers={"x-amz-acl": "public-read"})
        self.visit("settings")
        browser.sees("Public by ACL")

    def test_erasure_coding_is_reviewed_before_it_changes(self):
        def policy():
            coding = catena("admin", "bucket-coding", self.bucket)
            return coding["shape"], coding["after_s"], coding["min_bytes"]
        self.put("large", bytes(2 << 20))
        self.visit("settings")
        browser.click("Edit erasure coding")
        browser.attempt("Review", {"Shape": "12+4"})
        browser.sees("use at most 2+2")
        browser.attempt("Review", {"Shape": "2+1", "Minimum age in hours": "0"})
        browser.sees("less than before")
        self.assertEqual(policy()[0], "off")
        browser.answer("Apply")
        self.assertEqual(policy(), ("2+1", 0, 1 << 20))
        catena("admin", "bucket-coding", self.bucket, "--wait")
        visit("overview")
        browser.sees("survive the loss of 1 more node")
        self.visit("settings")
        browser.sees("2.0 MiB in 3.0 MiB")
        browser.click("Turn off erasure coding")
        browser.answer("Apply")
        self.assertEqual(policy()[0], "off")
        catena("admin", "bucket-coding", self.bucket, "--wait")

    def test_owner_and_quotas(self):
        def limits():
            return [(quota["bytes_max"], quota["objects_max"]) for quota in catena("admin", "bucket-quota")["quotas"]
                    if quota.get("bucket") == self.bucket and quota["bytes_max"]]
        catena("admin", "key", "create", "TENANT")
        visit("quotas")
        browser.click("Set quota")
        browser.answer("Save", {"Name": self.bucket, "Size": "1.5"})
        self.assertEqual(limits(), [(3 << 29, 0)])
        browser.click(f"Edit {self.bucket}")
        browser.answer("Save", {"Objects": "7"})
        self.assertEqual(limits(), [(3 << 29, 7)])
        browser.click(self.bucket)
        browser.click("Edit quota")
        browser.answer("Save", {"Size": "", "Objects": ""})
        self.assertEqual(limits(), [])
        browser.click("Set owner")
        browser.answer("Save", {"Access key": "TENANT"})
        browser.sees("TENANT")
        visit("key", id="TENANT")
        browser.click("Edit quota")
        browser.answer("Save", {"Size": "2", "Unit": "TiB"})
        browser.sees("2.0 TiB")


class Keys(Case):
    def test_key_from_creation_to_revocation(self):
        def gets(method, secret, status):
            until(f"{method} gets {status}", lambda: s3(method, self.bucket, "a", credentials=("APP", secret)).status == status)
        self.put("a")
        visit("keys")
        browser.click("Create key")
        browser.click("Add grant")
        browser.attempt("Create", {"Name": "APP", "Bucket": self.bucket, "Expires": "2090-01-02T00:00"})
        first = browser.value("Secret")
        browser.screenshot("secret")
        browser.answer("Close")
        browser.sees("2090")
        gets("GET", first, 200)
        gets("PUT", first, 403)
        browser.click("Edit rights")
        browser.answer("Save", {"Bucket": "test-*", "Right": "write"})
        gets("PUT", first, 200)
        browser.sees("test-*: write")
        self.assertNotIn(f"{self.bucket}: read", browser.text())
        self.assertIn("2090", browser.text())

        browser.click("Edit policy")
        browser.answer("Save", {"Start from an example": "Deny deletions"})
        for action, verdict in (("s3:GetObject", "Allowed: "), ("s3:DeleteObject", "Denied: ")):
            browser.fill({"Action": action, "Bucket": self.bucket, "Object key": "a"})
            browser.click("Check")
            browser.sees(verdict)
        browser.screenshot("key-check")
        gets("DELETE", first, 403)

        browser.click("Rotate secret")
        browser.attempt("Rotate")
        second = browser.value("Secret")
        browser.answer("Close")
        gets("PUT", first, 403)
        gets("PUT", second, 200)
        browser.click("Revoke")
        browser.answer("Revoke", {"Type APP to confirm": "APP"})
        gets("PUT", second, 403)

    def test_key_with_only_a_folder_can_browse_it(self):
        secret = catena("admin", "key", "create", "NARROW")["secret"]
        self.put("FOLDER/a")
        visit("key", id="NARROW")
        browser.click("Edit policy")
        browser.fill({"Start from an example": "Read and write a folder"})
        browser.answer("Save", {"JSON document": browser.value("JSON document").replace("BUCKET", self.bucket)})
        until("the policy applies", lambda: s3("GET", self.bucket, "FOLDER/a", credentials=("NARROW", secret)).status == 200)
        sign_in("NARROW", secret)
        visit("keys")
        browser.sees("does not have the admin right")
        self.visit("objects")
        browser.sees("limited to a prefix")
        browser.fill({"Search by prefix": "FOLDER/"})
        lists(["FOLDER/a"])
        self.visit("object", key="FOLDER/a")
        browser.sees("Your key may not see this")
        self.assertEqual(browser.run("document.querySelectorAll('.note.bad').length"), 0)

    def test_sign_in_with_a_wrong_clock_and_only_the_public_address(self):
        self.put("a")
        script = browser.call("Page.addScriptToEvaluateOnNewDocument", source="Date.now = () => new Date() - 864e5")
        browser.call("Network.enable")
        self.addCleanup(browser.call, "Network.disable")
        self.addCleanup(browser.call, "Page.removeScriptToEvaluateOnNewDocument", **script)
        browser.call("Network.setBlockedURLs", urls=[S3.replace("127.0.0.1", "console.example.test") + "/*"])
        sign_in(origin=LAN.replace("nas", "console.example.test"))
        self.visit("objects")
        lists(["a"])


def nodes_with(member):
    return [node["id"] for node in catena("status")["nodes"] if node[member]]


class Nodes(Case):
    def test_maintenance_of_a_host(self):
        visit("hosts")
        browser.click("Maintenance host cedar")
        browser.answer("Start", {"Duration": "2"})
        self.assertEqual(nodes_with("maintenance_ms"), [3, 4])
        browser.sees("maintenance, 1 h 5")
        browser.screenshot("hosts-maintenance")
        browser.click("End maintenance host cedar")
        browser.answer("End")
        self.assertEqual(nodes_with("maintenance_ms"), [])

    def test_drain_of_a_node(self):
        visit("hosts")
        browser.click("Drain node 4")
        browser.sees("This moves")
        browser.screenshot("drain")
        self.assertEqual(nodes_with("is_draining"), [])
        browser.answer("Drain")
        self.assertEqual(nodes_with("is_draining"), [4])
        browser.sees("drained")
        browser.click("Undrain node 4")
        browser.answer("Undrain")
        self.assertEqual(nodes_with("is_draining"), [])

    def test_scrub(self):
        def passes():
            return json.dumps([(scrub["pass_ms"], scrub["last_ended_ms"]) for scrub in catena("status")["scrubs"]])
        before = passes()
        browser.click("Start scrub")
        browser.answer("Start")
        until("a scrub has begun", lambda: passes() != before)

    def test_old_status_is_not_shown_as_current(self):
        browser.sees("4 nodes")
        browser.call("Network.enable")
        self.addCleanup(browser.call, "Network.disable")
        browser.call("Network.setBlockedURLs", urls=["*/status"])
        browser.sees("The state of the cluster is not known")
        self.assertIn("No answer", browser.run("document.title"))
        browser.call("Network.setBlockedURLs", urls=[])
        browser.wait("!document.title.includes('No answer')")
