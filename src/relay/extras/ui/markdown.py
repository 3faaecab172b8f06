"""Render other people's Markdown.

Raw HTML stays text. An image becomes its description, so a page loads nothing from another host. A link must be an
absolute web or email address, and opens in a new tab. Unusual text can be slow to parse, so use a thread.
"""

from collections.abc import Iterator, Sequence

from markdown_it import MarkdownIt
from markdown_it.token import Token
from markupsafe import Markup

MAX_CHARACTERS = 4_000
SUMMARY_CHARACTERS = 400

_CHARACTERS_PER_CELL = 4
"""Tables may have one cell for this many characters of the length limit."""


class _Parser(MarkdownIt):
    def __init__(self, *extensions: str) -> None:
        super().__init__("commonmark", {"html": False, "maxNesting": 10})
        self.enable(["strikethrough", *extensions])
        self.parse("text")  # The first use compiles the rules, which is not thread-safe.

    def validateLink(self, url: str) -> bool:  # noqa: N802 - the library's name
        return url.lower().startswith(("https://", "http://", "mailto:"))


_WITH_TABLES, _WITHOUT_TABLES = _Parser("table"), _Parser()


def to_html(text: str, limit: int = MAX_CHARACTERS) -> Markup:
    """Render the first `limit` characters, for an element of the class `markdown`."""
    tokens = _parse(text, limit)
    for token in _walk(tokens):
        if token.type == "image":
            token.type = "text"
        elif token.type == "link_open":
            token.attrs |= {"target": "_blank", "rel": "noopener noreferrer"}
        elif token.type in ("th_open", "td_open"):
            token.attrs = {}  # Alignment is an inline style, which the Content-Security-Policy forbids.
        elif token.type in ("heading_open", "heading_close"):
            token.tag = "h2"  # The page has its own h1, and must skip no level.
    return Markup(_WITH_TABLES.renderer.render(tokens, _WITH_TABLES.options, {}))  # noqa: S704 - the renderer escapes text


def summary(text: str) -> str:
    """Return the first paragraph or heading as plain text."""
    first_block = next((token.children for token in _parse(text, SUMMARY_CHARACTERS) if token.children), [])
    return "".join(" " if token.type.endswith("break") else token.content for token in first_block)


def _parse(text: str, limit: int) -> list[Token]:
    if len(text) > limit:
        text = f"{text[:limit]}\N{HORIZONTAL ELLIPSIS}"
    # Short rows are padded, so a little text can describe a huge table. Such text is parsed without tables.
    columns = max(line.count("|") for line in text.split("\n"))
    cells = columns * len(text.splitlines())
    parser = _WITH_TABLES if cells <= limit // _CHARACTERS_PER_CELL else _WITHOUT_TABLES
    return parser.parse(text)


def _walk(blocks: Sequence[Token]) -> Iterator[Token]:
    for block in blocks:
        yield block
        yield from block.children or ()
