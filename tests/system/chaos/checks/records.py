"""Checks of Relay's account of the whole run: endpoint states, receipts, diagnoses, dead letters and attempts."""

import json
from collections import Counter, defaultdict
from hashlib import sha256

from tests.system.chaos.model import COMPLETED, ORGANIZATION
from tests.system.chaos.responses import RESET, SUCCESS, classify


def endpoints_are_listed(world):
    shown = {row["id"]: row["state"] for row in world.rows(None, "endpoints", tenant="*")}
    for endpoint in world.endpoints:
        if (state := shown.pop(endpoint.id, None)) != endpoint.state.current:
            yield f"{endpoint} should be {endpoint.state.current}, but is {state}"
    if shown:
        yield f"removed endpoints are still listed: {shown}"


def receipts_are_true(world):
    rows = [row for row in world.rows(None, "receipts", tenant="*", deliveries=0) if row["tenant"] != ORGANIZATION]
    expected = Counter(event.receipt for customer in world.customers for event in customer.events)
    if (listed := Counter(row["receipt_id"] for row in rows)) != expected or max(expected.values()) > 1:
        yield f"the receipts {expected - listed} are missing, and {listed - expected} are extra"
        return
    receipts = {row["receipt_id"]: row for row in rows}
    for customer in world.customers:
        positions = [int(receipts[event.receipt]["journal_pos"].partition(":")[2]) for event in customer.events]
        if positions != sorted(set(positions)):
            yield f"the journal has the events of {customer.uid} out of order: {positions}"
        for event in customer.events:
            row, fields = receipts[event.receipt], _receipt_fields(customer, event)
            if any(row[name] != value for name, value in fields.items()) or bool(row["erased_at"]) != event.is_erased:
                yield f"the receipt of {event.id} is {row} instead of {fields}"


def diagnoses_are_true(world):
    """Ask about every event that had trouble, but about only a few of the others, because each takes a request."""
    asked = Counter()
    for customer in world.customers:
        for event in customer.events:
            codes = _true_codes(customer, event)
            asked[codes] += 1
            if asked[codes] <= 10 or not codes & {"delivered", "no_subscribers"}:
                diagnosis = world.call(customer, "GET", f"receipts/{event.receipt}")["diagnosis"]
                if diagnosis["code"] not in codes:
                    yield f"{event.id} has the diagnosis {diagnosis} instead of one of {codes}"


def dead_letters_are_listed(world):
    for customer in world.customers:
        rows = [
            *world.rows(customer, "dead-letters"),
            *world.rows(customer, "dead-letters", reason="endpoint_disabled"),
        ]
        listed = Counter((row["event_id"], row["consumer"], row["reason"]) for row in rows)
        latest = [each for event in customer.events for each in _latest(customer, event)]
        expected = Counter((each.event.id, each.endpoint.name, each.outcome) for each in latest if each.is_dead_letter)
        if listed != expected:
            yield f"the dead letters of {customer.uid} lack {expected - listed} and add {listed - expected}"


def attempts_match_arrivals(world):
    """The export has every response that the receiver gave, and no other. Only a kill can lose one."""
    export = world.request(None, "GET", "attempts/export", params={"tenant": "*", "format": "jsonl"})
    recorded = defaultdict(Counter)
    for row in map(json.loads, export.iter_lines()):
        is_success = row["outcome"] == "success"
        if is_success or row["status_code"] or row["error_class"] not in (None, "lease_expired"):
            recorded[row["endpoint"]][row["event_id"], row["status_code"], is_success] += 1
    for endpoint in world.all_endpoints.values():
        if endpoint.consumer not in ("push", "sqs"):
            continue
        given, certain = Counter(), Counter()
        for event in () if endpoint.customer.is_deleted else endpoint.deliveries:
            refusals = sum(generation.is_refused for generation in endpoint.deliveries[event])
            given[event.id, None, False] = certain[event.id, None, False] = refusals
            for arrival in endpoint.arrivals_of(event):
                status = arrival.status if endpoint.consumer == "push" and arrival.status != RESET else None
                response = event.id, status, classify(endpoint, event, arrival.status) == SUCCESS
                # An erasure or an ack ends a lease, so the kill did not show that the attempt was unrecorded.
                had_no_lease = arrival.at < world.killed_at and (event.is_erased or endpoint.ack == "explicit")
                given[response] += 1
                certain[response] += not arrival.may_be_lost and not had_no_lease
        if not certain <= (found := recorded[endpoint.name]) <= given:
            yield f"the attempts at {endpoint} lack {certain - found} and add {found - given}"


def verify_passes(world):
    result = world.installation.run("admin", "verify")
    if result.returncode != 0:
        yield result.stdout + result.stderr


def _latest(customer, event):
    return [endpoint.latest(event) for endpoint in customer.all_endpoints if event in endpoint.deliveries]


def _receipt_fields(customer, event):
    latest, body = _latest(customer, event), b"" if event.is_erased else event.body
    if any(each.is_dead_letter for each in latest):
        outcome = None
    elif any(each.outcome not in COMPLETED or each.outcome == "canceled_by_user" for each in latest):
        outcome = "closed_incomplete"
    elif any(each.number or event in each.endpoint.first_routed for each in latest):
        outcome = "delivered_after_redrive"
    else:
        outcome = "delivered" if latest else "no_subscribers"
    fields = {"event_id": event.id, "type": event.type, "delivery_count": len(latest), "outcome": outcome}
    payload = {"payload_bytes": len(body), "payload_sha256": sha256(body).hexdigest()}
    channels = [event.channel] if event.channel and not event.is_erased else []
    fields |= {"schema": event.schema, "channels": channels}
    return fields | payload | {"state": "closed" if outcome else "open"}


def _true_codes(customer, event):
    latest = _latest(customer, event)
    dead = [each for each in latest if each.outcome not in COMPLETED]
    if event.is_erased and (dead or not latest):
        statuses = [(each.endpoint, event, sent.status) for each in dead for sent in each.endpoint.arrivals_of(event)]
        codes = ["erased", *("erased_after_sending" for each in statuses if classify(*each) == SUCCESS)]
    elif dead:
        codes = [each.outcome for each in dead if each.is_dead_letter] or ["discarded"]
    elif latest:
        outcomes = {each.outcome for each in latest}
        codes = ["delivered" if "delivered" in outcomes else "superseded" if "replaced" in outcomes else "canceled"]
    else:
        codes = ["no_subscribers"]
    return frozenset(codes)
