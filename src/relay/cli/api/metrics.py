"""What processes serve at `/metrics`, fetched once from each, side by side.

Owns the calls. Invariants: all of them end within the time of one, however slowly another side speaks; no more is read
than metrics can be; no key is sent, since metrics need none.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

import httpx

from relay import __version__
from relay.cli.api.client import is_this_machine, trusted
from relay.observability.metrics.parser import NotMetrics, Reading, read

STEP_SECONDS, WHOLE_SECONDS = 2.0, 5.0
"""For each step of a call, and for all of them."""

MOST_BYTES = 32 * 1024 * 1024


class Away(Exception):
    """It says nothing; the text is the cause alone."""


class Scraper:
    """Calls to the processes at these addresses."""

    def __init__(self, clients: Mapping[str, httpx.Client], threads: ThreadPoolExecutor) -> None:
        self._clients = clients
        self._threads = threads

    def look(self) -> dict[str, tuple[float, Reading] | Away]:
        """What each says now, with the moment of its answer (monotonic seconds), or why it says nothing."""
        return dict(zip(self._clients, self._threads.map(_answer, self._clients.values()), strict=True))


def _answer(client: httpx.Client) -> tuple[float, Reading] | Away:
    try:
        text = _fetch(client)
        return time.monotonic(), read(text)
    except Away as away:
        return away
    except NotMetrics:
        return Away("what it answers is no metrics: is it a Relay?")
    except httpx.TimeoutException:
        return Away("it did not answer in time")
    except httpx.HTTPError as fault:
        return Away(" ".join(str(fault).split()) or type(fault).__name__)


def _fetch(client: httpx.Client) -> str:
    deadline = time.monotonic() + WHOLE_SECONDS
    body = bytearray()
    with client.stream("GET", "/metrics", headers={"accept": "text/plain"}) as response:
        if response.status_code != httpx.codes.OK:
            raise Away(f"it answered {response.status_code}")
        for piece in response.iter_bytes():
            body += piece
            if time.monotonic() > deadline or len(body) > MOST_BYTES:
                raise Away("its answer does not come to an end")
    return body.decode(errors="replace")


@contextmanager
def scraper(urls: Sequence[str]) -> Iterator[Scraper]:
    """Connections to these addresses (at least one), each the base of a `/metrics`. Raises `CommandFailed`."""
    with ThreadPoolExecutor(len(urls)) as threads, ExitStack() as stack:
        yield Scraper({url: stack.enter_context(_client(url)) for url in urls}, threads)


def _client(url: str) -> httpx.Client:
    return httpx.Client(
        base_url=url,
        headers={"user-agent": f"relay-cli/{__version__}"},
        timeout=STEP_SECONDS,
        trust_env=not is_this_machine(url),
        verify=trusted(url),
        follow_redirects=False,
    )
