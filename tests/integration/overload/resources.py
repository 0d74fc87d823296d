"""What the sweep saturates. Each resource can limit a cluster, and tells how much of the limit is in use.

usage() returns counters that grow by 1 in a second of full use; the busiest one counts.
"""

import contextlib
import os
import shutil
from dataclasses import dataclass
from pathlib import Path

import sandbox  # noqa: F401 (it puts tests/lib on the path)
from namespaces import HOSTS, QUEUE_MS
from sandbox import cgroup, own_cgroup

KIB = 1024
MIB = 1024 * KIB


def join(cluster, controller, host):
    group = cgroup(cluster.live.parent, controller, host)
    for pid in cluster.network.processes(host):
        with contextlib.suppress(ProcessLookupError):
            (group / "cgroup.procs").write_text(str(pid))
    return group


def rows(cluster, controller, host, file):
    return [line.split() for line in (cgroup(cluster.live.parent, controller, host) / file).read_text().splitlines()]


@dataclass(frozen=True)
class Resource:
    name: str
    large_bytes: int  # of a large put: several chunks, unless that would take many seconds
    get_bytes: int
    backlog_bytes: int  # data for a resync, a rebuild or coding that lasts for a cell

    needs_block_devices = False
    limits_cpu = False

    def missing(self):
        """Why this machine cannot limit the resource, or None."""

    def drop_caches(self, cluster):
        """Called ten times a second during a load that only reads."""


@dataclass(frozen=True)
class Link(Resource):
    mbit: int
    is_lossy: bool
    queue_ms: int = QUEUE_MS

    def missing(self):
        return "there is no /dev/net/tun here" if self.is_lossy and not Path("/dev/net/tun").exists() else None

    def limit(self, cluster):
        cluster.network.shape(self.mbit, self.queue_ms)
        if self.is_lossy:
            cluster.network.make_lossy()

    def usage(self, cluster):
        return [count * 8 / (self.mbit * 1e6) for count in cluster.network.carried_bytes()]


@dataclass(frozen=True)
class Disk(Resource):
    """A slow hard disk for each host, whose data does not fit into the page cache."""

    needs_block_devices = True
    bytes_per_second: int = 30 * MIB
    operations_per_second: int = 300

    def missing(self):
        if own_cgroup("blkio") and Path("/dev/loop-control").exists() and shutil.which("mkfs.ext4"):
            return None
        return "slow disks need loop devices, mkfs.ext4 and the blkio controller of cgroup v1"

    def limit(self, cluster):
        for host in HOSTS:
            group = join(cluster, "blkio", host)
            device = cluster.directory(host).stat().st_dev
            for name in ("read_bps", "write_bps", "read_iops", "write_iops"):
                limit = self.bytes_per_second if name.endswith("bps") else self.operations_per_second
                (group / f"blkio.throttle.{name}_device").write_text(f"{os.major(device)}:{os.minor(device)} {limit}")

    def drop_caches(self, cluster):
        for host in HOSTS:
            store = cluster.directory(host) / "node/store"
            for file in [*store.glob("*.sst"), *store.glob("values/*.seg")]:
                with contextlib.suppress(FileNotFoundError), file.open("rb") as opened:
                    os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def usage(self, cluster):
        counters = []
        for host in HOSTS:
            for file, limit in (("io_service_bytes", self.bytes_per_second), ("io_serviced", self.operations_per_second)):
                table = rows(cluster, "blkio", host, f"blkio.throttle.{file}")
                counters += [sum(int(row[2]) for row in table if row[1] == way) / limit for way in ("Read", "Write")]
        return counters


class Cpu(Resource):
    """A share of a core for each host, which leaves time for the load generator and the kernel."""

    limits_cpu = True
    PERIOD_US = 20000
    QUOTA_US = 8000

    def missing(self):
        return None if own_cgroup("cpu") else "slow CPUs need the cpu controller of cgroup v1"

    def limit(self, cluster):
        for host in HOSTS:
            group = join(cluster, "cpu", host)
            (group / "cpu.cfs_period_us").write_text(str(self.PERIOD_US))
            (group / "cpu.cfs_quota_us").write_text(str(self.QUOTA_US))

    def usage(self, cluster):
        return [int(dict(rows(cluster, "cpu", host, "cpu.stat"))["nr_throttled"]) * self.PERIOD_US / 1e6 for host in HOSTS]


RESOURCES = [
    Link("10mbit", MIB, 128 * KIB, 32 * MIB, 10, False),
    Link("100mbit", 4 * MIB, MIB, 256 * MIB, 100, False),
    Link("1000mbit", 8 * MIB, MIB, 768 * MIB, 1000, False),
    # Loss and delay hold one TCP connection to about 15 Mbit/s, whatever the link could carry.
    Link("10mbit-lossy", MIB, 128 * KIB, 32 * MIB, 10, True),
    Link("100mbit-lossy", MIB, 128 * KIB, 96 * MIB, 100, True),
    Link("1000mbit-lossy", MIB, 128 * KIB, 96 * MIB, 1000, True),
    Disk("disk", 4 * MIB, MIB, 512 * MIB),
    Cpu("cpu", 8 * MIB, 4 * KIB, 768 * MIB),
]
