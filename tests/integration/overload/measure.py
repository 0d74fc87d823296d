"""Runs one cell: peak, overload, recovery, and reading back."""

import contextlib
import datetime
import math
import time

from cluster import REPLICAS, replica_counts
from generator import Generator, Load, failures, successes, throughput
from machine import Machine
from oracle import MEMORY_MAX, RECOVERY_SECONDS_MAX, Phase, Result, follow_replicas
from resources import KIB, MIB
from sandbox import lift_limits
from waiting import Failure

OVERLOAD = 3  # times the peak
STEP_SECONDS = 1.5
OVERLOAD_SECONDS = 5
QUEUED_SECONDS = 3  # the work that may be outstanding during the overload
OUTSTANDING_MAX = 3072
PROBE_SECONDS = 0.4
CONTROL_SECONDS = 20
PEAK_MISSED = 1.3  # an overload that achieves this much of the peak shows that the peak is higher


def upper_quartile(values):
    return sorted(values)[len(values) * 3 // 4]


def count_evictions(cluster, start, since, removed_replicas):
    """follow_replicas() for the time since the status `start`."""
    end = cluster.await_status("the masters answer", lambda status: status["chains"])
    epochs = {chain["chain"]: chain["epoch"] for chain in start["chains"]}
    final_epochs = {chain["chain"]: chain["epoch"] for chain in end["chains"]}
    changes = []
    for event in cluster.events(since):
        if event["event"] == "chain-active" and epochs[chain := int(event["chain"])] < int(event["epoch"]):
            epochs[chain] = int(event["epoch"])
            changes.append((event["time"], chain, int(event["members"])))
    unlogged = {chain: count for chain, count in replica_counts(end).items() if final_epochs[chain] > epochs[chain]}
    return follow_replicas(dict.fromkeys(epochs, REPLICAS - removed_replicas), changes, unlogged)


class Measurement:
    def __init__(self, cell, cluster, program, length):
        self.cell = cell
        self.cluster = cluster
        self.length = length
        self.generator = Generator(program, cell.load)
        self.probe = Generator(program, Load("put", KIB))  # a put needs every node, link and disk
        self.cold = Generator(program, Load("get", MIB, int(cell.resource.backlog_bytes * length) // MIB, "cold"))
        self.result = Result(is_cpu_limited=cell.resource.limits_cpu)
        self.needs_control = False  # latency stayed high, and the job was still running

    def keep_cold(self):
        # Dropping a file's cache also writes its dirty pages, and this process is not throttled.
        if self.cell.load.kind in ("get", "list"):
            self.cell.resource.drop_caches(self.cluster)

    def latency(self):
        """The upper quartile for small puts, one at a time through each gateway."""
        self.probe.start(3, PROBE_SECONDS)
        responses = self.probe.finish()
        return upper_quartile([response.end - response.start if response.outcome == "ok" else math.inf for response in responses])

    def run_load(self, outstanding, seconds, rate=0):
        self.keep_cold()
        machine = Machine()
        samples = []
        start = time.monotonic()

        def sample():
            self.keep_cold()
            now = time.monotonic()
            if now < start + seconds or len(samples) < 2:
                samples.append((now, self.cell.resource.usage(self.cluster)))
                machine.sample()

        self.generator.start(outstanding, seconds, rate=rate)
        responses = self.generator.finish(sample)
        while len(samples) < 2:
            sample()
        (since, before), (until, after) = samples[len(samples) // 4], samples[-1]
        usage = max(new - old for old, new in zip(before, after, strict=True)) / (until - since)
        return Phase(throughput(responses, seconds), usage, machine.busy, machine.speed)

    def find_peak(self):
        """Closed loops with ever more clients, until they keep a queue of 0.3 s or the time is used up."""
        seconds = STEP_SECONDS * self.length
        deadline = time.monotonic() + 2.8 * seconds
        clients = 6
        while True:
            step = self.run_load(clients, seconds)
            if step.throughput > self.result.peak.throughput:
                self.result.peak = step
            wanted = min(max(round(self.result.peak.throughput * 0.1) * 3, 12), 384)
            if wanted < 1.5 * clients or time.monotonic() > deadline:
                return
            clients = wanted

    def overload(self):
        """Returns when the admitted work has drained, with the time of the last response."""
        peak = self.result.peak.throughput
        outstanding = min(max(round(peak * QUEUED_SECONDS * self.length), 12), OUTSTANDING_MAX)
        self.result.overloaded = self.run_load(outstanding, OVERLOAD_SECONDS * self.length, rate=max(OVERLOAD * peak, 1))
        return max(response.end for response in self.generator.responses)

    def recover(self, drained, normal):
        result = self.result
        result.normal_latency = normal
        while not result.latencies or (result.recovery_seconds == math.inf and time.monotonic() - drained <= RECOVERY_SECONDS_MAX):
            result.latencies.append((time.monotonic() - drained, self.latency()))
        self.needs_control = result.recovery_seconds == math.inf and self.cell.job is not None and self.is_job_at_work()

    def is_job_at_work(self):
        """A rebuild of fragments can end before the resync of the same node."""
        status = self.cluster.status()
        return self.cell.job.is_running(status) or min(replica_counts(status).values()) < REPLICAS

    def note_job(self, when):
        with contextlib.suppress(Failure):  # masters that do not answer have other consequences, which are judged
            if self.cell.job and not self.result.notes and not self.cell.job.is_running(self.cluster.status()):
                self.result.notes.append(f"the job ended {when}")

    def lift(self):
        self.cluster.network.restore()
        lift_limits(self.cluster.live.parent)

    def judge_replicas(self, start, since):
        result = self.result
        removed = self.cell.job.removed_replicas if self.cell.job else 0
        result.evictions, periods, result.fewest_replicas = count_evictions(self.cluster, start, since, removed)
        writes = [response.end for response in successes(self.generator.responses + self.probe.responses)
                  if response.operation in ("put", "transaction")]
        result.writes_below = sum(any(begin <= end < until for begin, until in periods) for end in writes)

    def keep_responses(self, file):
        offset = time.time() - time.monotonic()
        with file.open("w") as output:
            for name, generator in (("load", self.generator), ("probe", self.probe)):
                for operation, number, start, end, outcome in generator.responses:
                    clock = datetime.datetime.fromtimestamp(start + offset, datetime.UTC).strftime("%T.%f")[:-3]
                    print(f"{name} {operation} {number} start={clock} seconds={end - start:.3f} {outcome}", file=output)

    def begin(self):
        cell, cluster = self.cell, self.cluster
        self.generator.store()
        if cell.job:
            self.cold.store()
            cell.job.prepare(cluster)
        cell.resource.limit(cluster)
        if cell.job:
            cell.job.begin(cluster)

    def await_replicas(self):
        return self.cluster.await_status("every chain has all its replicas", lambda status: set(replica_counts(status).values()) == {REPLICAS})

    def control(self):
        """The latency beside the job without any load. It rises as an erased node joins chains, and puts reach its busy disk."""
        self.await_replicas()
        try:
            self.begin()
            deadline = time.monotonic() + CONTROL_SECONDS * self.length
            latencies = [self.latency()]
            while self.is_job_at_work() and time.monotonic() < deadline:
                latencies.append(self.latency())
        finally:
            self.lift()
        if math.inf in latencies:
            raise Failure("small puts fail without any load")
        return upper_quartile(latencies)

    def run(self):
        cell, cluster, result = self.cell, self.cluster, self.result
        since = time.monotonic()
        start = self.await_replicas()
        try:
            self.begin()
            began = time.monotonic()
            cluster.reset_peak_memory()
            normal = self.latency()
            if normal == math.inf:
                raise Failure("small puts fail without any load")
            self.find_peak()
            self.note_job("before the overload")
            drained = self.overload()
            if result.ratio > PEAK_MISSED:
                result.peak = result.overloaded
                drained = self.overload()
            self.recover(drained, normal)
            self.note_job("before the recovery")
            if result.ratio > PEAK_MISSED:
                result.notes.append(f"the load was only {OVERLOAD / result.ratio:.1f} times what was carried")
            result.memory = {program: cluster.peak_memory(program) for program in MEMORY_MAX}
        finally:
            self.generator.abandon()
            self.lift()
        self.judge_replicas(start, since)
        result.failures = failures(self.generator.responses + self.probe.responses)
        result.unreadable = self.generator.read_back() + self.probe.read_back()
        if cell.job:
            result.unreadable += self.cold.each("get-these", range(self.cold.load.stored))
        result.exits = sum(event["event"] == "process_exited" for event in cluster.events(began))
        return result
