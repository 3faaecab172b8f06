"""Request and response models for portal sessions and portal settings."""

from __future__ import annotations

from dataclasses import asdict, replace
from typing import Annotated

from pydantic import AfterValidator, Field

from relay.domain.auth.portal import (
    DEFAULT_SESSION_SECONDS,
    MAX_SESSION_SECONDS,
    MAX_USER_LENGTH,
    PortalSettings,
    check_color,
    check_logo,
    check_origin,
    check_user,
)
from relay.services.fields import Text, Timestamp, request_config, without_duplicates, without_nul
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.transports.registry import PORTAL_TRANSPORTS

MAX_FRAME_ANCESTORS = 20
MAX_NAME_LENGTH = 100

Actor = Annotated[Text, Field(min_length=1, max_length=MAX_USER_LENGTH), AfterValidator(check_user)]
Origins = Annotated[
    list[Annotated[Text, AfterValidator(check_origin)]],
    Field(max_length=MAX_FRAME_ANCESTORS),
    AfterValidator(without_duplicates),
]


class PortalSessionNew(RequestModel):
    """The parameters for creating a portal session."""

    model_config = request_config({"expires_in_seconds": 900}, nullable=("actor",))

    expires_in_seconds: Annotated[int, Field(strict=True, ge=1, le=MAX_SESSION_SECONDS)] = Field(
        DEFAULT_SESSION_SECONDS, description="How long the session lasts."
    )
    read_only: Annotated[bool, Field(strict=True)] = Field(
        False, description="Whether to refuse changes and access to signing secrets. The `support` scope must set it."
    )
    actor: Actor | None = Field(None, description="Your ID for the session's user, which the audit log records.")


class PortalSessionCreated(ResponseModel):
    """A new portal session. Its URL and token are not shown again."""

    url: str = Field(
        description="A link that signs the customer in to the portal, once.",
        examples=["https://webhooks.example.com/portal/acct_acme#rlc_Zm9vYmFy..."],
    )
    token: str = Field(description="A bearer token for the customer's part of the API.", examples=["rlp_C2FVsBQI..."])
    expires_at: Timestamp


def _check_transport(name: str) -> str:
    if name not in PORTAL_TRANSPORTS:
        raise ValueError(f"The portal cannot offer this transport. Allowed: {', '.join(PORTAL_TRANSPORTS)}")
    return name


Transports = Annotated[
    list[Annotated[Text, AfterValidator(_check_transport)]], Field(max_length=100), AfterValidator(without_duplicates)
]


class PortalChange(RequestModel):
    """Changes to an organization's portal settings. An omitted setting keeps its value, and null removes it."""

    model_config = request_config(
        {"frame_ancestors": ["https://app.example.com"], "name": "Acme", "color": "#4f46e5"},
        nullable=("frame_ancestors", "name", "logo", "color", "transports"),
    )

    frame_ancestors: Origins | None = Field(None, description="The origins that may embed the portal in an iframe.")
    name: Annotated[Text, Field(min_length=1, max_length=MAX_NAME_LENGTH), AfterValidator(without_nul)] | None = Field(
        None, description="The name in the portal's header."
    )
    logo: Annotated[Text, AfterValidator(check_logo)] | None = Field(
        None, description="A base64 `data:` URL of an image of up to 64 KiB, or an HTTPS URL that the browser loads."
    )
    color: Annotated[Text, AfterValidator(check_color)] | None = Field(
        None, description="The accent color, such as `#4f46e5`."
    )
    transports: Transports | None = Field(
        None, description="The transports that customers can add in the portal, such as `sqs`. HTTP is always allowed."
    )
    transformations: bool = Field(
        False, strict=True, description="Whether customers can write scripts, in the portal or with their own keys."
    )

    def applied_to(self, settings: PortalSettings) -> PortalSettings:
        given = self.model_dump(exclude_unset=True)
        for name in given.keys() & {"frame_ancestors", "transports"}:
            given[name] = tuple(given[name] or ())
        return replace(settings, **given)


class PortalShown(ResponseModel):
    """Who may embed an organization's portal, and how it looks."""

    frame_ancestors: list[str] = Field(examples=[["https://app.example.com"]])
    name: str | None
    logo: str | None
    color: str | None
    transports: list[str] = Field(examples=[[]])
    transformations: bool

    @classmethod
    def of(cls, settings: PortalSettings) -> PortalShown:
        return cls(**asdict(settings))
