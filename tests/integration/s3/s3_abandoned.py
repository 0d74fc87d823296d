"""Uploads wait for paused nodes. Those whose clients have gone end long before the gateway's timeout, and a client that
has only closed its sending side is still served.
Usage: s3_abandoned.py URL CLUSTER_JSON ACCESS_LOG"""

import functools
import http.client
import json
import os
import pathlib
import signal
import socket
import struct
import sys
import urllib.parse

import waiting
from s3_harness import SECRET, check, finish
from s3_signer import Client

URL, CLUSTER, LOG = sys.argv[1], pathlib.Path(sys.argv[2]), pathlib.Path(sys.argv[3])
BODY = os.urandom(1100 * 1024)  # enough to be staged, and little enough to be read while the nodes are paused
owner = Client(URL, "AKIATEST", SECRET)
until = functools.partial(waiting.until, seconds=30)


def is_read(connection):
    """Whether the gateway has taken all that was sent."""
    port = f":{connection.getsockname()[1]:04X}"
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    ends = [row for row in rows if row[1].endswith(port) or row[2].endswith(port)]
    return all(row[4] == "00000000:00000000" for row in ends)


def upload(key):
    target = urllib.parse.urlsplit(owner.presign("PUT", "gone", key))
    connection = socket.create_connection((target.hostname, target.port), timeout=60)
    head = f"PUT {target.path}?{target.query} HTTP/1.1\r\nHost: {target.netloc}\r\nContent-Length: {len(BODY)}\r\n\r\n"
    connection.sendall(head.encode() + BODY)
    until(f"the gateway has read {key}", lambda: is_read(connection))
    return connection


def signal_nodes(number):
    for process in json.loads(CLUSTER.read_text())["processes"]:
        if process["role"] == "node":
            os.kill(process["pid"], number)


until("the bucket exists", lambda: owner.request("PUT", "gone").status in (200, 409))
until("it takes writes", lambda: owner.request("PUT", "gone", "probe", body=b"x").status == 200)
signal_nodes(signal.SIGSTOP)
try:
    waiting = upload("half-closed")
    waiting.shutdown(socket.SHUT_WR)
    upload("closed").close()
    reset = upload("reset")
    reset.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    reset.close()
    for name in ("closed", "reset"):
        until(f"the upload '{name}' has ended", lambda name=name: f'"/gone/{name}"' in LOG.read_text())
    check("the upload of a client that waits goes on", "/gone/half-closed" not in LOG.read_text())
finally:
    signal_nodes(signal.SIGCONT)
response = http.client.HTTPResponse(waiting)
response.begin()
check("that client gets its response", response.status == 200)
check("and its object is stored", owner.request("GET", "gone", "half-closed").body == BODY)
finish()
