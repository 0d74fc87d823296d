"""tests/run: builds what the steps of plan.py need, runs them with ctest, and reports what passed, failed and was skipped."""

import argparse
import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from xml.etree import ElementTree

import plan
import tree
from tally import Result, Tally, load_results, read_expected, read_junit, save_results

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]
OUTPUT_BYTES = str(64 << 20)  # of a test's output that ctest keeps; a skip can be anywhere in it
CHECK_OPTIONS = {"CK_DEFAULT_TIMEOUT": "30"}  # libcheck's own 4 s can pass in one fsync on a busy machine
SANITIZER_OPTIONS = {
    "asan": {
        "ASAN_OPTIONS": "detect_stack_use_after_return=1:strict_string_checks=1",
        "UBSAN_OPTIONS": "print_stacktrace=1",
        "CK_TIMEOUT_MULTIPLIER": "3",
    },
    "tsan": {
        "TSAN_OPTIONS": f"halt_on_error=1:second_deadlock_stack=1:suppressions={REPOSITORY}/tests/style/tsan.supp",
        "CK_TIMEOUT_MULTIPLIER": "5",  # this sanitizer makes code many times slower
    },
}
# Lines of ctest that the summary replaces.
NOISE = re.compile(
    r"Test project|Internal ctest|Label Time|Total Test time|The following|Errors while|\d+% tests passed"
    r"|\s*$|\s+(Start +)?\d+(:| - )|.*sec\*proc"
)


def clock(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


@contextlib.contextmanager
def process(command, **options):
    """A child process that does not outlive the block."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT, errors="replace", **options) as child:
        try:
            yield child
        finally:
            child.terminate()


class Run:
    def __init__(self, source, cores, tally):
        self.source, self.cores, self.tally = source, cores, tally
        self.began = time.monotonic()
        self.summary = []

    def say(self, text):
        print(f"\n[{clock(time.monotonic() - self.began)}] {text}", flush=True)

    def note(self, since, text):
        self.summary.append(f"{clock(time.monotonic() - since):>8}  {text}")

    def directory(self, preset):
        return self.source / ("build" if preset == "release" else f"build-{preset}")

    def quietly(self, *command):
        """Whether it succeeded. Its output is shown only if it did not."""
        with process(command, cwd=self.source, stdout=subprocess.PIPE) as child:
            lines = child.communicate()[0].splitlines()
        if child.returncode != 0:
            first = next((i for i, line in enumerate(lines) if re.search("error:|FAILED|Error", line)), max(0, len(lines) - 20))
            print("\n".join(lines[first : first + 100]), flush=True)
        return child.returncode == 0

    def configure(self, preset, steps):
        """The command that builds what the steps need, or None if the tree cannot be configured."""
        if not self.quietly("cmake", "--preset", preset, "-DCATENA_TESTS=ON", "-DCATENA_WERROR=ON"):
            return None
        build = self.directory(preset)
        tests = [test for step in steps for test in tree.tests_of(build, step.selection)]
        targets = tree.targets_for(build, tests, any(step.compiles_everything for step in steps))
        if targets is None:
            return ["cmake", "--build", "--preset", preset, "-j", str(self.cores)]
        return ["ninja", "-C", build, "-j", str(self.cores), *(targets or ["build.ninja"])]

    def build(self, preset, command):
        self.say(f"build: {preset}")
        since = time.monotonic()
        is_built = command is not None and self.quietly(*command)
        self.note(since, f"build {preset}{'' if is_built else ': FAILED'}")
        if not is_built:
            self.tally.results.append(Result("build", preset, failure="its tests did not run"))
        return is_built

    def build_when_idle(self, command):
        """Builds on CPU time that the running tests leave unused, until the block ends."""
        if command is None or command[0] != "ninja":  # cmake would not pass the signal on
            return contextlib.nullcontext()
        return process(["chrt", "--idle", "0", *command], stdout=subprocess.DEVNULL)

    def test(self, step):
        self.say(f"tests: {step.title}")
        since = time.monotonic()
        with tempfile.TemporaryDirectory() as scratch:
            junit = Path(scratch, "results.xml")
            command = ["ctest", *step.selection.split(), "-j", str(step.parallel(self.cores)), "--output-on-failure", "--no-tests=error"]
            command += ["--output-junit", junit, "--test-output-size-passed", OUTPUT_BYTES, "--test-output-size-failed", OUTPUT_BYTES]
            environment = CHECK_OPTIONS | os.environ | SANITIZER_OPTIONS.get(step.preset, {})
            with process(command, cwd=self.directory(step.preset), env=environment, stdout=subprocess.PIPE) as ctest:
                for line in ctest.stdout:
                    if not NOISE.match(line):
                        print(line, end="", flush=True)
                ctest.wait()
            try:
                results = read_junit(step.title, junit)
            except (OSError, ElementTree.ParseError):
                results = []
        if not results or (ctest.returncode != 0 and not any(result.failure for result in results)):
            results.append(Result(step.title, "ctest", failure=f"it found no tests or did not finish, status {ctest.returncode}"))
        self.tally.results += results
        self.note(since, f"{step.title}: {self.tally.line(results)}")

    def perform(self, steps):
        """One tree after the other. While the tests of one tree wait, the following trees are built."""
        by_preset = {step.preset: [other for other in steps if other.preset == step.preset] for step in steps}
        builds = {preset: self.configure(preset, its_steps) for preset, its_steps in by_preset.items()}
        for preset, its_steps in by_preset.items():
            if not self.build(preset, builds.pop(preset)):
                continue
            with contextlib.ExitStack() as background:
                for command in builds.values():
                    background.enter_context(self.build_when_idle(command))
                for step in its_steps:
                    self.test(step)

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
        description="Installs missing packages (tools/packages), builds, and runs the tests. Without options it runs the tests "
        "of the release build, in under 20 minutes on two cores. The last line is 'N passed, N failed, N skipped'.",
        epilog="One test: ctest --test-dir build -R NAME --output-on-failure. More in docs/internals/testing.md.",
    )
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--quick", action="store_true", help="one build, style and unit tests")
    mode.add_argument("--sanitizers", action="store_true", help="the tests under the thread and address sanitizers, and the fuzz targets")
    mode.add_argument("--long", nargs="*", choices=plan.PARTS, metavar="PART",
                      help="these parts of the long tests, each under an hour; without names, the default run, --sanitizers and every part")
    mode.add_argument("--list-parts", action="store_true", help="list the parts of --long")
    parser.add_argument("--strict", action="store_true", help="fail on a skip that tests/runner/expected_skips.txt does not list")
    parser.add_argument("--save", type=Path, metavar="FILE", help="also write the results to this file")
    parser.add_argument("--include", type=Path, metavar="FILE", help="also count the results that an earlier run saved there")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), metavar="N", help="cores to use (default: all)")
    options = parser.parse_args(arguments)
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    return options


def first_steps(options):
    """The steps before the parts of --long."""
    if options.quick:
        return plan.QUICK
    if options.sanitizers:
        return plan.SANITIZERS
    if options.long is None:
        return plan.DEFAULT
    return [] if options.long else plan.DEFAULT + plan.SANITIZERS


def main():
    options = parse_arguments()
    if options.list_parts:
        for name, part in plan.PARTS.items():
            print(f"{name:14} {part.minutes:2} min  {part.summary}")
        return 0
    parts = [] if options.long is None else [plan.PARTS[name] for name in options.long or plan.PARTS]
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    for section in sorted({"test"} | {part.packages for part in parts}):
        if subprocess.run([REPOSITORY / "tools/install-packages", section], check=False).returncode != 0:
            return 1
    run = Run(REPOSITORY, options.jobs, Tally(read_expected(HERE / "expected_skips.txt"), options.strict))
    if options.include:
        run.include(options.include)
    run.perform(first_steps(options))
    for part in parts:
        run.perform(part.steps)
    if options.save:
        save_results(run.tally.results, options.save)
    return run.finish()


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
