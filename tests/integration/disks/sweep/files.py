"""The kinds of files in a host's directory, the places in a file, and the objects that a part of a file could hold."""

import contextlib
import re
import struct
from collections import defaultdict

from content import KEY, SNAPSHOT, is_chunked
from disks import SECTOR
from tables import Table

WAL_HEADER = struct.Struct(">4s4xQ32xQ16x")  # magic, segment, length of the body (base/store/journal/journal.h)
CUT_LIST = b"cuts"  # the record without which a chain cannot tell what a snapshot shows
VALUE_HEADER_BYTES = 1024  # at most, from the start of a record of the value log to the first key in it


def kinds(directory):
    """The files of each kind, oldest first. Names that differ only in numbers are of one kind."""
    found = defaultdict(list)
    for path in sorted(directory.rglob("*")):
        with contextlib.suppress(FileNotFoundError):  # a running host has removed it
            if path.is_file():
                kind = re.sub(r"[0-9a-f]{16}|\d[\d-]*", "N", str(path.relative_to(directory)))
                found[f"{kind}:{Table(path.read_bytes()).family}" if path.suffix == ".sst" else kind].append(path)
    return found


def wal_records(path, data):
    """The start and the end of each. The file may have been used before, so others can follow."""
    records, at = [], 0
    while at + WAL_HEADER.size <= len(data):
        magic, segment, length = WAL_HEADER.unpack_from(data, at)
        if magic != b"CJN1" or segment != int(path.stem, 16):
            break
        records.append((at, at + WAL_HEADER.size + length))
        at = (records[-1][1] + 7) // 8 * 8
    return records


def used_bytes(path, data):
    if path.suffix == ".journal" and (records := wal_records(path, data)):
        return records[-1][1]
    end, zeros = len(data), bytes(SECTOR)
    while data.endswith(zeros, 0, end):
        end -= SECTOR
    return len(data[:end].rstrip(b"\0")) or len(data)


def places(path):
    """Offsets by name. `last` is the last byte that is in use, and `end` lies in what is allocated beyond it."""
    data = path.read_bytes()
    used = used_bytes(path, data)
    if used == 0:
        return {}
    middle = {"early": used // 3, "late": used * 2 // 3} if used > 3 * SECTOR else {"middle": used // 2}
    return {"first": 0} | middle | {"last": used - 1} | ({"end": len(data) - 1} if len(data) - used > SECTOR else {})


def keys_in(data):
    return {key.decode() for key in KEY.findall(data)}


def keys_in_table(path, table, start, end, content):
    blocks = table.data_blocks()
    if table.family == "chunks":  # its records do not name their objects
        return set(filter(is_chunked, content.keys()))
    hit = [index for index, (first, last, _) in enumerate(blocks) if first < end and start < last]
    if not hit or end > blocks[-1][1]:  # the index and the footer stand for all blocks
        hit = range(len(blocks))
    # A lost block is a range that reaches to its neighbours, and may hide newer records for any key in that range.
    low = blocks[hit[0] - 1][2][-1][0] if hit and hit[0] > 0 else b""
    high = blocks[hit[-1] + 1][2][0][0] if hit and hit[-1] + 1 < len(blocks) else b"\xff"
    others = (Table(other.read_bytes()) for other in path.parent.glob("*.sst"))
    records = [(key, value) for other in others if other.family == table.family
               for _, _, records in other.data_blocks() for key, value in records if low <= key <= high]
    snapshot = {SNAPSHOT} if any(key.endswith(CUT_LIST) for key, _ in records) else set()
    return keys_in(b" ".join(map(b"".join, records))) | snapshot


def keys_in_wal(path, data, start, end):
    records = wal_records(path, data)
    hit = [(first, last) for first, last in records if first < end and start < last]
    if not hit:
        return set()
    following = keys_in(data[hit[0][0]:records[-1][1]])  # the record of a chunk comes before that of its object
    return keys_in(data[hit[0][0]:hit[-1][1]]) | set(filter(is_chunked, following))


def keys_held(path, data, start, end, content):
    """The keys of which these bytes of the file could hold a piece. SNAPSHOT stands for all of the snapshot."""
    if path.suffix == ".sst":
        return keys_in_table(path, Table(data), start, end, content)
    if path.suffix == ".journal":
        return keys_in_wal(path, data, start, end)
    if path.suffix == ".seg":
        return keys_in(data[max(start - VALUE_HEADER_BYTES, 0):end + VALUE_HEADER_BYTES])
    return set()


def keys_of_fragments(kind, content):
    """Parity does not name its object. The fragments of a short last chunk are too small for the value log."""
    if kind.endswith(".sst:chunks"):
        return {key for key in content.keys() if key.endswith("large")}
    return set(filter(is_chunked, content.keys())) if kind.endswith(".seg") else set()


def keys_behind(path, data, start):
    """A node cannot apply what follows a hole in its WAL."""
    if path.suffix != ".journal":
        return set()
    later = [other.read_bytes() for other in path.parent.glob("*.journal") if other.name > path.name]
    return keys_in_wal(path, data, start, len(data)).union(*map(keys_in, later))
