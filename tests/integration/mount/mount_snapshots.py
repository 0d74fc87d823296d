"""A snapshot as a read-only file system."""

import contextlib
import errno
import fcntl
import os
import sqlite3
import subprocess
import unittest

from mount_harness import Mount, fails, new_bucket, new_directory, put, run


class Snapshots(unittest.TestCase):
    def setUp(self):
        self.bucket = new_bucket()
        self.snapshot = f"{self.bucket}@old"

    def test_mount_shows_one_snapshot_and_never_its_successor(self):
        put(self.bucket, "d/f", b"old")
        run("catena", "snapshot", "create", self.snapshot)
        put(self.bucket, "d/f", b"new")
        put(self.bucket, "d/g", b"new")
        with Mount(f"{self.snapshot}/d") as mount:
            self.assertEqual((os.listdir(mount.path), (mount / "f").read_text()), (["f"], "old"))
            with fails(errno.EROFS):
                (mount / "f").unlink()
            run("catena", "snapshot", "rm", self.snapshot)
            run("catena", "snapshot", "create", self.snapshot)
            with fails(errno.ENODEV):
                (mount / "g").read_text()

    def test_database_is_readable_while_the_live_one_is_locked(self):
        with Mount(self.bucket) as live, contextlib.closing(sqlite3.connect(live / "db")) as writer:
            writer.executescript("create table t (n); insert into t values (1)")
            run("catena", "snapshot", "create", self.snapshot)
            writer.executescript("update t set n = 2; begin exclusive")
            with Mount(self.snapshot) as old, contextlib.closing(sqlite3.connect(old / "db")) as reader:
                self.assertEqual(reader.execute("select n from t").fetchall(), [(1,)])
                with open(old / "db") as first, open(old / "db") as second:
                    os.lockf(first.fileno(), os.F_TEST, 0)
                    fcntl.flock(first, fcntl.LOCK_EX)
                    with fails(errno.EAGAIN):
                        fcntl.flock(second, fcntl.LOCK_EX | fcntl.LOCK_NB)

    def test_bad_names_are_refused(self):
        for name, status, message in ("old", 3, "there is no snapshot"), ("Old", 2, "a snapshot name has"):
            words = ["catena", "mount", f"{self.bucket}@{name}", new_directory("mount")]
            done = subprocess.run(words, capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, message in done.stderr), (status, True), done)
