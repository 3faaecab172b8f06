"""Tests for `relay events` and `relay customers`, acting as an organization."""

import json
import re
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from uuid import uuid4

import pytest

from relay.services.dead_letters.models import DeadLettersCounted
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.cli.scripted_api import scripted
from tests.support.doc_blocks import block

PAYLOAD = b'{"invoice": "inv_4711", "amount": 1.10000000000000000001}'


@pytest.fixture
def organization(shell):
    tenant = f"acct_{uuid4().hex}"
    shell.run_json("admin", "tenants", "create", "SaaS", "--id", tenant, "--kind", "organization")
    acting = Shell(**shell.environment, RELAY_TENANT=tenant)
    for uid in ("ada", "bob"):
        acting.run_json("customers", "create", uid.title(), "--uid", uid)
    return acting


@pytest.fixture
def send(relay, organization):
    """Provide a function that gives a customer an endpoint, sends it an event, and waits for the result."""

    def run(uid, path, *options, payload=PAYLOAD):
        customer = ("--customer", organization.run_json("customers", "show", uid)["id"])
        url = f"{relay.started['receiver']}{path}"
        endpoint = organization.run_json(
            "endpoints", "create", "--url", url, "--name", "hooks", "--retry-on", "transient", *customer
        )
        accepted = organization.run_json("send", "invoice.paid", *customer, *options, stdin=payload)
        organization.run("events", "show", accepted["receipt_id"], "--watch", "--timeout", "30")
        return accepted["receipt_id"], endpoint["id"]

    return run


def test_tables_tell_the_organization_from_its_customers(organization):
    ada = organization.run_json("customers", "show", "ada")["id"]
    organization.run_json("endpoints", "create", "--pull", "--name", "ours")
    organization.run_json("endpoints", "create", "--pull", "--name", "theirs", "--customer", ada)
    for command in ("endpoints list", "admin audit --action endpoint.create"):
        rows = run_on_terminal(organization, *command.split(), "--tenant", "*", columns=300).splitlines()
        for name, label in (("ours", "(organization) SaaS "), ("theirs", "ada ")):
            (row,) = [row for row in rows if f" {name} " in row]
            assert row.startswith(label)


def test_show_names_the_endpoints_that_did_not_get_the_event(organization):
    customer = ("--customer", organization.run_json("customers", "show", "ada")["id"])
    pull = ("endpoints", "create", "--pull", *customer)
    organization.run_json(*pull, "--name", "large-orders", "--filter", '{"data": {"amount": 100}}')
    unwanted = organization.run_json("send", "invoice.paid", *customer, stdin=PAYLOAD)["receipt_id"]
    organization.run_json(*pull, "--name", "everything")
    wanted = organization.run_json("send", "invoice.paid", *customer, stdin=PAYLOAD)["receipt_id"]

    for receipt, others in ((unwanted, [("everything", "created_after_event")]), (wanted, [])):
        rows = organization.run_json("events", "show", receipt)["excluded_endpoints"]["data"]
        assert [(row["name"], row["reason"]) for row in rows] == [("large-orders", "filter"), *others]
        assert rows[0]["text"] in run_on_terminal(organization, "events", "show", receipt)


def test_a_canceled_delivery_is_resent_only_by_name_and_still_waits(relay, organization):
    url = f"{relay.started['receiver']}/ok"
    organization.run_json("endpoints", "create", url, "--name", "prompt")
    organization.run_json("endpoints", "create", url, "--name", "delayed", "--delay", "1h")
    receipt = organization.run_json("send", "invoice.paid", stdin=PAYLOAD)["receipt_id"]
    (waiting,) = organization.run_json("deliveries", "list", "--endpoint", "delayed")
    organization.run_json("deliveries", "cancel", waiting["id"])
    organization.run("events", "show", receipt, "--watch", "--timeout", "30")

    whole = organization.run("events", "resend", receipt)
    assert [each["consumer"] for each in json.loads(whole.stdout)["redriven"]] == ["prompt"]
    assert b"delayed" in whole.stderr
    for name in ([waiting["id"]], [receipt, "--endpoint", "delayed"]):
        notes = organization.run("events", "resend", *name).stderr.decode()
        assert waiting["scheduled_for"] in notes
        assert f"send-now {waiting['id']}" in notes
        (resent,) = organization.run_json("deliveries", "list", "--endpoint", "delayed")
        assert (resent["waiting_for"], resent["next_attempt_at"]) == ("scheduled", waiting["scheduled_for"])
        organization.run_json("deliveries", "cancel", waiting["id"])


def test_a_deep_payload_is_shown_as_text(organization, send):
    payload = "[" * 1_500 + "]" * 1_500
    receipt, _ = send("ada", "/ok", payload=payload.encode())
    assert organization.run_json("events", "show", receipt)["payload"] == payload


def test_json_that_is_not_utf8_is_shown_as_text_and_saved_unchanged(organization, send):
    payload = '{"city":"Köln"}'.encode("cp1252")
    receipt, _ = send("ada", "/ok", "--content-type", "text/plain", payload=payload)
    assert "Köln".encode() in organization.run("events", "show", receipt, "--text").stdout
    assert organization.run("events", "show", receipt, "--payload").stdout == payload


def test_a_deep_and_wide_payload_is_printed_in_proportion_to_its_size(organization, send):
    payload = "[" * 900 + '{"a":1.50,"b":"[, é"},' + "0," * 5_000 + "{}" + "]" * 900
    receipt, _ = send("ada", "/ok", payload=payload.encode())
    for arguments in (("show", receipt), ("show", receipt, "--text"), ("list", "--payloads", "--json")):
        assert len(payload) < len(organization.run("events", *arguments).stdout) < 60 * len(payload)
    shown = json.loads(organization.run("events", "show", receipt).stdout, parse_float=str)
    assert shown["payload"] == json.loads(payload, parse_float=str)


def test_manuals_monthly_export_has_each_payload_and_its_proof(organization, send):
    today = datetime.now(UTC).date()
    receipt, _ = send("ada", "/ok")
    command = block("docs/tutorials/between-services.md", "relay events list --payloads --all").text
    dated = re.fullmatch(r"relay (.*) --since \S+ --until \S+ > \S+", command)

    def export(since, until):
        return json.loads(organization.run(*dated[1].split(), "--since", str(since), "--until", str(until)).stdout)

    (event,) = export(today, today + timedelta(days=2))
    assert (event["receipt_id"], event["payload"]) == (receipt, json.loads(PAYLOAD))
    assert event["payload_sha256"] == sha256(PAYLOAD).hexdigest()
    assert [(each["consumer"], bool(each["acked_at"])) for each in event["deliveries"]] == [("hooks", True)]
    assert export(today - timedelta(days=30), today) == []


def test_a_customers_event_is_found_read_and_resent(organization, send):
    delivered, endpoint = send("ada", "/ok", "--key", "paid-1")
    failed, _ = send("bob", "/status/400", "--key", "paid-1", "--content-type", "application/zip", payload=b"\xff\x00")
    ada = organization.run_json("customers", "list", "--search", "ada")[0]["id"]

    def found(*filters):
        return [each["receipt_id"] for each in organization.run_json("events", "list", "--type", "invoice.*", *filters)]

    assert found() == found("--endpoint", "hooks") == [failed, delivered]
    assert found("--customer", ada) == found("--search", "inv_4711") == found("--endpoint", endpoint) == [delivered]
    assert [found("--status", each) for each in ("delivered", "failed", "pending")] == [[delivered], [failed], []]
    assert found("--search", "inv_4711 ") == []
    assert organization.run("events", "list", "--endpoint", "typo").returncode == 1
    assert {"ada", "bob", "Delivered", "Dead"} <= set(
        run_on_terminal(organization, "events", "list", columns=100).split()
    )

    shown = organization.run("events", "show", delivered).stdout
    assert json.loads(shown, parse_float=str)["payload"] == json.loads(PAYLOAD, parse_float=str)
    assert b"inv_4711" in organization.run("events", "show", delivered, "--text").stdout
    assert organization.run("events", "show", failed, "--payload").stdout == b"\xff\x00"
    assert organization.run_json("events", "show", failed)["payload_base64"] == "/wA="

    assert "receipt ID" in only_line(organization.run("events", "resend", "paid-1").stderr)
    for receipt in (delivered, failed):
        (resent,) = organization.run_json("events", "resend", receipt)["redriven"]
        assert resent["generation"] == 1
        for resource in ("events", "deliveries"):
            assert organization.run_json(resource, "show", resent["id"])["receipt_id"] == receipt
    assert len(organization.run_json("deliveries", "list", "--endpoint", endpoint)) == 1


def test_a_set_is_resent_across_customers(organization, send):
    (_, endpoint), _ = send("ada", "/status/400"), send("bob", "/status/400")
    ada, bob = (organization.run_json("customers", "show", uid)["id"] for uid in ("ada", "bob"))

    def count(*options):
        return organization.run_json("events", "resend", *options)["count"]

    assert count("--state", "dead", "--dry-run", "--limit", "1") == count("--endpoint", endpoint, "--dry-run") == 1
    assert count("--status", "all", "--endpoint", endpoint, "--since", "1h", "--dry-run") == 1
    assert organization.run_json("events", "resend", "--state", "dead", "--dry-run")["tenants"] == {ada: 1, bob: 1}
    for option, value in (("--status", "all"), ("--state", "dead")):
        chosen = ("events", "resend", option, value, "--since", "1h")
        ambiguous = organization.run(*chosen, "--endpoint", "hooks")
        assert (ambiguous.returncode, endpoint in only_line(ambiguous.stderr)) == (1, True)
        assert [organization.run(*chosen, "--endpoint", each).returncode for each in ("typo", "")] == [
            1,
            2 if value == "all" else 1,
        ]
    declined = run_on_terminal(
        organization, "events", "resend", "--status", "all", "--since", "1h", "--endpoint", endpoint, typed=b"n\n"
    )
    assert ada in declined
    replays = organization.run_json("admin", "replays", "list", endpoint, "--customer", ada)
    assert [each["dry_run"] for each in replays] == [True]
    counted = organization.run("events", "resend", "--state", "dead", "--dry-run", "--text")
    assert "relay recover" in only_line(counted.stderr)
    listed = organization.run_json(
        "events", "resend", "--status", "listed", "--endpoint", endpoint, "--since", "1h", "--dry-run"
    )
    assert (listed["as_listed"], listed["count"]) == (True, 1)
    assert len(organization.run_json("events", "list", "--state", "dead")) == count("--state", "dead", "--dry-run") == 2
    for state, expected in (("dead", 1), ("retrying", 0)):
        assert len(organization.run_json("deliveries", "list", "--endpoint", endpoint, "--state", state)) == expected
    assert organization.run("events", "resend", "--state", "retrying").returncode == 2
    assert count("--state", "dead") == 2


def test_a_resend_across_customers_warns_as_for_one(organization, send):
    (_, expiring), (_, deleted) = send("ada", "/status/400"), send("bob", "/status/400")
    ada, bob = (organization.run_json("customers", "show", uid)["id"] for uid in ("ada", "bob"))
    organization.run_json("endpoints", "update", expiring, "--max-age", "1h", "--customer", ada)
    organization.run_json("endpoints", "pause", expiring, "--customer", ada)
    assert organization.run("endpoints", "delete", deleted, "--customer", bob, "--yes").returncode == 0

    done = organization.run("events", "resend", "--state", "dead")

    assert json.loads(done.stdout) == {"dry_run": False, "count": 1, "left_alone": {"endpoint_removed": 1}}
    (command,) = re.findall(r"`relay (endpoints resume [^`]+)`", done.stderr.decode())
    assert ada in command
    assert organization.run_json(*command.split())["state"] == "active"


def test_an_operator_that_names_a_customer_stays_in_that_customer():
    """The only organization is visible to an operator, whichever tenant it selects."""

    def respond(call):
        if call.method == "POST":
            counted = DeadLettersCounted(
                dry_run=True, count=1, more=False, next_cursor=None, as_of="2026-01-31T09:05:00.124Z"
            )
            return 202, counted.model_dump(mode="json")
        if call.path == "/v1/tenants/acct_ada":
            return 200, {"id": "acct_ada", "kind": "customer", "parent": "acct_saas"}
        return 200, {"data": [{"id": "acct_saas"}] if "organization" in call.path else [], "next_cursor": None}

    with scripted(respond) as api:
        line = "events resend --state dead --customer acct_ada --dry-run"
        assert Shell(RELAY_URL=api.url).run_json(*line.split())["count"] == 1
    assert {call.tenant for call in api.calls} == {"acct_ada"}


def test_an_operator_without_an_organization_stays_in_its_tenant(shell, send):
    receipt, _ = send("ada", "/ok")
    assert receipt not in [each["receipt_id"] for each in shell.run_json("events", "list")]


def test_a_customers_key_is_found_by_id():
    key = {"id": f"key_{1:032}", "name": "shop", "scopes": ["read"]}

    def respond(call):
        return 200, key if call.path == f"/v1/keys/{key['id']}" else {"data": [], "next_cursor": None}

    with scripted(respond) as api:
        assert Shell(RELAY_URL=api.url).run_json("keys", "show", key["id"]) == key
    assert len(api.calls) == 2


def test_a_search_prints_its_first_matches_and_continues():
    def event(number):
        match = {"field": "payload", "before": "", "text": f"order-{number}", "after": "\x1b[2J"}
        fields = {"state": "closed", "outcome": "delivered", "deliveries": [], "delivery_count": 0, "match": match}
        identity = {"receipt_id": f"rcp_{number}", "event_id": f"evt_{number}", "type": "a"}
        return {**identity, "received_at": "2026-12-01T09:00:00Z", **fields}

    def respond(call):
        if not call.path.startswith("/v1/receipts"):
            return 200, {"data": [], "next_cursor": None}
        data, cursor = {"": ([event(1)], "a"), "a": ([], "b"), "b": ([event(2)], None)}[
            call.path.partition("cursor=")[2]
        ]
        return 200, {
            "data": data,
            "next_cursor": cursor,
            "incomplete": bool(cursor),
            "searched_to": "2026-11-30T12:00:00Z",
        }

    search = ("events", "list", "--search", "order")
    with scripted(respond) as api:
        shell = Shell(RELAY_URL=api.url)
        limited = shell.run(*search, "--limit", "1")
        assert (json.loads(limited.stdout), b"--all" in limited.stderr) == ([event(1)], True)
        assert not any("cursor" in call.path for call in api.calls)
        assert shell.run_json(*search) == [event(2), event(1)]
        shown = run_on_terminal(shell, *search, columns=100)
    assert shown.index("order-1") < shown.index("2026-11-30") < shown.index("order-2")
    assert "\x1b[2J" not in shown


def test_customers_are_updated_and_deleted(organization):
    assert organization.run_json("customers", "update", "ada", "--name", "Ada Ltd")["name"] == "Ada Ltd"
    organization.run_json("customers", "delete", "bob", "--yes")
    assert [each["uid"] for each in organization.run_json("customers", "list")] == ["ada"]
    assert organization.run("customers", "delete", organization.environment["RELAY_TENANT"], "--yes").returncode == 1


def test_create_prints_the_secret_and_the_next_step(organization):
    create = organization.run(
        "endpoints", "create", "http://127.0.0.1:1/", "--name", "create", "--text"
    ).stdout.decode()
    assert "whsec_" in create
    assert "relay endpoints test create" in create
    assert len(create.splitlines()) < 12


def test_updating_an_event_type_keeps_its_other_fields(organization):
    organization.run_json("event-types", "create", "a.b", "--description", "Kept", "--example", "-", stdin=PAYLOAD)
    assert organization.run("event-types", "create", "a.b").returncode == 1
    updated = json.loads(organization.run("event-types", "update", "a.b", "--archived").stdout, parse_float=str)
    assert (updated["description"], updated["archived"]) == ("Kept", True)
    assert updated["example"] == json.loads(PAYLOAD, parse_float=str)


def test_a_json_export_applies_without_changes(organization):
    organization.run_json("event-types", "create", "a.b", "--description", "😀 ${x}", "--example", "-", stdin=PAYLOAD)
    organization.run_json("endpoints", "create", "http://127.0.0.1:1/", "--header", "Authorization: Bearer secret")
    exported = organization.run("export", "--json").stdout
    assert json.loads(exported)["endpoints"]
    assert b"1.10000000000000000001" in exported
    assert organization.run_json("apply", "-", "--dry-run", stdin=exported)["changes"] == []


@pytest.mark.parametrize(
    "line",
    [
        "",
        "--dry-run",
        "rcp_1 --dry-run",
        "--status all --since 1h",
        "--status missing --endpoint a --since 1h --limit 1",
        "--type a --type b",
    ],
)
def test_resend_rejects_options_that_it_would_ignore(offline, line):
    assert offline.run("events", "resend", *line.split()).returncode == 2


@pytest.mark.parametrize("line", ["--endpoint ledger", "--state dead"])
def test_not_sent_rejects_filters_that_would_match_nothing(offline, line):
    assert offline.run("events", "list", "--status", "not_sent", *line.split()).returncode == 2


def test_whole_matches_are_listed_before_newer_partial_ones(organization):
    whole, partial = (
        organization.run_json("send", "order.paid", stdin=payload)["receipt_id"]
        for payload in (b'{"order": 1042}', b'{"amount": 10423}')
    )
    search = ("events", "list", "--search", "1042", "--type", "order.paid")
    assert [each["receipt_id"] for each in organization.run_json(*search)] == [partial, whole]
    shown = run_on_terminal(organization, *search)
    assert shown.index(whole) < shown.index("Partial") < shown.index(partial)


def test_status_failed_is_refused_with_its_alternatives(offline):
    refused = offline.run("events", "resend", "--status", "failed")
    error = only_line(refused.stderr)
    assert (refused.returncode, "--state dead" in error, "relay recover" in error) == (2, True, True)


def test_a_resend_without_an_endpoint_names_the_commands_that_cover_all(offline):
    refused = offline.run("events", "resend", "--status", "listed")
    assert (refused.returncode, b"relay recover" in refused.stderr) == (2, True)


def test_list_for_an_endpoint_shows_that_endpoints_state(relay, organization):
    for name in ("kept", "dropped"):
        organization.run_json("endpoints", "create", f"{relay.started['receiver']}/ok", "--name", name, "--delay", "1h")
    organization.run_json("send", "invoice.paid", stdin=PAYLOAD)
    (delivery,) = organization.run_json("deliveries", "list", "--endpoint", "dropped")
    organization.run_json("deliveries", "cancel", delivery["id"])
    for name, state in (("kept", b"Scheduled"), ("dropped", b"Canceled")):
        assert state in organization.run("events", "list", "--endpoint", name, "--text").stdout


def test_search_takes_pasted_text_and_points_to_the_type_filter(organization):
    receipt = organization.run_json("send", "invoice.paid", stdin='{"name": "Jürgen"}'.encode())["receipt_id"]
    for text in (f"{receipt} ", "Ju\u0308rgen"):
        assert [each["receipt_id"] for each in organization.run_json("events", "list", "--search", text)] == [receipt]
    assert b"--type" in organization.run("events", "list", "--search", "invoice.paid", "--text").stderr


def test_resend_of_a_period_leads_with_its_count(organization, send):
    _, endpoint = send("ada", "/ok")
    done = organization.run("events", "resend", "--status", "all", "--endpoint", endpoint, "--since", "1h", "--text")
    assert b"1" in done.stdout.splitlines()[0].split()
