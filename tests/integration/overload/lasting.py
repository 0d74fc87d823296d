#!/usr/bin/env -S python3 -B
"""The long cells of the overload sweep: minutes of overload by real applications, beside small requests (README.md)."""

import itertools
import math
import os
import sys
import threading
import time
from dataclasses import dataclass

import options
import sandbox
from applications import COMMANDS, PART_BYTES, Upload
from cluster import Cluster, read_proc
from generator import Generator, Load, describe, failures
from measure import OVERLOAD, count_evictions
from namespaces import HOSTS
from network import Network
from resources import KIB, MIB, Disk, Link, Resource
from sandbox import lift_limits
from waiting import Failure, until

FILE_SECONDS = 20  # of the capacity, in a crowd
ALONE_SECONDS = 80  # the same for an application that runs alone
RUNNING_MAX = 9
RAMP_SECONDS = 30  # until the applications have started, and the load is an overload
GONE_MAX = 0.1
ROW = "{:<28}{:>8}{:>9}{:>11}{:>6}{:>10}{:>8}{:>8}{:>8}{:>8}{:>5}  {}"
HEADING = ROW.format("cell", "goodput", "SlowDown", "unanswered", "gone", "elections", "evicted", "4 KiB", "500 kB", "GET", "s", "verdict")


@dataclass(frozen=True)
class Cell:
    resource: Resource
    bytes_per_second: float
    application: str  # or "crowd": all of them in turn, at three times the capacity
    has_targets: bool = False  # for latency and goodput

    @property
    def name(self):
        return f"{self.resource.name}/{self.application}"


def link(name, mbit, is_lossy=False, **more):
    return Link(name, 0, 0, 0, mbit, is_lossy, **more), mbit * 1e6 / 8


SLOWEST = [link("10mbit", 10), link("10mbit-lossy", 10, True), (Disk("disk", 0, 0, 0, 5 * MIB, 120), 5 * MIB)]
CELLS = [
    *(Cell(*limited, "crowd") for limited in SLOWEST),
    *(Cell(*SLOWEST[0], application) for application in COMMANDS),
    *(Cell(*link(f"{mbit}mbit", mbit), "crowd", has_targets=True) for mbit in (25, 100)),
    Cell(*link("100mbit-lossy", 100, True), "crowd"),
    Cell(*link("25mbit-long-queue", 25, queue_ms=500), "crowd"),
]


def p99(generator, operation):
    times = sorted(one.end - one.start if one.outcome == "ok" else math.inf for one in generator.responses if one.operation == operation)
    return times[len(times) * 99 // 100]


def run_crowd(_cell, file, seconds, uploads):
    end = time.monotonic() + seconds
    names = list(COMMANDS)
    for number in itertools.count():
        if sum(upload.is_running() for upload in uploads) < RUNNING_MAX:
            turn = len(uploads)
            uploads.append(Upload(names[(turn + turn // len(HOSTS)) % len(names)], HOSTS[turn % len(HOSTS)], file, f"large-{number}"))
        if number >= len(HOSTS) - 1:  # every gateway has its first application at once
            time.sleep(max(min(FILE_SECONDS / OVERLOAD, end - time.monotonic()), 0))
        if time.monotonic() >= end:
            return []


def run_alone(cell, file, seconds, uploads):
    uploads.append(upload := Upload(cell.application, HOSTS[0], file, "large"))
    until(f"{cell.application} ends", lambda: not upload.is_running(), 3 * seconds)
    return [f"{cell.application} ended with status {upload.process.returncode}"] if upload.process.returncode else []


def refusals(cluster):
    """Of the applications' requests, from the gateways' access logs."""
    lines = (line for host in HOSTS for line in cluster.log(host).read_text(errors="replace").splitlines())
    return sum('path="/data/large' in line and " status=503 " in line for line in lines)


def written_bytes(cluster):
    """By one node, which stores every byte once."""
    return int(read_proc(cluster.node_worker(HOSTS[0]), "io").split("wchar:")[1].split()[0])


def measure(cell, cluster, chosen):
    """Returns the row's figures, and what is wrong."""
    is_crowd = cell.application == "crowd"
    file = cluster.live / "file"
    size = int(cell.bytes_per_second * (FILE_SECONDS if is_crowd else ALONE_SECONDS))
    file.write_bytes(os.urandom(MIB) * (size // MIB))
    small, medium = Generator(chosen.generator, Load("mixed", 4 * KIB, stored=64)), Generator(chosen.generator, Load("put", 500_000))
    small.store()
    start, since, uploads, before = cluster.status(), time.monotonic(), [], []
    ramp = threading.Timer(RAMP_SECONDS, lambda: before.append(written_bytes(cluster)))
    ramp.start()
    try:
        cell.resource.limit(cluster)
        small.start(256, 3 * chosen.seconds, rate=10)
        medium.start(32, 3 * chosen.seconds, rate=0.2)
        problems = (run_crowd if is_crowd else run_alone)(cell, file, chosen.seconds, uploads)
        ramp.join()
        seconds, stored, refused = time.monotonic() - since, written_bytes(cluster) - before[0], refusals(cluster)
        for upload in uploads:
            upload.kill()
        for generator in small, medium:
            generator.end_arrivals()
        for generator in small, medium:
            generator.finish()
        elections = sum(event["event"] == "became_leader" for event in cluster.events(since))
    finally:
        ramp.cancel()
        for upload in uploads:
            upload.kill()
        small.abandon()
        medium.abandon()
        cluster.network.restore()
        lift_limits(cluster.live.parent)
    unreadable = small.read_back() + medium.read_back()
    stored -= sum(generator.load.size for generator in (small, medium) for one in generator.responses
                  if one.operation == "put" and one.end > since + RAMP_SECONDS)
    goodput = stored / (seconds - RAMP_SECONDS) / cell.bytes_per_second
    unanswered = sum(upload.unanswered() for upload in uploads)
    gone = min(unanswered * PART_BYTES / max(stored, 1), 1)
    evictions = count_evictions(cluster, start, since, 0)[0]
    waits = p99(small, "put"), p99(medium, "put"), p99(small, "get")
    failed = failures(small.responses + medium.responses)
    del failed["SlowDown"]
    checks = [
        (elections > 0, "the masters had an election"),
        (evictions > 0, "replicas evicted"),
        (unanswered > 0, "requests were neither served nor refused in time"),
        (gone >= GONE_MAX, "too much work for clients that had gone"),
        (failed, f"small requests saw {describe(failed)}"),
        (unreadable, f"reading back: {describe(unreadable)}"),
        (any(event["event"] == "process_exited" for event in cluster.events(since)), "processes ended"),
        (cell.has_targets and (waits[0] > 2 or waits[1] > 10), "small puts took more than 2 s, or 500 kB more than 10 s"),
        (cell.has_targets and goodput < 0.8, "large uploads got less than 0.8 of the link"),
    ]
    figures = [f"{goodput:.2f}", refused, unanswered, f"{gone:.0%}", elections, evictions,
               *(f"{wait:.1f} s" for wait in waits), f"{seconds:.0f}"]
    return figures, problems + [text for is_violated, text in checks if is_violated]


def main():
    parser = options.parser(__doc__)
    parser.add_argument("--seconds", type=int, default=180, help="length of a crowd's overload")
    parser.add_argument("--list", action="store_true", help="only print the names of the cells")
    chosen = options.parse(parser)
    cells = [cell for cell in CELLS if chosen.only.search(cell.name)]
    if chosen.list:
        print("\n".join(cell.name for cell in cells))
        return 0
    work = sandbox.enter()
    for reason in sorted({cell.resource.missing() for cell in cells} - {None}):
        print(f"SKIPPED: {reason}")
    cells = [cell for cell in cells if cell.resource.missing() is None]
    network, failed = Network(chosen.delay), 0
    print(HEADING, flush=True)
    for cell in cells:
        cluster = Cluster(chosen.programs, network, work, cell.resource.needs_block_devices)
        cluster.start()
        try:
            figures, problems = measure(cell, cluster, chosen)
        except Failure as failure:
            figures, problems = ["-"] * 10, [str(failure)]
        print(ROW.format(cell.name, *figures, "FAILED: " + "; ".join(problems) if problems else "ok"), flush=True)
        if problems:
            failed += 1
            cluster.keep_logs(work / cell.name.replace("/", "-"))
        cluster.stop()
    print(f"{len(cells)} cells, {failed} failed")
    return 1 if failed else 0 if cells else 77


if __name__ == "__main__":
    sys.exit(main())
