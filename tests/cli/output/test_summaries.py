"""On a terminal, a `show` command prints the state, the essentials and whatever differs from Relay's defaults."""

import asyncio
import hmac
import re
from contextlib import closing

import httpx
import pytest

from relay.domain.endpoints.config import OPTIONS
from tests.cli.conftest import Shell, run_on_terminal, terminal_rows
from tests.cli.scripted_api import scripted
from tests.support.installation import Installation, eventually

SCREEN_ROWS = 24
CUSTOMER = ("--tenant", "cus_42")


@pytest.fixture(scope="module")
def service(tmp_path_factory):
    """Use a separate Relay, because a key ends anonymous access."""
    with closing(Installation(tmp_path_factory.mktemp("summaries"), None)) as installation:
        yield installation.up("--dev")


@pytest.fixture(scope="module")
def operator(service):
    key = Shell(RELAY_URL=service.url).run_json("keys", "create", "ops", "--scope", "operator")
    return Shell(RELAY_URL=service.url, RELAY_API_KEY=key["secret"])


@pytest.fixture(scope="module")
def acme(service, operator):
    defaults = ("--endpoint-defaults", '{"channels": ["v1"]}')
    operator.run_json("admin", "tenants", "create", "Acme", "--id", "acct_acme", "--kind", "organization", *defaults)
    key = operator.run_json("keys", "create", "acme", "--scope", "admin", "--tenant", "acct_acme")
    shell = Shell(RELAY_URL=service.url, RELAY_API_KEY=key["secret"])
    shell.run_json("customers", "create", "Bolt", "--uid", "cus_42")
    return shell


@pytest.fixture
def url(service):
    return f"{service.started['receiver']}/ok"


def fields_of(text):
    return dict(re.findall(r"^(\w+)\s\s+(.*?)\s*$", text, re.MULTILINE))


def screen(shell, *args):
    """Return the fields that a command prints, which must fit on one screen and mention --json."""
    shown = run_on_terminal(shell, *args, columns=80)
    assert len(terminal_rows(shown)) <= SCREEN_ROWS, shown
    assert "--json" in shown
    return fields_of(shown)


def wait_for_health(shell, health, *endpoint):
    async def has_health():
        return (await asyncio.to_thread(shell.run_json, "endpoints", "show", *endpoint))["health"] == health

    asyncio.run(eventually(has_health, 60, f"the endpoint is {health}"))


def test_ordinary_endpoint_fits_one_screen(operator, url):
    created = screen(operator, "endpoints", "create", url, "--name", "ledger", "--type", "invoice.*", "--burst", "7")
    operator.run_json("send", "invoice.paid")
    wait_for_health(operator, "ok", "ledger")
    fields = screen(operator, "endpoints", "show", "ledger")
    expected = {"url": url, "state": "active", "health": "ok", "event_types": "invoice.*", "burst": "7"}
    assert expected.items() <= fields.items()
    assert {option.name for option in OPTIONS} & fields.keys() == {"rate_per_second", "burst", "signature", "retry_on"}
    assert created.keys() == {*fields, "secret"}


def test_customers_endpoint_fits_one_screen_with_its_organizations_defaults(acme, url):
    acme.run_json("endpoints", "create", url, "--name", "main", *CUSTOMER)
    acme.run_json("send", "order.paid", "--channel", "v1", *CUSTOMER)
    wait_for_health(acme, "ok", "main", *CUSTOMER)
    fields = screen(acme, "endpoints", "show", "main", *CUSTOMER)
    assert (fields["channels"], fields["tenant"].split()[0]) == ("v1", "cus_42")
    assert (fields["when_disabled"], fields["disable_after_seconds"]) == ("skip", "432000 (5 days)")


@pytest.mark.parametrize("owner", ["operator", "acme"])
def test_handler_fits_one_screen(request, owner, url):
    shell = request.getfixturevalue(owner)
    options = ("--provider", "github", "--secret-file", "-", "--forward-to", url)
    source = shell.run_json("sources", "create", "code", *options, stdin=b"hush")
    signature = "sha256=" + hmac.digest(b"hush", b"{}", "sha256").hex()
    headers = {"x-hub-signature-256": signature, "x-github-event": "push"}
    httpx.post(source["ingest_url"], content=b"{}", headers=headers, trust_env=False, timeout=60).raise_for_status()
    wait_for_health(shell, "ok", source["endpoint"]["id"])
    fields = screen(shell, "endpoints", "show", source["endpoint"]["id"])
    assert (fields["source"], fields["sign_as_vendor"], fields["retry_on"]) == ("code", "true", "all")
    rules = shell.run_json("endpoints", "create", url, "--name", "beside", "--type", "beside")["vendor_rules"]
    row = screen(shell, "endpoints", "show", "beside").get("vendor_rules", "")
    assert (bool(row), "{" in row) == (bool(rules), False)


def test_defaults_are_shown_when_they_explain_missing_events(operator, service):
    url = f"{service.started['receiver']}/status/400"
    options = ("--type", "stuck", "--ordering", "endpoint", "--filter", '{"data": {"a": 1}}')
    operator.run_json("endpoints", "create", url, "--name", "stuck", *options)
    operator.run_json("send", "stuck", "-", stdin=b'{"a": 1}')
    wait_for_health(operator, "failing", "stuck")
    operator.run_json("endpoints", "disable", "stuck")
    fields = fields_of(run_on_terminal(operator, "endpoints", "show", "stuck"))
    expected = {"state": "disabled", "when_disabled": "hold", "on_dead_letter": "block"}
    assert expected.items() <= fields.items()
    assert fields["retry_on"].startswith("transient ")
    assert (fields["last_error"], fields["dead_letters"]) == ("http_400", "1")
    assert "filter" in fields


def test_piped_text_has_every_field(operator, url):
    created = operator.run_json("endpoints", "create", url, "--name", "piped", "--type", "piped")
    text = operator.run("endpoints", "show", "piped", "--text").stdout.decode()
    omitted = ("secret", "warnings", "subscription_warnings")
    assert list(fields_of(text)) == [name for name in created if name not in omitted]
    assert "--json" not in text


def test_newer_servers_fields_are_shown_unless_empty(operator, url):
    endpoint = operator.run_json("endpoints", "create", url, "--name", "newer", "--type", "newer")
    endpoint |= {"daily_quota": 0, "is_verified": False, "region": None}
    with scripted(lambda _: (200, endpoint)) as api:
        fields = screen(Shell(RELAY_URL=api.url), "endpoints", "show", endpoint["id"])
    assert (fields["daily_quota"], fields["is_verified"], fields.get("region")) == ("0", "false", None)


def test_customer_shows_its_limits_even_at_zero(acme):
    acme.run_json("customers", "create", "Full", "--uid", "cus_full", "--max-endpoints", "0")
    fields = screen(acme, "customers", "show", "cus_full")
    assert (fields["max_endpoints"], fields["unrouted"]) == ("0", "close")
    assert not {"events_per_second", "metadata", "svix_payload_retention"} & fields.keys()


def test_source_shows_that_it_keeps_no_rejections(operator):
    assert "keep_rejected" not in run_on_terminal(operator, "sources", "create", "pay", "--provider", "stripe")
    operator.run_json("sources", "update", "pay", "--no-keep-rejected")
    assert fields_of(run_on_terminal(operator, "sources", "show", "pay"))["keep_rejected"] == "false"


def test_other_resources_omit_empty_fields(acme):
    acme.run_json("event-types", "create", "order.sent", "--description", "Sent.")
    assert screen(acme, "event-types", "show", "order.sent").keys() == {"type", "description"}
    assert not {"source", "endpoint"} & screen(acme, "keys", "show", "acme").keys()
    assert screen(acme, "portal", "settings", "acct_acme").keys() == {"frame_ancestors"}
