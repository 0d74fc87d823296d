"""What the archive must hold: the generation that was last acknowledged for each slice of keys."""

import contextlib
import itertools
import math
import random
import threading

SLICE_OBJECTS = 250
SLICE_BYTES = 8 << 20
SLICES_MIN = 16


class Shelf:
    """Objects of one size in one bucket. A span is a range of slices, which one thread at a time reads or overwrites."""

    def __init__(self, bucket, size, count):
        self.bucket = bucket
        self.size = size
        self.slice_objects = min(SLICE_OBJECTS, SLICE_BYTES // size)
        self.slices = max(math.ceil(count / self.slice_objects), SLICES_MIN)
        self.generations = []  # of the slices that are filled
        self.claimed = set()
        self.changes = threading.Condition()

    def keys(self, span):
        return range(span.start * self.slice_objects, span.stop * self.slice_objects)

    def filled(self):
        return range(len(self.generations))

    def by_generation(self, span):
        for generation, group in itertools.groupby(span, self.generations.__getitem__):
            numbers = list(group)
            yield range(numbers[0], numbers[-1] + 1), generation

    @contextlib.contextmanager
    def claim(self, count, first=None):
        """Up to `count` filled slices, from `first` or from a random one."""
        def free_span():
            starts = random.choices(self.filled(), k=8) if first is None else [first]
            return next((span for start in starts if self.claimed.isdisjoint(span := self.filled()[start:start + count])), None)

        with self.changes:
            span = self.changes.wait_for(free_span)
            self.claimed.update(span)
        try:
            yield span
        finally:
            with self.changes:
                self.claimed.difference_update(span)
                self.changes.notify_all()


def shelves(scale):
    """At scale 1, they have 10 GB and a million objects. The first is the probes', and the last is coded."""
    whole = [("replicated", 1 << 10, 800000), ("versioned", 1 << 10, 200000), ("replicated", 64 << 10, 24000), ("versioned", 1 << 20, 1000),
             ("coded", 8 << 20, 760)]
    return [Shelf(bucket, size, count * scale) for bucket, size, count in whole]
