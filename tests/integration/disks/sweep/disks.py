"""File systems on loop devices, and the sectors beneath their files."""

import contextlib
import fcntl
import os
import re
import struct
import subprocess
from pathlib import Path

from system import Failure, insist, require, run

SECTOR = 4096
IMAGE_BYTES = 320 << 20  # XFS needs 300 MB
MKFS = {"ext4": ["-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", "-N", "2000"],
        "btrfs": ["--data", "single", "--metadata", "single"], "xfs": []}
# Small files get a sector of their own, and copies of one image can be mounted together.
MOUNT = {"ext4": "noatime", "btrfs": "noatime,max_inline=0,nodiscard", "xfs": "noatime,nouuid"}
FS_IOC_FIEMAP = 0xC020660B
FIEMAP_EXTENT_UNWRITTEN = 0x800


class Disk:
    def __init__(self, file_system, image, directory):
        self.file_system = file_system
        self.image = image
        self.directory = directory

    def format(self):
        with self.image.open("wb") as image:
            image.truncate(IMAGE_BYTES)
        run(f"mkfs.{self.file_system}", "-q", *MKFS[self.file_system], self.image)

    def mount(self):
        self.directory.mkdir(parents=True, exist_ok=True)
        run("mount", "-t", self.file_system, "-o", f"loop,{MOUNT[self.file_system]}", self.image, self.directory)

    def unmount(self):
        insist(lambda: run("umount", self.directory), 30)  # killed processes may still be closing their files

    def sync(self):
        run("sync", "--file-system", self.directory)

    def forget_cache(self):
        """As a reboot does."""
        self.sync()
        for path in self.directory.rglob("*"):
            if path.is_file():
                with contextlib.suppress(FileNotFoundError), path.open("rb") as file:  # a running host may remove it
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def read_single_pages(self):
        """Read-ahead fills large folios, of which the kernel returns nothing if one sector is bad."""
        source = run("findmnt", "--noheadings", "--output", "SOURCE", self.directory).strip()
        run("blockdev", "--setra", "0", source)

    def sector_of(self, path, offset):
        """Where the image has this byte of the file. None: nothing is stored there, so no read reaches the device."""
        start = offset // SECTOR * SECTOR
        request = bytearray(struct.pack("=QQIIII", start, SECTOR, 1, 0, 1, 0) + bytes(56))
        with path.open("rb") as file:
            fcntl.ioctl(file, FS_IOC_FIEMAP, request)
            content = os.pread(file.fileno(), SECTOR, start)
        logical, physical, flags = struct.unpack_from("=QQ24xI", request, 32)
        if struct.unpack_from("=I", request, 20)[0] == 0 or flags & FIEMAP_EXTENT_UNWRITTEN:
            return None
        sector = physical + start - logical
        if self.file_system == "btrfs":
            sector = self.btrfs_physical(sector)
        require(self.read(sector).startswith(content), "harness: the sector does not hold the file's bytes", path)
        return sector

    def btrfs_physical(self, address):
        tree = run("btrfs", "inspect-internal", "dump-tree", "-t", "chunk", self.image)
        for chunk in re.findall(r"CHUNK_ITEM (\d+)\) itemoff.*?length (\d+).*?stripe 0 devid 1 offset (\d+)", tree, re.DOTALL):
            start, length, physical = map(int, chunk)
            if start <= address < start + length:
                return physical + address - start
        raise Failure("harness: no chunk of btrfs has the address", address)

    def read(self, sector):
        with self.image.open("rb", buffering=0) as image:
            return os.pread(image.fileno(), SECTOR, sector)

    def write(self, sector, content):
        with self.image.open("r+b", buffering=0) as image:
            os.pwrite(image.fileno(), content, sector)

    def make_unreadable(self, sector, seconds):
        """A read takes so long to fail."""
        os.setxattr(self.image, "user.delay_ms", str(round(seconds * 1000)).encode())
        os.setxattr(self.image, "user.bad", str(sector).encode())


def copy_images(bad_disk, disks, directory: Path):
    """Puts a private copy beneath each disk (bad_disk.c). Each has its own process, so that a slow one delays no other."""
    for number, disk in enumerate(disks, 1):
        copy = directory / str(number) / "1"
        copy.parent.mkdir(parents=True, exist_ok=True)
        subprocess.Popen([bad_disk, copy.parent, disk.image])
        insist(lambda copy=copy: require(copy.exists(), "harness: bad_disk does not serve"), 30, 0.005)
        disk.image = copy
        if disk.file_system == "btrfs":
            run("btrfstune", "-f", "-m", disk.image)  # a new UUID
