"""Fixtures for the portal tests."""

from tests.gateway.api.conftest import harness, organization, resources, sandboxes

__all__ = ["harness", "organization", "resources", "sandboxes"]
