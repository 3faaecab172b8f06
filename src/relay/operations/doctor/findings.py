"""Result types and timeouts for the `relay doctor` checks."""

import asyncio
from collections.abc import Coroutine
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from relay.process.errors import import_error_message

CHECK_TIMEOUT_SECONDS = 5.0

MAX_LISTED = 20
"""The maximum number of endpoints that one check lists by name."""

MAX_NAMED = 5
"""The maximum number of endpoints that are named for one cause."""

# The text of a check that did not finish starts with one of these, or is the database's error.
NO_RESPONSE = "No response"
NOT_CHECKED = "Not checked"


class Level(StrEnum):
    """The severity of a finding: healthy, needs attention, broken, or not checked."""

    OK = "ok"
    WARNING = "warning"
    FAULT = "fault"
    SKIPPED = "skipped"


class Subject(NamedTuple):
    """An endpoint or a source."""

    tenant: str
    name: str
    is_source: bool = False


@dataclass(frozen=True, slots=True)
class Finding:
    """The result of one check. `text` is a single line that includes the remedy if there is a problem.

    Findings about the same `subjects` are printed as one entry. A finding with a `note` is only a measurement, such as
    the number of dead letters. The `note` is its short form, which the output can list on a separate line of notes.
    """

    check: str
    level: Level
    text: str
    subjects: frozenset[Subject] = frozenset()
    note: str | None = None


Findings = tuple[Finding, ...]


def ok(check: str, text: str) -> Finding:
    return Finding(check, Level.OK, text)


def warning(check: str, text: str, *subjects: Subject, note: str | None = None) -> Finding:
    return Finding(check, Level.WARNING, text, frozenset(subjects), note)


def failure(check: str, text: str, *subjects: Subject) -> Finding:
    return Finding(check, Level.FAULT, text, frozenset(subjects))


def skipped(check: str, text: str) -> Finding:
    return Finding(check, Level.SKIPPED, text)


async def with_timeout(
    check: str, work: Coroutine[None, None, Findings], timeout_advice: str, *, within: float = CHECK_TIMEOUT_SECONDS
) -> Findings:
    """Run a check and return its findings. If it times out or raises `ImportError`, return a finding that says so."""
    try:
        async with asyncio.timeout(within):
            return await work
    except ImportError as error:
        return (failure(check, import_error_message(error)),)
    except TimeoutError:
        return (failure(check, f"{NO_RESPONSE} within {within:g} s. {timeout_advice}"),)
