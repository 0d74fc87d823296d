#!/usr/bin/env -S python3 -B
"""Measures the longest pause that a client on a surviving host sees after a fault, idle and on full links (README.md)."""

import math
import signal
import statistics
import sys
import time

import options
import sandbox
from cluster import Cluster, send_signal
from generator import Generator, Load
from namespaces import HOSTS
from network import Network
from oracle import SATURATED
from resources import KIB, MIB
from waiting import Failure

MBIT = 100
UPLOADERS = 9
PROBES_PER_SECOND = 200  # half of them puts, so each of the 64 chains gets several in a second
FILL_SECONDS_MAX = 10
BEFORE_SECONDS = 1.5
AFTER_SECONDS = 2  # of new requests; those that wait are followed to their end
ROW = "{:<26}{:>20}{:>20}{:>18}{:>10}{:>16}  {}"
HEADING = ROW.format("fault", "put s: median, max", "get s: median, max", "before: put, get", "link use", "evicted before",
                     "each run: put/get")


def kill_node(cluster, victim, _other):
    send_signal([cluster.node_worker(victim)], signal.SIGKILL)


def stop_host(cluster, victim, _other):
    pids = cluster.network.processes(victim)
    cluster.network.isolate(victim)
    send_signal(pids, signal.SIGSTOP)


def cut_link(cluster, victim, other):
    cluster.network.cut_nodes(victim, other)


# The function, and whether its victim has the leading master.
FAULTS = {
    "killed-node": (kill_node, False),
    "dead-host": (stop_host, False),
    "dead-leader-host": (stop_host, True),
    "cut-link": (cut_link, False),
}


def longest_wait(responses, operation, since, until):
    """Of the requests that were open in this period, up to its end. A failed request is repeated, and its wait goes on."""
    waits = [(response.start, response.end if response.outcome == "ok" else math.inf) for response in responses
             if response.operation == operation and response.outcome in ("ok", "NoResponse")]
    return max((min(end, until) - start for start, end in waits if start < until and end >= since), default=math.inf)


def link_usage(cluster, seconds):
    """The share of its rate that the busiest link carries in the next seconds."""
    before, since = cluster.network.carried_bytes(), time.monotonic()
    time.sleep(seconds)
    most = max(new - old for old, new in zip(before, cluster.network.carried_bytes(), strict=True))
    return most * 8 / (MBIT * 1e6) / (time.monotonic() - since)


def measure(cluster, program, fault, is_full):
    inject, hits_leader = FAULTS[fault]
    followers = cluster.followers()
    leading = next(host for host in HOSTS if host not in followers)
    victim, other, client = (leading, *followers) if hits_leader else (*followers, leading)
    probe = Generator(program, Load("mixed", KIB, stored=256), [client])
    uploads = Generator(program, Load("put", 8 * MIB))
    probe.store()
    cluster.network.shape(MBIT)
    try:
        start = time.monotonic()
        if is_full:
            uploads.start(UPLOADERS, 600)
            while link_usage(cluster, 0.3) < SATURATED and time.monotonic() < start + FILL_SECONDS_MAX:
                pass
        probe.start(3000, 10, rate=PROBES_PER_SECOND, retries=True)
        usage = link_usage(cluster, BEFORE_SECONDS)
        injected = time.monotonic()
        inject(cluster, victim, other)
        time.sleep(AFTER_SECONDS)
        probe.end_arrivals()
        responses = probe.finish()
    finally:
        uploads.abandon()
        probe.abandon()
        cluster.network.restore()
    evicted = {event["chain"] for event in cluster.events(start)
               if event["event"] == "chain-active" and event["time"] < injected and int(event["members"]) < len(HOSTS)}
    return {"usage": usage, "evicted": len(evicted),
            **{operation: longest_wait(responses, operation, injected, math.inf) for operation in ("put", "get")},
            **{f"{operation} before": longest_wait(responses, operation, 0, injected) for operation in ("put", "get")}}


def row(name, runs):
    def median(figure):
        return statistics.median(run[figure] for run in runs)

    return ROW.format(name, *(f"{median(figure):.2f}, {max(run[figure] for run in runs):.2f}" for figure in ("put", "get")),
                      f"{median('put before'):.2f}, {median('get before'):.2f}", f"{median('usage'):.0%}",
                      sum(run["evicted"] for run in runs), " ".join(f"{run['put']:.2f}/{run['get']:.2f}" for run in runs))


def main():
    parser = options.parser(__doc__)
    parser.add_argument("--repeat", type=int, default=2, metavar="N", help="runs of each row, each with a new cluster")
    parser.add_argument("--keep-logs", action="store_true")
    chosen = options.parse(parser)
    rows = [(name, fault, links == "full") for fault in FAULTS for links in ("idle", "full")
            if chosen.only.search(name := f"{fault}/{links}")]
    if not rows or chosen.repeat < 1:
        parser.error(f"nothing to run; the rows are FAULT/idle and FAULT/full for {', '.join(FAULTS)}")
    work = sandbox.enter()
    network = Network(chosen.delay)
    status = 0
    print(HEADING, flush=True)
    for name, fault, is_full in rows:
        runs = []
        for number in range(chosen.repeat):
            cluster = Cluster(chosen.programs, network, work)
            try:
                cluster.start()
                runs.append(measure(cluster, chosen.generator, fault, is_full))
                has_failed = math.inf in (runs[-1]["put"], runs[-1]["get"])
            except Failure as failure:
                print(f"{name:<26}FAILED: {failure}", flush=True)
                has_failed = True
            if has_failed or chosen.keep_logs:
                cluster.keep_logs(work / f"{name.replace('/', '-')}-{number + 1}")
            status |= has_failed
            cluster.stop()
        if runs:
            print(row(name, runs), flush=True)
    return status


if __name__ == "__main__":
    sys.exit(main())
