"""Find and update the endpoints of one organization's customers through the ordinary API.

Each update reads its endpoint again, tests the conditions again, and writes with `If-Match`. It therefore never
overwrites a concurrent edit, and repeating it is safe even if a response was lost.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from http import HTTPStatus
from typing import Any, Literal, NamedTuple, TypeVar
from urllib.parse import quote, urlencode

from relay.api_client import PAGE_SIZE, ApiClient, ApiError, NoResponse
from relay.cli.api.lookup import ENDPOINTS
from relay.cli.input.endpoint_edit import EndpointEdit
from relay.cli.output.uids import customer_label
from relay.command_errors import WRONG_USAGE, CommandFailed
from relay.domain.auth.references import ALL_TENANTS
from relay.domain.endpoints.flow import Producer, Subscriber
from relay.domain.endpoints.pinning import can_pin
from relay.domain.endpoints.selection import Condition, is_same, matches
from relay.domain.events.routing import ALL

T = TypeVar("T")

Outcome = Literal["updated", "unchanged", "skipped"]

_RETRY_DELAYS = (0.1, 0.5, 1, 2, 4, *[8] * 14)
"""These add up to two minutes, which outlasts a restart or a failover."""

_MAX_RETRY_AFTER_SECONDS = 60
_TEMPORARY_STATUSES = (429, 502, 503, 504)
_CONFLICT_ATTEMPTS = 5


class Target(NamedTuple):
    """An endpoint to update. Only this much of each one stays in memory."""

    id: str
    tenant: str
    name: str

    @property
    def path(self) -> str:
        return f"{ENDPOINTS}/{self.id}"

    def __str__(self) -> str:
        return f"{self.name} ({self.id} in {customer_label(self.tenant)})"


def find_organization(relay: ApiClient) -> str:
    """Return the ID of the organization that the command acts as. Raise `CommandFailed` if that is not certain."""

    def visible(kind: str) -> list[dict[str, Any]]:
        return list(relay.call("GET", f"/v1/tenants?kind={kind}&limit=2")["data"])

    if selected := relay.http.headers.get("relay-tenant"):
        found = [relay.call("GET", f"/v1/tenants/{quote(selected, safe='')}")]
    else:
        found = visible("organization") + visible("standard")  # An operator sees all, and could belong to any.
    if [each.get("kind") for each in found] != ["organization"]:
        raise CommandFailed(
            "--all covers one organization's customers. Use the organization's key without selecting a customer, or "
            "name the organization with --tenant.",
            WRONG_USAGE,
        )
    return str(found[0]["id"])


@dataclass(frozen=True, slots=True)
class BulkUpdate:
    """One change to many endpoints. `note` reports a wait for the server."""

    relay: ApiClient
    organization: str
    conditions: Sequence[Condition]
    edit: EndpointEdit
    note: Callable[[str], None]
    retry_delays: Sequence[float] = _RETRY_DELAYS

    def customers_endpoints(self) -> Iterator[dict[str, Any]]:
        query = {"tenant": ALL_TENANTS, "limit": PAGE_SIZE}
        while True:
            self.relay.act_in(self.organization)  # Otherwise, an operator would list every tenant.
            page = self._retrying(partial(self.relay.call, "GET", f"{ENDPOINTS}?{urlencode(query)}"))
            yield from (each for each in page["data"] if each["tenant"] != self.organization)
            if not page["next_cursor"]:
                return
            query["cursor"] = page["next_cursor"]

    def can_pin(self, endpoint: Mapping[str, Any]) -> bool:
        """Return whether the endpoint wants events that can have channels."""
        subscriber = Subscriber(
            endpoint["name"], endpoint.get("source"), endpoint["event_types"], endpoint.get("filter")
        )
        if subscriber == Subscriber(subscriber.name, event_types=[ALL]):
            return True  # This saves a request for most customers.
        self.relay.act_in(endpoint["tenant"])
        try:
            sources = self._retrying(lambda: list(self.relay.pages("/v1/sources")))
        except ApiError:
            if self._is_deleted(endpoint["tenant"]):
                return True  # The update reports it as skipped.
            raise
        return can_pin(
            subscriber, [Producer(each["name"], each.get("type_prefix") or each.get("provider")) for each in sources]
        )

    def changed_fields(self, endpoint: Mapping[str, Any]) -> list[str]:
        """Return the fields in which the endpoint differs from the requested values."""
        changed = []
        for name, value in self.edit.body_for(lambda: endpoint).items():
            old, new = endpoint.get(name), value
            if name == "hmac" and new:
                new = {part: each for part, each in new.items() if each is not None}
            elif name == "transformation" and old and new:
                new = old | new
            if not is_same(name, old, new):
                changed.append(name)
        return changed

    def update(self, target: Target) -> tuple[Outcome, list[str]]:
        """Update one endpoint, and return the outcome with any new warnings.

        Raise `ApiError` if Relay rejects this change, or another `CommandFailed` if no other update can succeed.
        """
        self.relay.act_in(target.tenant)
        conflicts = 0
        while True:
            try:
                return self._retrying(partial(self._update_once, target))
            except ApiError as error:
                if error.is_not_found or (error.status == HTTPStatus.FORBIDDEN and self._is_deleted(target.tenant)):
                    return "skipped", []
                conflicts += 1
                if error.status != HTTPStatus.PRECONDITION_FAILED or conflicts == _CONFLICT_ATTEMPTS:
                    raise

    def _is_deleted(self, customer: str) -> bool:
        """Check for a deleted customer, in which an operator gets 403 instead of 404."""
        self.relay.act_in(self.organization)
        return self._retrying(partial(self.relay.find, f"/v1/tenants/{customer}")) is None

    def _update_once(self, target: Target) -> tuple[Outcome, list[str]]:
        response = self.relay.send("GET", target.path, content=b"", headers={})
        before = response.json()
        if not self.changed_fields(before):
            return "unchanged", []
        if not matches(before, self.conditions):
            return "skipped", []
        if "etag" not in response.headers:
            raise CommandFailed("The response has no ETag, which --all needs. Let your proxy forward that header.")
        # A proxy that compresses a response marks its ETag as weak.
        headers = {"content-type": "application/json", "if-match": response.headers["etag"].removeprefix("W/")}
        body = json.dumps(self.edit.body_for(lambda: before)).encode()
        after = self.relay.send("PATCH", target.path, content=body, headers=headers).json()
        return "updated", [each for each in after.get("warnings", ()) if each not in before.get("warnings", ())]

    def _retrying(self, request: Callable[[], T]) -> T:
        delays = enumerate(self.retry_delays)
        while True:
            try:
                return request()
            except (ApiError, NoResponse) as error:
                if isinstance(error, ApiError) and error.status not in _TEMPORARY_STATUSES:
                    if _affects_every_endpoint(error):
                        raise CommandFailed(str(error)) from error
                    raise
                if (retry := next(delays, None)) is None:
                    raise CommandFailed(str(error)) from error
                if retry[0] == 0:
                    self.note(f"Waiting to retry: {error}")
                asked = error.retry_after_seconds if isinstance(error, ApiError) else 0
                time.sleep(max(retry[1], min(asked, _MAX_RETRY_AFTER_SECONDS)))


def _affects_every_endpoint(error: ApiError) -> bool:
    problem = error.problem or {}
    is_denied = error.status == HTTPStatus.UNAUTHORIZED or problem.get("scope") == "admin"
    return is_denied or problem.get("code") == "upgrade_in_progress"
