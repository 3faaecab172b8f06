"""With endpoints in every state, every view names the same problems and the same commands."""

import asyncio
import html
import re
from datetime import timedelta

import httpx
import pytest

from relay.api_client import ApiClient
from relay.cli.output.signals import follow_signals
from relay.extras.mcp.overview import list_problems
from relay.extras.mcp.reader import Reader
from relay.extras.mcp.redaction import OutputRedactor
from tests.extras.notices.fortnight.terminal import quoted_commands, run_command
from tests.gateway.api.harness import DEADLINE
from tests.services.resending.jobs import run_jobs
from tests.services.signals.doctor import doctor, local_doctor
from tests.support.asgi import served
from tests.support.credentials import bearer
from tests.support.failing import exhaust, fail, gone, succeed, sweep
from tests.support.installation import NO_CA_CONTEXT
from tests.support.notices import pass_time
from tests.support.organizations import create_organization

# Each endpoint's name, with its status and its problem's kind, command and severity in the organization itself.
ENDPOINTS = {
    "working": ("active", None),
    "paused": ("paused", None),
    "shelved": ("paused", ("dead_letters", "relay endpoints resume", "warning")),
    "off": ("disabled", None),
    "blip": ("failing", None),
    "failing": ("failing", ("endpoint_failing", "relay deliveries list", "critical")),
    "gone": ("disabled", ("endpoint_disabled", "relay recover", "critical")),
    "held": ("disabled", ("endpoint_disabled", "relay endpoints resume", "warning")),
    "imported": ("paused", ("backlog_growing", "relay endpoints resume", "warning")),
    "resumed": ("active", ("dead_letters", "relay dlq list", "warning")),
    "rejecting": ("failing", ("dead_letters", "relay dlq list", "warning")),
}
RECENT = ("blip", "rejecting")
OUTCOMES = {
    "working": succeed,
    "off": succeed,
    "blip": fail,
    "failing": fail,
    "gone": gone,
    "resumed": gone,
    "rejecting": exhaust,
    "shelved": exhaust,
}
ACTIONS = {"off": "disable", "held": "disable", "paused": "pause", "shelved": "pause", "imported": "pause"}


@pytest.fixture
def relay(harness, monkeypatch):
    monkeypatch.setattr("relay.services.signals.cache.MIN_CACHE_SECONDS", 0)
    monkeypatch.setattr("relay.services.signals.cache.MAX_CACHE_SECONDS", 0)
    monkeypatch.setattr("relay.services.signals.service.PROBLEMS_SECONDS", 60)
    monkeypatch.setattr("relay.extras.mcp.overview.MAX_ROWS", 100)
    return harness.relay


async def add_endpoint(relay, name):
    """Create an endpoint in the state that `name` stands for, and return its ID."""
    endpoint = await relay.create(name=name, event_types=[name], when_disabled="hold" if name == "held" else "skip")

    async def act(action):
        assert (await relay.send("POST", f"/v1/endpoints/{endpoint['id']}/{action}")).status == 200

    await relay.post_event(name)
    if outcome := OUTCOMES.get(name):
        await outcome(relay)
    if action := ACTIONS.get(name):
        await act(action)
    if name == "imported":
        await relay.sql("update endpoints set status_cause = 'import' where name = 'imported'")
    if name in ("gone", "resumed"):
        for _ in range(2):
            await relay.post_event(name)
        await sweep(relay)
    if name == "resumed":
        await act("resume")
        await relay.post_event(name)
        await succeed(relay)
    await relay.sql(
        "update deliveries set due_at = now() + interval '1 hour' where status = 'pending' and attempts > 0"
    )
    return endpoint["id"]


def read_top_and_mcp(url, key):
    options = {"headers": [bearer(key)], "timeout": DEADLINE, "trust_env": False, "verify": NO_CA_CONTEXT}
    with httpx.Client(base_url=url, **options) as http:
        top = next(follow_signals(ApiClient(http))).document()["problems"]
        return top, list_problems(Reader(ApiClient(http), None, OutputRedactor(key, payloads=False)))["problems"]


def badges(page):
    """Return the status in each endpoint's row, by the endpoint's ID."""
    found = {}
    for row in re.findall(r"<tr>\n(.*?)</tr>", page.markup, re.DOTALL):
        text = re.sub(r"<[^>]+>", " ", row)
        found[re.search(r"ep_\w+", row)[0]] = re.search(r"Active|Failing|Paused|Disabled", text)[0].lower()
    return found


async def test_every_view_names_the_same_problems_and_commands(relay, browser, monkeypatch):
    monkeypatch.setattr("relay.extras.console.pages.overview.view.MAX_ROWS", 100)
    organization = await create_organization(relay, uids=("ada",))
    statuses, expected = {}, {}
    for names in ([name for name in ENDPOINTS if name not in RECENT], RECENT):
        await pass_time(relay, timedelta(minutes=3))
        for customer in (None, "ada"):
            organization.act_in(customer)
            for name in names:
                endpoint = await add_endpoint(relay, name)
                statuses[endpoint], problem = ENDPOINTS[name]
                if problem:
                    expected[endpoint] = (*problem[:2], "warning" if customer else problem[2])
    organization.act_in()

    listed = (await relay.get("/v1/signals?include_customers=true")).json()["problems"]
    await browser.sign_in(organization.secret)
    overview, endpoints = await browser.get("/console/"), await browser.get("/console/endpoints")
    async with served(relay.app) as (host, port):
        top, mcp = await asyncio.to_thread(read_top_and_mcp, f"http://{host}:{port}", organization.secret)
    doctors = await doctor(httpx.ASGITransport(relay.app), organization.secret), await local_doctor(relay.database)

    assert sorted(each["subject_id"] for each in listed) == sorted(expected)
    for each in listed:
        kind, command, severity = expected[each["subject_id"]]
        assert (each["kind"], each["severity"], each["command"].startswith(command)) == (kind, severity, True)
        assert each["endpoint_status"] == statuses[each["subject_id"]]
    assert [each["missing"] for each in listed if each["name"] in ("gone", "resumed")] == [3] * 4

    commands = [(each["title"], each["command"]) for each in listed]
    on_overview = re.findall(r"<dt>([^<]+)</dt><dd><code>([^<]+)</code>", overview.markup)
    assert [tuple(map(html.unescape, each)) for each in on_overview] == commands
    assert [(each["title"], each["command"]) for each in top] == commands
    assert [(each["untrusted"]["title"], *each["commands"]) for each in mcp] == commands
    for findings in doctors:
        lines = [each.text for each in findings if each.subjects]
        assert sorted((line.partition(". ")[0], *quoted_commands(line)) for line in lines) == sorted(commands)
        assert all(any(each["advice"] in line for line in lines) for each in listed)

    assert badges(endpoints) == statuses
    assert badges(overview) == {each["subject_id"]: each["endpoint_status"] for each in listed if each["is_grouped"]}


@pytest.mark.parametrize("failure", ["gone", "failing"])
async def test_doctors_commands_end_a_widespread_failure(relay, failure):
    organization = await create_organization(relay)
    for customer in organization.customers:
        organization.act_in(customer)
        await relay.create()
        await relay.post_event()
        await (gone if failure == "gone" else exhaust)(relay)
    await relay.sql("update endpoints set status = 'disabled', status_cause = $1", failure)
    findings = await doctor(httpx.ASGITransport(relay.app), organization.secret)
    (outage,) = [each for each in findings if each.level == "fault"]
    # A recovery of everything leaves out the endpoints that returned 410, so each needs its own command.
    followed = [outage, *(each for each in findings if each.subjects and failure == "gone")]

    async with served(relay.app) as (host, port):
        for finding in followed:
            (command,) = quoted_commands(finding.text)
            url = f"http://{host}:{port}"
            exit_code, output = await run_command(command, url, organization.secret, lambda: run_jobs(relay))
            assert exit_code == 0, output

    assert await relay.count("endpoints where status = 'active'") == len(organization.customers)
    assert await relay.count("deliveries where status = 'dead'") == 0
