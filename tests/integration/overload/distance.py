#!/usr/bin/env -S python3 -B
"""Counts what the distance between hosts costs one S3 client: bytes on the links, and round trips (README.md)."""

import os
import statistics
import subprocess
import uuid

import options
import sandbox
from cluster import ROOT_KEY, Cluster
from namespaces import HOSTS, client_address, run
from network import Network
from resources import MIB

MTU = 65000  # so that the delay line's CPU time is not the limit
LARGE_MIB = 8
MEDIUM_BYTES = 100000
WARM_UP_MIB = 32
KEYS = 8


class FarNetwork(Network):
    """Each host has a boot id of its own, so that no gateway reads another host's files."""

    def __init__(self, delay_program, work):
        self.boots = {host: work / "live" / f"boot-{host}" for host in HOSTS}
        (work / "live").mkdir()
        for boot in self.boots.values():
            boot.write_text(f"{uuid.uuid4()}\n")
        super().__init__(delay_program)
        self.set_mtu(MTU)
        self.route("reno")  # cubic takes the delay line's jitter for a full link

    def on(self, host):
        return [*super().on(host), "unshare", "--mount", "sh", "-c",
                'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', self.boots[host]]


def request(host, key, *arguments):
    """Returns the seconds that it took."""
    output = run("curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3",
                 "--user", ":".join(ROOT_KEY.values()), "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                 "--header", "Expect:", "--output", os.devnull, "--write-out", "%{time_total}", *arguments,
                 f"http://{client_address(host)}:8333/data/{key}")
    return float(output)


def make_file(work, size):
    path = work / "live" / f"file-{size}"
    subprocess.run(["truncate", "--size", str(size), path], check=True)
    return path


def crossing_share(network, work):
    """Every host reads every object."""
    request(1, "large", "--upload-file", make_file(work, LARGE_MIB * MIB))
    before = sum(network.carried_bytes())
    for host in HOSTS:
        request(host, "large")
    return (sum(network.carried_bytes()) - before) / 2 / (len(HOSTS) * LARGE_MIB * MIB)  # a packet passes two links


def medium_seconds(work):
    """The best of two tries for each key, whose heads are on any host."""
    file = make_file(work, MEDIUM_BYTES)
    return [min(request(1, f"medium-{key}", "--upload-file", file) for _ in range(2)) for key in range(KEYS)]


def main():
    parser = options.parser(__doc__)
    parser.add_argument("--round-trip", type=int, default=60, metavar="MS", help="between two hosts")
    parser.add_argument("--stream", type=int, default=192, metavar="MIB", help="the size of the streamed object")
    chosen = options.parse(parser)
    work = sandbox.enter()
    network = FarNetwork(chosen.delay, work)
    cluster = Cluster(chosen.programs, network, work)
    trip = chosen.round_trip / 1000
    try:
        cluster.start()
        print(f"bytes between hosts per byte of a GET: {crossing_share(network, work):.3f}", flush=True)
        network.make_lossy(chosen.round_trip * 500, 0)
        run("ip", "link", "set", "line", "mtu", MTU)
        trips = [seconds / trip for seconds in medium_seconds(work)]
        print(f"round trips between hosts in a PUT of 100 kB: {min(trips):.1f} to {max(trips):.1f}, "
              f"mean {statistics.mean(trips):.1f}", flush=True)
        source, target = (f"medium-{key}" for key in sorted(range(KEYS), key=trips.__getitem__)[-2:])  # with far heads
        for key in (source, target):  # TCP and the windows start slowly
            request(1, key, "--upload-file", make_file(work, WARM_UP_MIB * MIB))
        for name, key, arguments in (("PUT", source, ["--upload-file", make_file(work, chosen.stream * MIB)]),
                                     ("copy", target, ["--request", "PUT", "--header", f"x-amz-copy-source: /data/{source}"])):
            print(f"MiB per round trip of one {name}: {chosen.stream * trip / request(1, key, *arguments):.2f}", flush=True)
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()
