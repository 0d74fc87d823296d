#!/usr/bin/env python3
"""The page on the gateway's admin port as a person uses it: signs in, looks into a bucket, uploads, shares and downloads.

usage: page_browser.py PAGE BUCKET WORK, with the access key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
A headless Chromium is driven through its debugging pipe. The bucket has the objects below, each with its own name as its content."""

import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request

page, bucket, work = sys.argv[1:]
PLAIN = "a/b/fox & hen.txt"
ODD = ["blank and+plus.txt", "50%.txt", "größe/🦊.txt", "<b>bold</b>.txt", "a//b"]
PATIENCE_S = 60


class Browser:
    """Commands and answers are JSON, each with a zero byte at its end, on descriptors 3 and 4."""

    def __init__(self):
        there, self.out = os.pipe()
        self.into, back = os.pipe()

        def arrange():
            # Neither may lie where the other has to go.
            high_there, high_back = os.dup(there), os.dup(back)
            os.dup2(high_there, 3)
            os.dup2(high_back, 4)

        self.process = subprocess.Popen(
            ["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--remote-debugging-pipe",
             "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync",
             f"--user-data-dir={work}/browser", "about:blank"],
            preexec_fn=arrange, close_fds=False, stdout=subprocess.DEVNULL, stderr=open(f"{work}/browser.log", "wb"))
        os.close(there)
        os.close(back)
        self.rest = b""
        self.count = 0
        self.session = None
        target = next(one for one in self.ask("Target.getTargets")["targetInfos"] if one["type"] == "page")
        self.session = self.ask("Target.attachToTarget", targetId=target["targetId"], flatten=True)["sessionId"]

    def ask(self, method, **parameters):
        self.count += 1
        message = {"id": self.count, "method": method, "params": parameters}
        if self.session is not None:
            message["sessionId"] = self.session
        os.write(self.out, json.dumps(message).encode() + b"\0")
        while True:
            while b"\0" not in self.rest:
                piece = os.read(self.into, 1 << 16)
                if not piece:
                    sys.exit("the browser ended: " + open(f"{work}/browser.log", errors="replace").read()[-500:])
                self.rest += piece
            text, self.rest = self.rest.split(b"\0", 1)
            answer = json.loads(text)
            if answer.get("id") == self.count:
                if "error" in answer:
                    sys.exit(f"{method}: {answer['error']}")
                return answer["result"]

    def run(self, script):
        answer = self.ask("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True, userGesture=True)
        if "exceptionDetails" in answer:
            sys.exit(f"{script}: {answer['exceptionDetails']}")
        return answer["result"].get("value")

    def until(self, script, what):
        end = time.monotonic() + PATIENCE_S
        while not self.run(script):
            if time.monotonic() > end:
                sys.exit(f"not in time: {what}; the page says: {self.run('document.body.innerText')[:3000]}")

    def end(self):
        self.process.terminate()
        self.process.wait()


def fetch(address):
    try:
        with urllib.request.urlopen(address, timeout=PATIENCE_S) as answer:
            return answer.status, answer.read(), dict(answer.headers)
    except urllib.error.HTTPError as error:
        return error.code, error.read(), dict(error.headers)


def text(value):
    return json.dumps(value)


def click(label, where="document"):
    return f"[...{where}.querySelectorAll('button')].find((one) => one.textContent === {text(label)}).click()"


browser = Browser()
browser.ask("Page.navigate", url=page)
shown = f"[...document.querySelectorAll('#buckets button')].some((one) => one.textContent === {text(bucket)})"
browser.until(shown, "the bucket is shown")


def sign_in(secret):
    browser.run(f"byId('key-id').value = {text(os.environ['AWS_ACCESS_KEY_ID'])}; byId('key-secret').value = {text(secret)};"
                "byId('key').requestSubmit()")


sign_in("wrong")
browser.until("byId('told').textContent.includes('SignatureDoesNotMatch')", "a wrong secret is refused, and the page says so")
if not browser.run("byId('signed').hidden && sessionStorage.length === 0"):
    sys.exit("signed in with a wrong secret")
sign_in(os.environ["AWS_SECRET_ACCESS_KEY"])
browser.until("!byId('signed').hidden", "signed in")
browser.run(click(bucket, "byId('buckets')"))
names = "[...byId('objects-table').tBodies[0].rows].map((row) => row.cells[0].textContent)"
browser.until(f"{names}.length > 0", "objects are listed")
level = sorted({name.split("/")[0] + ("/" if "/" in name else "") for name in ODD})
if sorted(browser.run(names)) != level:
    sys.exit(f"wrong names: {browser.run(names)} instead of {level}")

# Folders, one after the other, and back by the trail.
browser.run(click("a/", "byId('objects')"))
browser.until(f"{names}.includes('b/')", "the folder a/")
browser.run(click("b/", "byId('objects')"))
browser.until(f"{names}.includes('fox & hen.txt')", "the folder a/b/")

# Each object behind its links, whatever its name is.
for name in [*ODD, PLAIN]:
    link = browser.run(f"s3.url('GET', {text(bucket)}, {text(name)}, {{}}, 3600)")
    status, body, _ = fetch(link)
    if (status, body.decode()) != (200, name):
        sys.exit(f"{name}: {status} {body[:300]}")
status, _, headers = fetch(browser.run(f"s3.download({text(bucket)}, {text(PLAIN)}, 60)"))
if "fox%20%26%20hen.txt" not in headers.get("Content-Disposition", ""):
    sys.exit(f"the download has no name: {headers}")
browser.run("document.querySelector('#objects-table td:last-child button:last-child').click()")
browser.until("byId('share').open && byId('share-link').value !== ''", "a link to share")
if fetch(browser.run("byId('share-link').value"))[1] != PLAIN.encode():
    sys.exit("the shared link has something else")
browser.run("byId('share').close()")

# An upload; then one of the same name, which asks before it replaces anything.
give = """(() => { const files = new DataTransfer(); files.items.add(new File([%s], 'new file.txt', {type: 'text/plain'}));
  byId('files').files = files.files; byId('files').dispatchEvent(new Event('change')); })()"""
stored = f"s3.url('GET', {text(bucket)}, 'a/b/new file.txt')"
browser.run(give % "'first'")
browser.until(f"{names}.includes('new file.txt') && byId('told').textContent.startsWith('1 object stored')", "the upload")
status, body, headers = fetch(browser.run(stored))
if (body, headers["Content-Type"]) != (b"first", "text/plain"):
    sys.exit(f"stored: {body} {headers}")
browser.run("window.asked = ''; window.confirm = (question) => { window.asked = question; return false; }")
browser.run(give % "'second'")
browser.until("byId('told').textContent.startsWith('0 objects stored')", "nothing is replaced without a word")
if "a/b/new file.txt" not in browser.run("window.asked") or fetch(browser.run(stored))[1] != b"first":
    sys.exit("the object was replaced, or nobody was asked")
browser.run("window.confirm = () => true")
browser.run(give % "'second'")
browser.until("byId('told').textContent.startsWith('1 object stored')", "the object is replaced")
if fetch(browser.run(stored))[1] != b"second":
    sys.exit("the object was not replaced")
browser.run(click("Sign out"))
if not browser.run("byId('signed').hidden && sessionStorage.length === 0"):
    sys.exit("still signed in")

# The cluster's real status, but for one disk.
verdict = browser.run("""ask('status').then(JSON.parse).then((state) => {
  state.nodes[1].space_free = state.nodes[1].space_total / 50;
  showHealth(state);
  return byId('health').innerText; })""")
if "All is well" in verdict or "disk of node 2 is 98 % full" not in verdict:
    sys.exit(f"with a full disk the page says: {verdict}")
browser.end()
