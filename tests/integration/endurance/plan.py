"""Which event comes next. None begins unless the time that it may take is left."""

from collections.abc import Callable
from dataclasses import dataclass

import events
from hosts import AGEING_HOST, SLOW_HOST


@dataclass(frozen=True)
class Step:
    event: Callable
    host: int | None
    pause_minutes: float  # at pace 1
    data_minutes: float  # at scale 1

    def __str__(self):
        return self.event.__name__.replace("_", " ") + (f", host {self.host}" if self.host else "")

    def seconds(self, options):
        return 20 + 60 * (self.pause_minutes * options.pace + self.data_minutes * options.scale)


UPGRADE = Step(events.upgrade, None, 3, 3)
OUTAGE = Step(events.bad_sectors_in_outage, AGEING_HOST, 1, 6)
SPLIT = Step(events.split, None, 0, 40)
LONG = (Step(events.bad_sectors_in_rebuild, SLOW_HOST, 0, 22), Step(events.bad_sectors_in_rebuild, AGEING_HOST, 0, 22), Step(events.drain, SLOW_HOST, 0, 22))
SHORT = (Step(events.full_links, None, 2, 1), Step(events.power_cut, SLOW_HOST, 2, 3),
         Step(events.reboot, AGEING_HOST, 2, 2), Step(events.bad_sectors, SLOW_HOST, 0, 6), Step(events.bad_sectors_in_outage, SLOW_HOST, 1, 6),
         Step(events.power_cut, AGEING_HOST, 2, 2), Step(events.reboot, SLOW_HOST, 2, 3), Step(events.bad_sectors, AGEING_HOST, 0, 6), OUTAGE)


class Plan:
    """The split comes while the archive is small, and the long events once it is full. The short ones take turns in between."""

    def __init__(self, options):
        self.options = options
        self.first, self.long, self.short = [OUTAGE, SPLIT], list(LONG), list(SHORT)

    def next_step(self, seconds_left, is_full):
        for steps in self.first, self.long if is_full else [], self.short:
            if step := next((step for step in steps if step.seconds(self.options) <= seconds_left), None):
                steps.remove(step)
                if steps is self.short:
                    steps.append(step)
                return step
        return None
