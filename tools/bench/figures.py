"""What the benchmarks share: option types, a working directory, and the table of results."""

import argparse
import contextlib
import json
import os
import re
import shutil
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from processes import Failure

BUILD = Path(__file__).resolve().parents[2] / "build"
UNITS = {"": 1, "MB": 10**6, "GB": 10**9, "TB": 10**12, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40}

Note = Callable[[str, float], None]


def size(text: str) -> int:
    match = re.fullmatch(r"(\d+(?:\.\d+)?)([A-Za-z]*)", text)
    if match is None or match[2] not in UNITS or float(match[1]) * UNITS[match[2]] < 10**6:
        raise argparse.ArgumentTypeError("must be a size of at least 1MB, such as 500MB or 2GiB")
    return int(float(match[1]) * UNITS[match[2]])


def between(least: int, most: int) -> Callable[[str], int]:
    def number(text: str) -> int:
        if not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(f"must be between {least} and {most}")
        return int(text)
    return number


def names_from(known: Iterable[str]) -> Callable[[str], list[str]]:
    def names(text: str) -> list[str]:
        if not set(text.split(",")) <= set(known):
            raise argparse.ArgumentTypeError(f"must be names from {','.join(known)}")
        return text.split(",")
    return names


def programs(text: str) -> Path:
    if not os.access(f"{text}/catena-node", os.X_OK):
        raise argparse.ArgumentTypeError(f"{text} has no catena-node; build it first")
    return Path(text).resolve()


def add_common_options(parser: argparse.ArgumentParser, seconds: int = 5, rounds: int = 1) -> None:
    parser.add_argument("--bin", type=programs, default=str(BUILD / "bin"), help="Catena's programs (build/bin)")
    parser.add_argument("--dir", type=Path, default=BUILD, help="a directory on the disk to measure (build)")
    parser.add_argument("--seconds", type=between(1, 3600), default=seconds,
                        help=f"duration of each timed load ({seconds})")
    parser.add_argument("--rounds", type=between(1, 100), default=rounds, help=f"repeat, and report medians ({rounds})")
    parser.add_argument("--json", action="store_true", help="print each figure as a line of JSON, and no table")


def require_space(directory: Path, needed: float) -> None:
    free = shutil.disk_usage(directory).free
    if free < needed:
        raise Failure(f"{directory} has {free / 1e9:.1f} GB free, and this needs about {needed / 1e9:.1f} GB; "
                      "choose smaller sizes or another --dir")


def text_of(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 or value == int(value) else f"{value:.2f}"


class Table:
    """Prints each figure when it is measured. At the end of a `with` block it prints the medians side by side."""

    def __init__(self, parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
        if not options.dir.is_dir():
            parser.error(f"--dir: {options.dir} is not a directory")
        self.directory: Path = options.dir.resolve()
        self.is_json: bool = options.json
        self.figures: dict[str, dict[str, list[float]]] = {}
        self.has_failed = False
        self.began = time.monotonic()

    def __enter__(self) -> "Table":
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda number, _: sys.exit(128 + number))  # unwinds, which ends the servers
        return self

    def __exit__(self, *_: object) -> None:
        if self.is_json or not self.figures:
            return
        columns = list(dict.fromkeys(column for row in self.figures.values() for column in row))
        print(f"\n| | {' | '.join(columns)} |\n|---|{'---:|' * len(columns)}")
        for name, row in self.figures.items():
            cells = [text_of(statistics.median(row[column])) if column in row else "" for column in columns]
            print(f"| {name} | {' | '.join(cells)} |")

    def describe(self, column: str, text: str) -> None:
        print(json.dumps({"of": column, "setup": text}) if self.is_json else f"{column}: {text}", flush=True)

    def note(self, column: str, name: str, value: float) -> None:
        self.figures.setdefault(name, {}).setdefault(column, []).append(value)
        print(json.dumps({"of": column, "figure": name, "value": value}) if self.is_json else
              f"{time.monotonic() - self.began:5.0f} s  {column:<14}{name:<64}{text_of(value):>12}", flush=True)

    @contextlib.contextmanager
    def attempt(self, column: str) -> Iterator[Path]:
        """A temporary directory for one measurement. After a Failure only its logs stay, and the others go on."""
        with tempfile.TemporaryDirectory(prefix="bench-", dir=self.directory) as directory:
            try:
                yield Path(directory)
            except Failure as failure:
                self.has_failed = True
                print(f"FAILED: {column}: {failure}", file=sys.stderr)
                if logs := list(Path(directory).glob("*.log")) + list(Path(directory).glob("[0-9]/*.log")):
                    kept = tempfile.mkdtemp(prefix="bench-logs-", dir=self.directory)
                    for log in logs:
                        shutil.move(log, Path(kept, "-".join(log.relative_to(directory).parts)))
                    print(f"The servers' logs are in {kept}", file=sys.stderr)
