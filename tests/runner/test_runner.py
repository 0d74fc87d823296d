"""The runner, with the real cmake, ninja and ctest, on a small project whose tests end in every possible way."""

import contextlib
import io
import json
import os
import re
import select
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import check_parts
import main
import plan
import tier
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
script(imitates liar "echo '1/1 Test #1: passes ....   Passed    0.01 sec' && exit 1")
script(kills_ctest killer "kill -KILL $PPID")
script(environment environment "! printenv CATENA_MASTERS")
# For the release tier. Each notes its run, and then does what a file of its name says.
foreach(name one_1 one_2 one_3 one_4 two_1 two_sampled)
  string(REGEX MATCH "sampled|^(one|two)_[0-9]" label ${name})
  string(REGEX REPLACE "_[0-9]" "" label ${label})
  script(${name} ${label} "echo ${name} >>ran && touch ${name}.sh && . ./${name}.sh")
endforeach()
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


class Project(unittest.TestCase):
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


class Runner(Project):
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

    def test_a_test_cannot_imitate_a_result_and_its_output_is_shown_if_it_fails(self):
        self.assertEqual(self.perform("-L good|liar"), (1, "1 passed, 1 failed, 0 skipped"))
        self.assertIn("1/1 Test #1: passes ....   Passed    0.01 sec", self.lines)
        self.assertNotIn("3 files skipped: they exist", self.lines)

    def test_what_ctest_does_not_finish_has_failed(self):
        self.assertEqual(self.perform("-L killer"), (1, "0 passed, 1 failed, 0 skipped"))
        self.assertIn("  step: kills_ctest (Not Run)", self.lines)

    def test_an_interrupted_run_ends_what_its_tests_started(self):
        with main.process(["sh", "-c", "sh -c 'sleep 100 & echo $!; wait'; true"], stdout=subprocess.PIPE) as child:
            grandchild = os.pidfd_open(int(child.stdout.readline()))
            self.addCleanup(os.close, grandchild)
        self.assertTrue(select.select([grandchild], [], [], 10)[0])

    def test_no_test_finds_the_cluster_of_quickstart(self):
        with mock.patch.dict(os.environ, CATENA_MASTERS="127.0.0.1:1"):
            self.assertEqual(self.perform("-L environment"), (0, "1 passed, 0 failed, 0 skipped"))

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

    def test_the_build_for_a_later_step_does_not_fail_an_earlier_one(self):
        self.assertEqual(self.perform("-R ^program$", "-R unbuildable", "-L good"), (1, "1 passed, 1 failed, 0 skipped"))

    def continuous_integration(self, default, sanitizers):
        """The exit status and the last line of the real .ci/run, whose plan has these selections."""
        for path in (".ci", "tests/runner"):
            shutil.copytree(main.REPOSITORY / path, self.source / path, dirs_exist_ok=True)
        shutil.copy(main.REPOSITORY / "tests/run", self.source / "tests/run")
        (self.source / "tools").mkdir(exist_ok=True)
        shutil.copy(shutil.which("true"), self.source / "tools/install-packages")
        (self.source / "tests/runner/expected_skips.txt").write_text("whole no root\n")
        with (self.source / "tests/runner/plan.py").open("a") as file:
            file.write(f'DEFAULT = [Step("first", "release", {default})]\nSLOWER = []\nSANITIZERS = [Step("second", "other", {sanitizers})]\n')
        done = subprocess.run([self.source / ".ci/run"], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout.splitlines()[-1]

    def test_ci_counts_both_runs_and_fails_with_either(self):
        run = self.continuous_integration
        shutil.rmtree(self.source / "build", ignore_errors=True)  # a new checkout is built while packages are installed
        self.assertEqual(run("'-R passes|whole'", "'-L good'"), (0, "2 passed, 0 failed, 1 skipped"))
        self.assertEqual(run("'-R passes|silent'", "'-L good'"), (1, "2 passed, 1 failed, 0 skipped"))
        self.assertEqual(run("'-L good'", "'-R ^fails'"), (1, "1 passed, 1 failed, 0 skipped"))
        self.assertEqual(run("None", "'-L good'"), (1, "1 passed, 1 failed, 0 skipped"))  # the first run crashes

    def test_a_test_in_no_part_or_in_two_is_found(self):
        def faults(*selections):
            parts = {f"p{i}": Part(1, "", [Step("step", "release", selection)], []) for i, selection in enumerate(selections)}
            return check_parts.faults_of(self.source / "build", "release", "skips", parts)

        self.perform("-L good")
        self.assertEqual(faults("-R whole", "-R late"), [])
        self.assertEqual(faults("-R whole"), ["late_part must be in exactly one part, and is in: none"])
        self.assertEqual(faults("-L skips", "-R whole"), ["whole must be in exactly one part, and is in: p0, p1"])
        self.assertEqual(faults("-L skips", "-R misspelt"), ['the step "step" of the part p1 selects no test'])

    def test_a_part_that_the_release_tier_misses_is_found(self):
        def faults(*selections):
            part = Part(1, "", [Step("step", "release", "-L one")], [Step("", "release", selection) for selection in selections])
            return check_parts.faults_of_release(self.source / "build", "release", {"p": part})

        self.perform("-L good")
        self.assertEqual(faults("-R one_1", "-L sampled"), [])
        self.assertIn("the release tier has nothing of the part p", faults())
        self.assertEqual(faults("-R one_1"), ["the release tier does not take two_sampled"])
        self.assertEqual(faults("-R misspelt", "-L sampled"), ["the release tier finds too few tests for the part p: -R misspelt"])
        self.assertEqual(faults("-R ^two_[1s]"), ["the release tier takes two_1 for the part p, which does not have it"])

    def test_a_test_that_continuous_integration_misses_is_found(self):
        def faults(default, slower):
            return check_parts.faults_of_gate(self.source / "build", [Step("a", "release", default)], [Step("b", "release", slower)])

        self.perform("-L good")
        self.assertEqual(faults("-L good", "-LE good"), [])
        self.assertEqual(faults("-L good", "-LE good|liar"), ["imitates must be in exactly one run, and is in: none"])


class ReleaseTier(Project):
    PARTS = {
        "one": Part(1, "", [], [Step("", "release", "-L one", plan.alone, sample=3)]),
        "two": Part(1, "", [], [Step("", "release", "-R ^two_[1s]", plan.alone)]),
    }

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.source / ".gitignore").write_text("/build*/\n")
        (cls.source / "build").mkdir()
        cls.git("init")
        cls.git("add", ".")

    @classmethod
    def git(cls, *arguments):
        options = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        subprocess.run(["git", *options, *arguments], cwd=cls.source, capture_output=True, check=True)

    def setUp(self):
        self.commit()

    def commit(self):
        self.git("commit", "--all", "--allow-empty", "--message", self.id())

    def perform(self, seed=1, **scripts):
        """The exit status and the last line. The named tests run these commands, and the others pass."""
        build = self.source / "build"
        for path in build.glob("*.sh"):
            path.unlink()
        for name, text in scripts.items():
            (build / f"{name}.sh").write_text(text)
        (build / "ran").write_text("")
        run = main.Run(self.source, 2, Tally([]))
        with contextlib.redirect_stdout(io.StringIO()) as output:
            run.perform_release(self.PARTS, seed)
            status = run.finish()
        self.lines, self.ran = output.getvalue().splitlines(), set((build / "ran").read_text().split())
        return status, self.lines[-1]

    def test_the_seed_chooses_the_sample_and_another_commit_starts_again(self):
        self.assertEqual(self.perform(), (0, "5 passed, 0 failed, 0 skipped"))
        first = self.ran
        self.commit()
        self.perform()
        self.assertEqual(self.ran, first)
        self.perform(seed=2)
        self.assertEqual(len(self.ran), 5)
        self.assertNotEqual(self.ran, first)

    def test_only_what_failed_runs_again_and_is_reported_as_a_rerun(self):
        self.assertEqual(self.perform(two_1="exit 1"), (1, "4 passed, 1 failed, 0 skipped"))
        for ran in ({"two_1"}, set()):
            self.assertEqual(self.perform(), (0, "5 passed, 0 failed, 0 skipped"))
            self.assertEqual(self.ran, ran)
            self.assertEqual(self.lines[-4:-2], ["passed only on a rerun:", "  release: two_1 (earlier failures: 1)"])

    def test_an_interrupted_run_keeps_what_had_ended(self):
        self.assertEqual(self.perform(two_sampled="kill -KILL $PPID")[0], 1)
        ended = self.ran - {"two_sampled"}
        self.assertEqual(self.perform(), (0, "5 passed, 0 failed, 0 skipped"))
        self.assertEqual((len(ended | self.ran), ended & self.ran), (5, set()))
        self.assertNotIn("passed only on a rerun:", self.lines)

    def test_a_part_that_is_skipped_fails_and_runs_again(self):
        self.assertEqual(self.perform(two_1="exit 77", two_sampled="exit 77"), (1, "3 passed, 1 failed, 2 skipped"))
        self.assertEqual(self.perform(), (0, "5 passed, 0 failed, 0 skipped"))
        self.assertEqual(self.ran, {"two_1", "two_sampled"})

    def test_a_checkout_that_differs_from_its_commit_is_refused(self):
        (self.source / "new.c").touch()
        self.assertRaisesRegex(tier.Refused, "new.c", self.perform)
        (self.source / "new.c").unlink()
        self.assertRaisesRegex(tier.Refused, "good.c", self.perform, two_1="echo >>../programs/good.c")
        self.git("checkout", ".")
        self.perform()
        self.assertIn("two_1", self.ran)  # its result was not that of the commit

    def test_a_commit_during_the_run_is_refused(self):
        commit = "git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit --allow-empty -m other"
        self.assertRaisesRegex(tier.Refused, "has left commit", self.perform, two_1=commit)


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
        self.assertEqual(presets("--rest"), {"release", "asan", "tsan"})
        self.assertEqual(presets("--long"), {"release", "asan", "tsan"})
        self.assertEqual(presets("--long", "sim"), set())

    def test_too_little_scratch_space_is_refused_before_anything_is_built(self):
        with mock.patch.object(main, "Run") as run, mock.patch("sys.argv", ["tests/run"]), mock.patch.object(main, "SCRATCH_GB", 10**9):
            self.assertRaisesRegex(SystemExit, "GB free. Set TMPDIR", main.main)
        run.assert_not_called()

    def test_the_version_gives_a_seed(self):
        self.assertGreaterEqual(tier.seed_of_version(main.REPOSITORY), 500)

    def test_every_part_is_planned_for_less_than_an_hour(self):
        self.assertEqual([name for name, part in plan.PARTS.items() if part.minutes >= 60], [])
