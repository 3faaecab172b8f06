"""Notices about an endpoint that accepts its events, but does not acknowledge them."""

from dataclasses import replace

import pytest

from relay.domain.notices.notice import Kind
from relay.domain.notices.subjects import Acks
from tests.domain.notices.listener import HEALTHY, HOUR, Listener, at, failing

MISSING = Acks(missing_since=at(0))


def with_acks(acks):
    return replace(HEALTHY, acks=acks)


@pytest.mark.parametrize(("acks", "kinds"), [(Acks(last_at=at(20)), [Kind.BACKLOG_CLEARED]), (Acks(), [])])
def test_only_an_ack_ends_the_problem(acks, kinds):
    listener = Listener()
    assert listener.hear(10, with_acks(MISSING)) == [Kind.BACKLOG_GROWING]

    later = [kind for minute in (20, 2 * HOUR) for kind in listener.hear(minute, with_acks(acks))]

    assert later == kinds


def test_endpoint_that_is_down_is_reported_only_as_failing():
    assert Listener().hear(10, failing(0, 10, acks=MISSING)) == [Kind.ENDPOINT_FAILING]
