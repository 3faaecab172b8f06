"""Regenerate the parts of the documentation that come from the code: `python -m scripts.generate_docs`.

Each generated section is between ``<!-- NAME: made by ... -->`` and ``<!-- NAME: end -->``. A test checks that it is up
to date.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from relay import __version__, settings
from relay.api.app import description
from relay.api.openapi import curl_examples
from relay.console.pages.endpoints import snippets
from relay.domain.events import verification
from relay.observability import metrics
from relay.observability.logs import definitions
from relay.tools.loadtest.reports import sweep as sweep_report
from relay.tools.loadtest.scenarios import sweep
from relay.web import problems
from scripts.docs import cli_reference as commands
from scripts.docs import rejections_table, responses_table, retry_table
from tests.docs.tree import ROOT
from tests.support.pages import block

COMMAND = "python -m scripts.generate_docs"


@dataclass(frozen=True, slots=True)
class Part:
    """A named section of a page, and the function that generates it."""

    page: Path
    name: str
    make: Callable[[], str]

    def pattern(self) -> re.Pattern[str]:
        """Return a pattern that matches the opening marker, the content and the closing marker."""
        return re.compile(rf"(<!-- {self.name}: made by [^>]*-->\n\n)(.*?)(\n<!-- {self.name}: end -->)", re.DOTALL)

    def written(self) -> str:
        """Return the section's current content. Raise `LookupError` if the page does not have it."""
        found = self.pattern().search(self.page.read_text())
        if found is None:
            raise LookupError(f"{self.page.relative_to(ROOT)} has no section named {self.name}")
        return found[2]

    def write(self) -> None:
        """Regenerate the section in the page."""
        self.written()
        page = self.pattern().sub(lambda found: found[1] + self.make() + found[3], self.page.read_text())
        self.page.write_text(page)


DOCS = ROOT / "docs"
SETTINGS = Part(DOCS / "reference/settings.md", "settings", settings.reference)
METRICS = Part(DOCS / "reference/metrics.md", "metrics", metrics.reference)
LOGS = Part(DOCS / "reference/logs.md", "logs", definitions.reference)
COMMANDS = Part(DOCS / "reference/cli.md", "commands", commands.reference)
ERROR_CODES = Part(DOCS / "reference/errors.md", "errors", problems.reference)
CALLS = Part(DOCS / "reference/api.md", "calls", lambda: curl_examples.reference(description(__version__)))
ANSWERS = Part(DOCS / "guides/retries.md", "answers", responses_table.reference)
SCHEDULES = Part(DOCS / "guides/retries.md", "schedules", retry_table.reference)
REFUSALS = Part(DOCS / "operations/security.md", "refusals", rejections_table.reference)
FAULTS = Part(DOCS / "operations/maintenance.md", "faults", verification.reference)
SWEEP_PAGE = DOCS / "performance.md"
SWEEP_RESULT = SWEEP_PAGE.with_suffix("") / "sweep.json"
SWEEP = Part(SWEEP_PAGE, "sweep", lambda: sweep_report.part(sweep.read(SWEEP_RESULT.read_bytes()), SWEEP_PAGE.stem))
PARTS = (SETTINGS, METRICS, LOGS, COMMANDS, ERROR_CODES, CALLS, ANSWERS, SCHEDULES, REFUSALS, FAULTS, SWEEP)

RECEIVERS = ROOT / "src" / "relay" / "console" / "receivers"


def receivers() -> dict[Path, str]:
    """Return the console's receiver snippets by path, extracted from the tested examples in the documentation."""
    return {RECEIVERS / name: block(*place).text + "\n" for name, place in snippets.FILES.items()}


if __name__ == "__main__":
    for part in PARTS:
        part.write()
    for name, drawn in sweep_report.plots(sweep.read(SWEEP_RESULT.read_bytes())).items():
        (SWEEP_RESULT.parent / name).write_text(drawn)
    for path, text in receivers().items():
        path.write_text(text, encoding="utf-8")
