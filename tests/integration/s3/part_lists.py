"""Counts the bytes that reads and appends of objects with many parts cost. part_lists.sh starts the cluster."""

import re
import sys
from pathlib import Path

from s3_harness import SECRET, await_progress, check, expect, fetch, finish, run
from s3_signer import Client

PARTS = 200  # their list has 9,000 bytes or more
BYTES_MAX = 4000
work, gateway, gateway_pid, *admin_ports = sys.argv[1:]
s3 = Client(f"http://{gateway}", "OWNER", SECRET)
parts = [bytes([number % 251]) * (100 + number % 200) for number in range(1, PARTS + 1)]
content = b"".join(parts)


def received_bytes():
    return int(re.findall(r"rchar: (\d+)", Path(f"/proc/{gateway_pid}/io").read_text(encoding="ascii"))[0])


def cheap(what, status, *request):
    """The least of three tries counts, because the gateway also hears from the master."""
    costs = []
    for _ in range(3):
        before = received_bytes()
        answer = expect(what, s3.request(*request), status)
        costs.append(received_bytes() - before)
    check(f"{what} is cheap", 0 < min(costs) < BYTES_MAX, costs)
    return answer


def check_reads(bucket, key, version=None):
    def ask(what, status, headers, query=None, method="GET"):
        return cheap(f"{bucket}/{key}: {what}", status, method, bucket, key, (query or {}) | (version or {}), headers)

    etag = ask("HEAD", 200, {}, method="HEAD").headers["etag"]
    for begin, end in (0, 1), (30000, 30400), (len(content) - 10, len(content)):
        check("a range is right", ask("range", 206, {"range": f"bytes={begin}-{end - 1}"}).body == content[begin:end])
    check("a suffix is right", ask("suffix", 206, {"range": "bytes=-150"}).body == content[-150:])
    ask("range past the end", 416, {"range": f"bytes={len(content)}-"})
    for number in 1, 150, PARTS:
        check("a part is right", ask("part", 206, {}, {"partNumber": str(number)}).body == parts[number - 1])
    ask("HEAD of a part", 206, {}, {"partNumber": "7"}, "HEAD")
    page = {"x-amz-object-attributes": "ObjectParts", "x-amz-part-number-marker": "100", "x-amz-max-parts": "2"}
    listed = ask("attributes", 200, page, {"attributes": ""}).body
    check("a page of parts is right", re.findall(rb"<PartNumber>(\d+)", listed) == [b"101", b"102"], listed)
    check("more pages follow", b"<IsTruncated>true" in listed and b"<PartsCount>%d<" % PARTS in listed, listed)
    for whole in {}, {"range": "bytes=0-"}:
        ask("not modified", 304, whole | {"if-none-match": etag})
        ask("failed condition", 412, whole | {"if-match": '"other"'})
        answer = s3.request("GET", bucket, key, version, whole | {"if-match": etag})
        check("a condition that holds gives all bytes", answer.body == content)


def logged_bytes():
    pages = "".join(fetch(f"http://{address}/metrics")[1].decode() for address in admin_ports)
    found = re.findall(r"^catena_node_journal_written_bytes_total (\d+)", pages, re.MULTILINE)
    return [int(count) for count in found]


def check_appends(count=20):
    run("many_parts", "data", "log", str(PARTS), "plain")
    log = content
    for i in range(-2, count):  # the first two write the list in full
        if i == 0:
            before = logged_bytes()
        record = b"record %d\n" % i
        offset = {"x-amz-write-offset-bytes": str(len(log))}
        expect("append", s3.request("PUT", "data", "log", None, offset, record), 200)
        log += record

    def growth():
        return [now - then for now, then in zip(logged_bytes(), before, strict=True)]

    await_progress(lambda: min(growth()), 1)  # a node shows the same page of metrics for 200 ms
    each = sum(growth()) // len(admin_ports) // count
    check("an append logs little", 0 < each < BYTES_MAX, each)
    answer = cheap("the end of a log", 206, "GET", "data", "log", None, {"range": "bytes=-400"})
    check("the end of a log is right", answer.body == log[-400:])
    Path(work, "log").write_bytes(log)


def main():
    for form in "plain", "sealed":
        run("many_parts", "data", form, str(PARTS), form)
        check_reads("data", form)
    run("catena", "snapshot", "create", "data", "before")
    expect("overwrite", s3.request("PUT", "data", "plain", body=b"newer"), 200)
    check_reads("data--before--snap", "plain")

    expect("bucket", s3.request("PUT", "versions"), 200)
    enabled = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
    expect("versioning", s3.request("PUT", "versions", None, {"versioning": ""}, body=enabled), 200)
    run("many_parts", "versions", "key", str(PARTS), "plain")
    version = s3.request("HEAD", "versions", "key").headers["x-amz-version-id"]
    expect("a newer version", s3.request("PUT", "versions", "key", body=b"newer"), 200)
    check_reads("versions", "key", {"versionId": version})
    check_appends()
    finish()


main()
