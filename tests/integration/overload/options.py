"""The options that sweep.py and failover.py share."""

import argparse
import os
import re
from pathlib import Path


def parser(description):
    def absolute(text):
        return Path(text).absolute()

    result = argparse.ArgumentParser(description=description)
    result.add_argument("programs", type=absolute, help="directory of catena and its daemons, of any release from 0.5.0 on")
    result.add_argument("--generator", type=absolute, help="overload_load; default: in PROGRAMS/../tests")
    result.add_argument("--delay", type=absolute, help="overload_delay; default: beside the generator")
    result.add_argument("--only", type=re.compile, default="", metavar="REGEX", help="run the rows whose name contains a match")
    return result


def parse(arguments):
    options = arguments.parse_args()
    options.generator = options.generator or options.programs.parent / "tests/overload_load"
    options.delay = options.delay or options.generator.parent / "overload_delay"
    for program in (options.programs / "catena", options.generator, options.delay):
        if not os.access(program, os.X_OK):
            arguments.error(f"{program} is not a program; build it, or name its place")
    return options
