"""check_parts.py BUILD PRESET LABEL: plan.py leaves out no test of the tree.

Every test with the label is in exactly one part of --long, and the release tier takes something from every part.
In the release tree, every other test is in exactly one step of the default run or of --rest.
"""

import functools
import sys
from pathlib import Path

import plan
import tree


@functools.cache
def selected(build, selection):
    return set(tree.tests_of(build, selection, with_fixtures=False))


def faults_of_partition(build, tests, steps_by_name, kind):
    found_in = {test: [] for test in sorted(tests)}
    faults = []
    for name, steps in steps_by_name.items():
        for step in steps:
            if not selected(build, step.selection):
                faults.append(f'the step "{step.title}" of the {kind} {name} selects no test')
            for test in tests & selected(build, step.selection):
                found_in[test].append(name)
    return faults + [f"{test} must be in exactly one {kind}, and is in: {', '.join(names) or 'none'}"
                     for test, names in found_in.items() if len(names) != 1]


def faults_of(build, preset, label, parts):
    steps = {name: [step for step in part.steps if step.preset == preset] for name, part in parts.items()}
    return faults_of_partition(build, selected(build, f"-L ^{label}$") - selected(build, "-L ^sampled$"), steps, "part")


def faults_of_release(build, preset, parts):
    faults, short_versions, taken = [], selected(build, "-L ^sampled$"), set()
    for name, part in parts.items():
        own = set().union(*(selected(build, step.selection) for step in part.steps if step.preset == preset))
        faults += [f"{test} belongs to the release tier only, and is in the part {name}" for test in own & short_versions]
        if not part.release:
            faults.append(f"the release tier has nothing of the part {name}")
        for step in (step for step in part.release if step.preset == preset):
            tests = selected(build, step.selection)
            taken |= tests
            if len(tests) < (step.sample or 1):
                faults.append(f"the release tier finds too few tests for the part {name}: {step.selection}")
            faults += [f"the release tier takes {test} for the part {name}, which does not have it"
                       for test in sorted(tests - own - short_versions - selected(build, "-R ^long_parts$"))]
    return faults + [f"the release tier does not take {test}" for test in sorted(short_versions - taken)]


def faults_of_gate(build, default, slower):
    """The fuzz targets run under the address sanitizer."""
    return faults_of_partition(build, selected(build, "-LE ^(long|fuzz)$"), {"default": default, "--rest": slower}, "run")


if __name__ == "__main__":
    build, preset, label = Path(sys.argv[1]).resolve(), sys.argv[2], sys.argv[3]
    faults = faults_of(build, preset, label, plan.PARTS) + faults_of_release(build, preset, plan.PARTS)
    if preset == "release":
        faults += faults_of_gate(build, plan.DEFAULT, plan.SLOWER)
    sys.exit("\n".join(f"tests/runner/plan.py: {fault}" for fault in faults) or None)
