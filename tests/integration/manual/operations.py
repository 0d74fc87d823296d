"""The procedures of docs/guides/operations.md."""

from rig import cluster, main, single_host, until

DISKS = ("/mnt/disk1", "/mnt/disk2")


def routine():
    a, b, c = hosts = cluster(DISKS)
    a.run("stop")
    for host in hosts:
        host.stop()
    for host in hosts:
        host.serve("catena server --peers a,b,c /mnt/disk1 /mnt/disk2")
    b.wait("replicated")
    b.run("stop")
    b.run("start")
    b.run("maintenance", HOST="c")
    b.run("repair-rate")
    b.run("scrub", NODE=101)
    b.sh("catena admin key create TENANT")
    b.run("quotas")
    b.run("split")
    b.run("replicas")
    until("the chains have two replicas", lambda: [len(chain["members"]) for chain in c.status()["chains"]] == [2] * 12)
    c.read_back()


def removed_disk_returns():
    """The removed disk has the only intact copy of a chunk."""
    host = single_host(("/mnt/a", "/mnt/b", "/mnt/c", "/mnt/d"))
    host.sh("{ echo first-chunk && head -c 200000 /dev/urandom; } >file && catena put file photos/file")
    disk = host.sh("grep -rlaF --include='*.seg' first-chunk /mnt/[bcd] | head -n 1")[:6]
    others = " ".join(f"/mnt/{name}" for name in "abcd" if f"/mnt/{name}" != disk)
    host.run("remove-node", NODE=101 + "abcd".index(disk[-1]))
    host.stop()
    host.serve(f"catena server {others}")
    host.wait("replicated")
    host.sh(f"grep -robUaF --include='*.seg' first-chunk {others} >hits")
    host.sh('while IFS=: read -r file at _; do printf X | dd of="$file" bs=1 seek="$at" conv=notrunc; done <hits')
    host.sh("catena admin scrub --wait", status=8)
    host.stop()
    host.serve(f"catena server {others} {disk}")
    until("the chunk is repaired", lambda: host.succeeds("catena cat --timeout 3 photos/file | cmp - file"))
    host.sh("catena rm photos/file")
    host.read_back()


main("docs/guides/operations.md", routine, removed_disk_returns)
