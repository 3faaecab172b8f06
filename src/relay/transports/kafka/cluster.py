"""Remember a Kafka cluster's brokers, outages and quotas.

After a timeout, Relay replaces the endpoint's connector and its connections. This state is separate so that it
survives. The "bootstrap" brokers are those in the endpoint's URL. The "advertised" ones come from the cluster's
metadata. A "lookup" is a request for that metadata.
"""

from collections.abc import Sequence
from typing import NamedTuple

from relay.transports.kafka.url import Broker

OUTAGE_GAP_SECONDS = 60.0
"""A partition that has not failed for this long is assumed to work again. A success also counts for this long."""

MAX_REMEMBERED_BROKERS = 16
"""The limit on advertised brokers. A lookup may have to try all of them before it reaches a bootstrap broker."""


class _Outage(NamedTuple):
    started_at: float
    last_failed_at: float


class Cluster:
    """One process's knowledge of an endpoint's cluster. Times are monotonic seconds."""

    def __init__(self, bootstrap: Sequence[Broker]) -> None:
        self.brokers = list(bootstrap)
        """The brokers to ask for metadata, in order."""
        self.throttled_until: dict[Broker, float] = {}
        self.has_confirmed = False
        """Whether the cluster has ever confirmed one of this process's records."""
        self._bootstrap = bootstrap
        self._id: str | None = None
        self._outages: dict[int, _Outage] = {}  # By partition.
        self._confirmed_at: dict[int, float] = {}  # Each partition's latest success, unless it has failed since.

    def is_foreign(self, broker: Broker, cluster_id: str | None) -> bool:
        """Return whether an advertised broker's address now belongs to another cluster.

        A bootstrap broker is never foreign, because the endpoint's URL decides which cluster is the right one.
        """
        return broker not in self._bootstrap and cluster_id != self._id

    def learn(self, source: Broker, cluster_id: str | None, advertised: Sequence[Broker]) -> None:
        """Store the brokers that `source` advertised, ahead of the bootstrap brokers.

        The list is rotated to start after `source`, so that the next lookup asks another broker. That matters because
        a broker that is cut off from its cluster has stale metadata.
        """
        start = advertised.index(source) + 1 if source in advertised else 0
        bootstrap = [broker for broker in self.brokers if broker in self._bootstrap]
        rotated = [*advertised[start:], *advertised[:start]][:MAX_REMEMBERED_BROKERS]
        self.brokers = list(dict.fromkeys((*rotated, *bootstrap)))
        self.throttled_until = {broker: until for broker, until in self.throttled_until.items() if broker in advertised}
        self._id = cluster_id

    def ask_last(self, broker: Broker) -> None:
        """Move a broker to the end of the list."""
        self.brokers.sort(key=lambda other: other == broker)

    def record_success(self, partition: int, now: float) -> None:
        self.has_confirmed = True
        self._confirmed_at[partition] = now
        self._outages.pop(partition, None)

    def record_failure(self, partition: int, now: float) -> float:
        """Return for how many seconds the partition has been failing."""
        started_at = self._outages[partition].started_at if self.is_failing(partition, now) else now
        self._outages[partition] = _Outage(started_at, now)
        self._confirmed_at.pop(partition, None)
        return now - started_at

    def has_working_partition(self, now: float) -> bool:
        return any(now - confirmed_at < OUTAGE_GAP_SECONDS for confirmed_at in self._confirmed_at.values())

    def is_failing(self, partition: int, now: float) -> bool:
        outage = self._outages.get(partition)
        return outage is not None and now - outage.last_failed_at < OUTAGE_GAP_SECONDS
