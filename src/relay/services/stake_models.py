"""The API's form of a stake."""

from pydantic import Field

from relay.services.response_model import ResponseModel
from relay.wording.stakes import Stake


class StakeShown(ResponseModel):
    """One effect of an operation."""

    code: str = Field(description="The kind of effect. Expect new values.", examples=["failed"])
    text: str = Field(examples=["3 waiting events will never be sent."])
    count: int = Field(description="The number of events, requests or other things affected, or 0.", examples=[3])
    is_exact: bool = Field(description="False if Relay stopped counting, so that there may be more.")
    is_warning: bool = Field(description="Whether it loses, exposes or breaks something.")
    is_loss: bool = Field(description="Whether the counted events, requests or payloads are lost.")
    version: str = Field(description="For `destroyed`, pass it to the deletion as `kept_version`.", examples=[""])

    @classmethod
    def of(cls, stake: Stake) -> StakeShown:
        return cls(
            code=stake.code,
            text=stake.text,
            count=stake.count.number,
            is_exact=stake.count.is_exact,
            is_warning=stake.is_warning,
            is_loss=stake.is_loss,
            version=stake.version,
        )
