"""Creating, browsing and deleting snapshots, and restoring an object from one."""

from harness import Case, browser, catena, lists


class Snapshots(Case):
    def names(self):
        return self.stored("catena-snapshots", "Name")

    def test_create_browse_restore_and_delete(self):
        self.put("docs/<b>a+b", b"the old text")
        self.visit("objects")
        browser.click("Snapshots")
        browser.sees("No snapshots yet")
        browser.click("Create snapshot")
        browser.answer("Create", {"Name": "monday"})
        browser.sees(f"{self.bucket}--monday--snap")
        self.put("docs/<b>a+b", b"the new text")
        self.put("docs/later")

        browser.click("monday")
        browser.click("docs/")
        lists(["<b>a+b"])
        browser.click("<b>a+b")
        browser.sees("the old text")
        browser.click("Restore")
        browser.sees("permanently replaces")
        browser.answer("Restore")
        self.assertEqual(self.get("docs/<b>a+b").body, b"the old text")

        browser.click("Snapshots")
        browser.click("Delete monday")
        browser.answer("Delete", {"Type delete to confirm": "delete"})
        self.assertEqual(self.names(), [])
        self.visit("snapshot", snapshot="monday")
        browser.sees("This snapshot is deleted")

    def test_name_in_use_and_lock_are_shown(self):
        catena("snapshot", "create", self.bucket, "kept", "--lock", "1d")
        self.visit("snapshots")
        browser.sees("Locked until")
        self.assertTrue(browser.run("!control('Delete kept')"))
        browser.click("Create snapshot")
        browser.attempt("Create", {"Name": "kept"})
        browser.sees("has a snapshot of that name")

    def test_stale_page_does_not_delete_a_newer_snapshot(self):
        catena("snapshot", "create", self.bucket, "last")
        self.visit("snapshots")
        browser.click("Delete last")
        catena("snapshot", "rm", self.bucket, "last")
        catena("snapshot", "create", self.bucket, "last")
        browser.attempt("Delete", {"Type delete to confirm": "delete"})
        browser.sees("A newer snapshot")
        self.assertEqual(self.names(), ["last"])
