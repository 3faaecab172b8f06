"""Identify an endpoint in telemetry. A name is not enough, because tenants' endpoints share names."""

from typing import NamedTuple
from uuid import UUID

from relay.domain import ids


class EndpointRef(NamedTuple):
    """An endpoint's name, tenant and ID."""

    name: str
    tenant: str
    id: UUID

    def log_fields(self) -> dict[str, object]:
        return {"consumer": self.name, "tenant": self.tenant, "endpoint_id": ids.write(ids.ENDPOINT, self.id)}
