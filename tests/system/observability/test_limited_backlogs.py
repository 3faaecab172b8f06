"""Every interface explains a backlog that the default rate limit causes, and the command that it shows works."""

import json
import shlex

import pytest

from tests.support.installation import LOOPBACK, api, eventually, free_port
from tests.system.deployment.browsing import submit

EVENTS, DEADLINE = 1000, 90.0


@pytest.mark.slow
async def test_customers_backlog_is_explained_and_the_command_drains_it(installation, receiver):
    binds = {f"RELAY_{name}": f"{LOOPBACK}:{free_port()}" for name in ("BIND", "METRICS_BIND", "TESTKIT_BIND")}
    gateway = installation.gateway(bind=binds["RELAY_BIND"])
    dispatcher = installation.dispatcher(metrics_bind=binds["RELAY_METRICS_BIND"])
    with api(gateway) as client:

        def create(path, tenant=None, **body):
            headers = {"relay-tenant": tenant} if tenant else {}
            return client.post(path, json=body, headers=headers).raise_for_status().json()

        async def notices(**headers):
            return client.get("/v1/signals", headers=headers).raise_for_status().json()["limited_backlogs"]

        for name in ("acct_acme", "acct_rival"):
            create("/v1/tenants", id=name, name=name, kind="organization")
        operator = create("/v1/keys", name="operator", scopes=["operator"])["secret"]
        client.headers["authorization"] = f"Bearer {operator}"
        key, rival = (
            create("/v1/keys", name="admin", scopes=["admin"], tenant=name)["secret"]
            for name in ("acct_acme", "acct_rival")
        )
        client.headers["authorization"] = f"Bearer {key}"
        for uid in ("bakery", "florist"):
            create("/v1/tenants", name=uid, uid=uid)
        endpoint = create("/v1/endpoints", "bakery", name="shop", url=receiver.url())
        for _ in range(EVENTS // 100):
            batch = [{"type": "order.paid", "tenant": "bakery", "payload": {}}] * 100
            client.post("/v1/events/batch", json=batch).raise_for_status()

        (notice,) = await eventually(notices, DEADLINE, "the backlog is explained")
        assert (notice["endpoint_id"], notice["limit"], notice["value"]) == (endpoint["id"], "rate_limit", 10)
        assert await notices(**{"relay-tenant": "bakery"})
        assert not await notices(**{"relay-tenant": "florist"})
        assert not await notices(authorization=f"Bearer {rival}")

        command = notice["command"].partition(" --rate ")[0]
        assert command.endswith(f"--tenant {endpoint['tenant']}")
        assert notice["tenant_uid"] == "bakery"
        (for_operator,) = await notices(authorization=f"Bearer {operator}", **{"relay-tenant": "acct_acme"})
        assert for_operator["tenant_uid"] is None
        command = command.replace(endpoint["tenant"], "bakery")
        submit(client, client.get("/console/sign-in"), "sign-in", key=key)
        for page in ("/console/", f"/console/endpoints/{endpoint['id']}?tenant={notice['tenant']}"):
            assert f"{endpoint['id']}/edit?limits=suggested" in client.get(page).raise_for_status().text
    installation.environment |= {**binds, "RELAY_URL": gateway.url, "RELAY_API_KEY": key}
    top = installation.run("top", "--text", "--every", "0.2").stdout
    assert command in " ".join(top.replace("\\\n", "").split())
    checks = json.loads(installation.run("doctor", "--json").stdout)["checks"]
    (check,) = (each for each in checks if command in each["text"])
    assert (check["level"], "bakery / shop" in check["text"]) == ("warning", True)
    (logged,) = (json.loads(line) for line in dispatcher.log.read_text().splitlines() if "backlog_limited" in line)

    changed = installation.run(*shlex.split(logged["command"])[1:])
    assert changed.returncode == 0, changed.stderr
    assert json.loads(changed.stdout)["rate_per_second"] > 10
    await installation.wait_until_delivered(EVENTS, DEADLINE)
