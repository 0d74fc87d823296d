"""Replacing a disk, a host and the certificate authority of a cluster."""

from rig import ADDRESSES, main, peer, until

DISKS = ("/mnt/disk1", "/mnt/disk2")


def start(host, secret="the-secret-of-this-test"):
    host.run("start", SECRET=secret)


def three_hosts():
    hosts = [peer(name, DISKS) for name in "abc"]
    for host in hosts:
        start(host)
    for host in hosts:
        host.wait("replicated")
    hosts[0].wait_until_healthy()
    hosts[0].store()
    return hosts


def ids(status, kind, host):
    names = (f"{host.name}:", f"{ADDRESSES[host.name]}:")  # an unlisted host advertises its address
    return {server["id"] for server in status.get(kind, []) if server["address"].startswith(names)}


def await_failure(host):
    until("the cluster has noticed", lambda: not host.succeeds("catena status --check --timeout 5"))


def assert_whole(host, without):
    """Three masters and six nodes are left, and none of the nodes that were lost."""
    host.wait_until_healthy()
    status = host.status()
    nodes = {node["id"] for node in status["nodes"]}
    assert len(status["masters"]) == 3 and len(nodes) == 6 and not nodes & without, host.sh("catena status")


def disk_of_a_master():
    a, _, c = three_hosts()
    lost = int(c.sh("sed -n 's/^id=//p' /mnt/disk1/node/identity"))
    c.sh("test -d /mnt/disk1/master")
    c.stop()
    c.replace_disk("/mnt/disk1")
    await_failure(a)
    start(c)
    c.run("wait-for-repair")
    assert_whole(c, without={lost})
    a.crash()
    c.read_back()


def host_with_the_same_name():
    a, _, c = three_hosts()
    lost = ids(a.status(), "nodes", c)
    c.crash()
    for disk in DISKS:
        c.replace_disk(disk)
    await_failure(a)
    start(c)
    c.run("wait-for-repair")
    assert_whole(c, without=lost)
    a.crash()
    c.read_back()


def remove(host, gone, status, successor, is_dead=False):
    for node in ids(status, "nodes", gone):
        host.run("remove-node", NODE=node)
    if not is_dead:
        gone.stop()
    (master,) = ids(status, "masters", gone)
    host.run("remove-master", MASTER=master)
    until("the new host has a master", lambda: ids(host.status(), "masters", successor))
    successor.run("wait-for-repair")
    assert_whole(host, without=ids(status, "nodes", gone))
    successor.read_back()


def dead_host_with_another_name():
    a, _, c = three_hosts()
    status = a.status()
    c.crash()
    await_failure(a)
    d = peer("d", DISKS)
    d.serve(f"catena server --peers a,b,d {' '.join(DISKS)}")
    d.wait()
    remove(a, c, status, d, is_dead=True)


def replace_by_drain(host, gone):
    d = peer("d", DISKS)
    start(d)
    d.wait("replicated")
    assert "cannot finish" not in host.run("drain-host")
    remove(host, gone, host.status(), d)


def drained_host():
    a, _, c = three_hosts()
    replace_by_drain(a, c)


def drained_host_after_a_restore():
    """The restore gives up a node, so it restarts chains. It also makes the host that leaves the leader."""
    hosts = a, b, c = three_hosts()
    a.sh("catena admin bucket-coding photos 2+1 --after 0 --wait")
    c.sh("catena admin backup ~/masters.backup")
    lost = int(a.sh("sed -n 's/^id=//p' /mnt/disk1/node/identity"))
    for host in hosts:
        host.crash()
        host.run("move-master", page="docs/guides/backup.md")
    a.replace_disk("/mnt/disk1")
    c.serve(f"catena server --peers a,b,c --restore ~/masters.backup --master-option without={lost} {' '.join(DISKS)}")
    until("the restore waits", lambda: "event=restoring" in c.log())
    start(a)
    until("a waits for the masters", lambda: "server_waiting" in a.log() and "the masters" in a.log())
    assert "--restore" not in a.sh("catena health", status=1)
    start(b)
    until("the restore is confirmed", lambda: c.succeeds("catena admin restore-confirm --yes"))
    for host in hosts:
        host.wait("replicated")
    assert "chain-restart-from" not in a.sh("catena status")
    replace_by_drain(a, c)


def second_cluster():
    a, b, c = three_hosts()
    for host in (a, b, c):
        host.stop()
    for disk in DISKS:
        a.replace_disk(disk)
    a.serve(f"catena server --peers a {' '.join(DISKS)}")
    a.wait()
    a.store("stray")
    start(b)
    start(c)
    until("a notices the first cluster", lambda: "event=second_cluster" in a.log())

    a.run("copy-out", BUCKET="stray", DIRECTORY="saved")
    a.stop()
    a.sh(" && ".join(f"mv {disk}/* $(mktemp -dp ~)" for disk in DISKS))
    start(a)
    a.run("wait-for-repair")
    a.wait_until_healthy()
    a.compare("saved", "stray")
    a.read_back()


def leaked_authority():
    hosts = a, b, _ = three_hosts()
    a.run("issue")
    a.sh("cp client-7.pem leaked.pem")
    get = "catena --masters a:7000 --timeout 5 get photos/file-3 copy --certificate"
    a.sh(f"{get} leaked.pem")

    a.run("authority-start")
    for host in hosts:
        host.stop()
        start(host, "the-next-secret-of-this-test")
        host.wait("replicated")
    until("no server is listed", lambda: a.succeeds("catena cert replace-authority"))
    a.run("renew")
    a.run("authority-finish")
    a.run("renew")

    a.sh(f"{get} client-7.pem")
    assert not a.succeeds(f"{get} leaked.pem")
    b.read_back()


main(
    "docs/guides/cluster.md",
    disk_of_a_master,
    host_with_the_same_name,
    dead_host_with_another_name,
    drained_host,
    drained_host_after_a_restore,
    second_cluster,
    leaked_authority,
)
