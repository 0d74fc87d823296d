"""Runs in namespaces that sweep.py makes: prepares the images of a cluster, or runs one cell on copies of them.

The argument is a task in JSON. So is the result, on standard output.
"""

import json
import os
import sys
from pathlib import Path

import damage
import disks
import salvage
import second_fault
from cells import LAYOUTS, Cell
from cluster import Cluster
from content import PLAIN, Content
from oracle import Oracle, Wrong
from system import Failure, cpu_seconds, daemons_run, insist, require, run


class Task:
    def __init__(self, fields):
        self.fields = fields
        self.work = Path(fields["work"])
        self.live = self.work / "live"  # the same path in every cell, but a mount of its own
        run("mount", "-t", "tmpfs", "cell", self.live)
        self.prepared = self.work / f"{fields['file_system']}-{fields['layout']}"
        hosts, each, self.has_second_faults = LAYOUTS[fields["layout"]]
        self.disks = [disks.Disk(fields["file_system"], self.prepared / f"{number}.image", self.live / str(number))
                      for number in range(1, hosts * each + 1)]
        by_host = [self.disks[first:first + each] for first in range(0, hosts * each, each)]
        self.cluster = Cluster(Path(fields["programs"]), by_host, Path(fields["logs"]), fields["patience"])
        self.content = Content()
        self.result = {}

    def prepare(self):
        """A start moves the WAL into tables. So two rounds end up in tables of their own, and the third in the WAL."""
        cluster = self.cluster
        self.prepared.mkdir(exist_ok=True)
        for disk in self.disks:
            disk.format()
            disk.mount()
        cluster.is_new = True
        for round_number in range(3):
            cluster.start()
            cluster.await_health()
            self.content.write_round(cluster.s3, 60)
            cluster.await_coding()
            if round_number == 0:
                cluster.must("snapshot", "create", PLAIN, "then")
                self.content.note_snapshot()
            cluster.await_health()
            cluster.stop()
            if round_number == 0 and self.has_second_faults:
                second_fault.add_ballast(cluster)
        self.content.save(self.prepared / "content.json")
        self.result["start"] = damage.survey(cluster.hosts[0].directory)
        for disk in self.disks:
            disk.unmount()
        cluster.is_new = False
        self.mount_copies()
        self.run_for_a_while()
        if self.has_second_faults:
            self.prepare_second_faults()
        else:
            self.result["running"] = damage.survey(cluster.hosts[0].directory)

    def prepare_second_faults(self):
        """Also measures what a rebuild copies if nothing else happens."""
        cluster = self.cluster
        second_fault.begin(cluster, "rebuild")
        self.result["running"] = damage.survey(cluster.hosts[0].directory)
        second_fault.end(cluster, "rebuild")
        cluster.await_health()
        self.result["disk_bytes"] = cluster.hosts[-1].final_copied_bytes()
        cluster.terminate(cluster.hosts[:1])
        self.result["start"] = damage.survey(cluster.hosts[0].directory)

    def mount_copies(self):
        self.content.load(self.prepared / "content.json")
        disks.copy_images(self.fields["bad_disk"], self.disks, self.live / "images")
        for disk in self.disks:
            disk.mount()

    def run_for_a_while(self):
        self.cluster.start()
        self.cluster.await_health()
        self.content.write_round(self.cluster.s3, 60)
        self.cluster.await_coding()
        for disk in self.disks:
            disk.sync()

    def salvage(self, first_damage, oracle):
        for disk in self.disks:
            disk.forget_cache()
        destroyed = set() if oracle.is_redundant else first_damage.held
        try:
            salvage.check(oracle, destroyed, self.live / "salvaged")
            self.result["salvage"] = None
        except Failure as failure:
            self.result["salvage"] = [failure.reason, failure.detail]

    def inflict(self, cell):
        chosen = damage.choose(cell, self.cluster.hosts, self.content)
        for one in chosen:
            self.cluster.say(f"{one}, which could hold {sorted(one.held)}")
            one.inflict(self.fields["slow"])
        self.result["damage"] = list(map(str, chosen))
        return chosen

    def run_second_fault(self, cell):
        cluster, damaged = self.cluster, self.cluster.hosts[:cell.where.damaged]
        cluster.has_default_timeouts = True
        self.run_for_a_while()
        second_fault.begin(cluster, cell.where.first_fault)
        nodes = [json.loads((host.directory / "volume").read_text())["node"] for host in damaged]
        if cell.moment == "start":
            cluster.terminate(damaged)
        for host in damaged:
            host.disk.sync()
            if cell.fault in ("eio", "slow"):
                host.disk.read_single_pages()
        chosen = self.inflict(cell)
        for host in damaged:
            host.disk.forget_cache()
        if cell.moment == "start":
            cluster.start(damaged)
        oracle = second_fault.DegradedOracle(cluster, self.content, cell, chosen, self.result)
        if not oracle.endure(nodes, self.fields["slow"]):
            return
        second_fault.end(cluster, cell.where.first_fault)
        healed = Oracle(cluster, self.content, set(), False)
        healed.settle(reads_first=False)
        oracle.require_little_copied(json.loads((self.prepared / "survey.json").read_text())["disk_bytes"])
        healed.require_writable()

    def run_cell(self):
        cell = Cell.named(self.fields["cell"])
        self.mount_copies()
        if cell.where.first_fault:
            self.run_second_fault(cell)
        else:
            self.run_single_fault(cell)

    def run_single_fault(self, cell):
        cluster = self.cluster
        is_alone = cell.placement == "only"
        if is_alone and cell.fault == "eio":
            self.disks[0].read_single_pages()
        if cell.moment == "running":
            self.run_for_a_while()
        chosen = self.inflict(cell)
        oracle = Oracle(cluster, self.content, chosen[0].at_risk if is_alone else set(), chosen[0].path.suffix == ".sst")
        try:
            if cell.moment == "running":
                oracle.settle(reads_first=False)
                cluster.stop()
            self.salvage(chosen[0], oracle)
            for disk in self.disks:
                disk.forget_cache()
            cluster.start()
            oracle.settle(reads_first=True)
            oracle.require_writable()
        finally:
            if "salvage" not in self.result:  # the cluster has failed while it ran
                cluster.kill()
                insist(lambda: require(not daemons_run(), "daemons outlive their server"), 30)
                self.salvage(chosen[0], oracle)
            self.result |= {"commands": list(oracle.commands.values()), "lost": len(oracle.lost), "bound": len(oracle.at_risk)}


def main():
    run("ip", "link", "set", "lo", "up")
    task = Task(json.loads(sys.argv[1]))
    try:
        task.run_cell() if "cell" in task.fields else task.prepare()
        task.result["cluster"] = None
    except (Failure, Wrong) as error:
        failure = error.failure if isinstance(error, Wrong) else error
        task.result["cluster"] = [failure.reason, failure.detail]
    print(json.dumps(task.result | {"cpu": round(cpu_seconds(), 1)}), flush=True)
    task.cluster.kill()
    for disk in task.disks:
        if os.path.ismount(disk.directory):
            run("umount", "--lazy", disk.directory)
    os._exit(0)  # the end of the namespaces ends every other process


if __name__ == "__main__":
    main()
