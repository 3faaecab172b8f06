"""Find a source's missed events, request their redelivery, and confirm that they arrive.

GitHub accepts a redelivery request with 202, which does not prove that the event reached Relay. A receipt does. If
receipts cannot identify a webhook's events, a new 2xx in GitHub's list of attempts counts instead. Events that Relay
already has may then be requested too, and its deduplication drops them.

If two webhooks send the same events to one source, each copy is an event. If they have different owners, each needs
its own run with `--ignore-receipts`.
"""

import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import TYPE_CHECKING

from relay.api_client import PAGE_SIZE, ApiClient
from relay.command_errors import CommandFailed
from relay.extras.catch_up.github import GitHub
from relay.extras.catch_up.retries import Retries
from relay.extras.catch_up.rules import MissedEvent, Selection, select_missed, timed_out_before_move

if TYPE_CHECKING:
    from relay.api_responses import ReceiptPage, ReceiptShown, SourceShown

_FIRST_BATCH_SIZE, _BATCH_SIZE = 3, 50
_FIRST_POLL_SECONDS, _MAX_POLL_SECONDS = 0.25, 5.0

_GRACE_TIMEOUTS, _MAX_GRACE_SECONDS = 6, 180.0
"""The grace period is the last wait for an arrival before a run gives up, because GitHub can lag by minutes.

It lasts for `_GRACE_TIMEOUTS` times the timeout of one batch, but at most `_MAX_GRACE_SECONDS`.
"""


class Result(StrEnum):
    """How far a missed event got. The values appear in the command's JSON."""

    NOT_REQUESTED = "not_requested"
    TOO_LARGE = "too_large"
    REJECTED = "rejected"
    NOT_ARRIVED = "not_arrived"
    RECOVERED = "recovered"


@dataclass
class Redelivery:
    """A missed event and its result so far."""

    event: MissedEvent
    result: Result
    error: str | None = None


class CatchUp:
    """One run for a source. `hooks` identifies the GitHub webhooks that point to it."""

    def __init__(
        self,
        relay: ApiClient,
        github: GitHub,
        source: SourceShown,
        hooks: Sequence[str],
        *,
        retries: Retries,
        ignore_receipts: bool,
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self._relay, self._github, self._hooks = relay, github, hooks
        self._retries, self._clock, self._sleep = retries, clock, sleep
        self._tried: list[Redelivery] = []
        self._receipt_query = {"source": source["name"], "deliveries": "0"}
        # By webhook, the time of its newest attempt before this run. This run's attempts cannot be older.
        self._newest_listed: dict[str, datetime] = {}
        has_own_ids = (source["id_from"] or "").lower() not in ("", "header:x-github-delivery")
        # A receipt identifies an event only if its ID is GitHub's GUID, and only one webhook sends that GUID.
        self._uses_receipts = not (ignore_receipts or has_own_ids or len(hooks) > 1 or self._has_repeated_ids())

    def find(self, selection: Selection) -> tuple[list[Redelivery], list[MissedEvent]]:
        """Return the missed events, oldest first, and the events to skip.

        A skipped event timed out while the webhook still pointed straight at the handler, which probably processed it.
        """
        missed: set[MissedEvent] = set()
        skipped: list[MissedEvent] = []
        for hook in self._hooks:
            attempts = list(self._github.attempts(hook, selection.since))
            self._newest_listed[hook] = attempts[0].delivered_at if attempts else selection.since
            absent = _oldest_first(select_missed(hook, attempts, selection))
            if self._uses_receipts:
                absent = [event for event in absent if not self._has_receipt(event)]
            skipped += timed_out_before_move(absent, self._github.original_url)
            missed.update(absent)
        redeliveries = [
            Redelivery(event, Result.TOO_LARGE if event.is_too_large else Result.NOT_REQUESTED)
            for event in _oldest_first(missed.difference(skipped))
        ]
        return redeliveries, skipped

    def redeliver(self, missed: Sequence[Redelivery], timeout: float, on_request: Callable[[], None]) -> None:
        """Request the redeliveries and update each event's result. Raise `CommandFailed` if the run stops early.

        `timeout` is the wait for one batch, in seconds. `on_request` is called after each request.
        """
        grace = min(timeout * _GRACE_TIMEOUTS, _MAX_GRACE_SECONDS)
        errors = []
        is_arriving = True
        try:
            is_arriving = self._request_all(missed, timeout, grace, on_request)
        except CommandFailed as error:
            errors.append(str(error))
        if not is_arriving:
            errors.append(
                "Stopped early, because the redeliveries are not arriving. If GitHub is slow, raise --timeout."
            )
        try:
            while is_arriving:  # Wait for the remaining events, for as long as they keep arriving.
                is_arriving = self._wait_for_any(grace)
            # GitHub may have carried out a request although its response was an error.
            self._confirm([tried for tried in self._tried if tried.result is not Result.RECOVERED])
        except CommandFailed as error:
            errors += [str(error), "The last check failed, so more events may have arrived."]
        if errors:
            raise CommandFailed("\n".join(dict.fromkeys(errors)))

    def _request_all(
        self, missed: Sequence[Redelivery], timeout: float, grace: float, on_request: Callable[[], None]
    ) -> bool:
        """Request the events in batches. Return False if that stopped early, because none was arriving."""
        size = _FIRST_BATCH_SIZE
        while batch := having(missed, Result.NOT_REQUESTED)[:size]:
            is_arriving = (
                self._send(batch, timeout, on_request)
                or self._probe(missed, timeout, on_request)
                or self._wait_for_any(grace)
            )
            if not is_arriving:
                return False
            size = _BATCH_SIZE
        return True

    def _probe(self, missed: Sequence[Redelivery], timeout: float, on_request: Callable[[], None]) -> bool:
        """Request up to two single events after a batch did not arrive. Return whether the run should continue.

        Among the unrequested events with the fewest attempts, try the oldest and then the newest. A batch of the oldest
        events may never arrive, as when a firewall blocks them, and that must not stop every run.
        """
        for events in (missed, missed[::-1]):
            rest = having(events, Result.NOT_REQUESTED)
            if not rest:
                return True
            least_tried = min(rest, key=lambda redelivery: len(redelivery.event.attempts))
            if self._send([least_tried], timeout, on_request):
                return True
        return False

    def _send(self, batch: Sequence[Redelivery], timeout: float, on_request: Callable[[], None]) -> bool:
        """Request a batch and wait for it. Return whether any event arrived, including an earlier batch's."""
        earlier = having(self._tried, Result.NOT_ARRIVED)
        for redelivery in batch:
            self._tried.append(redelivery)
            redelivery.error = self._github.redeliver(redelivery.event)
            redelivery.result = Result.REJECTED if redelivery.error else Result.NOT_ARRIVED
            on_request()
        self._poll(batch, timeout, until=lambda: not having(batch, Result.NOT_ARRIVED))
        self._confirm(earlier)
        return bool(having([*earlier, *batch], Result.RECOVERED))

    def _wait_for_any(self, seconds: float) -> bool:
        """Wait for one more of the requested events, and return whether it arrived."""
        awaited = having(self._tried, Result.NOT_ARRIVED)
        self._poll(awaited, seconds, until=lambda: not awaited or bool(having(awaited, Result.RECOVERED)))
        return bool(having(awaited, Result.RECOVERED))

    def _poll(self, events: Sequence[Redelivery], seconds: float, *, until: Callable[[], bool]) -> None:
        deadline, pause = self._clock() + seconds, _FIRST_POLL_SECONDS
        while True:
            self._confirm(having(events, Result.NOT_ARRIVED))
            left = deadline - self._clock()
            if until() or left <= 0:
                return
            self._sleep(min(pause, left))
            pause = min(pause * 2, _MAX_POLL_SECONDS)

    def _confirm(self, waiting: Sequence[Redelivery]) -> None:
        """Mark the events that have arrived as recovered."""
        if self._uses_receipts:
            for redelivery in waiting:
                if self._has_receipt(redelivery.event):
                    redelivery.result, redelivery.error = Result.RECOVERED, None
            return
        for hook in self._hooks:
            self._confirm_at_github(hook, [redelivery for redelivery in waiting if redelivery.event.hook == hook])

    def _confirm_at_github(self, hook: str, waiting: Sequence[Redelivery]) -> None:
        """Mark the events that have a new, successful attempt. Read no more of GitHub's list than necessary."""
        unseen = {redelivery.event.original.guid: redelivery for redelivery in waiting}
        if not unseen:
            return
        for attempt in self._github.attempts(hook, self._newest_listed[hook]):
            # Only an event's newest attempt can be this run's.
            redelivery = unseen.pop(attempt.guid, None)
            if redelivery and attempt.succeeded and attempt not in redelivery.event.attempts:
                redelivery.result, redelivery.error = Result.RECOVERED, None
            if not unseen:
                return

    def _has_receipt(self, event: MissedEvent) -> bool:
        query = {**self._receipt_query, "event_id": event.original.guid}

        def read() -> bool:
            receipts: Iterator[ReceiptShown] = self._relay.pages("/v1/receipts", query, size=1)
            return any(receipts)

        return self._retries.read_relay(read)

    def _has_repeated_ids(self) -> bool:
        """Return whether an ID repeats in the latest events.

        That reveals a second webhook, such as an organization's beside a repository's.
        """
        receipts = self._retries.read_relay(self._latest_receipts)
        ids = [receipt["event_id"] for receipt in receipts if not receipt.get("test")]
        return len(set(ids)) < len(ids)

    def _latest_receipts(self) -> list[ReceiptShown]:
        pages: Iterator[ReceiptPage] = self._relay.whole_pages("/v1/receipts", self._receipt_query, size=PAGE_SIZE)
        return next(pages)["data"]


def _oldest_first(events: Iterable[MissedEvent]) -> list[MissedEvent]:
    return sorted(events, key=lambda event: (event.original.delivered_at, event.original.id))


def having(redeliveries: Sequence[Redelivery], result: Result) -> list[Redelivery]:
    return [redelivery for redelivery in redeliveries if redelivery.result is result]
