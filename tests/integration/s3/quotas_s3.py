"""What S3 clients are answered when a quota is reached. Usage: quotas_s3.py URL KEY SECRET CATENA"""

import subprocess
import sys

import boto3
import botocore
from s3_harness import check, expect, finish
from s3_signer import Client

url, key, secret, catena = sys.argv[1:]
client = Client(url, key, secret)
MIB = 1 << 20


def admin(*arguments):
    subprocess.run([catena, "admin", *arguments, "-q"], check=True, timeout=60)


# The buckets that a key has made count for its quota.
for bucket in ("mine-one", "mine-two"):
    expect("a bucket", client.request("PUT", bucket), 200)
admin("key", "quota", key, "12M")
expect("in the first", client.request("PUT", "mine-one", "a", body=bytes(6 * MIB)), 200)
expect("in the second", client.request("PUT", "mine-two", "a", body=bytes(5 * MIB)), 200)
answer = client.request("PUT", "mine-two", "b", body=bytes(2 * MIB))
expect("both are full", answer, 403, "QuotaExceeded")
check("it says what counts and where to look", b"multipart uploads" in answer.body and b"bucket-quota" in answer.body, answer.body)
check("whose quota it is", b"access key" in answer.body, answer.body)
expect("reads go on", client.request("GET", "mine-one", "a"), 200)
expect("smaller ones too", client.request("PUT", "mine-one", "a", body=b"small"), 200)
expect("and there is room", client.request("PUT", "mine-two", "b", body=bytes(2 * MIB)), 200)

# An upload is refused at the part that is too much.
admin("key", "quota", key, "none")
admin("bucket-quota", "mine-one", "12M")
answer = client.request("POST", "mine-one", "big", {"uploads": ""})
expect("an upload", answer, 200)
upload = answer.body.decode().split("<UploadId>")[1].split("<")[0]
for number in (1, 2):
    part = {"partNumber": str(number), "uploadId": upload}
    expect("a part", client.request("PUT", "mine-one", "big", part, body=bytes(5 * MIB)), 200)
part = {"partNumber": "3", "uploadId": upload}
expect("a part too much", client.request("PUT", "mine-one", "big", part, body=bytes(5 * MIB)), 403, "QuotaExceeded")
expect("it is dropped", client.request("DELETE", "mine-one", "big", {"uploadId": upload}), 204)

# SDKs do not ask again.
asked = []
s3 = boto3.client("s3", endpoint_url=url, aws_access_key_id=key, aws_secret_access_key=secret, region_name="us-east-1")
s3.meta.events.register("before-send.s3.PutObject", lambda **_: asked.append(1))
try:
    s3.put_object(Bucket="mine-one", Key="c", Body=bytes(13 * MIB))
    check("boto3 is refused", False)
except botocore.exceptions.ClientError as error:
    check("boto3 is told why", error.response["Error"]["Code"] == "QuotaExceeded", error)
check("boto3 asks once", len(asked) == 1, len(asked))
finish()
