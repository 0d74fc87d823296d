"""cp, sync and salvage onto file systems that fold, alter or forbid names. Start it with file_systems.sh."""

import contextlib
import itertools
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from sites import Site

ORDINARY = ["plain", "dir/file", "dir/sub/file", "with blank", "a long name with.two.dots"]
# Each pair is in flight together. Those with "large" take the other path through the code.
TWINS = ["Report.txt", "report.txt", "Docs/a", "docs/a", "docs/b", "Notes", "notes/inner", "LARGE", "large", "Large-or-not", "large-or-not",
         "\u00c9t\u00e9", "\u00e9t\u00e9", "e\u0301te\u0301", "stra\u00dfe", "STRASSE", "end", "end.", "end ", "folder./x", "folder/x",
         "longfilename.txt", "longfi~1.txt", "NEST", "nest", "nest/inner",
         *(f"many/{letter}{number}" for letter in "Xx" for number in range(8))]
FORBIDDEN = ["12:30", "what?", "a*b/file", "a*b/other", 'say "hi"', "a|b", "<tag>", "aux", "Only Capitals", "\U0001f600"]
MESSY = {name: f"bytes of {name}\n".encode() * (300_000 if name in ("LARGE", "large", "large-or-not") else 1)
         for name in ORDINARY + TWINS + FORBIDDEN}
numbers = itertools.count()


def works(*words):
    return shutil.which(words[0]) and subprocess.run(words, capture_output=True, check=False).returncode == 0


def mount_image(stack, point, make, *mounts):
    """Tries each way to mount, the kernel's first."""
    image = Path(f"{point}.img")
    with open(image, "wb") as file:
        file.truncate(128 << 20)
    attached = subprocess.run(["losetup", "--find", "--show", image], capture_output=True, text=True, check=False)
    if attached.returncode != 0:
        return False
    device = attached.stdout.strip()
    stack.callback(works, "losetup", "--detach", device)
    return works(*make.split(), device) and any(works(*mount.split(), device, point) for mount in mounts)


KINDS = {
    "exFAT": lambda *at: mount_image(*at, "mkfs.exfat", "mount -i -t exfat", "mount.exfat-fuse"),
    "FAT": lambda *at: mount_image(*at, "mkfs.vfat -F 32", "mount -t vfat -o utf8", "fusefat -o rw+"),
    # This driver lists every name in lower case, so it stands for all that alter a name when they store it.
    "NTFS": lambda *at: mount_image(*at, "mkfs.ntfs --quick", "lowntfs-3g -o ignore_case,windows_names"),
    "ext4 with casefold": lambda *at: mount_image(*at, "mkfs.ext4 -q -O casefold", "mount -t ext4"),
    "tmpfs with casefold": lambda _, point: works("mount", "-t", "tmpfs", "-o", "casefold", "none", point),
}


def mount_all(stack, work):
    """Returns a directory on each file system that this machine has."""
    found = {}
    for name, mount in KINDS.items():
        point = work / name.split()[0]
        point.mkdir()
        if not os.environ.get("CAN_MOUNT") or not mount(stack, point):
            print(f"SKIPPED: {name} cannot be mounted here")
            continue
        stack.callback(works, "umount", "--lazy", point)
        found[name] = point / "top"
        found[name].mkdir()
        assert "casefold" not in name or works("chattr", "+F", found[name])
    return found


def files_in(top):
    """By the names that the directories list."""
    return {str(Path(directory, name).relative_to(top)).removesuffix("/.catena-object"): Path(directory, name).read_bytes()
            for directory, _, names in os.walk(top) for name in names}


def make_bucket(site, objects):
    """Each object has its key as metadata too."""
    bucket = site.make_bucket(f"bucket-{next(numbers)}", False)
    for key, value in objects.items():
        site.s3.must("PUT", bucket, key, headers={"x-amz-meta-key": key.encode().hex()}, body=value)
    return bucket


def check_round_trip(site, source, target, *words):
    """Twice, because the second run finds the files of the first. Returns how many came back."""
    for _ in range(2):
        done = site.catena(*words, f"catena:{source}", target)
        back = make_bucket(site, {})
        site.must(*words, target, f"catena:{back}")
        keys = {item["key"] for item in json.loads(site.must("ls", "-r", "--json", back))["items"]}
        equal = set()
        for key in keys & MESSY.keys():
            answer = site.s3.must("GET", back, key)
            if answer.body == MESSY[key] and ("--sidecar" not in words or answer.headers.get("x-amz-meta-key") == key.encode().hex()):
                equal.add(key)
        named = {key for key in MESSY if f"{target}/{key}: " in done.stderr or f"{target}/{key}.catena-meta: " in done.stderr}
        assert equal | named == MESSY.keys(), (words, MESSY.keys() - equal - named, done.stderr)
        assert equal >= set(ORDINARY) and done.returncode == (1 if named else 0), (words, done)
        assert not [key for key in keys if ".catena-" in key], keys
    return len(equal)


def check_renames(site, target, keeps_case):
    """sync --delete follows a change of case, and nothing else touches the files of the old names."""
    objects = {name: name.encode() for name in ("same", "photos/1.jpg", "photos/old.jpg", "photos/trip/2.jpg", "readme", "turns")}
    bucket = make_bucket(site, objects)
    sync = "sync", "--delete", f"catena:{bucket}", target
    site.must(*sync)
    renamed = {"same": "same", "Photos/1.jpg": "photos/1.jpg", "Photos/Trip/2.JPG": "photos/trip/2.jpg", "README": "readme", "Turns/x": "turns"}
    sync = "sync", "--delete", f"catena:{make_bucket(site, {new: objects[old] for new, old in renamed.items()})}", target
    assert "fetch Photos/1.jpg" in site.must(*sync, "--dry-run")
    assert site.catena(sync[0], *sync[2:]).returncode == 1 and files_in(target) == objects
    done = site.catena(*sync)
    if keeps_case:
        assert done.returncode == 0 and files_in(target) == {new: objects[old] for new, old in renamed.items()}, (done, files_in(target))
    else:
        assert done.returncode == 1 and set(files_in(target).values()) >= set(objects.values()) - {b"turns"}, (done, files_in(target))


def check_newcomer(site, target):
    """A new key that sorts first does not take the file of an old one."""
    bucket = make_bucket(site, {"name": b"old", "dir/name": b"old"})
    site.must("sync", "--delete", f"catena:{bucket}", target)
    for key in "NAME", "DIR/name":
        site.s3.must("PUT", bucket, key, body=b"new")
    assert site.catena("sync", "--delete", f"catena:{bucket}", target).returncode == 1
    assert files_in(target) == {"name": b"old", "dir/name": b"old"}


def check_racing_sidecars(site, target):
    """Of two names that are in flight together, the one that is refused neither takes the other's sidecar nor leaves its own."""
    bare = [f"{number}x" for number in range(0, 80, 2)]
    keys = [f"{number}{letter}" for number in range(80) for letter in "Xx"]
    bucket = make_bucket(site, {key: key.encode() for key in keys if key not in bare})
    site.must("txn", *(word for key in bare for word in ("set", f"{bucket}/{key}", key)))
    done = site.catena("cp", "-r", "--sidecar", f"catena:{bucket}", target)
    files = files_in(target)
    for key in keys:
        if f"{target}/{key}: " not in done.stderr and f"{target}/{key}.catena-meta: " not in done.stderr:
            sidecar = Path(f"{target}/{key}.catena-meta")
            assert files[key] == key.encode(), key
            assert not sidecar.exists() if key in bare else key.encode().hex() in sidecar.read_text(), key


def check_several_sources(site, source, target):
    target.mkdir()
    done = site.catena("cp", "-r", *(f"catena:{source}/{name}" for name in ("report.txt", "Report.txt", "docs", "Docs")), target)
    assert done.returncode == 1 and files_in(target) == {name: MESSY[name] for name in ("report.txt", "docs/a", "docs/b")}, done


def check_single_objects(site, target):
    """No command for one object replaces the file of its twin, and mv keeps what it could not store."""
    target.mkdir()
    bucket = make_bucket(site, {})
    site.must("txn", "set", f"{bucket}/name", "first", "set", f"{bucket}/NAME", "second")  # without metadata, which mv would keep
    site.must("mv", f"catena:{bucket}/name", target)
    for words in (("mv", f"catena:{bucket}/NAME", target), ("cp", f"catena:{bucket}/NAME", target),
                  ("get", f"{bucket}/NAME", target / "NAME"), ("txn", "get", f"{bucket}/NAME", target / "NAME")):
        done = site.catena(*words)
        assert done.returncode == 1 and "spelled differently" in done.stderr and files_in(target) == {"name": b"first"}, done
    site.must("get", f"{bucket}/NAME", target / "name")
    assert files_in(target) == {"name": b"second"}


def check_coarse_times(site, target):
    """An edit that leaves the size and the time as they are is noticed in both directions."""
    bucket = make_bucket(site, {"file": b"one"})
    site.must("sync", f"catena:{bucket}", target)
    site.s3.must("PUT", bucket, "file", body=b"two")
    site.must("sync", f"catena:{bucket}", target)
    assert files_in(target) == {"file": b"two"}
    before = (target / "file").stat()
    (target / "file").write_bytes(b"six")
    os.utime(target / "file", ns=(before.st_atime_ns, before.st_mtime_ns))
    site.must("sync", target, f"catena:{bucket}")
    assert site.s3.must("GET", bucket, "file").body == b"six"


def with_small_files(site, *words):
    """Writes beyond 1 MiB fail with EFBIG, as those beyond 4 GiB do on FAT."""
    def limit():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, 1 << 20))

    return subprocess.run([site.programs / "catena", *words], env=site.environment, preexec_fn=limit,
                          capture_output=True, text=True, check=False)


def check_size_limit(done, top):
    small = {key: value for key, value in MESSY.items() if len(value) < 1 << 20}
    assert done.returncode == 1 and files_in(top) == small, done
    assert all(f"/{key}: " in done.stderr + done.stdout for key in MESSY.keys() - small), done


def check_salvage(site, source, target, kind):
    """What cannot have its name gets another. An altered name is found too late for the first run."""
    for may_fail in kind == "NTFS", False:
        done = site.catena("salvage", "--json", "--to", target, site.directory / "node-1", site.directory / "master-1")
        findings = {finding["key"]: finding for finding in json.loads(done.stdout)["findings"] if finding["bucket"] == source}
        files = files_in(target)
        failed = {key for key, finding in findings.items() if finding["kind"] == "failed"}
        wrong = [key for key in MESSY.keys() - failed if files.get(findings[key]["path"] if key in findings else f"{source}/{key}") != MESSY[key]]
        assert not wrong and done.returncode == bool(failed), (wrong, done)
        # fusefat deletes a file when it refuses its new name.
        assert may_fail or not failed or (kind == "FAT" and failed <= {key for key in MESSY if key in FORBIDDEN or not key.isascii()}), failed
    print(f"{kind}: salvage put {len(findings) - len(failed)} files under other names, and named {len(failed)} as failed", flush=True)


def main():
    programs, work, *ports = sys.argv[1:]
    work = Path(work)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.ExitStack() as stack:
        tops = mount_all(stack, work)
        site = stack.enter_context(Site(Path(programs), work / "site", ports)).start()
        source = make_bucket(site, MESSY)
        assert "\x1b" not in site.catena("get", f"{source}/no\x1b[31m", work / "missing").stderr
        assert check_round_trip(site, source, work / "exact", "cp", "-r") == len(MESSY)
        check_size_limit(with_small_files(site, "cp", "-r", f"catena:{source}", work / "limited"), work / "limited")
        for name, top in tops.items():
            counts = [check_round_trip(site, source, top / f"trip-{number}", *words.split())
                      for number, words in enumerate(("cp -r --sidecar", "sync --delete"))]
            print(f"{name}: of {len(MESSY)} files, {counts} came back by cp and sync, and the others were named in errors", flush=True)
            check_renames(site, top / "renames", name != "NTFS")
            check_newcomer(site, top / "newcomer")
            check_racing_sidecars(site, top / "racing")
            check_several_sources(site, source, top / "several")
            check_single_objects(site, top / "single")
            check_coarse_times(site, top / "times")
        for bucket in json.loads(site.must("ls", "--json"))["buckets"]:
            if bucket["name"] != source:
                site.must("rb", "-f", bucket["name"])
        for name in reversed(site.processes):
            site.stop(name)
        check_size_limit(with_small_files(site, "salvage", "--to", work / "salvaged", site.directory / "node-1", site.directory / "master-1"),
                         work / "salvaged" / source)
        for name, top in tops.items():
            check_salvage(site, source, top / "salvaged", name)


if __name__ == "__main__":
    main()
