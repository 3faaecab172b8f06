"""Fixtures for the tests of the `support` and `portal` scopes."""

import pytest

from tests.gateway.api.scopes.applications import Site


@pytest.fixture
async def site(organization):
    return await Site.create(organization)
