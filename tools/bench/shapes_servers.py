"""`catena server` and MinIO in the shapes that people deploy: on directories of one host, or on three hosts."""

import shutil
from pathlib import Path

import hosts
from devices import Device
from processes import LOOPBACK, Group, Load, claim_port, evict, free_port, run
from s3_servers import Endpoint, minio_variables, start_minio

CLUSTER_PORTS = 5  # a master, joining, and three nodes


class Server:
    """One S3 server, however many processes it has."""

    def __init__(self, name: str, group: Group, client: Path, network: hosts.Hosts | None) -> None:
        self.name = name
        self.group = group
        self.client = client
        self.network = network
        self.endpoint = Endpoint()
        self.variables = {"AWS_ACCESS_KEY_ID": self.endpoint.key, "AWS_SECRET_ACCESS_KEY": self.endpoint.secret}
        self.devices: list[Device] = []
        self.stored: set[object] = set()  # what the loads have put
        self.certificate = group.directory / "certs" / "public.crt"
        self.private_key = self.certificate.with_name("private.key")
        if network:
            self.certificate.parent.mkdir()
            names = ",".join(f"IP:{address}" for address in (hosts.CLIENT_ADDRESS, *map(hosts.cluster_address, hosts.HOSTS)))
            run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                "/CN=bench", "-addext", f"subjectAltName={names}", "-keyout", self.private_key, "-out", self.certificate)

    def load(self, **options: object) -> Load:
        target: dict[str, object] = {"s3": self.endpoint.address}
        if self.network:
            target = {"s3": f"https://{hosts.CLIENT_ADDRESS}:{self.endpoint.port}", "s3_ca": self.certificate}
        return Load(self.client, self.variables, only="s3-mixed", filled=True, **target, **options)

    def aws(self, *words: object) -> None:
        target: list[object] = [f"http://{self.endpoint.address}"]
        if self.network:
            target = [f"https://{hosts.CLIENT_ADDRESS}:{self.endpoint.port}", "--ca-bundle", self.certificate]
        run("aws", "--endpoint-url", *target, "--region", "us-east-1", "s3", *words, "--only-show-errors",
            variables=self.variables | {"HOME": str(self.group.directory), "AWS_EC2_METADATA_DISABLED": "true"})

    def settle(self, is_cold: bool) -> None:
        """Writes out what the last load has left, and for a cold one empties the page cache."""
        for directory in [device.directory for device in self.devices] or [self.group.directory]:
            if is_cold:
                evict(directory)
            else:
                run("sync", "--file-system", directory)

    def wait_ready(self) -> None:
        self.group.wait_until("the first PUTs", lambda: self.load(mix="put", size=1, keys=100, once=True).result())

    def directories(self, name: str, count: int) -> list[Path]:
        return [self.group.directory / f"{name}-{number}" for number in range(1, count + 1)]

    def start_catena(self, programs: Path, disks: int) -> None:
        port = free_port()
        while not all(claim_port(port + offset) for offset in range(1, CLUSTER_PORTS)):
            port = free_port()
        variables = {"CATENA_ROOT_KEY": self.endpoint.key, "CATENA_ROOT_SECRET": self.endpoint.secret}
        command = [programs / "catena", "server", "--cluster-port", port, "--admin-listen", "off", "--health-listen",
                   "off", "--allow-same-disk", "--s3-listen", f"{'' if self.network else LOOPBACK}:{self.endpoint.port}"]
        directories = self.directories("disk", disks)
        if self.network:
            variables |= {"CATENA_CLUSTER_SECRET": Endpoint().secret,
                          "CATENA_PEERS": ",".join(f"{hosts.cluster_address(host)}:{port}" for host in hosts.HOSTS)}
            data = self.group.directory / "data"
            for host, directory in zip(hosts.HOSTS, directories, strict=True):
                self.group.spawn(f"server-{host}", *self.network.on_with_disk(host, directory, data), *command,
                                 "--gateway-option", f"tls-cert={self.certificate}",
                                 "--gateway-option", f"tls-key={self.private_key}", data, variables=variables)
        else:
            self.group.spawn("server", *command, *directories, variables=variables)
        self.group.wait_until("full replication", lambda: run(
            *(self.network.on(1) if self.network else []), "env", f"CATENA_SERVER={directories[0]}",
            programs / "catena", "health", "replicated") is not None)
        self.wait_ready()

    def start_minio(self, program: str, drives: int) -> None:
        if self.network:
            authorities = self.certificate.with_name("CAs")
            authorities.mkdir()
            shutil.copy(self.certificate, authorities)
            places = [f"https://{hosts.cluster_address(host)}:{self.endpoint.port}{self.group.directory}/drive-{host}"
                      for host in hosts.HOSTS]
            for host in hosts.HOSTS:
                self.group.spawn(f"minio-{host}", *self.network.on(host), program, "server", "--quiet", "--address",
                                 f":{self.endpoint.port}", "--certs-dir", self.certificate.parent, *places,
                                 variables=minio_variables(self.endpoint, parity=1))
        else:
            start_minio(self.group, program, self.endpoint, drives)
        self.wait_ready()
