"""What the console works with, handed in by the composition root.

Owns the list. Invariant: no page reaches for anything that is not in it.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from starlette.types import ASGIApp

from relay.domain.runtime import Ambient
from relay.store.auth.sessions import Sessions
from relay.store.auth.signed_requests import SignedRequests
from relay.store.journal.tail import Tail
from relay.store.maintenance.health import Health
from relay.store.replication.quorum import Sight
from relay.web.auth.authenticator import Prover


@dataclass(frozen=True, slots=True)
class BulkLimits:
    """The sizes that bound a bulk re-drive or discard."""

    step: int = 500
    """Dead letters moved per step. A step takes well under a second, so the page shows steady progress."""
    max_counted: int = 2_500
    """Dead letters counted at a time. Beyond this number, the page reports that there are more."""
    max_groups: int = 50
    """Groups of dead letters listed on the confirmation page."""


@dataclass(frozen=True, slots=True)
class ConsoleDeps:
    """Everything that the pages use.

    `api` is the API's application, which pages call in this process. `is_draining` says whether this process takes no
    more work: then streams end. `sight` looks at what the server that is written to promises and who has the journal on
    disk, for a quorum of so many; it raises `StoreUnavailable`.
    """

    api: ASGIApp
    prover: Prover
    sessions: Sessions
    requests: SignedRequests
    tail: Tail
    health: Health
    ambient: Ambient
    sight: Callable[[], Awaitable[Sight]]
    quorum: int
    is_draining: Callable[[], bool]
    version: str
    bulk: BulkLimits = field(default_factory=BulkLimits)
