"""Read the reasons that RabbitMQ gives for closing or blocking a connection. aiormq often only logs them."""

import re

_HEADER_BYTES = 7
"""A frame starts with its type (1 byte), channel (2) and payload size (4). One more byte follows the payload."""

# Matches a connection.close or connection.blocked frame, up to the start of its reason text. The parts are: frame type
# 1 (a method), channel 0, the payload size, class 10, either method 50 (close) with a reply code or method 60
# (blocked), and the text's length.
_CLOSE_OR_BLOCKED = re.compile(rb"\x01\0\0.{4}\0\x0a\0(?:(?P<close>\x32..)|\x3c)(?P<length>.)", re.DOTALL)
_CHANNEL_LIMIT = re.compile(r"number of channels opened .* limit of \((\d+)\)")


class CloseAndBlockReasons:
    """A parser that keeps the latest close and block reasons of one connection. The caller must limit frame sizes."""

    def __init__(self) -> None:
        self.close_reason = self.block_reason = ""
        self._unread = bytearray()

    @property
    def channel_limit(self) -> int | None:
        """The user's or the node's limit on channels, if that is why RabbitMQ closed the connection."""
        found = _CHANNEL_LIMIT.search(self.close_reason)
        return int(found[1]) if found else None

    def feed(self, data: bytes) -> None:
        """Parse received bytes. An incomplete frame is kept until the next call."""
        unread = self._unread
        unread += data
        while True:
            payload_size = int.from_bytes(unread[3:_HEADER_BYTES])
            size = _HEADER_BYTES + payload_size + 1
            if len(unread) < size:
                return
            if frame := _CLOSE_OR_BLOCKED.match(unread, 0, size):
                start = frame.end()
                length = frame["length"][0]  # The value of the single length byte.
                text = unread[start : start + length].decode(errors="replace")
                if frame["close"]:
                    self.close_reason = text
                else:
                    self.block_reason = text
            del unread[:size]
