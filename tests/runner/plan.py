"""What tests/run runs: the steps of each of its modes, and what the release tier takes from each part of --long."""

from collections.abc import Callable
from dataclasses import dataclass, replace


def none_wait(cores):
    return cores


@dataclass(frozen=True)
class Step:
    """One run of ctest in the tree of one CMake preset. Only the programs that its tests name are built."""

    title: str
    preset: str
    selection: str  # options of ctest, separated by spaces
    parallel: Callable[[int], int] = none_wait  # how many tests run at a time
    compiles_everything: bool = False  # every source file, to get this compiler's warnings
    sample: int | None = None  # in the release tier: only this many of the tests, chosen by the seed


@dataclass(frozen=True)
class Part:
    """Steps of --long that take less than an hour on two cores. The minutes leave out the build that parts share."""

    minutes: int
    summary: str
    steps: list[Step]
    release: list[Step]  # a few minutes of it: some of its tests, and short versions from tests/integration/sampled
    packages: tuple[str, ...] = ()  # sections of tools/packages, besides "test"


def few_wait(cores):
    return cores + 1


def half_wait(cores):
    return cores * 2


def most_wait(cores):
    return cores * 3


def alone(cores):
    """Nothing is built meanwhile either."""
    return 1


def all_three(cores):
    return 3


# The slowest tests under each sanitizer. Only --long runs them there.
SLOW_ASAN = (
    "^(test_kv_(.*journal|outdated|divided|full_disk|torn|values_(collect|counts))|test_(cl|raft)_random"
    "|cm_(command|jobs|keys|moves|old_copies|patience|walk)|base_map|gw_lifecycle_scan|placement_rebalance"
    "|chain_(catch_up|difference|jobs|join_disks|multi_faults|multipart|quota|random|sums)"
    "|chain_(join|locks|old_copies|reconfigure)|cm_(bucket_snapshots|placement|publish)"
    "|test_(codec|rebuild|directory_lock|kv_journal_held)|sim_check_linear|sim_seed_.+)$"
)
SLOW_TSAN = (
    "^test_(frame|secure|transport_tls|client_(multipart|objects)|rebuild)$"
    "|^test_kv_(outdated|divided|full_disk|torn|journal|journal_held|values_(collect|counts)"
    "|(ranges|rebuild|rocksdb|rotten|values|values_crash)_journal)$"
)

# The default run has 12 minutes with its build, which takes about half of them. So it leaves the slowest checks and
# suites to --rest, and names its tests of real processes: one or two for each subject.
SLOW = (
    "^(style_(lint_.*|format|planted|self_test)|runner|long_parts|model_.*|plan_(enumerate|walk)|sim_worlds_.*"
    "|cm_(publish|walk)|chain_random|test_(cl_random|recovery|directory_lock)"
    "|test_kv_(.*_journal|divided|full_disk|outdated|ranges|torn|values_(collect|counts)))$"
)
FIRST_PROCESSES = (
    "^(chaos|any_replica|grow_drain|peers_form|manual_readme|library|cli|versions|tls|coding_basic|mount"
    "|s3_(buckets|features|atomic|sweep)|admin_api|full_disk|scrub|recovery_alone|salvage_cluster)$"
)
MEASURING = "^(must_show_race|overload_sample)$"  # they need an idle machine
IN_PROCESS = "-LE ^(integration|long|fuzz)$"
PROCESSES = "-L ^integration$ -LE ^long$"

QUICK = [Step("style and unit", "release", f"-L ^(style|unit)$ -LE ^long$ -E {SLOW}", few_wait)]

# Real processes come first, because they mostly wait: the programs of the other tests are built meanwhile.
DEFAULT = [
    Step("real processes", "release", f"{PROCESSES} -R {FIRST_PROCESSES}", most_wait),
    Step("style, unit, scenario and simulation", "release", f"{IN_PROCESS} -E {SLOW}", half_wait),
]

# With the default run, every test of the release tree that is not long.
SLOWER = [
    Step("more real processes", "release", f"{PROCESSES} -E {FIRST_PROCESSES}|{MEASURING}", most_wait),
    Step("real processes on an idle machine", "release", f"{PROCESSES} -R {MEASURING}", alone),
    Step("linters, models and slower suites", "release", f"{IN_PROCESS} -R {SLOW}", few_wait, compiles_everything=True),
]

# Two more trees serve a second compiler and three sanitizers. Fuzz targets run where the address sanitizer watches them.
# Models do not: they allocate from their own heaps, of which it sees little. The last tree is the one whose tests wait
# least, because nothing is left to build meanwhile.
SANITIZERS = [
    Step("thread sanitizer", "tsan", f"-L ^(threaded|warnings)$ -LE ^long$ -E {SLOW_TSAN}", lambda cores: cores * 4),
    Step("address and undefined-behaviour sanitizers", "asan", f"-LE ^(style|integration|long|model)$ -E {SLOW_ASAN}", few_wait),
]

SOAK = "chaos_(pairs|bank|campaign_[0-9])|mount_model_long"
SOAKS = f"{SOAK}|chaos_coding_.*"


def named(tests, parallel, preset="release"):
    """For the release tier: these tests, always."""
    return Step("", preset, f"-R ^({tests})$", parallel)


def some(count, step, leaving_out=None):
    """For the release tier: this many tests of the step."""
    return replace(step, sample=count, selection=step.selection + (f" -E ^({leaving_out})$" if leaving_out else ""))


def long_tests(folders, parallel):
    """The long tests of these folders of tests/integration."""
    return Step(f"long tests of {folders.replace('|', ', ')}", "release", f"-L ^long$ -L ^({folders})$", parallel)


def integration(minutes, summary, step, release, packages=()):
    """The soak tests have parts of their own."""
    return Part(minutes, summary, [some(None, step, SOAKS)], release, packages)


def platform(minutes, summary, tests, for_release):
    """Tests of tests/integration/platforms. They build trees of their own, on all cores."""
    step = Step(summary, "release", f"-R ^platform_({tests})$", alone)
    return Part(minutes, summary, [step], [named(f"platform_{for_release}", alone)], ("platforms",))


def disk_sweep(minutes, summary, tests, for_release):
    """Tests of tests/integration/disks/sweep. Each runs several cells at a time."""
    step = Step(f"disk faults {summary}", "release", f"-R ^disk_sweep_({tests})$", alone)
    return Part(minutes, f"the disk fault sweep: {summary}", [step], [named(f"disk_sweep_({for_release})_sampled", alone)])


def host_sweep(minutes, summary, *tests):
    """Tests of tests/integration/peers/sweep. Each runs several cells at a time."""
    choice = "|".join(tests)
    return Part(minutes, summary, [Step(summary, "release", f"-R ^({choice})$", alone)], [named(f"({choice})_sampled", alone)])


def sanitizer(minutes, preset, name, slow, unit_label, process_labels):
    suites = Step(f"slow suites under the {name}", preset, f"-R {slow}")
    units = Step(f"long unit tests under the {name}", preset, f"-L ^{unit_label}$ -L ^long$")
    processes = Step(f"real processes under the {name}", preset, f"-L ^integration$ -LE ^({process_labels})$", half_wait)
    # Those that are left out build an earlier release, or take many minutes under a sanitizer.
    release = [some(4, suites), some(4, processes, "released_.*|key_policies.*|install|s3_(protocol|gateway|clients.*)|cli(_files)?|tree_roundtrip")]
    return Part(minutes, f"slow suites and real processes under the {name}", [suites, units, processes], release)


CLUSTER = long_tests("cli|cluster|copies|library|tls", half_wait)
PEERS = long_tests("peers", half_wait)
MANUAL = long_tests("manual", half_wait)
FAULTS = long_tests("chaos|disks|endurance|salvage", half_wait)
S3 = long_tests("s3", few_wait)
MOUNT = long_tests("mount", few_wait)
CODING = long_tests("coding", few_wait)
MODELS = Step("large models and scenarios", "release", "-L ^long$ -L ^(model|scenario)$")
CLANG = Step("clang", "clang", "-L ^(unit|fuzz)$ -LE ^long$", compiles_everything=True)

# The samples of the release tier leave out the tests that take more than about five minutes each.
PARTS = {
    "cluster": integration(26, "failover, commands, copies, the library, TLS", CLUSTER, [
        named("copy_sweep_sampled_[0-9]|cli_mirror_sites_events", half_wait),
        some(13, CLUSTER, "copy_sweep_all|versions_million|tree_roundtrip_full|cli_import_servers|library_many_forks|busy_restart"),
    ]),
    "peers": integration(5, "hosts that form, join and grow a cluster, in network namespaces", PEERS, [some(5, PEERS)]),
    "manual": integration(2, "the procedures of the manual, as they are printed", MANUAL, [MANUAL]),
    "hosts-1": host_sweep(36, "the sweep of stop orders", "stop_order_clean", "stop_order_other"),
    "hosts-2": host_sweep(6, "the sweep of disk states at boot, also under the systemd units", "disk_states", "disk_states_units"),
    "overload": Part(25, "full links, disks and CPUs under every kind of load",
                     [some(None, long_tests("overload", alone), "overload_(lasting|clients)")], [named("overload_sampled", alone)], ()),
    "overload-lasting": Part(28, "minutes of overload by real applications",
                             [Step("long cells", "release", "-R ^overload_lasting$", alone)], [named("overload_lasting_sampled", alone)], ()),
    "overload-clients": Part(20, "real S3 clients with their default timeouts, on slow links",
                             [Step("sweep of clients", "release", "-R ^overload_clients$", alone)], [named("overload_clients_sampled", alone)], ()),
    "faults": integration(21, "full and corrupt disks; the checks of catena-chaos; a short endurance run", FAULTS, [
        some(10, FAULTS, f"{SOAKS}|endurance"),
    ]),
    "disks-1": disk_sweep(29, "on all three hosts, before a start", "all_start", "all"),
    "disks-2": disk_sweep(33, "on all three hosts, while they run", "all_running", "all"),
    "disks-3": disk_sweep(32, "on the only host; samples on btrfs and XFS", "only_start|only_running|btrfs|xfs", "only|btrfs|xfs"),
    "disks-4": disk_sweep(26, "on the survivors, while a replica is rebuilt", "rebuild_[12]", "rebuild"),
    "disks-5": disk_sweep(23, "on the survivors, while a host is down", "down_[12]", "down"),
    "disks-6": disk_sweep(28, "with 4+2, while a disk is rebuilt", "coded_rebuild_[12]", "coded_rebuild"),
    "disks-7": disk_sweep(28, "with 4+2, while a host is down", "coded_down_[12]", "coded_down"),
    "s3": integration(27, "all S3 clients; the sweep of rules; the gateway under load and while nodes are killed", S3, [
        named("s3_sweep_sampled_[0-9]", few_wait),
        some(6, S3, "s3_(sweep_all|clients_all|memory|many_uploads|copy_5gb|atomic_long|terraform)|console|sts_iceberg"),
    ]),
    "mount": integration(33, "real programs, failures and random trees on mounts", MOUNT, [
        named("tree_model_sampled", few_wait),
        some(2, MOUNT, f"{SOAKS}|mount_(programs|times)|tree_model_many"),
    ]),
    "containers": integration(9, "the container image, the Compose files and the Helm chart", long_tests("containers", alone), [
        named("container_(run|compose_three_containers|chart_values)", alone),
    ], ("containers",)),
    "kubernetes": integration(30, "the Helm chart in a real Kubernetes, under load", long_tests("kubernetes", alone), [
        named("kubernetes_sampled", alone),
    ]),
    "releases": integration(13, "what a release consists of, benchmarks, upgrades from every release", long_tests("release", few_wait), [
        named("packages|release_artifacts", alone),
        Step("", "release", "-L ^long$ -R ^released_cluster_", few_wait, sample=1),
        Step("", "release", "-L ^long$ -R ^bench_(mixed|transactions|shapes|coding)$", few_wait, sample=1),
    ], ("bench", "release", "platforms", "containers")),
    "systems": platform(8, "the units under systemd; tools/quickstart on Debian 13", "systemd|debian_13", "systemd"),
    "newest": platform(10, "unit tests with the newest gcc, RocksDB and nng", "newest", "newest_sampled"),
    "arm64": platform(17, "unit tests for arm64 under qemu-user", "arm64", "arm64_sampled"),
    "sim": Part(15, "ten minutes of simulated clusters; determinism across compilers", [
        Step("simulator", "release", "-L ^long$ -LE ^sampled$ -R ^sim_"),
    ], [named("sim_(corrupt_)?sampled", none_wait)]),
    "models": Part(20, "exhaustive models and scenarios with larger bounds", [
        MODELS,
        Step("models under the address sanitizer", "asan", "-L ^model$ -LE ^long$"),
    ], [some(4, MODELS, "model_long_.*")]),
    "asan": sanitizer(35, "asan", "address sanitizer", SLOW_ASAN, "unit", "long"),
    "tsan": sanitizer(45, "tsan", "thread sanitizer", SLOW_TSAN, "threaded", "long|threaded"),
    "clang": Part(28, "unit tests as clang optimizes them; libFuzzer; the static analyzer; headers", [
        CLANG,
        Step("libFuzzer and slow style checks", "release", "-R ^(libfuzzer|style_lint_analyzer|style_headers_alone)$", alone),
    ], [some(20, CLANG), named("style_headers_alone", none_wait)]),
    "planted": Part(4, "some test has to notice each planted bug", [
        Step("planted bugs", "planted", "-R ^(planted_(quick|model_.*|sim_.*)|long_parts)$", alone),
    ], [named("planted_sampled|long_parts", alone, "planted")]),
    "planted-chaos": Part(21, "catena-chaos has to notice bugs that are planted in real processes", [
        Step("planted bugs in real processes", "planted", "-R ^planted_chaos_all_", half_wait),
    ], [named("planted_chaos_sampled_[0-9]", all_three, "planted")]),
    "coding": Part(24, "erasure coding: lost holders, operations, bad input, and pairs of faults", [
        CODING,
        Step("coding under faults", "release", "-R ^chaos_coding_ -LE ^sampled$", few_wait),
    ], [named("chaos_coding_sampled", few_wait), some(7, CODING, "coding_(old_clients|released_store)")]),
    "soak": Part(37, "catena-chaos with pairs of faults and of events; random operations on mounts", [
        Step("soak", "release", f"-R ^({SOAK})$", all_three),
    ], [named("(chaos_(pairs|bank|campaign)|mount_model)_sampled", all_three)]),
}
