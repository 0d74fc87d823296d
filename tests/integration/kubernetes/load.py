"""Clients that write and read through the Service, and know what each key may hold."""

import hashlib
import http.client
import itertools
import random
import re
import ssl
import threading
import time

from s3_signer import Client
from waiting import until

BUCKET = "uploads"
CONNECT_SECONDS = 5
REPLY_SECONDS = 30
PAUSE_SECONDS = 0.3
ABSENT = None


class RequestFailed(Exception):
    pass


def content(value):
    """A value is a number. Most stand for a small object, and one in forty for 1.5 MB."""
    size = 1_500_000 if value % 40 == 0 else 1 + value % 20_000
    return hashlib.shake_128(str(value).encode()).digest(size)


class Session(Client):
    """Repeats no request, unless the server has closed a kept connection without a reply, as HTTP allows it to."""

    has_dialed = False

    def connect(self):
        if self.connection is None:
            if self.has_dialed:
                raise ConnectionError("a new connection was closed without a reply")
            self.has_dialed = True
            connection = super().connect()
            connection.timeout = CONNECT_SECONDS
            connection.connect()
            connection.sock.settimeout(REPLY_SECONDS)
        return self.connection

    def send(self, *request):
        try:
            return super().send(*request)
        except ssl.SSLEOFError:  # how Python reports a broken pipe under TLS
            self.close()
            return super().send(*request)

    def call(self, method, key, **options):
        self.has_dialed = False
        try:
            answer = self.request(method, BUCKET, key, **options)
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise RequestFailed(f"{method} {key}: {error!r}") from error
        if answer.status >= 500:
            raise RequestFailed(f"{method} {key}: {answer.status} {answer.code()}")
        assert answer.status < 300 or answer.code() == "NoSuchKey", f"{method} {key}: {answer.status} {answer.code()}"
        return answer

    def verify(self, key, allowed):
        answer = self.call("GET", key)
        found = ABSENT if answer.status == 404 else answer.body
        assert any(found == (value if value is ABSENT else content(value)) for value in allowed), (
            f"{key} is {'absent' if found is ABSENT else f'{len(found)} bytes'}, and none of the values {allowed}"
        )

    def listing(self):
        keys = []
        while True:
            page = self.call("GET", None, parameters={"marker": keys[-1] if keys else ""}).body.decode()
            keys += re.findall("<Key>(.*?)</Key>", page)
            if "<IsTruncated>true" not in page:
                return set(keys)


class Worker(threading.Thread):
    """The only writer of its keys. A key whose write has failed may change at any time, so it is only read afterwards."""

    def __init__(self, load, name, keeps_connection):
        super().__init__(name=name, daemon=True)
        self.load = load
        self.session = load.session()
        self.keeps_connection = keeps_connection
        self.keys = []
        self.successes_in_a_row = 0

    def write(self, key, value):
        objects = self.load.objects
        objects[key] = [*objects.get(key, [ABSENT]), value]
        self.load.changed.add(key)
        if value is ABSENT:
            self.session.call("DELETE", key)
        else:
            self.session.call("PUT", key, body=content(value))
        objects[key] = [value]

    def request(self):
        choice, value = random.random(), random.getrandbits(48)
        if choice < 0.25 or not self.keys:
            self.keys.append(f"{self.name}/{value}")
            self.write(self.keys[-1], value)
            return
        key = random.choice(self.keys)
        if choice < 0.5 and len(self.load.objects[key]) == 1:
            self.write(key, value if choice < 0.45 else ABSENT)
        else:
            self.session.verify(key, self.load.objects[key])

    def run(self):
        while not self.load.stopping.wait(PAUSE_SECONDS):
            began = time.monotonic()
            try:
                self.request()
                self.successes_in_a_row += 1
            except RequestFailed as failure:
                self.successes_in_a_row = 0
                self.load.failures.append((self.keeps_connection, f"{time.strftime('%T')} {self.name}: {failure}"))
            except Exception as error:
                self.load.wrong.append(repr(error))
            self.load.durations.append(time.monotonic() - began)
            if not self.keeps_connection:
                self.session.close()
        self.session.close()


class Load:
    """The load of one step. Kept connections hide a dead endpoint, and fresh ones hide a pod that stops too early."""

    def __init__(self, endpoint, secret, objects):
        self.session = lambda: Session(endpoint, "app", secret)
        self.objects = objects  # the values that each key may have; more than one after a failed write
        self.changed = set()
        self.failures = []  # (on a kept connection, description)
        self.wrong = []
        self.durations = []
        self.stopping = threading.Event()
        self.workers = [
            Worker(self, f"{kind}-{number}", kind == "kept") for kind, number in itertools.product(("kept", "fresh"), range(3))
        ]
        for worker in self.workers:
            worker.keys = [key for key in objects if key.startswith(f"{worker.name}/")]
            worker.start()

    def await_successes(self, seconds=180):
        """Until each client has had ten successes in a row, from now on."""
        def nothing_is_wrong():
            assert not self.wrong, f"wrong answers: {self.wrong[:5]}"

        for worker in self.workers:
            worker.successes_in_a_row = 0
        until(lambda: f"requests succeed; the last failures: {self.failures[-3:]}",
              lambda: all(worker.successes_in_a_row >= 10 for worker in self.workers), seconds, meanwhile=nothing_is_wrong)

    def stop(self):
        self.stopping.set()
        for worker in self.workers:
            worker.join()
        assert not self.wrong, f"wrong answers: {self.wrong[:5]}"

    def verify(self, keys):
        """Reads these keys, and compares the listing with all keys."""
        session = self.session()
        for key in keys:
            session.verify(key, self.objects[key])
        listed = session.listing()
        missing = {key for key, values in self.objects.items() if ABSENT not in values} - listed
        extra = {key for key in listed if self.objects.get(key, [ABSENT]) == [ABSENT]}
        assert not missing and not extra, f"the listing lacks {sorted(missing)[:5]}, and should not have {sorted(extra)[:5]}"
        session.close()
