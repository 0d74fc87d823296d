"""Runs three hosts for hours under real clients, with a fault every few minutes."""

import argparse
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import events
import plan
import report
from applications import Aws, Rclone, Restic
from archive import Archive, Probe
from hosts import Host, await_health
from journal import Journal
from meter import Meter
from namespaces import HOSTS, UNSHARE, Router, run
from shelves import shelves
from waiting import Failure
from worker import Worker

RELEASE = "52bd16b2"
ARCHIVE_BYTES = 32e9  # on all disks at scale 1, while one is drained
FIXED_BYTES = 20e9  # the applications' folders with their snapshots and garbage
PAUSE_SECONDS = 60  # between events
FILLING_SHARE = 0.35  # of the time under load
PROBE_SECONDS, PROBE_ROUNDS = 25, 3  # for each condition after the load
SPINNERS_PER_CPU = 4
VERIFYING_SECONDS = 900  # at scale 1
SKIPPED = 77


class Watch(Worker):
    seconds = 10

    def check_logs(self):
        for host in self.trial.hosts:
            for line in host.mishaps():
                self.journal.complain(f"host {host.number}: {line}")

    def round(self):
        self.check_logs()
        for host in self.trial.hosts:
            if usage := host.usage():
                self.journal.record("usage", host=host.number, **usage)


class Trial:
    def __init__(self, options):
        self.options = options
        self.journal = Journal(options.work)
        self.load_ends = threading.Event()
        self.is_over = threading.Event()
        self.network = Router()
        self.hosts = [Host(number, self.network, self.journal, options) for number in HOSTS]
        self.shelves = shelves(options.scale)
        self.steady_processes = set()
        self.probe_rounds = max(round(PROBE_ROUNDS * options.pace), 1)
        self.load_seconds = options.hours * 3600 - (2 * self.probe_rounds * PROBE_SECONDS + 60 + VERIFYING_SECONDS * options.scale)

    def abort(self, reason):
        self.journal.complain(reason)
        self.load_ends.set()
        self.is_over.set()

    def is_filling_overdue(self):
        return self.journal.now() > FILLING_SHARE * self.load_seconds

    def start(self):
        self.journal.record("start", version=run(self.options.bin / "catena", "--version").strip(), planned=list(map(str, [plan.SPLIT, *plan.LONG, *plan.SHORT])))
        for host in self.hosts:
            host.boot()
        await_health(self.hosts)
        self.hosts[0].catena("admin", "bucket-coding", "coded", "4+2", "--after", "1m")
        for bucket in "replicated", "versioned", "coded":
            self.hosts[0].catena("snapshot", "schedule", bucket, "often", "--every", "10m" if self.options.pace >= 1 else "1m", "--keep", 3)

    def happen(self, step):
        began = self.journal.now()
        self.journal.say(str(step))
        step.event(self, step.host and self.hosts[step.host - 1])
        await_health(self.hosts)
        self.journal.record("event", name=str(step), began=round(began, 1))
        self.journal.say(f"  healthy after {self.journal.now() - began:.0f} s")

    def endure(self, archive):
        def seconds_left():
            return 0 if (self.options.work / "stop").exists() else self.load_seconds - self.journal.now()

        steps, pause = plan.Plan(self.options), PAUSE_SECONDS * self.options.pace
        if not self.load_ends.wait(pause):
            self.happen(plan.UPGRADE)
        while not self.load_ends.wait(min(pause, seconds_left())) and seconds_left() > 0:
            holds_back = not archive.is_full and self.is_filling_overdue()  # events would delay the filling further
            if not holds_back and (step := steps.next_step(seconds_left(), archive.is_full)):
                self.happen(step)
        self.load_ends.set()

    def probe(self, probes, condition, spinners):
        """Without the other load. Processes that only use CPU time show what a shortage of that alone does."""
        self.journal.say(f"probes alone: {condition}")
        with contextlib.ExitStack() as stack, ThreadPoolExecutor() as pool:
            for _ in range(spinners):
                spinner = stack.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"]))
                stack.callback(spinner.kill)
            for probe in probes:
                probe.condition = condition
            list(pool.map(lambda probe: [probe.round() for _ in range(self.probe_rounds)], probes))

    def verify(self, readers):
        self.journal.say("reading everything")
        for reader in readers:
            reader.read_all()
        self.journal.say("scrubbing everything")
        self.hosts[0].catena("admin", "scrub", "--wait", statuses=(0, events.REPAIRED))
        if ended := self.steady_processes - set(self.hosts[0].processes()):
            self.journal.complain(f"{len(ended)} processes of host {self.hosts[0].number} have ended since its upgrade")

    def course(self):
        self.start()
        archive, watch, meter = Archive(self), Watch("watch", self), Meter(self)
        archive.set_up()
        readers, probes = [archive, Rclone(self), Aws(self), Restic(self)], [Probe(self, "put"), Probe(self, "get")]
        for thread in *readers, *probes, watch, meter:
            thread.start()
        self.endure(archive)
        for thread in *readers, *probes, watch:
            thread.join()
        if not self.is_over.is_set():
            self.probe(probes, report.QUIET, 0)
            self.probe(probes, report.SPINNING, SPINNERS_PER_CPU * len(os.sched_getaffinity(0)))
            self.verify(readers)
        self.is_over.set()
        meter.join()
        watch.check_logs()
        for host in self.hosts:
            host.shut_down()

    def run(self):
        try:
            self.course()
        except Failure as failure:
            self.abort(str(failure))
        except Exception:  # the figures so far are still worth printing
            self.abort(traceback.format_exc())
        self.journal.record("end")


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
    add("--work", type=path, help="a new directory for the disks, logs and figures (default: a temporary one, removed if the run passes)")
    add("--hours", type=positive, default=2.5, help="length of the run, with the final verification (2.5)")
    add("--scale", type=positive, default=1, help="of the data; 1 is 10 GB and a million objects, and needs 52 GB (1)")
    add("--pace", type=positive, default=1, help="factor for all pauses (1)")
    add("--old", type=path, help=f"the programs that create the cluster (default: built from {RELEASE})")
    add("--bad-disk", type=path, help="the test program of that name (default: ../tests/bad_disk, seen from the programs)")
    add("--report", action="store_true", help="only print the figures that --work has so far")
    add("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    options.bad_disk = options.bad_disk or options.bin.parent / "tests/bad_disk"
    options.needed_bytes = ARCHIVE_BYTES * options.scale + FIXED_BYTES
    options.disk_bytes = int(options.needed_bytes / 4)
    if options.report and not (options.work and Journal(options.work).file.exists()):
        parser.error("--report needs the --work directory of a run")
    for program in options.bin / "catena", options.bin / "catena-bench", options.bad_disk:
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is missing: build it first")
    return options


def skip(reason):
    print(f"SKIPPED: {reason}")
    sys.exit(SKIPPED)


def run_in_namespaces(options):
    """When this process ends, the kernel ends all of the run, and frees its links, mounts and loop devices."""
    if os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode != 0:
        skip("network namespaces are not allowed here")
    if not Path("/dev/fuse").exists() or not Path("/dev/loop-control").exists():
        skip("there are no loop devices, or no FUSE")
    if not options.old:
        built = subprocess.run([Path(__file__).parents[2] / "lib/released", RELEASE], stdout=subprocess.PIPE, text=True, check=False)
        if built.returncode != 0:
            return built.returncode
        options.old = Path(built.stdout.strip())
    work = options.work or Path(tempfile.mkdtemp(prefix="catena-endurance-"))
    work.mkdir(parents=True, exist_ok=True)
    if any(work.iterdir()):
        sys.exit(f"{work} is not empty: remove it, or name another directory")
    if (free := shutil.disk_usage(work).free) < options.needed_bytes:
        sys.exit(f"the run needs {options.needed_bytes / 1e9:.0f} GB, and {work} has {free / 1e9:.0f} GB: lower --scale")
    status = 1
    try:
        status = subprocess.call([*UNSHARE, sys.executable, "-B", *sys.argv, "--inside", "--work", work, "--old", options.old])
    finally:
        if status == 0 and not options.work:
            shutil.rmtree(work)
        else:
            print(f"the disks, logs and figures are in {work}")
    return status


def main():
    options = parse_options()
    if options.inside:
        Trial(options).run()
    elif not options.report:
        return run_in_namespaces(options)
    return int(not report.report(Journal(options.work).file, options.work / "plot.svg"))


if __name__ == "__main__":
    sys.exit(main())
