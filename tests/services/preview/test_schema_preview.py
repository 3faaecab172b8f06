"""Preview changes to schemas."""

import pytest

from relay.domain.schemas.name import SchemaName
from relay.services.preview.proposal import Proposal
from tests.services.preview.support import add_noise, counts, post, propose, succeed

PATH = "/v1/schemas/invoice.paid"


def at_least(amount):
    return {"required": ["amount"], "properties": {"amount": {"minimum": amount}}}


async def preview(harness, version, schema):
    return (await succeed(harness, "POST", f"{PATH}/{version}/preview", schema))["impact"]


async def test_only_new_rejections_count_and_have_the_reason_of_ingest(harness):
    await post(harness, 1, 2, 3)
    await add_noise(harness)
    await succeed(harness, "PUT", f"{PATH}/v2", at_least(2))

    impact = await preview(harness, "v3", at_least(3))

    assert counts(impact) == {"checked": 3, "rejected": 1}
    assert impact["assumptions"] == []
    assert counts(await preview(harness, "v1", at_least(9))) == {"checked": 3}
    assert (await harness.send("POST", f"{PATH}/v2/preview", at_least(9))).code == "schema_exists"
    assert await harness.count("schemas") == 1
    await succeed(harness, "PUT", f"{PATH}/v3", at_least(3))
    rejected = await harness.send("POST", "/v1/events", {"type": "invoice.paid", "amount": 2})
    assert impact["examples"][0]["reason"] == rejected.json()["detail"]


async def test_organizations_schema_is_tried_on_the_customers_that_inherit_it(harness, organization):
    for customer in ("ada", "bob", "cyd"):
        organization.act_in(customer)
        await post(harness, 1)
    await succeed(harness, "PUT", f"{PATH}/v1", {})
    assert counts(await preview(harness, "v2", at_least(2))) == {"checked": 1, "rejected": 1}
    organization.act_in()

    impact = await preview(harness, "v2", at_least(2))

    assert (counts(impact), impact["coverage"]["tenants"]) == ({"checked": 2, "rejected": 2}, 2)
    assert counts(await propose(harness, Proposal(schemas={SchemaName("invoice.paid", 1): b"false"}))) == {}


async def test_active_customer_is_found_among_thousands_of_idle_ones(harness, organization):
    await harness.sql(
        """insert into tenants (id, name, kind, parent, partition)
           select 'acct_000' || n, 'Idle', 'customer', 'acct_org', 0 from generate_series(1, 2100) n"""
    )
    organization.act_in("ada")
    await post(harness, 1)
    organization.act_in()
    impact = await preview(harness, "v1", at_least(2))
    assert (impact["rejected"], impact["coverage"]["complete"]) == (1, False)


async def forget_pins(harness):
    """Store the events as 0.6.0 did."""
    await harness.sql("update journal set is_schema_pinned = null")


async def preview_withdrawal(harness, version):
    return (await succeed(harness, "POST", "/v1/schemas/preview", {"withdraw": f"invoice.paid/{version}"}))["impact"]


@pytest.mark.parametrize("pin", ["v2", "invoice.paid/v2", None])
@pytest.mark.parametrize("is_batch", [False, True])
async def test_pin_of_the_newest_version_is_known(harness, pin, is_batch):
    for version in ("v1", "v2"):
        await succeed(harness, "PUT", f"{PATH}/{version}", {})
    if is_batch:
        await succeed(harness, "POST", "/v1/events/batch", [{"type": "invoice.paid", "payload": {}, "schema": pin}] * 2)
    else:
        for _ in range(2):
            await harness.post_event(**({"relay_schema": pin} if pin else {}))

    withdrawn, added = await preview_withdrawal(harness, "v2"), await preview(harness, "v3", {"required": ["absent"]})

    assert (withdrawn["rejected"], added["rejected"]) == ((2, 0) if pin else (0, 2))
    for impact in (withdrawn, added):
        assert (impact["coverage"]["complete"], impact["assumptions"]) == (True, [])


async def test_events_from_before_a_source_pinned_are_an_assumption_unless_it_sends_both_kinds(harness):
    await succeed(harness, "PUT", f"{PATH}/v1", {})
    await post(harness, 1)
    await harness.post_event(relay_schema="v1")
    impact = await preview(harness, "v2", at_least(2))
    assert (impact["rejected"], impact["coverage"]["complete"], len(impact["assumptions"])) == (0, True, 1)

    await post(harness, 1)
    assert (await preview(harness, "v2", at_least(2)))["rejected"] == 2

    for rejected in (2, 0):
        await harness.post_event(relay_schema="v1")
        assert (await preview(harness, "v2", at_least(2)))["rejected"] == rejected


async def test_one_sources_pin_does_not_cover_another(harness):
    await succeed(harness, "PUT", f"{PATH}/v1", {})
    await post(harness, 1)
    await harness.sql("update journal set source = 'nightly'")
    await harness.post_event(relay_schema="v1")
    assert (await preview(harness, "v2", at_least(2)))["rejected"] == 1


async def test_withdrawal_of_an_unknown_schema_is_not_previewed(harness):
    for name, code in (("invoice.paid/v1", "not_found"), ("v1", "invalid")):
        assert (await harness.send("POST", "/v1/schemas/preview", {"withdraw": name})).code == code


async def test_pinned_event_depends_only_on_its_own_version(harness):
    for version in ("v1", "v2"):
        await succeed(harness, "PUT", f"{PATH}/{version}", {})
    await harness.post_event(relay_schema="invoice.paid/v1")

    assert counts(await preview(harness, "v3", at_least(1))) == {"checked": 1}
    assert (await propose(harness, Proposal(schemas={SchemaName("invoice.paid", 1): None})))["rejected"] == 1


async def test_older_event_stays_pinned_after_another_version(harness):
    for version in ("v1", "v2"):
        await succeed(harness, "PUT", f"{PATH}/{version}", {})
    await harness.post_event(relay_schema="invoice.paid/v1")
    await forget_pins(harness)
    await succeed(harness, "PUT", f"{PATH}/v3", {})

    assert counts(await preview(harness, "v4", at_least(1))) == {"checked": 1}
    assert (await propose(harness, Proposal(schemas={SchemaName("invoice.paid", 1): None})))["rejected"] == 1


async def test_withdrawing_a_version_that_may_be_pinned_is_not_a_pass(harness):
    await succeed(harness, "PUT", f"{PATH}/v1", {})
    await harness.post_event(relay_schema="invoice.paid/v1")
    await forget_pins(harness)
    await succeed(harness, "PUT", f"{PATH}/v2", {})
    for number, is_unused in ((1, False), (2, True)):
        impact = await propose(harness, Proposal(schemas={SchemaName("invoice.paid", number): None}))
        assert (counts(impact), impact["coverage"]["complete"]) == ({"checked": 1}, is_unused)


async def test_failed_repair_of_a_schema_is_not_a_pass(harness):
    await post(harness, 1)
    await succeed(harness, "PUT", f"{PATH}/v1", at_least(3))
    for least, is_repaired in ((2, False), (1, True)):
        impact = await preview(harness, "v2", at_least(least))
        assert (counts(impact), impact["coverage"]["complete"]) == ({"checked": 1}, is_repaired)


async def test_event_from_while_a_version_was_withdrawn_is_not_pinned(harness):
    for version in ("v1", "v2"):
        await succeed(harness, "PUT", f"{PATH}/{version}", {})
    await succeed(harness, "DELETE", f"{PATH}/v2")
    await post(harness, 1)
    await forget_pins(harness)
    await succeed(harness, "PUT", f"{PATH}/v2", {})
    impact = await preview(harness, "v3", at_least(2))
    assert (impact["rejected"], len(impact["assumptions"])) == (1, 1)


async def test_strict_schemas_rejects_types_without_one_except_from_vendors(harness):
    await post(harness, 1, event_type="stripe.paid")
    await harness.sql("""update journal set forwarded = '[["relay-vendor", "stripe"]]'""")
    await post(harness, 1)
    await post(harness, 1, event_type="other")
    impact = await propose(harness, Proposal(schemas={SchemaName("other", 1): b"{}"}, strict_schemas=True))
    assert counts(impact) == {"checked": 2, "rejected": 1}
