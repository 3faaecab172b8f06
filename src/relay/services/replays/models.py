"""Request and response models for replays, which resend past events to one endpoint."""

from typing import Annotated

from pydantic import Field

from relay.domain import ids
from relay.domain.delivery.replay import Replay, ReplayMode, ReplayStatus
from relay.services.endpoints.models import Patterns
from relay.services.fields import EXAMPLE_REPLAY, EndpointText, Timestamp, TimestampInput, id_schema, request_config
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.services.retention import WARNINGS_HELP
from relay.web import timestamps

LISTED = "listed"
"""A form's choice that stands for `mode="failed"` together with `as_listed=True`. See `ReplayNew`."""


def mode_fields(choice: str) -> dict[str, object]:
    """Return the fields of `ReplayNew` for a form's choice of events. Failed events need no start time."""
    if choice in (LISTED, ReplayMode.FAILED):
        return {"mode": ReplayMode.FAILED, "as_listed": choice == LISTED, "since": ids.EPOCH.isoformat()}
    return {"mode": choice}


class ReplayNew(RequestModel):
    """The events to resend. They must match the endpoint's current event types and filter, unless `as_listed`."""

    model_config = request_config({"since": "2026-11-23T00:00:00Z", "mode": "missing"}, nullable=("until", "types"))

    since: TimestampInput = Field(description="Resend events received at or after this time.")
    until: TimestampInput | None = Field(None, description="Resend events received before this time. Default: now.")
    types: Patterns | None = Field(None, description="Resend only these types or patterns. Default: all.")
    mode: ReplayMode = Field(
        description=(
            "`missing` sends the events that were never sent to this endpoint. `failed` resends the deliveries that "
            "are dead, discarded or waiting for a retry. `all` does both, and repeats successful ones."
        )
    )
    dry_run: bool = Field(False, strict=True, description="Count the events without sending them.")
    as_listed: bool = Field(
        False,
        strict=True,
        description=(
            "With the mode `failed`, resend the deliveries that `status=failed` lists. This omits discarded dead "
            "letters, and ignores the endpoint's current event types and filter. If a delivery is being retried, "
            "the job waits for that attempt, and resends the delivery if it fails."
        ),
    )


class ReplayShown(ResponseModel):
    """A job that resends past events to one endpoint."""

    id: Annotated[str, Field(json_schema_extra=id_schema(EXAMPLE_REPLAY))]
    endpoint_id: EndpointText
    status: ReplayStatus = Field(description="`done` means that all deliveries are queued. Some may not be sent yet.")
    mode: ReplayMode
    since: Timestamp
    until: Timestamp
    types: list[str] | None = Field(examples=[["invoice.*"]])
    dry_run: bool
    as_listed: bool = False
    count: int = Field(description="The number of deliveries queued so far. A dry run only counts them.")
    expired: int = Field(description="Events that were not sent because their payloads had expired or were erased.")
    maybe_outdated: int = Field(
        default=0, description="Events that were not sent because a `latest_only` endpoint may have a later one."
    )
    examined: int = Field(description="The number of the tenant's events examined so far.")
    progress: float = Field(description="An estimate of the examined share of the period, from 0 to 1.")
    created_at: Timestamp
    finished_at: Timestamp | None
    last_error: str | None = Field(
        description="Why the last step failed, if it did. Relay keeps trying.", examples=[None]
    )
    warnings: list[str] = Field(default=[], description=WARNINGS_HELP, examples=[[]])

    @classmethod
    def of(cls, replay: Replay, warnings: list[str]) -> ReplayShown:
        spec = replay.spec
        return cls(
            id=ids.write(ids.REPLAY, replay.id),
            endpoint_id=ids.write(ids.ENDPOINT, replay.endpoint_id),
            status=replay.status,
            mode=spec.mode,
            since=timestamps.write(spec.since),
            until=timestamps.write(spec.until),
            types=None if spec.types is None else list(spec.types),
            dry_run=spec.dry_run,
            as_listed=spec.as_listed,
            count=replay.count,
            expired=replay.expired,
            maybe_outdated=replay.maybe_outdated,
            examined=replay.examined,
            progress=round(replay.progress, 4),
            created_at=timestamps.write(replay.created_at),
            finished_at=timestamps.write_optional(replay.finished_at),
            last_error=None if replay.finished_at else replay.last_error,
            warnings=warnings,
        )


class ReplayPage(ResponseModel):
    """A page of replays, newest first."""

    data: list[ReplayShown]
    next_cursor: str | None
