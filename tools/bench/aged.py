"""Compares Catena with MinIO, Garage and SeaweedFS through S3, on stores that were filled, overwritten and thinned out.

The servers run one after the other, so that the background work of one does not slow another. Those that are not
installed are left out."""

import argparse
import contextlib
import functools
import sys
from pathlib import Path

import figures
from cluster import Cluster
from figures import Note, between, size
from processes import Group, Load, Result, disk_bytes, evict, files
from s3_servers import CATENA_DURABILITY, PEERS, Endpoint, start_catena
from scale_puts import INFLIGHT, LARGE, MEDIUM, NAMES, SMALL


class Store:
    """The objects on one running server. Of each size, the first quarter of the keys is deleted by `age`."""

    def __init__(self, group: Group, endpoint: Endpoint, options: argparse.Namespace, note: Note) -> None:
        self.group = group
        self.endpoint = endpoint
        self.options = options
        self.note = note
        self.keys = object_counts(options)

    def load(self, only: str = "s3-mixed", **options: object) -> Result:
        variables = {"AWS_ACCESS_KEY_ID": self.endpoint.key, "AWS_SECRET_ACCESS_KEY": self.endpoint.secret}
        return Load(self.options.bin, variables, s3=self.endpoint.address, only=only, filled=True, **options).result()

    def note_rate(self, name: str, result: Result) -> None:
        if result["bytes"] == LARGE and "range" not in name:
            self.note(f"{name}: MB/s", result["megabytes_per_second"])
        else:
            self.note(f"{name}: per second", result["operations_per_second"])

    def age(self) -> None:
        for length, keys in self.keys.items():
            result = self.load(mix="put", once=True, size=length, keys=keys, inflight=INFLIGHT[length])
            self.note_rate(f"fill with {NAMES[length]}", result)
        for length, keys in self.keys.items():
            self.load(mix="put", operations=keys // 2, size=length, keys=keys, inflight=INFLIGHT[length])
            result = self.load(mix="delete", once=True, size=length, keys=keys // 4, inflight=INFLIGHT[length])
            if length == SMALL:
                self.note_rate("DELETE 4 KiB", result)
        live = sum(length * (keys - keys // 4) for length, keys in self.keys.items())
        self.note("disk space per live byte, right after the deletions", disk_bytes(files(self.group.directory)) / live)

    def timed(self, name: str, mix: str, length: int, **options: object) -> None:
        evict(self.group.directory)
        keys = self.keys[length]
        result = self.load("s3-mixed", mix=mix, size=length, first_key=keys // 4, keys=keys - keys // 4,
                           inflight=INFLIGHT[length], seconds=f"{self.options.seconds}s", **options)
        self.note_rate(name, result)
        self.note(f"{name}: p99, ms", result["p99_us"] / 1e3)

    def measure(self) -> None:
        for length in self.keys:
            self.timed(f"GET {NAMES[length]}", "get", length, once=True)
        self.timed("GET a 4 KiB range of 8 MiB", "range", LARGE)
        self.note_rate("keys listed", self.load("s3-list", seconds=f"{self.options.seconds}s"))
        self.timed("4 KiB, 70 % GET and 30 % PUT", "get=7,put=3", SMALL)
        for length in self.keys:
            self.timed(f"PUT {NAMES[length]}", "put", length)


def run_in_turns(stores: list[Store], rounds: int) -> None:
    for store in stores:
        # One PUT is not enough: SeaweedFS refuses concurrent ones while it creates its first volumes.
        store.group.wait_until("the first PUTs", functools.partial(store.load, mix="put", size=1, keys=100, once=True))
        store.age()
    for _ in range(rounds):
        for store in stores:
            store.measure()
        stores.reverse()


def object_counts(options: argparse.Namespace) -> dict[int, int]:
    return {SMALL: options.small_objects, MEDIUM: options.medium_size // MEDIUM,
            LARGE: max(4, options.large_size // LARGE)}


def run_server(name: str, directory: Path, options: argparse.Namespace, table: figures.Table) -> None:
    figures.require_space(directory, 6 * sum(length * keys for length, keys in object_counts(options).items()) + 2e9)
    if name == "catena":
        table.describe(name, CATENA_DURABILITY)
        builds = {name: options.bin} | ({"catena, --old": options.old} if options.old else {})
        with contextlib.ExitStack() as stack:
            stores = []
            for number, (column, programs) in enumerate(builds.items()):
                cluster = stack.enter_context(Cluster(directory / str(number), programs, programs, masters=3))
                start_catena(cluster, endpoint := Endpoint())
                stores.append(Store(cluster, endpoint, options, functools.partial(table.note, column)))
            run_in_turns(stores, options.rounds)
    elif program := PEERS[name].find(options.peers):
        table.describe(name, f"{PEERS[name].version(program)}; {PEERS[name].durability}")
        with Group(directory) as group:
            PEERS[name].start(group, program, endpoint := Endpoint())
            run_in_turns([Store(group, endpoint, options, functools.partial(table.note, name))], options.rounds)
    else:
        table.describe(name, f"left out: {PEERS[name].program} is not in {options.peers or 'PATH'}")


def main() -> int:
    servers = ["catena", *PEERS]
    parser = argparse.ArgumentParser(prog="tools/bench/compare --aged", description=__doc__)
    figures.add_common_options(parser)
    add = parser.add_argument
    add("--aged", action="store_true", help=argparse.SUPPRESS)
    add("--servers", type=figures.names_from(servers), default=servers, help=f"from {','.join(servers)} (all)")
    add("--old", type=figures.programs, help="the programs of another build, which takes turns with this one")
    add("--peers", type=lambda text: str(Path(text).resolve()), help="where minio, garage and weed are (PATH)")
    add("--small-objects", type=between(100, 10**8), default=200000, help="number of 4 KiB objects (200000)")
    add("--medium-size", type=size, default="1GB", help="total size of the 48 KiB objects (1GB)")
    add("--large-size", type=size, default="2GB", help="total size of the 8 MiB objects (2GB)")
    options = parser.parse_args()
    with figures.Table(parser, options) as table:
        for name in options.servers:
            with table.attempt(name) as directory:
                run_server(name, directory, options, table)
    return int(table.has_failed)


if __name__ == "__main__":
    sys.exit(main())
