#!/usr/bin/env python3
"""Every code block of the tested pages is run by a scenario, or says why it is not (README.md)."""

import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
import manual_blocks  # noqa: E402

# Each page, and the file with its scenarios.
PAGES = {
    "README.md": "readme.py",
    "docs/guides/tutorial.md": "tutorial.py",
    "docs/guides/cluster.md": "cluster.py",
    "docs/guides/backup.md": "backup.py",
    "docs/guides/operations.md": "operations.py",
    "docs/guides/salvage.md": "salvage.py",
    "docs/guides/second-site.md": "../cli/second_site.py",
    "docs/guides/troubleshooting.md": "troubleshooting.py",
}


def problems(markdown, scenarios):
    names = set()
    for block in manual_blocks.parse(markdown):
        if not block.text:
            yield f"{block.line}: the mark above this line has no block"
        elif not block.name and not block.reason:
            yield f"{block.line}: put <!-- run: NAME --> or <!-- not run: REASON --> above this block"
        elif block.name in names:
            yield f"{block.line}: another block is called {block.name} too"
        elif block.name:
            names.add(block.name)
            if f'"{block.name}"' not in scenarios:
                yield f"{block.line}: no scenario runs {block.name}"


class Marks(unittest.TestCase):
    maxDiff = None

    def test_every_block_is_accounted_for(self):
        found = []
        for page, file in PAGES.items():
            markdown = (manual_blocks.REPOSITORY / page).read_text("utf-8")
            found += [f"{page}:{problem}" for problem in problems(markdown, (HERE / file).read_text("utf-8"))]
        self.assertEqual(found, [])

    def test_an_unmarked_block_is_found_wherever_it_is(self):
        for page in ("Text\n\n    ls", "# Title\n    ls", "```sh\nls\n```", "1. Step\n   - Part\n\n         ls"):
            self.assertRegex("".join(problems(page, "")), "above this block", page)

    def test_text_in_a_list_is_no_block(self):
        self.assertEqual(manual_blocks.parse("1. Step\n   - Part\n\n     More text\n"), [])

    def test_a_mark_needs_a_block_and_a_scenario(self):
        block = "<!-- run: list -->\n\n    ls\n\n"
        self.assertEqual(list(problems(block, 'run("list")')), [])
        self.assertRegex("".join(problems(block, 'run("other")')), "no scenario")
        self.assertRegex("".join(problems(block + block, 'run("list")')), "another block")
        self.assertRegex("".join(problems("<!-- run: list -->\n\nText\n", 'run("list")')), "has no block")

    def test_a_transcript_is_split_into_commands_and_output(self):
        found = manual_blocks.commands("$ echo a \\\n  b |\n  cat\na b\n$ true")
        self.assertEqual(found, [("echo a \\\n  b |\n  cat", ["a b"]), ("true", [])])

    def test_shown_output_must_appear_in_order(self):
        self.assertIsNone(manual_blocks.first_missing(["a  ... 3", "...", "c"], "a 1 2 3\nb\nc\n"))
        self.assertEqual(manual_blocks.first_missing(["2 replicas"], "3 replicas\n"), "2 replicas")
        self.assertEqual(manual_blocks.first_missing(["b", "a"], "a\nb\n"), "a")


if __name__ == "__main__":
    unittest.main()
