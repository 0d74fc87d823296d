"""The tutorial, from its first command to its last. The page itself shows the output that is expected."""

import re

from rig import Host, main, until


def tutorial():
    host = Host()
    host.run("start")
    version = re.search(r"version (\S+)", host.run("store"))[1]
    host.run("race", VERSION=version)
    host.run_with("aws", "s3")

    head = re.search(r"head .* pid (\d+)", host.run("locate"))[1]
    host.run("freeze", PID=head)
    # A reader takes longer than the other chains' failovers, and than the server's next health check.
    until("all chains have failed over", lambda: "64 chain(s) under-replicated" in host.sh("catena status"))
    until("the server has noticed", lambda: not host.succeeds("catena health replicated"))
    host.run("degraded")
    host.run("thaw", PID=head)

    host.run("replace-disk")
    host.wait_until_healthy()
    host.run("clean-up")
    assert not (host.home / "catena-tutorial").exists()


main("docs/guides/tutorial.md", tutorial)
