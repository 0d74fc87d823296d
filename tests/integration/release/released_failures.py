"""Runs each command in each situation with an earlier release. Where that fails, today's command has to exit with the
same status and print the same JSON, apart from more fields and other wording.
Usage: released_failures.py OLD_CATENA CATENA WORK"""

import json
import os
import re
import shlex
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from waiting import until

OLD, NEW, WORK = sys.argv[1], sys.argv[2], Path(sys.argv[3])

# {b} is the situation's bucket, {k} its key and {n} its node or chain. `other` is a bucket that works.
TRANSACTIONS = ["set {b}/{k} 1", "set {b}/{k} 1 if 9.9", "put small {b}/{k} if absent", "put large {b}/{k}", "rm {b}/{k} if 9.9",
                "check {b}/{k} if 9.9", "set other/a 1 set {b}/{k} 1 if 9.9", "set other/a 1 put large {b}/{k} if 9.9", "put missing {b}/{k}",
                "set {b}/{k} 1 set other/a 1"]
ON_OBJECTS = [
    "mb {b}", "rb {b}", "rb --dry-run {b}", "ls", "ls {b}", "ls -r {b}/{k}", "ls --versions {b}", "du {b}", "du {b}/{k}", "uploads {b}",
    "put small {b}/{k} --if-match 9.9", "put large {b}/{k} --if-none-match *", "put --dry-run small {b}/{k} --if-match 9.9", "put missing {b}/{k}",
    "get {b}/{k} missing/file", "get {b}/{k} --dry-run", "cat {b}/{k}", "stat {b}/{k}", "locate {b}/{k}", "tail {b}/{k}",
    "rm {b}/{k} --if-match 9.9", "rm {b}/none {b}/none-2", "rm --dry-run {b}/{k}", "rm -r {b}/none/", "append small {b}/{k} --if-match 9.9",
    "cp large catena:{b}/new", "cp -r tree catena:{b}/tree", "cp -r catena:{b}/none into", "cp catena:{b}/none catena:other/copy",
    "cp small missing catena:{b}/two", "mv catena:{b}/none catena:{b}/moved", "mv -r catena:{b}/none catena:other/moved",
    "sync tree catena:{b}/synced", "sync catena:{b}/none into", "sync --delete --max-delete 0 tree catena:{b}", "sync --dry-run tree catena:{b}",
    "uploads --abort {b}/{k} 0123456789abcdef0123456789abcdef", "versioning {b}", "restore {b}/{k} 0123456789abcdef0123456789abcdef",
    "retention {b}", "retention {b}/{k} governance:1d", "hold {b}/{k} on", "lock {b}/{k}", "lock --nonblock {b}/lock -- false",
    "watch --once {b}", "mirror --once {b} other/mirrored", "presign {b}/{k}", "import --endpoint {s3} {b} other",
    "snapshot create {b} taken", "snapshot ls {b}", "snapshot rm {b} none", "snapshot lock {b} none 1d", "snapshot diff {b}@none",
    "snapshot restore {b}@none", "snapshot schedule {b}", "snapshot unschedule {b} none",
    "txn get {b}/{k} fetched", "txn stat {b}/{k}", *(f"txn {option} {line}" for option in ("", "--idempotency-key {id}") for line in TRANSACTIONS),
    "admin bucket-public {b} off", "admin bucket-quota {b}", "admin bucket-owner {b} nobody", "admin bucket-coding {b} 4+2",
    "admin rekey {b} --key-file missing --dry-run",
]
ON_THE_CLUSTER = [
    "status --check", "version", "health", "cert show missing", "cert revoked", "salvage --to salvaged missing", "down --dir missing",
    "up --dir small --status", "admin init", "admin master-add 1 127.0.0.1:0", "admin master-remove {n}", "admin transfer-leader {n}",
    "admin node-drain {n} --dry-run", "admin node-undrain {n}", "admin node-weight {n} default", "admin node-remove {n}", "admin maintenance {n} 0",
    "admin chain-restart-from {n} {n} --dry-run", "admin give-up {n} --dry-run", "admin set-aside {n}", "admin recover {n}", "admin discard {n} --yes",
    "admin scrub {n}", "admin damaged", "admin set replicas 99", "admin key list", "admin key rotate nobody", "admin key revoke nobody",
    "admin key explain nobody s3:GetObject", "admin backup missing/file", "admin backup-show missing", "admin restore-confirm",
    "admin restore-discard", "admin stop now", "admin start now", "admin split-chains now", "ls --no-such-option", "no-such-command",
]
UNKNOWN = 5
WITHOUT_JSON = {"server", "mount"}
WRITES = re.compile("put|rm|append|cp|mv|sync|restore|hold|txn")
# They wait for the cluster without end, by design.
PATIENT = re.compile("watch|mirror|import")
# Their values are words for people, or differ from run to run.
VARIES = re.compile(r"message|text|error|reason|advice|why|.*(_ms|_us|seconds|_per_second)")


def catena(*words):
    subprocess.run([NEW, "-q", *words], check=True, stdout=subprocess.DEVNULL)


def documents(text):
    found, decoder, rest = [], json.JSONDecoder(), text.strip()
    while rest:
        try:
            document, end = decoder.raw_decode(rest)
        except ValueError:
            return [*found, "not JSON"]
        found.append(document)
        rest = rest[end:].strip()
    return found


def attempt(program, line):
    done = subprocess.run([program, "--json", *shlex.split(line)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
    return {"status": done.returncode, "stdout": documents(done.stdout), "stderr": documents(done.stderr)}


def is_kept(old, new, name=""):
    if isinstance(old, dict):
        return isinstance(new, dict) and all(key in new and is_kept(value, new[key], key) for key, value in old.items())
    if isinstance(old, list):  # work on many objects ends in any order
        return isinstance(new, list) and len(old) == len(new) and all(any(is_kept(one, other, name) for other in new) for one in old)
    return type(old) is type(new) if VARIES.fullmatch(name) else old == new


def compare(line):
    """None if the command has succeeded, or else whether its failure is the same."""
    old = attempt(OLD, line)
    if old["status"] == 0:
        return None
    new = attempt(NEW, line)
    if new["status"] == UNKNOWN and "whether an earlier run has committed" in str(new["stderr"]):
        old = {"status": UNKNOWN, "stdout": []}  # a corrected result: that nothing was written may have been wrong
    if not is_kept(old, new):
        print(f"catena --json {line}\n  before: {json.dumps(old)[:900]}\n  today:  {json.dumps(new)[:900]}", flush=True)
    return is_kept(old, new)


def check(situation, lines, at_once=1, b="filled", k="key", n=1):
    """Without `k`, each line has a new key."""
    filled = [line.format(b=b, k=k or f"key-{number}", n=n, id=f"'{situation} {number}'", s3=os.environ["AWS_ENDPOINT_URL"])
              for number, line in enumerate(lines)]
    with ThreadPoolExecutor(at_once) as threads:
        results = [result for result in threads.map(compare, filled) if result is not None]
    print(f"{situation}: {len(results)} failures, {results.count(False)} changed", flush=True)
    return len(results) >= 10 and all(results)


def send(role, number):
    for process in json.loads((WORK / "cluster/cluster.json").read_text())["processes"]:
        if process["role"] == role:
            os.kill(process.get("supervisor_pid") or process["pid"], number)


def wait_until_chains_are_down():
    until("the chains are down", lambda: attempt(NEW, "status --check")["status"] != 0
          and attempt(NEW, "--timeout 1s stat filled/key")["status"] != 0, 60)


def left_out():
    """The commands and administrative operations that the help names, and the tables do not."""
    def listed(*words):
        text = subprocess.check_output([NEW, *words, "--help"], text=True).split("\nOptions")[0]
        return {" ".join([*words, name]) for name in re.findall(r"^  ([a-z-]+) ", text, re.M)}

    lines = [f"{line} " for line in ON_OBJECTS + ON_THE_CLUSTER]
    return sorted(name for name in (listed() | listed("admin") | listed("snapshot")) - WITHOUT_JSON if not any(line.startswith(f"{name} ") for line in lines))


def main():
    assert not left_out(), f"add a line for {left_out()}"
    os.chdir(WORK)
    Path("tree").mkdir()
    for name, size in ("small", 10), ("large", 3 << 20), ("tree/file", 10):
        Path(name).write_bytes(b"x" * size)
    for bucket in "other", "empty", "filled", "full":
        catena("mb", bucket)
    for bucket in "filled", "full":
        catena("put", "small", f"{bucket}/key")
    catena("admin", "bucket-quota", "full", "1")
    fence = subprocess.check_output([NEW, "lock", "other/lock", "--", "printenv", "CATENA_FENCE"], text=True).strip()
    passed = [
        check("no bucket", [line for line in ON_OBJECTS if line != "mb {b}"], b="none"),
        check("no key", [line for line in ON_OBJECTS if line != "rb {b}"], b="empty", k=None),
        check("the key exists", ON_OBJECTS),
        check("the quota is full", ON_OBJECTS, b="full", k=None),
        check("a lost lock", [line.replace(" ", f" --fence {fence} ", 1) for line in ON_OBJECTS if WRITES.match(line)], k=None),
        check("an invalid name", ON_OBJECTS, b="No_Bucket!"),
        check("no such node or chain", ON_THE_CLUSTER, n=99),
    ]
    send("node", signal.SIGTERM)
    wait_until_chains_are_down()
    passed.append(check("no node runs", [f"--timeout 1s {line}" for line in ON_OBJECTS if not PATIENT.match(line)], 8))
    send("master", signal.SIGSTOP)
    try:
        passed.append(check("no master answers", [f"--timeout 300ms {line}" for line in ON_OBJECTS + ON_THE_CLUSTER if not PATIENT.match(line)], 8))
    finally:
        send("master", signal.SIGCONT)
    sys.exit(not all(passed))


if __name__ == "__main__":
    main()
