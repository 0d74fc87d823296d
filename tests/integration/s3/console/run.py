"""Runs the named tests of the console in one browser. page.sh and console.sh start the servers."""

import unittest

from harness import browser

try:
    unittest.main(module=None, verbosity=2)
finally:
    browser.close()
