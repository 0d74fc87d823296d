"""Every view at the widths of a desktop and a phone, and use by keyboard. CONSOLE_SHOTS=FOLDER saves screenshots."""

from harness import SECRET, Case, browser, catena, lists, sign_in, sign_out, visit

PICTURE = b"""<svg xmlns="http://www.w3.org/2000/svg" width="600" height="340"><path fill="#cfe4f7" d="M0 0h600v340H0z"/>
<circle cx="470" cy="80" r="36" fill="#f6c453"/><path fill="#6c8fb3" d="M0 260 170 80l130 140 90-70 210 130v60H0z"/>
<path fill="#2f6f5e" d="M0 290q150-70 300-10t300-10v70H0z"/></svg>"""


class Layout(Case):
    bucket = "photos"

    def check(self, name, width):
        browser.screenshot(f"{name}-{width}")
        self.assertEqual(browser.run("controls().filter((e) => !labelOf(e).trim()).map((e) => e.outerHTML)"), [], name)
        self.assertLessEqual(browser.run("document.documentElement.scrollWidth"), width, name)
        self.assertTrue(browser.run("scope().scrollWidth <= scope().clientWidth"), name)

    def test_every_view_fits_and_labels_its_controls(self):
        self.versioning()
        self.configure("object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")
        self.configure("lifecycle", "<LifecycleConfiguration><Rule><ID>old versions</ID><Status>Enabled</Status><Filter/>"
                       "<NoncurrentVersionExpiration><NoncurrentDays>90</NoncurrentDays></NoncurrentVersionExpiration>"
                       "</Rule></LifecycleConfiguration>")
        for index, name in enumerate(["raw/a", "thumbnails/a", "itinerary.pdf", "IMG_2041.jpg", "IMG_2042.jpg", "lake.mp4", "alps.svg"]):
            self.put(f"summer/{name}", bytes(310000 * index))
        self.put("summer/alps.svg", PICTURE, headers={"content-type": "image/svg+xml", "x-amz-tagging": "album=Summer"})
        self.put("W" * 200)
        catena("admin", "key", "create", "GALLERY", "--grant", "photos:write", "--grant", "logs-*:read")
        catena("admin", "bucket-quota", "photos", "20MiB", "--objects", "1000")
        for snapshot in ("before-import", "w" * 40):
            catena("snapshot", "create", "photos", snapshot)
        views = [  # name, view, parameters, and the buttons that open its dialogs
            ("hosts", "hosts", {}, ["Maintenance node 1"]),
            ("buckets", "buckets", {}, ["Create bucket"]),
            ("objects", "objects", {"prefix": "summer/"}, ["New folder"]),
            ("object", "object", {"key": "summer/alps.svg"}, ["Share", "Edit tags", "Edit retention"]),
            ("long-list", "objects", {}, []),
            ("long-name", "object", {"key": "W" * 200}, ["Delete"]),
            ("settings", "settings", {}, ["Edit policy", "Add rule for lifecycle"]),
            ("snapshots", "snapshots", {}, ["Create snapshot", "Delete before-import"]),
            ("snapshot", "snapshot", {"snapshot": "before-import", "prefix": "summer/"}, []),
            ("snapshot-object", "snapshot", {"snapshot": "before-import", "key": "summer/alps.svg"}, ["Restore"]),
            ("keys", "keys", {}, []),
            ("key", "key", {"id": "GALLERY"}, ["Edit rights"]),
            ("quotas", "quotas", {}, ["Set quota"]),
            ("overview", "overview", {}, []),
        ]
        self.addCleanup(browser.call, "Emulation.setEmulatedMedia", features=[])
        for width, scheme in ((1180, "light"), (360, "dark")):
            sign_in()
            browser.resize(width, 680, is_phone=width < 500)
            browser.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
            for name, view, parameters, dialogs in views:
                self.visit(view, **parameters)
                browser.wait("[...document.images].every((image) => image.complete)")
                self.check(name, width)
                for label in dialogs:
                    browser.click(label)
                    browser.wait("scope() !== document.body")
                    self.check(f"dialog-{label.lower().replace(' ', '-')}", width)
                    browser.press("Escape")
            sign_out()
            visit("sign-in")
            self.check("sign-in", width)


class Trend(Case):
    def test_history_is_drawn_by_time(self):
        """A gateway takes days to collect such samples, so they are given to the card."""
        samples = [{"time_ms": 1.79e12 + day * 864e5, "used_bytes": used << 30} for day, used in ((0, 100), (1, 200), (10, 400))]
        trend = {"samples": samples, "bytes_per_day": 30 << 30, "days_until_full": 20}
        browser.run("""import('/console/cluster/capacity.js').then(({capacity}) =>
          document.querySelector('[aria-label=Capacity] .body').replaceWith(...capacity(...$)))""",
                    {"used_bytes": 400 << 30, "usable_bytes": 1000 << 30}, trend)
        for text in ("+30.0 GiB", "20 days", "40 % used"):
            browser.sees(text)
        self.assertEqual(browser.run("document.querySelector('.trend polyline').getAttribute('points')"),
                         "0.0000,0.7500 0.1000,0.5000 1.0000,0.0000")
        browser.screenshot("overview-given-trend")


class Keyboard(Case):
    def activate(self, label, key="Enter"):
        browser.tab_to(label)
        browser.press(key)

    def has_focus(self, label):
        browser.wait("labelOf(document.activeElement) === $[0]", label)

    def test_sign_in_search_and_delete(self):
        self.put("apple")
        self.put("pear")
        sign_out()
        self.activate("Sign in")
        self.has_focus("Access key")
        for text, key in (("OPERATOR", "Tab"), (SECRET, "Enter")):
            browser.type(text)
            browser.press(key)
        browser.sees(self.bucket)
        browser.press("/")
        browser.type(self.bucket)
        self.activate(self.bucket)
        lists(["apple", "pear"])
        browser.press("/")
        browser.type("p")
        lists(["pear"])
        self.activate("Select pear", " ")
        for key in ("Escape", "Enter"):  # neither confirms
            self.activate("Delete selected")
            self.has_focus("Cancel")
            browser.press(key)
            self.has_focus("Delete selected")
        self.assertEqual(self.keys(), ["apple", "pear"])
        browser.press("Enter")
        self.activate("Delete")
        lists([])
        self.assertEqual(self.keys(), ["apple"])

    def test_focus_survives_a_refresh(self):
        visit("hosts")
        browser.tab_to("Drain node 1")
        catena("admin", "maintenance", "1", "1h")
        self.addCleanup(catena, "admin", "maintenance", "1", "0")
        browser.sees("End maintenance")
        self.has_focus("Drain node 1")
        browser.tab_to("Drain node 4")
        browser.press("Tab")
        browser.press("ArrowRight")
        browser.sees("Chain 0: node")
