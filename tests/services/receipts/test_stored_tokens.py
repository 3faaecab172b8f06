"""Attempts that an earlier version stored with a token in the URL are masked when they are read."""

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass

TOKEN = "k4n8x2q9wz7rb5tm3jd6yc1fhs"


async def test_stored_token_is_masked_in_deliveries_and_dead_letters(harness):
    await harness.create()
    await harness.post_event()
    claimed = await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    await harness.sql(
        "update delivery_attempts set display_url = $1, snippet = $2", f"https://example.com/hooks/{TOKEN}", TOKEN
    )
    for path in (f"/v1/deliveries/{claimed.id}", "/v1/dead-letters"):
        body = (await harness.get(path)).body.decode()
        assert ("https://example.com/hooks/***" in body, TOKEN in body) == (True, False)


async def test_stored_token_is_masked_in_errors(harness):
    await harness.create()
    await harness.post_event()
    claimed = await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    error = f"404 (rejected): Cannot POST /hooks/{TOKEN}"
    await harness.sql("update delivery_attempts set reason = $1", error)
    await harness.sql("update deliveries set last_error = $1", error)
    receipt = (await harness.get("/v1/dead-letters")).json()["data"][0]["receipt_id"]
    for path in (f"/v1/deliveries/{claimed.id}", f"/v1/receipts/{receipt}", "/v1/dead-letters"):
        body = (await harness.get(path)).body.decode()
        assert ("Cannot POST /hooks/***" in body, TOKEN in body) == (True, False), path
