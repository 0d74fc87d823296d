"""One or three hosts of `catena server`, and the commands that an operator runs on them."""

import os
import re
import subprocess
import time
from http.client import HTTPConnection

from content import PLAIN, PULSE, ROOT_KEY, ROOT_SECRET, S3, VERSIONED
from namespaces import Router, cluster_address
from system import Failure, insist, require, slowdown

SETTINGS = {
    "CATENA_ROOT_KEY": ROOT_KEY, "CATENA_ROOT_SECRET": ROOT_SECRET, "CATENA_CHAINS": "2",
    "CATENA_ADMIN_LISTEN": "off", "CATENA_HEALTH_LISTEN": "off",
    "CATENA_NODE_OPTIONS": "purge-grace=1s scrub-rate=0",
}
IMPATIENT = {"CATENA_MASTER_OPTIONS": "readmit-min=100ms readmit-max=1s"}  # for cells that do not judge how long writes wait
TWO_DISKS = {"CATENA_CHAINS": "4", "CATENA_ALLOW_SAME_DISK": "true"}
METRICS_PORT = 9100
COPIED = re.compile(r'^catena_node_(?:copied_bytes_total\{.*direction="in".*\}|fragments_rebuilt_bytes_total\S*) (\S+)$', re.MULTILINE)


class Host:
    def __init__(self, number, router, disks, logs):
        """Only the first disk is ever damaged. It has the master."""
        self.number = number
        self.disks = disks
        self.disk = disks[0]
        self.directories = [disk.directory / "data" for disk in disks]
        self.address, self.prefix = (cluster_address(number), router.on(number)) if router else ("127.0.0.1", [])
        self.directory = self.directories[0]
        self.log = logs / f"host-{number}.log"
        self.log_start = 0
        self.server = None
        self.restarts = 0
        self.restart_at = 0

    def recent_log(self):
        """Since the last planned start."""
        return self.log.read_bytes()[self.log_start:].decode(errors="replace")

    def has_been_ready(self):
        return "event=server_ready" in self.recent_log()

    def copied_bytes(self):
        """What the present processes of its nodes have received by resyncs, and rebuilt of fragments."""
        total = 0
        for slot in range(len(self.disks)):
            connection = HTTPConnection(self.address, METRICS_PORT + 1 + slot, timeout=10)
            try:
                connection.request("GET", "/metrics")
                figures = COPIED.findall(connection.getresponse().read().decode())
            except OSError as error:
                raise Failure("a node has no metrics", f"host {self.number}: {error!r}") from error
            require(figures, "harness: the metrics do not say what was copied")
            total += sum(map(float, figures))
        return int(total)

    def final_copied_bytes(self):
        """A node publishes its metrics once a second."""
        before, now = None, self.copied_bytes()
        while now != before:
            time.sleep(1.5 * slowdown())
            before, now = now, self.copied_bytes()
        return now

    def last_complaint(self):
        lines = self.recent_log().splitlines()
        errors = [line for line in lines if "level=" not in line or "level=error" in line and "event=process_" not in line]
        return (errors or lines or [""])[-1].split("Z ", 1)[-1]


class Cluster:
    def __init__(self, programs, disks, logs, patience):
        """`disks` has a list for each host."""
        self.catena = programs / "catena"
        router = Router(range(1, len(disks) + 1)) if len(disks) > 1 else None
        self.hosts = [Host(number, router, own, logs) for number, own in enumerate(disks, 1)]
        self.console = self.hosts[-1]  # the last host to be damaged
        self.is_coded = len(disks[0]) > 1
        self.has_default_timeouts = False
        self.transcript = (logs / "commands.log").open("a", buffering=1)
        self.patience = patience
        self.is_new = False
        self.s3 = S3(f"{self.hosts[0].address}:8333")
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("CATENA_")}
        self.environment["HOME"] = str(logs)  # a single host keeps the markers of its mounts there

    def say(self, text):
        now = time.time()
        print(f"{time.strftime('%H:%M:%S', time.gmtime(now))}.{int(now % 1 * 1000):03} {text}", file=self.transcript)

    def launch(self, host):
        settings = SETTINGS | ({} if self.has_default_timeouts else IMPATIENT) | (TWO_DISKS if self.is_coded else {})
        if self.is_new:  # later starts must not hide the loss of a bucket by making it again
            settings["CATENA_BUCKETS"] = f"{PLAIN},{VERSIONED}:versioning,{PULSE}"
        else:
            settings["CATENA_GATEWAY_OPTIONS"] = "timeout=2s workers=16 usage-interval=0 access-log=false"
        if len(self.hosts) > 1:
            settings |= {"CATENA_PEERS": ",".join(peer.address for peer in self.hosts), "CATENA_ADVERTISE": host.address,
                         "CATENA_HOST": f"host-{host.number}", "CATENA_CLUSTER_SECRET": "the-secret-of-this-test",
                         "CATENA_METRICS_LISTEN": f"{host.address}:{METRICS_PORT}"}
        with host.log.open("a") as log:
            host.server = subprocess.Popen([*host.prefix, self.catena, "server", *host.directories], env=self.environment | settings,
                                           stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        host.restart_at = time.monotonic() + 2 ** host.restarts * slowdown()

    def start(self, hosts=None):
        self.say(f"start {[host.number for host in hosts or self.hosts]}")
        for host in hosts or self.hosts:
            host.log_start = host.log.stat().st_size if host.log.exists() else 0
            host.restarts = 0
            self.launch(host)

    def restart_ended(self):
        """As a service manager does."""
        for host in self.hosts:
            if host.server and host.server.poll() is not None and time.monotonic() > host.restart_at:
                host.restarts += 1
                self.launch(host)

    def stop(self):
        """A planned shutdown."""
        self.say("stop")
        if len(self.hosts) > 1:
            insist(lambda: self.must("admin", "stop"), self.patience)
        self.terminate(self.hosts)

    def terminate(self, hosts):
        for host in hosts:
            host.server.terminate()
        for host in hosts:
            try:
                host.server.wait((self.patience + 10) * slowdown())
            except subprocess.TimeoutExpired as error:
                raise Failure("a server does not stop", host.last_complaint()) from error

    def kill(self, hosts=None):
        """A server's daemons end with it. Nothing starts it again."""
        for host in hosts or self.hosts:
            if host.server:
                host.server.kill()
                host.server.wait()
                host.server = None

    def spawn(self, *arguments, host=None):
        host = host or self.console
        return subprocess.Popen([*host.prefix, self.catena, *map(str, arguments)], stdin=subprocess.DEVNULL,
                                env=self.environment | {"CATENA_SERVER": str(host.directory)},
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")

    def finish(self, process):
        """Returns the exit status and the output."""
        try:
            output = process.communicate(timeout=(self.patience + 10) * slowdown())[0]
        except subprocess.TimeoutExpired:
            process.kill()
            output = process.communicate()[0]
        self.say(f"catena {' '.join(process.args[process.args.index(self.catena) + 1:])} -> {process.returncode}\n{output}".rstrip())
        return process.returncode, output

    def command(self, *arguments, host=None):
        return self.finish(self.spawn(*arguments, "--timeout", "3", host=host))

    def must(self, *arguments):
        status, output = self.command(*arguments)
        require(status == 0, f"catena {' '.join(arguments[:2])} fails", output)
        return output

    def require_health(self, check):
        for host in self.hosts:  # which is cheaper than a command
            require(host.has_been_ready(), "a host is not ready", f"host {host.number}: {host.last_complaint()}")
        for host in self.hosts:
            status, output = self.command("health", check, host=host)
            require(status == 0, f"a host is not {check}", f"host {host.number}: {output} {host.last_complaint()}")

    def await_coding(self):
        for bucket in (PLAIN, VERSIONED, PULSE) if self.is_coded else ():
            insist(lambda bucket=bucket: self.must("admin", "bucket-coding", bucket, "4+2", "--after", "0", "--min-size", "65537", "--wait"), 60)

    def await_health(self):
        def is_healthy():
            require(all(host.has_been_ready() for host in self.hosts), "the undamaged cluster does not start")
            self.must("status", "--check")

        insist(is_healthy, 60)
