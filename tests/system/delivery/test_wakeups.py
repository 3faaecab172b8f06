"""An idle dispatcher is woken by a new event, and finds the event by polling if the wake-up is lost.

`make bench ONLY=idle` measures what an idle installation costs.
"""

from collections.abc import Mapping

import pytest

from relay.store.db.database import Database
from relay.store.journal.append import Journal, Versions
from tests.store.harness import event
from tests.support.installation import Installation, add_endpoint
from tests.support.producer import numbered_events, post_until_accepted
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

DEADLINE = 45.0
RARE_POLL_SECONDS = 60
FRESH_EVENTS = 3


async def test_new_event_wakes_an_idle_dispatcher(
    installation: Installation, receiver: Receiver, transport: Mapping[str, str]
) -> None:
    """Polls are further apart than the deadline, so they cannot deliver several events one after another."""
    installation.environment |= transport
    gateway, dispatcher = installation.gateway(), installation.dispatcher(poll_secs=str(RARE_POLL_SECONDS))
    add_endpoint(gateway, receiver.url())
    assert dispatcher.started
    for count, fresh in enumerate(numbered_events(FRESH_EVENTS), start=1):
        await post_until_accepted(gateway.url, fresh, DEADLINE)
        await installation.wait_until_delivered(count, DEADLINE)


async def test_polling_delivers_an_event_whose_wakeup_was_lost(
    installation: Installation, receiver: Receiver, transport: Mapping[str, str]
) -> None:
    """The event is stored without a wake-up, as if its gateway had crashed, and no traffic follows."""
    installation.environment |= transport
    gateway = installation.gateway()
    installation.dispatcher(poll_secs="0.5")
    endpoint = add_endpoint(gateway, receiver.url())
    owner = await installation.value("select id from endpoints")
    assert owner.hex in endpoint["id"]
    rules, credentials, schemas = (await installation.fetch("select rules, credentials, schemas from versions"))[0]
    assert installation.dsn is not None
    database = await Database.connect(installation.dsn, name="relay-tests", size=1)
    try:
        journal = Journal(database, key_retention_seconds=60)
        await journal.append(Versions(rules, credentials, schemas), [event(to=[owner])])
    finally:
        await database.close()
    await receiver.wait_for_async(1, DEADLINE)
    await installation.wait_until_delivered(1, DEADLINE)
