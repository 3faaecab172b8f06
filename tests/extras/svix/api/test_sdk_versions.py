"""Old and new versions of Svix's Python SDK, and the routes and statuses that only the old ones need."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.extras.svix.api.deliveries import eventually
from tests.extras.svix.api.harness import error_of
from tests.support.tools import downloaded


@pytest.mark.parametrize(("version", "directory"), [("1.40.", "oldest"), ("1.99.", "."), ("2.", None)])
@pytest.mark.slow
def test_everyday_calls_with_and_without_nulls(organization, receiver, tmp_path, version, directory):
    environment = {
        "SVIX_SERVER_URL": organization.server.url,
        "SVIX_AUTH_TOKEN": organization.key,
        "RECEIVER_URL": receiver.url(),
        "PYTHONPATH": str(downloaded("svix") / directory) if directory else "",
        # SDK 1.40 would load every certificate authority for each request.
        "SSL_CERT_DIR": str(tmp_path),
    }
    command = [sys.executable, Path(__file__).with_name("everyday_calls.py")]
    finished = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300, check=False)
    assert finished.stdout.startswith(version), finished.stderr


def test_only_version_1_gets_no_key_from_a_rotation(api, app, receiver):
    api.post("/app/ada/endpoint", json={"url": receiver.url(), "uid": "one"})
    statuses = {"svix-libs/1.40.0/go": 204, "svix-libs/2.9.1/go": 200, "svix-libs/10.0.0/go": 200, "curl/1.0": 200}
    for agent, status in statuses.items():
        headers = {"user-agent": agent, "idempotency-key": agent}
        first, repeat = (api.post("/app/ada/endpoint/one/secret/rotate", json={}, headers=headers) for _ in range(2))
        assert (first.status_code, repeat.status_code, repeat.content) == (status, status, first.content)


def test_deprecated_attempt_lists_filter_by_endpoint(api, app, receiver):
    endpoints = [api.post("/app/ada/endpoint", json={"url": receiver.url()}).json()["id"] for _ in range(2)]
    api.post("/app/ada/msg", json={"eventType": "a", "eventId": "m", "payload": {}})
    eventually(lambda: len(api.get("/app/ada/msg/m/attempt").json()["data"]) == 2)
    for endpoint in endpoints:
        for path in (f"attempt?endpoint_id={endpoint}", f"endpoint/{endpoint}/attempt"):
            assert [each["endpointId"] for each in api.get(f"/app/ada/msg/m/{path}").json()["data"]] == [endpoint]
    assert error_of(api.get("/app/ada/msg/m/endpoint/missing/attempt")) == (404, "not_found")
