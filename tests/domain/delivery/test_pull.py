"""Test the leases of pull consumers."""

from dataclasses import replace

import pytest

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.pull import (
    MAX_REASON_BYTES,
    PullLease,
    acked_attempt,
    expired_attempt,
    isolate_after,
    nack_response,
    nacked_attempt,
)
from tests.domain.delivery.samples import FIRST, LAST

SHORT_WINDOW = replace(DEFAULT, window_seconds=5)
SECOND = replace(FIRST, generation_attempt=2)


def test_a_lease_round_trips():
    assert PullLease.parse(str(FIRST.lease)) == FIRST.lease


@pytest.mark.parametrize("text", ["", "lse_", f"{FIRST.lease}\n", "lse_" + "g" * 64])
def test_other_text_is_not_a_lease(text):
    with pytest.raises(ValueError, match="lease"):
        PullLease.parse(text)


def test_an_ack_completes_even_the_last_attempt():
    assert acked_attempt(LAST).move is DeliveryTransition.ACK


def test_a_nack_follows_the_whole_retry_policy():
    assert nacked_attempt(FIRST, DEFAULT, 0.5).delay_seconds == DEFAULT.base_seconds
    assert nacked_attempt(LAST, DEFAULT, 0.5).move is DeliveryTransition.DEAD_LETTER
    assert nacked_attempt(SECOND, SHORT_WINDOW, 0.5).move is DeliveryTransition.DEAD_LETTER


def test_an_expired_lease_follows_only_the_attempt_limit():
    retried = expired_attempt(SECOND, SHORT_WINDOW)
    assert (retried.move, retried.delay_seconds) == (DeliveryTransition.RETRY, 0)
    assert expired_attempt(LAST, DEFAULT).move is DeliveryTransition.DEAD_LETTER


def test_an_expired_batch_is_retried_and_then_isolated():
    assert expired_attempt(replace(LAST, is_in_batch=True), DEFAULT).move is DeliveryTransition.RETRY
    assert [isolate_after(replace(DEFAULT, max_attempts=each)) for each in (1, 2, 3, 9)] == [1, 1, 2, 2]


def test_a_leased_delivery_identifies_its_endpoint_in_logs():
    expected = {"consumer": "worker", "tenant": "acct_default", "endpoint_id": f"ep_{FIRST.endpoint_id.hex}"}
    assert FIRST.endpoint.log_fields() == expected


def test_nacks_reason_is_bounded_and_shows_no_api_key():
    assert "s3cret" not in nack_response("401 for rlk_s3cret")
    assert nack_response("a" * 2 * MAX_REASON_BYTES) == "a" * MAX_REASON_BYTES
