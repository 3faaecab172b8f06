"""A portal session or a restricted key reads no private address and no setting's name."""

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.error_texts import customer_text
from tests.gateway.api.harness import attempt_record
from tests.services.customers.access import portal_headers, restrict, use_own_key

ERROR = "connect_timeout: no connection to 10.1.2.3; to allow more time, raise RELAY_CONNECT_TIMEOUT_SECS"


@pytest.mark.parametrize(
    ("stored", "shown"),
    [
        ("tls_certificate: certificate has expired", "tls_certificate: certificate has expired"),
        ("silence_timeout: no data for 5 s; raise RELAY_READ_TIMEOUT_SECS", "silence_timeout: no data for 5 s"),
        ("misconfigured: Relay has no AWS identity; the operator must set RELAY_AWS_PRINCIPAL", "misconfigured"),
        ("connect_refused: no route to 10.0.0.1:443 now", "connect_refused: no route to a private address now"),
        ("connect_refused: no route to [fd00::1]:443", "connect_refused: no route to a private address"),
        ("connect_refused: no route to http://10.0.0.1:443", "connect_refused: no route to http://***:443"),
        ("connect_failed: 93.184.216.34 was down at 10:05:00", "connect_failed: 93.184.216.34 was down at 10:05:00"),
        ("reset: closed over proxy squid.internal after 1 ms", "reset: closed over proxy *** after 1 ms"),
        ("local: cannot connect to the egress proxy", "local"),
        ("too old; last error: refused_address: intranet is private", "too old; last error: refused_address"),
        ("larger than RELAY_MAX_PAYLOAD_BYTES", "larger than the provider's setting"),
        ("export RELAY_WORKERS=2", ""),
        ("Events wait. Restart with `export RELAY_WORKERS=2`.", "Events wait."),
        ("503 (server_error)", "503 (server_error)"),
    ],
)
def test_text_keeps_its_code_and_omits_the_installation(stored, shown):
    assert customer_text(stored) == shown


async def act_as(harness, organization, reader):
    if reader == "portal":
        harness.default_headers[:] = await portal_headers(harness, organization, "ada")
    else:
        organization.act_in()
        await restrict(harness, organization.id)
        await use_own_key(harness, organization)


@pytest.mark.parametrize("reader", ["portal", "key"])
async def test_every_view_of_a_failure_depends_on_its_reader(harness, organization, reader):
    organization.act_in("ada")
    endpoint = f"/v1/endpoints/{(await harness.create())['id']}"
    await harness.post_event()
    claimed = await harness.claim()
    record = attempt_record(
        claimed, DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, dead_reason=DeadReason.EXHAUSTED
    )
    await harness.queue.record([record._replace(status_code=None, error_class="connect_timeout", reason=ERROR)])
    await harness.sql("update deliveries set last_error = $1", ERROR)
    (receipt,) = (await harness.get("/v1/receipts")).json()["data"]
    paths = [
        "/v1/receipts",
        f"/v1/receipts/{receipt['receipt_id']}",
        f"/v1/deliveries/{claimed.id}",
        "/v1/dead-letters",
        f"{endpoint}/deliveries",
        f"{endpoint}/health",
    ]
    for path in paths:
        assert "10.1.2.3" in str((await harness.get(path)).json()), path

    await act_as(harness, organization, reader)

    for path in paths:
        text = str((await harness.get(path)).json())
        assert ("connect_timeout" in text, "10.1.2.3" in text, "RELAY_" in text) == (True, False, False), path


@pytest.mark.parametrize("reader", ["portal", "key"])
async def test_rejections_name_no_setting(harness, organization, reader):
    await act_as(harness, organization, reader)
    for fields in ({"max_in_flight": 10_000}, {"timeout_seconds": 300}, {"url": "http://example.com:22/"}):
        reply = await harness.send("POST", "/v1/endpoints", {"url": "https://example.com/", **fields})
        assert (reply.status, "RELAY_" in str(reply.json())) == (422, False), fields
