"""Tests for `relay export` and `relay apply`."""

import json

import pytest

from relay.extras.config_files.size import SPLIT_ADVICE
from tests.cli.commands.production.organizations import SECRETS, new_organization
from tests.support.doc_blocks import block
from tests.support.installation import Installation

GUIDE = "docs/guides/config-in-git.md"
EXPORTED_SECRETS = {
    "ENDPOINT_LEDGER_HEADERS_AUTHORIZATION": "Bearer hunter",
    "ENDPOINT_ON_CALL_SECRET": "123456:hunter" + "A" * 29,
    "ENDPOINT_CRM_URL_PATH": "hunter/in?a=b",
    "ENDPOINT_ERP_URL": "hunter1",
    "ENDPOINT_ERP_URL_2": "hunter2",
    "ENDPOINT_ERP_HEADERS_X_WORD": "hunter",
    "ENDPOINT_ERP_OAUTH2_CLIENT_SECRET": "hunter3",
}
CREDENTIALS = b"""
endpoints:
  on-call: {url: 'telegram://-100123', secret: '123456:hunterAAAAAAAAAAAAAAAAAAAAAAAAAAAAA', event_types: [unused]}
  crm: {url: 'https://example.com/hooks/hunter/in?a=b', event_types: [unused]}
  erp:
    url: https://example.com/hooks?a=hunter1&b=hunter2
    description: '***'
    event_types: [unused]
    headers: {X-Word: hunter}
    oauth2: {token_url: 'https://example.com/token', client_id: relay, client_secret: hunter3}
"""
OPENAPI = b"""
openapi: 3.1.0
webhooks:
  order.placed:
    post:
      summary: Costs ${price}.
      requestBody: {$ref: '#/components/requestBodies/Order'}
components:
  requestBodies:
    Order: {content: {application/json: {examples: {one: {value: {total: 2.50}}}}}}
"""


@pytest.fixture
def production(tmp_path):
    installation = Installation(tmp_path, None)
    try:
        yield new_organization(installation.up("--dev"))
    finally:
        installation.close()


def test_configuration_moves_to_another_installation(relay, production, tmp_path, monkeypatch):
    staging = new_organization(relay)
    for text in (
        block(GUIDE, "settings:").text.encode(),
        OPENAPI,
        CREDENTIALS,
        b"settings: {endpoint_defaults: {retry: null}, payload_retention_seconds: 3600}",
    ):
        assert staging.run_json("apply", "-", stdin=text)["changes"]
        assert staging.run_json("apply", "-", stdin=text)["changes"] == []
    export, preview, apply = (line.split()[1:] for line in block(GUIDE, "relay export").text.strip().splitlines())
    exported = staging.run(*export[:2]).stdout.decode()
    assert all(each in exported for each in ("total: 1.10", "total: 2.50", "country: 'no'", "$${price}"))
    monkeypatch.chdir(tmp_path)
    (tmp_path / export[-1]).write_text(exported)
    assert b"ENDPOINT_ON_CALL_SECRET" in production.run(*apply).stderr
    predicted = json.loads(production.run(*preview, environment=EXPORTED_SECRETS).stdout)
    assert json.loads(production.run(*apply, environment=EXPORTED_SECRETS).stdout) == {**predicted, "dry_run": False}
    resets = production.run_json("apply", "-", "--dry-run", stdin=CREDENTIALS)["changes"]
    assert {each["field"] for change in resets for each in change["fields"]} == {"retry"}  # No credential differs.
    assert production.run("export").stdout == staging.run("export").stdout
    assert production.run_json(*apply, "--prune")["changes"] == []
    assert not any(secret in exported + json.dumps(predicted) for secret in SECRETS.values())


@pytest.mark.parametrize(
    ("field", "code"),
    [("headers: {X-Word: '${LEDGER_TOKEN}'}", 0), ("event_types: ['${LEDGER_TOKEN};']", 1), ("description: 1.10", 1)],
)
def test_output_hides_variables_and_errors_name_the_line(shell, field, code):
    text = f"endpoints:\n  a:\n    url: https://example.com/\n    {field}\n"
    done = shell.run("apply", "-", "--dry-run", "--text", stdin=text.encode(), environment=SECRETS)
    assert (done.returncode, b"line 4" in done.stderr) == (code, bool(code))
    assert done.stdout.startswith(b"+ endpoints a\n") == (code == 0)
    assert b"hunter" not in done.stdout + done.stderr


def test_diff_names_the_tenant_and_shows_a_change_beside_a_secret(relay):
    shell = new_organization(relay)
    text = CREDENTIALS.replace(
        b"hunter3", b"'${LEDGER_TOKEN}', params: {audience: old, resource: '${LEDGER_TOKEN}old'}"
    )
    tenant = shell.run_json("apply", "-", stdin=text)["tenant"]
    _, *fields, summary = (
        shell.run("apply", "-", "--text", stdin=text.replace(b"old", b"new")).stdout.decode().splitlines()
    )
    assert fields == ['    oauth2.params.audience: "old" -> "new"', '    oauth2.params.resource: "***" -> "***"']
    assert tenant in summary


def test_omitted_field_is_drift_until_it_is_reset(relay):
    shell = new_organization(relay)
    short = b"endpoints:\n  books:\n    url: https://example.com/\n    timeout_seconds: ${TIMEOUT}\n"

    def apply(text, *flags):
        return shell.run("apply", "-", *flags, stdin=text, environment={"TIMEOUT": "2"})

    assert apply(short, "--exit-code").returncode == 2
    assert apply(short, "--dry-run", "--exit-code").returncode == 1
    assert apply(short + b"    filter: {data: {plan: pro}}\n").returncode == 0
    assert apply(short, "--dry-run", "--exit-code").returncode == 1
    assert apply(short).returncode == apply(short, "--dry-run", "--exit-code").returncode == 0
    assert shell.run("endpoints", "update", "books", "--filter", '{"data": {"plan": "pro"}}').returncode == 0
    drifted = apply(short, "--dry-run", "--exit-code")
    assert (drifted.returncode, b"filter" in drifted.stderr) == (1, True)
    assert json.loads(drifted.stdout)["omitted"] == [{"path": ["endpoints", "books"], "fields": ["filter"]}]
    assert apply(short, "--reset-omitted").returncode == 0
    assert apply(short, "--dry-run", "--exit-code").returncode == 0
    assert b"timeout_seconds: 2" in shell.run("export").stdout


def test_kept_field_is_drift(relay):
    shell = new_organization(relay)
    url = "https://example.com/webhook/3f2b8c1e-7a4d-4e9b-b6c5-0d1f2a3b4c5d"
    edited = "https://example.com/debug"

    def apply(url, *flags):
        return shell.run("apply", "-", *flags, stdin=f"endpoints:\n  books:\n    url: {url}".encode())

    assert apply(url).returncode == 0
    assert shell.run("endpoints", "update", "books", "--url", edited).returncode == 0
    drifted = apply(url, "--dry-run", "--exit-code")
    assert drifted.returncode == 1
    assert json.loads(drifted.stdout)["kept"] == [["endpoints", "books"]]
    applied = apply(url, "--text")
    assert applied.returncode == 0
    assert b"! endpoints books" in applied.stdout
    assert b"No changes" not in applied.stdout
    assert apply(edited, "--dry-run", "--exit-code").returncode == 0


def test_changed_defaults_show_only_the_changed_members(relay):
    shell = new_organization(relay)
    config = b"settings: {endpoint_defaults: {event_id_header: X-Id, hmac: {header: %s, prefix: v1=}}}"
    assert shell.run("apply", "-", stdin=config % b"X-Sgi").returncode == 0
    done = shell.run("apply", "-", "--text", stdin=config % b"X-Sig")
    assert done.stdout.decode().splitlines()[1:-1] == ['    endpoint_defaults.hmac.header: "X-Sgi" -> "X-Sig"']


def test_schema_file_is_loaded_and_its_ignored_keywords_get_warnings(relay, tmp_path):
    shell, schema = new_organization(relay), tmp_path / "order.json"
    (tmp_path / "relay.yaml").write_text("schemas: {order.created/v1: {file: order.json}}")
    assert shell.run("apply", str(tmp_path / "relay.yaml")).returncode == 1
    schema.write_text('{"required": ["total"], "items": {"requried": []}}')
    for command in (("apply", str(tmp_path / "relay.yaml")), ("schemas", "create", "other/v1", str(schema))):
        for options in (["--dry-run"], []):
            [warning] = shell.run_json(*command, *options)["warnings"]
            assert "/items/requried" in warning
    assert shell.run_json("schemas", "show", "order.created/v1") == json.loads(schema.read_text())


def test_export_and_apply_say_how_to_split_a_file_that_is_too_large(relay):
    shell = new_organization(relay)
    for half in "ab":
        assert b"--prune" not in shell.run("export").stderr
        schemas = {f"{half}{number}/v1": {"description": "x" * 120_000} for number in range(18)}
        shell.run_json("apply", "-", stdin=json.dumps({"schemas": schemas}).encode())
    exported = shell.run("export")
    refused = shell.run("apply", "-", stdin=exported.stdout)
    assert (exported.returncode, refused.returncode) == (0, 1)
    assert all(SPLIT_ADVICE.encode() in each.stderr for each in (exported, refused))
