"""The rows of scale.py that measure operations on a filled cluster: restart, repair and upgrade."""

import argparse
import json
import shutil
import time

from cluster import Cluster
from figures import Note
from processes import Failure, Load
from scale_puts import INFLIGHT, SMALL

Stored = dict[int, int]  # the number of objects of each size
NEW_KEYS = {"size": SMALL, "first_key": 10**8, "keys": 10**8, "once": True}


def bytes_of(stored: Stored) -> int:
    return sum(size * keys for size, keys in stored.items())


def wait_removed(cluster: Cluster, node: int) -> None:
    cluster.wait_until(f"the failover from node {node}", lambda: all(
        member["node"] != node for chain in cluster.status()["chains"] for member in chain["members"]))


def restart(cluster: Cluster, note: Note) -> None:
    """A node stops, misses one put, and starts again."""
    cluster.wait_replicated()
    cluster.stop("node-2")
    wait_removed(cluster, 2)
    cluster.load(mix="put", size=SMALL, keys=1, once=True).result()
    before = sum(cluster.read_bytes().values())
    began = time.monotonic()
    note("start: seconds", cluster.start_node(2))
    note("start: MB read", cluster.read_bytes()[2] / 1e6)
    cluster.wait_replicated()
    note("restart after one missed put: seconds until fully replicated", time.monotonic() - began)
    note("restart after one missed put: MB read by all nodes", (sum(cluster.read_bytes().values()) - before) / 1e6)


def clients(cluster: Cluster, stored: Stored, rate: int, **options: object) -> Load:
    return cluster.load("mixed", mix="put=1,get=4", filled=True, size=SMALL, keys=stored[SMALL], rate=rate, **options)


def are_tails_balanced(cluster: Cluster) -> bool:
    """Tails are the sources of a repair, and a node that has just returned is the tail of all its chains."""
    tails = [chain["members"][-1]["node"] for chain in cluster.status()["chains"]]
    return max(map(tails.count, tails)) <= len(tails) / 3 + 2


def repair(cluster: Cluster, stored: Stored, options: argparse.Namespace, note: Note) -> None:
    """A node dies, and an empty one replaces it. The failover itself is not part of the measurement."""
    cluster.wait_until("balanced roles", lambda: cluster.is_replicated() and are_tails_balanced(cluster))
    healthy = clients(cluster, stored, options.rate, seconds=f"{options.seconds}s").result()
    note("repair: clients' p99 before, ms", healthy["p99_us"] / 1e3)
    cluster.kill("node-3")
    wait_removed(cluster, 3)
    shutil.rmtree(cluster.directory / "node-3")
    cluster.wait_until("the removal of node 3", lambda: cluster.catena("admin", "node-remove", 3) is not None)
    before = cluster.read_bytes()
    with clients(cluster, stored, options.rate) as load:
        cluster.start_node(4)
        began = time.monotonic()
        cluster.wait_replicated()
        seconds = time.monotonic() - began
        during = load.finish()
    read = [count - before[node] for node, count in cluster.read_bytes().items() if node in before]
    note("repair: clients' p99 during, ms", during["p99_us"] / 1e3)
    note("repair: MB/s", bytes_of(stored) / 1e6 / seconds)
    note("repair: objects/s", sum(stored.values()) / seconds)
    note("repair: share read by the busier of two sources", max(read) / sum(read))


def replace_processes(cluster: Cluster, note: Note) -> None:
    for master in range(1, len(cluster.master_addresses) + 1):
        cluster.stop(f"master-{master}")
        cluster.start_master(master)
        cluster.wait_replicated()
    for step, node in enumerate(cluster.workers(), 1):
        began = time.monotonic()
        cluster.stop(f"node-{node}")
        before = sum(cluster.read_bytes().values())
        cluster.start_node(node)
        cluster.wait_replicated()
        note(f"upgrade: node {step}, seconds", time.monotonic() - began)
        note(f"upgrade: node {step}, MB read by all nodes", (sum(cluster.read_bytes().values()) - before) / 1e6)


def raise_feature_level(cluster: Cluster) -> int:
    level: int = json.loads(cluster.catena("version", "--json"))["features"]

    def is_raised() -> bool:
        if cluster.status()["features"] == level:
            return True
        cluster.catena("admin", "set", "features", level)
        return False

    cluster.wait_until(f"feature level {level}", is_raised)
    return level


def upgrade(cluster: Cluster, stored: Stored, options: argparse.Namespace, note: Note) -> None:
    """Follows docs/guides/upgrade.md while clients read, overwrite and add objects. Then reads every object back."""
    cluster.programs = options.bin
    with (clients(cluster, stored, options.rate // 2) as mixed,
          cluster.load("mixed", mix="put", rate=options.rate // 2, **NEW_KEYS) as writer):
        began = time.monotonic()
        replace_processes(cluster, note)
        note("upgrade: feature level reached", raise_feature_level(cluster))
        note("upgrade: seconds in all", time.monotonic() - began)
        time.sleep(options.seconds)  # the load goes on in the new formats
        results = [mixed.finish(), writer.finish()]
    note("upgrade: clients' operations, none failed", sum(result["operations"] for result in results))
    note("upgrade: clients' p99, ms", max(result["p99_us"] for result in results) / 1e3)
    note("upgrade: clients' longest wait, s", max(result["max_us"] for result in results) / 1e6)
    added = results[1]["operations"]
    if added == 0:
        raise Failure("no object was added during the upgrade")
    cluster.load("mixed", mix="get", filled=True, operations=added, **NEW_KEYS).result()
    for size, keys in stored.items():
        cluster.load(mix="get", filled=True, once=True, size=size, keys=keys, inflight=INFLIGHT[size]).result()
    cluster.wait_until("a healthy cluster", lambda: cluster.catena("status", "--check"))
    note("upgrade: objects read back and verified", added + sum(stored.values()))
