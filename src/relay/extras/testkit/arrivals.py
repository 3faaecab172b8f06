"""Record received requests, and count the requests for each delivery id.

The log is limited in both requests and bytes. When it is full, the oldest requests are dropped and counted, so a reader
can tell whether the log is complete.
"""

import hashlib
from collections import OrderedDict, deque
from collections.abc import Iterable
from dataclasses import dataclass, field

MAX_ARRIVALS = 100_000
MAX_BYTES = 256 * 1024 * 1024
MAX_IDS = 500_000

_ID_HEADERS = (b"relay-delivery-id", b"webhook-id", b"x-github-delivery")
_MAX_ID_LENGTH = 200


@dataclass(frozen=True, slots=True)
class Arrival:
    """One fully received request."""

    number: int
    """A sequence number that starts at 1."""
    at: float
    """The Unix time at which the body was fully received."""
    method: str
    path: str
    query: str
    delivery_id: str | None
    count: int
    """The number of requests with this delivery id so far, or 0 if the request has no id."""
    size: int
    sha256: str
    status: int | None
    """The response status, or None if no response was sent."""
    refusal: str | None
    """The reason that `/verify` rejected the request, if it did."""
    body: bytes | None = field(repr=False)
    """The request body, or None unless the receiver was asked to keep it."""
    header_lines: bytes = field(repr=False)

    @property
    def headers(self) -> tuple[tuple[str, str], ...]:
        """All headers in order, with lowercase names and values decoded as ISO 8859-1."""
        lines = self.header_lines.decode("latin-1").split("\r\n") if self.header_lines else []
        pairs = (line.partition(": ") for line in lines)
        return tuple((name, value) for name, _, value in pairs)

    def header(self, name: str) -> str | None:
        """Return the comma-joined values of the header with this lowercase name, or None."""
        values = [value for known, value in self.headers if known == name]
        return ", ".join(values) if values else None

    @property
    def stored_bytes(self) -> int:
        """The bytes that count toward the log's size limit."""
        return len(self.header_lines) + len(self.query) + len(self.path) + len(self.body or b"")


@dataclass(frozen=True, slots=True)
class IncomingRequest:
    """A request to be recorded. See `Arrival` for the fields."""

    at: float
    method: str
    path: str
    query: str
    headers: Iterable[tuple[bytes, bytes]]
    body: bytes
    status: int | None
    refusal: str | None
    keep_body: bool


def delivery_id_of(headers: Iterable[tuple[bytes, bytes]]) -> str | None:
    """Return the delivery id, or None if there is none. The header that carries it depends on the signature profile."""
    found = {name: value for name, value in headers if name in _ID_HEADERS}
    for name in _ID_HEADERS:
        if 0 < len(found.get(name, b"")) <= _MAX_ID_LENGTH:
            return found[name].decode("latin-1")
    return None


class ArrivalLog:
    """An in-memory log of received requests. It is not thread-safe."""

    def __init__(self, *, keep: int = MAX_ARRIVALS, keep_bytes: int = MAX_BYTES, keep_ids: int = MAX_IDS) -> None:
        self._keep, self._keep_bytes, self._keep_ids = keep, keep_bytes, keep_ids
        self.clear()

    def clear(self) -> None:
        self._kept: deque[Arrival] = deque()
        self._kept_bytes = 0
        self._counts: OrderedDict[str, int] = OrderedDict()
        self._latest: dict[str, Arrival] = {}
        self.total = 0
        self.dropped = 0  # The number of requests that were evicted from the log.
        self.forgotten_ids = 0  # The number of delivery ids whose counts were evicted.
        self.incomplete = 0

    def add(self, incoming: IncomingRequest) -> Arrival:
        """Record a request, and evict the oldest ones if a limit is exceeded."""
        delivery_id = delivery_id_of(incoming.headers)
        self.total += 1
        arrival = Arrival(
            number=self.total,
            at=incoming.at,
            method=incoming.method,
            path=incoming.path,
            query=incoming.query,
            delivery_id=delivery_id,
            count=0 if delivery_id is None else self._count(delivery_id),
            size=len(incoming.body),
            sha256=hashlib.sha256(incoming.body).hexdigest(),
            status=incoming.status,
            refusal=incoming.refusal,
            body=incoming.body if incoming.keep_body else None,
            header_lines=b"\r\n".join([b"%b: %b" % header for header in incoming.headers]),
        )
        self._kept.append(arrival)
        self._kept_bytes += arrival.stored_bytes
        if delivery_id is not None:
            self._latest[delivery_id] = arrival
        while len(self._kept) > self._keep or self._kept_bytes > self._keep_bytes:
            self._evict_oldest()
        return arrival

    def count_incomplete(self) -> None:
        """Count a request whose client disconnected early or whose body was too large."""
        self.incomplete += 1

    def kept(self) -> list[Arrival]:
        """Return a copy of the retained arrivals, oldest first."""
        return list(self._kept)

    def latest(self, delivery_id: str) -> Arrival | None:
        """Return the newest retained arrival with this delivery id."""
        return self._latest.get(delivery_id)

    def count(self, delivery_id: str) -> int:
        """Return the number of requests with this delivery id, or 0 if the id is unknown or was evicted."""
        return self._counts.get(delivery_id, 0)

    def counts(self) -> dict[str, int]:
        """Return a copy of the counts by delivery id, least recently seen first."""
        return dict(self._counts)

    def _count(self, delivery_id: str) -> int:
        count = self._counts.get(delivery_id, 0) + 1
        self._counts[delivery_id] = count
        self._counts.move_to_end(delivery_id)
        if len(self._counts) > self._keep_ids:
            self._counts.popitem(last=False)
            self.forgotten_ids += 1
        return count

    def _evict_oldest(self) -> None:
        oldest = self._kept.popleft()
        self._kept_bytes -= oldest.stored_bytes
        self.dropped += 1
        if oldest.delivery_id is not None and self._latest.get(oldest.delivery_id) is oldest:
            del self._latest[oldest.delivery_id]
