"""Check the broker, if one is configured, without writing to it or creating a consumer."""

from relay import broker as transport
from relay.app.wiring.broker import broker_address
from relay.broker import BrokerAddress, BrokerUnavailable
from relay.operations.doctor.findings import Findings, failure, ok, warning, with_timeout
from relay.settings import Settings, SettingsError
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.queue.deliveries import Queue

MAX_MESSAGES_COMPARED = 200
"""The maximum number of broker messages to inspect when checking whether another Relay installation shares the stream.
"""

_TIMEOUT_ADVICE = "Check the server, the Sentinels and the network. Dispatchers poll for deliveries in the meantime."


async def diagnose_broker(settings: Settings) -> Findings:
    """Check that the broker responds, runs a supported version, accepts writes and does not evict keys.

    An invalid broker URL is reported by the `settings` check instead.
    """
    try:
        address = broker_address(settings)
    except SettingsError:
        return ()
    return () if address is None else await with_timeout("broker", _diagnose(address), _TIMEOUT_ADVICE)


async def diagnose_shared_stream(settings: Settings, database: Database) -> Findings:
    """Warn if another Relay installation appears to share the broker's stream."""
    try:
        address = broker_address(settings)
    except SettingsError:
        return ()
    if address is None:
        return ()
    return await with_timeout("broker", _find_foreign_deliveries(address, database), _TIMEOUT_ADVICE)


async def _find_foreign_deliveries(address: BrokerAddress, database: Database) -> Findings:
    broker = transport.RedisStreams(address, consumer="doctor", emit=lambda _: None)
    try:
        messages = await broker.peek(MAX_MESSAGES_COMPARED)
        deliveries = {delivery for message in messages for delivery in message.deliveries}
        foreign = await Queue(database, database).unknown_ids(list(deliveries)) if deliveries else []
    except BrokerUnavailable, StoreUnavailable:
        return ()  # Other checks report the outage.
    finally:
        await broker.close()
    if not foreign:
        return ()
    problem = f"{len(foreign)} of {len(deliveries)} deliveries in {address.display_url} are not in this database"
    cause = "Another Relay installation uses the same Redis stream, which delays deliveries for both"
    remedy = "In RELAY_BROKER_URL, give each its own Redis database (/1) or stream (?stream=NAME)."
    return (warning("broker", f"{problem}. {cause}. {remedy}"),)


async def _diagnose(address: BrokerAddress) -> Findings:
    broker = transport.RedisStreams(address, consumer="doctor", emit=lambda _: None)
    try:
        info = await broker.server_info()
        stats = await broker.backlog()
    except BrokerUnavailable as error:
        return (failure("broker", f"{str(error).rstrip('.')}. Dispatchers poll for deliveries in the meantime."),)
    finally:
        await broker.close()
    if info.is_replica:
        server = f"{info.server} at {address.display_url}"
        return (failure("broker", f"{server} is a read-only replica. Set RELAY_BROKER_URL to the primary."),)
    if info.max_memory and info.eviction != "noeviction":
        problem = f"{info.server} at {address.display_url} may evict keys ({info.eviction})"
        return (warning("broker", f"{problem}. Set `maxmemory-policy noeviction` to avoid losing messages."),)
    summary = f"{stats.unread} unread and {stats.pending} pending messages"
    return (ok("broker", f"{info.server} at {address.display_url}: {summary}"),)
