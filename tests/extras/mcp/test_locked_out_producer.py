"""The assistant sees a locked-out producer as the other interfaces do."""

from tests.support.installation import eventually


async def test_a_forbidden_type_is_listed_with_a_command_for_its_source(operator):
    tenant = operator.post("tenants", name="Shipping")["id"]
    source = operator.post("sources", tenant, name="shipping", auth=["bearer"], event_types=["shipment.*"])
    key = operator.post("keys", tenant, name="assistant", scopes=["read"])["secret"]
    for _ in range(5):
        headers = {"authorization": f"Bearer {source['secret']}"}
        assert operator.http.post("/v1/events", json={"type": "invoice.paid"}, headers=headers).status_code == 403

    async with operator.assistant(key=key) as assistant:

        async def listed():
            return (await assistant.ask("list_problems")).get("problems")

        (problem,) = await eventually(listed, 60, "the problem is listed")

    (signaled,) = operator.http.get("/v1/signals", headers={"relay-tenant": tenant}).json()["problems"]
    assert (problem["kind"], signaled["cause"]) == ("producer_failing", "type_forbidden")
    assert (problem["untrusted"]["title"], problem["commands"]) == (signaled["title"], [signaled["command"]])
