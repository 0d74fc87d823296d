"""Mounts for the tests that mount.sh runs. Two mounts share nothing but the cluster, so each is a host."""

import contextlib
import errno
import functools
import itertools
import os
import re
import signal
import subprocess
import unittest
from pathlib import Path

import waiting
from s3_signer import Client

WORK = Path(os.environ["MOUNT_WORK"])
ENDPOINT, ACCESS_KEY, SECRET = "http://127.0.0.1:8333", "AKIATEST", "secret-of-the-test"
s3 = Client(ENDPOINT, ACCESS_KEY, SECRET)
numbers = itertools.count()
has_all_users = "4294967295" in Path("/proc/self/uid_map").read_text()
until = functools.partial(waiting.until, pause=0.01, tolerate=OSError)


def run(*words, **options):
    done = subprocess.run(words, capture_output=True, text=True, check=False, **options)
    assert done.returncode == 0, f"{words}: status {done.returncode}: {done.stdout[-2000:]}{done.stderr[-2000:]}"
    return done.stdout


@contextlib.contextmanager
def fails(number):
    try:
        yield
    except OSError as error:
        if error.errno != number:
            raise
    else:
        raise AssertionError(f"no {errno.errorcode[number]}")


def new_bucket():
    name = f"bucket-{next(numbers)}"
    assert s3.request("PUT", name).status == 200
    return name


def put(bucket, key, body=b"", **headers):
    answer = s3.request("PUT", bucket, key, body=body, headers={k.replace("_", "-"): v for k, v in headers.items()})
    assert answer.status == 200, answer.body


def keys(bucket, prefix=""):
    """The first thousand."""
    answer = s3.request("GET", bucket, parameters={"prefix": prefix})
    assert answer.status == 200, answer.body
    return re.findall("<Key>(.*?)</Key>", answer.body.decode())


def new_directory(kind):
    path = WORK / f"{kind}-{next(numbers)}"
    path.mkdir()
    return path


def is_mounted(path):
    return f" {path} " in Path("/proc/self/mounts").read_text()


class Mount:
    def __init__(self, source, *options, cache=None):
        self.path = new_directory("mount")
        self.cache = cache or new_directory("cache")
        self.log = self.path.with_suffix(".log")
        # A lease that outlasts whatever a busy machine does to the test.
        words = ["catena-mount", "-f", "--cache-dir", self.cache, "--lock-ttl=5m", *options, source, self.path]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(words, stderr=log)
        until("mounted", lambda: self.says("event=mounted") or self.process.poll() is not None)
        assert self.process.poll() is None, self.log.read_text()

    def __truediv__(self, name):
        return self.path / name

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()

    def says(self, text):
        return text in self.log.read_text()

    def end(self, status=0):
        if self.process.returncode is None:
            self.process.send_signal(signal.SIGCONT)
            self.process.terminate()
            assert self.process.wait(120) == status, self.log.read_text()
            assert not is_mounted(self.path) and not self.says("Sanitizer"), self.log.read_text()

    def kill(self):
        self.process.kill()
        self.process.wait()
        run("umount", "-l", self.path)

    def cached_bytes(self):
        descriptors = Path(f"/proc/{self.process.pid}/fd").iterdir()
        return sum(fd.stat().st_size for fd in descriptors if os.readlink(fd).startswith(f"{self.cache}/"))


class TwoHosts(unittest.TestCase):
    """Each test has one directory, self.a and self.b. Nothing is announced: no promise may depend on that."""

    @classmethod
    def setUpClass(cls):
        cls.bucket = new_bucket()
        cls.hosts = [cls.enterClassContext(Mount(cls.bucket, "--no-watch", "--allow-other")) for _ in range(2)]

    def setUp(self):
        self.prefix = f"test-{next(numbers)}/"
        self.a, self.b = (host / self.prefix for host in self.hosts)
        self.a.mkdir()
