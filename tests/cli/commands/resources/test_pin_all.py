"""Pin every customer's endpoints to a channel."""

from relay.wording.examples import OTHER_VERSION
from tests.cli.commands.resources.organization import ALL, acme, operator
from tests.services.endpoints.samples import GITHUB, HANDLERS
from tests.services.endpoints.versioned_events import NEW, OLD
from tests.services.preview.support import LARGE
from tests.system.guide_environment import until

__all__ = ["acme", "operator"]


def test_pin_skips_handlers_and_a_later_default_advises_no_move(acme):
    def set_default(channels):
        return acme.call("PATCH", f"tenants/{acme.id}", acme.id, endpoint_defaults={"channels": channels})["warnings"]

    tenant = (plain := acme.add(event_types=["invoice.*"]))["tenant"]
    acme.call("POST", "sources", tenant, name="gh", **GITHUB)
    handlers = [acme.add(tenant, name=name, **fields) for name, fields in HANDLERS.items()]
    acme.call("POST", "sources", tenant, name="app", auth=["hmac"])
    linked = acme.add(tenant, name="for-app", source="app")
    (advice,) = set_default(["v1"])
    assert acme.run(f"{advice.partition('run: relay ')[2]} --dry-run")[0]["matched"] == 2
    assert acme.run(f"{ALL} --where channels= --channel v1 --yes")[0]["updated"] == 2
    (advice,) = set_default(["v2"])
    assert ALL not in advice
    assert b"v1" in acme.shell.run("endpoints", "list", "--customer", tenant, "--text").stdout.split()
    assert acme.values("channels", plain, linked, *handlers) == [["v1"]] * 2 + [[]] * len(handlers)


def test_preview_stops_naming_old_events_once_any_customer_has_newer_labeled_ones(acme):
    quiet, busy = acme.add(), acme.add()

    def post(endpoint, key, channels):
        headers = {"relay-tenant": endpoint["tenant"], "relay-event-type": "invoice.paid", "idempotency-key": key}
        acme.http.post("/v1/events", json={}, headers=headers | channels).raise_for_status()
        result, warnings = acme.run(f"{ALL} --where channels= --channel v1 --dry-run")
        assert max(each["last_at"] for each in result["impact"]["unlabeled"]) in warnings
        return warnings

    for each in (quiet, busy):
        assert "inv-old" in post(each, "inv-old", {})
    assert "inv-old" not in post(busy, "inv-new", {"relay-channels": "v1"})


def test_gap_about_an_endpoint_names_its_customer(acme):
    endpoint = acme.add(when_disabled="skip")
    acme.call("POST", f"endpoints/{endpoint['id']}/disable", endpoint["tenant"])
    result, _ = acme.run(f"{ALL} --channel v1 --dry-run")
    assert any(endpoint["tenant"] in gap for gap in result["impact"]["coverage"]["gaps"])


def post_invoice(acme, tenant, key, payload, channel=None):
    headers = {"relay-tenant": tenant, "relay-event-type": "invoice.paid", "idempotency-key": key}
    if channel:
        headers["relay-channels"] = channel
    response = acme.http.post("/v1/events", json=payload, headers=headers)
    response.raise_for_status()
    return response.json()


def test_commands_warn_of_each_slip_in_changing_a_payload(acme):
    endpoint = acme.add(channels=[OLD], filter=LARGE)
    tenant = endpoint["tenant"]
    post_invoice(acme, tenant, "old", {"amount": 500}, OLD)
    _, warnings = acme.run(f"""admin tenants update {acme.id} --endpoint-defaults '{{"channels": ["{NEW}"]}}'""")
    assert "invoice.paid" in warnings
    post_invoice(acme, tenant, "new", {"total": 500}, NEW)
    both = f"--channel {OLD} --channel {NEW}"
    for command in (f"{ALL} {both} --dry-run", f"endpoints update {endpoint['id']} --customer {tenant} {both}"):
        assert "Warning: The filter of" in acme.run(command)[1]
    acme.call("PUT", "event-types/invoice.paid", acme.id, example={"total": 1})
    test = f"endpoints test {endpoint['id']} --customer {tenant}"
    assert OTHER_VERSION in acme.run(f"{test} --type invoice.paid")[1]
    assert OTHER_VERSION not in acme.run(test)[1]


async def test_advice_for_forgotten_channels_finds_the_events(acme):
    acme.call("PATCH", f"tenants/{acme.id}", acme.id, endpoint_defaults={"channels": [OLD]})
    tenant = acme.add()["tenant"]
    keys = {f"inv-{number}" for number in range(5)}
    for key in keys:
        post_invoice(acme, tenant, key, {})

    def problems():
        return [found for found in acme.call("GET", "signals", acme.id)["problems"] if found["cause"]]

    await until(problems, "the producer's problem")
    (problem,) = problems()
    assert (problem["event_type"], "new idempotency keys" in problem["advice"]) == ("invoice.paid", True)
    listed, _ = acme.run(problem["command"].removeprefix("relay "))
    assert {event["event_id"] for event in listed} == keys
    assert post_invoice(acme, tenant, "inv-0-again", {}, OLD)["deliveries"]
