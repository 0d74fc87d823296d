"""The ways to copy. Each belongs to a row of docs/reference/copies.md, and copies all keys of a bucket in one run."""

import contextlib
import http.client
import os
import re
import subprocess
import tempfile
from pathlib import Path
from urllib.parse import urlencode

import oracle
from kinds import ATTRIBUTES, MIB, Key
from sites import S3, Fuse, customer_headers, until

FILE_ATTRIBUTES = ("mode", "uid", "gid", "atime", "mtime", "ctime")
MISTAKE = b"a mistake"

# Every command of catena that is not here must be in the name of a row.
NOT_COPYING = """server health up down mb rb ls put get cat stat rm du uploads presign status locate version cert versioning retention
hold lock append tail watch txn""".split()


class Way:
    """`copy` can be repeated after a kill, and returns whether it has reported no failure."""

    row = ""
    buckets = (False, True)  # whether they are versioned
    changes_source = False
    moves = False
    is_in_place = False
    is_remote = False
    can_open_uploads = True
    meets_default_encryption = True
    prefix = "to/"
    added_metadata = ()
    own_site = None  # the nodes and replicas of a cluster that it ruins

    def __init__(self, world, *options):
        self.world, self.options, self.name = world, options, " ".join([type(self).__name__, *options])
        if {"-p", "--no-undo"} & set(options):  # these have nothing to do with versions
            self.buckets = (False,)
        if "-p" in options:
            self.added_metadata = FILE_ATTRIBUTES

    def skip_reason(self):
        return None

    def before_writes(self, site):
        pass

    def prepare(self, source):
        self.source, self.site, self.errors = source, source.site, ""
        self.target_site = self.world.far if self.is_remote else source.site
        self.bucket = self.make_target()
        self.from_tree, self.to_tree = f"catena:{source.bucket}/from", f"catena:{self.bucket}/to"

    def make_target(self):
        return self.target_site.make_bucket(self.world.new_name(), self.source.is_versioned)

    def target(self, key):
        return Key(self.target_site, self.bucket, self.prefix + key.name.removeprefix("from/"))

    def pairs(self):
        """What a loop over the source's listing would copy now."""
        listed = oracle.versions(self.site, self.source.bucket)
        return [(key, self.target(key)) for key in self.source.keys.values() if key.name in listed and not listed[key.name][0]["is_marker"]]

    def run(self, site, *words, program=None):
        if Fuse.current.has_blown:
            return False
        process = site.spawn(program or site.programs / "catena", *words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        Fuse.current.victim = process
        self.errors += process.communicate(timeout=300)[0].decode(errors="replace")
        return process.returncode == 0


class Cp(Way):
    row = "cp within a cluster"

    def copy(self):
        return self.run(self.site, "cp", "-r", *self.options, self.from_tree, self.to_tree)


class Sync(Way):
    row = "sync within a cluster"

    def copy(self):
        return self.run(self.site, "sync", *self.options, self.from_tree, self.to_tree)


class SyncOverOtherMetadata(Sync):
    """The target has the right bytes already. It has other tags or another content type."""

    buckets = (False,)
    meets_default_encryption = False  # it writes no values

    def prepare(self, source):
        super().prepare(source)
        self.site.must("cp", "-r", self.from_tree, self.to_tree)
        for number, (key, target) in enumerate(self.pairs()):
            if number % 2 or "sse" in key.name:
                target.must("DELETE" if "native" not in key.name else "PUT", {"tagging": ""},
                            body=b"<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>" * ("native" in key.name))
            else:
                target.must("PUT", headers=ATTRIBUTES | {"x-amz-copy-source": str(target), "x-amz-metadata-directive": "REPLACE", "content-type": "a/b"})


class SyncFromSnapshot(Sync):
    """The manual's way to restore a snapshot elsewhere."""

    def prepare(self, source):
        super().prepare(source)
        self.site.must("snapshot", "create", source.bucket, self.bucket)
        self.from_tree = f"catena:{source.bucket}@{self.bucket}/from"


class Mv(Way):
    row = "mv"
    changes_source = moves = True

    def copy(self):
        return self.run(self.site, "mv", "-r", self.from_tree, self.to_tree)


class ThroughFiles(Way):
    """To another cluster."""

    row = "cp or sync through files"
    is_remote = True

    def skip_reason(self):
        try:
            os.setxattr(self.world.work, "user.probe", b"")
        except OSError:
            return None if "--sidecar" in self.options else "TMPDIR has no extended attributes"
        return None

    def prepare(self, source):
        super().prepare(source)
        self.files = Path(tempfile.mkdtemp(dir=self.world.scratch))

    def decryption(self):
        return "--key-file", self.site.directory / "both-keys"

    def upload(self, files, *words):
        """A download that is killed leaves temporary files."""
        return self.run(self.target_site, *words, "--no-guess-content-type", "--exclude", ".catena-????????????????", files, self.to_tree)

    def copy(self):
        return self.run(self.site, *self.options, *self.decryption(), self.from_tree, self.files) and self.upload(self.files, *self.options)


class CiphertextThroughFiles(ThroughFiles):
    row = "cp --ciphertext through files"

    def decryption(self):
        return ("--ciphertext",)


class Salvage(ThroughFiles):
    row = "salvage, then cp"
    own_site = (3, 1)
    can_open_uploads = False

    def prepare(self, source):
        super().prepare(source)
        for name in reversed(self.site.processes):
            self.site.stop(name)

    def copy(self):
        """Salvage uses no network, so it is the limit on the size of a file that ends it."""
        fuse = Fuse.current
        words = "salvage", "--to", self.files, *self.decryption(), *(self.site.directory / name for name in self.site.processes)
        if fuse.is_due:
            fuse.has_blown = not self.run(self.site, f"--fsize={MIB}", "--core=0", self.site.programs / "catena", *words, program="prlimit")
            return False
        return self.run(self.site, *words) and self.upload(self.files / self.source.bucket / "from", "cp", "-r")


class Recover(Way):
    """Node 2 misses all writes, and the chains are restarted from it."""

    row = "admin recover"
    own_site = (2, 2)
    meets_default_encryption = False  # it makes its bucket itself
    prefix = "from/"

    def before_writes(self, site):
        site.stop("node-2")

    def make_target(self):
        return self.source.bucket + "-recovered"

    def prepare(self, source):
        super().prepare(source)
        site = self.site
        site.processes["node-1"].kill()
        site.processes["node-1"].wait()
        site.start_node(2)
        until("both chains are down", lambda: site.catena("admin", "chain-restart-from", "all", "--dry-run").stdout.count(" stale") == 2)
        until("the chains are restarted", lambda: site.catena("admin", "chain-restart-from", "all", 2, "--yes").returncode == 0)
        site.start_node(1)
        until("both copies are set aside", lambda: len(re.findall(r'"state": ?"set-aside"', site.must("admin", "set-aside", "--json"))) == 2)

    def copy(self):
        return self.run(self.site, "admin", "recover")


class InPlace(Way):
    changes_source = is_in_place = True
    prefix = "from/"

    def make_target(self):
        return self.source.bucket


class Restore(InPlace):
    row = "restore"
    buckets = (True,)

    def prepare(self, source):
        super().prepare(source)
        self.left = [(key, source.seen[kind][0].entry["VersionId"]) for kind, key in source.keys.items() if not source.seen[kind][0].is_marker]
        source.release()
        for key, _ in self.left:
            key.must("DELETE")

    def copy(self):
        while self.left and self.run(self.site, "restore", *self.left[0]):
            self.left.pop(0)
        return not self.left


class SnapshotRestoreAfterRm(InPlace):
    row = "snapshot restore"

    def prepare(self, source):
        super().prepare(source)
        self.site.must("snapshot", "create", source.bucket, "good")
        source.release()
        self.mistake()

    def mistake(self):
        self.site.must("rm", "-r", f"{self.bucket}/from")

    def copy(self):
        return self.run(self.site, "snapshot", "restore", *self.options, f"{self.bucket}@good")


class SnapshotRestoreAfterPuts(SnapshotRestoreAfterRm):
    def mistake(self):
        for kind, key in self.source.keys.items():
            if kind != "ephemeral":
                key.must("PUT", body=MISTAKE)


class Mirror(Way):
    row = "mirror to a cluster"
    is_remote = True

    def where(self):
        return "--to-masters", self.target_site.masters

    def copy(self):
        return self.run(self.site, "mirror", "--once", "--state", self.world.scratch / f"{self.bucket}.state", *self.options, *self.where(),
                        f"{self.source.bucket}/from", f"{self.bucket}/to")


class MirrorVersions(Mirror):
    row = "mirror --versions"
    buckets = (True,)

    def where(self):
        return "--versions", *super().where()


class MirrorToS3(Mirror):
    row = "mirror to S3"
    added_metadata = ("catena-source",)

    def where(self):
        return "--endpoint", self.target_site.endpoint, "--key-file", self.site.directory / "both-keys"


class Import(Way):
    row = "import"
    is_remote = True
    prefix = "from/"

    def copy(self):
        return self.run(self.target_site, "import", "--endpoint", self.site.endpoint, "--key-file", self.target_site.directory / "gateway-key",
                        self.source.bucket, self.bucket)


class LibraryCopy(Way):
    row = "catena_object_copy"
    verb = "copy"

    def copy(self):
        names = [key.name for pair in self.pairs() for key in pair]
        return self.run(self.site, self.verb, self.source.bucket, self.bucket, *names, program=self.world.copy_object)


class LibraryRename(LibraryCopy):
    row = "catena_rename"
    verb = "rename"
    changes_source = moves = True


class CopyObject(Way):
    """By a gateway of its own, which is what is killed."""

    row = "CopyObject"

    def request(self, s3, key, target):
        customer = customer_headers("x-amz-copy-source-") if "sse-c" in key.name else {}
        answer = s3.call("PUT", target.bucket, target.name, None, {"x-amz-copy-source": str(key)} | customer)
        loses_encryption = "/sse-" in key.name and "x-amz-server-side-encryption" not in answer.headers  # else the bucket has a default
        assert answer.code() or ("x-catena-warning" in answer.headers) == loses_encryption, f"the warning about {key} is wrong"
        return answer

    def copy(self):
        gateway, port = self.site.start_gateway()
        Fuse.current.victim, s3 = gateway, S3(port)
        try:
            answers = [self.request(s3, *pair) for pair in self.pairs()]
        except (OSError, http.client.HTTPException) as error:
            self.errors += repr(error)
            return False
        finally:
            s3.close()
            gateway.kill()
        self.errors += "".join(answer.body.decode() for answer in answers if answer.code())
        return not any(answer.code() for answer in answers)


class CopyOntoItself(CopyObject):
    """As tools change metadata. A checksum, or a version or snapshot as the source, makes it move the bytes."""

    row = "CopyObject onto itself"
    changes_source = is_in_place = True
    prefix = "from/"

    def __init__(self, world, *options):
        super().__init__(world, *options)
        if "metadata" in options:  # without versions, the object stays as it is stored
            self.buckets = (True,)

    def make_target(self):
        return self.source.bucket

    def prepare(self, source):
        super().prepare(source)
        if "snapshot" in self.options:
            self.site.must("snapshot", "create", source.bucket, "then")

    def request(self, s3, key, target):
        seen = next(history[0] for kind, history in self.source.seen.items() if self.source.keys[kind] is key)
        source = {"version": f"{key}?versionId={seen.entry['VersionId']}", "snapshot": f"{key.bucket}--then--snap/{key.name}"}
        headers = {"x-amz-copy-source": source.get(self.options[0], str(key)), "x-amz-tagging-directive": "REPLACE",
                   "x-amz-tagging": urlencode(seen.facts["tags"])}
        headers |= {"x-amz-checksum-algorithm": "SHA256"} if "checksum" in self.options else {}
        headers |= customer_headers("x-amz-copy-source-") | customer_headers() if "sse-c" in key.name else {}
        return s3.call("PUT", key.bucket, key.name, None, headers)


class RenameObject(CopyObject):
    row = "RenameObject"
    changes_source = moves = True

    def make_target(self):
        return self.source.bucket

    def request(self, s3, key, target):
        return s3.call("PUT", target.bucket, target.name, {"renameObject": ""}, {"x-amz-rename-source": str(key)})


class MountFiles(Way):
    row = "mv on a mount"
    changes_source = moves = True
    added_metadata = FILE_ATTRIBUTES

    def skip_reason(self):
        return None if os.environ.get("CAN_MOUNT") == "yes" else "namespaces and /dev/fuse cannot be used here"

    def make_target(self):
        return self.source.bucket

    @contextlib.contextmanager
    def mounted(self):
        top = Path(tempfile.mkdtemp(dir=self.world.scratch))
        point = top / "mount"
        point.mkdir()
        with open(self.site.directory / "mount.log", "a") as log:
            process = self.site.spawn(self.site.programs / "catena-mount", "-f", "--cache-dir", top / "cache", self.bucket, point, stderr=log)
        until("the bucket is mounted", lambda: point.is_mount() or process.poll() is not None)
        if process.poll() is not None:
            self.errors += (self.site.directory / "mount.log").read_text()
            yield None
            return
        try:
            until("no rename is unfinished", lambda: not self.site.must("ls", "-r", f"{self.bucket}/.catena-mount/renames/"))
            Fuse.current.victim = process
            yield point
        finally:
            subprocess.run(["umount", "--lazy", point], check=True)
            process.wait(120)

    def rename(self, old, new):
        new.parent.mkdir(parents=True, exist_ok=True)
        old.rename(new)

    def copy(self):
        is_good = True
        with self.mounted() as point:
            if not point:
                return False
            for key, target in self.pairs():
                try:
                    self.rename(point / key.name, point / target.name)
                except OSError as error:
                    self.errors += f"{error}\n"
                    is_good = False
        return is_good


class MountDirectories(MountFiles):
    def rename(self, old, new):
        super().rename(old.parent, new.parent)


def all_ways(world):
    return [way(world, *options.split()) for way, *variants in [
        (Cp, "", "-p"), (Sync, "", "-p --delete"), (SyncOverOtherMetadata, ""), (SyncFromSnapshot, ""), (Mv, ""),
        (ThroughFiles, "cp -r", "cp -r -p --sidecar", "sync", "sync -p"), (CiphertextThroughFiles, "cp -r"),
        (Restore, ""), (SnapshotRestoreAfterRm, ""), (SnapshotRestoreAfterPuts, "", "--no-undo"),
        (Mirror, ""), (MirrorVersions, ""), (MirrorToS3, ""), (Import, ""), (Recover, ""), (Salvage, ""),
        (MountFiles, ""), (MountDirectories, ""), (CopyObject, ""), (CopyOntoItself, "metadata", "checksum", "version", "snapshot"),
        (RenameObject, ""), (LibraryCopy, ""), (LibraryRename, ""),
    ] for options in variants]
