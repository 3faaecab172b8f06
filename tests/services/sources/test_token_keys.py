"""The key of a source's token headers outlasts retention, but not its customer."""


async def test_key_is_kept_until_its_customer_is_purged(harness, organization):
    organization.act_in("ada")
    body = {"name": "calendar", "provider": "token", "forward_headers": ["X-Token"]}
    source = (await harness.send("POST", "/v1/sources", body)).json()
    for statement in ("detach_source_secrets", "delete_unused_secrets"):
        await harness.database.execute(statement, 10, 0.0)
    ((key,),) = await harness.sql("select id from secrets join sources using (id)")
    while not (await harness.sql("select purge_customer($1, 10)", source["tenant"]))[0][0]:
        pass
    assert not await harness.sql("select from secrets where id = $1", key)
