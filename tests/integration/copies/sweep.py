"""Chooses and runs the cells of the sweep (README.md). Start it with sweep.sh."""

import argparse
import collections
import contextlib
import copy
import itertools
import random
import re
import shutil
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import kinds
import oracle
import ways
from sites import S3, Fuse, Site

SAMPLED_RUNS = 2
KINDS_SHOWN = 6
SHORT_MESSAGE_BYTES = 4096
DEFAULT_ENCRYPTION = (b"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
                      b"</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>")


class Source:
    """A bucket with every kind of object, and what was seen of each version before any copy."""

    def __init__(self, world, site, is_versioned, before_writes):
        self.site, self.is_versioned = site, is_versioned
        self.bucket = site.make_bucket(world.new_name(), is_versioned)
        before_writes(site)
        self.keys = kinds.fill(site, self.bucket, is_versioned, world.checksum_kinds, world.options.sample)
        self.listing = oracle.versions(site, self.bucket)
        self.seen = {kind: [world.original(key, entry) for entry in self.listing[key.name]] for kind, key in self.keys.items()}
        faults = {kind: seen.faults for kind, history in self.seen.items() for seen in history if seen.faults}
        assert not faults, f"the originals are not sound: {faults}"

    def release(self):
        for key in self.keys.values():
            key.release()


class World:
    def __init__(self, options, stack):
        self.options, self.work, self.copy_object = options, options.work, options.copy_object.resolve()
        self.scratch, self.ports = self.work / "scratch", options.ports.split()
        self.numbers, self.shared, self.originals = itertools.count(), {}, {}
        self.near = stack.enter_context(Site(options.programs, self.work / "near", self.ports[:4 if options.sample is None else 2]))
        self.far = stack.enter_context(Site(options.programs, self.work / "far", self.ports[4:6]))
        with ThreadPoolExecutor() as pool:
            list(pool.map(Site.start, [self.near, self.far]))
        self.checksum_kinds = kinds.checksum_kinds(self.far)

    def original(self, key, entry):
        """Each source is written alike, so a version is read only the first time."""
        identity = key.name, entry.get("ETag")
        if identity not in self.originals:
            self.originals[identity] = oracle.Seen(key, entry, self.far)
        seen = copy.copy(self.originals[identity])
        seen.entry = entry
        return seen

    def new_name(self):
        return f"bucket-{next(self.numbers)}"

    @contextlib.contextmanager
    def source(self, way, is_versioned):
        """The ways that only read share one."""
        self.scratch.mkdir()
        if way.own_site:
            nodes, replicas = way.own_site
            with Site(self.options.programs, self.scratch / "site", self.ports[6:7 + nodes], replicas) as site:
                yield Source(self, site.start(), is_versioned, way.before_writes)
        elif way.changes_source:
            source = Source(self, self.near, is_versioned, way.before_writes)
            yield source
            source.release()
        else:
            if is_versioned not in self.shared:
                self.shared[is_versioned] = Source(self, self.near, is_versioned, way.before_writes)
            yield self.shared[is_versioned]
        shutil.rmtree(self.scratch)


class Run:
    """One way copies one bucket. `faults` has a list for each kind, and under "run" what belongs to none."""

    def __init__(self, world, way, row, source):
        self.world, self.way, self.row, self.source = world, way, row, source
        self.faults = {kind: [] for kind in ["run", *source.keys]}

    def current(self, listing, key):
        entries = listing.get(key.name)
        return entries[0] if entries and not entries[0]["is_marker"] else None

    def listings(self):
        """Of the target, and of the source if objects leave it. The source is listed first, so that an object that moves
        meanwhile is in one of them."""
        way = self.way
        sources = oracle.versions(way.site, self.source.bucket) if way.moves else None
        return oracle.versions(way.target_site, way.bucket), sources

    def faults_of_current(self, kind, target, entry):
        originals = [seen for seen in self.source.seen[kind] if not seen.is_marker]
        found = oracle.Seen(target, entry, self.world.far)
        same = [seen for seen in originals if seen.facts["bytes"] == found.facts["bytes"]]
        is_mistake = self.way.is_in_place and found.facts["bytes"][0] == len(ways.MISTAKE)
        faults = oracle.unsoundness(same[0], found) if same else [] if is_mistake else ["it has other bytes"]
        # A request that was sent before the kill may have replaced the object while it was being read.
        newer = self.current(self.listings()[0], target) if faults else None
        return self.faults_of_current(kind, target, newer) if newer not in (None, entry) else faults

    def check_after_kill(self):
        if self.way.own_site and self.way.target_site.s3.call("HEAD", self.way.bucket).status == 404:
            return
        targets, sources = self.listings()
        for kind, key in self.source.keys.items():
            target = self.way.target(key)
            if entry := self.current(targets, target):
                self.faults[kind] += [f"after the kill: {fault}" for fault in self.faults_of_current(kind, target, entry)]
            elif self.way.moves and not self.source.seen[kind][0].is_marker and not self.current(sources, key):
                self.faults[kind].append("after the kill: it has neither name")

    def is_refused(self, kind):
        newest = self.source.seen[kind][0]
        return not newest.is_marker and bool(oracle.is_refused(self.row, newest))

    def check_kind(self, kind, targets, sources, was_killed):
        way, key, originals = self.way, self.source.keys[kind], self.source.seen[kind]
        target = way.target(key)
        entries, faults = targets.get(target.name, []), []
        if way.moves and bool(self.current(sources, key)) != self.is_refused(kind):
            faults.append("the old name is gone" if self.is_refused(kind) else "the old name is still there")
        has_ended = kind == "ephemeral" and way.row == "snapshot restore"
        if self.is_refused(kind) or has_ended or (originals[0].is_marker and self.row["history"] == "no"):
            return faults + (["it was copied"] if self.current(targets, target) else [])
        if self.row["history"] == "no":
            originals = originals[:1]
            if way.is_in_place or was_killed:  # older versions stay, and a repeated cp adds one
                entries = entries[:1]
        if len(entries) != len(originals):
            return [*faults, f"{len(entries)} versions instead of {len(originals)}"]
        if kind == "private" and oracle.is_private(target) != (self.row["private"] == "yes"):
            faults.append(f"the private mark is {'not ' * (self.row['private'] == 'yes')}kept")
        for original, entry in zip(originals, entries, strict=True):
            faults += oracle.differences(self.row, original, oracle.Seen(target, entry, self.world.far), self.source.is_versioned, way.added_metadata)
        return faults

    def check(self, is_good, was_killed):
        way, source = self.way, self.source
        if way.moves:
            source.release()  # which must not delete what has another name by now
        targets, sources = self.listings()
        for kind in source.keys:
            self.faults[kind] += self.check_kind(kind, targets, sources, was_killed)
        if is_good == any(oracle.is_reported(self.row, history[0]) for history in source.seen.values()):
            self.faults["run"].append("it does not report what it left out" if is_good else f"it failed: {way.errors[-600:]}")
        kind_of = {way.target(key).name: kind for kind, key in source.keys.items()}
        for name in oracle.open_uploads(way.target_site.s3, way.bucket):
            self.faults[kind_of.get(name, "run")].append(f"an upload of {name} is open")
        for name, entries in targets.items():
            if name not in kind_of and name not in source.listing and not name.endswith("/") and not entries[0]["is_marker"]:
                self.faults["run"].append(f"it left {name}")
        if not way.changes_source and not way.own_site and oracle.versions(source.site, source.bucket) != source.listing:
            self.faults["run"].append("it changed the source")


def run_once(world, way, row, is_versioned, is_due):
    """Returns the faults, or None if the run ended before its kill was due; and the bytes that it moved."""
    with world.source(way, is_versioned) as source:
        run = Run(world, way, row, source)
        way.prepare(source)
        if is_due:
            with Fuse(is_due) as fuse:
                way.copy()
            if not fuse.has_blown:
                return None, fuse.bytes
            run.check_after_kill()
            way.errors = ""
        with Fuse() as fuse:
            is_good = way.copy()
        run.check(is_good, bool(is_due))
        if way.target_site in (world.near, world.far):
            way.target_site.catena("rm", "-r", "--versions", way.bucket)  # for the space; locked versions stay
    return run.faults, fuse.bytes


def run_into_encryption(world, way, row, is_versioned):
    """The target has default encryption. Returns the faults."""
    with world.source(way, is_versioned) as source:
        way.prepare(source)
        site = way.target_site
        site.s3.must("PUT", way.bucket, query={"encryption": ""}, body=DEFAULT_ENCRYPTION)
        with Fuse():
            is_good = way.copy()
        faults = {"run": []}
        for kind, key in source.keys.items():
            if source.seen[kind][0].is_marker or source.seen[kind][0].encryption or kind == "ephemeral":
                continue
            answer = way.target(key).call("HEAD")
            found = ("refused" if answer.status == 404 and not is_good else "yes" if "x-amz-server-side-encryption" in answer.headers
                     else "warning" if "default encryption" in way.errors else "no")
            faults[kind] = [f"default encryption: {found} instead of {row['default']}"] * (found != row["default"])
        site.catena("rm", "-r", "--versions", way.bucket)
    return faults


def has_upload(way, observer, _, length):
    """Holds up a request while it looks, but not for long: the listing may be waiting for that very commit."""
    def look():
        with contextlib.closing(S3(way.target_site.s3.url.port)) as s3:
            return oracle.open_uploads(s3, way.bucket)

    with contextlib.suppress(TimeoutError):
        return length < SHORT_MESSAGE_BYTES and observer.submit(look).result(0.2)
    return False


def runs_of(world, way, row, is_versioned):
    """A whole run, one into default encryption, one that is killed in each of some equal sections of its bytes, and one in a
    multipart upload, if it makes any."""
    faults, total = run_once(world, way, row, is_versioned, None)
    yield "whole", faults
    if world.options.sample is None and way.meets_default_encryption and is_versioned == way.buckets[0]:
        yield "into default encryption", run_into_encryption(world, way, row, is_versioned)
    kills, generator = world.options.kills, random.Random(f"{world.options.sample} {way.name} {is_versioned}")
    for section in range(kills):
        limit, faults = 2 * int(total * (section + generator.uniform(0.1, 0.9)) / kills), None
        while faults is None:
            assert limit > 0, f"{way.name} cannot be killed"
            limit //= 2
            faults = run_once(world, way, row, is_versioned, lambda passed, _, limit=limit: passed > limit)[0]
        yield f"killed at {limit} of {total} bytes", faults
    if world.options.sample is None and kills and way.can_open_uploads:
        with ThreadPoolExecutor(1) as observer:
            faults = run_once(world, way, row, is_versioned, partial(has_upload, way, observer))[0]
        if faults:
            yield "killed while an upload is open", faults


def guarded(world, runs):
    """An object that cannot be read at all ends the runs of its way, and not the sweep."""
    try:
        yield from runs
    except AssertionError as error:
        shutil.rmtree(world.scratch, ignore_errors=True)
        yield "broken off", {"run": [str(error)]}


def check_members(world, table, every_way):
    assert table.keys() == {way.row for way in every_way}, f"rows without a way, or the reverse: {table.keys() ^ {way.row for way in every_way}}"
    commands = set(re.findall(r"^  ([a-z]+) ", world.near.must("--help"), re.M))
    unknown = commands - set(ways.NOT_COPYING) - set(re.findall(r"\w+", " ".join(table)))
    assert "cp" in commands and not unknown, f"give {unknown} a row in docs/reference/copies.md, or add it to NOT_COPYING"


def title_of(way, is_versioned):
    return f"{way.name}, {'versioned' if is_versioned else 'unversioned'}"


def choose(options, every_way):
    chosen = [(way, is_versioned) for way in every_way for is_versioned in way.buckets if re.search(options.only, title_of(way, is_versioned))]
    if options.sample is not None:
        cheap = [(way, is_versioned) for way, is_versioned in chosen if not way.own_site and not way.changes_source]
        is_versioned = options.sample % 2 == 1  # so that they share their source
        chosen = random.Random(options.sample).sample([pair for pair in cheap if pair[1] == is_versioned], SAMPLED_RUNS)
    for reason in {way.skip_reason() for way, _ in chosen} - {None}:
        print(f"SKIPPED: {reason}")
    return [pair for pair in chosen if not pair[0].skip_reason()]


def report(title, faults):
    kinds_with = collections.defaultdict(list)
    for kind, texts in faults.items():
        for text in texts:
            kinds_with[text].append(kind)
    print(f"{'WRONG' if kinds_with else 'ok   '} {title}", flush=True)
    for text, names in kinds_with.items():
        print(f"        {text}: {', '.join(names[:KINDS_SHOWN])}{', ...' * (len(names) > KINDS_SHOWN)}", flush=True)


def main():
    parser = argparse.ArgumentParser(prog="sweep.sh")
    for name in "programs", "copy_object", "work":
        parser.add_argument(name, type=Path)
    parser.add_argument("ports")
    parser.add_argument("--sample", type=int, metavar="SEED", help="only two ways, each killed once, on some kinds and without coding")
    parser.add_argument("--only", default="", metavar="PATTERN", help="only the runs whose title matches")
    parser.add_argument("--kills", type=int, help="killed runs of each way and bucket (default: 3)")
    options = parser.parse_args()
    if options.kills is None:
        options.kills = 3 if options.sample is None else 1
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    table, cells, wrong, began = oracle.read_table(), 0, 0, time.monotonic()
    with contextlib.ExitStack() as stack:
        world = World(options, stack)
        every_way = ways.all_ways(world)
        check_members(world, table, every_way)
        for way, is_versioned in choose(options, every_way):
            for how, faults in guarded(world, runs_of(world, way, table[way.row], is_versioned)):
                report(f"{time.monotonic() - began:4.0f} s  {title_of(way, is_versioned)}, {how}", faults)
                cells += len(faults)
                wrong += sum(map(bool, faults.values()))
    print(f"{cells} cells, {wrong} wrong")
    sys.exit(wrong > 0 or cells == 0)


if __name__ == "__main__":
    main()
