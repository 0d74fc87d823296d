"""A Catena cluster on loopback whose processes can be stopped, replaced and timed one by one."""

import json
import time
import uuid
from pathlib import Path

from processes import DEADLINE_SECONDS, Group, Load, Result, counter, free_address, run

BUCKET = "bench"
NODES_KEPT = 5  # nodes whose addresses stay the same in a later run


class Cluster(Group):
    """Runs the servers in `programs` with their default settings. The load comes from `client`'s catena-bench."""

    def __init__(self, directory: Path, programs: Path, client: Path, masters: int = 1) -> None:
        super().__init__(directory)
        self.programs = programs
        self.client = client
        self.node_options: list[str] = []
        layout = directory / "layout.json"
        if not layout.exists():
            layout.write_text(json.dumps([str(uuid.uuid4()), [free_address() for _ in range(masters)],
                                          [free_address() for _ in range(NODES_KEPT)]]))
        self.uuid, self.master_addresses, self.node_addresses = json.loads(layout.read_text())
        self.masters = ",".join(self.master_addresses)

    def create(self, nodes: int, replicas: int, chains: int | None = None) -> None:
        for number in range(1, len(self.master_addresses) + 1):
            self.start_master(number)
        for number in range(1, nodes + 1):
            self.start_node(number)
        self.catena("admin", "init", "--replicas", replicas, *(["--chains", chains] if chains else []))
        self.wait_replicated()
        self.catena("mb", BUCKET)

    def catena(self, *arguments: object) -> str:
        return run(self.programs / "catena", *arguments, "--masters", self.masters)

    def status(self) -> Result:
        status: Result = json.loads(self.catena("status", "--json"))
        return status

    def _start(self, role: str, number: int, *options: object) -> float:
        name = f"{role}-{number}"
        ready = self.directory / name / "ready"
        ready.unlink(missing_ok=True)
        began = time.monotonic()
        self.spawn(name, self.programs / f"catena-{role}", "--id", number, "--dir", ready.parent,
                   "--cluster", self.uuid, *options)
        self.wait_until(f"the start of {name}", ready.exists, DEADLINE_SECONDS)
        return time.monotonic() - began

    def start_master(self, number: int) -> None:
        members = ",".join(f"{index + 1}={address}" for index, address in enumerate(self.master_addresses))
        self._start("master", number, "--listen", self.master_addresses[number - 1], "--masters", members,
                    "--bootstrap")

    def start_node(self, number: int) -> float:
        """Returns the seconds until the node has opened its store and registered with the masters."""
        self.node_addresses += [free_address() for _ in range(number - len(self.node_addresses))]
        return self._start("node", number, "--listen", self.node_addresses[number - 1], "--masters", self.masters,
                           *self.node_options)

    def workers(self) -> dict[int, int]:
        """The process id of each running node's worker, which is the child of its supervisor."""
        return {node["id"]: node["pid"] for node in self.status()["nodes"] if f"node-{node['id']}" in self.children}

    def is_replicated(self) -> bool:
        """Whether every chain serves with all its replicas, and none of them is a process that has ended."""
        status = self.status()
        degraded = status["degraded"]
        current = {(node["id"], node["incarnation"]) for node in status["nodes"]
                   if f"node-{node['id']}" in self.children}
        return (degraded["has_chains"]
                and not any(degraded[name] for name in ("masters_unreachable", "chains_down", "chains_short"))
                and all((member["node"], member["incarnation"]) in current
                        for chain in status["chains"] for member in chain["members"]))

    def wait_replicated(self) -> None:
        self.wait_until("full replication", self.is_replicated, DEADLINE_SECONDS)

    def read_bytes(self) -> dict[int, int]:
        """What each node has read with read and pread since its start, also from the page cache."""
        return {number: counter([pid], "io", "rchar") for number, pid in self.workers().items()}

    def written_bytes(self) -> int:
        """What all nodes have written to the disk since their start."""
        return counter(self.workers().values(), "io", "write_bytes")

    def load(self, only: str = "mixed", **options: object) -> Load:
        return Load(self.client, None, masters=self.masters, only=only, **options)
