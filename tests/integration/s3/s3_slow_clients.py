"""Clients that move bytes steadily, but too slowly to wake the gateway. All run side by side.
Usage: s3_slow_clients.py PLAIN SECURE CROWDED LITTLE. The first two have --idle 3s, the third --requests 1, and the
last one --memory 16MiB and encryption keys."""

import concurrent.futures
import contextlib
import http.client
import os
import socket
import ssl
import sys
import time
import urllib.parse

from s3_harness import SECRET, check, expect, finish
from s3_signer import Client
from waiting import holds_within

PLAIN, SECURE, CROWDED, LITTLE = sys.argv[1:]
SLOW_SECONDS = 7  # longer than --idle and than the 5 s of a closing connection
SIZES = {"large": 16 << 20, "buffered": 1 << 20}  # more and less than the kernel takes at once
TLS = ssl.create_default_context()
TLS.check_hostname = False
TLS.verify_mode = ssl.CERT_NONE


def dial(url):
    raw = socket.socket()
    raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
    raw.settimeout(60)
    raw.connect(("127.0.0.1", urllib.parse.urlsplit(url).port))
    return raw


def head(url, method, key, more=""):
    target = urllib.parse.urlsplit(Client(url, "AKIATEST", SECRET).presign(method, "slow", key))
    return f"{method} {target.path}?{target.query} HTTP/1.1\r\nHost: {target.netloc}\r\n{more}\r\n".encode()


def get(url, key, more="", connection=None):
    if connection is None:
        connection = TLS.wrap_socket(dial(url)) if url == SECURE else dial(url)
    connection.sendall(head(url, "GET", key, more))
    response = http.client.HTTPResponse(connection)
    response.begin()
    return connection, response


def read_slowly(response, meanwhile=lambda: None):
    """About 80 KiB/s. Returns how many bytes came."""
    count, end = 0, time.monotonic() + SLOW_SECONDS
    while time.monotonic() < end:
        count += len(response.read(8192))
        meanwhile()
        time.sleep(0.1)
    return count


def read_rest(response):
    count = 0
    with contextlib.suppress(OSError, http.client.HTTPException):
        while piece := response.read(1 << 20):
            count += len(piece)
    return count


def a_steady_download_is_complete(url):
    _, response = get(url, "large")
    return read_slowly(response) + read_rest(response) == SIZES["large"]


def a_connection_is_not_idle_before_its_response_has_arrived(url):
    connection, response = get(url, "buffered")
    count = read_slowly(response) + read_rest(response)
    return count == SIZES["buffered"] and get(url, "buffered", connection=connection)[1].status == 200


def a_closing_connection_delivers_its_response(url):
    connection, response = get(url, "buffered", "Connection: close\r\n")
    count = read_slowly(response)
    connection.sendall(b"\r\n")  # a closed socket would answer with a reset, and drop the rest
    return count + read_rest(response) == SIZES["buffered"]


def a_download_that_stops_is_cut(url):
    _, response = get(url, "large")
    time.sleep(SLOW_SECONDS + 2)
    return response.status == 200 and read_rest(response) < SIZES["large"]


def encrypted_downloads_go_on_where_they_have_paused(url):
    value = os.urandom(6 << 20)
    Client(url, "AKIATEST", SECRET).request("PUT", "slow", "encrypted", headers={"x-amz-server-side-encryption": "AES256"}, body=value)
    downloads = [get(url, "encrypted") for _ in range(12)]  # so many that memory is short
    time.sleep(SLOW_SECONDS / 2)  # the gateway gives up its buffers after a second without progress
    return all(response.read() == value for _, response in downloads)


def an_upload_of_one_slow_tls_record_is_stored(url):
    raw, incoming, outgoing = dial(url), ssl.MemoryBIO(), ssl.MemoryBIO()
    session = TLS.wrap_bio(incoming, outgoing)

    def complete(call):
        while True:
            try:
                return call()
            except ssl.SSLWantReadError:
                raw.sendall(outgoing.read())
                received = raw.recv(65536)
                if not received:
                    raise
                incoming.write(received)

    complete(session.do_handshake)
    session.write(head(url, "PUT", "record", "Content-Length: 16000\r\n"))
    raw.sendall(outgoing.read())
    session.write(bytes(16000))
    while piece := outgoing.read(250):
        raw.sendall(piece)
        time.sleep(0.1)
    return complete(session.read).startswith(b"HTTP/1.1 200")


def a_steady_download_keeps_its_slot_and_one_that_stops_loses_it(url):
    other, statuses = Client(url, "AKIATEST", SECRET), set()
    _, response = get(url, "large")
    read_slowly(response, lambda: statuses.add(other.request("HEAD", "slow", "large").status))
    end = time.monotonic() + 30
    return holds_within(30, lambda: other.request("HEAD", "slow", "large").status == 200) and statuses == {503} and time.monotonic() < end


owner = Client(PLAIN, "AKIATEST", SECRET)
expect("create", owner.request("PUT", "slow"), 200)
for name, size in SIZES.items():
    expect("put", owner.request("PUT", "slow", name, body=bytes(size)), 200)
downloads = (a_steady_download_is_complete, a_connection_is_not_idle_before_its_response_has_arrived,
             a_closing_connection_delivers_its_response, a_download_that_stops_is_cut)
claims = [(claim, url) for claim in downloads for url in (PLAIN, SECURE)]
claims += [(an_upload_of_one_slow_tls_record_is_stored, SECURE),
           (encrypted_downloads_go_on_where_they_have_paused, LITTLE),
           (a_steady_download_keeps_its_slot_and_one_that_stops_loses_it, CROWDED)]
with concurrent.futures.ThreadPoolExecutor(len(claims)) as pool:
    runs = {f"{claim.__name__} at {url}": pool.submit(claim, url) for claim, url in claims}
for what, run in runs.items():
    check(what, run.exception() is None and run.result(), run.exception())
finish()
