"""The figures of a run, whether its resources level off, and its plot."""

import collections
import math
import statistics

RESOURCES = {"memory": ("Memory of each host, MiB", 1 << 20), "descriptors": ("Open descriptors of each host", 1), "disk": ("Disk space of each host, GB", 1e9)}
GROWTH_MAX = 1.15
JUDGED_SECONDS_MIN = 3600
COLOURS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7")
LEFT, WIDTH, HEIGHT, GAP, POINTS = 60, 720, 110, 50, 240


def growth(journal, resource):
    """The last quarter of the time with a full archive against its second quarter, by the medians of the largest host."""
    full_at = journal.get("full_at", math.inf)
    quarter = (journal.now() - full_at) / 4
    if quarter < JUDGED_SECONDS_MIN / 4:
        return None
    by_quarter = collections.defaultdict(lambda: collections.defaultdict(list))
    for record in journal.records("usage"):
        by_quarter[(record["at"] - full_at) // quarter][record["host"]].append(record[resource])
    second, last = (max(map(statistics.median, by_quarter[number].values())) for number in (1, 3))
    return last / second


def print_figures(journal):
    """Returns whether the run has passed so far."""
    print(f"\n{journal.now() / 3600:.1f} hours in {len(journal.records('sitting'))} sittings")
    for kind in "written", "verified":
        records = journal.records(kind)
        print(f"{kind}: {sum(record['objects'] for record in records):,} objects, {sum(record['bytes'] for record in records) / 1e9:.1f} GB")
    durations = collections.defaultdict(list)
    for event in journal.records("event"):
        durations[event["name"]].append(event["at"] - event["began"])
    for name, seconds in sorted(durations.items()):
        print(f"{name}: {len(seconds)} times; until healthy {statistics.median(seconds):.0f} s, at most {max(seconds):.0f} s")
    for mix in "put", "get":
        if records := journal.records(mix):
            median, p99 = (statistics.median(record[name] for record in records) / 1000 for name in ("p50_us", "p99_us"))
            print(f"{mix}: {sum(record['operations'] for record in records):,} requests, {sum(record['errors'] for record in records)} errors; "
                  f"in the median interval p50 {median:.1f} ms and p99 {p99:.0f} ms; longest {max(record['max_us'] for record in records) / 1e6:.1f} s")
    problems = [f"at {record['at'] / 3600:.2f} h: {record['text']}" for record in journal.records("complaint")]
    for resource in RESOURCES:
        factor = growth(journal, resource)
        print(f"{resource}: " + ("too short to tell whether it levels off" if factor is None else f"the last quarter has {factor:.2f} of the second"))
        if factor is not None and factor > GROWTH_MAX:
            problems.append(f"{resource} does not level off")
    for problem in problems:
        print(f"FAILED: {problem}")
    return not problems


def thinned(points, seconds):
    """The median of each interval."""
    intervals = collections.defaultdict(list)
    for at, value in points:
        intervals[int(at * POINTS / seconds)].append(value)
    return [((number + 0.5) / POINTS, statistics.median(values)) for number, values in sorted(intervals.items())]


def panel(top, title, lines, seconds, is_logarithmic=False):
    most = max((value for points in lines.values() for _, value in points), default=1)
    if is_logarithmic:
        ticks = [10 ** power for power in range(max(math.ceil(math.log10(most)), 1) + 1)]
    else:
        step = min(step for digit in (1, 2, 5, 10) if (step := digit * 10 ** math.floor(math.log10(most / 4))) >= most / 4)
        ticks = [step * number for number in range(math.ceil(most / step) + 1)]

    def y_of(value):
        return round(top + HEIGHT * (1 - (math.log(max(value, 1), ticks[-1]) if is_logarithmic else value / ticks[-1])))

    yield f'<text x="{LEFT}" y="{top - 10}" font-weight="bold">{title}</text>'
    for tick in ticks:
        yield f'<path d="M{LEFT} {y_of(tick)}h{WIDTH}" stroke="#ddd"/><text x="{LEFT - 6}" y="{y_of(tick) + 4}" text-anchor="end">{tick:,g}</text>'
    for number, (name, points) in enumerate(lines.items()):
        path = " ".join(f"{LEFT + share * WIDTH:.0f},{y_of(value)}" for share, value in thinned(points, seconds))
        yield f'<polyline points="{path}" fill="none" stroke="{COLOURS[number]}"/>'
        yield f'<text x="{LEFT + WIDTH - 60 * (len(lines) - number)}" y="{top - 10}" fill="{COLOURS[number]}">{name}</text>'


def plot(journal):
    seconds, usage = journal.now(), journal.records("usage")
    parts = []
    for number, (resource, (title, unit)) in enumerate(RESOURCES.items()):
        lines = {f"host {host}": [(record["at"], record[resource] / unit) for record in usage if record["host"] == host] for host in (1, 2, 3)}
        parts += panel(30 + number * (HEIGHT + GAP), title, lines, seconds)
    lines = {f"{mix} {name}": [(record["at"], record[f"{name}_us"] / 1000) for record in journal.records(mix)] for mix in ("put", "get") for name in ("p50", "p99")}
    parts += panel(30 + 3 * (HEIGHT + GAP), "Latency of 1 KiB requests, ms", lines, seconds, is_logarithmic=True)
    bottom = 30 + 4 * HEIGHT + 3 * GAP
    parts.append(f'<text x="{LEFT - 6}" y="{bottom + 21}" text-anchor="end">events</text>')
    for event in journal.records("event"):
        parts.append(f'<rect x="{LEFT + event["began"] / seconds * WIDTH:.0f}" y="{bottom + 12}" width="{max((event["at"] - event["began"]) / seconds * WIDTH, 1):.0f}" '
                     f'height="10" fill="#888"><title>{event["name"]}</title></rect>')
    for hour in range(int(seconds / 3600) + 1):
        parts.append(f'<text x="{LEFT + hour * 3600 / seconds * WIDTH:.0f}" y="{bottom + 40}" text-anchor="middle">{hour} h</text>')
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {LEFT + WIDTH + 20} {bottom + 50}" font-family="sans-serif" font-size="12">',
                      '<rect width="100%" height="100%" fill="white"/>', *parts, "</svg>\n"])
