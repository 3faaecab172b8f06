"""`relay endpoints update --all`: count the endpoints, preview the change, ask, and report the progress."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from relay.api_client import ApiClient, ApiError
from relay.cli.api.bulk_preview import BulkPreview, RetryGroups, preview_sample
from relay.cli.api.bulk_update import BulkUpdate, Target, find_organization
from relay.cli.api.field_errors import errors_as_options
from relay.cli.api.resets import reset_warnings
from relay.cli.input.endpoint_edit import EndpointEdit
from relay.cli.input.endpoint_options import FIELD_FLAGS
from relay.cli.input.stdin import confirm_unless
from relay.cli.output.escaping import printable
from relay.cli.output.impact import impact_lines, note_no_preview, warn_of_impact
from relay.cli.output.progress import StatusLine
from relay.cli.output.streams import Streams
from relay.cli.output.uids import customer_label
from relay.command_errors import CommandFailed
from relay.domain.endpoints import retry_changes
from relay.domain.endpoints.operational import wants_only_notices
from relay.domain.endpoints.selection import Condition, matches
from relay.wording.impact import caveats, describe_coverage, describe_untried, is_harmful, predates_channels

_REPLACED = ("event_types", "channels", "filter", "transformation", "retry", "success_statuses")
_LOG_EVERY = 500
_DESCRIBED_ENDPOINTS = 5
_MAX_DISTINCT_WARNINGS = 20

_NEW_SIGNATURE = (
    "Receivers that verify the old signature may reject requests. A change to or from ed25519 also rotates each secret."
)


@dataclass(slots=True)
class _Run:
    """The selected endpoints and their outcomes."""

    organization: str
    matched: int = 0
    targets: list[Target] = field(default_factory=list)
    outcomes: Counter[str] = field(default_factory=Counter)
    failures: dict[Target, str] = field(default_factory=dict)
    retries: RetryGroups = field(default_factory=RetryGroups)
    retry_warnings: list[str] = field(default_factory=list)

    @property
    def counts(self) -> dict[str, int]:
        done = {name: self.outcomes[name] for name in ("updated", "unchanged", "skipped")}
        done["failed"] = len(self.failures)
        return done | {"remaining": self.matched - sum(done.values())}

    def document(self) -> dict[str, Any]:
        failures = [{**target._asdict(), "error": error} for target, error in self.failures.items()]
        return {"organization": self.organization, "matched": self.matched, **self.counts, "failures": failures}


def update_all(
    relay: ApiClient, streams: Streams, edit: EndpointEdit, conditions: Sequence[Condition], *, dry_run: bool, yes: bool
) -> None:
    bulk = BulkUpdate(relay, find_organization(relay), conditions, edit, streams.note)
    resets = reset_warnings(relay, edit, {"tenant": bulk.organization})
    run = _select(bulk, streams)
    if run.targets:
        streams.warn(*resets, *([_NEW_SIGNATURE] if edit.fields.keys() & {"signature", "hmac"} else []))
    _warn_of_retries(bulk, run, streams)
    if dry_run:
        _show_dry_run(run, preview_sample(bulk, run.targets), streams)
        return
    if run.targets:
        if edit.can_affect_events:
            _warn_of_preview(preview_sample(bulk, run.targets), streams)
        confirm_unless(yes, f"Update {_endpoints(len(run.targets))}?", "Nothing was changed.")
    try:
        _update_each(bulk, run, streams)
    finally:
        _show_result(run, streams)
    if run.failures:
        raise CommandFailed(f"{_endpoints(len(run.failures))} failed. Fix the errors above, or narrow --where.")


def _overrides_user_agent(edit: EndpointEdit, endpoint: Mapping[str, Any]) -> bool:
    if not edit.fields.get("user_agent"):
        return False
    return not matches({**endpoint, **edit.body_for(lambda: endpoint)}, [("headers.user-agent", None)])


def _select(bulk: BulkUpdate, streams: Streams) -> _Run:
    run, status, listed = _Run(bulk.organization), StatusLine(streams), 0
    excluded, replaced, overridden = Counter[str](), Counter[str](), 0
    untested = set(_REPLACED) - {path.partition(".")[0] for path, _ in bulk.conditions}
    for listed, endpoint in enumerate(bulk.customers_endpoints(), 1):
        if listed % _LOG_EVERY == 0:
            status.show(f"Listed {listed:,} endpoints")
        if not matches(endpoint, bulk.conditions):
            continue
        if reason := _exclusion(bulk, endpoint):
            excluded[reason] += 1
            continue
        run.matched += 1
        overridden += _overrides_user_agent(bulk.edit, endpoint)
        if changed := bulk.changed_fields(endpoint):
            run.targets.append(Target(endpoint["id"], endpoint["tenant"], endpoint["name"]))
            if any(name in changed for name in retry_changes.FIELDS):
                run.retries.add(run.targets[-1], endpoint)
            replaced.update(name for name in changed if name in untested and endpoint.get(name))
        else:
            run.outcomes["unchanged"] += 1
    status.show("")
    streams.note(
        f"Matched {run.matched:,} of {_endpoints(listed)} in the customers of {bulk.organization}: "
        f"{len(run.targets):,} to update."
    )
    for reason, count in excluded.items():
        streams.note(f"Left out {_endpoints(count)} {reason}.")
    if overridden:
        streams.warn(
            f"A custom header overrides --user-agent on {_endpoints(overridden)}. "
            "To remove it, use --remove-header User-Agent."
        )
    for name, count in replaced.items():
        streams.warn(
            f"This replaces the whole `{name}` of {_endpoints(count)}. "
            "To skip endpoints with their own value, add a --where condition on it."
        )
    return run


def _exclusion(bulk: BulkUpdate, endpoint: Mapping[str, Any]) -> str | None:
    if wants_only_notices(endpoint["event_types"]):
        return "subscribed only to notices"
    if bulk.edit.fields.get("channels") and not bulk.can_pin(endpoint):
        return "for vendors' or Relay's own events, which have no channels"
    hmac = bulk.edit.fields.get("hmac")
    return "without `hmac`" if hmac and "header" not in hmac and not endpoint.get("hmac") else None


def _warn_of_retries(bulk: BulkUpdate, run: _Run, streams: Streams) -> None:
    warned, unchecked = run.retries.preview(bulk)
    run.retry_warnings = list(warned)
    for warning, targets in warned.items():
        others = f" and {len(targets) - 1:,} more" if len(targets) > 1 else ""
        streams.warn(f"{targets[0]}{others}: {warning}")
    if warned and len(run.retries.groups) > 1:
        streams.note("These endpoints have different retries now. Follow the advice for each group, with --where.")
    if unchecked:
        streams.note(f"Could not check in advance whether this shortens the retries of {_endpoints(unchecked)}.")


def _warn_of_preview(preview: BulkPreview, streams: Streams) -> None:
    impact = preview.impact(customer_label)
    _warn_of_totals(preview, streams)
    if preview.error and not preview.impacts:
        note_no_preview(streams, preview.error)
    elif predates_channels(impact):
        streams.note(" ".join(caveats(_shortened(impact))))
    elif is_harmful(impact):
        warn_of_impact(streams, _shortened(impact))
    else:
        streams.note(f"{preview.coverage} {describe_coverage(impact)}")


def _warn_of_totals(preview: BulkPreview, streams: Streams) -> None:
    for target, error in preview.invalid.items():
        streams.warn(f"Relay would reject the change to {target}: {error}")
    harmed = sum(map(is_harmful, preview.impacts.values()))
    if harmed and not predates_channels(preview.impact()):
        streams.warn(f"{harmed:,} of the {_endpoints(len(preview.impacts))} in the preview would miss events.")
    if preview.error and preview.impacts:
        streams.note(f"The preview stopped early. {preview.error}")


def _describe_limitations(impact: Mapping[str, Any]) -> list[str]:
    return [*caveats(impact), *describe_untried(impact)]


def _shortened(impact: dict[str, Any]) -> dict[str, Any]:
    coverage = impact["coverage"] | {"gaps": impact["coverage"]["gaps"][:_DESCRIBED_ENDPOINTS]}
    parts = {name: impact[name][:_DESCRIBED_ENDPOINTS] for name in ("breakdown", "unreached")}
    return impact | parts | {"coverage": coverage}


def _show_dry_run(run: _Run, preview: BulkPreview, streams: Streams) -> None:
    if preview.error and not preview.impacts:
        raise CommandFailed(preview.error)
    _warn_of_totals(preview, streams)
    impact, run.failures = preview.impact(customer_label), preview.invalid
    describe = _describe_limitations if predates_channels(impact) else impact_lines
    lines = [*(describe(_shortened(impact)) if run.targets else ()), "Nothing was changed."]
    document = {"dry_run": True, **run.document(), "impact": preview.impact(), "warnings": run.retry_warnings}
    streams.result(document, "\n".join(map(printable, lines)))
    if streams.json and predates_channels(impact):
        streams.note(" ".join(caveats(_shortened(impact))))
    elif streams.json and run.targets:
        warn_of_impact(streams, _shortened(impact), is_dry_run=True)
    if run.failures:
        raise CommandFailed(f"The change is invalid for {_endpoints(len(run.failures))} in the preview.")


def _update_each(bulk: BulkUpdate, run: _Run, streams: Streams) -> None:
    status, warned = StatusLine(streams), Counter[str]()
    try:
        for done, target in enumerate(run.targets, 1):
            try:
                with errors_as_options(FIELD_FLAGS):
                    outcome, warnings = bulk.update(target)
                run.outcomes[outcome] += 1
                warnings = [warning for warning in warnings if warning not in run.retry_warnings]
                notes = [f"Warning: {target}: {each}" for each in warnings if each not in warned]
                warned.update(each for each in warnings if each in warned or len(warned) < _MAX_DISTINCT_WARNINGS)
                if outcome == "skipped":
                    notes.append(f"Skipped {target}: it was deleted, or no longer matches.")
            except ApiError as error:
                run.failures[target] = str(error)
                notes = [f"Could not update {target}: {error}"]
            progress = f"Processed {done:,} of {len(run.targets):,}"
            if done % _LOG_EVERY == 0 and streams.progress_stream() is None:
                notes.append(progress)
            for each in notes:
                status.show("")
                streams.note(each)
            status.show(progress)
    finally:
        status.show("")
        streams.warn(*(f"{_endpoints(count)} in all: {text}" for text, count in warned.items() if count > 1))


def _show_result(run: _Run, streams: Streams) -> None:
    counts = run.counts
    others = ", ".join(f"{count:,} {name}" for name, count in counts.items() if count and name != "updated")
    streams.mark_done(f"the command updated {_endpoints(counts['updated'])}")
    text = f"Updated {_endpoints(counts['updated'])}{f' ({others})' if others else ''}."
    streams.result({"dry_run": False, **run.document()}, text)
    if counts["remaining"]:
        streams.note("Stopped early. The last request may also have succeeded. To finish, run the same command again.")


def _endpoints(count: int) -> str:
    return f"{count:,} endpoint{'' if count == 1 else 's'}"
