"""The notices with which an endpoint's page offers to send the events that a repair left behind."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timedelta

from relay.domain import ids
from relay.domain.delivery.left_behind import Remedy
from relay.services.context import Client
from relay.services.endpoints.responses import EndpointShown
from relay.services.left_behind import get_left_behind
from relay.services.replays.models import LISTED
from relay.web import timestamps
from relay.wording.left_behind import describe_omission, describe_resend

_REMINDER = timedelta(minutes=15)


@dataclass(frozen=True, slots=True)
class Offer:
    """A sentence, and the form fields of its button if it has one. Only a replay has a `mode`."""

    text: str
    fields: dict[str, str] = field(default_factory=dict)


async def load_offers(client: Client, endpoint: EndpointShown, *, was_repaired: bool) -> list[Offer]:
    """Return the offers that follow a repair. Replays stay on offer for a while, because a repair can need several."""
    age = client.deps.runtime.now() - datetime.fromisoformat(endpoint.updated_at)
    if not was_repaired and (
        age > _REMINDER or endpoint.updated_at == endpoint.created_at or endpoint.state != "active"
    ):
        return []
    left = await get_left_behind(client, ids.parse(ids.ENDPOINT, endpoint.id))
    if left is None:
        return []
    if left.needs_resume:
        return [
            Offer(f"This endpoint has undelivered events. You can send them once it is no longer {endpoint.state}.")
        ]
    offers = []
    for resend in left.resends:
        fields = {"since": timestamps.write(resend.since), "until": timestamps.write_optional(resend.until) or ""}
        if resend.remedy is not Remedy.RECOVER:
            fields["mode"] = "missing" if resend.remedy is Remedy.MISSING else LISTED
        if was_repaired or ("mode" in fields and resend.count):
            offers.append(Offer(describe_resend(resend, left.is_complete), fields))
    if was_repaired and left.omitted_until:
        offers.append(Offer(describe_omission(timestamps.write(left.omitted_until))))
    return offers
