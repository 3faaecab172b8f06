"""How the Python client repeats a rate-limited batch."""

import pytest

from relay_client import BatchError, Event
from tests.clients.scripting import done, scripted

__all__ = ["scripted"]

RECEIPT = {
    "receipt_id": "rcp_1",
    "event_id": "1",
    "journal_pos": "p00:1",
    "received_at": "2026-01-01T00:00:00Z",
    "deliveries": [],
}
LIMITED = {"status": 429, "code": "rate_limited", "detail": "Too many events."}
COUNT = 4


def results(stored):
    return {"data": [RECEIPT] * stored + [{"error": LIMITED}] * (COUNT - stored)}


def atomic(stored):
    return 429, LIMITED | {"index": stored} | results(stored)


def atomic_without_data(stored):
    return 429, LIMITED | {"index": stored}


def partial(stored):
    return 202, results(stored)


@pytest.fixture(autouse=True)
def no_backoff(monkeypatch):
    monkeypatch.setattr("relay_client._operations.backoff", lambda _: 0.0)


@pytest.mark.parametrize("response", [atomic, atomic_without_data, partial])
async def test_repeat_that_stores_more_is_no_retry(scripted, response):
    async with scripted(*map(response, (1, 2, 3)), partial(COUNT), max_retries=1) as (relay, requests):
        events = [Event("a", number) for number in range(COUNT)]
        accepted = await done(relay.send_batch(events, return_errors=response is partial))
    assert [each.receipt_id for each in accepted] == ["rcp_1"] * COUNT
    assert (len(requests), len({each.body for each in requests})) == (4, 1)


async def test_repeats_without_progress_end(scripted):
    async with scripted(*map(atomic, (1, 2, 2, 2)), max_retries=2) as (relay, requests):
        with pytest.raises(BatchError) as raised:
            await done(relay.send_batch([Event("a", number) for number in range(COUNT)]))
    assert (raised.value.code, raised.value.problem["index"], len(requests)) == ("rate_limited", 2, 4)
