"""Load and stream the last step of the console's guided setup, which shows whether events arrive.

The step shows the endpoint's newest delivery. If the source rejects requests, it also shows the reason.
"""

from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass

from starlette.responses import Response

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.domain.delivery.lifecycle import DeliveryState
from relay.domain.events.status import ShownStatus
from relay.domain.vendors.providers import PROVIDERS
from relay.domain.vendors.setup import Status, source_status
from relay.extras.console.feeds import END, ServerSentEvent
from relay.extras.console.pages.endpoints.view import delivery_row
from relay.extras.console.rendering import render
from relay.extras.console.requests import PageVisit, if_found
from relay.extras.ui import wording
from relay.services.endpoints.deliveries import DeliveryQuery, list_deliveries
from relay.services.fields import PageQuery
from relay.services.parsing import parse_body
from relay.services.sources.models import SourceShown
from relay.services.sources.rejections import RejectionPage, count_unretried, has_new_secret, list_rejections
from relay.services.sources.vendor_models import SourceLastRejection
from relay.web.auth.caller import require_scope

POLL_SECONDS = 1.0

_LIMIT_ONE = {"limit": 1}


@dataclass(frozen=True, slots=True)
class SourceResult:
    """What a source has made of its vendor's requests.

    Attributes:
        rejection: The last rejection, if the source is still rejecting requests.
        kept: The rejected requests that Relay keeps for a retry, and those that it could not keep.
        unretried: How many of the kept requests no retry has checked against the current secret.
    """

    id: str
    has_verified_request: bool
    has_vendor_secret: bool
    rejection: SourceLastRejection | None
    kept: RejectionPage
    unretried: int

    @property
    def unverified(self) -> int:
        """How many requests have failed the current secret, while it has verified none."""
        return 0 if self.has_verified_request else max(self.kept.total - self.unretried, 0)

    @property
    def is_set_up(self) -> bool:
        return self.has_verified_request and not self.rejection and not self.unretried


@dataclass(frozen=True, slots=True)
class Result:
    """The part of the step that updates while the page is open.

    Attributes:
        status: The status of the newest delivery, or None if the endpoint has no delivery yet.
    """

    endpoint_id: str
    event_type: str | None
    receipt_id: str | None
    status: wording.Status | None
    source: SourceResult | None


async def load_result(visit: PageVisit, endpoint_id: str, source: SourceShown | None = None) -> Result:
    page = await list_deliveries(
        visit.client, ids.parse(ids.ENDPOINT, endpoint_id), parse_body(DeliveryQuery, _LIMIT_ONE)
    )
    delivery = next(iter(page.data), None)
    if delivery and source and delivery_row(delivery, None).received_at < source.created_at:
        delivery = None  # It came from a deleted source of the same name.
    if delivery and delivery.state is DeliveryState.DISCARDED:  # A test that fails is discarded at once.
        delivery = delivery.model_copy(update={"state": DeliveryState.DEAD, "shown_status": ShownStatus.DEAD})
    return Result(
        endpoint_id=endpoint_id,
        event_type=delivery.type if delivery else None,
        receipt_id=delivery.receipt_id if delivery else None,
        status=wording.delivery_badge(delivery) if delivery else None,
        source=await _load_source_result(visit, source) if source else None,
    )


async def _load_source_result(visit: PageVisit, source: SourceShown) -> SourceResult:
    source_id = ids.parse(ids.SOURCE, source.id)
    is_rejecting = source_status(source.model_dump()) is Status.REJECTING
    if is_rejecting and await has_new_secret(visit.client, source_id):
        is_rejecting = False
    return SourceResult(
        id=source.id,
        has_verified_request=source.last_event is not None,  # A test event does not count.
        has_vendor_secret=PROVIDERS[source.provider or ""].needs_secret,
        rejection=source.last_rejection if is_rejecting else None,
        kept=await list_rejections(visit.client, source_id, parse_body(PageQuery, _LIMIT_ONE)),
        unretried=await count_unretried(visit.client, source_id),
    )


def watch_result(visit: PageVisit, load: Callable[[], Awaitable[Result | None]]) -> Response:
    """Stream the result until its endpoint or source is gone."""
    require_scope(visit.caller, Scope.ADMIN)

    async def poll() -> Result | ServerSentEvent:
        return await if_found(load()) or END

    def write(result: Result) -> Iterator[ServerSentEvent]:
        yield ServerSentEvent("result", render("start/result.html", {"result": result}))

    return visit.stream(visit.request.url.path, poll, interval=POLL_SECONDS, write=write)
