"""Generate the table of error codes."""

from relay.web.errors import ERRORS


def reference() -> str:
    """Return the error table as Markdown, for the documentation."""
    rows = [f"| `{code}` | {kind.status} | {kind.meaning} |" for code, kind in ERRORS.items()]
    return "\n".join(["| code | status | meaning |", "|---|---|---|", *rows, ""])
