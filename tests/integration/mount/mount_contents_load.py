"""Appends, locks and SQLite's write-ahead log on mounts, under contention and with lost answers."""

import contextlib
import mmap
import os
import sqlite3
import subprocess
import sys

from mount_contents import Case, catch_up, setUpModule  # noqa: F401
from mount_failures import dropping
from mount_harness import Mount, run, until
from mount_hosts import together


class Load(Case):
    def test_appends_of_mounts_and_of_a_faster_program_are_each_there_once(self):
        def by_mount(host, name):
            for i in range(100):
                with open(host / "log", "ab", 0) as file:
                    file.write(f"{name}{i}\n".encode())

        self.append("log", "start\n")
        words = ["catena", "append", "--quiet", "--lines", "-", f"{self.bucket}/{self.prefix}log"]
        lines = "import itertools, time\nfor i in itertools.count(): print(f'p{i}', flush=True); time.sleep(0.0002)"
        with (
            subprocess.Popen([sys.executable, "-c", lines], stdout=subprocess.PIPE) as source,
            subprocess.Popen(words, stdin=source.stdout),
        ):
            try:
                until("the program appends", lambda: b"p0" in self.get("log").body)
                together(lambda pair: by_mount(*pair), (self.a, "a"), (self.b, "b"))
            finally:
                source.kill()
        found = self.get("log").body.decode().split()
        for name in "abp":
            own = [line for line in found if line[0] == name]
            self.assertEqual(own, [f"{name}{i}" for i in range(len(own) if name == "p" else 100)])
        self.assertEqual([(host / "log").read_text().split() for host in (self.a, self.b)], [found] * 2)

    def test_append_whose_answer_was_lost_counts_once(self):
        # In a process of its own: each that this one starts would close the file, and so write it back.
        script = """if True:
            import contextlib, os
            file = open("log", "ab", 0); file.write(b"1"); input("\\n")
            with contextlib.suppress(OSError): os.fsync(file)
            input("\\n"); file.write(input().encode()); file.close()"""
        mount = self.enterContext(Mount(f"{self.bucket}/{self.prefix}", "--no-watch", "--timeout=2s"))
        for more in ("", "2"):
            self.put("log", bytes(100_000))
            (mount / "connected").touch()
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
            with subprocess.Popen([sys.executable, "-c", script], cwd=mount.path, **pipes) as writer:
                writer.stdout.readline()
                with dropping("tcp sport NODE tcp flags & psh == psh"):
                    writer.stdin.write("\n")
                    writer.stdout.readline()
                until("it has arrived", lambda: (mount / "connected").exists() and self.get("log").body[-1:] == b"1")
                self.append("log", "+")
                writer.communicate(f"\n{more}\n")
            self.assertEqual((writer.returncode, (mount / "log").read_text().lstrip("\0")), (0, f"1+{more}"))

    def test_locks_drop_pages_while_others_read_them(self):
        (self.a / "f").write_bytes(bytes(200_000))
        script = "import os; fd = os.open('f', os.O_RDONLY)\nwhile os.pread(fd, 200_000, 0): pass"
        reader = self.enterContext(subprocess.Popen([sys.executable, "-c", script], cwd=self.b))
        self.addCleanup(reader.kill)
        with (
            open(self.a / "f", "r+b", 0) as writer,
            open(self.b / "f", "rb", 0) as file,
            mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as memory,
        ):
            for i in range(200):
                content = bytes([i]) * 200_000
                os.pwrite(writer.fileno(), content, 0)
                os.fsync(writer)
                catch_up(file)
                self.assertTrue(memory[:] == content, i)
        self.assertIsNone(reader.poll())

    def test_sqlite_in_wal_mode_counts_exactly(self):
        """Two processes on each host read and raise one counter."""
        script = """if True:
            import sqlite3
            for _ in range(10):
                base = sqlite3.connect("db", timeout=600, isolation_level=None)
                for _ in range(5):
                    base.execute("begin immediate")
                    base.execute("insert into t select count(*), randomblob(3000) from t")
                    base.execute("commit")
                base.close()"""
        with contextlib.closing(sqlite3.connect(self.a / "db")) as base:
            base.executescript("pragma journal_mode=wal; create table t (n integer primary key, filling)")
        together(lambda host: run(sys.executable, "-c", script, cwd=host), self.a, self.a, self.b, self.b)
        with contextlib.closing(sqlite3.connect(self.b / "db", timeout=600)) as base:
            self.assertEqual(base.execute("pragma integrity_check").fetchall(), [("ok",)])
            self.assertEqual(base.execute("select count(*) from t").fetchall(), [(200,)])
        self.assertEqual(os.listdir(self.a), ["db"])
