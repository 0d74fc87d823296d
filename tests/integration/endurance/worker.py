"""A thread that repeats a piece of work through the hosts that are up, as behind a load balancer."""

import random
import threading
import time
import traceback

from waiting import Failure

ATTEMPTS = 8


class Refused(Failure):
    """A request got no answer, or an error. That says nothing about the data."""


class Worker(threading.Thread):
    seconds = 30  # from the beginning of one round to the next

    def __init__(self, name, trial):
        super().__init__(name=name, daemon=True)
        self.trial = trial
        self.journal = trial.journal
        self.ends = trial.load_ends

    def round(self):
        raise NotImplementedError

    def work(self):
        pause = random.uniform(0, self.seconds) * self.trial.options.pace
        while not self.ends.wait(pause):
            began = time.monotonic()
            self.round()
            pause = began + self.seconds * self.trial.options.pace - time.monotonic()

    def run(self):
        try:
            self.work()
        except Failure as failure:
            self.trial.abort(f"{self.name}: {failure}")
        except Exception:  # or the run would go on without this load
            self.trial.abort(f"{self.name}: {traceback.format_exc()}")

    def insist(self, step):
        """Only a host that goes down may fail a step."""
        for attempt in range(ATTEMPTS):
            began = time.monotonic()
            host = random.choice([host for host in self.trial.hosts if host.up_since < began])
            try:
                return step(host)
            except Refused as refusal:
                if attempt == ATTEMPTS - 1:
                    raise
                if host.up_since < began:
                    self.journal.complain(f"{self.name} failed through host {host.number}, which was up: {refusal}")
        return None
