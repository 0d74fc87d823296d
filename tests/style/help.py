#!/usr/bin/env python3
"""help.py BIN: each operation of `catena admin`, `snapshot` and `cert` has a help of its own."""

import re
import subprocess
import sys
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2] / "tools/catena"
CATENA = Path(sys.argv.pop(1)) / "catena"
COMMANDS = ("admin", "snapshot", "cert")


def help_of(*words):
    return subprocess.check_output([CATENA, *" ".join(words).split(), "--help"], text=True)


def listed(text):
    return re.findall(r"^  ([a-z-]+(?: [a-z]+)?)  +[A-Z]", text, re.M)


def options(text):
    """Name and meaning, without the options of every command."""
    found = dict(re.findall(r"^  (?:-[a-z], |    )(--[a-z-]+)(?: \S+)?  +(.*)", text, re.M))
    return {name: meaning for name, meaning in found.items() if f"{name} " not in COMMON}


def named(line):
    return set(re.findall(r"--[a-z-]+", line))


def dispatched(file):
    """The names in the table by which a source file runs its operations."""
    table = re.search(r"\} (?:operations|actions)\[\] = \{(.*?)\};", (SOURCE / file).read_text(), re.S)
    return set(re.findall(r'\{"([a-z-]+)",', table[1]))


COMMON = help_of().partition("Options of every command:")[2].partition("\n\n")[0]


class Help(unittest.TestCase):
    def test_exactly_the_operations_that_run_are_listed(self):
        keys = {f"key {name}" for name in dispatched("admin/admin_key.c") | {"quota"}}
        self.assertEqual(set(listed(help_of("admin"))), dispatched("admin/command_admin.c") | keys)
        for name in keys:
            self.assertIn(name.removeprefix("key "), help_of("admin key").partition("Example")[0])
        for command in "snapshot", "cert":
            self.assertEqual(set(listed(help_of(command))), dispatched(f"{command}/command_{command}.c"))

    def test_each_has_its_usage_its_options_and_an_example(self):
        for command in COMMANDS:
            overview = help_of(command)
            names = listed(overview)
            unused = set(options(overview))
            for name in names:
                with self.subTest(f"{command} {name}"):
                    text = help_of(command, name)
                    self.assertRegex(text, rf"\Ausage: catena {command} {name}[ \n]")
                    self.assertEqual(set(options(text)), named(text.splitlines()[0]))
                    example = re.search(rf"^Example: catena {command} {name}( .*)?$", text, re.M)
                    self.assertLessEqual(named(example[0]) - {"--help"}, set(options(text)))
                    for meaning in options(text).values():
                        self.assertNotIn(re.split("[,:]", meaning)[0], names, "this is another operation's text")
                    self.assertLessEqual(len(text.splitlines()), 30)
                    unused -= set(options(text))
            self.assertEqual(unused, set())

    def test_an_option_shows_only_what_it_means_there(self):
        self.assertEqual(options(help_of("admin node-drain"))["--wait"], "wait until the node is empty")
        self.assertEqual(options(help_of("admin split-chains"))["--wait"], "wait until the split is done")
        self.assertEqual(options(help_of("admin key set"))["--admin"], "whether the key may use the admin API")

    def test_a_dry_run_that_does_not_exist_is_refused(self):
        for name in listed(help_of("admin")):
            if "--dry-run" not in options(help_of("admin", name)):
                done = subprocess.run([CATENA, "admin", *name.split(), "--dry-run"], env={}, capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 2, name)
                self.assertIn("has no --dry-run", done.stderr)

    def test_further_arguments_do_not_matter(self):
        self.assertEqual(help_of("admin scrub 3 --wait"), help_of("admin scrub"))
        self.assertEqual(help_of("help admin key create app"), help_of("admin key create"))
        self.assertEqual(help_of("admin scrubs"), help_of("admin"))

    def test_beta_parts_say_so(self):
        self.assertIn("(beta)", help_of("mount").splitlines()[2])
        self.assertIn("(beta)", options(help_of("mirror"))["--failback"])


if __name__ == "__main__":
    unittest.main()
