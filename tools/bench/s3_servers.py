"""Catena, MinIO, Garage and SeaweedFS as S3 servers on loopback, with update checks and telemetry off."""

import functools
import json
import re
import secrets
import shutil
from collections.abc import Callable
from dataclasses import dataclass

from cluster import BUCKET, Cluster
from processes import LOOPBACK, Group, claim_port, free_address, free_port, run


class Endpoint:
    """Where a server is to listen, and the access key that it is to accept. Garage prescribes the key's form."""

    def __init__(self) -> None:
        self.port = free_port()
        self.address = f"{LOOPBACK}:{self.port}"
        self.key = "GK" + secrets.token_hex(12)
        self.secret = secrets.token_hex(32)


def start_catena(cluster: Cluster, endpoint: Endpoint) -> None:
    cluster.create(nodes=3, replicas=3)
    start_gateway(cluster, endpoint)


def start_gateway(cluster: Cluster, endpoint: Endpoint, *options: str) -> None:
    run(cluster.programs / "catena", "admin", "key", "create", endpoint.key, "--grant", "*:owner", "--secret-stdin",
        "--masters", cluster.masters, stdin=endpoint.secret)
    cluster.spawn("gateway", cluster.programs / "catena-gateway", "--masters", cluster.masters,
                  "--listen", endpoint.address, "--admin-listen", free_address(), *options)


def minio_variables(endpoint: Endpoint, parity: int) -> dict[str, str]:
    return {"MINIO_ROOT_USER": endpoint.key, "MINIO_ROOT_PASSWORD": endpoint.secret,
            "MINIO_STORAGE_CLASS_STANDARD": f"EC:{parity}", "MINIO_UPDATE": "off", "MINIO_BROWSER": "off",
            "MINIO_CALLHOME_ENABLE": "off",
            "MINIO_CI_CD": "on"}  # its setting for tests, with drives on the root file system


def start_minio(group: Group, program: str, endpoint: Endpoint, drive_count: int = 4) -> None:
    drives, parity = ("drive-1", 0) if drive_count == 1 else (f"drive-{{1...{drive_count}}}", 2)
    group.spawn("minio", program, "server", "--quiet", "--address", endpoint.address,
                "--console-address", free_address(), group.directory / drives,
                variables=minio_variables(endpoint, parity))


def start_garage(group: Group, program: str, endpoint: Endpoint, fsync: bool = True) -> None:
    rpc_secret = secrets.token_hex(32)

    def garage(*arguments: object, node: int = 0) -> str:
        return run(program, "--config", group.directory / f"garage-{node}.toml", *arguments)

    for node in range(3):
        rpc = free_address()
        home = group.directory / f"garage-{node}"
        home.with_suffix(".toml").write_text(f"""
            metadata_dir = {json.dumps(str(home / "meta"))}
            data_dir = {json.dumps(str(home / "data"))}
            db_engine = "lmdb"
            replication_factor = 3
            metadata_fsync = {json.dumps(fsync)}
            data_fsync = {json.dumps(fsync)}
            compression_level = "none"
            rpc_bind_addr = "{rpc}"
            rpc_public_addr = "{rpc}"
            rpc_secret = "{rpc_secret}"
            [s3_api]
            s3_region = "us-east-1"
            api_bind_addr = "{endpoint.address if node == 0 else free_address()}"
        """)
        group.spawn(home.name, program, "--config", home.with_suffix(".toml"), "server",
                    variables={"RUST_LOG": "warn"})
    group.wait_until("the start of Garage", lambda: all(garage("status", node=node) for node in range(3)))
    ids = [garage("node", "id", "--quiet", node=node).strip() for node in range(3)]
    for node in range(3):
        garage("node", "connect", ids[node - 1], node=node)
    for node in range(3):
        garage("layout", "assign", "--zone", f"zone-{node}", "--capacity", "1T", ids[node].split("@")[0])
    garage("layout", "apply", "--version", 1)
    garage("key", "import", "--yes", endpoint.key, endpoint.secret)
    garage("bucket", "create", BUCKET)
    garage("bucket", "allow", "--read", "--write", "--owner", BUCKET, "--key", endpoint.key)


def start_seaweedfs(group: Group, program: str, endpoint: Endpoint) -> None:
    def start(name: str, role: str, *options: str) -> str:
        while not claim_port((port := free_port()) + 10000):  # where its other parts expect the gRPC port
            pass
        (group.directory / name).mkdir()
        group.spawn(name, program, "-logtostderr", role, f"-ip={LOOPBACK}", f"-ip.bind={LOOPBACK}", f"-port={port}",
                    *options)
        return f"{LOOPBACK}:{port}"

    (group.directory / "s3.json").write_text(json.dumps({"identities": [{
        "name": "bench", "credentials": [{"accessKey": endpoint.key, "secretKey": endpoint.secret}],
        "actions": ["Admin", "Read", "Write", "List"]}]}))
    master = start("master", "master", "-mdir=master", "-peers=none", "-defaultReplication=002", "-telemetry=false",
                   "-volumeSizeLimitMB=1024")
    for node in range(3):
        start(f"volume-{node}", "volume", f"-dir=volume-{node}", f"-mserver={master}", "-max=10000")
    start("filer", "filer", f"-master={master}", "-defaultStoreDir=filer", "-localSocket=filer.sock", "-s3",
          f"-s3.ip.bind={LOOPBACK}", f"-s3.port={endpoint.port}", f"-s3.port.grpc={free_port()}",
          "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-s3.config=s3.json")


@dataclass
class Peer:
    program: str
    version_argument: str
    start: Callable[[Group, str, Endpoint], None]
    durability: str

    def find(self, directory: str | None) -> str | None:
        return shutil.which(self.program, path=directory)

    def version(self, program: str) -> str:
        return re.split(r" [(\[]|\n", run(program, self.version_argument))[0]


CATENA_DURABILITY = "three nodes; a PUT is acknowledged when all three have synced data and metadata"
PEERS = {
    "minio": Peer("minio", "--version", start_minio,
                  "one process with four drives, 2 data + 2 parity; a PUT needs three drives, and syncs its files "
                  "but not the directories in which it renames them"),
    "garage": Peer("garage", "--version", start_garage,
                   "three nodes, with data_fsync and metadata_fsync on (default: off); a PUT is acknowledged by two "
                   "of them, and LMDB may lose its last transaction in a power cut"),
    "garage-nosync": Peer("garage", "--version", functools.partial(start_garage, fsync=False),
                          "three nodes; a PUT is acknowledged by two of them, and is NOT synced (its default)"),
    "seaweedfs": Peer("weed", "version", start_seaweedfs,
                      "data on three volume servers, metadata on one filer; a PUT is NOT synced (its default)"),
}
