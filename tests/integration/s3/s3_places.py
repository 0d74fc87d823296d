#!/usr/bin/env python3
"""Who only begins requests, or is slow, keeps nobody out. Usage: s3_places.py URL
The gateway runs with --requests 8 --connections 200."""

import socket
import sys
import threading
import time
import urllib.parse

from s3_harness import SECRET, check, expect, finish, section
from s3_signer import Client

url = urllib.parse.urlsplit(sys.argv[1])
client = Client(sys.argv[1], "AKIATEST", SECRET)
opened = []


def begin(text):
    connection = socket.create_connection((url.hostname, url.port))
    connection.sendall(text.encode())
    opened.append(connection)


section("places")
expect("create", client.request("PUT", "places"), 200)
expect("put", client.request("PUT", "places", "k", body=b"value"), 200)
# The forms first: a PUT has a stranger's place until it is denied, and a form that comes in that moment finds none.
for _ in range(40):
    begin("POST /places HTTP/1.1\r\nHost: h\r\nContent-Type: multipart/form-data; boundary=b\r\nContent-Length: 100000\r\n\r\n--b\r\n")
expect("a new connection is served behind them", Client(sys.argv[1], "AKIATEST", SECRET).request("GET", "places", "k"), 200)
for _ in range(40):
    begin("PUT /places/x HTTP/1.1\r\nHost: h\r\nContent-Length: 8000000\r\n\r\n")
for _ in range(10):
    expect("who has a key is served", client.request("GET", "places", "k"), 200)
    expect("and writes", client.request("PUT", "places", "k", body=b"value"), 200)
# Three forms have places, whichever the gateway looked at first; who has none hears it when it has sent all.
answers = []
for form in opened[:40]:
    form.settimeout(20)
    form.shutdown(socket.SHUT_WR)
    answers.append(form.recv(1000))
refused = sum(answer.startswith(b"HTTP/1.1 503") for answer in answers)
check("strangers beyond their places are told to come again", 30 <= refused <= 37, (refused, answers[-1]))
for connection in opened:
    connection.close()
opened.clear()

section("slow clients with a key")


def begin_upload(i, length, sent):
    target = urllib.parse.urlsplit(client.presign("PUT", "places", f"slow{i}"))
    begin(f"PUT {target.path}?{target.query} HTTP/1.1\r\nHost: {target.netloc}\r\nContent-Length: {length}\r\n\r\n" + "x" * sent)


def serve(what, seconds):
    """Requests of a new client, one after the other, each on its own connection."""
    end, count, worst = time.monotonic() + seconds, 0, 0
    while time.monotonic() < end:
        begun = time.monotonic()
        other = Client(sys.argv[1], "AKIATEST", SECRET)
        expect(f"{what}: a put", other.request("PUT", "places", "k", body=b"value"), 200)
        expect(f"{what}: a get", other.request("GET", "places", "k"), 200)
        other.close()
        count, worst = count + 1, max(worst, time.monotonic() - begun)
    print(f"{what}: {count} pairs of requests, the slowest took {worst:.2f} s")


def trickle():
    while not is_over.wait(1):
        for connection in list(opened):
            try:
                connection.sendall(b"x")
            except OSError:
                opened.remove(connection)


is_over = threading.Event()
slow = threading.Thread(target=trickle)
slow.start()
for i in range(100):
    begin_upload(i, 8000000, 1)
serve("100 at a byte a second", 4)
check("with places left, nobody goes for being slow", len(opened) == 100, f"{100 - len(opened)} went")
victim = opened[0]
for i in range(300):
    begin_upload(i, 8000000, 1)
serve("400, twice as many as there are connections", 6)
victim.settimeout(20)
answer = victim.recv(1000)
check("who stalls is told so", answer.startswith(b"HTTP/1.1 400") and b"RequestTimeout" in answer, answer)
is_over.set()
slow.join()
for connection in opened:
    connection.close()
opened.clear()
time.sleep(1)
for i in range(8):
    begin_upload(i, 8000000, 300000)  # so much that they are worked on
time.sleep(3)
refused = 0
other = Client(sys.argv[1], "AKIATEST", SECRET)
while (status := other.request("PUT", "places", "k", body=b"value").status) == 503 and refused < 50:
    refused += 1
    time.sleep(0.1)
check("stalled uploads give their places up", status == 200, f"{status} after {refused} refusals")
print(f"{refused} refusals before a place was free")
finish()
