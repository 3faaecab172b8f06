"""Deliveries whose scripts finish together are sent at their endpoint's rate."""

from types import SimpleNamespace
from uuid import UUID

from relay.dispatcher.pipeline.send_pacer import SendPacer

A, B = UUID(int=1), UUID(int=2)


def waits(pacer, times, *, endpoint=A, rate=2, burst=1, max_wait=30):
    options = SimpleNamespace(rate_per_second=rate, burst=burst)
    return [pacer.reserve(endpoint, options, now, max_wait=max_wait) for now in times]


def test_only_a_burst_is_sent_at_once():
    pacer = SendPacer()
    assert waits(pacer, [0, 0, 0, 0, 0.5, 10, 10, 10], burst=2) == [0, 0, 0.5, 1, 1, 0, 0, 0.5]
    assert waits(pacer, [10], endpoint=B) == [0]


def test_deliveries_within_the_rate_do_not_wait():
    assert waits(SendPacer(), [0, 0.5, 1, 1.5]) == [0] * 4


def test_delivery_that_was_released_unsent_does_not_wait_for_a_second_token():
    hour = 3600
    assert waits(SendPacer(), [0, 1, 2 * hour], rate=1 / hour) == [0, 0, 0]


def test_wait_that_is_too_long_takes_no_token():
    assert waits(SendPacer(), [0, 0, 0, 0, 0.5], max_wait=0.5) == [0, 0.5, 0, 0, 0.5]


def test_raised_rate_applies_at_once():
    pacer = SendPacer()
    assert waits(pacer, [0], rate=0.001) + waits(pacer, [1]) == [0, 0]
