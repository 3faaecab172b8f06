"""Request and response models for rotating an endpoint's secret."""

from typing import Annotated

from pydantic import Field, SecretStr, field_validator

from relay.services.fields import EndpointText, Timestamp, reject_null, request_config
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel

_MAX_OVERLAP_SECONDS = 90 * 86_400.0

PUBLIC_KEY_HELP = "The `whpk_` key that verifies Ed25519 signatures. Null if the endpoint has an HMAC secret."
SECRET_HELP = "The signing secret. For Ed25519, this repeats `public_key`: the private key is never returned."  # noqa: S105 - help text


class SecretGiven(RequestModel):
    """The new secret. If you omit it, Relay generates one. A chat endpoint requires its new token."""

    model_config = request_config({})

    secret: SecretStr | None = Field(None, description="Your own signing secret, or a chat's bot or webhook token.")
    overlap_seconds: Annotated[float, Field(strict=True, ge=0, le=_MAX_OVERLAP_SECONDS)] | None = Field(
        default=None,
        description="How long the old secret stays in use. Defaults to `RELAY_SECRET_OVERLAP_SECS` (one day).",
    )

    _not_null = field_validator("secret", mode="before")(reject_null)


class SecretRotated(ResponseModel):
    """The new secret. Requests are also signed with the previous secret until it expires. For a chat
    endpoint, the new token replaces the old one immediately.
    """

    id: EndpointText
    secret: str = Field(description=SECRET_HELP, examples=["whsec_C2FVsBQI..."])
    public_key: str | None = Field(description=PUBLIC_KEY_HELP)
    previous_secret_expires_at: Timestamp | None = Field(examples=["2026-12-01T09:05:00.120Z"])
    warnings: list[str] = Field(
        description="Which secret signs, if `hmac` has one signature, and any change to `source` or `sign_as_vendor`.",
        examples=[[]],
    )
