"""Tests for chat endpoints: required fields, unsupported options, and token secrecy."""

from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Any

import pytest

from relay.domain.delivery.backoff import CHAT_RETRY_OVERRIDES
from relay.domain.endpoints.destination import Destination
from relay.domain.ids import ENDPOINT, parse
from relay.services import ServiceDeps
from relay.transports.interface import Platforms
from tests.gateway.api.harness import ENDPOINTS, JSON, URL, Harness
from tests.services.endpoints.samples import BOT, TELEGRAM
from tests.support.asgi import Reply, call

NEW_BOT = "110201543:BBBdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
HOOK = "aB3-_xY0aB3-_xY0aB3-_xY0"
CHATS = [
    ("telegram://-1001234567890", BOT),
    ("telegram://@relay_news", BOT),
    ("discord://4711?thread_id=8", HOOK),
    ("slack://T024BE7LD/B07QX2K9Z4M", HOOK),
]
DISCORD = {"url": "discord://4711", "secret": HOOK}


async def destination(harness: Harness, endpoint: Any) -> Destination:
    """Return the endpoint as the dispatcher reads it."""
    key = parse(ENDPOINT, endpoint["id"])
    read = (await harness.destinations.read([key]))[key]
    assert isinstance(read, Destination)
    return read


def pointers(reply: Reply) -> list[str]:
    assert (reply.status, reply.code) == (422, "invalid"), reply
    return [error["pointer"] for error in reply.json()["errors"]]


@pytest.mark.parametrize(("url", "token"), CHATS)
@pytest.mark.parametrize("named", [True, False])
async def test_chat_endpoint_needs_only_url_and_token(harness: Harness, url: str, token: str, named: bool) -> None:
    transport = url.partition(":")[0]
    created = await harness.create(url=url, secret=token, **({"transport": transport} if named else {}))
    assert (created["url"], created["transport"], created["signature"], created["secret"]) == (
        url,
        transport,
        "none",
        token,
    )
    assert (created["headers"], created["max_in_flight"]) == ({}, 1)
    assert created["name"].startswith(f"{transport}-")
    loaded = await destination(harness, created)
    assert (loaded.transport, loaded.url, loaded.secret.expose()) == (transport, url, token)


async def test_chat_endpoint_has_overridable_slow_defaults(harness: Harness) -> None:
    defaults = {"max_in_flight": 1, "rate_per_second": 2.0, "burst": 3, "retry": dict(CHAT_RETRY_OVERRIDES)}
    created = await harness.create(**TELEGRAM)
    assert {name: created[name] for name in defaults} == defaults
    requested = {"max_in_flight": 7, "rate_per_second": 10.0, "burst": 20, "retry": {"preset": "svix"}}
    created = await harness.create(**DISCORD, **requested)
    assert {name: created[name] for name in requested} == requested


async def test_new_telegram_group_is_paced_at_20_messages_per_minute(harness):
    for url in ("telegram://-1001?thread_id=7", "telegram://@relay_news"):
        created = await harness.create(url=url, secret=BOT)
        assert int(created["burst"] + 60 * created["rate_per_second"]) == 20
    assert (await harness.create(url="telegram://-1001", secret=BOT, rate_per_second=5))["rate_per_second"] == 5


async def test_slack_webhook_url_is_an_http_endpoint(harness):
    assert (await harness.create(url=f"https://hooks.slack.com/services/T1/B2/{HOOK}"))["transport"] == "http"


async def test_chat_token_is_returned_only_on_creation(harness: Harness) -> None:
    """The database also holds the token only in encrypted form."""
    for fields in (TELEGRAM, DISCORD):
        created = await harness.create(**fields)
        path = f"{ENDPOINTS}/{created['id']}"
        replies = [
            await harness.get(path),
            await harness.get(ENDPOINTS),
            await harness.send("PATCH", path, {"burst": 3}),
        ]
        hidden = str(fields["secret"]).rpartition(":")[2]
        assert not [reply for reply in replies if hidden.encode() in reply.body]
        for table in ("endpoints", "endpoint_state", "secrets"):
            rows = await harness.sql(f"select t::text as row from {table} t")  # noqa: S608 - the table names are constants
            assert not [row for row in rows if hidden in row["row"]]


@pytest.mark.parametrize("fields", [TELEGRAM, DISCORD])
async def test_chat_endpoint_rejects_http_only_options(harness: Harness, fields: dict[str, object]) -> None:
    requested = {**fields, "signature": "stripe", "headers": {"X-Key": "1"}, "ack": "explicit"}
    assert pointers(await harness.send("POST", ENDPOINTS, requested)) == ["/signature", "/headers", "/ack"]
    requested = {**fields, "method": "PUT", "success_statuses": [302]}
    assert pointers(await harness.send("POST", ENDPOINTS, requested)) == ["/method", "/success_statuses"]
    created = await harness.create(**fields, signature="none", headers={}, ack="response")
    change = {"signature": "relay", "headers": {"X-Key": "1"}}
    rejected = await harness.send("PATCH", f"{ENDPOINTS}/{created['id']}", change)
    assert pointers(rejected) == ["/signature", "/headers"]
    kept = await harness.send("PATCH", f"{ENDPOINTS}/{created['id']}", {"signature": "none", "headers": {}})
    assert kept.status == 200


@pytest.mark.parametrize("token", [None, "", "whsec_AAAA=", "110201543:a/../../getMe", "1:a?b", "x" * 257, "1:a\n"])
@pytest.mark.parametrize("url", ["telegram://42", "discord://4711"])
async def test_invalid_token_is_rejected_without_echo(harness: Harness, url: str, token: str | None) -> None:
    requested = {"url": url, **({} if token is None else {"secret": token})}
    reply = await harness.send("POST", ENDPOINTS, requested)
    assert pointers(reply) == ["/secret"]
    assert not token or token.encode() not in reply.body


@pytest.mark.parametrize(
    ("url", "transport", "reason"),
    [
        ("telegram://", None, "host"),
        ("telegram://general", None, "host"),
        ("discord://x", None, "host"),
        ("discord://4711/token", None, "host"),
        ("discord://4711", "telegram", "scheme"),
        (URL, "telegram", "scheme"),
        (URL, "discord", "scheme"),
        ("telegram://42", "http", "scheme"),
    ],
)
async def test_url_must_match_chat_transport(harness: Harness, url: str, transport: str | None, reason: str) -> None:
    is_bot = (transport or url).startswith("telegram")
    requested = {"url": url, "secret": BOT if is_bot else HOOK}
    reply = await harness.send("POST", ENDPOINTS, {**requested, **({"transport": transport} if transport else {})})
    assert (reply.status, reply.code, reply.json()["reason"]) == (422, "url_refused", reason)


URLS_WITH_TOKENS = [
    (f"https://discord.com/api/webhooks/4711/{HOOK}", HOOK, "discord://4711"),
    (f"https://discordapp.com/api/v10/webhooks/4711/{HOOK}?wait=true", HOOK, "discord://4711"),
    (f"https://ptb.discord.com/api/webhooks/4711/{HOOK}/slack", HOOK, "discord://4711"),
    (f"https://canary.discord.com/api//webhooks/4711/{HOOK}", HOOK, "discord://4711"),
    (f"https://discord.com/api/%77ebhooks/4711/{HOOK}", HOOK, "discord://4711"),
    (f"https://discord.com/api/Webhooks/x/{HOOK}", HOOK, "discord://ID"),
    (f"https://api.telegram.org/bot{BOT}/sendMessage?chat_id=42", BOT, "telegram://"),
    (f"https://api.telegram.org/bot{BOT.replace(':', '%3A')}/sendMessage", BOT, "telegram://"),
    (f"https://chats.example.com/telegram/bot{BOT}/sendMessage", BOT, "telegram://"),
    (f"https://chats.example.com/discord/webhooks/4711/{HOOK}", HOOK, "discord://4711"),
]
"""URLs copied from a platform (default or configured address), each with its token and the expected hint."""


@pytest.fixture
async def custom_platform_harness(harness: Harness) -> AsyncIterator[Harness]:
    """Configure custom base URLs for the chat platforms."""
    deps: ServiceDeps = harness.api.state.deps
    base = "https://chats.example.com"
    harness.api.state.deps = replace(deps, platforms=Platforms(telegram=f"{base}/telegram", discord=f"{base}/discord"))
    yield harness
    harness.api.state.deps = deps


@pytest.mark.parametrize(("url", "token", "advice"), URLS_WITH_TOKENS)
async def test_platform_url_with_token_is_rejected_with_hint(
    custom_platform_harness: Harness, url: str, token: str, advice: str
) -> None:
    path = f"{ENDPOINTS}/{(await custom_platform_harness.create())['id']}"
    for method, target in (("POST", ENDPOINTS), ("PATCH", path)):
        reply = await custom_platform_harness.send(method, target, {"url": url})
        assert (reply.status, reply.code, reply.json()["reason"]) == (422, "url_refused", "credential")
        assert advice in reply.json()["detail"]
        assert "--secret-file" in reply.json()["detail"]
        assert token.rpartition(":")[2].encode() not in reply.body


@pytest.mark.parametrize(
    "url",
    [
        f"https://example.com/api/webhooks/4711/{HOOK}",
        "https://discord.com/api/webhooks/4711",
        "https://discord.com/hooks",
        "https://notdiscord.com/api/webhooks/4711/x",
        "https://api.telegram.org/",
    ],
)
async def test_lookalike_platform_url_is_accepted(custom_platform_harness: Harness, url: str) -> None:
    assert (await custom_platform_harness.create(url=url))["url"] == url


async def test_chat_url_can_change_but_transport_cannot(harness: Harness) -> None:
    path = f"{ENDPOINTS}/{(await harness.create(**TELEGRAM))['id']}"
    moved = await harness.send("PATCH", path, {"url": "telegram://-1009876543210"})
    assert (moved.status, moved.json()["url"]) == (200, "telegram://-1009876543210")
    to_http = await harness.send("PATCH", path, {"url": URL})
    assert (to_http.code, to_http.json()["reason"]) == ("url_refused", "scheme")


@pytest.mark.parametrize(("fields", "token"), [(TELEGRAM, NEW_BOT), (DISCORD, HOOK + "2")])
async def test_chat_token_rotation_takes_effect_immediately(
    harness: Harness, fields: dict[str, object], token: str
) -> None:
    created = await harness.create(**fields)
    path = f"{ENDPOINTS}/{created['id']}/rotate-secret"
    assert pointers(await harness.send("POST", path)) == ["/secret"]
    assert pointers(await harness.send("POST", path, {})) == ["/secret"]
    assert pointers(await harness.send("POST", path, {"secret": "no token"})) == ["/secret"]
    rotated = await harness.send("POST", path, {"secret": token})
    assert (rotated.status, rotated.json()["secret"]) == (200, token)
    loaded = await destination(harness, created)
    assert (loaded.secret.expose(), loaded.previous_secret) == (token, None)


async def test_invalid_signing_secret_is_rejected_on_rotation(harness: Harness) -> None:
    path = f"{ENDPOINTS}/{(await harness.create())['id']}/rotate-secret"
    assert pointers(await harness.send("POST", path, {"secret": "too short"})) == ["/secret"]
    assert pointers(await harness.send("POST", path, {"secret": None})) == ["/secret"]
    null = await call(harness.app, "POST", path, headers=[JSON], body=b"null")
    assert (null.status, null.code) == (422, "invalid")
    assert (await harness.send("POST", path, {})).status == 200


@pytest.mark.parametrize(("prefix", "warnings"), [("", 0), ("WEBHOOK_SECRET=", 1)])
async def test_rotation_warns_of_env_syntax(harness: Harness, prefix: str, warnings: int) -> None:
    path = f"{ENDPOINTS}/{(await harness.create())['id']}/rotate-secret"
    rotated = await harness.send("POST", path, {"secret": f"{prefix}Zq7xK2mVb9Lr4TtW8pYc3NdHZq7xK2mVb9Lr4TtW"})
    assert sum(".env" in each for each in rotated.json().get("warnings", ())) == warnings


async def test_rotating_unknown_endpoint_returns_404(harness: Harness) -> None:
    path = f"{ENDPOINTS}/ep_{'0' * 32}/rotate-secret"
    assert (await harness.send("POST", path, {"secret": BOT})).status == 404


@pytest.fixture
async def loopback_platform_harness(harness: Harness) -> AsyncIterator[Harness]:
    """Configure loopback base URLs for the chat platforms."""
    deps: ServiceDeps = harness.api.state.deps
    base = "https://127.0.0.1"
    harness.api.state.deps = replace(deps, platforms=Platforms(telegram=base, discord=base))
    yield harness
    harness.api.state.deps = deps


@pytest.mark.parametrize("fields", [TELEGRAM, DISCORD])
async def test_private_platform_address_is_rejected(
    loopback_platform_harness: Harness, fields: dict[str, object]
) -> None:
    reply = await loopback_platform_harness.send("POST", ENDPOINTS, fields)
    assert (reply.status, reply.code, reply.json()["reason"]) == (422, "url_refused", "loopback")
    assert f"RELAY_{str(fields['url']).partition(':')[0].upper()}_URL" in reply.json()["detail"]
    assert str(fields["secret"]).encode() not in reply.body


@pytest.mark.parametrize("fields", [TELEGRAM, DISCORD])
async def test_patch_validates_platform_address(harness: Harness, fields: dict[str, object]) -> None:
    path = f"{ENDPOINTS}/{(await harness.create(**fields))['id']}"
    deps: ServiceDeps = harness.api.state.deps
    private = Platforms(telegram="https://10.0.0.1", discord="https://10.0.0.1")
    harness.api.state.deps = replace(deps, platforms=private)
    reply = await harness.send("PATCH", path, {"url": fields["url"]})
    assert (reply.code, reply.json()["reason"]) == ("url_refused", "private")
