"""Fetch and render the three health signals: commit latency, age of the oldest open receipt, and new dead letters.

Each signal is shown with its status, normal range and thresholds, using the same labels as the console. If the signals
are unavailable, the reason is shown and the command continues.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import repeat

from rich.console import RenderableType

from relay.api_client import ApiClient, ApiError
from relay.cli.output.tables import ShellCommand, escaped_text, table
from relay.command_errors import CommandFailed
from relay.wording import signals as wording
from relay.wording.customers import uid_or, with_uid
from relay.wording.signals import Json

MAX_CONSUMERS = 5
"""The maximum number of endpoints listed with their new dead letters. The screen does not scroll."""

MAX_BACKLOGS, MAX_PROBLEMS = 2, 3

_SIGNAL_NAMES = ("commit_latency", "oldest_open_receipt", "dead_letter_inflow")
_COLUMNS = ("signal", "status", "now", "normal", "warning", "critical")
_STYLES = {"normal": "green", "warn": "bold yellow", "page": "bold red"}
_INFLOW = "Dead letters, 15 min"


@dataclass(frozen=True)
class SignalsView:
    """The signals returned by the API, or the reason that they are unavailable.

    `totals` is an organization's response with its customers included. The signals and the JSON output have
    only its own `values`, so that a customer's failure is not reported as the organization's.
    """

    values: Json | None = None
    missing: str | None = None
    totals: Json | None = None

    def document(self) -> dict[str, object]:
        # Scripts iterate over `signals`, so the problems stand beside it.
        signals = dict(self.values or {})
        problems: Json = {name: signals.pop(name) for name in ("problems", "problems_incomplete") if name in signals}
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
                yield from _backlog(self.totals)
            yield from _table(*(self.values[name] for name in _SIGNAL_NAMES))
        yield escaped_text("")


def follow_signals(api: ApiClient) -> Iterator[SignalsView]:
    """Fetch and yield the current health signals on each iteration.

    After a 401 or 403 response, yield that error forever without sending more requests, because they would also fail.
    """
    while True:
        try:
            view = _parse_signals(api.call("GET", "/v1/signals"))
            if view.values and "customers" in view.values:
                view = replace(view, totals=api.call("GET", "/v1/signals?include_customers=true"))
            yield view
        except CommandFailed as error:
            unavailable = SignalsView(missing=str(error))
            yield from (
                repeat(unavailable) if isinstance(error, ApiError) and error.status in {401, 403} else [unavailable]
            )


def _parse_signals(response: object) -> SignalsView:
    if not (isinstance(response, dict) and all(name in response for name in _SIGNAL_NAMES)):
        return SignalsView(missing="Unexpected response. Check RELAY_URL.")
    names = (*_SIGNAL_NAMES, "customers", "customers_unmeasured", "limited_backlogs", "problems", "problems_incomplete")
    return SignalsView({name: response[name] for name in names if response.get(name)})


def _command(backlog: Json) -> ShellCommand:
    return ShellCommand(with_uid(backlog["command"], backlog["tenant"], backlog.get("tenant_uid")))


def _problems(signals: Json) -> Iterator[RenderableType]:
    """List the problems and the limited backlogs. A limit follows its endpoint's problem, as part of that entry."""
    problems, backlogs = signals.get("problems", []), signals.get("limited_backlogs", [])
    limits = {backlog["endpoint_id"]: backlog for backlog in backlogs[:MAX_BACKLOGS]}
    for problem in problems[:MAX_PROBLEMS]:
        yield escaped_text(f"! {problem['title']}", "bold yellow")
        if backlog := limits.pop(problem["subject_id"], None):
            yield escaped_text(f"  {backlog['text']}")
            yield _command(backlog)
    if problems[MAX_PROBLEMS:] or "problems_incomplete" in signals:
        yield escaped_text("  Check for more problems: relay doctor")
    for backlog in limits.values():
        tenant = uid_or(backlog["tenant_name"], backlog.get("tenant_uid"))
        yield escaped_text(f"! {tenant} / {backlog['consumer']}: {backlog['text']}", "bold yellow")
        yield _command(backlog)
    if len(backlogs) > MAX_BACKLOGS:
        yield escaped_text(f"  and {len(backlogs) - MAX_BACKLOGS} more: relay top --json")


def _customers(customers: Json) -> RenderableType:
    verdict = customers["verdict"]
    summary = wording.describe_customers(customers["active"], customers["failing"], customers["common_error"])
    return escaped_text(f"{wording.VERDICTS[verdict]}: {summary}", _STYLES[verdict])


def _backlog(totals: Json) -> Iterator[RenderableType]:
    depth = totals["depth"]
    names = ("pending", "scheduled", "dead") if depth.get("scheduled") else ("pending", "dead")
    counts = ", ".join(f"{depth[name]:,}{'+' * (depth[name] >= depth['counted_up_to'])} {name}" for name in names)
    new = sum(totals["customers"]["new_dead_letters"].values())
    yield escaped_text(f"Including customers: {counts}, {totals['open_breaker_count']:,} open circuit breakers")
    oldest = wording.format_seconds(totals["oldest_open_receipt"]["seconds"]).replace("\N{NARROW NO-BREAK SPACE}", ",")
    yield escaped_text(f"Oldest open receipt including customers: {oldest}")
    yield escaped_text(f"Customers' dead letters in 15 min: {new:,}")
    yield escaped_text("Your organization's own signals", "bold")


def _table(commit: Json, oldest: Json, inflow: Json) -> Iterator[RenderableType]:
    consumers = sorted(inflow["data"], key=lambda each: (each["verdict"] != "page", each["verdict"] != "warn"))
    rows = [
        _row(f"{wording.COMMIT} p99", commit["p99_seconds"], commit, wording.format_seconds),
        _row(wording.OLDEST, oldest["seconds"], oldest, wording.format_seconds),
        _row(_INFLOW, None if consumers else 0, inflow, wording.format_dead_letters),
    ]
    if wording.is_commit_inconclusive(commit):
        name, _, *values = rows[0]
        rows[0] = (name, wording.TOO_FEW_EVENTS, *values)
    for each in consumers[:MAX_CONSUMERS]:
        marked = {**each, "marks": wording.inflow_thresholds(each, inflow["marks"])}
        rows.append(
            _row(f"  {each['consumer'] or wording.NO_ROUTE}", each["letters"], marked, wording.format_dead_letters)
        )
    yield table(_COLUMNS, rows)
    if more := inflow["more"] + sum(each["letters"] > 0 for each in consumers[MAX_CONSUMERS:]):
        yield escaped_text(f"  and {more} more: relay dlq list")
    if oldest["verdict"] == "warn" and oldest["seconds"] >= oldest["marks"]["page"]:
        yield escaped_text("The oldest open receipt is a customer's, so it is at most a warning.")


def _row(name: str, value: float | None, signal: Json, unit: Callable[[float], str]) -> tuple[object, ...]:
    verdict, marks = signal["verdict"], signal["marks"]
    now, warn, page = (None if each is None else unit(each) for each in (value, marks["warn"], marks["page"]))
    cells = (now, _normal(signal, unit), warn, page)
    # Use commas as thousands separators, because the terminal may support only ASCII.
    plain = (cell and cell.replace("\N{NARROW NO-BREAK SPACE}", ",") for cell in cells)
    return (name, escaped_text(wording.VERDICTS[verdict], _STYLES.get(verdict, "")), *plain)


def _normal(signal: Json, unit: Callable[[float], str]) -> str | None:
    """Format a health signal's normal range, or return None if the signal has no range."""
    if "normal" not in signal:
        return None
    return wording.NOT_KNOWN_YET if signal["normal"] is None else wording.normal_range(signal["normal"], unit)
