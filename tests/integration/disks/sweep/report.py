"""The table of a sweep's results."""

from collections import defaultdict

from cells import PLACEMENTS, Cell

EXAMPLES = 3


def has_passed(result):
    return not result["cluster"] and not result.get("salvage")


def line(result):
    problems = [": ".join(result[part]) for part in ("cluster", "salvage") if result.get(part)]
    notes = result.get("commands", []) + ([f"lost {result['lost']}"] if result.get("lost") else [])
    if "write_wait" in result:
        notes.append(f"a write waited {result['write_wait']} s")
    if "copied" in result:
        notes.append(f"copied {result['copied']} of a disk")
    return (f"{result['cell']:<80}{result['seconds']:5.1f} s  {'FAILED ' + '; '.join(problems) if problems else 'ok'}"
            + "".join(f" ({note})" for note in notes))


def row(title, results, placements):
    columns = [[not result["cluster"] for result in results if Cell.named(result["cell"]).placement == placement]
               for placement in placements]
    columns.append([not result["salvage"] for result in results if "salvage" in result])
    return f"{title:<40}" + "".join(f"{f'{sum(column)}/{len(column)}' if column else '-':>16}" for column in columns)


def table(results):
    by_kind, by_reason = defaultdict(list), defaultdict(list)
    for result in results:
        by_kind[Cell.named(result["cell"]).kind].append(result)
        for part in ("cluster", "salvage"):
            if result.get(part):
                by_reason[result[part][0]].append(result["cell"])
    placements = [name for name in PLACEMENTS if any(Cell.named(result["cell"]).placement == name for result in results)]
    lines = [f"{'passed/total':<40}" + "".join(f"{title:>16}" for title in (*placements, "salvage"))]
    lines += [row(kind, by_kind[kind], placements) for kind in sorted(by_kind)] + [row("total", results, placements), ""]
    for reason, cells in sorted(by_reason.items(), key=lambda entry: -len(entry[1])):
        lines += [f"{len(cells):5} {reason}", *(f"          {cell}" for cell in cells[:EXAMPLES])]
    return "\n".join(lines)
