"""Test that the console gives the command for the endpoints that a changed default leaves behind."""


async def test_saving_a_default_shows_the_command(harness, browser):
    relay = harness.relay
    await relay.send("PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    await relay.send("PUT", "/v1/tenants/ada", {})
    relay.default_headers.append(("relay-tenant", "ada"))
    await relay.create()
    path = "/console/settings/tenants/acct_default/settings"
    await browser.get(path)
    page = await browser.post(path, {"endpoint_defaults": '{"burst": 7}'})
    assert "relay endpoints update --all --where burst=20 --burst 7 --tenant acct_default" in page.text


async def test_new_endpoint_gets_the_default_channels_unless_it_has_its_own(harness, browser):
    settings = {"kind": "organization", "endpoint_defaults": {"channels": ["v2"]}}
    await harness.relay.send("PATCH", "/v1/tenants/acct_default", settings)
    for text, expected in (("", ["v2"]), ("v1", ["v1"])):
        form = (await browser.get("/console/endpoints/new")).form("channels")
        await browser.post("/console/endpoints/new", form | {"url": "https://example.com/", "channels": text})
        assert (await harness.relay.get("/v1/endpoints")).json()["data"][0]["channels"] == expected


async def test_organization_saves_keeps_and_removes_its_chat_script(harness, browser):
    code = "function handler(webhook) {\n  return webhook;\n}\n"
    tenant, path = "/v1/tenants/acct_default", "/console/settings/tenants/acct_default/settings"
    await harness.relay.send("PATCH", tenant, {"kind": "organization", "chat_transformation": code})
    edited = code.replace("return", "webhook.payload = 'Paid';\n  return").strip()
    for text, expected in ((code, code), (edited, edited), ("", None)):
        await browser.get(path)
        await browser.post(path, {"chat_transformation": text.replace("\n", "\r\n")})
        assert (await harness.relay.get(tenant)).json()["chat_transformation"] == expected
