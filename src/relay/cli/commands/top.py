"""`relay top`: the overview, live on a terminal.

Owns the arguments and the looking again. Invariants: one call to each process per look and one for the signals, each
within its time; a process that is away is said to be and asked again; the terminal is as it was at the end.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterator, Sequence
from datetime import datetime
from urllib.parse import urlsplit

import click
from rich.console import Console, Group
from rich.live import Live

from relay.cli.api.client import connect
from relay.cli.api.metrics import WHOLE_SECONDS, Away, Scraper, scraper
from relay.cli.errors import DONE, FAILED
from relay.cli.input.keyboard import keyboard
from relay.cli.input.options import Finite, example, json_option, text_option
from relay.cli.input.settings import read_settings
from relay.cli.output.overview import Overview, Source, overview, shown
from relay.cli.output.signals import Signals, follow_signals
from relay.cli.output.streams import Streams
from relay.cli.output.tables import show, words
from relay.settings import Settings, parsers

ANY_ADDRESS = ("0.0.0.0", "::")  # noqa: S104 - compared with, not listened on

MOST_PROCESSES = 64

NO_SCREEN = ("dumb", "unknown", "")
"""Terminals on which nothing can be shown anew in the same place."""


class _Address(click.ParamType[str]):
    """Where metrics are served; the path may be there or not."""

    name = "url"

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """The address without the path."""
        try:
            return parsers.BASE_URL.parse(value).removesuffix("/metrics")
        except ValueError:
            self.fail(f"{value!r} is not {parsers.BASE_URL.wants}.", param, ctx)


@click.command(
    "top",
    epilog=example("relay top", "relay top --once --metrics http://127.0.0.1:8080 --metrics http://127.0.0.1:9091"),
)
@click.option("--every", type=Finite(0.2, 60), default=2.0, show_default=True, help="Seconds between looks.")
@click.option("--once", is_flag=True, help="Look twice, so many seconds apart, print one overview and end.")
@click.option(
    "--metrics",
    "urls",
    type=_Address(),
    metavar="URL",
    multiple=True,
    help="Where a gateway or dispatcher serves /metrics; once for each of them. Without it: RELAY_URL, and the port of"
    " RELAY_METRICS_BIND.",
)
@json_option
@text_option
@click.pass_obj
def command(streams: Streams, every: float, once: bool, urls: tuple[str, ...]) -> int:
    """Show the overview, live: the three signals with their verdict, normal range and marks; events accepted and
    delivered per second, how late and how many deliveries are, what gates defer, open breakers, dead letters of each
    consumer, p99 of ingest and delivery.

    The signals are those of GET /v1/signals at RELAY_URL, with RELAY_API_KEY; where that is refused or not answered, it
    says why and goes on without them. For the rest it asks the processes themselves, by one GET /metrics each per look;
    rates and p99 are of the last 20 seconds. A dash is what nobody says now. q ends it. On a pipe, or with --json, it
    is --once: then the exit code is 1 if a process is away.
    """
    settings = read_settings()
    named = list(dict.fromkeys(urls)) or _usual(settings)
    if len(named) > MOST_PROCESSES:
        raise click.UsageError(f"More than {MOST_PROCESSES} processes are Prometheus's to watch.")
    sources = [Source(url) for url in named]
    with scraper(named) as relay, connect(settings, WHOLE_SECONDS) as api:
        signals = follow_signals(api)
        if streams.watched and not once and os.environ.get("TERM", "") not in NO_SCREEN:
            _watch(relay, signals, sources, every, streams)
            return DONE
        _look(relay, sources)
        time.sleep(every)
        return _print(_look(relay, sources), next(signals), streams)


def _usual(settings: Settings) -> list[str]:
    """Gateway and dispatcher as one machine runs them; a dispatcher that listens everywhere is where the gateway is."""
    bind = settings.metrics_bind
    host = (urlsplit(settings.url).hostname or "") if bind.host in ANY_ADDRESS else bind.host
    return [settings.url, f"http://[{host}]:{bind.port}" if ":" in host else f"http://{host}:{bind.port}"]


def _look(relay: Scraper, sources: Sequence[Source]) -> Overview:
    said = relay.look()
    for source in sources:
        answer = said[source.url]
        if isinstance(answer, Away):
            source.away(str(answer))
        else:
            source.said(*answer)
    return overview(sources)


def _print(seen: Overview, signals: Signals, streams: Streams) -> int:
    if streams.json:
        streams.document(signals.document() | seen.document())
    else:
        show(streams, *signals.shown(), *shown(seen))
    for url, fault in seen.away.items():
        streams.note(f"{url} is away: {fault}; start it, or name those that run with --metrics")
    return FAILED if seen.away else DONE


def _watch(
    relay: Scraper, signals: Iterator[Signals], sources: Sequence[Source], every: float, streams: Streams
) -> None:
    """Look again and again until a q, or a signal."""
    with (
        streams.written() as out,
        keyboard() as keys,
        Live(
            console=Console(file=out, highlight=False, markup=False, emoji=False), screen=True, auto_refresh=False
        ) as live,
    ):
        while True:
            three, seen = next(signals), _look(relay, sources)
            head = words(f"relay top  {datetime.now().astimezone():%H:%M:%S}  every {every:g} s, q ends it", "bold")
            live.update(Group(head, words(""), *three.shown(), *shown(seen)), refresh=True)
            if keys.quits_within(every):
                return
