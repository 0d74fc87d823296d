"""Runs three hosts for hours under real clients, with a fault every few minutes. The same command goes on with the same data."""

import argparse
import fcntl
import os
import shutil
import subprocess
import sys
import threading
from pathlib import Path

import events
import report
import sandbox
from applications import Aws, Rclone, Restic
from archive import Archive, Probe
from hosts import AGEING_HOST, Host, await_health
from journal import Journal
from network import HOSTS, Network
from sandbox import Failure

RELEASE = "9b34eda1"
ARCHIVE_BYTES = 43e9  # on all disks at scale 1, while one is drained
FIXED_BYTES = 20e9  # the applications' folders with their snapshots and garbage
SAMPLE_SECONDS = 10


class Sitting:
    def __init__(self, options, journal):
        self.options = options
        self.journal = journal
        self.is_over = threading.Event()
        self.is_aborted = False
        self.network = Network(None)
        self.hosts = [Host(number, self.network, journal, options) for number in HOSTS]
        self.spared = self.hosts[len(journal.records("sitting")) % len(HOSTS)]

    def abort(self, reason):
        self.journal.complain(reason)
        self.is_aborted = True
        self.is_over.set()

    def start(self):
        self.journal.record("sitting", version=sandbox.run(self.options.bin / "catena", "--version").strip())
        for host in self.hosts:
            if not host.disks:
                host.set_disks([host.new_disk(host.number == AGEING_HOST), host.new_disk(False)])
            host.boot()
        await_health(self.hosts)
        if not self.journal.get("is_set_up"):
            self.hosts[0].catena("admin", "bucket-coding", "coded", "4+2", "--after", "1m")
            for bucket in "replicated", "versioned", "coded":
                self.hosts[0].catena("snapshot", "schedule", bucket, "often", "--every", "10m" if self.options.pace >= 1 else "1m", "--keep", 3)
            Archive(self).fill(0.05)
            self.journal.set(is_set_up=True)

    def watch(self):
        while not self.is_over.wait(SAMPLE_SECONDS * self.options.pace):
            for host in self.hosts:
                for line in host.mishaps():
                    self.journal.complain(f"host {host.number}: {line}")
                if usage := host.usage():
                    self.journal.record("usage", host=host.number, **usage)

    def endure(self, until):
        readers = [Archive(self), Rclone(self), Aws(self), Restic(self)]
        threads = [*readers, Probe(self, "put"), Probe(self, "get"), threading.Thread(target=self.watch, daemon=True)]
        for thread in threads:
            thread.start()
        while not self.is_over.wait(90 * self.options.pace) and self.journal.now() < until and not (self.options.work / "stop").exists():
            events.happen(self)
        self.is_over.set()
        for thread in threads:
            thread.join()
        if self.journal.now() >= self.options.hours * 3600 and not self.is_aborted:
            self.journal.say("reading everything")
            for reader in readers:
                reader.read_all()
            self.hosts[0].catena("admin", "scrub", "--wait", statuses=(0, events.REPAIRED))

    def run(self):
        until = min(self.options.hours * 3600, self.journal.now() + self.options.minutes * 60)
        (self.options.work / "stop").unlink(missing_ok=True)
        try:
            self.start()
            self.endure(until)
            for host in self.hosts:
                host.shut_down()
        except Failure as failure:
            self.abort(str(failure))


def parse_options():
    def path(text):
        return Path(text).resolve()

    def positive(text):
        if not float(text) > 0:
            raise ValueError
        return float(text)

    parser = argparse.ArgumentParser(prog="tests/integration/endurance/run", description=__doc__)
    add = parser.add_argument
    add("bin", type=path, help="the programs, such as build/bin")
    add("--work", type=path, help="where the disks, logs and figures stay (default: a temporary directory, removed if the run passes)")
    add("--hours", type=positive, default=6, help="length of all sittings together (6)")
    add("--minutes", type=positive, default=float("inf"), help="begin no further event in this sitting after so long")
    add("--scale", type=positive, default=1, help="of a new run's data; 1 is 15 GB and a million objects, and needs 63 GB (1)")
    add("--pace", type=positive, default=1, help="factor for all pauses (1)")
    add("--old", type=path, help=f"the programs with which a new run begins (default: built from {RELEASE})")
    add("--bad-disk", type=path, help="the test program of that name (default: ../tests/bad_disk, seen from the programs)")
    options = parser.parse_args()
    options.bad_disk = options.bad_disk or options.bin.parent / "tests/bad_disk"
    for program in options.bin / "catena", options.bin / "catena-bench", options.bad_disk:
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is missing: build it first")
    return options


def prepare(options):
    """Returns the journal."""
    options.work.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(options.work, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"another sitting uses {options.work}: wait for it, or name another directory")
    journal = Journal(options.work)
    if journal.get("scale") is None:
        needed, free = ARCHIVE_BYTES * options.scale + FIXED_BYTES, shutil.disk_usage(options.work).free
        if free < needed:
            sys.exit(f"the run needs {needed / 1e9:.0f} GB, and {options.work} has {free / 1e9:.0f} GB: lower --scale")
        journal.set(scale=options.scale, disk_bytes=int(needed / 4), not_upgraded=HOSTS)
    if journal.get("not_upgraded") and not options.old:
        built = subprocess.run([Path(__file__).parents[2] / "lib/released", RELEASE], stdout=subprocess.PIPE, text=True, check=False)
        if built.returncode != 0:
            sys.exit(built.returncode)
        options.old = Path(built.stdout.strip())
    return journal


def main():
    options = parse_options()
    temporary = sandbox.enter()
    if not Path("/dev/fuse").exists() or not Path("/dev/loop-control").exists():
        sandbox.skip("there are no loop devices, or no FUSE")
    is_temporary = options.work is None
    options.work = options.work or temporary / "run"
    journal = prepare(options)
    Sitting(options, journal).run()
    (options.work / "plot.svg").write_text(report.plot(journal))
    has_passed = report.print_figures(journal)
    if has_passed and is_temporary:
        shutil.rmtree(options.work)
    return int(not has_passed)


if __name__ == "__main__":
    sys.exit(main())
