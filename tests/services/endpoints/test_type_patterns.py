"""Tests that event type patterns mean the same in subscriptions, list filters and re-drives."""

import pytest

from tests.gateway.api.harness import Harness

TYPES = (
    "order.created",
    "order.created_v2",
    "orderXcreated",
    "order.created.eu",
    "Order.Created",
    "order/",
    "order/created",
    "jira:issue_created",
    "jira:issueXcreated",
)
MATCHES = {
    "order.created": {"order.created"},
    "order.*": {"order.created", "order.created_v2", "order.created.eu"},
    "*": set(TYPES),
    "ORDER.CREATED": set(),
    "order": set(),
    "order/*": {"order/created"},
    "jira:*": {"jira:issue_created", "jira:issueXcreated"},
    "*.created": {"order.created"},
    "*:issue_created": {"jira:issue_created"},
}
INVALID_PATTERNS = ("order.creat?", "order.%", "order.*.paid", "*created", "*.*", "")


@pytest.mark.parametrize("pattern", MATCHES)
async def test_pattern_matches_same_types_everywhere(harness: Harness, pattern: str) -> None:
    """Matching is case-sensitive, and `_`, `.` and `%` are literal characters."""
    for event_type in TYPES:
        await harness.post_event(event_type)  # There is no endpoint yet, so each event becomes a dead letter.
    for path in ("/v1/receipts", "/v1/dead-letters"):
        found = (await harness.get(f"{path}?type={pattern}")).json()["data"]
        assert {each["type"] for each in found} == MATCHES[pattern], path
    endpoint = await harness.create(event_types=[pattern, pattern])
    for call in ("redrive", "discard"):
        reply = await harness.send("POST", f"/v1/dead-letters/{call}", {"type": pattern, "dry_run": True})
        assert reply.json()["count"] == len(MATCHES[pattern])
    for event_type in TYPES:
        deliveries = (await harness.post_event(event_type))["deliveries"]
        assert [each["consumer"] for each in deliveries] == [endpoint["name"]] * (event_type in MATCHES[pattern])


async def test_type_with_colon_is_accepted_and_routed(harness: Harness) -> None:
    await harness.create(name="tickets", event_types=["jira:issue_created"])
    reply = await harness.send("POST", "/v1/events", {"type": "jira:issue_created"})
    assert (reply.status, [each["consumer"] for each in reply.json()["deliveries"]]) == (202, ["tickets"])


async def test_redrive_selects_unrouted_events_that_a_new_pattern_matches(harness: Harness) -> None:
    for event_type in TYPES:
        await harness.post_event(event_type)
    await harness.create(event_types=["*.created", "order/*"])
    for selection in ({"type": "*"}, {"reason": "no_route"}):
        reply = await harness.send("POST", "/v1/dead-letters/redrive", {**selection, "dry_run": True})
        assert reply.json()["count"] == 2


async def test_schemas_are_filtered_by_pattern_and_enforced(harness: Harness) -> None:
    for event_type in TYPES:
        assert (await harness.send("PUT", f"/v1/schemas/{event_type}/v1", {"required": ["id"]})).status == 201
    for pattern, expected in MATCHES.items():
        assert {each["type"] for each in (await harness.get(f"/v1/schemas?type={pattern}")).json()["data"]} == expected
    assert (await harness.send("POST", "/v1/events", {"type": "jira:issue_created"})).code == "schema_violation"


@pytest.mark.parametrize("text", INVALID_PATTERNS)
async def test_invalid_pattern_is_rejected_everywhere(harness: Harness, text: str) -> None:
    encoded = text.replace("%", "%25").replace("?", "%3F")
    replies = [
        await harness.get(f"/v1/receipts?type={encoded}"),
        await harness.get(f"/v1/dead-letters?type={encoded}"),
        await harness.send("POST", "/v1/dead-letters/redrive", {"type": text, "dry_run": True}),
        await harness.send("POST", "/v1/dead-letters/discard", {"type": text, "dry_run": True}),
        await harness.send("POST", "/v1/endpoints", {"url": "https://example.com/", "event_types": [text]}),
    ]
    assert [reply.status // 100 for reply in replies] == [4] * len(replies)
    empty = await harness.send("POST", "/v1/endpoints", {"url": "https://example.com/", "event_types": []})
    assert empty.status == 422
