#!/usr/bin/env -S python3 -B
"""The sweep of clients: real S3 clients with their defaults upload to a cluster with slow links (README.md)."""

import argparse
import hashlib
import os
import random
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import sandbox
from applications import environment
from cluster import Cluster
from namespaces import HOSTS, client_address
from network import Network
from uploaders import NGINX, UPLOADERS, prepare
from waiting import Failure, until

MBIT = 25
MTU = 9000  # between the hosts, which saves CPU time for several cells
SECONDS = 90  # that the links need for a cell's files
SECONDS_MAX = 5 * SECONDS
FILES = {"parts": 1, "single": 50}
GATEWAY = f"{client_address(HOSTS[0])}:8333"
PROXY = "127.0.0.1:8080"
# Only what S3 needs, and no buffering. The timeouts are nginx's own, of 60 s.
NGINX_CONFIGURATION = f"""
daemon off; master_process off; pid nginx.pid; events {{}}
http {{
    client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
    access_log nginx-access.log;
    server {{
        listen {PROXY};
        client_max_body_size 0;
        location / {{
            proxy_pass http://{GATEWAY}; proxy_http_version 1.1; proxy_set_header Host $http_host;
            proxy_request_buffering off; proxy_buffering off;
        }}
    }}
}}
"""
TIMEOUT = re.compile(r"time-?out|timed out|\b504\b|but have <html>", re.I)  # the last is rclone's word for nginx's 504
ROW = "{:<26}{:>7}{:>9}{:>10}{:>10}{:>6}  {}"
HEADING = ROW.format("cell", "failed", "allowed", "SlowDown", "attempts", "s", "verdict")

# Failed uploads with the better one of 9b34eda1 and 52bd16b2, in the cells where both have some. There the default
# timeouts of the client or of nginx are too short for the links, and runs of one build differ by up to SPREAD.
FAILURES_OF_RELEASES = {
    "java-async/parts/direct": 1,
    "java-async/parts/nginx": 1,
    "java-async/single/direct": 40,
    "java-async/single/nginx": 29,
    "java-sync/single/nginx": 31,
    "javascript/single/nginx": 42,
}
SPREAD = 0.15  # of a cell's uploads


@dataclass(frozen=True)
class Cell:
    client: str
    form: str
    route: str

    @property
    def name(self):
        return f"{self.client}/{self.form}/{self.route}"

    @property
    def needs(self):
        return [UPLOADERS[self.client].needs, *(["proxy"] if self.route == "nginx" else [])]


CELLS = {cell.name: cell for cell in (Cell(client, form, route) for form in FILES for route in ("direct", "nginx") for client in UPLOADERS)}


def write_files(folder, count):
    folder.mkdir()
    block, size = os.urandom(1 << 20), SECONDS * MBIT * 125_000 // count
    files = [folder / f"large-{number}" for number in range(count)]
    for file in files:
        file.write_bytes((file.name.encode() + block * (size // len(block) + 1))[:size])
    return files


def start_nginx(folder):
    """It ends with the namespaces."""
    (folder / "nginx.conf").write_text(NGINX_CONFIGURATION)
    subprocess.Popen([NGINX, "-p", folder, "-c", "nginx.conf", "-e", "nginx.log"], stdin=subprocess.DEVNULL)
    until("nginx listens", (folder / "nginx.pid").exists)


def upload(cell, folder, files):
    """Maps each file's name to the error that its client reported, or to None."""
    uploader, log = UPLOADERS[cell.client], folder / "client.log"
    url = f"http://{PROXY if cell.route == 'nginx' else GATEWAY}"
    with log.open("a") as output:
        clients = [subprocess.Popen(command, env=environment(folder), stdin=subprocess.DEVNULL, stdout=output, stderr=output)
                   for command in uploader.commands(url, cell.form, files)]
    until(f"{cell.client} ends", lambda: all(client.poll() is not None for client in clients), SECONDS_MAX)
    outcomes = uploader.outcomes(log.read_text(errors="replace"))
    if set(outcomes) != {file.name for file in files}:
        raise Failure(f"{cell.client} reported {len(outcomes)} of {len(files)} uploads")
    return outcomes


def stored_files(cluster, files):
    """The names of those that the cluster has. Fails if one has other bytes."""
    copies = cluster.live / "copies"
    if cluster.command("ls", "data"):
        cluster.command("cp", "-r", "-q", "catena:data", f"{copies}/")
    stored = [file for file in files if (copies / file.name).exists()]
    for file in stored:
        if len({hashlib.sha256(path.read_bytes()).digest() for path in (file, copies / file.name)}) > 1:
            raise Failure(f"{file.name} has wrong bytes")
    return {file.name for file in stored}


def violations(outcomes, stored, allowed):
    errors = {name: error for name, error in outcomes.items() if error is not None}
    checks = [
        (errors if len(errors) > allowed else {}, "failed"),
        ({name: "ok" for name in outcomes if name not in errors and name not in stored}, "acknowledged, but not stored"),
        ({name: error for name, error in errors.items() if name in stored and not TIMEOUT.search(error)}, "stored, but reported as failed"),
    ]
    return [f"{len(found)} {text} ({min(found)}: {found[min(found)][:160]})" for found, text in checks if found]


def measure(cell, cluster):
    """Returns the row's figures, and what is wrong."""
    files = write_files(cluster.live / "files", FILES[cell.form])
    if cell.route == "nginx":
        start_nginx(cluster.live)
    cluster.network.shape(MBIT)
    began = time.monotonic()
    outcomes = upload(cell, cluster.live, files)
    seconds = time.monotonic() - began
    cluster.network.restore()
    stored = stored_files(cluster, files)
    attempts = re.findall(r'method="PUT" path="/data/large.* status=(\d+)', cluster.log(HOSTS[0]).read_text(errors="replace"))
    allowed = FAILURES_OF_RELEASES[cell.name] + int(SPREAD * len(files)) if cell.name in FAILURES_OF_RELEASES else 0
    figures = [sum(error is not None for error in outcomes.values()), allowed, attempts.count("503"), len(attempts), f"{seconds:.0f}"]
    return figures, violations(outcomes, stored, allowed)


def run_cell(cell, programs):
    """In a process of its own, because it enters namespaces."""
    work = sandbox.enter()
    cluster = Cluster(programs, Network(None), work)
    cluster.network.set_mtu(MTU)
    try:
        cluster.start()
        figures, problems = measure(cell, cluster)
    except Failure as failure:
        figures, problems = ["-"] * 5, [str(failure)]
    print(ROW.format(cell.name, *figures, "FAILED: " + "; ".join(problems) if problems else "ok"), flush=True)
    if problems:
        cluster.keep_logs(work / cell.name.replace("/", "-"))
    cluster.stop()
    return 1 if problems else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=lambda text: Path(text).absolute(), help="directory of catena and its daemons")
    parser.add_argument("--only", type=re.compile, default="", metavar="REGEX", help="run the cells whose name contains a match")
    parser.add_argument("--sample", type=int, metavar="N", help="run only N of those cells")
    parser.add_argument("--seed", type=int, default=0, help="chooses the sample")
    parser.add_argument("--jobs", type=int, default=4, help="cells that run at a time; each takes about 2 GB of memory")
    parser.add_argument("--list", action="store_true", help="only print the names of the cells")
    parser.add_argument("--cell", choices=CELLS, help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    if chosen.cell:
        return run_cell(CELLS[chosen.cell], chosen.programs)
    cells = [cell for cell in CELLS.values() if chosen.only.search(cell.name)]
    if chosen.sample:
        cells = random.Random(chosen.seed).sample(cells, min(chosen.sample, len(cells)))
    if chosen.list:
        print("\n".join(cell.name for cell in cells))
        return 0
    missing = {need: reason for need in sorted({need for cell in cells for need in cell.needs}) if (reason := prepare(need))}
    for need, reason in missing.items():
        print(f"SKIPPED: {need}: {reason}")
    print(HEADING, flush=True)
    with ThreadPoolExecutor(chosen.jobs) as threads:
        statuses = list(threads.map(lambda cell: subprocess.call([sys.executable, "-B", __file__, chosen.programs, "--cell", cell.name]),
                                    [cell for cell in cells if not missing.keys() & cell.needs]))
    ran = [status for status in statuses if status != 77]
    print(f"{len(ran)} cells, {sum(map(bool, ran))} failed")
    return 1 if any(ran) else 0 if ran else 77


if __name__ == "__main__":
    sys.exit(main())
