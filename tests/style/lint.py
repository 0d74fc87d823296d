#!/usr/bin/python3
"""Runs one linter on the files that are not exempt. Run it from the top of the tree.

    tests/style/lint.py LINTER [--build DIR] [PATH]...
    tests/style/lint.py exempt [--update]

LINTER      files                               configuration
clang-tidy  C files and headers                 .clang-tidy
analyzer    C files, along each path (minutes)  .clang-tidy: the checks named clang-analyzer-*
shellcheck  *.sh, *.bash, sh and bash scripts   .shellcheckrc
ruff        *.py, Python scripts                .ruff.toml
mypy        the same, outside tests/            .mypy.ini
warnings    C files that DIR has not compiled   clang's warnings, with the options of DIR; no file is exempt

PATH limits the run to these files and folders. DIR is a configured build tree (default: build),
which supplies the compiler options; nothing needs to be built.

The files that are older than the linters are exempt; tests/style/lint_exempt.txt lists them.
"exempt" checks that list. With --update it follows the moves and deletions that git knows of.
"""

import argparse
import collections
import functools
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

EXEMPT_LIST = Path("tests/style/lint_exempt.txt")
RUFF = "build/linters/bin/ruff"  # where tools/install-packages puts it


# ---- which files ----


def language(path):
    """Returns "c", "shell", "python" or None, by the file's ending or its #! line."""
    by_ending = {".c": "c", ".h": "c", ".sh": "shell", ".bash": "shell", ".py": "python"}
    ending = Path(path).suffix
    if ending in by_ending:
        return by_ending[ending]
    with open(path, "rb") as file:
        found = re.match(rb"#!.*[ /]((?:ba|da)?sh|python[0-9.]*)\s", file.readline(200))
    if not found:
        return None
    return "python" if found[1].startswith(b"python") else "shell"


def project_files():
    listing = subprocess.run(
        ["bash", "-c", ". tests/style/sources.sh && sources '*'"], capture_output=True, text=True, check=True
    )
    return [path for path in listing.stdout.splitlines() if not path.startswith("tests/fuzz/corpus/")]


def read_exempt():
    """Returns the list's comment lines, the number of files that it may have, and the files."""
    lines = EXEMPT_LIST.read_text().splitlines()
    comments = [line for line in lines if line.startswith("#")]
    limit, *paths = [line for line in lines if line and not line.startswith("#")]
    return comments, int(limit.removeprefix("at most ")), paths


def linted_files(wanted_language, places):
    exempt = set(read_exempt()[2])
    return [
        path
        for path in project_files()
        if path not in exempt
        and (not places or any(Path(path).is_relative_to(place) for place in places))
        and language(path) == wanted_language
    ]


# ---- the list of exempt files ----


def check_exempt():
    _, limit, paths = read_exempt()
    gone = [path for path in paths if not os.path.isfile(path)]
    for path in gone:
        print(f"{EXEMPT_LIST}: {path} does not exist")
    if gone:
        print("    after a move or a deletion, run: tests/style/lint.py exempt --update")
        print("    without git, change or remove those lines")
    if len(paths) > limit:
        print(f"{EXEMPT_LIST}: {len(paths)} files are listed, and at most {limit} may be")
        print("    a new file is never exempt: fix what the linters find in it")
    return not gone and len(paths) <= limit


def git(*arguments):
    result = subprocess.run(["git", *arguments], capture_output=True, text=True, check=False)
    if result.returncode != 0:
        sys.exit(f"git {arguments[0]} failed: {result.stderr.strip()}\nEdit {EXEMPT_LIST} by hand.")
    return result.stdout


@functools.cache
def removals(*git_command):
    """Maps each path that a diff removes to its new path, or to None if the file is deleted."""
    lines = git(*git_command, "--find-renames", "-l0", "--diff-filter=DR", "--name-status").splitlines()
    rows = [line.split("\t") for line in lines]
    return {row[1]: row[2] if len(row) > 2 else None for row in rows}


def follow(path):
    """Returns the present path of a file that may have moved several times; None if it is deleted."""
    seen = set()
    while path is not None and not os.path.isfile(path):
        if path in seen:
            return None
        seen.add(path)
        change = removals("diff", "HEAD")
        if path not in change:
            commit = git("log", "-1", "--format=%H", "--no-renames", "--diff-filter=D", "--", path).strip()
            if not commit:
                sys.exit(f"git has no commit that removes {path}. Edit {EXEMPT_LIST} by hand.")
            change = removals("show", "--format=", commit)
        path = change[path]
    return path


def update_exempt():
    comments, limit, paths = read_exempt()
    present = sorted({follow(path) for path in paths} - {None})
    EXEMPT_LIST.write_text("\n".join([*comments, f"at most {min(limit, len(present))}", *present]) + "\n")


# ---- running the linters ----


def program(name):
    found = shutil.which(name)
    if found is None:
        sys.exit(f"{name} is not installed. Run: tools/install-packages test")
    return found


def run_all(commands):
    """Runs the commands on all cores, and prints the output of those that fail."""

    def run(command):
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    clean = True
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for result in pool.map(run, commands):
            if result.returncode != 0:
                print(re.sub(r"(?m)^\d+ warnings? generated\.\n", "", result.stdout), end="", flush=True)
                clean = False
    return clean


def read_database(build):
    database = Path(build, "compile_commands.json")
    if not database.is_file():
        sys.exit(f"{database} does not exist. Run: cmake --preset release, or name another tree with --build")
    return json.loads(database.read_text())


def compile_commands(build):
    """Maps each file that the build compiles to its (first) command."""
    commands = {}
    for entry in read_database(build):
        commands.setdefault(os.path.relpath(os.path.realpath(entry["file"])), entry["command"])
    return commands


def compiler_options(path, commands):
    """The options that decide what the compiler sees of a file."""
    if path not in commands:  # a header, or a program that a test compiles against the installed library
        return ("-std=c11", "-D_GNU_SOURCE", "-I.", "-Iclient/include")
    words = shlex.split(commands[path].replace("-isystem ", "-isystem"))
    return tuple(word for word in words if word.startswith(("-D", "-I", "-isystem", "-std=")))


def clang_tidy_commands(files, build, checks, files_per_command):
    """A header is checked with the files that include it, or alone if none of `files` does."""
    tidy = program("clang-tidy")
    commands = compile_commands(build)
    included = {name for path in files for name in re.findall(r'#include "(.+)"', Path(path).read_text())}
    by_options = collections.defaultdict(list)
    for path in files:
        if path not in included:
            by_options[compiler_options(path, commands)].append(path)
    headers = "|".join(re.escape(path) for path in files if path.endswith(".h")) or "no header"
    tidy_options = ["--quiet", f"--checks={checks}", f"--header-filter=(^|/)({headers})$"]
    return [
        [tidy, *tidy_options, *paths[start : start + files_per_command], "--", "-xc", *options]
        for options, paths in by_options.items()
        for start in range(0, len(paths), files_per_command)
    ]


def warning_commands(build):
    """clang-check parses many files in one process, in a third of the time that compiling them takes."""
    newest_header = max((os.path.getmtime(path) for path in project_files() if path.endswith(".h")), default=0)
    files = set()
    for entry in read_database(build):
        compiled = Path(entry["directory"], re.search(r" -o (\S+)", entry["command"])[1])
        # A generated source does not exist until it is built, and is then compiled.
        if os.path.exists(entry["file"]) and not (
            compiled.exists() and compiled.stat().st_mtime > max(newest_header, os.path.getmtime(entry["file"]))
        ):
            files.add(entry["file"])
    paths = sorted(files)
    return [[program("clang-check"), "-p", build, *paths[start : start + 50]] for start in range(0, len(paths), 50)]


def commands_of(linter, places, build):
    if linter == "warnings":
        return warning_commands(build)
    if linter == "clang-tidy":
        return clang_tidy_commands(linted_files("c", places), build, "-clang-analyzer-*", 12)
    if linter == "analyzer":
        # The check of va_list reports nonsense in every file of a run but the first.
        return clang_tidy_commands(linted_files("c", places), build, "", 1)
    if linter == "shellcheck":
        shellcheck = program("shellcheck")
        return [[shellcheck, "--format=gcc", path] for path in linted_files("shell", places)]
    files = linted_files("python", places)
    if linter == "ruff":
        command = [program(RUFF), "check", "--no-cache", "--output-format=concise"]
        return [command + files] if files else []
    # Scripts of different folders may have the same name, which one run of mypy refuses.
    mypy = program("mypy")
    files = [path for path in files if not path.startswith("tests/")]
    folders = sorted({os.path.dirname(path) for path in files})
    return [[mypy, *(path for path in files if os.path.dirname(path) == folder)] for folder in folders]


def main():
    parser = argparse.ArgumentParser(usage=argparse.SUPPRESS, description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("linter", help=argparse.SUPPRESS,
                        choices=["clang-tidy", "analyzer", "shellcheck", "ruff", "mypy", "warnings", "exempt"])
    parser.add_argument("paths", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument("--build", default="build", help=argparse.SUPPRESS)
    parser.add_argument("--update", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_intermixed_args()
    if not EXEMPT_LIST.is_file():
        sys.exit(f"{EXEMPT_LIST} does not exist. Run this from the top of the tree.")
    if arguments.linter == "exempt":
        if arguments.update:
            update_exempt()
        return check_exempt()
    for path in arguments.paths:
        if not os.path.exists(path):
            sys.exit(f"{path} does not exist")
    places = [os.path.relpath(path) for path in arguments.paths if os.path.relpath(path) != "."]
    return run_all(commands_of(arguments.linter, places, arguments.build))


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # end quietly when piped into head
    sys.exit(0 if main() else 1)
