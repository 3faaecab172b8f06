"""Set a payload retention, and run its sweep."""

from datetime import timedelta

from relay.store.erasure.expiry import PayloadExpiry


async def retain(organization, seconds, tenant="acct_org"):
    """Set a retention, and then act in the customer `ada`."""
    organization.act_in()
    reply = await organization.harness.send("PATCH", f"/v1/tenants/{tenant}", {"payload_retention_seconds": seconds})
    assert reply.json()["payload_retention_seconds"] == seconds
    organization.act_in("ada")


async def age(harness, seconds):
    elapsed = timedelta(seconds=seconds)
    await harness.sql("update journal set committed_at = committed_at - $1::interval", elapsed)
    await harness.sql("update payload_expiries set due_at = due_at - $1::interval, deadline = deadline - $1", elapsed)
    await harness.sql("update payload_scans set stepped_at = stepped_at - $1::interval", elapsed)


async def sweep(harness, after=0, batch=2):
    """Let some seconds pass, sweep, and return the number of payloads that are left."""
    await age(harness, after)
    expiry = PayloadExpiry(harness.database, batch)
    while await expiry.take_step():
        pass
    return len(await harness.sql("select from journal where erased_at is null and type not like 'relay.%'"))
