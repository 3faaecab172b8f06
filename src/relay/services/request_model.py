"""The base class of every request body, which checks sizes before elements.

Validation runs on the event loop, and pydantic builds an error for every invalid element and unknown field. A body can
hold a million of them. These rules bound that work without rejecting any valid request:

- A list or map that exceeds its `max_length` is rejected before its elements are read.
- Any other list or map is validated in slices, up to the first slice that has an error.
- Only as many unknown fields are examined as a response can list.
- A field whose own validator reads nested values is annotated with `could_fit_in`, which limits their number.
"""

from dataclasses import dataclass
from itertools import islice
from typing import Any, cast

from pydantic import BaseModel, BeforeValidator, GetCoreSchemaHandler, ValidationError, model_validator
from pydantic_core import CoreSchema, PydanticKnownError, core_schema

from relay.web.errors import MAX_FIELD_ERRORS

SLICE_LENGTH = 1_000


def could_fit_in(max_bytes: int) -> BeforeValidator:
    """Return a validator that rejects a JSON value with more nested values than `max_bytes` can hold.

    Put it last in `Annotated`, so that it runs first. The field's own validator still checks the exact size.
    """

    def check(value: object) -> object:
        remaining, unread = max_bytes // 2, [value]  # A nested value needs at least a digit and a comma.
        while unread:
            item = unread.pop()
            if isinstance(item, (dict, list)):
                remaining -= len(item)
                if remaining < 0:
                    raise ValueError(f"Input must be at most {max_bytes} bytes")
                unread.extend(item.values() if isinstance(item, dict) else item)
        return value

    return BeforeValidator(check)


@dataclass(frozen=True, slots=True)
class _CollectionGuard:
    """A validator that wraps pydantic's own for a list or a map."""

    kind: type[list[Any] | dict[Any, Any]]
    max_length: int | None

    def __call__(self, value: object, validate: core_schema.ValidatorFunctionWrapHandler) -> object:
        if not isinstance(value, self.kind):
            return validate(value)
        if self.max_length is not None and len(value) > self.max_length:
            name = "List" if self.kind is list else "Dictionary"
            context = {"field_type": name, "max_length": self.max_length, "actual_length": len(value)}
            raise PydanticKnownError("too_long", context)
        if len(value) <= SLICE_LENGTH:
            return validate(value)
        return _validate_map(value, validate) if isinstance(value, dict) else _validate_list(value, validate)


def _validate_map(value: dict[Any, Any], validate: core_schema.ValidatorFunctionWrapHandler) -> dict[Any, Any]:
    valid: dict[Any, Any] = {}
    items = iter(value.items())
    while part := dict(islice(items, SLICE_LENGTH)):
        valid |= validate(part)
    return valid


def _validate_list(value: list[Any], validate: core_schema.ValidatorFunctionWrapHandler) -> list[Any]:
    valid: list[Any] = []
    for start in range(0, len(value), SLICE_LENGTH):
        try:
            valid += validate(value[start : start + SLICE_LENGTH])
        except ValidationError:
            # Fail again with the elements before this slice, so that the errors have the right indexes.
            valid = validate(value[: start + SLICE_LENGTH])
    return valid


def _guard_collections(schema: dict[str, Any]) -> None:
    """Wrap every list and map in a pydantic core schema with a `_CollectionGuard`, in place."""
    if isinstance(schema.get("function", {}).get("function"), _CollectionGuard):
        return  # It is already wrapped, because pydantic reuses a model's schema wherever the model is nested.
    children = [schema[key] for key in ("schema", "items_schema", "values_schema") if key in schema]
    for child in (*children, *schema.get("fields", {}).values()):
        _guard_collections(child)
    if schema["type"] in ("list", "dict"):
        guard = _CollectionGuard(list if schema["type"] == "list" else dict, schema.get("max_length"))
        wrapped = core_schema.no_info_wrap_validator_function(guard, cast("CoreSchema", schema.copy()))
        schema.clear()
        schema.update(wrapped)


class RequestModel(BaseModel):
    """A request body, or an object inside one."""

    @model_validator(mode="before")
    @classmethod
    def _limit_unknown_fields(cls, given: object) -> object:
        if not isinstance(given, dict) or len(given) <= MAX_FIELD_ERRORS or cls.model_config.get("extra") != "forbid":
            return given
        known = {field.alias or name for name, field in cls.model_fields.items()}
        # Keep every known field, and only enough unknown ones to fill the list of errors.
        first = dict(islice(given.items(), len(known) + MAX_FIELD_ERRORS))
        return first | {name: given[name] for name in known if name in given}

    @classmethod
    def __get_pydantic_core_schema__(cls, source: type[BaseModel], handler: GetCoreSchemaHandler, /) -> CoreSchema:
        schema = handler(source)
        _guard_collections(cast("dict[str, Any]", handler.resolve_ref_schema(schema)))
        return schema
