"""The bulk of the data, and the latency of requests for it. catena-bench writes it, and verifies what it reads."""

import itertools
import json
import random
import subprocess
from concurrent.futures import ThreadPoolExecutor

from hosts import CLIENT_KEY
from waiting import Failure
from worker import Refused, Worker

ROUND_SLICES = 4
BULK_SLICES = 32  # are filled at a time, and so lie together on the disks
FIRST_SLICES = 8  # of each shelf, before the load begins
UNCODED_BYTES_MAX = 1 << 30  # replicas take twice the space of fragments
WRONG = ("the value has another length", "the value is not what", "there is no such key")

new_generations = itertools.count(1)


class Wrong(Failure):
    """An answer that is not what was acknowledged."""


class Client(Worker):
    small_inflight = 32

    def bench(self, host, shelf, mix, keys, generation, *options):
        """Visits each key once."""
        done = subprocess.run([self.trial.options.bin / "catena-bench", "--json", "--s3", host.endpoint, "--bucket", shelf.bucket, "--only", "s3-mixed",
                               "--filled", "--once", "--seconds", "1h", "--mix", mix,
                               *map(str, ["--size", shelf.size, "--first-key", keys.start, "--keys", len(keys), "--generation", generation, *options])],
                              env=CLIENT_KEY, capture_output=True, text=True, check=False)
        if not done.stdout:
            raise Refused(f"catena-bench exits with {done.returncode}: {done.stderr[-300:]}")
        result = json.loads(done.stdout)["results"][0]
        if any(words in result["first_error"] for words in WRONG):
            raise Wrong(f"{shelf.bucket}/{result['first_error']} (generation {generation}; {result['errors']} errors)")
        return result

    def send(self, host, shelf, mix, keys, generation):
        return self.bench(host, shelf, mix, keys, generation, "--inflight", 4 if shelf.size >= 1 << 20 else 8 if shelf.size > 1 << 10 else self.small_inflight)

    def visit(self, shelf, mix, keys, generation, send=None):
        """Repeats all of the keys until one attempt has an answer for each."""
        def step(host):
            result = (send or self.send)(host, shelf, mix, keys, generation)
            if result["operations"] != len(keys):
                raise Refused(f"{result['errors']} of {len(keys)} {mix}s in {shelf.bucket} failed: {result['first_error']}")

        self.insist(step)
        self.journal.record("written" if mix == "put" else "verified", by=self.name, objects=len(keys), bytes=len(keys) * shelf.size, generation=generation)

    def read(self, shelf, span, send=None):
        for part, generation in shelf.by_generation(span):
            self.visit(shelf, "get", shelf.keys(part), generation, send)

    def overwrite(self, shelf, span, send=None):
        """An earlier overwrite is verified first, or this one would hide its loss."""
        for part, generation in shelf.by_generation(span):
            if generation > 0:
                self.read(shelf, part)
        generation = next(new_generations)
        self.visit(shelf, "put", shelf.keys(span), generation, send)
        shelf.generations[span.start:span.stop] = [generation] * len(span)

    def extend(self, shelf, count):
        span = range(shelf.slices)[len(shelf.generations):][:count]
        self.visit(shelf, "put", shelf.keys(span), 0)
        shelf.generations += [0] * len(span)


class Filler(Client):
    small_inflight = 256  # each put waits for a commit of a hard disk

    def __init__(self, trial, shelves):
        super().__init__("filler", trial)
        self.shelves = shelves

    def waits_for_coding(self, shelf, host):
        if shelf.bucket != "coded":
            return False
        try:
            coding = host.status()["coding"]  # null until a new leader has its figures
        except Failure as failure:
            raise Refused(str(failure)) from failure
        return coding is None or len(shelf.keys(shelf.filled())) * shelf.size > coding["coded_bytes"] + UNCODED_BYTES_MAX

    def is_short(self, shelf):
        """Coding yields to clients, so the coded shelf takes only what is coded in the time for filling."""
        return len(shelf.generations) < shelf.slices and not (shelf.bucket == "coded" and self.trial.is_filling_overdue())

    def work(self):
        while not self.ends.is_set() and (short := list(filter(self.is_short, self.shelves))):
            ready = [shelf for shelf in short if not self.insist(lambda host, shelf=shelf: self.waits_for_coding(shelf, host))]
            if not ready:
                self.ends.wait(5)
            for shelf in ready:
                self.extend(shelf, BULK_SLICES)


class Archive(Client):
    """Fills the shelves. Each round then reads the next span of each, and overwrites one or two that leave no versions."""

    seconds = 45

    def __init__(self, trial):
        super().__init__("archive", trial)
        self.shelves = trial.shelves
        self.next_reads = dict.fromkeys(self.shelves, 0)
        self.is_full = False

    def set_up(self):
        for shelf in self.shelves:
            self.extend(shelf, FIRST_SLICES)
        self.test_the_check(self.shelves[0], range(1))

    def test_the_check(self, shelf, span):
        """One key gets its former value back, as if its overwrite had been lost."""
        self.overwrite(shelf, span)
        key = shelf.keys(span)[-1:]
        self.visit(shelf, "put", key, 0)
        try:
            self.read(shelf, span)
        except Wrong as wrong:
            self.journal.say(f"a planted lost overwrite is found: {wrong}")
        else:
            raise Failure("a planted lost overwrite is not found")
        self.visit(shelf, "put", key, shelf.generations[span.start])

    def work(self):
        """Small objects are filled beside large ones, which wait for their coding."""
        fillers = Filler(self.trial, self.shelves[:2]), Filler(self.trial, self.shelves[2:])
        for filler in fillers:
            filler.start()
        for filler in fillers:
            filler.join()
        if not self.ends.is_set():
            counts = {shelf: len(shelf.keys(shelf.filled())) for shelf in self.shelves}
            self.journal.record("full", objects=sum(counts.values()), bytes=sum(shelf.size * count for shelf, count in counts.items()))
            self.journal.say("the archive is full")
            self.is_full = True
            super().work()

    def round(self):
        for shelf in self.shelves:
            with shelf.claim(ROUND_SLICES, self.next_reads[shelf]) as span:
                self.read(shelf, span)
            self.next_reads[shelf] = span.stop % len(shelf.generations)
        for shelf in {self.shelves[0], random.choice([shelf for shelf in self.shelves if shelf.bucket != "versioned"])}:
            with shelf.claim(ROUND_SLICES) as span:
                self.overwrite(shelf, span)

    def read_all(self):
        """After the load. Two readers keep the CPUs busy while one of them waits for a hard disk."""
        spans = [(shelf, shelf.filled()[first:first + BULK_SLICES]) for shelf in self.shelves for first in shelf.filled()[::BULK_SLICES]]
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda job: self.read(*job), spans))


class Probe(Client):
    """Reads or overwrites a slice at a steady rate, without retries. Each request counts from the time at which it was due."""

    seconds = 0

    def __init__(self, trial, mix):
        super().__init__(f"{mix} probe", trial)
        self.visit_span = self.overwrite if mix == "put" else self.read
        self.shelf = trial.shelves[0]
        self.condition = "load"

    def measure(self, host, shelf, mix, keys, generation):
        up_since, began = host.up_since, round(self.journal.now(), 1)
        result = self.bench(host, shelf, mix, keys, generation, "--rate", 10, "--inflight", 32)
        if host.up_since == up_since:
            figures = {name: result[name] for name in ("operations", "errors", "p50_us", "p99_us", "max_us")}
            self.journal.record(mix, began=began, host=host.number, condition=self.condition, **figures)
        return result

    def round(self):
        with self.shelf.claim(1) as span:
            self.visit_span(self.shelf, span, self.measure)
