"""Fixtures for the portal tests."""

from tests.api.conftest import harness, organization
from tests.api.database import pytest_itemcollected, shared_database

__all__ = ["harness", "organization", "pytest_itemcollected", "shared_database"]
