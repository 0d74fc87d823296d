"""The loads of `compare --shape` that are background work of three nodes, each on an emulated device."""

import argparse
import contextlib
import shutil
import time
from collections.abc import Callable
from pathlib import Path

from cluster import BUCKET, Cluster
from devices import Device, Emulator, Meter
from figures import Note
from processes import MIB, Load, Result, evict
from scale_operations import are_tails_balanced, wait_removed
from scale_puts import LARGE, SMALL, garbage_percent, put_all
from shapes_loads import SMALL_RATE, note_devices

NODES = 3
SMALL_KEYS = 200
CHAINS = 8  # few, so that a resync spends its time on data, as that of a full disk does
GARBAGE_LEFT_PERCENT = 15
OPEN_SEGMENT_BYTES = 64 * MIB  # allocated in advance
PATIENCE_SECONDS = 600


class Site:
    """A filled cluster. Each job prepares its work, calls `begin`, waits for the end, and returns the bytes done."""

    def __init__(self, stack: contextlib.ExitStack, directory: Path, programs: Path, emulator: Emulator,
                 options: argparse.Namespace) -> None:
        self.devices: list[Device] = []
        for number in range(1, NODES + 2):
            self.devices.append(stack.enter_context(emulator.mount(directory / f"disk-{number}")))
            (self.devices[-1].directory / "node").mkdir()
            (directory / f"node-{number}").symlink_to(self.devices[-1].directory / "node")
        self.cluster = stack.enter_context(Cluster(directory, programs, options.bin))
        self.cluster.node_options = ["--purge-grace", "1s"]
        self.cluster.create(nodes=NODES, replicas=NODES, chains=CHAINS)
        self.keys: int = max(options.size // LARGE, 2)
        put_all(self.cluster, LARGE, self.keys)
        put_all(self.cluster, SMALL, SMALL_KEYS)

    def clients(self, **options: object) -> Load:
        return self.cluster.load("mixed", mix="put=1,get=1", filled=True, size=SMALL, keys=SMALL_KEYS, rate=2 * SMALL_RATE, **options)

    def rebuild(self, begin: Callable[[], None]) -> int:
        """An empty node replaces a dead one. The time counts from when it has started."""
        cluster = self.cluster
        cluster.wait_until("balanced roles", lambda: cluster.is_replicated() and are_tails_balanced(cluster))
        cluster.kill(f"node-{NODES}")
        wait_removed(cluster, NODES)
        cluster.wait_until("the removal", lambda: cluster.catena("admin", "node-remove", NODES) is not None)
        (cluster.directory / f"node-{NODES}").unlink()
        cluster.start_node(NODES + 1)
        begin()
        cluster.wait_replicated()
        return self.keys * LARGE

    def scrub(self, begin: Callable[[], None]) -> int:
        begin()
        self.cluster.catena("admin", "scrub", "--wait", "--rate", "1GiB")
        return self.keys * LARGE

    def garbage(self, begin: Callable[[], None]) -> int:
        """Half of the objects are deleted, from all over the value log."""
        deleted = self.keys // 2
        self.keys -= deleted
        begin()
        self.cluster.load(mix="delete", filled=True, once=True, size=LARGE, first_key=self.keys, keys=deleted).result()
        live = self.keys * LARGE
        left = GARBAGE_LEFT_PERCENT + 100 * OPEN_SEGMENT_BYTES / live
        self.cluster.wait_until("garbage collection", lambda: garbage_percent(self.cluster, live) <= left, PATIENCE_SECONDS)
        return deleted * LARGE

    def coding(self, begin: Callable[[], None]) -> int:
        begin()
        self.cluster.catena("admin", "bucket-coding", BUCKET, "2+1", "--after", "0s", "--min-size", "1MiB")
        self.cluster.wait_until("the end of coding", lambda: (self.cluster.status()["coding"] or {}).get("coded_bytes")
                                == self.keys * LARGE, PATIENCE_SECONDS)
        return self.keys * LARGE


JOBS = {"rebuild": Site.rebuild, "scrub": Site.scrub, "garbage": Site.garbage, "coding": Site.coding}


def note_clients(title: str, result: Result, note: Note) -> None:
    note(f"{title}: their median, ms", result["p50_us"] / 1e3)
    note(f"{title}: their p99, ms", result["p99_us"] / 1e3)


def measure_job(site: Site, name: str, has_clients: bool, note: Note) -> None:
    title = name + (", beside clients" if has_clients else "")
    for device in site.devices:
        evict(device.directory)
    with contextlib.ExitStack() as stack:
        began, meter, clients = 0.0, Meter([]), None

        def begin() -> None:
            nonlocal began, meter, clients
            clients = stack.enter_context(site.clients()) if has_clients else None
            began, meter = time.monotonic(), Meter(site.devices)

        done = JOBS[name](site, begin)
        note(f"{title}: MB/s", done / 1e6 / (time.monotonic() - began))
        note_devices(meter, title, note)
        if clients:
            note_clients(title, clients.finish(), note)


def measure(directory: Path, programs: Path, emulator: Emulator, options: argparse.Namespace, note: Note) -> None:
    """Once alone and once beside small requests, each on a new cluster."""
    for has_clients in False, True:
        with contextlib.ExitStack() as stack:
            site = Site(stack, directory, programs, emulator, options)
            if has_clients:
                note_clients("clients alone", site.clients(seconds=f"{2 * options.seconds}s").result(), note)
            for name in JOBS:
                if name in options.loads:
                    measure_job(site, name, has_clients, note)
        shutil.rmtree(directory)
