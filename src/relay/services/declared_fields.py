"""Build the fields of API models from the declarations of endpoint options and tenant settings."""

from collections.abc import Iterable, Mapping
from enum import Enum
from typing import Annotated, Any, cast

from pydantic import AfterValidator, BaseModel, Field, create_model

from relay.domain.options import Declaration
from relay.services.fields import Text, without_nul


def validated_type(option: Declaration) -> Any:  # noqa: ANN401 - a type built at run time
    """Return the option's type, annotated with its limits so that pydantic enforces them."""
    if issubclass(option.value_type, Enum):
        return option.value_type
    if option.value_type is str:
        length = None if option.maximum is None else int(option.maximum)
        return Annotated[Text, Field(max_length=length), AfterValidator(without_nul)]
    lower_bound = Field(gt=option.minimum, allow_inf_nan=False) if option.excludes_minimum else Field(ge=option.minimum)
    return Annotated[option.value_type, lower_bound, Field(strict=True, le=option.maximum)]


def add_fields[M: BaseModel](model: type[M], fields: Mapping[str, Any], order: Iterable[str]) -> type[M]:
    """Return a subclass of the model with more fields. `order` lists all field names, both old and new."""
    # Pydantic takes the order of the fields from the last base class, so add a base that only lists their names.
    placeholders: dict[str, Any] = dict.fromkeys(order, (Any, ...))
    bases = (model, create_model("FieldOrder", **placeholders))
    return cast(
        "type[M]",
        create_model(model.__name__, __base__=bases, __doc__=model.__doc__, __module__=model.__module__, **fields),
    )
