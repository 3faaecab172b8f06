"""Keyset pagination with a bounded cost per page.

When no index covers all filters, rows are scanned in growing batches until the page is full or the batch sizes in
`WINDOWS` are used up. A page can therefore be short or empty and still have a next cursor.

Cursors are immutable keys, so concurrent writes cannot cause an existing row to be skipped or repeated.
"""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

WINDOWS = (200, 1_000, 5_000, 5_000, 5_000, 5_000)
"""Number of rows in each successive batch that is scanned to fill one page."""


@dataclass(frozen=True, slots=True)
class Page[T, P]:
    """A page of results. `next` is the cursor for the next page, or None on the last page."""

    items: tuple[T, ...]
    next: P | None


type WindowScan[P] = Callable[[P, int, int], Awaitable[tuple[P | None, Sequence[P]]]]
"""A function that scans one batch of rows.

It takes a cursor, a batch size and a maximum number of matches. It returns the cursor at the end of the batch (None at
the end of the list) and the cursors of the matching rows.
"""


async def scan_page[P](scan: WindowScan[P], before: P, limit: int, windows: Sequence[int] = WINDOWS) -> Page[P, P]:
    """Scan batches of the sizes in `windows` until `limit` rows match, and return those rows' cursors as a page."""
    found: list[P] = []
    for window in windows:
        window_end, cursors = await scan(before, window, limit + 1 - len(found))
        found.extend(cursors)
        if len(found) > limit:
            return Page(tuple(found[:limit]), found[limit - 1])
        if window_end is None:
            return Page(tuple(found), None)
        before = window_end
    return Page(tuple(found), before)
