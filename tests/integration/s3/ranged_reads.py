"""Counts the bytes that ranged reads cost. ranged_reads.sh starts the cluster and stores "old" at feature level 6."""

import ctypes
import mmap
import os
import re
import subprocess
import sys
from pathlib import Path

from s3_harness import SECRET, await_progress, check, expect, fetch, finish, run
from s3_signer import Client

KIB, MIB = 1 << 10, 1 << 20
work, tail, gateway, *admin_ports = sys.argv[1:]
content = Path(work, "content").read_bytes()
s3 = Client(f"http://{gateway}", "OWNER", SECRET)


def node_metric(name):
    pages = "".join(fetch(f"http://{address}/metrics")[1].decode() for address in admin_ports)
    return sum(int(value) for value in re.findall(rf"^catena_node_{name} (\d+)", pages, re.MULTILINE))


def segments(node="node-*"):
    return [path for path in Path(work).glob(f"{node}/store/values/*.seg") if path.stat().st_size > 0]


def cached_bytes():
    """What the kernel has read of the value logs, for any process and including its readahead."""
    pages = 0
    for path in segments():
        with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as mapped:
            resident = ctypes.create_string_buffer(len(mapped) // mmap.PAGESIZE + 1)
            address = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(mapped)))
            assert ctypes.CDLL(None).mincore(address, ctypes.c_size_t(len(mapped)), resident) == 0
            pages += resident.raw.count(1)
    return pages * mmap.PAGESIZE


def network_bytes():
    return int(re.findall(r"lo: *(\d+)", Path("/proc/net/dev").read_text())[0])


def by_gateway(key, offset, length):
    return s3.request("GET", "data", key, headers={"range": f"bytes={offset}-{offset + length - 1}"}).body


def by_command(key, offset, length):
    words = ["catena", "get", "--offset", str(offset), "--length", str(length), f"data/{key}", "-"]
    return subprocess.run(words, capture_output=True, check=True, timeout=60).stdout


def cost(read, key, offset, length=4 * KIB):
    """The bytes read from disk and the bytes sent, with a cold cache."""
    for path in segments():
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    cached, sent = cached_bytes(), network_bytes()
    check(f"{key} at {offset} is right", read(key, offset, length) == content[offset : offset + length])
    return cached_bytes() - cached, network_bytes() - sent


def has_level_7():
    expect("put", s3.request("PUT", "data", "probe", body=content[: 256 * KIB]), 200)
    return cost(by_command, "probe", 0)[1] < 256 * KIB


def store_objects():
    run("catena", "put", f"{work}/content", "data/plain")
    encryption = {"x-amz-server-side-encryption": "AES256"}
    expect("put", s3.request("PUT", "data", "encrypted", headers=encryption, body=content), 200)
    opened = s3.request("POST", "data", "multipart", {"uploads": ""})
    upload = {"uploadId": re.findall("<UploadId>(.*)</UploadId>", opened.body.decode())[0]}
    parts = ""
    for number, part in enumerate((content[: 5 * MIB + 7], content[5 * MIB + 7 :]), 1):
        answer = s3.request("PUT", "data", "multipart", {**upload, "partNumber": str(number)}, body=part)
        parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{answer.etag()}</ETag></Part>"
    document = f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode()
    expect("complete", s3.request("POST", "data", "multipart", upload, body=document), 200)
    for record in (content[:20000], content[20000 : 5 * MIB], content[5 * MIB :]):
        subprocess.run(["catena", "append", "-", "data/appended"], input=record, capture_output=True, check=True)


def check_costs():
    within = (0, 17000, 1500000, len(content) - 4 * KIB)
    across = (MIB - 100, 5 * MIB - 100)  # two chunks, parts, records or encryption blocks
    for read, key, offsets, limit in (
        (by_command, "plain", within + across, 128 * KIB),
        (by_gateway, "plain", within + across, 128 * KIB),
        (by_gateway, "multipart", within + across, 128 * KIB),
        (by_gateway, "appended", within + across, 128 * KIB),
        (by_gateway, "encrypted", within, 128 * KIB),
        (by_gateway, "encrypted", across, 192 * KIB),
    ):
        disk, sent = map(max, zip(*(cost(read, key, offset) for offset in offsets), strict=True))
        print(f"{key} {read.__name__}: at most {disk} bytes from disk, {sent} sent")
        check(f"{key} costs at most {limit} bytes", max(disk, sent) <= limit)
    disk, sent = cost(by_command, "old", 1500000)
    print(f"old: {disk} bytes from disk, {sent} sent")
    check("a chunk from level 6 is sent whole", sent > MIB)
    for key in ("old", "plain", "multipart", "appended", "encrypted"):
        for offset, length in ((0, len(content)), (12345, 6 * MIB), (MIB - 1, 2)):
            check(f"{key} from {offset}", by_gateway(key, offset, length) == content[offset : offset + length])


def check_corruption(what, distance):
    """Flips a bit on the tail's disk, at this distance from the first byte of a chunk."""
    value = os.urandom(MIB)
    expect("put", s3.request("PUT", "data", what, body=value), 200)
    repaired = node_metric("chunks_repaired_total")
    for path in segments(tail):
        with path.open("r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
            if (start := mapped.find(value[:64])) >= 0:
                mapped[start + distance] ^= 1
    check(f"a range with a corrupt {what}", by_gateway(what, 500000, 100) == value[500000:500100])
    await_progress(lambda: node_metric("chunks_repaired_total"), repaired + 1)


await_progress(has_level_7, True)
store_objects()
check_costs()
check_corruption("block", 500050)
check_corruption("table", -100)
finish()
