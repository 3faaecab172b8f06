"""On a terminal, a command that cannot be undone first says what is at stake."""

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
    assert not unsaid(last, decline(shell, "keys", "delete", key["id"]))
    acme.call("POST", "keys", "acct_default", name="second", scopes=["operator"])
    assert unsaid(last, decline(shell, "keys", "delete", key["id"])) == ["last_operator"]
