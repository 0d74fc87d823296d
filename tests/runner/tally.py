"""Counts the results of ctest. Each test is counted once: as passed, failed or skipped.

A test skips itself with exit status 77, after a line "SKIPPED: reason". A test that prints such a line and succeeds has
skipped a part of itself, and counts as skipped too.
"""

import json
import re
from dataclasses import asdict, dataclass, field

NO_REASON = "it gives no reason"
NOT_RUN = "Not Run"  # as ctest calls a test whose program is missing, or whose fixture has failed


@dataclass(frozen=True)
class Result:
    step: str
    name: str
    failure: str = ""  # how it failed
    skips: tuple[str, ...] = ()  # why it, or parts of it, did not run
    is_partial: bool = False
    earlier_failures: int = 0  # in the release tier, on the same commit

    @classmethod
    def of(cls, fields):
        """The reverse of asdict, after JSON."""
        return cls(**(fields | {"skips": tuple(fields["skips"])}))

    def has_run(self):
        return self.is_partial or not self.skips


def reasons_in(output):
    reasons = re.findall(r"^(?:SKIPPED|skipped): (.+)$", output, re.M)
    of_unittest = re.findall(r"\.\.\. skipped ['\"](.+)['\"]$", output, re.M)
    if not of_unittest and re.search(r"^OK \(.*skipped=", output, re.M):
        of_unittest = ["unittest gives its reasons only with -v"]
    return tuple(dict.fromkeys(reasons + of_unittest))


def result_of(step, name, status, output):
    """From the status that ctest prints."""
    reasons = reasons_in(output)
    if status == "Passed":
        return Result(step, name, skips=reasons, is_partial=True)
    if status == "Not Run (Disabled)":
        return Result(step, name, skips=("it is disabled",))
    if status == "Skipped":
        return Result(step, name, skips=reasons or (NO_REASON,))
    return Result(step, name, failure=status or "Failed")


def follow(step, lines):
    """Reads the output of `ctest --verbose`, and yields (result, ctest's line about it, the test's output) as each test ends.

    ctest puts the test's number before each line of a test's output, so no test can imitate a result.
    """
    outputs, remarks = {}, []
    for line in lines:
        if output := re.match(r"(\d+): ", line):
            outputs.setdefault(output[1], []).append(line[output.end() :])
        elif end := re.match(r" *\d+/\d+ Test +#(\d+): (\S+) \.+[ *]*(.*?) *([\d.]+ sec)?$", line):
            text = "".join(outputs.pop(end[1], []))
            yield result_of(step, end[2], end[3], text), line, "".join(remarks[-3:]) if end[3] == NOT_RUN else text
        else:
            remarks.append(line)


def save_results(results, path):
    path.write_text(json.dumps([asdict(result) for result in results]))


def load_results(path):
    """What save_results wrote. A run that did not get that far has failed."""
    try:
        return [Result.of(fields) for fields in json.loads(path.read_text())]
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

    def is_settled(self, result):
        """Whether the release tier need not run its test again."""
        return result.has_run() and not self.failure_of(result)

    def count(self, results):
        failed = sum(1 for result in results if self.failure_of(result))
        skipped = sum(1 for result in results if result.skips and not self.failure_of(result))
        return len(results) - failed - skipped, failed, skipped

    def line(self, results):
        return "{} passed, {} failed, {} skipped".format(*self.count(results))

    def is_good(self):
        """Nothing failed, and something was checked."""
        return any(result.has_run() for result in self.results) and self.count(self.results)[1] == 0

    def report(self):
        skipped, repeated, failed = [], [], []
        for result in self.results:
            for reason in result.skips:
                part = ", in part" if result.is_partial else ""
                remark = "" if self.is_expected(result.name, reason) else " (NOT EXPECTED)"
                skipped.append(f"  {result.step}: {result.name}{part}: {reason}{remark}")
            if failure := self.failure_of(result):
                failed.append(f"  {result.step}: {result.name} ({failure})")
            elif result.earlier_failures:
                repeated.append(f"  {result.step}: {result.name} (earlier failures: {result.earlier_failures})")
        titled = (("skipped:", skipped), ("passed only on a rerun:", repeated), ("failed:", failed))
        sections = [[title, *lines] for title, lines in titled if lines]
        return "\n\n".join([*map("\n".join, sections), self.line(self.results)])
