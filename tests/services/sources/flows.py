"""Send a vendor's events, and diagnose their flow."""

import httpx
import pytest

from tests.services.signals.doctor import doctor, local_doctor
from tests.support.credentials import bearer
from tests.support.harness_vendor import create_vendor


async def diagnose(harness):
    """Return the doctor's findings, which must be the same with and without access to the database."""
    key = dict(harness.default_headers)["Authorization"].removeprefix("Bearer ")
    both = await local_doctor(harness.database), await doctor(httpx.ASGITransport(harness.app), key)
    local, remote = (tuple(each for each in findings if each.check == "sources") for findings in both)
    assert local == remote
    return remote


@pytest.fixture
async def send(harness):
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", "ingest")).secret)]
    return await create_vendor(harness)
