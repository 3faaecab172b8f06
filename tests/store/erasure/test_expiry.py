"""The retention that a Svix message asks for, in the append and the sweep."""

from dataclasses import replace

import pytest

from relay.store.erasure.expiry import PayloadExpiry
from tests.store.harness import TENANT, event

pytestmark = pytest.mark.own_database


@pytest.mark.parametrize("is_honored", [False, True])
async def test_message_with_a_retention_takes_the_fast_path(harness, is_honored):
    endpoints = await harness.add_endpoints(1)
    await harness.sql(
        "insert into tenants (id, name, partition, kind, svix_payload_retention, operational_events)"
        " values ('acct_org', 'Org', 0, 'organization', $1, true)",
        is_honored,
    )
    await harness.sql("update tenants set kind = 'customer', parent = 'acct_org' where id = $1", TENANT)
    expiry = PayloadExpiry(harness.database, 10)
    while await expiry.take_step():
        pass
    await harness.sql("drop function append_event_batch")
    new = event(to=endpoints)
    await harness.append(replace(new, envelope=new.envelope._replace(payload_retention_seconds=3600)))
    await expiry.take_step()
    assert len(await harness.sql("select from payload_expiries")) == is_honored
