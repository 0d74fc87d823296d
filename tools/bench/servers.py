"""Servers on loopback for measurements, and what their processes have used. They end with the measurement."""

import json
import os
import shutil
import socket
import subprocess
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tests/lib"))
from waiting import holds_within

BIN = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))), "build", "bin")
PATIENCE_SECONDS = 60
programs = BIN


def use(parser, directory):
    """Programs of that directory from now on."""
    global programs
    programs = os.path.abspath(directory)
    if not os.access(f"{programs}/catena-bench", os.X_OK):
        parser.error(f"--bin: {directory} has no catena-bench")


class Used:
    """What some processes have used so far: processor seconds, bytes written to the disk."""

    def __init__(self, pids):
        ticks = 0
        self.written = 0
        for pid in pids:
            with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as stat:
                fields = stat.read().rpartition(")")[2].split()
            ticks += int(fields[11]) + int(fields[12])
            with open(f"/proc/{pid}/io", encoding="ascii") as io:
                self.written += int(dict(line.split(": ") for line in io)["write_bytes"])
        self.seconds = ticks / os.sysconf("SC_CLK_TCK")


class Servers:
    """with Catena(...) as servers: they are stopped at the end, also after a failure."""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()


def say(text):
    print(text, file=sys.stderr, flush=True)


def fail(text):
    sys.exit(f"{os.path.basename(sys.argv[0])}: {text}")


def wait_until(what, holds):
    if not holds_within(PATIENCE_SECONDS, holds, 0.05):
        fail(f"{what} did not happen in {PATIENCE_SECONDS} s")


class Catena(Servers):
    """Three masters, three nodes and perhaps a gateway of `catena up`."""

    def __init__(self, directory, gateway=False, tls=False):
        self.directory = os.path.join(directory, "catena")
        started = subprocess.run([f"{programs}/catena", "up", "--dir", self.directory, "--json", "--quiet"] +
                                 ([] if gateway else ["--no-gateway"]) + (["--tls-only"] if tls else []),
                                 capture_output=True, text=True, check=False)
        if started.returncode != 0:
            self.stop()
            fail(f"the cluster did not start: {started.stderr.strip()}")
        self.cluster = json.loads(started.stdout)

    def pids(self):
        return {f"{p['role']} {p['id']}": p["pid"] for p in self.cluster["processes"]}

    def used(self):
        return Used(self.pids().values())

    def gateway(self):
        """Its address, or ""."""
        return next((p["address"] for p in self.cluster["processes"] if p["role"] == "gateway"), "")

    def environment(self):
        key = self.cluster.get("s3", {})
        return dict(os.environ, AWS_ACCESS_KEY_ID=key.get("access_key", ""), AWS_REGION="us-east-1",
                    AWS_SECRET_ACCESS_KEY=key.get("secret_key", ""))

    def measure(self, *arguments):
        """catena-bench's results by name."""
        run = subprocess.run([f"{programs}/catena-bench", "--json", "--masters", self.cluster["masters"], *arguments],
                             capture_output=True, text=True, check=False, env=self.environment())
        if run.returncode != 0:
            fail(f"catena-bench failed: {(run.stderr + run.stdout).strip()[:600]}")
        return {result["name"]: result for result in json.loads(run.stdout)["results"]}

    def stop(self):
        subprocess.run([f"{programs}/catena", "down", "--dir", self.directory, "--quiet"], capture_output=True,
                       check=False)


class Redis(Servers):
    """Three servers in a chain, each syncs what it gets. A SET is answered when the first has synced it."""

    def __init__(self, directory):
        # Debian has the server twice: redis-server also starts a service, redis-tools has it as a checker of files.
        program = shutil.which("redis-server") or shutil.which("redis-check-rdb")
        if program is None or shutil.which("redis-benchmark") is None:
            fail("Redis is missing: tools/install-packages bench")
        self.servers = []
        self.ports = []
        try:
            self.start(program, directory)
        except BaseException:
            self.stop()
            raise

    def start(self, program, directory):
        for number in range(3):
            home = os.path.join(directory, f"redis-{number}")
            os.makedirs(home)
            port = free_port()
            command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", home, "--save", "",
                       "--appendonly", "yes", "--appendfsync", "always", "--daemonize", "no", "--logfile", "log",
                       "--repl-diskless-sync-delay", "0"]
            if number > 0:
                command += ["--replicaof", "127.0.0.1", str(self.ports[-1])]
            self.servers.append(subprocess.Popen(command, executable=program, stdin=subprocess.DEVNULL,
                                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            self.ports.append(port)
            wait_until(f"the start of Redis {number + 1}", lambda: self.is_ready(number))

    def is_ready(self, number):
        info = subprocess.run(["redis-cli", "-p", str(self.ports[number]), "info", "replication"],
                              capture_output=True, text=True, check=False).stdout
        return ("master_link_status:up" if number > 0 else "role:master") in info

    def used(self):
        return Used([server.pid for server in self.servers])

    def measure(self, operation, size, at_once, requests, keys):
        """Operations per second and the median latency in microseconds."""
        run = subprocess.run(["redis-benchmark", "-p", str(self.ports[0]), "--csv", "-t", operation, "-d", str(size),
                              "-c", str(at_once), "-n", str(requests), "-r", str(keys), "--precision", "3"],
                             capture_output=True, text=True, check=False)
        rows = [line.strip('"').split('","') for line in run.stdout.splitlines()]
        if run.returncode != 0 or len(rows) != 2:
            fail(f"redis-benchmark failed: {run.stderr.strip()}")
        row = dict(zip(rows[0], rows[1]))
        return float(row["rps"]), float(row["p50_latency_ms"]) * 1000

    def stop(self):
        for server in reversed(self.servers):
            server.terminate()
        for server in self.servers:
            server.wait()


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]
