"""Passing tests never reach a timeout, so only this one would notice a wait that cannot fail."""

import itertools
import unittest

from waiting import Timeout, holds_within, until


class Until(unittest.TestCase):
    def test_first_true_result_is_returned(self):
        self.assertEqual(until("it", iter([None, 0, 7, 8]).__next__, pause=0), 7)

    def test_timeout_names_the_condition_and_the_last_error(self):
        tries = []
        with self.assertRaisesRegex(Timeout, "not within 3 s: it works; .*division by zero"):
            until("it works", lambda: tries.append(1) or 1 / 0, 3, pause=0, tolerate=ZeroDivisionError, clock=itertools.count().__next__)
        self.assertEqual(len(tries), 3)

    def test_other_errors_end_the_wait(self):
        self.assertRaises(ZeroDivisionError, until, "it", lambda: 1 / 0, tolerate=OSError)
        self.assertRaises(ZeroDivisionError, until, "it", lambda: False, tolerate=ZeroDivisionError, meanwhile=lambda: 1 / 0)

    def test_holds_within_returns_the_outcome(self):
        self.assertEqual((holds_within(0.01, lambda: True), holds_within(0.01, lambda: False)), (True, False))
