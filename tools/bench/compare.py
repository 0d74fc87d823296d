"""Catena beside Redis and the limits of the machine, on loopback, in one run. Started by tools/bench/compare."""

import argparse
import json
import os
import statistics
import tempfile
import time

import servers

SMALL = 1024
LARGE = 8 << 20
KEYS = 10000
AT_ONCE = 64
IDLE_SECONDS = 2
FIRST_REQUESTS = 2000  # tells how many fill the time


class Load:
    def __init__(self, name, what, redis, at_once, is_rate):
        self.name = name  # of catena-bench's measurement
        self.what = what
        self.redis = redis  # "": Redis is not asked
        self.at_once = at_once
        self.is_rate = is_rate  # operations in a second are compared; else median latencies


LOADS = [
    Load("put", "put 1 KiB, 64 at once", "set", AT_ONCE, True),
    Load("get", "get 1 KiB, 64 at once", "get", AT_ONCE, True),
    Load("put-single", "put 1 KiB, one at a time", "set", 1, False),
    Load("get-single", "get 1 KiB, one at a time", "get", 1, False),
    Load("put-large", "put 8 MiB, 8 at once", "", 8, True),
    Load("get-large", "get 8 MiB, 8 at once", "", 8, True),
]
SIZES = ["--size", str(SMALL), "--large-size", str(LARGE), "--keys", str(KEYS), "--inflight", str(AT_ONCE)]


def idle_share(server):
    before = server.used()
    time.sleep(IDLE_SECONDS)
    return (server.used().seconds - before.seconds) / IDLE_SECONDS


def with_cost(server, idle, run):
    """run() returns a result with its number of operations; processor time and bytes written of each are added.
    idle: processor seconds that the servers use in a second when nobody asks for anything."""
    before = server.used()
    began = time.monotonic()
    result = run()
    after = server.used()
    seconds = after.seconds - before.seconds - idle * (time.monotonic() - began)
    result["cpu_us"] = max(seconds, 0) * 1e6 / result["operations"]
    result["written"] = (after.written - before.written) / result["operations"]
    return result


def ask_catena(catena, load, seconds):
    return catena.measure("--only", load.name, "--filled", "--seconds", f"{seconds}s", *SIZES)[load.name]


def ask_redis(redis, load, seconds, rates):
    """redis-benchmark counts requests, not time: as many as the last run says."""
    if load.name not in rates:
        rates[load.name], _ = redis.measure(load.redis, SMALL, load.at_once, FIRST_REQUESTS, KEYS)
    requests = max(FIRST_REQUESTS, int(rates[load.name] * seconds))
    rates[load.name], median = redis.measure(load.redis, SMALL, load.at_once, requests, KEYS)
    return {"operations": requests, "operations_per_second": rates[load.name], "p50_us": median}


def run_round(catena, redis, idle, directory, number, seconds, rates):
    """Each load at Catena and right before or after at Redis: who begins changes with the round."""
    results = catena.measure("--only", "disk-sync,tcp-echo,disk-write", "--file-size", "256MiB", "--dir", directory)
    results = {"machine": results, "catena": {}, "redis": {}}
    for load in LOADS:
        turns = [("catena", catena, lambda load=load: ask_catena(catena, load, seconds))]
        if load.redis:
            turns.append(("redis", redis, lambda load=load: ask_redis(redis, load, seconds, rates)))
        for name, server, run in turns if number % 2 == 0 else reversed(turns):
            results[name][load.name] = with_cost(server, idle[name], run)
    return results


# ---- the table ----


def median(rounds, *path):
    return statistics.median(pick(each, path) for each in rounds)


def pick(result, path):
    for name in path:
        result = result[name]
    return result


def amount(value, unit):
    if unit == "us":
        return f"{value / 1000:.2f} ms"
    return f"{value:,.0f}{unit}"


def beside(rounds, load):
    """(who, path, field, unit) of what a load is held against."""
    field, unit = ("operations_per_second", "/s") if load.is_rate else ("p50_us", "us")
    if load.redis:
        yield "Redis", ("redis", load.name, field), field, unit
    if load.name == "put-single":
        yield "fdatasync", ("machine", "disk-sync", field), field, unit
    if load.name == "get-single":
        yield "loopback echo", ("machine", "tcp-echo", field), field, unit
    if load.name == "put-large":
        yield "stream to disk", ("machine", "disk-write", "megabytes_per_second"), "megabytes_per_second", " MB/s"
    if load.name == "get-large":
        yield "", (), "megabytes_per_second", " MB/s"


def speed_lines(rounds):
    yield f"{'':<26}{'Catena':>12}   {'beside it':<28}{'ratio':>6}  of the rounds"
    for load in LOADS:
        what = load.what
        for who, path, field, unit in beside(rounds, load):
            own = ("catena", load.name, field)
            line = f"{what:<26}{amount(median(rounds, *own), unit) if what else '':>12}   "
            if who:
                ratios = sorted(pick(each, own) / pick(each, path) for each in rounds)
                line += f"{who + ' ' + amount(median(rounds, *path), unit):<28}{statistics.median(ratios):>6.2f}  "
                line += f"{ratios[0]:.2f} to {ratios[-1]:.2f}"
            yield line.rstrip()
            what = ""


def cost_lines(rounds):
    yield f"{'':<26}{'processor time':>24}{'bytes written':>26}"
    yield f"{'':<26}{'Catena':>12}{'Redis':>12}{'Catena':>14}{'Redis':>12}"
    for load in LOADS:
        cells = [median(rounds, name, load.name, field) if name == "catena" or load.redis else None
                 for field in ("cpu_us", "written") for name in ("catena", "redis")]
        texts = ["" if cell is None else f"{cell:,.0f}" for cell in cells]
        yield f"{load.what:<26}{texts[0] + ' us':>12}{texts[1] + ' us' if texts[1] else '':>12}" \
              f"{texts[2]:>14}{texts[3]:>12}".rstrip()


def print_table(rounds, seconds):
    print(f"Medians of {len(rounds)} rounds, {seconds} s for each load; {os.cpu_count()} processors, "
          f"load average {os.getloadavg()[0]:.1f}.")
    print("Catena: three replicas, all synced before the answer. Redis: three in a chain, appendfsync always; a SET is")
    print("answered when the first has synced it.\n")
    print("\n".join(speed_lines(rounds)))
    print("\nOne at a time: median latency, less is better. All others: rates, more is better.\n")
    print("What an operation adds to what all servers together use when idle (the program that asks is not counted):\n")
    print("\n".join(cost_lines(rounds)))


def positive(text):
    number = int(text)
    if not 1 <= number <= 1000:
        raise argparse.ArgumentTypeError("between 1 and 1000")
    return number


def main():
    parser = argparse.ArgumentParser(prog="tools/bench/compare", description=__doc__.split(" Started")[0],
                                     epilog="--aged compares S3 servers on aged stores instead, and --shape compares "
                                            "with MinIO on one or three hosts: see --aged --help and --help --shape.")
    parser.add_argument("--rounds", type=positive, default=5, help="default: 5")
    parser.add_argument("--seconds", type=positive, default=3, help="of each load in each round (default: 3)")
    parser.add_argument("--dir", default="build", help="where the servers have their data meanwhile: the disk that is "
                        "measured, with 10 GiB free (default: build)")
    parser.add_argument("--bin", default=servers.BIN, help="programs of another build (default: build/bin)")
    parser.add_argument("--json", action="store_true", help="print every figure of every round")
    options = parser.parse_args()
    if not os.path.isdir(options.dir):
        parser.error(f"--dir: {options.dir} is no directory")
    servers.use(parser, options.bin)
    with tempfile.TemporaryDirectory(prefix="compare-", dir=os.path.abspath(options.dir)) as directory, \
            servers.Catena(directory) as catena, servers.Redis(directory) as redis:
        for name in ("put", "put-large"):
            catena.measure("--only", name, "--once", "--seconds", "600s", *SIZES)
        rounds = []
        rates = {}
        idle = {"catena": idle_share(catena), "redis": idle_share(redis)}
        for number in range(options.rounds):
            servers.say(f"round {number + 1} of {options.rounds}")
            rounds.append(run_round(catena, redis, idle, directory, number, options.seconds, rates))
    if options.json:
        print(json.dumps({"rounds": rounds}))
    else:
        print_table(rounds, options.seconds)


if __name__ == "__main__":
    main()
