"""What the checks over the wire share: counting, and comparing answers."""

import ssl
import subprocess
import sys
import urllib.error
import urllib.request

from waiting import holds_within

SECRET = "secret-of-the-test"
TRUSTING = ssl._create_unverified_context()
counts = {"checks": 0, "failures": 0}


def check(what, is_good, detail=""):
    counts["checks"] += 1
    if not is_good:
        counts["failures"] += 1
        print(f"FAILED: {what} {detail}", file=sys.stderr)


def is_sanitized(pid):
    """Then most of its resident memory is the sanitizer's: shadow memory, and freed memory that it holds back."""
    with open(f"/proc/{pid}/exe", "rb") as program:
        code = program.read()
    return b"__asan_init" in code or b"__tsan_init" in code


def check_memory(pid, what, is_good, detail):
    if is_sanitized(pid):
        print(f"not judged under a sanitizer: {what}, {detail}")
    else:
        check(what, is_good, detail)


def expect(what, answer, status, code=None):
    check(what, answer.status == status and (code is None or answer.code() == code),
          f"status {answer.status} {answer.code()} instead of {status} {code or ''}")
    return answer


def run(*command):
    """What the command prints; ends the test with what it complained of when it fails."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=180)
    if done.returncode != 0:
        sys.exit(f"FAILED: {' '.join(command)} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


def await_progress(progress, wanted, seconds=60):
    """Until progress() has reached it: for what has to happen in the middle of something."""
    if not holds_within(seconds, lambda: progress() >= wanted, 0.01):
        check(f"got to {wanted} within {seconds} s", False, progress())


def metric(admin, name):
    """The sum of all figures that begin so."""
    lines = fetch(admin + "/metrics")[1].decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith("catena_gateway_" + name))


def section(name):
    print("-- " + name, flush=True)


def fetch(url, method="GET", data=None):
    try:
        with urllib.request.urlopen(urllib.request.Request(url, method=method, data=data), timeout=30, context=TRUSTING) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def finish():
    print(f"{counts['checks']} checks, {counts['failures']} failures")
    sys.exit(1 if counts["failures"] else 0)
