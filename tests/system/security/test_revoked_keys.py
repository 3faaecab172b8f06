"""The previous release runs on this release's functions and rows, and must reject a revoked key."""

import httpx

from tests.support.installation import NO_CA_CONTEXT, eventually
from tests.support.releases import PREVIOUS, ReleasedCode

DEADLINE = 120


async def test_the_previous_release_rejects_a_revoked_key_and_reads_its_problem(installation, receiver, tmp_path):
    operator, previous = installation.create_key(), ReleasedCode(PREVIOUS, tmp_path / "previous")
    current = installation.gateway(workers="1")

    def request(gateway, key, method, path, **body):
        options = {"headers": {"Authorization": f"Bearer {key}"}, "json": body or None, "timeout": DEADLINE}
        return httpx.request(method, gateway.url + path, verify=NO_CA_CONTEXT, trust_env=False, **options)

    def manage(method, path, **body):
        return request(current, operator, method, path, **body).raise_for_status()

    def publish(gateway):
        return request(gateway, key["secret"], "POST", "/v1/events", type="invoice.paid").status_code

    async def notices():
        kinds = "select convert_from(payload, 'UTF8')::jsonb ->> 'kind' from journal where type = 'relay.notice'"
        return [row[0] for row in await installation.fetch(f"{kinds} order by number")]

    async def has_ended():
        return "producer_recovered" in await notices()

    manage("PATCH", "/v1/tenants/acct_default", notify_after_seconds=1)
    manage("POST", "/v1/endpoints", url=receiver.url("/ok"), event_types=["invoice.*", "relay.notice"])
    source = manage("POST", "/v1/sources", name="billing", auth=["bearer"]).json()
    key = manage("POST", "/v1/keys", name="billing-1", scopes=["ingest"], source="billing").json()
    with previous.running_in(installation):
        running = installation.gateway(workers="1")
    assert publish(running) == 202

    manage("DELETE", f"/v1/keys/{key['id']}")
    with previous.running_in(installation):
        restarted = installation.gateway(workers="1")
        installation.dispatcher()
    # One gateway reads the revocation as a change, and the other in a full load.
    for gateway in (running, restarted):
        assert (publish(gateway), request(gateway, key["secret"], "GET", "/v1/endpoints").status_code) == (401, 401)

    assert [publish(current) for _ in range(5)] == [401] * 5
    await eventually(notices, DEADLINE, "the previous release reports the problem")
    assert [row[0] for row in await installation.fetch("select revoked_key from producer_errors")] == ["billing-1"]
    manage("DELETE", f"/v1/sources/{source['id']}")
    await eventually(has_ended, DEADLINE, "the previous release reports its end")
    assert await notices() == ["producer_failing", "producer_recovered"]
