"""JSON files keep their exact text in any encoding, and mistakes are reported with their cause and position."""

import json
import re
from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.files import json_text
from relay.domain.files.json_text import decode_json, looks_like_json
from relay.domain.files.text import InvalidFile, decode_pem, decode_secret
from tests.support.saved_files import ENCODINGS

EVENT = '{"to": "René 🎉", "n": 1.10, "n": 1e400, "half": "\\ud83d", "long": %s}' % ("9" * 5000)


def rejection(decode, text):
    with pytest.raises(InvalidFile) as caught:
        decode(text.encode())
    return caught.value


def decode_batch(data, chunk_bytes=5):
    """Decode in small chunks, so that every test crosses their boundaries."""
    return [event for _, event in events_with_lines(data, chunk_bytes)]


def events_with_lines(data, chunk_bytes):
    return list(json_text.decode_batch(data[start : start + chunk_bytes] for start in range(0, len(data), chunk_bytes)))


@pytest.mark.parametrize("chunk_bytes", [1, 5, 1_000])
def test_each_event_has_its_first_line(chunk_bytes):
    data = b'{}\r\n\n{"a":\n1} {}\n[\n{\n},\n{}]\n{}'
    assert [line for line, _ in events_with_lines(data, chunk_bytes)] == [1, 3, 4, 6, 8, 9]


@pytest.mark.parametrize(("last", "line", "column"), [(b'{"a":\n 1 2}', 4, 4), (b"{]", 3, 5), (b'"\xff"', 3, None)])
@pytest.mark.parametrize("chunk_bytes", [4, 7, 1000])
def test_error_after_earlier_events_is_located(last, line, column, chunk_bytes):
    with pytest.raises(InvalidFile) as raised:
        decode_batch(b'{}\r\n{"a":\n1} ' + last + b"\n{}\n", chunk_bytes)
    assert (raised.value.line, raised.value.column) == (line, column)


@pytest.mark.parametrize("after", [b"", b"{}\n{}\n{}\n"])
@pytest.mark.parametrize("chunk_bytes", [4, 7, 1000])
def test_line_that_was_cut_short_is_named(after, chunk_bytes):
    with pytest.raises(InvalidFile) as raised:
        decode_batch(b"{}\r\n" * 40 + b'\n{"payload":\n' + after, chunk_bytes)
    assert raised.value.line > 42
    assert re.findall(r"\d+", raised.value.detail) == ["42"]


def test_batch_is_read_only_as_far_as_needed():
    chunks = iter([b'{"a": 1}\n', *[b"{]\n"] * 100])
    events = json_text.decode_batch(chunks)
    assert next(events) == (1, b'{"a": 1}')
    with pytest.raises(InvalidFile):
        next(events)
    assert len(list(chunks)) > 90


@pytest.mark.parametrize("encode", ENCODINGS.values(), ids=ENCODINGS)
def test_only_the_encoding_changes(encode):
    assert decode_json(encode(f"\n{EVENT}\r\n")) == f"\n{EVENT}\r\n".encode()
    assert decode_batch(encode(f"{EVENT}\r\n{EVENT}")) == [EVENT.encode()] * 2
    assert looks_like_json(encode(EVENT))


@pytest.mark.parametrize(
    "layout", ["A\rA\r", "\n A \n\n\tA", "AA", "[A,A]", "[\r\n A ,\r\n A\r\n]", "[A]\n[]\n[A]", "A\n\ufeffA"]
)
def test_batch_layouts_give_the_same_events(layout):
    event = '{\n  "payload": ["]", {}]\n}'
    assert decode_batch(layout.replace("A", event).encode()) == [event.encode()] * 2


@pytest.mark.parametrize(
    ("text", "line", "column"),
    [
        ('{\r// note\n"a": 1}', 2, 1),
        ("{'a': 1}", 1, 2),
        ('{"a": \u201cb\u201d}', 1, 7),
        ("```json\n{}\n```", 1, 1),
        ('{"a": "C:\\Users"}', 1, 10),
        ('{"a": "b', 1, 7),
        ('{"a": 1\r\n "b": 2}', 2, 2),
    ],
)
@pytest.mark.parametrize("decode", [decode_json, decode_batch])
def test_syntax_error_is_located(decode, text, line, column):
    error = rejection(decode, text)
    assert (error.line, error.column) == (line, column)


@pytest.mark.parametrize(("text", "cause"), [("[NaN]", "NaN"), pytest.param("[" * 100_000, "nested", id="deep")])
@pytest.mark.parametrize("decode", [decode_json, decode_batch])
def test_json_that_relay_cannot_store_is_rejected(decode, text, cause):
    assert cause in rejection(decode, text).detail


@pytest.mark.parametrize(("text", "line"), [(" \n", None), ("{}\n{}", 2), ("{}\n\n;", 3)])
def test_json_file_must_have_exactly_one_value(text, line):
    assert rejection(decode_json, text).line == line


@pytest.mark.parametrize(("text", "line"), [('{}\n{"a": 1\n{}\n', 3), ("{},\n{}", 1), ("{}\n[NaN]", 2)])
def test_batch_error_names_its_line(text, line):
    assert rejection(decode_batch, text).line == line


@pytest.mark.parametrize("data", [b"{'a': 1}", b"{a: 1}", b"[1, 2,]", b'[{"a": "\xe9', b"{"])
def test_broken_json_looks_like_json(data):
    assert looks_like_json(data)


@pytest.mark.parametrize(
    "data", [b"", b"[INFO] up", b"[2026-11-30] up", b"[1] up", b"{{name}}", b"{\\rtf1", b"\x89PNG"]
)
def test_other_formats_do_not_look_like_json(data):
    assert not looks_like_json(data)


VALUES = st.recursive(
    st.none() | st.integers() | st.text(),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(), inner, max_size=3),
    max_leaves=5,
)


@given(st.lists(VALUES, max_size=3), st.sampled_from([None, 2]), st.sampled_from(list(ENCODINGS)))
def test_batch_round_trips(payloads, indent, encoding):
    events = [json.dumps({"payload": each}, indent=indent, ensure_ascii=False) for each in payloads]
    for text in ("\r\n".join(events), f"[{','.join(events)}]"):
        assert decode_batch(ENCODINGS[encoding](text)) == [each.encode() for each in events]


@given(st.binary() | st.text('{}[]",:\\ \r\n1aN-\ufeff').map(str.encode))
def test_any_input_is_decoded_or_rejected(data):
    for decode in (decode_json, decode_batch, decode_secret, decode_pem, looks_like_json):
        with suppress(InvalidFile):
            decode(data)
