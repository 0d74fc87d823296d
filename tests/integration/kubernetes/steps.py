#!/usr/bin/env python3
"""steps.py [STEP...]: what an operator does to the chart, and what happens to it, under load (README.md)."""

import sys
import time
from dataclasses import dataclass
from pathlib import Path

sys.dont_write_bytecode = True
sys.path[:0] = [str(folder / "lib") for folder in Path(__file__).resolve().parents[1:3]]
import manual_blocks  # noqa: E402
from release import CLUSTER, GUIDE, Release, blocks_run, is_ready, until  # noqa: E402

STEPS = {}


@dataclass
class Step:
    action: object
    namespace: str
    title: str
    is_outage: bool  # requests may fail; in any other step, one failed request fails the test
    is_first: bool  # it installs the release, so the load starts afterwards


def step(namespace, title, is_outage=False, is_first=False):
    def register(action):
        STEPS[action.__name__] = Step(action, namespace, title, is_outage, is_first)
        return action

    return register


def install_as_printed(release, version):
    release.check_out(version)
    assert release.guide("install").count(release.secret()) == 1, "the guide does not print the key's secret"


def uids(release):
    return {name: pod["metadata"]["uid"] for name, pod in release.pods().items()}


def await_replacement(release, before):
    until("the pods are replaced", lambda: not set(before.values()) & set(uids(release).values()))


# ---- an upgrade ----


@step("old", "install the last release", is_first=True)
def install_released(release):
    install_as_printed(release, "released")


@step("old", "upgrade the chart and the image")
def upgrade(release):
    release.check_out("current")
    release.guide("upgrade")
    assert {pod["spec"]["containers"][0]["image"] for pod in release.pods().values()} == {"localhost/catena:current"}


# ---- three pods ----


@step("main", "install three pods", is_first=True)
def install(release):
    install_as_printed(release, "current")
    assert release.status()["write_floor"] == 2


@step("main", "`helm test`")
def helm_test(release):
    release.guide("test")
    assert "helm-test" not in release.sh("kubectl exec catena-0 -- catena ls"), "the test leaves its bucket"
    secret = release.get("secret catena")["data"]["root-secret"]
    patch = """kubectl patch secret catena -p '{"data": {"root-secret": "%s"}}'"""
    release.sh(patch % "bm90LXRoZS1yb290LXNlY3JldA==")
    release.guide("test", fails=True)
    release.sh(patch % secret)
    assert "SignatureDoesNotMatch" in release.sh("kubectl logs catena-test")


@step("main", "delete the leader's pod")
def delete_pod(release):
    release.sh(f"kubectl delete pod {release.leader()}")


@step("main", "delete all pods", is_outage=True)
def delete_all_pods(release):
    release.sh("kubectl delete pod catena-0 catena-1 catena-2")


@step("main", "drain two nodes, one after the other")
def drain(release):
    first, second = release.node_of("catena-1"), release.node_of("catena-2")
    release.guide("drain", NODE=first)
    refusal = release.sh(f"kubectl drain {second} --ignore-daemonsets --timeout 3s", fails=True)
    assert "disruption budget" in refusal, refusal
    release.guide("test", fails=True)
    assert "catena-0." in (log := release.sh("kubectl logs catena-test")) and "PUT" not in log, log
    release.sh(f"kubectl uncordon {first} {second}")
    release.await_health()
    release.guide("drain", NODE=second)
    release.sh(f"kubectl uncordon {second}")


def kill_node_of(release, pod):
    """Returns the node's number when the other pods serve every request."""
    number = release.node_of(pod).removeprefix("n")
    release.sh(f"{CLUSTER} kill-node {number}")
    until("Kubernetes notices the dead node", lambda: not is_ready(release.pods()[pod]))
    release.load.await_successes()
    return number


@step("main", "kill the leader's node, and start it again", is_outage=True)
def kill_node(release):
    release.sh(f"{CLUSTER} start-node {kill_node_of(release, release.leader())}")


@step("main", "lose a node, and replace its pod on another", is_outage=True)
def lose_node(release):
    number = kill_node_of(release, "catena-1")
    failures = len(release.load.failures)
    release.guide("replace-node", CLAIMS="data-0-catena-1", POD="catena-1")
    release.await_health()
    assert release.node_of("catena-1") != f"n{number}"
    assert not release.load.failures[failures:], "requests failed during the repair"
    release.sh(f"{CLUSTER} start-node {number}")  # later steps need four nodes
    release.sh(f"kubectl wait --for condition=Ready node/n{number} --timeout 5m")


def replace_volume(release, pod, volume):
    claim = f"data-{volume}-{pod}"
    before = release.get(f"pvc {claim}")["spec"]["volumeName"]
    release.guide("replace-volume", CLAIM=claim, POD=pod)
    release.await_health()
    assert release.get(f"pvc {claim}")["spec"]["volumeName"] != before


@step("main", "lose the volume of the first pod")
def lose_volume(release):
    replace_volume(release, "catena-0", 0)


def add_fourth_pod(release):
    release.edit_values(hosts=4)
    release.guide("upgrade")


@step("main", "grow from three pods to four")
def scale_up(release):
    before = uids(release)
    add_fourth_pod(release)
    assert before.items() < uids(release).items(), "adding a pod has restarted another"


def remove_fourth_pod(release):
    """Leaves its claim, and returns the id of its node."""
    (node,) = release.ids("nodes", "catena-3")
    release.guide("drain-pod")
    release.edit_values(hosts=3)
    release.guide("scale-down")
    release.guide("remove-node", ID=node)
    return node


def start_on_old_claim(release):
    """The pod's log and its health check name the remedies."""
    node = remove_fourth_pod(release)
    release.await_health()
    release.edit_values(hosts=4)
    release.sh("helm upgrade catena tools/packaging/helm/catena -f values.yaml")
    event = "event=halted err=WRONG_DISK text=.*new volume claim.*node-undrain"
    until("the log has the remedy", lambda: release.attempt(f"kubectl logs catena-3 | grep -c '{event}'")[0] == 0)
    until("the health check has it", lambda: "node-undrain" in release.guide("why-not-ready", fails=True, POD="catena-3"))
    return node


@step("main", "shrink, grow onto the old claim, and take its node back")
def take_back(release):
    release.guide("take-back", ID=start_on_old_claim(release))


@step("main", "the same, but replace the claim")
def replace_old_claim(release):
    start_on_old_claim(release)
    replace_volume(release, "catena-3", 0)


@step("main", "shrink from four pods to three")
def scale_down(release):
    remove_fourth_pod(release)
    release.guide("delete-claim", CLAIM="data-0-catena-3")


@step("main", "uninstall, and install again", is_outage=True)
def reinstall(release):
    cluster = release.status()["cluster"]
    release.guide("uninstall")
    until("the pods are gone", lambda: not release.pods())
    install_as_printed(release, "current")
    assert release.status()["cluster"] == cluster


# ---- from one pod, with two volumes in each, over HTTPS ----


@step("small", "install one pod with two volumes and HTTPS", is_first=True)
def install_one_pod(release):
    release.sh("openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=s3.test -keyout tls.key -out tls.crt")
    release.sh("kubectl create secret tls s3 --cert tls.crt --key tls.key")
    release.saved["has_certificate"] = True
    release.saved["values"] = {
        "hosts": 1,
        "volumes": {"count": 2, "size": "500Gi", "storageClass": "local-disks"},
        "extraVolumes": [{"name": "tls", "secret": {"secretName": "s3"}}],
        "extraVolumeMounts": [{"name": "tls", "mountPath": "/tls"}],
        "extraEnv": [
            {"name": "CATENA_GATEWAY_OPTIONS", "value": "tls-cert=/tls/tls.crt tls-key=/tls/tls.key"},
            {"name": "CATENA_ALLOW_SAME_DISK", "value": "1"},  # all volumes are directories of one disk
        ],
    }
    install_as_printed(release, "current")
    release.guide("test")


@step("small", "grow from one pod to three")
def grow(release):
    release.edit_values(hosts=3)
    assert "set write-floor 2" in release.guide("upgrade"), "Helm's notes do not mention the write floor"
    release.await_health()
    release.guide("write-floor")
    assert release.status()["write_floor"] == 2
    assert "write-floor" not in release.guide("upgrade")


@step("small", "lose one of a pod's two volumes")
def lose_one_of_two_volumes(release):
    replace_volume(release, "catena-1", 0)


@step("small", "restart all pods, one at a time")
def restart(release):
    before = uids(release)
    release.guide("restart")
    await_replacement(release, before)


# ---- the run ----


def run(name, is_last_of_release):
    """Returns the step's row of the table. Its time ends when the cluster is healthy."""
    current = STEPS[name]
    release = Release(current.namespace)
    print(f"{time.strftime('%T')} {name}", flush=True)
    try:
        if current.is_first:
            release.create_namespace()
        else:
            release.start_load()
        began = time.monotonic()
        current.action(release)
        release.await_health()
        seconds = time.monotonic() - began
        if current.is_first:
            release.start_load()
        load = release.load
        load.await_successes()
        load.stop()
        load.verify(load.objects if is_last_of_release else load.changed)
        print("".join(f"    {text}\n" for _, text in load.failures[:3] + load.failures[3:][-2:]), end="")
        assert current.is_outage or not load.failures, f"{len(load.failures)} requests failed"
    except Exception:
        release.describe()
        raise
    finally:
        release.save()
    if is_last_of_release:
        print(f"    {len(load.objects)} keys were read back")
        release.sh(f"kubectl delete namespace {release.namespace} --wait=false")
    kept = sum(is_kept for is_kept, _ in load.failures)
    figures = (f"{seconds:.0f}", len(load.durations), kept, len(load.failures) - kept, f"{max(load.durations):.1f}")
    return "| " + " | ".join(map(str, (current.title, *figures))) + " |"


def main(names):
    if unknown := set(names) - set(STEPS):
        sys.exit(f"there is no step {', '.join(unknown)}; there are {', '.join(STEPS)}")
    last_steps = {current.namespace: name for name, current in STEPS.items()}.values()
    table = ["| step | seconds | requests | failed, kept connections | failed, fresh connections | longest, s |", "|---|--:|--:|--:|--:|--:|"]
    try:
        for name in names or STEPS:
            table.append(run(name, name in last_steps))
    finally:
        print("\n".join(table), flush=True)
    left_out = {block.name for block in manual_blocks.blocks_of(GUIDE) if block.name} - blocks_run
    assert names or not left_out, f"no step runs these blocks of {GUIDE}: {left_out}"


if __name__ == "__main__":
    main(sys.argv[1:])
