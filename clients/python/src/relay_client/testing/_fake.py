"""The real clients, connected to a gateway in memory."""

from typing import Any

import httpx

from relay_client._client import AsyncRelay, Relay
from relay_client.testing._events import RecordedEvent
from relay_client.testing._gateway import Gateway


class _Recording:
    _gateway: Gateway

    @property
    def events(self) -> list[RecordedEvent]:
        """The accepted events, oldest first."""
        return self._gateway.events

    @property
    def requests(self) -> list[httpx.Request]:
        """Every request, oldest first."""
        return self._gateway.requests

    def respond(self, method: str, path: str, json: object = None, *, status: int = 200) -> None:
        """Set the response to every such request. It replaces the fake's own response, if there is one."""
        self._gateway.responses[method.upper(), path] = (status, json)

    def reset(self) -> None:
        """Forget all events, customers, endpoints, idempotency keys, requests and responses."""
        self._gateway.reset()


class FakeRelay(_Recording, Relay):
    """A `Relay` that records events instead of sending them. It takes the same arguments, but never retries."""

    def __init__(self, url: str = "http://relay.invalid", api_key: str | None = None, **options: Any) -> None:
        self._gateway = Gateway()
        options.update(max_retries=0, http_client=httpx.Client(transport=httpx.MockTransport(self._gateway.handle)))
        super().__init__(url, api_key, **options)


class AsyncFakeRelay(_Recording, AsyncRelay):
    """The asyncio version of `FakeRelay`."""

    def __init__(self, url: str = "http://relay.invalid", api_key: str | None = None, **options: Any) -> None:
        self._gateway = Gateway()
        transport = httpx.MockTransport(self._gateway.handle)
        options.update(max_retries=0, http_client=httpx.AsyncClient(transport=transport))
        super().__init__(url, api_key, **options)
