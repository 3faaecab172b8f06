"""Turn links to the repository's code into plain text, because the site contains only `docs/`."""

import re

from markdown import Extension, Markdown
from markdown.preprocessors import Preprocessor

_SOURCE_LINK = re.compile(r"\[([^\]]+)\]\((?:\.\./)+(?:src|tests|scripts|ops|examples|clients|benchmarks)/[^)\s]+\)")


class _RemoveLinks(Preprocessor):
    def run(self, lines: list[str]) -> list[str]:
        return _SOURCE_LINK.sub(r"\1", "\n".join(lines)).split("\n")


class SourceLinks(Extension):
    """The Markdown extension that `mkdocs.yml` loads."""

    def extendMarkdown(self, md: Markdown) -> None:  # noqa: N802 - the base class names it
        md.preprocessors.register(_RemoveLinks(md), "source_links", priority=0)
