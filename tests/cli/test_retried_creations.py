"""A command that creates something repeats its request under one idempotency key if the response is lost."""

import time

import pytest

from tests.cli.scripted_api import DROP_RESPONSE, scripted
from tests.gateway.api.openapi_document import operations


@pytest.mark.parametrize(
    ("command", "operation"),
    [
        ("keys create deploy --scope read", "create_key"),
        ("admin tenants create Acme --kind organization", "create_tenant"),
    ],
)
def test_lost_response_is_retried_with_the_same_key(offline, monkeypatch, command, operation):
    monkeypatch.setattr(time, "sleep", lambda _: None)
    created = operations()[operation]["responses"]["201"]["content"]["application/json"]["example"]
    responses = [DROP_RESPONSE, (201, created)]
    with scripted(lambda _: responses.pop(0)) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json(*command.split())["id"] == created["id"]
    first, repeat = api.calls
    assert first.key is not None
    assert (repeat.key, repeat.body) == (first.key, first.body)
