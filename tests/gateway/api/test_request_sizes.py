"""The work that a request causes on the event loop is bounded, however many values it holds."""

import asyncio
import json
import sys
from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st
from pydantic import ValidationError

from relay.domain.events.unicode import replace_lone_surrogates
from relay.extras.svix.api.resources.authentication import AppPortalAccessIn
from relay.gateway.ingest.parsing.batch import parse_batch
from relay.gateway.ingest.routes.batch import BYTES_PER_TURN, read_cloudevents
from relay.sandbox.json_schema import MAX_EXPLAINED_SCHEMA_BYTES, SchemaCompileError, check_draft_7
from relay.services.auth.tenant_models import MAX_METADATA_BYTES, TenantChange
from relay.services.endpoints.models import EndpointNew
from relay.services.request_model import SLICE_LENGTH
from relay.web.errors import MAX_FIELD_ERRORS
from tests.support.request_models import body_with, collections_of, request_models

MANY = 140_000
"""More values than fit in the largest field that has a size limit."""

MODELS = {model.__name__: model for model in request_models()}


@pytest.fixture(scope="module")
def large():
    names = [f"k{index}" for index in range(MANY)]
    return {list: [[1] * MANY, ["a"] * MANY], dict: [dict.fromkeys(names, 1), dict.fromkeys(names, "a")]}


def errors_of(model, body):
    try:
        model.model_validate(body)
    except ValidationError as failure:
        return [(each["loc"], each["type"]) for each in failure.errors()]
    return []


def count_calls(function, *arguments):
    """Return the function's result, and the number of calls that it made in Python."""
    calls = 0

    def count(frame, event, argument):
        nonlocal calls
        calls += event in ("call", "c_call")

    sys.setprofile(count)
    try:
        return function(*arguments), calls
    finally:
        sys.setprofile(None)


@pytest.mark.parametrize("name", MODELS)
def test_rejection_does_not_visit_every_value(name, large):
    places = collections_of(MODELS[name])
    assert ((), dict) in places
    for path, kind in places:
        if (name, path[:1]) == ("MessageIn", ("payload",)):
            continue  # The route never decodes a payload.
        for value in large[kind]:
            errors, calls = count_calls(errors_of, MODELS[name], body_with(path, value))
            assert len(errors) <= 2 * SLICE_LENGTH, path
            assert not errors or calls <= 10 * SLICE_LENGTH, path


def test_walk_finds_nested_and_free_form_values():
    expected = {(("oauth2", "scopes"), list), (("retry",), dict), (("filter", "data"), list)}
    assert expected <= set(collections_of(MODELS["EndpointNew"]))
    assert (("application", "metadata"), dict) in collections_of(MODELS["MessageIn"])


def test_long_valid_collections_are_kept_whole():
    names = [f"x-{index}" for index in range(2 * SLICE_LENGTH + 1)]
    removed = dict.fromkeys(names)
    patch = MODELS["_HeadersPatch"].model_validate({**removed, "headers": removed, "deleteHeaders": names})
    assert (patch.headers, patch.delete_headers) == (removed, names)


def test_densest_value_within_the_size_limit_is_accepted():
    count = (MAX_METADATA_BYTES - len('{"a":[]}') + 1) // 2
    assert errors_of(TenantChange, {"metadata": {"a": [1] * count}}) == []
    assert errors_of(TenantChange, {"metadata": {"a": [1] * (count + 1)}}) == [(("metadata",), "value_error")]


def test_late_error_has_its_own_index():
    index = 2 * SLICE_LENGTH + 7
    errors = errors_of(AppPortalAccessIn, {"capabilities": ["a"] * index + [1]})
    assert errors == [(("capabilities", index), "string_type")]


def test_known_fields_after_many_unknown_ones_are_validated():
    unknown = [f"k{index}" for index in range(500)]
    errors = errors_of(EndpointNew, {**dict.fromkeys(unknown), "url": "https://example.com", "name": 1})
    expected = [(("name",), "string_type"), *(((name,), "extra_forbidden") for name in unknown)]
    assert errors[:MAX_FIELD_ERRORS] == expected[:MAX_FIELD_ERRORS]


def test_large_schema_is_still_checked():
    check_draft_7({"items": [{}] * MAX_EXPLAINED_SCHEMA_BYTES})
    with pytest.raises(SchemaCompileError):
        check_draft_7({"items": [1] * MAX_EXPLAINED_SCHEMA_BYTES})


def test_batch_does_not_visit_every_repeated_field():
    body = rb'[{%b"type":"a","payload":"\ud800"}]' % (b'"payload":1,' * MANY)
    (event,), calls = count_calls(parse_batch, body, 100, datetime.now(UTC))
    assert event.payload == rb'"\ud800"'
    assert calls < 1_000


@given(st.lists(st.sampled_from([rb"\ud800", rb"\uDC00", rb"\\", b"ud800", b"a"])).map(b"".join), st.integers(1, 20))
def test_surrogates_are_replaced_alike_in_parts(text, part_bytes):
    assert replace_lone_surrogates(text, part_bytes) == replace_lone_surrogates(text, len(text))


async def test_large_cloudevents_batch_takes_turns_with_other_tasks():
    event = {"specversion": "1.0", "id": "1", "source": "/a", "type": "a", "note": "x" * BYTES_PER_TURN}
    reading = asyncio.create_task(read_cloudevents(json.dumps([event] * 5).encode(), 2 * BYTES_PER_TURN, asyncio.sleep))
    turns = 0
    while not reading.done():
        turns += 1
        await asyncio.sleep(0)
    assert [each.event.id for each in reading.result()] == ["1"] * 5
    assert turns >= 5
