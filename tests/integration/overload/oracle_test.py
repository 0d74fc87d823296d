#!/usr/bin/env -S python3 -B
"""Slower CPUs explain a lower throughput only where they are the limit, and only in proportion. Latency recovers in time."""

import unittest

from oracle import Phase, Result, violations

CPUS_FULL = {"usage": 0.3, "machine_busy": 0.99}
RESOURCE_FULL = {"usage": 0.95, "machine_busy": 0.9}
NOTHING_FULL = {"usage": 0.3, "machine_busy": 0.5}


def passes(ratio, speed, peak, overloaded, is_cpu_limited=False):
    return not violations(Result(is_cpu_limited, Phase(1000, machine_speed=1, **peak),
                                 Phase(1000 * ratio, machine_speed=speed, **overloaded), latencies=[(0, 0)]))


class Throughput(unittest.TestCase):
    def test_steady_cpus_explain_nothing(self):
        assert passes(0.71, 1, CPUS_FULL, CPUS_FULL)
        assert not passes(0.69, 1, CPUS_FULL, CPUS_FULL)

    def test_slower_cpus_explain_their_share(self):
        assert passes(0.57, 0.8, CPUS_FULL, CPUS_FULL)
        assert not passes(0.55, 0.8, CPUS_FULL, CPUS_FULL)

    def test_a_cpu_quota_is_a_limit_of_the_cpus(self):
        assert passes(0.69, 0.8, RESOURCE_FULL, RESOURCE_FULL, is_cpu_limited=True)

    def test_other_limits_ignore_the_cpus(self):
        for peak, overloaded in ((RESOURCE_FULL, RESOURCE_FULL), (RESOURCE_FULL, CPUS_FULL), (CPUS_FULL, NOTHING_FULL)):
            assert not passes(0.69, 0.8, peak, overloaded)


class Recovery(unittest.TestCase):
    def test_latency_must_come_near_the_normal_one_in_time(self):
        def recovers(*latencies):
            return not violations(Result(peak=Phase(1), overloaded=Phase(1), normal_latency=0.1, latencies=list(latencies)))

        assert recovers((0.1, 0.5), (4.9, 0.2))
        assert not recovers((0.1, 0.5), (4.9, 0.22))
        assert not recovers((0.1, 0.5), (5.1, 0.1))


if __name__ == "__main__":
    unittest.main()
