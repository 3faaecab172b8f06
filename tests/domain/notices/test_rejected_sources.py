"""Notices about an application source whose requests are rejected."""

from relay.domain.notices.notice import Kind
from relay.domain.notices.rejections import FailingProducer, ProducerError
from tests.domain.notices.listener import ID, Listener, at


def test_notice_waits_until_no_older_process_runs():
    rejected = (FailingProducer(ID, "billing", ProducerError.AUTH_FAILED, "", 5, at(0), at(10)),)
    listener = Listener()
    assert listener.hear(10, rejected_sources=rejected, has_older_process=True) == []
    assert listener.hear(11, rejected_sources=rejected) == [Kind.PRODUCER_FAILING]
