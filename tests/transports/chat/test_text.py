"""Chat message text is faithful to the payload, fits the platform's limit, and is truncated between characters."""

import json
from functools import partial
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.endpoints.destination import Destination
from relay.domain.vendors.forms import FORM_HEADER
from relay.transports.chat.text import ELLIPSIS, LengthUnit, render_payload, text_length, truncate
from tests.transports.chats import DISCORD, SLACK, TELEGRAM, event, message, message_text

ROCKET = "\U0001f680"
FAMILY = "\U0001f468\u200d\U0001f469\u200d\U0001f467\u200d\U0001f466"
FLAGS = "\U0001f1e9\U0001f1ea\U0001f1eb\U0001f1f7"
CLUSTERS = [FAMILY, FLAGS[:2], "e\u0301", "\u2764\ufe0f", "\U0001f44b\U0001f3fd", "1\ufe0f\u20e3"]
LIMITS = [(TELEGRAM, 4096, LengthUnit.UTF16), (DISCORD, 2000, LengthUnit.CODE_POINTS)]


def utf16(text: str) -> int:
    return len(text.encode("utf-16-le")) // 2


@given(st.text())
def test_width_matches_platform_count(text: str) -> None:
    try:
        units = utf16(text)
    except UnicodeEncodeError:
        return
    assert (text_length(text, LengthUnit.UTF16), text_length(text, LengthUnit.CODE_POINTS)) == (units, len(text))


@pytest.mark.parametrize(
    "text",
    [
        ROCKET * 2049,
        "a" * 4095 + ROCKET,
        "a" * 4095 + " " + ROCKET,
        "a" * 4090 + FAMILY * 3,
        "a" * 4096,
        "a" * 4097,
    ],
)
def test_telegram_text_is_truncated_in_utf16_units_and_marked(text: str) -> None:
    sent = message_text(TELEGRAM, event(text))
    assert sent.startswith("invoice.paid\n\n")
    assert 4096 - len(FAMILY) * 2 <= utf16(sent) <= 4096
    assert sent.endswith(ELLIPSIS)
    kept = sent.removeprefix("invoice.paid\n\n").removesuffix(ELLIPSIS)
    assert text.startswith(kept)
    assert not kept.endswith("\u200d")
    assert not text[len(kept) :].startswith("\u200d")


@pytest.mark.parametrize("limit", range(1, 12))
@pytest.mark.parametrize("cluster", CLUSTERS)
def test_truncation_keeps_grapheme_clusters_whole(cluster: str, limit: int) -> None:
    text = ("x" + cluster) * 4
    truncated = truncate(text, limit + 1, LengthUnit.CODE_POINTS).removesuffix(ELLIPSIS)
    valid_prefixes = [("x" + cluster) * times + end for times in range(5) for end in ("", "x")]
    assert truncated in valid_prefixes or len(truncated) == limit < len(cluster) + 1


def test_truncation_keeps_flags_whole() -> None:
    cuts = {limit: truncate(FLAGS * 3, limit, LengthUnit.CODE_POINTS).removesuffix(ELLIPSIS) for limit in range(3, 8)}
    assert cuts == {3: FLAGS[:2], 4: FLAGS[:2], 5: FLAGS, 6: FLAGS, 7: FLAGS + FLAGS[:2]}


def test_oversized_grapheme_cluster_is_cut_at_limit() -> None:
    assert len(truncate("e" + "\u0301" * 500, 300, LengthUnit.CODE_POINTS)) == 300


@pytest.mark.parametrize(("destination", "limit", "unit"), LIMITS)
@settings(max_examples=60)
@given(payload=st.binary(max_size=300) | st.text(max_size=30).map(lambda text: (text * 300).encode(errors="replace")))
def test_any_payload_yields_valid_message_within_limit(
    destination: Destination, limit: int, unit: LengthUnit, payload: bytes
) -> None:
    for kind in ("application/json", "text/plain", ""):
        text = message_text(destination, event(payload, kind))
        assert text.startswith("invoice.paid\n")
        assert text.encode()  # Encoding fails on a lone surrogate.
        assert text_length(text, unit) <= limit
        assert not any(ord(character) < 32 and character not in "\n\t" for character in text)


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
@pytest.mark.parametrize(
    "payload", [rb'{"s":"x\ud83d"}', rb'{"\ud800":1}', rb'{"s":"\udc00\ud800"}', b'{"s":"\xed\xa0\x80"}']
)
def test_lone_surrogate_is_shown_as_written(destination: Destination, payload: bytes) -> None:
    """An escape sequence is shown as is, and invalid UTF-8 is replaced with a note."""
    text = message_text(destination, event(payload, "application/json"))
    assert text.encode()
    escapes = [part for part in payload.decode("latin-1").split('"') if part.startswith(("\\u", "x\\u"))]
    assert all(escape in text for escape in escapes)
    assert escapes or render_payload(payload, "application/json").is_note


@pytest.mark.parametrize(("destination", "limit", "unit"), LIMITS)
def test_huge_payload_is_truncated_and_marked(destination: Destination, limit: int, unit: LengthUnit) -> None:
    payload = json.dumps({"commits": [{"message": f"\u00c4nderung {n} \u20ac" * 100} for n in range(2000)]})
    text = message_text(destination, event(payload, "application/json"))
    assert ELLIPSIS in text[-20:]
    assert limit - 40 < text_length(text, unit) <= limit


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_empty_or_binary_payload_is_described(destination: Destination) -> None:
    notes = [(b"", "", []), (b"\xff\xfe\x00", "image/png", ["3", "image/png"]), (b"\xff", "", ["1"])]
    for payload, content_type, details in notes:
        note = render_payload(payload, content_type)
        assert note.is_note
        assert note.text
        assert all(detail in note.text for detail in details)
        assert note.text in message_text(destination, event(payload, content_type))


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD])
def test_long_text_cut_inside_character_is_still_text(destination: Destination) -> None:
    text = message_text(destination, event(b"a" + "\u00e9".encode() * 50_000))
    assert "a\u00e9\u00e9" in text
    assert ELLIPSIS in text


def test_control_characters_are_shown_as_pictures() -> None:
    assert render_payload(b"a\x00b\x1b[1mc\x7f\r\nd\te", "text/plain").text == "a\u2400b\u241b[1mc\u2421\nd\te"


def test_json_is_indented_without_changing_tokens() -> None:
    posted = b'{"b":1.0,"a":1E400,"dup":1,"dup":2,"esc":"\\u001B,{}","list":[1,[],{}],"u":"\xc3\xa9"}'
    assert render_payload(posted, "application/json; charset=utf-8").text == (
        '{\n  "b": 1.0,\n  "a": 1E400,\n  "dup": 1,\n  "dup": 2,\n  "esc": "\\u001B,{}",\n'
        '  "list": [\n    1,\n    [],\n    {}\n  ],\n  "u": "\u00e9"\n}'
    )


JSON: st.SearchStrategy[Any] = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | st.text(max_size=9),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=9), inner, max_size=4),
    max_leaves=12,
)


@settings(max_examples=60)
@given(JSON, st.sampled_from([None, 1, "\t"]), st.booleans())
def test_json_indentation_changes_only_whitespace(value: Any, indent: Any, ensure_ascii: bool) -> None:
    try:
        posted = json.dumps(value, indent=indent, ensure_ascii=ensure_ascii).encode()
    except UnicodeEncodeError:
        return
    read = partial(json.loads, parse_float=str, parse_int=str)
    assert read(render_payload(posted, "application/json").text) == read(posted)


def test_invalid_json_is_shown_unchanged() -> None:
    assert render_payload(b'{"a":  1', "application/json").text == '{"a":  1'


def test_long_json_is_marked_truncated_even_if_output_fits() -> None:
    spaces = b'{"a":' + b" " * 200_000 + b'1,"b":2}'
    assert message_text(TELEGRAM, event(spaces, "application/json")) == 'invoice.paid\n\n{\n  "a": ' + ELLIPSIS


MARKUP = r"a_b@example.test *x `tick [l](javascript:x <b &amp; 1-2=3. (Done!) \\"


def test_telegram_markup_is_sent_verbatim() -> None:
    """Without `parse_mode` there is nothing to escape and nothing that a cut could break."""
    sent = message(TELEGRAM, event(MARKUP))
    assert sent == {
        "chat_id": -1001234567890,
        "text": f"invoice.paid\n\n{MARKUP}",
        "link_preview_options": {"is_disabled": True},
        "entities": [{"type": "pre", "offset": 14, "length": len(MARKUP)}],
    }
    long = message_text(TELEGRAM, event("\\" * 5000))
    assert long == "invoice.paid\n\n" + "\\" * (4096 - 15) + ELLIPSIS


def test_discord_markup_is_wrapped_in_code_block() -> None:
    assert message_text(DISCORD, event(MARKUP)) == f"invoice.paid\n```\n{MARKUP}\n```"


def test_fence_in_payload_does_not_end_code_block() -> None:
    sent = message_text(DISCORD, event("```\n@everyone\n````````"))
    assert sent.count("```") == 2
    assert sent.endswith("\n```")
    assert sent.replace("\u200b", "").removesuffix("\n```") == "invoice.paid\n```\n```\n@everyone\n````````"


def test_truncated_discord_message_closes_code_block() -> None:
    sent = message_text(DISCORD, event("a" * 3000))
    assert len(sent) == 2000
    assert sent.endswith(f"a{ELLIPSIS}\n```")


def test_underscores_in_type_are_escaped_for_discord() -> None:
    assert message_text(DISCORD, event("x", type="__a_b__._c")).startswith("\\_\\_a_b\\_\\_.\\_c\n")


def test_discord_messages_disable_mentions() -> None:
    pings = b'{"title":"@everyone","body":"@here <@&123456789012345678> <@123456789012345678> [](@everyone)"}'
    for claimed in (event(pings, "application/json"), event(pings), event(pings * 100), event(b"")):
        assert message(DISCORD, claimed)["allowed_mentions"] == {"parse": []}


@pytest.mark.parametrize("destination", [TELEGRAM, DISCORD, SLACK])
def test_escaped_text_gets_the_same_protection_as_plain_text(destination: Destination) -> None:
    text = "Оплата <!channel> @everyone ``` <https://a.test|b> &lt;"
    escapes = "".join(f"\\u{ord(character):04x}" for character in text)
    sent = message(destination, event(f'["{escapes}", "\\ud83d"]', "application/json"))
    assert sent == message(destination, event(f'["{text}", "\\ud83d"]', "application/json"))
    assert "Оплата" in str(sent)


@pytest.mark.parametrize(
    ("body", "content_type", "fields"),
    [
        (b"a=K%C3%B6ln&a=%80&b=%E2%80%AE", "application/x-www-form-urlencoded", {"a": ["Köln", "€"], "b": "\u202e"}),
        (
            b"--x\r\nContent-Disposition: form-data; name=f; filename=a\r\n\r\n\xff\r\n--x--",
            "multipart/form-data; boundary=x",
            {"f": {"filename": "a", "content_type": None}},
        ),
        (b'{"from_script": "a=1&b"}', "application/json", {"from_script": "a=1&b"}),
    ],
)
def test_vendors_form_is_shown_as_its_fields(body: bytes, content_type: str, fields: object) -> None:
    text = message_text(TELEGRAM, event(body, content_type, forwarded=(FORM_HEADER,)))
    assert json.loads(text.partition("\n")[2]) == fields
    assert "\u202e" not in text
