"""One release of the chart, in a namespace of its own, and the shell in which the guide's commands run."""

import base64
import functools
import json
import os
import subprocess
from pathlib import Path

import manual_blocks
import waiting
from load import Load

GUIDE = "docs/guides/containers.md"
WORK = Path(os.environ["WORK"])
CLUSTER = Path(__file__).with_name("cluster.sh")
COMMAND_SECONDS = 600
blocks_run = set()
until = functools.partial(waiting.until, seconds=420, pause=2)


def is_ready(pod):
    conditions = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class Release:
    """Its directory keeps the values and the expected objects, so that steps can be run one by one."""

    def __init__(self, namespace):
        self.namespace = namespace
        self.directory = WORK / "state" / "releases" / namespace
        self.directory.mkdir(parents=True, exist_ok=True)
        self.environment = os.environ | {"KUBECONFIG": str(self.directory / "kubeconfig")}
        self.file = self.directory / "release.json"
        self.saved = json.loads(self.file.read_text()) if self.file.exists() else {"values": {}, "objects": {}}
        self.load = None

    def save(self):
        self.file.write_text(json.dumps(self.saved))

    # ---- commands ----

    def attempt(self, command):
        done = subprocess.run(
            ["bash", "-o", "pipefail", "-c", command], cwd=self.directory, env=self.environment, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=COMMAND_SECONDS, check=False,
        )
        return done.returncode, done.stdout

    def sh(self, command, fails=False):
        status, output = self.attempt(command)
        assert (status != 0) == fails, f"exit status {status}: {command}\n{output}"
        return output

    def guide(self, name, fails=False, **placeholders):
        """Runs a block of the guide as it is printed. With `fails`, its last command has to fail."""
        blocks_run.add(name)
        *first, last = [command for command, _ in manual_blocks.commands(manual_blocks.printed(GUIDE, name, **placeholders))]
        return "".join(self.sh(command) for command in first) + self.sh(last, fails)

    def get(self, what):
        return json.loads(self.sh(f"kubectl get {what} -o json"))

    # ---- the release ----

    def create_namespace(self):
        self.sh(f"install -m 600 {os.environ['KUBECONFIG']} kubeconfig")
        self.sh(f"kubectl config set-context --current --namespace {self.namespace}")
        self.sh(f"kubectl create namespace {self.namespace}")
        self.sh(f"kubectl label namespace {self.namespace} pod-security.kubernetes.io/enforce=restricted")

    def check_out(self, version):
        """The chart and the image of "released" or "current"."""
        source = WORK / "released" if version == "released" else manual_blocks.REPOSITORY
        self.sh(f"ln -sfn {source}/tools tools")
        self.saved["version"] = version
        self.edit_values(**({} if version == "released" else {"testImage": "localhost/curl:1"}))

    def edit_values(self, **values):
        """The guide's values.yaml, in which these values replace or follow those that it has."""
        self.saved["values"] |= values
        blocks_run.add("values")
        printed = manual_blocks.printed(GUIDE, "values", REGISTRY="localhost", VERSION=self.saved["version"])
        lines = [line for line in printed.splitlines() if line.split(":")[0] not in self.saved["values"]]
        lines += [f"{name}: {json.dumps(value)}" for name, value in self.saved["values"].items()]
        (self.directory / "values.yaml").write_text("\n".join(lines) + "\n")

    def secret(self):
        return base64.b64decode(self.get("secret catena")["data"]["key-app"]).decode()

    def start_load(self):
        scheme = "https" if self.saved.get("has_certificate") else "http"
        self.load = Load(f"{scheme}://catena.{self.namespace}:8333", self.secret(), self.saved["objects"])
        self.load.await_successes()

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in self.get("pods -l app.kubernetes.io/name=catena")["items"]}

    def node_of(self, pod):
        return self.pods()[pod]["spec"]["nodeName"]

    def status(self, pod="catena-0"):
        return json.loads(self.sh(f"kubectl exec {pod} -- catena status --json 2>/dev/null"))

    def ids(self, kind, pod):
        """Of the "nodes" or "masters" at this pod's name."""
        return [server["id"] for server in self.status()[kind] if server["address"].startswith(f"{pod}.")]

    def leader(self):
        (address,) = (master["address"] for master in self.status()["masters"] if master["is_leader"])
        return address.split(".")[0]

    def is_healthy(self):
        hosts = self.saved["values"].get("hosts", 3)
        nodes = hosts * self.saved["values"].get("volumes", {}).get("count", 1)
        pods = self.pods().values()
        if len(pods) != hosts or not all(map(is_ready, pods)):
            return False
        failed, output = self.attempt("kubectl exec catena-0 -- catena status --check --json 2>/dev/null")
        status = {} if failed else json.loads(output)
        return (
            not failed
            and len(status["masters"]) == min(hosts, 3)
            and len(status["nodes"]) == nodes
            and all(chain["replicas"] == min(nodes, 3) for chain in status["chains"])
            and not any(self.attempt(f"kubectl exec catena-{i} -- catena health replicated")[0] for i in range(hosts))
        )

    def await_health(self):
        until("every pod is ready, and the cluster is healthy with just their nodes", self.is_healthy)

    def describe(self):
        """For a failure."""
        commands = ["kubectl get nodes,pods,pvc -o wide", "kubectl events | tail -n 20", "kubectl logs catena-test"]
        for pod in self.pods():
            commands += [f"kubectl logs {pod} >{pod}.log; tail -n 8 {pod}.log", f"kubectl exec {pod} -- catena health started"]
        for command in [*commands, "kubectl exec catena-0 -- catena status"]:
            print(f"$ {command}\n{self.attempt(f'timeout 20 bash -c {json.dumps(command)}')[1]}")
