"""A configured build tree: which tests it has, and which programs they need."""

import json
import re
import subprocess
import tempfile
from pathlib import Path


def tests_of(build, selection, with_fixtures=True):
    """The names of the tests that these options of ctest select."""
    # ctest overwrites the logs of the directory it runs in, even if it only lists tests.
    with tempfile.TemporaryDirectory() as outside:
        Path(outside, "CTestTestfile.cmake").write_text(f'subdirs("{build}")\n')
        command = ["ctest", "--show-only=json-v1", *selection.split(), *([] if with_fixtures else ["-FA", ".*"])]
        listing = subprocess.run(command, cwd=outside, capture_output=True, text=True, check=True).stdout
    return [test["name"] for test in json.loads(listing)["tests"]]


def exactly(names):
    """The options of ctest that select these tests."""
    return f"-R ^({'|'.join(map(re.escape, names))})$"


def commands_in(directory):
    """{test: words of its command}. ctest cannot tell them before the programs exist."""
    commands = {}
    for verb, text in re.findall(r"^\s*(add_test|subdirs)\((.*)\)$", (directory / "CTestTestfile.cmake").read_text(), re.M):
        words = re.findall(r'"((?:[^"\\]|\\.)*)"', text)
        if verb == "subdirs":
            commands |= commands_in(directory / words[0])
        else:
            commands[text.split()[0].strip("[=]")] = words
    return commands


def targets_for(build, tests, compiles_everything=False, default_targets=("all",)):
    """The Ninja targets that these tests need: each program that a command names, or whose directory it names.

    A test that names the tree itself needs the default targets.
    """
    commands = commands_in(build)
    named = {Path(word) for test in tests for word in commands[test]}
    listing = subprocess.run(["ninja", "-C", build, "-t", "targets", "all"], capture_output=True, text=True, check=True).stdout
    targets = list(default_targets) if build in named else []
    for line in listing.splitlines():
        target, _, rule = line.rpartition(": ")
        is_named = build / target in named or (build / target).parent in named
        if (is_named and "_LINKER_" in rule) or (compiles_everything and "_COMPILER_" in rule):
            targets.append(target)
    return targets
