"""Three hosts in network namespaces around a router, which is this process's own namespace. Needs root."""

import os
import sys
from pathlib import Path

from processes import Failure, Group, run

NUMBERS = (1, 2, 3)
CLIENT_ADDRESS = "10.82.0.2"  # of the first host, on a link of its own that is not shaped
QUEUE_MS = 50
ROUTER: list[str] = []  # the words that run a command on the router


def address(host: int) -> str:
    return f"10.81.{host}.2"


def enter_namespaces() -> None:
    """Runs this program again without a route to anywhere. When it ends, so do its processes and mounts."""
    if os.getpid() != 1:
        sys.stdout.flush()
        os.execvp("unshare", ["unshare", "--net", "--pid", "--fork", "--kill-child=SIGTERM", "--mount-proc",
                              sys.executable, *sys.argv])
    if run("ip", "route").strip():
        raise Failure("this needs a network namespace of its own")
    run("ip", "link", "set", "lo", "up")


class Hosts:
    def __init__(self, group: Group, mbit: int) -> None:
        self.group = group
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        for host in NUMBERS:
            self._create(host)
            self._connect(host, f"cluster{host}", f"10.81.{host}")
            run(*self.on(host), "ip", "route", "add", "10.81.0.0/16", "via", f"10.81.{host}.1", "congctl", "cubic")
            for place in (ROUTER, self.on(host)):
                run(*place, "tc", "qdisc", "add", "dev", f"cluster{host}", "root", "tbf", "rate", f"{mbit}mbit",
                    "burst", max(mbit * 500, 8192), "latency", f"{QUEUE_MS}ms")
        self._connect(1, "clients", CLIENT_ADDRESS.rpartition(".")[0])

    def _pid(self, host: int) -> int:
        return self.group.children[f"host-{host}"].pid

    def _create(self, host: int) -> None:
        self.group.spawn(f"host-{host}", "unshare", "--net", "sleep", "infinity")
        self.group.wait_until(f"the network of host {host}",
                              lambda: os.readlink(f"/proc/{self._pid(host)}/ns/net") != os.readlink("/proc/self/ns/net"))
        run(*self.on(host), "ip", "link", "set", "lo", "up")

    def _connect(self, host: int, link: str, subnet: str) -> None:
        run("ip", "link", "add", link, "type", "veth", "peer", "name", link, "netns", self._pid(host))
        for place, number in ((ROUTER, 1), (self.on(host), 2)):
            run(*place, "ip", "address", "add", f"{subnet}.{number}/24", "dev", link)
            run(*place, "ip", "link", "set", link, "up")

    def on(self, host: int) -> list[str]:
        """The words that run a command on a host."""
        return ["nsenter", "--target", str(self._pid(host)), "--net"]

    def on_with_disk(self, host: int, disk: Path, mount_point: Path) -> list[str]:
        """The same with a disk that only this host sees. A gateway would otherwise read the files of other hosts."""
        disk.mkdir(exist_ok=True)
        mount_point.mkdir(exist_ok=True)
        return [*self.on(host), "unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$1" && shift && exec "$@"',
                str(disk), str(mount_point)]


def crossed_bytes() -> int:
    """What the hosts have sent to each other."""
    rows = [line.replace(":", " ").split() for line in Path("/proc/net/dev").read_text().splitlines()]
    return sum(int(row[1]) for row in rows if row[0].startswith("cluster"))
