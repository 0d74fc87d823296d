"""A second sync of unchanged files: `catena sync` beside `rclone sync --checksum`, in paired rounds."""

import argparse
import json
import os
import random
import shutil
import statistics
import subprocess
import tempfile
import time

import servers

BUCKET = "bench"
FILES_PER_DIRECTORY = 100


def make_tree(top: str, count: int, size: int) -> None:
    generator = random.Random(1)
    for number in range(count):
        group = number // FILES_PER_DIRECTORY
        directory = os.path.join(top, f"d{group // FILES_PER_DIRECTORY}", f"d{group % FILES_PER_DIRECTORY}")
        os.makedirs(directory, exist_ok=True)
        with open(os.path.join(directory, f"file-{number}"), "wb") as file:
            file.write(generator.randbytes(generator.randint(0, 2 * size)))


def environment_of(catena: servers.Catena) -> dict[str, str]:
    """For both programs. rclone's only remote is the gateway, whatever the user has configured."""
    key = catena.cluster["s3"]
    remote = {"TYPE": "s3", "PROVIDER": "Other", "ENDPOINT": f"http://{catena.gateway()}", "REGION": "us-east-1",
              "ACCESS_KEY_ID": key["access_key"], "SECRET_ACCESS_KEY": key["secret_key"]}
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith(("AWS_", "RCLONE_", "CATENA_"))}
    return environment | {f"RCLONE_CONFIG_GATEWAY_{name}": value for name, value in remote.items()} | {
        "RCLONE_CONFIG": os.devnull, "CATENA_MASTERS": catena.cluster["masters"]}


def timed(command: list[str], environment: dict[str, str]) -> tuple[float, str]:
    """Seconds, and standard output."""
    began = time.monotonic()
    run = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    if run.returncode != 0:
        servers.fail(f"{' '.join(command)} failed: {run.stderr.strip()[:600]}")
    return time.monotonic() - began, run.stdout


def measure(catena: servers.Catena, tree: str, rounds: int) -> dict[str, list[float]]:
    """Both remove what has no file, and each syncs with the copy that it has made itself."""
    environment = environment_of(catena)
    program = f"{servers.programs}/catena"
    rclone = ["rclone", "sync", "--checksum", tree, f"gateway:{BUCKET}/rclone"]
    commands = {
        "catena sync --delete": [program, "sync", "--delete", tree, f"catena:{BUCKET}/catena"],
        "rclone sync --checksum": rclone,
        "rclone sync --checksum --fast-list": [*rclone, "--fast-list"],
    }
    timed([program, "mb", BUCKET], environment)
    servers.say("first sync of catena")
    timed(commands["catena sync --delete"], environment)
    servers.say("first sync of rclone")
    timed([*rclone, "--transfers", "64", "--s3-no-head", "--s3-no-check-bucket"], environment)
    listing = [program, "ls", "-rl", f"{BUCKET}/"]
    before = timed(listing, environment)[1]
    seconds: dict[str, list[float]] = {name: [] for name in commands}
    for number in range(rounds):
        servers.say(f"round {number + 1} of {rounds}")
        for name in list(commands)[::-1 if number % 2 else 1]:
            seconds[name].append(timed(commands[name], environment)[0])
    if timed(listing, environment)[1] != before:
        servers.fail("a sync of unchanged files has changed an object")
    return seconds


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="tools/bench/sync",
        description="Times a sync of unchanged files by catena and by rclone, at a cluster of its own on loopback. "
        "The exit status is 1 if catena is slower than either form of rclone's command.")
    parser.add_argument("--files", type=int, default=100000, help="how many (default: 100000)")
    parser.add_argument("--size", type=int, default=2048, help="their mean size in bytes (default: 2048)")
    parser.add_argument("--rounds", type=int, default=3, help="of each command, in turns (default: 3)")
    parser.add_argument("--dir", default="build", help="where files and cluster are meanwhile (default: build)")
    parser.add_argument("--bin", default=servers.BIN, help="programs of another build (default: build/bin)")
    parser.add_argument("--json", action="store_true", help="print the seconds of every round")
    options = parser.parse_args()
    if options.files < 1 or options.rounds < 1 or options.size < 0:
        parser.error("--files and --rounds must be at least 1, and --size at least 0")
    if not os.path.isdir(options.dir):
        parser.error(f"--dir: {options.dir} is no directory")
    if shutil.which("rclone") is None:
        servers.fail("rclone is missing: tools/install-packages bench")
    servers.use(parser, options.bin)
    with tempfile.TemporaryDirectory(prefix="sync-", dir=os.path.abspath(options.dir)) as directory, \
            servers.Catena(directory, gateway=True) as catena:
        tree = os.path.join(directory, "tree")
        make_tree(tree, options.files, options.size)
        seconds = measure(catena, tree, options.rounds)
    own = next(iter(seconds.values()))
    ratios = {name: statistics.median(a / b for a, b in zip(times, own, strict=True))
              for name, times in seconds.items()}
    if options.json:
        print(json.dumps({"files": options.files, "seconds": seconds}))
    else:
        print(f"{options.files:,} unchanged files, medians of {options.rounds} rounds")
        for name, times in seconds.items():
            print(f"{name:36} {statistics.median(times):7.2f} s  {ratios[name]:5.1f} times catena's")
    if min(ratios.values()) < 1:
        servers.fail("catena was slower than rclone")


if __name__ == "__main__":
    main()
