"""What can happen to a host's directory, and the damage that a cell does."""

import os
import random

import files
from disks import SECTOR
from system import Failure, require

FAULTS = ("eio", "flip", "zeros", "truncate", "missing", "slow")
SECTOR_FAULTS = ("eio", "zeros", "slow")
AGES = {"oldest": 0, "newest": -1}


def places_for(fault, places):
    if fault == "missing":
        return {"whole": 0}
    if fault in SECTOR_FAULTS:  # one for each sector
        sectors = {offset // SECTOR: name for name, offset in reversed(places.items())}
        return {name: offset for name, offset in places.items() if name in sectors.values()}
    return places


def survey(directory):
    """KIND/AGE/FAULT/PLACE for all that can happen to the directory as it is now."""
    return [f"{kind}/{age}/{fault}/{place}" for kind, paths in files.kinds(directory).items()
            for age in list(AGES)[-len(paths):] for places in [files.places(paths[AGES[age]])]
            for fault in FAULTS for place in places_for(fault, places)]


class Damage:
    """One fault in one file. `held` has the keys of which it can destroy a piece, and `at_risk` those that it can cost."""

    def __init__(self, host, kind, path, fault, place, content):
        self.host, self.kind, self.path, self.fault = host, kind, path, fault
        data = path.read_bytes()
        # A running host's file may have grown or shrunk since the survey.
        self.offset = files.places(path).get(place, len(data) // 2) if fault != "missing" else 0
        self.start = self.offset // SECTOR * SECTOR
        self.end = max(len(data), 1) if fault in ("truncate", "missing") else self.start + SECTOR
        start = self.start if fault in SECTOR_FAULTS or host.disk.file_system == "btrfs" else self.offset
        end = self.offset + 1 if fault == "flip" and host.disk.file_system != "btrfs" else self.end
        self.held = files.keys_held(path, data, start, end, content)
        self.fragments = files.keys_of_fragments(kind, content) if len(host.disks) > 1 else set()
        self.held |= self.fragments
        self.at_risk = self.held | files.keys_behind(path, data, start)

    def __str__(self):
        return f"host {self.host.number}: {self.fault} at {self.offset} of {self.path.relative_to(self.host.directory)}"

    def overlaps(self, other):
        return self.kind == other.kind and self.start < other.end and other.start < self.end

    def inflict(self, slow_seconds):
        disk = self.host.disk
        if self.fault == "missing":
            self.path.unlink()
        elif self.fault == "truncate":
            os.truncate(self.path, self.offset)
        elif (sector := disk.sector_of(self.path, self.offset)) is None:
            return
        elif self.fault in ("eio", "slow"):
            disk.make_unreadable(sector, slow_seconds if self.fault == "slow" else 0)
        elif self.fault == "zeros":
            disk.write(sector, bytes(SECTOR))
        else:
            data = bytearray(disk.read(sector))
            data[self.offset % SECTOR] ^= 4
            disk.write(sector, data)


def elsewhere(cell, host, others, content):
    """The same fault on one more host: in the same kind of file if it has room, else in another of the same process."""
    found = files.kinds(host.directory)
    rng = random.Random(f"{cell} {host.number}")
    kinds = rng.sample(sorted(found), len(found))
    kinds.sort(key=lambda kind: (kind != cell.kind, kind.split("/")[0] != cell.kind.split("/")[0]))
    for kind in kinds:
        path = found[kind][AGES[cell.age]]
        places = list(places_for(cell.fault, files.places(path)))
        for place in rng.sample(places, len(places)):
            damage = Damage(host, kind, path, cell.fault, place, content)
            is_last = len(others) == cell.where.damaged - 1
            if not any(map(damage.overlaps, others)) and not (is_last and damage.held.intersection(*(one.held for one in others))):
                return damage
    raise Failure("harness: no damage leaves every piece intact")


def choose(cell, hosts, content):
    paths = files.kinds(hosts[0].directory).get(cell.kind)
    require(paths, "harness: the host has no such file")
    chosen = [Damage(hosts[0], cell.kind, paths[AGES[cell.age]], cell.fault, cell.place, content)]
    for host in hosts[1:cell.where.damaged]:
        chosen.append(elsewhere(cell, host, chosen, content))
    return chosen
