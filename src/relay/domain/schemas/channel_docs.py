"""An event type's documentation for each channel, where a channel stands for one version of the payload.

A reader gets the last of its channels, by name, that the type documents. Channels that are named by date therefore
give the newest version. Without one, the reader gets the entry's own documentation.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import Any

import msgspec

MAX_DOCUMENTED_CHANNELS = 50
MAX_CHANNEL_DOCS_BYTES = 2 * 1024 * 1024

PlainDocs = dict[str, dict[str, Any]]
"""The fields of `ChannelDocs` that are set, by channel. This is the stored form, and that of a configuration file."""


class ChannelDocs(msgspec.Struct, frozen=True):
    """One channel's documentation. The schema and the example stay JSON text, which is empty if they are unset."""

    description: str = ""
    deprecated: bool = False
    payload_schema: msgspec.Raw = msgspec.Raw()
    example: msgspec.Raw = msgspec.Raw()

    @property
    def has_payload(self) -> bool:
        """Whether it replaces the entry's schema and example. Keeping either would mix two versions."""
        return bool(self.payload_schema or self.example)


def read_docs(stored: bytes | None) -> dict[str, ChannelDocs]:
    return msgspec.json.decode(stored or b"{}", type=dict[str, ChannelDocs])


def choose_channel(documented: Iterable[str], channels: Collection[str]) -> str | None:
    return max((name for name in documented if name in channels), default=None)


def with_changes(current: PlainDocs, changes: Mapping[str, Mapping[str, Any] | None]) -> PlainDocs:
    """Replace the given channels, and remove those that are None. Raise `ValueError` if the result is too large."""
    merged = {name: _set_fields(docs) for name, docs in sorted({**current, **changes}.items()) if docs is not None}
    if len(merged) > MAX_DOCUMENTED_CHANNELS or len(msgspec.json.encode(merged)) > MAX_CHANNEL_DOCS_BYTES:
        limits = f"{MAX_DOCUMENTED_CHANNELS} channels, in {MAX_CHANNEL_DOCS_BYTES // 2**20} MiB"
        raise ValueError(f"A type can document at most {limits}. Remove a channel that you no longer publish to.")
    return merged


def _set_fields(docs: Mapping[str, Any]) -> dict[str, Any]:
    """Leave out the defaults. An example such as `0` or `{}` is a value."""
    return {name: value for name, value in docs.items() if value or (name == "example" and value is not None)}
