"""Test that the shared macros keep text as text, and format ids and times."""

from html import unescape

import pytest
from jinja2 import DictLoader

from relay.extras.ui.rendering import Renderer, picker_value, shorten
from relay.web.assets import Assets
from tests.extras.console.harness import text_of, values_of

REVERSED = "a\N{RIGHT-TO-LEFT OVERRIDE}b"


def render(source, **view):
    loader = DictLoader({"page": '{% import "macros.html" as ui %}' + source})
    return Renderer(Assets("/static", ("relay.extras.ui",)), loader).render("page", view)


@pytest.mark.parametrize("code", [0x61C, 0x200E, 0x200F, *range(0x202A, 0x202F), *range(0x2066, 0x206A)])
def test_bidi_controls_are_shown_as_code_points(code):
    markup = render('<p title="{{ text }}">{{ text }}</p>', text=f"<textarea>{chr(code)}")
    assert [text_of(markup)] == values_of(markup, "title") == [f"<textarea>[U+{code:04X}]"]


def test_form_controls_keep_bidi_controls():
    markup = render("{{ ui.text('a', 'A', text, {}) }}{{ ui.textarea('b', 'B', text, {}) }}{{ text }}", text=REVERSED)
    assert values_of(markup, "value") == [REVERSED]
    assert f"{REVERSED}</textarea>" in unescape(markup)
    assert markup.endswith("a[U+202E]b")


def test_right_to_left_scripts_are_unchanged():
    assert render("{{ text }}", text="שלום مرحبا") == "שלום مرحبا"


def test_macro_rendered_for_a_stream_reveals_bidi_controls():
    markup = Renderer(Assets("/static", ("relay.extras.ui",))).render_macro("macros.html", "badge", REVERSED, "bad")
    assert text_of(markup) == "a[U+202E]b"


def test_short_id_copies_the_whole_id():
    receipt = "rcp_01a2b158f82a7e5e9e7409517bcab354"
    markup = render("{{ ui.short_id(id) }}", id=receipt)
    assert (text_of(markup), values_of(markup, "data-copy-text")) == ("rcp_01a2…cab354", [receipt])
    assert shorten("order-42") == "order-42"


def test_time_names_its_zone_without_the_script():
    assert text_of(render("{{ ui.time('2026-11-30T10:05:00.250+01:00') }}")) == "2026-11-30 09:05:00 UTC"


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("", ""),
        ("2026-11-30", "2026-11-30T00:00"),
        ("2026-11-30 09:05:07", "2026-11-30T09:05:07"),
        ("2026-11-30T10:05:00.250+01:00", "2026-11-30T09:05:00.250"),
        ("yesterday", None),
        ("0001-01-01T00:00:00+01:00", None),
    ],
)
def test_picker_value_is_utc(text, value):
    assert picker_value(text) == value
