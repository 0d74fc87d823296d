"""A rename happens as a whole or not at all, and its journal is nobody's business."""

import errno
import json
import mmap
import os
import re
import signal
import struct
import subprocess
import sys
import time
import unittest

from mount_failures import dropping
from mount_harness import WORK, Mount, fails, keys, new_bucket, new_directory, put, run, s3, until

KIB = 1024
COMMITTED, COPYING = 1, 2


class Case(unittest.TestCase):
    def setUp(self):
        self.bucket = new_bucket()

    def mount(self, *options):
        return self.enterContext(Mount(self.bucket, "--no-watch", *options))

    def fill(self, files):
        put(self.bucket, "a/", x_amz_meta_mode=str(0o40700))
        for name, content in files.items():
            put(self.bucket, f"a/{name}", content)

    def contents(self):
        return {key: s3.request("GET", self.bucket, key).body for key in keys(self.bucket)}

    def versions(self):
        """The key of each version and delete marker."""
        return re.findall("<Key>(.*?)</Key>", s3.request("GET", self.bucket, parameters={"versions": ""}).body.decode())

    def limit(self, size, *more):
        """Returns when the masters have counted what the bucket has."""
        run("catena", "admin", "bucket-quota", self.bucket, str(size), *more)
        used = sum(map(len, self.contents().values()))

        def is_counted():
            (quota,) = json.loads(run("catena", "admin", "bucket-quota", self.bucket, "--json"))["quotas"]
            return quota["is_known"] and quota["bytes"] == used

        until("the usage is counted", is_counted)

    def leave_journal(self, state):
        """Of a rename of a to b whose mount has died (tools/mount/rules/journal.h)."""
        version = json.loads(run("catena", "stat", "--json", f"{self.bucket}/a/"))["version"]
        head = struct.pack(">BQQQQQI", state, 7, *map(int, version.split(".")), 0, 0, 2)
        put(self.bucket, ".catena-mount/renames/a", head + b"a/b/")
        written = time.time()
        until("later files have a later time", lambda: time.time() > written + 0.002)


class Quick(Case):
    def test_directory_whose_largest_file_does_not_fit_stays_whole(self):
        self.fill({"1": b"1", "large": bytes(150 * KIB), "z/2": b"2"})
        put(self.bucket, "empty/", x_amz_meta_mode=str(0o40751))
        before = self.contents()
        self.limit(200 * KIB)
        mount = self.mount()
        for target in ("b", "empty"):
            with fails(errno.EDQUOT):
                os.rename(mount / "a", mount / target)
            self.assertEqual(self.contents(), before)
        (mount / "a/later").write_bytes(b"later")
        self.assertEqual((self.mount() / "empty").stat().st_mode, 0o40751)
        self.assertEqual(self.contents(), before | {"a/later": b"later"})

    def test_directory_moves_if_the_quota_has_room_for_its_largest_file(self):
        files = {str(i): bytes([i]) * 30 * KIB for i in range(4)} | {"large": bytes(40 * KIB)}
        self.fill(files)
        self.limit(205 * KIB)
        mount = self.mount()
        os.rename(mount / "a", mount / "b")
        self.assertEqual(self.contents(), {"b/": b""} | {f"b/{name}": content for name, content in files.items()})

    def test_refused_rename_leaves_no_versions_that_take_room(self):
        run("catena", "versioning", self.bucket, "on")
        self.fill({"1": bytes(KIB), "large": bytes(150 * KIB)})
        before = self.versions()
        self.limit(200 * KIB)
        mount = self.mount()
        with fails(errno.EDQUOT):
            os.rename(mount / "a", mount / "b")
        self.assertEqual(self.versions(), before)

    def test_committed_journal_is_finished_without_later_files(self):
        self.fill({"old": b"old"})
        self.leave_journal(COMMITTED)
        put(self.bucket, "a/later", b"later")
        mount = self.mount()
        self.assertEqual(self.contents(), {"a/": b"", "a/later": b"later", "b/": b"", "b/old": b"old"})
        self.assertEqual([(mount / name).stat().st_mode for name in "ab"], [0o40700] * 2)
        self.assertFalse((mount / "a").samefile(mount / "b"))

    def test_later_files_keep_subdirectories_private(self):
        self.fill({})
        for name in ("left", "left/deep", "moved", "moved/deep"):
            put(self.bucket, f"a/{name}/", x_amz_meta_mode=str(0o40710), x_amz_meta_uid="7")
        self.leave_journal(COMMITTED)
        put(self.bucket, "a/left/deep/later")
        mount = self.mount()
        self.assertEqual(keys(self.bucket, "a/"), ["a/", "a/left/", "a/left/deep/", "a/left/deep/later"])
        for name in ("a/left", "a/left/deep", "b/moved/deep"):
            self.assertEqual(((mount / name).stat().st_mode, (mount / name).stat().st_uid), (0o40710, 7))

    def test_private_subdirectories_move_within_a_quota_of_objects(self):
        self.fill({})
        for i in range(6):
            put(self.bucket, f"a/{i}/", x_amz_meta_mode=str(0o40700))
        self.limit(200 * KIB, "--objects", "11")
        mount = self.mount()
        os.rename(mount / "a", mount / "b")
        self.assertEqual(keys(self.bucket), ["b/"] + [f"b/{i}/" for i in range(6)])

    def test_uncommitted_journal_is_rolled_back_without_other_files(self):
        self.fill({"same": b"same"})
        self.leave_journal(COPYING)
        put(self.bucket, "b/same", b"same")
        self.assertTrue(self.mount().says("rename_rolled_back"))
        self.assertEqual(keys(self.bucket), ["a/", "a/same", "b/same"])

    def test_journal_is_in_neither_versions_nor_changes(self):
        run("catena", "versioning", self.bucket, "on")
        self.fill({"f": b"f"})
        watch = ["catena", "watch", "--once", "--state", new_directory("watch") / "state", self.bucket]
        run(*watch)
        mount = self.mount()
        os.rename(mount / "a/f", mount / "a/g")
        os.rename(mount / "a", mount / "b")
        self.assertEqual(set(self.versions()), {"a/", "a/f", "a/g", "b/", "b/g"})
        changes = run(*watch)
        self.assertIn("b/g", changes)
        self.assertNotIn(".catena-mount", changes)

    def test_names_change_under_default_retention(self):
        self.bucket += "-locked"
        run("catena", "mb", "--object-lock", self.bucket)
        run("catena", "retention", self.bucket, "compliance:1d")
        self.fill({"f": b"f", "g": b"g", "h": b"h"})
        mount = self.mount()
        os.rename(mount / "a/f", mount / "a/g")
        os.unlink(mount / "a/h")
        os.rename(mount / "a", mount / "b")
        self.assertEqual(self.contents(), {"b/": b"", "b/g": b"f"})
        self.assertEqual(self.versions().count("a/g"), 3)


class Elsewhere(Case):
    """Another host renames the private directory job, while programs here are in job/sub."""

    def setUp(self):
        super().setUp()
        self.here, self.there = self.mount(), self.mount()
        (self.there / "job").mkdir(0o700)
        (self.there / "job/sub").mkdir(0o750)

    def enter(self, name):
        descriptor = os.open(self.here / name, os.O_RDONLY)
        self.addCleanup(os.close, descriptor)
        return descriptor

    def rename(self):
        os.rename(self.there / "job", self.there / "moved")
        renamed = time.monotonic()
        until("what this host knows has expired", lambda: time.monotonic() > renamed + 1.1)

    def test_nothing_is_made_under_the_old_name(self):
        put(self.bucket, "job/implied/f")
        put(self.bucket, "outside")
        directories = [self.enter(name) for name in ("job/implied", "job/sub", "job")]
        self.rename()
        before = keys(self.bucket)
        for directory in directories:
            with fails(errno.ESTALE):
                os.rename(self.here / "outside", "new", dst_dir_fd=directory)
            with fails(errno.ESTALE):
                os.open("new", os.O_CREAT | os.O_WRONLY, dir_fd=directory)
            with fails(errno.ESTALE):
                os.mkdir("new", dir_fd=directory)
            with fails(errno.ESTALE):
                os.chmod(directory, 0o755)
        self.assertEqual(keys(self.bucket), before)
        (self.here / "job").mkdir()
        (self.here / "job/new").write_text("the name is free")

    def test_unsaved_files_keep_their_directories_private(self):
        (self.there / "job/sub/old").write_text("old")
        for name in ("old", "new"):
            with open(self.here / "job/sub" / name, "wb", 0) as file:
                file.write(b"secret")
                self.rename()
            with Mount(self.bucket) as fresh:
                self.assertEqual((fresh / "job/sub" / name).read_text(), "secret")
                self.assertEqual([(fresh / d).stat().st_mode for d in ("job", "job/sub")], [0o40700, 0o40750])
            run("rm", "-r", self.there / "moved")

    def assert_private_or_gone(self, top):
        for name, mode in ((f"{top}/", 0o40700), (f"{top}/sub/", 0o40750)):
            if left := keys(self.bucket, name):
                self.assertEqual(left[0], name)
                self.assertEqual((self.there / name).stat().st_mode, mode)

    def make_private(self, top):
        (self.there / top).mkdir(0o700)
        (self.there / top / "sub").mkdir(0o750)

    def test_names_made_before_the_host_notices_stay_private(self):
        put(self.bucket, "outside")
        makers = {
            "file": lambda at: os.close(os.open("new", os.O_CREAT | os.O_WRONLY, dir_fd=at)),
            "exclusive": lambda at: os.close(os.open("new", os.O_CREAT | os.O_EXCL | os.O_WRONLY, dir_fd=at)),
            "directory": lambda at: os.mkdir("new", dir_fd=at),
            "renamed": lambda at: os.rename(self.here / "outside", "new", dst_dir_fd=at),
            "removed": lambda at: os.symlink("target", "new", dir_fd=at),
        }
        for top, make in makers.items():
            with self.subTest(top):
                self.make_private(top)
                directory = self.enter(f"{top}/sub")
                if top == "removed":
                    run("rm", "-r", self.there / top)
                else:
                    os.rename(self.there / top, self.there / f"{top}-moved")
                try:
                    make(directory)
                except OSError as error:
                    self.assertEqual(error.errno, errno.ESTALE)
                self.assert_private_or_gone(top)

    def test_busy_writer_keeps_its_directories_private(self):
        script = "for j in $(seq 40); do echo x >f$j && echo f$j; done"
        for top, inside in (("one", "one"), ("two", "two/sub"), ("three", "three/sub")):
            self.make_private(top)
            with subprocess.Popen(["sh", "-c", script], cwd=self.here / inside, stdout=subprocess.PIPE) as writer:
                written = writer.stdout.readline()
                os.rename(self.there / top, self.there / f"{top}-moved")
                written += writer.stdout.read()
            self.assert_private_or_gone(top)
            stored = {key.rpartition("/")[2] for key in keys(self.bucket, top)}
            self.assertLessEqual(set(written.decode().split()), stored)

    def test_directory_that_loses_only_its_marker_stays(self):
        directory = self.enter("job")
        s3.request("DELETE", self.bucket, "job/")
        until("the marker is missed", lambda: os.stat(directory).st_mode == 0o40755)
        os.mkdir("new", dir_fd=directory)


class Atomic(Case):
    """From feature level 9 on."""

    def test_file_is_renamed_without_a_journal(self):
        self.bucket += "-locked"  # so that a journal could not be erased
        run("catena", "mb", "--object-lock", self.bucket)
        run("catena", "retention", self.bucket, "compliance:1d")
        self.fill({"f": b"f"})
        mount = self.mount()
        os.rename(mount / "a/f", mount / "a/g")
        self.assertEqual(self.versions(), ["a/", "a/f", "a/f", "a/g"])

    def test_renamed_objects_keep_their_parts_etag_and_checksum(self):
        def ask(method, key, body=b"", headers=None, **parameters):
            answer = s3.request(method, self.bucket, key, parameters=parameters, body=body, headers=headers or {})
            self.assertIn(answer.status, (200, 206), answer.body)
            return answer

        def digests(key):
            headers = ask("HEAD", key, headers={"x-amz-checksum-mode": "ENABLED"}).headers
            return {name: value for name, value in headers.items() if name == "etag" or "checksum" in name}

        self.fill({"whole": b"whole"})
        upload = re.search("<UploadId>(.*?)<", ask("POST", "a/parts", uploads="").body.decode())[1]
        parts = ""
        for number, body in enumerate((bytes(5 << 20), b"end"), 1):
            etag = ask("PUT", "a/parts", body, uploadId=upload, partNumber=str(number)).etag()
            parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        ask("POST", "a/parts", f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode(), uploadId=upload)
        before = [digests("a/whole"), digests("a/parts")]
        self.assertGreater(len(before[0]), 1)
        mount = self.mount()
        os.rename(mount / "a/parts", mount / "a/moved")
        os.rename(mount / "a", mount / "b")
        self.assertEqual([digests("b/whole"), digests("b/moved")], before)
        self.assertEqual(ask("GET", "b/moved", partNumber="2").body, b"end")

    def test_rename_that_an_older_mount_has_begun_wins(self):
        self.fill({"f": b"f"})
        mount = self.mount()
        version = json.loads(run("catena", "stat", "--json", f"{self.bucket}/a/f"))["version"]
        head = struct.pack(">BQQQQQI", COMMITTED, 7, *map(int, version.split(".")), 0, 0, 3)
        put(self.bucket, ".catena-mount/renames/e474e8ae31a8ff8b2456c493964a8114", head + b"a/fa/g")  # XXH3-128 of a/f
        with fails(errno.ENOENT):
            os.rename(mount / "a/f", mount / "a/h")
        self.assertEqual(self.contents(), {"a/": b"", "a/g": b"f"})


class Slow(Case):
    # A rename has copied one page of the listing before it begins with the next.
    NAMES = [f"{i:04}" for i in range(1000)] + ["large"]

    def listed(self):
        return run("catena", "ls", "-rq", self.bucket).split()

    def stall(self, mount, meanwhile):
        """Renames a to b and returns the exit status. `meanwhile` runs while only the large file has no copy."""
        tree = new_directory("tree")
        for name in self.NAMES:
            (tree / name).write_bytes(bytes(20_000 if name == "large" else 1))
        run("catena", "cp", "-r", tree, f"catena:{self.bucket}/a")
        ports = re.findall(rf":(\d+) +\S+ +users.*pid={mount.process.pid},", run("ss", "-Htnp"))
        script = "import os; os.rename('a', 'b')"
        with dropping(f"tcp sport {{ {', '.join(ports)} }} tcp dport NODE meta length > 15000 counter"):
            process = subprocess.Popen([sys.executable, "-c", script], cwd=mount.path, stderr=subprocess.DEVNULL)
            until("a copy is stuck", lambda: "packets 0 " not in run("nft", "list table inet cut"))
            self.assertIn("b/0999", self.listed())
            meanwhile()
        return process.wait(120)

    def test_files_that_change_after_their_copy_arrive_as_they_are_now(self):
        def change():
            put(self.bucket, "a/0000", b"changed")
            put(self.bucket, "a/00011", b"new")
            run("catena", "rm", f"{self.bucket}/a/0001")

        self.assertEqual(self.stall(self.mount(), change), 0)
        self.assertEqual(self.listed(), [f"b/{name}" for name in ["", "0000", "00011", *self.NAMES[2:]]])
        self.assertEqual(s3.request("GET", self.bucket, "b/0000").body, b"changed")

    def test_rollback_after_a_crash_keeps_edited_copies_and_the_only_ones(self):
        mount = self.mount()
        self.assertNotEqual(self.stall(mount, mount.kill), 0)
        run("catena", "rm", f"{self.bucket}/a/0000")
        with Mount(f"{self.bucket}/b", "--no-watch") as below:  # the rename is not within it
            (below / "0001").write_bytes(b"e")
        put(self.bucket, "a/later", b"later")
        self.assertTrue(self.mount().says("rename_rolled_back"))
        self.assertEqual(self.listed(), [f"a/{name}" for name in ["", *self.NAMES[1:], "later"]] + ["b/0000", "b/0001"])

    def test_rename_that_was_rolled_back_during_a_pause_begins_again(self):
        mount = self.mount("--timeout=2m")

        def overtake():
            mount.process.send_signal(signal.SIGSTOP)
            self.assertTrue(self.mount().says("rename_rolled_back"))
            mount.process.send_signal(signal.SIGCONT)

        self.assertEqual(self.stall(mount, overtake), 0)
        self.assertEqual(self.listed(), [f"b/{name}" for name in ["", *self.NAMES]])

    def test_full_cluster_refuses_the_rename_of_a_directory_as_a_whole(self):
        self.fill({str(i): os.urandom(8192 * KIB) for i in range(12)})
        before = keys(self.bucket)
        mount = self.mount()
        space, filling = os.statvfs(WORK / "node-1"), WORK / "node-1/filling"
        self.addCleanup(until, "there is space", lambda: (mount / "new").write_text("new"))
        self.addCleanup(filling.unlink)
        run("fallocate", "-l", str(space.f_bavail * space.f_frsize - 100 * KIB * KIB), filling)
        with fails(errno.ENOSPC):
            os.rename(mount / "a", mount / "b")
        self.assertEqual(keys(self.bucket), before)

    def test_quota_of_objects_with_room_for_one_file_is_enough(self):
        self.fill({str(i): b"x" for i in range(30)})
        self.limit("1GiB", "--objects", "34")  # with the journal and the new marker
        mount = self.mount()
        os.rename(mount / "a", mount / "b")
        self.assertEqual(keys(self.bucket), sorted(["b/", *(f"b/{i}" for i in range(30))]))


class Corrupt(Case):
    """It leaves the cluster's only node with a lost chunk."""

    def test_file_that_cannot_be_read_keeps_its_directory_whole(self):
        content = os.urandom(300 * KIB)
        self.fill({"1": b"1", "corrupt": content, "z": b"z"})
        for path in filter(lambda path: path.is_file() and path.stat().st_size > 0, (WORK / "node-1").rglob("*")):
            with open(path, "r+b") as file, mmap.mmap(file.fileno(), 0) as data:
                if (at := data.find(content[1000:1032])) >= 0:
                    data[at] ^= 1
        get = ["catena", "get", f"{self.bucket}/a/corrupt", "-"]
        self.assertEqual(subprocess.run(get, capture_output=True, check=False).returncode, 8)
        before = keys(self.bucket)
        mount = self.mount()
        for old, new in (("a", "b"), ("a/corrupt", "file")):
            with fails(errno.EIO):
                os.rename(mount / old, mount / new)
            self.assertEqual(keys(self.bucket), before)
