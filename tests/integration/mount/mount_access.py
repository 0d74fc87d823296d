"""Who mounts: a holder of a certificate, a user other than root."""

import errno
import fcntl
import os
import shutil
import stat
import subprocess
import unittest
from pathlib import Path

from mount_harness import (
    Mount,
    fails,
    has_all_users,
    is_mounted,
    new_bucket,
    new_directory,
    put,
    run,
    s3,
    until,
)


class Tls(unittest.TestCase):
    """A second cluster, which speaks nothing else."""

    MASTERS = "127.0.0.1:7100"

    @classmethod
    def catena(cls, *words):
        return run("catena", *words, cwd=cls.home, env=cls.environment)

    @classmethod
    def serve(cls, role, *words):
        words = [f"catena-{role}", "--id=1", f"--dir={role}", f"--certificate={role}-1.pem", *words]
        with (cls.home / f"{role}.log").open("w") as log:
            process = cls.enterClassContext(subprocess.Popen(words, cwd=cls.home, stderr=log))
        cls.addClassCleanup(process.terminate)
        until(f"the {role} is ready", lambda: (cls.home / role / "ready").read_text())

    @classmethod
    def setUpClass(cls):
        cls.home = new_directory("tls")
        cls.environment = {"PATH": os.environ["PATH"], "HOME": str(cls.home)}
        cls.catena("cert", "authority")
        for words in ("master 1", "node 1", "operator", "client 1 --grant kept:write", "client 2 --grant kept:read"):
            cls.catena("cert", "issue", *words.split())
        cls.serve("master", "--listen", cls.MASTERS, "--bootstrap", "--masters", f"1={cls.MASTERS}")
        cls.serve("node", "--masters", cls.MASTERS)
        cls.environment |= {"CATENA_MASTERS": cls.MASTERS, "CATENA_CERTIFICATE": "operator.pem"}
        cls.catena("admin", "init", "--chains=1", "--replicas=1")
        cls.catena("mb", "kept")
        cls.catena("mb", "other")

    def mount(self, bucket, client, *options):
        certificate = f",certificate={self.home}/client-{client}.pem" if client else ""
        return self.enterContext(Mount(bucket, "-o", f"masters={self.MASTERS}{certificate}", *options))

    def test_grants_say_who_writes_and_who_reads(self):
        writer, reader = self.mount("kept", 1), self.mount("kept", 2)
        content = os.urandom(1_500_000)
        (writer / "new").write_bytes(content)
        os.rename(writer / "new", writer / "f")
        with open(writer / "f", "ab") as file:
            until("the new cluster has locks", lambda: fcntl.flock(file, fcntl.LOCK_EX) is None)
        self.assertEqual((os.listdir(reader.path), (reader / "f").read_bytes()), (["f"], content))
        for action in ((reader / "f").unlink, (reader / "d").mkdir, lambda: (reader / "f").write_text("x")):
            with fails(errno.EACCES):
                action()
        for name, flags in (
            ("f", os.O_WRONLY | os.O_APPEND),
            ("f", os.O_RDWR),
            ("f", os.O_RDONLY | os.O_TRUNC),
            ("new", os.O_WRONLY | os.O_CREAT),
            ("new", os.O_WRONLY | os.O_CREAT | os.O_EXCL),
        ):
            with fails(errno.EACCES):  # at open: a shell ignores what close says
                os.open(reader / name, flags)
        with fails(errno.EACCES):
            os.truncate(reader / "f", 1)
        self.assertEqual((os.listdir(reader.path), (reader / "f").read_bytes()), (["f"], content))
        with open(reader / "f") as file, fails(errno.ENOLCK):
            fcntl.flock(file, fcntl.LOCK_SH)
        self.assertGreater(os.statvfs(reader.path).f_blocks, 0)
        until("it watches", lambda: writer.says("watch_began"))

    def test_mount_that_is_not_let_in_says_why(self):
        with self.assertRaisesRegex(AssertionError, "only TLS"):
            self.mount("kept", None, "--timeout=300ms")
        with self.assertRaisesRegex(AssertionError, "cannot mount other.*certificate"):
            self.mount("other", 1)


@unittest.skipUnless(has_all_users and shutil.which("fusermount3"), "it takes a second user and fusermount3")
class User(unittest.TestCase):
    UID = 65534

    def bind(self, source, target):
        run("mount", "--bind", source, target)
        self.addCleanup(run, "umount", "-l", target)

    def setUp(self):
        """The devices and /etc/fuse.conf as a distribution has them, whatever this machine has; only the test sees that.
        The programs are copied, for the user may have no way to where they were built."""
        self.home = new_directory("home")
        run("mount", "-t", "tmpfs", "-o", f"mode=755,uid={self.UID}", "home", self.home)
        self.addCleanup(run, "umount", "-l", self.home)
        for device in ("fuse", "null"):
            os.mknod(self.home / device, stat.S_IFCHR, os.stat(f"/dev/{device}").st_rdev)
            os.chmod(self.home / device, 0o666)
            self.bind(self.home / device, f"/dev/{device}")
        (self.home / "fuse.conf").touch()
        if Path("/etc/fuse.conf").exists():
            self.bind(self.home / "fuse.conf", "/etc/fuse.conf")
        for program in ("catena", "catena-mount"):
            shutil.copy(shutil.which(program), self.home)
        self.bucket, self.place = new_bucket(), self.home / "place"
        self.shell("mkdir place")

    def shell(self, script):
        environment = {
            "HOME": str(self.home),
            "PATH": f"{self.home}:/usr/bin:/bin",
            "CATENA_MASTERS": os.environ["CATENA_MASTERS"],
        }
        return run("sh", "-ec", script, cwd=self.home, env=environment, user=self.UID, group=self.UID, extra_groups=[])

    def test_user_mounts_works_and_unmounts(self):
        put(self.bucket, "old", b"by S3\n")
        self.shell(f"catena mount {self.bucket} place; cd place; mkdir d; cp old d/new; flock d/new echo here >>d/new")
        answer = s3.request("GET", self.bucket, "d/new")
        self.assertEqual((answer.body, answer.headers["x-amz-meta-uid"]), (b"by S3\nhere\n", str(self.UID)))
        with fails(errno.EACCES):
            os.listdir(self.place)
        self.shell("fusermount3 -u place")
        log = self.home / f".cache/catena/{self.bucket}.log"
        until("it has ended", lambda: "event=unmounted" in log.read_text())

        self.shell(f"catena mount {self.bucket} place; kill $(sed -n 's/.* pid=//p' {log} | tail -n 1)")
        until("it has unmounted itself", lambda: not is_mounted(self.place))

    def test_user_is_told_what_is_missing(self):
        with self.assertRaisesRegex(AssertionError, "catena-mount: .*user_allow_other"):
            self.shell(f"catena mount --allow-other {self.bucket} place")
        self.shell(f"catena mount {self.bucket} place")
        self.shell(f"kill -9 $(sed -n 's/.* pid=//p' .cache/catena/{self.bucket}.log)")
        with self.assertRaisesRegex(AssertionError, "has ended: remove it with fusermount3 -uz place"):
            self.shell(f"while ls place; do :; done; catena mount {self.bucket} place")
        self.shell("fusermount3 -uz place")
        self.assertFalse(is_mounted(self.place))
