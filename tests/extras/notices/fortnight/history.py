"""What an outsider can observe in a fortnight. Times are hours."""

import math
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple


@dataclass
class Event:
    """An event that should arrive. `rejected_at` is the last time that its vendor got an error for it."""

    sent_at: float
    is_struck: bool
    rejected_at: float | None = None
    arrived_at: float = math.inf
    discarded_at: float = math.inf

    def is_missing(self, hour):
        return self.sent_at <= hour < min(self.arrived_at, self.discarded_at)


class Sample(NamedTuple):
    """The text in which each view listed a team's problems."""

    hour: float
    views: dict[str, str]


@dataclass
class History:
    """Events are listed by their flow's name, and notices and samples by team. Emails are counted by customer."""

    events: dict = field(default_factory=lambda: defaultdict(list))
    notices: dict = field(default_factory=lambda: defaultdict(list))
    samples: dict = field(default_factory=lambda: defaultdict(list))
    emails: Counter = field(default_factory=Counter)
