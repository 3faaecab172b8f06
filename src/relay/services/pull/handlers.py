"""Describe how a source's handlers get its events, so that `relay listen` can send the same request.

A listener is a running `relay listen`, which forwards copies of events to a developer's machine.
"""

from dataclasses import dataclass
from functools import cached_property
from typing import Any
from uuid import UUID

from pydantic import Field

from relay.domain.endpoints.config import Endpoint
from relay.domain.events.routing import Rule, subscribes
from relay.domain.filters.event import FilterInput
from relay.domain.filters.pattern import stored_filter
from relay.domain.vendors import original
from relay.services.context import Context
from relay.services.response_model import ResponseModel
from relay.services.sources.vendor_signing import Vendor, find_vendor, linked_endpoints
from relay.store.journal.feed import FeedEvent
from relay.store.journal.filtering import accepts
from relay.transports.registry import DRIVERS


class ListenedVendor(ResponseModel):
    """The facts that a listener needs to sign as a vendor with its own secret. They include no credential."""

    source: str = Field(examples=["payments"])
    provider: str = Field(examples=["stripe"])
    options: dict[str, Any] = Field(description="The source's options.", examples=[{}])
    stored_headers: list[list[str]] = Field(description="The vendor's other headers, in a format for `relay listen`.")
    has_public_key: bool = Field(description="Whether only the vendor can compute a signature.", examples=[False])
    can_sign: bool = Field(description="Whether `POST /v1/listen/sign` can sign the event for you.")


@dataclass(frozen=True)
class Handlers:
    """A source's HTTP endpoints, newest first. `vendor` is set if its events are signed as the vendor's."""

    endpoints: list[Endpoint]
    vendor: Vendor | None

    @classmethod
    async def load(cls, ctx: Context, source: str, *, is_selected: bool) -> Handlers:
        """Load a source's handlers. If some sign as the vendor, only those count.

        `is_selected` means that the listener asked for this source. If such a source has no handler yet, the listener
        gets its events signed as the vendor's, as a first handler would.
        """
        endpoints = [
            endpoint
            for endpoint in await linked_endpoints(ctx, source)
            if DRIVERS[endpoint.config.transport].is_webhook
        ]
        signing = [endpoint for endpoint in endpoints if endpoint.config.sign_as_vendor]
        vendor = None
        if signing or (is_selected and not endpoints):
            vendor = await find_vendor(ctx, source)
        return cls(signing or endpoints, vendor)

    @property
    def can_sign(self) -> bool:
        """Whether Relay can sign as the vendor for this caller, who must be allowed to use the source's secret."""
        vendor = self.vendor
        if vendor is None or not vendor.is_controlled:
            return False
        # `has_inherited_scheme`: a customer chose how to sign, but the secret is its organization's.
        return not (vendor.lacks_secret or vendor.has_inherited_scheme)

    @property
    def signs_with_secret(self) -> bool:
        """Whether Relay can sign as the vendor, and uses a shared secret to do so."""
        vendor = self.vendor
        if vendor is None or not self.can_sign:
            return False
        return vendor.options.provider.needs_secret and not vendor.has_public_key

    def endpoint_for(self, event: FeedEvent) -> Endpoint | None:
        """Return the newest handler that subscribes to the event, or else the newest handler."""
        return next(iter(self._subscribed(event) or self.endpoints), None)

    async def skip(self, event: FeedEvent) -> tuple[bool, int]:
        """Return whether the listener should skip the event, and how many filter steps that decision took.

        Skip it if there are handlers and none of them accepts it. If `vendor` is set, also skip an event from
        an application that has or had the source's name.
        """
        if self.vendor is not None and not self.vendor.has_sent(event):
            return True, 0
        content = FilterInput(
            event.event_id,
            event.type,
            event.source,
            event.received_at,
            event.payload,
            content_type=event.content_type,
            forwarded=tuple(event.forwarded),
        )
        for endpoint in self._subscribed(event):
            if await accepts(self._rules[endpoint.id], content):
                return False, content.steps_used
        return bool(self.endpoints), content.steps_used

    @cached_property
    def _rules(self) -> dict[UUID, Rule]:
        """Each handler's rule, so that its filter is compiled only once."""
        rules = {}
        for endpoint in self.endpoints:
            config = endpoint.config
            condition = stored_filter(config.filter or {})
            rules[endpoint.id] = Rule(endpoint.id, config.name, endpoint.tenant, config.event_types, condition)
        return rules

    def show_vendor(self, event: FeedEvent) -> ListenedVendor | None:
        """Describe the vendor for a listener, or return None if the event is not to be signed as a vendor's."""
        if self.vendor is None or not self.vendor.has_sent(event):
            return None
        return ListenedVendor(
            source=self.vendor.name,
            provider=self.vendor.options.provider.name,
            options=self.vendor.options.to_json(),
            stored_headers=[list(header) for header in original.without_signatures(event.from_vendor)],
            has_public_key=self.vendor.has_public_key,
            can_sign=self.can_sign,
        )

    def _subscribed(self, event: FeedEvent) -> list[Endpoint]:
        return [
            endpoint for endpoint in self.endpoints if subscribes(endpoint.config.event_types, event.type, event.source)
        ]
