"""Three hosts in network namespaces around a router, which is this process's own namespace. Needs root."""

import os
import sys
from pathlib import Path

from processes import Failure, run

# isort: split
from namespaces import HOSTS as HOSTS  # processes has put tests/lib on the path
from namespaces import Router, client_address
from namespaces import cluster_address as cluster_address

CLIENT_ADDRESS = client_address(1)


def enter_namespaces() -> None:
    """Runs this program again without a route to anywhere. When it ends, so do its processes and mounts."""
    if os.getpid() != 1:
        sys.stdout.flush()
        os.execvp("unshare", ["unshare", "--net", "--pid", "--fork", "--kill-child=SIGTERM", "--mount-proc",
                              sys.executable, *sys.argv])
    if run("ip", "route").strip():
        raise Failure("this needs a network namespace of its own")
    run("ip", "link", "set", "lo", "up")


class Hosts(Router):
    def __init__(self, mbit: int) -> None:
        super().__init__()
        self.shape(mbit)

    def on_with_disk(self, host: int, disk: Path, mount_point: Path) -> list[str]:
        """Like on(), with a disk that only this host sees. A gateway would otherwise read the files of other hosts."""
        disk.mkdir(exist_ok=True)
        mount_point.mkdir(exist_ok=True)
        return [*self.on(host), "unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$1" && shift && exec "$@"',
                str(disk), str(mount_point)]


def crossed_bytes() -> int:
    """What the hosts have sent to each other."""
    return sum(Router.carried_bytes()[::2])
