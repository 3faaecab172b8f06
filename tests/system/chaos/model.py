"""What the operations asked for, and what the consumers saw. This module does no I/O.

Operations race with deliveries, so the model does not predict each attempt. It records which deliveries and generations
must exist, which settings they may use, and why Relay may give each one up. The checks apply the guides' rules to that.
"""

import json
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from fnmatch import fnmatchcase

from tests.system.chaos import responses
from tests.system.chaos.responses import OK
from tests.system.chaos.timeline import NEVER, Timeline, now, wall_clock

ORGANIZATION = "acct_acme"
TEST_TYPE = "relay.test"
TOKEN_HEADER = "x-goog-channel-token"
MAX_ATTEMPTS, RETRY_BASE_SECONDS, RETRY_JITTER, BREAKER_THRESHOLD = 3, 0.1, 0.2, 5
VENDOR_MAX_ATTEMPTS = 120
RETRY_WINDOW_SECONDS = 0.5
"""It holds the delays of all attempts, but is shorter than most waits."""

SHORT_WAIT, SHORT_DELAY, LONG_WAIT = 0.3, 1, 3600
"""In seconds. After `LONG_WAIT`, a delivery waits until an operation sends it now, cancels it or replaces it."""

UNFINISHED = ("pending", "in_flight")
SUCCEEDED = ("delivered", "canceled")
"""Here, `canceled` means by a script."""
WITHDRAWN = ("canceled_by_user", "replaced")
COMPLETED = (*SUCCEEDED, *WITHDRAWN)
"""The outcomes that have the status `delivered`."""
BLOCKING_REASONS = ("permanent_failure", "exhausted", "transformation_failed")


@dataclass(eq=False)
class Source:
    """A vendor's source."""

    name: str
    prefix: str
    secret: Timeline = field(repr=False)
    forwards_token: bool = True
    id: str | None = field(default=None, repr=False)
    url: str | None = field(default=None, repr=False)


@dataclass(eq=False)
class Event:
    id: str
    type: str
    private: str
    """Text that is in no other event, and that an erasure must remove everywhere."""
    amount: int = 99
    key: str | None = None
    subject: str | None = None
    channel: str | None = None
    statuses: tuple[int, ...] = (OK,)
    """Each consumer's responses to this event. The last one repeats."""
    script: str | None = None
    """What the event asks a script to do, other than to reshape it."""
    wait_seconds: float | None = None
    """How far its `deliver_at` is after `posted_at`."""
    schema_pin: str | None = None
    """The schema as its producer names it, in the short or the full form."""
    schema: str | None = None
    """The full name of the schema that must validate it."""
    source: Source | None = None
    token: str | None = field(default=None, repr=False)
    """The vendor's token header. Handlers get it only if the source forwarded that header when the event arrived."""
    is_token_forwarded: bool = False
    forwarded: dict[str, str] = field(default_factory=dict, repr=False)
    body: bytes = field(default=b"", repr=False)
    receipt: str | None = field(default=None, repr=False)
    posted_at: datetime | None = field(default=None, repr=False)
    """A time before Relay accepted it."""
    received_at: datetime | None = field(default=None, repr=False)
    erased_at: float = field(default=NEVER, repr=False)

    def __post_init__(self):
        """Write the payload in a way that parsing and serializing would change."""
        amount = (
            f"{self.amount}.00" if self.source else self.amount
        )  # Shopify quotes its prices. Filters use the value.
        fields = json.dumps({"amount": amount, "statuses": self.statuses, "script": self.script})[1:-1]
        self.body = self.body or f'{{ "private":"{self.private}",\t{fields}, "note": "é\\u00e9", "n": 1.50 }}'.encode()

    @property
    def is_erased(self):
        return self.erased_at != NEVER

    @property
    def is_from_vendor(self):
        return self.source is not None

    @property
    def deliver_at(self):
        return None if self.wait_seconds is None else self.posted_at + timedelta(seconds=self.wait_seconds)

    def is_in_series_with(self, other):
        return self.key is not None and (self.key, self.type, self.is_from_vendor) == (
            other.key,
            other.type,
            other.is_from_vendor,
        )


@dataclass(eq=False)
class Arrival:
    """A request or a pulled message. `generation` counts from 0, and a header's name is lowercase."""

    event_id: str
    generation: int
    headers: dict[str, str] = field(repr=False)
    body: bytes = field(repr=False)
    status: int
    method: str | None = field(repr=False)
    at: int
    seconds: float = field(repr=False)
    time: datetime = field(default_factory=wall_clock, repr=False)
    responded_at: float = NEVER
    responded_seconds: float = field(default=NEVER, repr=False)
    may_be_lost: bool = False
    """Whether the dispatcher was killed before it recorded the delivery's latest attempt."""


@dataclass(eq=False)
class Generation:
    """A delivery from its creation or a re-drive until the next re-drive."""

    endpoint: Endpoint = field(repr=False)
    event: Event = field(repr=False)
    number: int
    queued_at: int
    sequence: str | None
    """An endpoint sends the generations that share a sequence in order."""
    ordered_at: int
    """When it joined its sequence."""
    waiting_since: int
    """The same, or earlier if it took over the place of an unfinished generation."""
    confirmed_at: float = NEVER
    """When its re-drive was known to have happened."""
    resumed_at: float = NEVER
    """When its endpoint was first resumed while it was unfinished. A resume restarts the waiting retries."""
    unordered_at: float = NEVER
    superseded_at: float = NEVER
    acked_at: float = NEVER
    discarded_at: float = NEVER
    finished_at: float = NEVER
    """When Relay was first seen to show its outcome."""
    sent_now: Timeline = field(default_factory=lambda: Timeline(None), repr=False)
    """It changes with every request to send the delivery now."""
    replaced_by: Event | None = field(default=None, repr=False)
    lost_attempts: int = 0
    excuses: dict[str, int] = field(default_factory=dict)
    """The dead-letter reasons and cancellations that operations have made possible, and since when."""
    outcome: str | None = None
    """The dead-letter reason or kind of success that Relay last showed, once a check has accepted it."""
    is_refused: bool = False
    """Whether the egress policy blocks the URL that the endpoint had when it was queued."""
    is_bulk: bool = False
    """Whether a bulk resend, a replay or a recovery started it."""
    blocks_key: bool = False
    is_unblocked: bool = False
    """Whether the ordering options have let later events pass it at any time since it finished."""
    has_died: bool = False
    """Whether Relay ever showed it as dead, even if it was replaced since."""

    def __str__(self):
        return f"{self.event.id} (generation {self.number}) at {self.endpoint}"

    @property
    def arrivals(self):
        return [each for each in self.endpoint.arrivals_of(self.event) if each.generation == self.number]

    @property
    def attempts(self):
        """An upper bound, because a lost attempt may also have arrived."""
        return len(self.arrivals) + self.lost_attempts

    @property
    def max_attempts(self):
        return VENDOR_MAX_ATTEMPTS if self.endpoint.has_vendor_retries(self.event) else self.endpoint.max_attempts

    @property
    def extra_arrivals(self):
        """The requests beyond `max_attempts`, or negative while some remain. A lost last attempt is repeated.

        Each 429 may allow one more request, unless retries are turned off.
        """
        statuses = [arrival.status for arrival in self.arrivals]
        throttled = statuses.count(responses.THROTTLED) if self.max_attempts > 1 else 0
        return len(statuses) - self.max_attempts - self.lost_attempts - throttled

    @property
    def last_class(self):
        arrivals = self.arrivals
        return responses.classify(self.endpoint, self.event, arrivals[-1].status) if arrivals else None

    @property
    def is_dead_letter(self):
        return self.outcome not in (None, *COMPLETED, "erased") and self.discarded_at == NEVER

    @property
    def delays_erasure(self):
        """Whether an erasure by subject waits for it: it is unfinished, and its sender has not scheduled it."""
        deliver_at = self.event.deliver_at
        return self.outcome is None and (deliver_at is None or deliver_at <= wall_clock())

    @property
    def holds_key(self):
        """Whether no later event of its sequence can have passed it."""
        return self.outcome is None or (self.is_dead_letter and self.blocks_key and not self.is_unblocked)

    @property
    def may_be_replaced(self):
        """Whether it was replaced, or may have been since Relay last showed it."""
        is_outdated = self.is_dead_letter and self.endpoint.later_in_series(self.event)
        if (self.outcome is not None and not is_outdated) or self.superseded_at != NEVER:
            return self.outcome == "replaced"
        return self.event.key is not None and True in self.endpoint.latest_only.values(self.queued_at)

    def excuse(self, reason):
        if self.outcome is None or (reason == "erased" and self.outcome not in COMPLETED):
            self.excuses.setdefault(reason, now())

    def finish(self, outcome):
        if self.outcome is None:
            self.finished_at = now()
            self.blocks_key = self.endpoint.on_dead_letter == "block" and outcome in BLOCKING_REASONS
            self.is_unblocked = not self.endpoint.blocks_behind(self.event)
        self.outcome = outcome
        self.has_died |= outcome not in COMPLETED
        if self.event.type == TEST_TYPE and self.is_dead_letter:
            self.discarded_at = self.finished_at


@dataclass(eq=False)
class Endpoint:
    name: str
    customer: Customer = field(repr=False)
    consumer: str
    """`push`, `pull`, the stub `sqs`, or the name of a real broker."""
    types: list[str]
    min_amount: int = 0
    channel: str | None = None
    source: Source | None = None
    is_on_own_server: bool = False
    """Whether its URL is the one in `RELAY_EGRESS_ALLOW_HOSTS`."""
    ordering: str = "none"
    on_dead_letter: str = "skip"
    when_disabled: str = "skip"
    signature: str = "relay"
    method: str = "POST"
    ack: str = "response"
    retry_on: str = "transient"
    success_statuses: tuple[int, ...] = ()
    max_attempts: int = MAX_ATTEMPTS
    max_in_flight: int = 64
    delay_seconds: int | None = None
    has_rate_limit: bool = False
    long_limits: set[str] = field(default_factory=set, repr=False)
    """The limits that an operation has set to outlast the test."""
    requested_probes: int = field(default=0, repr=False)
    """A test event, a resume, a resend, a replay, a recovery and sending now each ask for one."""
    test_status: int = OK
    dispatchers: int = field(default=1, repr=False)
    """Each dispatcher applies `max_in_flight` separately."""
    id: str | None = field(default=None, repr=False)
    state: Timeline = field(default_factory=lambda: Timeline("active"), repr=False)
    disabled_by: str | None = field(default=None, repr=False)
    """`user`, `gone` or `failing`."""
    secrets: Timeline = field(default_factory=lambda: Timeline(()), repr=False)
    header: Timeline = field(default_factory=lambda: Timeline(None), repr=False)
    script: Timeline = field(default_factory=lambda: Timeline(None), repr=False)
    signs_as_vendor: Timeline = field(default_factory=lambda: Timeline(False), repr=False)
    latest_only: Timeline = field(default_factory=lambda: Timeline(False), repr=False)
    """While it is on, it also changes with every edit of the other ordering options."""
    revision: Timeline = field(default_factory=lambda: Timeline(None), repr=False)
    """It changes with every edit."""
    deliveries: dict[Event, list[Generation]] = field(default_factory=dict, repr=False)
    scheduled_for: dict[Event, datetime] = field(default_factory=dict, repr=False)
    """The earliest end of each planned wait. It applies to every generation."""
    replayed: set[Event] = field(default_factory=set, repr=False)
    """The events that got their delivery after they were accepted."""
    first_routed: set[Event] = field(default_factory=set, repr=False)
    """Those of `replayed` that had no delivery to any endpoint before."""
    arrivals: dict[str, list[Arrival]] = field(default_factory=dict, repr=False)

    def __str__(self):
        return f"{self.customer.uid}/{self.name}"

    @property
    def filter(self):
        return {"data": {"amount": {"$gte": self.min_amount}}} if self.min_amount else None

    @property
    def has_script(self):
        return self.script.current is not None

    @property
    def is_latest_only(self):
        return self.latest_only.current

    @property
    def is_ordered(self):
        return self.ordering != "none"

    @property
    def can_be_pinned(self):
        """Whether it wants any events other than vendors', which have no channels."""
        prefixes = tuple(f"{source.prefix}." for source in self.customer.sources)
        return self.source is None and not all(pattern.startswith(prefixes) for pattern in self.types)

    @property
    def is_refused(self):
        """Whether the egress policy blocks it. This holds once every process has restarted."""
        return self.is_on_own_server and self.customer.uid != ORGANIZATION

    @property
    def is_skipping(self):
        return self.state.current == "disabled" and self.when_disabled == "skip"

    @property
    def is_turned_off(self):
        return self.is_skipping and self.disabled_by == "user"

    @property
    def was_stopped(self):
        return not {"paused", "disabled"}.isdisjoint(self.state.values(-1))

    @property
    def is_seen_late(self):
        """Whether the test reads the arrivals from a real broker, some time after Relay has sent them."""
        return self.consumer not in ("push", "pull", "sqs")

    @property
    def generations(self):
        return [each for generations in self.deliveries.values() for each in generations]

    @property
    def all_arrivals(self):
        return [each for arrivals in list(self.arrivals.values()) for each in arrivals]

    @property
    def free_probes(self):
        return self.requested_probes if self.breaker_may_have_opened() else 0

    def arrivals_of(self, event):
        return list(self.arrivals.get(event.id, ()))

    def latest(self, event):
        return self.deliveries[event][-1]

    def had_latest_only_since(self, event):
        return False not in self.latest_only.values(self.latest(event).queued_at)

    def later_in_series(self, event):
        events = self.customer.events
        return [
            each
            for each in events[events.index(event) + 1 :]
            if each.is_in_series_with(event) and each in self.deliveries
        ]

    def breaker_may_have_opened(self, before=NEVER):
        failures = sum(each.at < before and responses.counts_toward_breaker(each.status) for each in self.all_arrivals)
        return self.consumer != "pull" and failures >= BREAKER_THRESHOLD

    def has_vendor_retries(self, event):
        """An endpoint has its own `retry` only if an operation changed its attempts."""
        return event.is_from_vendor and self.max_attempts == MAX_ATTEMPTS

    def subscribes_to(self, event):
        return self.channel in (None, event.channel) and self.subscribes_to_any_version_of(event)

    def subscribes_to_any_version_of(self, event):
        needs_prefix = event.is_from_vendor and self.source is None
        patterns = [pattern for pattern in self.types if not (needs_prefix and pattern.startswith("*"))]
        has_type = event.type != TEST_TYPE and any(fnmatchcase(event.type, pattern) for pattern in patterns)
        return has_type and event.amount >= self.min_amount and self.source in (None, event.source)

    def sequence_of(self, event):
        return None if event.type == TEST_TYPE else {"none": None, "key": event.key, "endpoint": "all"}[self.ordering]

    def blocks_behind(self, event):
        return self.on_dead_letter == "block" and self.sequence_of(event) is not None

    def queue(self, event, at):
        """Create the event's delivery, or re-drive it."""
        generations = self.deliveries.setdefault(event, [])
        added = Generation(self, event, len(generations), at, self.sequence_of(event), ordered_at=at, waiting_since=at)
        added.is_refused = self.is_refused
        if generations:
            generations[-1].superseded_at = at
            if generations[-1].outcome is None:
                added.waiting_since = generations[-1].waiting_since
        elif event.type != TEST_TYPE:
            seconds = max(self.delay_seconds or 0, event.wait_seconds or 0)
            self.scheduled_for[event] = event.posted_at + timedelta(seconds=seconds)
        if self.is_skipping:
            added.excuse("endpoint_disabled")
        generations.append(added)
        return added

    def reorder(self, at):
        """Apply the current ordering to the backlog. The guide promises no order for deliveries already attempted."""
        for event in self.deliveries:
            latest = self.latest(event)
            latest.is_unblocked |= not self.blocks_behind(event)
            if latest.outcome is not None or latest.attempts:
                latest.unordered_at = min(latest.unordered_at, at)
            else:
                latest.sequence, latest.ordered_at, latest.waiting_since = self.sequence_of(event), at, at

    @contextmanager
    def changing_state(self, state, by=None):
        with self.state.changing(state), self.revision.changing(None):
            self.disabled_by = by
            self.requested_probes += state == "active"
            if state == "removed" or self.is_skipping:
                for event in self.deliveries:
                    self.latest(event).excuse(f"endpoint_{state}")
            elif state == "active":  # Only scheduled deliveries have outlasted the skipping.
                for latest in (each for each in map(self.latest, self.deliveries) if each.outcome is None):
                    latest.excuses.pop("endpoint_disabled", None)
            yield


@dataclass(eq=False)
class Customer:
    uid: str
    uses_ordering: bool = True
    """One ordered endpoint keeps an event off the fast paths, so some customers have none."""
    ingest_key: str | None = field(default=None, repr=False)
    sources: list[Source] = field(default_factory=list)
    all_endpoints: list[Endpoint] = field(default_factory=list)
    events: list[Event] = field(default_factory=list)
    """In the order of their acceptance."""
    is_deleted: bool = False

    @property
    def endpoints(self):
        return [each for each in self.all_endpoints if each.state.current != "removed"]

    def accept(self, event):
        event.posted_at = wall_clock()
        self.events.append(event)
        for endpoint in self.endpoints:
            if endpoint.subscribes_to(event) and not endpoint.is_turned_off:
                endpoint.queue(event, now())

    @contextmanager
    def erasing(self, events):
        for endpoint in self.all_endpoints:
            for event in endpoint.deliveries.keys() & events:
                endpoint.latest(event).excuse("erased")
        yield
        for event in events:
            event.erased_at = min(event.erased_at, now())
