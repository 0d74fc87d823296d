"""Each of several hosts has a network namespace, behind a router that is the cell's own. No route leads anywhere else."""

import subprocess
from pathlib import Path

from system import run


def ip(prefix, *commands):
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def connect(number, count, directory):
    """Returns the host's address, and the command that runs a program on it."""
    if count == 1:
        return "127.0.0.1", []
    namespace, subnet = directory / f"network-{number}", f"10.83.{number}"
    namespace.touch()
    run("unshare", f"--net={namespace}", "true")
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    on_host = ["nsenter", f"--net={namespace}"]
    ip([], f"link add host{number} type veth peer name cluster netns {namespace}",
       f"address add {subnet}.1/24 dev host{number}", f"link set host{number} up")
    ip(on_host, "link set lo up", f"address add {subnet}.2/24 dev cluster", "link set cluster up",
       f"route add 10.83.0.0/16 via {subnet}.1")
    return f"{subnet}.2", on_host
