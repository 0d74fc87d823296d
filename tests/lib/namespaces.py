"""How tests and benchmarks in Python make hosts: network namespaces, joined by a router or a switch.

The router or switch is the caller's own namespace, so start the caller with UNSHARE. No route leads anywhere else.
"""

import subprocess
from collections.abc import Iterable, Sequence
from pathlib import Path

from waiting import Failure, until

# When the command ends, or its parent, the kernel ends all that it has started, and frees links, mounts and loop devices.
UNSHARE = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
HOSTS = (1, 2, 3)
QUEUE_MS = 50


def run(*command: object, stdin: str | None = None) -> str:
    done = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{' '.join(done.args)} ended with status {done.returncode}: {done.stderr.strip()}")
    return done.stdout


def ip(*commands: str, place: Sequence[object] = ()) -> None:
    run(*place, "ip", "-batch", "-", stdin="\n".join(commands))


def namespace_of(pid: int | str) -> Path | None:
    try:
        return Path(f"/proc/{pid}/ns/net").readlink()
    except OSError:
        return None  # it has ended


def beside(pid: int) -> list[str]:
    """The words that run a command in the network of that process."""
    return ["nsenter", "--target", str(pid), "--net"]


def connect(pid: int, port: str, cable: str, address: str) -> None:
    """Makes a link from the device `port` here to the device `cable` in the network that the process has just unshared."""
    until(f"process {pid} has a network of its own", lambda: namespace_of(pid) != namespace_of("self"), pause=0.01)
    ip(f"link add {port} up type veth peer name {cable} netns {pid}")
    ip("link set lo up", f"address add {address}/24 dev {cable}", f"link set {cable} up", place=beside(pid))


class Switch:
    """One subnet, for hosts whose namespaces the caller makes."""

    exists = False

    def plug(self, pid: int, address: str) -> None:
        if not self.exists:
            ip("link add switch up type bridge")
            self.exists = True
        connect(pid, f"port-{pid}", "cable", address)
        ip(f"link set port-{pid} master switch")

    def remove(self) -> None:
        """A closing socket keeps a dead host's network alive, which would answer ARP for the next host with its address."""
        if self.exists:
            ip("link delete switch")
        self.exists = False


def cluster_address(host: int) -> str:
    return f"10.81.{host}.2"


def client_address(host: int) -> str:
    return f"10.82.{host}.2"


class Router:
    """Hosts with two links each: one for the cluster, which can be shaped and cut, and one for clients on the router."""

    def __init__(self, hosts: Iterable[int] = HOSTS) -> None:
        if run("ip", "route"):
            raise Failure("a router needs a network namespace of its own: start this program with UNSHARE")
        self.holders = {host: subprocess.Popen(["unshare", "--net", "sleep", "infinity"]).pid for host in hosts}
        self.rules: list[str] = []
        self.is_shaped = False
        ip("link set lo up")
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        for host, pid in self.holders.items():
            connect(pid, f"cluster{host}", "cluster", cluster_address(host))
            connect(pid, f"clients{host}", "clients", client_address(host))
            ip(f"address add 10.81.{host}.1/24 dev cluster{host}", f"address add 10.82.{host}.1/24 dev clients{host}")
        self.route("cubic")  # Debian's default

    def route(self, congestion_control: str) -> None:
        """A route can choose the algorithm even where a namespace's sysctl may not."""
        for host in self.holders:
            ip(f"route replace 10.81.0.0/16 via 10.81.{host}.1 congctl {congestion_control}", place=self.on(host))

    def on(self, host: int) -> list[str]:
        """The words that run a command on a host."""
        return beside(self.holders[host])

    def processes(self, host: int) -> list[int]:
        namespace = namespace_of(self.holders[host])
        pids = (int(entry.name) for entry in Path("/proc").iterdir() if entry.name.isdigit())
        return [pid for pid in pids if pid != self.holders[host] and namespace_of(pid) == namespace]

    def link_ends(self) -> list[tuple[list[str], str]]:
        here: list[str] = []
        return [end for host in self.holders for end in ((here, f"cluster{host}"), (self.on(host), "cluster"))]

    def set_mtu(self, mtu: int) -> None:
        for place, device in self.link_ends():
            ip(f"link set {device} mtu {mtu}", place=place)

    def shape(self, mbit: int, queue_ms: int = QUEUE_MS) -> None:
        """What leaves each host and what enters it, with a queue that drops at its tail."""
        self.is_shaped = True
        burst_bytes = max(mbit * 500, 8192)  # 4 ms
        for place, device in self.link_ends():
            run(*place, "tc", "qdisc", "replace", "dev", device, "root", "tbf", "rate", f"{mbit}mbit", "burst", burst_bytes,
                "latency", f"{queue_ms}ms")

    def add_rule(self, rule: str) -> None:
        ip(f"rule add {rule}")
        self.rules.append(rule)

    def isolate(self, host: int) -> None:
        self.add_rule(f"iif cluster{host} blackhole")
        self.add_rule(f"to {cluster_address(host)} blackhole")

    def restore(self) -> None:
        """Ends all shaping and all rules."""
        while self.rules:
            ip(f"rule delete {self.rules.pop()}")
        if self.is_shaped:
            for place, device in self.link_ends():
                run(*place, "tc", "qdisc", "delete", "dev", device, "root")
        self.is_shaped = False

    @staticmethod
    def carried_bytes() -> list[int]:
        """For each host's cluster link: what the host has sent, then what it has received."""
        rows = [line.replace(":", " ").split() for line in Path("/proc/net/dev").read_text().splitlines()]
        return [int(row[column]) for row in rows if row[0].startswith("cluster") for column in (1, 9)]
