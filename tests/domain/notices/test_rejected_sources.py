"""Notices about an application source whose requests are rejected."""

from relay.domain.notices.notice import Kind
from relay.domain.notices.rejections import FailingProducer, ProducerError
from tests.domain.notices.listener import ID, Listener, at


def test_rejected_source_causes_a_notice():
    rejected = (FailingProducer(ID, "billing", ProducerError.AUTH_FAILED, "", 5, at(0), at(10)),)
    assert Listener().hear(11, rejected_sources=rejected) == [Kind.PRODUCER_FAILING]
