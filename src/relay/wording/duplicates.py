"""Describe the differing duplicates that a source keeps, and how to recover them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from relay.domain.plurals import count_of
from relay.wording.commands import Name, command_line

if TYPE_CHECKING:
    from relay.domain.vendors.rejections import KeptDuplicates


def describe_duplicates(source: str, kept: KeptDuplicates) -> str:
    requests = count_of(kept.count, "undelivered request")
    text = f"{source} has kept {requests} with an earlier event's ID but another body."
    if kept.is_full:
        text += " It has no space for more, so resend later ones from the vendor."
    return f"{text} Each kept request expires within a week."


def duplicates_warning(source: str, kept: KeptDuplicates) -> str:
    return f"{describe_duplicates(source, kept)} {duplicates_remedy(source, is_retryable=kept.retryable > 0)}"


def duplicates_remedy(source: str, *, is_retryable: bool = False) -> str:
    retry = command_line("sources", "rejections", Name(source), "--retry")
    if is_retryable:
        return f"Its id_from has changed since, so run `{retry}`."
    update = command_line("sources", "update", Name(source), "--id-from", "PLACE")
    return (
        f"If id_from does not name the event's own ID, run `{update}`, then `{retry}`. "
        "Otherwise, such duplicates are the vendor's retries."
    )
