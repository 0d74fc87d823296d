"""Uploads in parts, with broken connections and competing writers."""

import os

from chromium import until
from harness import LOCAL, Case, browser, catena, lists, s3, sign_in

LARGE = os.urandom((16 << 20) + 5)  # three parts


class Uploads(Case):
    def start_without_part_2(self):
        """Starts an upload whose second part cannot connect, and waits until it gives up."""
        browser.call("Network.enable")
        self.addCleanup(browser.call, "Network.disable")
        browser.call("Network.setBlockedURLs", urls=["*partNumber=2*"])
        self.visit("objects")
        browser.choose(self.file("large.bin", LARGE))
        browser.sees("MiB of 16.0 MiB")
        browser.screenshot("upload")
        browser.sees("Retry 1 file")
        self.assertEqual((self.keys(), self.stored("uploads", "Key")), ([], ["large.bin"]))
        browser.call("Network.setBlockedURLs", urls=["*partNumber=1*"])  # it must not be sent again

    def test_retry_sends_only_the_missing_parts(self):
        self.start_without_part_2()
        browser.screenshot("upload-failed")
        browser.click("Retry 1 file")
        lists(["large.bin"])
        answer = self.get("large.bin")
        self.assertTrue(answer.body == LARGE and answer.etag().endswith("-3"))
        self.assertNotIn("cache-control", answer.headers)

    def test_object_written_meanwhile_is_kept_and_the_parts_go(self):
        self.start_without_part_2()
        self.put("large.bin", b"from another writer")
        browser.click("Retry 1 file")
        browser.click("Skip")
        until("the upload is aborted", lambda: self.stored("uploads", "Key") == [])
        self.assertEqual(self.get("large.bin").body, b"from another writer")

    def test_cancel_leaves_nothing(self):
        browser.call("Network.enable")
        self.addCleanup(browser.call, "Network.disable")
        browser.call("Network.emulateNetworkConditions", offline=False, latency=0, downloadThroughput=-1, uploadThroughput=1 << 16)
        self.visit("objects")
        browser.choose(self.file("large.bin", LARGE))
        browser.wait("document.querySelector('#uploads progress')?.value > 0")
        browser.click("Cancel uploads")
        until("the upload is aborted", lambda: self.stored("uploads", "Key") == [])
        self.assertEqual(self.keys(), [])

    def test_large_object_is_replaced_in_a_secure_context(self):
        sign_in(origin=LOCAL)
        self.put("large.bin")
        self.visit("objects")
        browser.choose(self.file("large.bin", LARGE))
        browser.click("Replace")
        self.assertEqual(self.stored("uploads", "Key"), [])
        browser.answer("Replace")
        browser.sees("1 file uploaded")
        self.assertTrue(self.get("large.bin").body == LARGE)

    def test_folders_keep_their_paths(self):
        self.file("tree/deep/ü +.txt", b"text")
        tree = self.file("tree/empty", b"").parent
        for prefix, give in (("chosen/", browser.choose), ("dropped/", browser.drop)):
            self.visit("objects", prefix=prefix)
            give(tree)
            lists(["tree/"])
            self.assertEqual([self.get(f"{prefix}tree/{name}").body for name in ("deep/ü +.txt", "empty")], [b"text", b""])

    def test_refused_upload_says_why_and_can_be_retried(self):
        catena("admin", "bucket-quota", self.bucket, "1KiB")
        until("the quota applies", lambda: s3("PUT", self.bucket, os.urandom(8).hex(), body=bytes(2048)).status == 403)
        self.visit("objects")
        browser.choose(self.file("large.bin", LARGE))
        browser.sees("QuotaExceeded")
        catena("admin", "bucket-quota", self.bucket, "1GiB")
        until("the new quota applies", lambda: s3("PUT", self.bucket, "probe", body=bytes(2048)).status == 200)
        browser.click("Retry 1 file")
        browser.sees("1 file uploaded")
        self.assertTrue(self.get("large.bin").body == LARGE)
