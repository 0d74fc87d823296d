"""Hosts of `catena server` with default settings."""

import contextlib
import json
import math
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from cluster import ROOT_KEY, read_proc, send_signal
from disk import Disk
from network import HOSTS, client_address, cluster_address
from sandbox import Failure, wait_until

AGEING_HOST = 1  # its first disk can get bad sectors
SETTINGS = ROOT_KEY | {"PATH": os.defpath, "CATENA_CLUSTER_SECRET": "the-secret-of-this-test", "CATENA_PEERS": ",".join(map(cluster_address, HOSTS)),
                       "CATENA_BUCKETS": "replicated,versioned:versioning,coded"}
CRASH = re.compile(r"event=(contract_failed|worker_killed|process_exited) ")
DAMAGE = re.compile(r"event=chain_alarm ")
HEALING_SECONDS = 1800


class Host:
    def __init__(self, number, network, journal, options):
        self.number = number
        self.network = network
        self.journal = journal
        self.options = options
        self.endpoint = f"{client_address(number)}:8333"
        self.log = options.work / f"host-{number}.log"
        self.log.touch()
        self.log_read = self.log.stat().st_size
        self.server = None
        self.master_must_stop = False
        self.up_since = math.inf  # in monotonic seconds
        self.disks = [self.disk(*entry) for entry in journal.get(f"disks_{number}", [])]

    def disk(self, name, is_ageing):
        return Disk(self.options.work / name, self.options.bad_disk if is_ageing else None)

    def new_disk(self, is_ageing):
        count = self.journal.get("disks_made", 0) + 1
        self.journal.set(disks_made=count)
        disk = self.disk(f"disk-{count}", is_ageing)
        disk.format(self.journal.get("disk_bytes"))
        return disk

    def set_disks(self, disks):
        """While the host is off."""
        self.journal.set(**{f"disks_{self.number}": [(disk.directory.name, bool(disk.bad_disk)) for disk in disks]})
        for disk in set(self.disks) - set(disks):
            disk.image.unlink()
        self.disks = disks

    def programs(self):
        return self.options.old if self.number in self.journal.get("not_upgraded") else self.options.bin

    def boot(self):
        for disk in self.disks:
            disk.mount()
        self.server = subprocess.Popen([*self.network.on(self.number), self.programs() / "catena", "server", *(disk.directory for disk in self.disks)],
                                       env=SETTINGS, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        with self.log.open("a") as log, self.server.stdout:
            subprocess.Popen(["grep", "--line-buffered", "-av", "event=request .* status=2"], stdin=self.server.stdout, stdout=log)

    def await_ready(self):
        self.catena("health", "ready", "--wait", "5m")
        self.up_since = min(self.up_since, time.monotonic())

    def processes(self):
        """Commands run in the same namespace."""
        return [pid for pid in self.network.processes(self.number)
                if read_proc(pid, "comm").startswith("catena-") or (self.server and pid == self.server.pid)]

    def shut_down(self):
        self.up_since = math.inf
        self.server.terminate()
        wait_until(f"host {self.number} shuts down", lambda: self.server.poll() is not None and not self.processes())
        if self.server.returncode != 0:
            self.journal.complain(f"the server of host {self.number} stopped with status {self.server.returncode}")
        self.switch_off()

    def cut_power(self):
        self.up_since = math.inf
        self.network.isolate(self.number)
        send_signal([self.server.pid, *self.processes()], signal.SIGSTOP)
        self.log.rename(muted := self.log.with_suffix(".muted"))  # what the dying processes say is not judged
        self.log.write_bytes(muted.read_bytes())
        muted.unlink()
        for disk in self.disks:
            disk.cut_power()
        wait_until(f"the processes of host {self.number} end", lambda: send_signal(self.processes(), signal.SIGKILL) or not self.processes())
        self.server.wait()
        self.switch_off()

    def switch_off(self):
        self.server = None
        for disk in self.disks:
            disk.unmount()

    def catena(self, *arguments, statuses=(0,)):
        command = [*self.network.on(self.number), self.programs() / "catena", *map(str, arguments)]
        try:
            done = subprocess.run(command, env={"PATH": os.defpath, "CATENA_SERVER": str(self.disks[-1].directory)}, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=2 * HEALING_SECONDS, check=False)
        except subprocess.TimeoutExpired as error:
            raise Failure(f"catena {' '.join(map(str, arguments))} does not end on host {self.number}") from error
        if done.returncode not in statuses:
            raise Failure(f"catena {' '.join(map(str, arguments))} exits with {done.returncode} on host {self.number}: {done.stdout[:3000]}{done.stderr[-1000:]}")
        return done.stdout

    def status(self):
        return json.loads(self.catena("status", "--json"))

    def is_expected_exit(self, line):
        """As the manual says, a removed node exits. So does a master after a failed write: once, if that met a bad sector."""
        if "process=master-" in line and "event=store_write_failed " in line:
            self.master_must_stop = any(f"{path}: Input/output error" in line for path in self.journal.get("broken_files", []))
        if self.master_must_stop and "event=process_exited name=master-" in line:
            self.master_must_stop = False
            return True
        return any(f"event=process_exited name=node-{node} " in line for node in self.journal.get("removed", []))

    def mishaps(self):
        """Since the last call: crashes, and damage where no disk has bad sectors."""
        with contextlib.suppress(FileNotFoundError), self.log.open(errors="replace") as log:
            log.seek(self.log_read)
            lines = log.readlines()
            self.log_read = log.tell()
            lines = [line for line in lines if not self.is_expected_exit(line)]
            return [line.strip() for line in lines if CRASH.search(line) or (DAMAGE.search(line) and self.number != AGEING_HOST)]
        return []

    def usage(self):
        """None unless the host was up all the time."""
        began = time.monotonic()
        with contextlib.suppress(OSError):
            pids = self.processes()
            usage = {"memory": sum(int(kib) << 10 for pid in pids for kib in re.findall(r"RssAnon:\s*(\d+)", read_proc(pid, "status"))),
                     "descriptors": sum(len(list(Path(f"/proc/{pid}/fd").iterdir())) for pid in pids),
                     "disk": sum(disk.used_bytes() for disk in self.disks)}
            if self.up_since < began:
                return usage
        return None


def await_health(hosts):
    """Without an operator."""
    for host in hosts:
        host.await_ready()
    for host in hosts:
        host.catena("health", "replicated", "--wait", f"{HEALING_SECONDS}s")
    deadline = time.monotonic() + HEALING_SECONDS
    while True:
        try:
            return hosts[0].catena("status", "--check")
        except Failure:
            if time.monotonic() > deadline:
                raise
        time.sleep(3)
