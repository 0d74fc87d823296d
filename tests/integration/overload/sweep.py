#!/usr/bin/env -S python3 -B
"""Saturates one resource of a three-host cluster at a time, and checks that load alone does no harm (README.md)."""

import math
import random
import shutil
import sys
import time

import options
import sandbox
from cluster import Cluster
from measure import Measurement
from network import Network
from oracle import SATURATED, violations
from resources import MIB
from table import CELLS
from waiting import Failure

REUSED_BYTES_MAX = 768 * MIB  # on one host; the data is in memory
ROW = "{:<28}{:>8}{:>8}{:>6}{:>6}{:>9}{:>8}{:>7}{:>10}{:>9}{:>10}{:>8}{:>5}  {}"
HEADING = ROW.format("cell", "peak/s", "3x /s", "ratio", "speed", "SlowDown", "evicted", "below", "MiB n/gw", "recovery",
                     "saturated", "machine", "s", "verdict")


def row(cell, result, seconds, verdict):
    overloaded = result.overloaded
    return ROW.format(
        cell.name, f"{result.peak.throughput:.1f}", f"{overloaded.throughput:.1f}", f"{result.ratio:.2f}", f"{result.speed:.2f}",
        result.failures["SlowDown"], result.evictions, result.writes_below,
        "/".join(str(result.memory.get(program, 0) // MIB) for program in ("catena-node", "catena-gateway")),
        "never" if result.recovery_seconds == math.inf else f"{result.recovery_seconds:.1f} s",
        f"{'yes' if overloaded.usage >= SATURATED else 'no'} {overloaded.usage:4.0%}", f"{overloaded.machine_busy:.0%}",
        f"{seconds:.0f}", verdict + "".join(f" ({note})" for note in result.notes))


class Sweep:
    def __init__(self, chosen, work):
        self.options = chosen
        self.work = work
        self.network = Network(chosen.delay)
        self.cluster = None
        self.failed = []
        self.unsaturated = []

    def discard_cluster(self):
        if self.cluster:
            self.cluster.stop()
        self.cluster = None

    def provide_cluster(self, cell):
        if self.cluster and (self.cluster.has_block_devices != cell.resource.needs_block_devices
                             or self.cluster.used_bytes() > REUSED_BYTES_MAX):
            self.discard_cluster()
        if not self.cluster:
            self.cluster = Cluster(self.options.programs, self.network, self.work, cell.resource.needs_block_devices)
            self.cluster.start()

    def measurement(self, cell):
        self.provide_cluster(cell)
        return Measurement(cell, self.cluster, self.options.generator, self.options.length)

    def measure(self, cell, logs):
        measurement = self.measurement(cell)
        result = measurement.run()
        if violations(result):
            measurement.keep_responses(self.cluster.live / "responses.log")
            self.cluster.keep_logs(logs)
        if measurement.needs_control:
            self.discard_cluster()
            result.normal_latency = self.measurement(cell).control()
            result.notes.append(f"with the job alone, puts take {result.normal_latency:.3f} s")
            if not violations(result):
                shutil.rmtree(logs)
        return result

    def run(self, cell):
        start = time.monotonic()
        logs = self.work / cell.name.replace("/", "-")
        try:
            result = self.measure(cell, logs)
        except Failure as failure:
            problems = [str(failure)]
            self.cluster.keep_logs(logs)
            print(f"{cell.name:<28}FAILED: {failure}", flush=True)
        else:
            problems = violations(result)
            print(row(cell, result, time.monotonic() - start, "FAILED: " + "; ".join(problems) if problems else "ok"), flush=True)
            if result.overloaded.usage < SATURATED:
                self.unsaturated.append(cell.name)
        if problems:
            self.failed.append(cell.name)
        if problems or cell.job:  # the masters remember failures, and a job changes what the cluster stores
            self.discard_cluster()


def main():
    parser = options.parser(__doc__)
    parser.add_argument("--sample", type=int, metavar="N", help="run N of the cells, chosen by the seed")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--length", type=float, default=1, metavar="FACTOR", help="lengthen loads, queues and jobs by this factor")
    parser.add_argument("--list", action="store_true", help="only print the names of the cells")
    chosen = options.parse(parser)
    cells = [cell for cell in CELLS if chosen.only.search(cell.name)]
    if chosen.sample is not None:
        cells = sorted(random.Random(chosen.seed).sample(cells, max(min(chosen.sample, len(cells)), 0)), key=CELLS.index)
    if not cells or chosen.length < 1:
        parser.error("no cell is chosen, or --length is below 1; --list names the cells")
    if chosen.list:
        print("\n".join(cell.name for cell in cells))
        return 0
    sweep = Sweep(chosen, sandbox.enter())
    for reason in sorted({cell.resource.missing() for cell in cells} - {None}):
        print(f"SKIPPED: {reason}")
    cells = [cell for cell in cells if cell.resource.missing() is None]
    print(HEADING, flush=True)
    for cell in cells:
        sweep.run(cell)
    sweep.discard_cluster()
    print(f"not saturated: {', '.join(sweep.unsaturated) or 'none'}")
    print(f"{len(cells)} cells, {len(sweep.failed)} failed{': ' if sweep.failed else ''}{', '.join(sweep.failed)}")
    return 1 if sweep.failed else 0 if cells else 77


if __name__ == "__main__":
    sys.exit(main())
