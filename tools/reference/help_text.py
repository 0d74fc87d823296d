"""Reads what a program prints for --help.

There are two printers: tools/catena/main.c for the commands of `catena`, and base/daemon/args.c for all other programs.
Both print a usage line, a summary, free text, and one entry for each row of the option table.
"""

import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

OPTION = re.compile(r" {2,6}(?:(-[a-zA-Z]), )?--([a-z0-9-]+)(?: (\S+))?(?: {2,}(.*))?")
CONTINUATION = " " * 30
OPERATIONS = "Operations (each has its own --help):"


class SourceError(Exception):
    """Something that a page is generated from is wrong. The text says what to change."""


@dataclass(frozen=True)
class Option:
    name: str
    letter: str  # such as "-f", or empty
    value: str  # such as "FILE"; empty for a switch
    help: str

    @property
    def syntax(self) -> str:
        return f"{self.letter + ', ' if self.letter else ''}--{self.name} {self.value}".rstrip()

    @property
    def default(self) -> str:
        """The value of "(default VALUE)", which can be typed as it stands. Empty if the help has none."""
        match = re.search(r" \(default (\S+)\)$", self.help)
        return match[1] if match else ""

    @property
    def meaning(self) -> str:
        """The help without that default."""
        return self.help.removesuffix(f" (default {self.default})")


@dataclass(frozen=True)
class Help:
    usage: list[str]
    summary: str
    details: list[str]  # lines; indented ones are examples or lists, whose layout matters
    options: list[Option]


def parse(text: str) -> Help:
    head, *rest = re.split(r"^[Oo]ptions(?: of every command)?:\n", text, maxsplit=1, flags=re.MULTILINE)
    table, _, footer = "".join(rest).partition("\n\n")
    options = []
    for line in re.sub(rf"\n{CONTINUATION}", "\t", table).splitlines():
        first, *more = line.split("\t")
        match = OPTION.fullmatch(first)
        if match is None:
            raise SourceError(f"cannot read this line of a --help as an option: {line}")
        meaning = " ".join(part.strip() for part in [match[4] or "", *more]).strip()
        options.append(Option(match[2], match[1] or "", match[3] or "", meaning))

    usage = re.search(r"^usage: (.*\n(?: .*\n)*)", head, flags=re.MULTILINE)
    if usage is None:
        raise SourceError(f"this --help has no usage line: {text[:80]}")
    before, after = head[: usage.start()].strip(), head[usage.end() :].strip("\n")
    if before:  # "PROGRAM: summary"
        summary = before.partition(": ")[2]
    elif options:
        summary, _, after = after.partition("\n\n")
    else:  # a list of commands
        summary = ""
    lines = [line.removeprefix(" " * len("usage: ")) for line in usage[1].splitlines()]
    return Help(lines, summary.rstrip("."), f"{after}\n\n{footer}".strip("\n").splitlines(), options)


def read(programs: Path, command: str) -> Help:
    """The help of a command such as "catena-node" or "catena put"."""
    program, *words = command.split()
    try:
        result = subprocess.run([programs / program, *words, "--help"], capture_output=True, text=True, check=True)
    except (OSError, subprocess.CalledProcessError) as error:
        raise SourceError(f"cannot run {command} --help: {error}; build the programs, or name them with --bin") from None
    return parse(result.stdout)


def commands(overview: Help) -> list[str]:
    """The commands that `catena --help` lists."""
    return [f"catena {match[1]}" for line in overview.details if (match := re.match(r"  ([a-z]+) +[A-Z]", line))]


def operations(text: Help) -> tuple[list[str], list[str]]:
    """The names of a command's operations, if it lists any, and the rest of its details."""
    start = text.details.index(OPERATIONS) if OPERATIONS in text.details else len(text.details)
    return [line.strip().partition("  ")[0] for line in text.details[start + 1 :]], text.details[:start]


def variable(server: Help, option: Option) -> str:
    """The environment variable of an option of `catena server`. Its help names those that are in the plural."""
    name = "CATENA_" + option.name.upper().replace("-", "_")
    return name + "S" if name + "S" in "".join(server.details) else name
