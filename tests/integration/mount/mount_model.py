"""Random operations on two mounts and on a model, which is a directory of the local disk. Every result and every errno
has to be the same. One host works at a time, with several files open; it closes them and the other goes on.

    mount.sh BIN 3 -m mount_model --seconds 3600 [--seed N] [--pace OPERATIONS-PER-SECOND]
"""

import argparse
import collections
import errno
import mmap
import os
import random
import shutil
import stat
import time
import unittest
import zlib

from mount_harness import Mount, keys, new_bucket, new_directory, s3

FLAGS = [os.O_RDONLY, os.O_RDWR] + [
    os.O_RDWR | os.O_CREAT | more for more in (0, 0, os.O_EXCL, os.O_TRUNC, os.O_APPEND)
]
BURST = 100


def summary(content):
    return len(content), zlib.crc32(content)


def facts(status):
    return oct(status.st_mode), None if stat.S_ISDIR(status.st_mode) else (status.st_size, status.st_nlink)


class Side:
    """The operations, on one of the two trees."""

    def __init__(self, top):
        self.top = top
        self.fds = {}

    def open(self, slot, name, flags):
        self.close(slot)
        self.fds[slot] = os.open(self.top / name, flags, 0o644)

    def close(self, slot):
        if slot in self.fds:
            os.close(self.fds.pop(slot))

    def write(self, slot, offset, length, seed):
        return os.pwrite(self.fds[slot], random.Random(seed).randbytes(length), offset)

    def read(self, slot, offset, length):
        return summary(os.pread(self.fds[slot], length, offset))

    def resize(self, slot, size):
        os.ftruncate(self.fds[slot], size)

    def fsync(self, slot):
        os.fsync(self.fds[slot])

    def fstat(self, slot):
        return facts(os.fstat(self.fds[slot]))

    def map(self, name):
        with open(self.top / name, "rb") as file:
            if os.fstat(file.fileno()).st_size == 0:
                return None
            with mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as memory:
                return summary(memory[:])

    def truncate(self, name, size):
        os.truncate(self.top / name, size)

    def chmod(self, name, mode):
        os.chmod(self.top / name, mode)

    def utime(self, name, ns):
        os.utime(self.top / name, ns=(ns, ns))
        return (self.top / name).stat().st_mtime_ns

    def rename(self, name, other):
        os.rename(self.top / name, self.top / other)

    def unlink(self, name):
        os.unlink(self.top / name)

    def mkdir(self, name):
        os.mkdir(self.top / name)

    def rmdir(self, name):
        os.rmdir(self.top / name)

    def tree(self, name=""):
        return {
            path.name: self.tree(path) if path.is_dir() else (summary(path.read_bytes()), facts(path.stat()))
            for path in (self.top / name).iterdir()
        }


class Walk:
    def __init__(self, seed, hosts):
        self.seed = seed
        self.random = random.Random(seed)
        self.tops = [host / str(seed) for host in hosts]
        self.tops[0].mkdir()
        self.model, self.real = Side(new_directory("model")), Side(self.tops[0])
        self.history = collections.deque(maxlen=40)
        self.directories = [""]
        self.succeeded = 0

    def do(self, operation, *arguments):
        def outcome(side):
            try:
                return True, getattr(side, operation)(*arguments)
            except OSError as error:  # POSIX allows either for a directory that is in the way
                return False, errno.errorcode[errno.EEXIST if error.errno == errno.ENOTEMPTY else error.errno]

        wanted, got = outcome(self.model), outcome(self.real)
        self.history.append(f"{self.real.top.parent.name} {operation}{arguments}: {got}")
        assert got == wanted, "\n".join([f"seed {self.seed}", *self.history, f"instead of {wanted}"])
        self.succeeded += got[0]

    def size(self):
        """Around the ends of a page, of a value in one message and of a chunk."""
        edge = self.random.choices([0, 4096, 65536, 1 << 20], [40, 40, 15, 2])[0]
        return max(0, edge + self.random.choice([-1, 0, 1, self.random.randrange(5000)]))

    def file(self):
        return os.path.join(self.random.choice(self.directories), self.random.choice(["a", "b", "c é"]))

    def on_descriptor(self, slot):
        write = ("write", slot, self.size(), self.size(), self.random.getrandbits(32))
        read = ("read", slot, self.size(), self.size())
        return (
            [write] * 3
            + [read] * 3
            + [("resize", slot, self.size()), ("fsync", slot), ("fstat", slot), ("close", slot)]
        )

    def on_name(self, name):
        return [
            ("map", name),
            ("truncate", name, self.size()),
            ("chmod", name, 0o600 | self.random.getrandbits(6)),
            ("utime", name, self.random.getrandbits(60)),
            ("rename", name, self.file()),
            ("rename", name, self.file()),
            ("unlink", name),
        ]

    def on_directory(self):
        """No name comes back: a host believes for a second in a directory that the other has removed."""
        new = os.path.join(self.random.choice(self.directories), f"d{self.random.getrandbits(32)}")
        if len(self.directories) < 3:
            return [("mkdir", new)]
        old, other = (self.random.choice(self.directories[1:]) for _ in range(2))
        return [("rmdir", old), ("rename", old, new), ("rename", old, other), ("tree",)]

    def change_host(self):
        for slot in list(self.model.fds):
            self.do("close", slot)
        self.tops.reverse()
        self.real.top = self.tops[0]

    def step(self):
        slot, dice = self.random.randrange(4), self.random.random()
        if dice < 0.02:
            self.change_host()
        elif dice < 0.08:
            self.do(*self.random.choice(self.on_directory()))
            top = self.model.top
            self.directories = ["", *sorted(str(path.relative_to(top)) for path in top.rglob("d*"))]
        elif dice < 0.35:
            self.do(*self.random.choice(self.on_name(self.file())))
        elif slot in self.model.fds:
            self.do(*self.random.choice(self.on_descriptor(slot)))
        else:
            self.do("open", slot, self.file(), self.random.choice(FLAGS))

    def run(self, steps, pace):
        began = time.monotonic()
        for done in range(steps):
            # In bursts: a pause after each step would give every release and announcement time to arrive.
            if pace and done % BURST == 0:
                time.sleep(max(0, began + done / pace - time.monotonic()))
            self.step()
        if pace:
            time.sleep(max(0, began + steps / pace - time.monotonic()))
        for _ in self.tops:
            self.change_host()
            self.do("tree")
        shutil.rmtree(self.real.top)
        shutil.rmtree(self.model.top)
        assert self.succeeded > steps / 2


def walk(seed, seconds, has_versions=False, pace=None, steps=1000):
    """One host watches. The other has a cache so small that it evicts, and reads larger files past it."""
    bucket, deadline, walks = new_bucket(), time.monotonic() + seconds, 0
    if has_versions:
        versioning = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        assert s3.request("PUT", bucket, parameters={"versioning": ""}, body=versioning).status == 200
    with Mount(bucket) as one, Mount(bucket, "--no-watch", "--cache-size=4MiB") as other:
        while walks == 0 or time.monotonic() < deadline:
            Walk(seed + walks, [one, other]).run(steps, pace)
            assert keys(bucket) == []
            walks += 1
    return walks * steps


class Model(unittest.TestCase):
    def test_mount_does_what_a_local_disk_does(self):
        walk(seed=1, seconds=0)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=0)
    parser.add_argument("--seed", type=int, default=random.getrandbits(32))
    parser.add_argument("--versions", action="store_true", help="in a bucket that keeps them")
    parser.add_argument("--pace", type=float, help="operations a second at most, to leave the machine to others")
    options = parser.parse_args()
    operations = walk(options.seed, options.seconds, options.versions, options.pace)
    print(f"{operations} operations from seed {options.seed} on: as the model")
