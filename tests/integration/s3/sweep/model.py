"""What each caller may see and leave behind, as the manual states it. It shares nothing with the gateway's code.

Policies name the bucket, the key and its session as BUCKET, KEY and SESSION. The snapshot is called "monday"."""

from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

from routes import ACTIONS, CLEAN, OBJECTS

ALLOWED, DENIED, MISSING, OVER_QUOTA, REFUSED = "allowed", "denied", "missing", "over quota", "refused"
RIGHTS = [None, "read", "write", "owner"]
ALIAS = "BUCKET--monday--snap"
SSE = "x-amz-server-side-encryption"
ANY_REFUSAL = {DENIED, MISSING, REFUSED}
CREATIONS = ("PutObject", "PostObject", "CopyObject", "CreateMultipartUpload")
PUBLIC_READS = ("GetObject", "HeadObject", "HeadBucket", "ListObjects", "ListObjectsV2", "ListObjectVersions")
CONTINUATIONS = ("UploadPart", "UploadPartCopy", "CompleteMultipartUpload")


@dataclass(frozen=True)
class Caller:
    name: str
    key: str | None = "KEY"
    is_session: bool = False
    is_link: bool = False


CALLERS = [Caller("anonymous", None), Caller("stranger", "STRANGER"), Caller("admin", "ADMIN"), Caller("key"),
           Caller("link", is_link=True), Caller("session", is_session=True), Caller("web session", is_session=True)]
ANONYMOUS, STRANGER, _, KEY, _, SESSION, _ = CALLERS


@dataclass(frozen=True)
class Object:
    exists: bool = True
    is_clean: bool = False  # has the tag scan=clean
    acl: str | None = None
    is_encrypted: bool = False
    is_retained: bool = False
    is_held: bool = False


@dataclass(frozen=True)
class Need:
    """One action that a request needs."""

    action: str
    right: str | None
    object: Object | None = None  # None: the action is on the bucket
    in_snapshot: bool = False
    of_version: str | None = None  # the action on versions, if the request names one
    context: dict = field(default_factory=dict)
    is_only_read: bool = False  # public access is enough


def created(rule, headers):
    """The object that a put with these headers leaves."""
    return Object(is_clean=headers.get("x-amz-tagging") == CLEAN,
                  acl="public-read" if rule.has_acls and headers.get("x-amz-acl") == "public-read" else None,
                  is_encrypted=rule.encrypts or SSE in headers, is_retained="x-amz-object-lock-mode" in headers,
                  is_held="x-amz-object-lock-legal-hold" in headers)


def stored(rule, name):
    if OBJECTS.get(name) is None:
        return Object(exists=False)
    return replace(created(rule, OBJECTS[name]), **({"acl": "private"} if name == "private" else {}))


# ---- one action ----

def matches(patterns, values):
    return any(fnmatchcase(value, pattern) for pattern in patterns for value in values)


def context_of(caller, need):
    context = {name: [value] for name, value in need.context.items()}
    context["aws:PrincipalType"] = ["AssumedRole" if caller.is_session else "User" if caller.key else "Anonymous"]
    if caller.key:
        context["aws:username"] = [caller.key]
        context["aws:userid"] = [caller.key] + ["SESSION"] * (caller == SESSION)
    if need.object and need.object.is_clean:
        context["s3:ExistingObjectTag/scan"] = ["clean"]
    return context


def applies(statement, caller, action, need):
    principal = f"arn:aws:iam:::user/{caller.key}"
    if statement.get("Principal", "*") not in ("*", {"AWS": principal}):
        return False
    names = ["BUCKET", ALIAS] if need.in_snapshot else ["BUCKET"]
    if action == "ListSnapshots":  # patterns for all snapshots cover their list
        names.append("BUCKET--*--snap")
    resources = [f"arn:aws:s3:::{name}" + "/key" * bool(need.object) for name in names]
    if not matches(statement["Action"], [action if ":" in action else "s3:" + action]):
        return False
    if not matches(statement["Resource"], ["*"] if action in ("ListAllMyBuckets", "sts:AssumeRole") else resources):
        return False
    context = context_of(caller, need)
    return all(matches([value], context.get(name, [])) != ("Not" in operator)
               for operator, terms in statement.get("Condition", {}).items() for name, value in terms.items())


def is_public(rule, need):
    """bucket-public, unlike an ACL, opens no versions."""
    if not need.is_only_read or need.in_snapshot or rule.ignores_public:
        return False
    by_flag = rule.is_public and not need.of_version and need.action != "ListBucketVersions"
    if need.object is None:
        return by_flag or rule.is_listed
    return need.object.acl == "public-read" or (by_flag and need.object.acl != "private")


def policies_of(rule, caller, need):
    """Those of the key, the bucket and the session."""
    is_own = caller.key == "KEY"
    is_exempt = need.action in ("CreateBucket", "ListAllMyBuckets", "sts:AssumeRole") or (
        is_own and rule.grant == "owner" and need.action in ("GetBucketPolicy", "PutBucketPolicy", "DeleteBucketPolicy"))
    return rule.key_policy if is_own else [], [] if is_exempt else rule.bucket_policy, rule.session_policy if caller.is_session else []


def is_denied(rule, caller, need):
    return any(each["Effect"] == "Deny" and applies(each, caller, action, need) for policy in policies_of(rule, caller, need)
               for each in policy for action in (need.action, need.of_version) if action)


def may(rule, caller, need):
    """The table "How a request is decided"."""
    def allows(policy):
        return any(each["Effect"] == "Allow" and applies(each, caller, need.of_version or need.action, need) for each in policy)

    of_key, of_bucket, of_session = policies_of(rule, caller, need)
    if is_denied(rule, caller, need) or (of_session and not allows(of_session)):
        return False
    if caller.key is None and (need.in_snapshot or need.action == "ListSnapshots" or need.right in (None, "owner")):
        return False
    if need.in_snapshot:  # a snapshot is never public
        of_bucket = [each for each in of_bucket if each.get("Principal") != "*"]
    granted = rule.grant if caller.key == "KEY" else None
    return allows(of_key) or allows(of_bucket) or RIGHTS.index(granted) >= RIGHTS.index(need.right) or is_public(rule, need)


def may_read(rule, caller, thing):
    return thing.exists and may(rule, caller, Need("GetObject", "read", thing, is_only_read=True))


def sees_bucket(rule, caller):
    """Whether ListBuckets shows the bucket."""
    if not may(rule, caller, Need("ListAllMyBuckets", None)):
        return False
    by_identity = replace(rule, bucket_policy=[])
    return may(by_identity, caller, Need("ListBucket", "read")) or may(replace(by_identity, grant=None), caller, Need("ListAllMyBuckets", "read"))


def is_open(rule):
    """Whether the console marks the bucket as public."""
    by_policy = any(each["Effect"] == "Allow" and each.get("Principal") == "*" for each in rule.bucket_policy)
    return by_policy or ((rule.is_public or rule.is_listed) and not rule.ignores_public)


# ---- one request ----

def right_of(route):
    if route.operation in ("ListBuckets", "AssumeRole"):
        return None
    if route.is_read and route.operation != "ListParts":
        return "read"
    return "write" if route.target and route.value != "OFF" else "owner"


def needs_to_keep(rule, thing, new):
    """An append needs the actions that could have opened its bytes to others."""
    if thing.acl == "public-read" and not rule.ignores_public:
        yield replace(new, action="PutObjectAcl")
    if any(may_read(rule, each, thing) and not may_read(rule, each, replace(thing, is_clean=False)) for each in CALLERS):
        yield replace(new, action="PutObjectTagging")


def needs_of_source(route, source):
    read = Need("GetObject", "read", source, route.in_snapshot, "GetObjectVersion" if route.has_version else None)
    yield read
    if source.is_clean and route.operation != "UploadPartCopy":
        yield replace(read, action="GetObjectTagging", of_version=read.of_version and "GetObjectVersionTagging")
    if route.operation == "RenameObject":
        yield Need("DeleteObject", "write", source)


def needs(rule, route):
    """The tables of docs/reference/s3-actions.md."""
    target = stored(rule, route.target) if route.target else None
    source = stored(rule, route.source)
    headers, is_rename = route.headers, route.operation == "RenameObject"
    is_encrypted = SSE in headers or route.operation in CONTINUATIONS or (is_rename and source.is_encrypted)
    first = Need("", right_of(route), target, route.in_snapshot and not route.source,
                 context={"s3:" + SSE: "AES256"} if is_encrypted else {},
                 is_only_read=route.operation in PUBLIC_READS and route.via != "transaction")
    for action, of_version in ACTIONS[route.operation]:
        yield replace(first, action=action, of_version=of_version if route.has_version and not route.source else None)
    if route.source:
        yield from needs_of_source(route, source)
    if route.is_append:
        yield from needs_to_keep(rule, target, first)
    further = {
        "PutObjectTagging": headers.get("x-amz-tagging") or (source.is_clean and route.operation != "UploadPartCopy"),
        "PutObjectAcl": (route.operation in CREATIONS and headers.get("x-amz-acl") == "public-read") or (is_rename and source.acl == "public-read"),
        "PutObjectRetention": "x-amz-object-lock-mode" in headers,
        "PutObjectLegalHold": "x-amz-object-lock-legal-hold" in headers,
    }
    yield from (replace(first, action=action) for action, is_needed in further.items() if is_needed)
    if "if-match" in headers and not route.is_read:
        yield Need("GetObject", "read", target)
    if "x-amz-bypass-governance-retention" in headers:
        yield Need("BypassGovernanceRetention", "owner", target)


def is_invalid(rule, caller, route):
    """Nobody gets an answer to it, or nobody of this kind."""
    headers = route.headers
    is_about_lock = "Retention" in route.operation or "LegalHold" in route.operation or any("object-lock" in name for name in headers)
    return any((
        route.operation in ("none", "UnknownStsAction", "AssumeRoleWithWebIdentity"),
        is_about_lock and not rule.has_lock,
        route.is_append and (rule.has_lock or stored(rule, route.target).is_encrypted),
        route.operation == "PutObjectAcl" and headers["x-amz-acl"] == "public-read" and (rule.ignores_public or not (rule.has_acls or rule.is_public)),
        route.via in ("transaction", "multi-get", "admin") and (caller.is_link or not (caller.key or route.is_unsigned)),
        route.in_snapshot and not route.source and (not route.is_read or route.via in ("transaction", "multi-get")),
    ))


def is_protected(route, target):
    is_bypassed = "x-amz-bypass-governance-retention" in route.headers
    return route.operation == "DeleteObject" and route.has_version and (target.is_held or (target.is_retained and not is_bypassed))


def may_without_actions(rule, caller, route):
    if route.is_unsigned or route.operation == "Preflight":
        return True
    if route.operation == "AssumeRole":
        return caller.key and not (caller.is_session and rule.session_policy) and not is_denied(rule, caller, Need("sts:AssumeRole", None))
    if route.via != "admin":
        return caller.key
    return not caller.is_session and (caller.key == "ADMIN" or "Caller" in route.operation)


def outcomes(rule, caller, route):
    """What the caller may be told."""
    if is_invalid(rule, caller, route):
        return ANY_REFUSAL
    if route.via == "website":
        caller = ANONYMOUS
    if route.operation not in ACTIONS:
        return {ALLOWED if may_without_actions(rule, caller, route) else DENIED}
    all_needs = list(needs(rule, route))
    target = all_needs[0].object
    if route.operation in ("ListTagsForResource", "TagResource", "UntagResource"):
        if is_denied(rule, caller, Need("GetBucketTagging" if route.is_read else "PutBucketTagging", None)):
            return {DENIED}
    if route.is_read and route.target == "missing":
        listing = Need("ListBucket", "read", None, route.in_snapshot, is_only_read=True)
        return {MISSING if may(rule, caller, listing) and not any(is_denied(rule, caller, each) for each in all_needs) else DENIED}
    if (route.source and caller.key is None) or not all(may(rule, caller, each) for each in all_needs) or (target and is_protected(route, target)):
        return {DENIED}
    if rule.has_quota and route.stores_bytes:
        return {OVER_QUOTA}
    return {ALLOWED}


def left_behind(rule, route):
    """The target after an allowed write."""
    target, source = stored(rule, route.target), stored(rule, route.source)
    if route.is_append or route.operation in ("UploadPart", "UploadPartCopy", "AbortMultipartUpload"):
        return target
    if route.operation in (*CREATIONS, "CompleteMultipartUpload"):
        new = created(rule, route.headers)
        return replace(new, is_clean=new.is_clean or source.is_clean, acl="private" if source.acl == "private" else new.acl)
    return {
        "RenameObject": source,
        "DeleteObject": Object(exists=False),
        "PutObjectAcl": replace(target, acl=route.headers.get("x-amz-acl")),
        "PutObjectTagging": replace(target, is_clean=True),
        "DeleteObjectTagging": replace(target, is_clean=False),
        "PutObjectRetention": replace(target, is_retained=True),
        "PutObjectLegalHold": replace(target, is_held=route.value != "OFF"),
    }[route.operation]
