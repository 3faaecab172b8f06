"""The picture of sources and the endpoints that they feed. `vendors/flow.html` draws it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from relay.domain.vendors.providers import PROVIDERS, Provider
from relay.domain.vendors.setup import Status, source_status
from relay.gateway.console.pages.endpoints.view import short_address
from relay.gateway.console.requests import PageVisit
from relay.gateway.ui import wording
from relay.services.endpoints.fan_out import FanOut, producer_of, read_fan_outs
from relay.services.endpoints.health import summarize_endpoints
from relay.services.endpoints.models import EndpointShown
from relay.services.sources.models import SourceShown

_UNREACHABLE = wording.Status("Matches nothing", "warn")
_TONES = ("bad", "warn", "wait", "good")


@dataclass(frozen=True, slots=True)
class FlowRow:
    """An endpoint in the picture. Its backlog includes the events of other sources."""

    endpoint: EndpointShown
    address: str
    types: list[str]
    status: wording.Status
    pending: int
    dead: int


@dataclass(frozen=True, slots=True)
class FlowView:
    """A source in the picture. Only a vendor source has a `provider` and a `status`."""

    source: SourceShown
    provider: Provider | None
    status: Status | None
    flow: FanOut
    rows: list[FlowRow]

    @property
    def tone(self) -> str:
        if self.status is Status.REJECTING:
            return "bad"
        return "warn" if self.flow.is_unreceived or self.status in (Status.INCOMPLETE, Status.SILENT) else "good"


async def load_flows(visit: PageVisit, sources: Sequence[SourceShown], *, limit: int) -> list[FlowView]:
    """Describe the sources with up to `limit` endpoints each. Those that need attention come first."""
    flows = await read_fan_outs(visit.client, sources, limit=limit)
    backlogs = await summarize_endpoints(visit.client, list({each.id for flow in flows for each in flow.endpoints}))
    views, now = [], visit.deps.runtime.now()
    for source, flow in zip(sources, flows, strict=True):
        provider = PROVIDERS.get(source.provider or "")
        status = source_status(source.model_dump(), now, is_unreceived=flow.is_unreceived) if provider else None
        rows = [
            FlowRow(each, short_address(each), _types(each, source), _status(each, flow), backlog.pending, backlog.dead)
            for each in flow.endpoints
            # An endpoint that was just deleted has no backlog.
            if (backlog := backlogs.get(each.id))
        ]
        views.append(FlowView(source, provider, status, flow, rows))
    return sorted(views, key=_urgency)


def _types(endpoint: EndpointShown, source: SourceShown) -> list[str]:
    """Return the endpoint's patterns that concern the source, or all of them if none does."""
    return [*filter(producer_of(source).can_send, endpoint.event_types)] or endpoint.event_types


def _status(endpoint: EndpointShown, flow: FanOut) -> wording.Status:
    is_unreachable = endpoint.state == "active" and endpoint.id in flow.unreachable
    return _UNREACHABLE if is_unreachable else wording.endpoint_status(endpoint)


def _urgency(view: FlowView) -> tuple[int, str]:
    return min(map(_TONES.index, [view.tone, *(each.status.tone for each in view.rows)])), view.source.name
