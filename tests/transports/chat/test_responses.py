"""Chat platform responses are translated into send results that the common rules classify."""

import json
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.delivery.outcome import OutcomeClass, classify_result
from relay.domain.delivery.request import ErrorClass, PlatformStatus, SendResult
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.signing import InvalidSecret
from relay.transports.discord import driver as discord
from relay.transports.telegram import driver as telegram
from tests.support.deliveries import changed
from tests.transports.chats import BOT, BOT_SECRET, DISCORD, HOOK, SLACK, TELEGRAM, event, prepared, read_response
from tests.transports.samples import CLAIMED, ENTROPY, TIMESTAMP

SENT = {"ok": True, "result": {"message_id": 7, "text": "x" * 6000}}
STATUSES = [
    200, 201, 202, 204, 206, 207, 226, 299, 300, 301, 304, 307, 400, 401, 403, 404, 405, 408, 409, 410, 413, 415, 418,
    421, 422, 423, 425, 426, 428, 429, 451, 499, 500, 501, 502, 503, 504, 507, 511, 520, 522, 524, 530, 599, 600,
]  # fmt: skip # a list of numbers
GONE = {401, 403, 404}


def telegram_error(code: int, description: str, **parameters: object) -> dict[str, object]:
    return {"ok": False, "error_code": code, "description": description, "parameters": parameters}


def reason(result: SendResult) -> str:
    return str(classify_result(result).reason)


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_chats_use_common_classification_with_exceptions(destination: Destination) -> None:
    """An invalid token, chat or webhook disables the endpoint, and a bare 2xx does not prove delivery."""
    reasons = {status: reason(read_response(destination, status, b"")) for status in STATUSES}
    success_statuses = {200, 204} if destination is DISCORD else set()
    for status in STATUSES:
        if status in GONE:
            assert reasons[status] == "gone"
        elif 200 <= status < 300 and status not in success_statuses:
            assert reasons[status] == "odd_status"
        else:
            assert reasons[status] == reason(SendResult(status))


@pytest.mark.parametrize("status", [201, 202, 206, 226, 299])
@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_unexpected_2xx_is_retried(destination: Destination, status: int) -> None:
    assert classify_result(read_response(destination, status, b"")).outcome_class is OutcomeClass.RETRYABLE


def test_telegram_success_is_200_with_ok_even_if_truncated() -> None:
    assert reason(read_response(TELEGRAM, 200, SENT)) == "accepted"
    truncated = read_response(TELEGRAM, 200, b' {"ok" : true,"result":{"text":"' + b"x" * 4000)
    assert reason(truncated) == "accepted"


@pytest.mark.parametrize(
    "body", [b"", b"ok", b'{"ok":false}', b'{"ok":"true"}', b'{"ok":truest}', b'{"result":1}', b"[]", b"\xff"]
)
def test_200_without_ok_is_not_success(body: bytes) -> None:
    result = read_response(TELEGRAM, 200, body)
    assert (result.platform_status, classify_result(result).outcome_class) == (
        PlatformStatus.UNPROVEN,
        OutcomeClass.RETRYABLE,
    )


def test_200_with_error_body_is_treated_as_that_error() -> None:
    result = read_response(TELEGRAM, 200, telegram_error(400, "Bad Request: chat not found"))
    assert (result.status_code, reason(result), result.detail[:27]) == (400, "gone", "Bad Request: chat not found")
    result = read_response(TELEGRAM, 200, telegram_error(429, "Too Many Requests: retry after 3", retry_after=3))
    assert (reason(result), result.headers) == ("throttled", (("retry-after", "3"),))


def test_telegram_retry_after_becomes_header() -> None:
    result = read_response(TELEGRAM, 429, telegram_error(429, "Too Many Requests: retry after 35", retry_after=35))
    assert result.headers == (("retry-after", "35"),)
    assert (reason(result), classify_result(result).responded) == ("throttled", True)


@pytest.mark.parametrize(
    ("retry_after", "seconds"), [(0.3, "1"), (1.5, "2"), (2.0, "2"), (64.57, "65"), (1e300, "1000000000")]
)
def test_discord_fractional_retry_after_is_rounded_up(retry_after: float, seconds: str) -> None:
    result = read_response(
        DISCORD, 429, {"message": "You are being rate limited.", "retry_after": retry_after, "global": False}
    )
    assert result.headers == (("retry-after", seconds),)


@pytest.mark.parametrize("retry_after", [None, True, "3", -1, 0, [], {}])
def test_invalid_retry_after_is_ignored(retry_after: object) -> None:
    assert read_response(DISCORD, 429, {"retry_after": retry_after}).headers == ()
    assert read_response(TELEGRAM, 429, telegram_error(429, "", retry_after=retry_after)).headers == ()


def test_longer_retry_after_wins() -> None:
    body = {"retry_after": 2.5}
    assert read_response(DISCORD, 429, body, ("retry-after", "60")).headers == (("retry-after", "60"),)
    assert read_response(DISCORD, 429, body, ("retry-after", "1")).headers[0] == ("retry-after", "3")
    assert read_response(DISCORD, 429, body, ("retry-after", "soon")).headers[0] == ("retry-after", "3")
    assert read_response(DISCORD, 429, b"<html>", ("retry-after", "60")).headers == (("retry-after", "60"),)


@pytest.mark.parametrize(
    ("status", "description", "expected"),
    [
        (400, "Bad Request: chat not found", "gone"),
        (400, "Bad Request: private chat not found", "gone"),
        (400, "Bad Request: PEER_ID_INVALID", "gone"),
        (400, "Bad Request: not enough rights to send text messages to the chat", "gone"),
        (400, "Bad Request: need administrator rights in the channel chat", "gone"),
        (400, "Bad Request: message is too long", "rejected"),
        (400, "Bad Request: message text is empty", "rejected"),
        (400, "Bad Request: message thread not found", "gone"),
        (400, "Bad Request: TOPIC_CLOSED", "gone"),
        (400, "Bad Request: TOPIC_DELETED", "gone"),
        (400, "Bad Request: CHAT_RESTRICTED", "gone"),
        (400, "Bad Request: CHAT_WRITE_FORBIDDEN", "gone"),
        (400, "Bad Request: CHAT_SEND_PLAIN_FORBIDDEN", "gone"),
        (400, "Logged out", "gone"),
        (400, "Bad Request: can't parse entities: …", "rejected"),
        (401, "Unauthorized", "gone"),
        (403, "Forbidden: bot was blocked by the user", "gone"),
        (404, "Not Found", "gone"),
        (500, "Internal Server Error", "server_error"),
        (502, "Bad Gateway", "server_error"),
    ],
)
def test_telegram_errors_keep_their_description(status: int, description: str, expected: str) -> None:
    """A message that Telegram rejects is not retried."""
    result = read_response(TELEGRAM, status, telegram_error(status, description))
    assert (reason(result), result.detail.startswith(description)) == (expected, True)


@pytest.mark.parametrize(
    ("status", "code", "message", "expected"),
    [
        (400, 50035, "Invalid Form Body", "rejected"),
        (400, 50006, "Cannot send an empty message", "rejected"),
        (400, 220001, "Webhooks posted to forum channels must have a thread_name or thread_id", "gone"),
        (400, 10003, "Unknown Channel", "gone"),
        (400, 160005, "Thread is locked", "gone"),
        (401, 50027, "Invalid Webhook Token", "gone"),
        (403, 50013, "Missing Permissions", "gone"),
        (404, 10015, "Unknown Webhook", "gone"),
        (502, 0, "Bad Gateway", "server_error"),
    ],
)
def test_discord_errors_include_their_code(status: int, code: int, message: str, expected: str) -> None:
    result = read_response(DISCORD, status, {"message": message, "code": code})
    assert (reason(result), result.detail.startswith(f"{message} ({code})" if code else message)) == (expected, True)


@pytest.mark.parametrize(("destination", "advice"), [(TELEGRAM, telegram._GONE), (DISCORD, discord._GONE)])
def test_gone_endpoint_error_includes_advice(destination: Destination, advice: dict[int, str]) -> None:
    assert all(advice[status] in read_response(destination, status, b"").detail for status in GONE)


def test_missing_chat_error_includes_advice() -> None:
    detail = read_response(TELEGRAM, 400, telegram_error(400, "Bad Request: chat not found")).detail
    assert telegram._NO_SUCH_CHAT in detail


def test_migrated_group_error_names_new_id() -> None:
    message = "Bad Request: group chat was upgraded to a supergroup chat"
    result = read_response(TELEGRAM, 400, telegram_error(400, message, migrate_to_chat_id=-1009876543210))
    assert reason(result) == "gone"
    assert result.detail.startswith(message)
    assert "telegram://-1009876543210" in result.detail


@pytest.mark.parametrize(
    ("body", "headers"),
    [
        ({"message": "Cloudflare is blocking your request", "code": 40333}, ()),
        (b"<html>", (("content-type", "text/html; charset=UTF-8"),)),
    ],
)
def test_cloudflare_block_throttles_instead_of_disabling(body: object, headers: tuple[tuple[str, str], ...]) -> None:
    result = read_response(DISCORD, 403, body, *headers)
    assert (reason(result), result.headers[0]) == ("throttled", ("retry-after", "600"))


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_result_without_response_is_unchanged(destination: Destination) -> None:
    result = SendResult(error_class=ErrorClass.CONNECT_REFUSED, detail="refused")
    assert prepared(destination).read(result) == result


def test_network_error_hides_the_operators_host() -> None:
    result = SendResult(error_class=ErrorClass.CONNECT_REFUSED, detail="Failed to connect to telegram.example")
    assert prepared(TELEGRAM).read(result).detail == "Failed to connect to api.telegram.org"


@pytest.mark.parametrize(("destination", "token", "secret"), [(TELEGRAM, BOT, BOT_SECRET), (DISCORD, HOOK, HOOK)])
def test_token_echoed_in_response_is_redacted(destination: Destination, token: str, secret: str) -> None:
    echo = f"/bot{token}/x and {secret}".encode()
    bodies = [echo, {"message": token, "description": token, "code": 1}, b"x" * 20 + secret[:9].encode()]
    for status in (200, 400, 401, 429, 500):
        for body in bodies:
            result = read_response(destination, status, body)
            assert secret[:9] not in f"{result}"
            assert secret[:9].encode() not in result.snippet


@pytest.mark.parametrize(("destination", "secret"), [(TELEGRAM, BOT_SECRET), (DISCORD, HOOK)])
def test_token_appears_only_in_request_url(destination: Destination, secret: str) -> None:
    prepared_destination = prepared(destination)
    request = prepared_destination.request(CLAIMED, timestamp=TIMESTAMP, entropy=ENTROPY)
    assert secret in request.url
    assert (
        secret not in f"{prepared_destination!r} {request!r} {request.display_url} {request.headers} {request.body!r}"
    )


def test_display_urls_hide_tokens_and_the_operators_base_urls() -> None:
    assert prepared(TELEGRAM).display_url == "https://api.telegram.org/bot***/sendMessage"
    assert prepared(DISCORD).display_url == "https://discord.com/api/v10/webhooks/4711/***?wait=true"


def test_message_has_only_content_type_and_user_agent_headers() -> None:
    for destination, user_agent in ((TELEGRAM, "Relay/1.2.3"), (DISCORD, "DiscordBot (https://relay.invalid, 1.2.3)")):
        request = prepared(destination).request(event("x"), timestamp=TIMESTAMP, entropy=ENTROPY)
        assert request.headers == (("Content-Type", "application/json"), ("User-Agent", user_agent))


def test_channel_is_addressed_by_name() -> None:
    prepared_destination = prepared(replace(TELEGRAM, url="telegram://@relay_news"))
    assert (
        b'"chat_id":"@relay_news"' in prepared_destination.request(CLAIMED, timestamp=TIMESTAMP, entropy=ENTROPY).body
    )


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_endpoint_timeout_overrides_default(destination: Destination) -> None:
    assert prepared(destination).timeout_seconds == 10.0
    assert prepared(changed(destination, timeout_seconds=2.5)).timeout_seconds == 2.5


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_endpoint_timeout_extends_read_timeout(destination: Destination) -> None:
    read_timeouts = [
        prepared(changed(destination, timeout_seconds=timeout))
        .request(CLAIMED, timestamp=TIMESTAMP, entropy=ENTROPY)
        .silence_seconds
        for timeout in (None, 20.0)
    ]
    assert read_timeouts == [0.0, 20.0]


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_malformed_url_or_token_is_rejected(destination: Destination) -> None:
    with pytest.raises(ValueError, match=f"{destination.transport}://"):
        prepared(changed(destination, url="https://example.com/"))
    with pytest.raises(InvalidSecret):
        prepared(changed(destination, secret=Secret("a/../b")))


@settings(max_examples=200)
@given(
    st.integers(200, 599),
    st.binary(max_size=60)
    | st.dictionaries(
        st.sampled_from(["ok", "error_code", "description", "parameters", "code", "message", "retry_after"]),
        st.none() | st.booleans() | st.integers() | st.floats() | st.text() | st.dictionaries(st.text(), st.integers()),
    ).map(lambda body: json.dumps(body).encode()),
)
def test_any_response_can_be_classified(status: int, body: bytes) -> None:
    for destination in (TELEGRAM, DISCORD, SLACK):
        result = read_response(destination, status, body)
        assert classify_result(result).outcome_class is not OutcomeClass.DEFERRED
        assert result.detail.isprintable()


@pytest.mark.parametrize("status", [400, 403])
@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_error_whose_body_was_lost_is_retried(destination, status):
    result = prepared(destination).read(SendResult(status, ErrorClass.PROTOCOL))
    assert classify_result(result).outcome_class is OutcomeClass.RETRYABLE
