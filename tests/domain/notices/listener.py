"""Sample problems, and a recipient that remembers its notices."""

from datetime import UTC, datetime, timedelta
from uuid import UUID

from relay.domain.notices.changes import Memory, review
from relay.domain.notices.installation import check_installation
from relay.domain.notices.problems import Observer
from relay.domain.notices.rejections import FailingProducer
from relay.domain.notices.subjects import DeadLetters, Installation, WatchedEndpoint, WatchedSource, WatchedTenant

START = datetime(2026, 1, 1, tzinfo=UTC)
HOUR, DAY = 60, 24 * 60
ID = UUID(int=1)
HEALTHY = WatchedEndpoint(ID, "ledger", is_ok=True)


def at(minute):
    return START + timedelta(minutes=minute)


class Listener:
    """A recipient that is shown states at given minutes."""

    def __init__(self, delay=2, held=-100 * DAY, **options):
        self.memory, self.delay, self.held_at, self.options = Memory(), timedelta(minutes=delay), at(held), options
        self.items = []

    def hear(self, minute, *subjects, is_in_transit=False, **fields):
        """Return the kinds of all notices that are due. `is_in_transit` says that the earlier ones have not arrived."""
        kinds, held = [], set(self.memory.reports) if is_in_transit else ()
        while True:
            observer = Observer(self.memory, self.delay, self.held_at, at(minute), **self.options)
            endpoints, sources, letters, installations, producers = (
                tuple(each for each in subjects if isinstance(each, kind))
                for kind in (WatchedEndpoint, WatchedSource, DeadLetters, Installation, FailingProducer)
            )
            findings = [
                *observer.check_tenant(
                    WatchedTenant("acct_a", endpoints, sources, *letters, producers=producers, **fields)
                )
            ]
            findings += [finding for each in installations for finding in check_installation(observer, each)]
            items, self.memory = review(findings, self.memory, at(minute), held=held)
            if not items:
                return kinds
            self.items = items
            kinds.append(items[0].kind)


def failing(since, last=None, **fields):
    return WatchedEndpoint(ID, "ledger", failing_since=at(since), last_failed_at=at(last or since), **fields)


def letters(first, last=None):
    return DeadLetters(at(first), at(last or first))
