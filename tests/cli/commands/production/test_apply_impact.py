"""Tests for the previews of `relay apply`, `relay schemas` and `--strict-schemas`."""

import json
import shlex
import subprocess

import pytest

from tests.cli.commands.production.organizations import new_organization
from tests.cli.commands.resources.receiver import receiver_url
from tests.cli.conftest import Shell, only_line
from tests.cli.scripted_api import DROP_RESPONSE, scripted
from tests.support.doc_blocks import all_blocks

SCHEMA = {"required": ["total"]}
BROKEN = "function handler(webhook) { throw new Error('${LEDGER_TOKEN}'); }"
MISTAKES = [
    ("removed", {"endpoints": {"ledger": {"filter": {"data": {"amuont": 1}}}}}),
    ("rejected", {"schemas": {"invoice.paid/v1": SCHEMA}}),
    ("failed", {"endpoints": {"ledger": {"transformation": {"code": BROKEN}}}}),
    ("removed", {"endpoints": {}}),
]


def apply(shell, config, *flags):
    done = shell.run("apply", "-", "--prune", *flags, stdin=json.dumps(config).encode())
    assert done.returncode == 0, done.stderr
    return done


@pytest.fixture
def shop(relay):
    """Provide an organization with one endpoint and a customer, each of which has one event."""
    shell = new_organization(relay)
    apply(shell, {"endpoints": {"ledger": {"url": receiver_url(relay, "/ok"), "event_types": ["invoice.*"]}}})
    customer = shell.run_json("customers", "create", "Ada", "--uid", "ada")
    for flags in ((), ("--tenant", customer["id"])):
        shell.run_json("send", "invoice.paid", "--key", "inv_1042", *flags, stdin=b'{"amount": 1}')
    return shell


@pytest.mark.parametrize(("kind", "config"), MISTAKES)
def test_mistake_is_caught_but_not_blocked(shop, kind, config):
    dry = apply(shop, config, "--dry-run").stdout
    assert json.loads(dry)["impact"][kind] == (2 if kind == "rejected" else 1)
    assert b"inv_1042" in apply(shop, config, "--dry-run", "--text").stdout
    real = apply(shop, config)
    assert b"inv_1042" in real.stderr
    assert b"hunter" not in dry + real.stdout + real.stderr
    assert json.loads(apply(shop, config).stdout)["changes"] == []


def test_harmless_change_raises_no_alarm(shop):
    ledger = {"event_types": ["invoice.paid"], "filter": {"data": {"amount": 1}}}
    config = {"endpoints": {"ledger": ledger}, "schemas": {"invoice.paid/v1": {"required": ["amount"]}}}
    for flags in (["--dry-run"], []):
        done = apply(shop, config, *flags)
        assert (json.loads(done.stdout)["impact"]["checked"], done.stderr) == (2, b"")


def test_renamed_endpoint_shows_both_sides(shop):
    config = {"endpoints": {"books": {"transport": "pull", "event_types": ["invoice.*"]}}}
    examples = json.loads(apply(shop, config, "--dry-run").stdout)["impact"]["examples"]
    assert {(each["endpoint"], each["kind"]) for each in examples} == {("ledger", "removed"), ("books", "added")}


def test_new_schema_is_previewed(shop):
    create, text = ("schemas", "create", "invoice.paid/v1", "-"), json.dumps(SCHEMA).encode()
    assert shop.run_json(*create, "--dry-run", stdin=text)["impact"]["rejected"] == 2
    assert shop.run(*create, "--dry-run", stdin=b'{"type": 1}').returncode == 1
    assert shop.run_json("schemas", "list") == []
    for _ in range(2):
        done = shop.run(*create, stdin=text)
        assert (done.returncode, b"inv_1042" in done.stderr) == (0, True)
        shop.run_json("schemas", "delete", "invoice.paid/v1", "--yes")
    assert shop.run("schemas", "create", "invoice.paid/v2", "-", stdin=b"{}").stderr == b""


def test_piped_dry_run_names_a_part_that_was_not_checked(shop):
    assert b"order.paid" in apply(shop, {"schemas": {"invoice.paid/v1": {}, "order.paid/v1": {}}}, "--dry-run").stderr


def test_piped_dry_run_says_that_nothing_was_checked(relay):
    shell = new_organization(relay)
    assert only_line(apply(shell, {"schemas": {"a/v1": {}}}, "--dry-run").stderr)
    assert only_line(shell.run("schemas", "create", "a/v1", "-", "--dry-run", stdin=b"{}").stderr)
    assert apply(shell, {"schemas": {"a/v1": {}}}).stderr == b""


@pytest.mark.parametrize("failure", [DROP_RESPONSE, *((status, {"code": "no"}) for status in (403, 405, 500))])
def test_schema_is_created_without_a_preview(failure):
    create, saved = ("schemas", "create", "a/v1", "-"), {"name": "a/v1", "sha256": "0"}
    with scripted(lambda call: (201, saved) if call.method == "PUT" else failure) as api:
        dry, real = (Shell(RELAY_URL=api.url).run(*create, *flags, stdin=b"{}") for flags in (["--dry-run"], []))
    assert [each.method for each in api.calls] == ["POST", "POST", "PUT"]
    assert (dry.returncode, real.returncode, json.loads(real.stdout)) == (1, 0, saved)
    assert only_line(real.stderr)


@pytest.mark.parametrize(("version", "is_pinned"), [("v1", False), ("v2", True)])
def test_deleting_a_schema_warns_if_it_is_pinned(shop, version, is_pinned):
    apply(shop, {"schemas": {"order.paid/v1": {}, "order.paid/v2": {}}})
    shop.run_json("send", "order.paid", "--key", "ord_7", "--schema", "v2", stdin=b"{}")
    done = shop.run("schemas", "delete", f"order.paid/{version}", "--yes")
    assert (done.returncode, json.loads(done.stdout)["withdrawn"]) == (0, True)
    assert b"ord_7" in done.stderr if is_pinned else done.stderr == b""


@pytest.mark.parametrize("is_customer", [False, True])
def test_strict_schemas_warns_of_the_named_tenants_events(shop, is_customer):
    shop.run_json("send", "order.paid", "--key", "ord_7", stdin=b"{}")
    tenant = "ada" if is_customer else shop.run_json("customers", "show", "ada")["parent"]
    done = shop.run("admin", "tenants", "update", tenant, "--strict-schemas")
    assert json.loads(done.stdout)["strict_schemas"] is True
    assert (b"inv_1042" in done.stderr, b"ord_7" in done.stderr) == (True, not is_customer)
    assert shop.run("admin", "tenants", "update", tenant, "--strict-schemas").stderr == b""


def passes_gate(done):
    """Give a command's output to the `jq` program with which the guide stops a deployment."""
    (guide,) = (block.text for block in all_blocks() if "coverage.complete" in block.text)
    gate = shlex.split(guide[guide.index("jq ") :])
    return subprocess.run(gate, input=done.stdout, capture_output=True, check=False).returncode == 0


@pytest.mark.requires_tool("jq")
def test_source_that_began_to_pin_passes_the_gate_and_every_run_states_the_assumption(shop):
    apply(shop, {"schemas": {"order.paid/v1": {}}})
    shop.run_json("send", "order.paid", stdin=b"{}")
    create, schema = ("schemas", "create", "order.paid/v2", "-"), b'{"required": ["total"]}'
    assert not passes_gate(shop.run(*create, "--dry-run", stdin=schema))

    shop.run_json("send", "order.paid", "--schema", "v1", stdin=b"{}")
    dry_run = shop.run(*create, "--dry-run", stdin=schema)
    assert passes_gate(dry_run)
    (assumption,) = json.loads(dry_run.stdout)["impact"]["assumptions"]
    for done in (dry_run, shop.run(*create, stdin=schema)):
        assert done.stderr.decode() == f"relay: {assumption}\n"


def test_harmless_change_states_no_assumption_but_those_about_pins(shop):
    script = "function handler(webhook) { webhook.payload.nonce = Math.random(); return webhook; }"
    config = {"endpoints": {"ledger": {"transformation": {"code": script}}}}
    (assumption,) = json.loads(apply(shop, config, "--dry-run").stdout)["impact"]["assumptions"]
    assert assumption not in apply(shop, config).stderr.decode()


@pytest.mark.requires_tool("jq")
def test_gate_stops_a_filter_that_excludes_a_new_channel_and_a_failed_command(shop):
    options = ("--name", "large", "--event-type", "order.paid", "--filter", '{"data": {"amount": 1}}', "--channel", "a")
    shop.run_json("endpoints", "create", "http://127.0.0.1:9/", *options)
    shop.run_json("endpoints", "pause", "large")
    for channel, payload in (("a", b'{"amount": 1}'), ("b", b'{"total": 1}'), ("c", b'{"amount": 1}')):
        shop.run_json("send", "order.paid", "--channel", channel, stdin=payload)
    for endpoint, channel, is_safe in (("large", "c", True), ("large", "b", False), ("misspelled", "c", False)):
        done = shop.run("endpoints", "update", endpoint, "--channel", "a", "--channel", channel, "--dry-run")
        assert passes_gate(done) is is_safe, done.stdout
