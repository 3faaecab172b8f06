"""Saving and trying an endpoint's script, and who can do either."""

import json
import re

import pytest

from relay.domain import ids
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.transformations.script import Script
from relay.services.context import Client
from relay.services.endpoints.transformations.models import TransformationGiven
from relay.services.endpoints.transformations.service import try_on_recent_events
from relay.web.auth.caller import ANONYMOUS
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.customers.access import ELSEWHERE, use_own_key
from tests.services.endpoints.editing import change, destination, sign_in
from tests.services.transformations.previews import SAMPLE, allow_scripts, pointers, preview

CODE = "function handler(w) { w.payload = [w.payload, w.env.key]; console.log(w.url); return w }"
SCRIPT = {"code": CODE, "variables": {"key": "private-value"}}

as_customer = pytest.mark.parametrize("become_customer", [use_own_key, sign_in])


async def test_revisions_are_immutable_and_never_reused(harness):
    endpoint = await harness.create(transformation=SCRIPT)
    assert endpoint["transformation"] == {**SCRIPT, "enabled": True, "revision": 1}
    for given, active in (
        ({"enabled": False}, None),
        ({"enabled": True, "variables": {"key": "***"}}, 1),
        ({"variables": {}}, 2),
        (None, None),
        (SCRIPT, 3),
    ):
        assert (await change(harness, endpoint, transformation=given)).status == 200
        assert (await destination(harness, endpoint)).transformation_revision == active
    assert await harness.api.state.deps.destinations.script(ids.parse(ids.ENDPOINT, endpoint["id"]), 1) == Script(
        **SCRIPT
    )
    for table in ("endpoints", "transformations", "audit", "secrets"):
        assert "private-value" not in str([dict(row) for row in await harness.sql(f"table {table}")])


@pytest.mark.parametrize(
    ("fields", "pointer"),
    [
        ({"transformation": {"code": "function handler( {"}}, "/transformation/code"),
        ({"transformation": {"code": "const other = 1"}}, "/transformation/code"),
        ({"transformation": {}}, "/transformation/code"),
        ({"transformation": {"code": CODE, "variables": {"key": "***"}}}, "/transformation/variables/key"),
        ({"transformation": SCRIPT, "transport": "pull", "url": None}, "/transformation"),
    ],
)
async def test_unusable_script_is_rejected(harness, fields, pointer):
    assert pointers(await harness.send("POST", ENDPOINTS, {"url": URL, **fields})) == [pointer]


async def test_organization_takes_over_a_customers_script_only_by_sending_code(harness, organization):
    await allow_scripts(harness, organization)
    await use_own_key(harness, organization)
    endpoint = await harness.create(transformation={"code": CODE})
    organization.act_in("ada")
    variables = {"variables": SCRIPT["variables"]}
    assert pointers(await change(harness, endpoint, transformation=variables)) == ["/transformation/code"]
    assert (await change(harness, endpoint, transformation=SCRIPT)).status == 200


async def test_customer_cannot_replace_the_chat_token_under_private_variables(harness, organization):
    organization.act_in("ada")
    endpoint = await harness.create(url="telegram://-1001234567890", secret="123456:" + "A" * 35, transformation=SCRIPT)
    path = f"{ENDPOINTS}/{endpoint['id']}/rotate-secret"
    assert (await harness.send("POST", path, {"secret": "123456:" + "B" * 35})).status == 200
    await use_own_key(harness, organization)
    assert pointers(await harness.send("POST", path, {"secret": "654321:" + "C" * 35})) == ["/secret"]


async def test_preview_saves_and_sends_nothing(harness):
    endpoint = await harness.create(transformation=SCRIPT)
    result = (await preview(harness, endpoint, **SAMPLE)).json()
    assert (result["body"], result["logs"]) == ('[9007199254740993,"private-value"]', [URL])
    failing = {"code": "function handler(w) {\nthrow new Error('no') }"}
    result = (await preview(harness, endpoint, transformation=failing, **SAMPLE)).json()
    assert (result["body"], result["error"]["line"]) == (None, 2)
    assert (await harness.count("transformations"), await harness.count("deliveries")) == (1, 0)
    await harness.sql("update portal_usage set used = 120")
    assert (await preview(harness, endpoint, **SAMPLE)).status == 429


async def test_preview_masks_variables_and_url_credentials(harness):
    endpoint = await harness.create(url=f"{URL}?token=url-secret", transformation=SCRIPT)
    uses = "w.headers.a = 'Bearer ' + w.env.key; w.url += '&b=' + w.env.key; console.log(w.env.key.slice(3))"
    code = f"function handler(w) {{ {uses}; if (w.payload) throw w.url.split('?')[1].slice(7, 14); return w }}"
    sent = (await preview(harness, endpoint, transformation={"code": code}, type="a", payload=0)).json()
    assert (sent["url"], sent["headers"], sent["logs"]) == (f"{URL}?token=***&b=***", {"a": "Bearer ***"}, ["***"])
    assert (await preview(harness, endpoint, transformation={"code": code}, **SAMPLE)).json()["error"][
        "message"
    ] == "***"


@pytest.mark.parametrize("profile", [each for each in SignatureProfile if each is not SignatureProfile.NONE])
async def test_previewed_request_has_no_usable_signature(harness, profile):
    endpoint = await harness.create(signature=profile, transformation=SCRIPT)
    headers = (await preview(harness, endpoint, **SAMPLE)).json()["request"]["headers"]
    signatures = [value for name, value in headers.items() if "signature" in name.lower()]
    assert signatures
    assert all(re.fullmatch(r"(t=\d+,)?(\w+[=,]\*\*\* ?)+", each) for each in signatures), signatures


async def test_previewed_request_masks_only_secrets(harness):
    uses = "w.headers = {Authorization: 'Basic YTpi', 'X-Id': w.payload}; w.payload = w.env"
    script = {
        "code": f"function handler(w) {{ {uses}; return w }}",
        "variables": {"TOKEN": "sesame-1", "TO": "billing"},
    }
    custom = {"X-Api-Key": "sesame-2", "X-Team": "ops"}
    endpoint = await harness.create(url=f"{URL}?token=sesame-3", headers=custom, transformation=script)
    request = (await preview(harness, endpoint, type="a", payload=7)).json()["request"]
    assert (request["url"], request["body"]) == (f"{URL}?token=***", '{"TO":"billing","TOKEN":"***"}')
    assert (
        request["headers"].items() >= {"Authorization": "***", "X-Api-Key": "***", "X-Team": "ops", "X-Id": "7"}.items()
    )


@pytest.mark.parametrize(
    "expression",
    [
        *(f"btoa('{user}' + w.env.TOKEN + '!')" for user in ("", "a", "a:")),
        "btoa(w.env.TOKEN).replaceAll('/', '_').replaceAll('+', '-')",
        "encodeURIComponent(btoa(w.env.TOKEN))",
        "[...w.env.TOKEN].map(each => each.charCodeAt(0).toString(16)).join('')",
        "new URL(w.url).searchParams.get('key')",
    ],
)
async def test_preview_masks_an_encoded_secret(harness, expression):
    uses = f"a = {expression}; console.log(a); w.headers['X-A'] = a; w.url += '&a=' + a; w.payload = [a, 'eu-west']"
    script = {"code": f"function handler(w) {{ {uses}; return w }}", "variables": {"TOKEN": "open???sesame>>>"}}
    endpoint = await harness.create(url=f"{URL}?key=url-password&region=eu-west", transformation=script)
    tested = (await preview(harness, endpoint, **SAMPLE)).json()
    request = tested["request"]
    shown = [*tested["logs"], tested["headers"]["X-A"], request["headers"]["X-A"], request["url"].partition("&a=")[2]]
    first, second = json.loads(request["body"])
    assert all(re.fullmatch(r".{0,3}\*\*\*.{0,9}", each) for each in (*shown, first)), tested
    assert second == "eu-west"


async def test_previewed_url_masks_a_token_from_the_code(harness):
    script = {"code": "function handler(w) { w.url += '?token=open-sesame&id=' + w.payload; return w }"}
    endpoint = await harness.create(transformation=script)
    request = (await preview(harness, endpoint, type="a", payload=7)).json()["request"]
    assert request["url"] == f"{URL}?token=***&id=7"


async def test_preview_for_a_queue_shows_its_message(harness):
    keys = {"access_key_id": "AKIAIOSFODNN7EXAMPLE", "secret_access_key": "sesame-1" * 5}
    endpoint = await harness.create(url="sqs://eu-west-1/123456789012/orders", aws=keys, transformation={"code": CODE})
    request = (await preview(harness, endpoint, type="a", payload=1)).json()["request"]
    assert (request["method"], request["url"], request["body"]) == ("PUBLISH", endpoint["url"], "[1,null]")
    assert request["headers"].items() >= {"Content-Type": "application/json", "Relay-Signature": "v1=***"}.items()


async def test_stored_event_can_be_previewed_until_erased(harness):
    endpoint = await harness.create(transformation=SCRIPT)
    receipt = (await harness.post_event())["receipt_id"]
    assert "private-value" in (await preview(harness, endpoint, receipt_id=receipt)).json()["body"]
    await harness.send("DELETE", f"/v1/receipts/{receipt}/payload")
    assert (await preview(harness, endpoint, receipt_id=receipt)).status == 410


@as_customer
async def test_customer_needs_the_organizations_permission(harness, organization, become_customer):
    await become_customer(harness, organization)
    endpoint = await harness.create()
    assert (await harness.send("POST", ENDPOINTS, {"url": URL, "transformation": SCRIPT})).status == 403
    assert (await change(harness, endpoint, transformation=SCRIPT)).status == 403
    assert (await preview(harness, endpoint, transformation=SCRIPT, **SAMPLE)).status == 403


@as_customer
async def test_customer_reaches_only_its_own_scripts(harness, organization, become_customer):
    await allow_scripts(harness, organization)
    managed = await harness.create(transformation=SCRIPT)
    await become_customer(harness, organization)
    shown = (await change(harness, managed, name="renamed")).json()["transformation"]
    assert shown == {"code": None, "variables": {}, "enabled": True, "revision": 1}
    for given in (None, SCRIPT, {"enabled": False}):
        assert (await change(harness, managed, transformation=given)).status == 403
    assert (await preview(harness, managed, **SAMPLE)).status == 403
    assert pointers(await change(harness, managed, url=ELSEWHERE)) == ["/url"]
    assert (await harness.get("/v1/config")).status == 403
    own = await harness.create(transformation=SCRIPT)
    assert (await change(harness, own, transformation={"variables": {}})).json()["transformation"]["code"] == CODE
    assert await harness.count("transformations where by_customer") == 2
    assert (await change(harness, own, transformation=None)).status == 200


async def test_customers_script_never_sees_the_organizations_url_token(harness, organization):
    await allow_scripts(harness, organization)
    endpoint = await harness.create(url=f"{URL}?token=url-secret", headers={"X-Team": "url-secret"})
    await sign_in(harness, organization)
    reply = await preview(harness, endpoint, transformation=SCRIPT, **SAMPLE)
    assert reply.status == 200
    assert b"url-secret" not in reply.body
    assert pointers(await change(harness, endpoint, transformation=SCRIPT)) == ["/transformation"]


async def test_recent_results_cover_the_last_matching_events(harness):
    endpoint = await harness.create(event_types=["invoice.*"], filter={"data": {"$gte": 1}})
    await harness.post_batch(60)
    await harness.post_batch(60)
    await harness.post_batch(3, "other")
    client, endpoint_id = Client(harness.api.state.deps, ANONYMOUS), ids.parse(ids.ENDPOINT, endpoint["id"])
    given = TransformationGiven(
        code="function handler(w) { if (w.payload && w.eventType != 'other') throw 1; return w }"
    )
    results = await try_on_recent_events(client, endpoint_id, given, seconds=60)
    assert (results.examined, results.failed, results.is_complete) == (100, 100, True)
    results = await try_on_recent_events(client, endpoint_id, given, seconds=0)
    assert (results.examined, results.is_complete) == (0, False)


async def test_secret_in_hidden_code_does_not_follow_a_customers_move(harness, organization):
    organization.act_in("ada")
    with_secret = {"code": CODE.replace("return", "w.headers.Authorization = 'Bearer sesame'; return")}
    current, replaced = [await harness.create(transformation=with_secret) for _ in range(2)]
    for code in (CODE, f"{CODE};"):
        await change(harness, replaced, transformation={"code": code})
    await sign_in(harness, organization)
    assert pointers(await change(harness, current, url=ELSEWHERE)) == ["/url"]
    assert (await change(harness, replaced, url=ELSEWHERE)).status == 200


async def test_revision_limit_counts_each_author_and_still_allows_removal(harness, organization):
    await allow_scripts(harness, organization)
    endpoint = await harness.create()
    fill = """insert into transformations select e.id, -n, '', '{}', null, n > 1000, now()
              from endpoints e, generate_series(1, 1099) n"""
    await harness.sql(fill)
    assert (await change(harness, endpoint, transformation=SCRIPT)).json()["limit"] == 1000
    await sign_in(harness, organization)
    assert (await change(harness, endpoint, transformation=SCRIPT)).status == 200
    assert (await change(harness, endpoint, transformation={"variables": {}})).json()["limit"] == 100
    for given in ({"enabled": False}, None):
        assert (await change(harness, endpoint, transformation=given)).status == 200
