"""The validated changes that one preview tries together."""

from __future__ import annotations

from dataclasses import dataclass, field

from relay.domain.endpoints.config import Endpoint, EndpointConfig
from relay.domain.schemas.name import SchemaName


@dataclass(frozen=True, slots=True)
class ProposedEndpoint:
    """An endpoint's change. `before` is None for a new endpoint, and `after` is None for a deleted one."""

    before: Endpoint | None
    after: EndpointConfig | None


@dataclass(slots=True)
class Proposal:
    """Changes to the caller's tenant. A schema of None is withdrawn. A `strict_schemas` of None is unchanged."""

    endpoints: list[ProposedEndpoint] = field(default_factory=list)
    schemas: dict[SchemaName, bytes | None] = field(default_factory=dict)
    strict_schemas: bool | None = None
