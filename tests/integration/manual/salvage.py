"""The procedure of docs/guides/salvage.md."""

from rig import main, single_host


def dead_host():
    """The host has crashed, its master is gone, and what is left can only be read."""
    host = single_host(("/mnt/disk1", "/mnt/disk2"))
    host.crash()
    host.sh("rm -r /mnt/disk1/master && mount -o remount,ro /mnt/disk1 && mount -o remount,ro /mnt/disk2")
    host.run("salvage")
    host.compare("/mnt/rescue/photos")


main("docs/guides/salvage.md", dead_host)
