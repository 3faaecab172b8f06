"""Read the reasons that RabbitMQ gives for closing or blocking a connection. aiormq often only logs them."""

from __future__ import annotations

import re

_HEADER_BYTES = 7
"""A frame starts with its type (1 byte), channel (2) and payload size (4). One more byte follows the payload."""

# A method frame on channel 0, which is connection.close (10, 50) or connection.blocked (10, 60), up to its text.
_NOTICE = re.compile(rb"\x01\0\0.{4}\0\x0a\0(?:(?P<close>\x32..)|\x3c)(?P<length>.)", re.DOTALL)
_CHANNEL_LIMIT = re.compile(r"number of channels opened .* limit of \((\d+)\)")


class Notices:
    """The latest reasons in one connection's incoming bytes. The caller bounds the size of a frame."""

    def __init__(self) -> None:
        self.close_reason = self.block_reason = ""
        self._unread = bytearray()

    @property
    def channel_limit(self) -> int | None:
        """The user's or the node's limit on channels, if that is why RabbitMQ closed the connection."""
        found = _CHANNEL_LIMIT.search(self.close_reason)
        return int(found[1]) if found else None

    def feed(self, data: bytes) -> None:
        unread = self._unread
        unread += data
        while len(unread) >= (size := _HEADER_BYTES + int.from_bytes(unread[3:_HEADER_BYTES]) + 1):
            if notice := _NOTICE.match(unread, 0, size):
                text = unread[notice.end() : notice.end() + notice["length"][0]].decode(errors="replace")
                if notice["close"]:
                    self.close_reason = text
                else:
                    self.block_reason = text
            del unread[:size]
