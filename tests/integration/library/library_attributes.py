"""A C program and an S3 client see the same objects.   library_attributes.py CATENA PROGRAM (library/attributes.c)"""

import hashlib
import os
import re
import sys
from pathlib import Path

from s3_harness import check, counts, expect, run
from s3_signer import Client

catena, program = sys.argv[1:]
s3 = Client(os.environ["AWS_ENDPOINT_URL"], os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
BUCKET = "attributes"
BODY = os.urandom(200_000)
OF_S3 = {"content-type": "image/png", "x-amz-meta-by": "s3"}
OF_C = {"content-type": "text/html; charset=utf-8", "cache-control": "max-age=60", "content-disposition": "inline",
        "content-encoding": "identity", "content-language": "de", "expires": "Thu, 01 Jan 2037 00:00:00 GMT",
        "x-amz-meta-author": "=?UTF-8?B?Wm/DqyAgQg==?=", "x-amz-meta-empty": ""}
TAGS_OF_S3 = {"k": "v w"}
TAGS_OF_C = {"a b": "c+d=e", "none": ""}


def tags_of(bucket, key):
    text = expect(key, s3.request("GET", bucket, key, {"tagging": ""}), 200).body.decode()
    return dict(re.findall("<Key>(.*?)</Key><Value>(.*?)</Value>", text))


def looks_like(key, body, headers, tags):
    answer = expect(key, s3.request("GET", BUCKET, key), 200)
    shown = {name: value for name, value in answer.headers.items() if name in OF_C or name.startswith("x-amz-meta-")}
    check(f"the bytes of {key}", answer.body == body)
    check(f"the headers of {key}", headers is None or shown == headers, shown)
    check(f"the tags of {key}", tags_of(BUCKET, key) == tags, tags_of(BUCKET, key))
    return answer


run(catena, "mb", BUCKET)
run(catena, "mb", "--object-lock", "locked")
run(catena, "put", "--legal-hold", __file__, "locked/held")
run(catena, "put", __file__, f"{BUCKET}/from-cli")
for key in "from-s3", "changed", "tagged":
    headers = OF_S3 | {"x-amz-tagging": "k=v%20w", "x-amz-storage-class": "STANDARD_IA"}
    expect(key, s3.request("PUT", BUCKET, key, headers=headers, body=BODY), 200)
begun = s3.request("POST", BUCKET, "parts", {"uploads": ""}, headers=OF_S3).body.decode()
upload = {"uploadId": re.search("<UploadId>(.*?)<", begun)[1]}
part = s3.request("PUT", BUCKET, "parts", upload | {"partNumber": "1"}, body=BODY).etag()
parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part}</ETag></Part></CompleteMultipartUpload>"
expect("parts", s3.request("POST", BUCKET, "parts", upload, body=parts.encode()), 200)
before = {key: s3.request("HEAD", BUCKET, key).headers for key in ("changed", "tagged", "from-cli")}

run(program)

looks_like("from-c", b"page", OF_C, TAGS_OF_C)
for key, body, headers in ("changed", BODY, OF_C), ("tagged", BODY, OF_S3), ("from-cli", Path(__file__).read_bytes(), None):
    after = looks_like(key, body, headers, TAGS_OF_C).headers
    for name in "etag", "x-amz-storage-class":
        check(f"{key} keeps its {name}", after.get(name) == before[key].get(name), after)
check("a locked version takes tags", tags_of("locked", "held") == TAGS_OF_C)
for key, headers, tags in ("copy", OF_S3, TAGS_OF_S3), ("copy-replaced", OF_C, TAGS_OF_C):
    check(f"{key} has the MD5 as ETag", looks_like(key, BODY, headers, tags).etag() == hashlib.md5(BODY).hexdigest())
check("a copy has no parts in its ETag", not re.fullmatch("[0-9a-f]{32}-1", looks_like("copy-of-parts", BODY, OF_S3, {}).etag()))
looks_like("copy-of-old", b"first", None, {})
print(f"{counts['checks']} checks")
sys.exit(counts["failures"] > 0)
