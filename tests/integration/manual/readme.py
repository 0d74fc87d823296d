"""The README's quick start, in a checkout that has just been built."""

import textwrap

import manual_blocks
from rig import BIN, Host, main


def quick_start():
    host = Host(has_catena_in_path=False)
    checkout = host.home / "checkout"
    (checkout / "build").mkdir(parents=True)
    (checkout / "build/bin").symlink_to(BIN)
    (checkout / "docs").mkdir()
    (checkout / "docs/page.txt").write_text("a page\n", encoding="utf-8")
    host.sh("cd checkout")

    assert host.run("first-object").endswith("\nhello\n")
    if host.run_with("aws", "s3"):
        assert host.sh("catena get uploads/docs/page.txt -") == "a page\n"
    host.sh("catena status --check")
    host.sh("kill %1 && wait %1")
    assert "no catena server" in host.sh("catena health live", status=1)
    assert "a-long-secret" not in host.sh("cat ~/catena.log")


def quickstart_ends_with_the_same_commands():
    script = (manual_blocks.REPOSITORY / "tools/quickstart").read_text(encoding="utf-8").replace("\\$", "$")
    assert textwrap.indent(manual_blocks.printed("README.md", "first-object"), "    ") in script


main("README.md", quick_start, quickstart_ends_with_the_same_commands)
