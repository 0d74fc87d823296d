"""Random trees are edited through the file system, the mount and S3 in turn, synced both ways and compared with a model.

    mount.sh BIN 1 -m tree_model FIRST_SEED SEEDS ROUNDS

A round edits one side and syncs it to the other with --preserve --delete. Then the local tree, a new mount and an S3
client must all show the model, and a second sync must write nothing. A failure prints the seed and its edits.
"""

import base64
import dataclasses
import hashlib
import json
import os
import random
import re
import shutil
import stat
import sys
import urllib.parse

from mount_harness import Mount, has_all_users, new_bucket, new_directory, run, s3

NAMES = ["a", "a-old", "a.", "a0", "b", "B", "index.html", " ", "two  words", "-rf", "...", "*", "a+b=c&d", "%41", "<&>\"'",
         "back\\slash", "new\nline", "tab\t", "\u00e9", "e\u0301", "\U0001f600", "a.catena-meta", "n" * 255]
FILE_MODES = [0o644, 0o600, 0o755, 0o444, 0o000, 0o4755, 0o2750]
DIRECTORY_MODES = [0o755, 0o700, 0o555, 0o1777]
SIZES = [0, 1, 10, 10, 10, 4096, 65536, 65537]
ANCHOR = "anchor"  # never edited: --delete refuses a source that has none of the target's files
PREFIX = "tree/"
PATH_BYTES_MAX = 900
EDITS = 12


@dataclasses.dataclass
class Node:
    """None: nobody has set it, so each side shows its own default."""
    kind: int
    data: bytes = b""
    mode: int | None = None
    owner: tuple | None = None
    mtime_ns: int | None = None
    has_marker: bool = True  # a directory without one exists in the bucket only through the keys below it


def scan(root, below=""):
    nodes = {}
    for name in os.listdir(root / below):
        path = below + name
        status = os.lstat(root / path)
        kind = stat.S_IFMT(status.st_mode)
        data = b"" if kind == stat.S_IFDIR else os.fsencode(os.readlink(root / path)) if kind == stat.S_IFLNK else \
            (root / path).read_bytes()
        nodes[path] = Node(kind, data, stat.S_IMODE(status.st_mode), (status.st_uid, status.st_gid), status.st_mtime_ns)
        if kind == stat.S_IFDIR:
            nodes |= scan(root, path + "/")
    return nodes


def request(method, bucket, key, parameters=None, headers=None, body=b""):
    answer = s3.request(method, bucket, key, parameters, headers, body)
    assert answer.status // 100 == 2, f"{method} {key!r}: {answer.status} {answer.body}"
    return answer


class Tree:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.log = []
        self.bucket = new_bucket()
        self.replica = new_bucket()  # follows the bucket by a sync after each round
        self.local = new_directory("local")
        self.outside = new_directory("outside")  # links lead there, and nothing may follow them
        (self.local / ANCHOR).write_bytes(b"anchor")
        self.nodes = {ANCHOR: Node(stat.S_IFREG, b"anchor")}

    # ---- the model ----

    def pick(self, *kinds):
        paths = sorted(path for path, node in self.nodes.items() if node.kind in kinds and path != ANCHOR)
        return self.random.choice(paths) if paths else None

    def pick_place(self):
        """Often a name that exists, so that files, links and directories replace each other."""
        if self.random.random() < 0.25 and (path := self.pick(stat.S_IFREG, stat.S_IFLNK, stat.S_IFDIR)):
            return path
        directory = self.pick(stat.S_IFDIR) if self.random.random() < 0.7 else None
        name = self.random.choice(NAMES)
        return f"{directory}/{name}" if directory and len(os.fsencode(directory + name)) < PATH_BYTES_MAX else name

    def subtree(self, top):
        return sorted(path for path in self.nodes if path == top or path.startswith(top + "/"))

    def some_bytes(self):
        return self.random.randbytes(self.random.choice(SIZES))

    def note(self, *words):
        self.log.append(" ".join(ascii(word) for word in words))

    # ---- edits through a file system: the local one or a mount ----

    def clear(self, root, top):
        for path in reversed(self.subtree(top)):
            (os.rmdir if self.nodes.pop(path).kind == stat.S_IFDIR else os.unlink)(root / path)

    def create(self, root):
        path, kind = self.pick_place(), self.random.choice([stat.S_IFREG, stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK])
        self.note("create", stat.filemode(kind)[0], path)
        self.clear(root, path)
        if kind == stat.S_IFDIR:
            os.mkdir(root / path)
            self.nodes[path] = Node(kind, mode=0o755)
        elif kind == stat.S_IFLNK:
            target = self.random.choice([str(self.outside), f"{self.outside}/file", "..", "a", "nowhere\n"])
            os.symlink(target, root / path)
            self.nodes[path] = Node(kind, os.fsencode(target), 0o777)
        else:
            self.nodes[path] = Node(kind, self.some_bytes(), 0o644)
            (root / path).write_bytes(self.nodes[path].data)

    def write(self, root):
        if not (path := self.pick(stat.S_IFREG)):
            return
        node, how = self.nodes[path], self.random.choice(["same size", "same size and time", "append", "hole", "truncate"])
        self.note("write", how, path)
        before = os.stat(root / path)
        with open(root / path, "ab" if how == "append" else "r+b") as file:
            if how == "truncate":
                size = self.random.choice([len(node.data) // 2, len(node.data) + 70000])
                file.truncate(size)
                node.data = node.data[:size].ljust(size, b"\0")
            else:
                offset = {"append": len(node.data), "hole": (1 << 20) + 4096}.get(how, 0)
                data = self.random.randbytes(min(len(node.data), 8) if how.startswith("same") else 8)
                file.seek(offset)
                file.write(data)
                node.data = node.data[:offset].ljust(offset, b"\0") + data + node.data[offset + len(data):]
        node.mtime_ns = None
        if how == "same size and time":
            os.utime(root / path, ns=(before.st_atime_ns, before.st_mtime_ns))
            node.mtime_ns = before.st_mtime_ns
        if node.mode is not None:  # whether a write clears the set-ID bits is up to the kernel
            node.mode &= os.stat(root / path).st_mode | 0o777

    def set_attribute(self, root):
        if not (path := self.pick(stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK)):
            return
        node, what = self.nodes[path], self.random.choice(["mode", "mode", "time", "owner"])
        self.note("set", what, path)
        if what == "mode" and node.kind != stat.S_IFLNK:
            node.mode = self.random.choice(DIRECTORY_MODES if node.kind == stat.S_IFDIR else FILE_MODES)
            os.chmod(root / path, node.mode)
        elif what == "owner" and has_all_users:
            node.owner = (self.random.randrange(3) * 1000, self.random.randrange(3) * 1000)
            os.lchown(root / path, *node.owner)
            if node.mode is not None:
                node.mode &= os.lstat(root / path).st_mode | 0o777
        else:
            node.mtime_ns = self.random.randrange(2 * 10**18)
            os.utime(root / path, ns=(0, node.mtime_ns), follow_symlinks=False)

    def rename(self, root):
        source, target = self.pick(stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK), self.pick_place()
        if not source or f"{target}/".startswith(source + "/") or source.startswith(target + "/"):
            return
        moved = {target + path[len(source):]: path for path in self.subtree(source)}
        if any(len(os.fsencode(path)) > PATH_BYTES_MAX for path in moved):
            return
        self.note("rename", source, target)
        if target in self.nodes and stat.S_IFDIR in (self.nodes[source].kind, self.nodes[target].kind):
            self.clear(root, target)
        os.rename(root / source, root / target)
        self.nodes |= {new: self.nodes.pop(old) for new, old in moved.items()}

    def remove(self, root):
        if path := self.pick(stat.S_IFREG, stat.S_IFLNK, stat.S_IFDIR):
            self.note("remove", path)
            self.clear(root, path)

    def edit_files(self, root):
        for _ in range(EDITS):
            self.random.choices([self.create, self.write, self.set_attribute, self.rename, self.remove], [8, 4, 4, 2, 1])[0](root)
            for node in self.nodes.values():  # the time of a directory changes with its entries, on a disk
                if node.kind == stat.S_IFDIR:
                    node.mtime_ns = None

    # ---- edits through S3 ----

    def s3_clear(self, top):
        for path in self.subtree(top):
            request("DELETE", self.bucket, PREFIX + path + ("/" if self.nodes.pop(path).kind == stat.S_IFDIR else ""))

    def s3_store(self, path, data):
        key, digest = PREFIX + path, {"x-amz-meta-md5chksum": base64.b64encode(hashlib.md5(data).digest()).decode()}
        if self.random.random() < 0.5:
            request("PUT", self.bucket, key, headers=digest, body=data)
        else:
            self.note("in parts")
            begun = request("POST", self.bucket, key, {"uploads": ""}, digest).body.decode()
            upload = {"uploadId": re.search("<UploadId>(.*?)<", begun)[1]}
            etag = request("PUT", self.bucket, key, upload | {"partNumber": "1"}, body=data).etag()
            part = f"<Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>"
            request("POST", self.bucket, key, upload, body=f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>".encode())
        self.nodes[path] = Node(stat.S_IFREG, data)

    def s3_put(self):
        path, how = self.pick_place(), self.random.choice(["file", "file", "below a new prefix", "directory"])
        self.note("s3 put", how, path)
        self.s3_clear(path)
        if how == "file":
            self.s3_store(path, self.some_bytes())
            return
        self.nodes[path] = Node(stat.S_IFDIR, has_marker=how == "directory")
        if how == "directory":
            request("PUT", self.bucket, f"{PREFIX}{path}/")
        else:
            self.s3_store(path + "/b", self.some_bytes())

    def s3_overwrite(self):
        if path := self.pick(stat.S_IFREG, stat.S_IFLNK):
            self.note("s3 overwrite with the same size", path)
            self.s3_store(path, self.random.randbytes(len(self.nodes[path].data)))

    def s3_append(self):
        if path := self.pick(stat.S_IFREG):
            self.note("s3 append", path)
            node = self.nodes[path]
            request("PUT", self.bucket, PREFIX + path, headers={"x-amz-write-offset-bytes": str(len(node.data))}, body=b"more")
            node.data += b"more"
            node.mtime_ns = None

    def s3_copy(self):
        source, target = self.pick(stat.S_IFREG, stat.S_IFLNK), self.pick_place()
        if source and source not in self.subtree(target):
            self.note("s3 copy", source, target)
            self.s3_clear(target)
            request("PUT", self.bucket, PREFIX + target,
                    headers={"x-amz-copy-source": urllib.parse.quote(f"/{self.bucket}/{PREFIX}{source}")})
            self.nodes[target] = dataclasses.replace(self.nodes[source])
            if "x-amz-meta-mtime" not in request("HEAD", self.bucket, PREFIX + source).headers:
                self.nodes[target].mtime_ns = None  # it was the time of the upload

    def s3_remove(self):
        if path := self.pick(stat.S_IFREG, stat.S_IFLNK, stat.S_IFDIR):
            self.note("s3 remove", path)
            self.s3_clear(path)

    def edit_objects(self):
        markers = self.versions()
        for path, node in self.nodes.items():
            node.has_marker = path + "/" in markers
        for _ in range(EDITS):
            self.random.choices([self.s3_put, self.s3_overwrite, self.s3_append, self.s3_copy, self.s3_remove], [4, 3, 1, 2, 1])[0]()
            for path in sorted(self.nodes, reverse=True):
                if self.nodes[path].kind == stat.S_IFDIR and not self.nodes[path].has_marker and self.subtree(path) == [path]:
                    del self.nodes[path]

    # ---- comparing ----

    def compare(self, side, found):
        assert found.keys() == self.nodes.keys(), \
            f"{side} lacks {sorted(self.nodes.keys() - found.keys())} and has {sorted(found.keys() - self.nodes.keys())}"
        for path, node in self.nodes.items():
            for field in "kind", "data", "mode", "owner", "mtime_ns":
                wanted, there = getattr(node, field), getattr(found[path], field)
                assert wanted in (None, there), f"{side}: {field} of {path!r} is {there!r:.80}, not {wanted!r:.80}"

    def learn_defaults(self, found):
        """What the kernel chose on the edited side has to arrive on the other side too."""
        for path, node in self.nodes.items():
            for field in "mode", "owner", "mtime_ns":
                if getattr(node, field) is None:
                    setattr(node, field, getattr(found[path], field))

    def versions(self):
        listing = json.loads(run("catena", "ls", "-r", "--json", f"{self.bucket}/{PREFIX}"))
        return {item["key"][len(PREFIX):]: item["version"] for item in listing["items"]}

    def compare_objects(self):
        keys = self.versions().keys() - {""}
        wanted = {path + "/" if node.kind == stat.S_IFDIR else path for path, node in self.nodes.items()}
        assert keys <= wanted, f"the bucket has {sorted(keys - wanted)}"
        for path, node in self.nodes.items():
            if node.kind != stat.S_IFDIR:
                answer = request("GET", self.bucket, PREFIX + path)
                assert answer.body == node.data, f"S3: the bytes of {path!r} differ"
                digest = base64.b64encode(hashlib.md5(node.data).digest()).decode()
                assert answer.headers.get("x-amz-meta-md5chksum", digest) == digest, f"S3: md5chksum of {path!r} is stale"

    def sync(self, is_up):
        sides = [self.local, f"catena:{self.bucket}/{PREFIX}"]
        run("catena", "sync", "--preserve", "--delete", *(sides if is_up else reversed(sides)))

    def written(self):
        """Changes whenever an object or a local file is written."""
        files = {path: os.lstat(self.local / path) for path, node in self.nodes.items() if node.kind != stat.S_IFDIR}
        return self.versions().items() | {(path, (status.st_ino, status.st_ctime_ns)) for path, status in files.items()}

    def mount(self):
        """A new one each time: an older one may show directories that are a second out of date."""
        return Mount(f"{self.bucket}/{PREFIX}")

    def play(self, side):
        self.note("----", side)
        if side == "local":
            self.edit_files(self.local)
            found = scan(self.local)
            self.compare("the edited tree", found)
            self.learn_defaults(found)
        elif side == "mount":
            with self.mount() as mount:
                self.edit_files(mount.path)
                self.compare("the mount that edited", scan(mount.path))
        else:
            self.edit_objects()
        self.sync(is_up=side == "local")
        local = scan(self.local)
        self.compare("the local tree", local)
        with self.mount() as mount:
            mounted = scan(mount.path)
        self.compare("a new mount", mounted)
        for path, node in local.items():
            assert node.kind == stat.S_IFDIR or node.mtime_ns == mounted[path].mtime_ns, f"the times of {path!r} differ"
        self.compare_objects()
        run("catena", "sync", "--preserve", "--delete", f"catena:{self.bucket}/{PREFIX}", f"catena:{self.replica}")
        before = self.written()
        self.sync(is_up=side == "local")
        assert self.written() == before, f"a second sync wrote {sorted(path for path, _ in self.written() - before)}"
        assert not os.listdir(self.outside), "a link was followed"

    def restore(self):
        """What a backup is for."""
        for source in f"{self.bucket}/{PREFIX}", self.replica:
            self.note("---- into an empty directory from", source)
            shutil.rmtree(self.local)
            run("catena", "sync", "--preserve", f"catena:{source}", self.local)
            self.compare("the restored tree", scan(self.local))
        shutil.rmtree(self.local)


def main(first_seed, seeds, rounds):
    os.umask(0o022)
    if not has_all_users:
        print("SKIPPED: there is only one user here")
    for seed in range(first_seed, first_seed + seeds):
        tree = Tree(seed)
        try:
            tree.play("local")
            for turn in range(rounds):
                if turn % 3 == 0:
                    sides = tree.random.sample(["local", "mount", "s3"], 3)
                tree.play(sides[turn % 3])
            tree.restore()
        except BaseException:
            print("\n".join(tree.log), f"\nFAILED: seed {seed} with {rounds} rounds", file=sys.stderr)
            raise
    print(f"{seeds} trees, {rounds} rounds each")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
