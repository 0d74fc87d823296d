"""What the tests of temporary credentials share. sts.sh sets the variables."""

import functools
import json
import os
import pathlib

import boto3
import waiting
from botocore.config import Config
from botocore.exceptions import ClientError
from s3_harness import SECRET, check

ISSUER, OTHER = os.environ["STS_ISSUER"], os.environ["STS_OTHER"]
WORK = pathlib.Path.home()
ROOT = {"AccessKeyId": "AKIATEST", "SecretAccessKey": SECRET}
READER = {"AccessKeyId": "AKIAREAD", "SecretAccessKey": "secret-of-the-reader"}
ROLE = "arn:aws:iam::catena:role/"
until = functools.partial(waiting.until, seconds=30)


def client(service, credentials, url=None, **options):
    return boto3.client(
        service, endpoint_url=url or (ISSUER if service == "sts" else OTHER), aws_access_key_id=credentials["AccessKeyId"],
        aws_secret_access_key=credentials["SecretAccessKey"], aws_session_token=credentials.get("SessionToken"),
        config=Config(retries={"max_attempts": 0}, parameter_validation=False, **options))


def assume(credentials, **parameters):
    return client("sts", credentials).assume_role(**{"RoleArn": ROLE + "any", "RoleSessionName": "job", **parameters})["Credentials"]


def allow(actions, *resources, **more):
    return {"Effect": "Allow", "Action": actions, "Resource": ["arn:aws:s3:::" + name for name in resources], **more}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def outcome(call, *arguments, **parameters):
    """Either "OK" or "CODE: MESSAGE"."""
    try:
        call(*arguments, **parameters)
    except ClientError as error:
        return "{Code}: {Message}".format(**error.response["Error"])
    return "OK"


def refused(what, code, call, *arguments, naming="", **parameters):
    got = outcome(call, *arguments, **parameters)
    check(f"{what} gets {code}", got.startswith(code + ":") and naming in got, got)


def audited(gateway, member, credentials):
    """The first line of the audit log with these credentials as this member."""
    def find():
        lines = map(json.loads, (WORK / f"{gateway}.audit").read_text().split("\n")[:-1])
        return next((line for line in lines if line.get(member, {}).get("id") == credentials["AccessKeyId"]), None)
    return until("the audit log names the session", find)
