"""Real S3 clients with their default timeouts, retries and concurrency. Each uploads one file."""

import os
import re
import subprocess

from cluster import ROOT_KEY
from namespaces import client_address

PART_BYTES = 8 << 20  # of botocore
BOTO3 = """
import logging, sys, boto3
logging.basicConfig(level=logging.DEBUG)
boto3.client("s3", endpoint_url=sys.argv[1]).upload_file(sys.argv[2], "data", sys.argv[3])
"""
COMMANDS = {
    "aws": lambda url, file, key: ["/usr/bin/aws", "--debug", "--endpoint-url", url, "s3", "cp", "--no-progress", file, f"s3://data/{key}"],
    "rclone": lambda url, file, key: ["/usr/bin/rclone", "--s3-provider=Other", "--s3-env-auth", "--s3-no-check-bucket",
                                      f"--s3-endpoint={url}", "copyto", file, f":s3:data/{key}"],
    "boto3": lambda url, file, key: ["/usr/bin/python3", "-c", BOTO3, url, file, key],
}


def environment(home):
    return {"HOME": str(home), "PATH": os.defpath, "AWS_REGION": "us-east-1", "AWS_DEFAULT_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ACCESS_KEY_ID": ROOT_KEY["CATENA_ROOT_KEY"], "AWS_SECRET_ACCESS_KEY": ROOT_KEY["CATENA_ROOT_SECRET"]}


class Upload:
    def __init__(self, application, host, file, key):
        self.application = application
        self.log = file.with_name(f"{key}.log")
        with self.log.open("w") as log:
            self.process = subprocess.Popen(COMMANDS[application](f"http://{client_address(host)}:8333", file, key),
                                            env=environment(file.parent), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def is_running(self):
        return self.process.poll() is None

    def kill(self):
        self.process.kill()
        self.process.wait()

    def unanswered(self):
        """The attempts that botocore gave up without a response. rclone waits longer than a cell lasts."""
        text = self.log.read_text(errors="replace")
        attempts = len(re.findall(r"Event needs-retry\.s3\.\w+: calling handler <bound method S3RegionRedirector", text))
        responses = len(re.findall(r"botocore\.parsers.*Response headers:", text))
        cancelled = text.count("Exception received when sending urllib3 HTTP request")  # by the application, after another part has failed
        return max(attempts - responses - cancelled, 0)
