"""What an S3 client sees of a key, whether that is a sound object, and what docs/reference/copies.md says that its copy is."""

import base64
import hashlib
import re
import zlib
from xml.etree import ElementTree as ET

from kinds import REPOSITORY
from sites import customer_headers

CONTENT_HEADERS = ("content-type", "cache-control", "content-disposition", "content-encoding", "content-language", "expires")
ABSENT = {"class": "STANDARD", "redirect": None, "ACL": "private", "lock": {}}
DERIVED_ETAG = r"[0-9a-f]{16}-\d+-\d+"
VALUES = {"ACL": {"reported"}, "time": {"unversioned"}, "encryption": {"as SSE-S3", "only SSE-S3", "refused"},
          "default": {"warning", "refused"}}  # besides yes and no
judged_checksums = {}


def read_table():
    """Returns the row of each way."""
    text = (REPOSITORY / "docs/reference/copies.md").read_text()
    head, _, *lines = ([cell.strip() for cell in line.split("|")[1:-1]] for line in re.search(r"(^\|.*\n)+", text, re.M)[0].splitlines())
    assert set(head) == {"way", "parts", "time", "history", "private", "encryption", "default", *ABSENT}, head
    table = {way.replace("`", ""): dict(zip(head[1:], cells, strict=True)) for way, *cells in lines}
    assert all(cell in {"yes", "no"} | VALUES.get(column, set()) for row in table.values() for column, cell in row.items())
    return table


def xml(answer):
    return ET.fromstring(re.sub(rb' xmlns="[^"]*"', b"", answer.body))


def versions(site, bucket):
    """The entries of each key, newest first."""
    root, found = xml(site.s3.must("GET", bucket, query={"versions": ""})), {}
    assert root.findtext("IsTruncated") == "false"
    for entry in root:
        if entry.tag in ("Version", "DeleteMarker"):
            found.setdefault(entry.findtext("Key"), []).append({"is_marker": entry.tag != "Version"} | {child.tag: child.text for child in entry})
    return found


def open_uploads(s3, bucket):
    answer = s3.call("GET", bucket, query={"uploads": ""})
    assert answer.status in (200, 404), answer.body  # admin recover makes its bucket itself
    return [upload.findtext("Key") for upload in xml(answer).iter("Upload")]


def is_checksum(site, algorithm, value, data):
    """The gateway judges, by a put of the data. Other tests compare its algorithms with published values."""
    question = algorithm, value, len(data), zlib.crc32(data)
    if question not in judged_checksums:
        judged_checksums[question] = site.s3.call("PUT", "probe", "sum", None, {f"x-amz-checksum-{algorithm}": value}, data).status == 200
    return judged_checksums[question]


def checksum_in(element):
    return next(((child.tag[8:].lower(), child.text) for child in element if child.tag.startswith("Checksum") and child.tag != "ChecksumType"), None)


class Seen:
    """One version. `facts` are what copies are compared by; `faults` say why it is not a sound object."""

    def __init__(self, key, entry, judge):
        self.key, self.entry, self.judge = key, entry, judge
        self.is_marker, self.faults = entry["is_marker"], []
        if self.is_marker:
            return
        self.query, self.headers = {"versionId": entry["VersionId"]}, {"x-amz-checksum-mode": "ENABLED"}
        whole = key.call("HEAD", self.query, self.headers)
        if whole.status != 200:
            self.headers |= customer_headers()
            whole = key.must("HEAD", self.query, self.headers)
        self.etag, headers = whole.etag(), whole.headers
        self.encryption = "SSE-C" if len(self.headers) > 1 else "SSE-S3" if "x-amz-server-side-encryption" in headers else None
        self.checksum = next(((name[15:], value) for name, value in headers.items()
                              if name.startswith("x-amz-checksum-") and name != "x-amz-checksum-type"), None)
        self.is_composite = headers.get("x-amz-checksum-type") == "COMPOSITE"
        self.attributes = xml(self.get({"attributes": ""}, {"x-amz-object-attributes": "ETag,Checksum,ObjectParts,ObjectSize"}))
        self.parts = [(int(part.findtext("PartNumber")), int(part.findtext("Size")), checksum_in(part)) for part in self.attributes.iter("Part")]
        reads = [self.get({"partNumber": str(number)}) for number in range(1, max(len(self.parts), 1) + 1)]
        data = b"".join(read.body for read in reads)
        self.metadata = {name[11:]: value for name, value in headers.items() if name.startswith("x-amz-meta-")}
        self.facts = {
            "bytes": (len(data), zlib.crc32(data)),
            "headers": {name: headers.get(name) for name in CONTENT_HEADERS},
            "tags": sorted((tag.findtext("Key"), tag.findtext("Value")) for tag in xml(self.get({"tagging": ""})).iter("Tag")),
            "class": headers.get("x-amz-storage-class", "STANDARD"),
            "redirect": headers.get("x-amz-website-redirect-location"),
            "ACL": "public-read" if b"AllUsers" in self.get({"acl": ""}).body else "private",
            "lock": {name: value for name, value in headers.items() if name.startswith("x-amz-object-lock-") and value != "OFF"},
        }
        self.demand(entry["ETag"].strip('"') == self.etag == self.attributes.findtext("ETag"), "its ETag depends on the request")
        self.demand({entry["Size"], headers["content-length"], self.attributes.findtext("ObjectSize")} == {str(len(data))}, "its size is not that of its parts")
        self.check_checksums([read.body for read in reads], data)
        self.has_digest = self.check_parts(reads)

    def get(self, query=None, headers=None):
        return self.key.must("GET", self.query | (query or {}), self.headers | (headers or {}))

    def demand(self, holds, fault):
        if not holds:
            self.faults.append(fault)

    def check_parts(self, reads):
        """Returns whether the ETag is the digest that S3 prescribes."""
        pieces = [read.body for read in reads]
        self.demand(self.key.call("HEAD", self.query | {"partNumber": str(len(reads) + 1)}, self.headers).status == 416, "it has a part too many")
        if self.parts:
            self.demand([size for _, size, _ in self.parts] == [len(piece) for piece in pieces], "its parts have other sizes than it lists")
            self.demand({read.headers.get("x-amz-mp-parts-count") for read in reads} == {str(len(reads))}, "x-amz-mp-parts-count is wrong")
        if not self.parts:
            return self.etag == hashlib.md5(pieces[0]).hexdigest()
        return self.etag == hashlib.md5(b"".join(hashlib.md5(piece).digest() for piece in pieces)).hexdigest() + f"-{len(pieces)}"

    def check_checksums(self, pieces, data):
        for (number, _, checksum), piece in zip(self.parts, pieces, strict=False):
            self.demand(not checksum or is_checksum(self.judge, *checksum, piece), f"the checksum of part {number} is wrong")
        if not self.checksum:
            return
        algorithm, (value, _, count) = self.checksum[0], self.checksum[1].partition("-")
        self.demand(checksum_in(self.attributes.find("Checksum")) == (algorithm, value), "GetObjectAttributes has another checksum")
        covered = data
        if self.is_composite or count:
            sums = [base64.b64decode(checksum[1]) for _, _, checksum in self.parts if checksum]
            if not self.is_composite or count != str(len(sums)):
                self.faults.append(f"its checksum names {count or 'some'} parts, and it has {len(sums)} with a checksum")
                return
            covered = b"".join(sums)
        self.demand(is_checksum(self.judge, algorithm, value, covered), "its checksum is wrong")


def is_private(key):
    """No S3 request shows the mark while the bucket is private, but a sidecar does."""
    file = key.site.directory / "marked"
    key.site.must("cp", "--sidecar", "--ciphertext", f"catena:{key}", file)
    sidecar = file.with_suffix(".catena-meta")
    return sidecar.exists() and "acl: private" in sidecar.read_text().splitlines()


def is_refused(row, source):
    return (row["encryption"] == "refused" and source.encryption) or (row["encryption"] == "only SSE-S3" and source.encryption == "SSE-C")


def is_reported(row, source):
    return not source.is_marker and bool(is_refused(row, source) or (row["ACL"] == "reported" and source.facts["ACL"] != ABSENT["ACL"]))


def unsoundness(source, copy):
    """An ETag may be something else than the digest if it cannot be taken for one, or if the source's is like that."""
    is_opaque = re.fullmatch(DERIVED_ETAG, copy.etag) or (not source.has_digest and not source.parts) or (
        copy.encryption and copy.etag.partition("-")[2] == (str(len(copy.parts)) if copy.parts else ""))
    return copy.faults + ([] if copy.has_digest or is_opaque else [f"its ETag does not fit its bytes and its {len(copy.parts)} parts"])


def differences(row, source, copy, is_versioned, added_metadata):
    """How the copy of a version breaks the row."""
    if source.is_marker != copy.is_marker:
        return ["a delete marker in place of a version" if copy.is_marker else "a version in place of a delete marker"]
    pairs = {"time is kept": (copy.entry["LastModified"] == source.entry["LastModified"],
                              row["time"] == "yes" or (row["time"] == "unversioned" and not is_versioned))}
    faults = []
    if not source.is_marker:
        faults = unsoundness(source, copy)
        pairs |= {name: (copy.facts[name], ABSENT[name] if row.get(name) in ("no", "reported") else value) for name, value in source.facts.items()}
        pairs["metadata"] = {name: value for name, value in copy.metadata.items() if name not in added_metadata}, source.metadata
        pairs["encryption"] = copy.encryption, source.encryption and {"no": None, "as SSE-S3": "SSE-S3"}.get(row["encryption"], source.encryption)
        if row["parts"] == "yes":
            pairs["parts"] = copy.parts, source.parts
            pairs |= {"ETag": (copy.etag, source.etag)} if source.has_digest or source.encryption else {}
            pairs |= {"checksum": (copy.checksum, source.checksum)} if source.checksum else {}
        elif len(source.parts) > 1 and not source.encryption:
            pairs["parts are kept"] = copy.parts == source.parts, False
    return faults + [f"{name} not kept" if name in ("parts", "ETag", "checksum") else f"{name}: {found} instead of {wanted}"
                     for name, (found, wanted) in pairs.items() if found != wanted]
