"""Killed and paused mounts, a cut network, no space, no bucket."""

import contextlib
import errno
import fcntl
import json
import os
import random
import signal
import struct
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

from mount_harness import WORK, Mount, fails, is_mounted, keys, new_bucket, new_directory, put, run, s3, until

MIB = 1 << 20


class Case(unittest.TestCase):
    def setUp(self):
        self.bucket = new_bucket()

    def begin_rename(self, old, new):
        """Leaves what a mount does that dies after its first step (tools/mount/rules/journal.h)."""
        version = json.loads(run("catena", "stat", "--json", f"{self.bucket}/{old}"))["version"]
        head = struct.pack(">BQQQQQI", 1, 7, *map(int, version.split(".")), 0, 0, len(old))
        put(self.bucket, f".catena-mount/renames/{old}", head + (old + new).encode())

    def mount(self, *options, **more):
        return self.enterContext(Mount(self.bucket, "--no-watch", *options, **more))


@contextlib.contextmanager
def program_on(mount, script):
    """Begins when the script has printed a line. The body ends the mount; one that hangs is aborted."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL, "bufsize": 0}
    with subprocess.Popen([sys.executable, "-c", script], cwd=mount.path, **pipes) as program:
        try:
            assert program.stdout.readline() == b"\n"
            yield program
        finally:
            program.kill()
            if mount.process.poll() is None:
                subprocess.run(["umount", "-nf", mount.path], check=False)


@contextlib.contextmanager
def paused_node():
    """mount.sh has made a PID namespace, so these are the processes of the test's own node."""
    pids = set()
    for name in Path("/proc").glob("[0-9]*/comm"):
        with contextlib.suppress(OSError):
            if name.read_text() == "catena-node\n":
                pids.add(int(name.parent.name))
    assert pids
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


class Quick(Case):
    def test_killed_mount_loses_only_what_was_not_synced(self):
        mount = self.mount()
        synced = os.open(mount / "f", os.O_WRONLY | os.O_CREAT)
        each = os.open(mount / "g", os.O_WRONLY | os.O_CREAT | os.O_SYNC)
        os.write(synced, b"synced")
        os.fsync(synced)
        os.write(synced, b" or not")
        os.write(each, b"each write")
        mount.kill()
        os.closerange(synced, synced + 1)  # ignores errors
        os.closerange(each, each + 1)
        self.assertEqual([s3.request("GET", self.bucket, key).body for key in "fg"], [b"synced", b"each write"])
        self.assertEqual(os.listdir(mount.cache), [])

    def test_terminated_mount_writes_back(self):
        mount = self.mount()
        with fails(errno.ENOTCONN), open(mount / "f", "wb", 0) as file:
            file.write(b"still open")
            mount.end()
        self.assertEqual(s3.request("GET", self.bucket, "f").body, b"still open")

    def test_terminated_mount_ends_though_a_lock_is_about_to_drop_pages(self):
        """That would wait for the page whose read is no longer answered."""
        script = """if True:
            import fcntl, os, threading
            writer = os.open("f", os.O_RDWR | os.O_CREAT)
            os.write(writer, b"unsaved")
            reader = os.open("f", os.O_RDONLY)
            input("\\n")
            threading.Thread(target=fcntl.flock, args=[writer, fcntl.LOCK_EX | fcntl.LOCK_NB]).start()
            while True:
                os.posix_fadvise(reader, 0, 0, os.POSIX_FADV_DONTNEED)
                os.pread(reader, 1, 0)"""
        mount = self.mount()
        with program_on(mount, script) as program:
            # The pauses only aim at that moment. Any other order has to end as well.
            with paused_node():
                program.stdin.write(b"\n")
                time.sleep(0.05)
                mount.process.terminate()
                time.sleep(0.05)
            mount.process.wait(120)
        self.assertEqual((mount.process.returncode, is_mounted(mount.path)), (0, False))
        self.assertEqual(s3.request("GET", self.bucket, "f").body, b"unsaved")

    def test_next_mount_finishes_renames_and_spares_newer_files(self):
        for key in ("file", "d/", "d/1", "d/sub/2", "rewritten", "overtaken"):
            put(self.bucket, key, b"" if key == "d/" else key.encode())
        for old, new in (("file", "moved"), ("d/", "e/"), ("rewritten", "never"), ("overtaken", "newer")):
            self.begin_rename(old, new)
        put(self.bucket, "rewritten", b"again")
        put(self.bucket, "newer", b"newer")
        mount = self.mount()
        self.assertEqual(keys(self.bucket), ["e/", "e/1", "e/sub/2", "moved", "newer", "overtaken", "rewritten"])
        self.assertEqual([(mount / name).read_text() for name in ("moved", "newer")], ["file", "newer"])

    def test_vanished_bucket_is_an_error_until_it_is_back(self):
        mount = self.mount()
        with fails(errno.ENODEV), open(mount / "f", "wb", 0) as file:
            file.write(b"precious")
            self.assertEqual(s3.request("DELETE", self.bucket).status, 204)
        until("a copy is kept", lambda: [p.read_text() for p in mount.cache.glob("unsaved-*")] == ["precious"])
        self.assertEqual(s3.request("PUT", self.bucket).status, 200)
        until("it works again", lambda: (mount / "g").write_text("x"))

    def test_writer_whose_changes_were_given_up_cannot_go_on(self):
        mount = self.mount()
        (mount / "f").write_text("old")
        with fails(errno.EIO), open(mount / "f", "r+b", 0) as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            file.write(b"first half")
            put(self.bucket, "f", b"secret", x_amz_server_side_encryption="AES256")
            with fails(errno.ESTALE):
                fcntl.flock(file, fcntl.LOCK_UN)
            for action in (
                lambda: os.close(os.dup(file.fileno())),
                lambda: os.fsync(file),
                lambda: file.write(b"2"),
                file.truncate,
            ):
                with fails(errno.EIO):
                    action()

    def test_write_behind_tells_of_a_file_that_an_unlock_gave_up(self):
        mount = self.mount("--write-behind")
        put(self.bucket, "f", b"old")
        with open(mount / "f", "rb", 0) as holder:
            fcntl.flock(holder, fcntl.LOCK_EX)
            with fails(errno.EIO), open(mount / "f", "r+b", 0) as file:
                file.write(b"new")
                put(self.bucket, "f", b"secret", x_amz_server_side_encryption="AES256")
                with fails(errno.ESTALE):
                    fcntl.flock(holder, fcntl.LOCK_UN)
            with fails(errno.ESTALE):
                os.fsync(holder)
        with self.assertRaisesRegex(AssertionError, "Stale"):
            run("sync", mount.path)
        mount.end(status=1)

    def test_cache_keeps_its_size(self):
        mount = self.mount("--cache-size=200KiB")
        for i in range(8):
            (mount / str(i)).write_bytes(bytes([i]) * 50_000)
        until("closed files have left", lambda: mount.cached_bytes() == 200_000)
        self.assertEqual((mount / "0").read_bytes(), bytes(50_000))

    def test_open_file_that_exceeds_the_cache_outlives_its_object(self):
        mount = self.mount("--cache-size=200KiB")
        content = os.urandom(12 * MIB + 5)
        changes = {
            "replaced": lambda: put(self.bucket, "replaced", b"new"),
            "deleted": lambda: s3.request("DELETE", self.bucket, "deleted"),
        }
        for name, change in changes.items():
            for before in (0, 100_000):
                put(self.bucket, name, content)
                with self.subTest(name=name, before=before), open(mount / name, "rb") as file:
                    self.assertEqual(file.read(before), content[:before])
                    change()
                    self.assertEqual(os.pread(file.fileno(), 10, 9 * MIB + 1), content[9 * MIB + 1 :][:10])
                    self.assertTrue(file.read() == content[before:])
        self.assertEqual((mount / "replaced").read_bytes(), b"new")

    def test_cache_without_space_reads_on_and_refuses_writes(self):
        cache = new_directory("cache")
        run("mount", "-t", "tmpfs", "-o", "size=256k", "cache", cache)
        self.addCleanup(run, "umount", "-l", cache)
        content = os.urandom(2 * MIB + 5)
        put(self.bucket, "large", content)
        mount = self.mount(cache=cache)
        (cache / "filling").write_bytes(bytes(200_000))
        self.assertEqual((mount / "large").read_bytes(), content)
        with fails(errno.ENOSPC), open(mount / "large", "r+b", 0) as file:
            file.write(b"more")
        with fails(errno.ENOSPC):
            (mount / "new").write_bytes(bytes(100_000))
        os.rename(mount / "large", mount / "moved")
        self.assertEqual(s3.request("GET", self.bucket, "moved").body, content)


@contextlib.contextmanager
def dropping(rule):
    """Packets of the test's own network; NODE is the port of its node."""
    port = json.loads(run("catena", "status", "--json"))["nodes"][0]["address"].split(":")[1]
    chain = f"chain c {{ type filter hook input priority 0; {rule.replace('NODE', port)} drop; }}"
    run("nft", f"table inet cut {{ {chain}; }}")
    try:
        yield
    finally:
        run("nft", "delete table inet cut")


class Slow(Case):
    def terminate_amid_locks_and_reads(self):
        # The file is unlinked, so that no time is spent on waiting for the cluster.
        script = """if True:
            import fcntl, itertools, os, threading
            def read(fd):
                while True:
                    os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
                    os.pread(fd, 1 << 20, 0)
            writer = os.open("f", os.O_RDWR | os.O_CREAT)
            os.ftruncate(writer, 1 << 20)
            readers = [os.open("f", os.O_RDONLY) for _ in range(3)]
            os.unlink("f")
            for fd in readers:
                threading.Thread(target=read, args=[fd], daemon=True).start()
            for i in itertools.count():
                os.pwrite(writer, b"x", 1 << 20)
                fcntl.flock(writer, fcntl.LOCK_EX)
                fcntl.flock(writer, fcntl.LOCK_UN)
                if i == 5:
                    print(flush=True)"""
        mount = self.mount()
        with program_on(mount, script):
            time.sleep(random.uniform(0, 0.02))  # at any point of the loop
            mount.end()

    def test_terminated_mount_ends_at_any_point_of_a_lock(self):
        for _ in range(50):
            self.terminate_amid_locks_and_reads()

    def write_until(self, number, mount):
        def is_refused():
            try:
                (mount / f"f{time.monotonic_ns()}").write_bytes(bytes(100_000))
            except OSError as error:
                return error.errno == number
            return False

        until(errno.errorcode[number], is_refused)
        # close does not wait for the release. A mount that is ended before it has an open file that it cannot save.
        until("the file is given up", lambda: mount.says("changes_not_saved"))

    def test_full_cluster_fails_the_close_and_lets_delete(self):
        mount = self.mount()
        (mount / "old").write_text("old")
        put(self.bucket, "unmarked/f")
        filling = WORK / "node-1/filling"

        def is_filled():  # fails if the node takes space meanwhile
            with open(filling, "wb") as file:
                space = os.statvfs(filling)
                os.posix_fallocate(file.fileno(), 0, space.f_bavail * space.f_frsize - 18 * MIB)
            return True

        self.addCleanup(until, "there is space", lambda: (mount / "new").write_text("new"))
        self.addCleanup(filling.unlink)
        until("the disk is full", is_filled)
        self.write_until(errno.ENOSPC, mount)
        with fails(errno.ENOSPC):
            (mount / "old").write_bytes(bytes(MIB))
        until("it is the old file again", lambda: (mount / "old").read_text() == "old")
        run("rm", "-r", mount / "old", mount / "unmarked")

    def test_quota_is_the_size_of_the_disk(self):
        run("catena", "admin", "bucket-quota", self.bucket, "1MiB")
        mount = self.mount()
        space = os.statvfs(mount.path)
        self.assertEqual(space.f_blocks * space.f_frsize, MIB)
        self.write_until(errno.EDQUOT, mount)

    def test_write_behind_tells_its_failures_at_sync(self):
        mount = self.mount("--write-behind")
        with open(mount / "f", "wb", 0) as file:
            file.write(b"x")
            self.assertEqual(s3.request("DELETE", self.bucket).status, 204)
        until("it has failed", lambda: mount.says("changes_not_saved"))
        for _ in range(2):
            with self.assertRaisesRegex(AssertionError, "No such device"):
                run("sync", mount.path)
        mount.end(status=1)

    def test_cut_network_gives_errors_and_lets_kill(self):
        hasty, patient = self.mount("--timeout=2s"), self.mount("--timeout=10m")
        (hasty / "f").write_text("x")
        script = "import sys; f = open(sys.argv[1], 'wb', 0); f.write(b'x'); print(flush=True); input()"
        writer = self.enterContext(
            subprocess.Popen(["python3", "-c", script, patient / "w"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        )
        writer.stdout.readline()
        run("ip", "link", "set", "lo", "down")
        try:
            with fails(errno.EIO):
                (hasty / "f").read_text()
            with fails(errno.EIO):
                os.listdir(hasty.path)
            for number in (signal.SIGKILL, signal.SIGTERM):
                reader = subprocess.Popen(["cat", patient / "f"])
                with self.assertRaises(subprocess.TimeoutExpired):
                    reader.wait(1)
                reader.send_signal(number)
                self.assertEqual(reader.wait(30), -number)
            writer.terminate()  # it has a file to write back on its way out
            writer.wait(30)
        finally:
            run("ip", "link", "set", "lo", "up")
        until("it works again", lambda: (hasty / "w").read_text() == (patient / "f").read_text() == "x")

    def test_put_whose_answer_was_lost_counts_once(self):
        # In a process of its own: each that this one starts would close the file, and so write it back.
        script = """if True:
            import contextlib, os
            file = open("log", "ab", 0); file.write(b"1"); input("\\n")
            with contextlib.suppress(OSError): os.fsync(file)
            input("\\n"); file.write(b"2"); exec(input()); file.close()"""
        mount = self.mount("--timeout=2s")
        for last_step, wanted in (("os.unlink('log')", []), ("", ["12"])):
            (mount / "connected").touch()
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
            with subprocess.Popen([sys.executable, "-c", script], cwd=mount.path, **pipes) as writer:
                writer.stdout.readline()
                with dropping("tcp sport NODE tcp flags & psh == psh"):
                    writer.stdin.write("\n")
                    writer.stdout.readline()
                until("it has arrived", lambda: (mount / "connected").exists() and "log" in keys(self.bucket))
                writer.communicate(f"\n{last_step}\n")
            self.assertEqual((writer.returncode, [p.read_text() for p in mount.path.glob("log")]), (0, wanted))

    @contextlib.contextmanager
    def stalled_rename(self, mount):
        """Yields a process that has the lock of "lock" and is amid renaming d to e. That has listed its files, and
        cannot copy any until the end."""
        for i in range(200):
            put(self.bucket, f"d/{i:03}", bytes(20_000))
        script = "import fcntl, os; file = open('lock', 'a'); fcntl.lockf(file, fcntl.LOCK_EX); os.rename('d', 'e')"
        with contextlib.ExitStack() as processes, dropping("tcp dport NODE meta length > 10000 counter"):
            process = processes.enter_context(subprocess.Popen([sys.executable, "-c", script], cwd=mount.path))
            until("a copy is stuck", lambda: "packets 0 " not in run("nft", "list table inet cut"))
            yield process

    def test_file_that_changes_amid_a_rename_goes_with_its_directory(self):
        with self.stalled_rename(self.mount()) as process:
            put(self.bucket, "d/199", b"changed")
        self.assertEqual((process.returncode, keys(self.bucket, "d/")), (0, []))
        self.assertEqual(s3.request("GET", self.bucket, "e/199").body, b"changed")

    def test_lock_of_a_killed_holder_outlasts_its_last_request(self):
        one, other = self.mount(), self.mount()
        with open(other / "lock", "a") as file:
            with self.stalled_rename(one) as holder:
                holder.kill()
                holder.wait(60)
            fcntl.lockf(file, fcntl.LOCK_EX)
            self.assertEqual(keys(self.bucket, "d/"), [])

    def test_bucket_that_encrypts_or_might_is_not_mounted(self):
        rule = "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
        rule += "</ApplyServerSideEncryptionByDefault>"
        body = f"<ServerSideEncryptionConfiguration><Rule>{rule}</Rule></ServerSideEncryptionConfiguration>"
        self.assertEqual(s3.request("PUT", self.bucket, parameters={"encryption": ""}, body=body.encode()).status, 200)
        with self.assertRaisesRegex(AssertionError, "gateways encrypt"):
            self.mount()
        # Of all that a mount sends to the master, only the question for the configuration has the bucket's name.
        port, name = os.environ["CATENA_MASTERS"].split(":")[1], self.bucket.encode()
        rules = (f"tcp dport {port} @th,{8 * at},{8 * len(name)} 0x{name.hex()}" for at in range(20, 100))
        with dropping(" drop; ".join(rules)):
            self.mount("--timeout=2s", "--read-only")
            with self.assertRaisesRegex(AssertionError, "cannot mount"):
                self.mount("--timeout=2s")

    def test_paused_holder_cannot_write(self):
        paused, other = self.mount("--lock-ttl=3s"), self.mount()
        (paused / "f").write_text("0")
        with fails(errno.EIO), open(paused / "f", "r+b", 0) as late:
            fcntl.lockf(late, fcntl.LOCK_EX)
            late.write(b"late")
            paused.process.send_signal(signal.SIGSTOP)
            with open(other / "f", "r+b", 0) as file:
                fcntl.lockf(file, fcntl.LOCK_EX)
                file.write(b"next")
            paused.process.send_signal(signal.SIGCONT)
            with fails(errno.EIO):
                (paused / "f-journal").write_text("late")
        self.assertEqual([(mount / "f").read_text() for mount in (paused, other)], ["next"] * 2)
        (paused / "f").write_text("free again")

    def test_rename_is_not_finished_when_its_copy_was_removed(self):
        put(self.bucket, "d/")
        put(self.bucket, "d/f", b"only copy")
        self.begin_rename("d/", "e/")
        # Room for the new marker only.
        run("catena", "admin", "bucket-quota", self.bucket, "1")
        self.assertTrue(self.mount().says("rename_not_finished"))
        run("catena", "rm", f"{self.bucket}/e/")
        run("catena", "admin", "bucket-quota", self.bucket, "none")
        self.mount()
        self.assertEqual(keys(self.bucket), ["d/", "d/f"])

    def test_renames_survive_kills_at_any_moment(self):
        def wander(path):
            with contextlib.suppress(OSError):
                while True:
                    for name in os.listdir(path):
                        os.rename(path / name, path / f"{name[0]}{int(name[1:]) + 1}")
                        has_renamed.set()

        wanted = {str(i): f"content {i}" for i in range(8)}
        put(self.bucket, "f0", b"file")
        for name, content in wanted.items():
            put(self.bucket, f"d0/{name}", content.encode())
        mount, halfway = self.mount(), 0
        for _ in range(60):
            has_renamed = threading.Event()
            thread = threading.Thread(target=wander, args=[mount.path])
            thread.start()
            # The first rename may have to wait until the lock of the killed mount has ended.
            self.assertTrue(has_renamed.wait(90))
            thread.join(random.uniform(0.01, 0.2))
            mount.kill()
            thread.join()
            halfway += len({key.split("/")[0] for key in keys(self.bucket) if key[0] != "."}) > 2
            mount = self.mount()
            directory, file = sorted(mount.path.iterdir())
            self.assertEqual(({p.name: p.read_text() for p in directory.iterdir()}, file.read_text()), (wanted, "file"))
            self.assertEqual(keys(self.bucket, ".catena-mount/renames/"), [])
        self.assertGreater(halfway, 0)
