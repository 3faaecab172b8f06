"""Reject a new or changed filter whose shape can never match."""

from collections.abc import Mapping
from typing import Any

from relay.domain.endpoints.config import Endpoint
from relay.domain.filters.pattern import InvalidFilter
from relay.domain.filters.shapes import check_shapes
from relay.web.errors import FieldError, invalid, pointer


def check_changed_filter(current: Endpoint | None, pattern: Mapping[str, Any] | None) -> None:
    """Raise `ProblemError` if the filter cannot match. The stored one passes, so that other edits still work."""
    is_stored = current is not None and pattern == current.config.filter
    if pattern is None or is_stored:
        return
    try:
        check_shapes(pattern)
    except InvalidFilter as error:
        raise invalid([FieldError(pointer("filter", *error.path), str(error))]) from None
