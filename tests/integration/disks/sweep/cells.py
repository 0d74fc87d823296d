"""The name of a cell: KIND/AGE/FAULT/PLACE/PLACEMENT/MOMENT."""

from dataclasses import dataclass

PLACEMENTS = {"one": 3, "all": 3, "only": 1}  # and their numbers of hosts
MOMENTS = ("running", "start")


@dataclass(frozen=True)
class Cell:
    kind: str
    age: str
    fault: str
    place: str
    placement: str
    moment: str

    @staticmethod
    def named(name):
        return Cell(*name.rsplit("/", 5))
