"""The base of the test cases that cli_cases.sh runs. Each has its own bucket and working directory."""

import contextlib
import functools
import itertools
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import waiting
from s3_signer import Client

s3 = Client(os.environ["AWS_ENDPOINT_URL"], "AKIATEST", "secret-of-the-test")
KEY_FILE = Path(os.environ["ENCRYPTION_KEYS"])
ENCRYPTED = {"x-amz-server-side-encryption": "AES256"}
numbers = itertools.count()
until = functools.partial(waiting.until, seconds=120)


def attempt(*words, **options):
    return subprocess.run(["catena", *words], capture_output=True, text=True, timeout=180, check=False, **options)


def catena(*words, status=0, **options):
    done = attempt(*words, **options)
    assert done.returncode == status and "Sanitizer" not in done.stderr, done
    return done.stdout


def document(*words, **options):
    return json.loads(catena("--json", *words, **options))


def refused(status, message, *words):
    done = attempt(*words)
    assert done.returncode == status and message in done.stderr and "Sanitizer" not in done.stderr, done


def request(*arguments, **options):
    answer = s3.request(*arguments, **options)
    assert answer.status < 300, answer.body
    return answer


def new_bucket(*options):
    name = f"bucket-{next(numbers)}"
    catena("mb", *options, name)
    return name


def contents(bucket):
    return {item["key"]: request("GET", bucket, item["key"]).body for item in document("ls", "-r", bucket)["items"]}


class Case(unittest.TestCase):
    def setUp(self):
        self.bucket = new_bucket()
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory(dir="."))))

    def write(self, objects, headers=None):
        """A value of None deletes."""
        for key, value in objects.items():
            request("DELETE" if value is None else "PUT", self.bucket, key, body=value or b"", headers=headers)

    def write_parts(self, key, parts, headers=None):
        begun = request("POST", self.bucket, key, {"uploads": ""}, headers=headers)
        upload = {"uploadId": re.search("<UploadId>(.*?)<", begun.body.decode())[1]}
        chosen = ""
        for number, part in enumerate(parts, 1):
            etag = request("PUT", self.bucket, key, {**upload, "partNumber": str(number)}, body=part).headers["etag"]
            chosen += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        request("POST", self.bucket, key, upload, body=f"<CompleteMultipartUpload>{chosen}</CompleteMultipartUpload>".encode())

    def stale_fence(self):
        return catena("lock", f"{self.bucket}/lock", "--", "printenv", "CATENA_FENCE").strip()
