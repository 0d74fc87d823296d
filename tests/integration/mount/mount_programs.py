"""Everyday programs, on two mounts at once. MOUNT_FILES: the size of the archive; MOUNT_TARGET: what is built."""

import os
import shutil
from pathlib import Path

import mount_hosts
from mount_harness import TwoHosts, new_directory, put, run
from mount_hosts import count_in_sqlite, together
from mount_times import make_archive

SOURCE = Path(__file__).parents[3]


class Programs(TwoHosts):
    def need(self, *programs):
        for program in programs:
            if shutil.which(program) is None:
                self.skipTest(f"{program} is missing")

    def test_project_is_cloned_here_and_built_there(self):
        self.need("git", "cmake", "ninja")
        if not (SOURCE / ".git").exists():
            self.skipTest("the source is no repository")
        run("git", "clone", "--depth=1", SOURCE.as_uri(), self.a / "clone")
        here, there = self.a / "clone", self.b / "clone"
        target = os.environ.get("MOUNT_TARGET", "catena-bench")

        def build():
            run("cmake", "-GNinja", "-Bbuild", "-DCMAKE_BUILD_TYPE=Debug", "-DCATENA_TESTS=OFF", cwd=there)
            run("ninja", "-Cbuild", "-j2", target, cwd=there)
            again = run("ninja", "-Cbuild", target, cwd=there)  # it checks the version each time
            self.assertNotRegex(again, "Building|Linking|Re-running")

        def commit():
            (here / "README.md").write_text("changed")
            run("git", "-c", "user.name=A", "-c", "user.email=a@example.org", "commit", "-am", "on a mount", cwd=here)
            run("git", "gc", cwd=here)

        together(lambda work: work(), build, commit)
        run("git", "fsck", "--full", cwd=there)
        self.assertEqual(run("git", "status", "--porcelain", cwd=there), "")
        self.assertIn("on a mount", run("git", "log", "-1", cwd=there))
        self.assertIn("catena", run(here / "build/bin/catena-bench", "--version"))

    def test_tar_and_rsync_leave_nothing_to_do_for_the_other(self):
        self.need("rsync")
        archive = make_archive(int(os.environ.get("MOUNT_FILES", "20000")))
        together(
            lambda words: run(*words), ["tar", "xf", archive, "-C", self.a], ["rsync", "-aX", SOURCE / "tools", self.b]
        )
        run("tar", "--compare", "-f", archive, "-C", self.b)
        self.assertEqual(run("rsync", "-aXcin", "--delete", SOURCE / "tools", self.a), "")

    def test_editors_take_turns(self):
        self.need("vi")
        (self.a / "text").write_text("x\n")
        for host, way in ((self.a, "yes"), (self.b, "no"), (self.a, "no"), (self.b, "auto")):
            run(
                "vi", "-u", "NONE", "-N", "-es", host / "text", input=f"set backupskip= backupcopy={way}\ns/x/xx/\nwq\n"
            )
        self.assertEqual((os.listdir(self.a), (self.a / "text").read_text()), (["text"], "xxxxx\n"))

    def test_sqlite_counts_exactly(self):
        self.assertEqual(count_in_sqlite([self.a / "db", self.b / "db"] * 2, 100), 400)

    def test_sixteen_shells_count_under_flock(self):
        (self.a / "n").write_text("0\n")
        script = "for i in $(seq 20); do flock lock sh -ec 'n=$(cat n); echo $((n + 1)) >n'; echo $$ $i >>log; done"
        together(lambda host: run("sh", "-ec", script, cwd=host), *[self.a, self.b] * 8)
        lines = (self.a / "log").read_text().splitlines()
        self.assertEqual(((self.b / "n").read_text(), len(lines), len(set(lines))), ("320\n", 320, 320))

    def test_large_directory_is_listed_renamed_and_removed(self):
        local = new_directory("flat")
        names = [f"n.{i:05}" for i in range(5000)]
        for name in names:
            (local / name).touch()
        run("catena", "cp", "-r", local, f"catena:{self.bucket}/{self.prefix}d/")
        put(self.bucket, self.prefix + "d/n/inside")
        os.rename(self.a / "d", self.a / "e")
        put(self.bucket, self.prefix + "e/n")  # five pages before the directory that hides it
        self.assertEqual(os.listdir(self.b / "e"), [*names, "n"])
        run("catena", "rm", f"{self.bucket}/{self.prefix}e/n")
        run("rm", "-r", self.b / "e")
        self.assertEqual(os.listdir(self.a), [])

    def test_races_at_length(self):
        mount_hosts.Sharing.test_one_of_two_wins_a_name(self, rounds=300)
        mount_hosts.Sharing.test_readers_never_miss_a_file_that_is_replaced(self, rounds=1000)
