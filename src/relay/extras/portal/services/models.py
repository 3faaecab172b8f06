"""Request and response models for portal sessions."""

from typing import Annotated

from pydantic import AfterValidator, Field

from relay.domain.auth.portal import (
    DEFAULT_SESSION_SECONDS,
    MAX_SESSION_SECONDS,
    MAX_USER_LENGTH,
    check_user,
)
from relay.services.fields import Text, Timestamp, request_config
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel

Actor = Annotated[Text, Field(min_length=1, max_length=MAX_USER_LENGTH), AfterValidator(check_user)]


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
