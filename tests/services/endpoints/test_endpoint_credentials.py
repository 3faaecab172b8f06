"""Test how the receiver's credentials are validated, stored, masked and replaced."""

from datetime import timedelta

import pytest
from cryptography.hazmat.primitives import serialization

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import OAuth2Options, TlsOptions
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.editing import destination
from tests.support.certificates import ClientCA
from tests.support.credentials import bearer
from tests.support.failing import exhaust

TOKENS = [f"q7Zk{n}XfP2mWv9RtB4nLc8YdH" for n in range(6)]
TOKEN_URL = f"https://example.com/hooks/{TOKENS[0]}?key={TOKENS[1]}"
HEADERS = {"Authorization": f"Bearer {TOKENS[2]}", "X-Code": TOKENS[3], "X-Team": "billing-department"}
OAUTH2 = {
    "token_url": f"https://auth.example.com/token?code={TOKENS[4]}",
    "client_id": "relay",
    "client_secret": TOKENS[5],
    "scopes": ["events:write"],
}


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return ClientCA(tmp_path_factory.mktemp("certificates"))


def issue(authority, days=365):
    client = authority.issue("relay.example.com", begins=timedelta(days=-9), ends=timedelta(days=days))
    return {
        "ca": authority.path.read_text(),
        "client_certificate": client.certificate.read_text(),
        "client_key": client.key.read_text(),
    }


@pytest.fixture(scope="module")
def tls(authority):
    return issue(authority)


def path_of(endpoint):
    return f"{ENDPOINTS}/{endpoint['id']}"


def pointers(reply):
    assert (reply.status, reply.json()["code"]) == (422, "invalid"), reply
    return [error["pointer"] for error in reply.json()["errors"]]


async def test_credentials_reach_only_the_dispatcher(harness, tls):
    planted = [*TOKENS, tls["client_key"].splitlines()[2]]
    first = await harness.create(url=TOKEN_URL, headers=HEADERS)
    second = await harness.create(tls=tls)
    await harness.send("PATCH", path_of(second), {"oauth2": OAUTH2})
    admin, reader = await harness.credentials.key("admin"), await harness.credentials.key("read")

    replies = [await harness.get(path, bearer(reader.secret)) for path in (ENDPOINTS, path_of(first), path_of(second))]
    replies += [await harness.get(path, bearer(admin.secret)) for path in ("/v1/audit", path_of(second))]
    assert {reply.status for reply in replies} == {200}
    assert [value for value in planted for reply in replies if value.encode() in reply.body] == []
    assert replies[1].json()["url"] == "https://example.com/hooks/***?key=***"
    assert replies[1].json()["headers"] == {"Authorization": "***", "X-Code": "***", "X-Team": "billing-department"}
    assert (await harness.get(path_of(first), bearer(admin.secret))).json()["url"] == TOKEN_URL

    loaded = await destination(harness, first)
    assert (loaded.url, dict(loaded.headers)) == (TOKEN_URL, HEADERS)
    loaded = await destination(harness, second)
    assert loaded.tls == TlsOptions(tls["ca"], tls["client_certificate"], Secret(tls["client_key"]))
    assert loaded.oauth2 == OAuth2Options(OAUTH2["token_url"], "relay", Secret(TOKENS[5]), ("events:write",))

    stored = str(await harness.sql("select e::text from endpoints e union all select a::text from audit a"))
    assert [value for value in (*planted, "billing-department") if value in stored] == []


async def test_masked_values_keep_the_stored_ones(harness, tls):
    endpoint = await harness.create(url=TOKEN_URL, headers={"X-Code": TOKENS[3]}, tls=tls, oauth2=OAUTH2)
    before = await destination(harness, endpoint)
    shown = {name: endpoint[name] for name in ("headers", "tls", "oauth2")}

    reply = await harness.send("PATCH", path_of(endpoint), {**shown, "url": "https://example.com/hooks/***?key=***"})

    assert reply.status == 200, reply
    after = await destination(harness, endpoint)
    assert (after.url, after.headers, after.tls, after.oauth2) == (TOKEN_URL, before.headers, before.tls, before.oauth2)


async def test_null_removes_tls_and_oauth2(harness, tls):
    endpoint = await harness.create(tls=tls, oauth2=OAUTH2)
    await harness.send("PATCH", path_of(endpoint), {"tls": None, "oauth2": None})
    loaded = await destination(harness, endpoint)
    assert (loaded.tls, loaded.oauth2) == (None, None)


async def test_key_in_certificate_file_is_not_shown(harness, tls):
    both = (tls["client_key"] + tls["client_certificate"]).replace("\n", "\r\n")
    endpoint = await harness.create(tls={"client_certificate": both, "client_key": both})
    assert endpoint["tls"] == {"ca": None, "client_certificate": tls["client_certificate"], "client_key": "***"}


async def test_invalid_options_name_their_field(harness, authority, tls):
    locked = serialization.load_pem_private_key(tls["client_key"].encode(), None).private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.BestAvailableEncryption(b"word")
    )
    cases = [
        ({"tls": {}}, "/tls"),
        ({"tls": {"client_key": tls["client_key"]}}, "/tls"),
        ({"tls": {"ca": tls["client_key"]}}, "/tls/ca"),
        ({"tls": {**tls, "client_key": issue(authority)["client_key"]}}, "/tls/client_key"),
        ({"tls": {**tls, "client_key": locked.decode()}}, "/tls/client_key"),
        ({"tls": {**tls, "client_key": tls["ca"]}}, "/tls/client_key"),
        ({"tls": {**tls, "client_key": "***"}}, "/tls/client_key"),
        ({"oauth2": {**OAUTH2, "client_secret": "***"}}, "/oauth2/client_secret"),
        ({"oauth2": {**OAUTH2, "client_secret": "two\nlines"}}, "/oauth2/client_secret"),
        ({"oauth2": {**OAUTH2, "token_url": "https://auth.example.com/***"}}, "/oauth2/token_url"),
        ({"oauth2": {**OAUTH2, "scopes": ["read write"]}}, "/oauth2/scopes/0"),
        ({"oauth2": OAUTH2, "headers": {"authorization": "Basic abc"}}, "/headers"),
        ({"success_statuses": [101]}, "/success_statuses/0"),
        ({"method": "GET"}, "/method"),
        ({"description": "a\0b"}, "/description"),
        ({"description": "a" * 10_001}, "/description"),
        ({"metadata": {"count": 1}}, "/metadata/count"),
    ]
    endpoint = await harness.create()
    for body, pointer in cases:
        created = await harness.send("POST", ENDPOINTS, {"url": URL, **body})
        changed = await harness.send("PATCH", path_of(endpoint), body)
        assert pointers(created) == pointers(changed) == [pointer]


async def test_edited_masked_url_is_rejected(harness):
    endpoint = await harness.create(url=TOKEN_URL)
    reply = await harness.send("PATCH", path_of(endpoint), {"url": "https://example.org/hooks/***?key=***"})
    assert pointers(reply) == ["/url"]


async def test_token_url_is_checked_against_the_ssrf_policy(harness):
    body = {"oauth2": {**OAUTH2, "token_url": "https://127.0.0.1/token"}}
    created = await harness.send("POST", ENDPOINTS, {"url": URL, **body})
    changed = await harness.send("PATCH", path_of(await harness.create()), body)
    for reply in (created, changed):
        assert (reply.status, reply.json()["code"], reply.json()["reason"]) == (422, "url_refused", "loopback")


async def test_chat_endpoint_rejects_http_options(harness, tls):
    options = {"retry_on": "any", "method": "PUT", "success_statuses": [302], "tls": tls, "oauth2": OAUTH2}
    chat = {"url": "telegram://-1001", "secret": "1:any-token"}
    endpoint = await harness.create(**chat, description="Alerts", metadata={"team": "ops"})
    created = await harness.send("POST", ENDPOINTS, {**chat, **options})
    changed = await harness.send("PATCH", path_of(endpoint), options)
    assert pointers(created) == pointers(changed) == [f"/{name}" for name in options]


async def test_rotation_to_own_secret_overlaps_and_can_be_repeated(harness):
    endpoint = await harness.create()
    for _ in range(2):
        reply = await harness.send("POST", f"{path_of(endpoint)}/rotate-secret", {"secret": "a secret of my own"})
        assert reply.status == 200
        loaded = await destination(harness, endpoint)
        assert (loaded.secret, loaded.previous_secret) == (Secret("a secret of my own"), Secret(endpoint["secret"]))


async def test_own_secret_must_fit_the_signature_profile(harness):
    endpoint = await harness.create(signature="standard")
    reply = await harness.send("POST", f"{path_of(endpoint)}/rotate-secret", {"secret": "a secret of my own"})
    assert pointers(reply) == ["/secret"]


async def test_unreadable_credentials_must_be_replaced_together(harness):
    endpoint = await harness.create(url=TOKEN_URL, headers={"X-Key": "old"})
    await harness.sql("update secrets set ciphertext = 'lost' where id in (select config_secret_id from endpoints)")

    assert (await harness.send("PATCH", path_of(endpoint), {"burst": 3})).json()["headers"] == {"X-Key": "***"}
    assert pointers(await harness.send("PATCH", path_of(endpoint), {"url": TOKEN_URL})) == ["/headers"]
    await harness.send("PATCH", path_of(endpoint), {"url": TOKEN_URL, "headers": {"X-Key": "new"}})

    loaded = await destination(harness, endpoint)
    assert (loaded.url, loaded.headers) == (TOKEN_URL, (("X-Key", "new"),))


@pytest.mark.parametrize(
    "fields", [{"url": f"{URL}/***"}, {"url": f"{URL}?key=***"}, {"url": URL, "headers": {"X-Code": "***"}}]
)
async def test_new_endpoint_cannot_contain_placeholders(harness, fields):
    reply = await harness.send("POST", ENDPOINTS, fields)
    assert pointers(reply) == [f"/{list(fields)[-1]}"]


@pytest.mark.parametrize(("days", "count"), [(-1, 1), (29, 1), (31, 0)])
async def test_saving_an_expiring_client_certificate_warns(harness, authority, days, count):
    tls = issue(authority, days)
    created = await harness.create(tls=tls)
    changed = await harness.send("PATCH", path_of(await harness.create()), {"tls": tls})
    config = {"endpoints": {"erp": {"url": f"{URL}/erp", "tls": tls, "secret": "whsec_" + "QUJD" * 8}}}
    applied = await harness.send("POST", "/v1/config/apply", {"config": config})
    for saved in (created, changed.json(), applied.json()):
        assert len(saved["warnings"]) == count


async def test_new_client_certificate_offers_the_failed_deliveries(harness, authority):
    path = path_of(await harness.create(tls=issue(authority, days=-1)))
    await harness.post_event()
    await exhaust(harness)
    (warning,) = (await harness.send("PATCH", path, {"tls": issue(authority)})).json()["warnings"]
    assert "`relay recover " in warning
    assert (await harness.send("PATCH", path, {"description": "Renewed"})).json()["warnings"] == []
