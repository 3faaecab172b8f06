"""Tests for validating payloads against the schema of their event type."""

import asyncio
import json
import socket
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest
import pytest_asyncio

from relay.domain.telemetry.events import RejectReason, RequestRefused
from relay.gateway.ingest.validation import UNUSABLE
from relay.sandbox.pool import AcceptedSchema, ValidatorPool, validator_pool
from relay.sandbox.worker import INVALID_JSON
from relay.services.catalog.schema_selection import BEYOND_BOUNDS
from relay.services.publisher import NewEvent
from relay.web.auth.caller import ANONYMOUS
from relay.web.errors import FieldError
from tests.gateway.ingest.harness import JSON, POOL_OPTIONS, TENANT, VALIDATOR_LIMITS, Harness, element, event
from tests.support.asgi import Reply
from tests.support.credentials import set_strict_schemas
from tests.support.installation import eventually
from tests.support.runtime import real_runtime

# The tests share one event loop so that they can share the validation processes, which are slow to start.
pytestmark = pytest.mark.asyncio(loop_scope="session")

INVOICE = {
    "type": "object",
    "required": ["type", "amount"],
    "properties": {
        "amount": {"type": "string", "pattern": "^[0-9]+\\.[0-9]{2}$"},
        "lines": {"type": "array", "items": {"type": "object", "required": ["sku"]}},
    },
}
TREE = {"type": "object", "properties": {"children": {"type": "array", "items": {"$ref": "#"}}}}
VALID_EVENT = event(amount="1.00")


@pytest_asyncio.fixture(scope="module", loop_scope="session")
async def pool() -> AsyncIterator[ValidatorPool]:
    async with validator_pool(VALIDATOR_LIMITS) as created:
        yield created


@pytest.fixture
async def harness(database_pools, pool: ValidatorPool) -> AsyncIterator[Harness]:
    async with (
        database_pools.borrow(**POOL_OPTIONS) as connections,
        Harness.start(database_pools.dsn, pool=connections, validator_pool=pool) as created,
    ):
        yield created


def schema_header(name: str) -> tuple[str, str]:
    return ("Relay-Schema", name)


async def stored_schemas(harness: Harness) -> list[str | None]:
    return [row["schema"] for row in await harness.sql("select schema from journal order by number")]


async def newest_payload(harness: Harness) -> bytes:
    return (await harness.sql("select payload from journal order by number desc limit 1"))[0]["payload"]


def field_errors(reply: Reply) -> list[tuple[str, str]]:
    assert (reply.status, reply.code) == (422, "schema_violation"), reply.body
    return [(each["pointer"], each["detail"]) for each in reply.json()["errors"]]


@asynccontextmanager
async def pool_is_busy(validator_pool: ValidatorPool) -> AsyncIterator[None]:
    """Occupy both validation processes, because an earlier test may have moved the tenant to the second."""
    async with validator_pool._main_worker.acquire("other-tenant"), validator_pool._slow_worker.acquire("other-tenant"):
        yield


def has_single_error(reply: Reply, pointer: str, data: str) -> bool:
    ((found, detail),) = field_errors(reply)
    return found == pointer and data in detail


async def test_valid_payload_is_stored_verbatim_with_schema_version(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", INVOICE)
    body = b'{ "type":"invoice.paid", "amount" : "1.00", "n": 1e999, "n": -0.0, "u": "\\u0000" }'
    assert (await harness.post(body)).status == 202
    (row,) = await harness.sql("select schema, payload from journal")
    assert (row["schema"], row["payload"]) == ("invoice.paid/v1", body)


async def test_invalid_payload_is_rejected_with_pointers(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", INVOICE)
    reply = await harness.post(event(amount="secret-1", lines=[{"sku": 1}, {}]))
    amount, line = sorted(field_errors(reply))
    assert (amount[0], line[0]) == ("/amount", "/lines/1")
    assert INVOICE["properties"]["amount"]["pattern"] in amount[1]
    assert "sku" in line[1]
    assert b"secret-1" not in reply.body
    assert await harness.stored_nothing()
    assert harness.recorder.of_type(RequestRefused) == [RequestRefused(RejectReason.SCHEMA)]


async def test_pointers_are_escaped(harness: Harness) -> None:
    await harness.put_schema("a/v1", {"additionalProperties": {"type": ["string", "integer"]}})
    assert field_errors(await harness.post(event("a", **{"x/y~z": []})))[0][0] == "/x~1y~0z"


async def test_error_list_is_capped(harness: Harness) -> None:
    await harness.put_schema("a/v1", {"properties": {"n": {"items": {"type": "string"}}}})
    assert len(field_errors(await harness.post(event("a", n=list(range(900)))))) == 50


async def test_newest_version_applies_unless_one_is_requested(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v10", {"required": ["currency"]})
    await harness.put_schema("invoice.paid/v9", INVOICE)
    assert has_single_error(await harness.post(VALID_EVENT), "", "currency")
    assert (await harness.post(VALID_EVENT, schema_header("invoice.paid/v9"))).status == 202
    assert (await harness.post(event(currency="EUR"))).status == 202
    assert await stored_schemas(harness) == ["invoice.paid/v9", "invoice.paid/v10"]


async def test_unknown_schema_version_is_rejected(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", True)
    await harness.put_schema("other/v1", True)
    for name in ["invoice.paid/v2", "invoice.sent/v1", "other/v1"]:
        assert len(field_errors(await harness.post(VALID_EVENT, schema_header(name)))) == 1, name


async def test_invalid_schema_name_is_malformed(harness: Harness) -> None:
    for name in ["invoice.paid", "1", "invoice.paid/1", "invoice.paid/v1, invoice.paid/v1", ""]:
        reply = await harness.post(VALID_EVENT, schema_header(name))
        assert (reply.status, reply.code) == (400, "malformed"), name


async def test_type_without_schema_passes_unless_strict(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", INVOICE)
    assert (await harness.post(event("other"))).status == 202
    await set_strict_schemas(harness.database, TENANT, strict=True)
    assert has_single_error(await harness.post(event("other")), "", "other")
    assert (await harness.post(VALID_EVENT)).status == 202
    await set_strict_schemas(harness.database, TENANT, strict=False)
    assert (await harness.post(event("other"))).status == 202


async def test_strict_tenant_can_send_test_events(harness: Harness) -> None:
    endpoint = await harness.subscribe()
    await set_strict_schemas(harness.database, TENANT, strict=True)
    assert (
        await harness.gateway.publisher.publish_to(ANONYMOUS, NewEvent("relay.test", b"{}"), endpoint)
    ).result.deliveries


async def test_new_schema_applies_despite_stale_cache(harness: Harness) -> None:
    assert (await harness.post(event())).status == 202
    await harness.put_schema("invoice.paid/v1", INVOICE)
    assert field_errors(await harness.post(event()))
    assert await harness.count("journal") == 1


async def test_stale_catalog_does_not_reject_valid_payload(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", INVOICE)
    assert field_errors(await harness.post(event()))
    await harness.put_schema("invoice.paid/v2", True)
    assert (await harness.post(event())).status == 202
    await harness.put_schema("invoice.paid/v3", INVOICE)
    assert (await harness.post(event(), schema_header("invoice.paid/v2"))).status == 202


async def test_queued_events_are_revalidated_when_catalog_changes(harness: Harness) -> None:
    await harness.put_schema("fits/v1", True)
    async with harness.appends_blocked():
        first = asyncio.create_task(harness.post(event("first")))
        await harness.until_append_blocks()
        passes, fails = (asyncio.create_task(harness.post(event(kind))) for kind in ("fits", "fails"))
        batch = asyncio.create_task(harness.post_batch([element("fails"), element("fits"), element("plain")]))
        await harness.until_queued(5, [first])
        await harness.put_schema("fits/v2", {"required": ["type"]})
        await harness.put_schema("fails/v1", False)
    replies = await asyncio.gather(first, passes, fails, batch)
    assert [reply.status for reply in replies] == [202, 202, 422, 202]
    assert [list(each) == ["error"] for each in replies[3].json()["data"]] == [True, True, False]
    stored = {(row["type"], row["schema"]) for row in await harness.sql("select type, schema from journal")}
    assert stored == {("first", None), ("fits", "fits/v2"), ("plain", None)}


async def test_batch_keeps_its_order_when_its_validation_finds_a_new_schema(harness: Harness) -> None:
    """The first event passes with the cached catalog. The second names the new schema, which reloads the catalog."""
    assert (await harness.post(event("earlier"))).status == 202
    await harness.put_schema("second/v1", True)
    reply = await harness.post_batch([element("first"), b'{"type": "second", "schema": "v1", "payload": {}}'])
    assert reply.status == 202
    stored = await harness.sql("select type from journal order by number")
    assert [row["type"] for row in stored] == ["earlier", "first", "second"]


async def test_replay_ignores_newer_schemas(harness: Harness) -> None:
    key = ("Idempotency-Key", "k1")
    first = await harness.post(event(), key)
    await harness.put_schema("invoice.paid/v1", INVOICE)
    again = await harness.post(event(), key)
    assert (again.status, again.body) == (202, first.body)
    assert (await harness.post(event(x=1), key)).code == "idempotency_key_reused"
    assert field_errors(await harness.post(event(), ("Idempotency-Key", "k2")))
    assert await stored_schemas(harness) == [None]


async def test_batch_events_are_validated_individually(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", {"required": ["amount"]})
    elements = [
        element(payload=b'{"amount": 1}'),
        element(),
        element("other"),
        element(payload=b'{"amount":"\\ud800"}'),
    ]
    reply = await harness.post_batch(elements)
    assert reply.status == 202
    results = reply.json()["data"]
    assert ["error" in each for each in results] == [False, True, False, False]
    (error,) = results[1]["error"]["errors"]
    assert error["pointer"] == ""
    assert "amount" in error["detail"]
    assert await stored_schemas(harness) == ["invoice.paid/v1", None, "invoice.paid/v1"]
    assert (await harness.post_batch(elements, schema_header("invoice.paid/v1"))).code == "malformed"


async def test_large_batch_validation_yields_to_event_loop(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", INVOICE)
    payload = json.dumps({"type": "x", "amount": "1.00", "lines": [{"sku": n} for n in range(10)]}).encode()
    elements = [element(payload=payload)] * 1000
    yields = []

    async def sleep(seconds: float) -> None:
        yields.append(seconds)
        await asyncio.sleep(seconds)

    async with Harness.start(
        harness.dsn, validator_pool=harness.validator_pool, runtime=replace(real_runtime(), sleep=sleep)
    ) as counting:
        reply = await counting.post_batch(elements)
    assert yields.count(0) > 1
    assert [each for each in reply.json()["data"] if "error" in each] == []


async def test_schemas_load_once_each_and_concurrently(harness: Harness, monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise a request would queue behind the loads of all other schemas, each of which can wait for a busy pool."""
    names = [f"t{n}" for n in range(4)]
    for name in names:
        await harness.put_schema(f"{name}/v1", True)
    checked: list[bytes] = []
    check_schema = harness.validator_pool.check_schema

    async def recording(tenant: str, schema: bytes, *, is_stored: bool) -> AcceptedSchema | Sequence[FieldError]:
        checked.append(schema)
        return await check_schema(tenant, schema, is_stored=is_stored)

    async def all_are_queued() -> bool:
        return len(checked) == len(names)

    monkeypatch.setattr(harness.validator_pool, "check_schema", recording)
    async with pool_is_busy(harness.validator_pool):
        posts = [asyncio.create_task(harness.post(event(name))) for name in names * 2]
        await eventually(all_are_queued, 30.0, "every schema is waiting for the validator pool")
    assert [reply.status for reply in await asyncio.gather(*posts)] == [202] * 8
    assert len(checked) == len(names)


async def test_failed_schema_load_is_retried_for_next_event(database_dsn: str) -> None:
    limits = replace(VALIDATOR_LIMITS, waiting_seconds=0.05)
    async with validator_pool(limits) as pool, Harness.start(database_dsn, validator_pool=pool) as harness:
        await harness.put_schema("invoice.paid/v1", True)
        async with pool_is_busy(pool):
            assert (await harness.post()).code == "overloaded"
        assert (await harness.post()).status == 202


async def test_non_json_payload_violates_schema(harness: Harness) -> None:
    await harness.put_schema("blob/v1", True)
    named = ("Relay-Event-Type", "blob")
    for body in (b"\x00\xff", b"", b"{", b"[NaN]", b"\xef\xbb\xbf{}"):
        reply = await harness.request(headers=[named], body=body)
        assert field_errors(reply) == [("", INVALID_JSON.detail)]
    assert (await harness.request(headers=[named], body=b"[1]")).status == 202


async def test_a_recursive_schema_rejects_a_payload_that_is_too_deep(harness: Harness) -> None:
    async def publish(depth: int) -> Reply:
        return await harness.request(headers=[("Relay-Event-Type", "tree")], body=b"[" * depth + b"]" * depth)

    await harness.put_schema("tree/v1", {"items": {"$ref": "#"}})
    assert (await publish(1_000)).status == 202
    for depth in (1_001, 20_000):
        assert field_errors(await publish(depth)) == [("", INVALID_JSON.detail)]


@pytest.mark.parametrize("schema", [{"uniqueItems": True}, {"type": "object"}], ids=["compared", "reported"])
async def test_a_payload_that_is_too_deep_for_the_validator_is_a_violation(harness: Harness, schema: object) -> None:
    element = b"[" * 300 + b"]" * 300
    await harness.put_schema("tree/v1", schema)
    reply = await harness.request(headers=[("Relay-Event-Type", "tree")], body=b"[%b,%b]" % (element, element))
    assert field_errors(reply) == [("", INVALID_JSON.detail)]


async def test_cloudevent_payload_is_validated_as_stored(harness: Harness) -> None:
    await harness.put_schema("invoice.paid/v1", {"required": ["amount"]})
    envelope = {"specversion": "1.0", "id": "1", "source": "/b", "type": "invoice.paid"}
    binary = [("ce-" + name, value) for name, value in envelope.items()]
    assert (await harness.request(headers=[JSON, *binary], body=b'{"amount": 1}')).status == 202
    structured = [("Content-Type", "application/cloudevents+json")]
    body = json.dumps({**envelope, "id": "2", "data": {"amount": 1}}).encode()
    assert has_single_error(await harness.request(headers=structured, body=body), "", "amount")
    await harness.put_schema("invoice.paid/v2", {"properties": {"data": {"required": ["amount"]}}})
    assert (await harness.request(headers=structured, body=body)).status == 202


# `put_schema` bypasses the API's checks, so these tests can store invalid schemas.
@pytest.mark.parametrize("keyword", ["$ref", "$schema", "$dynamicRef"])
async def test_schema_never_opens_a_socket(harness: Harness, keyword: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.setblocking(False)
        url = f"http://127.0.0.1:{listener.getsockname()[1]}/x"
        await harness.put_schema("bad/v1", {keyword: url, "properties": {"a": {keyword: url}}})
        reply = await harness.post(event("bad", a=1))
        if keyword == "$schema":
            assert reply.status == 202  # The schema compiles as 2020-12.
        else:
            assert UNUSABLE in field_errors(reply)[0][1]
        with pytest.raises(BlockingIOError):
            listener.accept()


async def test_invalid_stored_schema_rejects_event_cleanly(harness: Harness) -> None:
    texts = [b"{", b"[]", b'{"type":"strin"}', b'{"pattern":"(?=a"}', b"\xff"]
    for version, text in enumerate(texts, 1):
        await harness.put_schema(f"bad/v{version}", text)
        assert UNUSABLE in field_errors(await harness.post(event("bad")))[0][1], text


async def test_stored_schema_that_fails_analysis_still_validates(harness: Harness) -> None:
    schema = {"components": {"x": {"required": ["b"]}}, "dependencies": {"a": {"$ref": "#/components/x"}}}
    assert not isinstance(
        await harness.validator_pool.check_schema(TENANT, json.dumps(schema).encode()), AcceptedSchema
    )
    await harness.put_schema("old/v1", schema)
    assert (await harness.post(event("old", a=1, b=2))).status == 202
    assert has_single_error(await harness.post(event("old", a=1)), "", '"b"')


async def test_stored_reference_cycle_does_not_harm_the_gateway(harness: Harness) -> None:
    await harness.put_schema("loop/v1", {"$ref": "#"})
    assert (await harness.post(event("loop"))).status in (202, 422)
    assert (await harness.post(event("plain"))).status == 202


async def test_local_references_are_followed(harness: Harness) -> None:
    await harness.put_schema("a/v1", {"$defs": {"x": {"type": "string"}}, "properties": {"a": {"$ref": "#/$defs/x"}}})
    assert field_errors(await harness.post(event("a", a=1)))[0][0] == "/a"
    assert (await harness.post(event("a", a="1"))).status == 202


async def test_recursive_schema_validates_fifty_levels(harness: Harness) -> None:
    await harness.put_schema("tree/v1", TREE)
    for leaf, is_valid in (({}, True), (1, False)):
        tree: object = leaf
        for _ in range(50):
            tree = {"children": [tree]}
        reply = await harness.post(json.dumps({"type": "tree", "children": [tree]}).encode())
        if is_valid:
            assert reply.status == 202
        else:
            assert field_errors(reply)[0][0] == "/children/0" * 51


async def test_exponential_validation_is_stopped_without_blocking_others(harness: Harness) -> None:
    twice = {"anyOf": [{"$ref": "#"}, {"$ref": "#"}]}
    await harness.put_schema("bomb/v1", {"type": "object", "properties": {"a": twice}})
    bomb: object = 1
    for _ in range(60):
        bomb = {"a": bomb}
    async with pool_is_busy(harness.validator_pool):
        attack = asyncio.create_task(harness.post(json.dumps({"type": "bomb", "a": bomb}).encode()))
        for _ in range(3):
            assert (await harness.post(event("plain"))).status == 202
        assert not attack.done()
    assert field_errors(await attack) == [("", BEYOND_BOUNDS.detail)]
    # A replacement process validates the next payload.
    assert (await harness.post(event("bomb", a={}))).status == 202


HOSTILE = "a" * 32 + "!"
PATTERNS = {"nested": "^(a+)+$", "choice": "^(a|aa)*$", "optional": "^" + "a?" * 60 + "a" * 60 + "$"}


async def test_backtracking_patterns_finish(harness: Harness) -> None:
    for version, pattern in enumerate(PATTERNS.values(), 1):
        await harness.put_schema(f"redos/v{version}", {"properties": {"s": {"pattern": pattern}}})
        await harness.put_schema(f"redos.keys/v{version}", {"patternProperties": {pattern: {"type": "string"}}})
        for size in (1, 1500):
            slow = await harness.post(event("redos", s=HOSTILE * size))
            keys = await harness.post(event("redos.keys", **{HOSTILE * size: 1}))
            # Both validations finished. A backtracking engine would far exceed the CPU limit.
            assert (field_errors(slow)[0][0], keys.status) == ("/s", 202), (pattern, size)


ORDINARY = [
    ("^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$", "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1", "0198"),
    ("^[^@]{1,64}@[^@]{1,255}$", "ada@example.com", "ada"),
    (r"^(?!\.)(?!.*\.\.)[\w.+-]+@[a-z.]+$", "a.da@example.com", "a..da@example.com"),
    (r"^(?!0)\d+$", "10", "1\N{ARABIC-INDIC DIGIT THREE}"),
    (r"^[\p{L} ]{1,50}$", "Zoë Müller", "R2"),
]


@pytest.mark.parametrize(("pattern", "valid", "invalid"), ORDINARY)
async def test_ordinary_pattern_is_accepted_and_enforced(harness: Harness, pattern, valid, invalid) -> None:
    schema = {"properties": {f"s{n}": {"pattern": pattern} for n in range(50)}}
    assert isinstance(await harness.validator_pool.check_schema(TENANT, json.dumps(schema).encode()), AcceptedSchema)
    await harness.put_schema("a/v1", schema)
    assert (await harness.post(event("a", s7=valid))).status == 202
    assert field_errors(await harness.post(event("a", s7=invalid)))[0][0] == "/s7"


async def test_exponential_pattern_is_stopped(harness: Harness) -> None:
    await harness.put_schema("a/v1", {"patternProperties": {r"^(a|aa)*(?=b)\1": False}})
    assert field_errors(await harness.post(event("a", **{"a" * 90: 1}))) == [("", BEYOND_BOUNDS.detail)]
    assert (await harness.post(event("a", c=1))).status == 202


async def test_format_keyword_is_not_enforced(harness: Harness) -> None:
    for version, kind in enumerate(["email", "uri", "date", "idn-hostname", "regex", "made-up"], 1):
        await harness.put_schema(f"a/v{version}", {"properties": {"s": {"format": kind}}})
        assert (await harness.post(event("a", s="@" * 60_000))).status == 202, kind


async def test_numbers_are_compared_exactly_and_stored_verbatim(harness: Harness) -> None:
    cases = [
        (b"9" * 5000, {"type": "integer"}, True),
        (b"9" * 5000, {"maximum": 10}, False),
        (b"-" + b"9" * 5000, {"minimum": 10}, False),
        (b"1e999", {"minimum": 1}, True),
        (b"1e999", {"maximum": 1}, False),
        (b"1e9999999999999999999", {"maximum": 1}, False),
        (b"-1e9999999999999999999", {"maximum": 1}, True),
        (b"1e-9999999999999999999", {"maximum": 0}, True),
        (b"-0.0", {"minimum": 0}, True),
        (b"1.0", {"type": "integer"}, True),
        (b"0.1000000000000000055511151231257827", {"const": 0.1}, False),
        (b"9007199254740993", {"const": 9007199254740993}, True),
        (b"9007199254740992", {"const": 9007199254740993}, False),
        (b"19.99", {"multipleOf": 0.01}, True),
        (b"19.999", {"multipleOf": 0.01}, False),
    ]
    for version, (number, schema, is_valid) in enumerate(cases, 1):
        await harness.put_schema(f"n/v{version}", {"properties": {"n": schema}})
        body = b'{"type":"n","n":%b}' % number
        reply = await harness.post(body)
        assert (reply.status == 202) is is_valid, (number[:40], schema)
        if is_valid:
            assert await newest_payload(harness) == body
        else:
            assert field_errors(reply)[0][0] == "/n"


async def test_lone_surrogate_counts_as_one_character(harness: Harness) -> None:
    await harness.put_schema("t/v1", {"properties": {"s": {"maxLength": 3}}})
    for body, is_valid in [
        (b'{"type":"t","s":"x\\ud83d"}', True),
        (b'{"type":"t","\\ud800":1}', True),
        (b'{"type":"t","s":"\\udc00\\ud800"}', True),
        (b'{"type":"t","s":"x\\ud83dyz"}', False),
    ]:
        reply = await harness.post(body)
        assert (reply.status == 202) is is_valid, body
        if is_valid:
            assert await newest_payload(harness) == body
        else:
            assert field_errors(reply)[0][0] == "/s"


async def test_invalid_utf8_is_malformed_with_or_without_schema(harness: Harness) -> None:
    body = b'{"type":"t","s":"\xed\xa0\x80"}'
    assert (await harness.post(body)).code == "malformed"
    await harness.put_schema("t/v1", True)
    assert (await harness.post(body)).code == "malformed"


async def test_batch_item_selects_its_schema(harness: Harness) -> None:
    await harness.put_schema("a/v1", {"required": ["amount"]})
    await harness.put_schema("a/v2", {"required": ["total"]})
    items = [event("a", payload={"amount": 1}, schema=name) for name in ("a/v1", None, "a/v2", "a/v3", "b/v1")]
    _, *rejected = (await harness.post_batch(items)).json()["data"]
    assert [each["error"]["code"] for each in rejected] == ["schema_violation"] * 4
    assert await stored_schemas(harness) == ["a/v1"]
