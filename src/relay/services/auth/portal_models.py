"""Request and response models for an organization's portal settings."""

from dataclasses import asdict, replace
from typing import Annotated

from pydantic import AfterValidator, Field

from relay.domain.auth.portal import (
    PortalSettings,
    check_color,
    check_home_url,
    check_logo,
    check_origin,
)
from relay.services.fields import Text, request_config, without_duplicates, without_nul
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.transports.registry import PORTAL_TRANSPORTS

MAX_FRAME_ANCESTORS = 20
MAX_NAME_LENGTH = 100

Origins = Annotated[
    list[Annotated[Text, AfterValidator(check_origin)]],
    Field(max_length=MAX_FRAME_ANCESTORS),
    AfterValidator(without_duplicates),
]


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
        nullable=("frame_ancestors", "name", "logo", "color", "transports", "home_url"),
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
    home_url: Annotated[Text, AfterValidator(check_home_url)] | None = Field(
        None,
        description="The HTTPS URL of your product's webhook page. Customers' emails and signed-out pages link to it.",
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
    home_url: str | None

    @classmethod
    def of(cls, settings: PortalSettings) -> PortalShown:
        return cls(**asdict(settings))
