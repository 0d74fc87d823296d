"""Catena finds the key and the region that import.md describes, in generated pairs of files: as botocore does, except
where 0.6.0 found a key and chose otherwise. It shows what it has found by a presigned URL, which takes no server.

    aws_profiles.py CATENA          compares with botocore
    aws_profiles.py CATENA OLD      compares with that earlier release, wherever it finds a key
"""

import os
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest import mock
from urllib.parse import parse_qsl, urlsplit

import botocore.auth
import botocore.configloader
import botocore.session
from botocore.awsrequest import AWSRequest
from botocore.exceptions import PartialCredentialsError, ProfileNotFound

CASES = 200
PROFILES = ("default", "work", "my work", "Work")
URL = "http://127.0.0.1:9/bucket/key"


def titles(profile, is_config):
    """Ways to begin its section, each a different section to configparser; some name nothing."""
    if is_config:
        return [f"profile {profile}", f'profile "{profile}"', f"profile   '{profile}'", profile, f"profile{profile}", f"sso-session {profile}"]
    return [profile, profile, f"profile {profile}"]


def section(generator, title):
    pick, mark = generator.choice, f"{generator.getrandbits(32):x}"
    settings = [("output", "json")] * pick((0, 1))
    if generator.random() < 0.5:
        settings += [("aws_access_key_id", f"ID{mark}")] + [("aws_secret_access_key", f"s/{mark}+#=;:")] * (generator.random() < 0.95)
    settings += [(name, f"{name[4:7]}-{mark}=") for name in ("aws_session_token", "aws_security_token") if generator.random() < 0.2]
    settings += [("region", f"region-{mark}")] * pick((0, 1))
    settings += [("s3", None)] * pick((0, 1))
    generator.shuffle(settings)
    indent = pick(("", "", "  "))
    lines = [f"[{title}]{pick(('', '', ' # note', ' ; note'))}"]
    for name, value in settings:
        lines += pick(([], [], [""], ["# region = commented"], ["    ; aws_access_key_id = COMMENTED"]))
        if value is None:
            lines += [f"{indent}s3 =", f"{indent}  region = nested", *pick(([], [""])), f"{indent}  aws_access_key_id = NESTED"]
        else:
            lines.append(f"{indent}{pick((name, name, name.upper()))}{pick(('=', ' = ', ': ', '  =  '))}{value}{pick(('', ' '))}")
    return lines


def write_file(generator, path, is_config):
    chosen = [generator.choice(titles(profile, is_config)) for profile in PROFILES * 2 if generator.random() < 0.5]
    chosen = list(dict.fromkeys(chosen + ["DEFAULT"] * (generator.random() < 0.2)))
    generator.shuffle(chosen)
    if generator.random() < 0.85:
        path.touch(0o600)
        path.write_text("".join(f"{line}\n" for title in chosen for line in section(generator, title)), newline=generator.choice(("\n", "\r\n")))


def make_case(generator, home):
    """Returns the environment."""
    environment = {"HOME": str(home)}
    (home / ".aws").mkdir(parents=True)
    for name, variable in ("credentials", "AWS_SHARED_CREDENTIALS_FILE"), ("config", "AWS_CONFIG_FILE"):
        given = generator.choice((None, None, f"{home}/{name}", f"~/{name}"))
        environment |= {variable: given} if given else {}
        write_file(generator, home / name if given else home / ".aws" / name, name == "config")
    for chance, variables in (
        (0.7, {"AWS_PROFILE": generator.choice(PROFILES)}), (0.3, {"AWS_DEFAULT_PROFILE": generator.choice(PROFILES)}),
        (0.1, {"AWS_DEFAULT_REGION": "of-environment"}), (0.25, {"AWS_ACCESS_KEY_ID": "ENVIRONMENT", "AWS_SECRET_ACCESS_KEY": "its-secret"}),
        (0.1, {"AWS_SESSION_TOKEN": "session"}), (0.1, {"AWS_SECURITY_TOKEN": "security"}),
    ):
        environment |= variables if generator.random() < chance else {}
    return environment


def ask_botocore(environment):
    """Only the environment and the two files are asked, and never a metadata service."""
    environment = dict(environment)
    if "AWS_PROFILE" in environment or "AWS_ACCESS_KEY_ID" in environment:
        environment.pop("AWS_DEFAULT_PROFILE", None)
    if "AWS_SESSION_TOKEN" in environment:
        environment.pop("AWS_SECURITY_TOKEN", None)
    with mock.patch.dict(os.environ, environment, clear=True):
        session = botocore.session.Session()
        try:
            region, resolver = session.get_config_variable("region"), session.get_component("credential_provider")
            providers = [resolver.get_provider(name) for name in ("env", "shared-credentials-file", "config-file")]
            for provider in providers[1:]:
                provider.TOKENS = ["aws_session_token", "aws_security_token"]
            credentials = next(filter(None, (provider.load() for provider in providers)), None)
        except (PartialCredentialsError, ProfileNotFound):
            return None, None
        if credentials and credentials.method in (["env", "shared-credentials-file"] if "AWS_PROFILE" in environment else ["env"]):
            config = Path(session.get_config_variable("config_file")).expanduser()
            profiles = botocore.configloader.load_config(config)["profiles"] if config.exists() else {}
            region = environment.get("AWS_DEFAULT_REGION") or profiles.get(environment.get("AWS_PROFILE"), {}).get("region")
        return credentials, region or "us-east-1"


def signed_query(credentials, region, query):
    """What botocore makes of the same request at the same time."""
    request = AWSRequest("GET", URL)
    request.context["timestamp"] = query["X-Amz-Date"]
    signer = botocore.auth.S3SigV4QueryAuth(credentials, "s3", region, 3600)
    signer._modify_request_before_signing(request)
    signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
    return dict(parse_qsl(urlsplit(request.url).query)) | {"X-Amz-Signature": signature}


def presign(catena, environment, *options):
    done = subprocess.run([catena, "presign", "--endpoint", URL.rsplit("/", 2)[0], *options, "bucket/key"], env=environment,
                          capture_output=True, text=True, check=False)
    return done, dict(parse_qsl(urlsplit(done.stdout.strip()).query))


def compare_with_botocore(catena, generator, home):
    """Returns whether there is a key, and what is wrong."""
    environment = make_case(generator, home)
    credentials, region = ask_botocore(environment)
    done, query = presign(catena, environment)
    if credentials:
        is_right = query and query == signed_query(credentials, region, query)
    else:  # with a key in the environment, Catena does not mind a profile that is missing
        is_right = done.returncode in (1, 2) or "AWS_ACCESS_KEY_ID" in environment
    return bool(credentials), None if is_right else f"botocore has {credentials and credentials.access_key} in {region}; catena: {done.stdout}{done.stderr}"


def compare_with_release(catena, generator, home):
    """The files have only the syntax that the release understands, with any indentation."""
    environment = {name: value for name, value in make_case(generator, home).items() if "FILE" not in name and "SECURITY" not in name}
    for name in ".aws/credentials", ".aws/config", "given":
        lines = []
        for profile in generator.sample(PROFILES[:2], generator.choice((0, 1, 2, 2))):
            lines.append(f"[profile {profile}]" if "config" in name and profile != "default" else f"[{profile}]")
            lines += ["aws_session_token ="] * (generator.random() < 0.3)
            for settings in ("aws_access_key_id", "aws_secret_access_key"), ("region",):
                if generator.random() < 0.7:
                    lines += [f"{generator.choice(('', '  '))}{setting} = of-{Path(name).name}-{profile}" for setting in settings]
        (home / name).touch(0o600)
        (home / name).write_text("".join(f"{line}\n" for line in lines))
    options = ["--credentials", home / "given"] * (generator.random() < 0.3)
    old, new = ([re.sub(r"/\d{8}/", "/", query.get("X-Amz-Credential", "")), query.get("X-Amz-Security-Token")]
                for _, query in (presign(program, environment, *options) for program in (sys.argv[2], catena)))
    return bool(old[0]), f"before: {old}; today: {new}" if old[0] and old != new else None


def unreadable_file_is_reported(catena, home):
    """Root gives up its right to read every file."""
    (home / ".aws").mkdir(parents=True)
    for name, mode in ("credentials", 0), ("config", 0o600):
        (home / ".aws" / name).write_text(f"[default]\naws_access_key_id = {name}\naws_secret_access_key = secret\n")
        (home / ".aws" / name).chmod(mode)
    plain = ["/usr/bin/setpriv", "--bounding-set=-dac_override,-dac_read_search"] * (os.geteuid() == 0)
    done = subprocess.run([*plain, catena, "presign", "--endpoint", URL.rsplit("/", 2)[0], "bucket/key"], env={"HOME": str(home)},
                          capture_output=True, text=True, check=False)
    return done.returncode == 1 and "Permission denied" in done.stderr


def main():
    compare = compare_with_release if len(sys.argv) > 2 else compare_with_botocore
    with_key = wrong = 0
    with tempfile.TemporaryDirectory() as work:
        assert unreadable_file_is_reported(sys.argv[1], Path(work, "unreadable"))
        for seed in range(CASES):
            has_key, fault = compare(sys.argv[1], random.Random(seed), Path(work, str(seed)))
            with_key += has_key
            if fault:
                wrong += 1
                print(f"seed {seed}: {fault}")
    print(f"{CASES} cases, {with_key} with a key, {wrong} wrong")
    sys.exit(wrong > 0 or with_key < CASES // 4)


if __name__ == "__main__":
    main()
