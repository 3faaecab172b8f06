"""Alerts fire during an outage and resolve after it. The rules are sped up to take seconds."""

import asyncio
from pathlib import Path

import pytest

from relay.embedded.server import EmbeddedServer
from tests.support.installation import Installation
from tests.support.producer import Producer, numbered_events
from tests.support.servers.prometheus import MISSED_SCRAPES, Prometheus, RuleOverrides, scrape_targets
from tests.support.servers.prometheus_programs import PrometheusPrograms

pytestmark = pytest.mark.slow

DEADLINE = 90.0
FAST_RULES = RuleOverrides(30, {"RelayLoopSilent": 12}, MISSED_SCRAPES)
"""Loops that run only once a minute exceed this threshold even when they are healthy."""

FREQUENT_LOOP = "reporter"
"""A loop that runs every five seconds."""

EVENTS = 500


async def test_dead_dispatcher_pages_until_restarted(
    programs: PrometheusPrograms, installation: Installation, tmp_path: Path
) -> None:
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    with Prometheus(programs, tmp_path / "prometheus", scrape_targets(gateway, dispatcher), FAST_RULES) as prometheus:
        await prometheus.until_ready()
        dispatcher.kill()
        (page,) = await prometheus.until_firing("RelayNoDispatcher", DEADLINE)
        assert (page.labels["installation"], page.labels["severity"]) == ("compose", "page")
        assert prometheus.firing("RelayNoGateway") == []
        dispatcher.start()
        await prometheus.until_resolved("RelayNoDispatcher", DEADLINE)


async def test_database_outage_pages_with_its_reason_until_recovery(
    programs: PrometheusPrograms, dedicated_installation: Installation, server: EmbeddedServer, tmp_path: Path
) -> None:
    assert dedicated_installation.run("migrate").returncode == 0
    gateway, dispatcher = dedicated_installation.gateway(), dedicated_installation.dispatcher()
    with Prometheus(programs, tmp_path / "prometheus", scrape_targets(gateway, dispatcher), FAST_RULES) as prometheus:
        await prometheus.until_ready()
        await asyncio.to_thread(server.stop)
        posting = asyncio.create_task(Producer([gateway.url]).post(numbered_events(EVENTS), 2 * DEADLINE))
        (page,) = await prometheus.until_firing("RelayEventsTurnedAway", DEADLINE)
        assert page.labels["reason"] == "database_unavailable"
        (silent,) = await prometheus.until_firing("RelayLoopSilent", DEADLINE, loop=FREQUENT_LOOP)
        assert silent.labels["job"] == "relay-dispatcher"
        assert prometheus.firing("RelayNoDispatcher") == prometheus.firing("RelayNoGateway") == []
        await asyncio.to_thread(server.start)
        await posting
        await prometheus.until_resolved("RelayEventsTurnedAway", DEADLINE)
        await prometheus.until_resolved("RelayLoopSilent", DEADLINE, loop=FREQUENT_LOOP)
