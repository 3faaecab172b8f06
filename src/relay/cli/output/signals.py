"""Fetch and render the three health signals: commit latency, age of the oldest open receipt, and new dead letters.

Each signal is shown with its status, normal range and thresholds, using the same labels as the console. If the signals
are unavailable, the reason is shown and the command continues.

The API calls a signal's status its `verdict`, and its thresholds `marks`. The status `page` means critical. "Inflow"
means new dead letters. A limited backlog is one that an endpoint's own rate or concurrency limit causes.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import repeat
from typing import TYPE_CHECKING, TypedDict, cast

from rich.console import RenderableType
from rich.text import Text

from relay.api_client import ApiClient, ApiError
from relay.cli.output.suggestions import suggest
from relay.cli.output.tables import escaped_text, table
from relay.cli.output.wrapping import ShellCommand
from relay.command_errors import CommandFailed
from relay.wording import signals as wording
from relay.wording.customers import uid_or, with_uid

if TYPE_CHECKING:
    from relay.api_responses import (
        CommitShown,
        CustomersShown,
        DeadLetterInflowShown,
        InflowShown,
        LimitedBacklogShown,
        MarksShown,
        NormalShown,
        OldestOpenShown,
        OpenProblemShown,
        SignalsShown,
        SignalVerdict,
    )


MAX_CONSUMERS = 5
"""The maximum number of endpoints listed with their new dead letters. The screen does not scroll."""

MAX_BACKLOGS, MAX_PROBLEMS = 2, 3
"""The maximum numbers of limited backlogs and of problems that are listed."""

_SIGNAL_NAMES = ("commit_latency", "oldest_open_receipt", "dead_letter_inflow")
_PROBLEM_NAMES: tuple[str, ...] = ("problems", "problems_incomplete")
_OPTIONAL_NAMES = ("customers", "customers_unmeasured", "limited_backlogs", *_PROBLEM_NAMES)
_COLUMNS = ("signal", "status", "now", "normal", "warning", "critical")
_STYLES = {"normal": "green", "warn": "bold yellow", "page": "bold red"}
_INFLOW = "Dead letters, 15 min"


class _Signals(TypedDict, total=False):
    """The fields of the API's response that `relay top` shows. An empty field is left out."""

    commit_latency: CommitShown
    oldest_open_receipt: OldestOpenShown
    dead_letter_inflow: DeadLetterInflowShown
    customers: CustomersShown
    customers_unmeasured: bool
    limited_backlogs: list[LimitedBacklogShown]
    problems: list[OpenProblemShown]
    problems_incomplete: bool


@dataclass(frozen=True)
class SignalsView:
    """The signals returned by the API, or the reason that they are unavailable.

    `values` holds the tenant's own signals. If they are unavailable, `missing` holds the reason.

    For an organization, `totals` holds a second response that includes its customers. Only the problems in `values`
    come from it, so that a customer's failure does not count in the organization's own signals.
    """

    values: _Signals | None = None
    missing: str | None = None
    totals: SignalsShown | None = None

    def document(self) -> dict[str, object]:
        # Scripts iterate over `signals`, so the problems go in separate top-level fields.
        signals = dict(self.values or {})
        problems = {name: signals.pop(name) for name in _PROBLEM_NAMES if name in signals}
        return {"signals": signals or None, "signals_missing": self.missing, **problems}

    def render(self) -> Iterator[RenderableType]:
        if self.values is None:
            yield escaped_text(f"! Signals unavailable: {self.missing}", "yellow")
        else:
            yield from _problems(self.values)
            if customers := self.values.get("customers"):
                yield _customers(customers)
            if "customers_unmeasured" in self.values:
                yield escaped_text("No dispatcher has measured your customers yet.")
            if self.totals:
                yield from _organization_totals(self.totals)
            yield from _table(self.values)
        yield escaped_text("")


def follow_signals(api: ApiClient) -> Iterator[SignalsView]:
    """Fetch and yield the current health signals on each iteration.

    After a 401 or 403 response, yield that error forever without sending more requests, because they would also fail.
    """
    while True:
        try:
            response: object = api.call("GET", "/v1/signals")
            view = _parse_signals(response)
            if view.values and view.values.keys() & {"customers", "customers_unmeasured"}:
                totals: SignalsShown = api.call("GET", "/v1/signals?include_customers=true")
                problems = {name: value for name, value in totals.items() if name in _PROBLEM_NAMES}
                view = _parse_signals({**view.values, **problems})
                view = replace(view, totals=totals if "customers" in (view.values or ()) else None)
            yield view
        except CommandFailed as error:
            unavailable = SignalsView(missing=str(error))
            if isinstance(error, ApiError) and error.status in {401, 403}:
                yield from repeat(unavailable)
            else:
                yield unavailable


def _parse_signals(response: object) -> SignalsView:
    if not (isinstance(response, dict) and all(name in response for name in _SIGNAL_NAMES)):
        return SignalsView(missing="Unexpected response. Check RELAY_URL.")
    values = {name: response[name] for name in _SIGNAL_NAMES + _OPTIONAL_NAMES if response.get(name)}
    return SignalsView(cast("_Signals", values))


def _suggested_command(backlog: LimitedBacklogShown) -> ShellCommand:
    return ShellCommand(with_uid(backlog["command"], backlog["tenant"], backlog.get("tenant_uid")))


def _problems(signals: _Signals) -> Iterator[RenderableType]:
    """List the problems, then the limited backlogs. If an endpoint has both, its backlog goes under its problem."""
    problems, backlogs = signals.get("problems", []), signals.get("limited_backlogs", [])
    unlisted_backlogs: dict[str | None, LimitedBacklogShown] = {
        backlog["endpoint_id"]: backlog for backlog in backlogs[:MAX_BACKLOGS]
    }
    for problem in problems[:MAX_PROBLEMS]:
        yield escaped_text(
            f"! {problem['title']}", _STYLES["page" if problem.get("severity") == "critical" else "warn"]
        )
        if backlog := unlisted_backlogs.pop(problem["subject_id"], None):
            yield escaped_text(f"  {backlog['text']}")
            yield _suggested_command(backlog)
        else:
            yield ShellCommand(problem["command"])
    if len(problems) > MAX_PROBLEMS or "problems_incomplete" in signals:
        yield escaped_text("  Check for more problems: `relay doctor`")
    for backlog in unlisted_backlogs.values():
        tenant = uid_or(backlog["tenant_name"], backlog.get("tenant_uid"))
        yield escaped_text(f"! {tenant} / {backlog['consumer']}: {backlog['text']}", "bold yellow")
        yield _suggested_command(backlog)
    if len(backlogs) > MAX_BACKLOGS:
        yield escaped_text(f"  and {len(backlogs) - MAX_BACKLOGS} more: `{suggest('top', '--json')}`")


def _customers(customers: CustomersShown) -> RenderableType:
    verdict = customers["verdict"]
    summary = wording.describe_customers(
        customers["active"], customers["failing"], customers["window_seconds"], customers["common_error"]
    )
    return escaped_text(f"{wording.VERDICTS[verdict]}: {summary}", _STYLES[verdict])


def _organization_totals(totals: SignalsShown) -> Iterator[RenderableType]:
    depth = totals["depth"]
    counts = [_capped_count(depth["pending"], depth["counted_up_to"], "pending")]
    if scheduled := depth.get("scheduled"):
        counts.append(_capped_count(scheduled, depth["counted_up_to"], "scheduled"))
    counts.append(_capped_count(depth["dead"], depth["counted_up_to"], "dead (without skipped events)"))
    counts.append(f"{totals['open_breaker_count']:,} open circuit breakers")
    yield escaped_text(f"Including customers: {', '.join(counts)}")
    oldest = _with_commas(wording.format_seconds(totals["oldest_open_receipt"]["seconds"]))
    yield escaped_text(f"Oldest open receipt including customers: {oldest}")
    if customers := totals["customers"]:
        yield escaped_text(f"Customers' dead letters in 15 min: {sum(customers['new_dead_letters'].values()):,}")
    yield escaped_text("Your organization's own signals", "bold")


def _capped_count(count: int, cap: int, label: str) -> str:
    return f"{count:,}+ {label}" if count >= cap else f"{count:,} {label}"


def _table(signals: _Signals) -> Iterator[RenderableType]:
    commit, oldest, inflow = signals["commit_latency"], signals["oldest_open_receipt"], signals["dead_letter_inflow"]
    endpoints = sorted(inflow["data"], key=_severity_rank)
    commit_status = wording.TOO_FEW_EVENTS if wording.is_commit_inconclusive(commit) else _status(commit["verdict"])
    rows = [
        (f"{wording.COMMIT} p99", commit_status, *_duration_cells(commit["p99_seconds"], commit)),
        (wording.OLDEST, _status(oldest["verdict"]), *_duration_cells(oldest["seconds"], oldest)),
        _inflow_heading(inflow),
    ]
    rows += [_inflow_row(endpoint, inflow["marks"]) for endpoint in endpoints[:MAX_CONSUMERS]]
    yield table(_COLUMNS, rows)
    unlisted = [endpoint for endpoint in endpoints[MAX_CONSUMERS:] if endpoint["letters"] > 0]
    more = inflow["more"] + len(unlisted)  # The API leaves some endpoints out too.
    if more:
        yield escaped_text(f"  and {more} more: `{suggest('dlq', 'list')}`")
    if oldest["verdict"] == "warn" and oldest["seconds"] >= oldest["marks"]["page"]:
        yield escaped_text("The oldest open receipt is a customer's, so it is at most a warning.")


def _severity_rank(endpoint: InflowShown) -> int:
    return {"page": 0, "warn": 1}.get(endpoint["verdict"], 2)


def _status(verdict: SignalVerdict) -> Text:
    return escaped_text(wording.VERDICTS[verdict], _STYLES.get(verdict, ""))


def _duration_cells(seconds: float | None, signal: CommitShown | OldestOpenShown) -> list[str | None]:
    normal = _normal_range(signal["normal"], wording.format_seconds)
    return _number_cells(seconds, normal, signal["marks"], wording.format_seconds)


def _inflow_heading(inflow: DeadLetterInflowShown) -> tuple[object, ...]:
    """Return the row above the endpoints' rows. Its `now` cell is 0 if there are no such rows, and otherwise empty."""
    value = None if inflow["data"] else 0
    cells = _number_cells(value, None, inflow["marks"], wording.format_dead_letters)
    return (_INFLOW, _status(inflow["verdict"]), *cells)


def _inflow_row(endpoint: InflowShown, default_marks: MarksShown) -> tuple[object, ...]:
    marks = wording.inflow_thresholds(endpoint, default_marks)
    normal = _normal_range(endpoint["normal"], wording.format_dead_letters)
    cells = _number_cells(endpoint["letters"], normal, marks, wording.format_dead_letters)
    return (f"  {endpoint['consumer'] or wording.NO_ROUTE}", _status(endpoint["verdict"]), *cells)


def _number_cells(
    value: float | None, normal: str | None, marks: MarksShown | wording.Thresholds, formatter: Callable[[float], str]
) -> list[str | None]:
    """Return the cells of the columns `now`, `normal`, `warning` and `critical`."""

    def cell(number: float | None) -> str | None:
        return None if number is None else _with_commas(formatter(number))

    return [cell(value), normal, cell(marks["warn"]), cell(marks["page"])]


def _normal_range(normal: NormalShown | None, formatter: Callable[[float], str]) -> str:
    return wording.NOT_KNOWN_YET if normal is None else _with_commas(wording.normal_range(normal, formatter))


def _with_commas(text: str) -> str:
    """Use commas as thousands separators, because the terminal may support only ASCII."""
    return text.replace("\N{NARROW NO-BREAK SPACE}", ",")
