"""Tests for conditional endpoint changes with ETag and If-Match."""

import pytest

from tests.gateway.api.harness import JSON, Harness
from tests.support.asgi import Reply, call

Change = tuple[str, str, bytes]

EDIT, EMPTY_PATCH, ROTATION = ("PATCH", "", b'{"burst": 7}'), ("PATCH", "", b"{}"), ("POST", "/rotate-secret", b"{}")


@pytest.fixture
async def path(harness: Harness) -> str:
    return f"/v1/endpoints/{(await harness.create())['id']}"


async def send(harness: Harness, path: str, change: Change, *tags: str) -> Reply:
    method, action, body = change
    headers = [JSON, *(("If-Match", tag) for tag in tags)]
    return await call(harness.app, method, path + action, headers=headers, body=body)


async def get_etag(harness: Harness, path: str) -> str:
    return (await harness.get(path)).headers["etag"]


async def test_create_returns_etag(harness: Harness) -> None:
    created = await harness.send("POST", "/v1/endpoints", {"url": "https://example.com/hook"})
    assert created.headers["etag"] == await get_etag(harness, created.headers["location"])


@pytest.mark.parametrize("change", [EDIT, ROTATION, ("POST", "/pause", b""), ("POST", "/resume", b"")])
async def test_change_returns_new_etag(harness: Harness, path: str, change: Change) -> None:
    before = await get_etag(harness, path)
    assert before != (await send(harness, path, change)).headers["etag"] == await get_etag(harness, path)


@pytest.mark.parametrize("change", [EDIT, EMPTY_PATCH, ROTATION])
async def test_stale_etag_returns_412(harness: Harness, path: str, change: Change) -> None:
    old = await get_etag(harness, path)
    new = (await send(harness, path, EDIT)).headers["etag"]
    reply = await send(harness, path, change, old)
    assert (reply.status, reply.code, await get_etag(harness, path)) == (412, "precondition_failed", new)


@pytest.mark.parametrize("lines", [["*"], ['"1"'], ['"9", "1"'], ['"x"', '"1"']])
async def test_any_matching_etag_is_enough(harness: Harness, path: str, lines: list[str]) -> None:
    assert (await send(harness, path, EDIT, *lines)).status == 200


@pytest.mark.parametrize("tag", ["", "1", 'W/"1"', '"01"', '"*"', pytest.param(f'"{"1" * 5000}"', id="long")])
async def test_inexact_etag_does_not_match(harness: Harness, path: str, tag: str) -> None:
    assert (await send(harness, path, EDIT, tag)).status == 412


@pytest.mark.parametrize("change", [EDIT, ROTATION])
async def test_one_of_two_concurrent_conditional_changes_wins(harness: Harness, path: str, change: Change) -> None:
    seen = await get_etag(harness, path)
    replies = await harness.race_for_endpoints(*(send(harness, path, change, seen) for _ in range(2)))
    assert sorted(reply.status for reply in replies) == [200, 412]
