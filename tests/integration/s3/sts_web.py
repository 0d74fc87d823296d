"""AssumeRoleWithWebIdentity against a provider on loopback. Usage: sts_web.py [slow]"""

import concurrent.futures
import hmac
import json
import os
import sys
import time

from s3_harness import check, finish, run
from sts_common import ISSUER, OTHER, ROLE, ROOT, WORK, allow, assume, audited, client, outcome, policy, refused, until
from sts_provider import EcKey, Provider, RsaKey, encode

provider = Provider(WORK, [RsaKey("rsa"), *(EcKey(f"ec{bits}", bits) for bits in (256, 384, 521))])
sts = client("sts", ROOT)  # boto3 does not sign this action
TRUSTED = {"issuer": provider.issuer, "audience": "catena", "ca_file": provider.ca_file}
WRITER = {"provider": "sso", "key": "AKIATEST", "claims": {"sub": "team:*", "groups": ["admins", "data"], "email_verified": True}}
ROLES = {"writer": WRITER, "reader": {**WRITER, "key": "AKIAREAD", "max_seconds": 1000}, "orphan": {**WRITER, "key": "gone"}}


def logged(text):
    return (WORK / "issuer.log").read_text().count(text)


def configure(roles, event="sts_roles_reloaded", **providers):
    before = logged(event)
    (WORK / "roles.json").write_text(json.dumps({"providers": {"sso": TRUSTED, **providers}, "roles": roles}))
    until(event, lambda: logged(event) > before)


def log_in(token, role="writer", through=sts, **parameters):
    return through.assume_role_with_web_identity(RoleArn=ROLE + role, RoleSessionName="web", WebIdentityToken=token, **parameters)["Credentials"]


def good_tokens_get_the_rights_of_the_role():
    session = log_in(provider.token() + "\n")
    client("s3", session).put_object(Bucket="shared", Key="web")
    requests = provider.requests
    for key in provider.keys:
        log_in(provider.token(key, aud="catena"))
    for algorithm in "RS384", "RS512", "PS256", "PS384", "PS512":
        log_in(provider.token(header={"alg": algorithm}))
    check("the keys are cached", provider.requests == requests)

    reader = log_in(provider.token(), "reader", DurationSeconds=43200)
    check("the role limits the duration", reader["Expiration"].timestamp() <= time.time() + 1000)
    refused("a reader's PUT", "AccessDenied", client("s3", reader).put_object, Bucket="shared", Key="web")
    refused("AssumeRole of another key's role", "AccessDenied", assume, reader, RoleArn=ROLE + "writer")
    only = policy(allow("s3:PutObject", "shared/web"))
    for narrow in log_in(provider.token(), Policy=only), assume(session, Policy=only):
        s3 = client("s3", narrow)
        s3.put_object(Bucket="shared", Key="web")
        refused("a PUT beside", "AccessDenied", s3.put_object, Bucket="shared", Key="theirs")
        named = audited("other", "session", narrow)["session"]
        check("the audit log names the user", (named["role"], named["subject"]) == ("writer", "team:alice"), named)


def bad_tokens_are_refused():
    now = time.time()
    header, claims, signature = provider.token().split(".")
    symmetric = encode({"alg": "HS256", "kid": "rsa"}) + "." + claims
    for token, naming in (
        ("no token", "well-formed"), (f"{header}.{claims}", "well-formed"), (provider.token(sub="team:\0"), "well-formed"),
        (f"{encode({'alg': 'none'})}.{claims}.", "signed"), (f"{header}.{claims}.", "signed"),
        (symmetric + "." + encode(hmac.digest(provider.keys[0].jwk["n"].encode(), symmetric.encode(), "sha256")), "signed"),
        (provider.token(header={"crit": ["b64"]}), "(crit)"), (provider.token(iss=provider.issuer + "/other"), "(iss)"),
        (provider.token(aud="other"), "(aud)"), (provider.token(aud=None), "(aud)"), (provider.token(exp=None), "(exp)"),
        (provider.token(nbf=now + 500), "(nbf)"), (provider.token(sub=None), "(sub)"), (provider.token(pad="x" * 20000), "longer"),
        (f"{header}.{provider.token(sub='team:bob').split('.')[1]}.{signature}", "signature"),
    ):
        refused(f"a token with the fault {naming}", "InvalidIdentityToken", log_in, token, naming=naming)
    refused("an expired token", "ExpiredTokenException", log_in, provider.token(exp=now - 1))
    for claim, value in ("sub", "guest:team:alice"), ("groups", ["staff"]), ("groups", None), ("email_verified", False):
        refused(f"{claim}={value}", "AccessDenied", log_in, provider.token(**{claim: value}), naming=claim)
    for role in "unknown", "orphan":
        refused(f"the role {role}", "AccessDenied", log_in, provider.token(), role, naming=role)
    refused("a gateway without roles", "InvalidIdentityToken", log_in, provider.token(), through=client("sts", ROOT, OTHER), naming="--sts-roles")


def keys_rotate():
    old = provider.token()
    provider.keys = [EcKey("next")]
    log_in(provider.token())
    refused("a withdrawn key", "InvalidIdentityToken", log_in, old)


def unfit_keys_are_not_used():
    foreign = EcKey("ec256")
    refused("a token that brings its key", "InvalidIdentityToken", log_in, provider.token(foreign, {"jwk": foreign.jwk}))
    unfit = [RsaKey("short", 1024), EcKey("for encryption", use="enc"), RsaKey("for another algorithm", alg="PS256")]
    provider.keys += unfit
    for key in unfit:
        refused(f"a key that is {key.jwk['kid']}", "InvalidIdentityToken", log_in, provider.token(key))


def other_sources_of_keys():
    (WORK / "bearer").write_text("of-the-gateway\n")
    (WORK / "jwks").write_text(json.dumps({"keys": [provider.keys[0].jwk]}))
    providers = {
        "private": {**TRUSTED, "jwks_url": provider.issuer + "/private", "token_file": str(WORK / "bearer")},
        "file": {**TRUSTED, "jwks_url": (WORK / "jwks").as_uri()}, "untrusted": {"issuer": provider.issuer, "audience": "catena"},
    }
    configure({name: {**WRITER, "provider": name} for name in providers}, **providers)
    log_in(provider.token(), "private")
    log_in(provider.token(), "file")
    refused("a provider with an unknown certificate", "IDPCommunicationError", log_in, provider.token(), "untrusted")
    refused("a role that was removed", "AccessDenied", log_in, provider.token())
    configure(ROLES)


def a_failing_provider_leaves_known_keys_valid():
    for name, value in (
        ("status", 500), ("garbage", b"<html>"), ("garbage", b" " * 300_000), ("discovery", {"issuer": "another"}),
        ("discovery", {"jwks_uri": (WORK / "jwks").as_uri()}),
    ):
        usual = getattr(provider, name)
        setattr(provider, name, value)
        provider.keys.append(EcKey("new"))
        refused(f"a new key during bad {name}", "IDPCommunicationError", log_in, provider.token(provider.keys[-1]))
        log_in(provider.token())
        setattr(provider, name, usual)
        log_in(provider.token(provider.keys[-1]))
    check("the log gives the reason", logged("HTTP status 500") == 1)


def a_hanging_provider_does_not_occupy_the_workers():
    provider.responsive.clear()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        codes = {got.split(":")[0] for got in pool.map(outcome, [log_in] * 8, [provider.token(EcKey("unknown"))] * 8)}
    check("some requests wait, and the rest is turned away", codes == {"IDPCommunicationError", "ServiceUnavailable"}, codes)
    provider.responsive.set()


def roles_are_reloaded_while_the_provider_is_down():
    provider.shutdown()
    provider.server_close()
    configure({**ROLES, "added": WRITER})
    log_in(provider.token(), "added")
    configure({"writer": {**WRITER, "claims": {}}}, "reload_failed")
    log_in(provider.token(), "added")


def the_command_line_finds_its_credentials():
    """The release from PyPI, because Debian's ignores AWS_ENDPOINT_URL and would ask AWS."""
    packages = os.environ["STS_PIP"]
    aws = ["env", f"PYTHONPATH={packages}", f"AWS_ENDPOINT_URL={ISSUER}", sys.executable, f"{packages}/bin/aws"]
    (WORK / "token").write_text(provider.token())
    pod = ["env", f"AWS_ROLE_ARN={ROLE}writer", f"AWS_WEB_IDENTITY_TOKEN_FILE={WORK}/token", *aws]
    (WORK / "large").write_bytes(os.urandom(9 << 20))
    run(*pod, "s3", "cp", str(WORK / "large"), "s3://shared/large")
    check("the upload in parts", client("s3", ROOT).get_object(Bucket="shared", Key="large")["Body"].read() == (WORK / "large").read_bytes())
    (WORK / ".aws").mkdir(exist_ok=True)
    (WORK / ".aws/config").write_text(
        f"[default]\naws_access_key_id=AKIATEST\naws_secret_access_key={ROOT['SecretAccessKey']}\n"
        f"[profile job]\nsource_profile=default\nrole_arn={ROLE}nightly\n")
    check("a profile with role_arn", "assumed-role/nightly/" in run(*aws, "--profile=job", "sts", "get-caller-identity"))


client("s3", ROOT).create_bucket(Bucket="shared")
configure(ROLES)
if sys.argv[1:] == ["slow"]:
    the_command_line_finds_its_credentials()
    unfit_keys_are_not_used()
    other_sources_of_keys()
    a_failing_provider_leaves_known_keys_valid()
    a_hanging_provider_does_not_occupy_the_workers()
    roles_are_reloaded_while_the_provider_is_down()
else:
    good_tokens_get_the_rights_of_the_role()
    bad_tokens_are_refused()
    keys_rotate()
finish()
