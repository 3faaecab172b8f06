"""Describe the retry of a source's kept requests that follows a change."""

from collections.abc import Mapping
from typing import Any

from relay.domain.plurals import count_of
from relay.domain.warnings import CodedWarning, WarningCode

_RESULTS = {
    "accepted": "accepted",
    "duplicates": "already stored",
    "handshakes": "without an event",
    "rejected": "still rejected",
}

NONE_KEPT = "none"
"""The `kept_version` of a confirmation that showed no kept requests."""


def describe_retried(retried: Mapping[str, Any]) -> str:
    total = sum(retried[name] for name in _RESULTS)
    parts = [f"{retried[name]:,} {text}" for name, text in _RESULTS.items() if retried[name] or name == "accepted"]
    return f"Relay retried {count_of(total, 'kept request')}: {', '.join(parts)}."


def report_retried(retried: Mapping[str, Any]) -> CodedWarning:
    """Describe the retry for a page, which warns only if a request is still rejected."""
    return CodedWarning(WarningCode.OTHER if retried["rejected"] else WarningCode.RESULT, describe_retried(retried))
