"""The first fault of a cell with two, and what must hold until redundancy is back (README.md)."""

import random
import re
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from content import PLAIN, PULSE, SIZES, SNAPSHOT, VERSIONED, is_among
from oracle import Oracle, Wrong, headline
from system import Failure, insist, require

BALLAST_OBJECTS, BALLAST_BYTES = 24, 4 << 20  # at the lowest repair-rate, a rebuild takes about a minute
WRITE_SECONDS = 10
SLOW_READS = 3  # of one bad sector, for which a write may wait in addition
PULSE_KEYS = 16  # enough to meet every chain
PULSE_SECONDS = 0.1
FILL_SHARE, COMPARISON_SHARE = 1.1, 0.1  # of a disk's data: what may be copied to fill one, and for each damage


def add_ballast(cluster):
    """In a run of its own, so that it lies in files that are neither the oldest nor the newest, and are never damaged."""
    cluster.start()
    cluster.await_health()
    for number in range(BALLAST_OBJECTS):
        value = random.Random(number).randbytes(BALLAST_BYTES)
        insist(lambda number=number, value=value: cluster.s3.put(PULSE, f"ballast-{number}", value), 60)
    cluster.await_coding()
    cluster.await_health()
    cluster.stop()


def begin(cluster, first_fault):
    """The last host loses its power. For a rebuild, it returns with its last disk empty."""
    host = cluster.hosts[-1]
    if first_fault == "rebuild":
        insist(lambda: cluster.must("admin", "set", "repair-rate", "1MiB"), cluster.patience)
    cluster.say(f"first fault: {first_fault}")
    cluster.kill([host])
    cluster.console = cluster.hosts[-2]
    if first_fault == "rebuild":
        insist(lambda: replace(host.directories[-1]), 30)
        cluster.start([host])
        for sign in ["state=rebuilding"] if cluster.is_coded else ["reason=new_replica", "event=follows"]:
            insist(lambda sign=sign: require(sign in host.recent_log(), "the new disk is not filled", sign), 60)
    for number in range(PULSE_KEYS):
        insist(lambda number=number: write(cluster, number), 60)
    require(cluster.command("status", "--check")[0] != 0, "status --check passes after the first fault")


def replace(directory):
    shutil.rmtree(directory, ignore_errors=True)
    require(not directory.exists(), "harness: killed processes still write")


def end(cluster, first_fault):
    if first_fault == "rebuild":
        insist(lambda: cluster.must("admin", "set", "repair-rate", "0"), cluster.patience)
    else:
        cluster.start(cluster.hosts[-1:])


def write(cluster, number):
    cluster.s3.put(PULSE, str(number % PULSE_KEYS), b"x")


class DegradedOracle(Oracle):
    def __init__(self, cluster, content, cell, damages, result):
        # Without a host, 4+2 has no margin: a damaged fragment is a piece that no running node has.
        self.in_fragments = [one for one in damages if one.fragments and cell.where.first_fault == "down"]
        super().__init__(cluster, content, {key for one in self.in_fragments for key in one.fragments}, False)
        self.cell = cell
        self.damages = damages
        self.result = result
        self.may_wait = cell.moment == "start" and [one.path.suffix for one in damages] == [".journal"] * 2
        self.is_over = threading.Event()

    def keep_writing(self, seconds):
        number = 0
        while not self.is_over.wait(PULSE_SECONDS):
            number += 1
            start = time.monotonic()
            try:
                insist(lambda number=number: write(self.cluster, number), seconds)
            except Failure as failure:
                raise Failure("a write waits too long", failure) from failure
            finally:
                self.result["write_wait"] = max(self.result.get("write_wait", 0), round(time.monotonic() - start, 1))

    def list_damage(self):
        """Every piece is intact on a node that runs or will return, so nothing is ever lost."""
        status, damaged = self.cluster.command("admin", "damaged")
        if line := re.search("^LOST .*", damaged, re.MULTILINE):
            raise Wrong("something is called lost that is not", line[0])
        return status, damaged

    def require_served(self):
        self.cluster.restart_ended()
        self.unread = set(errors := self.read(self.unread))
        code, damaged = self.list_damage()
        check, status = self.cluster.command("status", "--check")
        require(check != 0 or not errors and self.cell.where.first_fault == "rebuild", "status --check passes", status)
        for item, error in errors.items():
            require(is_among(item, self.at_risk), "an intact object cannot be read", f"{error} {headline(status)}")
            require(code == 8 and re.search(f"^UNREADABLE .*{item[1]} .*waits for node", damaged, re.MULTILINE),
                    "an unreadable object is not reported", error)
        # A sector has the end of one fragment and the start of the next.
        require(self.cell.fault in ("truncate", "missing") or len({key for _, key, _ in errors}) <= 2 * len(self.in_fragments),
                "a bad sector costs more than its objects", sorted(errors))
        for bucket in (PLAIN, VERSIONED, SNAPSHOT):
            self.list(bucket)

    def require_scrubbed(self, node):
        self.cluster.restart_ended()
        status, output = self.cluster.finish(self.cluster.spawn("admin", "scrub", node, "--wait"))
        self.list_damage()
        # The other disk of its host may have restored the write floor before the node was back (R197).
        left = re.findall("^ +DAMAGE .*", output, re.MULTILINE)
        is_replaced = left and all("-- a stale replica" in line for line in left) and "NOT REBUILT" not in output
        require(status in (0, 9) or status == 8 and (self.at_risk or is_replaced), "a survivor is not repaired", output)

    def require_ready(self):
        self.cluster.restart_ended()
        for one in self.damages:
            require(one.host.has_been_ready(), "a host is not ready", f"host {one.host.number}: {one.host.last_complaint()}")

    def serve_and_repair(self, nodes, patience):
        """Reads come first, because nobody orders a scrub for them."""
        self.unread = self.content.items_to_read()
        insist(self.require_served, patience)
        for node in nodes:
            insist(lambda node=node: self.require_scrubbed(node), patience)
        self.unread = self.content.items_to_read()
        insist(self.require_served, patience)

    def endure(self, nodes, slow_seconds):
        """False: both survivors have a damaged WAL, and the cluster says that it waits for an operator."""
        allowance = SLOW_READS * slow_seconds * len(self.damages) if self.cell.fault == "slow" else 0
        with ThreadPoolExecutor(1) as pool:
            try:
                insist(self.require_ready, self.cluster.patience + allowance)
                writer = pool.submit(self.keep_writing, WRITE_SECONDS + allowance)
                self.serve_and_repair(nodes, self.cluster.patience + allowance)
            except Failure:
                status, damaged = self.list_damage()
                if not (self.may_wait and status == 8 and re.search("^WAITING +chain", damaged, re.MULTILINE)):
                    raise
                self.result["commands"] = ["waits for an operator"]
                return False
            finally:
                self.is_over.set()
        writer.result()
        return True

    def require_little_copied(self, disk_bytes):
        by_host = insist(lambda: [host.copied_bytes() for host in self.cluster.hosts], self.cluster.patience)
        copied = sum(by_host)
        self.result["copied"] = round(copied / disk_bytes, 2)
        allowed = FILL_SHARE * disk_bytes if self.cell.where.first_fault == "rebuild" else 0
        for one in self.damages:
            allowed += COMPARISON_SHARE * disk_bytes + sum(SIZES[key[-5:]] for key in one.held if key != SNAPSHOT)
        require(copied <= allowed, "too much is copied", f"{by_host} bytes to the hosts, {allowed:.0f} allowed")
