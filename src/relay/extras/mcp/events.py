"""The tools that find and explain an event. Assistants see their names, parameters and docstrings."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Annotated, Literal, cast

from pydantic import Field

from relay.command_errors import CommandFailed
from relay.extras.mcp.disclosure import TRUNCATED, error_code
from relay.extras.mcp.reader import Json, Reader
from relay.extras.mcp.responses import (
    Cursor,
    Limit,
    commands,
    completeness,
    continuation,
    meaning,
    names,
    omitted_rows,
    pick,
)
from relay.wording.repairs import repairs
from relay.wording.stages import outstanding_first, state_of

if TYPE_CHECKING:
    from relay.api_responses import DeliveryShown, ReceiptDetail

MAX_DELIVERIES = 5
MAX_ATTEMPTS = 3
PAYLOAD_LENGTH = 4000

# An ID becomes part of a path, so it must not be able to select another route.
Id = Annotated[str, Field(pattern=r"^[A-Za-z0-9_-]{1,64}$")]
Time = Annotated[str, Field(description="An RFC 3339 time or a UTC date.")]
Search = Annotated[str, Field(description="Exact text in the event's ID or payload, such as 1042, or its subject.")]

_WITHHELD = "Response bodies and error messages need `relay mcp --payloads`."
_NOT_FOUND = (
    "Search for one exact value, such as 1042. Pass customer=* in case the event went to another customer. "
    "Rejected events, such as those that fail a schema, are not searchable: call list_problems for the organization. "
    "Neither are expired or erased payloads."
)


def search_events(  # noqa: PLR0913 - the tool's parameters
    reader: Reader,
    *,
    search: Search = "",
    event_type: Annotated[str, Field(description="A type, or a pattern such as order.*")] = "",
    state: Literal["failed", "pending", "delivered"] | None = None,
    source: str = "",
    since: Time = "",
    until: Time = "",
    limit: Limit = 5,
    cursor: Cursor = "",
) -> Json:
    """Find events, newest first, in one customer or all of them. Then pass a receipt_id to explain_event.

    If match.whole is false, the text is only part of a word, such as 1042 in 10420. Those events end each page.
    """
    filters = {"search": search, "type": event_type, "state": state, "source": source, "since": since, "until": until}
    page = reader.list_everywhere("receipts", **filters, limit=limit, cursor=cursor)
    events = [_found(reader, each) for each in page["data"]]
    events.sort(key=lambda each: each["match"]["whole"] is False)
    is_found = any(each["match"]["whole"] is not False for each in events)
    return {"events": events, "hint": None if is_found else _NOT_FOUND, **continuation(page)}


def _found(reader: Reader, receipt: Json) -> Json:
    reader.enter(receipt["tenant"])
    event, match = _event(reader, receipt), receipt.get("match") or {}
    if reader.show.payloads and match.get("field") == "payload":
        reader.find("receipts", receipt["receipt_id"])  # Learn the tokens in its query.
        # The API's own excerpt can start in the middle of a secret.
        event["untrusted"]["excerpt"] = reader.show.excerpt(reader.payload(receipt["receipt_id"]) or "", match["text"])
    states = Counter(map(state_of, receipt["deliveries"]))
    states["not_counted"] = receipt["delivery_count"] - states.total()
    return event | {"match": pick(match, "field", "whole"), "delivery_states": +states}


def _event(reader: Reader, receipt: Json) -> Json:
    customer = names(reader, reader.describe_tenant(receipt["tenant"]), customer_name="name", customer_uid="uid")
    return {
        **pick(receipt, "receipt_id", "received_at", "outcome", "reason", "erased_at"),
        "customer": receipt["tenant"],
        "test": receipt.get("test") or None,
        "untrusted": names(reader, receipt, "event_id", "type", "source") | customer,
    }


def explain_event(
    reader: Reader,
    *,
    receipt_id: Id,
    endpoint: Annotated[str, Field(description="An endpoint's name or ID. The diagnosis still covers all.")] = "",
) -> Json:
    """Say whether an event was delivered and, if not, why. The user can fix the cause, then run the commands."""
    receipt = reader.find("receipts", receipt_id)
    event = _event(reader, receipt)
    if diagnosis := receipt.get("diagnosis"):
        event["diagnosis_code"] = diagnosis["code"]
        event["untrusted"]["diagnosis"] = reader.show.diagnosis(diagnosis["text"])
        event["commands"] = commands(reader, [*repairs(cast("ReceiptDetail", receipt)), *_retries(receipt)])
    selected = [each for each in receipt["deliveries"] if endpoint in ("", each["consumer"], each["endpoint_id"])]
    excluded = reader.excluded_endpoints(receipt["receipt_id"], endpoint)
    others, total = (excluded["data"], excluded["total"]) if excluded else ([], 0)
    if endpoint and excluded and not (selected or others):
        raise CommandFailed("The event's customer has no such endpoint. Omit endpoint, or call list_endpoints.")
    return {
        **event,
        "deliveries": [_delivery(reader, dict(each)) for each in outstanding_first(selected)[:MAX_DELIVERIES]],
        "not_sent_to": [_not_sent(reader, other) for other in others[:MAX_DELIVERIES]] or None,
        "withheld": None if reader.show.payloads else _WITHHELD,
        **completeness(
            omitted_rows(len(selected), "deliveries", MAX_DELIVERIES),
            omitted_rows(total, "endpoints without a delivery", MAX_DELIVERIES),
            None if diagnosis else "This server is too old to give a diagnosis.",
            None if excluded else "This server is too old to say why other endpoints did not get the event.",
        ),
    }


def _not_sent(reader: Reader, excluded: Json) -> Json:
    """Give the API's reason with the setting behind it. Its text is left out, because it can describe the payload."""
    cause = excluded["reason"]
    endpoint = reader.endpoint(excluded["endpoint_id"])
    wanted = {cause: ", ".join(endpoint[cause])} if cause in ("event_types", "channels") else {}
    untrusted = names(reader, endpoint, endpoint="name") | names(reader, wanted, *wanted)
    return {
        "endpoint_id": endpoint["id"],
        "endpoint_state": endpoint["state"],
        "likely_cause": cause,
        "changed_after_event": excluded["changed_after_event"] or None,
        "untrusted": untrusted | {"filter": reader.show.filter(cause == "filter" and endpoint["filter"])},
        "commands": commands(reader, [("endpoints", "show", endpoint["id"])]) if cause == "filter" else None,
    }


def _retries(receipt: Json) -> Iterator[tuple[str, ...]]:
    """Yield the commands that end the wait for a retry, once the receiver works."""
    waiting = [
        each
        for each in receipt["deliveries"]
        if each["endpoint_state"] == "active" and (state_of(each) == "retrying" or each["waiting_for"] == "breaker")
    ]
    for each in waiting[:MAX_DELIVERIES]:
        yield "recover", "--endpoint", each["endpoint_id"], "--since", receipt["received_at"]


def _delivery(reader: Reader, delivery: Json) -> Json:
    error = error_code(delivery["last_error"])
    return {
        "delivery_id": delivery["id"],
        "state": state_of(cast("DeliveryShown", delivery)),
        **pick(delivery, "endpoint_state", "reason", "canceled_by", "waiting_for", "next_attempt_at", "replaced_by"),
        "waiting_for_event": pick(delivery.get("waiting_for_event") or {}, "receipt_id"),
        "attempt_count": delivery.get("attempt_count", delivery["attempts"]),
        "error": error,
        "error_meaning": meaning(error),
        "untrusted": names(reader, delivery, endpoint="consumer"),
    }


def get_attempts(reader: Reader, *, delivery_id: Id, limit: Limit = MAX_ATTEMPTS) -> Json:
    """List a delivery's latest attempts and waits, newest first. explain_event returns the delivery_id."""
    delivery = reader.find("deliveries", delivery_id)
    if reader.show.payloads:
        reader.find("receipts", delivery["receipt_id"])  # A handler can echo the tokens in the vendor's query.
    attempts = delivery["attempts"]
    for attempt in attempts:
        reader.show.learn_url(attempt.get("display_url"))
    response = _delivery(reader, delivery)
    response["untrusted"]["last_error"] = reader.show.content(delivery["last_error"])
    recorded = sum(each["outcome_class"] != "deferred" for each in attempts)
    has_gaps = delivery.get("incomplete") or delivery.get("history_omitted") or recorded < delivery["attempt_count"]
    return {
        **response,
        "attempts": [_attempt(reader, each) for each in reversed(attempts[-limit:])],
        "withheld": None if reader.show.payloads else _WITHHELD,
        **completeness(
            omitted_rows(len(attempts), "records", limit),
            "Some attempts have no available record." if has_gaps else None,
        ),
    }


def _attempt(reader: Reader, attempt: Json) -> Json:
    if attempt["outcome_class"] == "deferred":
        return pick(attempt, "at", "outcome_class", "reason", "deferred_for_ms")
    content = reader.show.content
    return {
        **pick(attempt, "attempt", "at", "outcome_class", "status_code", "error_class", "total_ms"),
        "transformation": pick(attempt.get("transformation") or {}, "result"),
        "untrusted": {"reason": content(attempt["reason"]), "response_body": content(attempt["snippet"])},
    }


def get_payload(reader: Reader, *, receipt_id: Id) -> Json:
    """Return the start of an event's payload, with recognizable secrets masked."""
    receipt = reader.find("receipts", receipt_id)
    event = _event(reader, receipt)
    if receipt.get("erased_at"):
        return event | completeness("The payload expired or was erased.")
    event |= pick(receipt, "payload_bytes")
    if (payload := reader.payload(receipt["receipt_id"])) is None:
        return event | completeness("The payload is not UTF-8 text.")
    shown = event["untrusted"]["payload"] = reader.show.content(payload, PAYLOAD_LENGTH) or ""
    return event | completeness("The payload is truncated." if shown.endswith(TRUNCATED) else None)
