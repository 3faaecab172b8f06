"""A wrong CA file stops the deliveries to 35 customers. Relay pages, shows the true totals, and recovers in one step.

The alert's durations are shortened here. `ops/prometheus/tests/deliveries.yml` checks them on a simulated clock.
"""

import json
import re
from copy import copy

from tests.support.certificates import issue
from tests.support.installation import LOOPBACK, api, eventually, free_port
from tests.support.servers.prometheus import Prometheus, RuleOverrides, scrape_targets
from tests.support.servers.receiver import Receiver

ALERT = "RelayManyCustomersFailing"
DEADLINE = 90.0
ORGANIZATION = "acct_default"
CLIENT_SETTINGS = ("PATH", "HOME", "RELAY_DATA_DIR", "RELAY_URL", "RELAY_API_KEY")

ONE_ATTEMPT = {"retry": {"max_attempts": 1, "base_seconds": 1, "max_seconds": 1, "window_seconds": 60}}
CUSTOMERS = {
    **{f"retrying-{number}": {} for number in range(25)},
    **{f"dead-{number}": ONE_ATTEMPT for number in range(5)},
    **{f"disabled-{number}": ONE_ATTEMPT | {"disable_after_seconds": 1} for number in range(5)},
}
BREAKER = {"breaker_threshold": "2", "breaker_cooldown_secs": "300", "breaker_max_cooldown_secs": "300"}

# Each customer gets three events in the outage. The second opens its breaker, and a disabled endpoint skips the third.
PENDING, DEAD = 25 * 3 + 5, 10 * 2


def create_customers(client, receiver):
    """Create the organization and its customers, and return its key, which the client then uses."""
    client.patch(f"/v1/tenants/{ORGANIZATION}", json={"kind": "organization"}).raise_for_status()
    key = client.post("/v1/keys", json={"name": "on-call", "scopes": ["admin", "read", "ingest"]})
    secret = key.raise_for_status().json()["secret"]
    client.headers["Authorization"] = f"Bearer {secret}"
    for uid, options in CUSTOMERS.items():
        client.post("/v1/tenants", json={"name": uid.title(), "uid": uid}).raise_for_status()
        # With `retries`, the last event would cause a probe while the test reads the signals.
        endpoint = {"name": "shop", "url": receiver.url(), "breaker_holds": "all", **options}
        client.post("/v1/endpoints", json=endpoint, headers={"Relay-Tenant": uid}).raise_for_status()
    return secret


def post_to_all(client, number):
    for uid in CUSTOMERS:
        event = {"type": "invoice.paid", "to": uid, "number": number}
        client.post("/v1/events", json=event, headers={"Relay-Tenant": uid}).raise_for_status()


async def until(client, path, condition):
    async def check():
        document = client.get(path).raise_for_status().json()
        return document if condition(document) else None

    return await eventually(check, DEADLINE, f"{path} shows the change")


async def until_signals(client, condition):
    return await until(client, "/v1/signals?include_customers=true", condition)


def overview_text(gateway, key):
    with api(gateway) as browser:
        [csrf] = re.findall(r'name="csrf" value="(\w+)"', browser.get("/console/sign-in").text)
        browser.post("/console/sign-in", data={"csrf": csrf, "key": key})
        page = browser.get("/console/").raise_for_status().text
    return " ".join(re.sub(r"<[^>]+>", " ", page[page.index('<div id="alerts"') :]).split())


async def assert_outage_is_shown(installation, gateway, client):
    signals = await until_signals(client, lambda shown: shown["depth"]["pending"] == PENDING)
    customers = {"active": 35, "failing": 35, "common_error": "tls_certificate", "verdict": "page"}
    assert signals["customers"].items() >= customers.items()
    assert signals["customers"]["new_dead_letters"] == {"exhausted": DEAD}
    assert (signals["depth"]["dead"], signals["depth"]["in_flight"], signals["open_breaker_count"]) == (DEAD, 0, 35)
    assert {cause: each["lanes"] for cause, each in signals["closed_lanes"].items()} == {"breaker": 30}
    assert signals["oldest_open_receipt"]["seconds"] > 1
    assert signals["throughput"]["accepted_per_second"] >= 35 / 60

    overview = overview_text(gateway, installation.environment["RELAY_API_KEY"])
    assert overview.startswith("critical 35 of 35 ")
    for shown in ("TLS certificate", f"Waiting {PENDING} ", f"Dead letters {DEAD} "):
        assert shown in overview
    assert "critical: 35 of 35 " in installation.run("top", "--text", "--every", "0.2", "--metrics", gateway.url).stdout
    assert_doctor_names_the_cause(installation)
    endpoints = client.get("/v1/endpoints?tenant=*").json()["data"]
    assert [(each["health"], each["last_error"]) for each in endpoints] == [("failing", "tls_certificate")] * 35


def assert_doctor_names_the_cause(installation):
    """Run the doctor with the service's settings, and with only a URL and a key, as in the tutorial's shell."""
    binds = {name: f"{LOOPBACK}:{free_port()}" for name in ("RELAY_BIND", "RELAY_METRICS_BIND", "RELAY_TESTKIT_BIND")}
    installation.environment |= binds
    client_shell = copy(installation)
    client_shell.environment = {name: installation.environment[name] for name in CLIENT_SETTINGS}
    reports = [shell.run("doctor") for shell in (installation, client_shell)]
    assert [each.returncode for each in reports] == [1, 1]
    direct, through_api = (json.loads(each.stdout)["checks"] for each in reports)
    [finding] = [each for each in direct if each["check"] == "customers"]
    assert [each for each in through_api if each["level"] == "fault"] == [finding]
    assert all(each in finding["text"] for each in (ORGANIZATION, "35 of 35", "tls_certificate", "RELAY_CA_FILE"))
    for checks in (direct, through_api):
        disabled = [each for each in checks if each["check"].startswith("endpoint ") and "is disabled" in each["text"]]
        assert len(disabled) == 5
    levels = {each["check"]: each["level"] for each in through_api}
    assert (levels["dead letters"], levels["backlog"], levels["dispatcher"]) == ("warning", "warning", "ok")
    assert {levels[name] for name in ("database", "schema", "settings", "authorities")} == {"skipped"}
    text = client_shell.run("doctor", "--text").stdout
    assert finding["text"] in text.splitlines()[1]


def restart(dispatcher, ca_file):
    assert dispatcher.stop() == 0
    dispatcher.configure(ca_file=str(ca_file))
    dispatcher.start()


async def test_outage_pages_and_one_command_recovers(programs, installation, tmp_path):
    with Receiver(tls=True) as receiver:
        gateway, dispatcher = installation.gateway(), installation.dispatcher(ca_file=str(receiver.ca_file), **BREAKER)
        prometheus = Prometheus(
            programs, tmp_path / "prometheus", scrape_targets(gateway, dispatcher), RuleOverrides(90)
        )
        with prometheus, api(gateway) as client:
            installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": create_customers(client, receiver)}
            post_to_all(client, 0)
            await prometheus.until_ready()
            await prometheus.until("relay_customers_active == 35 and relay_widespread_failures == 0", DEADLINE)

            restart(dispatcher, issue(tmp_path, "other.example").ca_file)
            post_to_all(client, 1)
            await prometheus.until("min_over_time(relay_customers_failing[2s]) == 35", DEADLINE)
            await prometheus.until_firing(ALERT, DEADLINE, severity="page")
            post_to_all(client, 2)
            await until_signals(client, lambda shown: shown["open_breaker_count"] == 35)
            await until(client, "/v1/endpoints?tenant=*&state=disabled", lambda page: len(page["data"]) == 5)
            post_to_all(client, 3)
            await assert_outage_is_shown(installation, gateway, client)

            restart(dispatcher, receiver.ca_file)
            recovery = installation.run("recover", "--tenant", "*", "--since", "2h")
            assert recovery.returncode == 0, recovery.stderr
            await receiver.wait_for_async(35 * 4, DEADLINE)
            await until_signals(client, lambda shown: shown["customers"]["failing"] == shown["depth"]["dead"] == 0)
            await prometheus.until("relay_customers_active == 35 and relay_widespread_failures == 0", DEADLINE)
            await prometheus.until_resolved(ALERT, DEADLINE)
        received = sorted((event["to"], event["number"]) for event in map(json.loads, receiver.bodies()))
    assert received == sorted((uid, number) for uid in CUSTOMERS for number in range(4))
