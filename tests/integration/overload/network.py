"""The router of three hosts, with a delay line and with cuts between nodes."""

import subprocess
from pathlib import Path

import sandbox  # noqa: F401 (it puts tests/lib on the path)
from namespaces import HOSTS, Router, cluster_address, ip, run
from waiting import Failure, until

NODE_PORT = 7002
DELAY_US = 5000  # in each direction
LOST_PER_MILLION = 10000


class Network(Router):
    def __init__(self, delay_program):
        self.delay_program = delay_program
        self.delay = None
        for devices in ("all", "default"):
            Path(f"/proc/sys/net/ipv4/conf/{devices}/rp_filter").write_text("0")
        super().__init__()
        for host in HOSTS:  # a new namespace starts with no memory of earlier connections, and so should each cell
            run(*self.on(host), "sh", "-c", "echo 1 >/proc/sys/net/ipv4/tcp_no_metrics_save")

    def make_lossy(self, delay_us=DELAY_US, lost_per_million=LOST_PER_MILLION):
        if self.delay is None:
            ip("tuntap add dev line mode tun", "link set dev line txqueuelen 10000 up", "address add 10.83.0.1/32 dev line",
               "route add default dev line table 100")
            self.delay = subprocess.Popen([self.delay_program, "line", str(delay_us), str(lost_per_million)])
            until("overload_delay is attached", lambda: "LOWER_UP" in run("ip", "link", "show", "dev", "line"))
        if self.delay.poll() is not None:
            raise Failure("overload_delay has ended")
        for host in HOSTS:
            self.add_rule(f"iif cluster{host} to 10.81.0.0/16 table 100")

    def cut_nodes(self, one, other):
        """Drops what these two hosts send to or from each other's nodes. The masters' traffic passes."""
        for source, target in ((one, other), (other, one)):
            for port in ("sport", "dport"):
                self.add_rule(f"from {cluster_address(source)} to {cluster_address(target)} ipproto tcp {port} {NODE_PORT} blackhole")
