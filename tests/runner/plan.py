"""What tests/run runs: the steps of the default run, of --quick, of --sanitizers, and of each part of --long."""

from collections.abc import Callable
from dataclasses import dataclass


@dataclass(frozen=True)
class Step:
    """One run of ctest in the tree of one CMake preset. Only the programs that its tests name are built."""

    title: str
    preset: str
    selection: str  # options of ctest, separated by spaces
    parallel: Callable[[int], int] = lambda cores: cores  # how many tests run at a time
    compiles_everything: bool = False  # every source file, to get this compiler's warnings


@dataclass(frozen=True)
class Part:
    """Steps of --long that take less than an hour on two cores, including the build."""

    minutes: int
    summary: str
    steps: list[Step]
    packages: str = "test"  # a section of tools/packages


def few_wait(cores):
    return cores + 1


def half_wait(cores):
    return cores * 2


def most_wait(cores):
    return cores * 3


def alone(cores):
    return 1


def all_three(cores):
    return 3


# The slowest tests under each sanitizer. Only --long runs them there.
SLOW_ASAN = (
    "^(test_kv_(.*journal|outdated|divided|full_disk|torn|values_(collect|counts))|test_(cl|raft)_random"
    "|cm_(command|jobs|keys|moves|old_copies|patience|walk)|base_map|gw_lifecycle_scan|placement_rebalance"
    "|chain_(catch_up|difference|jobs|join_disks|multi_faults|multipart|quota|random|rescue|split|sums)"
    "|chain_(chunk_repair|join|locks|old_copies|reconfigure)|cm_(bucket_snapshots|placement|publish)"
    "|test_(codec|rebuild|directory_lock|kv_journal_held)|sim_check_linear|sim_seed_.+)$"
)
SLOW_TSAN = (
    "^test_(frame|secure|transport_tls|client_(multipart|objects)|rebuild)$"
    "|^test_kv_(outdated|divided|full_disk|torn|journal|journal_held|values_(collect|counts)"
    "|(ranges|rebuild|rocksdb|rotten|values|values_crash)_journal)$"
)

QUICK = [Step("style and unit", "release", "-L ^(style|unit)$ -LE ^long$", compiles_everything=True)]

DEFAULT = [
    Step("style", "release", "-L ^style$ -LE ^long$", compiles_everything=True),
    Step("unit, scenario and simulation", "release", "-LE ^(style|integration|long|fuzz)$", few_wait),
    Step("integration", "release", "-L ^integration$ -LE ^long$", most_wait),
]

# Two more trees serve a second compiler and three sanitizers. Fuzz targets run where the address sanitizer watches them.
# Models do not: they allocate from their own heaps, of which it sees little. The last tree is the one whose tests wait
# least, because nothing is left to build meanwhile.
SANITIZERS = [
    Step("thread sanitizer", "tsan", f"-L ^threaded$ -LE ^long$ -E {SLOW_TSAN}", lambda cores: cores * 4, compiles_everything=True),
    Step("address and undefined-behaviour sanitizers", "asan", f"-LE ^(style|integration|long|model)$ -E {SLOW_ASAN}", few_wait),
]

SOAKS = "^(chaos_(long|pairs|campaign|bank|coding)|mount_model_long)_"


def integration(minutes, summary, folders, parallel, packages="test"):
    """The long tests of these folders of tests/integration, except the soak tests."""
    selection = f"-L ^long$ -L ^({'|'.join(folders)})$ -E {SOAKS}"
    return Part(minutes, summary, [Step(f"long tests of {', '.join(folders)}", "release", selection, parallel)], packages)


def platform(minutes, summary, tests):
    """Tests of tests/integration/platforms. They build trees of their own, on all cores."""
    return Part(minutes, summary, [Step(summary, "release", f"-R ^platform_({tests})$", alone)], "platforms")


def soak(number):
    step = Step(f"soak {number}", "release", f"-R {SOAKS}{number}$", all_three)
    return Part(48, "catena-chaos with single faults, pairs and events; random operations on mounts", [step])


def disk_sweep(minutes, summary, tests):
    """Tests of tests/integration/disks/sweep. Each runs several cells at a time."""
    return Part(minutes, f"the disk fault sweep: {summary}", [Step(f"disk faults {summary}", "release", f"-R ^disk_sweep_({tests})$", alone)])


def stop_sweep(summary, test):
    """Half of tests/integration/peers/sweep/stop_order.sh. It runs several cells at a time."""
    return Part(55, f"the sweep of stop orders: {summary}", [Step(summary, "release", f"-R ^stop_order_{test}$", alone)])


def planted(number, *others):
    step = Step(f"planted bugs {number}", "planted", f"-R ^({'|'.join([f'planted_all_{number}', *others])})$", alone)
    return Part(35, "the random suites hunt a third of the planted bugs", [step])


PARTS = {
    "cluster": integration(35, "failover, commands, copies, the library, TLS", ["cli", "cluster", "copies", "library", "tls"], half_wait),
    "peers": integration(10, "hosts that form, join and grow a cluster, in network namespaces", ["peers"], half_wait),
    "hosts-1": stop_sweep("the first host is shut down", "clean"),
    "hosts-2": stop_sweep("the first host is killed; hosts that stop together; five hosts", "other"),
    "hosts-3": Part(10, "the sweep of disk states at boot", [Step("disk states", "release", "-R ^disk_states$", alone)]),
    "overload": integration(30, "full links, disks and CPUs under every kind of load", ["overload"], alone),
    "faults": integration(15, "full and corrupt disks; the checks of catena-chaos", ["chaos", "disks", "salvage"], half_wait),
    "disks-1": disk_sweep(30, "on one of three hosts, before a start", "one_start"),
    "disks-2": disk_sweep(45, "on one of three hosts, while it runs", "one_running"),
    "disks-3": disk_sweep(35, "on all three hosts, before a start", "all_start"),
    "disks-4": disk_sweep(50, "on all three hosts, while they run", "all_running"),
    "disks-5": disk_sweep(50, "on the only host; samples on btrfs and XFS", "only_start|only_running|btrfs|xfs"),
    "s3": integration(38, "all S3 clients; the sweep of rules; the gateway under load and while nodes are killed", ["s3"], few_wait),
    "mount": integration(35, "real programs, failures and random trees on mounts", ["mount"], few_wait),
    "containers": integration(30, "the container image, the Compose files and the Helm chart", ["containers"], alone, "containers"),
    "releases": integration(25, "Debian packages, benchmarks, upgrades from every release", ["release"], few_wait, "bench"),
    "systems": platform(20, "the units under systemd; tools/quickstart on Debian 13", "systemd|debian_13"),
    "newest": platform(20, "unit tests with the newest gcc, RocksDB and nng", "newest"),
    "arm64": platform(40, "unit tests for arm64 under qemu-user", "arm64"),
    "sim": Part(40, "an hour of simulated clusters; determinism across compilers", [Step("simulator", "release", "-L ^long$ -R ^sim_")]),
    "models": Part(20, "exhaustive models and scenarios with larger bounds", [
        Step("large models and scenarios", "release", "-L ^long$ -L ^(model|scenario)$"),
        Step("models under the address sanitizer", "asan", "-L ^model$ -LE ^long$"),
    ]),
    "asan": Part(35, "slow suites and real processes under the address sanitizer", [
        Step("slow suites under the address sanitizer", "asan", f"-R {SLOW_ASAN}"),
        Step("long unit tests under the address sanitizer", "asan", "-L ^unit$ -L ^long$"),
        Step("real processes under the address sanitizer", "asan", "-L ^integration$ -LE ^long$"),
    ]),
    "tsan": Part(45, "slow suites and real processes under the thread sanitizer", [
        Step("slow suites under the thread sanitizer", "tsan", f"-R {SLOW_TSAN}"),
        Step("long unit tests under the thread sanitizer", "tsan", "-L ^threaded$ -L ^long$"),
        Step("real processes under the thread sanitizer", "tsan", "-L ^integration$ -LE ^(long|threaded)$"),
    ]),
    "clang": Part(35, "unit tests as clang optimizes them; libFuzzer; the static analyzer; headers", [
        Step("clang", "clang", "-L ^(unit|fuzz)$ -LE ^long$", compiles_everything=True),
        Step("libFuzzer and slow style checks", "release", "-R ^(libfuzzer|style_lint_analyzer|style_headers_alone)$", alone),
    ]),
    "planted-1": planted(1, "planted_quick", "long_parts"),
    "planted-2": planted(2),
    "planted-3": planted(3),
    "planted-chaos": Part(45, "catena-chaos has to notice bugs that are planted in real processes", [
        Step("planted bugs in real processes", "planted", "-R ^planted_chaos_", all_three),
    ]),
    "bank": Part(48, "transactions and snapshots under pairs of faults, and during splits", [
        Step("the bank under faults", "release", "-R ^chaos_bank_", few_wait),
    ]),
    "coding": Part(55, "erasure coding: lost holders, operations, bad input, and pairs of faults", [
        Step("long tests of coding", "release", "-L ^long$ -L ^coding$", few_wait),
        Step("coding under faults", "release", "-R ^chaos_coding_", few_wait),
    ]),
    "soak-1": soak(1),
    "soak-2": soak(2),
    "soak-3": soak(3),
}
