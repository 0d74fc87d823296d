"""Programs that list a directory first and look at its files later, as du and find do."""

import os
import time
import unittest

from mount_harness import Mount, new_bucket, put

FILES = 30


class Scans(unittest.TestCase):
    def test_listing_answers_for_as_long_as_the_scan_goes_on(self):
        """An old size shows that the cluster was not asked. The sleeps are the pace of the scan."""
        bucket = new_bucket()
        with Mount(bucket, "--no-watch") as mount:
            for _ in range(20):
                for i in range(FILES):
                    put(bucket, f"{i:02}", b"1")
                times = [time.monotonic()]
                *early, late, last = sorted(os.listdir(mount.path))
                put(bucket, late, b"22")
                put(bucket, last, b"22")
                for name in early:
                    times.append(time.monotonic())
                    os.stat(mount / name)
                    time.sleep(1.1 / len(early))
                size = os.stat(mount / late).st_size
                times.append(time.monotonic())
                if max(b - a for a, b in zip(times, times[2:], strict=False)) < 1:  # or a busy machine has ended the scan
                    break
            self.assertEqual((size, os.stat(mount / late).st_size), (1, 2))
            time.sleep(1)
            self.assertEqual(os.stat(mount / last).st_size, 2)
