"""The bytes of files on a mount: appends, the kernel's page cache, and the metadata that describes them."""

import contextlib
import ctypes
import errno
import fcntl
import mmap
import os
import platform
import sqlite3
import struct
import subprocess
import sys
import unittest
from pathlib import Path

from mount_harness import Mount, TwoHosts, fails, new_bucket, put, run, s3, until

MIB = 1 << 20
# io_setup, io_submit, io_getevents, io_destroy
AIO_CALLS = {"x86_64": (206, 209, 208, 207), "aarch64": (0, 2, 4, 1)}.get(platform.machine())


def setUpModule():
    """A new cluster goes to the newest feature level in one step, soon after it starts."""
    words = ["catena", "append", "-", f"{new_bucket()}/log"]
    until("appends work", lambda: subprocess.run(words, input=b"x", capture_output=True, check=False).returncode == 0)


def write_asynchronously(fd, content):
    """One write through Linux AIO. Returns its result."""
    setup, submit, get_events, destroy = AIO_CALLS
    syscall, word = ctypes.CDLL(None).syscall, ctypes.c_long
    context, event = word(0), (word * 4)()
    buffer = ctypes.create_string_buffer(content)
    pwrite = struct.pack("QIIHhIQQqQII", 0, 0, 0, 1, 0, fd, ctypes.addressof(buffer), len(content), 0, 0, 0, 0)
    assert syscall(setup, word(1), ctypes.byref(context)) == 0
    assert syscall(submit, context, word(1), (ctypes.c_char_p * 1)(pwrite)) == 1
    assert syscall(get_events, context, word(1), word(1), event, None) == 1
    syscall(destroy, context)
    return event[2]


def loopback_bytes():
    """Of the test's own network."""
    (line,) = (line for line in Path("/proc/net/dev").read_text().splitlines() if "lo:" in line)
    return int(line.split(":")[1].split()[0])


def catch_up(file):
    """A lock brings an open file up to date at once."""
    fcntl.flock(file, fcntl.LOCK_SH)
    fcntl.flock(file, fcntl.LOCK_UN)


class Case(TwoHosts):
    def put(self, name, body, **headers):
        put(self.bucket, self.prefix + name, body, **headers)

    def get(self, name):
        return s3.request("GET", self.bucket, self.prefix + name)

    def append(self, name, text):
        run("catena", "append", "-", f"{self.bucket}/{self.prefix}{name}", input=text)


class Appends(Case):
    @unittest.skipUnless(AIO_CALLS, "the numbers of the system calls are not known here")
    def test_pieces_of_an_asynchronous_append_keep_their_order(self):
        content = os.urandom(8 * MIB)
        fd = os.open(self.a / "f", os.O_RDWR | os.O_CREAT | os.O_APPEND | os.O_DIRECT)
        self.addCleanup(os.close, fd)
        os.unlink(self.a / "f")  # nothing has to be stored
        for i in range(3):
            self.assertEqual(write_asynchronously(fd, content), len(content))
            self.assertTrue(os.pread(fd, len(content), i * len(content)) == content)

    def test_open_file_follows_the_appends_of_other_programs(self):
        def by_s3(name, text):
            self.put(name, text.encode(), x_amz_write_offset_bytes=str(len(self.get(name).body)))

        self.append("appended", "1")
        self.put("put", b"1")
        (self.b / "written").write_text("1")
        for name, append in (("appended", self.append), ("put", self.append), ("written", by_s3)):
            with self.subTest(name), open(self.a / name, "rb", 0) as reader, open(self.a / name, "ab", 0) as writer:
                number = os.fstat(reader.fileno()).st_ino
                self.assertEqual(reader.read(), b"1")
                for text in "23":
                    append(name, text)
                    os.listdir(self.a)
                    self.assertEqual(((self.a / name).stat().st_ino, reader.read()), (number, text.encode()))
                writer.write(b"4")
                os.fsync(writer)
                self.assertEqual((reader.read(), self.get(name).body), (b"4", b"1234"))

    def test_reader_beside_a_writer_gets_each_byte_once_when_another_host_appends(self):
        for name, start in (("small", b"start\n"), ("large", bytes(100_000))):
            self.put(name, start)
            with self.subTest(name), open(self.a / name, "rb", 0) as reader:
                with open(self.a / name, "ab", 0) as writer:
                    writer.write(b"here\n")
                    seen = reader.read()
                    self.assertTrue(seen == start + b"here\n")
                    with open(self.b / name, "ab", 0) as other:
                        other.write(b"on the other host\n")
                catch_up(reader)
                self.assertEqual((seen + reader.read())[len(start) :], self.get(name).body[len(start) :])

    def test_file_that_was_replaced_and_then_appended_to_is_another_file(self):
        self.append("appended", "old")
        self.put("put", b"old")
        for name in ("appended", "put"):
            with self.subTest(name), open(self.a / name, "rb", 0) as reader:
                self.put(name, b"new")
                self.append(name, " and longer")
                self.assertEqual(((self.a / name).read_text(), reader.read()), ("new and longer", b"old"))

    def test_appending_and_following_cost_what_was_appended(self):
        content = os.urandom(4 * MIB)
        self.put("log", content, content_type="text/x-log", x_amz_meta_md5chksum="old", x_amz_meta_mode="33152")
        self.append("log", "0")
        with open(self.b / "log", "rb", 0) as reader:
            reader.seek(-1, os.SEEK_END)
            self.assertEqual(reader.read(), b"0")
            before = loopback_bytes()
            for host in (self.a, self.b, self.a):
                with open(host / "log", "ab", 0) as writer:
                    writer.write(b"+")
                catch_up(reader)
                self.assertEqual(reader.read(), b"+")
            self.assertLess(loopback_bytes() - before, MIB)
        answer = self.get("log")
        self.assertTrue(answer.body == content + b"0+++")
        self.assertEqual((answer.headers["content-type"], answer.headers["x-amz-meta-mode"]), ("text/x-log", "33152"))

    def test_unsaved_appends_to_a_file_that_is_not_cached_are_part_of_it(self):
        def overwrite(path):
            with open(path, "r+b", 0) as file:
                file.write(b"X")

        def read(path):
            """Through a descriptor that can write and stays open, so that nothing is written back."""
            return os.pread(later.enter_context(open(path, "r+b", 0)).fileno(), 200_000, 0)

        start = bytes(100_000)
        options = ("--no-watch", "--cache-size=200KiB")
        with Mount(f"{self.bucket}/{self.prefix}", *options) as mount, contextlib.ExitStack() as later:
            for name, meanwhile, wanted in (
                ("alone", lambda path: None, start + b"12"),
                ("read", lambda path: self.assertTrue(read(path) == start + b"1"), start + b"12"),
                ("overwritten", overwrite, b"X" + start[1:] + b"12"),
                ("emptied", lambda path: os.truncate(path, 0), b"2"),
                ("cut", lambda path: os.truncate(path, 1), b"\0002"),
                ("grown", lambda path: self.put(path.name, b"S3", x_amz_write_offset_bytes="100000"), start + b"S312"),
                ("replaced", lambda path: self.put(path.name, b"new"), b"new12"),
                ("removed", lambda path: os.unlink(self.b / path.name), b"12"),
                ("seen", lambda path: (self.put(path.name, b"new"), read(path)), b"new12"),
                ("followed", lambda path: (self.put(path.name, b"new"), path.read_bytes()), b"new12"),
            ):
                self.put(name, start)
                with self.subTest(name):
                    with open(mount / name, "ab", 0) as file:
                        file.write(b"1")
                        meanwhile(mount / name)
                        file.write(b"2")
                    self.assertTrue(self.get(name).body == wanted)
                    self.assertTrue((mount / name).read_bytes() == wanted)


class Pages(Case):
    def test_lock_brings_mappings_and_sendfile_up_to_date(self):
        def write(content):
            with open(self.a / "f", "r+b", 0) as file:
                file.write(content)
                os.utime(file.fileno(), (1, 1))

        def send(file):
            with open(os.memfd_create("copy"), "rb", 0) as copy:
                return os.pread(copy.fileno(), os.sendfile(copy.fileno(), file.fileno(), 0, 100), 0)

        (self.a / "f").touch()
        write(b"old")
        with open(self.b / "f", "rb", 0) as file, mmap.mmap(file.fileno(), 3, prot=mmap.PROT_READ) as memory:
            self.assertEqual(memory[:], b"old")
            for content in (b"new", b"longer"):
                write(content)
                catch_up(file)
                self.assertEqual((memory[:], send(file)), (content[:3], content))
                self.assertEqual(os.pread(file.fileno(), 100, 0), content)

    def test_sqlite_in_wal_mode_serves_one_host_at_a_time(self):
        def connect(host):
            return contextlib.closing(sqlite3.connect(host / "db", timeout=0, isolation_level=None))

        # It ends without closing the database, so its row is only in the write-ahead log.
        crash = """if True:
            import os, sqlite3
            base = sqlite3.connect("db", timeout=90, isolation_level=None)
            base.execute("insert into t values (2)")
            os._exit(0)"""
        with connect(self.a) as base:
            self.assertEqual(base.execute("pragma journal_mode=wal").fetchall(), [("wal",)])
            base.executescript("create table t (n); insert into t values (1)")
            with connect(self.b) as other, self.assertRaisesRegex(sqlite3.OperationalError, "locked"):
                other.execute("select n from t")
        run(sys.executable, "-c", crash, cwd=self.b)
        with connect(self.a) as base:
            base.execute("pragma busy_timeout=90000")
            self.assertEqual(base.execute("select n from t").fetchall(), [(1,), (2,)])

    def test_only_the_index_of_a_locked_database_can_be_mapped_for_writing(self):
        (self.a / "db").touch()
        (self.a / "db-shm").write_text("x")
        with open(self.a / "db-shm", "r+b") as file, fails(errno.ENODEV):
            mmap.mmap(file.fileno(), 0)


class Metadata(Case):
    def test_digests_of_other_tools_go_with_the_bytes(self):
        for name, size in (("small", 1), ("large", 100_000)):
            self.put("f", bytes(size), x_amz_meta_md5chksum="old", x_amz_meta_colour="red")
            os.rename(self.a / "f", self.a / name)
            os.chmod(self.a / name, 0o600)
            self.assertIn("x-amz-meta-md5chksum", self.get(name).headers)
            with open(self.a / name, "ab") as file:
                file.write(b"more")
            headers = self.get(name).headers
            self.assertEqual(("x-amz-meta-md5chksum" in headers, headers["x-amz-meta-colour"]), (False, "red"))

    def test_content_type_follows_the_final_name_unless_it_was_chosen(self):
        self.put("chosen.txt", b"x", content_type="text/x-chosen")
        self.put("d/untyped.html", b"x")
        untyped = self.get("d/untyped.html").headers["content-type"]
        for name in ("new.html", ".page.html.a1B2c3", "draft.txt", "chosen.txt"):
            (self.a / name).write_text("x")
        os.symlink("new.html", self.a / "link.html")
        for old, new in ((".page.html.a1B2c3", "page"), ("draft.txt", "draft"), ("chosen.txt", "chosen")):
            os.rename(self.a / old, self.a / f"{new}.html")
        os.rename(self.a / "d", self.a / "e")
        with Mount(f"{self.bucket}/{self.prefix}", "--no-watch", "-o", "no_guess_content_type") as mount:
            (mount / "off.html").write_text("x")
        wanted = dict.fromkeys(("new", "page", "draft"), "text/html") | {"chosen": "text/x-chosen"}
        wanted |= dict.fromkeys(("link", "e/untyped", "off"), untyped)
        self.assertEqual({name: self.get(f"{name}.html").headers["content-type"] for name in wanted}, wanted)
        attribute = "user.catena.content-type"
        self.assertEqual([os.listxattr(self.a / name) for name in ("new.html", "chosen.html")], [[], [attribute]])
        self.assertEqual(os.getxattr(self.a / "new.html", attribute), b"text/html")


class Ranges(unittest.TestCase):
    def test_random_reads_of_an_uncached_file_fetch_little(self):
        bucket, content = new_bucket(), os.urandom(12 * MIB + 5)
        put(bucket, "large", content)
        with Mount(bucket, "--cache-size", "16M") as mount, open(mount / "large", "rb") as file:
            offsets = [number * 1000003 for number in (7, 2, 11, 5, 0, 9, 3, 12)]
            before = loopback_bytes()
            for offset in offsets:
                assert os.pread(file.fileno(), 4096, offset) == content[offset : offset + 4096]
            each = (loopback_bytes() - before) // len(offsets)
            print(f"{each} bytes on the network for each read")
            assert each < 128 * 1024
            assert file.read() == content
