"""Tests that a worker's sequential shutdown steps fit within its shutdown timeout."""

from relay.app.wiring import telemetry
from relay.broker import redis_streams
from relay.dispatcher.broker.consumer import RELEASE_TIMEOUT_SECONDS
from relay.dispatcher.dispatcher import RECORD_GRACE_SECONDS
from relay.gateway.ingest import APPEND_SECONDS
from relay.observability.logs import formatting
from relay.process.roles import LAST_APPENDS_SECONDS, STOP_MARGIN_SECONDS, Role, shutdown_timeouts
from relay.settings import read
from relay.store.db.database import CLOSE_SECONDS

POOLS = 5
SENDER_SECONDS = METRICS_SECONDS = 1.0


def test_shutdown_steps_fit_within_margin() -> None:
    flushing = formatting.FLUSH_SECONDS + telemetry.FLUSH_SECONDS
    closing = POOLS * CLOSE_SECONDS
    assert LAST_APPENDS_SECONDS + closing + flushing < STOP_MARGIN_SECONDS
    assert SENDER_SECONDS + RECORD_GRACE_SECONDS + METRICS_SECONDS + closing + flushing < STOP_MARGIN_SECONDS


def test_hanging_broker_closes_before_drain_deadline() -> None:
    forget, forget_idle, close = [redis_streams.CLOSE_SECONDS] * 3
    assert RELEASE_TIMEOUT_SECONDS + forget + forget_idle + close < SENDER_SECONDS + RECORD_GRACE_SECONDS


def test_append_in_progress_has_time_to_finish() -> None:
    assert APPEND_SECONDS < LAST_APPENDS_SECONDS


def test_shutdown_delay_extends_gateway_kill_timeout() -> None:
    soon, later = (
        shutdown_timeouts(Role.GATEWAY, read({"RELAY_SHUTDOWN_DELAY_SECS": seconds})) for seconds in ("0", "30")
    )
    assert (later.delay, later.stop - later.delay) == (30.0, soon.stop)


def test_shutdown_delay_does_not_apply_to_dispatcher() -> None:
    assert shutdown_timeouts(Role.DISPATCHER, read({"RELAY_SHUTDOWN_DELAY_SECS": "30"})) == shutdown_timeouts(
        Role.DISPATCHER, read({})
    )
