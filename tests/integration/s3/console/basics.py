"""The short test, on a gateway without the admin API."""

import hashlib
import hmac
import os
import signal
from contextlib import suppress

from chromium import until
from harness import LOCAL, WORK, Case, browser, catena, fetch, lists, s3, sign_in, sign_out, visit


class Basics(Case):
    def tearDown(self):
        for key in [*self.keys(), None]:
            s3("DELETE", self.bucket, key)
        super().tearDown()

    def test_hashes_agree_with_python_without_the_browsers_crypto(self):
        self.assertTrue(browser.run("crypto.subtle === undefined"))
        sizes = [*range(131), (1 << 20) - 1, 1 << 20, (1 << 20) + 1]
        found = browser.run("""import('/console/client/sha256.js').then((m) => Promise.all($[0].map(async (size) => {
          const data = new Uint8Array(size).map((_, i) => i * 7);
          return [m.sha256(data), await m.sha256OfBlob(new Blob([data])), m.hmac(data, 'ü')].map(m.hex);
        })))""", sizes)
        pattern = bytes(i * 7 % 256 for i in range(256)) * 4097
        for size, digests in zip(sizes, found, strict=True):
            plain = hashlib.sha256(pattern[:size]).hexdigest()
            self.assertEqual(digests, [plain, plain, hmac.digest(pattern[:size], "ü".encode(), "sha256").hex()], size)

    def test_objects_are_listed_shown_shared_and_downloaded(self):
        names = ["blank and+plus.txt", "50%.txt", "größe/🦊.txt", "<b>bold</b>.txt", "a//b", "a/b/fox & hen.txt"]
        for name in names:
            self.put(name, f"<i>{name}".encode(), headers={"content-type": "text/html"})
            self.visit("object", key=name)
            browser.sees(f"<i>{name}")
            browser.click("Share")
            self.assertEqual(fetch(browser.value("Link")), (200, f"<i>{name}".encode()))
        self.visit("objects")
        lists(["<b>bold</", "a/", "größe/", "50%.txt", "blank and+plus.txt"])
        for label in ("a/", "b/", "Download fox & hen.txt"):
            browser.click(label)
        saved = WORK / "downloads" / "fox & hen.txt"
        until("the download", lambda: saved.exists() and saved.read_text() == "<i>a/b/fox & hen.txt")

    def test_upload_replaces_only_after_confirmation(self):
        self.visit("objects", prefix="a/")
        browser.choose(self.file("new file.txt", b"first"))
        lists(["new file.txt"])
        headers = self.get("a/new file.txt").headers
        self.assertEqual((headers["content-type"], headers.get("cache-control")), ("text/plain", None))
        browser.choose(self.file("new file.txt", b"second"))
        browser.click("Replace")
        browser.sees(f"{self.bucket}/a/new file.txt")
        browser.answer("Cancel")
        self.assertEqual(self.get("a/new file.txt").body, b"first")
        browser.click("Replace")
        browser.answer("Replace")
        until("the object is replaced", lambda: self.get("a/new file.txt").body == b"second")

    def test_what_cannot_work_says_why(self):
        self.put("a")
        sign_in(origin=LOCAL)
        visit("keys")
        browser.sees("--admin-api")
        self.visit("objects")
        browser.click("Share a")
        browser.sees("works only on this machine")

    def test_without_a_key_the_cluster_is_shown(self):
        """This must run last: it kills node 2."""
        self.put("a", bytes(1234))
        browser.click("Buckets")
        browser.sees("holiday-photos")
        browser.sees("1\t1.2 KiB")
        sign_out()
        browser.click("Sign in")
        browser.fill({"Access key": "OPERATOR", "Secret": "wrong"})
        browser.click("Sign in")
        browser.sees("SignatureDoesNotMatch")
        self.assertEqual(browser.run("sessionStorage.length + localStorage.length + document.cookie.length"), 0)
        self.assertEqual(fetch(f"{LOCAL}/buckets")[0], 403)
        browser.click("Buckets")
        browser.idle()
        self.assertNotIn("holiday-photos", browser.text())
        browser.click("Hosts")
        browser.sees("zone <hr>")
        browser.click("Overview")
        browser.sees("every chain has all its replicas")
        browser.sees(catena("status")["cluster"])
        browser.sees("B/s")
        grade = browser.run("""(await import('/console/cluster/status.js'))
          .assess({...await (await fetch('status')).json(), causes: [{severity: 'warning'}]}).grade""")
        self.assertEqual(grade, "warn", "a nearly full disk must not look healthy")

        worker = next(node["pid"] for node in catena("status")["nodes"] if node["id"] == 2)
        for pid in (int(os.environ["CONSOLE_NODE_2"]), worker):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        browser.sees("start node 2")
        browser.wait("[...document.querySelectorAll('.causes li')].filter((e) => /down|under-replicated/.test(e.innerText)).length === 1")
        self.assertRegex(browser.text(), "Node 2 .*is down")
        browser.screenshot("overview-degraded")
