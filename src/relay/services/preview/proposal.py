"""The validated changes that a preview tries together on recent events, without saving them."""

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
    """Changes to the caller's tenant. A schema of None is withdrawn. A `strict_schemas` of None is unchanged.

    `type_prefixes` maps a source's name to the old and the new prefix of its event types. A change to a source is tried
    only on `endpoints`, so also list the unchanged endpoints that the source can reach.
    """

    endpoints: list[ProposedEndpoint] = field(default_factory=list)
    schemas: dict[SchemaName, bytes | None] = field(default_factory=dict)
    strict_schemas: bool | None = None
    type_prefixes: dict[str, tuple[str, str]] = field(default_factory=dict)
    removed_sources: set[str] = field(default_factory=set)
