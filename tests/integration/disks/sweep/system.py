"""Commands and waiting."""

import contextlib
import os
import subprocess
import time
from pathlib import Path

from waiting import Timeout, until

SLOWDOWN_MAX = 5


class Failure(Exception):
    """A broken promise, or a step that did not work. Cells with the same reason are counted together."""

    def __init__(self, reason, detail=""):
        super().__init__(f"{reason}: {detail}")
        self.reason = reason
        self.detail = " ".join(str(detail).split())[:400]


def run(*command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"harness: {command[0]} failed", done.stderr)
    return done.stdout


def daemons_run():
    """In this process namespace."""
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            _, name, state = stat.read_text().split()[:3]
            if name.startswith("(catena-") and state != "Z":
                return True
    return False


def cpu_seconds():
    """Of all that has run in this process namespace."""
    ticks = 0
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            ticks += sum(map(int, stat.read_text().split()[13:17]))
    return ticks / os.sysconf("SC_CLK_TCK")


class Clock:
    """Its time passes more slowly while more threads want to run than there are CPUs, so that load fails no cell."""

    def __init__(self):
        self.seconds = 0
        self.looked_at = time.monotonic()

    def __call__(self):
        now = time.monotonic()
        self.seconds += (now - self.looked_at) / slowdown()
        self.looked_at = now
        return self.seconds


def slowdown():
    return min(max(os.getloadavg()[0] / (2 * os.cpu_count()), 1), SLOWDOWN_MAX)


def insist(step, seconds, pause=0.05):
    """Repeats the step until it raises no Failure, with ever longer pauses."""
    try:
        return until("the step works", lambda: [step()], seconds, tolerate=Failure, clock=Clock(),
                     pause=lambda waited: min(pause + 0.3 * waited, 0.5 * slowdown()))[0]
    except Timeout as timeout:
        raise timeout.__cause__ from None  # cells are counted by its reason


def require(condition, reason, detail=""):
    if not condition:
        raise Failure(reason, detail)
