"""check_parts.py BUILD PRESET LABEL: every test of the tree with this label is in exactly one part of tests/run --long."""

import sys
from pathlib import Path

import plan
import tree


def faults_of(build, preset, label, parts):
    found_in = {test: [] for test in tree.tests_of(build, f"-L ^{label}$", with_fixtures=False)}
    faults = []
    for name, part in parts.items():
        for step in (step for step in part.steps if step.preset == preset):
            tests = tree.tests_of(build, step.selection, with_fixtures=False)
            if not tests:
                faults.append(f'the step "{step.title}" of the part {name} selects no test')
            for test in found_in.keys() & tests:
                found_in[test].append(name)
    for test, names in found_in.items():
        if len(names) != 1:
            faults.append(f"{test} must be in exactly one part, and is in: {', '.join(names) or 'none'}")
    return faults


if __name__ == "__main__":
    faults = faults_of(Path(sys.argv[1]).resolve(), sys.argv[2], sys.argv[3], plan.PARTS)
    sys.exit("\n".join(f"tests/runner/plan.py: {fault}" for fault in faults) or None)
