"""The cells of the sweep: every resource with every load."""

from dataclasses import dataclass

from cluster import REPLICAS, replica_counts
from generator import Load
from resources import KIB, RESOURCES, Resource


class Resync:
    """A node loses its disk, and its replicas are copied to it again."""

    removed_replicas = 1

    def prepare(self, cluster):
        pass

    def begin(self, cluster):
        """Runs while the resource is limited, and returns once the job is under way."""
        epochs = [chain["epoch"] for chain in cluster.status()["chains"]]

        def has_failed_over(status):
            return all(chain["serves"] and chain["epoch"] > old for chain, old in zip(status["chains"], epochs, strict=True))

        cluster.erase_node(cluster.followers()[0])
        cluster.await_status("the erased node has left its chains, and is being filled",
                             lambda status: has_failed_over(status) and self.has_begun(status))

    def has_begun(self, status):
        return status["degraded"]["chains_joining"] > 0

    def is_running(self, status):
        return min(replica_counts(status).values()) < REPLICAS


class Rebuild(Resync):
    """The same with erasure-coded objects, whose fragments are computed from the others."""

    def prepare(self, cluster):
        cluster.command("admin", "bucket-coding", "cold", "2+1", "--after", "0", "--wait")

    def has_begun(self, status):
        return self.is_running(status) and status["coding"]["slots_rebuilding"] > 0

    def is_running(self, status):
        return status["coding"] is not None and status["coding"]["groups_degraded"] > 0


class Coding:
    """Replicated objects are converted to fragments."""

    removed_replicas = 0

    def prepare(self, cluster):
        pass

    def begin(self, cluster):
        cluster.command("admin", "bucket-coding", "cold", "2+1", "--after", "0")
        cluster.await_status("coding has begun", lambda status: status["coding"] and status["coding"]["groups_total"] > 0)

    def is_running(self, status):
        return status["coding"] is not None and (status["coding"]["backlog_bytes"] > 0 or not status["coding"]["is_known"])


@dataclass(frozen=True)
class Cell:
    name: str
    resource: Resource
    load: Load
    job: Resync | Coding | None  # works on the bucket "cold" during the load


def cells_of(resource):
    mixed = Load("mixed", resource.get_bytes, stored=64)
    loads = {
        "small-puts": (Load("put", 4 * KIB), None),
        "large-puts": (Load("put", resource.large_bytes), None),
        "gets": (Load("get", resource.get_bytes, stored=128), None),
        "listings": (Load("list", 16, stored=1500), None),
        "transactions": (Load("transaction", KIB), None),
        "resync": (mixed, Resync()),
        "rebuild": (mixed, Rebuild()),
        "coding": (mixed, Coding()),
    }
    return [Cell(f"{resource.name}/{name}", resource, load, job) for name, (load, job) in loads.items()]


CELLS = [cell for resource in RESOURCES for cell in cells_of(resource)]
