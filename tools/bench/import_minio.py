"""`catena import` of a versioned, locked MinIO bucket: killed half-way, resumed, compared, and paired with rclone."""

import argparse
import json
import os
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import BUCKET, Cluster
from processes import KIB, MIB, Failure, Group, Result, counter, environment
from s3_history import THREADS, Bucket, compare
from s3_servers import Endpoint, start_catena, start_minio

COUNT_MIN = 1000  # with fewer, the import may end before the kill
DEFAULT_RETENTION = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                     b"<Mode>GOVERNANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>")


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def write_key(source: Bucket, number: int) -> None:
    """Values average 4 KiB. Some keys have several versions, markers, tags, holds, no retention, or parts."""
    generator = random.Random(number)
    key = f"d{number // 1000:04}/object-{number:07}"
    headers = {"content-type": "application/x-bench", "x-amz-meta-number": str(number)}
    if number % 7:
        headers["x-amz-object-lock-mode"] = "COMPLIANCE" if number % 2 else "GOVERNANCE"
        headers["x-amz-object-lock-retain-until-date"] = f"{2060 + number % 30}-01-01T00:00:00Z"
    if number % 11 == 0:
        headers["x-amz-tagging"] = f"number={number}&kind=bench"
    if number % 13 == 0:
        headers["x-amz-object-lock-legal-hold"] = "ON"
    source.call("PUT", key, generator.randbytes(generator.randrange(8 * KIB)), headers)
    if number % 25 == 0:
        source.call("DELETE", key)
    if number % 10 == 0:
        source.call("PUT", key, generator.randbytes(generator.randrange(8 * KIB)), headers)
    if number % 10000 == 1:
        source.put_parts(key, {1: generator.randbytes(5 * MIB), 2: generator.randbytes(KIB)}, headers)


def fill(minio: Group, source: Bucket, count: int) -> None:
    done = minio.directory / f"{source.name}.filled"
    minio.wait_until("the start of MinIO", lambda: Bucket(source.address, source.access_key, source.secret, "").call("GET"))
    if done.exists():
        return
    say(f"filling MinIO with {count:,} keys")
    source.call("PUT", headers={"x-amz-bucket-object-lock-enabled": "true"})
    with ThreadPoolExecutor(THREADS) as pool:
        for first in range(0, count, 1000):
            list(pool.map(lambda number: write_key(source, number), range(first, min(first + 1000, count))))
    source.call("PUT", body=DEFAULT_RETENTION, object_lock="")
    done.touch()


class Round:
    """One copy of the source into a new cluster of three nodes."""

    def __init__(self, cluster: Cluster, source: Bucket, jobs: int) -> None:
        endpoint = Endpoint()
        start_catena(cluster, endpoint)
        self.cluster, self.source, self.jobs = cluster, source, str(jobs)
        self.target = Bucket(endpoint.address, endpoint.key, endpoint.secret, BUCKET)
        self.result: Result = {"seconds": 0.0, "cpu_seconds": 0.0}
        cluster.wait_until("the start of the gateway", lambda: self.target.call("HEAD"))

    def timed(self, command: list[str], variables: dict[str, str], kill_after: int = 0) -> list[bytes]:
        """Adds the command's cost to the result, and returns its lines. kill_after: a number of lines."""
        began = time.monotonic()
        lines = []
        with subprocess.Popen(command, env=environment(variables), stdout=subprocess.PIPE) as child:
            for line in child.stdout or ():
                lines.append(line)
                if len(lines) == kill_after:
                    self.result["peak_mib_at_kill"] = counter([child.pid], "status", "VmHWM") // KIB
                    child.kill()
            _, status, usage = os.wait4(child.pid, 0)
        self.result["seconds"] += time.monotonic() - began
        self.result["cpu_seconds"] += usage.ru_utime + usage.ru_stime
        if os.waitstatus_to_exitcode(status) != (-signal.SIGKILL if kill_after else 0):
            problems = [line for line in lines if b'"problem"' in line]
            raise Failure(f"{command[0]}: unexpected exit status {os.waitstatus_to_exitcode(status)}: {problems[:3]}")
        return lines

    def run_import(self, versions: int, compares: bool) -> Result:
        command = [str(self.cluster.programs / "catena"), "import", "--json", "--masters", self.cluster.masters,
                   "--jobs", self.jobs, "--endpoint", f"http://{self.source.address}", self.source.name, BUCKET]
        variables = {"AWS_ACCESS_KEY_ID": self.source.access_key, "AWS_SECRET_ACCESS_KEY": self.source.secret}
        self.timed(command, variables, kill_after=versions // 2)
        lines = [json.loads(line) for line in self.timed(command, variables)]
        summary = lines[-1]
        if not 0 < summary["present"] == versions - summary["imported"] < versions or summary["verified_by_size_only"]:
            raise Failure(f"the resumed import of {versions} versions reports {summary}")
        if compares:
            say("comparing every version")
            ids = {(line["key"], line["source_version_id"], line["version_id"]) for line in lines if "key" in line}
            if compare(self.source, self.target) != ids:
                raise Failure("the report has wrong version ids")
            if b"<Days>30<" not in self.target.call("GET", object_lock="").body:
                raise Failure("the default retention is missing")
        return self.result | {"versions": versions, "killed_at": summary["present"]}

    def run_rclone(self, current: int) -> Result:
        """rclone copies only current versions. It is spared the HEAD after each upload."""
        variables = {"RCLONE_CONFIG": os.devnull, "HOME": str(self.cluster.directory),
                     "AWS_EC2_METADATA_DISABLED": "true"}
        for name, bucket in (("SOURCE", self.source), ("TARGET", self.target)):
            remote = {"TYPE": "s3", "PROVIDER": "Minio", "ENDPOINT": f"http://{bucket.address}", "REGION": "us-east-1",
                      "ACCESS_KEY_ID": bucket.access_key, "SECRET_ACCESS_KEY": bucket.secret}
            variables |= {f"RCLONE_CONFIG_{name}_{option}": value for option, value in remote.items()}
        self.cluster.catena("versioning", BUCKET, "on")
        self.timed(["rclone", "copy", "--metadata", "--checksum", "--fast-list", "--transfers", self.jobs,
                    "--s3-no-head", "--s3-no-check-bucket", f"source:{self.source.name}", f"target:{BUCKET}"], variables)
        if len(self.target.versions()) != current:
            raise Failure("rclone has not copied each current version once")
        return self.result | {"versions": current}


def measure(options: argparse.Namespace, directory: Path, program: str) -> dict[str, list[Result]]:
    results: dict[str, list[Result]] = {"catena import": [], "rclone copy": []}
    endpoint = Endpoint()
    source = Bucket(endpoint.address, endpoint.key, endpoint.secret, f"locked-{options.count}")
    with Group((options.keep or directory / "minio").resolve()) as minio:
        start_minio(minio, program, endpoint, drive_count=1)
        fill(minio, source, options.count)
        versions = source.versions()
        current = sum(version.is_latest and not version.is_marker for version in versions)
        for number in range(options.rounds):
            for name in list(results)[::1 if number % 2 else -1]:
                say(f"round {number + 1} of {options.rounds}: {name}")
                with Cluster(directory / "catena", options.bin.resolve(), options.bin.resolve()) as cluster:
                    copy = Round(cluster, source, options.jobs)
                    results[name].append(copy.run_rclone(current) if name == "rclone copy"
                                         else copy.run_import(len(versions), compares=number == 0))
                shutil.rmtree(cluster.directory)
    return results


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/bench/import", description=__doc__,
                                     epilog="The exit status is 1 if a version differs, or if rclone is faster.")
    parser.add_argument("count", type=int, nargs="?", default=100000, help="keys, at least 1000 (default: 100000)")
    parser.add_argument("--peers", metavar="DIR", help="directory of the program minio (default: PATH)")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep MinIO's data here, and reuse it if it is complete")
    parser.add_argument("--rounds", type=int, default=1, help="of each program, in turns (default: 1)")
    parser.add_argument("--jobs", type=int, default=32, help="concurrent transfers of both programs (default: 32)")
    parser.add_argument("--dir", type=Path, default=Path("build"), help="for temporary data (default: build)")
    parser.add_argument("--bin", type=Path, default=Path("build/bin"), help="Catena's programs (default: build/bin)")
    options = parser.parse_args()
    program = shutil.which("minio", path=options.peers)
    if options.count < COUNT_MIN or options.rounds < 1 or not options.dir.is_dir():
        parser.error(f"the count must be at least {COUNT_MIN}, --rounds at least 1, and --dir a directory")
    if program is None or shutil.which("rclone") is None:
        parser.error("minio or rclone is missing; see tools/bench/README.md")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with tempfile.TemporaryDirectory(prefix="import-", dir=options.dir.resolve()) as directory:
            results = measure(options, Path(directory), os.path.abspath(program))
    except Failure as failure:
        sys.exit(f"tools/bench/import: {failure}")
    for name, rounds in results.items():
        for result in rounds:
            result["rate"] = result["versions"] / result["seconds"]
            kill = (f"; killed after {result['killed_at']:,}, at a peak of {result['peak_mib_at_kill']} MiB"
                    if "killed_at" in result else "")
            print(f"{name:14} {result['versions']:,} versions in {result['seconds']:.1f} s, {result['rate']:,.0f}/s, "
                  f"{result['cpu_seconds']:.1f} s of its own CPU{kill}")
    ratio = statistics.median(own["rate"] / other["rate"] for own, other in zip(*results.values(), strict=True))
    print(f"All versions are equal. Per version, catena import has {ratio:.2f} times the throughput of rclone.")
    sys.exit(ratio < 1)


if __name__ == "__main__":
    main()
