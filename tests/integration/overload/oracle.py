"""What was measured in a cell, and the one judgement that every cell gets."""

import collections
import math
import os
from dataclasses import dataclass, field

from generator import describe
from resources import MIB

RATIO_MIN = 0.7
RECOVERY_SECONDS_MAX = 5
SATURATED = 0.8  # of the resource's limit

# docs/guides/capacity.md, "Memory". A master needs "little", so at most what a node does. A gateway has --memory, and on top of
# that the memory of transactions (docs/reference/limits.md).
MEMORY_MAX = {
    "catena-node": 512 * MIB,
    "catena-master": 512 * MIB,
    "catena-gateway": os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // 4 + 128 * MIB,
}


@dataclass(frozen=True)
class Phase:
    throughput: float = 0  # successful requests per second
    usage: float = 0  # share of the resource's limit
    machine_busy: float = 0  # share of all CPUs
    machine_speed: float = 1  # fixed work per CPU second


@dataclass
class Result:
    is_cpu_limited: bool = False  # by the cell
    peak: Phase = Phase()
    overloaded: Phase = Phase()
    normal_latency: float = 0
    latencies: list = field(default_factory=list)  # after the overload: (seconds since its last response, latency)
    failures: collections.Counter = field(default_factory=collections.Counter)
    unreadable: collections.Counter = field(default_factory=collections.Counter)
    evictions: int = 0
    writes_below: int = 0
    fewest_replicas: int = 0
    exits: int = 0
    memory: dict = field(default_factory=dict)
    notes: list = field(default_factory=list)

    @property
    def ratio(self):
        return self.overloaded.throughput / self.peak.throughput if self.peak.throughput > 0 else 0

    @property
    def recovery_seconds(self):
        return next((waited for waited, latency in self.latencies if latency <= 2 * self.normal_latency + 0.01), math.inf)

    @property
    def speed(self):
        """The share of their speed at the peak that the CPUs had under overload; 1 unless they limited both phases."""
        if not all(phase.usage >= SATURATED if self.is_cpu_limited else phase.usage < SATURATED <= phase.machine_busy
                   for phase in (self.peak, self.overloaded)):
            return 1
        return min(self.overloaded.machine_speed / self.peak.machine_speed, 1)


def follow_replicas(start, changes, end):
    """Counts evictions, and finds the periods in which some chain had fewer replicas than at the start.

    `start` and `end` map each chain to its replicas. `changes` has (time, chain, replicas) in order. Only a leader logs
    them, so one can be missing after an election; `end` catches that. Returns (evictions, periods, fewest replicas).
    """
    current = dict(start)
    evictions = 0
    fewest = min(start.values())
    periods = []
    for time, chain, replicas in [*changes, *((math.inf, chain, replicas) for chain, replicas in end.items())]:
        evictions += max(current[chain] - replicas, 0)
        fewest = min(fewest, replicas)
        current[chain] = replicas
        is_below = any(current[chain] < start[chain] for chain in start)
        was_below = bool(periods) and periods[-1][1] == math.inf
        if is_below and not was_below:
            periods.append([time, math.inf])
        elif was_below and not is_below:
            periods[-1][1] = time
    return evictions, periods, fewest


def violations(result):
    unexpected = collections.Counter({name: count for name, count in result.failures.items() if name != "SlowDown"})
    checks = [
        (result.evictions > 0, f"replicas evicted, down to {result.fewest_replicas}"),
        (result.writes_below > 0, "writes acknowledged while chains lacked replicas"),
        (result.exits > 0, f"{result.exits} processes ended"),
        *((used > MEMORY_MAX[name], f"{name} used {used // MIB} MiB") for name, used in result.memory.items()),
        (result.ratio < RATIO_MIN * result.speed, f"throughput below {RATIO_MIN} of the peak"),
        (result.recovery_seconds > RECOVERY_SECONDS_MAX, f"latency not normal within {RECOVERY_SECONDS_MAX} s"),
        (unexpected, f"clients saw {describe(unexpected)}"),
        (result.unreadable, f"reading back: {describe(result.unreadable)}"),
    ]
    return [text for is_violated, text in checks if is_violated]
