"""What erasure coding with 4+2 on six nodes saves and costs, in paired rounds with three replicas and with MinIO.

All requests go through S3, for objects of 8 MiB, and every byte read is verified. MinIO is left out if not installed.
"""

import argparse
import contextlib
import socket
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import figures
from cluster import Cluster
from coding_stores import DATA, Catena, CodedCatena, CodedStore, Minio, Store
from processes import LOOPBACK, MIB, Group, Load, run
from s3_servers import PEERS
from scale_puts import LARGE

RATE = "megabytes_per_second"
RATIO = "ratio"


@dataclass
class Bench:
    options: argparse.Namespace
    table: figures.Table
    replicated: Catena
    coded: CodedCatena
    coded_stores: list[CodedStore]

    @property
    def stores(self) -> list[Store]:
        return [self.replicated, *self.coded_stores]

    def compare(self, title: str, measure: Callable[[Store], float]) -> None:
        """The stores take turns, and a different one goes first in each round."""
        stores = self.stores
        for _ in range(self.options.rounds):
            values = {store: measure(store) for store in stores}
            for store in self.stores:
                self.table.note(store.name, title, values[store])
            self.table.note(RATIO, title, values[self.coded] / values[self.replicated])
            for peer in self.coded_stores[1:]:
                self.table.note("against MinIO", title, values[self.coded] / values[peer])
            stores.append(stores.pop(0))

    def compare_gets(self, title: str) -> None:
        for store in self.stores:
            store.load("get", store.keys, once=True)  # also fills the page cache
        seconds = f"{self.options.seconds}s"
        self.compare(title, lambda store: float(store.load("get", store.keys, seconds=seconds)[RATE]))


@contextlib.contextmanager
def servers(directory: Path, options: argparse.Namespace, table: figures.Table) -> Iterator[Bench]:
    """Each has a directory of its own. The logs end up in `directory`, where a failure keeps them."""
    try:
        with (Cluster(directory / "replicated", options.bin, options.bin) as replicated,
              Cluster(directory / "coded", options.bin, options.bin) as cluster, Group(directory / "minio") as minio):
            coded = CodedCatena("4+2", cluster, options)
            bench = Bench(options, table, Catena("3 replicas", replicated, options), coded, [coded])
            if program := PEERS["minio"].find(options.peers):
                bench.coded_stores.append(Minio(minio, program, options.bin))
            yield bench
    finally:
        for log in directory.glob("*/*.log"):
            log.rename(directory / f"{log.parent.name}-{log.name}")


def rest(stores: Sequence[Store], quiet_seconds: float) -> None:
    """Waits until the stores have not given any space back for that long."""
    least, since = sys.maxsize, time.monotonic()
    while time.monotonic() - since < quiet_seconds:
        used = sum(store.used_bytes() for store in stores)
        if used < least - MIB:
            least, since = used, time.monotonic()
        time.sleep(0.25)
    run("sync", "--file-system", stores[0].group.directory)


def put(bench: Bench) -> None:
    """Coding yields to clients, so the rate up to its end is reported too."""
    count = max(1, bench.options.size // LARGE // bench.options.rounds)

    def measure(store: Store) -> float:
        result = store.add(count)
        ended = time.monotonic()
        store.settle()
        if store is bench.coded:
            sustained.append(count * LARGE / 1e6 / (result["seconds"] + time.monotonic() - ended))
        rest([store], 1)
        return float(result[RATE])

    sustained: list[float] = []
    bench.compare("PUT while coding runs: MB/s (target: ratio >= 0.8)", measure)
    for rate in sustained:
        bench.table.note(bench.coded.name, "PUT, counted until all is coded: MB/s", rate)


def fill(bench: Bench) -> None:
    for store in bench.stores:
        store.add(max(3, bench.options.size // LARGE))
    bench.coded.settle()
    rest(bench.stores, bench.options.rest)


def space(store: Store, options: argparse.Namespace, table: figures.Table) -> None:
    """Each load is in scattered order, so that the deletions leave holes in every segment."""
    third = max(1, min(options.size, options.space_size) // LARGE // 3)
    while store.live_bytes() < options.space_size:
        store.add(3 * third)
        store.settle()
    for first in store.keys[::3 * third]:
        store.delete(range(first, first + third))
    store.settle()
    rest([store], options.rest)
    used, live = store.used_bytes(), store.live_bytes()
    table.note(store.name, "bytes on disk per byte, a third deleted (target: <= 1.7)", used / live)
    table.note(store.name, "the same, without the WAL files and ballast of the nodes",
               (used - store.fixed_bytes()) / live)


def compare_space(options: argparse.Namespace, table: figures.Table, minio: str | None) -> None:
    """One server at a time, because only a large store hides the fixed size of a node."""
    needed = 1.6 * options.space_size + 4 * options.size + 2e9
    with table.attempt("space") as directory, Cluster(directory, options.bin, options.bin) as cluster:
        figures.require_space(directory, needed)
        space(CodedCatena("4+2", cluster, options), options, table)
    if minio:
        with table.attempt("space-minio") as directory, Group(directory) as group:
            figures.require_space(directory, needed)
            space(Minio(group, minio, options.bin), options, table)


def get(bench: Bench) -> None:
    bench.compare_gets("GET, healthy: MB/s (target: ratio >= 0.8)")


def loopback_rate(total: int) -> float:
    """The MB/s of one TCP connection."""
    def send() -> None:
        block = b"x" * MIB
        with sender:
            for _ in range(total // MIB):
                sender.sendall(block)

    with socket.create_server((LOOPBACK, 0)) as server:
        sender = socket.create_connection(server.getsockname())
        receiver, _ = server.accept()
    buffer = bytearray(MIB)
    began = time.monotonic()
    threading.Thread(target=send).start()
    with receiver:
        while receiver.recv_into(buffer):
            pass
    return total / 1e6 / (time.monotonic() - began)


def rebuild(bench: Bench) -> None:
    """The new holder writes each byte once, and receives four for it."""
    coded, note = bench.coded, bench.table.note
    title = "rebuild of one node: MB/s (target: ratio to the limit >= 0.7)"
    lost_bytes = coded.live_bytes() // DATA
    for _ in range(bench.options.rounds):
        disk = Load(bench.options.bin, only="disk-write", dir=bench.table.directory,
                    file_size=lost_bytes).result()[RATE]
        network = loopback_rate(lost_bytes * DATA) / DATA
        rate = lost_bytes / 1e6 / coded.rebuild()
        note(coded.name, title, rate)
        note(RATIO, title, rate / min(disk, network))
        note(coded.name, "processors busy during a rebuild: %", coded.busy_percent)
        note(coded.name, "limit of a rebuild, by disk writes: MB/s", disk)
        note(coded.name, "limit of a rebuild, by the network: MB/s", network)
    for store in bench.coded_stores[1:]:
        note(store.name, title, lost_bytes / 1e6 / store.rebuild())


def degraded(bench: Bench) -> None:
    """The replicated cluster stays healthy."""
    for store in bench.coded_stores:
        store.lose_two()
    bench.compare_gets("GET, two holders gone: MB/s (target: ratio >= 0.5)")


STORED_ROWS = {row.__name__: row for row in (get, rebuild, degraded)}  # in this order, on the same objects
ROWS = ["put", *STORED_ROWS, "space"]


def runs_of(rows: list[str]) -> Iterator[list[Callable[[Bench], None]]]:
    """The steps of each run, which has new servers."""
    if "put" in rows:
        yield [put]
    if stored := [row for name, row in STORED_ROWS.items() if name in rows]:
        yield [fill, *stored]


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench/coding", description=__doc__)
    figures.add_common_options(parser, seconds=2, rounds=3)
    add = parser.add_argument
    add("--rows", type=figures.names_from(ROWS), default=ROWS, help=f"what to measure ({','.join(ROWS)})")
    add("--size", type=figures.size, default="2GB", help="total size of the objects in each server (2GB)")
    add("--space-size", type=figures.size, default="24GB", help="size of the objects in the row `space` (24GB)")
    add("--rest", type=figures.between(1, 3600), default=12,
        help="seconds in which no space returns, after which a server counts as at rest (12)")
    add("--chains", type=figures.between(1, 1024), help="chains of each cluster (the default of catena admin init)")
    add("--direct-reads", action="store_true", help="the gateways read the nodes' files, as on a single host")
    add("--peers", type=lambda text: str(Path(text).resolve()), help="where minio is (PATH)")
    options = parser.parse_args()
    with figures.Table(parser, options) as table:
        minio = PEERS["minio"].find(options.peers)
        table.describe("MinIO", f"{PEERS['minio'].version(minio)}; one process with six drives" if minio else
                       f"left out: minio is not in {options.peers or 'PATH'}")
        for steps in runs_of(options.rows):
            with table.attempt("coding") as directory:
                figures.require_space(directory, 9 * options.size + 4e9)
                with servers(directory, options, table) as bench:
                    for step in steps:
                        step(bench)
        if "space" in options.rows:
            compare_space(options, table, minio)
    return int(table.has_failed)


if __name__ == "__main__":
    sys.exit(main())
