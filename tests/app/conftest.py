"""Fixtures for tests that run real Relay processes. Each installation is closed after its test."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.installation import LOOPBACK, Installation, Service, free_port


@pytest.fixture
def standalone(tmp_path: Path) -> Iterator[Installation]:
    """Provide an installation with its own embedded database."""
    installation = Installation(tmp_path, None)
    try:
        yield installation
    finally:
        installation.close()


@pytest.fixture
def testkit(standalone: Installation) -> Service:
    """Start the smallest service, a parent with one receiver worker. It needs no database."""
    environment = standalone.environment | {"RELAY_TESTKIT_BIND": f"{LOOPBACK}:{free_port()}"}
    service = Service("testkit", ("admin", "testkit"), environment, standalone.directory / "testkit.log")
    standalone.services.append(service)
    service.start()
    assert service.started
    return service
