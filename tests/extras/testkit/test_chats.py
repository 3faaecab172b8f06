"""Tests that the fake chat APIs return the real services' errors and do not store tokens."""

from collections.abc import Mapping
from typing import Any

import httpx
import pytest

from relay.extras.testkit.chat import discord, slack, telegram

TOKEN = "110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
HOOK = "aB3-_xY0aB3-_xY0"
TEXT = {"content": "x"}
ROCKET = "\U0001f680"


@pytest.fixture
def clock():
    """Freeze the clock so that no rate-limit window ends during a test."""
    return lambda: 1_764_474_000.0


def send_telegram(client: httpx.Client, text: object, chat: object = 42, token: str = TOKEN) -> httpx.Response:
    return client.post(f"/bot{token}/sendMessage", json={"chat_id": chat, "text": text})


def send_discord(
    client: httpx.Client, message: Mapping[str, object] = TEXT, webhook: str = "4711", *, wait: bool = True
) -> httpx.Response:
    path = f"/api/v10/webhooks/{webhook}/{HOOK}"
    return client.post(path, params={"wait": "true"} if wait else {}, json=message)


def telegram_error(response: httpx.Response) -> tuple[int, str]:
    return response.status_code, response.json()["description"]


def discord_error(response: httpx.Response) -> tuple[int, int]:
    return response.status_code, response.json()["code"]


def messages(client: httpx.Client, path: str) -> list[Any]:
    data: list[Any] = client.get(path).json()["data"]
    return data


def test_telegram_message_is_accepted_and_stored(client: httpx.Client) -> None:
    response = send_telegram(client, "hello")
    assert (response.status_code, response.json()["ok"]) == (200, True)
    assert response.text.startswith('{"ok":true,')
    send_telegram(client, "there", "@relay_news")
    assert [(each["to"], each["text"]) for each in messages(client, "/telegram")] == [
        ("42", "hello"),
        ("@relay_news", "there"),
    ]
    assert len(messages(client, "/telegram/42")) == 1


@pytest.mark.parametrize(
    ("text", "response"),
    [
        ("", (400, "Bad Request: message text is empty")),
        (" \n", (400, "Bad Request: message text is empty")),
        (None, (400, "Bad Request: message text is empty")),
        ("a" * 4097, (400, "Bad Request: message is too long")),
        (ROCKET * 2049, (400, "Bad Request: message is too long")),
        ("a" * 32_769, (400, "Bad Request: text is too long")),
    ],
)
def test_telegram_rejects_invalid_text(client: httpx.Client, text: object, response: tuple[int, str]) -> None:
    assert telegram_error(send_telegram(client, text)) == response
    assert send_telegram(client, ROCKET * 2048).status_code == 200


def test_telegram_rejects_invalid_request(client: httpx.Client) -> None:
    assert telegram_error(send_telegram(client, "x", chat="")) == (400, "Bad Request: chat_id is empty")
    assert telegram_error(send_telegram(client, "x", token="nonsense")) == (401, "Unauthorized")
    assert telegram_error(client.post(f"/bot{TOKEN}/sendPoem")) == (404, "Not Found")
    assert telegram_error(client.post(f"/bot{TOKEN}/sendMessage", content=b"\xff{")) == (
        400,
        "Bad Request: can't parse JSON object",
    )
    assert client.post(f"/bot{TOKEN}/getMe").json()["ok"] is True
    assert client.get(f"/bot{TOKEN}/sendMessage").status_code == 405


@pytest.mark.parametrize("error", telegram.ERRORS)
def test_telegram_returns_scripted_error(client: httpx.Client, error: str) -> None:
    assert client.post("/telegram/42", params={"error": error, "times": 1}).status_code == 204
    status, description = telegram.ERRORS[error]
    response = send_telegram(client, "x")
    document = response.json()
    assert (response.status_code, document["ok"]) == (status, False)
    assert document["error_code"] == (400 if status == 200 else status)
    assert document["description"] == description.format(1)
    assert send_telegram(client, "x").status_code == 200


def test_telegram_retry_after_is_in_body_and_optional_header(client: httpx.Client) -> None:
    client.post("/telegram/42?error=too_many&retry_after=35")
    response = send_telegram(client, "x")
    assert (response.json()["parameters"], response.headers["retry-after"]) == ({"retry_after": 35}, "35")
    client.post("/telegram/42?error=too_many&retry_after=35&header=0")
    response = send_telegram(client, "x")
    assert (response.json()["parameters"], "retry-after" in response.headers) == ({"retry_after": 35}, False)


def test_telegram_group_allows_20_messages_per_minute(client: httpx.Client) -> None:
    responses = [send_telegram(client, "x", -1001) for _ in range(21)]
    assert [response.status_code for response in responses] == [200] * 20 + [429]
    assert responses[-1].json()["parameters"]["retry_after"] == 60
    assert send_telegram(client, "x", 42).status_code == 200


def test_migrated_group_reports_new_chat_id(client: httpx.Client) -> None:
    client.post("/telegram/-7?error=migrated&migrate_to=-1009")
    assert send_telegram(client, "x", -7).json()["parameters"] == {"migrate_to_chat_id": -1009}


def test_discord_message_is_accepted_and_stored(client: httpx.Client) -> None:
    response = send_discord(client, {"content": "hello"})
    assert (response.status_code, response.json()["content"]) == (200, "hello")
    assert send_discord(client, {"content": "there"}, wait=False).status_code == 204
    for path in (f"/webhooks/4711/{HOOK}", f"/api/v10/webhooks/4711/{HOOK}"):
        assert client.post(path, json={"content": "too"}).status_code == 204
    assert [each["text"] for each in messages(client, "/discord/4711")] == ["hello", "there", "too", "too"]


@pytest.mark.parametrize(
    ("message", "response"),
    [
        ({}, (400, 50006)),
        ({"content": ""}, (400, 50006)),
        ({"content": " \n"}, (400, 50006)),
        ({"content": "a" * 2001}, (400, 50035)),
        ({"content": 7}, (400, 50035)),
        ({"embeds": [{}] * 11}, (400, 50035)),
        ({"content": "x", "username": ""}, (400, 50035)),
        ({"content": "x", "username": "Discordia"}, (400, 50035)),
    ],
)
def test_discord_rejects_invalid_message(
    client: httpx.Client, message: dict[str, object], response: tuple[int, int]
) -> None:
    assert discord_error(send_discord(client, message)) == response
    assert send_discord(client, {"content": ROCKET * 2000}).status_code == 200


def test_discord_rejects_invalid_request(client: httpx.Client) -> None:
    assert discord_error(send_discord(client, webhook="news")) == (400, 50035)
    assert discord_error(client.post("/api/webhooks/4711/a%20b", json={"content": "x"})) == (401, 50027)
    assert discord_error(client.post(f"/api/webhooks/4711/{HOOK}", content=b"{")) == (400, 50109)
    assert client.get(f"/api/webhooks/4711/{HOOK}").status_code == 405


def test_error_scripted_zero_times_is_never_returned(client):
    client.post("/discord/4711", params={"error": "forbidden", "times": 0})
    assert send_discord(client).status_code == 200


@pytest.mark.parametrize("error", discord.ERRORS)
def test_discord_returns_scripted_error(client: httpx.Client, error: str) -> None:
    client.post("/discord/4711", params={"error": error, "times": 2})
    status, code, sentence = discord.ERRORS[error]
    for _ in range(2):
        response = send_discord(client)
        document = response.json()
        assert (response.status_code, document["message"], document.get("code", 0)) == (status, sentence, code)
    assert send_discord(client).status_code == 200


def test_discord_hides_dropped_message_without_wait(client: httpx.Client) -> None:
    client.post("/discord/4711?error=not_kept")
    assert send_discord(client, wait=False).status_code == 204
    assert send_discord(client).status_code == 400
    assert messages(client, "/discord") == []


def test_discord_allows_5_requests_per_2_seconds_by_default(client: httpx.Client) -> None:
    responses = [send_discord(client) for _ in range(6)]
    assert [response.status_code for response in responses] == [200] * 5 + [429]
    limited = responses[-1]
    assert limited.json()["retry_after"] == 2
    assert limited.headers["retry-after"] == "2"
    client.post("/discord/4711?limit=0")
    assert [send_discord(client).status_code for _ in range(9)] == [200] * 9


def test_mentions_ping_unless_disallowed(client: httpx.Client) -> None:
    text = "@everyone @here <@&12> <@34> <@!56>"
    send_discord(client, {"content": text})
    no_mentions: dict[str, list[str]] = {"parse": []}
    for allowed in ({}, no_mentions, {"parse": ["everyone", "roles"]}):
        send_discord(client, {"content": text, "allowed_mentions": allowed})
    pings = [each["pings"] for each in messages(client, "/discord")]
    assert pings == [["<@34>", "<@!56>"], [], [], ["@everyone", "@here", "<@&12>"]]


@pytest.mark.parametrize(
    ("path", "names"),
    [
        ("/telegram/42?error=unknown_webhook", "unauthorized"),
        ("/discord/4711?error=unauthorized", "unknown_webhook"),
        ("/telegram/42", "limit"),
        ("/telegram?error=blocked", "/telegram/"),
        ("/discord/4711?limit=many", "limit"),
        ("/discord/4711?error=forbidden&times=-1", "times"),
        ("/discord/4711?errror=forbidden", "retry_after"),
        ("/telegram/42?error=migrated&migrate_to=here", "migrate_to"),
    ],
)
def test_invalid_script_error_lists_valid_options(client: httpx.Client, path: str, names: str) -> None:
    response = client.post(path)
    assert (response.status_code, names in response.json()["detail"]) == (400, True)


def test_scripting_rejects_other_methods(client: httpx.Client) -> None:
    assert client.put("/telegram/42").status_code == 405


@pytest.mark.parametrize("path", ["/discord/4711", "/discord", "/received"])
def test_reset_clears_messages_errors_and_limits(client: httpx.Client, path: str) -> None:
    send_discord(client)
    client.post("/discord/4711?error=forbidden")
    client.post("/discord/4711?limit=1")
    assert client.delete(path).status_code == 204
    assert messages(client, "/discord") == []
    assert [send_discord(client).status_code for _ in range(5)] == [200] * 5


def test_recorded_requests_have_tokens_redacted(client: httpx.Client) -> None:
    send_telegram(client, "x")
    send_telegram(client, "x", token="110201543:")
    send_discord(client)
    client.post(f"/api/v10/webhooks/4711/{HOOK}/slack", json={})
    received = client.get("/received").json()["data"]
    assert [(each["path"], each["query"], each["status"]) for each in received] == [
        ("/bot***/sendMessage", "", 200),
        ("/bot***/sendMessage", "", 401),
        ("/api/v10/webhooks/4711/***", "wait=true", 200),
    ]


def test_index_page_lists_all_chat_errors(client: httpx.Client) -> None:
    page = client.get("/").text
    assert not [name for name in (*telegram.ERRORS, *discord.ERRORS, *slack.ERRORS) if name not in page]


@pytest.mark.parametrize(("version", "body", "header"), [("", 1900, "1900"), ("/v6", 1900, "1900"), ("/v10", 1.9, "2")])
def test_discord_delay_unit_depends_on_api_version(client, version, body, header):
    client.post("/discord/4711?error=rate_limited&retry_after=1.9")
    response = client.post(f"/api{version}/webhooks/4711/{HOOK}", json=TEXT)
    assert (response.json()["retry_after"], response.headers["retry-after"]) == (body, header)


def test_discord_global_limit_spans_webhooks(client):
    client.post("/discord/global?limit=2&seconds=1")
    responses = [send_discord(client, webhook=webhook) for webhook in "123"]
    assert [response.status_code for response in responses] == [200, 200, 429]
    assert (responses[-1].json()["global"], responses[-1].headers["x-ratelimit-scope"]) == (True, "global")


def test_telegram_mention_pings_unless_in_code(client):
    def send(offset, length):
        entities = [{"type": "pre", "offset": offset, "length": length}]
        body = {"chat_id": 42, "text": f"{ROCKET} @alice @robert a@example.com", "entities": entities}
        return client.post(f"/bot{TOKEN}/sendMessage", json=body).status_code

    assert [send(3, 6), send(3, 600)] == [200, 400]
    assert [each["pings"] for each in messages(client, "/telegram")] == [["@robert"]]


def test_slack_stores_messages_and_returns_plain_text(client):
    def send(**request):
        response = client.post(f"/services/T1/B2/{HOOK}", **request)
        return response.status_code, response.text

    assert send(json={"text": "<!here> &lt;!channel&gt;"}) == (200, "ok")
    assert [send(json={}), send(content=b"{")] == [(400, "no_text"), (400, "invalid_payload")]
    client.post("/slack/B2?error=channel_is_archived&times=1")
    assert send(json={"text": "x"}) == (410, "channel_is_archived")
    client.post("/slack/B2?limit=1")
    assert client.post(f"/services/T1/B2/{HOOK}", json={"text": "x"}).headers["retry-after"] == "2"
    assert [each["pings"] for each in messages(client, "/slack/B2")] == [["<!here>"]]
    assert HOOK not in client.get("/received").text


def test_message_ids_are_not_reused_after_a_reset(client: httpx.Client) -> None:
    before = send_telegram(client, "first").json()["result"]["message_id"]
    client.delete("/telegram/42").raise_for_status()
    after = send_telegram(client, "second").json()["result"]["message_id"]
    assert (before, after) == (1, 2)
