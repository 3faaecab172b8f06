"""Other people's Markdown cannot run code, load anything or grow without bound."""

import re

import pytest

from relay.extras.ui.markdown import MAX_CHARACTERS, summary, to_html


def tags(text):
    return re.findall(r"<(\w[^>]*)>", to_html(text))


def test_formatting_and_web_links_are_rendered():
    link = 'a href="https://example.com/%22" target="_blank" rel="noopener noreferrer"'
    assert tags('# A\n- **b** `c` [d](https://example.com/")') == ["h2", "ul", "li", "strong", "code", link]
    assert tags("|a|\n|-:|\n|b|") == ["table", "thead", "tr", "th", "tbody", "tr", "td"]


@pytest.mark.parametrize(
    "text",
    [
        "<script>alert(1)</script>",
        "[a](JavaScript:alert(1)) [a](java&#115;cript:alert(1)) <javascript:alert(1)>",
        "[a]\n\n[a]: data:image/png;base64,AA",
        "[a](//example.com) [a](/portal)",
        "![<b> [a](https://example.com)](https://example.com/a.png)",
    ],
)
def test_html_images_and_other_links_stay_text(text):
    assert set(tags(text)) == {"p"}


@pytest.mark.parametrize(
    "text", ["a" * 100_000, ">" * 4_000, "|a" * 400 + "\n" + "|-" * 400 + "\na" * 1_000], ids=["long", "deep", "table"]
)
def test_output_is_bounded(text):
    assert len(to_html(text)) < 2 * MAX_CHARACTERS


def test_summary_is_the_first_paragraph_without_markup():
    assert summary("An **invoice**\nwas [`paid`](https://example.com).\n\nMore.") == "An invoice was paid."
    assert summary("") == ""
