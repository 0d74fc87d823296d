"""--dry-run changes nothing and foretells the real run; a mirror notices changed copies.   cli_dry_run.py CATENA"""

import html
import json
import os
import re
import subprocess
import sys
from pathlib import Path

from s3_harness import check, counts, expect, run
from s3_signer import Client

catena = sys.argv[1]
endpoint = os.environ["AWS_ENDPOINT_URL"]
s3 = Client(endpoint, os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
BUCKETS = ("plain", "locked", "copy", "small")


def attempt(*words):
    return subprocess.run([catena, *words], capture_output=True, text=True, timeout=180, check=False)


def put(bucket, key, body=b"value", headers=None):
    return expect(key, s3.request("PUT", bucket, key, body=body, headers=headers), 200).headers.get("x-amz-version-id")


def stored():
    """Every version and upload, and every local file, with something that changes when it is written."""
    found = {("file", path.name, ""): path.stat().st_mtime_ns for path in Path().iterdir()}
    for bucket in BUCKETS:
        text = s3.request("GET", bucket, None, {"versions": ""}).body.decode()
        text += s3.request("GET", bucket, None, {"uploads": ""}).body.decode()
        for _, entry in re.findall("<(Version|DeleteMarker|Upload)>(.*?)</\\1>", text, re.S):
            key, name = re.search("<Key>(.*?)</Key>.*?Id>(.*?)<", entry, re.S).groups()
            found[bucket, html.unescape(key), name] = re.findall("<(?:ETag|LastModified)>(.*?)<", entry)
    return found


def foretells(status, count, *words):
    """Runs the command dry and then for real. Returns the dry run's actions, and what the real one removed and wrote."""
    before = stored()
    dry = attempt("--json", *words, "--dry-run")
    check(f"{words} changes nothing", stored() == before)
    real = attempt(*words)
    after = stored()
    check(f"{words} ends with {status}", (dry.returncode, real.returncode) == (status, status), (dry, real))
    lines = [json.loads(line) for line in dry.stdout.splitlines()]
    actions = [line for line in lines if "action" in line or "key" in line]
    check(f"{words} has {count} actions", len(actions) == count, actions)
    return actions, before.keys() - after.keys(), {name for name in after if before.get(name) != after[name]}


def removes(status, count, *words):
    actions, gone, _ = foretells(status, count, *words)
    check(f"{words} names what goes", {(a["bucket"], a["key"], a.get("id", "null")) for a in actions} == gone, (actions, gone))


def moves(status, overwritten, count, *words):
    def named(names):
        return {key if bucket == "file" else f"catena:{bucket}/{key}" for bucket, key, _ in names}
    actions, gone, written = foretells(status, count, "mv", *words)
    check(f"{words} names both sides", ({a["from"] for a in actions}, {a["to"] for a in actions}) ==
          (named(gone), named(written)), (actions, gone, written))
    check(f"{words} tells what it overwrites", sum(a["overwrites"] for a in actions) == overwritten, actions)


def removing():
    for key in "dir", "dir/a", "dir/new\nline", "dir-old", "one", "two":
        put("plain", key)
    check("the text", attempt("rm", "-rn", "plain/dir/").stdout ==
          "remove plain/dir/a\nremove plain/dir/new\\x0aline\nwould remove 2 objects\n")
    removes(0, 3, "rm", "-r", "plain/dir")
    removes(3, 1, "rm", "plain/one", "plain/missing")
    removes(0, 0, "rm", "-f", "plain/missing")
    removes(4, 0, "rm", "--if-match", "999.1", "plain/two")
    removes(4, 0, "rm", "--if-match", "*", "plain/missing")
    upload = re.search("<UploadId>(.*?)<", s3.request("POST", "plain", "big", {"uploads": ""}).body.decode())[1]
    removes(3, 1, "uploads", "--abort", "plain/big", upload, "1" * 32)

    first = put("locked", "free")
    put("locked", "free")
    foretells(0, 1, "restore", "locked/free", first)
    removes(0, 1, "rm", "--version", first, "locked/free")
    run(catena, "put", "--retain", "governance:1d", __file__, "locked/governed")
    run(catena, "rm", "locked/governed", "locked/free")
    removes(10, 0, "rb", "-f", "locked")
    removes(10, 3, "rm", "-r", "--versions", "locked")  # the marker above the protected version stays too
    removes(0, 2, "rm", "-r", "--versions", "--bypass-governance", "locked")

    put("small", "a")
    removes(4, 0, "rb", "small")
    removes(0, 1, "rb", "-f", "small")
    removes(3, 0, "rb", "small")


def moving():
    for key in "from/a", "from/b", "to/b":
        put("plain", key)
    moves(2, 0, 0, "-r", "catena:plain/from", "catena:plain/from/inside")
    moves(3, 0, 0, "-r", "catena:plain/form", "catena:plain/to")
    moves(0, 1, 2, "-r", "catena:plain/from", "catena:plain/to")
    moves(0, 0, 1, "catena:plain/to/a", "catena:plain/other/")
    Path("file").write_text("file")
    moves(0, 1, 1, "file", "catena:plain/two")
    moves(0, 0, 1, "catena:plain/two", "back")
    moves(3, 0, 0, "catena:plain/two", "back")


def mirroring(name, target):
    mirror = ("mirror", "--once", *target)
    put("plain", f"{name}/a", b"good")
    put("copy", f"{name}/stray")
    actions, _, _ = foretells(0, 2, *mirror, "--delete", "--state", f"{name}.state", f"plain/{name}", f"copy/{name}")
    check("the mirror's actions", {(a["event"], a["key"]) for a in actions} == {("copied", f"{name}/a"), ("removed", f"{name}/stray")})
    foretells(0, 0, *mirror, f"plain/{name}", f"copy/{name}")
    for body in b"longer than the source", b"evil":
        kept = {header: value for header, value in s3.request("HEAD", "copy", f"{name}/a").headers.items() if "-meta-" in header}
        put("copy", f"{name}/a", body, kept)
        foretells(0, 1, *mirror, f"plain/{name}", f"copy/{name}")
        check(f"the mirror repairs {body}", s3.request("GET", "copy", f"{name}/a").body == b"good")
    for _ in "first", "again":
        foretells(3, 0, *mirror, "--state", f"{name}.typo", "plain/mistyped", f"copy/{name}")


def stamps_without_an_md5():
    """As the first release wrote them, and as copies in parts have them."""
    stamp = s3.request("HEAD", "copy", "s3/a").headers["x-amz-meta-catena-source"].split(":")[0]
    for body, count in (b"good", 0), (b"longer", 1):
        put("copy", "s3/a", body, {"x-amz-meta-catena-source": stamp})
        foretells(0, count, "mirror", "--once", "--endpoint", endpoint, "plain/s3", "copy/s3")


for bucket in BUCKETS:
    run(catena, "mb", bucket, *(["--object-lock"] if bucket == "locked" else []))
removing()
moving()
mirroring("cluster", ("--to-masters", os.environ["CATENA_MASTERS"]))
mirroring("s3", ("--endpoint", endpoint))
stamps_without_an_md5()
print(f"{counts['checks']} checks")
sys.exit(counts["failures"] > 0)
