"""Stored content and other sites get nothing from the console."""

import json

from chromium import until
from harness import LAN, S3, SECRET, Case, browser, catena, sign_out, visit

SCRIPT = "<script>top.ran = [location.origin, sessionStorage.length]</script>"
DOCUMENTS = {
    "text/html": f"<h1>stored</h1>{SCRIPT}<img src='data:,' onerror='top.ran ??= true'>",
    "image/svg+xml": f"<svg xmlns='http://www.w3.org/2000/svg' width='40' height='40'>{SCRIPT}</svg>",
}
LAN_S3 = S3.replace("127.0.0.1", "nas")


class Isolation(Case):
    def link(self, address):
        browser.click("Share")
        browser.fill({"Address": address})
        return browser.value("Link")

    def test_stored_scripts_run_only_in_the_origin_of_s3(self):
        for kind, document in DOCUMENTS.items():
            self.put("page", document.encode(), headers={"content-type": kind})
            browser.load(f"{LAN}/#/object?bucket={self.bucket}&key=page")
            if kind == "text/html":
                browser.sees(document)
            else:
                browser.wait("document.querySelector('img')?.naturalWidth === 40")
                self.assertRegex(browser.run("document.querySelector('img').src"), f"^{LAN_S3}/.*=attachment")
            self.assertIsNone(browser.run("window.ran"))
            browser.load(self.link(LAN_S3))
            self.assertEqual(browser.run("window.ran"), [LAN_S3, 0])

    def test_browser_refuses_markup_in_the_console(self):
        script = "Promise.resolve().then(() => document.createElement('p').innerHTML = '<hr>').catch((error) => error.name)"
        self.assertEqual(browser.run(script), "TypeError")
        browser.problems()

    def test_requests_from_other_origins_are_refused(self):
        self.put("page", b"<p>another site", headers={"content-type": "text/html"})
        body = json.dumps({"access_key": "FOREIGN"})
        headers = browser.run("""Promise.all(['sigv4', 'session', 'sha256'].map((name) => import(`/console/client/${name}.js`)))
          .then(([{signedHeaders}, {session}, {hex, sha256}]) =>
            signedHeaders(session.key, {method: 'POST', origin, path: '/v1/keys'}, hex(sha256($[0]))))""", body)
        create = (f"{LAN}/v1/keys", {"method": "POST", "headers": headers, "body": body})
        send = "fetch(...$).then((response) => response.status, () => 'refused')"
        links = []
        for address in (LAN_S3, S3.replace("127.0.0.1", "other.test")):
            self.visit("object", key="page")
            links.append(self.link(address))
        for link in links:
            browser.load(link)
            browser.sees("another site")
            self.assertEqual(browser.run(send, *create), "refused")
            self.assertEqual(browser.run(send, f"{LAN}/status"), "refused")
            browser.run("""new Promise((onload) =>
              document.body.append(Object.assign(document.createElement('iframe'), {src: $[0], onload})))""", LAN)
            until("the frame is refused", lambda: browser.run("true") and "frame-ancestors" in json.dumps(browser.problems()))
        self.assertEqual(browser.run(send, links[0]), "refused", "S3 admits only the console's origin")
        self.assertNotIn("FOREIGN", json.dumps(catena("admin", "key", "list")))

        browser.run("void (location.href = $[0])", LAN)  # a link from another site
        browser.sees("Overview")
        self.assertEqual(browser.run(send, *create), 200, "the same request works from the console")

    def test_secret_is_never_sent_and_nothing_comes_from_outside(self):
        sign_out()
        browser.call("Network.enable")
        self.addCleanup(browser.call, "Network.disable")
        browser.load(f"{LAN}/#/settings?bucket={self.bucket}")
        browser.fill({"Access key": "OPERATOR", "Secret": SECRET})
        browser.click("Sign in")
        browser.sees("No policy")
        visit("keys")
        requests = [event["params"]["request"] for event in browser.events if event["method"] == "Network.requestWillBeSent"]
        self.assertNotIn(SECRET, json.dumps(requests))
        self.assertEqual({"/".join(request["url"].split("/")[:3]) for request in requests if not request["url"].startswith("data:")},
                         {LAN, LAN_S3})

    def test_html_named_like_a_pdf_opens_as_a_pdf_without_an_opener(self):
        self.put("a.pdf", DOCUMENTS["text/html"].encode())
        self.visit("object", key="a.pdf")
        browser.click("Open the PDF in a new tab")
        tab, = until("the new tab", lambda: [tab for tab in browser.tabs() if tab["url"].startswith(LAN_S3)])
        browser.call("Target.closeTarget", targetId=tab["targetId"])
        self.assertIn("response-content-type=application%2Fpdf", tab["url"])
        self.assertFalse(tab["canAccessOpener"])
