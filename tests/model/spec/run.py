#!/usr/bin/env python3
"""run.py MODEL.pml [WORD]: checks the variants that a model lists, or those that contain WORD.

A comment line " * holds: FLAGS" needs a complete search without an error, and " * fails: FLAGS" a counterexample.
FLAGS go to the preprocessor. A model with an `ltl` claim is also searched for cycles, under weak fairness.
"""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

COUNTEREXAMPLE = re.compile(r"^pan:\d+: (assertion violated (?!- invalid array)|acceptance cycle|invalid end state).*", re.M)
INCOMPLETE = re.compile(r"too small|out of memory|Search not completed")


def search(model: Path, flags: list[str], is_exhaustive: bool) -> str:
    """Builds the verifier and returns its output. Optimizing pays only for a long search."""
    has_claim = re.search(r"^ltl ", model.read_text(), re.M) is not None
    commands = [
        ["spin", *flags, "-a", model.name],
        ["cc", "-w", "-O1" if is_exhaustive else "-O0", "-DNFAIR=4" if has_claim else "-DSAFETY", "-DMEMLIM=2048", "-o", "pan", "pan.c"],
        ["./pan", "-n", "-m1000000", "-w22", *(["-a", "-f"] if has_claim else [])],
    ]
    with tempfile.TemporaryDirectory() as directory:
        shutil.copy(model, directory)
        for command in commands:
            result = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
            if result.returncode != 0:
                sys.exit(f"{' '.join(command)} failed:\n{result.stdout}{result.stderr}")
    return result.stdout


def check(model: Path, expected: str, flags: list[str]) -> bool:
    output = search(model, flags, expected == "holds")
    counterexample = COUNTEREXAMPLE.search(output)
    if counterexample:
        found = "fails"
    else:
        found = "holds" if "errors: 0" in output and not INCOMPLETE.search(output) else "is undecided"
    states = re.search(r"(\S+) states, stored", output)
    print(f"{model.name} {' '.join(flags)}: {found} after {states[1] if states else '?'} states", flush=True)
    if found != expected:
        print(f"FAILED: expected that it {expected}\n{output}")
    return found == expected


def main() -> int:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    if shutil.which("spin") is None:
        sys.exit("spin is not installed: run tools/install-packages test")
    model = Path(sys.argv[1])
    word = sys.argv[2] if len(sys.argv) == 3 else ""
    listed = re.findall(r"^ \* (holds|fails):((?: +-D\S+)*)", model.read_text(), re.M)
    results = [check(model, expected, flags.split()) for expected, flags in listed if word in expected + flags]
    if not results:
        sys.exit(f"{model} lists no such variant")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
