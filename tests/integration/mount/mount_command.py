"""The command line of `catena mount`."""

import os
import subprocess
import unittest

from mount_harness import has_all_users, new_bucket, new_directory, put, run, until


class Command(unittest.TestCase):
    def mount(self, *words):
        """Returns the directory, and what the command has said."""
        place = new_directory("mount")
        log = place.with_suffix(".log")
        command = ["catena", "mount", "--no-watch", "--log", log, *words, place]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.addCleanup(until, "it has ended", lambda: "event=unmounted" in log.read_text())
        self.addCleanup(run, "umount", "-n", place)
        return place, done.stderr

    def test_flags_reach_the_mount(self):
        bucket = new_bucket()
        put(bucket, "d/f", b"x")
        flags = "--uid 12 --gid 34 --umask 077 --lock-ttl 4 --cache-size 10MB --noexec --write-behind --local-mmap"
        place, _ = self.mount(*flags.split(), "--no-guess-content-type", f"s3://{bucket}/d")
        seen = (place / "f").stat()
        self.assertEqual(seen.st_mode, 0o100600)
        if not has_all_users:
            self.skipTest("there is only one user here")
        self.assertEqual((seen.st_uid, seen.st_gid), (12, 34))

    def test_second_mount_of_the_same_files_warns_of_mv(self):
        bucket = new_bucket()
        first, said = self.mount(f"catena:{bucket}/d/")
        self.assertEqual((said, self.mount(f"{bucket}/d2")[1]), ("", ""))
        self.assertIn(f"mounted on {first} too", self.mount(f"//{bucket}/d/sub")[1])

    def test_prefix_that_is_a_file_is_warned_of(self):
        bucket = new_bucket()
        put(bucket, "d/log", b"x")
        self.assertIn(f"{bucket}/d/log is a file", self.mount(f"{bucket}/d/log")[1])

    def test_mv_recognizes_a_file_through_a_bind_mount(self):
        first, second = self.mount(new_bucket())[0], new_directory("bound")
        run("mount", "-n", "--bind", first, second)
        self.addCleanup(run, "umount", "-n", second)
        (first / "f").write_text("x")
        with self.assertRaisesRegex(AssertionError, "same file"):
            run("mv", first / "f", second / "f", env=os.environ | {"LC_ALL": "C"})
        self.assertEqual((first / "f").read_text(), "x")
