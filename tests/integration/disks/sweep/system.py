"""Commands and waiting."""

import contextlib
import subprocess
import time
from pathlib import Path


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


def insist(step, seconds, pause=0.05):
    """Repeats the step until it raises no Failure, with ever longer pauses."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return step()
        except Failure:
            if time.monotonic() > deadline:
                raise
        time.sleep(pause)
        pause = min(pause * 1.3, 0.7)


def require(condition, reason, detail=""):
    if not condition:
        raise Failure(reason, detail)
