"""The objects of a cell: how they are written, and what a reader must see.

Every key is unique in the cluster, and is repeated all through its values. So the bytes of a file tell whose they are.
"""

import hashlib
import json
import random
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException

from s3_signer import Client
from system import Failure, insist, require

ROOT_KEY, ROOT_SECRET = "admin", "a-long-root-secret"
PLAIN, VERSIONED, SNAPSHOT = "plain", "versioned", "plain--then--snap"
PULSE = "pulse"  # the bucket of the writes that are timed, and of the ballast
KEY = re.compile(rb"key-\d{4}-[a-z]{5}")
SIZES = {"small": 450, "inlog": 20_000, "chunk": 100_000, "large": (1 << 20) + 5000, "parts": 150_000}
# For each round: how many new objects of each size, in the plain and in the versioned bucket.
ROUNDS = [
    ({"small": 130, "inlog": 24, "chunk": 2, "large": 1, "parts": 1}, {"small": 24, "inlog": 6, "chunk": 1}),
    ({"small": 12, "inlog": 4, "chunk": 1}, {"small": 4, "inlog": 1}),
    ({"small": 12, "inlog": 4, "chunk": 1, "parts": 1}, {"small": 4, "inlog": 1}),
    ({"small": 8, "inlog": 2, "chunk": 1}, {}),
    ({"small": 6, "inlog": 1, "chunk": 1}, {}),
]
CHANGES = 6  # overwrites in a round, and as many deletions; a third of that in the versioned bucket


def is_chunked(key):
    return SIZES[key[-5:]] > 64 << 10


def is_among(item, keys):
    """A bucket's name stands for all its keys."""
    return item[1] in keys or item[0] in keys


def digest(data):
    return hashlib.sha1(data).hexdigest()


def value_of(key, round_number):
    size = SIZES[key[-5:]]
    noise = random.Random(f"{key} {round_number}").randbytes(size)
    return key.encode().join(noise[at:at + 200] for at in range(0, size, 200))[:size]


class S3:
    def __init__(self, address):
        self.address = address
        self.local = threading.local()
        self.pool = ThreadPoolExecutor(12)

    def request(self, method, bucket, key=None, parameters=None, body=b"", accepted=(200, 204)):
        if not hasattr(self.local, "client"):
            self.local.client = Client(f"http://{self.address}", ROOT_KEY, ROOT_SECRET)
        try:
            answer = self.local.client.request(method, bucket, key, parameters, body=body)
        except (OSError, HTTPException) as error:
            self.local.client.close()
            raise Failure(f"{method} fails", f"{bucket}/{key or ''}: {error!r}") from error
        require(answer.status in accepted, f"{method} fails", f"{bucket}/{key or ''}: {answer.status} {answer.code()}")
        return answer

    def put(self, bucket, key, value):
        if not key.endswith("parts"):
            return self.request("PUT", bucket, key, body=value)
        upload = {"uploadId": re.search("<UploadId>(.*?)<", self.request("POST", bucket, key, {"uploads": ""}).body.decode())[1]}
        tag = self.request("PUT", bucket, key, upload | {"partNumber": "1"}, value).etag()
        parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{tag}</ETag></Part></CompleteMultipartUpload>"
        return self.request("POST", bucket, key, upload, parts.encode())

    def get(self, item):
        """The digest of the value, or None for "not found"."""
        bucket, key, version = item
        answer = self.request("GET", bucket, key, {"versionId": version} if version else None, accepted=(200, 404))
        return digest(answer.body) if answer.status == 200 else None

    def list(self, bucket):
        """The items that a bucket shows. They fit one page."""
        text = self.request("GET", bucket, None, {"list-type": "2"}).body.decode()
        items = {(bucket, key, "") for key in re.findall("<Key>(.*?)<", text)}
        if bucket == VERSIONED:
            text = self.request("GET", bucket, None, {"versions": ""}).body.decode()
            items |= {(bucket, *found) for found in re.findall("<Version>.*?<Key>(.*?)<.*?<VersionId>(.*?)<", text)}
        return items


class Content:
    """An item is (bucket, key, version id or ""). Its history has the digests that it had, and None while it was absent."""

    def __init__(self):
        self.histories = {}
        self.rounds = 0
        self.written_in = {}  # the last round that changed each key

    def save(self, path):
        path.write_text(json.dumps([list(self.histories.items()), self.rounds, self.written_in]))

    def load(self, path):
        histories, self.rounds, self.written_in = json.loads(path.read_text())
        self.histories = {tuple(item): history for item, history in histories}

    def keys(self):
        return set(self.written_in)

    def expected(self, item):
        return self.histories.get(item, [None])[-1]

    def note(self, item, state):
        self.histories.setdefault(item, [None]).append(state)

    def change(self, s3, bucket, key, value, seconds):
        """Stores the value, or deletes the key. Only a write to the plain bucket can be repeated without a trace."""
        answer = insist(lambda: s3.request("DELETE", bucket, key) if value is None else s3.put(bucket, key, value),
                        seconds if bucket == PLAIN else 0)
        self.note((bucket, key, ""), value and digest(value))
        if bucket == VERSIONED and value:
            self.note((bucket, key, answer.headers["x-amz-version-id"]), digest(value))
        self.written_in[key] = self.rounds

    def write_round(self, s3, seconds, spared=frozenset()):
        """Adds, overwrites and deletes objects, whose keys lie between those of earlier rounds. Returns the items."""
        rng = random.Random(self.rounds)
        numbers = iter(rng.sample(range(1000), 1000))
        changes = []
        for bucket, counts, changed in zip((PLAIN, VERSIONED), ROUNDS[self.rounds], (CHANGES, CHANGES // 3), strict=True):
            new = [f"key-{next(numbers):03}{self.rounds}-{size}" for size, count in counts.items() for _ in range(count)]
            old = sorted(key for (home, key, version), history in self.histories.items()
                         if counts and home == bucket and not version and history[-1] and key not in spared and key[-5:] != "large")
            old = rng.sample(old, min(2 * changed, len(old)))
            changes += [(bucket, key, value_of(key, self.rounds)) for key in new + old[:changed]]
            changes += [(bucket, key, None) for key in old[changed:]]
        rng.shuffle(changes)
        for change in changes:
            self.change(s3, *change, seconds)
        self.rounds += 1
        return {(bucket, key, "") for bucket, key, _ in changes}

    def note_snapshot(self):
        for (bucket, key, _), history in list(self.histories.items()):
            if bucket == PLAIN:
                self.note((SNAPSHOT, key, ""), history[-1])

    def items_to_read(self):
        """All, except most of the small objects that the snapshot shares with its bucket."""
        return {(bucket, key, version) for bucket, key, version in self.histories
                if bucket != SNAPSHOT or self.written_in[key] > 0 or not key.endswith("small") or key[6] == "0"}
