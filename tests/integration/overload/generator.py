"""Runs overload_load (load.c), and computes figures from its responses."""

import collections
import subprocess
import tempfile
import time
from dataclasses import dataclass
from typing import NamedTuple

from cluster import ROOT_KEY
from namespaces import HOSTS, client_address
from waiting import Failure

TRANSACTION_PUTS = 4  # as in exchange.h
GRACE_SECONDS = 40  # four times the gateway's timeout


@dataclass(frozen=True)
class Load:
    kind: str  # as in load.c
    size: int
    stored: int = 0  # objects that it needs before it starts
    bucket: str = "data"


class Response(NamedTuple):
    operation: str
    number: int
    start: float  # monotonic seconds
    end: float
    outcome: str


def successes(responses):
    return [response for response in responses if response.outcome == "ok"]


def failures(responses):
    return collections.Counter(response.outcome for response in responses if response.outcome != "ok")


def describe(counter):
    return ", ".join(f"{count} {name}" for name, count in counter.most_common())


def written(responses):
    """The numbers of the objects whose writes were acknowledged."""
    counts = {"put": 1, "transaction": TRANSACTION_PUTS}
    return [response.number + i for response in successes(responses) for i in range(counts.get(response.operation, 0))]


def throughput(responses, seconds):
    """Successes per second of a load that arrived for `seconds`.

    Requests that share a resource complete late and together, so counting those that end within the period would miss the
    work that is in flight. Dividing by the time until the last response would let one straggler decide. This is the best
    average from the start to any moment at or after the end of the period.
    """
    start = min((response.start for response in responses), default=0)
    ends = sorted(response.end - start for response in successes(responses))
    return max((count / max(end, seconds) for count, end in enumerate(ends, 1)), default=0)


class Generator:
    """Sends one load, to objects that no other generator uses."""

    created = 0

    def __init__(self, program, load, hosts=HOSTS):
        Generator.created += 1
        self.program = program
        self.load = load
        self.hosts = hosts
        self.prefix = f"load-{Generator.created}"
        self.next_number = load.stored
        self.responses = []  # of all runs
        self.process = self.output = None

    def start(self, outstanding, seconds, rate=0, retries=False, kind=None, numbers=()):
        arguments = [self.program, kind or self.load.kind, self.load.bucket, self.prefix, self.load.size, self.load.stored,
                     self.next_number, rate, outstanding, seconds, max(GRACE_SECONDS, 0 if kind else 4 * seconds), int(retries),
                     *map(client_address, self.hosts)]
        self.output = tempfile.TemporaryFile("w+")
        with tempfile.TemporaryFile("w+") as listed:
            listed.writelines(f"{number}\n" for number in numbers)
            listed.seek(0)
            self.process = subprocess.Popen(list(map(str, arguments)), stdin=listed, stdout=self.output, env=ROOT_KEY)

    def is_running(self):
        return self.process.poll() is None

    def end_arrivals(self):
        self.process.terminate()

    def finish(self, meanwhile=None):
        while meanwhile and self.is_running():
            meanwhile()
            time.sleep(0.1)
        if self.process.wait() != 0:
            raise Failure(f"overload_load ended with status {self.process.returncode}")
        with self.output as output:
            output.seek(0)
            responses = [Response(operation, int(number), int(start) / 1e6, int(end) / 1e6, outcome)
                         for operation, number, start, end, outcome in map(str.split, output)]
        self.next_number = max([self.next_number, *(response.number + TRANSACTION_PUTS for response in responses)])
        self.responses += responses
        return responses

    def abandon(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def each(self, kind, numbers):
        """One request for each object. Returns the failures; a SlowDown is tried again."""
        before = len(self.responses)
        left = set(numbers)
        failed = collections.Counter()
        for _ in range(3):
            if left:
                self.start(6 if self.load.size > 65536 else 48, 120, kind=kind, numbers=sorted(left))
                final = [response for response in self.finish() if response.outcome != "SlowDown"]
                left -= {response.number for response in final}
                failed += failures(final)
        del self.responses[before:]
        return failed + collections.Counter({"not served": len(left)})

    def store(self):
        if failed := self.each("put-these", range(self.load.stored)):
            raise Failure(f"the objects for the load could not be stored: {describe(failed)}")

    def read_back(self):
        return self.each("get-these", written(self.responses))
