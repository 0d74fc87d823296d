"""Hosts on which a scenario types the commands of the manual (README.md). Start scenarios with manual.sh."""

import functools
import json
import os
import re
import select
import shlex
import subprocess
import sys
from pathlib import Path

import manual_blocks
import waiting
from namespaces import UNSHARE, Switch

BIN = Path(os.environ["MANUAL_BIN"])
WORK = Path(os.environ["MANUAL_WORK"])
ADDRESSES = {name: f"10.80.0.{number}" for number, name in enumerate("abcde", 1)}
DEADLINE_S = 180
FOREGROUND_SERVER = re.compile(r"(\w+=\S*\s+)*catena server\s[^&]*")
until = functools.partial(waiting.until, seconds=DEADLINE_S, pause=0.2)


class Scenario:
    """What the running scenario has made, and what all scenarios of the page have run."""

    page = ""
    directory = WORK
    hosts = []
    switch = Switch()
    blocks_run = set()


def skip(reason):
    print(f"SKIPPED: {reason}")
    sys.exit(77)


class Host:
    """A machine with one open shell, and its own processes, network and mounts. Its root file system is read-only."""

    def __init__(self, name="a", disks=(), has_catena_in_path=True):
        self.name = name
        self.home = Scenario.directory / name
        self.terminal = Scenario.directory / f"{name}.terminal"  # each command, and its output
        self.home.mkdir()
        self.terminal.mkdir()
        self.typed = 0
        self.server_log = None
        foreign = ("CATENA_", "AWS_", "XDG_", "NOTIFY_SOCKET", "BASH_ENV")
        environment = {key: value for key, value in os.environ.items() if not key.startswith(foreign)}
        environment = {key: value for key, value in environment.items() if not key.lower().endswith("_proxy")}
        environment |= {"HOME": str(self.home), "AWS_EC2_METADATA_DISABLED": "true"}
        if has_catena_in_path:
            environment["PATH"] = f"{BIN}:{environment['PATH']}"
        self.shell = subprocess.Popen([*UNSHARE, "bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment, text=True)
        Scenario.hosts.append(self)
        self._isolate(disks)

    def _isolate(self, disks):
        if disks and any(path.resolve().is_relative_to("/mnt") for path in (BIN, WORK)):
            skip("the manual's disks in /mnt would hide the build or TMPDIR")
        self.sh("ip link set lo up")
        for writable in (WORK.parent, BIN.parent):  # sanitizers and coverage write there too
            self.sh(f"mount --rbind {shlex.quote(str(writable))} {shlex.quote(str(writable))}")
        for file in ("hosts", "nsswitch.conf"):
            self.sh(f"mount --bind {shlex.quote(str(WORK / file))} /etc/{file}")
        if disks:
            self.sh("mount -t tmpfs mnt /mnt")
        for disk in disks:
            self.add_disk(disk)
        self.sh("cd && mount -o remount,bind,ro /")

    def _type(self, command, in_background=False):
        """Returns the exit status and the file with the output. $? is that of the previous command."""
        self.typed += 1
        script, output = (self.terminal / f"{self.typed}.{kind}" for kind in ("sh", "out"))
        script.write_text(command + "\n", encoding="utf-8")
        output.touch()
        line = f". {shlex.quote(str(script))} >{shlex.quote(str(output))} 2>&1 </dev/null"
        if in_background:
            line += " & rig_server=$!"
        self.shell.stdin.write(f"(exit ${{rig_status:-0}}); {line}; rig_status=$?; echo $rig_status\n")
        self.shell.stdin.flush()
        assert select.select([self.shell.stdout], [], [], DEADLINE_S)[0], f"{self.name}: still running: {command}"
        status = self.shell.stdout.readline()
        assert status, f"{self.name}: the shell has ended: {command}"
        return int(status), output

    def sh(self, command, status=0):
        """Runs a command of the scenario's own, and returns its output. Any status passes if `status` is None."""
        found, file = self._type(command)
        output = file.read_text(encoding="utf-8", errors="replace")
        assert status in (None, found), f"{self.name}: status {found} instead of {status}: {command}\n{output[-2000:]}"
        return output

    def succeeds(self, command):
        return self._type(command)[0] == 0

    def run(self, name, /, status=0, page=None, **placeholders):
        """Types a block of the page, and returns its output. `status` is that of its last command."""
        page = page or Scenario.page
        commands = manual_blocks.commands(manual_blocks.printed(page, name, **placeholders))
        following = [command for command, _ in commands[1:]] + [None]
        outputs = []
        for (command, shown), after in zip(commands, following, strict=True):
            print(f"{self.name}$ {command}", flush=True)
            if FOREGROUND_SERVER.fullmatch(command):
                self.serve(command)
                continue
            output = self.sh(command, {None: status, "echo $?": None}.get(after, 0))
            missing = manual_blocks.first_missing(shown, output)
            assert missing is None, f"{page} shows\n{missing}\nbut the output is\n{output}"
            outputs.append(output)
        Scenario.blocks_run.add((page, name))
        return "".join(outputs)

    def run_with(self, program, name):
        """Like run(), for a block that needs a program which the machine may lack."""
        if self.succeeds(f"command -v {program}"):
            self.run(name)
            return True
        print(f"SKIPPED: {program} is not installed")
        Scenario.blocks_run.add((Scenario.page, name))
        return False

    # ---- the server ----

    def serve(self, command):
        """Starts a server that stays in the foreground, as if in a second terminal."""
        self.server_log = self._type(f"exec env {command}", in_background=True)[1]

    def wait(self, check="ready"):
        self.sh(f"catena health {check} --wait {DEADLINE_S - 10}")

    def stop(self):
        self.sh("kill $rig_server && wait $rig_server")

    def crash(self):
        """Kills every process of the host, except its shell, which is PID 1."""
        self.sh('[ $$ = 1 ] && kill -KILL -1; wait')
        until("the processes have ended", lambda: self.succeeds("set -- /proc/[0-9]*; [ $# = 1 ]"))

    def exit_status(self):
        """Waits for a server that ends by itself."""
        return self._type("wait $rig_server")[0]

    def log(self):
        return self.server_log.read_text(encoding="utf-8", errors="replace")

    def status(self):
        output = self.sh("catena status --json --timeout 5 2>/dev/null", status=None)
        return json.loads(output) if output.startswith("{") else {}

    def wait_until_healthy(self):
        until("catena status --check passes", lambda: self.succeeds("catena status --check --timeout 5"))

    # ---- hardware ----

    def add_disk(self, path):
        assert Path(path).is_relative_to("/mnt"), path
        self.sh(f"mkdir -p {path} && mount -t tmpfs -o size=1g,mode=700 disk {path}")

    def replace_disk(self, path):
        self.sh(f"umount --lazy {path}")
        self.add_disk(path)

    def connect(self):
        """Plugs the host into a switch that leads only to the other hosts."""
        Scenario.switch.plug(self.shell.pid, ADDRESSES[self.name])
        return self

    # ---- data ----

    def store(self, bucket="photos"):
        """Creates the bucket and fills it with small and chunked objects."""
        files = Scenario.directory / "stored" / bucket
        files.mkdir(parents=True)
        for number, size in enumerate([0, 3_000_000, 200_000] + [1000] * 21):
            (files / f"file-{number}").write_bytes(os.urandom(size))
        self.sh(f"{{ catena stat {bucket} || catena mb {bucket}; }}")
        self.sh(f"catena cp -qr {shlex.quote(str(files))} catena:{bucket}")

    def compare(self, directory, bucket="photos"):
        """The directory has exactly what store() has put into the bucket."""
        self.sh(f"diff -r {shlex.quote(str(Scenario.directory / 'stored' / bucket))} {directory}")

    def read_back(self, bucket="photos"):
        self.sh(f"rm -rf ~/read-back && catena cp -qr catena:{bucket}/ ~/read-back")
        self.compare("~/read-back", bucket)


def single_host(disks=("/mnt/a", "/mnt/b", "/mnt/c")):
    """A healthy server with the bucket of store()."""
    host = Host("a", disks)
    host.sh("export CATENA_CHAINS=4 CATENA_ROOT_SECRET=a-long-secret")
    host.serve(f"catena server {' '.join(disks)}")
    host.wait("replicated")
    host.store()
    return host


def peer(name, disks=("/mnt/disk1",)):
    """A host of a cluster, whose server is not started yet."""
    host = Host(name, disks).connect()
    host.sh("export CATENA_CHAINS=6 CATENA_ROOT_SECRET=a-long-secret CATENA_CLUSTER_SECRET=the-secret-of-this-test")
    return host


def cluster(disks=("/mnt/disk1",)):
    """The hosts a, b and c as a healthy cluster with the bucket of store()."""
    hosts = [peer(name, disks) for name in "abc"]
    for host in hosts:
        host.serve(f"catena server --peers a,b,c {' '.join(disks)}")
    for host in hosts:
        host.wait("replicated")
    hosts[0].store()
    return hosts


def main(page, *scenarios):
    """Runs the scenarios that the command line names, or else all. Together they must run every marked block."""
    Scenario.page = page
    names = "".join(f"{address} {name}\n" for name, address in ADDRESSES.items())
    (WORK / "hosts").write_text(f"127.0.0.1 localhost\n{names}", encoding="utf-8")
    (WORK / "nsswitch.conf").write_text("hosts: files\n", encoding="utf-8")
    by_name = {scenario.__name__: scenario for scenario in scenarios}
    for name in sys.argv[1:] or by_name:
        print(f"== {name}", flush=True)
        Scenario.directory, Scenario.hosts = WORK / name, []
        Scenario.directory.mkdir()
        try:
            by_name[name]()
        finally:
            for host in Scenario.hosts:
                host.shell.kill()
                host.shell.wait()
            Scenario.switch.remove()
    marked = [block.name for block in manual_blocks.blocks_of(page) if block.name]
    left_out = [name for name in marked if (page, name) not in Scenario.blocks_run]
    assert sys.argv[1:] or not left_out, f"no scenario has run these blocks of {page}: {left_out}"
