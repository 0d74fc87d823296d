"""What `catena salvage` must return from the directories of stopped hosts."""

import shutil

from content import PLAIN, VERSIONED, digest
from system import require


def check(cluster, content, destroyed, target):
    """`destroyed` has the keys of which a piece may be intact nowhere."""
    status, report = cluster.finish(cluster.spawn("salvage", "--to", target, *(host.directory for host in cluster.hosts)))
    require(status != 2, "there is no salvage", report)
    require(0 <= status < 128, "salvage crashes or hangs", report)
    found = {(path.parent.name, path.name, ""): digest(path.read_bytes()) for path in target.glob("*/key-*")}
    shutil.rmtree(target, ignore_errors=True)
    stored = {item for item in content.histories if item[0] in (PLAIN, VERSIONED) and not item[2]}
    for item in sorted(stored | set(found)):
        state, name = found.get(item), f"{item[0]}/{item[1]}"
        if state == content.expected(item):
            continue
        require(state in content.histories.get(item, []), "salvage writes wrong bytes", name)
        require(item[1] in destroyed, "salvage omits an intact object" if state is None else "salvage ignores an intact write", name)
        require(status != 0, "salvage reports no loss", name)
        require(state is None or item[1] in report, "salvage does not name an outdated object", name)
