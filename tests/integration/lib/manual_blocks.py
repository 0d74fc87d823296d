"""The code blocks of a page of the manual, and the marks that say which of them a test runs (../manual/README.md)."""

import re
import subprocess
import textwrap
from dataclasses import dataclass
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
MARK = re.compile(r"<!-- (?:run: (?P<name>[a-z0-9-]+)|not run: (?P<reason>\S.*)) -->")
LIST_ITEM = re.compile(r" *(\d+\.|[-*]) +")


@dataclass
class Block:
    line: int
    text: str  # empty for a mark that no block follows
    name: str | None  # from "run: NAME"
    reason: str | None  # from "not run: REASON"


def indent(line):
    return len(line) - len(line.lstrip(" "))


def parse(markdown):
    """Every indented and fenced block, also within list items."""
    lines = markdown.splitlines()
    blocks = []
    margins = [0]  # the columns at which the text of the open list items starts
    mark = None
    at = 0

    def add(body):
        name, reason = (mark["name"], mark["reason"]) if mark else (None, None)
        blocks.append(Block(at + 1, textwrap.dedent("\n".join(body)).strip("\n"), name, reason))

    while at < len(lines):
        line, end = lines[at], at + 1
        if not line.strip():
            at = end
            continue
        while indent(line) < margins[-1]:
            margins.pop()
        is_in_paragraph = at > 0 and lines[at - 1].strip() and not lines[at - 1].startswith("#") and not mark
        if indent(line) >= margins[-1] + 4 and not is_in_paragraph:
            while end < len(lines) and (not lines[end].strip() or indent(lines[end]) >= margins[-1] + 4):
                end += 1
            add(lines[at:end])
        elif line.lstrip().startswith("```"):
            while end < len(lines) and lines[end].strip() != "```":
                end += 1
            add(lines[at + 1 : end])
            end += 1
        else:
            if mark:
                add([])
            if item := LIST_ITEM.match(line):
                margins.append(item.end())
        mark = MARK.fullmatch(line.strip())
        at = end
    if mark:
        add([])
    return blocks


def blocks_of(page):
    return parse((REPOSITORY / page).read_text(encoding="utf-8"))


def printed(page, name, **placeholders):
    """The text of a marked block. Only placeholders, which are words in capitals, can be replaced."""
    found = [block.text for block in blocks_of(page) if block.name == name]
    assert len(found) == 1, f"{page} has {len(found)} blocks with the mark <!-- run: {name} -->"
    text = found[0]
    for word, value in placeholders.items():
        assert word.isupper(), f"{word} is not a placeholder"
        text, count = re.subn(rf"\b{word}\b", lambda _, value=value: str(value), text)
        assert count, f"the block {name} of {page} has no placeholder {word}"
    return text


def is_complete(command):
    """Whether a shell would run this, rather than prompt for another line."""
    if command.endswith("\\"):
        return False
    checked = subprocess.run(["bash", "-n"], input=command, capture_output=True, text=True, check=False)
    return not checked.stderr


def commands(text):
    """The commands of a block, each with the output lines that the block shows for it."""
    is_transcript = text.startswith("$ ")
    found = []
    pending = None
    for line in text.splitlines():
        if pending is not None:
            pending += "\n" + line
        elif is_transcript and not line.startswith("$ "):
            found[-1][1].append(line)
        elif line.strip():
            pending = line.removeprefix("$ ")
        if pending is not None and is_complete(pending):
            found.append((pending, []))
            pending = None
    assert pending is None, f"not a complete shell command: {pending}"
    return found


def first_missing(shown, output):
    """The first shown line that the output lacks, in that order. Blanks do not count, and "..." stands for any text."""
    rest = iter(" ".join(line.split()) for line in output.splitlines())
    for line in shown:
        pattern = ".*".join(re.escape(part.strip()) for part in " ".join(line.split()).split("..."))
        if pattern not in ("", ".*") and not any(re.fullmatch(pattern, candidate) for candidate in rest):
            return line
    return None
