"""The gateway of the sweep, and the ways to sign a request to it."""

import base64
import functools
import hashlib
import hmac
import json
import os
import re
import socket
import subprocess
import threading
import time
from dataclasses import dataclass, field
from functools import cache
from urllib.parse import urlencode

import waiting
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils
from s3_signer import encode, sha256, sign

SECRET = "secret-of-the-sweep"
ISSUER = "https://sso.example.test"
until = functools.partial(waiting.until, seconds=60, pause=0.02)


@dataclass(frozen=True)
class Credentials:
    id: str
    secret: str = SECRET
    token: str | None = None
    is_link: bool = False
    user_id: str = ""  # of a session
    arn: str = ""


ROOT = Credentials("ROOT")


@dataclass
class Request:
    method: str
    path: str
    query: dict = field(default_factory=dict)
    headers: dict = field(default_factory=dict)
    body: bytes = b""
    port: str = "address"  # or admin, or website
    service: str = "s3"
    form: dict | None = None  # the fields of a form upload, whose file is the body


@dataclass
class Answer:
    status: int
    headers: dict
    body: bytes

    def code(self):
        found = re.search(rb'(?:<Code>|"[Cc]ode": ?")(\w+)', self.body) if self.status >= 300 or b"<Error>" in self.body else None
        return found[1].decode() if found else ""


class Connection:
    """http.client would take more time than the gateway."""

    def __init__(self, address):
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), timeout=120)
        self.file = self.socket.makefile("rb")

    def exchange(self, method, target, headers, body):
        """None: the gateway had closed the connection."""
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        try:
            self.socket.sendall(f"{method} {target} HTTP/1.1\r\n{lines}content-length: {len(body)}\r\n\r\n".encode() + body)
            status = int(self.file.readline().split()[1])
        except (ConnectionError, IndexError):
            return None
        fields = (line.decode().partition(":") for line in iter(lambda: self.file.readline().strip(), b""))
        answer = Answer(status, {name.lower(): value.strip() for name, _, value in fields}, b"")
        if method != "HEAD" and "transfer-encoding" in answer.headers:
            while size := int(self.file.readline(), 16):
                answer.body += self.file.read(size + 2)[:-2]
            self.file.readline()
        elif method != "HEAD":
            answer.body = self.file.read(int(answer.headers.get("content-length", 0)))
        return answer


def element(answer, name):
    return re.search(f"<{name}>([^<]*)<", answer.body.decode())[1]


@cache
def signing_key(secret, scope):
    key = ("AWS4" + secret).encode()
    for part in scope.split("/"):
        key = sign(key, part)
    return key


def query_text(query):
    return "&".join(f"{encode(name)}={encode(value)}" for name, value in sorted(query.items()))


def signed(request, credentials, host):
    """Returns the query, the headers and the body."""
    headers, query = {"host": host} | request.headers, dict(request.query)
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    scope = f"{stamp[:8]}/us-east-1/{request.service}/aws4_request"
    if request.form is not None:
        return query, headers | {"content-type": "multipart/form-data; boundary=B"}, form_body(request, credentials, stamp, scope)
    if credentials is None:
        return query, headers, request.body
    payload = "UNSIGNED-PAYLOAD" if credentials.is_link else sha256(request.body)
    if credentials.is_link:
        query |= {"X-Amz-Algorithm": "AWS4-HMAC-SHA256", "X-Amz-Credential": f"{credentials.id}/{scope}", "X-Amz-Date": stamp,
                  "X-Amz-Expires": "600", "X-Amz-SignedHeaders": ";".join(sorted(headers))}
    else:
        headers |= {"x-amz-date": stamp, "x-amz-content-sha256": payload} | ({"x-amz-security-token": credentials.token} if credentials.token else {})
    names, lines = ";".join(sorted(headers)), "".join(f"{name}:{headers[name]}\n" for name in sorted(headers))
    canonical = f"{request.method}\n{request.path}\n{query_text(query)}\n{lines}\n{names}\n{payload}"
    signature = sign(signing_key(credentials.secret, scope), f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{sha256(canonical.encode())}").hex()
    if credentials.is_link:
        return query | {"X-Amz-Signature": signature}, headers, request.body
    authorization = f"AWS4-HMAC-SHA256 Credential={credentials.id}/{scope},SignedHeaders={names},Signature={signature}"
    return query, headers | {"authorization": authorization}, request.body


def form_body(request, credentials, stamp, scope):
    """A form for a link's holder is signed with version 2, as boto3 does it."""
    fields = dict(request.form)
    if credentials and not credentials.is_link:
        fields |= {"x-amz-algorithm": "AWS4-HMAC-SHA256", "x-amz-credential": f"{credentials.id}/{scope}", "x-amz-date": stamp}
        fields |= {"x-amz-security-token": credentials.token} if credentials.token else {}
    if credentials:
        conditions = [{"bucket": request.path[1:]}] + [{name: value} for name, value in fields.items()]
        policy = fields["policy"] = base64.b64encode(json.dumps({"expiration": "2099-01-01T00:00:00Z", "conditions": conditions}).encode()).decode()
        if credentials.is_link:
            digest = hmac.digest(credentials.secret.encode(), policy.encode(), hashlib.sha1)
            fields |= {"AWSAccessKeyId": credentials.id, "signature": base64.b64encode(digest).decode()}
        else:
            fields["x-amz-signature"] = sign(signing_key(credentials.secret, scope), policy).hex()
    head = "".join(f'--B\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in fields.items())
    return f'{head}--B\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n'.encode() + request.body + b"\r\n--B--\r\n"


def base64url(value):
    return base64.urlsafe_b64encode(json.dumps(value).encode() if isinstance(value, dict) else value).rstrip(b"=").decode()


def sts_request(action, **parameters):
    body = urlencode({"Action": action, "Version": "2011-06-15"} | {name: value for name, value in parameters.items() if value})
    return Request("POST", "/", headers={"content-type": "application/x-www-form-urlencoded"}, body=body.encode(), service="sts")


class Gateway:
    """Each of the keys has a role of its own name."""

    def __init__(self, programs, work, keys):
        self.catena = programs / "catena"
        self.local = threading.local()
        provider = ec.generate_private_key(ec.SECP256R1())
        point = provider.public_key().public_numbers()
        claims = base64url({"alg": "ES256", "kid": "1"}) + "." + base64url({"iss": ISSUER, "aud": "catena", "sub": "alice", "exp": int(time.time()) + 7200})
        signature = utils.decode_dss_signature(provider.sign(claims.encode(), ec.ECDSA(hashes.SHA256())))
        self.web_token = claims + "." + base64url(b"".join(number.to_bytes(32) for number in signature))
        files = {
            "jwks": json.dumps({"keys": [{"kty": "EC", "kid": "1", "crv": "P-256", "x": base64url(point.x.to_bytes(32)), "y": base64url(point.y.to_bytes(32))}]}),
            "sts-roles": json.dumps({"providers": {"sso": {"issuer": ISSUER, "audience": "catena", "jwks_url": f"file://{work}/jwks"}},
                                     "roles": {key: {"provider": "sso", "key": key, "claims": {"sub": "alice"}} for key in keys}}),
            "keys": f"key ROOT {SECRET} *:owner admin\nkey ADMIN {SECRET} elsewhere:read admin\n",
            "encryption-keys": os.urandom(32).hex() + "\n",
        }
        for name, text in files.items():
            (work / name).touch(0o600)
            (work / name).write_text(text)
        options = [f"--{name}={work / name}" for name in files if name != "jwks"] + [f"--{name}listen=127.0.0.1:0" for name in ("", "admin-", "website-")]
        ready, written = os.pipe()
        with open(work / "gateway.log", "w") as log:
            self.process = subprocess.Popen([programs / "catena-gateway", *options, "--admin-api", "--timeout=60s", f"--ready-fd={written}"],
                                            stderr=log, pass_fds=[written])
        os.close(written)
        with open(ready) as line:
            self.ports = dict(re.findall(r"(\w+)=(\S+)", line.readline()))
        assert self.ports, (work / "gateway.log").read_text()

    def close(self):
        self.process.kill()
        self.process.wait()

    def send(self, request, credentials=ROOT):
        connections, host = self.local.__dict__, self.ports[request.port]
        query, headers, body = signed(request, credentials, host)
        message = request.method, request.path + "?" * bool(query) + query_text(query), headers, body
        answer = host in connections and connections[host].exchange(*message)
        if not answer:
            connections[host] = Connection(host)
            answer = connections[host].exchange(*message)
        assert answer, f"no answer to {request.method} {request.path}"
        return answer

    def must(self, *arguments, **options):
        answer = self.send(Request(*arguments, **options))
        assert answer.status < 300, (arguments[:3], answer.status, answer.body)
        return answer

    def admin(self, method, path, body=""):
        """Returns whether it succeeded, and the document."""
        text = json.dumps(body) if isinstance(body, dict) else body
        answer = self.send(Request(method, "/v1/" + path, body=text.encode(), port="admin"))
        assert answer.status < 500, (path, answer.body)
        return answer.status == 200, json.loads(answer.body)

    def await_keys(self):
        """A gateway applies the changes to keys in order."""
        marker = "marker-" + os.urandom(4).hex()
        assert self.admin("POST", "keys", {"access_key": marker, "secret": SECRET})[0]
        until("the gateway has the keys", lambda: self.send(Request("GET", "/"), Credentials(marker)).status == 200)

    def assume(self, key, policy, is_web=False):
        """Returns the credentials, or None if they are refused, and the answer."""
        role = f"arn:aws:iam::catena:role/{key}"
        if is_web:
            request = sts_request("AssumeRoleWithWebIdentity", RoleArn=role, RoleSessionName="web", Policy=policy, WebIdentityToken=self.web_token)
            answer = until("the provider's keys are read", lambda: (got := self.send(request, None)).code() != "IDPCommunicationError" and got)
        else:
            answer = self.send(sts_request("AssumeRole", RoleArn=role, RoleSessionName="job", Policy=policy), Credentials(key))
        if answer.status != 200:
            return None, answer
        id_, secret, token, user_id, arn = (element(answer, name) for name in ("AccessKeyId", "SecretAccessKey", "SessionToken", "AssumedRoleId", "Arn"))
        return Credentials(id_, secret, token, user_id=user_id, arn=arn), answer
