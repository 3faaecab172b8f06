"""Tests for displaying settings."""

from relay.settings import Origin, effective_settings, read
from relay.settings.definitions import setting_definitions

SECRETS = {
    "DATABASE_URL": "postgresql://relay:hunter2@db/relay",
    "RELAY_SECRET_KEYS": "hunter2" * 6 + "A=," + "hunter2" * 6 + "B=",
    "RELAY_BROKER_URL": "redis://:hunter2@cache",
    "RELAY_EGRESS_PROXY": "http://relay:hunter2@proxy:3128",
    "RELAY_API_KEY": "hunter2",
    "RELAY_TESTKIT_SECRET": "whsec_hunter2",
}


def test_every_setting_has_value_and_origin() -> None:
    displayed = {line.name: line for line in effective_settings(read({"RELAY_BIND": "[::1]:80"}))}
    assert list(displayed) == [row.name for row in setting_definitions()]
    assert (displayed["RELAY_BIND"].value, displayed["RELAY_BIND"].origin) == ("[::1]:80", Origin.ENVIRONMENT)
    assert (displayed["RELAY_ALLOWED_PORTS"].value, displayed["RELAY_ALLOWED_PORTS"].origin) == (
        "443",
        Origin.FOLLOWS,
    )


def test_unset_setting_is_displayed_as_empty() -> None:
    displayed = {line.name: line.value for line in effective_settings(read({}))}
    assert (displayed["RELAY_BROKER_URL"], displayed["RELAY_LOG_FORMAT"], displayed["DATABASE_URL"]) == ("", "", "")


def test_any_port_is_displayed_as_asterisk() -> None:
    displayed = {line.name: line.value for line in effective_settings(read({"RELAY_ALLOWED_PORTS": "*"}))}
    assert displayed["RELAY_ALLOWED_PORTS"] == "*"


def test_displayed_values_round_trip() -> None:
    settings = read({"RELAY_ALLOWED_PORTS": "8443,443", "RELAY_EGRESS_ALLOW_CIDRS": "fd00::/8", "RELAY_WORKERS": "3"})
    again = read({line.name: line.value for line in effective_settings(settings)})
    assert again == settings


def test_secrets_are_masked() -> None:
    settings = read(SECRETS)
    displayed = {line.name: line.value for line in effective_settings(settings) if line.name in SECRETS}
    assert displayed == {
        "DATABASE_URL": "postgresql://relay:***@db/relay",
        "RELAY_SECRET_KEYS": "***,***",
        "RELAY_BROKER_URL": "redis://:***@cache",
        "RELAY_EGRESS_PROXY": "http://relay:***@proxy:3128",
        "RELAY_API_KEY": "***",
        "RELAY_TESTKIT_SECRET": "***",
    }


def test_repr_contains_no_secret() -> None:
    settings = read(SECRETS)
    assert "hunter2" not in f"{settings} {settings!r} {effective_settings(settings)}"
