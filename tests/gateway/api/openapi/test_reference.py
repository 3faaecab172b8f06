"""Tests for the sections and minimal examples of the API reference."""

import json
import re
import shlex
from fnmatch import fnmatchcase

import pytest

from relay.gateway.api.openapi.examples import EVERYDAY, curl
from relay.gateway.api.openapi.sections import SECTIONS
from scripts.docs import api_routes
from tests.gateway.api.openapi_document import DOCUMENT, operations
from tests.support.organizations import create_organization


def test_every_operation_is_in_exactly_one_section():
    listed = [name for section in SECTIONS for name in section.operation_ids]
    assert sorted(listed) == sorted(operations()), "update gateway/api/openapi/sections.py"


async def test_links_to_sections_operations_and_objects_have_one_target(harness):
    page = (await harness.get("/docs")).body.decode()
    anchors = re.findall(r' id="([^"]+)"', page)
    links = {
        *operations(),
        *(f"shape-{name}" for name in DOCUMENT["components"]["schemas"]),
        *re.findall(r'href="#(?!top")([^"]+)"', page),
    }
    assert [each for each in links if anchors.count(each) != 1] == []


async def test_markdown_has_the_sections_of_the_page(harness):
    page, markdown = (await harness.get("/docs")).body.decode(), api_routes.reference(DOCUMENT)
    assert re.findall(r"### (.+)", markdown) == re.findall(r'<h2 id="tag-[^>]+>([^<]+)', page)


def is_part_of(shown, actual):
    if isinstance(shown, dict):
        return all(name in actual and is_part_of(value, actual[name]) for name, value in shown.items())
    if isinstance(shown, list):
        return all(any(is_part_of(each, item) for item in actual) for each in shown)
    return fnmatchcase(actual, shown.replace("…", "?*")) if isinstance(shown, str) else shown == actual


async def run_example(harness, name, ids):
    """Send the request of an operation's curl command, with real ids in place of the samples."""
    operation = operations()[name]
    words = shlex.split(curl(operation["method"], operation["path"], operation, base=""))
    path = next(each for each in words if each.startswith("/"))
    path = re.sub(r"([a-z]+)_[0-9a-f]{32}", lambda sample: ids[sample[1]], path)
    reply = await harness.send(operation["method"], path, json.loads(words[-1]) if "-d" in words else None)
    assert 200 <= reply.status < 300, (name, reply)
    return reply


@pytest.mark.parametrize("name", EVERYDAY)
async def test_minimal_example_returns_the_fields_that_it_shows(harness, name):
    await create_organization(harness, uids=())
    ids = {}
    for creation in ("create_endpoint", "post_event", "create_source", "create_key", "put_customer"):
        if creation == name:
            break
        created = (await run_example(harness, creation, ids)).json()
        real = created.get("receipt_id") or created["id"]
        ids[real.partition("_")[0]] = real
    reply = await run_example(harness, name, ids)
    if shown := EVERYDAY[name].response:
        assert is_part_of(shown, reply.json()), reply.json()


@pytest.mark.parametrize("first", ["put_customer", "create_source", "create_key", "put_event_type"])
async def test_examples_of_a_section_work_in_sequence(harness, first):
    await create_organization(harness, uids=())
    (names,) = (each.operation_ids[1:] for each in SECTIONS if each.operation_ids[0] == first)
    created = (await run_example(harness, first, {})).json().get("id", "")
    for name in sorted(names, key=lambda each: each.startswith("remove_")):
        if name != "receive_webhook":  # Only the vendor can sign it.
            await run_example(harness, name, {created.partition("_")[0]: created})
