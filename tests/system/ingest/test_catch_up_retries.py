"""Catch-up against a slow or flaky GitHub, and a flaky Relay. The clock is simulated."""

from contextlib import closing
from datetime import UTC, datetime

import httpx
import pytest

from relay.api_client import ApiClient
from relay.command_errors import CommandFailed
from relay.extras.catch_up.github import GitHub
from relay.extras.catch_up.retries import Retries
from relay.extras.catch_up.rules import Selection
from relay.extras.catch_up.run import CatchUp
from tests.net.certificate_authority import CertificateAuthority
from tests.support.servers.github import REPO, TOKEN
from tests.support.servers.scripted_server import OK, Peer, ScriptedServer, responding
from tests.system.ingest.github_source import github, source
from tests.system.ingest.vendor_installation import client, running

__all__ = ["client", "github", "running", "source"]

EVERYTHING = Selection(datetime.fromtimestamp(0, UTC), "github")
HEAD = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"
TRANSIENT = [
    (502, "Bad Gateway"),
    Peer.reset,
    (500, "Server Error"),
    lambda peer: peer.send(HEAD + b"Content-Length: 99\r\n\r\n[{"),
    (503, "Unavailable", "Retry-After: 3"),
]


class Clock:
    """Sends each queued redelivery `lag` simulated seconds after its request."""

    def __init__(self, github, lag):
        self.now, self._github, self._lag, self._due = 0.0, github, lag, []
        github.is_lagging = True

    def sleep(self, seconds):
        while self._github.queued:
            self._due.append((self.now + self._lag, self._github.queued.pop(0)))
        self.now += seconds
        while self._due and self._due[0][0] <= self.now:
            self._due.pop(0)[1]()


class FlakyRelay(ApiClient):
    """Fails one request in ten, starting with the first."""

    requests = 0

    def send(self, method, path, **options):
        self.requests += 1
        if self.requests % 20 == 1:
            self._require_success(httpx.Response(503, request=httpx.Request(method, path)))
        if self.requests % 20 == 11:
            with self._network_errors():
                raise httpx.ReadTimeout("")
        return super().send(method, path, **options)


@pytest.fixture
def catch_up(client, github, source):
    """Return a function that runs with the default timeout, and returns the results and whether it stopped early."""

    def run(count, lag, *, ignore_receipts=False):
        for _ in range(count):
            github.record(0)
        clock, notes = Clock(github, lag), []
        with closing(GitHub(github.api_url, lambda: TOKEN, notes.append, clock.sleep)) as api:
            retries = Retries(notes.append, clock.sleep)
            options = {"ignore_receipts": ignore_receipts, "clock": lambda: clock.now, "sleep": clock.sleep}
            run = CatchUp(FlakyRelay(client), api, source, [REPO], retries=retries, **options)
            missed, _ = run.find(EVERYTHING)
            try:
                run.redeliver(missed, 30, lambda: None)
            except CommandFailed:
                return [event.result for event in missed], True
        return [event.result for event in missed], False

    return run


@pytest.mark.parametrize(
    ("count", "lag", "ignore_receipts"), [(1, 40, False), (8, 40, False), (8, 170, False), (8, 40, True)]
)
def test_recovers_everything_from_a_lagging_and_flaky_github(github, catch_up, count, lag, ignore_receipts):
    for failures in github.failures.values():
        for failure in TRANSIENT:
            failures += [failure, None, None]
    github.failures["GET"].insert(0, lambda peer: peer.send(HEAD + b"\r\n[{"))
    assert catch_up(count, lag, ignore_receipts=ignore_receipts) == (["recovered"] * count, False)
    assert len(github.redelivered) == count


def test_stops_if_nothing_arrives(catch_up):
    assert catch_up(8, 400) == (["not_arrived"] * 4 + ["not_requested"] * 3 + ["not_arrived"], True)


@pytest.mark.parametrize("ignore_receipts", [False, True])
def test_counts_late_arrivals_after_github_fails_for_good(github, catch_up, ignore_receipts):
    github.failures["POST"] = [None, None, *[(502, "Bad Gateway")] * 6]
    assert catch_up(3, 100, ignore_receipts=ignore_receipts) == (["recovered", "recovered", "not_requested"], True)


def test_event_that_always_gets_500_does_not_stop_the_others(github, catch_up):
    github.failures["POST"] = [(500, "Server Error")] * 6
    assert catch_up(2, 0) == (["rejected", "recovered"], False)


def test_certificate_error_names_its_remedy_and_is_not_repeated():
    waits = []
    with (
        ScriptedServer(responding(OK), tls=CertificateAuthority().server_context()) as server,
        closing(GitHub(f"https://127.0.0.1:{server.port}", lambda: TOKEN, waits.append, waits.append)) as api,
        pytest.raises(CommandFailed, match="SSL_CERT_FILE"),
    ):
        api.hooks("/repos/acme/shop/hooks")
    assert waits == []
