"""Samples what explains memory and latency: the processes' metrics, and the load of the machine. It judges nothing."""

import collections
import contextlib
import http.client
import re
import time
from pathlib import Path

from hosts import GATEWAY_PORT, MASTER_PORT, anonymous_bytes, read_proc
from worker import Worker

NODE_PORTS = range(MASTER_PORT + 1, MASTER_PORT + 5)
STORE_PARTS = ("block_cache", "recent_records", "memtables", "table_readers")


def scrape(host, port):
    """Empty if no process answers."""
    with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(http.client.HTTPConnection(host.address, port, timeout=2)) as connection:
        connection.request("GET", "/metrics")
        page = connection.getresponse().read().decode()
        return {name: float(value) for name, value in re.findall(r"^((?:process|catena_node)_\S+) ([\d.]+)$", page, re.MULTILINE)}
    return {}


def machine_counters():
    """Seconds in which some task was stalled, and the seconds of all CPUs."""
    counters = {}
    for resource in "cpu", "io":
        with contextlib.suppress(OSError):  # a kernel without PSI
            counters[f"{resource}_stall"] = int(re.search(r"total=(\d+)", Path("/proc/pressure", resource).read_text())[1]) / 1e6
    ticks = [int(word) / 100 for word in Path("/proc/stat").read_text().split()[1:9]]
    return counters | {"seconds": time.monotonic(), "cpu_all": sum(ticks), "cpu_busy": sum(ticks) - ticks[3] - ticks[4], "cpu_stolen": ticks[7]}


class Meter(Worker):
    seconds = 10

    def __init__(self, trial):
        super().__init__("meter", trial)
        self.ends = trial.is_over
        self.before = {}

    def record_memory(self, host, pages):
        """Of all processes of a kind, with their supervisors. An older release does not report its heap."""
        resident = collections.Counter()
        for pid in host.processes():
            resident[read_proc(pid, "comm").strip().removeprefix("catena-")] += anonymous_bytes(pid)
        for kind, found in pages.items():
            if len(found) == (len(host.disks) if kind == "node" else 1) and all("process_heap_free_bytes" in page for page in found):
                names = {part: f'catena_node_memory_bytes{{part="{part}"}}' for part in STORE_PARTS}
                names |= {"allocated": "process_heap_allocated_bytes", "free": "process_heap_free_bytes"}
                parts = {part: sum(page.get(name, 0) for page in found) for part, name in names.items()}
                self.journal.record("memory", host=host.number, process=kind, count=len(found), resident=resident[kind], **parts)

    def host_counters(self, host):
        """By their source, which restarts at zero with its host."""
        up_since = host.up_since
        if up_since > time.monotonic():
            return {}
        ports = {"node": NODE_PORTS, "gateway": [GATEWAY_PORT], "master": [MASTER_PORT]}
        pages = {kind: {port: page for port in numbers if (page := scrape(host, port))} for kind, numbers in ports.items()}
        counters = {(host.number, up_since, port): {f"cpu_{kind}": page.get("process_cpu_seconds_total", 0)}
                    for kind, found in pages.items() for port, page in found.items()}
        for port, page in pages["node"].items():
            counters[host.number, up_since, port] |= {f"{name}_{host.number}": page.get(f"catena_node_store_{metric}", 0) for name, metric in (
                ("sync_seconds", "sync_seconds_sum"), ("syncs", "sync_seconds_count"), ("queue_seconds", "queue_seconds_sum"), ("batches", "queue_seconds_count"))}
        for disk in host.disks:
            with contextlib.suppress(OSError):
                if disk.model:
                    counters[disk, up_since] = {"disk_busy": disk.busy_seconds(), "disk_all": time.monotonic()}
        if host.up_since == up_since:
            self.record_memory(host, {kind: list(found.values()) for kind, found in pages.items()})
        return counters

    def round(self):
        now = {"machine": machine_counters()}
        for host in self.trial.hosts:
            now |= self.host_counters(host)
        changes = collections.Counter()
        for source in now.keys() & self.before.keys():
            change = {name: value - self.before[source].get(name, value) for name, value in now[source].items()}
            if min(change.values()) >= 0:  # else the process has restarted
                changes.update(change)
        self.before = now
        if "seconds" in changes:
            self.journal.record("machine", **{name: round(value, 4) for name, value in changes.items()})
