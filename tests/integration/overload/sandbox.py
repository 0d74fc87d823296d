"""Runs a test in network, mount and process namespaces of its own, and removes what it leaves behind.

When the first process of the namespaces ends, the kernel ends all others and frees the links, mounts and loop devices.
Only cgroups and the work directory outlive it. The process outside removes those, also after a signal.
"""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))
from namespaces import UNSHARE
from waiting import until


def skip(reason):
    print(f"SKIPPED: {reason}", flush=True)
    sys.exit(77)


def own_cgroup(controller):
    """This process's directory in a controller of cgroup v1, or None if it cannot have children there."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        directory = Path(f"/sys/fs/cgroup/{controller}{path}")
        if controller in controllers.split(",") and os.access(directory, os.W_OK):
            return directory
    return None


def cgroup(work, controller, host):
    directory = own_cgroup(controller) / f"{work.name}-{host}"
    directory.mkdir(exist_ok=True)
    return directory


def lift_limits(work):
    """Returns the test's cgroups."""
    groups = [group for name in ("cpu", "blkio") if (parent := own_cgroup(name)) for group in parent.glob(f"{work.name}-*")]
    for group in groups:
        if (group / "cpu.cfs_quota_us").exists():
            (group / "cpu.cfs_quota_us").write_text("-1")
        for file in group.glob("blkio.throttle.*_device"):
            for line in file.read_text().splitlines():
                file.write_text(f"{line.split()[0]} 0")
    return groups


def clean_up(work):
    for group in lift_limits(work):
        until(f"the processes in {group} end", lambda group=group: not (group / "tasks").read_text())
        group.rmdir()
    shutil.rmtree(work / "live", ignore_errors=True)
    if any(work.iterdir()):
        print(f"kept for a look: {work}", flush=True)
    else:
        work.rmdir()


def enter():
    """Returns the work directory, inside the namespaces. What is in it outside of live/ is kept."""
    if "OVERLOAD_WORK" in os.environ:
        return Path(os.environ["OVERLOAD_WORK"])
    if os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode != 0:
        skip("network namespaces are not allowed here")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    work = Path(tempfile.mkdtemp(prefix="catena-overload-"))
    inside = subprocess.Popen([*UNSHARE, sys.executable, "-B", *sys.argv],
                              env=os.environ | {"OVERLOAD_WORK": str(work)}, start_new_session=True)
    try:
        sys.exit(inside.wait())
    finally:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)
        inside.kill()
        inside.wait()
        clean_up(work)
