"""Only the first half of a Basic challenge is quiet."""

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.telemetry.events import VendorRequestRejected
from relay.gateway.ingest.vendors.challenges import ChallengeLimits
from tests.gateway.ingest.vendors.sender import Vendor
from tests.store.timeouts import DEADLINE
from tests.support.asgi import call

NONE, RIGHT, WRONG = {}, {"authorization": "Basic YTpi"}, {"authorization": "Basic YTpj"}


async def rejected(harness, requests):
    vendor = await Vendor.create(harness, "basic", has_secret=False)
    await vendor.store.change(vendor.id, {}, Secret("a:b"))
    for headers, body in requests:
        await call(vendor.app, "POST", vendor.path, headers=headers.items(), body=[body])
    await harness.gateway.vendors.challenges.finish(DEADLINE)
    await harness.gateway.vendors.keeper.finish(DEADLINE)
    causes = [row["cause"] for row in await harness.sql("select cause from rejections")]
    assert len(harness.recorder.of_type(VendorRequestRejected)) == len(causes)
    return causes


@pytest.fixture
def gateway_options():
    return {"challenges": ChallengeLimits(repeat_seconds=DEADLINE)}


@pytest.mark.parametrize(
    ("later", "causes"),
    [
        ([], ["signature_missing"]),
        ([(RIGHT, b"1")], []),
        ([(RIGHT, b"2")], ["signature_missing"]),
        ([(WRONG, b"1")], ["signature_mismatch"]),
    ],
)
async def test_a_request_without_a_password_counts_unless_it_is_repeated(harness, later, causes):
    assert await rejected(harness, [(NONE, b"1"), *later]) == causes


async def test_a_repeat_at_another_gateway_is_found_in_the_journal(harness, monkeypatch):
    monkeypatch.setattr(harness.gateway.vendors.challenges, "forget", lambda *_: None)
    assert await rejected(harness, [(NONE, b"1"), (RIGHT, b"1")]) == []


@pytest.mark.parametrize("gateway_options", [{"challenges": ChallengeLimits(held_bytes=0)}])
async def test_a_request_that_cannot_be_held_counts_at_once(harness):
    assert await rejected(harness, [(NONE, b"1"), (RIGHT, b"1")]) == ["signature_missing"]
