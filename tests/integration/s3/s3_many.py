#!/usr/bin/env python3
"""Many uploads at once are ordinary load. Usage: s3_many.py URL PID COUNT MIB MEMORY_MIB

COUNT uploads of MIB MiB begin together: all succeed, one after the other, small requests of others do not queue behind
them, and the gateway (PID) stays below MEMORY_MIB, also while as many clients ask for what was stored and do not read it.
An upload that gets SlowDown after the documented wait is repeated, as SDKs do."""

import multiprocessing
import os
import selectors
import socket
import statistics
import sys
import tempfile
import time
import urllib.parse

from s3_harness import SECRET, check, check_memory, expect, finish, is_sanitized, section
from s3_signer import Client
from waiting import holds_within

url = urllib.parse.urlsplit(sys.argv[1])
pid, count, size, memory = int(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4]) << 20, int(sys.argv[5])
client = Client(sys.argv[1], "AKIATEST", SECRET)
# A small request shares the disks with the uploads that are in progress, so its latency follows the disks' speed. One that takes longer
# than PROMPT_MS is therefore judged by how much was uploaded meanwhile.
PROMPT_MS, UPLOADS_AHEAD_MAX = 50, 4
SLOW_DOWN_SECONDS = 45


def rss():
    with open(f"/proc/{pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS")) >> 10


def serve_others(pipe):
    """Puts and gets 4 KiB until the pipe says so."""
    own = Client(sys.argv[1], "AKIATEST", SECRET)
    times, failures, most = {"PUT": [], "GET": []}, 0, 0
    while not pipe.poll():
        for method, those in times.items():
            begun = time.monotonic()
            answer = own.request(method, "many", "small", body=b"x" * 4096 if method == "PUT" else b"")
            those.append((time.monotonic() - begun) * 1000)
            failures += answer.status != 200
        most = max(most, rss())
        time.sleep(0.005)
    pipe.send((times, failures, most))


class Others:
    """In a process of their own: what they measure is the gateway."""

    def __init__(self):
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.Process(target=serve_others, args=(theirs,))
        self.process.start()

    def end(self, what):
        """Returns the medians in ms."""
        self.pipe.send("end")
        times, failures, most = self.pipe.recv()
        self.process.join()
        medians = {method: statistics.median(those) for method, those in times.items()}
        told = ", ".join(f"{method} {medians[method]:.1f} ms (worst {max(those):.0f})" for method, those in times.items())
        print(f"{what}: {len(times['PUT'])} small {told}; {most} MiB", flush=True)
        check("others are served", failures == 0, f"{failures} fail")
        check_memory(pid, "in bounded memory", most < memory, f"{most} MiB")
        return medians


def head(method, key, length):
    target = urllib.parse.urlsplit(client.presign(method, "many", key))
    text = f"{method} {target.path}?{target.query} HTTP/1.1\r\nHost: {target.netloc}\r\nContent-Length: {length}\r\n\r\n"
    return text.encode()


def connect(request):
    connection = socket.socket()
    connection.settimeout(60)
    # Clients have the memory of hosts of their own. With theirs the kernel's limit for all of TCP is reached here (tcp_mem), and the links
    # between the nodes lose packets.
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 65536)
    connection.connect((url.hostname, url.port))
    connection.sendall(request)
    connection.setblocking(False)
    return connection


def upload(source):
    """Returns the answers' status lines, and when they came."""
    waiting, sent, answers, ends = selectors.DefaultSelector(), {}, [], []
    attempts = {}

    def begin(name):
        begun = time.monotonic()
        connection = connect(head("PUT", name, size))
        sent[connection], attempts[connection] = 0, (name, begun)
        waiting.register(connection, selectors.EVENT_READ | selectors.EVENT_WRITE)

    for i in range(count):
        begin(f"o{i}")
    while sent:
        for key, events in waiting.select(60) or sys.exit("nothing moves for a minute"):
            connection = key.fileobj
            if events & selectors.EVENT_READ:
                answer = connection.recv(4096).split(b"\r\n")[0]
                waiting.unregister(connection)
                connection.close()
                del sent[connection]
                name, begun = attempts.pop(connection)
                if b" 503 " in answer and time.monotonic() - begun >= SLOW_DOWN_SECONDS:
                    begin(name)
                else:
                    answers.append(answer)
                    ends.append(time.monotonic())
                continue
            try:
                sent[connection] += os.sendfile(connection.fileno(), source, sent[connection], min(262144, size - sent[connection]))
            except BlockingIOError:
                continue
            if sent[connection] == size:
                waiting.modify(connection, selectors.EVENT_READ)
    return answers, ends


def download(readers, content):
    """Reads all of them at once. Returns how many are whole."""
    waiting, got, whole = selectors.DefaultSelector(), {}, 0
    for reader in readers:
        got[reader] = -1  # the head is not complete
        waiting.register(reader, selectors.EVENT_READ)
    while got:
        for key, _ in waiting.select(60) or sys.exit("no download moves for a minute"):
            reader = key.fileobj
            piece = reader.recv(1 << 20)
            if got[reader] < 0 and piece:  # a head comes in one piece
                piece = piece.split(b"\r\n\r\n", 1)[1]
                got[reader] = 0
            at = got[reader]
            is_good = piece == content[at : at + len(piece)]
            got[reader] = at + len(piece)
            if not is_good or got[reader] == size or (not piece and at > 0):
                whole += is_good and got[reader] == size
                waiting.unregister(reader)
                del got[reader]
    return whole


section("many at once")
expect("create", client.request("PUT", "many"), 200)
expect("small", client.request("PUT", "many", "small", body=b"x" * 4096), 200)
with tempfile.TemporaryFile() as file:
    content = os.urandom(size)
    file.write(content)
    file.flush()
    others = Others()
    start = time.monotonic()
    got, ends = upload(file.fileno())
    took = time.monotonic() - start
beside = others.end(f"{count} uploads of {size >> 20} MiB in {took:.1f} s ({count * size / took / 1e6:.0f} MB/s)")
for method, median in beside.items():
    ahead = median / 1000 / took * count
    check(f"a small {method} hardly waits", median < PROMPT_MS or ahead < UPLOADS_AHEAD_MAX, f"{median:.1f} ms, or {ahead:.1f} uploads")
good = sum(b" 200 " in answer for answer in got)
check("all uploads succeed", good == count, f"{good} of {count}: {set(got)}")
first = (ends[0] - start) / took
check("one after the other, not all at the end", first < 0.5, f"the first after {first:.2f} of the time")

others = Others()
readers = [connect(head("GET", f"o{i}", 0)) for i in range(count)]
time.sleep(3)
others.end(f"{count} downloads that nobody reads")
others = Others()
start = time.monotonic()
good = download(readers, content)
took = time.monotonic() - start
others.end(f"then all are read in {took:.1f} s ({count * size / took / 1e6:.0f} MB/s)")
check("all downloads are whole", good == count, f"{good} of {count}")
for reader in readers:
    reader.close()
left = max(memory / 4, 64)
holds_within(20, lambda: rss() <= left or is_sanitized(pid), 0.2)
check_memory(pid, "afterwards memory goes back", rss() <= left, f"{rss()} MiB")
print(f"afterwards: {rss()} MiB")
finish()
