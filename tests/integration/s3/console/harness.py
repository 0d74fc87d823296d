"""What the console's tests share. They act through the browser, and check the outcome through S3 or `catena`."""

import http.client
import json
import os
import subprocess
import unittest
import urllib.parse
import uuid
from contextlib import closing
from pathlib import Path
from xml.etree import ElementTree

from chromium import Browser, until
from s3_signer import Client, encode

WORK = Path(os.environ["CONSOLE_WORK"])
SECRET = os.environ["CONSOLE_SECRET"]
S3 = f"http://{os.environ['CONSOLE_S3']}"
LOCAL = f"http://{os.environ['CONSOLE_ADMIN']}"
LAN = LOCAL.replace("127.0.0.1", "nas")  # to the browser, plain HTTP on another machine

browser = Browser(WORK)


def catena(*arguments):
    return json.loads(subprocess.run([os.environ["CONSOLE_CATENA"], *arguments, "--json"], check=True,
                                     stdout=subprocess.PIPE).stdout)


def s3(*arguments, credentials=("OPERATOR", SECRET), **options):
    with closing(Client(S3, *credentials)) as client:
        return client.request(*arguments, **options)


def fetch(url):
    """Follows a link without a key. Returns (status, body)."""
    parts = urllib.parse.urlsplit(url)
    with closing(http.client.HTTPConnection("127.0.0.1", parts.port, timeout=60)) as connection:
        connection.request("GET", f"{parts.path}?{parts.query}", headers={"Host": parts.netloc})
        response = connection.getresponse()
        return response.status, response.read()


def visit(view, **parameters):
    address = f"#/{view}?" + "&".join(f"{name}={encode(value)}" for name, value in parameters.items())
    browser.run("history.pushState(null, '', $[0]), dispatchEvent(new Event('hashchange'))", address)
    browser.idle()


def sign_out():
    browser.run("window.isOld = true")
    browser.click("Sign out")
    browser.wait("!window.isOld && control('Sign in') !== undefined")


def sign_in(key="OPERATOR", secret=SECRET, origin=LAN):
    if browser.run("location.origin") != origin:
        browser.load(origin)
    browser.idle()
    current = browser.run("document.querySelector('.who')?.textContent")
    if current == key:
        return
    if current:
        sign_out()
    until("the gateway knows the key", lambda: s3("GET", credentials=(key, secret)).status == 200)
    visit("sign-in")
    browser.fill({"Access key": key, "Secret": secret})
    browser.click("Sign in")
    browser.wait("control('Sign out') !== undefined")


def lists(names):
    browser.wait("JSON.stringify([...document.querySelectorAll('.entry')].map((e) => e.textContent)) === JSON.stringify($[0])",
                 names)


class Case(unittest.TestCase):
    """Starts signed in, with an empty bucket."""

    bucket = None

    def setUp(self):
        browser.resize(1180, 680)
        sign_in()
        visit("overview")
        browser.run("document.getElementById('messages').replaceChildren()")
        self.bucket = self.bucket or f"test-{uuid.uuid4().hex[:8]}"
        self.put(None, b"")

    def tearDown(self):
        self.assertEqual(browser.problems(), [])

    def put(self, key, body=b"data", **options):
        answer = s3("PUT", self.bucket, key, body=body, **options)
        self.assertLess(answer.status, 300, answer.body)
        return answer.headers.get("x-amz-version-id")

    def get(self, key):
        return s3("GET", self.bucket, key)

    def configure(self, name, document, key=None):
        self.put(key, document.encode(), parameters={name: ""})

    def versioning(self, status="Enabled"):
        self.configure("versioning", f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>")

    def stored(self, name, element, key=None):
        """The texts of all such elements in a subresource."""
        root = ElementTree.fromstring(s3("GET", self.bucket, key, parameters={name: ""}).body)
        return [found.text for found in root.iterfind(f".//{{*}}{element}")]

    def keys(self):
        return self.stored("prefix", "Key")

    def visit(self, view, **parameters):
        visit(view, bucket=self.bucket, **parameters)

    def file(self, name, content):
        path = WORK / self.bucket / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        return path
