"""Measures how Catena's costs grow with the stored data. With --old, two builds take turns.

Rows on one line share a cluster and its fill:
  large, range                       8 MiB puts; bytes read for a range of 4 KiB
  medium, garbage                    48 KiB puts; garbage during overwrites and at rest
  small, restart, repair, upgrade    4 KiB puts; a node restarts; a dead node is replaced; --old is upgraded to --bin
  tiny                               one node with objects of 16 bytes
"""

import argparse
import functools
import sys
from pathlib import Path

import figures
import scale_operations
import scale_puts
import scale_tiny
from cluster import Cluster
from figures import Note, between, names_from, size
from scale_puts import LARGE, MEDIUM, SMALL

GROUPS = {"large": ("large", "range"), "medium": ("medium", "garbage"),
          "small": ("small", "restart", "repair", "upgrade"), "tiny": ("tiny",)}
ROWS = [row for rows in GROUPS.values() for row in rows]


def run_operations(cluster: Cluster, rows: set[str], options: argparse.Namespace, note: Note) -> None:
    stored = {SMALL: options.small_objects}
    if (missing := (options.node_size - options.small_objects * SMALL) // LARGE) > 0:
        stored[LARGE] = missing
        scale_puts.put_all(cluster, LARGE, missing)
    note("stored: GB per node", scale_operations.bytes_of(stored) / 1e9)
    if "restart" in rows:
        scale_operations.restart(cluster, note)
    if "repair" in rows:
        scale_operations.repair(cluster, stored, options, note)
    if "upgrade" in rows:
        scale_operations.upgrade(cluster, stored, options, note)


def run_group(group: str, rows: set[str], directory: Path, programs: Path, options: argparse.Namespace,
              note: Note) -> None:
    if group == "tiny":
        with Cluster((options.tiny_dir or directory).resolve(), programs, options.bin) as cluster:
            scale_tiny.measure(cluster, options, note)
        return
    node_bytes = {"large": options.large_size, "medium": 2 * options.medium_size,
                  "small": max(options.node_size, options.small_objects * SMALL)}[group]
    figures.require_space(directory, 1.3 * options.replicas * node_bytes + 1e9)
    with Cluster(directory, programs, options.bin, masters=3) as cluster:
        cluster.create(options.replicas, options.replicas)
        if group == "large":
            keys = max(1, options.large_size // LARGE)
            scale_puts.fill(cluster, LARGE, keys, note)
            if "range" in rows:
                scale_puts.ranges(cluster, keys, note)
        elif group == "medium":
            scale_puts.fill(cluster, MEDIUM, options.medium_size // MEDIUM, note)
            if "garbage" in rows:
                scale_puts.garbage(cluster, options.medium_size // MEDIUM, options.rest, note)
        else:
            scale_puts.fill(cluster, SMALL, options.small_objects, note)
            if rows != {"small"}:
                run_operations(cluster, rows, options, note)


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="tools/bench/scale", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    figures.add_common_options(parser)
    add = parser.add_argument
    add("--old", type=figures.programs, help="the programs of an older build")
    add("--rows", type=names_from(ROWS), help="what to measure, separated by commas (all)")
    add("--old-rows", type=names_from(ROWS), help="what to measure of --old (the same, except tiny)")
    add("--replicas", type=between(1, 3), default=3, help="replicas, and nodes (3)")
    add("--large-size", type=size, default="2GB", help="total size of the 8 MiB objects (2GB)")
    add("--medium-size", type=size, default="2GB", help="total size of the 48 KiB objects (2GB)")
    add("--small-objects", type=between(100, 10**8), default=1800000, help="number of 4 KiB objects (1800000)")
    add("--node-size", type=size, default=0, help="before restart, repair and upgrade, add 8 MiB objects to the "
        "4 KiB ones until each node holds this much")
    add("--rate", type=between(2, 10**6), default=500, help="operations per second during repair and upgrade (500)")
    add("--rest", type=between(0, 3600), default=60, help="most seconds to wait for garbage to fall to 10 %% (60)")
    add("--tiny-objects", type=between(2000, 10**8), default=10**7, help="number of tiny objects (10000000)")
    add("--tiny-dir", type=Path, help="keep the tiny objects in this directory, and use them again")
    add("--tiny-scrub", action="store_true", help="verify the tiny objects with a scrub at the end")
    return parser


def choose_rows(parser: argparse.ArgumentParser, options: argparse.Namespace) -> list[tuple[str, Path, set[str]]]:
    """The column, programs and rows of each build. The upgrade begins on the older build's cluster."""
    if not options.old and (options.old_rows or "upgrade" in (options.rows or [])):
        parser.error("--old-rows and the row upgrade need --old")
    rows = set(options.rows or ROWS)
    old_rows = set(options.old_rows or rows - {"tiny"})
    if "tiny" in old_rows:
        parser.error("--old-rows: tiny objects are loaded in the format of --bin")
    if options.replicas < 3 and (rows | old_rows) & {"restart", "repair", "upgrade"}:
        parser.error("the rows restart, repair and upgrade need three replicas; choose others with --rows")
    return ([("old", options.old, old_rows)] if options.old else []) + [("new", options.bin, rows - {"upgrade"})]


def note_ratios(table: figures.Table) -> None:
    medium = table.figures.get("48 KiB puts: MB/s", {})
    for column, large_rates in table.figures.get("8 MiB puts: MB/s", {}).items():
        for medium_rate, large_rate in zip(medium.get(column, []), large_rates, strict=False):
            table.note(column, "48 KiB puts: share of the byte rate of 8 MiB puts", medium_rate / large_rate)


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    builds = choose_rows(parser, options)
    with figures.Table(parser, options) as table:
        for group, members in GROUPS.items():
            for number in range(options.rounds):
                for column, programs, rows in builds[::-1] if number % 2 else builds:
                    if wanted := rows.intersection(members):
                        with table.attempt(column) as directory:
                            run_group(group, wanted, directory, programs, options,
                                      functools.partial(table.note, column))
            if group == "medium":
                note_ratios(table)
    return int(table.has_failed)


if __name__ == "__main__":
    sys.exit(main())
