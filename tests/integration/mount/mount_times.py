"""Times of tar beside s3fs and the local disk, in one run and in turns. It judges the files, not the times.

mount.sh BIN 3 -m mount_times --files 20000 [--rounds 10]
"""

import argparse
import collections
import contextlib
import io
import random
import shutil
import subprocess
import tarfile
import time

from mount_harness import ACCESS_KEY, ENDPOINT, SECRET, Mount, is_mounted, new_bucket, new_directory, run, until


def make_archive(files):
    """Files of 1 byte to 8 KiB, a hundred in a directory."""
    path, dice = new_directory("archive") / "files.tar", random.Random(1)
    with tarfile.open(path, "w") as archive:
        for i in range(files):
            if i % 100 == 0:
                directory = tarfile.TarInfo(f"directory-{i // 100}")
                directory.type, directory.mode, directory.mtime = tarfile.DIRTYPE, 0o755, 1_700_000_000
                archive.addfile(directory)
            file = tarfile.TarInfo(f"{directory.name}/file-{i}")
            file.size, file.mtime = dice.randint(1, 8192), 1_700_000_000 + i
            archive.addfile(file, io.BytesIO(dice.randbytes(file.size)))
    return path


@contextlib.contextmanager
def s3fs():
    path = new_directory("s3fs")
    secret = path.with_suffix(".secret")
    secret.touch(0o600)
    secret.write_text(f"{ACCESS_KEY}:{SECRET}\n")
    options = f"url={ENDPOINT},use_path_request_style,passwd_file={secret},logfile={path}.log"
    with subprocess.Popen(
        [shutil.which("s3fs"), "-f", new_bucket(), path, "-o", options], env={}, stdout=subprocess.DEVNULL
    ) as process:
        try:
            until("s3fs has mounted", lambda: is_mounted(path))
            yield path
        finally:
            process.terminate()


def measure(places, archive, rounds):
    steps = {
        "untar": f"tar xf {archive} && sync .",
        "read": "tar cf - . | wc -c",
        "ls -lR": "ls -lR",
    }
    seconds = collections.Counter()
    for turn in range(rounds):
        for name, top in places.items():
            (top / str(turn)).mkdir()
            for step, script in steps.items():
                began = time.monotonic()
                run("sh", "-c", script, cwd=top / str(turn))
                seconds[name, step] += time.monotonic() - began
            if name != "s3fs":  # 1.90 loses the times that tar sets
                run("tar", "--compare", "-f", archive, cwd=top / str(turn))
    print(f"{'':16}" + "".join(f"{step:>12}" for step in steps))
    for name in places:
        print(f"{name:16}" + "".join(f"{seconds[name, step]:10.2f} s" for step in steps))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--files", type=int, default=20000, help="in all rounds together")
    parser.add_argument("--rounds", type=int, default=10)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        places = {
            "local disk": new_directory("local"),
            "catena mount": stack.enter_context(Mount(new_bucket())).path,
            "--write-behind": stack.enter_context(Mount(new_bucket(), "--write-behind")).path,
        }
        if shutil.which("s3fs"):
            places["s3fs"] = stack.enter_context(s3fs())
        else:
            print("SKIPPED: s3fs is not installed")
        measure(places, make_archive(options.files // options.rounds), options.rounds)


if __name__ == "__main__":
    main()
