"""Fill an application's own database with the Python client's outbox and inbox tables."""

import psycopg

from relay_client import Relay, inbox, outbox

TENANT = "acct_outbox"


def enqueue_in_sql(db, event_type, channels=None):
    """Call the database's `relay_enqueue`, and describe its event."""
    options = {"tenant": TENANT, "ordering_key": "cart-1", "subject": "ada"} | (
        {"channels": channels} if channels else {}
    )
    call = f"select relay_enqueue(%s, '[1.0,  2]', {', '.join(f'{name} => %s' for name in options)})"
    (event_id,) = db.execute(call, [event_type, *options.values()]).fetchone()
    return {"type": event_type, "payload": "[1.0,  2]", "event_id": event_id, "channels": channels or []}


def write(scenario, dsn):
    """Write the tables, and return what the test needs to forward the outbox and to check its events."""
    scenario.call("POST", "/v1/tenants", {"id": TENANT, "name": "Outbox"})
    # A paused endpoint keeps the events open, so retention cannot prune them.
    scenario.endpoint("outbox", "*", {"Relay-Tenant": TENANT})
    scenario.call("POST", f"{scenario.path('outbox')}/pause", headers={"Relay-Tenant": TENANT})
    key = scenario.call("POST", "/v1/keys", {"name": "outbox", "scopes": ["operator"]})["secret"]
    events = [
        {"type": "cart.opened", "payload": '{"total": 1.0,  "name": "Zoë"}'},
        {"type": "cart.changed", "payload": "[2]", "channels": ["v1", "v2"]},
        {"type": "cart.closed", "payload": "{}", "schema": "cart.closed/v1"},
    ]
    for version in ("v1", "v2"):
        scenario.call("PUT", f"/v1/schemas/cart.closed/{version}", {"title": version}, {"Relay-Tenant": TENANT})
    with psycopg.connect(dsn, autocommit=True) as db, Relay(str(scenario.client.base_url), key) as relay:
        outbox.create_table(db)
        inbox.create_table(db)
        with db.transaction():
            inbox.claim(db, "seen")

        def enqueue(event, ordering_key="cart-1"):
            options = {"tenant": TENANT, "idempotency_key": event.get("event_id"), "ordering_key": ordering_key}
            options |= {"channels": event.get("channels"), "schema": event.get("schema")}
            return outbox.enqueue(db, event["type"], event["payload"].encode(), subject="ada", **options)

        # Relay rejects the first row, which blocks the second.
        held = [enqueue({"type": kind, "payload": "{}"}, "cart-2") for kind in ("cart.bad", "cart.held")]
        db.execute("update relay_outbox set type = 'invalid on purpose' where type = 'cart.bad'")
        # The first event is forwarded and then stored again, as if the forwarder had crashed before deleting it.
        events[0]["event_id"] = enqueue(events[0])
        assert outbox.forward(dsn, relay, once=True) == 1
        for event in events:
            event["event_id"] = enqueue(event)
        events += [enqueue_in_sql(db, "cart.paid"), enqueue_in_sql(db, "cart.paid", ["v2"])]
    return {
        "api_key": key,
        "tenant": TENANT,
        "events": events,
        "subject": "ada",
        "held_keys": held,
        "inbox_id": "seen",
    }
