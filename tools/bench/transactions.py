"""What transactions, snapshots and renames cost, compared with plain requests in paired rounds.

Every cluster has three masters, three nodes and three replicas on loopback. The default run takes about three minutes.
"""

import argparse
import contextlib
import os
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import figures
from cluster import BUCKET, Cluster
from processes import MIB, Result

OTHER_BUCKET = "other"
TRANSACTION_KEYS = 32  # that catena-bench uses for each transaction in flight
PAUSE_CHAINS = 64
PAUSE_RATE = 500  # puts per second, so one is due within 2 ms of the start of a pause


@dataclass
class Bench:
    options: argparse.Namespace
    table: figures.Table

    @contextlib.contextmanager
    def cluster(self, directory: Path, chains: int | None = None) -> Iterator[Cluster]:
        with Cluster(directory, self.options.bin, self.options.bin, masters=3) as cluster:
            cluster.create(nodes=3, replicas=3, chains=chains)
            cluster.catena("mb", OTHER_BUCKET)
            yield cluster

    def timed(self, cluster: Cluster, only: str, **options: object) -> Result:
        return cluster.load(only, seconds=f"{self.options.seconds}s", **options).result()

    def compare(self, rows: dict[str, str], baseline: Callable[[], Result], measured: Callable[[], Result]) -> None:
        """Runs both in turns. `rows` maps the title of a row to a field of their results."""
        sides = [("baseline", baseline), ("measured", measured)]
        for number in range(self.options.rounds):
            results = {side: run() for side, run in (sides[::-1] if number % 2 else sides)}
            for title, field in rows.items():
                for side, _ in sides:
                    self.table.note(side, title, results[side][field] / (1000 if field.endswith("_us") else 1))
                self.table.note("ratio", title, results["measured"][field] / results["baseline"][field])


def put_each(cluster: Cluster, keys: int, **options: object) -> Result:
    return cluster.load("mixed", mix="put", keys=keys, once=True, **options).result()


def transactions(bench: Bench, directory: Path) -> None:
    with bench.cluster(directory) as cluster:
        put_each(cluster, bench.options.keys)  # warms the nodes up
        for inflight, rows in (
            (1, {"one put, two keys in two chains: ms (target: ratio <= 2.5)": "p50_us"}),
            (64, {"puts, transactions, 64 in flight: per s (target: ratio >= 0.2)": "operations_per_second"}),
        ):
            load = partial(bench.timed, cluster, inflight=inflight, keys=inflight * TRANSACTION_KEYS)
            bench.compare(rows, partial(load, "put"), partial(load, "txn"))
        note = partial(bench.table.note, "measured")
        for _ in range(bench.options.rounds):
            result = bench.timed(cluster, "txn-contended")
            note("16 writers on 10 keys: commits of the slowest (target: > 0)", result["fewest_commits"])
            note("16 writers on 10 keys: commits of the average one", result["operations"] / result["inflight"])
            note("16 writers on 10 keys: commits per s", result["operations_per_second"])
            note("16 writers on 10 keys: longest transaction, ms", result["max_us"] / 1000)


def snapshots(bench: Bench, directory: Path) -> None:
    """Two clusters get the same writes, and one takes snapshots between them."""
    keys, count = bench.options.keys, bench.options.snapshots
    with bench.cluster(directory / "plain") as plain, bench.cluster(directory) as snapshotted:
        def take_snapshot() -> None:
            snapshotted.catena("snapshot", "create", BUCKET, time.monotonic_ns())

        def overwrite_after_snapshot() -> Result:
            take_snapshot()
            return put_each(snapshotted, keys)

        for cluster in (plain, snapshotted):
            put_each(cluster, keys)
        for _ in range(count):
            for cluster in (plain, snapshotted):
                cluster.load(mix="put", keys=keys, operations=keys // 100).result()
            take_snapshot()
        for name in ("get", "put"):
            load = partial(bench.timed, only=name, keys=keys, filled=True)
            bench.compare({f"{name}s with 0, {count} snapshots: per s (target: ratio >= 0.9)": "operations_per_second"},
                          partial(load, plain), partial(load, snapshotted))
        bench.compare({"puts that each replace what a snapshot shows: per s": "operations_per_second"},
                      partial(put_each, plain, keys), overwrite_after_snapshot)


def pause(bench: Bench, directory: Path) -> None:
    """The longest put in each of two buckets, without and with snapshots of the first."""
    with bench.cluster(directory, PAUSE_CHAINS) as cluster:
        def longest_puts(with_snapshots: bool) -> Result:
            load = partial(cluster.load, "put", rate=PAUSE_RATE, seconds=f"{bench.options.seconds}s")
            with load(bucket=BUCKET) as same, load(bucket=OTHER_BUCKET) as other:
                if with_snapshots:
                    bench.timed(cluster, "snapshot")
                return {"same_us": same.result()["max_us"], "other_us": other.result()["max_us"]}

        put_each(cluster, bench.options.keys)
        bench.compare({f"longest put during snapshots, {PAUSE_CHAINS} chains: ms (target: < 250)": "same_us",
                       "longest put in another bucket meanwhile: ms": "other_us"},
                      partial(longest_puts, False), partial(longest_puts, True))


def creation(bench: Bench, directory: Path) -> None:
    objects = bench.options.objects
    with bench.cluster(directory / "few") as few, bench.cluster(directory) as many:
        put_each(few, 10, size=16)
        put_each(many, objects, size=16, inflight=1024)
        bench.compare({f"creating a snapshot of 10, {objects} objects: ms": "p50_us"},
                      partial(bench.timed, few, "snapshot"), partial(bench.timed, many, "snapshot"))


def rename(bench: Bench, directory: Path) -> None:
    mebibytes = max(1, bench.options.rename_size // MIB)
    figures.require_space(directory, (4 + 6 * bench.options.rounds) * mebibytes * MIB)
    path = directory / "value"
    with path.open("wb") as file:
        for _ in range(mebibytes):
            file.write(os.urandom(MIB))
        os.fsync(file.fileno())
    names = [f"{BUCKET}/here", f"{BUCKET}/there"]
    with bench.cluster(directory) as cluster:
        def command(*arguments: object) -> Result:
            began = time.monotonic()
            cluster.catena(*arguments)
            return {"seconds": time.monotonic() - began}

        def move() -> Result:
            names.reverse()
            return command("mv", f"catena:{names[1]}", f"catena:{names[0]}")

        cluster.catena("put", path, names[0])
        bench.compare({f"putting, renaming {mebibytes} MiB: s": "seconds"},
                      partial(command, "put", path, f"{BUCKET}/put"), move)


ROWS = {row.__name__: row for row in (transactions, snapshots, pause, creation, rename)}


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench/transactions", description=__doc__)
    figures.add_common_options(parser, seconds=2, rounds=3)
    add = parser.add_argument
    add("--rows", type=figures.names_from(ROWS), default=list(ROWS), help=f"what to measure ({','.join(ROWS)})")
    add("--keys", type=figures.between(100, 10**7), default=10000, help="keys of the plain puts and gets (10000)")
    add("--snapshots", type=figures.between(1, 900), default=100, help="snapshots of the row snapshots (100)")
    add("--objects", type=figures.between(10, 10**8), default=100000, help="objects of the row creation (100000)")
    add("--rename-size", type=figures.size, default="256MiB", help="size of the renamed object (256MiB)")
    options = parser.parse_args()
    with figures.Table(parser, options) as table:
        for row in options.rows:
            with table.attempt(row) as directory:
                ROWS[row](Bench(options, table), directory)
    return int(table.has_failed)


if __name__ == "__main__":
    sys.exit(main())
