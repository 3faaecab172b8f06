"""Alerts fire during an outage and resolve after it. The rules are sped up to take seconds."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from relay.tools.embedded import EmbeddedServer
from tests.support.installation import Installation
from tests.support.producer import Producer, numbered
from tests.support.programs import Programs
from tests.support.prometheus import MISSED_SCRAPES, Pace, Prometheus, targets_of

pytestmark = pytest.mark.slow

WITHIN = 90.0
QUICK = Pace(30, {"RelayLoopSilent": 12}, MISSED_SCRAPES)
"""Loops that run only once a minute exceed this threshold even when they are healthy."""

OFTEN = "reporter"
"""A loop that runs every five seconds."""

EVENTS = 500


async def test_a_dispatcher_that_dies_pages_until_it_is_back(
    programs: Programs, installation: Installation, tmp_path: Path
) -> None:
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    with Prometheus(programs, tmp_path / "prometheus", targets_of(gateway, dispatcher), QUICK) as prometheus:
        await prometheus.until_ready()
        dispatcher.kill()
        (page,) = await prometheus.until_firing("RelayNoDispatcher", WITHIN)
        assert (page.labels["installation"], page.labels["severity"]) == ("compose", "page")
        assert prometheus.firing("RelayNoGateway") == []
        dispatcher.start()
        await prometheus.until_quiet("RelayNoDispatcher", WITHIN)


async def test_a_database_that_is_away_pages_by_its_name_until_it_is_back(
    programs: Programs, on_that_server: Installation, server: EmbeddedServer, tmp_path: Path
) -> None:
    assert on_that_server.run("migrate").returncode == 0
    gateway, dispatcher = on_that_server.gateway(), on_that_server.dispatcher()
    with Prometheus(programs, tmp_path / "prometheus", targets_of(gateway, dispatcher), QUICK) as prometheus:
        await prometheus.until_ready()
        await asyncio.to_thread(server.stop)
        posting = asyncio.create_task(Producer([gateway.url]).post(numbered(EVENTS), 2 * WITHIN))
        (page,) = await prometheus.until_firing("RelayEventsTurnedAway", WITHIN)
        assert page.labels["reason"] == "database_unavailable"
        (silent,) = await prometheus.until_firing("RelayLoopSilent", WITHIN, loop=OFTEN)
        assert silent.labels["job"] == "relay-dispatcher"
        assert prometheus.firing("RelayNoDispatcher") == prometheus.firing("RelayNoGateway") == []
        await asyncio.to_thread(server.start)
        await posting
        await prometheus.until_quiet("RelayEventsTurnedAway", WITHIN)
        await prometheus.until_quiet("RelayLoopSilent", WITHIN, loop=OFTEN)
