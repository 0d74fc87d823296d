"""Compares `catena server` with MinIO through S3, in a shape that people deploy.

directory: one directory, against one drive. disks: three directories, against four drives with 2 data + 2 parity.
hosts: three hosts in network namespaces with TLS and shaped links, against a distributed MinIO with 2 + 1; needs root.
With --disk, each directory and drive is on an emulated device of its own; that needs root too.
The servers take turns, and a ratio is the median of those of the rounds."""

import argparse
import contextlib
import functools
import os
import shutil
import sys
from pathlib import Path

import background
import figures
import hosts
from devices import FILE_SYSTEMS, MODELS, Emulator
from figures import between, size
from processes import Group, Load
from s3_servers import PEERS
from shapes_loads import STEPS
from shapes_servers import Server

DISKS = {"directory": (1, 1), "disks": (3, 4), "hosts": (3, 3)}  # of Catena, and of MinIO
USUAL_LOADS = "put,get,cold-get,put-unsigned,put-single,put-small,get-small"
DISK_LOADS = "put,cold-get,cold-get-single,put-single,aws-up,aws-down,put-medium,cold-get-medium,put-small,small-beside-large"


def run_round(servers: list[Server], number: int, options: argparse.Namespace, table: figures.Table) -> None:
    turn = servers[number % len(servers):] + servers[:number % len(servers)]
    if options.disk:
        disk_rate = MODELS[options.disk].megabytes_per_second * DISKS[options.shape][0]
    else:
        disk_rate = Load(options.bin, only="disk-write", dir=servers[0].group.directory,
                         file_size=options.size).result()["megabytes_per_second"]
    for load, step in STEPS.items():
        if load not in options.loads:
            continue
        rates = {server.name: step.measure(server, number, options, functools.partial(table.note, server.name))
                 for server in turn}
        minio = rates.pop("MinIO", None)
        for name, rate in rates.items():
            if minio:
                table.note(name, f"{step}: against MinIO", rate / minio)
            if load == "put":
                table.note(name, f"{step}: all replicas against the disk's rate", rate * DISKS[options.shape][0] / disk_rate)


def compare(directory: Path, builds: dict[str, Path], emulator: Emulator | None, options: argparse.Namespace,
            table: figures.Table) -> None:
    program = None if options.no_minio else PEERS["minio"].find(options.peers)
    disks, drives = DISKS[options.shape]
    figures.require_space(directory, (len(builds) * disks + 2) * (options.rounds * options.size * (5 if emulator else 2.7) + 5e8))
    if not options.no_minio:
        table.describe("MinIO", PEERS["minio"].version(program) if program else
                       f"left out: minio is not in {options.peers or 'PATH'}")
    with contextlib.ExitStack() as stack:
        network = hosts.Hosts(options.mbit) if options.shape == "hosts" else None
        servers = [Server(name, Group(directory / str(number)), options.bin, network)
                   for number, name in enumerate([*builds, "MinIO"] if program else builds)]
        for server in servers:
            if emulator:
                places = server.directories("disk", disks) if server.name in builds else server.directories("drive", drives)
                server.devices = [stack.enter_context(emulator.mount(place)) for place in places]
            stack.enter_context(server.group)
        for server, programs in zip(servers, builds.values(), strict=False):
            server.start_catena(programs, disks)
        if program:
            servers[-1].start_minio(program, drives)
        for number in range(options.rounds):
            run_round(servers, number, options, table)


def parse(parser: argparse.ArgumentParser) -> argparse.Namespace:
    figures.add_common_options(parser, seconds=2, rounds=5)
    add = parser.add_argument
    add("--shape", choices=DISKS, required=True)
    add("--old", type=figures.programs, help="the programs of another build, which get a column of their own")
    add("--peers", type=lambda text: str(Path(text).resolve()), help="where minio is (PATH)")
    add("--no-minio", action="store_true", help="measure only Catena")
    add("--loads", type=figures.names_from([*STEPS, *background.JOBS]), metavar="NAME,...",
        help=f"from {', '.join(STEPS)}; with --disk and --shape disks also {', '.join(background.JOBS)}")
    add("--size", type=size, default="512MiB", help="total size of the 8 MiB objects of a round (512MiB)")
    add("--small-objects", type=between(100, 10**7), default=2000, help="number of 4 KiB objects of a round (2000)")
    add("--mbit", type=between(10, 10**5), default=1000, help="Mbit/s of each host's link, with hosts (1000)")
    add("--disk", choices=MODELS, help="emulate such disks, with their images in --dir")
    add("--file-system", choices=FILE_SYSTEMS, default="ext4", help="of the emulated disks (ext4)")
    add("--bad-disk", type=lambda text: Path(text).resolve(), default=figures.BUILD / "tests/bad_disk",
        help="the test program of that name, which emulates them (build/tests/bad_disk)")
    options = parser.parse_args()
    options.loads = set(options.loads or (DISK_LOADS if options.disk else USUAL_LOADS).split(","))
    if options.loads & set(background.JOBS) and not (options.disk and options.shape == "disks"):
        parser.error(f"--loads: {', '.join(background.JOBS)} need --disk and --shape disks")
    if options.loads & {"aws-up", "aws-down"} and not shutil.which("aws"):
        parser.error("the program aws is missing: install it, or choose --loads without aws-up and aws-down")
    if options.disk and not os.access(options.bad_disk, os.X_OK):
        parser.error(f"{options.bad_disk} is missing: cmake --preset release -DCATENA_TESTS=ON && ninja -C build bad_disk")
    return options


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench/compare", description=__doc__)
    options = parse(parser)
    if options.shape == "hosts" or options.disk:
        needed = ["ip", "unshare", *(["losetup", f"mkfs.{options.file_system}"] if options.disk else ["tc"])]
        if os.geteuid() != 0 or not all(map(shutil.which, needed)):
            parser.error(f"{'--disk' if options.disk else '--shape hosts'} needs root, and the programs {', '.join(needed)}")
        hosts.enter_namespaces()
    builds = {"Catena": options.bin} | ({"Catena, --old": options.old} if options.old else {})
    with figures.Table(parser, options) as table, table.attempt(options.shape) as directory:
        emulator = Emulator(options.bad_disk, MODELS[options.disk], options.file_system, directory) if options.disk else None
        if options.loads & set(STEPS):
            compare(directory, builds, emulator, options, table)
        if emulator and options.loads & set(background.JOBS):
            for name, programs in [*builds.items()] * options.rounds:
                background.measure(directory / "9", programs, emulator, options, functools.partial(table.note, name))
    return int(table.has_failed)


if __name__ == "__main__":
    sys.exit(main())
