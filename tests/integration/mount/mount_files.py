"""A mount is a file system to ordinary programs, and its files are ordinary objects."""

import errno
import hashlib
import mmap
import os
import shutil
import stat
import subprocess
import unittest

from mount_harness import (
    WORK,
    Mount,
    TwoHosts,
    fails,
    has_all_users,
    is_mounted,
    keys,
    new_directory,
    put,
    run,
    s3,
    until,
)


class Files(TwoHosts):
    def test_attributes_and_inode_number_survive_a_rename(self):
        (self.a / "f").write_text("x")
        os.chmod(self.a / "f", 0o4751)
        os.utime(self.a / "f", ns=(-1_500_000_001, 1_234_567_890_123_456_789))
        os.setxattr(self.a / "f", "user.Any Name", b"\0\xff %")
        number = (self.a / "f").stat().st_ino
        os.rename(self.a / "f", self.a / "g")
        seen = (self.b / "g").stat()
        self.assertEqual((seen.st_mode, seen.st_ino), (0o104751, number))
        self.assertEqual((seen.st_atime_ns, seen.st_mtime_ns), (-1_500_000_001, 1_234_567_890_123_456_789))
        self.assertEqual(os.getxattr(self.b / "g", "user.Any Name"), b"\0\xff %")
        self.assertEqual(keys(self.bucket, ".catena-mount/renames/"), [])

    def test_removing_an_attribute_keeps_the_others_and_the_contents(self):
        put(self.bucket, self.prefix + "f", b"kept", x_amz_meta_colour="red", x_amz_meta_size="large")
        os.removexattr(self.a / "f", "user.catena.meta.colour")
        answer = s3.request("GET", self.bucket, self.prefix + "f")
        self.assertEqual((answer.body, answer.headers["x-amz-meta-size"]), (b"kept", "large"))
        self.assertNotIn("x-amz-meta-colour", answer.headers)
        with fails(errno.ENODATA):
            os.removexattr(self.a / "f", "user.catena.meta.colour")

    @unittest.skipUnless(has_all_users, "there is only one user here")
    def test_owners_and_modes_are_enforced(self):
        (self.a / "f").write_text("x")
        os.chown(self.a / "f", 1234, 5678)
        os.chmod(self.a / "f", 0o4760)
        append = ["sh", "-c", "echo y >>f"]
        os.chmod(self.a, 0o755)
        with self.assertRaisesRegex(AssertionError, "Permission denied"):
            run(*append, cwd=self.b, user=1, group=1)
        run(*append, cwd=self.b, user=1, group=5678)
        seen = (self.a / "f").stat()
        self.assertEqual((seen.st_uid, seen.st_gid, seen.st_mode), (1234, 5678, 0o100760))

    def test_links_and_pipes_are_kept(self):
        os.symlink("../else/where", self.a / "link")
        os.mkfifo(self.a / "pipe")
        self.assertEqual(os.readlink(self.b / "link"), "../else/where")
        self.assertTrue(stat.S_ISFIFO((self.b / "pipe").stat().st_mode))

    def test_unlinked_file_lives_until_it_is_closed(self):
        (self.b / "f").write_bytes(b"old")
        with open(self.a / "f", "r+b", 0) as file:
            os.unlink(self.a / "f")
            (self.a / "f").write_bytes(b"another")
            os.pwrite(file.fileno(), b"er", 3)
            os.fsync(file.fileno())
            self.assertEqual((file.read(), os.fstat(file.fileno()).st_nlink), (b"older", 0))
        self.assertEqual((self.b / "f").read_bytes(), b"another")

    def test_open_file_goes_with_its_directory(self):
        (self.a / "d").mkdir()
        with open(self.a / "d/new", "wb", 0) as file:
            file.write(b"before ")
            self.assertEqual(os.listdir(self.a / "d"), ["new"])
            with fails(errno.ENOTEMPTY):
                os.rmdir(self.a / "d")
            os.rename(self.a / "d", self.a / "e")
            file.write(b"after")
        self.assertEqual((os.listdir(self.b), (self.b / "e/new").read_bytes()), (["e"], b"before after"))

    def test_what_cannot_be_given_is_refused_at_once(self):
        (self.a / "f").write_bytes(b"mapped")
        with fails(errno.EPERM):
            os.link(self.a / "f", self.a / "g")
        with open(self.a / "f", "r+b") as file, fails(errno.ENODEV):
            mmap.mmap(file.fileno(), 0)
        with open(self.a / "f", "r+b") as file:
            with fails(errno.ENODEV):
                mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
            with mmap.mmap(file.fileno(), 0, flags=mmap.MAP_PRIVATE, prot=mmap.PROT_READ) as memory:
                self.assertEqual(memory[:], b"mapped")
        with open(self.a / "f", "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as memory:
            self.assertEqual(memory[:], b"mapped")
        with fails(errno.ENOSPC):
            os.setxattr(self.a / "f", "user.large", b"x" * 3000)
        with fails(errno.ENOSPC):
            os.truncate(self.a / "f", 1 << 60)

    def test_names_that_are_no_keys_are_refused(self):
        with fails(errno.EILSEQ):
            os.mkdir(bytes(self.a) + b"/\xff")
        with fails(errno.EPERM):
            (self.hosts[0] / ".catena-mount").mkdir()
        deep = self.a.joinpath("d", *["x" * 250] * 4)
        deep.mkdir(parents=True)
        with fails(errno.ENAMETOOLONG):
            (deep / ("y" * 30)).touch()
        with fails(errno.ENAMETOOLONG):
            os.rename(self.a / "d", self.a / ("d" * 30))
        self.assertEqual(os.listdir(self.b), ["d"])

    def test_keys_that_are_no_names_are_hidden_and_not_lost(self):
        odd = ["../up", "./here", "/slash", "both", "both/in", "n" * 256]
        for name in odd:
            put(self.bucket, f"{self.prefix}d/{name}")
        self.assertEqual([(e.name, e.is_dir()) for e in os.scandir(self.a / "d")], [("both", True)])
        os.rename(self.a / "d", self.a / "e")
        self.assertEqual(keys(self.bucket, self.prefix)[2:], [f"{self.prefix}e/{name}" for name in odd])

    def test_name_is_found_among_those_that_begin_with_it(self):
        """In the order of keys any number of them can stand between the object "a" and the directory "a/"."""
        for between in (0, 3, 4, 5):
            top = f"{self.prefix}{between}/"
            for name in ("none", "file", "both", "marked"):
                for end in [*"!+,-."[:between], "0", "é"]:
                    put(self.bucket, top + name + end)
            for key in ("file", "both", "both/in"):
                put(self.bucket, top + key, x_amz_meta_mode=str(0o100600))
            put(self.bucket, top + "marked/", x_amz_meta_mode=str(0o40700))
            modes = [(self.a / f"{between}/{name}").stat().st_mode for name in ("file", "both", "marked")]
            self.assertEqual(modes, [0o100600, 0o40755, 0o40700])
            self.assertFalse((self.a / f"{between}/none").exists())

    def test_directory_outlives_its_last_object(self):
        put(self.bucket, self.prefix + "d/f")
        os.unlink(self.a / "d/f")
        self.assertEqual(os.listdir(self.b / "d"), [])

    def test_s3_and_the_command_line_see_the_same_objects(self):
        put(self.bucket, self.prefix + "f", b"by S3", content_type="text/x-test", x_amz_tagging="k=v")
        self.assertEqual(os.getxattr(self.a / "f", "user.catena.tag.k"), b"v")
        with open(self.a / "f", "ab") as file:
            file.write(b" and here")
        os.chmod(self.a / "f", 0o600)
        os.setxattr(self.a / "f", "user.catena.meta.colour", b"red")
        answer = s3.request("GET", self.bucket, self.prefix + "f")
        self.assertEqual((answer.body, answer.etag()), (b"by S3 and here", hashlib.md5(b"by S3 and here").hexdigest()))
        wanted = {"content-type": "text/x-test", "x-amz-meta-colour": "red", "x-amz-meta-mode": str(0o100600)}
        self.assertLessEqual(wanted.items(), answer.headers.items())
        copy = new_directory("copy") / "f"
        run("catena", "cp", "--sidecar", f"catena:{self.bucket}/{self.prefix}f", copy)
        run("catena", "cp", "--sidecar", copy, f"catena:{self.bucket}/{self.prefix}g")
        f, g = (self.b / "f").stat(), (self.b / "g").stat()
        self.assertEqual((f.st_mode, f.st_size, f.st_mtime_ns), (g.st_mode, g.st_size, g.st_mtime_ns))
        self.assertNotEqual(f.st_ino, g.st_ino)

    def test_encrypted_object_is_listed_and_left_alone(self):
        put(self.bucket, self.prefix + "d/f", b"secret", x_amz_server_side_encryption="AES256")
        file = self.a / "d/f"
        self.assertEqual(file.stat().st_size, 6)
        for action in (file.read_text, lambda: os.truncate(file, 0), lambda: file.parent.rename(self.a / "e")):
            with fails(errno.EACCES):
                action()
        with fails(errno.ENOTSUP):
            file.chmod(0o600)
        self.assertEqual(s3.request("GET", self.bucket, self.prefix + "d/f").body, b"secret")

    def test_write_behind_and_local_mappings_arrive(self):
        with Mount(f"{self.bucket}/{self.prefix}", "--write-behind", "--local-mmap", "--no-watch") as mount:
            (mount / "d").mkdir()
            for i in range(20):
                with open(mount / f"d/{i}", "x") as file:
                    file.write(str(i))
            with open(mount / "d/7", "r+b") as file, mmap.mmap(file.fileno(), 0) as memory:
                memory[:] = b"m"
            run("sync", mount.path)
            mount.kill()
        self.assertEqual([(self.b / f"d/{i}").read_text() for i in (0, 7, 19)], ["0", "m", "19"])

    def test_mounts_by_command_and_from_fstab(self):
        (self.a / "f").write_text("x")
        source, place = f"{self.bucket}/{self.prefix}", new_directory("mount")
        masters = os.environ["CATENA_MASTERS"]
        fstab = WORK / "fstab"
        fstab.write_text(
            f"{source} {place} fuse.catena-mount ro,_netdev,masters=127.0.0.1:1,{masters},log={place}.log,"
            f"cache-dir={WORK}/fstab-cache\n"
        )
        # mount(8) gives its helpers the system's PATH; this directory is only the test's.
        run("mount", "--bind", os.path.dirname(shutil.which("catena-mount")), "/usr/local/sbin")
        self.addCleanup(run, "umount", "-l", "/usr/local/sbin")
        for words in (
            ["catena", "mount", "--read-only", "-o", f"log={place}.log", source],
            ["mount", "-n", "-T", fstab],
        ):
            subprocess.run([*words, place], check=True)  # no pipes: a sanitizer's symbolizer would hold them open
            self.assertEqual((place / "f").read_text(), "x")
            with fails(errno.EROFS):
                (place / "g").touch()
            run("umount", "-n", place)
        until("both have ended", lambda: place.with_suffix(".log").read_text().count("event=unmounted") == 2)

    def test_wrong_arguments_say_what_to_do(self):
        place = new_directory("mount")
        for status, text, *words in (
            (3, "catena mb missing", "missing", place),
            (3, "No such file", self.bucket, place / "missing"),
            (1, "already", self.bucket, self.hosts[0].path),
            (2, "inside the mount", "--cache-dir", place / "cache", self.bucket, place),
        ):
            done = subprocess.run(["catena-mount", *words], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, status)
            self.assertIn(text, done.stderr)
        self.assertFalse(is_mounted(place))
