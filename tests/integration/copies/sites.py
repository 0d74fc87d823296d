"""The clusters of the sweep, and the relays that kill a process after a number of bytes."""

import base64
import contextlib
import functools
import hashlib
import os
import re
import socket
import subprocess
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor

import waiting
from s3_signer import Client

SECRET = "secret-of-the-sweep"
GATEWAY_KEY, CUSTOMER_KEY = hashlib.sha256(b"gateway").digest(), hashlib.sha256(b"customer").digest()
until = functools.partial(waiting.until, seconds=120, pause=0.02)


def customer_headers(prefix="x-amz-"):
    values = {"algorithm": "AES256", "key": base64.b64encode(CUSTOMER_KEY).decode(),
              "key-md5": base64.b64encode(hashlib.md5(CUSTOMER_KEY).digest()).decode()}
    return {f"{prefix}server-side-encryption-customer-{name}": value for name, value in values.items()}


class Fuse:
    """Watches the connections that are made while it is set, and kills its victim before a piece passes.

    `is_due` is a function of the bytes so far and of the length of that piece."""

    current = None

    def __init__(self, is_due=None):
        self.is_due, self.bytes, self.victim, self.has_blown = is_due, 0, None, False
        self.asking = threading.Lock()

    def __enter__(self):
        Fuse.current = self
        return self

    def __exit__(self, *_):
        with self.asking:
            Fuse.current = self.victim = None

    def count(self, length):
        self.bytes += length
        # No waiting: what `is_due` sends may come through here too.
        if self.is_due and self.asking.acquire(blocking=False):
            try:
                victim = self.victim
                if victim and not self.has_blown and self.is_due(self.bytes, length) and victim.poll() is None:
                    self.has_blown = True
                    victim.kill()
            finally:
                self.asking.release()


class Relay:
    def __init__(self, port):
        self.port = port
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=256)
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            near = self.listener.accept()[0]
            threading.Thread(target=self.serve, args=(near, Fuse.current), daemon=True).start()

    def serve(self, near, fuse):
        with near, contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", self.port)) as far:
            back = threading.Thread(target=self.pump, args=(far, near, fuse), daemon=True)
            back.start()
            self.pump(near, far, fuse)
            back.join()

    @staticmethod
    def pump(source, target, fuse):
        room = memoryview(bytearray(256 << 10))
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while length := source.recv_into(room):
                if fuse:
                    fuse.count(length)
                target.sendall(room[:length])
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


class S3(Client):
    def __init__(self, port):
        super().__init__(f"http://127.0.0.1:{port}", "ROOT", SECRET)

    def call(self, method, bucket, key=None, query=None, headers=None, body=b""):
        return self.request(method, bucket, key, query, headers, body, form="UNSIGNED-PAYLOAD")

    def must(self, *arguments, **options):
        answer = self.call(*arguments, **options)
        assert answer.status < 300, (arguments[:4], answer.status, answer.body)
        return answer


class Site(contextlib.ExitStack):
    """A master, a node for each further port, and a gateway. Everybody reaches the nodes through relays."""

    def __init__(self, programs, directory, ports, replicas=1):
        super().__init__()
        self.programs, self.directory, self.replicas = programs, directory, replicas
        self.masters = f"127.0.0.1:{ports[0]}"
        self.relays = dict(enumerate(map(Relay, ports[1:]), 1))
        self.processes = {}
        self.cluster = str(uuid.uuid4())
        self.environment = {name: value for name, value in os.environ.items() if name in ("PATH", "TMPDIR") or "SAN_" in name} | {
            "HOME": str(directory), "CATENA_SERVER": "off", "CATENA_MASTERS": self.masters,
            "AWS_ACCESS_KEY_ID": "ROOT", "AWS_SECRET_ACCESS_KEY": SECRET}
        directory.mkdir()
        for name, text in {"keys": f"key ROOT {SECRET} *:owner", "gateway-key": GATEWAY_KEY.hex(),
                           "both-keys": f"{GATEWAY_KEY.hex()}\n{CUSTOMER_KEY.hex()}"}.items():
            (directory / name).touch(0o600)
            (directory / name).write_text(text + "\n")

    def start(self):
        self.start_server("master", 1, "--listen", self.masters, "--bootstrap", "--masters", f"1={self.masters}")
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.start_node, self.relays))
        self.must("admin", "init", "--chains", len(self.relays), "--replicas", self.replicas)
        self.await_health()
        port = self.start_gateway()[1]
        self.s3, self.endpoint = S3(port), f"http://{Relay(port).address}"
        return self

    def spawn(self, *words, **options):
        process = subprocess.Popen([str(word) for word in words], env=self.environment, **options)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def spawn_ready(self, name, program, *options):
        """Returns the process, and the line in which it says that it is ready."""
        ready, written = os.pipe()
        with open(self.directory / f"{name}.log", "a") as log:
            process = self.spawn(self.programs / program, *options, "--ready-fd", written, stdout=log, stderr=log, pass_fds=[written])
        os.close(written)
        with open(ready) as pipe:
            line = pipe.readline()
        assert line, (self.directory / f"{name}.log").read_text()
        return process, line

    def start_server(self, role, number, *options):
        name = f"{role}-{number}"
        self.processes[name] = self.spawn_ready(name, f"catena-{role}", "--id", number, "--dir", self.directory / name,
                                                "--cluster", self.cluster, *options)[0]

    def start_node(self, number):
        relay = self.relays[number]
        self.start_server("node", number, "--masters", self.masters, "--listen", f"127.0.0.1:{relay.port}", "--advertise", relay.address,
                          "--host", f"host-{number}", "--foreground-single")

    def start_gateway(self):
        """Returns the process and its port."""
        process, line = self.spawn_ready("gateway", "catena-gateway", "--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0",
                                         "--keys", self.directory / "keys", "--encryption-keys", self.directory / "gateway-key")
        return process, int(re.search(r" address=\S+:(\d+)", line)[1])

    def stop(self, name):
        self.processes[name].terminate()
        self.processes[name].wait()

    def catena(self, *words):
        return subprocess.run([self.programs / "catena", *map(str, words)], env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=300, check=False)

    def must(self, *words):
        done = self.catena(*words)
        assert done.returncode == 0, (words, done.stdout, done.stderr)
        return done.stdout

    def await_health(self):
        until("the cluster is healthy", lambda: self.catena("status", "--check").returncode == 0)
        until("the newest feature level is on", lambda: re.search(r'"features": ?\d\d', self.must("status", "--json")))

    def make_bucket(self, name, is_versioned):
        self.s3.must("PUT", name, headers={"x-amz-object-ownership": "BucketOwnerPreferred"}
                     | ({"x-amz-bucket-object-lock-enabled": "true"} if is_versioned else {}))
        return name
