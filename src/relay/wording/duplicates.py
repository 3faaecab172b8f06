"""Describe a source's differing duplicates, and how to recover them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from relay.domain.plurals import count_of
from relay.wording.commands import Name, command_line
from relay.wording.durations import format_timestamp

if TYPE_CHECKING:
    from relay.domain.vendors.rejections import DuplicateCounts


def describe_duplicates(source: str, counts: DuplicateCounts) -> str:
    kind = "with an earlier event's ID but another body"
    sentences = []
    if counts.kept:
        sentences.append(f"{source} has kept {count_of(counts.kept, 'undelivered request')} {kind}.")
        sentences.append("Each kept request expires within a week.")
    if dropped := counts.not_kept:
        period = f"from {format_timestamp(dropped.since.isoformat())} to {format_timestamp(dropped.until.isoformat())}"
        sentences.append(f"{source} had no space for {count_of(dropped.count, 'request')} {kind}, {period}.")
        sentences.append("If you correct id_from, resend that period's events from the vendor.")
    return " ".join(sentences)


def duplicates_warning(source: str, counts: DuplicateCounts) -> str:
    return f"{describe_duplicates(source, counts)} {duplicates_remedy(source, is_retryable=counts.retryable > 0)}"


def duplicates_remedy(source: str, *, is_retryable: bool = False) -> str:
    retry = command_line("sources", "rejections", Name(source), "--retry")
    if is_retryable:
        return f"Its id_from has changed since, so run `{retry}`."
    update = command_line("sources", "update", Name(source), "--id-from", "PLACE")
    return (
        f"If id_from does not name the event's own ID, run `{update}`, then `{retry}`. "
        "Otherwise, such duplicates are the vendor's retries."
    )
