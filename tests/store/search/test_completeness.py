"""The index, the prefilter and the matcher together find any part of an event, however it is spelled."""

# ruff: noqa: RUF001 - Turkish has a dotless i

import json
import random
from urllib.parse import quote, quote_plus

import pytest

from relay.domain.search.matching import SearchText
from relay.domain.vendors.forms import searched_texts
from relay.extras.ui.payloads import shown
from relay.store.search.events import SearchLimits
from tests.store.search.support import build_index, event_at, pages, store
from tests.support.variants import slow_after

FORM = "application/x-www-form-urlencoded"
PARTS = [
    *("Österreich", "Пётр", "οδός", "ΟΔΟΣ", "Straße", "ss", "İzmir", "ışık", "oﬃce", "ǅ", "ᾳ", "𐐀", "東京", "🎉"),
    *("ord_1042", "ada@example.com", "paid", "u0041", "%41", "n", "\N{KELVIN SIGN}"),
    *" \n\t\x01\xad\"\\/%_+&<'{}[]:,.*(|^$-#~",
]


def code_points(text):
    return "".join(f"\\u{unit}" for unit in text.encode("utf-16-be").hex(" ", 2).upper().split())


def encode(rng, value):
    """Write a document with random escapes and spacing."""
    if rng.random() < 0.3:
        string = "".join(rng.choice([code_points(each), json.dumps(each)[1:-1]]) for each in value)
    else:
        string = json.dumps(value, ensure_ascii=rng.random() < 0.5)[1:-1].replace("/", rng.choice(["/", "\\/"]))
    tokens = ["{", '"a"', ":", "[", f'"{string}"', ",", str(rng.randrange(1000)), "]", "}"]
    return rng.choice(["", " ", "\r\n\t"]).join(tokens)


def part_of(rng, text):
    start = rng.randrange(len(text))
    return text[start : start + rng.randint(1, 30)]


def lines_of(rng, text):
    start = rng.randrange(3)
    return rng.choice(["\n", " ", ""]).join(text.split("\n")[start : start + rng.randint(2, 4)])


@pytest.mark.parametrize("seed", slow_after(1, range(6)))
async def test_search_never_misses(harness, seed):
    rng = random.Random(seed)
    events, searches = [], []
    for second in range(24):
        value = "".join(rng.choices(PARTS, k=rng.randint(1, 7)))
        document = encode(rng, value)
        form = rng.choice([quote(document), quote_plus(document), "%" + document.encode().hex("%")])
        content_type, payload = rng.choice([("application/json", document), (FORM, f"payload={form}")])
        events.append(event_at(second, payload.encode(), content_type=content_type))
        printed = json.dumps(json.loads(document), indent=2, ensure_ascii=rng.random() < 0.5)
        recased = rng.choice([str.upper, str.lower, str.title])(rng.choice([value, part_of(rng, value)]))
        texts = [recased, part_of(rng, payload), lines_of(rng, rng.choice([printed, shown(document.encode()).pretty]))]
        searches += [(f"#{second}", text) for text in texts]
    await store(harness, *events)
    await build_index(harness)
    for origin, text in searches:
        found = [each for page in await pages(harness, text, limits=SearchLimits(600, (6,))) for each in page]
        assert origin in found, text
        wanted = SearchText(text)
        expected = [
            each.event_id
            for each in (event.envelope for event in events)
            if wanted.find("event_id", each.event_id.encode())
            or any(wanted.find("payload", data) for data in searched_texts(each.payload, each.content_type))
        ]
        assert sorted(found) == sorted(expected), text


@pytest.mark.parametrize("name", ["Jürgen Šimek", "Straße 5 €", "D\N{RIGHT SINGLE QUOTATION MARK}Œuvre"])
async def test_search_finds_a_form_in_windows_1252(harness, name):
    forms = [f"name={quote_plus(name, encoding='cp1252')}".encode(), f"name={name}".encode("cp1252"), b"name=other"]
    await store(harness, *(event_at(second, form, content_type=FORM) for second, form in enumerate(forms)))
    await build_index(harness)
    for text in (name, name.upper()):
        found = [each for page in await pages(harness, text, limits=SearchLimits(600, (6,))) for each in page]
        assert sorted(found) == ["#0", "#1"]


@pytest.mark.parametrize(
    ("name", "codec", "content_type"),
    [
        ("Jürgen Šimek", "cp1252", "application/json"),
        ("Straße 5 €", "cp1252", "application/json; charset=utf-8"),
        ("Dvořák", "cp1250", "application/json; charset=windows-1250"),
        ("Dvořák", "cp1250", "text/plain; charset=windows-1250"),
    ],
)
async def test_search_finds_json_that_is_not_utf8(harness, name, codec, content_type):
    payloads = [f'{{"name":"{name}"}}'.encode(each) for each in (codec, *["utf-8"] * 8)]
    events = [event_at(second, payload, content_type=content_type) for second, payload in enumerate(payloads)]
    await store(harness, *events, *(event_at(second, b"other" * 50) for second in range(20, 40)))
    await build_index(harness)
    for text in (name, name.upper()):
        found = [each for page in await pages(harness, text, limits=SearchLimits(600, (6,))) for each in page]
        assert sorted(found) == sorted(event.envelope.event_id for event in events)


async def test_search_finds_other_charsets_among_indexed_matches(harness):
    name = "Dvořák"
    quoted = quote_plus(name, encoding="cp1250")
    forms = [
        (f"name={quoted}", f"{FORM}; charset=windows-1250"),
        (f"name={quoted}&charset=windows-1250", FORM),
        (f"filler={'x' * 200_000}&name={quoted}&charset=windows-1250", FORM),
        *[(f"name={quote_plus(name)}", FORM)] * 8,
    ]
    events = [event_at(second, form.encode(), content_type=kind) for second, (form, kind) in enumerate(forms)]
    await store(harness, *events, *(event_at(second, b"other" * 50) for second in range(20, 40)))
    await build_index(harness)
    found = [each for page in await pages(harness, name, limits=SearchLimits(600, (6,))) for each in page]
    assert sorted(found) == sorted(event.envelope.event_id for event in events)


def escape_one(rng, value):
    """Write a JSON string in which only one character is a code point, so that no other escape lets it pass."""
    at = rng.randrange(len(value))
    before, after = (json.dumps(part, ensure_ascii=False)[1:-1] for part in (value[:at], value[at + 1 :]))
    return before + code_points(value[at]) + after


@pytest.mark.parametrize("seed", slow_after(1, range(4)))
async def test_prefilter_keeps_every_match_of_the_unfiltered_rule(harness, seed):
    rng = random.Random(seed)
    values = ["".join(rng.choices([*PARTS, "é", "µ", "Сидоров", "ᲀ", "\x7f"], k=rng.randint(1, 3))) for _ in range(20)]
    payloads = []
    for value in values:
        for recase in (str, str.upper, str.lower):
            string = escape_one(rng, recase(value))
            nested = json.dumps(string, ensure_ascii=False)[1:-1]
            payloads += [string, rng.choice([nested, string + r"\u00e9", r"\u00e9\u0026" + string])]
        payloads.append(json.dumps(value, ensure_ascii=False))
    await store(harness, *(event_at(second, payload.encode()) for second, payload in enumerate(payloads)))
    for text in [*values, *(part_of(rng, value) for value in values)]:
        wanted, expected = SearchText(text), set()
        for second, payload in enumerate(payloads):
            if wanted.find("event_id", f"#{second}".encode()) or wanted.find("payload", payload.encode()):
                expected.add(f"#{second}")
        (found,) = await pages(harness, text, limits=SearchLimits(600), limit=len(payloads))
        assert expected, text
        assert set(found) == expected, text
