"""File systems on emulated block devices. The test program bad_disk gives them their timing, and counts their work."""

import contextlib
import os
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from processes import Group, run

IMAGE_BYTES = 200 << 30  # sparse; the size decides how far apart a file system puts things


class Model(NamedTuple):
    megabytes_per_second: float
    seek_ms: float
    flush_ms: float

    def tune(self, loop: Path) -> None:
        """Gives a loop device the queue that the kernel would give such a disk."""
        settings = {"scheduler": "mq-deadline", "read_ahead_kb": 128, "rotational": int(self.seek_ms > 0)}
        for name, value in settings.items():
            Path("/sys/block", loop.name, "queue", name).write_text(str(value))


MODELS = {
    "hard-disk": Model(180, 5.2, 1),  # 7,200 rpm
    "ssd": Model(450, 0, 3),  # SATA, without power-loss protection
    "cloud": Model(125, 0, 1.5),
}
FILE_SYSTEMS = {  # the options of mkfs and of mount; nothing is initialized in the background
    "ext4": (["-E", "nodiscard,lazy_itable_init=1,lazy_journal_init=1"], "noinit_itable"),
    "xfs": (["-K"], "defaults"),
    "btrfs": (["-K"], "nodiscard"),
}


class Counts(NamedTuple):
    seeks: float
    flushes: float
    read_bytes: float
    written_bytes: float
    busy_seconds: float


class Device(NamedTuple):
    directory: Path
    source: Path

    def counts(self) -> Counts:
        return Counts(*map(float, os.getxattr(self.source, "user.counts").split()))


class Meter:
    """Counts the work of some devices from now on."""

    def __init__(self, devices: Iterable[Device]) -> None:
        self.before = {device: device.counts() for device in devices}

    def each(self) -> list[Counts]:
        return [Counts(*(now - then for now, then in zip(device.counts(), before, strict=True)))
                for device, before in self.before.items()]


class Emulator(NamedTuple):
    """Makes devices of one kind. The process must have a private mount namespace."""

    program: Path
    model: Model
    file_system: str
    images: Path

    @contextlib.contextmanager
    def mount(self, directory: Path) -> Iterator[Device]:
        """An empty file system on a device of its own. Its users must have ended before the `with` block does."""
        make_options, mount_options = FILE_SYSTEMS[self.file_system]
        with contextlib.ExitStack() as stack:
            home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="device-", dir=self.images)))
            image, served = home / "image", home / "served"
            image.touch()
            os.truncate(image, IMAGE_BYTES)
            run(f"mkfs.{self.file_system}", "-q", *make_options, image)
            served.mkdir()
            stack.callback(subprocess.call, ["umount", "--lazy", "--quiet", served])
            group = stack.enter_context(Group(home))
            group.spawn("device", self.program, "--write-through", "--timing", *self.model, served, image)
            with contextlib.suppress(PermissionError):  # a real disk does not wait for a CPU
                os.sched_setscheduler(group.children["device"].pid, os.SCHED_RR, os.sched_param(1))
            device = Device(directory, served / "1")
            group.wait_until("the emulated device", device.source.exists)
            loop = Path(run("losetup", "--find", "--show", device.source).strip())
            try:
                self.model.tune(loop)
                directory.mkdir(parents=True)
                run("mount", "-o", mount_options, loop, directory)
            finally:
                run("losetup", "--detach", loop)  # as soon as it is unmounted
            stack.callback(run, "umount", "--lazy", directory)
            yield device
