"""Create events in each state, and read their pages."""

import re
from html import unescape
from typing import Any

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.extras.console.harness import Page
from tests.gateway.api.harness import Harness


def resend_form(page):
    """Return the URL and the fields of the form that resends an event."""
    url, inputs = re.search(
        r'<form method="post" action="([^"]*/redrive[^"]*)">(.*?)</form>', page.markup, re.DOTALL
    ).groups()
    return unescape(url), {name: unescape(value) for name, value in re.findall(r'name="(\w+)" value="([^"]*)"', inputs)}


def path(accepted: Any) -> str:
    return f"/console/receipts/{accepted['receipt_id']}"


def why(page: Page) -> str:
    """Return the text that says what happened to the event, why, and what comes next."""
    assert page.status == 200, page.text
    (text,) = page.texts("data-diagnosis")
    return text


async def pending_event(harness: Harness, **endpoint: Any) -> Any:
    """Post an event with one pending delivery."""
    await harness.create(name="ledger", **endpoint)
    return await harness.post_event("invoice.paid")


async def dead_event(harness: Harness) -> Any:
    """Post an event whose only delivery is a dead letter."""
    accepted = await pending_event(harness)
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=400,
        reason="HTTP status 400",
        dead_reason=DeadReason.PERMANENT_FAILURE,
    )
    return accepted


async def partly_dead_event(harness: Harness) -> Any:
    """Post an event whose delivery to `ledger` is dead while any others are still pending."""
    await harness.create(name="ledger")
    accepted = await harness.post_event("invoice.paid")
    await harness.sql(
        "update deliveries d set status = 'dead', dead_reason = 'exhausted', dead_at = now(), attempts = 1"
        " from endpoints e where e.id = d.endpoint_id and e.name = 'ledger'"
    )
    return accepted
