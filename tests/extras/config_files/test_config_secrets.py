"""Tests for the warnings about a file that changes a secret. Each is identified by the time that it names."""

import re
from datetime import datetime, timedelta

import pytest

from tests.extras.config_files.applying import URL
from tests.services.sources.management import authenticate
from tests.services.sources.vendor_sources import rotate

ONE, TWO, THREE = ("whsec_" + letter * 32 for letter in "ABC")
TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")
ENTRIES = {"sources": {"provider": "stripe", "forward_to": URL}, "endpoints": {"url": URL}}
both_sections = pytest.mark.parametrize("section", ENTRIES)


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    return harness


async def show(harness, section):
    return (await harness.get(f"/v1/{section}")).json()["data"][0]


async def apply(harness, section, secret, **fields):
    """Apply a secret, and return what its warnings refer to. A dry run must predict them."""
    config = {section: {"a": {**ENTRIES[section], "secret": secret, **fields}}}
    known = {}
    for each in (await harness.get(f"/v1/{section}")).json()["data"]:
        known[each["previous_secret_expires_at"]] = "ended overlap"
    dry, real = [
        (await harness.send("POST", "/v1/config/apply", {"config": config, "dry_run": each})).json()["warnings"]
        for each in (True, False)
    ]
    assert [TIME.sub("", each) for each in dry] == [TIME.sub("", each) for each in real]
    assert secret not in str(real)
    until = (await show(harness, section))["previous_secret_expires_at"]

    def classify(warning):
        if not (found := TIME.search(warning)):
            return "other"
        if found[0] not in known:
            assert abs(datetime.fromisoformat(until) - datetime.fromisoformat(found[0])) < timedelta(minutes=10)
        return known.get(found[0], "new overlap")

    return [*map(classify, real)]


async def use_new_secret(harness):
    """Record that a source's new secret has verified a request, so that the next rotation is no correction."""
    await harness.sql("update sources set unused_secret_id = null")


@both_sections
async def test_a_rotation_names_its_overlap_and_a_second_one_the_overlap_that_it_ends(harness, section):
    assert [await apply(harness, section, each) for each in (ONE, TWO, TWO)] == [[], ["new overlap"], []]
    await use_new_secret(harness)
    assert await apply(harness, section, THREE) == ["ended overlap", "new overlap"]


@both_sections
async def test_a_file_that_returns_to_its_previous_secret_is_told_so(harness, section):
    await apply(harness, section, ONE)
    await apply(harness, section, TWO)
    await use_new_secret(harness)
    assert await apply(harness, section, ONE) == ["other", "new overlap"]


async def test_a_sources_first_secret_replaces_nothing(harness):
    await harness.send("POST", "/v1/config/apply", {"config": {"sources": {"a": ENTRIES["sources"]}}})
    assert await apply(harness, "sources", ONE) == []


async def test_a_secret_that_cannot_overlap_promises_no_overlap(harness):
    entry = {"provider": "hmac", "hmac": {"header": "X-Mac"}}
    await apply(harness, "sources", "one", **entry)
    await rotate(harness, await show(harness, "sources"), secret="two")
    entry["hmac"]["key_encoding"] = "hex"
    assert await apply(harness, "sources", "c0ffee", **entry) == ["ended overlap", "other"]


@pytest.mark.parametrize(("signature", "expected"), [("github", ["other"]), ("none", [])])
async def test_a_profile_without_a_second_signature_promises_no_overlap(harness, signature, expected):
    await apply(harness, "endpoints", ONE, signature=signature)
    assert await apply(harness, "endpoints", TWO, signature=signature) == expected
