"""Describe the events that a repair left behind. Customers read these sentences too."""

from __future__ import annotations

from relay.domain.delivery.left_behind import Remedy, Resend
from relay.domain.plurals import count_of

OVERTAKEN = "Until then, newer events can arrive first."
SEPARATELY_ORDERED = "Each command keeps the order only among its own events."

_CAUSES = {
    Remedy.RECOVER: "did not reach this endpoint because of failures",
    Remedy.MISSING: "arrived while this endpoint was not subscribed, or was turned off",
    Remedy.DEAD: "failed because someone disabled this endpoint",
}


def describe_resend(resend: Resend, is_complete: bool) -> str:
    if not resend.count:
        return "This endpoint may have missed events. There were too many to check them all."
    sentence = f"{count_of(resend.count, 'event')} {_CAUSES[resend.remedy]}."
    return sentence if is_complete else f"At least {sentence} There were too many to check them all."


def describe_omission(until: str) -> str:
    return (
        f"The endpoint may lack events up to {until}. Check them one by one, because some events of that time "
        "may have been discarded, or delivered on an earlier channel."
    )
