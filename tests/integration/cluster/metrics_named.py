"""Is every metric that alerts and dashboard ask for told by a running cluster, with those labels?

    metrics_named.py alerts.yml dashboard.json PAGE...

Each PAGE is what a process answers to /metrics; its form is checked too."""
import json
import re
import sys

import yaml

NAME = r"[a-zA-Z_:][a-zA-Z0-9_:]*"
problems = []
# These have a value only in a cluster with coding groups, as in cli/cli_coding.sh.
WITHOUT_VALUE = ("catena_cluster_coding_margin",)


def family(name, types):
    """What the lines of a histogram belong to."""
    base = re.sub("_(bucket|sum|count)$", "", name)
    return base if types.get(base) == "histogram" else name


def read_page(path, told):
    """Adds {name: [labels of each line]} to told."""
    helps, types, seen = set(), {}, set()
    for line in open(path, encoding="utf-8"):
        if match := re.fullmatch(rf"# HELP ({NAME}) .+\n", line):
            helps.add(match[1])
        elif match := re.fullmatch(rf"# TYPE ({NAME}) (counter|gauge|histogram)\n", line):
            if match[1] in types:
                problems.append(f"{path}: {match[1]} begins twice")
            types[match[1]] = match[2]
            if match[1] in WITHOUT_VALUE:
                told.setdefault(match[1], [{}])
        elif match := re.fullmatch(rf"({NAME})(?:\{{(.*)\}})? (-?[0-9.]+)\n", line):
            name = family(match[1], types)
            if name not in helps or name not in types:
                problems.append(f"{path}: {name} has no HELP or TYPE before it")
            elif (types[name] == "counter") != name.endswith("_total"):
                problems.append(f"{path}: {name} is a {types[name]}")
            if (match[1], match[2]) in seen:
                problems.append(f"{path}: {match[1]}{{{match[2]}}} is there twice")
            seen.add((match[1], match[2]))
            told.setdefault(match[1], []).append(dict(re.findall(r'([a-z_]+)="([^"]*)"', match[2] or "")))
        else:
            problems.append(f"{path}: not understood: {line!r}")


def check(where, expression, told):
    """Each selector of our metrics matches something. Labels that Prometheus adds are its own."""
    selectors = re.findall(r"\b((?:catena|process)_[a-z0-9_]+)(?:\{([^}]*)\})?", expression)
    for name, matchers in selectors:
        wanted = [m for m in re.findall(r'([a-z_]+)="([^"]*)"', matchers) if m != ("status", "5xx")]
        if not any(all(labels.get(key) == value for key, value in wanted) for labels in told.get(name, [])):
            problems.append(f"{where} asks for {name}{dict(wanted) or ''}, which nobody tells")
    return len(selectors)


# What is true only when somebody has to do something.
ALARMING = ("catena_cluster_alarm", "catena_cluster_copies_damaged", "catena_gateway_audit_waiting_bytes", "catena_gateway_audit_lost_total")


def main():
    alerts, dashboard, *pages = sys.argv[1:]
    told = {}
    for page in pages:
        read_page(page, told)
    count = 0
    groups = yaml.safe_load(open(alerts, encoding="utf-8"))["groups"]
    problems.extend(f"no alert asks for {name}" for name in ALARMING if not any(name in rule["expr"] for group in groups for rule in group["rules"]))
    for group in groups:
        for rule in group["rules"]:
            count += check(rule["alert"], rule["expr"], told)
            if not {"summary", "description"} <= rule["annotations"].keys():
                problems.append(f"{rule['alert']} says too little")
    for panel in json.load(open(dashboard, encoding="utf-8"))["panels"]:
        for target in panel.get("targets", []):
            count += check(panel["title"], target["expr"], told)
    print("\n".join(problems) or f"{len(told)} metrics are told, and all {count} that are asked for")
    sys.exit(bool(problems) or count == 0)


main()
