"""Failure drills: break Relay in one way, and check that the alerts identify that failure.

Each drill runs Relay under load while a real Prometheus evaluates the rules in `ops`, sped up to take seconds.
`docs/operations.md` has a row for each failure mode. Latency alerts get higher thresholds, so that a slow test machine
does not trigger them.
"""

import asyncio
import random
from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from tests.support.installation import Installation, Service, WaitTimeout, api, eventually
from tests.support.producer import Event, Producer, numbered_events
from tests.support.servers.prometheus import (
    MIN_SCRAPES,
    MISSED_SCRAPES,
    SCRAPE_MILLISECONDS,
    Alert,
    Prometheus,
    RuleOverrides,
    scrape_targets,
)
from tests.support.servers.prometheus_programs import PrometheusPrograms

DEADLINE = 60.0
"""Timeout for each wait. It is generous because other tests may load the machine."""


@dataclass(frozen=True, slots=True)
class FailureMode:
    """One way in which Relay can fail.

    `name` is the row in `docs/operations.md`. `alert` is the alert that must fire, and `reason` is its `reason` label,
    if that identifies the failure. `series` is an expression that is true during the failure. No alert may page, except
    `alert` if `pages` is true.
    """

    name: str
    alert: str
    series: str
    pages: bool = False
    reason: str | None = None
    threshold: float | None = None
    """Overrides the alert's threshold, in seconds."""


FAILURE_MODES: Mapping[str, FailureMode] = {
    "slow_endpoint": FailureMode(
        "an endpoint is slow",
        "RelayReceiptsOpenLong",
        'relay_deliveries_deferred_total{reason="endpoint_concurrency"} > 0',
        threshold=2,
    ),
    "dead_endpoint": FailureMode("an endpoint is down", "RelayConsumerDown", 'relay_breaker_open{consumer="crm"} > 0'),
    "endpoint_that_limits_us": FailureMode(
        "an endpoint is rate limiting requests",
        "RelayReceiptsOpenLong",
        'relay_deliveries_deferred_total{reason="retry_after"} > 0',
        threshold=2,
    ),
    "database_cut_for_ten_seconds": FailureMode(
        "the database is unavailable",
        "RelayEventsTurnedAway",
        'gateway_failures_total{reason="database_unavailable"} > 0',
        pages=True,
        reason="database_unavailable",
    ),
    "dead_dispatchers": FailureMode(
        "all dispatchers are down", "RelayNoDispatcher", 'up{job="relay-dispatcher"} == 0', pages=True
    ),
    "quorum_gone": FailureMode(
        "the quorum is lost", "RelayQuorumMissing", "journal_quorum_failures_total > 0", pages=True
    ),
    "clock_jump": FailureMode("a clock jumped", "RelayClockSkewed", "abs(relay_clock_skew_seconds) > 2"),
    "full_disk": FailureMode(
        "the database's disk is full",
        "RelayEventsTurnedAway",
        "journal_cannot_write_total > 0",
        pages=True,
        reason="database_unavailable",
    ),
}
"""The failure modes by drill name."""

_NEVER = 1_000_000.0
_LATENCY_THRESHOLDS = {"RelayCommitSlow": _NEVER, "RelayCommitVerySlow": _NEVER, "RelayQueueLate": 600.0}
_UNSCALED_ALERTS = frozenset({"RelayLoopSilent"})
"""Loops report success once a minute, however much a test speeds up the rules."""

_SPEEDUP = 100
_HOLD_SECONDS = MISSED_SCRAPES | {"RelaySendsFailHere": 2 * MIN_SCRAPES * SCRAPE_MILLISECONDS / 1000}
"""As in production, that alert waits for twice its window, so one claim that an outage interrupts does not page."""


@dataclass(slots=True)
class Drill:
    """A monitored Relay installation. Create it with `running_drill`."""

    mode: FailureMode
    installation: Installation
    gateway: Service
    dispatcher: Service
    prometheus: Prometheus
    producer: Producer
    events: list[Event] = field(default_factory=list)

    async def post(self, count: int, *, kilobytes: int = 0) -> None:
        """Post `count` more events, retrying until each is accepted. `kilobytes` sets a random payload's size."""
        start = len(self.events)
        more = numbered_events(start + count)[start:]
        if kilobytes:
            noise = random.Random(start).randbytes(512 * kilobytes).hex().encode()
            more = [replace(event, body=b'"%b"' % (noise + event.key.encode())) for event in more]
        self.events += more
        await self.producer.post(more, 2 * DEADLINE)

    async def wait_for_alert(self) -> Alert:
        """Wait until the failure mode's alert fires and its expression is true. Return the alert."""
        fired = await self.prometheus.until_firing(self.mode.alert, DEADLINE)
        await self.prometheus.until(self.mode.series, DEADLINE)
        if self.mode.reason is not None:
            assert {alert.labels["reason"] for alert in fired} == {self.mode.reason}
        assert {alert.labels["severity"] for alert in fired} == {"page" if self.mode.pages else "warn"}
        return fired[0]

    async def readiness(self) -> tuple[int, dict[str, str]]:
        """Return the status code and checks of `/readyz`."""

        def fetch() -> tuple[int, dict[str, str]]:
            with api(self.gateway) as client:
                response = client.get("/readyz")
            return response.status_code, response.json()["checks"]

        return await asyncio.to_thread(fetch)

    async def assert_recovered(self) -> None:
        """Wait until all events are delivered, the alert has resolved, and the gateway is ready.

        Then assert that no other alert paged and that `relay admin verify` passes.
        """
        await self.installation.wait_until_delivered(len(self.events), 2 * DEADLINE)
        assert self.producer.accepted.keys() == {event.key for event in self.events}
        await self.prometheus.until_resolved(self.mode.alert, DEADLINE)
        try:
            await eventually(self._is_ready, DEADLINE, "the gateway is ready")
        except WaitTimeout as error:
            raise WaitTimeout(f"{error}: {await self.readiness()}") from None
        paged = self.prometheus.query('max_over_time(ALERTS{alertstate="firing", severity="page"}[1h])')
        expected = {self.mode.alert} if self.mode.pages else set()
        assert {page.labels["alertname"] for page in paged} == expected, f"alerts that paged: {paged}"
        verified = await asyncio.to_thread(self.installation.run, "admin", "verify")
        assert verified.returncode == 0, verified.stdout + verified.stderr

    async def _is_ready(self) -> bool:
        status, _ = await self.readiness()
        return status == 200

    def accepted_delivery_ids(self) -> set[str]:
        """Return the delivery ids from all 202 responses."""
        return {delivery["id"] for reply in self.producer.accepted.values() for delivery in reply.json()["deliveries"]}


@asynccontextmanager
async def running_drill(
    mode: FailureMode, programs: PrometheusPrograms, installation: Installation, **dispatcher_settings: str
) -> AsyncIterator[Drill]:
    """Run a gateway, a dispatcher and Prometheus. Yield once Prometheus has scraped both services."""
    gateway, dispatcher = installation.gateway(), installation.dispatcher(**dispatcher_settings)
    await asyncio.to_thread(lambda: (gateway.started, dispatcher.started))
    thresholds = _LATENCY_THRESHOLDS | ({} if mode.threshold is None else {mode.alert: mode.threshold})
    pace = RuleOverrides(_SPEEDUP, thresholds, _HOLD_SECONDS, _UNSCALED_ALERTS)
    directory = Path(installation.directory / "prometheus")
    with Prometheus(programs, directory, scrape_targets(gateway, dispatcher), pace) as prometheus:
        await prometheus.until_ready()
        yield Drill(mode, installation, gateway, dispatcher, prometheus, Producer([gateway.url], connections=4))
        for service in _running((gateway, dispatcher)):
            await asyncio.to_thread(service.stop)


def _running(services: Iterable[Service]) -> list[Service]:
    return [service for service in services if service.is_running()]
