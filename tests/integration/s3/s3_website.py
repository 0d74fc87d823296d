#!/usr/bin/env python3
"""Static websites. Usage: s3_website.py URL WEBSITE-URL ADMIN-URL"""

import json
import sys

from s3_harness import SECRET, check, expect, finish, section
from s3_signer import Client

s3 = Client(sys.argv[1], "AKIATEST", SECRET)
web = Client(sys.argv[2], "AKIATEST", SECRET)
INDEX = "<IndexDocument><Suffix>index.html</Suffix></IndexDocument>"
ERROR = "<ErrorDocument><Key>error.html</Key></ErrorDocument>"
REDIRECT = "x-amz-website-redirect-location"


def configure(content, bucket="site"):
    expect("configure", s3.request("PUT", bucket, parameters={"website": ""},
                                   body=f"<WebsiteConfiguration>{content}</WebsiteConfiguration>".encode()), 200)
    check("it is returned", content in s3.request("GET", bucket, parameters={"website": ""}).body.decode())


def put(key, body=None, bucket="site", **headers):
    return s3.request("PUT", bucket, key, headers={"content-type": "text/html", **headers}, body=body or key.encode())


def allow(*statements, bucket="site"):
    policy = {"Version": "2012-10-17", "Statement": [
        {"Effect": effect, "Principal": "*", "Action": "s3:" + action, "Resource": f"arn:aws:s3:::{bucket}{keys}",
         **({"Condition": condition[0]} if condition else {})} for effect, action, keys, *condition in statements]}
    expect("policy", s3.request("PUT", bucket, parameters={"policy": ""}, body=json.dumps(policy).encode()), 204)


def visit(path, method="GET", host="site.web.test", **headers):
    return web.send(method, path, {"host": host, **headers}, b"")


def shows(path, status, body, **more):
    answer = visit(path, **more)
    check(f"{path} {more}", (answer.status, answer.body) == (status, body), (answer.status, answer.body[:200]))
    return answer


def fails(path, status, code, **more):
    answer = visit(path, **more)
    check(f"{path} {more}", (answer.status, answer.headers.get("x-amz-error-code")) == (status, code) and
          answer.body.startswith(b"<!DOCTYPE html>") and "etag" not in answer.headers, (answer.status, answer.body[:200]))


def redirects(path, status, location, **more):
    answer = visit(path, **more)
    check(path, (answer.status, answer.headers.get("location")) == (status, location), (answer.status, answer.headers))


section("a website opens nothing")
fails("/", 404, "NoSuchBucket")
s3.request("PUT", "site")
for name in ("index.html", "error.html", "docs/index.html", "a b.html", "secret/index.html", "secret/page"):
    put(name)
put("secret/moved", **{REDIRECT: "/hidden"})
fails("/", 404, "NoSuchWebsiteConfiguration")
configure(INDEX + ERROR)
for path in ("/", "/index.html", "/docs", "/missing", "/secret/moved"):
    fails(path, 403, "AccessDenied")
check("a signature counts for nothing", web.request("GET", raw_path="/index.html", headers={"host": "site.web.test"}).status == 403)

section("index and error documents")
allow(("Allow", "GetObject", "/*"), ("Deny", "GetObject", "/secret/*"))
check("content type", shows("/", 200, b"index.html").headers["content-type"] == "text/html")
shows("/docs/", 200, b"docs/index.html")
shows("/a%20b.html", 200, b"a b.html")
redirects("/docs?x=1", 302, "/docs/?x=1")
for path in ("/missing", "/secret", "/secret/", "/secret/page", "/secret/moved"):  # it may not list
    shows(path, 403, b"error.html")
allow(("Allow", "GetObject", "/*"), ("Allow", "ListBucket", ""), ("Deny", "GetObject", "/secret/*"))
shows("/missing", 404, b"error.html")
shows("/missing/", 404, b"error.html", range="bytes=0-1", **{"if-none-match": "*"})
check("HEAD", shows("/missing", 404, b"", method="HEAD").headers["content-length"] == "10")
shows("/", 206, b"in", range="bytes=0-1")
shows("/", 304, b"", **{"if-none-match": visit("/").headers["etag"]})
check("a range beyond the end", visit("/", range="bytes=99-").status == 416)
for query in ("list-type=2", "policy", "acl", "versionId=1", "response-content-type=a/b", "%zz"):
    check("type with ?" + query, shows("/?" + query, 200, b"index.html").headers["content-type"] == "text/html")
for method in ("PUT", "POST", "DELETE"):
    fails("/index.html", 405, "MethodNotAllowed", method=method)
fails("/" + "k" * 1025, 400, "KeyTooLongError")
shows("/" + "k" * 1024, 404, b"error.html")
large = bytes(range(256)) * 4000
put("error.html", large, **{"x-amz-server-side-encryption": "AES256"})
shows("/missing", 404, large)
s3.request("DELETE", "site", "error.html")
fails("/missing", 404, "NoSuchKey")
allow(("Allow", "GetObject", "/*", {"StringLike": {"aws:Referer": "https://good/*"}}))
shows("/", 200, b"index.html", referer="https://good/")
fails("/", 403, "AccessDenied")
put("tagged", **{"x-amz-tagging": "public=yes"})
allow(("Allow", "GetObject", "/*", {"StringEquals": {"s3:ExistingObjectTag/public": "yes"}}))
shows("/tagged", 200, b"tagged")
for path in ("/", "/docs", "/secret/moved"):
    fails(path, 403, "AccessDenied")
allow(("Allow", "GetObject", "/*"), ("Allow", "ListBucket", ""))

section("ACLs")
s3.request("PUT", "www.example.com", headers={"x-amz-object-ownership": "ObjectWriter"})
configure(INDEX + ERROR, "www.example.com")
put("error.html", bucket="www.example.com", **{"x-amz-acl": "public-read"})
put("docs/index.html", bucket="www.example.com")
put("moved", bucket="www.example.com", **{REDIRECT: "/hidden"})
for path in ("/docs", "/docs/", "/moved", "/missing"):
    shows(path, 403, b"error.html", host="www.example.com")

section("redirects of objects")
expect("put", put("moved", **{REDIRECT: "https://example.org/a b"}), 200)
redirects("/moved", 301, "https://example.org/a%20b")
answer = s3.request("GET", "site", "moved")
check("the API serves the object", (answer.body, answer.headers.get(REDIRECT)) == (b"moved", "https://example.org/a b"))
s3.request("PUT", "site", "moved", {"tagging": ""}, body=b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>")
redirects("/moved", 301, "https://example.org/a%20b")
expect("copy", s3.request("PUT", "site", "copy", headers={"x-amz-copy-source": "site/moved"}), 200)
shows("/copy", 200, b"moved")
expect("onto itself", s3.request("PUT", "site", "copy", headers={"x-amz-copy-source": "site/copy", REDIRECT: "/docs/"}), 200)
redirects("/copy", 301, "/docs/")
for location in ("javascript:alert(1)", "docs", "/" + "x" * 2048):
    expect("bad location", put("never", **{REDIRECT: location}), 400, "InvalidRedirectLocation")

section("routing rules")
configure(INDEX + "<RoutingRules><RoutingRule><Condition><KeyPrefixEquals>old/</KeyPrefixEquals></Condition>"
          "<Redirect><ReplaceKeyPrefixWith>docs/</ReplaceKeyPrefixWith></Redirect></RoutingRule>"
          "<RoutingRule><Condition><HttpErrorCodeReturnedEquals>404</HttpErrorCodeReturnedEquals></Condition>"
          "<Redirect><HostName>example.org</HostName><HttpRedirectCode>307</HttpRedirectCode></Redirect></RoutingRule></RoutingRules>")
redirects("/old/a%20b", 301, "/docs/a%20b")
redirects("/missing", 307, "http://example.org/missing")
shows("/", 200, b"index.html")

section("CORS")
s3.request("PUT", "site", parameters={"cors": ""}, body=b"<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"
           b"<AllowedOrigin>https://app</AllowedOrigin></CORSRule></CORSConfiguration>")
for method, more in (("GET", {}), ("OPTIONS", {"access-control-request-method": "GET"})):
    check(method, visit("/", method, origin="https://app", **more).headers.get("access-control-allow-origin") == "https://app")

section("origins")
shows("/", 200, b"index.html", host="SITE.localhost:80")
fails("/site/index.html", 404, "NoSuchBucket", host=web.url.netloc)
s3.request("PUT", "admin.example.com")
configure("<RedirectAllRequestsTo><HostName>example.org</HostName></RedirectAllRequestsTo>", "admin.example.com")
fails("/", 404, "NoSuchBucket", host="admin.example.com")
for other in (sys.argv[1], sys.argv[3]):
    check("no website on " + other, Client(other, "", "").send("GET", "/", {"host": "site.localhost"}, b"").body != b"index.html")

section("all requests, and the end")
configure("<RedirectAllRequestsTo><HostName>example.org</HostName><Protocol>https</Protocol></RedirectAllRequestsTo>")
redirects("/docs/?a=b", 301, "https://example.org/docs/?a=b")
expect("delete", s3.request("DELETE", "site", parameters={"website": ""}), 204)
fails("/", 404, "NoSuchWebsiteConfiguration")
finish()
