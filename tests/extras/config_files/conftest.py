"""The use cases are tested through the API, with its fixtures."""

from tests.gateway.api.conftest import harness, organization, resources, sandboxes

__all__ = ["harness", "organization", "resources", "sandboxes"]
