"""The `hmac` object, which describes a signature that a source verifies or that an endpoint sends."""

from typing import Any

from pydantic import Field

from relay.domain.vendors.option_fields import ENDPOINT_HMAC_FIELDS
from relay.domain.vendors.signatures.keys import KEY_ENCODINGS
from relay.domain.vendors.signatures.schemes import ALGORITHMS, ENCODINGS, TOLERANCES
from relay.services.fields import Text, request_config
from relay.services.request_model import RequestModel

# The fields that only an endpoint has, or for which it has its own choices.
_ENDPOINT_FIELDS: dict[str, Any] = {
    field.name: Field(None, description=field.help, json_schema_extra={"enum": [*field.choices]})
    for field in ENDPOINT_HMAC_FIELDS
}


class SourceHmac(RequestModel):
    """How a source with the provider `hmac` signs its requests."""

    model_config = request_config({"header": "X-Signature", "prefix": "sha256="})

    header: Text = Field(description="The header that holds the signature.")
    algorithm: Text | None = Field(None, description="Defaults to `sha256`.", json_schema_extra={"enum": [*ALGORITHMS]})
    encoding: Text | None = Field(None, description="Defaults to `hex`.", json_schema_extra={"enum": [*ENCODINGS]})
    prefix: Text | None = Field(None, description="The text before the signature, such as `sha256=`.")
    signed_text: Text | None = Field(
        None, description="A template of `{body}`, `{timestamp}`, `{url}` and `{header:NAME}`. Defaults to `{body}`."
    )
    timestamp_header: Text | None = Field(None, description="The header that holds `{timestamp}`.")
    timestamp_prefix: Text | None = Field(
        None, description="The text before `{timestamp}` if it is in the signature's header, such as `t=`."
    )
    tolerance: Text | None = Field(
        None,
        description="The greatest age of `{timestamp}`. Defaults to `5m`.",
        json_schema_extra={"enum": [*TOLERANCES]},
    )
    separator: Text | None = Field(
        None, description="The text between the header's items. Defaults to any comma, semicolon or space."
    )
    key_encoding: Text | None = Field(
        None,
        description="How the secret encodes the key. Defaults to `text`.",
        json_schema_extra={"enum": [*KEY_ENCODINGS]},
    )


class EndpointHmac(SourceHmac):
    """Your own signature format. It has a source's fields, and three that only a sender needs."""

    algorithm: Text | None = _ENDPOINT_FIELDS["algorithm"]
    encoding: Text | None = _ENDPOINT_FIELDS["encoding"]
    timestamp_format: Text | None = _ENDPOINT_FIELDS["timestamp_format"]
    timestamp_header_format: Text | None = _ENDPOINT_FIELDS["timestamp_header_format"]
    rotation: Text | None = _ENDPOINT_FIELDS["rotation"]
