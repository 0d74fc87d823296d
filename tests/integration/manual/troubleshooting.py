"""The procedures of docs/guides/troubleshooting.md."""

import json

from rig import Host, cluster, main, single_host, until

DISKS = ("/mnt/disk1", "/mnt/disk2")
USUAL_START = "catena server --peers a,b,c /mnt/disk1 /mnt/disk2"


def ask(host, command):
    """What a command prints as JSON, whatever its exit status."""
    return json.loads(host.sh(f"catena {command} --json 2>/dev/null", status=None) or "{}")


def is_replicated(host):
    chains = host.status().get("chains", [])
    return chains and all(sum(member["role"] != "joiner" for member in chain["members"]) >= 3 for chain in chains)


def corrupt(host, directory, suffix, text):
    """Changes a byte wherever the node's files of that kind have the text."""
    host.sh(f"grep -robUaF --include='*.{suffix}' {text} {directory}/node/store >~/hits")
    host.sh('while IFS=: read -r file at _; do printf X | dd of="$file" bs=1 seek="$at" conv=notrunc; done <~/hits')


def one_disk(size, variables):
    host = Host("a", ("/mnt/disk1",))
    host.sh(f"mount -o remount,size={size} /mnt/disk1 && export {variables}")
    host.serve("catena server /mnt/disk1")
    host.wait()
    host.store()
    return host


def lost_disk():
    """One host gets a new disk, and another an empty node. The third is then not needed."""
    a, b, c = cluster(DISKS)
    c.stop()
    assert "DEGRADED" in a.run("status")
    c.replace_disk("/mnt/disk1")
    c.run("start-on-new-disk")
    c.run("wait-for-replicas")
    assert is_replicated(c)
    b.stop()
    b.run("start-empty")
    b.run("wait-for-replicas")
    assert is_replicated(b)
    b.wait_until_healthy()
    a.crash()
    c.read_back()


def full_disk():
    host = one_disk("192m", "CATENA_CHAINS=4 CATENA_NODE_OPTIONS=purge-grace=1s")
    host.sh("catena mb logs && catena versioning logs on && head -c 4M /dev/urandom >log")
    host.sh("(for n in {1..100}; do catena put -q log logs/old/$n || exit; done)", status=7)
    host.read_back()
    host.run("free-space", BUCKET="logs", PREFIX="old")
    until("puts resume", lambda: host.succeeds("catena put log logs/new"))
    host.sh("catena cat logs/new | cmp - log")
    host.wait_until_healthy()
    host.read_back()


def corrupt_chunk():
    host = single_host()
    for name in "repaired", "lost":
        host.sh(f"{{ echo chunk-{name} && head -c 200000 /dev/urandom; }} >{name} && catena put {name} photos/{name}")
    corrupt(host, "/mnt/b", "seg", "chunk-repaired")
    host.run("scrub", status=9)
    for disk in "/mnt/a", "/mnt/b", "/mnt/c":
        corrupt(host, disk, "seg", "chunk-lost")
    host.run("scrub", status=8)
    listed = host.run("damaged", status=8)
    assert listed.startswith("LOST"), listed
    assert "photos/lost" in listed, listed
    host.run("put-again", FILE="lost", BUCKET="photos", KEY="lost")
    host.wait_until_healthy()
    for name in "repaired", "lost":
        host.sh(f"catena cat photos/{name} | cmp - {name} && catena rm photos/{name}")
    host.read_back()


def lost_records():
    """A small appended object stays in its record, and a restart moves the records to an SST file."""
    host = one_disk("1g", "CATENA_CHAINS=1")
    host.sh("catena mb logs && mkdir in")
    for number in range(100, 140):
        host.sh(f"{{ echo record-{number} && head -c 6000 /dev/urandom; }} >in/{number}")
        host.sh(f"catena append in/{number} logs/{number}")
    host.stop()
    host.serve("catena server /mnt/disk1")
    host.wait()
    host.stop()
    corrupt(host, "/mnt/disk1", "sst", "record-120")
    host.serve("catena server /mnt/disk1")
    host.wait()
    host.run("scrub", status=8)
    until("the loss is listed", lambda: any(item["lost"] for item in ask(host, "admin damaged").get("damaged", [])))
    assert "records" in host.run("damaged", status=8)
    host.run("give-up", CHAIN=0)
    host.wait_until_healthy()
    host.sh("catena cp -qr catena:logs/ out")
    differences = host.sh("diff -r in out", status=1).splitlines()
    assert "Only in in: 120" in differences, differences
    assert all(line.startswith("Only in in") for line in differences), differences
    assert len(differences) <= 4, differences
    host.read_back()


def chain_restart():
    """Host c misses some writes, and then the disks with all other replicas go away. They return after the restart,
    one of them beside a new disk that has taken its place."""
    a, b, c = cluster(DISKS)
    node_at = {node["address"]: node["id"] for node in a.status()["nodes"]}
    drained = node_at["a:7002"], node_at["b:7002"]
    for node in drained:
        a.sh(f"catena admin node-drain {node} --wait")
    a.wait_until_healthy()
    c.stop()
    a.store("missed")
    for host in a, b:
        host.crash()
        host.sh("mkdir /mnt/away && mount -n --move /mnt/disk2 /mnt/away")
    for host in a, b, c:
        host.serve(USUAL_START)

    def stale_replicas():
        copies = ask(c, "admin chain-restart-from all --dry-run --timeout 5").get("copies", [])
        return {copy["chain"]: copy["node"] for copy in copies if copy["node"] not in drained}

    until("c has a stale replica of every chain", lambda: len(stale_replicas()) == 6)
    assert "stale" in c.run("list-copies")
    c.run("restart-chains")
    c.read_back()
    assert c.sh("catena ls -r missed") == ""

    def have_returned():
        copies = ask(c, "admin set-aside").get("copies", [])
        nodes = {copy["node"] for copy in copies}
        return len(nodes) == 2 and all(copy["state"] == "set-aside" for copy in copies)

    c.sh("echo newer | catena put -q - missed/file-3")
    b.sh("mount -n --move /mnt/away /mnt/disk2")
    a.add_disk("/mnt/disk2")
    until("the new disk is a node", lambda: a.succeeds("test -e /mnt/disk2/node/ready"))
    a.stop()
    a.sh("mkdir /mnt/old && mount -n --move /mnt/away /mnt/old")
    a.run("return-disk")
    a.wait("started")
    until("the returning nodes have set their copies aside", have_returned)
    assert "set-aside" in c.run("list-set-aside")
    a.stop()
    a.add_disk("/mnt/spare")
    for folder in a.sh("ls -d /mnt/old/node/preserved/*[0-9]").split():
        a.run("move-copy", FOLDER=folder)
    a.run("return-disk")
    a.wait("started")
    until("the moved copies are listed", have_returned)
    assert "newer write" in c.run("recover")
    c.run("discard")
    c.run("copy-back", BUCKET="missed")
    assert c.sh("catena cat missed/file-3") == "newer\n"
    c.sh("catena cp catena:missed-recovered/file-3 catena:missed/file-3")
    c.run("clean-up", BUCKET="missed")
    c.wait_until_healthy()
    c.read_back("missed")
    c.read_back()


main("docs/guides/troubleshooting.md", lost_disk, full_disk, corrupt_chunk, lost_records, chain_restart)
