"""RabbitMQ's reasons, in frames that pika wrote."""

from pika import frame, spec

from relay.transports.rabbitmq.close_reasons import CloseAndBlockReasons

LIMIT = "NOT_ALLOWED - number of channels opened on node 'a' has reached the maximum allowed limit of (7)"
CLOSE = frame.Method(0, spec.Connection.Close(530, LIMIT, 20, 10)).marshal()


def test_frames_may_arrive_in_pieces():
    reasons = CloseAndBlockReasons()
    for byte in frame.Heartbeat().marshal() + frame.Method(0, spec.Connection.Blocked("disk")).marshal() + CLOSE:
        reasons.feed(bytes([byte]))
    assert (reasons.block_reason, reasons.close_reason, reasons.channel_limit) == ("disk", LIMIT, 7)


def test_a_returned_payload_is_not_a_notice():
    reasons = CloseAndBlockReasons()
    reasons.feed(frame.Body(1, CLOSE).marshal())
    assert (reasons.close_reason, reasons.channel_limit) == ("", None)
