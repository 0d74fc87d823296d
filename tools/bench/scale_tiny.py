"""The row of scale.py that measures one node with very many objects. tests/cost/bulk_load.c writes them."""

import argparse
import json
import time

from cluster import BUCKET, Cluster
from figures import Note, require_space
from processes import KIB, Failure, counter, disk_bytes, evict, files, run

SIZE = 16
DISK_BYTES_PER_OBJECT = 110
FIRST_BUCKET_ID = 1
FIRST_GETS = 2000


def bulk_load(cluster: Cluster, objects: int) -> None:
    loader = cluster.programs.parent / "tests" / "bulk_load"
    if not loader.exists():
        raise Failure(f"{loader} is missing; configure with -DCATENA_TESTS=ON, and build the target bulk_load")
    require_space(cluster.directory, objects * DISK_BYTES_PER_OBJECT + 1e9)
    cluster.create(nodes=1, replicas=1)
    cluster.stop("node-1")
    run(loader, cluster.directory / "node-1", cluster.uuid, FIRST_BUCKET_ID, objects)


def start(cluster: Cluster, name: str, note: Note) -> None:
    evict(cluster.directory)
    began = time.monotonic()
    note(f"tiny: {name}, seconds", cluster.start_node(1))
    note(f"tiny: {name}, MB read", cluster.read_bytes()[1] / 1e6)
    cluster.wait_replicated()
    note(f"tiny: {name}, seconds until all chains serve", time.monotonic() - began)


def measure(cluster: Cluster, options: argparse.Namespace, note: Note) -> None:
    if (cluster.directory / "node-1").exists():
        cluster.start_master(1)
        cluster.wait_until("the master", cluster.status)
    else:
        bulk_load(cluster, options.tiny_objects)
    start(cluster, "start", note)
    objects = json.loads(cluster.catena("du", BUCKET, "--json"))["items"][0]["objects"]
    if objects != options.tiny_objects:
        raise Failure(f"{cluster.directory} holds {objects} objects, not {options.tiny_objects}; "
                      "set --tiny-objects, or delete the directory")
    note("tiny: objects", objects)
    note("tiny: GB on disk", disk_bytes(files(cluster.directory / "node-1")) / 1e9)

    # The first read of each SST file costs far more than later ones.
    first = cluster.load(mix="get", filled=True, size=SIZE, keys=objects, operations=FIRST_GETS).result()
    note(f"tiny: the first {FIRST_GETS:,} gets, seconds", first["seconds"])
    seconds = f"{options.seconds}s"
    for operation in ("get", "put"):
        before = cluster.read_bytes()[1]
        result = cluster.load(mix=operation, filled=True, size=SIZE, keys=objects, seconds=seconds).result()
        note(f"tiny: random {operation}s per second", result["operations_per_second"])
        note(f"tiny: KiB read per {operation}", (cluster.read_bytes()[1] - before) / KIB / result["operations"])
    note("tiny: keys listed per second", cluster.load("list", seconds=seconds).result()["operations_per_second"])
    note("tiny: peak memory of the node, MiB", counter(cluster.workers().values(), "status", "VmHWM") / KIB)

    cluster.kill("node-1")
    start(cluster, "start after a crash", note)
    if options.tiny_scrub:
        began = time.monotonic()
        cluster.catena("admin", "scrub", "--wait", "--rate", "1GiB")
        note("tiny: scrub without findings, seconds", time.monotonic() - began)
    cluster.stop("node-1")
