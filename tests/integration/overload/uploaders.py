"""The real clients of client_sweep.py. Each uploads all files of a folder at the same time, with its default timeouts
and retries, and says for each file whether that has failed."""

import re
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[1] / "s3/clients"
INSTALLED = Path(__file__).resolve().parents[3] / "build/clients"
NGINX = INSTALLED / "proxy/build/usr/sbin/nginx"
AWS_AT_ONCE = 10  # the files that one aws command sends at a time


@dataclass(frozen=True)
class Uploader:
    commands: Callable  # (url, form, files) -> the commands, which run at the same time
    needs: str  # what prepare() has to provide
    succeeded: str = r"^(\S+) ok$"
    failed: str = r"^(\S+) failed: (.*)"

    def outcomes(self, output):
        """Maps each name to the error that the client reported last, or to None after a success."""
        return dict(re.findall(self.failed, output, re.M)) | dict.fromkeys(re.findall(self.succeeded, output, re.M))


def aws(url, _form, files):
    groups = [files[first:first + AWS_AT_ONCE] for first in range(0, len(files), AWS_AT_ONCE)]
    return [["/usr/bin/aws", "--endpoint-url", url, "s3", "cp", "--no-progress", "--recursive", files[0].parent, "s3://data/",
             "--exclude=*", *(f"--include={file.name}" for file in group)] for group in groups]


def rclone(url, _form, files):
    return [["/usr/bin/rclone", "-v", "--s3-provider=Other", "--s3-env-auth", "--s3-no-check-bucket", f"--s3-endpoint={url}",
             f"--transfers={len(files)}", "copy", files[0].parent, ":s3:data"]]


def program(*words):
    return lambda url, form, files: [[*words, url, form, *files]]


def java(kind):
    target = INSTALLED / "sdk_java/build/target"
    # The options save CPU time and memory, since several cells run at a time.
    return program(shutil.which("java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{target}/classes:{target}/dependency/*",
                   "Uploads", kind)


NODE = shutil.which("node", path=INSTALLED / "npm/node_modules/.bin") or shutil.which("node")
UPLOADERS = {
    "aws": Uploader(aws, "aws", r"^upload: \S+ to s3://data/(\S+)", r"^upload failed: \S+ to s3://data/(\S+) (.*)"),
    "boto3": Uploader(program("env", f"PYTHONPATH={INSTALLED}/pip", "/usr/bin/python3", SOURCES / "uploads.py"), "pip"),
    "rclone": Uploader(rclone, "rclone", r"INFO  : (\S+): Copied", r"ERROR : (\S+): Failed to copy: (.*)"),
    "go": Uploader(program(INSTALLED / "sdk_go/build/upload"), "sdk_go"),
    "javascript": Uploader(program(NODE, SOURCES / "uploads.mjs", INSTALLED / "npm"), "npm"),
    "java-sync": Uploader(java("sync"), "sdk_java"),
    "java-async": Uploader(java("async"), "sdk_java"),
}


def prepare(need):
    """Builds or fetches it if necessary. Returns why it is missing, or None."""
    if need in ("aws", "rclone"):
        return None if Path("/usr/bin", need).exists() else f"{need} is not installed"
    if need in ("pip", "npm"):
        return None if (INSTALLED / need / "list").exists() else f"{need} could not install it"
    tool = {"sdk_go": "go cannot build it", "sdk_java": "maven cannot build it", "proxy": "apt-get cannot download nginx"}[need]
    return tool if subprocess.run([SOURCES / "prepare.sh", INSTALLED, need], check=False).returncode else None
