"""Say what an action on an endpoint or a source puts at stake, with numbers.

Confirmation pages, the CLI's prompts and the API's warnings all render `at_stake`. Each action carries the facts that
decide its effects. The sentences also suit a portal's customers, so they name no flags or API fields.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import assert_never

from relay.domain.endpoints.health import MAX_BACKLOG_COUNT
from relay.domain.plurals import count_of, inflect
from relay.wording.durations import exact_duration


@dataclass(frozen=True, slots=True)
class Count:
    """A number of events or requests. If `is_exact` is false, counting stopped early, so there may be more."""

    number: int = 0
    is_exact: bool = True

    def __bool__(self) -> bool:
        return self.number > 0 or not self.is_exact

    def __add__(self, other: Count) -> Count:
        return Count(self.number + other.number, self.is_exact and other.is_exact)

    @classmethod
    def capped(cls, number: int) -> Count:
        """Return a count from an endpoint's health, which stops at a limit."""
        return cls(number, is_exact=number < MAX_BACKLOG_COUNT)

    def of(self, noun: str) -> str:
        return count_of(self.number, noun) if self.is_exact else f"{self.number:,} or more {noun}s"


NONE = Count()


@dataclass(frozen=True, slots=True)
class Stake:
    """One effect of an action. A warning is an effect that loses, exposes or breaks something."""

    code: str
    text: str
    count: Count = NONE
    is_warning: bool = True


@dataclass(frozen=True, slots=True)
class Backlog:
    """An endpoint's undelivered events. `missing` counts its dead letters and the events that it skipped."""

    pending: Count = NONE
    scheduled: Count = NONE
    in_flight: Count = NONE
    missing: Count = NONE

    @classmethod
    def of_health(cls, *, pending: int, scheduled: int, in_flight: int, dead: int, skipped: int) -> Backlog:
        missing = Count.capped(dead) + Count.capped(skipped)
        return cls(Count.capped(pending), Count.capped(scheduled), Count.capped(in_flight), missing)

    @property
    def waiting(self) -> Count:
        return self.pending + self.scheduled


@dataclass(frozen=True, slots=True)
class Rules:
    """The settings that decide what happens to waiting events. `skips` means that it is disabled with `skip`.

    That turns it off, unless it `stays_subscribed`.
    """

    skips: bool = False
    stays_subscribed: bool = False
    max_age_seconds: float | None = None
    latest_only: bool = False
    delay_seconds: float | None = None
    has_script: bool = False


@dataclass(frozen=True, slots=True)
class Stop:
    """Pausing or disabling an endpoint, which then has `rules`."""

    rules: Rules
    backlog: Backlog


@dataclass(frozen=True, slots=True)
class Resume:
    """Resuming an endpoint. `recovers` means that it is ordered and stayed subscribed, so resuming recovers it."""

    backlog: Backlog
    is_ordered: bool = False
    recovers: bool = False


@dataclass(frozen=True, slots=True)
class Edit:
    """Changing an endpoint.

    `too_old` counts the waiting events above the new maximum age, and `excluded` the undelivered events that the new
    subscription excludes. `cancels` is the user's choice for those, or None before the choice.
    """

    before: Rules
    after: Rules
    backlog: Backlog
    too_old: Count = NONE
    excluded: Count = NONE
    cancels: bool | None = None


@dataclass(frozen=True, slots=True)
class Delete:
    """Deleting an endpoint."""

    backlog: Backlog


@dataclass(frozen=True, slots=True)
class Rotate:
    """Rotating an endpoint's secret. `header` is that of its custom format, and `delay` its `rotation_warning`.

    `overlap_seconds` is None if it is the server's default, which the CLI does not know.
    """

    noun: str
    overlap_seconds: float | None
    is_overlapping: bool
    is_github: bool
    header: str | None
    delay: str | None


@dataclass(frozen=True, slots=True)
class RotateSource:
    """Replacing a source's secret. `handlers` counts the endpoints that sign with it."""

    overlap_seconds: float | None
    is_overlapping: bool
    handlers: int = 0


@dataclass(frozen=True, slots=True)
class DeleteSource:
    """Deleting a source that has `kept` rejected requests."""

    kept: Count


Action = Stop | Resume | Edit | Delete | Rotate | RotateSource | DeleteSource


def at_stake(action: Action) -> list[Stake]:
    """Return the effects of an action."""
    match action:
        case Stop():
            stakes = _stopping(action.rules, action.backlog)
        case Resume():
            stakes = _resuming(action)
        case Edit():
            stakes = _editing(action)
        case Delete():
            stakes = _deleting(action.backlog)
        case Rotate():
            stakes = _rotating(action)
        case RotateSource():
            stakes = _rotating_source(action)
        case DeleteSource():
            stakes = _deleting_source(action.kept)
        case _:
            assert_never(action)
    return list(stakes)


def warnings_of(stakes: Iterable[Stake]) -> list[str]:
    return [stake.text for stake in stakes if stake.is_warning]


def as_prompt(stakes: Iterable[Stake], question: str) -> str:
    return "\n".join([*(stake.text for stake in stakes), question])


def _stopping(rules: Rules, backlog: Backlog) -> Iterator[Stake]:
    if backlog.in_flight:
        yield Stake(
            "in_flight", f"{backlog.in_flight.of('attempt')} in progress will finish.", backlog.in_flight, False
        )
    if rules.skips:
        yield from _skipping(rules, backlog)
        return
    waiting = backlog.waiting
    held = f"{waiting.of('waiting event')} and all new events" if waiting else "New events"
    yield Stake("held", f"{held} will be on hold until you resume the endpoint.", waiting, is_warning=False)
    if rules.max_age_seconds:
        yield Stake("expiring", f"Events will fail once they have waited {exact_duration(rules.max_age_seconds)}.")
    if rules.latest_only:
        yield Stake("replaced", "Only the latest event of each type and ordering key will be sent.")


def _resuming(resume: Resume) -> Iterator[Stake]:
    backlog = resume.backlog
    if pending := backlog.pending:
        text = f"Relay will try {pending.of('waiting event')}, within the endpoint's limits and order."
        yield Stake("sent", text, pending, is_warning=False)
    if scheduled := backlog.scheduled:
        yield Stake("still_scheduled", f"{scheduled.of('scheduled event')} will wait until due.", scheduled, False)
    if missing := backlog.missing:
        text = f"It has {missing.of('missing event')}"
        if resume.recovers:
            text += ". Relay first sends those from this outage, in order. A recovery sends any older ones."
        elif resume.is_ordered:
            text += ", which a recovery sends. Newer events can arrive before them."
        else:
            text += ", which a recovery sends."
        yield Stake("missing", text, missing)


def _skipping(rules: Rules, backlog: Backlog) -> Iterator[Stake]:
    if backlog.pending:
        yield Stake("failed", f"{backlog.pending.of('waiting event')} will fail now.", backlog.pending)
    if backlog.scheduled:
        text = f"{backlog.scheduled.of('scheduled event')} will fail if the endpoint is still disabled when due."
        yield Stake("failed_when_due", text, backlog.scheduled)
    if rules.stays_subscribed:
        yield Stake("skipping", "New events will skip the endpoint. A recovery sends them.", is_warning=False)
        return
    text = "The endpoint will be turned off. It gets no new events, and they do not count as missing."
    yield Stake("turned_off", f"{text} To keep them, pause it instead.")


def _editing(edit: Edit) -> Iterator[Stake]:
    before, after, waiting = edit.before, edit.after, edit.backlog.waiting
    if edit.excluded:
        yield _excluding(edit.excluded, cancels=edit.cancels)
    if after.skips and not before.skips:
        yield from _skipping(after, edit.backlog)
    elif edit.too_old and after.max_age_seconds:
        age = exact_duration(after.max_age_seconds)
        yield Stake("failed", f"{edit.too_old.of('waiting event')} older than {age} will fail now.", edit.too_old)
    if after.latest_only and not before.latest_only and waiting.number > 1:
        text = f"Of {waiting.of('waiting event')}, only the latest of each type and ordering key will be sent."
        yield Stake("replaced", text, waiting)
    if (scheduled := edit.backlog.scheduled) and after.delay_seconds != before.delay_seconds:
        text = f"{scheduled.of('scheduled event')} will not be rescheduled. The change applies to new events."
        yield Stake("still_scheduled", text, scheduled)
    if waiting and before.has_script and not after.has_script:
        text = f"{waiting.of('waiting event')} will be sent untransformed."
        yield Stake("untransformed", text, waiting)


def _excluding(excluded: Count, *, cancels: bool | None) -> Stake:
    text = f"The subscription excludes {excluded.of('undelivered event')}."
    them = inflect(excluded.number, "it", "them")
    if cancels:
        text += f" Relay cancels {them} for this endpoint only. You can resend one by its ID."
    elif cancels is not None:
        text += f" Relay will still send {them}, unless you cancel {them}."
    return Stake("excluded", text, excluded)


def _deleting(backlog: Backlog) -> Iterator[Stake]:
    if backlog.in_flight:
        text = f"{backlog.in_flight.of('attempt')} in progress will finish, without a retry."
        yield Stake("in_flight", text, backlog.in_flight, is_warning=False)
    if waiting := backlog.waiting:
        yield Stake("failed", f"{waiting.of('waiting event')} will fail, and never reach this endpoint.", waiting)
    if missing := backlog.missing:
        yield Stake("abandoned", f"{missing.of('missing event')} can never be resent to it.", missing)
    yield Stake("final", "The endpoint will get no more events. You cannot undo this.", is_warning=False)


def _rotating(rotation: Rotate) -> Iterator[Stake]:
    noun, until_updated = rotation.noun, "Requests fail that check until the receiver has the new"
    if rotation.is_github:
        text = f"X-Hub-Signature-256 holds only one signature, so it changes immediately. {until_updated} {noun}."
        yield Stake("immediate", text)
    if rotation.delay:
        yield Stake("delayed", rotation.delay)
    elif rotation.overlap_seconds == 0:
        yield Stake("no-overlap", f"The replaced {noun} stops signing immediately. {until_updated} one.")
    elif rotation.header or not rotation.is_github:
        overlap = _overlap(rotation.overlap_seconds)
        text = f"For {overlap}, requests are signed with both the new {noun} and the current one."
        yield Stake("both", text, is_warning=False)
        if rotation.header:
            text = f"{rotation.header} will hold two signatures during that time. Check that the receiver accepts this."
            yield Stake("two-signatures", text)
    if rotation.is_overlapping and not rotation.delay:  # `delay` says what happens to that one.
        yield Stake("oldest-expires", f"The {noun} from before the last rotation stops signing immediately.")


def _overlap(seconds: float | None) -> str:
    return "a while" if seconds is None else exact_duration(seconds)


def _rotating_source(rotation: RotateSource) -> Iterator[Stake]:
    if rotation.overlap_seconds != 0:
        text = f"Relay will also accept the current secret for {_overlap(rotation.overlap_seconds)}."
        yield Stake("both", text, is_warning=False)
    else:
        yield Stake("no-overlap", "Relay will reject the current secret immediately.")
    if rotation.is_overlapping:
        yield Stake("oldest-expires", "The secret from before the last change stops working immediately.")
    if handlers := Count(rotation.handlers):
        text = f"{handlers.of('handler')} will get requests signed with the new secret at once. Your code needs it."
        yield Stake("handlers_switch", text, handlers)


def _deleting_source(kept: Count) -> Iterator[Stake]:
    text = "Relay will reject the source's requests. Accepted events are still delivered."
    yield Stake("final", text, is_warning=False)
    if kept:
        text = f"{kept.of('rejected request')} will be deleted, including any that the vendor will not send again."
        yield Stake("destroyed", text, kept)
