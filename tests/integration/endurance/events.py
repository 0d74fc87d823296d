"""What the cluster says it survives. Each event begins and ends with a healthy cluster."""

import contextlib
import random
import re
import time

from hosts import AGEING_HOST, SLOW_HOST, await_health
from meter import NODE_PORTS, scrape
from waiting import Failure, holds_within, until

LINK_MBIT = 50
SECTORS = 3
CHUNK_BYTES = 1 << 20
NOT_VERIFIED, NOT_REPAIRED, REPAIRED = 1, 8, 9  # exit statuses of scrub


def stay(trial, least_seconds, most_seconds):
    time.sleep(random.uniform(least_seconds, most_seconds) * trial.options.pace)


def restart(trial, host, while_off=lambda: None):
    host.shut_down()
    while_off()
    host.boot()
    await_health(trial.hosts)


@contextlib.contextmanager
def without_power(trial, host):
    host.cut_power()
    yield
    trial.network.restore()
    host.boot()


def survivor_of(trial, host):
    """The other host that can get bad sectors, and its disk that gets them."""
    survivor = trial.hosts[(AGEING_HOST if host.number == SLOW_HOST else SLOW_HOST) - 1]
    return survivor, survivor.disks[0]


def break_any_sectors(host, disk):
    """In any byte, and the last one in any file."""
    broken = 0
    while broken < SECTORS:
        with contextlib.suppress(FileNotFoundError):
            sizes = {path: size for path in disk.directory.rglob("*") if path.is_file() and (size := path.stat().st_size) > 0}
            path, = random.choices(list(sizes), list(sizes.values()) if broken < SECTORS - 1 else None)
            broken += host.break_sector(disk, path, random.randrange(sizes[path]))


def scrub(host, disk, is_rebuilding=False):
    """It finds bad sectors now, as the one in the background would within days. A node that rebuilds its store is not verified."""
    done = host.call("admin", "scrub", disk.node, "--wait")
    status, output = done.returncode, done.stdout + done.stderr
    left = re.findall("^ +DAMAGE .*", output, re.MULTILINE)
    is_displaced = is_rebuilding and left and all("-- a stale replica" in line for line in left) and "NOT REBUILT" not in output  # D240
    if status not in (0, NOT_VERIFIED, REPAIRED) and not (status == NOT_REPAIRED and is_displaced):
        host.journal.complain(f"the scrub of node {disk.node} exits with {status}: {output}")


def upgrade(trial, _):
    """One host after the other. The second one is rolled back once."""
    first, second, third = trial.hosts
    new, old = trial.options.bin, trial.options.old
    for host, programs in (first, new), (second, new), (second, old), (second, new), (third, new):
        restart(trial, host, lambda host=host, programs=programs: setattr(host, "programs", programs))
        if host is first:
            trial.steady_processes = set(first.processes())
        stay(trial, 20, 40)


def split(trial, _):
    trial.hosts[0].catena("admin", "split-chains", "--wait")


def reboot(trial, host):
    restart(trial, host, lambda: stay(trial, 10, 120))


def power_cut(trial, host):
    with without_power(trial, host):
        stay(trial, 10, 120)


def drain(trial, host):
    """Six nodes are just enough for 4+2, so a new disk comes first."""
    restart(trial, host, lambda: host.set_disks([*host.disks, host.new_disk(host.disks[0].kind)]))
    node = host.disks[0].node
    host.catena("admin", "node-drain", node, "--wait")
    host.removed_nodes.add(node)
    host.catena("admin", "node-remove", node)
    restart(trial, host, lambda: host.set_disks(host.disks[1:]))


def bad_sectors(_, host):
    break_any_sectors(host, host.disks[0])
    scrub(host, host.disks[0])


def full_links(trial, _):
    trial.network.shape(LINK_MBIT)
    try:
        for _ in range(20):
            stay(trial, 6, 6)
            trial.hosts[0].catena("health", "replicated", "--wait", "10s")
    except Failure as failure:
        trial.journal.complain(f"full links cost a replica: {failure}")
    trial.network.restore()


def bad_sectors_in_rebuild(trial, host):
    """The host restarts with an empty disk in place of one, and a survivor gets bad sectors while that is filled."""
    lost = random.choice(host.disks)
    host.shut_down()
    host.set_disks([host.new_disk(lost.kind) if disk is lost else disk for disk in host.disks])
    logged = host.log.stat().st_size
    host.boot()
    host.await_ready()
    until("the new disk is being filled", lambda: b"reason=new_replica" in host.log.read_bytes()[logged:], 900, pause=1)
    survivor, disk = survivor_of(trial, host)
    break_any_sectors(survivor, disk)
    if host.call("health", "replicated").returncode == 0:
        trial.journal.say("  the rebuild was over before the last sector broke")
    scrub(survivor, disk, is_rebuilding=True)


def bad_sectors_in_outage(trial, host):
    """While the host is off, 4+2 has no margin. So the sectors are those of replicated objects, which are put for that purpose."""
    def repaired_chunks():
        return sum(scrape(survivor, port).get("catena_node_chunks_repaired_total", 0) for port in NODE_PORTS)

    survivor, disk = survivor_of(trial, host)
    file, victims, places = trial.options.work / "victim", {}, []
    while len(places) < SECTORS:
        if len(victims) == 100:
            raise Failure(f"{disk.directory.name} has only {len(places)} of {len(victims)} new objects")
        name, content = f"replicated/victim-{len(victims)}", random.randbytes(CHUNK_BYTES)
        victims[name] = content
        file.write_bytes(content)
        survivor.catena("put", file, name)
        places += filter(None, [disk.find(content[CHUNK_BYTES // 2 + 1000:][:32])])
    with without_power(trial, host):
        stay(trial, 10, 30)
        repaired = repaired_chunks()
        for path, offset in places:
            survivor.break_sector(disk, path, offset)
        for name, content in victims.items():
            file.unlink()
            survivor.catena("get", name, file)
            if file.read_bytes() != content:
                raise Failure(f"{name} is not what was put")
        scrub(survivor, disk)
        if not holds_within(60, lambda: repaired_chunks() >= repaired + SECTORS, pause=1):
            trial.journal.complain(f"node {disk.node} repairs {repaired_chunks() - repaired:.0f} of {SECTORS} chunks while host {host.number} is off")
    for name in victims:
        survivor.catena("rm", name)
