"""The retry settings in the environment determine the attempts that an endpoint receives."""

import pytest

from tests.support.installation import add_endpoint, eventually
from tests.support.producer import Producer, numbered_events
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

pytestmark = pytest.mark.slow

DEADLINE = 60.0


async def test_retry_settings_apply_unless_the_endpoint_overrides_them(
    gateways_only: SharedRelay, receiver: Receiver
) -> None:
    gateway = gateways_only.gateway
    gateways_only.installation.dispatcher(
        retry_max_attempts="3", retry_base_secs="0.4", retry_max_secs="0.8", retry_window_secs="600", retry_jitter="0"
    )
    add_endpoint(gateway, receiver.url("/always500/plain"), name="plain")
    add_endpoint(gateway, receiver.url("/always500/own"), name="own", retry={"max_attempts": 2})
    await Producer([gateway.url]).post(numbered_events(1, prefix="retried"), DEADLINE)

    async def both_dead() -> bool:
        return bool(await gateways_only.value("select count(*) = 2 from deliveries where status = 'dead'"))

    await eventually(both_dead, DEADLINE, "both deliveries have exhausted their attempts")
    attempts = await gateways_only.fetch(
        "select e.name, a.at from all_attempts a join deliveries d on d.id = a.delivery_id"
        " join endpoints e on e.id = d.endpoint_id order by a.at"
    )
    plain = [row["at"] for row in attempts if row["name"] == "plain"]
    own = [row["at"] for row in attempts if row["name"] == "own"]
    assert (len(plain), len(own)) == (3, 2)
    for gap, planned in ((plain[1] - plain[0], 0.4), (plain[2] - plain[1], 0.8), (own[1] - own[0], 0.4)):
        assert gap.total_seconds() >= planned
    reasons = await gateways_only.fetch("select distinct dead_reason::text from deliveries")
    assert [row["dead_reason"] for row in reasons] == ["exhausted"]
