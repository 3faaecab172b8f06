"""Request and response models for payload filters."""

from typing import Annotated, Any

from pydantic import AfterValidator, Field, ValidationError
from pydantic_core import InitErrorDetails

from relay.domain.filters.pattern import MAX_BYTES, InvalidFilter, check_filter
from relay.services.fields import ReceiptText, Timestamp, request_config
from relay.services.request_model import RequestModel, could_fit_in
from relay.services.response_model import ResponseModel

FILTER_HELP = (
    'A JSON pattern that events must match, such as `{"data": {"amount": {"$gte": 100}}}`, where `data` is the '
    "payload. Null or `{}` matches every event."
)

WARNINGS_HELP = "Mistakes that Relay accepts, such as a filter with an unreadable time. Usually empty."


def _check(pattern: dict[str, Any]) -> dict[str, Any]:
    try:
        check_filter(pattern)
    except InvalidFilter as error:
        # Pydantic appends the location of a nested `ValidationError` to the field's own location.
        details = InitErrorDetails(type="value_error", loc=error.path, input=None, ctx={"error": error})
        raise ValidationError.from_exception_data("filter", [details]) from None
    return pattern


FilterPattern = Annotated[dict[str, Any], AfterValidator(_check), could_fit_in(MAX_BYTES)]


class FilterToTest(RequestModel):
    """A filter to try on recent events."""

    model_config = request_config({"filter": {"data": {"amount": {"$gte": 100}}}}, nullable=("filter",))

    filter: FilterPattern | None = Field(description=FILTER_HELP)


class FilterSample(ResponseModel):
    """An event that matched the filter."""

    receipt_id: ReceiptText
    event_id: str = Field(examples=["inv_1042_paid"])
    type: str = Field(examples=["invoice.paid"])
    received_at: Timestamp


class FilterTested(ResponseModel):
    """The result of trying a filter on recent events."""

    examined: int = Field(description="The number of recent events, of the endpoint's types, that were examined.")
    matched: int = Field(description="How many of those matched the filter.")
    samples: list[FilterSample] = Field(description="The newest matching events.")
    warnings: list[str] = Field(description=WARNINGS_HELP, examples=[[]])
