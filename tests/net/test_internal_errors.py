"""Every request gets exactly one result, even when the sender hits a bug."""

import gc
import threading
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from relay.domain.delivery.request import ErrorClass
from relay.net import CaBundleNotFound, HttpSender, SendLimits
from relay.net.multi import MultiHandle
from relay.net.resolver import Resolver
from relay.net.route import UrlRouteCache
from relay.net.transfer import Transfer
from tests.net.conftest import LONG_TIMEOUTS, PERMISSIVE_POLICY, open_descriptors, request, sending
from tests.support.installation import eventually
from tests.support.servers.scripted_server import Peer, ScriptedServer


def answering(peer: Peer) -> None:
    while peer.read_request() is not None:
        peer.respond(200, b"ok")


def fail_once(monkeypatch: pytest.MonkeyPatch, owner: type, name: str) -> None:
    """Make a method raise on its first call."""
    method = getattr(owner, name)
    failed: list[bool] = []

    def failing(*given: Any, **named: Any) -> Any:
        if not failed:
            failed.append(True)
            raise TypeError("a bug")
        return method(*given, **named)

    monkeypatch.setattr(owner, name, failing)


@pytest.mark.parametrize(
    ("owner", "name", "fate"),
    [
        (Transfer, "prepare", ErrorClass.LOCAL),
        (Transfer, "result", ErrorClass.CUT_SHORT),
        (Transfer, "_build_result", ErrorClass.CUT_SHORT),
        (UrlRouteCache, "find", ErrorClass.LOCAL),
        (MultiHandle, "add", ErrorClass.LOCAL),
        (MultiHandle, "note_connection", ErrorClass.CUT_SHORT),
    ],
)
async def test_bug_in_one_request_spares_the_others(
    monkeypatch: pytest.MonkeyPatch, owner: type, name: str, fate: ErrorClass
) -> None:
    fail_once(monkeypatch, owner, name)
    with ScriptedServer(answering) as server:
        async with sending() as harness:
            results = await harness.send_all(*[request(server.url()) for _ in range(10)])
            assert harness.sender.in_flight == 0
            again = await harness.send_all(*[request(server.url()) for _ in range(10)])
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()
    assert sorted((each.status_code or 0, each.error_class) for each in results) == [
        (0, fate),
        *[(200, None)] * 9,
    ]
    assert [each.status_code for each in again] == [200] * 10


@pytest.mark.parametrize(("owner", "name"), [(Transfer, "clear"), (Transfer, "_reset"), (MultiHandle, "remove")])
async def test_bug_during_cleanup_loses_no_result_or_slot(
    monkeypatch: pytest.MonkeyPatch, owner: type, name: str
) -> None:
    fail_once(monkeypatch, owner, name)
    limits = replace(LONG_TIMEOUTS, connections=2, connections_per_host=2)
    with ScriptedServer(answering) as server:
        async with sending(limits=limits) as harness:
            results = await harness.send_all(*[request(server.url()) for _ in range(10)])
            results += await harness.send_all(*[request(server.url()) for _ in range(10)])
            assert harness.sender.in_flight == 0
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()
    assert [(each.status_code, each.error_class) for each in results] == [(200, None)] * 20


def silent(peer: Peer) -> None:
    peer.read_request()
    peer.wait_for_close()


async def test_bug_in_sweep_of_one_request_spares_the_others(
    monkeypatch: pytest.MonkeyPatch, short_read_timeout: SendLimits
) -> None:
    fail_once(monkeypatch, MultiHandle, "reregister")
    with ScriptedServer(silent) as server:
        async with sending(limits=short_read_timeout) as harness:
            results = await harness.send_all(*[request(server.url()) for _ in range(3)])
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()
    assert sorted(str(each.error_class) for each in results) == ["cut_short", "silence_timeout", "silence_timeout"]


@pytest.mark.parametrize("name", ["_sweep_silent", "_sweep_waiting"])
async def test_failed_sweep_is_followed_by_the_next(
    monkeypatch: pytest.MonkeyPatch, short_read_timeout: SendLimits, name: str
) -> None:
    fail_once(monkeypatch, HttpSender, name)
    with ScriptedServer(silent) as server:
        async with sending(limits=short_read_timeout) as harness:
            result = await harness.post(server.url())
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()
    assert result.error_class is ErrorClass.SILENCE_TIMEOUT


async def test_bug_during_close_spares_others_and_leaks_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    before = open_descriptors()
    with ScriptedServer(silent) as server:
        async with sending(close_timeout=0.0) as harness:
            futures = harness.submit(*[request(server.url()) for _ in range(3)])
            await server.wait_until_async(lambda: len(server.requests) == 3)
            fail_once(monkeypatch, Transfer, "aborted_result")
            await harness.sender.close(0.0)
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()
    assert [(await each).error_class for each in futures] == [ErrorClass.CUT_SHORT] * 3

    async def are_closed() -> bool:
        return open_descriptors() <= before + 2  # Leaked connections would add three.

    await eventually(are_closed, 30.0, "the descriptors are closed (pycares closes its own on a thread)")


@pytest.mark.parametrize(("ca_file", "error"), [(Path("/there/is/none"), CaBundleNotFound), (None, TypeError)])
async def test_failed_start_leaks_no_resources(
    monkeypatch: pytest.MonkeyPatch, ca_file: Path | None, error: type[Exception]
) -> None:
    fail_once(monkeypatch, Resolver, "__init__")
    limits = replace(LONG_TIMEOUTS, ca_file=ca_file)
    gc.collect()
    descriptors, threads = open_descriptors(), threading.active_count()
    sender: HttpSender[int] = HttpSender(
        policy=PERMISSIVE_POLICY, limits=limits, clock=time.monotonic, on_results=lambda _: None
    )
    with pytest.raises(error):
        await sender.start()
    # An earlier test's resolver may release resources in the meantime.
    assert open_descriptors() <= descriptors
    assert threading.active_count() <= threads
    await sender.close(0.0)


async def test_bug_during_retry_ends_only_that_request(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Transfer, "failed_on_stale_connection", lambda *_: True)
    fail_once(monkeypatch, Transfer, "prepare_retry")

    def closing(peer: Peer) -> None:
        peer.read_head()

    with ScriptedServer(closing) as server:
        async with sending() as harness:
            result = await harness.post(server.url())
            assert harness.sender.in_flight == 0
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()
    assert (result.status_code, result.error_class) == (None, ErrorClass.CUT_SHORT)
