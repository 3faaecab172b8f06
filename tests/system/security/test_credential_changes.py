"""Credential changes apply to every gateway worker from the next request on.

Two workers share one socket, and each request uses a new connection.
"""

from typing import Any

from tests.support.credentials import signature_headers
from tests.support.installation import Service, api
from tests.system.conftest import Production

ROUNDS = 4
CONNECTIONS = 8
EVENT = b'{"type":"invoice.paid"}'


def statuses(gateway: Service, *requests: dict[str, str], body: bytes = EVENT) -> set[int]:
    """Post events with these headers over separate connections, and return the status codes."""
    found = set()
    with api(gateway) as client:
        for number in range(CONNECTIONS):
            headers = {"Content-Type": "application/json", "Connection": "close", **requests[number % len(requests)]}
            found.add(client.post("/v1/events", content=body, headers=headers).status_code)
    return found


def as_admin(production: Production, method: str, path: str, body: object = None) -> Any:
    with api(production.gateway) as client:
        reply = client.request(method, path, json=body, headers={"Authorization": f"Bearer {production.admin_key}"})
    assert reply.is_success, reply.text
    return reply.json() if reply.content else None


def test_key_creation_and_revocation_apply_to_all_workers_at_once(production: Production) -> None:
    assert statuses(production.gateway, {}) == {401}
    for number in range(ROUNDS):
        key = as_admin(production, "POST", "/v1/keys", {"name": f"key-{number}", "scopes": ["ingest"]})
        headers = {"Authorization": f"Bearer {key['secret']}"}
        assert statuses(production.gateway, headers) == {202}
        as_admin(production, "DELETE", f"/v1/keys/{key['id']}")
        assert statuses(production.gateway, headers) == {401}


def test_only_the_two_newest_source_secrets_are_valid(production: Production) -> None:
    source = as_admin(production, "POST", "/v1/sources", {"name": "billing", "auth": ["hmac"]})
    secrets = [source["secret"]]
    for number in range(ROUNDS):
        body = b'{"type":"invoice.paid","n":%d}' % number
        signed_headers = [dict(signature_headers("billing", secret, body)) for secret in secrets]
        assert statuses(production.gateway, *signed_headers[-2:], body=body) == {202}
        if signed_headers[:-2]:
            assert statuses(production.gateway, *signed_headers[:-2], body=body) == {401}
        secrets.append(as_admin(production, "POST", f"/v1/sources/{source['id']}/rotate")["secret"])
