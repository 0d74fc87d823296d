"""What one operation costs, by process and thread. Started by tools/bench/ledger."""

import argparse
import collections
import json
import os
import re
import subprocess
import tempfile
import time

import servers

SMALL = 1024
LARGE = 8 << 20
KEYS = 10000
SETTLE_SECONDS = 0.3  # until the load runs evenly
SPARE_SECONDS = 3  # that the load goes on after what is measured
BEGUN_SWITCHES = 100  # of the client's threads: it takes 20 to start
BEGUN_SECONDS = 0.04

# catena-bench's measurement, what people call it, through the gateway?
LOADS = {
    "put": "put of 1 KiB",
    "get": "get of 1 KiB",
    "put-single": "put of 1 KiB, one at a time",
    "get-single": "get of 1 KiB, one at a time",
    "put-large": "put of 8 MiB",
    "get-large": "get of 8 MiB",
    "s3-put": "put of 1 KiB through a gateway",
    "s3-get": "get of 1 KiB through a gateway",
    "s3-put-large": "put of 8 MiB through a gateway",
    "s3-get-large": "get of 8 MiB through a gateway",
}
USUAL = "put,get,put-large,get-large"

# What a system call of x86-64 returns is a number of bytes that the kernel has copied.
COPYING = {0, 1, 17, 18, 19, 20, 44, 45, 46, 47, 295, 296, 327, 328}
NAMES = {0: "read", 1: "write", 7: "poll", 8: "lseek", 10: "mprotect", 11: "munmap", 12: "brk", 17: "pread",
         18: "pwrite", 19: "readv", 20: "writev", 28: "madvise", 44: "sendto", 45: "recvfrom", 46: "sendmsg",
         47: "recvmsg", 74: "fsync", 75: "fdatasync", 89: "readlink", 137: "statfs", 202: "futex", 230: "nanosleep",
         232: "epoll_wait", 233: "epoll_ctl", 277: "sync_file_range", 281: "epoll_pwait", 295: "preadv", 296: "pwritev",
         318: "getrandom", 327: "preadv2", 437: "openat2", 441: "epoll_pwait2"}
EVENT = re.compile(r"^\s*(\d+)/(\d+)\s+(\S+): (.*)$")


class Threads:
    """Processor time and changes of threads so far, by (process, thread)."""

    def __init__(self, processes):
        self.seconds = collections.Counter()
        self.switches = collections.Counter()
        for name, pid in processes.items():
            for tid in os.listdir(f"/proc/{pid}/task"):
                task = f"/proc/{pid}/task/{tid}"
                try:
                    with open(f"{task}/schedstat", encoding="ascii") as file:
                        seconds = int(file.read().split()[0]) / 1e9
                    with open(f"{task}/status", encoding="utf-8", errors="replace") as file:
                        status = dict(line.rstrip("\n").split(":\t", 1) for line in file if ":\t" in line)
                except (FileNotFoundError, ProcessLookupError):
                    continue  # it ended meanwhile
                key = (name, thread_name(status["Name"], pid, tid))
                self.seconds[key] += seconds
                self.switches[key] += int(status["voluntary_ctxt_switches"])


def thread_name(name, pid, tid):
    return "main" if int(tid) == pid else name


def role(process):
    return re.sub(r" \d+$", "s", process) if process[-1].isdigit() else process


class Ledger:
    """Counts for one operation, by (role, thread); all three nodes are one row."""

    def __init__(self):
        self.cpu_us = collections.Counter()
        self.switches = collections.Counter()
        self.calls = collections.defaultdict(collections.Counter)
        self.copied = collections.Counter()
        self.wakes = collections.Counter()
        self.written = collections.Counter()


def start_load(catena, load, seconds, gateway):
    command = [f"{servers.programs}/catena-bench", "--json", "--masters", catena.cluster["masters"], "--only", load,
               "--filled", "--size", str(SMALL), "--large-size", str(LARGE), "--keys", str(KEYS),
               "--seconds", f"{int(seconds * 1000)}ms"]
    return subprocess.Popen(command + (["--s3", gateway] if load.startswith("s3-") else []), stdout=subprocess.PIPE,
                            text=True, env=catena.environment())


def wait_for_load(bench):
    """Until it has begun, which takes a while on a busy machine, and runs evenly."""
    def has_begun():
        threads = Threads({"client": bench.pid})
        return threads.switches.total() > BEGUN_SWITCHES or threads.seconds.total() > BEGUN_SECONDS
    servers.wait_until("the beginning of the load", lambda: bench.poll() is not None or has_begun())
    if bench.poll() is not None:
        servers.fail(f"catena-bench ended too early: {bench.communicate()[0][:600]}")
    time.sleep(SETTLE_SECONDS)


def rate_of(bench, load):
    output, _ = bench.communicate()
    if bench.returncode != 0:
        servers.fail(f"catena-bench failed: {output[:600]}")
    return next(each["operations_per_second"] for each in json.loads(output)["results"] if each["name"] == load)


def time_and_switches(catena, load, seconds, gateway, ledger):
    """Without perf, which costs time itself."""
    bench = start_load(catena, load, seconds + SPARE_SECONDS, gateway)
    processes = dict(catena.pids(), client=bench.pid)
    wait_for_load(bench)
    began = time.monotonic()
    before = Threads(processes)
    written = {name: servers.Used([pid]).written for name, pid in processes.items()}
    time.sleep(seconds)
    after = Threads(processes)
    written = {name: servers.Used([pid]).written - written[name] for name, pid in processes.items()}
    passed = time.monotonic() - began
    operations = rate_of(bench, load) * passed
    for (process, thread), value in (after.seconds - before.seconds).items():
        ledger.cpu_us[role(process), thread] += value * 1e6 / operations
    for (process, thread), value in (after.switches - before.switches).items():
        ledger.switches[role(process), thread] += value / operations
    for process, value in written.items():
        ledger.written[role(process)] += value / operations
    return operations / passed


def calls_and_wakes(catena, load, seconds, gateway, ledger, directory):
    bench = start_load(catena, load, seconds + 2 * SPARE_SECONDS, gateway)
    names = {pid: name for name, pid in dict(catena.pids(), client=bench.pid).items()}
    wait_for_load(bench)
    threads = thread_names(names)
    record = os.path.join(directory, "perf.data")
    perf = subprocess.run(["perf", "record", "-o", record, "-m", "4096", "-e", "raw_syscalls:sys_exit", "-e",
                           "sched:sched_waking", "-p", ",".join(str(pid) for pid in names), "--", "sleep",
                           str(seconds)],
                          capture_output=True, text=True, check=False)
    if perf.returncode != 0:
        bench.kill()
        servers.fail("perf cannot count here (it needs root, or kernel.perf_event_paranoid = -1 and a readable "
                     f"/sys/kernel/tracing): status {perf.returncode}, {(perf.stderr + perf.stdout).strip()[:400]}")
    operations = rate_of(bench, load) * seconds
    script = subprocess.Popen(["perf", "script", "-i", record, "-F", "pid,tid,event,trace"], stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True)
    for line in script.stdout:
        match = EVENT.match(line)
        if match is None or int(match[2]) not in threads:
            continue
        own = threads[int(match[2])]
        if match[3].endswith("sys_exit"):
            number, result = re.match(r"NR (-?\d+) = (-?\d+)", match[4]).groups()
            ledger.calls[own][NAMES.get(int(number), f"call {number}")] += 1 / operations
            if int(number) in COPYING and int(result) > 0:
                ledger.copied[own] += int(result) / operations
        else:
            woken = threads.get(int(re.search(r"\bpid=(\d+)", match[4])[1]))
            ledger.wakes[own, woken or ("others", "")] += 1 / operations
    script.wait()
    os.unlink(record)


def thread_names(processes):
    """(role, thread) of each thread that lives."""
    names = {}
    for pid, process in processes.items():
        for tid in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{tid}/comm", encoding="utf-8", errors="replace") as file:
                names[int(tid)] = role(process), thread_name(file.read().strip(), pid, tid)
    return names


# ---- the tables ----


def print_ledger(load, rate, ledger):
    print(f"\n{LOADS[load]}: {rate:,.0f} in a second\n")
    print(f"{'':<26}{'processor':>12}{'waits':>8}{'calls':>8}{'copied':>14}{'written':>14}  calls")
    rows = sorted(set(ledger.cpu_us) | set(ledger.calls), key=lambda row: (row[0], -ledger.cpu_us[row]))
    process = None
    for row in rows:
        if row[0] != process:
            process = row[0]
            own = [each for each in rows if each[0] == process]
            print_row(process, sum(ledger.cpu_us[each] for each in own), sum(ledger.switches[each] for each in own),
                      sum(sum(ledger.calls[each].values()) for each in own), sum(ledger.copied[each] for each in own),
                      f"{ledger.written[process]:,.0f}", "")
        if ledger.cpu_us[row] >= 0.5 or sum(ledger.calls[row].values()) >= 0.05:
            usual = [(name, count) for name, count in ledger.calls[row].most_common(5) if count >= 0.01]
            calls = ", ".join(f"{name} {count:.2f}" for name, count in usual)
            print_row("  " + row[1], ledger.cpu_us[row], ledger.switches[row], sum(ledger.calls[row].values()),
                      ledger.copied[row], "", calls)
    print("\n  who wakes whom:")
    for (own, woken), count in ledger.wakes.most_common(14):
        if count >= 0.02:
            print(f"{count:>8.2f}  {' '.join(own)} -> {' '.join(woken)}")


def print_row(name, cpu_us, switches, calls, copied, written, text):
    print(f"{name:<26}{cpu_us:>9,.1f} us{switches:>8.2f}{calls:>8.2f}{copied:>14,.0f}{written:>14}  {text}".rstrip())


def main():
    parser = argparse.ArgumentParser(
        prog="tools/bench/ledger", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="What one operation costs, by process and thread, at a cluster of its own on loopback.\n\n"
        "processor  time of the thread\nwaits      how often it went to sleep\ncalls      system calls\n"
        "copied     bytes that the kernel copied from or to the process, for sockets and files\n"
        "written    bytes that the process made the disk write")
    parser.add_argument("--only", default=USUAL, metavar="NAME,...",
                        help=f"of {' '.join(LOADS)} (default: {USUAL})")
    parser.add_argument("--seconds", type=int, default=3, help="of each load, twice (default: 3)")
    parser.add_argument("--dir", default="build", help="where the cluster has its data meanwhile (default: build)")
    parser.add_argument("--tls", action="store_true", help="all processes speak TLS; without s3-...")
    parser.add_argument("--bin", default=servers.BIN, help="programs of another build (default: build/bin)")
    options = parser.parse_args()
    loads = options.only.split(",")
    for load in loads:
        if load not in LOADS:
            parser.error(f"--only: no operation is called \"{load}\"")
    if not os.path.isdir(options.dir):
        parser.error(f"--dir: {options.dir} is no directory")
    if not 1 <= options.seconds <= 60:
        parser.error("--seconds: between 1 and 60")
    servers.use(parser, options.bin)
    has_gateway = any(load.startswith("s3-") for load in loads)
    if has_gateway and options.tls:
        parser.error("--tls: the gateway serves HTTPS then, and catena-bench speaks HTTP")
    with tempfile.TemporaryDirectory(prefix="ledger-", dir=os.path.abspath(options.dir)) as directory, \
            servers.Catena(directory, has_gateway, options.tls) as catena:
        gateway = catena.gateway()
        fill(catena, loads, gateway)
        for load in loads:
            ledger = Ledger()
            rate = time_and_switches(catena, load, options.seconds, gateway, ledger)
            calls_and_wakes(catena, load, 1, gateway, ledger, directory)
            print_ledger(load, rate, ledger)


def fill(catena, loads, gateway):
    """Gets find what they ask for."""
    wanted = ["put", "put-large"] + (["s3-put", "s3-put-large"] if gateway else [])
    sizes = ["--size", str(SMALL), "--large-size", str(LARGE), "--keys", str(KEYS)]
    for load in wanted:
        if any(each.endswith("large") == load.endswith("large") for each in loads):
            catena.measure("--only", load, "--once", "--seconds", "600s", *sizes,
                           *(["--s3", gateway] if gateway else []))


if __name__ == "__main__":
    main()
