"""A simulated GitHub, and its source in Relay."""

import pytest

from tests.support.servers.github import REPO, GitHubStub
from tests.support.vendor_requests import source_fields


@pytest.fixture
def github():
    with GitHubStub() as stub:
        yield stub


@pytest.fixture
def source(client, github, receiver):
    fields = {"name": "code", "forward_to": receiver.url(), **source_fields("github")}
    created = client.post("/v1/sources", json=fields).raise_for_status().json()
    github.hooks[REPO] = created["ingest_url"]
    return created
