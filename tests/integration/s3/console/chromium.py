"""Drives a headless Chromium through its debugging pipe, with real mouse and keyboard events."""

import base64
import functools
import json
import os
import subprocess
from pathlib import Path

import waiting

KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "ArrowRight": 39, "/": 191}
# The tests' names lead to loopback, and no other name resolves.
RESOLVER = "MAP nas 127.0.0.1, MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
HELPERS = """
window.labelOf = (e) => e.getAttribute('aria-label') ?? (e.labels?.[0]?.querySelector('span') ?? e).textContent;
window.scope = () => document.querySelector('dialog[open]') ?? document.body;
window.controls = () => [...scope()?.querySelectorAll('a, button, input, select, textarea') ?? []]
  .filter((e) => !e.disabled && e.checkVisibility());
window.control = (label) => controls().findLast((e) => labelOf(e) === label);
"""
until = functools.partial(waiting.until, seconds=60, pause=0.05)


class Browser:
    def __init__(self, work):
        options = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
                   "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync",
                   "--no-proxy-server", f"--host-resolver-rules={RESOLVER}", "--remote-debugging-pipe", "--lang=en-US",
                   "--hide-scrollbars", f"--user-data-dir={work}/browser"]
        # Messages are JSON with a zero byte at the end, on descriptors 3 and 4.
        with open(work / "browser.log", "wb") as log:
            self.process = subprocess.Popen(
                ["sh", "-c", 'exec chromium "$@" about:blank 3<&0 4>&1 </dev/null >&2', "sh", *options],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        self.unread = b""
        self.count = 0
        self.session = {}
        self.events = []
        self.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(work / "downloads"))
        tab = until("the first tab", self.tabs)[0]
        self.session = self.call("Target.attachToTarget", targetId=tab["targetId"], flatten=True)
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)
        self.call("Page.addScriptToEvaluateOnNewDocument", source=HELPERS)

    def close(self):
        self.process.terminate()
        self.process.wait()

    def send(self, method, **parameters):
        self.count += 1
        message = {"id": self.count, "method": method, "params": parameters, **self.session}
        self.process.stdin.write(json.dumps(message).encode() + b"\0")
        self.process.stdin.flush()
        return self.count

    def receive(self):
        while b"\0" not in self.unread:
            piece = os.read(self.process.stdout.fileno(), 1 << 20)
            if not piece:
                raise EOFError("the browser has exited; see browser.log")
            self.unread += piece
        text, self.unread = self.unread.split(b"\0", 1)
        return json.loads(text)

    def call(self, method, **parameters):
        number = self.send(method, **parameters)
        while (message := self.receive()).get("id") != number:
            if message.get("method") == "Page.javascriptDialogOpening":
                self.send("Page.handleJavaScriptDialog", accept=True)
            elif "method" in message:
                self.events.append(message)
        if "error" in message:
            raise RuntimeError(f"{method}: {message['error']}")
        return message["result"]

    def tabs(self):
        return [target for target in self.call("Target.getTargets")["targetInfos"] if target["type"] == "page"]

    def problems(self):
        """Uncaught exceptions and violations of the content security policy since the last call."""
        events, self.events = self.events, []
        return [event for event in events if event["method"] == "Runtime.exceptionThrown"
                or "Content Security Policy" in event["params"].get("entry", {}).get("text", "")]

    def run(self, script, *arguments):
        """Evaluates an expression, in which the arguments are $[0], $[1] and so on."""
        answer = self.call("Runtime.evaluate", expression=f"(async ($) => ({script}))({json.dumps(arguments)})",
                           awaitPromise=True, returnByValue=True)
        assert "exceptionDetails" not in answer, f"{script}: {answer['exceptionDetails']}"
        return answer["result"].get("value")

    def wait(self, script, *arguments):
        """A RuntimeError says that the page was replaced during the call."""
        return until(lambda: f"{script} {arguments}; the page says: {self.text()[-1500:]!r}", lambda: self.run(script, *arguments),
                     tolerate=RuntimeError)

    def text(self):
        return self.run("document.body.innerText")

    def sees(self, text):
        self.wait("document.body?.innerText.includes($[0])", text)

    def idle(self):
        self.wait("document.querySelector('h1') && !document.querySelector('[aria-busy]')")

    def load(self, url):
        self.run("window.isOld = true")
        if "loaderId" not in self.call("Page.navigate", url=url):  # only the fragment differs
            self.wait("location.href === $[0]", url)
            self.run("location.reload()")
        self.wait("!window.isOld && document.readyState === 'complete'")

    def click(self, label):
        self.idle()
        x, y = self.wait("""((e) => {
          if (!e) return null;
          e.scrollIntoView({block: 'center'});
          const box = e.getClientRects()[0], point = [box.x + box.width / 2, box.y + box.height / 2];
          return e.contains(document.elementFromPoint(...point)) && point;
        })(control($[0]))""", label)
        self.send("Input.dispatchMouseEvent", type="mousePressed", x=x, y=y, button="left", clickCount=1)
        self.call("Input.dispatchMouseEvent", type="mouseReleased", x=x, y=y, button="left", clickCount=1)

    def fill(self, values):
        for label, value in values.items():
            self.wait("""((e) => e && (e.value = $[1], ['input', 'change'].map((name) => e.dispatchEvent(new Event(name))))
              )(control($[0]))""", label, value)

    def value(self, label):
        return self.wait("control($[0])?.value", label)

    def attempt(self, label, values=None):
        """Fills in the dialog, and presses one of its buttons."""
        self.wait("document.querySelector('dialog[open]') !== null")
        self.fill(values or {})
        self.click(label)

    def answer(self, label, values=None):
        """Like attempt, and the dialog must close."""
        self.attempt(label, values)
        self.wait("!document.querySelector('dialog')")

    def press(self, key):
        text = "\r" if key == "Enter" else key if len(key) == 1 else ""
        self.call("Input.dispatchKeyEvent", type="keyDown", key=key, text=text, windowsVirtualKeyCode=KEY_CODES[key])
        self.call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=KEY_CODES[key])

    def type(self, text):
        self.call("Input.insertText", text=text)

    def tab_to(self, label):
        self.wait("control($[0]) !== undefined", label)
        for _ in range(self.run("controls().length") + 5):
            if self.run("labelOf(document.activeElement)") == label:
                return
            self.press("Tab")
        raise AssertionError(f"the Tab key does not reach {label}")

    def choose(self, path):
        """Gives a file or a folder to its file picker."""
        selector = "[webkitdirectory]" if path.is_dir() else "[type=file]:not([webkitdirectory])"
        picker = self.call("Runtime.evaluate", expression=f"document.querySelector('{selector}')")["result"]
        self.call("DOM.setFileInputFiles", files=[str(path)], objectId=picker["objectId"])

    def drop(self, path):
        data = {"items": [], "files": [str(path)], "dragOperationsMask": 1}
        for step in ("dragEnter", "dragOver", "drop"):
            self.call("Input.dispatchDragEvent", type=step, x=300, y=300, data=data)

    def resize(self, width, height, is_phone=False):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=is_phone)
        self.call("Emulation.setTouchEmulationEnabled", enabled=is_phone)

    def screenshot(self, name):
        """Saves one if CONSOLE_SHOTS names a folder."""
        if folder := os.environ.get("CONSOLE_SHOTS"):
            is_long = self.run("scope() === document.body && document.body.scrollHeight > innerHeight")
            image = self.call("Page.captureScreenshot", captureBeyondViewport=is_long)
            Path(folder, f"{name}.png").write_bytes(base64.b64decode(image["data"]))
