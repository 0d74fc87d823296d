"""`catena import` from real MinIO, Garage and SeaweedFS. Further arguments: their directory, and which to test."""

import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

import boto3
from cluster import BUCKET
from import_harness import (
    LOCKED,
    PARTS,
    WORK,
    Import,
    check_locks,
    check_objects,
    check_versions,
    own,
    run_cases,
    set_versioning,
)
from processes import Group
from s3_history import Bucket, compare
from s3_servers import PEERS, Endpoint

BUCKET_SETTINGS = {"minio": ["lifecycle", "tagging", "policy"], "garage-nosync": ["cors", "lifecycle"],
                   "seaweedfs": ["cors", "lifecycle", "tagging", "policy"]}


def check_paging(job, keys, depth):
    """Several pages. The expectation does not come from the source's listing, which may be incomplete."""
    def write(key):
        for size in range(depth):
            job.source.call("PUT", key, b"x" * size)

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(write, keys))
    job.run(imported=len(keys) * depth)
    job.run("--delete", imported=0, deleted=0)
    assert [(version.key, version.size) for version in job.target.versions() if version.key.startswith("z")] == [
        (key, size) for key in sorted(keys) for size in reversed(range(depth))]


def check_folders_and_suspension(job):
    """SeaweedFS omits such a folder from its versions, and lists the null version as the oldest."""
    set_versioning(job.source, "Enabled")
    job.source.call("PUT", "folder/", b"", {"content-type": "application/x-directory"})
    job.source.call("PUT", "k", b"old")
    set_versioning(job.source, "Suspended")
    job.source.call("PUT", "k", b"current")
    job.run(imported=3)
    job.run("--recheck", "--delete", present=3, imported=0, deleted=0)
    assert [job.target.call("GET", key).body for key in ("folder/", "k")] == [b"", b"current"]


def temporary_credentials(endpoint):
    os.environ.update(AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)
    sts = boto3.client("sts", "us-east-1", endpoint_url=f"http://{endpoint.address}", aws_access_key_id=endpoint.key,
                       aws_secret_access_key=endpoint.secret)
    session = sts.assume_role(RoleArn="arn:minio:iam:::role/import", RoleSessionName="import")["Credentials"]
    return {"AWS_ACCESS_KEY_ID": session["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": session["SecretAccessKey"],
            "AWS_SESSION_TOKEN": session["SessionToken"]}


def check_server(name, group):
    endpoint = Endpoint()
    PEERS[name].start(group, PEERS[name].find(sys.argv[4]), endpoint)
    is_garage = name.startswith("garage")  # it has neither tags nor versions, and its bucket exists

    def job_for(bucket, headers=None):
        source = Bucket(endpoint.address, endpoint.key, endpoint.secret, bucket)
        group.wait_until("a bucket", lambda: source.call("HEAD" if is_garage else "PUT", headers=headers))
        return Import(source, f"{name}-{bucket}")

    job = job_for(BUCKET)
    group.wait_until("the first write", lambda: job.source.call("PUT", "changed", b"first"))
    check_objects(job, BUCKET_SETTINGS[name], has_tags=not is_garage)
    job.source.put_parts("gaps", {2: PARTS[1], 5: PARTS[2]})
    job.source.put_parts("one part", {1: PARTS[2]})
    job.source.put_parts("large parts", {1: PARTS[1] * 2, 2: PARTS[2]})
    job.source.call("PUT", "large whole", PARTS[1] * 2)
    # SeaweedFS does not renumber parts, so it hides the boundaries of "gaps".
    job.run("--region", "elsewhere", imported=4, verified_by_size_only=int(name == "seaweedfs"))
    if not is_garage:
        versions, locks = job_for("versions"), job_for("locks", LOCKED)
        check_versions(versions)
        # SeaweedFS loses the content type of a version whose lock is changed, which --recheck reports.
        check_locks(locks, changes_them=name != "seaweedfs")
        if name == "minio":
            locks.variables = temporary_credentials(endpoint)
            locks.operands = ["--all"]
            locks.run()
            compare(locks.source, own("locks"))
            assert {line.get("bucket") for line in locks.lines} == {BUCKET, "versions", "locks", None}
        check_folders_and_suspension(job_for("suspended"))
        # The first page ends within a key of z/, whose neighbours sort differently by directory than by byte.
        keys = [f"z/{number:02} +{end}" for number in range(48) for end in ("", "-a", ".b")]
        check_paging(versions, [*keys, "z+1", "z-old/1", "z.txt", "z0"], depth=7)
    check_paging(job, [f"z{'/+.'[number % 3]}{number} +" for number in range(1050)], depth=1)


def run_case(name):
    with Group(WORK / name) as group:
        check_server(name, group)


signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped
run_cases(sys.argv[5:] or BUCKET_SETTINGS, run_case)
