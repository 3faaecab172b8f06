"""Try every route in the OpenAPI document with keys that must not reach a tenant.

The requests come from the document's examples, so a new route is covered without a change to this file.
"""

import itertools

import pytest

from tests.services.customers.operations import (
    OPERATIONS,
    Victim,
    attempts,
    id_pattern,
    send,
)
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

CASES = [
    ("sibling", "customer"),
    *(
        pytest.param(*case, marks=pytest.mark.slow)
        for case in [
            ("sibling", "organization"),
            ("organization acting in the sibling", "customer"),
            *itertools.product(("other organization", "other organization's customer"), ("customer", "organization")),
        ]
    ),
]


@pytest.mark.parametrize(("attacker", "target"), CASES)
async def test_key_reveals_and_changes_nothing_outside_its_scope(harness, organization, attacker, target):
    other = await create_organization(harness, "acct_other", ("zed",))
    headers = {
        "sibling": [bearer((await harness.credentials.key(tenant=organization.customers["bob"])).secret)],
        "organization acting in the sibling": organization.headers("bob"),
        "other organization": other.headers(),
        "other organization's customer": [
            bearer((await harness.credentials.key(tenant=other.customers["zed"])).secret)
        ],
    }[attacker]
    names = [organization.customers["ada"], "ada"] if target == "customer" else [organization.id]
    victim = Victim(harness, names[0], organization.headers(names[0]))
    await victim.fill()
    before = await victim.rows()
    # A customer may know its organization's id.
    hidden = {*victim.ids, organization.customers["ada"]}

    for name, operation in OPERATIONS.items():
        assert id_pattern(operation) is None or victim.resource_for(operation), f"the victim has nothing for {name}"
        for path, sent, body, must_be_rejected in attempts(operation, victim, names, headers):
            reply = await send(harness, operation, path, sent, body)
            if (attacker, name, path) == ("other organization", "put_customer", "/v1/tenants/ada"):
                # Each organization has its own uids, so this creates an unrelated customer.
                assert (reply.status, reply.json()["parent"]) == (201, other.id)
                await call(harness.app, "DELETE", path, headers=sent)
                continue
            assert reply.status in ((400, 403, 404, 422) if must_be_rejected else range(200, 500)), (name, path, reply)
            if name in ("cancel_receipts", "uncancel_receipts") and reply.status == 200:  # These repeat unknown IDs.
                unknown = {"dry_run": False, "count": 0, "not_found": body["receipt_ids"], "deliveries": []}
                assert reply.json() == unknown | {"left_out": 0}, (name, path)
                continue
            assert [each for each in hidden if each in reply.body.decode()] == [], (name, path)
    assert await victim.rows() == before

    # The same requests do find the resources when their owner sends them.
    with_id = [each for each in OPERATIONS.values() if id_pattern(each) not in (None, "^acct_")]
    # The test client disconnects at once, which ends a wait without a response.
    with_id.remove(OPERATIONS["wait_for_receipt"])
    with_id.sort(key=lambda each: each["operationId"] != "discard_rejections")  # Before its source is removed.
    for operation in sorted(with_id, key=lambda each: (each["method"] != "GET", each["method"] == "DELETE")):
        assert (await victim.call(operation)).status != 404, operation["operationId"]
    assert await victim.rows() != before
