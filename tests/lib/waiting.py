"""How tests and benchmarks in Python wait for a condition."""

import time
from collections.abc import Callable
from typing import TypeVar

Result = TypeVar("Result")


class Failure(AssertionError):
    """The cluster or the machine did not do what a test or a benchmark needs in order to go on."""


class Timeout(Failure):
    """Its __cause__ is the tolerated exception of the last try, if that raised one."""


def until(what: str | Callable[[], str], condition: Callable[[], Result], seconds: float = 90, *,
          pause: float | Callable[[float], float] = 0.1, tolerate: type[Exception] | tuple[type[Exception], ...] = (),
          meanwhile: Callable[[], object] = lambda: None, clock: Callable[[], float] = time.monotonic) -> Result:
    """Returns the first true result of condition(). Raises Timeout if there is none within `seconds`.

    what       names the condition in the message; a function is called only at the timeout
    pause      the seconds between tries, or a function that makes them of the seconds waited so far
    tolerate   exceptions of condition() that mean "not yet"
    meanwhile  runs after each failed try, and may raise an exception to end the wait early
    """
    began = clock()
    while True:
        error = None
        try:
            if result := condition():
                return result
        except tolerate as raised:
            error = raised
        meanwhile()
        waited = clock() - began
        if waited >= seconds:
            last_try = f"; the last try failed with: {error}" if error else ""
            raise Timeout(f"not within {seconds:g} s: {what() if callable(what) else what}{last_try}") from error
        time.sleep(min(pause(waited) if callable(pause) else pause, seconds - waited))


def holds_within(seconds: float, condition: Callable[[], object], pause: float = 0.1) -> bool:
    """until() for a test that goes on after a failed check."""
    try:
        return bool(until("", condition, seconds, pause=pause))
    except Timeout:
        return False
