"""What must hold after any damage (README.md).

Wrong ends a cell immediately. A Failure is a state that the cluster may still leave, until the patience is used up.
"""

import re
import subprocess
import time

from content import PLAIN, SNAPSHOT, VERSIONED, is_among
from system import Failure, insist, require, slowdown

OFFER = re.compile(r"catena admin (give-up|chain-restart-from)(?: (\d+|all))?")
STANDING_ADVICE = re.compile(r"(as a last resort|if its disk is lost permanently): .*")  # of any chain that is down
OFFER_SECONDS = 2  # an operator does not follow advice that a start shows in passing
ERRORS_MAX = 12  # beyond the bound, after which a pass ends: each may take a timeout
SCRUB_ENDED = (0, 8, 9)


class Wrong(Exception):
    def __init__(self, reason, detail):
        super().__init__(reason)
        self.failure = Failure(reason, detail)


def describe(item):
    return "/".join(item).rstrip("/")


def headline(status):
    return " ".join(line for line in status.splitlines() if not line.startswith(("cluster", "features", "writes", "tls", "hosts")))


class Oracle:
    def __init__(self, cluster, content, at_risk, is_table):
        """`at_risk` has the keys that may be lost: none if there is redundancy. `is_table`: an SST file is damaged."""
        self.cluster = cluster
        self.content = content
        self.at_risk = at_risk
        self.may_need_operator = bool(at_risk) or not is_table
        self.is_redundant = len(cluster.hosts) > 1
        self.commands = {}  # what the operator has run, by chain
        self.offered_at = None
        self.has_read = False
        self.unread = set()
        self.lost = set()
        self.scrub = None
        self.scrub_status = None

    # ---- answers ----

    def may_be(self, item, state):
        """Whether the operator has accepted this outcome for the item."""
        if not is_among(item, self.at_risk) or not self.commands:
            return False
        # Without its newest version, a key shows the one before.
        may_be_older = "chain-restart-from" in self.commands.values() or item[0] == VERSIONED
        return state is None or may_be_older and state in self.content.histories.get(item, [])

    def judge(self, item, state):
        if state == self.content.expected(item) or self.may_be(item, state):
            return
        when = f" after {'/'.join(set(self.commands.values()))}" if self.commands else ""
        if state is None:
            raise Wrong(f"a stored object is not found{when}", describe(item))
        if state in self.content.histories[item]:
            raise Wrong(f"a deleted or overwritten value is back{when}", describe(item))
        raise Wrong("wrong bytes", describe(item))

    def read(self, items):
        """Returns the items that gave no answer, with their errors."""
        errors = {}

        def read_one(item):
            if sum(not is_among(failed, self.at_risk) for failed in list(errors)) >= ERRORS_MAX:
                errors[item] = "not tried"
                return
            try:
                self.judge(item, self.cluster.s3.get(item))
            except Failure as failure:
                errors[item] = failure.detail

        list(self.cluster.s3.pool.map(read_one, sorted(items, key=lambda item: (item[0] == SNAPSHOT, item))))
        self.cluster.say(f"read {len(items)} items, {len(errors)} errors {list(errors.values())[:3]}")
        return errors

    def list(self, bucket):
        shown = self.cluster.s3.list(bucket)
        stored = {item for item in self.content.histories if item[0] == bucket and self.content.expected(item)}
        for item in sorted(stored - shown):
            if not self.may_be(item, None):
                raise Wrong("a listing is short without an error", describe(item))
        for item in sorted(shown - stored):
            if not any(self.may_be(item, state) for state in self.content.histories.get(item, []) if state):
                raise Wrong("a listing shows a deleted object", describe(item))

    def is_touched(self, bucket):
        return any(item[0] == bucket and is_among(item, self.at_risk) for item in self.content.histories)

    def look_for_wrong_answers(self):
        self.unread = set(self.read(self.content.items_to_read()))
        for bucket in (PLAIN, VERSIONED, SNAPSHOT):
            try:
                self.list(bucket)
            except Failure as failure:
                self.cluster.say(failure)

    # ---- the operator ----

    def offers(self, status):
        """The command for each chain. The status counts before the log, which may be out of date."""
        damaged = self.cluster.command("admin", "damaged")[1]
        found = OFFER.findall(STANDING_ADVICE.sub("", status) + damaged) or OFFER.findall(self.cluster.hosts[0].recent_log())
        named = {chain: command for command, chain in found if chain}
        if found and not named:
            named = dict.fromkeys(re.findall(r"LOST +chain (\d+) .* records", damaged) or ["all"], found[0][0])
        return {chain: command for chain, command in named.items() if not {chain, "all"} & set(self.commands)}

    def require_local_damage(self):
        """While a range is lost. Keys that are in no table may lie in it without the bound showing that."""
        certain = {item for item in self.content.items_to_read() if not is_among(item, self.at_risk)
                   and (self.content.written_in[item[1]] == 0 or not self.is_touched(item[0]))}
        errors = self.read(certain)
        require(not errors, "a lost range fails reads outside it", next(iter(errors.values()), ""))
        for bucket in (PLAIN, VERSIONED):
            if self.at_risk and not self.is_touched(bucket):
                self.list(bucket)

    def follow_advice(self, status):
        node = re.search(r"^ +(\d+) .* alive ", status, re.MULTILINE)
        offers = self.offers(status) if node else {}
        self.offered_at = (self.offered_at or time.monotonic()) if offers else None
        if not offers or time.monotonic() < self.offered_at + OFFER_SECONDS * slowdown():
            return
        if not self.may_need_operator:
            raise Wrong("a table that holds no object needs an operator", headline(status))
        code, damaged = self.cluster.command("admin", "damaged")
        require(code == 8 and re.search(r"^(LOST|WAITING) +chain", damaged, re.MULTILINE),
                "admin damaged does not say what is at stake", damaged)
        self.look_for_wrong_answers()
        if set(offers.values()) == {"give-up"}:
            self.require_local_damage()
        for chain, command in offers.items():
            self.cluster.must("admin", command, chain, *([] if command == "give-up" else [node[1]]), "--yes")
            self.commands[chain] = command
        self.begin_anew()

    # ---- settling ----

    def begin_anew(self):
        self.unread = self.content.items_to_read()
        self.scrub_status = None
        if self.scrub:
            self.scrub.kill()
            self.scrub.wait()
        self.scrub = None

    def require_scrub(self):
        """It runs in the background, because it may have to wait for the operator."""
        if self.scrub_status not in SCRUB_ENDED:
            self.scrub = self.scrub or self.cluster.spawn("admin", "scrub", "--wait")
            try:
                self.scrub.wait(2 * slowdown())
            except subprocess.TimeoutExpired as error:
                raise Failure("the scrub does not end") from error
            self.scrub_status, output = self.cluster.finish(self.scrub)
            self.scrub = None
            require(self.scrub_status in SCRUB_ENDED, "the scrub fails", output)
            if self.scrub_status != 0:
                self.unread = self.content.items_to_read()

    def require_reported(self, errors):
        damaged = self.cluster.command("admin", "damaged")[1]
        for item in errors:
            # A snapshot says as a whole that it has lost something.
            require(item[1] in damaged or item[0] == SNAPSHOT and self.commands, "a lost object is not reported", errors[item])

    def require_settled(self):
        self.cluster.restart_ended()
        if not self.has_read and self.cluster.hosts[0].has_been_ready():  # before a scrub has found anything
            self.look_for_wrong_answers()
            self.has_read = True
        if not self.is_redundant and "event=ready" in self.cluster.hosts[0].recent_log():  # its node has registered
            check, status = self.cluster.command("status", "--check")
            if check != 0:
                self.follow_advice(status)
        self.cluster.require_health("ready")
        self.require_scrub()
        check, status = self.cluster.command("status", "--check")
        require(check == 0 or not self.is_redundant, "it does not heal", headline(status))
        errors = self.read(self.unread)
        self.unread, self.lost = set(errors), set(errors)
        beyond = [item for item in errors if not is_among(item, self.at_risk)]
        if beyond:
            what = "snapshot" if all(item[0] == SNAPSHOT for item in beyond) else "object"
            raise Failure(f"an undamaged {what} cannot be read", f"{errors[beyond[0]]} {headline(status)}")
        require(not errors or check != 0 or self.commands and {item[0] for item in errors} == {SNAPSHOT},
                "status --check passes while reads fail", next(iter(errors.values()), ""))
        for bucket in (PLAIN, VERSIONED) if self.has_lossy_snapshot() else (PLAIN, VERSIONED, SNAPSHOT):
            self.list(bucket)
        if errors:
            self.require_reported(errors)
        elif not self.has_lossy_snapshot():
            self.require_clean()

    def has_lossy_snapshot(self):
        return bool(self.commands) and (self.is_touched(SNAPSHOT) or self.is_touched(PLAIN))

    def require_clean(self):
        check, status = self.cluster.command("status", "--check")
        require(check == 0, "status --check fails although nothing is lost", headline(status))
        self.cluster.require_health("replicated")
        if self.scrub_status != 0:
            self.scrub_status = None
            self.scrub_status, output = self.cluster.command("admin", "scrub", "--wait")
            require(self.scrub_status == 0, "every scrub finds damage again", output)

    def settle(self, reads_first):
        """Until the cluster has healed, or has confined and reported its loss."""
        self.begin_anew()
        self.has_read = not reads_first
        commands = len(self.commands)
        try:
            insist(self.require_settled, self.cluster.patience)
        except Failure:
            if len(self.commands) == commands:
                raise
            insist(self.require_settled, self.cluster.patience)  # the operator's command starts the time again

    def require_writable(self):
        """New writes work. Removing what is lost ends the alarm."""
        cluster, content = self.cluster, self.content
        lost_keys = {key for _, key, _ in self.lost}
        written = content.write_round(cluster.s3, cluster.patience, lost_keys)
        insist(lambda: require(not self.read(written), "new objects cannot be read"), cluster.patience)
        if not self.lost and not self.has_lossy_snapshot():
            return
        insist(lambda: cluster.must("snapshot", "rm", PLAIN, "then"), cluster.patience)
        for bucket, key, version in self.lost:
            if bucket == PLAIN or version:
                parameters = {"versionId": version} if version else None
                insist(lambda item=(bucket, key, parameters): cluster.s3.request("DELETE", *item), cluster.patience)
        self.scrub_status = None
        try:
            insist(self.require_clean, cluster.patience)
        except Failure as failure:
            raise Failure("the alarm outlasts the lost objects", failure) from failure
