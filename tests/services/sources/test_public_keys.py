"""A public key with an endpoint ID fences out the previous release, which would reject the vendor's requests."""

import pytest

from tests.services.sources.management import SOURCES, authenticate
from tests.services.sources.vendor_sources import sql
from tests.store.db.sessions import FENCE
from tests.support.releases import PREVIOUS

KEY = "whpk_" + "Q" * 43 + "="


@pytest.mark.parametrize(("secret", "is_fenced"), [(KEY, False), (f"{KEY}.ep_1", True)])
async def test_only_a_key_with_an_endpoint_id_raises_the_fence(harness, secret, is_fenced):
    await authenticate(harness)

    reply = await harness.send("POST", SOURCES, {"name": "shop", "provider": "standard", "secret": secret})

    assert reply.status == 201, reply
    assert (await sql(harness, FENCE) > PREVIOUS.schema) is is_fenced
