"""The outcomes of claiming a key that another request has used."""

from dataclasses import dataclass

from relay.store.db.errors import StoreBusy


@dataclass(frozen=True, slots=True)
class StoredResponse:
    """The response that is replayed for repeats of a request."""

    status: int
    body: bytes


class RequestInProgress(StoreBusy):
    """A request with the same idempotency key is still running."""
