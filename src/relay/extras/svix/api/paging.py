"""Svix's list envelope. An iterator is the id of a row, and a leading `-` pages backward from that row."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, Field
from pydantic_core import PydanticCustomError

from relay.extras.svix.api.errors import invalid
from relay.extras.svix.api.models import Query

MAX_LIMIT = 250


def _reject_negative(number: int) -> int:
    if number < 0:
        raise PydanticCustomError("int_parsing", "Input should not be negative")
    return number


@dataclass(frozen=True, slots=True)
class Page:
    """The rows that a list request selects.

    Fetch `fetch_limit` rows in the direction of `ascending`, starting just past the id `start`, and pass them to
    `envelope`. `is_backward` means that this direction is the opposite of the list's order.
    """

    start: str | None
    ascending: bool
    is_backward: bool
    limit: int

    @property
    def fetch_limit(self) -> int:
        return self.limit + 1  # The extra row shows whether another page follows.

    def envelope(self, items: Sequence[dict[str, Any]], key: str = "id") -> dict[str, Any]:
        """Return the response body for the fetched rows. `key` is the field that iterators hold."""
        data = list(items[: self.limit])
        if self.is_backward:
            data.reverse()
        done = len(items) <= self.limit
        if not data:
            return {"data": data, "iterator": None, "done": done}
        return {"data": data, "iterator": data[-1][key], "prevIterator": f"-{data[0][key]}", "done": done}


class ListQuery(Query):
    """The paging parameters of a list."""

    limit: Annotated[int, Field(le=MAX_LIMIT), AfterValidator(_reject_negative)] = 50
    iterator: Annotated[str, Field(max_length=257, pattern=r"^[a-zA-Z0-9\-_.:/]+$")] | None = None
    order: Literal["ascending", "descending"] | None = None

    def page(self, prefix: str | tuple[str, ...] = "", *, ascending: bool) -> Page:
        """Return the requested page. The list's ids start with `prefix`, and `ascending` is its default order."""
        start = None if self.iterator is None else self.iterator.removeprefix("-")
        if start is not None and not start.startswith(prefix):
            raise invalid(("query", "iterator"), "Use the iterator or prevIterator of an earlier page of this list.")
        if self.order is not None:
            ascending = self.order == "ascending"
        is_backward = self.iterator is not None and self.iterator.startswith("-")
        fetch_ascending = not ascending if is_backward else ascending
        return Page(start, fetch_ascending, is_backward, self.limit)
