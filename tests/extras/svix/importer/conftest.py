"""The importer writes to the Svix-compatible API, so its tests use that API's fixtures."""

from tests.extras.svix.api.conftest import (
    api,
    organization,
    pytest_runtest_makereport,
    receiver,
    server,
    template_database,
)

__all__ = ["api", "organization", "pytest_runtest_makereport", "receiver", "server", "template_database"]
