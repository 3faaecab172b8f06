"""Threads, API versions, mentions, pacing and errors follow each platform's documentation."""

from dataclasses import replace

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from relay.domain.delivery.outcome import classify_result
from relay.domain.delivery.request import PlatformStatus, SendResult
from relay.domain.egress.masking import mask_endpoint_url, mask_url
from relay.domain.egress.policy import EgressPolicy
from relay.domain.egress.rejection import EgressRejection
from relay.observability.logs.redaction import redact
from relay.transports.chat.text import ELLIPSIS
from relay.transports.interface import Platforms
from relay.transports.registry import DRIVERS, prepare, transport_for_url
from tests.transports.chats import DISCORD, HOOK, SLACK, TELEGRAM, event, message, prepared, read_response

HTML = ("content-type", "text/html")


def validate(url):
    return DRIVERS[transport_for_url(url)].validate_url(url, EgressPolicy(), Platforms())


def discord_at(base):
    return prepare(DISCORD, user_agent="Relay/1.2.3", timeout_seconds=10.0, platforms=Platforms(discord=base))


@pytest.mark.parametrize(
    ("url", "stored"),
    [
        ("discord://4711?thread_id=1373237199272804352", "discord://4711?thread_id=1373237199272804352"),
        ("telegram://-1001?message_thread_id=7", "telegram://-1001?thread_id=7"),
        ("telegram://@relay_news?thread_id=7", "telegram://@relay_news?thread_id=7"),
        ("Slack://T024BE7LD/B07QX2K9Z4M", "slack://T024BE7LD/B07QX2K9Z4M"),
        ("slack://T1/B2?thread_ts=1712345678.000100", "slack://T1/B2?thread_id=1712345678.000100"),
    ],
)
def test_chat_url_is_normalized_and_never_masked(url, stored):
    assert validate(url).url == stored
    assert mask_endpoint_url(stored) == stored


@pytest.mark.parametrize(
    "url",
    [
        "discord://4711?",
        "discord://4711?thread_id=",
        "discord://4711?thread_id=1&wait=false",
        f"discord://4711?token={HOOK}",
        "telegram://-1001?thread_id=0",
        "telegram://-1001?thread_id=2147483648",
        "slack://T1",
        f"slack://T1/B2/{HOOK}",
        "slack://T1/B2?thread_id=17",
    ],
)
def test_invalid_thread_or_webhook_is_rejected_without_echo(url):
    rejection = validate(url)
    assert isinstance(rejection, EgressRejection)
    assert HOOK not in rejection.detail + mask_url(url)


def test_pasted_discord_url_is_corrected_with_its_thread():
    assert "discord://4711?thread_id=8," in validate(f"https://discord.com/api/webhooks/4711/{HOOK}?thread_id=8").detail


@pytest.mark.parametrize(
    ("base", "expected"),
    [
        ("https://discord.com/api", "https://discord.com/api/v10"),
        ("https://discord.com/api/v9", "https://discord.com/api/v9"),
        ("https://proxy.example/v2/discord", "https://proxy.example/v2/discord/v10"),
        ("https://v2", "https://v2/v10"),
    ],
)
def test_discord_version_is_appended_unless_present(base, expected):
    assert discord_at(base).url.startswith(f"{expected}/webhooks/4711/")


def test_discord_version_6_delay_is_read_as_milliseconds():
    response = SendResult(429, headers=(("retry-after", "1900"),), snippet=b'{"retry_after":1900}')
    assert discord_at("https://discord.com/api/v6").read(response).headers == (("retry-after", "2"),)


@pytest.mark.parametrize(
    ("status", "body", "headers", "is_global"),
    [
        (429, {"retry_after": 2, "global": True}, (), True),
        (429, {}, (("x-ratelimit-global", "True"),), True),
        (429, {}, (("x-ratelimit-scope", "global"),), True),
        (429, b"<html>", (HTML,), True),
        (429, {"message": "You are being blocked temporarily due to exceeding global rate limits."}, (), True),
        (403, {"code": 40333}, (), True),
        (429, {"retry_after": 2, "global": False}, (("x-ratelimit-scope", "shared"),), False),
        (403, b"<html>", (HTML,), False),
    ],
)
def test_discord_global_limit_is_recognized(status, body, headers, is_global):
    result = read_response(DISCORD, status, body, *headers)
    assert classify_result(result).reason == "throttled"
    assert (result.platform_status is PlatformStatus.THROTTLED_GLOBALLY) is is_global


@given(st.text(min_size=1))
@example("\U0001f680@alice " * 1000)
def test_telegram_code_block_covers_the_whole_payload(text):
    sent = message(TELEGRAM, event(f"@bob {text}"))
    (entity,) = sent["entities"]
    assert (entity["type"], entity["offset"]) == ("pre", len("invoice.paid\n\n"))
    assert entity["offset"] + entity["length"] == len(sent["text"].encode("utf-16-le")) // 2


def test_telegram_topic_is_sent_as_a_number():
    assert message(replace(TELEGRAM, url="telegram://-1001?thread_id=7"), event("x"))["message_thread_id"] == 7


def test_telegram_general_topic_is_omitted():
    assert "message_thread_id" not in message(replace(TELEGRAM, url="telegram://-1001?thread_id=1"), event("x"))


def test_slack_message_has_no_markup_mentions_or_previews():
    assert message(SLACK, event("<!channel> & <@U1> *x*")) == {
        "text": "invoice.paid\n\n&lt;!channel&gt; &amp; &lt;@U1&gt; *x*",
        "mrkdwn": False,
        "unfurl_links": False,
        "unfurl_media": False,
    }


@pytest.mark.parametrize("padding", range(5))
def test_slack_truncation_never_splits_an_escape(padding):
    text = message(SLACK, event("x" * padding + "&" * 5000))["text"]
    assert 3990 < len(text) <= 4000
    assert text.endswith(f"&amp;{ELLIPSIS}")


@pytest.mark.parametrize(
    ("status", "body", "expected"),
    [
        (200, b"ok", "accepted"),
        (200, b"<html>", "odd_status"),
        (204, b"", "odd_status"),
        (400, b"invalid_payload", "rejected"),
        (400, b"no_active_hooks", "gone"),
        (403, b"action_prohibited", "gone"),
        (404, b"\xff", "gone"),
        (410, b"channel_is_archived", "gone"),
        (429, b"rate_limited", "throttled"),
        (500, b"rollup_error", "server_error"),
    ],
)
def test_slack_response_is_classified(status, body, expected):
    assert classify_result(read_response(SLACK, status, body)).reason == expected


def test_slack_token_is_redacted():
    url = f"https://hooks.slack.com/services/T1/B2/{HOOK}"
    assert HOOK not in f"{prepared(SLACK)!r} {read_response(SLACK, 404, url.encode())} {redact(url)}"
