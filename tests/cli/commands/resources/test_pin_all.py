"""Pin every customer's endpoints to a channel."""

from tests.cli.commands.resources.test_update_all import ALL, acme, operator
from tests.services.endpoints.test_default_channels import GITHUB, HANDLERS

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
