"""Chat URLs and tokens have one canonical form and cannot inject anything into a request path."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.egress.rejection import EgressRejection, EgressRejectionReason
from relay.domain.egress.url import ParsedUrl, parse_url
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import InvalidSecret
from relay.transports.chat.driver import MAX_TOKEN_LENGTH, Chat
from relay.transports.interface import Platforms
from relay.transports.registry import CHAT_TRANSPORTS, DRIVERS, transport_for_url

TELEGRAM, DISCORD = "telegram", "discord"
BOT = "110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
HOOK = "aB3-_xY0"

CHATS = [
    (TELEGRAM, "telegram://42", "42"),
    (TELEGRAM, "telegram://-1001234567890", "-1001234567890"),
    (TELEGRAM, "Telegram://-9223372036854775808", "-9223372036854775808"),
    (TELEGRAM, "telegram://9223372036854775807", "9223372036854775807"),
    (TELEGRAM, "TELEGRAM://@relay_news", "@relay_news"),
    (DISCORD, "discord://1", "1"),
    (DISCORD, "discord://18446744073709551615", "18446744073709551615"),
]

INVALID_CHATS = [
    (TELEGRAM, "telegram://", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://0", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://-0", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://007", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://+7", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://9223372036854775808", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://-9223372036854775809", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://\u0661\u0662", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://42\n", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://42/", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://42?x=1", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://user:pw@42", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://relay_news", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://@abc", EgressRejectionReason.HOST),
    (TELEGRAM, "telegram://@relay/news", EgressRejectionReason.HOST),
    (TELEGRAM, "https://api.telegram.org/", EgressRejectionReason.SCHEME),
    (TELEGRAM, "discord://1", EgressRejectionReason.SCHEME),
    (TELEGRAM, "telegram:42", EgressRejectionReason.SCHEME),
    (TELEGRAM, "", EgressRejectionReason.SCHEME),
    (DISCORD, "discord://-1", EgressRejectionReason.HOST),
    (DISCORD, "discord://18446744073709551616", EgressRejectionReason.HOST),
    (DISCORD, "discord://1/../2", EgressRejectionReason.HOST),
    (DISCORD, "discord://@channel", EgressRejectionReason.HOST),
    (DISCORD, "https://discord.com/api/webhooks/1/token", EgressRejectionReason.SCHEME),
]


@pytest.mark.parametrize(("transport", "url", "chat_id"), CHATS)
def test_chat_url_is_parsed(transport: str, url: str, chat_id: str) -> None:
    assert CHAT_TRANSPORTS[transport].parse_url(url) == Chat(chat_id)


@pytest.mark.parametrize(("transport", "url", "reason"), INVALID_CHATS)
def test_invalid_chat_url_is_rejected_with_expected_format(
    transport: str, url: str, reason: EgressRejectionReason
) -> None:
    rejected = CHAT_TRANSPORTS[transport].parse_url(url)
    assert isinstance(rejected, EgressRejection)
    assert (rejected.reason, f"{transport}://" in rejected.detail) == (reason, True)


@given(st.sampled_from(sorted(CHAT_TRANSPORTS)), st.text())
@example(TELEGRAM, "-1001234567890")
@example(TELEGRAM, "@relay_news")
@example(DISCORD, "4711")
@example("slack", "T1/B2")
def test_canonical_chat_url_round_trips(transport: str, chat_id: str) -> None:
    chat = CHAT_TRANSPORTS[transport].parse_url(f"{transport}://{chat_id}")
    if isinstance(chat, Chat):
        assert CHAT_TRANSPORTS[transport].parse_url(f"{transport}://{chat.id}") == Chat(chat.id)


def test_scheme_selects_transport_and_defaults_to_http() -> None:
    urls = ["telegram://1", "Discord://1", "https://x.example", "telegrams://1", "telegram:1", ""]
    assert [transport_for_url(url) for url in urls] == [TELEGRAM, DISCORD, *["http"] * 4]


@pytest.mark.parametrize(("transport", "token"), [(TELEGRAM, BOT), (TELEGRAM, "1:a"), (DISCORD, HOOK), (DISCORD, "-")])
def test_well_formed_token_is_accepted(transport: str, token: str) -> None:
    assert CHAT_TRANSPORTS[transport].validate_secret(token, SignatureProfile.NONE).expose() == token


@pytest.mark.parametrize("transport", sorted(CHAT_TRANSPORTS))
@pytest.mark.parametrize(
    "text",
    ["", "a b", "1:a/../getMe", "1:a?x", "1:a#", "1:a%2F", "1:a\n", "1:", ":a", "1:\u00e9", "whsec_AAAA="],
)
def test_token_that_could_alter_path_is_rejected(transport: str, text: str) -> None:
    with pytest.raises(InvalidSecret) as rejected:
        CHAT_TRANSPORTS[transport].validate_secret(text, SignatureProfile.NONE)
    assert not text.strip() or text not in str(rejected.value)


@pytest.mark.parametrize(("transport", "start"), [(TELEGRAM, "1:"), (DISCORD, "")])
def test_token_length_is_limited(transport: str, start: str) -> None:
    longest = start + "a" * (MAX_TOKEN_LENGTH - len(start))
    assert CHAT_TRANSPORTS[transport].validate_secret(longest, SignatureProfile.NONE) == Secret(longest)
    with pytest.raises(InvalidSecret):
        CHAT_TRANSPORTS[transport].validate_secret(longest + "a", SignatureProfile.NONE)


def test_secret_part_omits_public_bot_id() -> None:
    parts = [CHAT_TRANSPORTS[TELEGRAM].parse_token(BOT), CHAT_TRANSPORTS[DISCORD].parse_token(HOOK)]
    assert parts == [BOT.partition(":")[2], HOOK]


def test_token_fingerprint_is_per_platform_and_none_for_http() -> None:
    assert DRIVERS[TELEGRAM].token_fingerprint(Secret(BOT)) == DRIVERS[TELEGRAM].token_fingerprint(Secret(BOT))
    fingerprints = {
        DRIVERS[TELEGRAM].token_fingerprint(Secret(BOT)),
        DRIVERS[TELEGRAM].token_fingerprint(Secret(BOT + "x")),
        DRIVERS[DISCORD].token_fingerprint(Secret(BOT)),
        DRIVERS["http"].token_fingerprint(Secret(BOT)),
    }
    assert len(fingerprints) == 4
    assert DRIVERS["http"].token_fingerprint(Secret(BOT)) is None


BASES = Platforms(telegram="no address", discord="http://127.0.0.1:9099/api/")


@pytest.mark.parametrize(
    ("url", "is_rejected"),
    [
        ("https://discord.com/api/webhooks/1/token", True),
        ("https://ptb.discord.com/api/v9/webhooks/1/token", True),
        ("http://127.0.0.1:9099/api/webhooks/1/token", True),
        ("https://api.telegram.org/bot1:a/sendMessage", True),
        ("https://api.telegram.org/file/bot1:a/x", True),
        ("http://127.0.0.1:9099/bot1:a/sendMessage", False),
        ("https://example.com/api/webhooks/1/token", False),
        ("https://discord.com/apiwebhooks/1/token", False),
        ("https://discord.com/", False),
    ],
)
def test_platform_url_containing_token_is_rejected(url: str, is_rejected: bool) -> None:
    target = parse_url(url)
    assert isinstance(target, ParsedUrl)
    rejection = next(filter(None, (chat.reject_token_in_url(target, BASES) for chat in CHAT_TRANSPORTS.values())), None)
    assert (rejection is not None) is is_rejected
    assert rejection is None or (rejection.reason, "token/" in rejection.detail) == (
        EgressRejectionReason.CREDENTIAL,
        False,
    )
