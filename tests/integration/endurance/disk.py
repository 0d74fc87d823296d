"""An ext4 file system in a sparse image, which can lose its power and get bad sectors."""

import contextlib
import fcntl
import functools
import json
import os
import struct
import subprocess
from pathlib import Path

from devices import MODELS
from namespaces import run
from waiting import until

PLAIN, AGEING, HARD = "plain", "ageing", "hard-disk"
SECTOR = 4096
FIBMAP = 1
EXT4_IOC_SHUTDOWN = 0x8004587D
EXT4_GOING_FLAGS_NOLOGFLUSH = 2


class Disk:
    """Unless it is plain, bad_disk is beneath the loop device. That program costs too much CPU time for all disks."""

    def __init__(self, directory, kind, bad_disk):
        self.directory = directory
        self.kind = kind
        self.model = MODELS.get(kind)
        self.image = directory.with_suffix(".image")
        self.bad_disk = None if kind == PLAIN else bad_disk
        self.bad_mount = directory.with_suffix(".bad")
        self.bad_server = None
        self.source = self.bad_mount / "1" if self.bad_disk else self.image

    def format(self, size):
        self.image.unlink(missing_ok=True)
        run("mkfs.ext4", "-q", "-b", SECTOR, "-m", 0, "-N", 20000, "-E", "lazy_itable_init=0,lazy_journal_init=1", self.image, f"{size >> 20}M")

    def mount(self):
        self.directory.mkdir(exist_ok=True)
        if self.bad_disk:
            self.bad_mount.mkdir(exist_ok=True)
            timing = ["--timing", *map(str, self.model)] if self.model else []
            self.bad_server = subprocess.Popen([self.bad_disk, "--write-through", *timing, self.bad_mount, self.image])
            with contextlib.suppress(PermissionError):  # a real disk does not wait for a CPU
                os.sched_setscheduler(self.bad_server.pid, os.SCHED_RR, os.sched_param(1))
            until("bad_disk serves", self.source.exists)
        device = run("losetup", "--find", "--show", "--sector-size", SECTOR, f"--direct-io={'off' if self.bad_disk else 'on'}", self.source).strip()
        try:
            if self.model:
                self.model.tune(Path(device))
            run("mount", "-o", "noatime,discard", device, self.directory)
        finally:
            run("losetup", "--detach", device)  # as soon as it is unmounted

    def unmount(self):
        def is_unmounted(path):
            return subprocess.run(["umount", path], capture_output=True, check=False).returncode == 0

        until(f"{self.directory} is unmounted", lambda: is_unmounted(self.directory))
        # Another mount namespace could still have it, and two mounts of one image corrupt it.
        until(f"the loop device of {self.directory} is free", lambda: not run("losetup", "--associated", self.source))
        if self.bad_server:
            self.bad_server.kill()
            self.bad_server.wait()
            self.bad_server = None
            until(f"{self.bad_mount} is unmounted", lambda: is_unmounted(self.bad_mount))

    def cut_power(self):
        """What was not synced is lost."""
        descriptor = os.open(self.directory, os.O_RDONLY)
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        os.close(descriptor)

    def break_sector(self, path, offset):
        """The sector fails with EIO until it is written, or another one breaks. Its bytes never return."""
        with path.open("rb") as file:  # so that the sector stays this file's
            os.fdatasync(file.fileno())
            sector = struct.unpack("I", fcntl.ioctl(file, FIBMAP, struct.pack("I", offset // SECTOR)))[0] * SECTOR
            if sector == 0:
                return False
            with self.source.open("r+b", buffering=0) as device:
                os.pwrite(device.fileno(), bytes(SECTOR), sector)
            os.setxattr(self.source, "user.bad", str(sector).encode())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return True

    def find(self, content):
        """The file and offset of some bytes that were just written to the value log, or None."""
        with contextlib.suppress(FileNotFoundError):
            for path in sorted(self.directory.rglob("*.seg"), key=lambda path: path.stat().st_mtime)[-3:][::-1]:
                if (offset := path.read_bytes().find(content)) >= 0:
                    return path, offset
        return None

    def busy_seconds(self):
        """Of a hard disk, since it was mounted."""
        return float(os.getxattr(self.source, "user.counts").split()[-1])

    @functools.cached_property
    def node(self):
        """The file may get a bad sector later."""
        return json.loads((self.directory / "volume").read_text())["node"]

    def used_bytes(self):
        space = os.statvfs(self.directory)
        return (space.f_blocks - space.f_bfree) * space.f_frsize
