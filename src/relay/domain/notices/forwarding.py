"""Choose the notice that an operator's recipient gets about the tenants that have no recipient of their own.

Each tenant is reviewed as if the recipient were its own. Tenants whose notices have the same kind then share one.

That notice has only the tenants' IDs, the kind and a link. A tenant's own recipient gets the details.
"""

from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from relay.domain.notices.changes import Memory, Review
from relay.domain.notices.notice import Kind


class Forwarded(NamedTuple):
    """A notice's kind, or None if none is due, with its tenants, its reports' keys and the new `Memory.forwarded`."""

    kind: Kind | None
    tenants: list[str]
    keys: set[str]
    memories: dict[str, Memory]


def choose_forwarded(reviews: Mapping[str, Review], memories: Mapping[str, Memory]) -> Forwarded:
    """Choose the kind that most tenants wait for, so that a stream of urgent ones cannot hold back the others.

    A tenant without a review is forgotten, as when it is deleted or gets a recipient.
    """
    waiting = Counter(review.items[0].kind for review in reviews.values() if review.items)
    kind = max(Kind, key=waiting.__getitem__) if waiting else None
    chosen = Forwarded(kind, [], set(), {})
    for tenant, (items, reviewed) in sorted(reviews.items()):
        memory = reviewed
        if items and items[0].kind is kind:
            chosen.tenants.append(tenant)
            chosen.keys.update(f"{tenant}/{item.finding.key}" for item in items)
        elif items:  # Its notice has to wait.
            memory = memories.get(tenant, Memory())
        if memory != Memory():
            chosen.memories[tenant] = memory
    return chosen
