"""What the console works with, handed in by the composition root.

Owns the list. Invariant: no page reaches for anything that is not in it.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from starlette.types import ASGIApp

from relay.domain.runtime import Ambient
from relay.store.auth.sessions import Sessions
from relay.store.auth.signed_requests import SignedRequests
from relay.store.journal.tail import Tail
from relay.store.maintenance.health import Health
from relay.store.replication.quorum import Sight
from relay.web.auth.authenticator import Prover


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
