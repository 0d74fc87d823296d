#!/usr/bin/python3
"""Draws docs/images/peers.svg from the table "On an aged store" of docs/reference/performance.md.

    tools/reference/chart.py            update it
    tools/reference/chart.py --check    change nothing; fail if it is out of date
"""

import argparse
import html
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/reference/performance.md"
IMAGE = ROOT / "docs/images/peers.svg"
HEADING = "## On an aged store"
ROWS = ("PUT 4 KiB, per second", "GET 4 KiB, per second", "PUT 8 MiB, MB/s", "GET 8 MiB, MB/s")
PANEL_WIDTH, PANEL_HEIGHT, LABEL_WIDTH, BAR_WIDTH, LINE = 400, 150, 130, 210, 21


def read_table() -> dict[str, list[str]]:
    """The cells of each row by its first one, which is empty for the names of the servers."""
    section = PAGE.read_text(encoding="utf-8").split(HEADING)[1].split("\n## ")[0]
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in section.splitlines() if line.startswith("|")]
    return {name: cells for name, *cells in rows}


def panel(left: int, top: int, title: str, servers: list[str], figures: list[str]) -> Iterator[str]:
    rates = [float(figure.replace(",", "")) for figure in figures]
    yield f'<text x="{left + LABEL_WIDTH}" y="{top}" font-weight="bold">{html.escape(title)}</text>'
    for number, (server, figure, rate) in enumerate(zip(servers, figures, rates, strict=True)):
        x, y, width = left + LABEL_WIDTH, top + LINE * (number + 1), round(BAR_WIDTH * rate / max(rates))
        yield f'<text x="{x - 6}" y="{y}" text-anchor="end">{html.escape(server)}</text>'
        yield f'<rect x="{x}" y="{y - 12}" width="{width}" height="15" fill="{"#999" if number else "#0072b2"}"/>'
        yield f'<text x="{x + width + 5}" y="{y}">{figure}</text>'


def draw(table: dict[str, list[str]]) -> str:
    size = f"{2 * PANEL_WIDTH} {len(ROWS) // 2 * PANEL_HEIGHT}"
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {size}" font-family="sans-serif" font-size="12">',
             '<rect width="100%" height="100%" fill="white"/>']
    for number, row in enumerate(ROWS):
        parts += panel(number % 2 * PANEL_WIDTH, 25 + number // 2 * PANEL_HEIGHT, row, table[""], table[row])
    return "\n".join([*parts, "</svg>\n"])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="change nothing; fail if the chart is out of date")
    is_check = parser.parse_args().check
    image = draw(read_table())
    if not is_check:
        IMAGE.write_text(image, encoding="utf-8")
    elif not IMAGE.exists() or IMAGE.read_text(encoding="utf-8") != image:
        print(f"{IMAGE.relative_to(ROOT)} is out of date: run tools/reference/chart.py", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
