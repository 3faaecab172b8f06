"""`relay events erase --search` erases the events that mention a person, and keeps all others."""

import json
from urllib.parse import quote_plus, urlsplit

import pytest

from relay.api_client import PAGE_SIZE
from relay.domain.search.words import INDEXED_BYTES
from tests.cli.commands.resources.organization import acme, operator
from tests.cli.conftest import Shell, run_on_terminal
from tests.cli.scripted_api import DROP_RESPONSE, scripted

__all__ = ["acme", "operator"]

EMAIL, PHONE, ID = "jürgen@example.com", "+4915112345678", '"customer_id": 42'
FORM = "application/x-www-form-urlencoded"
MENTION = json.dumps({"to": EMAIL})


@pytest.fixture(autouse=True)
def close_unrouted_events(acme):
    acme.run(f"admin tenants update {acme.id} --unrouted close", shell=acme.shell_in("acct_default", "operator"))


def post(acme, payload, event_type="note", tenant=None, **headers):
    headers = {name.replace("_", "-"): value for name, value in {"content_type": "application/json", **headers}.items()}
    headers |= {"relay-tenant": tenant or acme.id, "relay-event-type": event_type}
    response = acme.http.post("/v1/events", content=payload, headers=headers)
    assert response.status_code == 202, response.text
    return response.json()["receipt_id"]


def erased(acme):
    events, _ = acme.run("events list --all")
    return {event["receipt_id"] for event in events if event["erased_at"]}


def reasons(result):
    return {event["receipt_id"]: event["reason"] for event in result["kept"]}


def encode_form(name, charset, *, is_multipart):
    if not is_multipart:
        return f"name={quote_plus(name, encoding=charset)}&charset={charset}".encode(), FORM
    part = f"--b\r\nContent-Disposition: form-data; name=name\r\n\r\n{name}\r\n--b--"
    return part.encode(charset), f"multipart/form-data; boundary=b; charset={charset}"


@pytest.mark.parametrize("is_multipart", [False, True])
@pytest.mark.parametrize(("name", "charset"), [("Šimon Dvořák 7", "windows-1250"), ("山田 能子 7", "Shift_JIS")])
def test_filter_search_and_erasures_find_a_name_in_a_forms_charset(acme, name, charset, is_multipart):
    def receive(source, value):
        body, content_type = encode_form(value, charset, is_multipart=is_multipart)
        response = acme.http.post(
            urlsplit(source["ingest_url"]).path, content=body, headers={"content-type": content_type}
        )
        assert response.is_success, response.text
        return acme.run("events list --limit 1")[0][0]["receipt_id"]

    named = acme.call("POST", "sources", acme.id, name="named", provider="token", subject_from="body:name")
    plain = acme.call("POST", "sources", acme.id, name="plain", provider="token")
    with_subject, without_subject = receive(named, name), receive(plain, name)
    receive(named, name.replace("7", "8"))

    endpoint = acme.add(acme.id, source="named")
    tried = acme.call("POST", f"endpoints/{endpoint['id']}/filter/test", acme.id, filter={"data": {"name": name}})
    assert (tried["examined"], tried["matched"]) == (2, 1)
    acme.on(endpoint, "DELETE")
    found, _ = acme.run(f"events list --search '{name}'")
    assert {event["receipt_id"] for event in found} == {with_subject, without_subject}
    acme.run(f"events erase --subject '{name}' --now --yes")
    assert erased(acme) == {with_subject}
    acme.run(f"events erase --search '{name}' --yes")
    assert erased(acme) == {with_subject, without_subject}


def test_no_event_mentions_the_person_after_the_guides_steps(acme):
    acme.add(acme.id, name="slow", event_types=["batch"])
    own = {
        post(acme, "{}", "batch", relay_subject="42"),
        post(acme, '{"customer_id":42}'),
        post(acme, '[{"customer_id": 4217}, {"customer_id":42}]'),
        post(acme, json.dumps({"note": f"Write to {EMAIL.upper()}."}, ensure_ascii=False)),
        post(acme, r'{"to": "j\u00fcrgen\u0040example.com"}'),
        post(acme, json.dumps({"nested": MENTION})),
        post(acme, json.dumps({"first": f"x{EMAIL}", "filler": " " * 2 * INDEXED_BYTES, "last": EMAIL})),
        post(acme, r'{"phone": "\u002B4915112345678"}'),
        post(acme, f"From={quote_plus(PHONE)}", content_type=FORM),
        post(acme, f"payload={quote_plus(MENTION)}", content_type=FORM),
        post(acme, f"to={quote_plus(EMAIL, encoding='cp1252')}", content_type=FORM),
    }
    post(acme, '{"customer_id": 7, "amount": 42, "to": "bob@example.com"}')
    longer_id, other_address = post(acme, '{"customer_id": 4217}'), post(acme, json.dumps({"to": f"x.{EMAIL}"}))
    waiting = post(acme, json.dumps([EMAIL, "bob@example.com"]), "batch")
    unspaced = post(acme, json.dumps(f"メールは{EMAIL}です"))

    by_subject, note = acme.run("events erase --subject 42 --now --yes")
    by_id, _ = acme.run(f"events erase --search '{ID}' --yes")
    by_email, _ = acme.run(f"events erase --search {EMAIL} --yes", 1)
    by_phone, _ = acme.run(f"events erase --search {PHONE} --yes")

    assert erased(acme) == own
    assert (by_subject["count"], by_subject["discarded"]) == (1, 1)
    assert "relay events erase --search" in note
    assert (by_id["count"], by_id["kept"]) == (2, [])
    assert [event["receipt_id"] for event in by_id["ignored"] + by_email["ignored"]] == [longer_id, other_address]
    assert reasons(by_email) == {unspaced: "partial", waiting: "open"}
    assert by_phone == {"count": 2, "kept": [], "ignored": []}


def test_ids_and_subjects_match_only_once(acme):
    own = {post(acme, "{}", relay_subject="user_4711"), post(acme, "{}", idempotency_key="login:user_4711")}

    assert [acme.run("events erase --search user_4711 --yes")[0]["count"] for _ in range(2)] == [2, 0]
    assert erased(acme) == own


@pytest.mark.parametrize("selection", [f"--search {EMAIL}", "--subject user_1"])
@pytest.mark.parametrize("scope", ["admin", "operator"])
def test_organization_must_name_a_scope_if_a_customer_has_a_match(acme, selection, scope):
    customer = acme.call("PUT", "tenants/ada", acme.id, name="Ada")["id"]
    own, of_customer = (post(acme, MENTION, tenant=each, relay_subject="user_1") for each in (acme.id, customer))
    erase, shell = f"events erase {selection} --yes", acme.shell_in(acme.id, scope)

    refused = shell.run(*erase.split())
    assert (refused.returncode, erased(acme)) == (1, set())
    assert b"--tenant '*'" in refused.stderr
    assert b"--no-customers" in refused.stderr
    acme.run(f"{erase} --no-customers", shell=shell)
    assert erased(acme) == {own}
    acme.run(f"{erase} --tenant '*'")
    assert erased(acme) == {own, of_customer}


@pytest.mark.parametrize("option", ["--search {}@example.com", "--subject {}"])
def test_operator_must_name_a_tenant_if_only_others_have_a_match(acme, option):
    person = f"user_{acme.id}"
    receipt = post(acme, json.dumps({"to": f"{person}@example.com"}), relay_subject=person)
    erase, shell = f"events erase {option.format(person)} --yes", acme.shell_in("acct_default", "operator")

    assert (shell.run(*erase.split()).returncode, erased(acme)) == (1, set())
    for finds_nothing in (f"{erase} --tenant acct_default", f"events erase {option.format('nobody')} --yes"):
        assert acme.run(finds_nothing, shell=shell)[0]["count"] == 0
    assert acme.run(erase, shell=acme.shell_in("acct_default", "admin"))[0]["count"] == 0
    acme.run(f"{erase} --tenant {acme.id}", shell=shell)
    assert erased(acme) == {receipt}


def test_waiting_erasure_prints_its_deadline_and_succeeds(acme):
    acme.add(acme.id)
    post(acme, "{}", relay_subject="user_2")

    erasure, _ = acme.run("events erase --subject user_2 --yes")

    assert (erasure["status"], bool(erasure["deadline"]), erased(acme)) == ("running", True, set())


def test_only_the_exact_identifier_is_erased(acme):
    own, other_case, longer = (post(acme, json.dumps(each)) for each in ("003AbC1", "003ABc1", "003AbC1v2.pdf"))
    post(acme, '"Mary Ann Lee"')

    result, _ = acme.run("events erase --search 003AbC1 --yes", 1)

    assert reasons(result) == {other_case: "case", longer: "partial"}
    assert acme.shell.run("events", "erase", "--search", "Ann Lee", "--yes").returncode == 2
    assert erased(acme) == {own}


@pytest.mark.parametrize("output", ["--text", "--json"])
def test_matches_are_shown_before_the_question(acme, output):
    receipt = post(acme, MENTION)
    erase = ("events", "erase", "--search", EMAIL, output)

    declined = run_on_terminal(acme.shell, *erase, typed=b"n\n")
    assert declined.index(receipt) < declined.index("[y/N]")
    assert erased(acme) == set()
    run_on_terminal(acme.shell, *erase, typed=b"y\n")
    assert erased(acme) == {receipt}


def test_event_that_reopens_during_the_question_is_kept(acme, monkeypatch):
    acme.add(acme.id)
    receipt = post(acme, MENTION)
    (delivery,) = acme.call("GET", f"receipts/{receipt}", acme.id)["deliveries"]
    acme.call("POST", f"receipts/{receipt}/acks", acme.id, delivery_id=delivery["id"], manual=True)

    def resend_and_confirm(*_, **__):
        return acme.call("POST", f"deliveries/{delivery['id']}/redrive", acme.id)

    monkeypatch.setattr("click.confirm", resend_and_confirm)
    output = run_on_terminal(acme.shell, "events", "erase", "--search", EMAIL, "--json")

    assert acme.call("GET", f"receipts/{receipt}", acme.id)["state"] == "open"
    assert '"reason": "open"' in output
    assert erased(acme) == set()


def test_search_that_is_cut_short_erases_nothing():
    def respond(call):
        page = {"data": [{"receipt_id": "rcp_1"}] * PAGE_SIZE, "next_cursor": "more"}
        return DROP_RESPONSE if "cursor=more" in call.path else (200, page)

    with scripted(respond) as api:
        done = Shell(RELAY_URL=api.url).run("events", "erase", "--search", EMAIL, "--yes", "--tenant", "*")

    assert (done.returncode, done.stdout) == (1, b"")
    assert [(call.method, "cursor=more" in call.path) for call in api.calls] == [("GET", False), ("GET", True)]


@pytest.mark.parametrize(
    "arguments",
    [("", "--yes"), ("4711", "--yes"), ("null", "--yes"), (EMAIL,), (EMAIL, "--subject", "42", "--yes")],
)
def test_wrong_usage_sends_no_request(offline, arguments):
    assert offline.run("events", "erase", "--search", *arguments).returncode == 2
