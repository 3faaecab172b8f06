"""The real 0.13.0 records acks beside this version, and after it. None is lost, or credited to the wrong caller."""

import httpx
import pytest

from tests.support.installation import add_endpoint, api, eventually
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import TIMEOUT_SECONDS, from_release, retry_503, run_migrate

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation


def call(gateway, method, path, key=None, /, **body):
    headers = {} if key is None else {"authorization": f"Bearer {key}"}
    with api(gateway) as client:
        return retry_503(lambda: client.request(method, path, json=body or None, headers=headers)).json()


@from_release("0.13.0")
async def test_each_ack_keeps_its_caller_across_an_upgrade_and_a_rollback(old, installation, receiver):
    old_gateway, _ = installation.services
    add_endpoint(old_gateway, receiver.url("/ok/plain"), name="plain")
    ledger = add_endpoint(old_gateway, receiver.url("/ok/ledger"), name="ledger", ack="explicit")["id"]
    admin = call(old_gateway, "POST", "/v1/keys", name="ops", scopes=["admin"])["secret"]
    old_key = call(old_gateway, "POST", "/v1/keys", admin, name="old", scopes=["ingest"])["secret"]

    async def publish(gateway):
        receipt = call(gateway, "POST", "/v1/events", admin, type="invoice.paid")["receipt_id"]

        async def is_sent():
            deliveries = call(gateway, "GET", f"/v1/receipts/{receipt}", admin)["deliveries"]
            return all(each["state"] == "delivered" or each["waiting_for"] == "ack" for each in deliveries)

        await eventually(is_sent, TIMEOUT_SECONDS, "both endpoints have the event")
        return receipt

    def ack(gateway, receipt, key):
        assert call(gateway, "POST", f"/v1/receipts/{receipt}/acks", key, consumer="ledger")["state"] == "closed"
        return receipt

    before = ack(old_gateway, await publish(old_gateway), old_key)
    waiting = await publish(old_gateway)

    run_migrate(installation)
    gateway = installation.gateway()
    key = call(gateway, "POST", "/v1/keys", admin, name="ledger", scopes=["consume"], endpoint=ledger)["secret"]
    with pytest.raises(httpx.HTTPStatusError, match="403"):
        ack(gateway, waiting, old_key)
    ack(gateway, waiting, key)
    beside = ack(old_gateway, await publish(gateway), old_key)
    resent = ack(gateway, await publish(old_gateway), key)

    assert old_gateway.stop() == 0
    with old.running_in(installation):
        rolled_back = installation.gateway()
    (delivery,) = [
        each["id"]
        for each in call(rolled_back, "GET", f"/v1/receipts/{resent}", admin)["deliveries"]
        if each["consumer"] == "ledger"
    ]
    call(rolled_back, "POST", f"/v1/deliveries/{delivery}/redrive", admin)
    ack(rolled_back, resent, old_key)

    def acks_of(receipt):
        timeline = call(gateway, "GET", f"/v1/receipts/{receipt}", admin)["timeline"]
        return [(each["consumer"], each["acked_via"], each["acked_by"]) for each in timeline if each["what"] == "acked"]

    by_key, unknown = ("ledger", "consumer", "key:ledger"), ("ledger", "unknown", None)
    assert acks_of(before) == [("plain", "unknown", None), unknown]
    assert acks_of(waiting) == [("plain", "unknown", None), by_key]
    assert acks_of(beside) == [("plain", "response", None), unknown]
    assert acks_of(resent) == [("plain", "response", None), by_key, unknown]
