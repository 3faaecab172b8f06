"""The picture of sources and the endpoints that they feed. `vendors/flow.html` draws it.

A source's "flow" is the list of its endpoints. A "tone" is the color of a status. `_TONES` lists them, worst first.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from relay.domain import ids
from relay.domain.vendors.providers import PROVIDERS, Provider
from relay.domain.vendors.setup import Status, source_status
from relay.domain.warnings import AnyWarning, coded
from relay.extras.console.pages.endpoints.view import short_address
from relay.extras.console.requests import PageVisit
from relay.extras.ui import wording
from relay.services.endpoints.health import summarize_endpoints
from relay.services.endpoints.responses import EndpointShown
from relay.services.endpoints.source_links.fan_out import FanOut, read_fan_outs, routing_of_source
from relay.services.sources.models import SourceShown
from relay.services.sources.rejections import has_new_secret

_UNREACHABLE = wording.Status("Matches nothing", "warn")
_WARNED = wording.Status("Has warnings", "warn")
_COLOR_COUNT = 8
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
    warnings: list[str]


@dataclass(frozen=True, slots=True)
class FlowView:
    """A source in the picture. Only a vendor source has a `provider` and a `status`."""

    source: SourceShown
    provider: Provider | None
    status: Status | None
    flow: FanOut
    rows: list[FlowRow]
    color: int
    """One of the colors in flow.css. The sources on a page take them in turn, oldest first."""
    has_new_secret: bool
    """Whether the secret that caused the last rejection has been replaced."""

    @property
    def monogram(self) -> str:
        """Two letters for the vendor, such as "St" or "GH", or for the source if it has no known vendor."""
        is_generic = self.source.provider in wording.GENERIC_PROVIDERS
        name = self.provider.title if self.provider and not is_generic else self.source.name.title()
        initials = re.findall("[A-Z]", name)
        return "".join(initials[:2]) if len(initials) > 1 else name[:2]

    @property
    def other_warnings(self) -> list[AnyWarning]:
        """The source's warnings that neither a row nor the list of rejections shows."""
        in_rows = {row.endpoint.name for row in self.rows}
        return [warning for warning in self.source.warnings if coded(warning).subject not in in_rows]

    @property
    def tone(self) -> str:
        if self.status is Status.REJECTING:
            return "bad"
        # `is_unreceived` means that no endpoint can get the source's events.
        needs_attention = self.status in (Status.INCOMPLETE, Status.SILENT, Status.PAUSED)
        return "warn" if self.flow.is_unreceived or needs_attention else "good"


async def load_flows(visit: PageVisit, sources: Sequence[SourceShown], *, limit: int) -> list[FlowView]:
    """Describe the sources with up to `limit` endpoints each. Those that need attention come first."""
    flows = await read_fan_outs(visit.client, sources, limit=limit)
    endpoint_ids = {endpoint.id for flow in flows for endpoint in flow.endpoints}
    backlogs = await summarize_endpoints(visit.client, list(endpoint_ids))
    now = visit.deps.runtime.now()
    by_age = sorted(source.id for source in sources)  # IDs start with their creation time.
    views = []
    for source, flow in zip(sources, flows, strict=True):
        provider = PROVIDERS.get(source.provider or "")
        status = source_status(source.model_dump(), now, is_unreceived=flow.is_unreceived) if provider else None
        is_corrected = status is Status.REJECTING and await has_new_secret(
            visit.client, ids.parse(ids.SOURCE, source.id)
        )
        if is_corrected:
            status = source_status(
                source.model_dump() | {"last_rejection": None}, now, is_unreceived=flow.is_unreceived
            )
        rows = []
        for endpoint in flow.endpoints:
            backlog = backlogs.get(endpoint.id)
            if backlog is not None:  # An endpoint that was just deleted has no backlog.
                rows.append(_row(endpoint, source, flow, backlog.pending, backlog.dead + backlog.skipped))
        views.append(
            FlowView(source, provider, status, flow, rows, by_age.index(source.id) % _COLOR_COUNT, is_corrected)
        )
    return sorted(views, key=_urgency)


def _types(endpoint: EndpointShown, source: SourceShown) -> list[str]:
    """Return the endpoint's type patterns that the source can send, or all of them if it can send none."""
    sendable = list(filter(routing_of_source(source).can_send, endpoint.event_types))
    return sendable or endpoint.event_types


def _row(endpoint: EndpointShown, source: SourceShown, flow: FanOut, pending: int, dead: int) -> FlowRow:
    from_source = (each.text for each in map(coded, source.warnings) if each.subject == endpoint.name)
    warnings = list(dict.fromkeys([*from_source, *map(str, endpoint.warnings)]))
    status = wording.endpoint_status(endpoint)
    if endpoint.state == "active" and endpoint.id in flow.unreachable:
        status = _UNREACHABLE
    elif warnings and status.tone == "good":
        status = _WARNED
    return FlowRow(endpoint, short_address(endpoint), _types(endpoint, source), status, pending, dead, warnings)


def _urgency(view: FlowView) -> tuple[int, str]:
    """Sort by the worst tone of the source and its endpoints, and then by name."""
    tones = [view.tone, *(row.status.tone for row in view.rows)]
    return min(_TONES.index(tone) for tone in tones), view.source.name
