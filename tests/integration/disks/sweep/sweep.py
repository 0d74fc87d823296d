#!/usr/bin/env -S python3 -B
"""Damages every kind of file of a host in every way, one at a time, and checks what the cluster makes of it (README.md)."""

import argparse
import hashlib
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "lib"))
import report
from cells import MOMENTS, PLACEMENTS, Cell
from disks import MKFS
from namespaces import UNSHARE

HERE = Path(__file__).resolve().parent
HOLDS_RECORDS = re.compile(r"/(N\.(sst:.*|seg|journal|log)|MANIFEST-N)$")
TASK_SECONDS = 1200


def parse():
    def absolute(text):
        return Path(text).absolute()

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=absolute, help="directory of catena and its daemons")
    parser.add_argument("--bad-disk", type=absolute, help="the program bad_disk; default: in PROGRAMS/../tests")
    parser.add_argument("--file-system", choices=MKFS, default="ext4")
    parser.add_argument("--placement", type=re.compile, default=".*", metavar="REGEX",
                        help=f"run only the cells of these, and prepare only their hosts: {', '.join(PLACEMENTS)}")
    parser.add_argument("--only", type=re.compile, default="", metavar="REGEX", help="run the cells whose name contains a match")
    parser.add_argument("--sample", type=int, metavar="N", help="run N of them, spread over the kinds of files and the placements")
    parser.add_argument("--thin", action="store_true", help="leave out cells that others cover (README.md)")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--list", action="store_true", help="only print the names of the cells")
    parser.add_argument("--work", type=absolute, metavar="DIR", help="keep images, results and logs here, and resume from them")
    parser.add_argument("--again", choices=("failed", "all"), help="also run these cells that have a result, and keep their logs")
    parser.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)), metavar="N", help="cells at a time")
    parser.add_argument("--patience", type=float, default=30, metavar="SECONDS", help="how long a cluster may take to heal")
    parser.add_argument("--slow", type=float, default=3, metavar="SECONDS", help="how long a read takes to fail under the fault slow")
    options = parser.parse_args()
    options.bad_disk = options.bad_disk or options.programs.parent / "tests/bad_disk"
    for program in (options.programs / "catena", options.bad_disk):
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is not a program; build it, or name its place")
    return options


def what_is_missing(file_system):
    if os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode != 0:
        return "namespaces are not allowed here"
    if not os.access("/dev/fuse", os.W_OK) or subprocess.run(["losetup", "--find"], capture_output=True, check=False).returncode != 0:
        return "there is no FUSE or no loop device"
    if not shutil.which(f"mkfs.{file_system}"):
        return f"mkfs.{file_system} is not installed"
    if file_system not in Path("/proc/filesystems").read_text().split():
        return f"the kernel has not loaded {file_system}"
    return None


def shuffled(names, seed):
    return sorted(names, key=lambda name: hashlib.sha1(f"{seed} {name}".encode()).digest())


def thinned(names, seed):
    """Each fault once for each placement of a file without records. Such a file is checked as a whole, or never read.

    After a first fault: each fault once for each placement of the other files, and in one of those placements for these.
    """
    kept = {}
    second = [name for name, placement in PLACEMENTS.items() if placement.first_fault]
    for name in shuffled(names, seed):
        cell = Cell.named(name)
        holds_records = HOLDS_RECORDS.search(cell.kind)
        if holds_records and not cell.where.first_fault:
            kept[name] = name
        elif holds_records or not cell.where.first_fault or cell.placement == shuffled(second, (seed, cell.kind, cell.fault))[0]:
            kept.setdefault((cell.kind, cell.fault, cell.placement), name)
    return kept.values()


def sample(names, count, seed):
    """Takes from each kind in turn, first with the faults and the placements that it has had least."""
    taken, ranked = Counter(), []
    left = [(name, Cell.named(name)) for name in shuffled(names, seed)]
    for level in itertools.count():
        if not left:
            return [name for *_, name in sorted(ranked)[:count]]
        later = []
        for name, cell in left:
            if taken[cell.kind, cell.placement] + taken[cell.kind, cell.fault] > level:
                later.append((name, cell))
                continue
            taken.update([cell.kind, (cell.kind, cell.placement), (cell.kind, cell.fault)])
            ranked.append((taken[cell.kind], len(ranked), name))
        left = later


class Sweep:
    def __init__(self, options, work):
        self.options = options
        self.work = work
        self.results_file = work / f"{options.file_system}.results"
        self.pool = ThreadPoolExecutor(options.jobs)
        self.processes = set()
        (work / "live").mkdir(parents=True, exist_ok=True)

    def logs(self, name):
        return self.work / "logs" / self.options.file_system / name.replace("/", "_")

    def run_task(self, name, **fields):
        options, logs = self.options, self.logs(name)
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        fields |= {"work": self.work, "logs": logs, "programs": options.programs, "bad_disk": options.bad_disk,
                   "file_system": options.file_system, "patience": options.patience, "slow": options.slow}
        start = time.monotonic()
        with (logs / "harness.log").open("w") as errors:
            process = subprocess.Popen([*UNSHARE, sys.executable, "-B", HERE / "task.py", json.dumps(fields, default=str)],
                                       env=os.environ | {"PYTHONPATH": f"{HERE.parents[1]}/lib:{HERE.parents[2]}/lib"},
                                       stdout=subprocess.PIPE, stderr=errors)
        self.processes.add(process)
        try:
            result = json.loads(process.communicate(timeout=TASK_SECONDS)[0])
        except (subprocess.TimeoutExpired, ValueError):
            process.kill()
            process.wait()
            result = {"cluster": ["harness: no result", (logs / "harness.log").read_text()[-300:]]}
        self.processes.remove(process)
        if report.has_passed(result) and not options.again:
            shutil.rmtree(logs)
        return result | {"cell": name, "seconds": round(time.monotonic() - start, 1)}

    def prepare(self, layout):
        """Returns what can happen to a host at each moment."""
        survey = self.work / f"{self.options.file_system}-{layout}" / "survey.json"
        if not survey.exists():
            result = self.run_task(f"prepare-{layout}", layout=layout)
            if result["cluster"]:
                sys.exit(f"cannot prepare the layout {layout}: {': '.join(result['cluster'])}; see {self.logs(result['cell'])}")
            survey.write_text(json.dumps(result))
        return json.loads(survey.read_text())

    def cells(self):
        placements = {name: where for name, where in PLACEMENTS.items() if self.options.placement.fullmatch(name)}
        layouts = sorted({where.layout for where in placements.values()})
        surveys = dict(zip(layouts, self.pool.map(self.prepare, layouts), strict=True))
        names = [f"{damage}/{placement}/{moment}" for placement, where in placements.items() for moment in MOMENTS
                 for damage in surveys[where.layout][moment] if where.first_fault or "/slow/" not in damage]
        if self.options.thin:
            names = thinned(names, self.options.seed)
        return sample(filter(self.options.only.search, names), self.options.sample, self.options.seed)

    def run(self, names):
        lines = self.results_file.read_text().splitlines() if self.results_file.exists() else []
        results = {result["cell"]: result for result in map(json.loads, lines)}
        again = self.options.again
        due = [name for name in names if name not in results or again == "all" or again and not report.has_passed(results[name])]
        tasks = [self.pool.submit(self.run_task, name, cell=name, layout=Cell.named(name).where.layout) for name in due]
        for task in as_completed(tasks):
            result = task.result()
            results[result["cell"]] = result
            with self.results_file.open("a") as file:
                print(json.dumps(result), file=file)
            print(report.line(result), flush=True)
        return [results[name] for name in names]

    def close(self):
        self.pool.shutdown(wait=False, cancel_futures=True)
        for process in list(self.processes):
            process.kill()
        self.pool.shutdown()


def main():
    options = parse()
    if reason := what_is_missing(options.file_system):
        print(f"SKIPPED: {reason}")
        return 77
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    sweep = Sweep(options, options.work or Path(tempfile.mkdtemp(prefix="catena-disk-sweep-")))
    try:
        names = sweep.cells()
        if options.list or not names:
            print("\n".join(sorted(names)) or "no cell is chosen; --list names the cells")
            return 0 if names else 2
        results = sweep.run(names)
        failed = sum(not report.has_passed(result) for result in results)
        minutes = sum(result.get("cpu", 0) for result in results) / 60
        print(f"\n{report.table(results)}\n{len(results)} cells on {options.file_system}, {failed} failed, {minutes:.1f} CPU minutes")
        return 1 if failed else 0
    finally:
        sweep.close()
        if any(sweep.work.glob("logs/*/*")):
            print(f"logs: {sweep.work / 'logs'}", file=sys.stderr)
            for image in [] if options.work else sweep.work.glob("*/*.image"):
                image.unlink()
        elif not options.work:
            shutil.rmtree(sweep.work)


if __name__ == "__main__":
    sys.exit(main())
