"""What the cluster says it survives. Each event begins and ends with a healthy cluster."""

import contextlib
import random
import time

from hosts import AGEING_HOST, await_health
from sandbox import Failure

LINK_MBIT = 50
REPAIRED = 9  # an exit status of scrub


def stay(sitting, least_seconds, most_seconds):
    time.sleep(random.uniform(least_seconds, most_seconds) * sitting.options.pace)


def restart(sitting, host, while_off=lambda: None):
    host.shut_down()
    while_off()
    host.boot()
    await_health(sitting.hosts)


def upgrade(sitting, _):
    """One host after the other. The second one is rolled back once."""
    def run_on(host, is_old):
        others = set(sitting.journal.get("not_upgraded")) - {host.number}
        restart(sitting, host, lambda: sitting.journal.set(not_upgraded=sorted(others | {host.number} if is_old else others)))
        stay(sitting, 20, 40)

    first, second, third = sitting.hosts
    for host, is_old in (first, False), (second, False), (second, True), (second, False), (third, False):
        run_on(host, is_old)


def reboot(sitting, host):
    restart(sitting, host, lambda: stay(sitting, 10, 120))


def power_cut(sitting, host):
    host.cut_power()
    stay(sitting, 10, 120)
    sitting.network.restore()
    host.boot()


def replaced_disk(sitting, host):
    lost = random.choice(host.disks)
    restart(sitting, host, lambda: host.set_disks([host.new_disk(lost.bad_disk) if disk is lost else disk for disk in host.disks]))


def drain(sitting, host):
    """Six nodes are just enough for 4+2, so a new disk comes first. A sitting that was interrupted may have added it."""
    if len(host.disks) == 2:
        restart(sitting, host, lambda: host.set_disks([*host.disks, host.new_disk(host.disks[0].bad_disk)]))
    node = host.disks[0].node
    if node in (known["id"] for known in host.status()["nodes"]):
        host.catena("admin", "node-drain", node, "--wait")
        sitting.journal.set(removed=[*sitting.journal.get("removed", []), node])
        host.catena("admin", "node-remove", node)
    restart(sitting, host, lambda: host.set_disks(host.disks[1:]))


def bad_sectors(sitting, _):
    """In any file, or in any byte. A scrub finds them now, as the one in the background would within days."""
    host = sitting.hosts[AGEING_HOST - 1]
    disk = next(disk for disk in host.disks if disk.bad_disk)
    node, broken = disk.node, 0
    while broken < 3:
        with contextlib.suppress(FileNotFoundError):
            sizes = {path: path.stat().st_size for path in disk.directory.rglob("*") if path.is_file() and path.stat().st_size > 0}
            path, = random.choices(list(sizes), list(sizes.values()) if broken < 2 else None)
            offset = random.randrange(sizes[path])
            if disk.break_sector(path, offset):
                sitting.journal.say(f"  at byte {offset} of {path.relative_to(sitting.options.work)}")
                sitting.journal.set(broken_files=[*sitting.journal.get("broken_files", []), str(path)])
                broken += 1
    host.catena("admin", "scrub", node, "--wait", statuses=(0, 1, REPAIRED))  # 1: the node restarts to rebuild its store
    await_health(sitting.hosts)


def full_link(sitting, host):
    sitting.network.shape(LINK_MBIT)
    try:
        for _ in range(20):
            stay(sitting, 6, 6)
            host.catena("health", "replicated", "--wait", "10s")
    except Failure as failure:
        sitting.journal.complain(f"full links cost a replica: {failure}")
    sitting.network.restore()


def split(sitting, host):
    sitting.journal.set(splits=sitting.journal.get("splits", 0) + 1)
    host.catena("admin", "split-chains", "--wait")


def choose(sitting):
    """Returns the event and its host. One host is not restarted in a sitting, so that a leak has time to show."""
    journal = sitting.journal
    host = random.choice([host for host in sitting.hosts if host is not sitting.spared])
    if journal.get("not_upgraded"):
        return upgrade, host
    if unfinished := [host for host in sitting.hosts if len(host.disks) > 2]:
        return drain, unfinished[0]
    splits = journal.get("splits", 0)
    if journal.get("full_at") is not None and splits < 2 and journal.now() > splits * sitting.options.hours * 3600 / 3:
        return split, host
    events = {event.__name__: event for event in (reboot, power_cut, replaced_disk, drain, bad_sectors, full_link)}
    name, *rest = journal.get("next_events") or random.sample([*events, "reboot", "power_cut"], len(events) + 2)
    journal.set(next_events=rest)
    return events[name], host


def happen(sitting):
    event, host = choose(sitting)
    name, began = event.__name__.replace("_", " "), sitting.journal.now()
    sitting.journal.say(name if event in (upgrade, bad_sectors, full_link, split) else f"{name} on host {host.number}")
    event(sitting, host)
    await_health(sitting.hosts)
    sitting.journal.record("event", name=name, began=round(began, 1))
    sitting.journal.say(f"  healthy after {sitting.journal.now() - began:.0f} s")
