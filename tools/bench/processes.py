"""Child processes of a benchmark, what they have used, and runs of catena-bench."""

import contextlib
import json
import math
import os
import random
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, Self

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/lib"))
from waiting import Failure as Failure
from waiting import until

KIB = 1 << 10
MIB = 1 << 20
LOOPBACK = "127.0.0.1"
DEADLINE_SECONDS = 3600

Result = dict[str, Any]
_ports_taken: set[int] = set()


def claim_port(port: int) -> bool:
    """Whether the port is free and was not claimed before."""
    with socket.socket() as probe:
        try:
            probe.bind((LOOPBACK, port))
        except OSError:
            return False
    is_new = port not in _ports_taken
    _ports_taken.add(port)
    return is_new


def free_port() -> int:
    """A port below the ephemeral range, so that no connection takes it while its server restarts."""
    while not claim_port(port := random.randrange(10000, 22000)):
        pass
    return port


def free_address() -> str:
    return f"{LOOPBACK}:{free_port()}"


def environment(extra: Mapping[str, str] | None = None) -> dict[str, str]:
    """Leaves out the user's variables, which might name a real cluster, credentials or a proxy."""
    kept = {name: value for name, value in os.environ.items()
            if name in ("PATH", "TMPDIR", "LD_LIBRARY_PATH") or name.endswith("SAN_OPTIONS")}
    return kept | dict(extra or {})


def run(*command: object, stdin: str = "", variables: Mapping[str, str] | None = None) -> str:
    """Returns the command's output."""
    words = [str(word) for word in command]
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, check=False, env=environment(variables))
    if done.returncode != 0:
        raise Failure(f"{' '.join(words)}: exit status {done.returncode}: {(done.stderr or done.stdout)[-600:]}")
    return done.stdout


def counter(pids: Iterable[int], file: str, name: str) -> int:
    """The sum of one line of /proc/PID/io or /proc/PID/status over processes."""
    return sum(int(line.split()[1]) for pid in pids for line in Path(f"/proc/{pid}/{file}").read_text().splitlines()
               if line.startswith(f"{name}:"))


def files(directory: Path) -> list[str]:
    return [os.path.join(parent, name) for parent, _, names in os.walk(directory) for name in names]


def disk_bytes(paths: Iterable[str]) -> int:
    total = 0
    for path in paths:
        try:
            total += os.stat(path).st_blocks * 512
        except FileNotFoundError:
            continue  # its server has just deleted it
    return total


def evict(directory: Path) -> None:
    """Drops the directory's files from the page cache. Mapped pages, inodes and directory entries stay."""
    run("sync", "--file-system", directory)
    for path in files(directory):
        try:
            with open(path, "rb", buffering=0) as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        except OSError:
            continue  # deleted meanwhile, or a socket


def _stats() -> dict[int, list[bytes]]:
    """The fields of each process's /proc/PID/stat, from its state on."""
    stats = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            stats[int(stat.parent.name)] = stat.read_bytes().rpartition(b")")[2].split()
    return stats


def _group_runs(group: int) -> bool:
    return any(int(fields[2]) == group and (fields[0] != b"Z" or int(fields[17]) > 1) for fields in _stats().values())


class Group:
    """Named servers with their data and logs in one directory. They are killed at the end of a `with` block."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.children: dict[str, subprocess.Popen[bytes]] = {}
        directory.mkdir(parents=True, exist_ok=True)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for name in list(self.children):
            self.kill(name)

    def spawn(self, name: str, *command: object, variables: Mapping[str, str] | None = None) -> None:
        with open(self.directory / f"{name}.log", "ab") as log:
            self.children[name] = subprocess.Popen(
                [str(word) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.directory,
                env=environment(variables) | {"HOME": str(self.directory)}, process_group=0)

    def stop(self, name: str) -> None:
        self.children[name].terminate()
        self.children[name].wait()
        del self.children[name]

    def kill(self, name: str) -> None:
        child = self.children.pop(name)
        if child.poll() is None:
            os.killpg(child.pid, signal.SIGKILL)
        child.wait()
        # A node's worker holds its directory's lock until it has ended.
        until(f"the end of {name}", lambda: not _group_runs(child.pid), math.inf, pause=0.02)

    def processor_seconds(self) -> float:
        """The CPU time that the servers and all their running descendants have used."""
        stats = _stats()
        pids = [child.pid for child in self.children.values() if child.pid in stats]
        ticks = 0
        while pids:
            pid = pids.pop()
            ticks += int(stats[pid][11]) + int(stats[pid][12])
            pids += [child for child, fields in stats.items() if int(fields[1]) == pid]
        return ticks / os.sysconf("SC_CLK_TCK")

    def require_running(self) -> None:
        for name, child in self.children.items():
            if child.poll() is not None:
                log = (self.directory / f"{name}.log").read_text(errors="replace")
                raise Failure(f"{name} has exited with status {child.returncode}: {log[-600:]}")

    def wait_until(self, what: str, holds: Callable[[], object], seconds: float = 120) -> None:
        """Polls until `holds` is true and raises no Failure. The pauses grow to 1 % of the time waited."""
        until(what, holds, seconds, pause=lambda waited: max(0.05, waited / 100), tolerate=Failure,
              meanwhile=self.require_running)


class Load:
    """One measurement of catena-bench in the background. The keyword arguments are its options."""

    def __init__(self, programs: Path, variables: Mapping[str, str] | None = None, **options: object) -> None:
        count = options.get("operations", options.get("keys") if "once" in options else None)
        self.expected = None if "seconds" in options else count
        options.setdefault("seconds", f"{DEADLINE_SECONDS}s")
        words = [f"--{name.replace('_', '-')}" + ("" if value is True else f"={value}")
                 for name, value in options.items()]
        self.child = subprocess.Popen([str(programs / "catena-bench"), "--json", *words], text=True,
                                      stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment(variables))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.child.kill()
        self.child.wait()

    def is_running(self) -> bool:
        return self.child.poll() is None

    def result(self) -> Result:
        """Waits for the end. Any failed operation is a Failure."""
        with self:
            output, errors = self.child.communicate()
        if not output:
            raise Failure(f"catena-bench: exit status {self.child.returncode}: {errors.strip()}")
        result: Result = json.loads(output)["results"][0]
        if self.child.returncode != 0:
            raise Failure(f"{result['errors']} operations failed, the first with: {result['first_error']}")
        if self.expected not in (None, result["operations"]):
            raise Failure(f"only {result['operations']} of {self.expected} operations ended in time")
        return result

    def finish(self) -> Result:
        """Ends a mixed load now."""
        self.expected = None
        self.child.send_signal(signal.SIGINT)
        return self.result()
