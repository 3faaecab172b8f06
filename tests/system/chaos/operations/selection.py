"""Which deliveries a replay or a recovery must queue, according to the tables in their guides."""

from dataclasses import dataclass, field

from tests.system.chaos.checks.scheduling import successors
from tests.system.chaos.model import SUCCEEDED, TEST_TYPE, WITHDRAWN, Endpoint
from tests.system.chaos.settling import observe
from tests.system.chaos.timeline import NEVER, now

_IN_A_SERIES = """
    select 'rcp_' || replace(d.receipt_id::text, '-', '') from deliveries d join endpoints e on e.id = d.endpoint_id
    where e.name = $1 and d.series is not null
"""


@dataclass
class Selection:
    """The events that a job must queue for a settled endpoint, and those that it may."""

    endpoint: Endpoint
    required: list = field(default_factory=list)
    optional: list = field(default_factory=list)
    is_bulk: bool = True

    def add_if_waiting_for_retry(self, event, row):
        """A requested probe does not count. A lost attempt counts, but may not have arrived."""
        latest = self.endpoint.latest(event)
        if row["status"] == "pending" and latest.attempts:
            is_certain = (
                latest.arrivals and row["waiting_for"] != "order" and not self.endpoint.breaker_may_have_opened()
            )
            (self.required if is_certain else self.optional).append(event)

    def without_outdated(self, world):
        """Skip the events that have a successor, or may have had one that was erased.

        Relay may not know of a successor from before `latest_only` was turned on.
        """
        endpoint = self.endpoint
        known = {row[0] for row in world.fetch(_IN_A_SERIES, endpoint.name)} if endpoint.is_latest_only else ()

        def is_outdated(event):
            is_pending = event in endpoint.deliveries and endpoint.latest(event).outcome is None
            later = () if is_pending else successors(endpoint, event)
            return any(endpoint.had_latest_only_since(each) or each.receipt in known for each in later)

        current = [each for each in self.required if not is_outdated(each)]
        if held := [each for each in current if _may_be_outdated(endpoint, each)]:
            world.note(f"{endpoint} holds back {[each.id for each in held]}")
        return Selection(endpoint, [each for each in current if each not in held], self.optional)

    def queue_required(self, at):
        """Update the model for a job that starts at `at`."""
        self.endpoint.requested_probes += 1
        self.endpoint.replayed |= set(self.required) - self.endpoint.deliveries.keys()
        routed = {event for each in self.endpoint.customer.all_endpoints for event in each.deliveries}
        self.endpoint.first_routed |= set(self.required) - routed
        for event in self.required:
            self.endpoint.queue(event, at).is_bulk = self.is_bulk

    def confirm(self, world, at):
        """Check the finished job's work, and return the number of deliveries that it queued."""
        endpoint, rows = self.endpoint, world.deliveries(self.endpoint)
        taken = [each for each in self.optional if rows[each.id]["generation"] > endpoint.latest(each).number]
        for event in taken:
            endpoint.queue(event, at).is_bulk = self.is_bulk
        observe(world, endpoint, rows)
        for event in self.required + taken:
            endpoint.latest(event).confirmed_at = now()
        return len(self.required + taken)


def _may_be_outdated(endpoint, event):
    """Return whether a later event of the same type was delivered and then erased, so that its key is unknown."""
    own = endpoint.latest(event) if event in endpoint.deliveries else None
    if not endpoint.is_latest_only or event.key is None or (own and own.holds_key):
        return False

    def may_share_key(later):
        if later.key is None:  # Relay knows that it had none, until a change of the options reads the history again.
            return endpoint.latest_only.changed_between(later.erased_at, NEVER)
        delivered_at = min(endpoint.latest(later).finished_at, later.erased_at)
        was_compared = own and own.is_dead_letter and True in endpoint.latest_only.values(delivered_at, later.erased_at)
        return not was_compared

    events = endpoint.customer.events
    erased = [each for each in events[events.index(event) + 1 :] if each.is_erased and each in endpoint.deliveries]
    return any(
        each.type == event.type and endpoint.latest(each).outcome == "delivered" and may_share_key(each)
        for each in erased
    )


def for_replay(world, endpoint, shown, mode, since):
    selection = Selection(endpoint)
    for event in endpoint.customer.events:
        if event.is_erased or event.received_at < since:
            continue
        is_failed_test = event.type == TEST_TYPE and mode == "failed"
        is_missed_version = endpoint.channel and _is_wanted(world, endpoint, event) and _was_missed(endpoint, event)
        if not (endpoint.subscribes_to(event) or is_failed_test or is_missed_version):
            continue
        if event in shown and endpoint.latest(event).outcome in WITHDRAWN:
            continue
        status = shown[event]["status"] if event in shown else None
        statuses = {"missing": (None,), "failed": ("dead",), "all": (None, "dead", "delivered")}[mode]
        if status in statuses or (mode == "missing" and _is_skipped_and_untried(endpoint, event, shown[event])):
            selection.required.append(event)
        elif status and mode != "missing":
            selection.add_if_waiting_for_retry(event, shown[event])
    return selection


def _is_wanted(world, endpoint, event):
    """With default channels, an endpoint that has left a channel still needs the events that it missed there."""
    return endpoint.subscribes_to_any_version_of(event) if world.default_channel else endpoint.subscribes_to(event)


def _was_missed(endpoint, event):
    return event in endpoint.deliveries and endpoint.latest(event).outcome not in SUCCEEDED


def _is_skipped_and_untried(endpoint, event, row):
    latest = endpoint.latest(event)
    return latest.outcome == "endpoint_disabled" and latest.is_dead_letter and row["attempts"] == 0


def for_recovery(world, endpoint, shown, *, covers_the_past, missing_since=None):
    """The recovery's `since` is either before the whole run or after the endpoint settled."""
    selection = Selection(endpoint)
    for event in endpoint.customer.events:
        if event.is_erased:
            continue
        if event not in shown:
            if missing_since and event.received_at >= missing_since and endpoint.subscribes_to(event):
                selection.required.append(event)
        elif covers_the_past and endpoint.latest(event).is_dead_letter:
            selection.required.append(event)
        else:
            selection.add_if_waiting_for_retry(event, shown[event])
    return selection
