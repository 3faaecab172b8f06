"""An enum for stored names, which a later release may add to."""

from enum import StrEnum
from typing import Self


class OpenEnum(StrEnum):
    """An enum that keeps an unknown value as text, so that this release can read a later release's rows.

    An unknown value equals its text but is not a member. Give every lookup by value a default.
    """

    @classmethod
    def _missing_(cls, value: object) -> Self | None:
        if not isinstance(value, str):
            return None
        unknown = str.__new__(cls, value)
        unknown._name_ = unknown._value_ = str(value)
        return unknown

    @property
    def is_known(self) -> bool:
        return type(self).__members__.get(self.name) is self
