"""Real processes report the signals in `/v1/signals`, and store the history that they are computed from."""

from typing import Any

import pytest

from tests.support.installation import Installation, Service, add_endpoint, api, eventually, post
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

DEADLINE = 90.0
EVENTS = 3
HISTORY_TABLES = (
    "commit_minutes",
    "acks_counted",
    "open_receipt_days where tenant <> ''",
    "dead_letter_minutes",
    "dead_letter_days",
)


def signals(gateway: Service) -> Any:
    with api(gateway) as client:
        return client.get("/v1/signals").raise_for_status().json()


async def test_gateway_and_dispatcher_record_the_data_for_signals(
    installation: Installation, receiver: Receiver
) -> None:
    """One endpoint succeeds, one fails permanently, and one is down. There is also a dead letter from yesterday."""
    gateway = installation.gateway()
    for name, path in (("acks", "/ok"), ("refuses", "/status/404"), ("is-down", "/status/503")):
        add_endpoint(gateway, receiver.url(path), name=name)
    for _ in range(EVENTS):
        assert post(gateway, b'{"type": "invoice.paid"}').status_code == 202
    await installation.fetch(
        "insert into dead_letter_minutes"
        " values ('acct_default', date_trunc('day', now()) - interval '12 hours', 'refuses', 'permanent_failure', 1)"
    )
    installation.dispatcher()

    async def reported() -> Any:
        seen = signals(gateway)
        return seen if seen["commit_latency"]["events"] and seen["throughput"]["acked_per_second"] else None

    seen = await eventually(reported, DEADLINE, "commits and acks are reported")
    assert seen["commit_latency"]["events"] == EVENTS
    assert seen["commit_latency"]["p99_seconds"] > 0
    assert [(each["consumer"], each["letters"]) for each in seen["dead_letter_inflow"]["data"]] == [("refuses", EVENTS)]
    assert seen["oldest_open_receipt"]["receipt_id"] is not None

    async def has_history() -> bool:
        return all([await installation.value(f"select count(*) from {each}") for each in HISTORY_TABLES])  # noqa: S608 - the table names are constants

    await eventually(has_history, DEADLINE, "every history table has rows")
