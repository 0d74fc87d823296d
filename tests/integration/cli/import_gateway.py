"""`catena import` from a Catena gateway, through a proxy that injects faults. Further arguments: the cases to run."""

import contextlib
import http.client
import http.server
import json
import os
import re
import signal
import socket
import sys
import threading
import time

from import_harness import (
    GATEWAY,
    KEY_FILE,
    LOCKED,
    PARTS,
    SETTINGS,
    WORK,
    Import,
    catena,
    check_locks,
    check_objects,
    check_versions,
    is_absent,
    own,
    run_cases,
    set_versioning,
)

ENCRYPTION = (b"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256"
              b"</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>")
LISTING = "encoding-type"
faults = []  # (pattern of the request line, function that may change the exchange); each is used once


class Exchange(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    lock = threading.Lock()

    def relay(self):
        with contextlib.closing(http.client.HTTPConnection(GATEWAY)) as gateway:
            gateway.request(self.command, self.path, headers=dict(self.headers))
            response = gateway.getresponse()
            self.status, self.body, self.cut_at = response.status, response.read(), None
        self.fields = {name.lower(): value for name, value in response.getheaders()}
        with self.lock:
            fault = next((fault for fault in faults if re.search(fault[0], f"{self.command} {self.path}")), None)
            if fault:
                faults.remove(fault)
        if fault:
            fault[1](self)
        if self.command == "GET":
            self.fields["content-length"] = len(self.body)
        self.send_response_only(self.status)
        for name, value in self.fields.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(self.body[:self.cut_at])
        self.close_connection = self.cut_at is not None

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()

    do_GET = do_HEAD = relay


def error(status, code):
    def answer(exchange):
        exchange.status, exchange.fields = status, {}
        exchange.body = f"\n <Error><Code>{code}</Code></Error>".encode()
    return answer


def rewrite(pattern, replacement):
    def answer(exchange):
        exchange.body = re.sub(pattern, replacement, exchange.body)
    return answer


def cut(exchange):
    exchange.cut_at = len(exchange.body) // 2


def new_job(name, *keys, headers=None):
    source = own(name)
    source.call("PUT", headers=headers)
    for number, key in enumerate(keys):
        source.call("PUT", key, f"value {number}".encode())
    return Import(source, f"{name}-copy", f"127.0.0.1:{proxy.server_port}")


def test_objects_and_settings():
    job = new_job("objects")
    check_objects(job, SETTINGS)
    for value in ("first", "second"):
        job.source.call("PUT", "changed", SETTINGS["tagging"].replace("kept", value).encode(), tagging="")
        job.run("--recheck", "--report", WORK / "report", updated=1)
    job.compare()
    assert [json.loads(line) for line in (WORK / "report").read_text().splitlines()][:-1] == job.lines[:-1]
    job.run("--report", "/dev/full", status=1, says="cannot write the report")
    job.target.call("PUT", body=SETTINGS["lifecycle"].encode(), lifecycle="")
    job.target.call("PUT", body=SETTINGS["cors"].replace("kept", "own").encode(), cors="")
    job.run(status=1, problems=1, says="cors: not imported")
    assert b"Enabled" in job.target.call("GET", lifecycle="").body
    assert b"own" in job.target.call("GET", cors="").body
    job.run("--no-settings")
    job.operands[0] += "/dir/"
    job.run("--delete", present=1, deleted=0)


def test_versions():
    job = new_job("versions")
    check_versions(job)
    set_versioning(job.source, "Suspended")
    job.source.call("PUT", "k", b"replaces the null version")
    job.source.call("DELETE", "k2")
    job.run(imported=2)
    job.compare()
    job = Import(job.source, "suspended")
    job.run()
    job.compare()
    assert b"Suspended" in job.target.call("GET", versioning="").body


def test_locks():
    check_locks(new_job("locks", headers=LOCKED))


def test_writes_of_applications_stay():
    for name, headers in (("plain", None), ("versioned", LOCKED)):
        job = new_job(name, "after", "deleted", "raced", "tagged", headers=headers)
        source, target = job.source, job.target
        job.run(imported=4)
        for key in ("after", "before", "deleted", "only here"):
            target.call("PUT", key, b"application")
        target.call("PUT", "tagged", SETTINGS["tagging"].encode(), tagging="")
        for key in ("after", "before", "raced", "raced new"):
            source.call("PUT", key, b"source")
        source.call("DELETE", "deleted")
        source.call("PUT", body=SETTINGS["policy"].replace("BUCKET", name).encode(), policy="")
        for key, path in (("raced", "raced"), ("raced new", "raced%20new")):
            faults.append((rf"GET .*/{path}($|\?v)", lambda _, k=key, t=target: t.call("PUT", k, b"application")))
        job.run("--delete", "--recheck", "--best-effort", status=1, imported=0, deleted=0, says="another client")
        for key in ("after", "before", "deleted", "only here", "raced", "raced new"):
            assert target.call("GET", key).body == b"application", key
        assert b"kept" in target.call("GET", "tagged", tagging="").body
        assert is_absent(target, policy="")


def test_sources_are_kept_apart():
    job = new_job("moved", "k")
    job.run()
    job.address, old_address = GATEWAY, job.address
    job.run("--delete", status=1, deleted=0, says="another source")
    assert "old HOST:PORT" in str(job.lines)
    job.run("--source-name", old_address, present=1)
    job.operands = ["moved"]
    job.run("--delete", status=1, imported=0, deleted=0)


def test_no_plaintext_where_encryption_is_asked_for():
    job = new_job("clear", "k")
    job.source.put_parts("parts", PARTS)
    job.source.call("PUT", "empty")
    job.source.call("PUT", "one chunk", PARTS[1][:65536])
    job.target.call("PUT")
    job.target.call("PUT", body=ENCRYPTION, encryption="")
    job.run("--allow-plaintext", "--best-effort", status=1, imported=0, says="--key-file")
    job.run(*KEY_FILE, imported=4)
    job = Import(job.target, "sealed")
    job.run(status=1, says="encrypted at the source")
    assert is_absent(job.target)
    job.run(*KEY_FILE, imported=4, verified_by_size_only=0)
    job.compare()
    assert b"AES256" in job.target.call("GET", encryption="").body
    for bucket in (job.source, job.target):
        assert all("x-amz-server-side-encryption" in bucket.call("HEAD", v.key).headers for v in bucket.versions())
        assert "value" not in catena("get", "--ciphertext", f"{bucket.name}/k", "-")

    job = new_job("single", headers=LOCKED)
    job.source.call("PUT", "k", b"secret", {"x-amz-server-side-encryption": "AES256"})
    job.run(status=1, imported=0, says="encrypted at the source")
    job.run(*KEY_FILE, imported=1)
    job.source.call("PUT", "k", SETTINGS["tagging"].encode(), tagging="")
    job.run("--recheck", updated=1)
    job.compare()
    Import(job.source, "opened").run("--allow-plaintext", imported=1)


def test_encryption_that_is_turned_on_meanwhile():
    job = new_job("late")
    job.source.call("PUT", "a", b"without tags")
    job.source.call("PUT", "k", b"secret", {"x-amz-tagging": "a=1"})

    def turn_on(_):
        job.target.call("PUT", body=ENCRYPTION, encryption="")
        time.sleep(1.1)  # the age up to which the import trusts the settings that it has read

    faults.append((r"/k\?tagging", turn_on))
    job.run(*KEY_FILE, imported=2)
    assert "x-amz-server-side-encryption" in job.target.call("HEAD", "k").headers


def test_passing_faults_are_retried():
    job = new_job("flaky", "a", "k")
    faults.extend((LISTING, fault) for fault in (error(200, "InternalError"), cut, rewrite(b"</ListB.*", b"")))
    faults.extend(("GET .*/k$", fault) for fault in (error(503, "SlowDown"), error(429, ""), cut, cut))
    faults.append(("cors", error(200, "InternalError")))
    job.run(imported=2)
    job.compare()
    faults.append((LISTING, rewrite(b"<Contents><Key>k<.*</Contents>", b"")))
    job.run("--delete", present=1, deleted=0)


def test_corrupt_version_holds_back_newer_ones():
    job = new_job("corrupt", "k", "k", headers=LOCKED)

    def without_checksum(exchange):
        exchange.fields = {name: value for name, value in exchange.fields.items() if "checksum" not in name}
        exchange.body = exchange.body.upper()

    for fault, text in ((rewrite(b"value", b"VALUE"), "checksum"), (without_checksum, "ETag"),
                        (error(403, "InvalidObjectState"), "InvalidObjectState"),
                        (lambda exchange: exchange.fields.update({"x-amz-meta-a": "x" * 3000}), "user metadata")):
        faults.append((r"/k\?version", fault))
        job.run(status=1, problems=2, says=text)
        assert job.target.versions() == []
    faults.append((r"/k\?version", without_checksum))
    job.run("--best-effort", status=1, imported=1)
    job.run(status=1, imported=0, says="already has a newer version")
    assert job.target.call("GET", "k").body == b"value 1"
    faults.append((r"/k\?version", without_checksum))
    Import(job.source, "unchecked", job.address).run("--no-etag-check", verified_by_size_only=1)


def test_reused_version_id_is_not_taken_for_present():
    job = new_job("reused", "k", headers=LOCKED)
    job.run(imported=1)
    old = job.source.versions()[0].id
    job.source.call("DELETE", "k", versionId=old)
    new = job.source.call("PUT", "k", b"another").headers["x-amz-version-id"]
    faults.append((LISTING, rewrite(new.encode(), old.encode())))
    job.run("--delete", status=1, present=0, deleted=0, says="set up anew")


def test_last_readable_version_is_not_deleted():
    job = new_job("readable", "k", headers=LOCKED)
    job.run(imported=1)
    job.source.call("DELETE", "k", versionId=job.source.versions()[0].id)
    job.source.call("PUT", "k", b"value 1")
    faults.append((r"/k\?version", rewrite(b"value", b"VALUE")))
    job.run("--best-effort", "--delete", status=1, deleted=0)
    job.run("--best-effort", "--delete", imported=1, deleted=1)


def test_recheck_finds_tags_that_the_source_does_not_count():
    job = new_job("uncounted", "old")
    job.run(imported=1)
    job.source.call("PUT", "new")
    for key in ("old", "new"):
        job.source.call("PUT", key, SETTINGS["tagging"].encode(), tagging="")
        faults.append((f"GET .*/{key}$", lambda exchange: exchange.fields.pop("x-amz-tagging-count")))
    job.run("--recheck", imported=1, updated=1)
    job.compare()


def test_source_that_changes_or_vanishes():
    job = new_job("changing", "a", "b", "c", "d")
    faults.append((LISTING, lambda _: (job.source.call("PUT", "b", b"value x"), job.source.call("DELETE", "c"))))
    faults.append(("GET .*/d$", lambda exchange: (cut(exchange), job.source.call("PUT", "d", b"VALUE x"))))
    job.run(status=1, imported=1, problems=3, says="deleted or replaced")
    job.run(imported=2)
    job.compare()
    faults.append(("/a.tagging", error(403, "AccessDenied")))
    job.run(status=1, says="may arrive without their tagging")
    faults.append((LISTING, rewrite(b"<Contents><Key>b<.*</Contents>", b"")))
    faults.append(("/a.tagging", lambda _: catena("rb", "--force", "changing")))
    job.run("--delete", status=3, deleted=0, says="NoSuchBucket")
    job.source.call("PUT")
    job.run("--delete", status=1, deleted=0, says="the source is empty")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        job.address = f"127.0.0.1:{closed.getsockname()[1]}"
        job.run("--delete", "--timeout", "1s", status=6)
    assert [version.key for version in job.target.versions()] == ["a", "b", "d"]


def test_keys_that_cannot_be_stored():
    job = new_job("keys", "bad", "good/../\x01//")
    for key, text in ((b"%FF", "UTF-8"), (b"a%00b", "zero byte"), (b"x" * 1025, "longer")):
        faults.append((LISTING, rewrite(b"<Key>bad<", b"<Key>" + key + b"<")))
        job.run(status=1, problems=1, says=text)
    assert [version.key for version in job.target.versions()] == ["good/../\x01//"]


def test_killed_run_is_resumed():
    job = new_job("killed", *["k"] * 20, headers=LOCKED)
    job.source.put_parts("k", PARTS)
    job.source.call("DELETE", "k")
    request = rf"GET .*/k\?versionId={job.source.versions()[1].id}"
    children = []
    for number, status in ((signal.SIGINT, 130), (signal.SIGKILL, -signal.SIGKILL)):
        faults.extend([(request, cut), (request, lambda _, n=number: children[-1].send_signal(n))])
        children.append(job.start())
        children[-1].communicate()
        assert children[-1].returncode == status
        assert b"<Key>k<" not in job.target.call("GET", uploads="").body
    job.target.call("POST", "application", uploads="")
    job.run(present=20, imported=2)
    job.compare()
    assert re.findall(b"<Key>(.*?)<", job.target.call("GET", uploads="").body) == [b"application"]


def test_concurrent_runs_duplicate_nothing():
    job = new_job("twice", *["a", "b"] * 5, headers=LOCKED)
    faults.append((rf"/a\?versionId={job.source.versions()[2].id}", lambda _: job.start().communicate()))
    job.run()
    job.compare()


def test_profile_is_read_again_when_its_token_expires():
    job = new_job("profile", "k")
    (WORK / ".aws").mkdir()
    (WORK / ".aws/config").write_text("[default]\nregion = other\n[profile old]\nregion = far-away\n")
    file = WORK / ".aws/credentials"
    file.touch(0o600)
    file.write_text("[old]\naws_access_key_id = EXPIRED\naws_secret_access_key = s\naws_session_token = to/ken=\n")
    seen = []

    def expire(exchange):
        seen.append(exchange.headers)
        file.write_text(f"[old]\naws_access_key_id = AKIATEST\naws_secret_access_key = {job.source.secret}\n")
        error(400, "ExpiredToken")(exchange)

    faults.append(("versioning", expire))
    job.run("--profile", "old", imported=1)
    assert seen[0]["x-amz-security-token"] == "to/ken="
    assert re.search("EXPIRED/.*/far-away/.*x-amz-security-token", seen[0]["authorization"])
    job.variables = {"AWS_PROFILE": "old"}
    job.run(present=1)
    job.run("--profile", "absent", status=2, says="profile absent")


def test_full_target_stops_the_run():
    job = new_job("full", "a")
    job.source.put_parts("parts", PARTS)
    job.target.call("PUT")
    catena("admin", "bucket-quota", job.target.name, "1M")
    job.run(status=7, says="quota")
    assert b"<Key>" not in job.target.call("GET", uploads="").body
    catena("admin", "bucket-quota", job.target.name, "1G")
    job.run()
    job.compare()


def test_keys_that_the_listing_of_versions_omits():
    job = new_job("omitted", "a", "deleted", "k", headers=LOCKED)
    job.source.call("DELETE", "deleted")
    without_k = rewrite(b"<Version><Key>k<.*</Version>", b"")
    without_marker = rewrite(b"(?s)<DeleteMarker>.*</DeleteMarker>(.*?<IsLatest>)false", rb"\1true")
    faults.append(("versions=", lambda exchange: (without_k(exchange), without_marker(exchange))))
    job.run(imported=4, present=0)
    job.compare()
    job.source.call("DELETE", "k")
    without_marker = rewrite(b"<DeleteMarker><Key>k<.*</DeleteMarker>(.*?<IsLatest>)false", rb"\1true")
    faults.extend([("versions=", without_marker)] * 2)
    job.run(status=1, problems=1, says="differs from the source's")


def test_acls_and_open_uploads_are_reported():
    job = new_job("granted", "private", headers={"x-amz-object-ownership": "ObjectWriter"})
    job.source.call("PUT", "public", b"1", {"x-amz-acl": "public-read"})
    job.run(status=1, imported=2, problems=1, says="acl: not imported")
    job.run(status=1, problems=1, says="acl: not imported")
    job.run("--recheck", status=1, problems=1, says="acl: not imported")
    job.run("--recheck", "--no-settings")
    job = new_job("uploading", "private")
    job.run(imported=1)
    job.source.call("POST", "unfinished", uploads="")
    job.run(status=1, problems=1, says="unfinished")
    job.run("--best-effort", says="unfinished")


def test_source_that_is_being_cleared():
    job = new_job("cleared", *"abcd")
    job.run(imported=4)
    for key in "abc":
        job.source.call("DELETE", key)
    job.run("--delete", "--max-delete", "2", status=1, deleted=0, says="--max-delete is 2")
    assert len(job.target.versions()) == 4
    job.run("--delete", deleted=3, says="3 of 4")


def test_new_name_arrives_before_the_old_one_goes():
    job = new_job("renamed", "m", "z")
    job.run(imported=2)
    job.source.call("DELETE", "z")
    faults.append((LISTING, lambda _: job.source.call("PUT", "a", b"value 1")))
    job.run("--delete", imported=1, deleted=1)
    assert [line["event"] for line in job.lines[-3:-1]] == ["imported", "deleted"]


def test_prefix_without_keys_is_noted():
    job = new_job("typo", "dir/k")
    job.operands = ["typo/dri/", job.target.name]
    job.run(imported=0, says="nothing matches")


def test_bad_arguments():
    job = new_job("arguments")
    for job.operands in ([], ["--all", "b"], ["Old_Name"], ["abc", "abc/dir"], ["a?b", "abc"], ["-j0", "abc"]):
        job.run(status=2)
    job.operands = ["missing"]
    job.run(status=3, says="NoSuchBucket")
    assert is_absent(own("missing"))
    job.variables["AWS_SECRET_ACCESS_KEY"] = "wrong"
    job.run(status=1, says="SignatureDoesNotMatch")


def test_failover_of_the_target():
    job = new_job("failover", *"abcdefgh" * 5, headers=LOCKED)
    node = json.loads(catena("status", "--json"))["nodes"][0]["pid"]
    faults.append((rf"/a\?versionId={job.source.versions()[2].id}", lambda _: os.kill(node, signal.SIGKILL)))
    job.run()
    job.compare()


def run_case(name):
    faults.clear()
    globals()[name]()
    assert not faults, faults


http.server.ThreadingHTTPServer.request_queue_size = 64
proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Exchange)
threading.Thread(target=proxy.serve_forever, daemon=True).start()
run_cases(sys.argv[4:] or [name for name in globals() if name.startswith("test_")], run_case)
