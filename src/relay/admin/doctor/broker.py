"""Check the broker, if one is configured, without writing to it or creating a consumer."""

from __future__ import annotations

from relay import broker as transport
from relay.admin.doctor.findings import Findings, bounded, fault, ok, warning
from relay.app.wiring.broker import broker_address
from relay.broker import Address, BrokerUnavailable
from relay.settings import Settings, SettingsError
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.queue.deliveries import Queue

MOST_COMPARED = 200
"""The maximum number of messages to scan for another installation's deliveries."""

_LATE = "Check the server, the Sentinels and the network. Dispatchers poll for deliveries in the meantime."


async def examine_broker(settings: Settings) -> Findings:
    """Check that the broker responds, is recent enough, accepts writes and does not evict keys.

    The `settings` check reports an invalid URL.
    """
    try:
        address = broker_address(settings)
    except SettingsError:
        return ()
    return () if address is None else await bounded("broker", _examine(address), _LATE)


async def examine_strangers(settings: Settings, database: Database) -> Findings:
    """Warn if the stream contains deliveries that are not in this database. `diagnose_broker` reports an outage."""
    try:
        address = broker_address(settings)
    except SettingsError:
        return ()
    return () if address is None else await bounded("broker", _compare(address, database), _LATE)


async def _compare(address: Address, database: Database) -> Findings:
    broker = transport.RedisStreams(address, consumer="doctor", emit=lambda _: None)
    try:
        held = {delivery for message in await broker.held(MOST_COMPARED) for delivery in message.deliveries}
        strangers = await Queue(database, database).strangers(list(held)) if held else []
    except (BrokerUnavailable, StoreUnavailable):
        return ()
    finally:
        await broker.close()
    if not strangers:
        return ()
    what = f"{len(strangers)} of {len(held)} deliveries in {address.shown} are not in this database"
    why = "Another installation uses the same stream, which delays the deliveries of both"
    return (warning("broker", f"{what}. {why}. Give each its own Redis database (/1) or stream (?stream=NAME)."),)


async def _examine(address: Address) -> Findings:
    broker = transport.RedisStreams(address, consumer="doctor", emit=lambda _: None)
    try:
        facts = await broker.facts()
        standing = await broker.standing()
    except BrokerUnavailable as trouble:
        return (fault("broker", f"{str(trouble).rstrip('.')}. Dispatchers poll for deliveries in the meantime."),)
    finally:
        await broker.close()
    if facts.is_replica:
        where = f"{facts.server} at {address.shown}"
        return (fault("broker", f"{where} is a read-only replica. Set RELAY_BROKER_URL to the primary."),)
    if facts.memory_bound and facts.eviction != "noeviction":
        lost = f"{facts.server} at {address.shown} may evict keys ({facts.eviction})"
        return (warning("broker", f"{lost}. Set `maxmemory-policy noeviction` to avoid losing messages."),)
    held = f"{standing.unread} unread and {standing.pending} pending messages"
    return (ok("broker", f"{facts.server} at {address.shown}: {held}"),)
