"""What an outsider can observe in a fortnight. Times are hours."""

import math
from collections import defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple

KEPT_HOURS = 7 * 24
"""How long Relay keeps a rejected request."""


@dataclass
class Event:
    """An event that should arrive. `rejected_at` is the last time that its vendor got an error for it.

    `is_deliverable` is whether Relay got it with a valid key, and in the endpoint's channel.
    """

    sent_at: float
    is_struck: bool
    rejected_at: float | None = None
    arrived_at: float = math.inf
    discarded_at: float = math.inf
    is_deliverable: bool = True

    def is_missing(self, hour):
        return self.sent_at <= hour < min(self.arrived_at, self.discarded_at)


class Sample(NamedTuple):
    """The text in which each view listed a team's problems."""

    hour: float
    views: dict[str, str]


class Run(NamedTuple):
    """A command that a team ran."""

    hour: float
    command: str
    exit_code: int
    output: str


@dataclass
class Trace:
    """What happened to one flow.

    `arrivals` has an event's number for each request that the receiver accepted, in either version. `emails` and
    `disabled` have the hours at which its customer got an email, and at which its endpoint was found disabled.
    `repair_commands` are those in the response to the repair, or None if the repair took place outside Relay.
    """

    events: list = field(default_factory=list)
    arrivals: list = field(default_factory=list)
    emails: list = field(default_factory=list)
    disabled: list = field(default_factory=list)
    repair_commands: list | None = None
    move_commands: list = field(default_factory=list)
    runs: list = field(default_factory=list)


@dataclass
class History:
    """Traces are listed by their flow's name, and notices and samples by team."""

    traces: dict = field(default_factory=lambda: defaultdict(Trace))
    notices: dict = field(default_factory=lambda: defaultdict(list))
    samples: dict = field(default_factory=lambda: defaultdict(list))


def text_about(name, notice):
    """Return the notice's paragraphs that name a flow."""
    return "\n\n".join(paragraph for paragraph in notice.text.split("\n\n") if name in paragraph)
