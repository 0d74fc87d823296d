#!/usr/bin/env python3
"""s3_faulty.py READY FAULT: a server of S3 in memory that breaks one promise now and then, for a judge that has to notice it.

Without a fault (FAULT "none") it is correct: every operation happens at one moment, under one lock. It does not look at
signatures. READY gets its port.

A fault depends on the requests alone, never on a clock. The checker must accept any order of operations that overlap, and on a
loaded machine most of them do. So a wrong read contradicts earlier answers on its own connection, whose order is certain."""
import hashlib
import itertools
import re
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit

fault = sys.argv[2]
lock = threading.Lock()
objects, deleted, uploads = {}, {}, {}
turns = itertools.count()
ids = itertools.count(1)


def now_and_then(name, of):
    """True at the first opportunity for this fault, and then at one in `of`."""
    return fault == name and next(turns) % of == 0


def etag(body):
    return '"%s"' % hashlib.md5(body).hexdigest()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    wbufsize = -1

    def setup(self):
        super().setup()
        self.last_read = {}  # key -> the object that this connection read last
        self.outdated = {}  # key -> the different object that it read before that one
        self.undeleted = {}  # key -> an object that this connection has deleted, and will read again

    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", tag=None):
        if isinstance(body, str):
            body = body.encode()
        self.send_response(status)
        if tag:
            self.send_header("ETag", tag)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code></Error>")

    def handle_one(self):
        url = urlsplit(self.path)
        _, _, key = unquote(url.path).lstrip("/").partition("/")
        query = parse_qs(url.query, keep_blank_values=True)
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        with lock:
            answer = self.serve(key, query, body)
        answer[0](*answer[1:])

    do_GET = do_PUT = do_POST = do_DELETE = handle_one

    def serve(self, key, query, body):
        if not key:
            if self.command != "GET":
                return self.answer, 200 if self.command == "PUT" else 204
            return self.answer, 200, self.listing(query) if "list-type" in query else "<ListMultipartUploadsResult/>"
        if "uploads" in query:
            uploads[str(next(ids))] = {}
            return self.answer, 200, f"<UploadId>{max(uploads, key=int)}</UploadId>"
        if "uploadId" in query:
            return self.upload(key, query, body)
        if self.command == "PUT":
            return self.put(key, body)
        if self.command == "DELETE":
            return self.delete(key)
        return self.get(key)

    def delete(self, key):
        has_read_it = key in objects and objects[key] == self.last_read.get(key)
        # Lost for the next read only. A key gets one verdict, and if the last list had it, that would be about the list.
        if has_read_it and now_and_then("lost-deletion", 3):
            self.undeleted[key] = objects[key]
        deleted[key] = objects.pop(key, None) or deleted.get(key)
        return self.answer, 204

    def put(self, key, body):
        there = objects.get(key)
        is_second_winner = "race-" in key and there is not None and now_and_then("two-winners", 5)
        is_obeyed = fault != "no-conditions" and not is_second_winner
        if is_obeyed and self.headers.get("If-None-Match") == "*" and there is not None:
            return self.refuse, 412, "PreconditionFailed"
        wanted = self.headers.get("If-Match")
        if fault != "no-conditions" and wanted and there is None:
            return self.refuse, 404, "NoSuchKey"
        # catena-chaos first probes what the server supports, and skips the workloads of features that fail.
        is_probe = "probe-" in key
        if fault != "no-conditions" and wanted and wanted != etag(there) and (is_probe or not now_and_then("lost-swap", 3)):
            return self.refuse, 412, "PreconditionFailed"
        # Only a key that nobody deletes can be called missing, and chance may spare all of them.
        is_always_lost = fault == "lost-write" and "swap-" in key
        if is_probe or not (is_always_lost or now_and_then("lost-write", 20)):
            objects[key] = body
        return self.answer, 200, b"", etag(body)

    def get(self, key):
        outdated = self.outdated.get(key)
        if outdated and "upload-" in key and now_and_then("late-completion", 20):
            objects[key] = outdated  # a duplicate of its completion is executed only now
        body = self.undeleted.pop(key, None) or objects.get(key)
        if body and outdated and "register-" in key and now_and_then("old-value", 20):
            body = outdated
        if body is None:
            return self.refuse, 404, "NoSuchKey"
        if body != self.last_read.get(key):
            self.outdated[key], self.last_read[key] = self.last_read.get(key), body
        if len(body) > 1000 and now_and_then("flipped-byte", 20):
            body = body[:500] + bytes([body[500] ^ 1]) + body[501:]
        return self.answer, 200, body, etag(body)

    def upload(self, key, query, body):
        parts = uploads.get(query["uploadId"][0])
        if parts is None:
            return self.refuse, 404, "NoSuchUpload"
        if self.command == "PUT":
            parts[int(query["partNumber"][0])] = body
            return self.answer, 200, b"", etag(body)
        if self.command == "POST":
            chosen = [int(number) for number in re.findall(rb"<PartNumber>(\d+)", body)]
            if fault == "lost-part" and len(chosen) == 1:
                parts = {1: parts[1][:-1]}
            objects[key] = b"".join(parts[number] for number in chosen)
        del uploads[query["uploadId"][0]]
        return self.answer, 200 if self.command == "POST" else 204, "<CompleteMultipartUploadResult/>" if self.command == "POST" else b""

    def listing(self, query):
        prefix, after = query["prefix"][0], query.get("continuation-token", [""])[0]
        names = sorted(name for name in objects if name.startswith(prefix) and name > after)
        page = names[: int(query["max-keys"][0])]
        more = len(names) > len(page)
        if more:
            more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{page[-1]}</NextContinuationToken>"
        if after and now_and_then("short-list", 5):
            page = page[1:]
        if fault == "old-list":
            page += [name for name in deleted if name.startswith(prefix) and name not in objects and not after][:1]
        return "<ListBucketResult>%s%s</ListBucketResult>" % (
            more or "<IsTruncated>false</IsTruncated>", "".join(f"<Contents><Key>{name}</Key></Contents>" for name in page))


class Server(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128


server = Server(("127.0.0.1", 0), Handler)
with open(sys.argv[1], "w", encoding="ascii") as ready:
    ready.write(f"{server.server_port}\n")
server.serve_forever()
