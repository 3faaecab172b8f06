"""The results of the doctor's checks, and the timeout that applies to each check."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from dataclasses import dataclass
from enum import StrEnum

from relay.process.errors import cannot_import

CHECK_SECONDS = 5.0


class Level(StrEnum):
    """The severity of a finding: healthy, needs attention, or broken."""

    OK = "ok"
    WARNING = "warning"
    FAULT = "fault"


@dataclass(frozen=True, slots=True)
class Finding:
    """The result of one check. The text is one line, and for a problem it says what to do."""

    check: str
    level: Level
    text: str


Findings = tuple[Finding, ...]


def ok(check: str, text: str) -> Finding:
    return Finding(check, Level.OK, text)


def warning(check: str, text: str) -> Finding:
    return Finding(check, Level.WARNING, text)


def fault(check: str, text: str) -> Finding:
    return Finding(check, Level.FAULT, text)


async def bounded(
    check: str, work: Coroutine[None, None, Findings], late: str, *, within: float = CHECK_SECONDS
) -> Findings:
    """Run a check, and turn a timeout or an `ImportError` into a finding."""
    try:
        async with asyncio.timeout(within):
            return await work
    except ImportError as missing:
        return (fault(check, cannot_import(missing)),)
    except TimeoutError:
        return (fault(check, f"No response within {within:g} s. {late}"),)
