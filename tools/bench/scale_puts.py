"""The rows of scale.py that measure the data path: puts, ranges and garbage."""

import time

from cluster import Cluster
from figures import Note
from processes import KIB, MIB, Result, disk_bytes, files

SMALL = 4 * KIB
MEDIUM = 48 * KIB
LARGE = 8 * MIB
NAMES = {SMALL: "4 KiB", MEDIUM: "48 KiB", LARGE: "8 MiB"}
INFLIGHT = {SMALL: 64, MEDIUM: 64, LARGE: 8}
RANGES = 500
SETTLE_SECONDS_MAX = 60
GARBAGE_AT_REST_PERCENT = 10


def put_all(cluster: Cluster, size: int, keys: int, **options: object) -> Result:
    return cluster.load("mixed", mix="put", once=True, size=size, keys=keys, inflight=INFLIGHT[size],
                        **options).result()


def settled_written_bytes(cluster: Cluster) -> int:
    """Waits for a second with hardly any writes, so that the compaction that a load has caused counts too."""
    written = cluster.written_bytes()
    for _ in range(SETTLE_SECONDS_MAX):
        time.sleep(1)
        before, written = written, cluster.written_bytes()
        if written - before < MIB:
            break
    return written


def fill(cluster: Cluster, size: int, keys: int, note: Note) -> None:
    """Puts new keys in scattered order. Small ones are put in ninths, to show how the rate changes."""
    name = f"{NAMES[size]} puts"
    steps = 9 if size == SMALL else 1
    written = settled_written_bytes(cluster)
    results = []
    for step in range(steps):
        begin, end = keys * step // steps, keys * (step + 1) // steps
        results.append(put_all(cluster, size, keys, skip=begin, operations=end - begin))
        if steps > 1:
            note(f"{name}: per second, up to {end:,} objects", results[-1]["operations_per_second"])
    if steps > 1:
        note(f"{name}: rate of the last ninth against the first",
             results[-1]["operations_per_second"] / results[0]["operations_per_second"])
    note(f"{name}: MB/s", keys * size / 1e6 / sum(result["seconds"] for result in results))
    note(f"{name}: longest wait, s", max(result["max_us"] for result in results) / 1e6)
    note(f"{name}: bytes written per byte and replica",
         (settled_written_bytes(cluster) - written) / (keys * size * len(cluster.workers())))


def ranges(cluster: Cluster, keys: int, note: Note) -> None:
    before = sum(cluster.read_bytes().values())
    result = cluster.load(mix="range", filled=True, size=LARGE, keys=keys, inflight=8, operations=RANGES).result()
    note("4 KiB range: KiB read by the nodes", (sum(cluster.read_bytes().values()) - before) / RANGES / KIB)
    note("4 KiB range: per second", result["operations_per_second"])


def garbage_percent(cluster: Cluster, live_bytes: int) -> float:
    """Of the fullest node: the space of its SST files and value log beyond the live values."""
    used = max(disk_bytes([*map(str, store.glob("*.sst")), *files(store / "values")])
               for store in cluster.directory.glob("node-*/store"))
    return 100 * (used / live_bytes - 1)


def garbage(cluster: Cluster, keys: int, rest_seconds: int, note: Note) -> None:
    """Overwrites as many random keys as there are, then deletes a quarter of them and waits."""
    peak = garbage_percent(cluster, keys * MEDIUM)
    with cluster.load(mix="put", size=MEDIUM, keys=keys, operations=keys) as load:
        while load.is_running():
            time.sleep(0.25)
            peak = max(peak, garbage_percent(cluster, keys * MEDIUM))
        result = load.result()
    note("48 KiB overwrites: MB/s", result["megabytes_per_second"])
    note("48 KiB overwrites: longest wait, s", result["max_us"] / 1e6)
    note("garbage: peak under load, % of live bytes", peak)

    cluster.load(mix="delete", filled=True, once=True, size=MEDIUM, keys=keys // 4).result()
    began = time.monotonic()
    while ((percent := garbage_percent(cluster, (keys - keys // 4) * MEDIUM)) > GARBAGE_AT_REST_PERCENT
           and time.monotonic() - began < rest_seconds):
        time.sleep(0.5)
    note("garbage: at rest, % of live bytes", percent)
    note("garbage: seconds of rest", time.monotonic() - began)
