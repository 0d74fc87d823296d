"""An OpenID Connect provider on loopback: discovery and keys over HTTPS, and tokens that are right or wrong."""

import base64
import http.server
import json
import ssl
import threading
import time

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils
from s3_harness import run


def encode(value):
    if isinstance(value, dict):
        value = json.dumps(value).encode()
    return base64.urlsafe_b64encode(value).rstrip(b"=").decode()


class RsaKey:
    algorithm = "RS256"

    def __init__(self, name, bits=2048, **more):
        self.private = rsa.generate_private_key(65537, bits)
        self.jwk = {"kty": "RSA", "kid": name, "e": "AQAB", "n": encode(self.private.public_key().public_numbers().n.to_bytes(bits // 8)), **more}

    def sign(self, data, algorithm):
        digest = getattr(hashes, "SHA" + algorithm[2:])()
        scheme = padding.PSS(padding.MGF1(digest), digest.digest_size) if algorithm[0] == "P" else padding.PKCS1v15()
        return self.private.sign(data, scheme, digest)


class EcKey:
    def __init__(self, name, bits=256, **more):
        self.private = ec.generate_private_key(getattr(ec, f"SECP{bits}R1")())
        self.algorithm, self.size = f"ES{min(bits, 512)}", (bits + 7) // 8
        point = self.private.public_key().public_numbers()
        self.jwk = {"kty": "EC", "kid": name, "crv": f"P-{bits}", "x": encode(point.x.to_bytes(self.size)),
                    "y": encode(point.y.to_bytes(self.size)), **more}

    def sign(self, data, algorithm):
        signature = self.private.sign(data, ec.ECDSA(getattr(hashes, "SHA" + algorithm[2:])()))
        return b"".join(number.to_bytes(self.size) for number in utils.decode_dss_signature(signature))


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        provider = self.server
        provider.requests += 1
        provider.responsive.wait()
        document = {"issuer": provider.issuer, "jwks_uri": provider.issuer + "/keys", **provider.discovery}
        if self.path != "/.well-known/openid-configuration":
            document = {"keys": [key.jwk for key in provider.keys]}
        is_refused = self.path == "/private" and self.headers["Authorization"] != "Bearer of-the-gateway"
        body = provider.garbage or json.dumps(document).encode()
        self.send_response(401 if is_refused else provider.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Provider(http.server.ThreadingHTTPServer):
    def __init__(self, directory, keys):
        super().__init__(("127.0.0.1", 0), Handler)
        self.issuer = f"https://127.0.0.1:{self.server_port}"
        self.keys, self.requests, self.status, self.garbage, self.discovery = keys, 0, 200, None, {}
        self.responsive = threading.Event()
        self.responsive.set()
        self.ca_file, key_file = str(directory / "provider.crt"), str(directory / "provider.key")
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=provider",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key_file, "-out", self.ca_file)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.ca_file, key_file)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """The gateway hangs up on slow and on oversized responses."""

    def token(self, key=None, header=None, **changes):
        """A claim that is changed to None is left out."""
        key = key or self.keys[0]
        header = {"alg": key.algorithm, "kid": key.jwk["kid"], **(header or {})}
        claims = {"iss": self.issuer, "aud": ["other", "catena"], "sub": "team:alice", "groups": ["staff", "data"],
                  "email_verified": True, "exp": int(time.time()) + 600, **changes}
        signed = encode(header) + "." + encode({name: value for name, value in claims.items() if value is not None})
        return signed + "." + encode(key.sign(signed.encode(), header["alg"]))
