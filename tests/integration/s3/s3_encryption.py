#!/usr/bin/env python3
"""Encrypted objects: what goes in comes out, to whom it should, and the disks have neither it nor a key.

Usage: s3_encryption.py GATEWAY ANOTHER WITHOUT_KEYS CATENA KEY_FILE DIRECTORY PID LOG
The last two are of ANOTHER, which gets other keys at the end.
"""

import base64
import concurrent.futures
import hashlib
import os
import re
import signal
import subprocess
import sys

from s3_harness import SECRET, await_progress, check, expect, finish, section
from s3_signer import Client
from waiting import holds_within

ONE, TWO, KEYLESS, CATENA, KEY_FILE, DIRECTORY, PID, LOG = sys.argv[1:9]
BUCKET = "sealed"
SSE = "x-amz-server-side-encryption"
one, two, keyless = (Client(url, "AKIATEST", SECRET) for url in (ONE, TWO, KEYLESS))
MIB = 1 << 20


def customer(key, prefix=SSE):
    return {f"{prefix}-customer-algorithm": "AES256", f"{prefix}-customer-key": base64.b64encode(key).decode(),
            f"{prefix}-customer-key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()}


MINE = customer(b"m" * 32)
OTHER = customer(b"o" * 32)
SOURCE = customer(b"m" * 32, "x-amz-copy-source-server-side-encryption")


def pattern(size, seed=1):
    block = hashlib.sha512(str(seed).encode()).digest() * 1024 + b"!"
    return (block * (size // len(block) + 1))[:size]


def put(key, body, **headers):
    return one.request("PUT", BUCKET, key, headers={SSE: "AES256"} | headers, body=body)


def same(what, answer, wanted, status=200):
    expect(what, answer, status)
    check(what + ": bytes", answer.body == wanted, f"{len(answer.body)} instead of {len(wanted)}")


def get_range(client, key, first, last, headers=None):
    return client.request("GET", BUCKET, key, headers={"Range": f"bytes={first}-{last}"} | (headers or {}))


def upload(client, key, parts, headers=None, part_headers=None, copy=None):
    """A multipart upload; `copy` is the source of its last part."""
    answer = expect("create an upload", client.request("POST", BUCKET, key, parameters={"uploads": ""}, headers=headers), 200)
    upload_id = answer.body.split(b"<UploadId>")[1].split(b"</UploadId>")[0].decode()
    document = "<CompleteMultipartUpload>"
    for number, part in enumerate(parts, 1):
        parameters = {"partNumber": str(number), "uploadId": upload_id}
        if part is None:
            answer = expect("copy a part", client.request("PUT", BUCKET, key, parameters=parameters, headers=copy | (part_headers or {})), 200)
            etag = re.search(rb"ETag>&quot;(\w+)", answer.body).group(1).decode()
        else:
            etag = expect("a part", client.request("PUT", BUCKET, key, parameters=parameters, headers=part_headers, body=part), 200).etag()
        document += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
    listed = client.request("GET", BUCKET, key, parameters={"uploadId": upload_id})
    sizes = [int(size) for size in re.findall(rb"<Size>(\d+)", listed.body)]
    answer = client.request("POST", BUCKET, key, parameters={"uploadId": upload_id}, body=(document + "</CompleteMultipartUpload>").encode())
    return answer, sizes


def catena(*arguments):
    return subprocess.run([CATENA, *arguments], capture_output=True, timeout=60)


section("a gateway without keys refuses and says what to do")
expect("make the bucket", one.request("PUT", BUCKET), 200)
answer = expect("no keys", keyless.request("PUT", BUCKET, "x", headers={SSE: "AES256"}, body=b"x"), 501, "NotImplemented")
check("names the option", b"--encryption-keys" in answer.body, answer.body)

section("keys of the gateway")
for size in (0, 1, 4096, 16384, 65535, 65536, 65537, 200000, 3 * MIB + 5):
    body = pattern(size, size)
    answer = expect(f"put {size}", put(f"s{size}", body), 200)
    check("ETag is the MD5", answer.etag() == hashlib.md5(body).hexdigest(), answer.etag())
    check("is told", answer.headers.get(SSE) == "AES256", answer.headers)
    answer = two.request("GET", BUCKET, f"s{size}")
    same(f"get {size} from another gateway", answer, body)
    check("told again", answer.headers.get(SSE) == "AES256", answer.headers)
    answer = expect("head", two.request("HEAD", BUCKET, f"s{size}"), 200)
    check("plain length", answer.headers["content-length"] == str(size), answer.headers)
big = pattern(3 * MIB + 5, 3 * MIB + 5)
for first, last in ((0, 0), (65535, 65536), (65536, 65536), (100, 2 * MIB), (3 * MIB, 9 * MIB)):
    answer = get_range(two, f"s{len(big)}", first, last)
    same(f"range {first}-{last}", answer, big[first : last + 1], 206)
    check("Content-Range", answer.headers["content-range"] == f"bytes {first}-{min(last, len(big) - 1)}/{len(big)}", answer.headers)
same("suffix", one.request("GET", BUCKET, f"s{len(big)}", headers={"Range": "bytes=-70000"}), big[-70000:], 206)
expect("range past the end", get_range(one, "s4096", 4096, 5000), 416)
listing = one.request("GET", BUCKET, parameters={"list-type": "2"}).body
check("plain sizes are listed", sorted(int(size) for size in re.findall(rb"<Size>(\d+)", listing))
      == [0, 1, 4096, 16384, 65535, 65536, 65537, 200000, len(big)], listing)
answer = one.request("GET", BUCKET, "s4096", parameters={"attributes": ""}, headers={"x-amz-object-attributes": "ObjectSize"})
check("attributes", b"<ObjectSize>4096<" in answer.body, answer.body)
answer = expect("read without keys", keyless.request("GET", BUCKET, "s4096"), 501, "NotImplemented")
check("says how to reload the keys", b"SIGHUP" in answer.body, answer.body)
check("names the option", b"--encryption-keys" in answer.body, answer.body)
expect("a range too", get_range(keyless, f"s{len(big)}", 5, 10), 501)
expect("conditions count", one.request("PUT", BUCKET, "s1", headers={SSE: "AES256", "If-None-Match": "*"}, body=b"y"), 412)

section("multipart")
parts = [pattern(5 * MIB, 11), pattern(5 * MIB, 12), pattern(6 * MIB + 3, 13), b"end"]
answer, sizes = upload(one, "parts", parts, {SSE: "AES256"})
expect("complete", answer, 200)
check("plain sizes of parts", sizes == [len(part) for part in parts], sizes)
whole = b"".join(parts)
same("the whole", two.request("GET", BUCKET, "parts"), whole)
edge = 10 * MIB
same("over an edge", get_range(two, "parts", edge - 70000, edge + 70000), whole[edge - 70000 : edge + 70001], 206)
same("part 3", two.request("GET", BUCKET, "parts", parameters={"partNumber": "3"}), parts[2], 206)
check("size", one.request("HEAD", BUCKET, "parts").headers["content-length"] == str(len(whole)))
answer, _ = upload(one, "assembled", [parts[0], None], {SSE: "AES256"},
                   copy={"x-amz-copy-source": f"/{BUCKET}/parts", "x-amz-copy-source-range": f"bytes={edge - 5}-{edge + 99999}"})
expect("complete with a copied part", answer, 200)
same("a copied part", one.request("GET", BUCKET, "assembled"), parts[0] + whole[edge - 5 : edge + 100000])

section("copies and metadata")
source = {"x-amz-copy-source": f"/{BUCKET}/parts"}
expect("to a plain object", one.request("PUT", BUCKET, "plain", headers=source), 200)
answer = one.request("GET", BUCKET, "plain")
same("is plain", answer, whole)
check("not encrypted", SSE not in answer.headers, answer.headers)
same("readable without keys", keyless.request("GET", BUCKET, "plain"), whole)
answer = expect("encrypt it in place", one.request("PUT", BUCKET, "plain", headers={"x-amz-copy-source": f"/{BUCKET}/plain", SSE: "AES256"}), 200)
expect("now it is", keyless.request("GET", BUCKET, "plain"), 501)
tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
expect("tag", one.request("PUT", BUCKET, "parts", parameters={"tagging": ""}, body=tags), 200)
expect("other metadata", one.request("PUT", BUCKET, "parts", headers=source | {"x-amz-metadata-directive": "REPLACE", "x-amz-meta-a": "b"}), 200)
answer = two.request("GET", BUCKET, "parts")
same("still readable", answer, whole)
check("new metadata", answer.headers.get("x-amz-meta-a") == "b", answer.headers)

section("a copy onto itself undoes nothing")
large = pattern(16 * MIB, 21)
onto_itself = {"x-amz-copy-source": f"/{BUCKET}/busy", SSE: "AES256"}
refused = False
for looks in range(40): # later and later in the copy
    expect("put", put("busy", large), 200)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        copy = pool.submit(Client(TWO, "AKIATEST", SECRET).request, "PUT", BUCKET, "busy", headers=onto_itself)
        for _ in range(looks):
            one.request("HEAD", BUCKET, "busy")
        expect("put while it is copied", put("busy", b"new"), 200)
    same("the last put stays", one.request("GET", BUCKET, "busy"), b"new")
    if copy.result().status == 503:
        refused = True
        break
check("a copy was refused", refused)

section("keys of customers")
body = pattern(100000, 5)
answer = expect("put", one.request("PUT", BUCKET, "mine", headers=MINE, body=body), 200)
check("no MD5", answer.etag() != hashlib.md5(body).hexdigest())
check("the key is named", answer.headers.get(SSE + "-customer-key-md5") == MINE[SSE + "-customer-key-md5"], answer.headers)
etag = answer.etag()
answer = two.request("GET", BUCKET, "mine", headers=MINE | {"If-Match": f'"{etag}"'})
same("get", answer, body)
same("range", get_range(two, "mine", 65000, 66000, MINE), body[65000:66001], 206)
same("without the gateway's keys", keyless.request("GET", BUCKET, "mine", headers=MINE), body)
check("head", one.request("HEAD", BUCKET, "mine", headers=MINE).headers["content-length"] == "100000")
expect("no key", one.request("GET", BUCKET, "mine"), 400, "InvalidRequest")
expect("no key, head", one.request("HEAD", BUCKET, "mine"), 400)
asked = {"x-amz-object-attributes": "Checksum"}
expect("no key, attributes", one.request("GET", BUCKET, "mine", parameters={"attributes": ""}, headers=asked), 400, "InvalidRequest")
expect("attributes", one.request("GET", BUCKET, "mine", parameters={"attributes": ""}, headers=MINE | asked), 200)
expect("another key", one.request("GET", BUCKET, "mine", headers=OTHER), 400, "InvalidRequest")
expect("a key for what needs none", one.request("GET", BUCKET, "s4096", headers=MINE), 400, "InvalidRequest")
bad = dict(MINE)
bad[SSE + "-customer-key-md5"] = "AAAAAAAAAAAAAAAAAAAAAA=="
expect("wrong MD5 of the key", one.request("PUT", BUCKET, "no", headers=bad, body=b"x"), 400, "InvalidArgument")
expect("a short key", one.request("PUT", BUCKET, "no", headers=customer(b"short"), body=b"x"), 400, "InvalidArgument")
expect("no MD5", one.request("PUT", BUCKET, "no", headers={name: value for name, value in MINE.items() if "md5" not in name}, body=b"x"),
       400, "InvalidArgument")
expect("another algorithm", one.request("PUT", BUCKET, "no", headers=MINE | {SSE + "-customer-algorithm": "DES"}, body=b"x"), 400,
       "InvalidEncryptionAlgorithmError")
answer, _ = upload(one, "mine in parts", [parts[0], b"end"], MINE, MINE)
expect("complete", answer, 200)
same("in parts", two.request("GET", BUCKET, "mine in parts", headers=MINE), parts[0] + b"end")
answer = expect("create an upload", one.request("POST", BUCKET, "secret", parameters={"uploads": ""}, headers=MINE), 200)
begun = {"uploadId": answer.body.split(b"<UploadId>")[1].split(b"</UploadId>")[0].decode()}
etag = expect("a part", one.request("PUT", BUCKET, "secret", parameters=begun | {"partNumber": "1"}, headers=MINE, body=b"guess"), 200).etag()
for headers, shown in ((None, False), (OTHER, False), (MINE, True)):
    answer = expect("list parts", two.request("GET", BUCKET, "secret", parameters=begun, headers=headers), 200)
    check("checksums are for who has the key", (b"<ChecksumCRC64NVME>" in answer.body) == shown and etag.encode() in answer.body, answer.body)
document = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>".encode()
for headers, shown in ((None, False), (MINE, True)): # again: it has the same answer
    answer = expect("complete", one.request("POST", BUCKET, "secret", parameters=begun, headers=headers, body=document), 200)
    check("that of the whole too", (b"<ChecksumCRC64NVME>" in answer.body) == shown, answer.body)
source = {"x-amz-copy-source": f"/{BUCKET}/mine"}
expect("copy without the key", one.request("PUT", BUCKET, "copy", headers=source), 400, "InvalidRequest")
replaced = source | {"x-amz-metadata-directive": "REPLACE", "x-amz-meta-a": "b"}
expect("other metadata without the key", one.request("PUT", BUCKET, "mine", headers=replaced), 400, "InvalidRequest")
check("it has what it had", "x-amz-meta-a" not in one.request("HEAD", BUCKET, "mine", headers=MINE).headers)
expect("other metadata", one.request("PUT", BUCKET, "mine", headers=replaced | SOURCE | MINE), 200)
same("under the same key", two.request("GET", BUCKET, "mine", headers=MINE), body)
expect("copy to another key", one.request("PUT", BUCKET, "copy", headers=source | SOURCE | OTHER), 200)
same("the copy", one.request("GET", BUCKET, "copy", headers=OTHER), body)
expect("kms", one.request("PUT", BUCKET, "no", headers={SSE: "aws:kms"}, body=b"x"), 501, "NotImplemented")
expect("nonsense", one.request("PUT", BUCKET, "no", headers={SSE: "rot13"}, body=b"x"), 400, "InvalidArgument")

section("default of a bucket")
document = ('<ServerSideEncryptionConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Rule><ApplyServerSideEncryptionByDefault>'
            "<SSEAlgorithm>%s</SSEAlgorithm></ApplyServerSideEncryptionByDefault><BucketKeyEnabled>false</BucketKeyEnabled></Rule>"
            "</ServerSideEncryptionConfiguration>")
setting = {"encryption": ""}
expect("make a bucket", one.request("PUT", "always"), 200)
expect("none yet", one.request("GET", "always", parameters=setting), 404, "ServerSideEncryptionConfigurationNotFoundError")
expect("kms", one.request("PUT", "always", parameters=setting, body=(document % "aws:kms").encode()), 501, "NotImplemented")
expect("without keys", keyless.request("PUT", "always", parameters=setting, body=(document % "AES256").encode()), 501, "NotImplemented")
expect("set", one.request("PUT", "always", parameters=setting, body=(document % "AES256").encode()), 200)
answer = expect("get", two.request("GET", "always", parameters=setting), 200)
check("comes back", b"<SSEAlgorithm>AES256<" in answer.body, answer.body)
for size in (10, 100000):
    answer = expect("put", one.request("PUT", "always", "x", body=pattern(size)), 200)
    check("encrypted unasked", answer.headers.get(SSE) == "AES256", answer.headers)
    same("get", two.request("GET", "always", "x"), pattern(size))
holds_within(10, lambda: keyless.request("PUT", "always", "y", body=b"y").status != 200)  # others learn of it within two seconds
expect("a gateway without keys stores nothing there", keyless.request("PUT", "always", "y", body=b"y"), 501, "NotImplemented")
expect("delete", one.request("DELETE", "always", parameters=setting), 204)
answer = expect("put", one.request("PUT", "always", "z", body=b"z"), 200)
check("plain again", SSE not in answer.headers, answer.headers)

section("the command line")
place = os.path.join(DIRECTORY, "fetched")
done = catena("get", f"{BUCKET}/s200000", place)
check("get is refused", done.returncode == 1 and b"--key-file" in done.stderr and not os.path.exists(place), done)
done = catena("cp", f"catena:{BUCKET}/s200000", place)
check("cp is refused", done.returncode == 1 and not os.path.exists(place), done)
done = catena("cat", f"{BUCKET}/s200000")
check("cat is refused", done.returncode == 1 and done.stdout == b"", done)
done = catena("cp", f"catena:{BUCKET}/parts", f"catena:{BUCKET}/inside")
same("a copy inside the cluster", two.request("GET", BUCKET, "inside"), whole)
done = catena("get", "--key-file", KEY_FILE, f"{BUCKET}/s200000", place)
check("get with the keys", done.returncode == 0 and open(place, "rb").read() == pattern(200000, 200000), done)
expect("a key below a directory", one.request("PUT", BUCKET, "tree/a", headers={SSE: "AES256", "Content-Type": "text/a"}, body=b"aaa"), 200)
done = catena("cp", "-r", f"catena:{BUCKET}/tree", place + ".d")
check("a tree is refused", done.returncode == 1 and b"--key-file" in done.stderr and not os.path.exists(place + ".d/a"), done)
done = catena("cp", "-r", "--key-file", KEY_FILE, f"catena:{BUCKET}/tree", place + ".d")
check("a tree with the keys", done.returncode == 0 and open(place + ".d/a", "rb").read() == b"aaa", done)
done = catena("get", "--key-file", KEY_FILE, "--offset", "65530", "--length", "10", f"{BUCKET}/s200000", "-")
check("a range with the keys", done.returncode == 0 and done.stdout == pattern(200000, 200000)[65530:65540], done)
done = catena("cp", "--ciphertext", f"catena:{BUCKET}/parts", place)
check("ciphertext", done.returncode == 0 and os.path.getsize(place) > len(whole), done)
done = catena("cp", place, f"catena:{BUCKET}/returned")
check("comes back", done.returncode == 0, done)
same("as it went", two.request("GET", BUCKET, "returned"), whole)

section("sync leaves encrypted objects encrypted")
here = os.path.join(DIRECTORY, "synced")
os.makedirs(here + "/folder")


def write(name, body):
    with open(os.path.join(here, name), "wb") as file:
        file.write(body)


def still_sealed(what, key, wanted):
    answer = two.request("GET", BUCKET, key, headers=MINE if key.endswith("customer") else None)
    same(what, answer, wanted)
    expect(what + ": it is encrypted", keyless.request("GET", BUCKET, key), 400 if key.endswith("customer") else 501)


expect("an empty folder", one.request("PUT", BUCKET, "sync/folder/", headers={SSE: "AES256"}, body=b""), 200)
expect("with a client's key", one.request("PUT", BUCKET, "sync/customer", headers=MINE, body=b"mine"), 200)
for name, body in (("small", b"small"), ("large", pattern(5 * MIB))):
    expect("put", put("sync/" + name, body), 200)
    write(name, body)
write("customer", b"mine")
os.utime(here + "/customer", (1e9, 1e9))
done = catena("sync", here, f"catena:{BUCKET}/sync")
check("what cannot be compared is not called unchanged", done.returncode == 1 and done.stderr.count(b"it is encrypted") == 1 and b"sync/customer" in done.stderr, done)
done = catena("sync", "--exclude", "customer", here, f"catena:{BUCKET}/sync")
check("nothing else differs", done.returncode == 0, done)
write("small", b"SMALL")
write("more", b"more")
done = catena("sync", "-n", here, f"catena:{BUCKET}/sync")
check("a dry run tells", done.returncode == 1 and b"sync/small: it is encrypted" in done.stderr and b"store sync/more" in done.stdout, done)
done = catena("sync", "--delete", "--exclude", "customer", here, f"catena:{BUCKET}/sync")
check("a change is refused", done.returncode == 1 and done.stderr.count(b"it is encrypted") == 1 and b"gateway" in done.stderr, done)
same("the rest is stored", keyless.request("GET", BUCKET, "sync/more"), b"more")
still_sealed("small", "sync/small", b"small")
still_sealed("large", "sync/large", pattern(5 * MIB))
still_sealed("customer", "sync/customer", b"mine")
write("small", b"small")
os.utime(here + "/customer")
done = catena("sync", f"catena:{BUCKET}/sync", here)
check("out of the cluster it is fetched, which needs the client's key", done.returncode == 1 and b"client's key" in done.stderr, done)
done = catena("sync", "--exclude", "customer", f"catena:{BUCKET}/sync", here)
check("nothing else differs either", done.returncode == 0, done)
os.remove(here + "/small")
done = catena("sync", "--exclude", "customer", f"catena:{BUCKET}/sync", here)
check("what is encrypted needs the keys", done.returncode == 1 and b"--key-file" in done.stderr, done)
done = catena("sync", "--key-file", KEY_FILE, "--exclude", "customer", f"catena:{BUCKET}/sync", here)
check("sync opens it", done.returncode == 0 and open(here + "/small", "rb").read() == b"small", done)
check("the other way there are none", catena("sync", "--key-file", KEY_FILE, here, f"catena:{BUCKET}/sync").returncode == 2)
expect("one that is encrypted", put("replaced", b"secret"), 200)
done = catena("put", here + "/small", f"{BUCKET}/replaced")
check("who makes it plain is told", done.returncode == 0 and b"it was encrypted" in done.stderr, done)
done = catena("put", here + "/small", f"{BUCKET}/replaced")
check("once", done.returncode == 0 and b"encrypted" not in done.stderr, done)
os.rmdir(here + "/folder")
os.remove(here + "/customer")
expect("delete", one.request("DELETE", BUCKET, "sync/customer"), 204)
done = catena("cp", "-r", "--key-file", KEY_FILE, f"catena:{BUCKET}/sync", here)
check("the folder comes out", done.returncode == 0 and os.path.isdir(here + "/folder"), done)
done = catena("cp", "-r", "--ciphertext", f"catena:{BUCKET}/sync", here)
check("ciphertext", done.returncode == 0 and os.path.getsize(here + "/small") > 5, done)
done = catena("sync", here, f"catena:{BUCKET}/other")
check("what is stored as it is can be synced", done.returncode == 0, done)
expect("another one, encrypted", put("other/small", b"other"), 200)
done = catena("sync", here, f"catena:{BUCKET}/other")
check("and replaces what is encrypted", done.returncode == 0, done)
still_sealed("it is what it was", "other/small", b"small")

section("other keys")


def load(text, event):
    def count():
        with open(LOG) as log:
            return log.read().count(event)

    before = count()
    with open(KEY_FILE, "w") as file:
        file.write(text)
    os.kill(int(PID), signal.SIGHUP)
    await_progress(count, before + 1)


with open(KEY_FILE) as file:
    old = file.read()
new = "0123456789abcdef" * 4 + "\n"
load(new + old, "event=encryption_keys_reloaded")
expect("put with the new key", two.request("PUT", BUCKET, "new", headers={SSE: "AES256"}, body=b"new"), 200)
same("old objects are read", two.request("GET", BUCKET, "s4096"), pattern(4096, 4096))
expect("others have not the new key yet", one.request("GET", BUCKET, "new"), 501)
load(new, "event=encryption_keys_reloaded")
expect("the old key is gone", two.request("GET", BUCKET, "s4096"), 501)
load("no key\n", "event=reload_failed")
same("a bad file changes nothing", two.request("GET", BUCKET, "new"), b"new")
finish()
