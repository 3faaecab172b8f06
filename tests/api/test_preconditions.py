"""Tests for conditional endpoint changes with ETag and If-Match."""

from __future__ import annotations

import pytest

from tests.api.database import async_fixture
from tests.api.world import JSON, World
from tests.support.asgi import Reply, call

Change = tuple[str, str, bytes]

EDIT, NOTHING, ROTATION = ("PATCH", "", b'{"burst": 7}'), ("PATCH", "", b"{}"), ("POST", "/rotate-secret", b"{}")


@async_fixture
async def path(world: World) -> str:
    return f"/v1/endpoints/{(await world.create())['id']}"


async def send(world: World, path: str, change: Change, *tags: str) -> Reply:
    method, action, body = change
    headers = [JSON, *(("If-Match", tag) for tag in tags)]
    return await call(world.app, method, path + action, headers=headers, body=body)


async def tag_of(world: World, path: str) -> str:
    return (await world.get(path)).headers["etag"]


async def test_a_creation_answers_the_first_tag(world: World) -> None:
    made = await world.send("POST", "/v1/endpoints", {"url": "https://example.com/hook"})
    assert made.headers["etag"] == await tag_of(world, made.headers["location"])


@pytest.mark.parametrize("change", [EDIT, ROTATION, ("POST", "/pause", b""), ("POST", "/resume", b"")])
async def test_a_change_answers_the_new_tag(world: World, path: str, change: Change) -> None:
    before = await tag_of(world, path)
    assert before != (await send(world, path, change)).headers["etag"] == await tag_of(world, path)


@pytest.mark.parametrize("change", [EDIT, NOTHING, ROTATION])
async def test_what_was_meant_for_an_older_tag_changes_nothing(world: World, path: str, change: Change) -> None:
    old = await tag_of(world, path)
    new = (await send(world, path, EDIT)).headers["etag"]
    reply = await send(world, path, change, old)
    assert (reply.status, reply.code, await tag_of(world, path)) == (412, "precondition_failed", new)


@pytest.mark.parametrize("lines", [["*"], ['"1"'], ['"9", "1"'], ['"x"', '"1"']])
async def test_one_tag_that_matches_is_enough(world: World, path: str, lines: list[str]) -> None:
    assert (await send(world, path, EDIT, *lines)).status == 200


@pytest.mark.parametrize("tag", ["", "1", 'W/"1"', '"01"', '"*"', pytest.param(f'"{"1" * 5000}"', id="long")])
async def test_what_is_not_the_tag_to_the_letter_matches_nothing(world: World, path: str, tag: str) -> None:
    assert (await send(world, path, EDIT, tag)).status == 412


@pytest.mark.parametrize("change", [EDIT, ROTATION])
async def test_of_two_changes_at_once_for_one_tag_one_is_made(world: World, path: str, change: Change) -> None:
    seen = await tag_of(world, path)
    replies = await world.race_for_endpoints(*(send(world, path, change, seen) for _ in range(2)))
    assert sorted(reply.status for reply in replies) == [200, 412]
