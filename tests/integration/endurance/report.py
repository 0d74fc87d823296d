"""The figures of a run, whether its resources level off, and its plot."""

import collections
import json
import math
import statistics

from hosts import AGEING_HOST, SLOW_HOST, STEADY_HOST
from meter import STORE_PARTS
from namespaces import HOSTS

RESOURCES = {"memory": ("Memory of each host, MiB", 1 << 20), "descriptors": ("Open descriptors of each host", 1), "disk": ("Disk space of each host, GB", 1e9)}
GROWTH_MAX = 1.15
JUDGED_SECONDS_MIN = 3600
QUIET, SPINNING = "quiet", "beside spinning processes"
COLOURS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7")
LEFT, WIDTH, HEIGHT, GAP, POINTS = 60, 720, 110, 50, 240


def quarters(records, kind):
    """The records of each quarter of the time under load with a full archive, and the seconds of that time."""
    if not records["full"] or not records["usage"]:
        return [[], [], [], []], 0
    full_at = records["full"][0]["at"]
    seconds = records["usage"][-1]["at"] - full_at
    return [[record for record in records[kind] if number < 4 * (record["at"] - full_at) / max(seconds, 1) <= number + 1] for number in range(4)], seconds


def growth(records, resource, hosts):
    """The last quarter against the second, by the medians of the largest of these hosts."""
    usage, seconds = quarters(records, "usage")
    if seconds < JUDGED_SECONDS_MIN:
        return None
    second, last = (max(statistics.median(values) for host in hosts if (values := [record[resource] for record in usage[number] if record["host"] == host]))
                    for number in (1, 3))
    return last / second


def print_table(title, rows):
    widths = [max(len(row[column]) for row in rows) for column in range(len(rows[0]))]
    print(f"\n{title}")
    for name, *cells in rows:
        print("  ".join([name.ljust(widths[0]), *(cell.rjust(width) for cell, width in zip(cells, widths[1:], strict=True))]))


def memory_row(name, samples):
    """The means of one process, so that the parts add up."""
    mean = {part: statistics.fmean(sample[part] / sample["count"] for sample in samples) for part in ("resident", *STORE_PARTS, "allocated", "free")}
    store = [mean[part] for part in STORE_PARTS]
    values = [mean["resident"], *store, mean["allocated"] - sum(store), mean["free"], mean["resident"] - mean["allocated"] - mean["free"]]
    return [name, *(f"{value / (1 << 20):.1f}" for value in values)]


def print_memory(records):
    by_quarter, _ = quarters(records, "memory")
    for process in "node", "gateway", "master":
        rows = [["", "resident", *(part.replace("_", " ") for part in STORE_PARTS), "other allocated", "free in heap", "rest"]]
        for host in HOSTS:
            own = [sample for sample in records["memory"] if (sample["host"], sample["process"]) == (host, process)]
            periods = {f"quarter {number + 1}": [sample for sample in by_quarter[number] if (sample["host"], sample["process"]) == (host, process)]
                       for number in (range(4) if host == STEADY_HOST else (1, 3))}
            periods["peak"] = sorted(own, key=lambda sample: sample["resident"] / sample["count"])[-1:]
            rows += [memory_row(f"host {host}, {period}", samples) for period, samples in periods.items() if samples]
        shown = rows if process == "node" else [row[:2] + row[2 + len(STORE_PARTS):] for row in rows]
        print_table(f"Anonymous memory of one {process}, MiB. A negative rest is heap that was never touched, or was given back.", shown)


def machine_sums(records, intervals):
    """Of the samples whose middle lies in one of these intervals."""
    sums = collections.Counter()
    for sample in records["machine"]:
        if any(interval["began"] <= sample["at"] - sample["seconds"] / 2 <= interval["at"] for interval in intervals):
            sums.update({name: value for name, value in sample.items() if name != "kind"})
    return sums


def share(sums, part, whole):
    return sums[part] / sums[whole] if sums[whole] else 0


def latency_row(records, name, puts):
    def median_ms(intervals):
        return f"{statistics.median(interval['p50_us'] for interval in intervals) / 1000:.1f}" if intervals else "-"

    gets = [get for get in records["get"] if get["condition"] == puts[0]["condition"] and any(put["began"] <= (get["began"] + get["at"]) / 2 <= put["at"] for put in puts)]
    sums = machine_sums(records, puts)
    commits = [share(sums, f"queue_seconds_{host}", f"batches_{host}") + share(sums, f"sync_seconds_{host}", f"syncs_{host}") for host in HOSTS]
    shares = [("disk_busy", "disk_all"), ("cpu_stall", "seconds"), *((f"cpu_{use}", "cpu_all") for use in ("busy", "node", "gateway", "master", "stolen"))]
    return [name, str(len(puts)), median_ms(puts), median_ms(gets), *(f"{seconds * 1000:.1f}" for seconds in commits),
            *(f"{100 * share(sums, *pair):.0f}" for pair in shares)]


def print_latency(records):
    def meets_event(put):
        return any(event["began"] < put["at"] and put["began"] < event["at"] for event in records["event"])

    full_at = records["full"][0]["at"] if records["full"] else math.inf
    loaded = sorted((put for put in records["put"] if put["condition"] == "load"), key=lambda put: share(machine_sums(records, [put]), "cpu_stall", "seconds"))
    third = len(loaded) // 3
    groups = {condition: [put for put in records["put"] if put["condition"] == condition] for condition in (QUIET, SPINNING)}
    groups |= {"all of the load": loaded,
               "  while the archive is filled": [put for put in loaded if put["began"] < full_at],
               "  then, during events": [put for put in loaded if put["began"] >= full_at and meets_event(put)],
               "  then, between events": [put for put in loaded if put["began"] >= full_at and not meets_event(put)],
               "  the third with least CPU pressure": loaded[:third], "  the third with most": loaded[len(loaded) - third:]}
    header = ["", "intervals", "put", "get", *(f"commit {host}" for host in HOSTS), "hard disks", "pressure", "CPUs", "nodes", "gateways", "masters", "stolen"]
    print_table("Median latency of the probes, and mean time of each host's commits with their queue, in ms. Then in percent: how busy\n"
                "the hard disks are, how often a task waits for a CPU, how busy the CPUs are, and with what.",
                [header, *(latency_row(records, name, puts) for name, puts in groups.items() if puts)])


def print_course(records, seconds):
    print(f"\n{seconds / 60:.0f} minutes. Host {STEADY_HOST} has small caches and stays up, host {AGEING_HOST} an ageing disk, and host {SLOW_HOST} hard disks.")
    for full in records["full"]:
        print(f"archive: {full['objects']:,} objects, {full['bytes'] / 1e9:.1f} GB, full after {full['at'] / 60:.0f} minutes")
    for kind in "written", "verified":
        print(f"{kind}: {sum(record['objects'] for record in records[kind]):,} objects, {sum(record['bytes'] for record in records[kind]) / 1e9:.1f} GB; "
              f"{sum(record['objects'] for record in records[kind] if record.get('generation')):,} of the objects are overwrites in the archive")
    durations = {name: [] for start in records["start"] for name in start["planned"]}
    for event in records["event"]:
        durations.setdefault(event["name"], []).append(event["at"] - event["began"])
    for name, times in sorted(durations.items()):
        print(f"{name}: " + (f"{len(times)} times; until healthy {statistics.median(times):.0f} s, at most {max(times):.0f} s" if times else "LEFT OUT"))
    for mix in "put", "get":
        if loaded := [record for record in records[mix] if record["condition"] == "load"]:
            median, p99 = (statistics.median(record[name] for record in loaded) / 1000 for name in ("p50_us", "p99_us"))
            print(f"{mix}: {sum(record['operations'] for record in loaded):,} requests, {sum(record['errors'] for record in loaded)} errors; "
                  f"in the median interval p50 {median:.1f} ms and p99 {p99:.0f} ms; longest {max(record['max_us'] for record in loaded) / 1e6:.1f} s")


def judge(records, seconds):
    """Returns whether the run has passed so far."""
    print()
    problems = [f"at {record['at'] / 3600:.2f} h: {record['text']}" for record in records["complaint"]]
    trends = {resource: growth(records, resource, HOSTS) for resource in RESOURCES}
    trends[f"memory of host {STEADY_HOST}"] = growth(records, "memory", [STEADY_HOST])
    for name, factor in trends.items():
        print(f"{name}: " + ("too short to tell whether it levels off" if factor is None else f"the last quarter has {factor:.2f} of the second"))
        if factor is not None and factor > GROWTH_MAX:
            problems.append(f"{name} does not level off")
    if None in trends.values() and seconds >= 2 * JUDGED_SECONDS_MIN:
        problems.append("the archive was full for less than an hour of load, so no trend is judged")
    for problem in problems:
        print(f"FAILED: {problem}")
    return not problems


def report(records_file, plot_file):
    """Returns whether the run has passed so far."""
    records, seconds = collections.defaultdict(list), 1
    for record in map(json.loads, records_file.read_text().splitlines()):
        records[record["kind"]].append(record)
        seconds = max(seconds, record["at"])
    print_course(records, seconds)
    print_memory(records)
    print_latency(records)
    plot_file.write_text(plot(records, seconds))
    return judge(records, seconds)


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


def plot(records, seconds):
    usage = records["usage"]
    parts = []
    for number, (resource, (title, unit)) in enumerate(RESOURCES.items()):
        lines = {f"host {host}": [(record["at"], record[resource] / unit) for record in usage if record["host"] == host] for host in HOSTS}
        parts += panel(30 + number * (HEIGHT + GAP), title, lines, seconds)
    lines = {f"{mix} {name}": [(record["at"], record[f"{name}_us"] / 1000) for record in records[mix]] for mix in ("put", "get") for name in ("p50", "p99")}
    parts += panel(30 + 3 * (HEIGHT + GAP), "Latency of 1 KiB requests, ms", lines, seconds, is_logarithmic=True)
    bottom = 30 + 4 * HEIGHT + 3 * GAP
    parts.append(f'<text x="{LEFT - 6}" y="{bottom + 21}" text-anchor="end">events</text>')
    for event in records["event"]:
        parts.append(f'<rect x="{LEFT + event["began"] / seconds * WIDTH:.0f}" y="{bottom + 12}" width="{max((event["at"] - event["began"]) / seconds * WIDTH, 1):.0f}" '
                     f'height="10" fill="#888"><title>{event["name"]}</title></rect>')
    for hour in range(int(seconds / 3600) + 1):
        parts.append(f'<text x="{LEFT + hour * 3600 / seconds * WIDTH:.0f}" y="{bottom + 40}" text-anchor="middle">{hour} h</text>')
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {LEFT + WIDTH + 20} {bottom + 50}" font-family="sans-serif" font-size="12">',
                      '<rect width="100%" height="100%" fill="white"/>', *parts, "</svg>\n"])
