"""The call that tells how it stands: the three signals of a tenant, and what explains them.

Owns the route and its shape; the signals are the store's and the domain's. Invariant: whatever the console's overview
shows, this call answers.
"""

from __future__ import annotations

from fastapi import APIRouter, Depends, Request
from pydantic import BaseModel, Field

from relay.api.deps import Tenant
from relay.api.fields import EndpointText, Instant, ReceiptText
from relay.api.openapi.document import operation_id
from relay.api.openapi.problems import problems
from relay.api.requests import only_known_parameters
from relay.api.v1.signals.cache import Looks
from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry.signals import DEAD_LETTERS, Marks, NormalRange, SignalVerdict, worst
from relay.store.history.signals import MOST_COUNTED, ClosedLanes, Inflow, Lane, SignalsRead
from relay.web import timestamps
from relay.web.problems import ErrorCode

router = APIRouter(prefix="/v1", tags=["health"], generate_unique_id_function=operation_id)

_VERDICT = "By the marks. `unknown`: there was nothing to say it of."
_NORMAL = "What was normal on the last thirty days; null until three of them are known."


class NormalShown(BaseModel):
    """Between which values nine tenths of a usual day lay."""

    low: float
    high: float
    days: int = Field(description="Of so many days.")

    @classmethod
    def of(cls, normal: NormalRange | None) -> NormalShown | None:
        """A range as it is shown, if there is one."""
        return None if normal is None else cls(low=normal.low, high=normal.high, days=normal.days)


class MarksShown(BaseModel):
    """From where on a signal warns, and from where on it pages somebody."""

    warn: float
    page: float

    @classmethod
    def of(cls, marks: Marks) -> MarksShown:
        """Marks as they are shown."""
        return cls(warn=marks.warn, page=marks.page)


class CommitShown(BaseModel):
    """How long a sender waits for its 202, in seconds: of all tenants, who share the journal."""

    p99_seconds: float | None = Field(
        description="Of the last five minutes, to a tenth of itself; null without events."
    )
    events: int = Field(description="How many events those were.")
    normal: NormalShown | None = Field(description=_NORMAL)
    marks: MarksShown
    verdict: SignalVerdict = Field(description=_VERDICT)


class OldestOpenShown(BaseModel):
    """How far proof is behind: the oldest receipt with a delivery that is still owed within its retry window or its ack
    deadline."""

    seconds: float = Field(description="Its age; 0 where none is open.")
    receipt_id: ReceiptText | None
    normal: NormalShown | None = Field(description=_NORMAL)
    marks: MarksShown
    verdict: SignalVerdict


class InflowShown(BaseModel):
    """What became dead letters of one consumer in the last quarter of an hour, whatever became of them since."""

    consumer: str | None = Field(description="Null for events that no endpoint wanted.")
    letters: int
    reasons: dict[DeadReason, int]
    normal: NormalShown | None = Field(description=_NORMAL)
    verdict: SignalVerdict = Field(description="By the marks; any `no_route` pages, and any `refused` warns.")

    @classmethod
    def of(cls, inflow: Inflow) -> InflowShown:
        """A consumer's inflow as it is shown."""
        return cls(
            consumer=inflow.consumer or None,
            letters=inflow.letters,
            reasons=dict(inflow.reasons),
            normal=NormalShown.of(inflow.normal),
            verdict=inflow.verdict,
        )


class DeadLetterInflowShown(BaseModel):
    """What Relay has given up on, by consumer: those that have any now, and some that had any yesterday."""

    data: list[InflowShown] = Field(description="Those with most first, behind events that no endpoint wanted.")
    more: int = Field(description="How many more consumers have any now.")
    marks: MarksShown
    verdict: SignalVerdict = Field(description="The worst of them.")


class ThroughputShown(BaseModel):
    """The pace of the last minute."""

    accepted_per_second: float
    acked_per_second: float


class DepthShown(BaseModel):
    """How many deliveries there are."""

    pending: int
    in_flight: int
    dead: int = Field(description="Dead letters that wait for a person.")
    counted_up_to: int = Field(description="A number that is as large as this means: so many or more.")


class LaneShown(BaseModel):
    """Whose lane it is."""

    consumer: str
    endpoint_id: EndpointText

    @classmethod
    def of(cls, lane: Lane) -> LaneShown:
        """A lane as it is shown."""
        return cls(consumer=lane.consumer, endpoint_id=ids.write(ids.ENDPOINT, lane.endpoint))


class ClosedLanesShown(BaseModel):
    """What a gate keeps closed while something in it is due."""

    lanes: int
    first: list[LaneShown] = Field(description="The first hundred by name.")

    @classmethod
    def of(cls, closed: ClosedLanes) -> ClosedLanesShown:
        """Lanes as they are shown."""
        return cls(lanes=closed.lanes, first=[LaneShown.of(each) for each in closed.first])


class ProcessesShown(BaseModel):
    """How many processes of Relay are there."""

    gateways: int
    dispatchers: int


class SignalsShown(BaseModel):
    """How it stands with the tenant's events."""

    at: Instant
    commit_latency: CommitShown
    oldest_open_receipt: OldestOpenShown
    dead_letter_inflow: DeadLetterInflowShown
    throughput: ThroughputShown
    late_seconds: float = Field(description="By how much the latest lane is late; 0 where none is.")
    depth: DepthShown
    closed_lanes: dict[str, ClosedLanesShown] = Field(
        description="The lanes that each gate keeps closed while something in them is due: `paused` (by a person), "
        "`disabled` (by its own answer), `breaker`, `rate_limit` …"
    )
    open_breakers: list[LaneShown] = Field(description="Whose breaker is not closed, the first hundred by name.")
    open_breaker_count: int
    processes: ProcessesShown

    @classmethod
    def of(cls, read: SignalsRead) -> SignalsShown:
        """The signals as they are shown."""
        commit, oldest, receipt = read.commit, read.oldest_open, read.oldest_receipt
        return cls(
            at=timestamps.write(read.at),
            commit_latency=CommitShown(
                p99_seconds=commit.value,
                events=read.commits,
                normal=NormalShown.of(commit.normal),
                marks=MarksShown.of(commit.marks),
                verdict=commit.verdict,
            ),
            oldest_open_receipt=OldestOpenShown(
                seconds=oldest.value or 0.0,
                receipt_id=None if receipt is None else ids.write(ids.RECEIPT, receipt),
                normal=NormalShown.of(oldest.normal),
                marks=MarksShown.of(oldest.marks),
                verdict=oldest.verdict,
            ),
            dead_letter_inflow=DeadLetterInflowShown(
                data=[InflowShown.of(each) for each in read.inflow],
                more=read.more_inflow,
                marks=MarksShown.of(DEAD_LETTERS),
                verdict=worst(each.verdict for each in read.inflow),
            ),
            throughput=ThroughputShown(
                accepted_per_second=read.accepted_per_second, acked_per_second=read.acked_per_second
            ),
            late_seconds=read.lanes.late_seconds,
            depth=DepthShown(
                pending=read.depth.pending,
                in_flight=read.depth.in_flight,
                dead=read.depth.dead,
                counted_up_to=MOST_COUNTED,
            ),
            closed_lanes={gate: ClosedLanesShown.of(each) for gate, each in read.lanes.gates.items()},
            open_breakers=[LaneShown.of(each) for each in read.lanes.with_open_breaker],
            open_breaker_count=read.lanes.open_breakers,
            processes=ProcessesShown(gateways=read.gateways, dispatchers=read.dispatchers),
        )


@router.get("/signals", responses=problems(ErrorCode.BAD_FILTER), dependencies=[Depends(only_known_parameters)])
async def read_signals(request: Request, tenant: Tenant) -> SignalsShown:
    """Tell the three signals to watch, what is normal of each, and what explains them. Commit latency is that of all
    tenants, who share the journal; everything else is the tenant's alone. The answer is shared by all who ask within
    a second, or a while where it is dear.
    """
    looks: Looks = request.app.state.looks
    return SignalsShown.of(await looks.at(tenant))
