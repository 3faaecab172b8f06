"""Request and response models for transformations."""

from typing import Annotated, Any

from pydantic import AfterValidator, Field, StrictBool, field_validator, model_validator

from relay.domain.egress.masking import MASK
from relay.domain.endpoints.config import Transformation
from relay.domain.transformations.script import MAX_CODE_LENGTH, FailureKind
from relay.services.fields import Text, reject_null, request_config, without_nul
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel

MAX_VARIABLES = 100
MAX_VARIABLE_CHARACTERS = 16_384

_CODE = "function handler(webhook) { delete webhook.payload.email; return webhook; }"

_Name = Annotated[Text, Field(min_length=1, max_length=256), AfterValidator(without_nul)]
Code = Annotated[Text, Field(min_length=1, max_length=MAX_CODE_LENGTH), AfterValidator(without_nul)]
Variables = Annotated[dict[_Name, Text], Field(max_length=MAX_VARIABLES)]


class TransformationGiven(RequestModel):
    """A script that reshapes each event before it is signed and sent. Omitted fields keep their values."""

    model_config = request_config({"code": _CODE})

    code: Code | None = Field(None, description="JavaScript that declares `handler(webhook)`. A new script needs it.")
    variables: Variables | None = Field(
        None, description="The values of `webhook.env`, which are stored encrypted. `***` keeps a stored value."
    )
    enabled: StrictBool | None = Field(None, description="If false, events are sent unchanged. Initially true.")
    revision: int | None = Field(None, description="Ignored, so that you can send a response back.")

    _not_null = field_validator("*", mode="before")(reject_null)


class TransformationShown(ResponseModel):
    """An endpoint's script."""

    code: str | None = Field(description="Null for a customer that does not own the script.", examples=[_CODE])
    variables: dict[str, str] = Field(description="Values appear as `***` unless your key has the `admin` scope.")
    enabled: bool
    revision: int = Field(description="Increases when the code or the variables change.", examples=[1])

    @classmethod
    def of(cls, transformation: Transformation, *, with_values: bool) -> TransformationShown:
        script = transformation.script
        return cls(
            code=script.code or None,
            variables=dict(script.variables) if with_values else dict.fromkeys(script.variables, MASK),
            enabled=transformation.enabled,
            revision=transformation.revision,
        )


class TransformationToTest(RequestModel):
    """A script, and either a stored event or a sample to run it on."""

    model_config = request_config(
        {"transformation": {"code": _CODE}, "type": "invoice.paid", "payload": {"id": 1042, "email": "a@example.com"}}
    )

    transformation: TransformationGiven | None = Field(None, description="Unsaved changes to the endpoint's script.")
    receipt_id: Text | None = Field(None, description="The receipt of a stored event.")
    type: _Name | None = Field(None, description="The sample's event type.")
    payload: Any = Field(None, description="The sample's payload, as any JSON value.")

    @model_validator(mode="after")
    def _one_event(self) -> TransformationToTest:
        has_type, has_payload = self.type is not None, "payload" in self.model_fields_set
        is_sample = self.receipt_id is None and has_type and has_payload
        is_stored = self.receipt_id is not None and not has_type and not has_payload
        if not (is_sample or is_stored):
            raise ValueError("Set either receipt_id, or both type and payload")
        return self


class TransformationError(ResponseModel):
    """The reason that a script failed."""

    kind: FailureKind
    message: str = Field(examples=["TypeError: cannot read property 'name' of undefined"])
    line: int | None


class RequestPreview(ResponseModel):
    """The request that a first attempt would send, with its secrets masked."""

    method: str = Field(
        description="`PUBLISH` for a queue or bucket. The headers are then its attributes.", examples=["POST"]
    )
    url: str = Field(examples=["https://ledger.example.com/hooks/relay"])
    headers: dict[str, str] = Field(
        description="`traceparent` is omitted. A sample has placeholders for its IDs.",
        examples=[{"Content-Type": "application/json", "Relay-Signature": "v1=***"}],
    )
    body: str = Field(description="Variables that look like a credential are masked.", examples=['{"id":1042}'])


class TransformationTested(ResponseModel):
    """A script's output and its request. `request`, `method`, `url` and `body` are null if nothing would be sent."""

    request: RequestPreview | None = Field(
        None, description="What the endpoint would receive. Also null if Relay cannot decrypt the endpoint's secrets."
    )
    method: str | None = Field(examples=["POST"])
    url: str | None = Field(examples=["https://ledger.example.com/hooks/relay"])
    headers: dict[str, str] = Field(description="Only the headers that the script set.")
    body: str | None = Field(examples=['{"id":1042}'])
    canceled: bool
    logs: list[str] = Field(description="The output of `console.log`.", examples=[[]])
    warnings: list[str] = Field(
        default_factory=list,
        description="Likely mistakes, and formats that Relay replaced with plainer ones.",
        examples=[[]],
    )
    error: TransformationError | None
