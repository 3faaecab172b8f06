"""An immutable mapping whose changed copies share memory with it, so that a change costs the same at any size."""

from collections.abc import Iterator, Mapping

MAX_RECENT = 1_000
"""Copying a large table takes milliseconds, so copies share it until more than this many keys have changed."""


class SharedMap[Key, Value](Mapping[Key, Value]):
    """A shared table, and the recent changes that override it. A value cannot be None."""

    __slots__ = ("_recent", "_size", "_table")

    def __init__(self, table: Mapping[Key, Value] | None = None) -> None:
        self._table = dict(table or {})
        # None marks a removed key.
        self._recent: dict[Key, Value | None] = {}
        self._size = len(self._table)

    def get(self, key: Key) -> Value | None:  # type: ignore[override]  # No caller needs another default.
        return self._recent[key] if key in self._recent else self._table.get(key)

    def __getitem__(self, key: Key) -> Value:
        value = self.get(key)
        if value is None:
            raise KeyError(key)
        return value

    def __contains__(self, key: object) -> bool:
        return self._recent[key] is not None if key in self._recent else key in self._table

    def __iter__(self) -> Iterator[Key]:
        return (key for key, value in (self._table | self._recent).items() if value is not None)

    def __len__(self) -> int:
        return self._size

    def with_changes(self, changes: Mapping[Key, Value | None]) -> SharedMap[Key, Value]:
        """Return a copy with these values. None removes a key."""
        copy: SharedMap[Key, Value] = SharedMap()
        copy._size = self._size
        for key, value in changes.items():
            if key in self:
                copy._size -= 1
            if value is not None:
                copy._size += 1
        recent = {**self._recent, **changes}
        if len(recent) <= MAX_RECENT:
            copy._table, copy._recent = self._table, recent
            return copy
        copy._table = self._table.copy()
        for key, value in recent.items():
            if value is None:
                copy._table.pop(key, None)
            else:
                copy._table[key] = value
        return copy
