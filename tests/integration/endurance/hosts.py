"""Hosts of `catena server`."""

import contextlib
import itertools
import json
import math
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from disk import AGEING, HARD, PLAIN, Disk
from namespaces import HOSTS, client_address, cluster_address
from waiting import Failure, until

STEADY_HOST, AGEING_HOST, SLOW_HOST = HOSTS
DISKS = {STEADY_HOST: (PLAIN, PLAIN), AGEING_HOST: (AGEING, PLAIN), SLOW_HOST: (HARD, HARD)}
CLIENT_KEY = {"AWS_ACCESS_KEY_ID": "admin", "AWS_SECRET_ACCESS_KEY": "a-long-root-secret"}
SETTINGS = {"PATH": os.defpath, "CATENA_ROOT_KEY": CLIENT_KEY["AWS_ACCESS_KEY_ID"], "CATENA_ROOT_SECRET": CLIENT_KEY["AWS_SECRET_ACCESS_KEY"],
            "CATENA_CLUSTER_SECRET": "the-secret-of-this-test", "CATENA_PEERS": ",".join(map(cluster_address, HOSTS)),
            "CATENA_BUCKETS": "replicated,versioned:versioning,coded"}
SMALL_CACHES = {"CATENA_NODE_OPTIONS": "cache=8MiB write-buffers=16MiB", "CATENA_GATEWAY_OPTIONS": "memory=128MiB"}
GATEWAY_PORT, MASTER_PORT = 8334, 8340  # of the metrics; the nodes follow the master
CRASH = re.compile(r"event=(contract_failed|worker_killed|process_exited) ")
DAMAGE = re.compile(r"event=chain_alarm ")
HEALING_SECONDS = 1800

disk_numbers = itertools.count(1)


def read_proc(pid, name):
    try:
        return Path(f"/proc/{pid}/{name}").read_text()
    except OSError:
        return ""  # it has ended


def anonymous_bytes(pid):
    return sum(int(kib) << 10 for kib in re.findall(r"RssAnon:\s*(\d+)", read_proc(pid, "status")))


def send_signal(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Host:
    def __init__(self, number, network, journal, options):
        self.number = number
        self.network = network
        self.journal = journal
        self.options = options
        self.address = client_address(number)
        self.endpoint = f"{self.address}:8333"
        self.programs = options.old
        self.log = options.work / f"host-{number}.log"
        self.log.touch()
        self.log_read = 0
        self.server = None
        self.master_must_stop = False
        self.up_since = math.inf  # in monotonic seconds
        self.removed_nodes = set()
        self.damaged_nodes = set()
        self.damaged_files = set()
        self.disks = [self.new_disk(kind) for kind in DISKS[number]]

    def new_disk(self, kind):
        disk = Disk(self.options.work / f"disk-{next(disk_numbers)}", kind, self.options.bad_disk)
        disk.format(self.options.disk_bytes)
        return disk

    def set_disks(self, disks):
        """While the host is off."""
        for disk in set(self.disks) - set(disks):
            disk.image.unlink()
        self.disks = disks

    def break_sector(self, disk, path, offset):
        """Returns False if the file has a hole there."""
        self.damaged_nodes.add(disk.node)
        self.damaged_files.add(path)
        if is_broken := disk.break_sector(path, offset):
            self.journal.say(f"  at byte {offset} of {path.relative_to(self.options.work)}")
        else:
            self.damaged_files.remove(path)
        return is_broken

    def boot(self):
        for disk in self.disks:
            disk.mount()
        settings = SETTINGS | {"CATENA_ADMIN_LISTEN": f"{self.address}:{GATEWAY_PORT}", "CATENA_METRICS_LISTEN": f"{self.address}:{MASTER_PORT}"}
        settings |= SMALL_CACHES if self.number == STEADY_HOST else {}
        self.server = subprocess.Popen([*self.network.on(self.number), self.programs / "catena", "server", *(disk.directory for disk in self.disks)],
                                       env=settings, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        with self.log.open("a") as log, self.server.stdout:
            subprocess.Popen(["grep", "--line-buffered", "-av", "event=request .* status=2"], stdin=self.server.stdout, stdout=log)

    def await_ready(self):
        self.catena("health", "ready", "--wait", "5m")
        self.up_since = min(self.up_since, time.monotonic())

    def processes(self):
        """Commands run in the same namespace."""
        server = self.server
        return [pid for pid in self.network.processes(self.number) if read_proc(pid, "comm").startswith("catena-") or (server and pid == server.pid)]

    def shut_down(self):
        self.up_since = math.inf
        self.server.terminate()
        until(f"host {self.number} shuts down", lambda: self.server.poll() is not None and not self.processes())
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
        until(f"the processes of host {self.number} end", lambda: send_signal(self.processes(), signal.SIGKILL) or not self.processes())
        self.server.wait()
        self.switch_off()

    def switch_off(self):
        self.server = None
        for disk in self.disks:
            disk.unmount()

    def call(self, *arguments):
        """Commands read the files of the last disk, which never has bad sectors."""
        command = [*self.network.on(self.number), self.programs / "catena", *map(str, arguments)]
        try:
            return subprocess.run(command, env={"PATH": os.defpath, "CATENA_SERVER": str(self.disks[-1].directory)}, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=2 * HEALING_SECONDS, check=False)
        except subprocess.TimeoutExpired as error:
            raise Failure(f"catena {' '.join(map(str, arguments))} does not end on host {self.number}") from error

    def catena(self, *arguments, statuses=(0,)):
        done = self.call(*arguments)
        if done.returncode not in statuses:
            raise Failure(f"catena {' '.join(map(str, arguments))} exits with {done.returncode} on host {self.number}: {done.stdout[:3000]}{done.stderr[-1000:]}")
        return done.stdout

    def status(self):
        return json.loads(self.catena("status", "--json"))

    def is_expected_exit(self, line):
        """As the manual says, a removed node exits. So does a master after a failed write: once, if that met a bad sector."""
        if "process=master-" in line and "event=store_write_failed " in line:
            self.master_must_stop = any(f"{path}: Input/output error" in line for path in list(self.damaged_files))
        if self.master_must_stop and "event=process_exited name=master-" in line:
            self.master_must_stop = False
            return True
        return any(f"event=process_exited name=node-{node} " in line for node in list(self.removed_nodes))

    def is_expected_damage(self, line):
        return any(f"process=node-{node} " in line for node in list(self.damaged_nodes))

    def mishaps(self):
        """Since the last call: crashes, and damage in a node whose disk has had no bad sectors."""
        with contextlib.suppress(FileNotFoundError), self.log.open(errors="replace") as log:
            log.seek(self.log_read)
            lines = log.readlines()
            self.log_read = log.tell()
            lines = [line for line in lines if not self.is_expected_exit(line)]
            return [line.strip() for line in lines if CRASH.search(line) or (DAMAGE.search(line) and not self.is_expected_damage(line))]
        return []

    def usage(self):
        """None unless the host was up all the time."""
        began = time.monotonic()
        with contextlib.suppress(OSError):
            pids = self.processes()
            usage = {"memory": sum(map(anonymous_bytes, pids)),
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
    until("catena status --check passes", lambda: hosts[0].catena("status", "--check") or True, HEALING_SECONDS, pause=3, tolerate=Failure)
