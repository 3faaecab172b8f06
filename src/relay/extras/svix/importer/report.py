"""The results of an import."""

import re
import threading
from dataclasses import asdict, dataclass, field
from typing import Any, Literal

from relay.domain.egress.masking import MASK, mask_url

Kind = Literal["event_types", "applications", "endpoints"]
Outcome = Literal["created", "updated", "unchanged", "skipped"]

KINDS: tuple[Kind, ...] = ("event_types", "applications", "endpoints")
OUTCOMES: tuple[Outcome, ...] = ("created", "updated", "unchanged", "skipped")

# The `user:password` in a URL.
_USER_INFO = re.compile(r"(?<=://)[^/?#]*(?=@)")


@dataclass
class Item:
    """One item and what the import did with it. `reasons` says why it needs attention."""

    kind: Kind
    id: str
    application: str | None = None
    url: str | None = None
    outcome: Outcome = "unchanged"
    paused: bool = False
    reasons: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        if self.url:
            self.url = mask_url(_USER_INFO.sub(MASK, self.url, count=1))

    def skip(self, reason: object) -> None:
        self.outcome, self.reasons = "skipped", [str(reason)]


@dataclass
class Report:
    """The number of Svix's items by kind and outcome, and three lists of items that need attention.

    The items in `problems` were not copied completely. Those in `leftovers` were deleted in Svix. Those in `warnings`
    have something that the import could not check.
    """

    counts: dict[Kind, dict[Outcome, int]] = field(
        default_factory=lambda: {kind: dict.fromkeys(OUTCOMES, 0) for kind in KINDS}
    )
    problems: list[Item] = field(default_factory=list)
    leftovers: list[Item] = field(default_factory=list)
    warnings: list[Item] = field(default_factory=list)
    total_applications: int = 0
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def count(self, item: Item) -> None:
        with self._lock:
            self.counts[item.kind][item.outcome] += 1
            if item.reasons:
                self.problems.append(item)

    def document(self) -> dict[str, Any]:
        """Return the report as JSON, in an order that does not depend on timing."""
        document: dict[str, Any] = {str(kind): counts for kind, counts in self.counts.items()}
        for name, items in (("problems", self.problems), ("leftovers", self.leftovers), ("warnings", self.warnings)):
            document[name] = [
                asdict(item) for item in sorted(items, key=lambda item: (item.application or "", item.id))
            ]
        return document
