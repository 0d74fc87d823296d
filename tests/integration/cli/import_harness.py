"""What the tests of `catena import` share. cli_import.sh passes the first three arguments."""

import json
import os
import random
import subprocess
import sys
import traceback
from pathlib import Path

from processes import MIB, Failure, environment
from s3_history import Bucket, compare
from s3_signer import crc32

CATENA, GATEWAY, WORK = sys.argv[1], sys.argv[2], Path(sys.argv[3])
KEY_FILE = ("--key-file", str(WORK / "encryption-keys"))
LOCKED = {"x-amz-bucket-object-lock-enabled": "true"}
PARTS = {1: random.Random(1).randbytes(5 * MIB + 1), 2: b"the last part"}
SETTINGS = {
    "cors": "<CORSConfiguration><CORSRule><AllowedOrigin>https://kept.example</AllowedOrigin>"
            "<AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>",
    "lifecycle": "<LifecycleConfiguration><Rule><ID>kept</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix>"
                 "</Filter><Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>",
    "tagging": "<Tagging><TagSet><Tag><Key>a</Key><Value>kept</Value></Tag><Tag><Key>b</Key><Value>2</Value></Tag>"
               "</TagSet></Tagging>",
    "policy": json.dumps({"Version": "2012-10-17", "Statement": [{
        "Effect": "Allow", "Principal": "*", "Action": ["s3:GetObject", "s3:GetObjectTagging"],
        "Resource": ["arn:aws:s3:::BUCKET/kept/*", "arn:aws:s3:::BUCKET/public/*"]}]}),
}


def run_cases(names, run):
    """Goes on after a failure, and exits with the names of those that failed."""
    failed = []
    for name in names:
        print(name, flush=True)
        try:
            run(name)
        except (AssertionError, Failure):
            traceback.print_exc()
            failed.append(name)
    sys.exit(f"failed: {failed}" if failed else 0)


def own(name):
    return Bucket(GATEWAY, "AKIATEST", "secret-of-the-test", name)


def catena(*arguments):
    return subprocess.run([CATENA, *arguments], check=True, stdout=subprocess.PIPE, errors="replace").stdout


def is_absent(bucket, key="", **query):
    try:
        bucket.call("GET", key, **query)
    except Failure as failure:
        return "status 404" in str(failure)
    return False


class Import:
    """Runs the command, with nothing of the user's environment."""

    def __init__(self, source, target_name, address=None):
        self.source, self.target = source, own(target_name)
        self.address = address or source.address
        self.operands = [source.name, target_name]
        self.variables = {"AWS_ACCESS_KEY_ID": source.access_key, "AWS_SECRET_ACCESS_KEY": source.secret}
        self.lines = []

    def start(self, *options):
        variables = {"HOME": str(WORK), "CATENA_MASTERS": os.environ["CATENA_MASTERS"]} | self.variables
        return subprocess.Popen([CATENA, "import", "--json", "--endpoint", f"http://{self.address}", *options,
                                 *self.operands], env=environment(variables), stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, text=True)

    def run(self, *options, status=0, says="", **summary):
        child = self.start(*options)
        output, errors = child.communicate()
        self.lines = [json.loads(line) for line in output.splitlines()]
        shown = ([line for line in self.lines if "text" in line][:12], self.lines[-1:], errors)
        assert child.returncode == status, (child.returncode, shown)
        assert says in output + errors, shown
        assert all(self.lines[-1][name] == value for name, value in summary.items()), shown

    def compare(self):
        """The buckets are equal, and the last report has all their ids."""
        assert compare(self.source, self.target) == {
            (line["key"], line["source_version_id"], line["version_id"])
            for line in self.lines if line["event"] in ("imported", "present", "updated")}


def set_versioning(bucket, status):
    bucket.call("PUT", body=f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>".encode(),
                versioning="")


def retention(mode, year):
    return {"x-amz-object-lock-mode": mode, "x-amz-object-lock-retain-until-date": f"{year}-01-01T00:00:00Z"}


def check_objects(job, settings, has_tags=True):
    """A bucket without versioning: the first run, a repetition, and catching up."""
    source, target = job.source, job.target
    headers = {"content-type": "text/x-test", "cache-control": "no-cache", "content-disposition": "inline",
               "content-language": "de", "x-amz-meta-colour": "dark blue"}
    for key in ("a b+c%20&<é>?.txt", "dir/x", "dir+1/x", "dir.txt", "changed", "deleted", "~deleted"):
        source.call("PUT", key, key.encode(), headers | ({"x-amz-tagging": "a=1&b=x%20y"} if has_tags else {}))
    source.call("PUT", "empty", b"", headers)
    source.call("PUT", "error.xml", b"<Error><Code>SlowDown</Code></Error>", headers)
    source.call("PUT", "large", PARTS[1][:MIB], headers | {"x-amz-checksum-crc32": crc32(PARTS[1][:MIB])})
    source.put_parts("parts", PARTS, headers)
    for name in settings:
        source.call("PUT", body=SETTINGS[name].replace("BUCKET", source.name).encode(), **{name: ""})
    job.run("--dry-run", imported=11)
    assert is_absent(target)
    job.run(imported=11, verified_by_size_only=0)
    job.compare()
    assert target.call("GET", "parts", partNumber="2").body == PARTS[2]
    for name in settings:
        document = target.call("GET", **{name: ""}).body
        assert b"kept" in document, document
        assert b"Enabled" not in document, document
    job.run("--recheck", "--delete", present=11, imported=0, deleted=0)

    source.call("PUT", "changed", b"new", headers)
    source.call("DELETE", "deleted")
    source.call("DELETE", "~deleted")
    job.run("--delete", "--dry-run", imported=1, deleted=2)
    job.run(imported=1, stale=2)
    job.run("--delete", deleted=2)
    job.compare()


def check_versions(job):
    """A null version, then versions and markers; later the source removes a marker."""
    source = job.source
    source.call("PUT", "k", b"before versioning")
    set_versioning(source, "Enabled")
    for key in ("k", "k2"):
        for value in (b"1", b"2"):
            source.call("PUT", key, value, {"x-amz-tagging": f"value={value.decode()}"})
            marker = source.call("DELETE", key).headers["x-amz-version-id"]
    job.run(imported=9)
    job.compare()
    source.call("PUT", "k", b"3")
    source.call("DELETE", "k2", versionId=marker)
    job.run(status=1, imported=1, says="hides the current version")
    job.run("--delete", deleted=1)
    job.compare()


def check_locks(job, changes_them=True):
    source, target = job.source, job.target
    source.call("PUT", "free", b"no default retention for this one")
    source.call("PUT", "k", b"1", retention("GOVERNANCE", 2070))
    source.call("PUT", "k", b"2", retention("COMPLIANCE", 2071))
    source.call("PUT", "held", b"3", {"x-amz-object-lock-legal-hold": "ON"})
    source.call("PUT", object_lock="", body=b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
                b"<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>3</Days></DefaultRetention></Rule>"
                b"</ObjectLockConfiguration>")
    job.run(imported=4)
    job.compare()
    assert b"<Days>3<" in target.call("GET", object_lock="").body
    if not changes_them:
        return
    source.call("PUT", "k", SETTINGS["tagging"].encode(), tagging="")
    source.call("PUT", "k", b"<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>2080-01-01T00:00:00Z"
                b"</RetainUntilDate></Retention>", retention="")
    source.call("PUT", "free", b"<LegalHold><Status>ON</Status></LegalHold>", legal_hold="")
    job.run("--recheck", "--dry-run", updated=2)
    job.run("--recheck", updated=2)
    job.compare()
    source.call("PUT", "held", b"<LegalHold><Status>OFF</Status></LegalHold>", legal_hold="")
    job.run("--recheck", status=1, problems=1, says="never weakens")
    assert target.call("HEAD", "held").headers["x-amz-object-lock-legal-hold"] == "ON"
