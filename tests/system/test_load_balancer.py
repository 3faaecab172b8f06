"""Rolling restarts of two gateways behind the load balancer from ``docs/operations/high-availability.md``."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path

import httpx
import pytest

from tests.support.haproxy import SETTINGS, HAProxy
from tests.support.installation import LOOPBACK, Installation, eventually, free_port

DEADLINE = 30.0
SENDERS = 8
WATCHED = """
frontend watched
    bind {bind}
    monitor-uri /both
    monitor fail if {{ nbsrv(gateways) lt 2 }}
"""
"""A frontend that reports whether both gateways are healthy."""


def test_haproxy_takes_the_settings_of_the_page_without_a_warning(haproxy: HAProxy, tmp_path: Path) -> None:
    told = haproxy.says(tmp_path, SETTINGS)
    assert (told.returncode, told.stdout.strip(), told.stderr) == (0, "Configuration file is valid", "")


@pytest.mark.slow
async def test_senders_with_keys_see_nothing_of_gateways_that_are_restarted_in_turn(
    installation: Installation, haproxy: HAProxy, tmp_path: Path
) -> None:
    """A request that races with the close of a keep-alive connection gets an empty response, which HAProxy retries.

    HAProxy would not retry after a connection reset.
    """
    statuses = await _restarted_in_turn(installation, haproxy, tmp_path, SETTINGS)
    assert set(statuses) == {202}
    assert await installation.value("select count(*) from receipts") == len(statuses)


@pytest.mark.slow
async def test_where_gateways_delay_their_stop_nothing_has_to_be_repeated(
    installation: Installation, haproxy: HAProxy, tmp_path: Path
) -> None:
    repeating = ("    option redispatch 1\n", "    retry-on conn-failure empty-response\n")
    settings = SETTINGS.replace("    retries 2\n", "    retries 0\n")
    for line in repeating:
        settings = settings.replace(line, "")
    installation.environment["RELAY_SHUTDOWN_DELAY_SECS"] = "5"
    statuses = await _restarted_in_turn(installation, haproxy, tmp_path, settings)
    assert set(statuses) == {202}


async def _restarted_in_turn(installation: Installation, haproxy: HAProxy, folder: Path, settings: str) -> list[int]:
    """Restart two gateways in turn while senders post through HAProxy, and return all status codes."""
    gateways = [installation.gateway(), installation.gateway()]
    port, watch = free_port(), free_port()
    settings = settings.replace("bind :8000", f"bind {LOOPBACK}:{port}")
    for number, gateway in enumerate(gateways, start=1):
        settings = settings.replace(f"10.0.0.1{number}:8080", gateway.url.removeprefix("http://"))
    assert set(re.findall(r"^\s*(?:bind|server \S+) (\S*):", settings, re.MULTILINE)) == {LOOPBACK}
    settings += WATCHED.format(bind=f"{LOOPBACK}:{watch}")
    url, both = f"http://{LOOPBACK}:{port}", f"http://{LOOPBACK}:{watch}/both"
    with haproxy.running(folder, settings):
        async with httpx.AsyncClient(trust_env=False, timeout=DEADLINE) as client:
            await eventually(lambda: _says_yes(client, both), DEADLINE, "HAProxy sees both gateways")
            over = asyncio.Event()
            names = [f"sender-{each}" for each in range(SENDERS)]
            senders = [asyncio.create_task(_send(client, url, name, over)) for name in names]
            for gateway in gateways:
                assert await asyncio.to_thread(gateway.stop) == 0
                gateway.start()
                assert await asyncio.to_thread(lambda each=gateway: each.started)  # type: ignore[misc] # mypy cannot infer the lambda's type
                await eventually(lambda: _says_yes(client, both), DEADLINE, "HAProxy sees the restarted gateway")
            over.set()
            return [status for sent in await asyncio.gather(*senders) for status in sent]


async def _says_yes(client: httpx.AsyncClient, url: str) -> bool:
    try:
        return (await client.get(url)).status_code == 200
    except httpx.TransportError:
        return False


async def _send(client: httpx.AsyncClient, url: str, name: str, over: asyncio.Event) -> list[int]:
    """Post events with distinct idempotency keys until stopped, and return the status codes."""
    statuses: list[int] = []
    while not over.is_set():
        key = {"Idempotency-Key": f"{name}-{len(statuses)}"}
        answer = await client.post(f"{url}/v1/events", json={"type": "order.paid"}, headers=key)
        statuses.append(answer.status_code)
    return statuses
