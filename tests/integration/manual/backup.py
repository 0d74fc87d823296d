"""The procedures of docs/guides/backup.md."""

import base64
import hashlib
import shlex

from rig import cluster, main, single_host, until

DISKS = ("/mnt/disk1", "/mnt/disk2")
USUAL_START = "catena server --peers a,b,c /mnt/disk1 /mnt/disk2"
RULE = (
    "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter>"
    "<Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>"
)


def s3(host, path, options=""):
    """The HTTP status of a request with the root key."""
    signed = "--aws-sigv4 aws:amz:us-east-1:s3 --user admin:a-long-secret -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
    return host.sh(f"curl -s -o ~/answer -w '%{{http_code}}' {signed} {options} 'http://127.0.0.1:8333/{path}'", None)


def configure(host):
    """Sets what only the masters store."""
    md5 = base64.b64encode(hashlib.md5(RULE.encode(), usedforsecurity=False).digest()).decode()
    assert s3(host, "photos?lifecycle=", f"-X PUT -H Content-MD5:{md5} --data-binary {shlex.quote(RULE)}") == "200"
    for key in "app", "contractor":
        host.sh(f"catena admin key create {key} --grant photos:read")


def wait_for_chains(host):
    """A host is not ready while its access keys are paused."""
    until("the chains serve", lambda: host.succeeds("catena ls --timeout 5 photos"))


def review_restore(host):
    assert "lifecycle photos" in host.run("review")
    wait_for_chains(host)
    host.run("confirm", BUCKET="photos", KEY="contractor")
    keys = host.sh("catena admin key list")
    assert "app" in keys, keys
    assert "contractor" not in keys, keys
    until("the rule is gone", lambda: s3(host, "photos?lifecycle=") == "404")
    serves_again(host)


def review_rebuild(host):
    until("S3 refuses requests", lambda: s3(host, "photos/file-1") == "403")
    host.read_back()
    host.run("owner-key")
    host.run("open-s3", BUCKET="photos")
    serves_again(host)


def serves_again(host):
    host.wait_until_healthy()
    until("S3 takes writes", lambda: s3(host, "photos/new", "-X PUT --data-binary new") == "200")
    host.sh("catena rm photos/new")
    host.read_back()


def restore_one_host():
    host = single_host(DISKS)
    host.run("copy-out", BUCKET="photos", DIRECTORY="copy")
    host.sh("catena rm -r photos")
    host.run("copy-in", BUCKET="photos", DIRECTORY="copy")
    configure(host)
    assert "contractor" in host.run("back-up")
    host.stop()
    host.replace_disk("/mnt/disk1")
    host.run("restore-alone")
    review_restore(host)


def restore_three_hosts():
    """Two hosts lose the disk with their master. The third has only the backup that its server made."""
    a, b, c = cluster(DISKS)
    configure(c)
    until("the server has backed up the keys", lambda: c.succeeds("grep -q contractor /mnt/disk2/master.backup"))
    c.sh("catena admin key create later")  # so the restore pauses the keys
    lost = [node["id"] for node in c.status()["nodes"] if node["address"] in ("a:7002", "b:7002")]
    for host in a, b:
        host.crash()
        host.replace_disk("/mnt/disk1")
    c.stop()
    c.run("move-master")
    c.run("restore")
    for host in a, b:
        host.serve(USUAL_START)
    until("the log names the lost nodes", lambda: all(f"node {node} is not connected" in c.log() for node in lost))
    c.stop()
    c.run("restore-without", NODES=",".join(map(str, lost)))
    review_restore(c)
    until("there are three masters", lambda: len(c.status().get("masters", [])) == 3)


def rebuild_three_hosts():
    a, b, c = cluster(DISKS)
    for host in a, b, c:
        host.crash()
        host.sh("rm -rf /mnt/disk?/{master,master.backup,backups}")
    b.run("rebuild")
    for host in a, c:
        host.serve(USUAL_START)
    b.wait("replicated")
    review_rebuild(b)
    until("there are three masters", lambda: len(b.status().get("masters", [])) == 3)


def roll_back_master():
    host = single_host(DISKS)
    host.stop()
    host.sh("cp -a /mnt/disk1/master ~/older")
    host.serve("catena server /mnt/disk1 /mnt/disk2")
    host.wait()
    host.store("newer")
    host.stop()
    host.sh("rm -r /mnt/disk1/master && cp -a ~/older /mnt/disk1/master")
    host.serve("catena server /mnt/disk1 /mnt/disk2")
    until("the rollback is noticed", lambda: "ROLLED BACK" in host.status().get("alarms", ""))
    until("health names it", lambda: "rolled back" in host.sh("catena health", None))
    status = host.sh("catena status; catena status --json")
    assert "admin start" not in status, status
    assert "start the node" not in status, status
    host.stop()
    return host


def restore_rolled_back_master():
    host = roll_back_master()
    host.run("move-master")
    host.run("restore-alone")
    host.wait()
    host.read_back("newer")


def rebuild_rolled_back_master():
    host = roll_back_master()
    host.run("rebuild-alone")
    wait_for_chains(host)
    host.run("confirm-keys")
    host.wait()
    host.sh("test -d /mnt/disk1/master/before-rebuild-1")
    review_rebuild(host)
    host.read_back("newer")


main(
    "docs/guides/backup.md",
    restore_one_host,
    restore_three_hosts,
    rebuild_three_hosts,
    restore_rolled_back_master,
    rebuild_rolled_back_master,
)
