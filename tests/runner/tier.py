"""The release tier: which tests it takes from each part of --long, and the journal that lets it resume."""

import hashlib
import json
import re
import subprocess
from dataclasses import asdict, dataclass, replace

import tree
from plan import Step
from tally import NOT_RUN, Result


class Refused(Exception):
    """The tier cannot start or go on. The text says why, and what to do."""


@dataclass(frozen=True)
class Test:
    preset: str
    name: str


def seed_of_version(source):
    """60102 for 6.1.2. All attempts at one release get the same sample, and the next release gets another."""
    header = (source / "client/include/catena.h").read_text()
    major, minor, patch = (int(re.search(rf"#define CATENA_VERSION_{word} (\d+)", header)[1]) for word in ("MAJOR", "MINOR", "PATCH"))
    return major * 10000 + minor * 100 + patch


def sample(names, count, seed):
    """A test's chance hardly depends on which other tests exist."""
    return sorted(names, key=lambda name: hashlib.sha1(f"{seed} {name}".encode()).digest())[:count]


def choose(part, directory_of, seed):
    """{test: its step} for one part, with the fixtures of these tests."""
    chosen = {}
    for step in part.release:
        build = directory_of(step.preset)
        names = tree.tests_of(build, step.selection, with_fixtures=False)
        if not names:
            raise Refused(f"'{step.selection}' selects no test in {build}. Correct tests/runner/plan.py.")
        for name in tree.tests_of(build, tree.exactly(sample(names, step.sample, seed))):
            chosen.setdefault(Test(step.preset, name), step)
    return chosen


def batches(tests, cores):
    """Steps for {test: its step}. Tests of all parts share one run of ctest if they can, so that few runs end on idle cores."""
    groups = {}
    for test, step in tests.items():
        groups.setdefault((test.preset, step.parallel(cores)), (step, []))[1].append(test.name)
    # The tests that wait most come first: the other trees are built meanwhile.
    order = sorted(groups.items(), key=lambda item: (item[0][0] != "release", -item[0][1]))
    return [Step(f"{preset}, {count} at a time", preset, tree.exactly(names), step.parallel) for (preset, count), (step, names) in order]


class Journal:
    """Every result of the tier for one commit and seed, as lines of JSON. A result is written as soon as its test ends."""

    def __init__(self, source, seed):
        self.source = source
        self.commit = self.git("rev-parse", "HEAD")
        self.check_checkout()
        self.path = source / "build/release-tier" / f"{self.commit}-{seed}.jsonl"
        self.attempts = {}
        for line in self.path.read_text().splitlines() if self.path.exists() else []:
            try:
                preset, fields = json.loads(line)
            except ValueError:  # cut short by a crash or a full disk; that test runs again
                continue
            self.attempts.setdefault(Test(preset, fields["name"]), []).append(Result.of(fields))

    def git(self, *arguments):
        done = subprocess.run(["git", "--no-optional-locks", *arguments], cwd=self.source, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Refused(f"the release tier tests a commit, so run it in a clone. git says: {done.stderr.strip()}")
        return done.stdout.rstrip()

    def check_checkout(self, untracked="normal"):
        if self.git("rev-parse", "HEAD") != self.commit:
            raise Refused(f"the checkout has left commit {self.commit[:12]} during the run. Check that out to resume, or start again.")
        if changes := self.git("status", "--porcelain", f"--untracked-files={untracked}"):
            raise Refused(f"the release tier tests a commit, and the checkout differs from it. Commit or remove these changes:\n{changes}")

    def record(self, preset, result):
        self.check_checkout(untracked="no")  # a running test may have files of its own there
        self.attempts.setdefault(Test(preset, result.name), []).append(result)
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with self.path.open("a") as file:
            file.write("\n" + json.dumps([preset, asdict(result)]))

    def outcome(self, test):
        """The last result, and how often the test failed before it."""
        *earlier, last = self.attempts.get(test) or [Result("", test.name, failure=NOT_RUN)]
        return replace(last, step=test.preset, earlier_failures=sum(result.failure not in ("", NOT_RUN) for result in earlier))
