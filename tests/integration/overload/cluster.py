"""Three hosts of `catena server` with default settings, and what their logs and processes show."""

import contextlib
import datetime
import json
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

import sandbox  # noqa: F401 (it puts tests/lib on the path)
from namespaces import HOSTS, cluster_address, run
from waiting import Failure, until

ROOT_KEY = {"CATENA_ROOT_KEY": "admin", "CATENA_ROOT_SECRET": "a-long-root-secret"}
REPLICAS = 3


def host_of(identifier):
    """The host of a node or master."""
    return identifier // 100


def replica_counts(status):
    return {chain["chain"]: sum(member["role"] != "joiner" for member in chain["members"]) for chain in status["chains"]}


def read_proc(pid, name):
    try:
        return Path(f"/proc/{pid}/{name}").read_text()
    except OSError:
        return ""  # it has ended


def send_signal(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Cluster:
    """The data is in memory, so that no disk but a throttled one is ever the bottleneck."""

    def __init__(self, programs, network, work, has_block_devices=False):
        self.catena = programs / "catena"
        self.network = network
        self.live = work / "live"
        self.has_block_devices = has_block_devices
        self.servers = {}
        self.mounts = []

    def directory(self, host):
        return self.live / str(host) / "data"

    def log(self, host):
        return self.live / f"host-{host}.log"

    def mount(self, directory, *arguments):
        directory.mkdir(parents=True)
        run("mount", *arguments, directory)
        self.mounts.append(directory)

    def start(self):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("CATENA_")} | ROOT_KEY
        environment |= {"CATENA_CLUSTER_SECRET": "the-secret-of-this-test", "CATENA_BUCKETS": "data,cold",
                        "CATENA_PEERS": ",".join(map(cluster_address, HOSTS))}
        for host in HOSTS:
            self.mount(self.live / str(host), "-t", "tmpfs", "-o", "size=25%,mode=700", "disk")
            if self.has_block_devices:
                image = self.live / str(host) / "image"
                run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=1", "-N", "20000", image, "4G")
                self.mount(self.directory(host), "-o", "loop", image)
        for host in HOSTS:
            with self.log(host).open("w") as log:
                self.servers[host] = subprocess.Popen([*self.network.on(host), self.catena, "server", self.directory(host)],
                                                      env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        for host in HOSTS:
            until(f"host {host} is ready", lambda host=host: "event=server_ready" in self.log(host).read_text())
        self.await_status("the new cluster is healthy", lambda status: status["is_healthy"] and len(status["masters"]) == 3
                          and set(replica_counts(status).values()) == {REPLICAS})

    def stop(self):
        def have_ended():
            pids = [pid for host in HOSTS for pid in self.network.processes(host)]
            send_signal(pids, signal.SIGKILL)
            return not pids

        until("the hosts' processes end", have_ended)
        for server in self.servers.values():
            server.wait()
        while self.mounts:
            run("umount", "--lazy", self.mounts.pop())
        shutil.rmtree(self.live)

    def keep_logs(self, directory):
        directory.mkdir(exist_ok=True)
        for log in self.live.glob("*.log"):
            shutil.copy(log, directory)

    def command(self, *arguments):
        return run("env", "-u", "CATENA_MASTERS", f"CATENA_SERVER={self.directory(1)}", *self.network.on(1), self.catena,
                   *arguments)

    def status(self):
        return json.loads(self.command("status", "--json", "--timeout", "10"))

    def await_status(self, what, condition):
        return until(what, lambda: condition(status := self.status()) and status, tolerate=Failure)

    def leader(self):
        status = self.await_status("a master leads", lambda status: any(master["is_leader"] for master in status["masters"]))
        return next(master["id"] for master in status["masters"] if master["is_leader"])

    def host_with(self, identifier):
        """Hosts are numbered by the cluster in the order in which they join, which is not the test's order."""
        return next(host for host in HOSTS
                    if host_of(json.loads((self.directory(host) / "volume").read_text())["node"]) == host_of(identifier))

    def followers(self):
        """The hosts without the leading master."""
        leading = self.host_with(self.leader())
        return [host for host in HOSTS if host != leading]

    def processes(self, host, program):
        return [pid for pid in self.network.processes(host) if read_proc(pid, "comm").strip() == program]

    def node_worker(self, host):
        """The node's process that does the work; the other one is its supervisor."""
        return int([event for event in self.events(0, [host]) if event["event"] == "started" and "supervisor" in event][-1]["pid"])

    def erase_node(self, host):
        """As if the node had got a new disk. Its server starts it again."""
        self.servers[host].send_signal(signal.SIGSTOP)
        send_signal(self.processes(host, "catena-node"), signal.SIGKILL)
        until("the node ends", lambda: not self.processes(host, "catena-node"))
        shutil.rmtree(self.directory(host) / "node")
        self.servers[host].send_signal(signal.SIGCONT)

    def used_bytes(self):
        return max(shutil.disk_usage(self.live / str(host)).used for host in HOSTS)

    def reset_peak_memory(self):
        for host in HOSTS:
            for pid in self.network.processes(host):
                with contextlib.suppress(OSError):
                    Path(f"/proc/{pid}/clear_refs").write_text("5")

    def peak_memory(self, program):
        """The most that one process of this program has had resident, in bytes."""
        lines = (line for host in HOSTS for pid in self.processes(host, program) for line in read_proc(pid, "status").splitlines())
        return max((int(line.split()[1]) * 1024 for line in lines if line.startswith("VmHWM:")), default=0)

    def events(self, since, hosts=HOSTS):
        """The fields of the log lines, in order. Their "time" and `since` are in monotonic seconds."""
        offset = time.time() - time.monotonic()
        events = []
        for host in hosts:
            for line in self.log(host).read_text(errors="replace").split("\n")[:-1]:
                if "event=request " in line:
                    continue
                fields = dict(reversed([word.split("=", 1) for word in line.split() if "=" in word]))
                if "time" in fields and "event" in fields:
                    events.append(fields | {"time": datetime.datetime.fromisoformat(fields["time"]).timestamp() - offset})
        return sorted((event for event in events if event["time"] >= since), key=lambda event: event["time"])
