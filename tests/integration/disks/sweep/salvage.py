"""What `catena salvage` must return from the directories of stopped hosts."""

import shutil
from collections import defaultdict

from content import PLAIN, SNAPSHOT, VERSIONED, digest, is_among
from oracle import describe
from system import require

FOLDERS = {PLAIN: PLAIN, VERSIONED: VERSIONED, SNAPSHOT: f"{PLAIN}@then"}


def salvaged(content, target):
    """The digest of each item that came out. Versions are told apart by their digests."""
    values = defaultdict(set)
    for (_, key, _), history in content.histories.items():
        values[key].update(history)
    found = {(bucket, path.name, ""): digest(path.read_bytes())
             for bucket, folder in FOLDERS.items() for path in (target / folder).glob("*")}
    older = {(path.parent.name, digest(path.read_bytes())) for path in target.glob(f"_versions/{VERSIONED}/*/*")}
    for key, state in older | {(item[1], state) for item, state in found.items()}:
        require(state in values[key], "salvage writes wrong bytes", key)
    for item in content.histories:
        bucket, key, version = item
        state = content.expected(item)
        if version and ((key, state) in older or found.get((bucket, key, "")) == state):
            found[item] = state
    return found


def check(oracle, destroyed, target):
    """`destroyed` has the keys of which a piece may be intact nowhere."""
    cluster, content = oracle.cluster, oracle.content
    directories = [host.directory for host in cluster.hosts]
    status, report = cluster.finish(cluster.spawn("salvage", "--versions", "--snapshots", "--to", target, *directories))
    require(status != 2, "salvage is refused", report)
    require(0 <= status < 128, "salvage crashes or hangs", report)
    found = salvaged(content, target)
    shutil.rmtree(target, ignore_errors=True)
    for item in sorted(set(content.histories) | set(found)):
        state, name = found.get(item), describe(item)
        if state == content.expected(item) or oracle.may_be(item, state):
            continue
        require(is_among(item, destroyed), "salvage omits an intact object" if state is None else "salvage ignores an intact write", name)
        require(status != 0, "salvage reports no loss", name)
        require(state is None or item[1] in report, "salvage does not name an outdated object", name)
