"""Counts the results of ctest. Each test is counted once: as passed, failed or skipped.

A test skips itself with exit status 77, after a line "SKIPPED: reason". A test that prints such a line and succeeds has
skipped a part of itself, and counts as skipped too.
"""

import json
import re
from dataclasses import asdict, dataclass, field
from xml.etree import ElementTree

NO_REASON = "it gives no reason"


@dataclass(frozen=True)
class Result:
    step: str
    name: str
    failure: str = ""  # how it failed
    skips: tuple[str, ...] = ()  # why it, or parts of it, did not run
    is_partial: bool = False


def reasons_in(output):
    reasons = re.findall(r"^(?:SKIPPED|skipped): (.+)$", output, re.M)
    of_unittest = re.findall(r"\.\.\. skipped ['\"](.+)['\"]$", output, re.M)
    if not of_unittest and re.search(r"^OK \(.*skipped=", output, re.M):
        of_unittest = ["unittest gives its reasons only with -v"]
    return tuple(dict.fromkeys(reasons + of_unittest))


def read_junit(step, path):
    """The results in a file that `ctest --output-junit` wrote."""
    results = []
    for case in ElementTree.parse(path).getroot().iter("testcase"):
        name, status = case.get("name"), case.get("status")
        reasons = reasons_in(case.findtext("system-out", ""))
        message = next((child.get("message") for child in case if child.get("message")), "Failed")
        if status == "run":
            results.append(Result(step, name, skips=reasons, is_partial=True))
        elif status == "disabled":
            results.append(Result(step, name, skips=("it is disabled",)))
        elif status == "notrun" and message.startswith("SKIP_"):
            results.append(Result(step, name, skips=reasons or (NO_REASON,)))
        else:  # ctest also files a missing program and a failed fixture under "skipped"
            results.append(Result(step, name, failure=message))
    return results


def save_results(results, path):
    path.write_text(json.dumps([asdict(result) for result in results]))


def load_results(path):
    """What save_results wrote. A run that did not get that far has failed."""
    try:
        return [Result(**(fields | {"skips": tuple(fields["skips"])})) for fields in json.loads(path.read_text())]
    except (OSError, ValueError):
        return [Result("the earlier run", str(path), failure="it ended without results")]


def read_expected(path):
    """[(expression for the test's name, expression for the reason)]"""
    lines = [line for line in path.read_text().splitlines() if line.strip() and not line.startswith("#")]
    return [tuple(re.compile(part) for part in line.split(maxsplit=1)) for line in lines]


@dataclass
class Tally:
    expected: list
    is_strict: bool = False  # a skip that is not expected is a failure
    results: list[Result] = field(default_factory=list)

    def is_expected(self, name, reason):
        return any(test.fullmatch(name) and why.fullmatch(reason) for test, why in self.expected)

    def failure_of(self, result):
        if self.is_strict and not all(self.is_expected(result.name, reason) for reason in result.skips):
            return "skipped, and tests/runner/expected_skips.txt does not expect that"
        return result.failure

    def count(self, results):
        failed = sum(1 for result in results if self.failure_of(result))
        skipped = sum(1 for result in results if result.skips and not self.failure_of(result))
        return len(results) - failed - skipped, failed, skipped

    def line(self, results):
        return "{} passed, {} failed, {} skipped".format(*self.count(results))

    def is_good(self):
        """Nothing failed, and something was checked."""
        has_run = any(result.is_partial or not result.skips for result in self.results)
        return has_run and self.count(self.results)[1] == 0

    def report(self):
        skipped, failed = [], []
        for result in self.results:
            for reason in result.skips:
                part = ", in part" if result.is_partial else ""
                remark = "" if self.is_expected(result.name, reason) else " (NOT EXPECTED)"
                skipped.append(f"  {result.step}: {result.name}{part}: {reason}{remark}")
            if failure := self.failure_of(result):
                failed.append(f"  {result.step}: {result.name} ({failure})")
        sections = [[title, *lines] for title, lines in (("skipped:", skipped), ("failed:", failed)) if lines]
        return "\n\n".join([*map("\n".join, sections), self.line(self.results)])
