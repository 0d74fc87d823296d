"""What two hosts see of each other."""

import contextlib
import errno
import fcntl
import os
import sqlite3
import struct
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

from mount_harness import Mount, TwoHosts, fails, has_all_users, put, run, until


def together(function, *arguments):
    with ThreadPoolExecutor(len(arguments)) as pool:
        return list(pool.map(function, arguments))


def count_in_sqlite(paths, rounds):
    """Each reads and raises one counter, so a stale page or a lock that does not hold loses some."""

    def count(path):
        with contextlib.closing(sqlite3.connect(path, timeout=600, isolation_level=None)) as base:
            for _ in range(rounds):
                base.execute("begin immediate")
                base.execute("create table if not exists t (n integer primary key, filling)")
                base.execute("insert into t select count(*), randomblob(500) from t")
                base.execute("commit")

    together(count, *paths)
    with contextlib.closing(sqlite3.connect(paths[0], timeout=600)) as base:
        assert base.execute("pragma integrity_check").fetchall() == [("ok",)]
        return base.execute("select count(*) from t").fetchone()[0]


class Sharing(TwoHosts):
    def test_open_sees_the_last_close(self):
        self.assertFalse((self.b / "f").exists())
        for text in ("first", "other", "a longer one", ""):
            os.listdir(self.b)
            (self.a / "f").write_text(text)
            os.utime(self.a / "f", (1, 1))
            self.assertEqual((self.b / "f").read_text(), text)
        os.unlink(self.a / "f")
        self.assertFalse((self.b / "f").exists())
        put(self.bucket, self.prefix + "f/deep/er", b"by S3")
        self.assertEqual((self.b / "f/deep/er").read_text(), "by S3")

    def test_replaced_file_stays_for_who_has_it_open(self):
        (self.a / "f").write_text("old")
        with open(self.b / "f") as reader, open(self.b / "f", "r+b", 0) as writer:
            (self.a / "new").write_text("the new one")
            os.rename(self.a / "new", self.a / "f")
            self.assertEqual(((self.b / "f").read_text(), reader.read()), ("the new one", "old"))
            with fails(errno.ESTALE):
                writer.write(b"late")

    def test_readers_never_miss_a_file_that_is_replaced(self, rounds=15):
        (self.a / "f").write_bytes(b"\1" * 100)

        def replace():
            for i in range(rounds):
                (self.a / "new").write_bytes(bytes([i % 200 + 1]) * (i % 200 + 1) * 100)
                os.rename(self.a / "new", self.a / "f")

        def read(_):
            for _ in range(rounds * 4):
                content = (self.b / "f").read_bytes()
                self.assertEqual(content, content[:1] * content[0] * 100)

        together(lambda i: read(i) if i else replace(), 0, 1, 2, 3)

    def test_last_close_wins_whole(self):
        (self.a / "f").write_text("....")
        with open(self.a / "f", "r+b", 0) as last:
            last.write(b"a")
            os.utime(last.fileno())
            (self.b / "f").write_text("bbbbbbbb")
            os.chmod(self.b / "f", 0o600)
        self.assertEqual(((self.b / "f").read_text(), (self.b / "f").stat().st_mode), ("a...", 0o100600))
        self.assertTrue(self.hosts[0].says("concurrent_change_replaced"))

    @unittest.skipUnless(has_all_users, "there is only one user here")
    def test_close_does_not_write_into_a_strangers_file(self):
        with fails(errno.ESTALE), open(self.a / "f", "wb", 0) as file:
            file.write(b"mine")
            put(self.bucket, self.prefix + "f", b"theirs", x_amz_meta_uid="1234")
        self.assertEqual((self.b / "f").read_text(), "theirs")

    @unittest.skipUnless(has_all_users, "there is only one user here")
    def test_owner_of_one_host_and_mode_of_the_other_both_last(self):
        (self.a / "f").write_text("old")
        with open(self.a / "f", "r+b", 0) as file:
            file.write(b"new")
            os.chown(file.fileno(), 1234, 5678)
            os.chmod(self.b / "f", 0o660)
        seen = (self.b / "f").stat()
        self.assertEqual((seen.st_uid, seen.st_gid, seen.st_mode), (1234, 5678, 0o100660))

    def test_bytes_gain_no_readers_by_landing_in_another_file(self):
        (self.a / "f").touch(0o600)
        with open(self.a / "f", "r+b", 0) as file:
            file.write(b"secret")
            put(self.bucket, self.prefix + "f", b"public", x_amz_meta_mode=str(0o100644))
        self.assertEqual(((self.b / "f").read_text(), (self.b / "f").stat().st_mode), ("secret", 0o100600))

    @unittest.skipUnless(has_all_users, "there is only one user here")
    def test_open_after_a_listing_obeys_the_newest_mode(self):
        (self.a / "f").write_text("secret")
        os.chmod(self.a / "f", 0o644)
        os.listdir(self.b)
        os.chmod(self.a / "f", 0o600)
        self.addCleanup(os.seteuid, 0)
        os.seteuid(1)
        self.assertTrue(os.access(self.b, os.X_OK, effective_ids=True))
        with fails(errno.EACCES):
            (self.b / "f").read_text()

    def test_appends_of_both_are_kept(self):
        for _ in range(2):
            with open(self.a / "log", "ab", 0) as one, open(self.b / "log", "ab", 0) as other:
                one.write(b"a")
                other.write(b"b")
        self.assertEqual([(host / "log").read_text() for host in (self.a, self.b)], ["baba"] * 2)

    def test_successor_of_a_renamed_name_has_another_inode_number(self):
        """Or diff and cp take the two for one."""
        (self.a / "d").mkdir()
        (self.a / "d/log").write_text("old")
        with open(self.b / "d/log", "ab", 0) as log:
            log.write(b"new")
            os.rename(self.a / "d", self.a / "e")
            (self.a / "d").mkdir()
        self.assertEqual([(self.b / name).read_text() for name in ("e/log", "d/log")], ["old", "new"])
        until("the directories differ", lambda: not (self.b / "d").samefile(self.b / "e"))
        self.assertFalse((self.b / "d/log").samefile(self.b / "e/log"))

    def test_one_of_two_wins_a_name(self, rounds=5):
        def wins(action, refusal):
            def attempt(host):
                with contextlib.suppress(refusal):
                    action(host)
                    return True
                return False

            self.assertEqual(sum(together(attempt, self.a, self.b)), 1)

        for _ in range(rounds):
            wins(lambda host: (host / "job").touch(exist_ok=False), FileExistsError)
            wins(lambda host: os.rename(host / "job", host / host.parent.name), FileNotFoundError)
            (taken,) = os.listdir(self.a)
            os.unlink(self.a / taken)

    def test_open_file_follows_announced_changes(self):
        (self.a / "log").write_text("1")
        with Mount(f"{self.bucket}/{self.prefix}") as mount:
            until("it watches", lambda: mount.says("watch_began"))
            with open(mount / "log", "rb", 0) as file:
                self.assertEqual(file.read(), b"1")
                with open(self.a / "log", "a") as writer:
                    writer.write("2")
                # Without the call it would believe what it has for 30 s.
                until("it grows", lambda: file.read() == b"2", 28)


class Locks(TwoHosts):
    def opened(self, host, mode="a+b"):
        return self.enterContext(open(host / "f", mode, 0))

    def test_flock_is_shared_or_exclusive_across_hosts(self):
        one, other, neighbour = self.opened(self.a), self.opened(self.b), self.opened(self.a)
        fcntl.flock(one, fcntl.LOCK_EX)
        for file in (other, neighbour):
            with fails(errno.EAGAIN):
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        for file in (one, other, neighbour):
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        one.close()
        neighbour.close()
        fcntl.flock(other, fcntl.LOCK_EX)

    def test_lock_brings_what_the_last_holder_wrote(self):
        (self.a / "f").write_text("0")
        writer, reader = self.opened(self.a, "r+b"), self.opened(self.b, "rb")
        for content in (b"1", b"2", b"longer"):
            fcntl.lockf(writer, fcntl.LOCK_EX)
            os.pwrite(writer.fileno(), content, 0)
            found = fcntl.fcntl(reader, fcntl.F_GETLK, struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, 0, 0, 0))
            self.assertEqual(struct.unpack_from("h", found), (fcntl.F_WRLCK,))
            fcntl.lockf(writer, fcntl.LOCK_UN)
            fcntl.lockf(reader, fcntl.LOCK_SH)
            self.assertEqual(os.pread(reader.fileno(), 100, 0), content)
            fcntl.lockf(reader, fcntl.LOCK_UN)

    def test_files_beside_it_are_written_before_the_lock_goes(self):
        file = self.opened(self.a)
        fcntl.lockf(file, fcntl.LOCK_EX)
        with open(self.a / "f-journal", "wb", 0) as journal:
            journal.write(b"guarded")
            file.close()
            self.assertEqual((self.b / "f-journal").read_text(), "guarded")

    def test_holder_can_lock_the_successor_of_its_file(self):
        old = self.opened(self.a)
        fcntl.flock(old, fcntl.LOCK_EX)
        os.unlink(self.a / "f")
        fcntl.flock(self.opened(self.a), fcntl.LOCK_EX | fcntl.LOCK_NB)
        fcntl.flock(old, fcntl.LOCK_UN)
        with fails(errno.EAGAIN):
            fcntl.flock(self.opened(self.b), fcntl.LOCK_EX | fcntl.LOCK_NB)

    def test_holder_of_a_shared_lock_does_not_wait_for_itself(self):
        file = self.opened(self.a)
        fcntl.flock(file, fcntl.LOCK_SH)
        script = "import fcntl; fcntl.lockf(0, fcntl.LOCK_EX)"
        with self.assertRaisesRegex(AssertionError, f"Errno {errno.EDEADLK}"):
            run(sys.executable, "-Sc", script, stdin=file, timeout=60)

    def test_waiter_can_be_interrupted(self):
        fcntl.flock(self.opened(self.a), fcntl.LOCK_EX)
        for host in (self.a, self.b):
            self.assertEqual(subprocess.call(["flock", "-w", "0.2", "-E", "9", host / "f", "true"], timeout=90), 9)

    def test_command_line_takes_the_same_lock_and_appends_to_the_same_file(self):
        name, file = f"{self.bucket}/{self.prefix}f", self.opened(self.a)
        fcntl.flock(file, fcntl.LOCK_EX)
        file.write(b"1")
        fcntl.flock(file, fcntl.LOCK_UN)
        run(
            "catena", "lock", name, "--", "sh", "-c", f"! flock -n {self.b}/f true && printf 2 | catena append - {name}"
        )
        fcntl.flock(file, fcntl.LOCK_EX)
        file.write(b"3")
        file.close()
        self.assertEqual((self.b / "f").read_text(), "123")

    def test_sqlite_counts_exactly(self):
        self.assertEqual(count_in_sqlite([self.a / "db", self.b / "db"], 8), 16)
