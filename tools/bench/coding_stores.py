"""The three S3 servers of coding.py: Catena with replicas, Catena with 4+2, and MinIO with 4+2."""

import abc
import argparse
import os
import shutil
import time
from pathlib import Path

from cluster import BUCKET, Cluster
from processes import Failure, Group, Load, Result, disk_bytes, files
from s3_servers import Endpoint, start_gateway, start_minio
from scale_puts import INFLIGHT, LARGE

DATA = 4
WIDTH = 6
PATIENCE_SECONDS = 600


def idle_seconds() -> float:
    """How long the average processor has been idle or has waited for a disk."""
    idle, iowait = Path("/proc/stat").read_text().split()[4:6]
    return (int(idle) + int(iowait)) / os.sysconf("SC_CLK_TCK") / os.sysconf("SC_NPROCESSORS_ONLN")


class Store:
    """A running server, and the numbers of its objects of 8 MiB."""

    def __init__(self, name: str, group: Group, client: Path) -> None:
        self.name = name
        self.group = group
        self.client = client
        self.endpoint = Endpoint()
        self.keys = range(0)
        self.deleted = 0

    def load(self, mix: str, keys: range, size: int = LARGE, **options: object) -> Result:
        variables = {"AWS_ACCESS_KEY_ID": self.endpoint.key, "AWS_SECRET_ACCESS_KEY": self.endpoint.secret}
        return Load(self.client, variables, s3=self.endpoint.address, only="s3-mixed", mix=mix, filled=True, size=size,
                    first_key=keys.start, keys=len(keys), inflight=INFLIGHT[LARGE], **options).result()

    def wait_ready(self) -> None:
        self.group.wait_until("the first PUTs", lambda: self.load("put", range(64), size=1, once=True))

    def add(self, count: int) -> Result:
        self.keys = range(self.keys.start, self.keys.stop + count)
        return self.load("put", self.keys[-count:], once=True)

    def delete(self, keys: range) -> None:
        self.load("delete", keys, once=True)
        self.deleted += len(keys)

    def live_bytes(self) -> int:
        return (len(self.keys) - self.deleted) * LARGE

    def used_bytes(self) -> int:
        return disk_bytes(files(self.group.directory))

    def fixed_bytes(self) -> int:
        """The part of the used bytes that does not grow with the data."""
        return 0

    def settle(self) -> None:
        """Waits until the objects are stored in their final form."""


class CodedStore(Store, abc.ABC):
    @abc.abstractmethod
    def rebuild(self) -> float:
        """Replaces one holder by an empty one, and returns the seconds that its rebuild took."""

    @abc.abstractmethod
    def lose_two(self) -> None:
        """Takes two holders away, with nowhere to rebuild them."""


class Catena(Store):
    def __init__(self, name: str, cluster: Cluster, options: argparse.Namespace) -> None:
        super().__init__(name, cluster, cluster.client)
        self.cluster = cluster
        cluster.node_options = ["--purge-grace", "1s"]
        cluster.create(nodes=WIDTH, replicas=3, chains=options.chains)
        start_gateway(cluster, self.endpoint, f"--direct-reads={str(options.direct_reads).lower()}")
        self.wait_ready()

    def fixed_bytes(self) -> int:
        return disk_bytes(str(path) for name in ("journal/*", "*.log", "ballast")
                          for path in self.group.directory.glob(f"node-*/store/{name}"))


class CodedCatena(Catena, CodedStore):
    def __init__(self, name: str, cluster: Cluster, options: argparse.Namespace) -> None:
        super().__init__(name, cluster, options)
        self.newest_node = WIDTH
        self.busy_percent = 0.0  # of the machine's processors, during the last rebuild
        shape = f"{DATA}+{WIDTH - DATA}"
        cluster.catena("admin", "bucket-coding", BUCKET, shape, "--after", "0s", "--min-size", "1MiB")

    def coding(self) -> Result:
        coding: Result = self.cluster.status()["coding"]
        return coding

    def settle(self) -> None:
        self.cluster.wait_until("the end of coding", lambda: self.coding()["coded_bytes"] == self.live_bytes(),
                                PATIENCE_SECONDS)

    def is_whole_without(self, node: int) -> bool:
        coding = self.coding()
        return (coding["groups_degraded"] == coding["slots_rebuilding"] == 0
                and all(slot["node"] != node for group in coding["groups"] for slot in group["slots"]))

    def kill(self, *nodes: int) -> None:
        for node in nodes:
            self.cluster.kill(f"node-{node}")
        self.cluster.wait_until("the failover", lambda: all(
            member["node"] not in nodes for chain in self.cluster.status()["chains"] for member in chain["members"]))

    def rebuild(self) -> float:
        """Counts from the start of the new node until the masters report full redundancy."""
        lost = self.newest_node
        self.kill(lost)
        shutil.rmtree(self.cluster.directory / f"node-{lost}")
        self.cluster.wait_until("the removal", lambda: self.cluster.catena("admin", "node-remove", lost) is not None)
        slots = len(self.coding()["groups"])
        self.newest_node += 1
        log = self.cluster.directory / f"node-{self.newest_node}.log"
        self.cluster.start_node(self.newest_node)
        began, idle = time.monotonic(), idle_seconds()
        # Polling `catena status` all the time would take a tenth of the processors.
        self.cluster.wait_until("the rebuild", lambda: log.read_text().count("state=rebuilt") >= slots,
                                PATIENCE_SECONDS)
        self.cluster.wait_until("full redundancy", lambda: self.is_whole_without(lost), PATIENCE_SECONDS)
        seconds = time.monotonic() - began
        self.busy_percent = 100 * (1 - (idle_seconds() - idle) / seconds)
        self.cluster.wait_replicated()
        return seconds

    def lose_two(self) -> None:
        self.kill(1, 2)
        self.cluster.wait_until("a margin of 0", lambda: self.coding()["margin"] == 0)


class Minio(CodedStore):
    def __init__(self, group: Group, program: str, client: Path) -> None:
        super().__init__("MinIO 4+2", group, client)
        self.program = program
        self.start()

    def start(self) -> None:
        start_minio(self.group, self.program, self.endpoint, WIDTH)
        self.wait_ready()

    def used_bytes(self) -> int:
        """Without its trash, which it empties later."""
        return disk_bytes(path for path in files(self.group.directory) if "/.trash/" not in path)

    def rebuild(self) -> float:
        """Counts from the first healed object to the last, because MinIO looks for new drives only now and then."""
        drive = self.group.directory / f"drive-{WIDTH}"

        def healed() -> int:
            return sum(path.endswith("/part.1") for path in files(drive / BUCKET))

        self.group.kill("minio")
        shutil.rmtree(drive)
        self.start()
        if healed() > 0:
            raise Failure("MinIO began to heal before it could be timed")
        self.group.wait_until("the start of healing", healed)
        began = time.monotonic()
        self.group.wait_until("healing", lambda: healed() >= len(self.keys), PATIENCE_SECONDS)
        return time.monotonic() - began

    def lose_two(self) -> None:
        """A file in a drive's place keeps MinIO from healing it."""
        self.group.kill("minio")
        for number in (1, 2):
            drive = self.group.directory / f"drive-{number}"
            shutil.rmtree(drive)
            drive.touch()
        self.start()
