"""Every way to reset an option gives the value that a new endpoint would get."""

import pytest

from relay.cli.input.endpoint_options import REMOVABLE, RESETTABLE
from relay.domain.endpoints.default_format import FIELDS_WITH_DEFAULTS
from tests.cli.commands.resources.organization import ALL, URL, acme, operator

__all__ = ["acme", "operator"]

HMAC = {"header": "X-Sig", "algorithm": "sha256", "encoding": "hex"}

VALUES = {
    "retry": ({"preset": "svix", "max_attempts": 6}, {"max_attempts": 3, "base_seconds": 9}),
    "success_statuses": ([302], [404]),
    "hmac": (HMAC, HMAC | {"header": "X-Own"}),
    "channels": (["v2"], ["v1"]),
    "rate_per_second": (7, 3),
    "burst": (7, 3),
    "max_in_flight": (7, 3),
    "adaptive_concurrency": (True, False),
    "timeout_seconds": (5, 3),
    "ack": ("explicit", "response"),
    "signature": ("standard", "relay"),
    "retry_on": ("all", "transient"),
    "max_age_seconds": (700_000, None),
    "disable_after_seconds": (700_000, None),
    "when_disabled": ("skip", "hold"),
    "breaker_holds": ("retries", "all"),
    "ordering": ("key", "endpoint"),
    "on_dead_letter": ("skip", "block"),
    "delay_seconds": (7, 3),
    "latest_only": (True, False),
    "method": ("PUT", "PATCH"),
    "http_version": ("1.1", "auto"),
    "user_agent": ("Acme", "Own"),
    "event_id_header": ("X-Id", "X-Own-Id"),
    "event_type_header": ("X-Type", "X-Own-Type"),
    "description": ("Usual", "Own"),
}
"""Each option's default in the organization, and an endpoint's own value."""

DEFAULTS = {name: default for name, (default, _) in VALUES.items()}
OWN = {name: own for name, (_, own) in VALUES.items()}


def options(endpoint):
    return {name: endpoint[name] for name in FIELDS_WITH_DEFAULTS}


def flags(flag, choices):
    return " ".join(f"{flag} {choice}" for choice, (name, _) in choices.items() if name in FIELDS_WITH_DEFAULTS)


@pytest.fixture
def new(acme):
    """A new endpoint in an organization that has a default for every option."""
    assert VALUES.keys() == set(FIELDS_WITH_DEFAULTS)
    acme.call("PATCH", f"tenants/{acme.id}", acme.id, endpoint_defaults=DEFAULTS)
    return acme.add(acme.id, name="new")


def by_command(acme, endpoint):
    acme.run(f"endpoints update main {flags('--reset', RESETTABLE)}", shell=acme.shell_in(endpoint["tenant"]))


def by_bulk_update(acme, _):
    command = f"{ALL} --yes {flags('--reset', RESETTABLE)}"
    assert [acme.run(command)[0]["updated"] for _ in range(2)] == [1, 0]


@pytest.mark.parametrize("reset", [by_command, by_bulk_update])
def test_reset_gives_every_option_a_new_endpoints_value(acme, new, reset):
    acme.call("PATCH", f"tenants/{acme.id}", acme.id, restrict_customer_keys=False)
    endpoint = acme.add(**OWN)
    assert not [name for name in VALUES if endpoint[name] == new[name]]
    reset(acme, endpoint)
    assert options(acme.on(endpoint)) == options(new)


def test_apply_resets_every_option_except_the_payload_version(acme, new):
    endpoint = acme.add(acme.id, **OWN)
    acme.call("POST", "config/apply", acme.id, config={"endpoints": {"main": {"url": URL}}}, reset_omitted=True)
    assert options(acme.on(endpoint)) == options(new) | {"channels": OWN["channels"]}


def test_null_selects_the_default_unless_it_means_never(acme, new):
    nulls = dict.fromkeys(("retry", "timeout_seconds", "disable_after_seconds"))
    expected = options(new) | {"disable_after_seconds": None}
    assert options(acme.add(**nulls)) == expected
    assert options(acme.on(acme.add(retry=OWN["retry"], timeout_seconds=3), "PATCH", **nulls)) == expected


def test_unset_removes_a_value_despite_its_default(acme, new):
    changed, _ = acme.run(f"endpoints update new {flags('--unset', REMOVABLE)}")
    removable = [name for name, _ in REMOVABLE.values() if name in VALUES]
    assert all(new[name] for name in removable)
    assert not [name for name in removable if changed[name]]


def test_entry_merges_into_the_inherited_retry_and_not_the_stored_one(acme):
    endpoint = acme.add(acme.id, retry={"base_seconds": 60, "window_seconds": 600})
    config = {"endpoints": {name: {"url": URL, "retry": {"max_attempts": 12}} for name in ("main", "new")}}
    acme.call("POST", "config/apply", acme.id, config=config)
    assert acme.on(endpoint)["retry"] == {"preset": "patient", "max_attempts": 12}
    assert acme.call("POST", "config/apply", acme.id, config=config)["changes"] == []


@pytest.mark.parametrize("retry", [{"preset": None}, {"preset": None, "max_attempts": 3}, {"max_attempts": 3}])
def test_export_of_any_retry_changes_nothing(acme, retry):
    acme.call("PATCH", f"tenants/{acme.id}", acme.id, endpoint_defaults={"timeout_seconds": None})
    acme.add(acme.id, retry=retry)
    for defaults in ({"timeout_seconds": 5}, {"retry": retry}):
        acme.call("PATCH", f"tenants/{acme.id}", acme.id, endpoint_defaults=defaults)
        exported = acme.call("GET", "config", acme.id)
        assert acme.call("POST", "config/apply", acme.id, config=exported)["changes"] == []
