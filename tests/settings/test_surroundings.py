"""Variables that are meant for something else."""

import pytest

from relay.cli.input.settings import CLIENT, DATABASE, read_settings
from relay.cli.main import main
from relay.command_errors import CommandFailed
from relay.operations.doctor.findings import warning
from relay.operations.doctor.machine import diagnose_settings
from relay.settings import SettingsError, read
from relay.settings.definitions import setting_definitions
from relay.settings.loader import variable_warnings, without_unused

LINK = {
    "SERVICE_HOST": "10.0.0.1",
    "SERVICE_PORT": "8080",
    "SERVICE_PORT_HTTP_ALT": "8080",
    "PORT": "tcp://10.0.0.1:8080",
    "PORT_8080_TCP": "tcp://10.0.0.1:8080",
    "PORT_53_UDP_ADDR": "10.0.0.1",
    "PORT_9_SCTP_PROTO": "sctp",
    "PORT_8080_TCP_PORT_START": "8080",
    "NAME": "/web/relay",
    "ENV_RELAY_WORKERS": "2",
}


@pytest.mark.parametrize("service", ["RELAY", "RELAY_GATEWAY", "RELAY_DB_1", "RELAY_ENV_A"])
def test_service_links_are_ignored(service):
    environ = {f"{service}_{name}": value for name, value in LINK.items()}
    assert read(environ) == read({})
    assert variable_warnings(environ) == []


def test_doctor_reports_a_value_for_a_shell_as_a_warning(monkeypatch):
    monkeypatch.setenv("RELAY_DATA_DIR", "$HOME/data")
    (finding,) = diagnose_settings(read({}))
    assert finding == warning("settings", finding.text)
    assert "RELAY_DATA_DIR" in finding.text


@pytest.mark.parametrize("name", ["RELAY_GATEWAY_PORT", "RELAY_NAME", "RELAY_ENV_FILE", "RELAY_PORTAL_ORIGN"])
def test_unknown_variable_stops_a_server_but_not_a_client(name):
    assert without_unused({name: "8080"}, CLIENT) == {}
    with pytest.raises(SettingsError, match=name):
        read(without_unused({name: "8080"}, DATABASE))


@pytest.mark.parametrize("name", ["RELAY_TENNANT", "RELAY_APIKEY", "RELAY_API_KYE", "RELAY_ULR", "RELAY_API_URL"])
def test_client_rejects_a_likely_misspelling(name):
    with pytest.raises(SettingsError, match=name):
        read(without_unused({name: "x"}, CLIENT))


def test_client_ignores_a_name_like_that_of_a_setting_that_is_set():
    own = {"RELAY_API_KEY": "x", "RELAY_URL": "http://127.0.0.1"}
    applications = dict.fromkeys(("RELAY_APP_KEY", "RELAY_API_URL", "RELAY_WEB_KEY", "RELAY_WEBHOOK_SECRET"), "x")
    assert without_unused(own | applications, CLIENT) == own


@pytest.mark.parametrize(
    ("name", "value"), [("DATABASE_URL", "sqlite:///app.db"), ("RELAY_SECRET_KEYS_FILE", "absent")]
)
def test_invalid_value_stops_only_the_commands_that_use_it(monkeypatch, name, value):
    monkeypatch.setenv(name, value)
    monkeypatch.setenv("RELAY_TENANT", "acme")
    assert read_settings().tenant == "acme"
    with pytest.raises(CommandFailed, match=name):
        read_settings(DATABASE)


@pytest.mark.parametrize("quotes", ['""', "''", "\u201c\u201d"])
def test_every_quoted_setting_is_rejected_or_warned_of(quotes):
    names = [row.name for row in setting_definitions()]
    for name in (*names, "RELAY_API_KEY_FILE"):
        environ = {name: "private".join(quotes)}
        messages = variable_warnings(environ)
        try:
            read(environ)
        except SettingsError as error:
            messages += map(str, error.problems)
        (message,) = [message for message in messages if "quotes" in message]
        assert message.startswith(name)
        assert "private" not in message


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("RELAY_DATA_DIR", "$PWD/private"),
        ("RELAY_BACKUP_DIR", "/private-${host}"),
        ("RELAY_BACKUP_DIR", "/private  # the network disk"),
        ("RELAY_BACKUP_DIR", "/private RELAY_WORKERS=2"),
        ("RELAY_DATA_DIR", "$(cat private)"),
        ("RELAY_DATA_DIR", "`cat private`"),
        ("DATABASE_URL", "postgresql://private:$PASSWORD@localhost/relay"),
    ],
)
def test_value_for_a_shell_only_warns(monkeypatch, capsys, name, value):
    monkeypatch.setenv(name, value)
    assert main(["admin", "config", "--json"]) == 0
    warnings = capsys.readouterr().err
    assert warnings.count(name) == 1
    assert "private" not in warnings


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DATABASE_URL", "postgresql://relay:pa$SWORD@localhost/relay?search_path=$user"),
        ("DATABASE_URL", "host=localhost dbname=relay password=$Xy7#a"),
        ("RELAY_EMAIL_FROM", "Shop #1 <ops@example.com>"),
        ("RELAY_DATA_DIR", "~/my data"),
    ],
)
def test_literal_special_characters_cause_no_warning(name, value):
    read({name: value})
    assert variable_warnings({name: value}) == []


def test_quoted_secret_keeps_its_quotes():
    assert read({"RELAY_API_KEY": '"a"'}).api_key.expose() == '"a"'
    assert variable_warnings({"RELAY_EMAIL_FROM": '"Acme" <ops@example.com>'}) == []
