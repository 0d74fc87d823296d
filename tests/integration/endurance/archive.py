"""The bulk of the data, and the latency of requests for it. catena-bench writes it, and verifies what it reads."""

import json
import random
import subprocess
from dataclasses import dataclass

from cluster import ROOT_KEY
from sandbox import Failure
from worker import Refused, Worker

SLICE_OBJECTS = 1000
SLICE_BYTES = 32 << 20
FILLING_SLICES = 8  # at a time
UNCODED_BYTES_MAX = 1 << 30  # replicas take twice the space of fragments
WRONG = ("the value has another length", "the value is not what", "there is no such key")


@dataclass(frozen=True)
class Shelf:
    """Objects of one size in one bucket."""

    bucket: str
    size: int
    count: int

    def __str__(self):
        return f"{self.bucket}_{self.size}"

    def slice(self):
        return min(SLICE_OBJECTS, SLICE_BYTES // self.size)


def shelves(scale):
    """At scale 1, they have 15 GB and a million objects."""
    whole = [("replicated", 1 << 10, 800000), ("versioned", 1 << 10, 200000), ("replicated", 64 << 10, 24000), ("versioned", 1 << 20, 1000),
             ("coded", 8 << 20, 1360)]
    return [Shelf(bucket, size, max(round(count * scale), 8)) for bucket, size, count in whole]


def bench(programs, host, shelf, mix, keys, *options):
    done = subprocess.run([programs / "catena-bench", "--json", "--s3", host.endpoint, "--bucket", shelf.bucket, "--only", "s3-mixed", "--filled",
                           *map(str, ["--mix", mix, "--size", shelf.size, "--first-key", keys.start, "--keys", len(keys), *options])],
                          env={"AWS_ACCESS_KEY_ID": ROOT_KEY["CATENA_ROOT_KEY"], "AWS_SECRET_ACCESS_KEY": ROOT_KEY["CATENA_ROOT_SECRET"]},
                          capture_output=True, text=True, check=False)
    if not done.stdout:
        raise Refused(f"catena-bench exits with {done.returncode}: {done.stderr[-300:]}")
    result = json.loads(done.stdout)["results"][0]
    if any(words in result["first_error"] for words in WRONG):
        raise Failure(f"{shelf.bucket}/{result['first_error']}")
    return result


class Archive(Worker):
    """Fills the shelves. Each round then reads the next slice of each, and overwrites one unless it would leave versions."""

    seconds = 45

    def __init__(self, sitting):
        super().__init__("archive", sitting)
        self.shelves = shelves(self.journal.get("scale"))

    def filled(self, shelf):
        return self.journal.get(f"filled_{shelf}", 0)

    def visit(self, shelf, mix, keys):
        def step(host):
            result = bench(self.sitting.options.bin, host, shelf, mix, keys, "--once", "--seconds", "1h", "--inflight", 4 if shelf.size >= 1 << 20 else 32)
            if result["operations"] != len(keys):
                raise Refused(f"{result['errors']} of {len(keys)} {mix}s in {shelf.bucket} failed: {result['first_error']}")

        self.insist(step)
        self.journal.record("written" if mix == "put" else "verified", by=self.name, objects=len(keys), bytes=len(keys) * shelf.size)

    def waits_for_coding(self, shelf, host):
        try:
            return shelf.bucket == "coded" and self.filled(shelf) * shelf.size > host.status()["coding"]["coded_bytes"] + UNCODED_BYTES_MAX
        except Failure as failure:
            raise Refused(str(failure)) from failure

    def fill(self, share):
        while not self.sitting.is_over.is_set() and (short := [shelf for shelf in self.shelves if self.filled(shelf) < shelf.count * share]):
            ready = [shelf for shelf in short if not self.insist(lambda host, shelf=shelf: self.waits_for_coding(shelf, host))]
            if not ready:
                self.sitting.is_over.wait(5)
            for shelf in ready:
                keys = range(self.filled(shelf), min(self.filled(shelf) + FILLING_SLICES * shelf.slice(), shelf.count))
                self.visit(shelf, "put", keys)
                self.journal.set(**{f"filled_{shelf}": keys.stop})

    def round(self):
        self.fill(1)
        if self.sitting.is_over.is_set():
            return
        if self.journal.get("full_at") is None:
            self.journal.set(full_at=self.journal.now())
            self.journal.say("the archive is full")
        for shelf in self.shelves:
            first = self.journal.get(f"read_{shelf}", 0)
            keys = range(first, min(first + shelf.slice(), shelf.count))
            self.visit(shelf, "get", keys)
            self.journal.set(**{f"read_{shelf}": keys.stop % shelf.count})
        shelf = random.choice([shelf for shelf in self.shelves if shelf.bucket != "versioned"])
        first = random.randrange(shelf.count)
        self.visit(shelf, "put", range(first, min(first + shelf.slice(), shelf.count)))

    def read_all(self):
        for shelf in self.shelves:
            self.visit(shelf, "get", range(self.filled(shelf)))


class Probe(Worker):
    """Small requests at a steady rate, without retries. Each counts from the time at which it was due."""

    seconds = 0

    def __init__(self, sitting, mix):
        super().__init__(f"{mix} probe", sitting)
        self.mix = mix
        self.shelf = shelves(self.journal.get("scale"))[0]

    def measure(self, host):
        keys = range(self.journal.get(f"filled_{self.shelf}"))
        up_since = host.up_since
        result = bench(self.sitting.options.bin, host, self.shelf, self.mix, keys, "--rate", 10, "--inflight", 32, "--seconds", f"{30 * self.sitting.options.pace}s")
        if host.up_since == up_since:
            self.journal.record(self.mix, **{name: result[name] for name in ("operations", "errors", "p50_us", "p99_us", "max_us")})
            if result["errors"]:
                raise Refused(f"{result['errors']} requests: {result['first_error']}")

    def round(self):
        self.insist(self.measure)
