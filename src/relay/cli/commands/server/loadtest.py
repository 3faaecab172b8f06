"""`relay loadtest`: options and output of the load tests in `relay.tools.loadtest`."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any, TypedDict, TypeVar, Unpack

import click

from relay.cli.errors import CommandFailed
from relay.cli.input.options import Finite, example, json_option
from relay.cli.output.streams import Streams
from relay.domain.auth.credentials import Proof
from relay.tools.embedded import EmbeddedFault
from relay.tools.loadtest.backlog import Shape
from relay.tools.loadtest.generator.schedule import Arrivals
from relay.tools.loadtest.receivers import Receivers, Share, read_share
from relay.tools.loadtest.reports import bench as bench_report
from relay.tools.loadtest.reports import steady as steady_report
from relay.tools.loadtest.reports import sweep as sweep_report
from relay.tools.loadtest.results import write_whole
from relay.tools.loadtest.scenarios import bench, fairness, fanout, quorum, steady, sweep

F = TypeVar("F", bound=Callable[..., Any])


class _Wanted(TypedDict):
    """Options of `relay loadtest steady`."""

    rate: float
    seconds: float
    arrivals: str
    endpoints: int
    fan_out: int | None
    payload_bytes: tuple[int, ...]
    fail: float
    throttle: Share | None
    slow: Share | None
    dead: float
    seed: int
    gateways: int
    dispatchers: int
    auth: str | None


class _Turned(TypedDict):
    """Options of `relay loadtest sweep`."""

    knobs: tuple[str, ...]
    values: tuple[int, ...]
    events: int
    rates: tuple[float, ...]
    seconds: float


class _Timed(click.ParamType[Share]):
    """A SHARE:SECONDS option: a fraction of requests and a duration."""

    name = "share:seconds"

    def convert(self, value: str | Share, param: click.Parameter | None, ctx: click.Context | None) -> Share:
        try:
            return value if isinstance(value, Share) else read_share(value)
        except ValueError as fault:
            self.fail(f"{fault}.", param, ctx)


SHARE = Finite(0, 1)
TIMED = _Timed()


def output_option(measurement: F) -> F:
    """Add `--output` and `--force`. The path is validated before the measurement starts."""

    def look(ctx: click.Context, _: click.Parameter, path: Path | None) -> Path | None:
        if path is not None and not path.parent.is_dir():
            raise click.BadParameter(f"Directory {path.parent} does not exist.")
        if path is not None and path.exists() and not ctx.params.get("force"):
            raise click.BadParameter(f"{path} already exists. Add --force to overwrite it.")
        return path

    force = click.option("--force", is_flag=True, is_eager=True, help="Overwrite the output file if it exists.")
    output = click.option(
        "--output",
        type=click.Path(dir_okay=False, path_type=Path),
        callback=look,
        metavar="FILE",
        help="Write the results, including histograms, to this file.",
    )
    return force(output(measurement))


@click.group("loadtest", epilog=example("relay loadtest bench"))
def command() -> None:
    """Measure Relay's performance on this machine."""


@command.command("bench", epilog=example("relay loadtest bench --events 50000 --workers 2"))
@click.option(
    "--events", type=click.IntRange(1000), default=60_000, show_default=True, help="Number of events in the backlog."
)
@click.option("--endpoints", type=click.IntRange(1), default=1, show_default=True, help="Number of endpoints.")
@click.option("--payload-bytes", type=click.IntRange(40), default=500, show_default=True, help="Payload size in bytes.")
@click.option("--workers", type=click.IntRange(1), default=2, show_default=True, help="Dispatcher processes.")
@click.option("--gateways", type=click.IntRange(1), default=1, show_default=True, help="Gateway processes.")
@click.option("--rate", type=Finite(1), default=4_000.0, show_default=True, help="Events sent per second.")
@click.option(
    "--seconds",
    type=Finite(0),
    default=15.0,
    show_default=True,
    help="Duration of the steady load. Use 0 to skip it.",
)
@json_option
@click.pass_obj
def bench_command(
    streams: Streams,
    events: int,
    endpoints: int,
    payload_bytes: int,
    workers: int,
    gateways: int,
    rate: float,
    seconds: float,
) -> None:
    """Measure backlog drain rate and sustained throughput.

    Compares them with two baselines: the HTTP client alone, and the queue without HTTP. Reports rates, latencies and
    CPU time per component. The targets assume an idle two-core machine. Compare results only from the same machine.
    Uses its own temporary database and receiver.
    """
    load = steady.Load(rate, seconds, endpoints, payload_bytes, gateways, workers, in_turn=True) if seconds else None
    with measuring():
        report = bench.run(bench.Plan(Shape(events, endpoints, payload_bytes), workers, load), told(streams))
    streams.done("the measurement finished")
    streams.line(bench_report.as_json(report) if streams.json else bench_report.text(report))
    faults = [f"{report.drain.lost:,} backlog deliveries were lost"] if report.drain.lost else []
    if faults := faults + (report.sustained.steady.faults() if report.sustained else []):
        raise CommandFailed("; ".join(faults))


@command.command("steady", epilog=example("relay loadtest steady --rate 500 --seconds 10"))
@click.option("--rate", type=Finite(1), default=500.0, show_default=True, help="Events sent per second.")
@click.option("--seconds", type=Finite(1), default=10.0, show_default=True, help="Duration of the load.")
@click.option(
    "--arrivals",
    type=click.Choice([each.value for each in Arrivals]),
    default=Arrivals.CONSTANT.value,
    show_default=True,
    help="Send events at even or random intervals.",
)
@click.option("--endpoints", type=click.IntRange(1), default=1, show_default=True, help="Number of endpoints.")
@click.option("--fan-out", type=click.IntRange(1), help="Endpoints per event, chosen round-robin. Defaults to all.")
@click.option(
    "--payload-bytes",
    type=click.IntRange(40),
    multiple=True,
    default=[500],
    show_default=True,
    help="Payload size in bytes. Repeat to alternate between sizes.",
)
@click.option("--fail", type=SHARE, default=0.0, metavar="SHARE", help="Fraction of delivery requests that return 500.")
@click.option(
    "--throttle",
    type=TIMED,
    metavar="SHARE:SECONDS",
    help="Fraction of requests that return 429, and their Retry-After.",
)
@click.option(
    "--slow", type=TIMED, metavar="SHARE:SECONDS", help="Fraction of requests that return 200 late, and their delay."
)
@click.option("--dead", type=SHARE, default=0.0, metavar="SHARE", help="Fraction of endpoints that refuse connections.")
@click.option("--seed", type=int, default=0, show_default=True, help="Random seed.")
@click.option("--gateways", type=click.IntRange(1), default=1, show_default=True, help="Gateway processes.")
@click.option("--dispatchers", type=click.IntRange(1), default=1, show_default=True, help="Dispatcher processes.")
@click.option(
    "--auth",
    type=click.Choice([Proof.BEARER.value, Proof.HMAC.value]),
    help="Authentication method for sending events.",
)
@output_option
@json_option
@click.pass_obj
def steady_command(streams: Streams, /, output: Path | None, force: bool, **wanted: Unpack[_Wanted]) -> None:
    """Send events at a constant rate and measure ingest and delivery latency.

    The load is open-loop: requests follow a fixed schedule, so a stall shows up as latency instead of reducing the
    load. An event counts as delivered when its endpoint returns 200. Reports backlog and memory use over time, and
    fails if an accepted event is lost. Uses its own temporary database and receiver.
    """
    load = _load(wanted)
    with measuring():
        report, machine = steady.run(load, told(streams))
    if output is not None:
        with _files("Cannot write the results"):
            write_whole(output, steady_report.result(report, machine), replace=force)
    streams.done("the measurement finished")
    streams.line(steady_report.as_json(report) if streams.json else steady_report.text(report))
    if faults := report.faults():
        raise CommandFailed("\n".join(faults))


def _load(wanted: _Wanted) -> steady.Load:
    sizes, auth = wanted["payload_bytes"], wanted["auth"]
    try:
        return steady.Load(
            rate=wanted["rate"],
            seconds=wanted["seconds"],
            endpoints=wanted["endpoints"],
            payload_bytes=sizes[0],
            gateways=wanted["gateways"],
            dispatchers=wanted["dispatchers"],
            auth=None if auth is None else Proof(auth),
            fan_out=wanted["fan_out"],
            payload_mix=sizes if len(sizes) > 1 else (),
            receivers=Receivers(
                wanted["fail"], wanted["throttle"] or Share(), wanted["slow"] or Share(), wanted["dead"], wanted["seed"]
            ),
            arrivals=Arrivals(wanted["arrivals"]),
        )
    except ValueError as fault:
        raise click.UsageError(f"{fault}.") from fault


@command.command("sweep", epilog=example("relay loadtest sweep --output sweep.json"))
@click.option(
    "--knob",
    "knobs",
    type=click.Choice([each.name for each in sweep.KNOBS]),
    multiple=True,
    help="Setting to vary. Repeatable. Defaults to all.",
)
@click.option(
    "--value",
    "values",
    type=click.IntRange(1),
    multiple=True,
    help="Value to test instead of the defaults. Repeatable. Requires one --knob.",
)
@click.option(
    "--events", type=click.IntRange(100), default=30_000, show_default=True, help="Maximum events in each backlog."
)
@click.option(
    "--rate",
    "rates",
    type=Finite(1),
    multiple=True,
    default=[500.0, 2000.0, 4000.0],
    show_default=True,
    help="Events per second for a steady load. Repeatable.",
)
@click.option(
    "--seconds",
    type=Finite(0),
    default=8.0,
    show_default=True,
    help="Duration of each steady load. Use 0 to skip them.",
)
@click.option(
    "--page",
    type=click.Path(dir_okay=False, exists=True, path_type=Path),
    metavar="FILE",
    help="Write tables into this page's sweep section, and plots into the adjacent directory of the same name.",
)
@output_option
@json_option
@click.pass_obj
def sweep_command(
    streams: Streams, /, page: Path | None, output: Path | None, force: bool, **wanted: Unpack[_Turned]
) -> None:
    """Compare configurations and recommend which setting to tune first.

    Drains a backlog while varying one setting at a time: dispatcher processes, claim batch size, connection pool size,
    and concurrency per process and per endpoint. Then varies gateway and dispatcher processes under steady load.

    Takes several minutes. If you interrupt it, the results so far are shown and saved. Fails if a configuration cannot
    be measured or loses events. Each configuration uses its own temporary database and receivers.
    """
    plan = _plan(wanted)
    if page is not None:
        with _files("Cannot write the page"):
            sweep_report.look_at_page(page)

    def keep(measured: sweep.Sweep) -> None:
        if output is not None:
            with _files("Cannot write the results"):
                write_whole(output, sweep.written(measured), replace=force or len(measured.measured) > 1)

    with measuring():
        measured = sweep.run(plan, told(streams), keep)
    if page is not None:
        with _files("Cannot write the page"):
            sweep_report.write_page(page, measured)
    streams.done("the measurement finished")
    streams.line(sweep.written(measured) if streams.json else sweep_report.text(measured))
    if not measured.is_whole:
        raise click.Abort
    if faults := measured.faults():
        raise CommandFailed("\n".join(faults))


def _plan(wanted: _Turned) -> sweep.Plan:
    knobs = tuple(each for each in sweep.KNOBS if not wanted["knobs"] or each.name in wanted["knobs"])
    if wanted["values"]:
        if len(knobs) > 1:
            raise click.UsageError("--value requires exactly one --knob.")
        knobs = (replace(knobs[0], values=wanted["values"]),)
    return sweep.Plan(
        knobs=knobs,
        events=wanted["events"],
        rates=wanted["rates"] if wanted["seconds"] else (),
        seconds=wanted["seconds"],
    )


@contextmanager
def _files(what: str) -> Iterator[None]:
    """Convert file errors to `CommandFailed`."""
    try:
        yield
    except (OSError, LookupError) as fault:
        raise CommandFailed(f"{what}: {fault}") from fault


@command.command("quorum", epilog=example("relay loadtest quorum --rate 200 --seconds 10"))
@click.option("--rate", type=Finite(1), default=500.0, show_default=True, help="Events sent per second.")
@click.option("--seconds", type=Finite(1), default=30.0, show_default=True, help="Duration of each run.")
@click.option("--payload-bytes", type=click.IntRange(40), default=500, show_default=True, help="Payload size in bytes.")
@json_option
@click.pass_obj
def quorum_command(streams: Streams, rate: float, seconds: float, payload_bytes: int) -> None:
    """Measure the latency cost of confirming each event on two of three database servers.

    Compares it with the same load confirmed by one server, and with a replicated commit without Relay. The latency
    target for the 202 response assumes an idle machine. Uses its own temporary servers on this machine.
    """
    with measuring():
        report = quorum.run(quorum.Plan(rate, seconds, payload_bytes), told(streams))
    streams.done("the measurement finished")
    streams.line(quorum.as_json(report) if streams.json else quorum.text(report))


@command.command("fairness", epilog=example("relay loadtest fairness --rate 100 --rounds 1"))
@click.option("--rate", type=Finite(1), default=200.0, show_default=True, help="Events sent per second.")
@click.option("--seconds", type=Finite(1), default=10.0, show_default=True, help="Duration of each run.")
@click.option("--healthy", type=click.IntRange(1), default=100, show_default=True, help="Number of healthy endpoints.")
@click.option(
    "--owed",
    type=click.IntRange(1),
    default=10_000,
    show_default=True,
    help="Backlog of the failing endpoints, in events.",
)
@click.option("--dead", type=click.IntRange(1), default=100, show_default=True, help="Number of unreachable endpoints.")
@click.option("--rounds", type=click.IntRange(1), default=3, show_default=True, help="Number of repetitions.")
@click.option("--payload-bytes", type=click.IntRange(40), default=500, show_default=True, help="Payload size in bytes.")
@json_option
@click.pass_obj
def fairness_command(
    streams: Streams, rate: float, seconds: float, healthy: int, owed: int, dead: int, rounds: int, payload_bytes: int
) -> None:
    """Measure how much failing endpoints slow down deliveries to healthy ones.

    Sends a constant load to healthy endpoints in three situations: alone, next to a hanging endpoint with a large
    backlog, and next to unreachable endpoints (refused connections, dropped connections and unresolvable hostnames).
    The target assumes an idle machine. Uses its own temporary database and receivers.
    """
    plan = fairness.Plan(rate, seconds, healthy, owed, dead, rounds, payload_bytes)
    with measuring():
        report = fairness.run(plan, told(streams))
    streams.done("the measurement finished")
    streams.line(fairness.as_json(report) if streams.json else fairness.text(report))


@command.command("fan-out", epilog=example("relay loadtest fan-out --rounds 1"))
@click.option("--endpoints", type=click.IntRange(2), default=1_000, show_default=True, help="Endpoints per event.")
@click.option("--events", type=click.IntRange(1), default=20, show_default=True, help="Events per endpoint.")
@click.option("--workers", type=click.IntRange(1), default=4, show_default=True, help="Processes that record acks.")
@click.option("--rounds", type=click.IntRange(1), default=3, show_default=True, help="Number of repetitions.")
@json_option
@click.pass_obj
def fan_out_command(streams: Streams, endpoints: int, events: int, workers: int, rounds: int) -> None:
    """Compare the cost of recording acks on a shared receipt and on separate receipts.

    Several processes claim and record deliveries concurrently, without HTTP. Fails unless every receipt closes exactly
    once. The target assumes an idle machine. Uses its own temporary database.
    """
    with measuring():
        report = fanout.run(fanout.Plan(endpoints, events, workers, rounds), told(streams))
    streams.done("the measurement finished")
    streams.line(fanout.as_json(report) if streams.json else fanout.text(report))


def told(streams: Streams) -> Callable[[str], None]:
    """Return a callback that prints progress if stderr is a terminal."""

    def tell(line: str) -> None:
        if sys.stderr.isatty():
            streams.note(line)

    return tell


@contextmanager
def measuring() -> Iterator[None]:
    """Convert measurement errors to `CommandFailed`."""
    try:
        yield
    except (RuntimeError, EmbeddedFault) as fault:
        raise CommandFailed(f"The measurement failed: {fault}") from fault
