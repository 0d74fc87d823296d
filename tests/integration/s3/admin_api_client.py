"""A client of the admin API that knows only its OpenAPI document, and checks every response against it."""

import http.client
import json
import re
from pathlib import Path
from urllib.parse import quote

import jsonschema
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

REPOSITORY = Path(__file__).resolve().parents[3]
DOCUMENT = json.loads((REPOSITORY / "tools/gateway/api/openapi.json").read_text())
ADMIN = ("root", "secret-of-root")


def resolve(node):
    """OpenAPI as JSON Schema: without references, and strict about members that it does not describe."""
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        _, section, kind, name = node["$ref"].split("/")
        return resolve(DOCUMENT[section][kind][name])
    node = {name: resolve(value) for name, value in node.items()}
    if node.get("type") == "object":
        node.setdefault("additionalProperties", False)
    if node.get("nullable"):
        node["type"] = [node["type"], "null"]
    return node


OPERATIONS = {
    operation["operationId"]: {**resolve(operation), "method": method.upper(), "path": path}
    for path, item in DOCUMENT["paths"].items()
    for method, operation in item.items()
    if method != "parameters"
}


def schema_of(message):
    return message["content"]["application/json"]["schema"] if message else {}


def sign(address, method, path, body=b"", key=ADMIN, signer=S3SigV4Auth):
    request = AWSRequest(method, f"http://{address}{path}", data=body)
    if key:
        signer(Credentials(*key), "s3", "us-east-1").add_auth(request)
    return {"Host": address, **request.headers}


def send(address, method, path, body=b"", headers=None):
    connection = http.client.HTTPConnection(address, timeout=60)
    connection.request(method, path, body, headers or {})
    response = connection.getresponse()
    response.body = response.read()
    connection.close()
    return response


class Client:
    def __init__(self, address):
        self.address = address
        self.history = []  # (request id, operation, status)

    def attempt(self, name, target="", body=b"", key=ADMIN, headers=None):
        operation = OPERATIONS[name]
        path = re.sub("{.*}", quote(str(target), safe=""), operation["path"])
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        headers = sign(self.address, operation["method"], path, data, key) | (headers or {})
        response = send(self.address, operation["method"], path, data, headers)
        assert response.headers["Content-Type"] == "application/json"
        assert "Access-Control-Allow-Origin" not in response.headers
        result = json.loads(response.body)
        expected = operation["responses"].get(str(response.status), operation["responses"]["default"])
        jsonschema.Draft4Validator(schema_of(expected)).validate(result)
        if response.status == 200 and data:
            jsonschema.Draft4Validator(schema_of(operation["requestBody"])).validate(json.loads(data))
        self.history.append((response.headers["x-amz-request-id"], name, response.status))
        return response.status, result

    def __call__(self, *arguments, **options):
        status, result = self.attempt(*arguments, **options)
        assert status == 200, (arguments, result)
        return result

    def refuses(self, error, *arguments, **options):
        status, result = self.attempt(*arguments, **options)
        assert f"{status} {result.get('code')}" == error, (str(arguments)[:200], status, result)
        return result["message"]
