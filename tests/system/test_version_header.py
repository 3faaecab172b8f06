"""Authenticated responses name Relay's version, and no others do."""

import httpx

from relay import __version__

REQUEST_LINES = [
    "GET /v1/keys",
    "GET /v1/no-such-route",
    "POST /v1/keys",
    "POST /v1/events",
    "POST /v1/events/batch",
]


def test_only_authenticated_responses_name_the_version(installation):
    gateway, key = installation.gateway(), installation.create_key()

    def version_in_response(request_line, token):
        method, path = request_line.split()
        headers = {"authorization": f"Bearer {token}"}
        if path == "/v1/events":
            headers["relay-event-type"] = "order.paid"
        response = httpx.request(method, gateway.url + path, headers=headers, json=[], trust_env=False, timeout=60)
        return response.headers.get("relay-version")

    unknown_tenant = {"authorization": f"Bearer {key}", "relay-tenant": "acct_unknown"}
    rejected = httpx.get(f"{gateway.url}/v1/keys", headers=unknown_tenant, trust_env=False, timeout=60)
    assert (rejected.is_error, rejected.headers["relay-version"]) == (True, __version__)
    for request_line in REQUEST_LINES:
        assert version_in_response(request_line, key) == __version__, request_line
        assert version_in_response(request_line, "wrong") is None, request_line
