"""Read captured log records, including their structured fields."""

import pytest


def logged_text(caplog: pytest.LogCaptureFixture) -> str:
    """Return all messages, fields and exceptions as one string."""
    return "\n".join(
        f"{record.getMessage()} {getattr(record, 'fields', {})} {record.exc_text or record.exc_info or ''}"
        for record in caplog.records
    )
