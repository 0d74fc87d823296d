"""tests/run: builds what the steps of plan.py need, runs them with ctest, and reports what passed, failed and was skipped."""

import argparse
import collections
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import plan
import tier
import tree
from tally import NOT_RUN, Result, Tally, follow, load_results, read_expected, save_results

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]
CHECK_OPTIONS = {"CK_DEFAULT_TIMEOUT": "30"}  # libcheck's own 4 s can pass in one fsync on a busy machine
SANITIZER_OPTIONS = {
    "asan": {
        "ASAN_OPTIONS": "detect_stack_use_after_return=1:strict_string_checks=1:malloc_context_size=8",  # deep stacks are slow
        "UBSAN_OPTIONS": "print_stacktrace=1",
        "CK_TIMEOUT_MULTIPLIER": "3",
    },
    "tsan": {
        "TSAN_OPTIONS": f"halt_on_error=1:second_deadlock_stack=1:suppressions={REPOSITORY}/tests/style/tsan.supp",
        "CK_TIMEOUT_MULTIPLIER": "5",  # this sanitizer makes code many times slower
    },
}
# What tools/quickstart tells its user to export. No test may find that cluster.
USERS_CLUSTER = ("CATENA_MASTERS", "AWS_ENDPOINT_URL", "AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")
SCRATCH_GB = 5  # the clusters of the default run hold up to 4 GB at a time
SYSTEM_PYTHON = Path("/usr/bin/python3")
# The kernel shares the CPUs among sessions before it looks at a process's policy, so the build's session must yield too.
WHEN_IDLE = ["sh", "-c", 'echo 19 >/proc/self/autogroup; exec chrt --idle 0 "$@"', "sh"]


def clock(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def is_debian_12():
    path = Path("/etc/os-release")
    return path.exists() and "VERSION_CODENAME=bookworm" in path.read_text().splitlines()


def check_scratch_space():
    directory = os.environ.get("TMPDIR") or "/tmp"
    free = shutil.disk_usage(directory).free / 1e9 if Path(directory).is_dir() else 0
    if free < SCRATCH_GB:
        sys.exit(f"tests/run: the tests need {SCRATCH_GB} GB in {directory}, which has {free:.1f} GB free. Set TMPDIR to a larger directory.")


def with_descendants(pid):
    """The process and all that descend from it, parents first."""
    children = collections.defaultdict(list)
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # it has ended
            children[int(stat.read_bytes().rpartition(b")")[2].split()[1])].append(int(stat.parent.name))
    family, generation = [], [pid]
    while generation:
        family += generation
        generation = [child for parent in generation for child in children[parent]]
    return family


@contextlib.contextmanager
def process(command, **options):
    """A child process that does not outlive the block. Nor do its descendants: ctest passes no signal on to its tests."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT, **options) as child:
        try:
            yield child
        finally:
            for pid in with_descendants(child.pid) if child.poll() is None else []:
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.kill(pid, signal.SIGTERM)


class Run:
    def __init__(self, source, cores, tally):
        self.source, self.cores, self.tally = source, cores, tally
        self.began = time.monotonic()
        self.summary = []
        # Warnings are errors where they are for tools/quickstart, whose objects are then used again.
        self.settings = ["-DCATENA_TESTS=ON", f"-DCATENA_WERROR={'ON' if tally.is_strict or is_debian_12() else 'OFF'}"]
        self.configured = {}  # preset: whether it succeeded
        self.journal = None  # of the release tier

    def say(self, text):
        print(f"\n[{clock(time.monotonic() - self.began)}] {text}", flush=True)

    def note(self, since, text):
        self.summary.append(f"{clock(time.monotonic() - since):>8}  {text}")

    def directory(self, preset):
        return self.source / ("build" if preset == "release" else f"build-{preset}")

    def quietly(self, *command):
        """Whether it succeeded. Its output is shown only if it did not."""
        with process(command, cwd=self.source, stdout=subprocess.PIPE) as child:
            lines = child.communicate()[0].decode(errors="replace").splitlines()
        if child.returncode != 0:
            first = next((i for i, line in enumerate(lines) if re.search("error:|FAILED|Error", line)), max(0, len(lines) - 20))
            print("\n".join(lines[first : first + 100]), flush=True)
        return child.returncode == 0

    def configure(self, preset):
        if preset not in self.configured:
            self.configured[preset] = self.quietly("cmake", "--preset", preset, *self.settings)
        return self.configured[preset]

    def targets(self, step):
        """What Ninja has to build for the step, or None if its tree cannot be configured."""
        if not self.configure(step.preset):
            return None
        build = self.directory(step.preset)
        presets = json.loads((self.source / "CMakePresets.json").read_text()).get("buildPresets", [])
        default = next((each["targets"] for each in presets if each["name"] == step.preset and "targets" in each), ["all"])
        return tree.targets_for(build, tree.tests_of(build, step.selection), step.compiles_everything, default)

    def ninja(self, preset, targets):
        return ["ninja", "-C", self.directory(preset), "-j", str(self.cores), *targets]

    def build(self, preset, targets):
        if targets == []:
            return True
        self.say(f"build: {preset}")
        since = time.monotonic()
        is_built = targets is not None and self.quietly(*self.ninja(preset, targets))
        self.note(since, f"build {preset}{'' if is_built else ': FAILED'}")
        if not is_built:
            self.tally.results.append(Result("build", preset, failure="its tests did not run"))
        return is_built

    def build_when_idle(self, preset, targets):
        """Builds on CPU time that others leave unused, until the block ends. An error shows when the build is repeated."""
        return process([*WHEN_IDLE, *self.ninja(preset, targets)], stdout=subprocess.DEVNULL, start_new_session=True)

    def install(self, sections):
        """Whether these sections of tools/packages are installed. In a new checkout the product is built meanwhile."""
        def has(section):
            return subprocess.run([self.source / "tools/install-packages", section], check=False).returncode == 0

        with contextlib.ExitStack() as background:
            is_new = not (self.directory("release") / "build.ninja").exists()
            if is_new and has("build") and self.quietly("cmake", "--preset", "release", *self.settings, "-DCATENA_TESTS=OFF"):
                background.enter_context(self.build_when_idle("release", ["all"]))
            return all(has(section) for section in sorted(sections))

    def environment(self, preset):
        variables = CHECK_OPTIONS | os.environ | SANITIZER_OPTIONS.get(preset, {}) | {"PYTHONDONTWRITEBYTECODE": "1"}
        if SYSTEM_PYTHON.exists():  # the one that has the packages of tools/packages, also where PATH prefers another
            link = self.directory(preset) / "python/python3"
            link.parent.mkdir(exist_ok=True)
            with contextlib.suppress(FileExistsError):
                link.symlink_to(SYSTEM_PYTHON)
            variables["PATH"] = f"{link.parent}:{variables['PATH']}"
        return {name: value for name, value in variables.items() if name not in USERS_CLUSTER}

    def test(self, step):
        self.say(f"tests: {step.title}")
        since = time.monotonic()
        build, results = self.directory(step.preset), []
        command = ["ctest", *step.selection.split(), "-j", str(step.parallel(self.cores)), "--verbose", "--no-tests=error"]
        with process(command, cwd=build, env=self.environment(step.preset), stdout=subprocess.PIPE) as ctest:
            for result, line, output in follow(step.title, (line.decode(errors="replace") for line in ctest.stdout)):
                print(line + (output if result.failure else ""), end="", flush=True)
                results.append(result)
                if self.journal:
                    self.journal.record(step.preset, result)
            ctest.wait()
        ended = {result.name for result in results}
        results += [Result(step.title, name, failure=NOT_RUN) for name in tree.tests_of(build, step.selection) if name not in ended]
        if not results or (ctest.returncode != 0 and not any(result.failure for result in results)):
            results.append(Result(step.title, "ctest", failure=f"it found no tests or did not finish, status {ctest.returncode}"))
        if not self.journal:
            self.tally.results += results
        self.note(since, f"{step.title}: {self.tally.line(results)}")

    def perform(self, steps):
        """One step after the other. What the later steps need is built on the CPU time that the tests leave unused."""
        due = [(step, self.targets(step)) for step in steps]
        built = {step.preset: set() for step in steps}

        def missing(preset, targets):
            return [] if "all" in built[preset] else [target for target in dict.fromkeys(targets) if target not in built[preset]]

        while due:
            step, targets = due.pop(0)
            if not self.build(step.preset, targets and missing(step.preset, targets)):
                due = [(other, its_targets) for other, its_targets in due if other.preset != step.preset]
                continue
            built[step.preset].update(targets)
            with contextlib.ExitStack() as background:
                for preset in [] if step.parallel is plan.alone else built:
                    if later := missing(preset, [target for other, its in due if other.preset == preset for target in its or []]):
                        background.enter_context(self.build_when_idle(preset, later))
                self.test(step)

    def configured_tree(self, preset):
        if not self.configure(preset):
            raise tier.Refused(f"cmake cannot configure the preset {preset}; its output is above.")
        return self.directory(preset)

    def choose_release(self, parts, seed):
        """{name of a part: {test: its step}}"""
        self.settings.append(f"-DCATENA_SAMPLE_SEED={seed}")
        return {name: tier.choose(part, self.configured_tree, seed) for name, part in parts.items()}

    def perform_release(self, parts, seed):
        """Runs what has not passed on this commit yet, and counts the results of all sittings."""
        self.journal = journal = tier.Journal(self.source, seed)
        chosen = self.choose_release(parts, seed)
        tests = {test: step for of_part in chosen.values() for test, step in of_part.items()}
        due = {test: step for test, step in tests.items() if not self.tally.is_settled(journal.outcome(test))}
        self.say(f"release tier of commit {journal.commit[:12]}, seed {seed}: {len(due)} of {len(tests)} tests are left to run")
        self.perform(tier.batches(due, self.cores))
        journal.check_checkout()
        self.tally.results += map(journal.outcome, tests)
        self.summary.append(f"\ncommit {journal.commit}, seed {seed}, all sittings:")
        for name, of_part in chosen.items():
            results = list(map(journal.outcome, of_part))
            self.summary.append(f"  {name:14} {self.tally.line(results)}")
            if not any(result.has_run() for result in results):
                self.tally.results.append(Result("part", name, failure="all of its tests were skipped"))

    def list_tests(self, steps):
        for step in steps:
            print(f"{step.title}:", *tree.tests_of(self.configured_tree(step.preset), step.selection))

    def list_release(self, parts, seed):
        for name, tests in self.choose_release(parts, seed).items():
            print(f"{name}:", *(test.name if test.preset == "release" else f"{test.name}({test.preset})" for test in tests))

    def include(self, path):
        results = load_results(path)
        self.tally.results += results
        self.summary.append(f"{'':8}  the earlier run: {self.tally.line(results)}")

    def finish(self):
        print(f"\n-- summary: {clock(time.monotonic() - self.began)} in all, on {self.cores} cores --")
        print("\n".join(self.summary), self.tally.report(), sep="\n\n")
        return 0 if self.tally.is_good() else 1


def parse_arguments(arguments=None):
    parser = argparse.ArgumentParser(
        prog="tests/run",
        description="Installs missing packages (tools/packages), builds, and runs the tests. Without options it makes one build "
        "and tests every layer, in about 12 minutes on two cores. The last line is 'N passed, N failed, N skipped'.",
        epilog="One test: ctest --test-dir build -R NAME --output-on-failure. More in docs/internals/testing.md.",
    )
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--quick", action="store_true", help="only the style checks and unit tests of the default run")
    mode.add_argument("--rest", action="store_true", help="what .ci/run adds to the default run: slower tests, and --sanitizers")
    mode.add_argument("--sanitizers", action="store_true", help="the tests under the thread and address sanitizers, and the fuzz targets")
    mode.add_argument("--release", nargs="*", choices=plan.PARTS, metavar="PART",
                      help="a sample of every part of --long, or of these, in about an hour; needs a clean checkout, and resumes")
    mode.add_argument("--long", nargs="*", choices=plan.PARTS, metavar="PART",
                      help="these parts of the long tests, each under an hour; without names, the default run, --rest and every part")
    mode.add_argument("--list-parts", action="store_true", help="list the parts of --long")
    parser.add_argument("--list", action="store_true", help="only name the tests that would run")
    parser.add_argument("--seed", type=int, metavar="N", help="chooses the sample of --release (default: from the version)")
    parser.add_argument("--strict", action="store_true", help="fail on a skip that tests/runner/expected_skips.txt does not list")
    parser.add_argument("--save", type=Path, metavar="FILE", help="also write the results to this file")
    parser.add_argument("--include", type=Path, metavar="FILE", help="also count the results that an earlier run saved there")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), metavar="N", help="cores to use (default: all)")
    options = parser.parse_args(arguments)
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    if options.seed is not None and (options.release is None or not 1 <= options.seed <= 999999):
        parser.error("--seed belongs to --release, and must be from 1 to 999999")
    return options


def first_steps(options):
    """The steps before the parts of --long."""
    if options.quick:
        return plan.QUICK
    if options.sanitizers:
        return plan.SANITIZERS
    if options.rest:
        return plan.SLOWER + plan.SANITIZERS
    if options.long is None:
        return plan.DEFAULT
    return [] if options.long else plan.DEFAULT + plan.SLOWER + plan.SANITIZERS


def main():
    options = parse_arguments()
    if options.list_parts:
        for name, part in plan.PARTS.items():
            print(f"{name:14} {part.minutes:2} min  {part.summary}")
        return 0
    names = options.long if options.release is None else options.release
    parts = {} if names is None else {name: plan.PARTS[name] for name in names or plan.PARTS}
    if not options.list and not options.quick:
        check_scratch_space()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    run = Run(REPOSITORY, options.jobs, Tally(read_expected(HERE / "expected_skips.txt"), options.strict))
    if not options.list and not run.install({"test"}.union(*(part.packages for part in parts.values()))):
        return 1
    if options.include:
        run.include(options.include)
    if options.release is not None:
        (run.list_release if options.list else run.perform_release)(parts, options.seed or tier.seed_of_version(REPOSITORY))
    else:
        for steps in [first_steps(options), *(part.steps for part in parts.values())]:
            (run.list_tests if options.list else run.perform)(steps)
    if options.list:
        return 0
    if options.save:
        save_results(run.tally.results, options.save)
    return run.finish()


if __name__ == "__main__":
    try:
        sys.exit(main())
    except tier.Refused as refusal:
        sys.exit(f"tests/run: {refusal}")
    except KeyboardInterrupt:
        sys.exit(130)
