"""The record of a warning that code inspects. Any other warning is a plain string, and `str` words either kind."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum, auto


class WarningCode(StrEnum):
    """What code needs to know about a warning."""

    OTHER = auto()  # Only its subject matters.
    RESULT = auto()  # It says what Relay did, so a page does not show it as a warning.
    MISSED_EVENTS = auto()  # A page has its own offer, with a button.
    ROTATION = auto()  # A page shows it before the rotation.
    NO_SECRET = auto()
    NEEDS_NEW_SECRET = auto()
    SUBSCRIPTION = auto()  # The endpoint's source does not exist, or it asks for Relay's own events in vain.


@dataclass(frozen=True, slots=True)
class CodedWarning:
    """`code` is a `WarningCode` or a stake's. `subject` names an endpoint, in the warnings of another resource."""

    code: str
    text: str
    subject: str | None = None

    def __str__(self) -> str:
        return self.text if self.subject is None else f"{self.subject}: {self.text}"


type AnyWarning = CodedWarning | str


def coded(warning: AnyWarning) -> CodedWarning:
    return CodedWarning(WarningCode.OTHER, warning) if isinstance(warning, str) else warning


def about(endpoint: str, warning: AnyWarning) -> CodedWarning:
    return CodedWarning(coded(warning).code, str(warning), endpoint)


def without(warnings: Iterable[AnyWarning], *codes: str) -> list[AnyWarning]:
    return [warning for warning in warnings if coded(warning).code not in codes]
