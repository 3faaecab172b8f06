"""A MkDocs hook that turns links to the repository's code into plain text, because the site contains only `docs/`."""

import re

_SOURCE_LINK = re.compile(r"\[([^\]]+)\]\((?:\.\./)+(?:src|tests|scripts)/[^)\s]+\)")


def on_page_markdown(markdown: str, **_: object) -> str:
    return _SOURCE_LINK.sub(r"\1", markdown)
