"""rclone, the aws command and restic. Each keeps a few folders, and replaces one in every round.

A round reads the folder back before it replaces it, so every acknowledged byte is compared after several events. The
files follow from the number of the round, with which each begins.
"""

import json
import os
import random
import shutil
import subprocess

from hosts import CLIENT_KEY
from waiting import Failure
from worker import Refused, Worker

FOLDERS = 8
NUMBER_BYTES = 8
COMMAND_SECONDS = 1200


class Application(Worker):
    bucket = ""
    files = 0
    largest = 0

    def __init__(self, trial):
        super().__init__(type(self).__name__.lower(), trial)
        self.home = trial.options.work / self.name
        self.local = self.home / "files"
        self.number = 0

    def content(self, number):
        """A fifth of the names is left out, so the folder's next round deletes some."""
        draw = random.Random(f"{self.name} {number}")
        return {f"file-{index}": number.to_bytes(NUMBER_BYTES) + draw.randbytes(int(100 * (self.largest / 100) ** draw.random()))
                for index in range(self.files) if number >= 0 and draw.random() > 0.2}

    def folder(self):
        return f"{self.bucket}/{self.name}/{self.number % FOLDERS}"

    def command(self, host, *words):
        url = f"http://{host.endpoint}"
        environment = {**CLIENT_KEY, "HOME": str(self.home), "PATH": os.defpath, "AWS_DEFAULT_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true",
                       "RCLONE_S3_PROVIDER": "Other", "RCLONE_S3_ENV_AUTH": "true", "RCLONE_S3_NO_CHECK_BUCKET": "true", "RCLONE_S3_ENDPOINT": url,
                       "RCLONE_CONFIG": os.devnull, "RESTIC_PASSWORD": "of-this-test", "RESTIC_REPOSITORY": f"s3:{url}/coded/restic"}
        try:
            done = subprocess.run([str(word) for word in words], env=environment, cwd=self.local, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=COMMAND_SECONDS, check=False)
        except subprocess.TimeoutExpired as error:
            raise Refused(str(error)) from error
        if done.returncode != 0:
            raise Refused(f"{' '.join(done.args)} exits with {done.returncode}: {done.stderr[-600:]}")
        return done.stdout

    def lay_out(self, files):
        shutil.rmtree(self.local, ignore_errors=True)
        self.local.mkdir(parents=True)
        for name, content in files.items():
            (self.local / name).write_bytes(content)

    def fetched(self, host, *command):
        self.lay_out({})
        self.command(host, *command)
        return {path.name: path.read_bytes() for path in self.local.rglob("*") if path.is_file()}

    def read_back(self, host):
        expected = self.content(self.number - FOLDERS)
        found = self.download(host) if expected else {}
        if wrong := sorted(name for name in found | expected if found.get(name) != expected.get(name)):
            raise Failure(f"{self.folder()} is not what round {self.number - FOLDERS} has stored: {wrong}")
        self.journal.record("verified", by=self.name, objects=len(found), bytes=sum(map(len, found.values())))

    def replace(self, host):
        files = self.content(self.number)
        self.lay_out(files)
        self.upload(host)
        self.journal.record("written", by=self.name, objects=len(files), bytes=sum(map(len, files.values())))

    def round(self):
        for step in self.read_back, self.replace, *self.further_steps():
            self.insist(step)
        self.number += 1

    def read_all(self):
        """Between two rounds."""
        first = self.number
        for self.number in range(first, first + FOLDERS):
            self.insist(self.read_back)
        self.number = first


class Rclone(Application):
    bucket, files, largest = "replicated", 150, 2 << 20

    def upload(self, host):
        self.command(host, "rclone", "sync", ".", f":s3:{self.folder()}")

    def download(self, host):
        return self.fetched(host, "rclone", "copy", f":s3:{self.folder()}", ".")

    def read_snapshot(self, host):
        """It shows one round of the folder, or two if it was taken during the second."""
        try:
            snapshots = json.loads(host.catena("snapshot", "ls", self.bucket, "--json"))["snapshots"]
        except Failure as failure:
            raise Refused(str(failure)) from failure
        if not snapshots:
            return
        name = snapshots[-1]["name"]
        found = self.fetched(host, "rclone", "copy", f":s3:{self.folder().replace(self.bucket, f'{self.bucket}--{name}--snap')}", ".")
        numbers = {int.from_bytes(content[:NUMBER_BYTES]) for content in found.values()}
        newest = max(numbers, default=self.number % FOLDERS - FOLDERS)
        before, after = self.content(newest - FOLDERS), self.content(newest)
        if wrong := sorted(file for file in found | before | after if found.get(file) not in (before.get(file), after.get(file))):
            raise Failure(f"the snapshot {name} of {self.folder()} has neither round {newest} nor the one before: {wrong}")
        self.journal.record("verified", by="snapshots", objects=len(found), bytes=sum(map(len, found.values())))

    def further_steps(self):
        return [self.read_snapshot]


class Aws(Application):
    bucket, files, largest = "versioned", 30, 20 << 20
    seconds = 60

    def sync(self, host, source, target):
        return ["aws", "--endpoint-url", f"http://{host.endpoint}", "s3", "sync", "--only-show-errors", "--delete", source, target]

    def upload(self, host):
        self.command(host, *self.sync(host, ".", f"s3://{self.folder()}"))

    def download(self, host):
        return self.fetched(host, *self.sync(host, f"s3://{self.folder()}", "."))

    def read_versions(self, host):
        found = set(self.fetched(host, "rclone", "copy", "--s3-versions", f":s3:{self.folder()}", ".").values())
        if found != {*self.content(self.number - FOLDERS).values(), *self.content(self.number).values()}:
            raise Failure(f"the versions in {self.folder()} are not those of round {self.number} and the one before")
        self.journal.record("verified", by="versions", objects=len(found), bytes=sum(map(len, found)))

    def delete_versions(self, host):
        self.lay_out({})
        self.command(host, "rclone", "backend", "cleanup-hidden", f":s3:{self.folder()}")

    def further_steps(self):
        return [self.read_versions, self.delete_versions]


class Restic(Application):
    bucket, files, largest = "coded", 100, 8 << 20
    seconds = 90
    has_repository = False

    def restic(self, host, *words):
        """An attempt whose host went down has left its lock."""
        self.command(host, "restic", "unlock", "--remove-all")
        self.command(host, "restic", "--quiet", "--no-cache", *words)

    def upload(self, host):
        if not self.has_repository:
            self.command(host, "sh", "-c", "restic cat config || restic init")
            self.has_repository = True
        self.restic(host, "backup", "--tag", self.number % FOLDERS, ".")

    def download(self, host):
        return self.fetched(host, "restic", "--no-cache", "--no-lock", "restore", "latest", "--tag", self.number % FOLDERS, "--target", ".")

    def prune(self, host):
        self.lay_out({})
        self.restic(host, "forget", "--group-by", "tags", "--keep-last", 1, "--prune")

    def further_steps(self):
        return [self.prune]
