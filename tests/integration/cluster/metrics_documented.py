"""Checks that docs/reference/metrics.md describes what real servers export: names, types, labels and HELP lines.

    metrics_documented.py docs/reference/metrics.md PAGE...

Each PAGE is a server's answer to /metrics."""

import re
import sys
from pathlib import Path

manual, *pages = (Path(name).read_text(encoding="utf-8") for name in sys.argv[1:])
documented = {
    name: (kind, set(re.findall(r"`(\w+)`", labels)), text)
    for name, kind, labels, text in re.findall(r"^\| `(\w+)` \| (\w+) \| (.*?) \| (.*) \|$", manual, re.MULTILINE)
}
problems = set()
checked = set()
for page in pages:
    for name, text, kind in re.findall(r"^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)$", page, re.MULTILINE):
        checked.add(name)
        sample = re.search(rf"^{name}(?:_count)?(?:\{{(.*)\}})? ", page, re.MULTILINE)
        expected = documented.get(name, ("", set(), ""))
        labels = set(re.findall(r'(\w+)="', sample[1] or "")) if sample else expected[1]
        if (kind, labels, text) != expected:
            problems.add(f"{name} is exported as {(kind, labels, text)}, and documented as {expected}")
print("\n".join(sorted(problems)) or f"{len(checked)} of {len(documented)} documented metrics were compared")
sys.exit(bool(problems) or not checked)
