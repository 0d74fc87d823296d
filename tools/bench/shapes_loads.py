"""The loads of `compare --shape` that go through S3. Each round puts new keys, so that no server collects garbage."""

import argparse
import filecmp
import os
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

import hosts
from cluster import BUCKET
from devices import Meter
from figures import Note
from processes import MIB, Failure
from scale_puts import INFLIGHT, LARGE, NAMES, SMALL
from shapes_servers import Server

KEYS_PER_SET = 10**6
SETS_PER_ROUND = 4
SMALL_RATE = 20  # of the PUTs beside large ones, per second
NOISE = os.urandom(2 * MIB)  # each MiB of a file is another part of it


@dataclass(frozen=True)
class Objects:
    """What a load puts or gets. Sets of one length differ in their number."""

    length: int
    number: int = 0
    share: float = 1  # of --size

    def options(self, round_number: int, options: argparse.Namespace) -> dict[str, int]:
        keys = options.small_objects if self.length == SMALL else max(int(options.size * self.share) // self.length, 1)
        first_key = (round_number * SETS_PER_ROUND + self.number) * max(keys, KEYS_PER_SET)
        return {"size": self.length, "keys": keys, "first_key": first_key}


def note_devices(meter: Meter, title: str, note: Note) -> None:
    if counts := meter.each():
        note(f"{title}: flushes", sum(device.flushes for device in counts))
        note(f"{title}: seeks", sum(device.seeks for device in counts))
        note(f"{title}: seconds of the busiest device", max(device.busy_seconds for device in counts))


class Step:
    def measure(self, server: Server, round_number: int, options: argparse.Namespace, note: Note) -> float:
        """Returns the figure that is compared with MinIO's."""
        raise NotImplementedError


@dataclass
class Requests(Step):
    mix: str
    objects: Objects
    is_cold: bool = False
    is_unsigned: bool = False
    is_single: bool = False

    def __str__(self) -> str:
        traits = {", cold": self.is_cold, ", unsigned": self.is_unsigned, ", one stream": self.is_single}
        name = (NAMES | {MIB: "1 MiB"})[self.objects.length]
        return f"{self.mix.upper()} {name}" + "".join(name for name, has in traits.items() if has)

    def measure(self, server: Server, round_number: int, options: argparse.Namespace, note: Note) -> float:
        length = self.objects.length
        keys = self.objects.options(round_number, options)
        inflight = INFLIGHT[SMALL if length == SMALL else LARGE]
        if self.mix == "get" and (self.objects, round_number) not in server.stored:
            server.load(mix="put", once=True, inflight=inflight, **keys).result()
        server.stored.add((self.objects, round_number))
        end: dict[str, object] = {"once": True} if self.mix == "put" or self.is_cold else {"seconds": f"{options.seconds}s"}
        server.settle(self.is_cold)
        began, crossed, meter = server.group.processor_seconds(), hosts.crossed_bytes(), Meter(server.devices)
        result = server.load(mix=self.mix, inflight=1 if self.is_single else inflight,
                             s3_unsigned=str(self.is_unsigned).lower(), **keys, **end).result()
        seconds, crossed = server.group.processor_seconds() - began, hosts.crossed_bytes() - crossed
        count = result["operations"]
        if length == SMALL:
            note(f"{self}: per second", result["operations_per_second"])
            note(f"{self}: CPU time, us", seconds * 1e6 / count)
        else:
            note(f"{self}: MB/s", result["megabytes_per_second"])
            note(f"{self}: CPU time, ns per byte", seconds * 1e9 / (count * length))
            if server.network:
                note(f"{self}: bytes between hosts per byte", crossed / (count * length))
        note_devices(meter, str(self), note)
        return float(result["operations_per_second"] if length == SMALL else result["megabytes_per_second"])


@dataclass
class AwsCopy(Step):
    """One file of half of --size. The time includes the start of the command."""

    is_download: bool

    def __str__(self) -> str:
        return f"aws s3 cp, {'down, cold' if self.is_download else 'up'}"

    def measure(self, server: Server, round_number: int, options: argparse.Namespace, note: Note) -> float:
        url, length = f"s3://{BUCKET}/file-{round_number}", options.size // 2
        with tempfile.TemporaryDirectory(dir="/dev/shm") as scratch:
            sent, received = Path(scratch, "sent"), Path(scratch, "received")
            with sent.open("wb") as file:
                for offset in range(0, length, MIB):
                    file.write(NOISE[offset // MIB % MIB:][:min(MIB, length - offset)])
            if self.is_download and url not in server.stored:
                server.aws("cp", sent, url)
            server.stored.add(url)
            server.settle(self.is_download)
            began, meter = time.monotonic(), Meter(server.devices)
            server.aws("cp", *((url, received) if self.is_download else (sent, url)))
            rate = float(length / 1e6 / (time.monotonic() - began))
            note(f"{self}: MB/s", rate)
            note_devices(meter, str(self), note)
            if self.is_download and not filecmp.cmp(sent, received, shallow=False):
                raise Failure(f"{url} has come back from {server.name} with other bytes")
        return rate


class SmallBesideLarge(Step):
    def __str__(self) -> str:
        return "PUT 4 KiB beside large ones"

    def measure(self, server: Server, round_number: int, options: argparse.Namespace, note: Note) -> float:
        """The large PUTs run for as long as the small ones, whose latency counts from the time they are due."""
        large, small = (Objects(length, 3).options(round_number, options) | {"keys": KEYS_PER_SET} for length in (LARGE, SMALL))
        server.settle(is_cold=False)
        with server.load(mix="put", once=True, inflight=INFLIGHT[LARGE], **large) as uploads:
            result = server.load(mix="put", once=True, rate=SMALL_RATE, inflight=INFLIGHT[SMALL],
                                 seconds=f"{5 * options.seconds}s", **small).result()
            note(f"{self}: their MB/s", uploads.finish()["megabytes_per_second"])
        note(f"{self}: median, ms", result["p50_us"] / 1e3)
        note(f"{self}: p99, ms", result["p99_us"] / 1e3)
        return 1 / float(result["p99_us"])


STEPS: dict[str, Step] = {
    "put": Requests("put", Objects(LARGE)),
    "get": Requests("get", Objects(LARGE)),
    "cold-get": Requests("get", Objects(LARGE), is_cold=True),
    "cold-get-single": Requests("get", Objects(LARGE), is_cold=True, is_single=True),
    "put-unsigned": Requests("put", Objects(LARGE, 1), is_unsigned=True),
    "put-single": Requests("put", Objects(LARGE, 2, share=0.25), is_single=True),
    "aws-up": AwsCopy(is_download=False),
    "aws-down": AwsCopy(is_download=True),
    "put-medium": Requests("put", Objects(MIB, share=0.25)),
    "cold-get-medium": Requests("get", Objects(MIB, share=0.25), is_cold=True),
    "put-small": Requests("put", Objects(SMALL)),
    "get-small": Requests("get", Objects(SMALL)),
    "small-beside-large": SmallBesideLarge(),
}
