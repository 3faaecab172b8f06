"""Find the endpoints that the egress policy may block, and retry their deliveries once it allows them.

The egress policy decides which network addresses Relay may connect to.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.domain.endpoints.reference import EndpointRef
from relay.store.db.database import Database


@dataclass(frozen=True, slots=True)
class EndpointToCheck:
    """A handler that is not a customer's, or an endpoint whose last attempt was blocked.

    `public_only` means that the endpoint may reach only public addresses.
    """

    id: UUID
    name: str
    tenant: str
    url: str
    public_only: bool
    is_customer: bool
    is_handler: bool

    @property
    def ref(self) -> EndpointRef:
        return EndpointRef(self.name, self.tenant, self.id)

    @property
    def is_own_handler(self) -> bool:
        return self.is_handler and not (self.is_customer or self.public_only)


async def possibly_blocked_endpoints(database: Database, transports: Sequence[str]) -> list[EndpointToCheck]:
    found: list[EndpointToCheck] = []
    after = UUID(int=0)
    while page := await database.fetch(
        "possibly_blocked_endpoints", after=after, transports=transports, into=EndpointToCheck
    ):
        found += page
        after = page[-1].id
    return found


async def retry_blocked_deliveries(database: Database, endpoint_id: UUID) -> None:
    """Schedule an immediate retry for each of the endpoint's deliveries whose last attempt was blocked."""
    after: UUID | None = UUID(int=0)
    while after is not None:
        after = await database.fetch_value("retry_blocked_deliveries", endpoint=endpoint_id, after=after)
