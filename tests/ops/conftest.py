"""Fixtures for the tests of `ops/`, including a Relay that a real Prometheus monitors."""

import asyncio
import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

import pytest

from tests.support.database import Server
from tests.support.installation import UNLIMITED, Installation, Service, add_endpoint, api, post
from tests.support.servers.prometheus import Alert, Prometheus, scrape_targets
from tests.support.servers.prometheus_programs import PrometheusPrograms
from tests.support.servers.receiver import Receiver
from tests.system.conftest import (
    LONG_TIMEOUTS,
    database_owner_dsn,
    dedicated_installation,
    fresh_database,
    installation,
    managed,
    programs,
    server,
    template_database,
)

__all__ = [
    "database_owner_dsn",
    "dedicated_installation",
    "installation",
    "programs",
    "server",
    "template_database",
]  # Re-exported fixtures.

DEADLINE = 60.0

STRICT_EGRESS = {
    "allow_private_endpoints": "false",
    "egress_allow_cidrs": "127.0.0.1/32",
    "require_https": "false",
    "allowed_ports": "*",
    "breaker_threshold": "2",
}
"""The dispatcher blocks all of loopback except the receiver's address. The gateway accepts all of it."""

ONE_ATTEMPT = {"retry": {"max_attempts": 1, "base_seconds": 1, "max_seconds": 1, "window_seconds": 60}}


@dataclass(frozen=True, slots=True)
class MonitoredRelay:
    """A Relay that has delivered, failed, dead-lettered and rejected events, and the Prometheus that scraped it.

    `at` is a Unix time at which Prometheus had seen all of that. `alerts` are the RelayAddressRefused alerts, and
    `environment` is for running commands.
    """

    gateway: Service
    dispatcher: Service
    prometheus: Prometheus
    at: float
    alerts: list[Alert]
    environment: Mapping[str, str]


@pytest.fixture(scope="package")
def monitored_relay(
    programs: PrometheusPrograms,
    database_server: Server,
    template_database: str,
    tmp_path_factory: pytest.TempPathFactory,
    request: pytest.FixtureRequest,
) -> Iterator[MonitoredRelay]:
    """A monitored Relay that keeps running but gets no further traffic."""
    directory = tmp_path_factory.mktemp("watched")
    with fresh_database(database_server, template_database) as dsn, Receiver() as receiver:
        for relay in managed(Installation(directory, dsn, LONG_TIMEOUTS), request):
            gateway, dispatcher = relay.gateway(), relay.dispatcher(**STRICT_EGRESS)
            with Prometheus(programs, directory / "prometheus", scrape_targets(gateway, dispatcher)) as prometheus:
                asyncio.run(prometheus.until_ready())
                _generate_traffic(gateway, receiver)
                at, alerts = asyncio.run(_wait_for_series(prometheus))
                yield MonitoredRelay(gateway, dispatcher, prometheus, at, alerts, relay.environment)


def _generate_traffic(gateway: Service, receiver: Receiver) -> None:
    """Post events that cover every outcome."""
    add_endpoint(gateway, receiver.url("/ok"), name="well", event_types=["day.good"])
    add_endpoint(gateway, receiver.url("/status/404"), name="crm", event_types=["day.bad"])
    add_endpoint(gateway, receiver.url("/always500"), name="failing", event_types=["day.bad"], **ONE_ATTEMPT)
    add_endpoint(gateway, receiver.url("/always500"), name="down", event_types=["day.bad"])
    add_endpoint(gateway, "http://127.0.0.2:9/hook", name="inside", event_types=["day.bad"])
    add_endpoint(gateway, receiver.url("/429?retry_after=600"), name="busy", event_types=["day.bad"])
    slow = UNLIMITED | {"rate_per_second": 1, "burst": 1}
    with api(gateway) as client:
        limited = {"url": receiver.url("/ok"), "name": "limited", "event_types": ["day.good"], **slow}
        assert client.post("/v1/endpoints", json=limited).status_code == 201
    for number in range(30):
        kind = "day.bad" if number % 10 == 0 else "day.good"
        assert post(gateway, json.dumps({"type": kind, "number": number}).encode()).status_code == 202
    keyed = {"idempotency_key": "twice"}
    assert [post(gateway, b'{"type": "day.good"}', **keyed).status_code for _ in range(2)] == [202, 202]
    assert post(gateway, b'{"type": "unmatched.event"}').status_code == 202
    assert post(gateway, b'{"type": ').status_code == 400


EXPECTED_SERIES = (
    'sum(relay_delivery_attempts_total{outcome="success"}) >= 31',
    "sum(journal_commit_seconds_count) == 32",
    "sum(idempotent_replays_total) == 1",
    'sum(gateway_rejects_total{reason="malformed"}) == 1',
    'sum(dlq_inflow_total{consumer="crm", reason="permanent_failure"}) == 3',
    'sum(dlq_inflow_total{consumer="failing", reason="exhausted"}) >= 1',
    'sum(dlq_inflow_total{consumer="inside", reason="refused"}) == 3',
    'sum(dlq_inflow_total{consumer="", reason="no_route"}) == 1',
    'sum(dlq_depth{consumer="crm"}) == 3',
    'sum(relay_deliveries_deferred_total{reason="rate_limit"}) >= 1',
    'sum(relay_deliveries_deferred_total{reason="retry_after"}) >= 1',
    'sum(relay_breaker_open{consumer="down"}) == 1',
    "sum(relay_retries_scheduled_total) >= 1",
    'ALERTS{alertname="RelayNoRoute", alertstate="firing"}',
    'ALERTS{alertname="RelayAddressRefused", alertstate="firing"}',
)


async def _wait_for_series(prometheus: Prometheus):
    for expression in EXPECTED_SERIES:
        await prometheus.until(expression, DEADLINE)
    alerts = await prometheus.until_firing("RelayAddressRefused", DEADLINE)
    return await prometheus.stable_scrape_time(DEADLINE), alerts
