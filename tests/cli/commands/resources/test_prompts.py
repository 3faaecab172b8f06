"""On a terminal, a command that cannot be undone first says what is at stake."""

from relay.wording.lockouts import excluding_types, requiring_schemas
from relay.wording.stakes import (
    Backlog,
    Count,
    DeleteCustomer,
    DeleteEventType,
    DeleteSource,
    EraseEvent,
    RevokeKey,
    at_stake,
)
from tests.cli.commands.resources.organization import acme, operator
from tests.cli.conftest import Shell, run_on_terminal

__all__ = ["acme", "operator"]

ONE_WAITING = Backlog(pending=Count(1))


def decline(shell, *args):
    return run_on_terminal(shell, *args, typed=b"n\n")


def unsaid(action, prompt):
    return [stake.code for stake in at_stake(action) if stake.text not in prompt]


def test_deleting_a_customer_and_erasing_count_the_waiting_event(acme):
    customer = acme.add()["tenant"]
    receipt = acme.call("POST", "events", customer, type="paid")["receipt_id"]
    assert not unsaid(DeleteCustomer([ONE_WAITING]), decline(acme.shell, "customers", "delete", customer))
    assert not unsaid(EraseEvent(Count(1)), decline(acme.shell, "events", "erase", receipt, "--tenant", customer))
    assert acme.call("GET", f"receipts/{receipt}", customer)["erased_at"] is None


def test_deleting_a_source_counts_the_events_of_its_paused_handler(acme):
    source = acme.call("POST", "sources", acme.id, name="shop", provider="token")
    acme.call("POST", f"endpoints/{acme.add(acme.id, source='shop')['id']}/pause", acme.id)
    acme.http.post(source["ingest_url"], json={"type": "paid"}).raise_for_status()
    prompt = decline(acme.shell, "sources", "delete", "shop")
    assert not unsaid(DeleteSource(Count(), ["main"], [ONE_WAITING]), prompt)


def test_deleting_an_archived_type_says_that_it_stays_archived(acme):
    acme.call("PUT", "schemas/paid/v1", acme.id, type="object")
    acme.call("PUT", "event-types/paid", acme.id, archived=True)
    prompt = decline(acme.shell, "event-types", "delete", "paid")
    assert not unsaid(DeleteEventType(1, [], is_archived=True, is_deprecated=False), prompt)


def test_only_the_last_operator_key_has_a_warning(acme):
    secret = acme.http.headers["authorization"].removeprefix("Bearer ")
    shell = Shell(RELAY_URL=str(acme.http.base_url), RELAY_API_KEY=secret)
    (key,) = acme.call("GET", "keys", "acct_default")["data"]
    last = RevokeKey(is_last_operator=True)
    assert "last_operator" not in unsaid(last, decline(shell, "keys", "delete", key["id"]))
    acme.call("POST", "keys", "acct_default", name="second", scopes=["operator"])
    assert "last_operator" in unsaid(last, decline(shell, "keys", "delete", key["id"]))


def test_a_terminal_asks_before_it_locks_out_a_producer_and_a_script_acts(acme):
    source = acme.call("POST", "sources", acme.id, name="billing", auth=["bearer"])
    headers = {"authorization": f"Bearer {source['secret']}"}
    acme.http.post("/v1/events", json={"type": "paid"}, headers=headers).raise_for_status()
    edits = (
        (("sources", "update", "billing", "--type", "other"), excluding_types(["paid"])),
        (("admin", "tenants", "update", acme.id, "--strict-schemas"), requiring_schemas(1, ["paid"])),
    )

    def settings():
        strict = acme.call("GET", f"tenants/{acme.id}", acme.id)["strict_schemas"]
        return acme.call("GET", f"sources/{source['id']}", acme.id)["event_types"], strict

    for command, stake in edits:
        assert stake.text in decline(acme.shell, *command)
    assert settings() == (None, False)
    for command, _ in edits:
        assert "paid" in acme.run(" ".join(command))[1]
    assert settings() == (["other"], True)
