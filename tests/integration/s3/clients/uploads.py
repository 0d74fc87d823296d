"""Uploads files at the same time with boto3 and its defaults, for overload/uploaders.py.
Usage: uploads.py URL parts|single FILE..."""

import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import boto3
import botocore.exceptions

URL, FORM, *FILES = sys.argv[1:]
client = boto3.client("s3", endpoint_url=URL)


def upload(file):
    try:
        if FORM == "parts":
            client.upload_file(str(file), "data", file.name)
        else:
            with file.open("rb") as body:
                client.put_object(Bucket="data", Key=file.name, Body=body)
    except (boto3.exceptions.Boto3Error, botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError) as error:
        return f"{file.name} failed: {error!r}"
    return f"{file.name} ok"


with ThreadPoolExecutor(len(FILES)) as threads:
    print("\n".join(threads.map(upload, map(Path, FILES))))
