"""Runs the pods of one namespace with Podman, in place of the scheduler, the kubelet and the cluster's DNS.

    pod_runner.py API_URL NAMESPACE DIRECTORY

It applies a pod's arguments, variables, volumes, user, HTTP probes and grace period. It restarts nothing: a container that
exits, or fails its liveness probe, is recorded as "failed". These files in DIRECTORY connect it to the test:

    events      gets a line "EVENT POD" for each of started, ready, unready, stopping and failed
    hold-POD    while it exists, that pod is not started
    claims/     has a directory for each volume claim
"""

import base64
import itertools
import json
import os
import re
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

API, NAMESPACE, DIRECTORY = sys.argv[1], sys.argv[2], Path(sys.argv[3])
POLL_SECONDS = 0.5
# As in Kubernetes, a replaced pod gets a new address.
ADDRESSES = (f"192.0.2.{number}" for number in itertools.count(10))


def api(path, method="GET", body=None):
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    data = json.dumps(body).encode() if body else None
    request = urllib.request.Request(f"{API}/api/v1/namespaces/{NAMESPACE}/{path}", data, {"Content-Type": content_type}, method=method)
    with urllib.request.urlopen(request, timeout=60) as response:
        return json.load(response)


def podman(*arguments):
    return subprocess.run(["podman", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def secret(name):
    return {key: base64.b64decode(value).decode() for key, value in api(f"secrets/{name}")["data"].items()}


class Pod(threading.Thread):
    """One pod, from its scheduling to its deletion."""

    def __init__(self, manifest):
        super().__init__(name=manifest["metadata"]["name"], daemon=True)
        self.manifest = manifest
        self.spec = manifest["spec"]
        (self.container,) = self.spec["containers"]
        self.address = next(ADDRESSES)
        self.deleted = threading.Event()

    def record(self, event):
        with (DIRECTORY / "events").open("a") as events:
            events.write(f"{event} {self.name}\n")

    def environment(self):
        values = {}
        for variable in self.container["env"]:
            source = variable.get("valueFrom", {})
            if "fieldRef" in source:
                section, field = source["fieldRef"]["fieldPath"].split(".")
                value = self.manifest[section][field]
            elif "secretKeyRef" in source:
                value = secret(source["secretKeyRef"]["name"])[source["secretKeyRef"]["key"]]
            else:
                value = re.sub(r"\$\((\w+)\)", lambda match: values[match[1]], variable["value"])
            values[variable["name"]] = value
        return values

    def prepare_volume(self, name):
        (volume,) = (volume for volume in self.spec["volumes"] if volume["name"] == name)
        if "secret" in volume:
            path = DIRECTORY / "secrets" / self.manifest["metadata"]["uid"] / name
            (path / "..data").mkdir(parents=True)
            for key, value in secret(volume["secret"]["secretName"]).items():
                (path / key).symlink_to(f"..data/{key}")
                (path / key).write_text(value)
                (path / key).chmod(volume["secret"]["defaultMode"])
        else:
            path = DIRECTORY / "claims" / volume["persistentVolumeClaim"]["claimName"]
            (path / "lost+found").mkdir(parents=True, exist_ok=True)
            # The worst case of fsGroup: every file changes at every mount.
            subprocess.run(["chmod", "-R", "g+rwX", path], check=True)
            path.chmod(0o2775)
        subprocess.run(["chgrp", "-R", str(self.spec["securityContext"]["fsGroup"]), path], check=True)
        return path

    def start_container(self):
        user, limits = self.spec["securityContext"], self.container["securityContext"]
        options = [
            f"--name={self.name}", f"--hostname={self.name}", "--network=pods", f"--ip={self.address}",
            f"--user={user['runAsUser']}:{user['runAsGroup']}", f"--group-add={user['fsGroup']}",
            f"--read-only={limits['readOnlyRootFilesystem']}", "--read-only-tmpfs=false",
            f"--cap-drop={','.join(limits['capabilities']['drop'])}", "--image-volume=ignore", "--no-healthcheck", "--pull=never",
        ]
        if api(f"services/{self.spec['subdomain']}")["spec"].get("publishNotReadyAddresses"):
            options.append(f"--network-alias={self.name}.{self.spec['subdomain']}.{NAMESPACE}.svc")
        options += [f"--env={name}={value}" for name, value in self.environment().items()]
        for mount in self.container["volumeMounts"]:
            options.append(f"--volume={self.prepare_volume(mount['name'])}:{mount['mountPath']}:{'ro' if mount.get('readOnly') else 'rw'}")
        podman("run", "--detach", *options, self.container["image"], *self.container["args"])

    def passes(self, probe):
        (port,) = (port["containerPort"] for port in self.container["ports"] if port["name"] == probe["httpGet"]["port"])
        try:
            with urllib.request.urlopen(f"http://{self.address}:{port}{probe['httpGet']['path']}", timeout=probe["timeoutSeconds"]):
                return True
        except OSError:
            return False

    def report(self, ready):
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        conditions = [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}]
        api(f"pods/{self.name}/status", "PATCH", {"status": {"phase": "Running", "podIP": self.address, "conditions": conditions}})

    def probe_until_deleted(self):
        """Probes more often than the pod asks, to catch a pod that is ready too early. Failures get their full time."""
        passed = {"livenessProbe": time.monotonic(), "readinessProbe": float("-inf")}

        def holds(kind):
            probe = self.container[kind]
            if self.passes(probe):
                passed[kind] = time.monotonic()
            return time.monotonic() - passed[kind] < probe["periodSeconds"] * probe["failureThreshold"]

        ready = False
        while not self.deleted.wait(POLL_SECONDS):
            if not holds("livenessProbe"):
                self.record("failed")
                self.deleted.wait()
            elif holds("readinessProbe") != ready:
                ready = not ready
                self.record("ready" if ready else "unready")
                self.report(ready)

    def stop_container(self):
        time.sleep(self.container["lifecycle"]["preStop"]["sleep"]["seconds"])
        podman("stop", f"--time={self.spec['terminationGracePeriodSeconds']}", self.name)
        if podman("wait", self.name) != "0":
            self.record("failed")
        with (DIRECTORY / f"{self.name}.log").open("a") as log:
            subprocess.run(["podman", "logs", self.name], stdout=log, stderr=log, check=True)
        podman("rm", self.name)

    def run(self):
        api(f"pods/{self.name}/binding", "POST", {"metadata": {"name": self.name}, "target": {"name": f"node-of-{self.name}"}})
        self.start_container()
        self.report(False)
        self.record("started")
        self.probe_until_deleted()
        self.record("stopping")
        self.stop_container()
        api(f"pods/{self.name}", "DELETE", {"gracePeriodSeconds": 0})


def end_process(failure):
    threading.__excepthook__(failure)
    os._exit(1)


def main():
    threading.excepthook = end_process
    podman("network", "create", "--subnet=192.0.2.0/24", "pods")
    pods = {}
    while True:
        for manifest in api("pods")["items"]:
            metadata = manifest["metadata"]
            if "deletionTimestamp" in metadata:
                if metadata["uid"] in pods:
                    pods[metadata["uid"]].deleted.set()
            elif metadata["uid"] not in pods and not (DIRECTORY / f"hold-{metadata['name']}").exists():
                pods[metadata["uid"]] = Pod(manifest)
                pods[metadata["uid"]].start()
        time.sleep(POLL_SECONDS)


if __name__ == "__main__":
    main()
