"""The name of a cell: KIND/AGE/FAULT/PLACE/PLACEMENT/MOMENT."""

from dataclasses import dataclass

MOMENTS = ("running", "start")
# The number of hosts and of the disks of each, and whether they are prepared for second faults.
LAYOUTS = {"alone": (1, 1, False), "three": (3, 1, False), "replicas": (3, 1, True), "coded": (3, 2, True)}


@dataclass(frozen=True)
class Placement:
    layout: str
    damaged: int  # so many hosts, from the first
    first_fault: str = ""  # of the last host, before the damage: "rebuild" or "down"


PLACEMENTS = {"all": Placement("three", 3), "only": Placement("alone", 1)} | {
    f"{prefix}{first_fault}-{damaged}": Placement(layout, damaged, first_fault)
    for prefix, layout in (("", "replicas"), ("coded-", "coded")) for first_fault in ("rebuild", "down") for damaged in (1, 2)}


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

    @property
    def where(self):
        return PLACEMENTS[self.placement]
