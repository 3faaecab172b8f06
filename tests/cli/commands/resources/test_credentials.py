"""Tests for `relay keys`, `relay sources` and `relay admin tenants`. The first key is created without a gateway."""

import json
from collections.abc import Iterator
from typing import Any

import pytest

from relay.embedded import running_dsn
from tests.cli.conftest import EXAMPLE_KEY, Shell, only_line, run_on_terminal
from tests.cli.scripted_api import scripted
from tests.embedded.conftest import temp_data_dir
from tests.support.installation import LOOPBACK, Installation, Service


@pytest.fixture(scope="module")
def local(shared_dsn: str) -> Shell:
    """Provide a shell with direct access to this module's database."""
    return Shell(DATABASE_URL=shared_dsn, RELAY_SECRET_KEYS=EXAMPLE_KEY)


@pytest.fixture(scope="module")
def secured_relay(
    tmp_path_factory: pytest.TempPathFactory, shared_dsn: str, local: Shell
) -> Iterator[tuple[Service, str]]:
    """Create a key, start a gateway, and provide the service and the key's secret."""
    made = local.run_json("keys", "create", "--local", "--scope", "operator")
    installation = Installation(tmp_path_factory.mktemp("secured"), shared_dsn, {"RELAY_SECRET_KEYS": EXAMPLE_KEY})
    try:
        service = installation.gateway()
        assert service.started
        yield service, made["secret"]
    finally:
        installation.close()


@pytest.fixture
def admin(secured_relay: tuple[Service, str]) -> Shell:
    """Provide a shell that authenticates with the first key."""
    service, secret = secured_relay
    return Shell(RELAY_URL=service.url, RELAY_API_KEY=secret)


def test_missing_key_error_names_the_setting(secured_relay: tuple[Service, str]) -> None:
    done = Shell(RELAY_URL=secured_relay[0].url).run("keys", "list")
    assert done.returncode == 1
    assert "credential_missing" in only_line(done.stderr)
    assert "RELAY_API_KEY" in only_line(done.stderr)


def test_key_is_created_shown_once_and_revoked(secured_relay: tuple[Service, str], admin: Shell) -> None:
    made = admin.run_json("keys", "create", "shop", "--scope", "ingest")
    shop = Shell(RELAY_URL=secured_relay[0].url, RELAY_API_KEY=made["secret"])
    assert shop.run_json("send", "invoice.paid", stdin=b"{}")["receipt_id"]
    assert shop.run("keys", "list").returncode == 1
    listed = admin.run("keys", "list")
    assert made["secret"].encode() not in listed.stdout
    assert made["id"] in [each["id"] for each in json.loads(listed.stdout)]
    assert admin.run_json("keys", "delete", "shop", "--yes") == {"id": made["id"], "revoked": True}
    assert shop.run("send", "invoice.paid", stdin=b"{}").returncode == 1


def test_key_list_shows_the_endpoint_of_a_consume_key(admin: Shell) -> None:
    admin.run_json("endpoints", "create", "--pull", "--name", "ledger", "--event-type", "never.sent")
    made = admin.run_json("keys", "create", "bookkeeper", "--scope", "consume", "--endpoint", "ledger")
    (row,) = [line for line in run_on_terminal(admin, "keys", "list").splitlines() if made["id"] in line]
    assert made["endpoint"] in row.split()


def test_revoking_a_key_names_the_keys_that_it_created(secured_relay: tuple[Service, str], admin: Shell) -> None:
    leaver = admin.run_json("keys", "create", "leaver", "--scope", "admin")
    theirs = Shell(RELAY_URL=secured_relay[0].url, RELAY_API_KEY=leaver["secret"])
    spare = theirs.run_json("keys", "create", "spare", "--scope", "admin")
    done = admin.run("keys", "delete", "leaver", "--yes")
    assert (done.returncode, json.loads(done.stdout)) == (0, {"id": leaver["id"], "revoked": True})
    assert spare["id"] in only_line(done.stderr)


def test_source_is_created_rotated_and_removed(admin: Shell) -> None:
    made = admin.run_json("sources", "create", "billing", "--auth", "bearer", "--auth", "hmac")
    key = admin.run_json("keys", "create", "billing-2", "--scope", "ingest", "--source", "billing")
    assert key["source"] == "billing"
    rotated = admin.run_json("sources", "rotate-secret", "billing")
    assert rotated["secret"] != made["secret"]
    again = admin.run("sources", "rotate-secret", "billing")
    assert again.returncode == 1
    assert "--force" in only_line(again.stderr)
    assert admin.run_json("sources", "rotate-secret", "billing", "--force")["secret"] != rotated["secret"]
    assert [each["name"] for each in admin.run_json("sources", "list")].count("billing") == 1
    assert admin.run_json("sources", "delete", made["id"], "--yes") == {"id": made["id"], "removed": True}
    assert "billing-2" not in [each["name"] for each in admin.run_json("keys", "list")]


@pytest.mark.parametrize(
    ("arguments", "option"),
    [
        (("keys", "create", "x", "--scope", "read", "--source", "missing-name"), "--source: "),
        (("keys", "create", "x", "--scope", "read", "--tenant", "acct_missing"), "--tenant: "),
        (("sources", "create", "key:a", "--auth", "hmac"), "NAME: "),
        (("admin", "tenants", "create", "x", "--id", "acct_default"), "--id: "),
    ],
)
def test_field_error_names_its_option(admin: Shell, arguments: tuple[str, ...], option: str) -> None:
    done = admin.run(*arguments)
    assert done.returncode == 1
    assert only_line(done.stderr).startswith(option)


def test_missing_operator_scope_suggests_creating_a_key(secured_relay: tuple[Service, str], admin: Shell) -> None:
    made = admin.run_json("keys", "create", "admin-alone", "--scope", "admin")
    admin.run_json("send", "has.no.schema")  # A preview would warn of this event.
    done = Shell(RELAY_URL=secured_relay[0].url, RELAY_API_KEY=made["secret"]).run(
        "admin", "tenants", "update", "acct_default", "--strict-schemas"
    )
    assert done.returncode == 1
    assert "`relay keys create ops --local --scope operator`" in only_line(done.stderr)


def test_source_certificate_is_changed_and_removed(admin: Shell) -> None:
    admin.run_json("sources", "create", "mesh", "--auth", "mtls", "--subject", "mesh.example.com")
    changed = admin.run_json("sources", "update", "mesh", "--subject", "Mesh-2.example.com")
    assert (changed["certificate_subject"], changed["secret"]) == ("mesh-2.example.com", None)
    bare = admin.run("sources", "update", "mesh", "--no-certificate")
    assert bare.returncode == 2
    assert "--auth" in only_line(bare.stderr)
    shown = run_on_terminal(admin, "sources", "update", "mesh", "--no-certificate", "--auth", "hmac")
    assert "whsec_" in shown
    again = run_on_terminal(admin, "sources", "update", "mesh", "--auth", "hmac")
    assert "whsec_" not in again
    admin.run_json("sources", "delete", "mesh", "--yes")


def test_source_type_from_is_set_and_removed(admin: Shell) -> None:
    made = admin.run_json("sources", "create", "jira", "--auth", "bearer", "--type-from", "body:webhookEvent")
    assert made["type_from"] == "body:webhookEvent"
    assert only_line(admin.run("sources", "update", "jira", "--type-from", "event").stderr).startswith("--type-from: ")
    assert admin.run_json("sources", "update", "jira", "--no-type-from")["type_from"] is None


def test_tenant_is_created_with_a_key_and_removed(secured_relay: tuple[Service, str], admin: Shell) -> None:
    made = admin.run_json("admin", "tenants", "create", "Acme", "--id", "acct_acme")
    assert (made["id"], made["name"], made["strict_schemas"]) == ("acct_acme", "Acme", False)
    key = admin.run_json("keys", "create", "acme", "--scope", "admin", "--tenant", "acct_acme")
    acme = Shell(RELAY_URL=secured_relay[0].url, RELAY_API_KEY=key["secret"])
    assert acme.run_json("admin", "tenants", "list") == [made]
    assert {"acct_default", "acct_acme"} <= {each["id"] for each in admin.run_json("admin", "tenants", "list")}
    in_use = admin.run("admin", "tenants", "delete", "acct_acme", "--yes")
    assert (in_use.returncode, "(tenant_in_use)" in only_line(in_use.stderr)) == (1, True)
    made = admin.run_json("admin", "tenants", "create", "Bolt")
    assert admin.run_json("admin", "tenants", "delete", made["id"], "--yes") == {"id": made["id"], "removed": True}
    assert made["id"] not in [each["id"] for each in admin.run_json("admin", "tenants", "list")]
    assert admin.run("admin", "tenants", "delete", "acme", "--yes").returncode == 2
    gone = admin.run("admin", "tenants", "delete", made["id"], "--yes")
    assert (gone.returncode, "(not_found)" in only_line(gone.stderr)) == (1, True)


def test_strict_schemas_can_be_set_on_create_and_change(secured_relay: tuple[Service, str], admin: Shell) -> None:
    made = admin.run_json("admin", "tenants", "create", "Strict", "--id", "acct_strict", "--strict-schemas")
    assert made["strict_schemas"] is True
    key = admin.run_json("keys", "create", "strict", "--scope", "admin", "--tenant", "acct_strict")
    strict = Shell(RELAY_URL=secured_relay[0].url, RELAY_API_KEY=key["secret"])
    rejected = strict.run("send", "never.described", stdin=b"{}")
    assert (rejected.returncode, "(schema_" in only_line(rejected.stderr)) == (1, True)
    assert admin.run_json("admin", "tenants", "update", "acct_strict", "--no-strict-schemas")["strict_schemas"] is False
    assert strict.run_json("send", "never.described", stdin=b"{}")["receipt_id"]
    assert admin.run_json("admin", "tenants", "update", "acct_strict", "--strict-schemas")["strict_schemas"] is True
    assert strict.run("send", "never.described", stdin=b"{}").returncode == 1


def test_only_operators_can_create_tenants(secured_relay: tuple[Service, str], admin: Shell) -> None:
    key = admin.run_json("keys", "create", "no-operator", "--scope", "admin")
    done = Shell(RELAY_URL=secured_relay[0].url, RELAY_API_KEY=key["secret"]).run("admin", "tenants", "create", "Mine")
    assert (done.returncode, "(scope_missing)" in only_line(done.stderr)) == (1, True)


def test_terminal_shows_tables(admin: Shell) -> None:
    admin.run_json("sources", "create", "shown", "--auth", "hmac")
    assert "shown" in run_on_terminal(admin, "sources", "list")
    assert "operator" in run_on_terminal(admin, "keys", "list")
    assert "acct_default" in run_on_terminal(admin, "admin", "tenants", "list")
    assert "rlk_" in run_on_terminal(admin, "keys", "create", "for-a-person", "--scope", "read")


def test_unknown_name_is_reported(admin: Shell) -> None:
    done = admin.run("keys", "delete", "missing-name", "--yes")
    assert (done.returncode, "missing-name" in only_line(done.stderr)) == (1, True)


@pytest.mark.parametrize(
    ("words", "says"),
    [
        (("keys", "create", "a"), "--scope"),
        (("keys", "create", "--local", "--source", "a"), "--source"),
        (("keys", "create", "a", "--scope", "root"), "'root'"),
        (("keys", "create", " a", "--local"), "100"),
        (("keys", "create", "a", "--local", "--tenant", "acme"), "acct_"),
        (("keys", "delete", "a"), "--yes"),
        (("sources", "create", "a"), "--auth"),
        (("sources", "delete", "a"), "--yes"),
        (("sources", "update", "a"), "--auth"),
        (("sources", "update", "a", "--subject", "b", "--no-certificate"), "--subject"),
        (("admin", "tenants", "delete", "acct_a"), "--yes"),
        (("admin", "tenants", "delete", "a", "--yes"), "acct_"),
        (("admin", "tenants", "delete", "acct_!", "--yes"), "acct_"),
        (("admin", "tenants", "update", "acct_a"), "--name"),
    ],
)
def test_usage_error_names_the_fix(offline: Shell, words: tuple[str, ...], says: str) -> None:
    done = offline.run(*words)
    assert done.returncode == 2
    assert says in done.stderr.decode()


def test_local_key_works_immediately_on_running_relay(secured_relay: tuple[Service, str], local: Shell) -> None:
    service, _ = secured_relay
    made = local.run_json("keys", "create", "rescue", "--local")
    assert made["scopes"] == ["admin"]
    again = local.run("keys", "create", "rescue", "--local")
    assert (again.returncode, "rescue" in again.stderr.decode()) == (1, True)
    unknown_tenant = local.run("keys", "create", "--local", "--tenant", "acct_missing")
    assert (unknown_tenant.returncode, "acct_missing" in unknown_tenant.stderr.decode()) == (1, True)
    assert Shell(RELAY_URL=service.url, RELAY_API_KEY=made["secret"]).run("keys", "list").returncode == 0


def test_local_key_creates_and_stops_embedded_database() -> None:
    with temp_data_dir() as directory:
        assert Shell(RELAY_DATA_DIR=str(directory)).run_json("keys", "create", "--local")["scopes"] == ["admin"]
        assert (directory / "secret-keys").exists()
        assert running_dsn(directory) is None


def test_local_key_requires_a_database() -> None:
    shell = Shell(DATABASE_URL=f"postgresql://unknown@{LOOPBACK}:1/none", RELAY_SECRET_KEYS="A" * 43 + "=")
    done = shell.run("keys", "create", "--local")
    assert done.returncode == 1
    assert "DATABASE_URL" in only_line(done.stderr)


@pytest.mark.parametrize(
    ("words", "made", "says"),
    [
        (
            ("keys", "create", "shop", "--scope", "ingest"),
            {"scopes": ["ingest"], "source": None},
            ["export RELAY_API_KEY=s3cret"],
        ),
        (
            ("sources", "create", "shop", "--auth", "bearer"),
            {"auth": ["bearer"]},
            ["s3cret", "Authorization", "Bearer"],
        ),
        (("sources", "create", "shop", "--auth", "hmac"), {"auth": ["hmac"]}, ["s3cret", "hmac"]),
    ],
)
def test_terminal_shows_how_to_use_new_secret(words: tuple[str, ...], made: dict[str, Any], says: list[str]) -> None:
    with scripted(lambda _: (201, {"id": "x_1", "name": "shop", "secret": "s3cret", **made})) as api:
        shown = run_on_terminal(Shell(RELAY_URL=api.url), *words)
    for each in says:
        assert each in shown


def test_only_an_unknown_source_is_pointed_out(admin: Shell) -> None:
    admin.run_json("sources", "create", "warehouse", "--auth", "hmac")
    receipt = admin.run_json("send", "order.paid", stdin=b"{}")["receipt_id"]
    known_by_its_events = admin.run_json("events", "show", receipt)["source"]
    for source, is_noted in (("warehous", True), ("warehouse", False), (known_by_its_events, False)):
        listed = admin.run("events", "list", "--source", source, "--type", "other")
        assert (listed.returncode, json.loads(listed.stdout), bool(listed.stderr)) == (0, [], is_noted)


def test_an_organizations_empty_dead_letter_list_omits_no_customers(admin: Shell) -> None:
    admin.run_json("admin", "tenants", "create", "SaaS", "--id", "acct_scoped", "--kind", "organization")
    key = admin.run_json("keys", "create", "ops", "--scope", "admin", "--tenant", "acct_scoped")["secret"]
    own = Shell(**admin.environment | {"RELAY_API_KEY": key})
    for selection in ((), ("--tenant", "acct_scoped")):
        listed = own.run("dlq", "list", "--text", *selection)
        assert (listed.returncode, listed.stdout, listed.stderr) == (0, b"No dead letters.\n", b"")

    customer = own.run_json("customers", "create", "Ada", "--uid", "ada")["id"]
    endpoint = own.run_json("endpoints", "create", "--url", "https://example.com/hook", "--customer", customer)["id"]
    by_id = own.run("dlq", "list", "--endpoint", endpoint)
    assert (by_id.returncode, by_id.stderr) == (0, b"")
