"""An organization hears of a customer's blocked endpoint, which Relay never disables."""

from tests.support.failing import exhaust
from tests.support.organizations import create_organization

DAY = 24 * 60


async def test_organization_hears_once_after_two_days(sim):
    harness = sim.harness
    organization = await create_organization(harness, "acct_org", uids=("ada",))
    organization.act_in()
    await sim.add_recipient("team")
    organization.act_in("ada")
    await sim.add_app(ordering="endpoint", on_dead_letter="block")
    await harness.post_batch(2)
    await harness.sql("select from advance_order_keys(100, '')")
    await exhaust(harness)

    await sim.wait(DAY, DAY + 1, DAY, DAY)
    assert [(round(heard.hour), heard.kind) for heard in sim.heard["team"]] == [(48, "backlog_growing")]
