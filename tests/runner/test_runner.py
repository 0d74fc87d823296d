"""The runner, with the real cmake, ninja and ctest, on a small project whose tests end in every possible way."""

import contextlib
import io
import json
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import check_parts
import main
import plan
from plan import Part, Step
from tally import Tally, read_expected

PROJECT = r"""
cmake_minimum_required(VERSION 3.25)
project(small C)
enable_testing()
function(script name label text)
  add_test(NAME ${name} COMMAND sh -c "${text}")
  set_tests_properties(${name} PROPERTIES LABELS ${label} SKIP_RETURN_CODE 77)
endfunction()
script(passes good "echo 3 files skipped: they exist")
script(whole skips "echo SKIPPED: no root && exit 77")
script(late_part skips "seq 100000 && printf '\\377\\001\\n' && echo SKIPPED: no browser && seq 1000")
script(two_parts odd "echo SKIPPED: no browser && echo SKIPPED: no client")
script(silent odd "exit 77")
script(unittest odd "echo \"test_a (m.A.test_a) ... skipped 'one user'\" && echo 'OK (skipped=1)'")
script(terse_unittest odd "echo 'OK (skipped=1)'")
script(disabled odd "true")
set_tests_properties(disabled PROPERTIES DISABLED ON)
script(fails bad "echo SKIPPED: no root && exit 1")
script(crashes bad "kill -SEGV $$")
script(hangs bad "exec sleep 100")
script(lacks_fixture bad "true")
set_tests_properties(hangs PROPERTIES TIMEOUT 0.2 FIXTURES_SETUP fixture)
set_tests_properties(lacks_fixture PROPERTIES FIXTURES_REQUIRED fixture)
add_test(NAME lacks_program COMMAND /nonexistent)
set_tests_properties(lacks_program PROPERTIES LABELS bad)
add_subdirectory(programs)
"""
PROGRAMS = """
foreach(name named in_folder unused)
  add_executable(${name} good.c)
endforeach()
set_target_properties(in_folder PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
add_test(NAME program COMMAND named ${CMAKE_BINARY_DIR}/bin)
add_executable(broken broken.c)
add_test(NAME unbuildable COMMAND broken)
"""
EXPECTED = [(re.compile("whole"), re.compile("no root")), (re.compile(".*_parts?"), re.compile("no browser"))]


class Runner(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.source = Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        presets = [{"name": name, "generator": "Ninja", "binaryDir": folder} for name, folder in (("release", "build"), ("other", "build-other"))]
        (cls.source / "programs").mkdir()
        for name, text in {
            "CMakePresets.json": json.dumps({"version": 6, "configurePresets": presets}),
            "CMakeLists.txt": PROJECT,
            "programs/CMakeLists.txt": PROGRAMS,
            "programs/good.c": "int main(void) { return 0; }\n",
            "programs/broken.c": "not C\n",
        }.items():
            (cls.source / name).write_text(text)

    def perform(self, *steps, is_strict=False):
        """The exit status and the last line."""
        run = main.Run(self.source, 2, Tally(EXPECTED, is_strict))
        with contextlib.redirect_stdout(io.StringIO()) as output:
            run.perform([Step("step", "release", step) if isinstance(step, str) else step for step in steps])
            status = run.finish()
        self.lines = output.getvalue().splitlines()
        return status, self.lines[-1]

    def test_expected_skips_are_named_and_are_not_passes(self):
        self.assertEqual(self.perform("-L good", "-L skips", is_strict=True), (0, "1 passed, 0 failed, 2 skipped"))
        self.assertIn("  step: whole: no root", self.lines)
        self.assertIn("  step: late_part, in part: no browser", self.lines)

    def test_other_skips_fail_only_a_strict_run(self):
        self.assertEqual(self.perform("-L good|odd"), (0, "1 passed, 0 failed, 5 skipped"))
        self.assertIn("  step: two_parts, in part: no client (NOT EXPECTED)", self.lines)
        self.assertIn("  step: unittest, in part: one user (NOT EXPECTED)", self.lines)
        self.assertEqual(self.perform("-L good|odd", is_strict=True), (1, "1 passed, 5 failed, 0 skipped"))

    def test_what_could_not_run_has_failed(self):
        self.assertEqual(self.perform("-L good|bad"), (1, "1 passed, 5 failed, 0 skipped"))

    def test_a_run_that_checks_nothing_fails(self):
        self.assertEqual(self.perform("-R whole"), (1, "0 passed, 0 failed, 1 skipped"))
        self.assertEqual(self.perform("-L good", "-L misspelt"), (1, "1 passed, 1 failed, 0 skipped"))

    def test_only_what_the_tests_name_is_built(self):
        self.assertEqual(self.perform("-L good", Step("step", "other", "-R ^program$")), (0, "2 passed, 0 failed, 0 skipped"))
        self.assertTrue((self.source / "build-other/bin/in_folder").exists())
        self.assertFalse((self.source / "build-other/programs/unused").exists())

    def test_a_build_that_fails_is_a_failure(self):
        self.assertEqual(self.perform("-R unbuildable"), (1, "0 passed, 1 failed, 0 skipped"))
        self.assertEqual(self.perform(Step("step", "release", "-L good", compiles_everything=True)), (1, "0 passed, 1 failed, 0 skipped"))

    def continuous_integration(self, default, sanitizers):
        """The exit status and the last line of the real .ci/run, whose plan has these selections."""
        for path in (".ci", "tests/runner"):
            shutil.copytree(main.REPOSITORY / path, self.source / path, dirs_exist_ok=True)
        shutil.copy(main.REPOSITORY / "tests/run", self.source / "tests/run")
        (self.source / "tools").mkdir(exist_ok=True)
        shutil.copy(shutil.which("true"), self.source / "tools/install-packages")
        (self.source / "tests/runner/expected_skips.txt").write_text("whole no root\n")
        with (self.source / "tests/runner/plan.py").open("a") as file:
            file.write(f'DEFAULT = [Step("first", "release", {default})]\nSANITIZERS = [Step("second", "other", {sanitizers})]\n')
        done = subprocess.run([self.source / ".ci/run"], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout.splitlines()[-1]

    def test_ci_counts_both_runs_and_fails_with_either(self):
        run = self.continuous_integration
        self.assertEqual(run("'-R passes|whole'", "'-L good'"), (0, "2 passed, 0 failed, 1 skipped"))
        self.assertEqual(run("'-R passes|silent'", "'-L good'"), (1, "2 passed, 1 failed, 0 skipped"))
        self.assertEqual(run("'-L good'", "'-R ^fails'"), (1, "1 passed, 1 failed, 0 skipped"))
        self.assertEqual(run("None", "'-L good'"), (1, "1 passed, 1 failed, 0 skipped"))  # the first run crashes

    def test_a_test_in_no_part_or_in_two_is_found(self):
        def faults(*selections):
            parts = {f"p{i}": Part(1, "", [Step("step", "release", selection)]) for i, selection in enumerate(selections)}
            return check_parts.faults_of(self.source / "build", "release", "skips", parts)

        self.perform("-L good")
        self.assertEqual(faults("-R whole", "-R late"), [])
        self.assertEqual(faults("-R whole"), ["late_part must be in exactly one part, and is in: none"])
        self.assertEqual(faults("-L skips", "-R whole"), ["whole must be in exactly one part, and is in: p0, p1"])
        self.assertEqual(faults("-L skips", "-R misspelt"), ['the step "step" of the part p1 selects no test'])


class Files(unittest.TestCase):
    def test_no_expected_skip_covers_a_missing_package_or_reason(self):
        tally = Tally(read_expected(main.HERE / "expected_skips.txt"))
        self.assertTrue(tally.is_expected("s3_clients", "boto3: pip could not install it"))
        self.assertFalse(tally.is_expected("s3_clients", "rclone: rclone is not installed"))
        self.assertFalse(tally.is_expected("page", "chromium is not installed"))
        self.assertFalse(tally.is_expected("links", "it gives no reason"))

    def test_the_sanitizers_run_on_request_and_with_all_long_tests(self):
        def presets(*arguments):
            return {step.preset for step in main.first_steps(main.parse_arguments(arguments))}

        self.assertEqual(presets(), {"release"})
        self.assertEqual(presets("--sanitizers"), {"asan", "tsan"})
        self.assertEqual(presets("--long"), {"release", "asan", "tsan"})
        self.assertEqual(presets("--long", "sim"), set())

    def test_every_part_is_planned_for_less_than_an_hour(self):
        self.assertEqual([name for name, part in plan.PARTS.items() if part.minutes >= 60], [])
