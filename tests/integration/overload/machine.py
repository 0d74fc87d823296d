"""How busy and how fast the CPUs are during a load.

A virtual CPU shares its core with other machines, and its speed can halve from one second to the next. Where the CPUs
limit the throughput, two throughputs are comparable only with the speeds at which they were measured.
"""

import os
import statistics
import time
from pathlib import Path

FIXED_WORK = 10000  # additions; about half a millisecond


def ticks():
    """The time for which all CPUs were busy, and all their time."""
    counts = [int(word) for word in Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:9]]
    return sum(counts) - counts[3] - counts[4], sum(counts)


class Machine:
    def __init__(self):
        self.ticks = []
        self.speeds = []

    def sample(self):
        """Times fixed work on the next CPU. CPU time leaves out the wait for the cluster's processes."""
        allowed = sorted(os.sched_getaffinity(0))
        os.sched_setaffinity(0, [allowed[len(self.speeds) % len(allowed)]])
        start = time.thread_time()
        sum(number * number for number in range(FIXED_WORK))
        self.speeds.append(1 / max(time.thread_time() - start, 1e-6))
        os.sched_setaffinity(0, allowed)
        self.ticks.append(ticks())

    @property
    def speed(self):
        return statistics.fmean(self.speeds)

    @property
    def busy(self):
        """The share of all CPUs, after the first quarter of the samples."""
        (busy_before, all_before), (busy, everything) = self.ticks[len(self.ticks) // 4], self.ticks[-1]
        return (busy - busy_before) / max(everything - all_before, 1)
