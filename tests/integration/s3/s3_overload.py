"""The nodes are paused, so that each listing holds the gateway's only worker until it times out.
Usage: s3_overload.py URL CLUSTER_JSON ACCESS_LOG"""

import functools
import http.client
import json
import os
import pathlib
import select
import signal
import socket
import sys
import urllib.parse

import waiting
from s3_harness import SECRET, check, finish
from s3_signer import Client

URL, CLUSTER, LOG = sys.argv[1], pathlib.Path(sys.argv[2]), pathlib.Path(sys.argv[3])
QUEUED = 60
owner = Client(URL, "AKIATEST", SECRET)
until = functools.partial(waiting.until, seconds=30)


def begin(method, key=None, more=""):
    target = urllib.parse.urlsplit(owner.presign(method, "busy", key))
    connection = socket.create_connection((target.hostname, target.port), timeout=60)
    connection.sendall(f"{method} {target.path}?{target.query} HTTP/1.1\r\nHost: {target.netloc}\r\n{more}\r\n".encode())
    return connection


def body_of(connection):
    response = http.client.HTTPResponse(connection)
    response.begin()
    return response.read()


def is_refused(connection):
    return bool(select.select([connection], [], [], 0.5)[0]) and b"overloaded" in body_of(connection)


def signal_nodes(number):
    for process in json.loads(CLUSTER.read_text())["processes"]:
        if process["role"] == "node":
            os.kill(process["pid"], number)


until("the bucket exists", lambda: owner.request("PUT", "busy").status in (200, 409))
until("it can be listed", lambda: owner.request("GET", "busy").status == 200)
signal_nodes(signal.SIGSTOP)
try:
    queued = [begin("GET") for _ in range(QUEUED)]
    until("a listing is refused", lambda: is_refused(begin("GET")))
    until("an upload is refused before its body",
          lambda: is_refused(begin("PUT", "refused", "Content-Length: 50000\r\nExpect: 100-continue\r\n")))
    until("the refusal has ended and is logged", lambda: "operation=PutObject" in LOG.read_text())
    check("admitted requests still wait meanwhile", len(select.select(queued, [], [], 0)[0]) < QUEUED)
finally:
    signal_nodes(signal.SIGCONT)
check("admitted requests are run", any(b"<ListBucketResult" in body_of(connection) for connection in queued))
until("requests are admitted again", lambda: owner.request("GET", "busy").status == 200)
finish()
