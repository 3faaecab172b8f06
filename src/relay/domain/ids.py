"""Generate, format and parse IDs.

IDs are version 7 UUIDs, so they sort by creation time. Users see a prefix such as `rcp_` followed by the UUID's 32
hexadecimal digits, which are the database value without dashes.
"""

import re
from collections.abc import Callable, Sequence
from datetime import UTC, date, datetime, timedelta
from uuid import UUID

RECEIPT = "rcp_"
EVENT = "evt_"
ENDPOINT = "ep_"
KEY = "key_"
SOURCE = "src_"
AUDIT = "aud_"
ERASURE = "era_"
REPLAY = "rpl_"
BULK_JOB = "job_"
RECOVERY = "rcv_"
REJECTION = "rej_"

ENTROPY_BYTES = 10
"""Number of random bytes that `uuid7` requires. Only 74 of the 80 bits are used."""

SIBLING_BYTES = 4
"""Number of random bytes in a delivery ID. The rest of the ID is copied from the receipt ID."""

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)

_EPOCH_DAY = EPOCH.toordinal()
_LAST_DAY = date.max.toordinal()
_MILLISECOND = timedelta(milliseconds=1)
_DAY_MS = 86_400_000
_LAST = (1 << 128) - 1

_HEX = re.compile(r"[0-9a-f]{32}")


class InvalidId(ValueError):
    """The text is not an ID of the expected kind."""


def uuid7(unix_ms: int, entropy: bytes) -> UUID:
    """Build a version 7 UUID (RFC 9562, 5.7) from Unix milliseconds and ten random bytes."""
    random_bits = int.from_bytes(entropy, "big")
    rand_a = (random_bits >> 68) & 0xFFF
    rand_b = random_bits & 0x3FFF_FFFF_FFFF_FFFF
    return UUID(int=unix_ms << 80 | 0x7 << 76 | rand_a << 64 | 0b10 << 62 | rand_b)


def delivery_id(receipt: UUID, entropy: bytes) -> UUID:
    """Build a delivery ID from the first 96 bits of its receipt's ID and four random bytes.

    The shared prefix lets a primary key range scan find all deliveries of a receipt (see `delivery_range`), without a
    secondary index.
    """
    return UUID(int=(receipt.int >> 32) << 32 | int.from_bytes(entropy, "big"))


def delivery_ids(receipt: UUID, count: int, entropy: Callable[[int], bytes]) -> Sequence[UUID]:
    """Return `count` distinct delivery IDs for a receipt. `entropy(n)` returns n random bytes."""
    if count == 1:
        return (delivery_id(receipt, entropy(SIBLING_BYTES)),)
    unique: dict[UUID, None] = {}
    while len(unique) < count:
        random_bytes = entropy((count - len(unique)) * SIBLING_BYTES)
        for start in range(0, len(random_bytes), SIBLING_BYTES):
            unique[delivery_id(receipt, random_bytes[start : start + SIBLING_BYTES])] = None
    return tuple(unique)


def delivery_range(receipt: UUID) -> tuple[UUID, UUID]:
    """Return the inclusive range of a receipt's possible delivery IDs."""
    first = (receipt.int >> 32) << 32
    return UUID(int=first), UUID(int=first | 0xFFFF_FFFF)


def last_delivery_before(receipt: UUID) -> UUID:
    """Return the highest delivery ID that an earlier receipt can have."""
    return delivery_range(UUID(int=receipt.int - 1))[1]


def time_of(value: UUID) -> datetime:
    return EPOCH + unix_ms(value) * _MILLISECOND


def first_at(timestamp: datetime) -> UUID:
    """Return the lowest ID that can be generated at or after `timestamp`, for searching by time.

    The time in an ID has millisecond precision and cannot be earlier than 1970.
    """
    # Negating twice makes the division round up.
    ms = -((EPOCH - timestamp) // _MILLISECOND)
    return UUID(int=max(ms, 0) << 80)


def unix_ms(uuid: UUID) -> int:
    # The time is in the first 48 of the 128 bits.
    return uuid.int >> 80


def day_of(uuid: UUID) -> date:
    """Return the UTC date in a version 7 UUID, or `date.max` if its timestamp is out of range.

    For a receipt ID, this date identifies the daily partition that holds the event. Only a UUID that Relay did not
    generate can be out of range.
    """
    return date.fromordinal(min(_EPOCH_DAY + unix_ms(uuid) // _DAY_MS, _LAST_DAY))


def first_of(day: date) -> UUID:
    """Return the lowest ID of a UTC day, or the zero UUID for a day before 1970."""
    return UUID(int=max(day.toordinal() - _EPOCH_DAY, 0) * _DAY_MS << 80)


def last_of(day: date) -> UUID:
    """Return the highest ID of a UTC day, or the maximum UUID for `date.max`."""
    if day == date.max:
        return UUID(int=_LAST)
    return UUID(int=max(first_of(day + timedelta(days=1)).int - 1, 0))


def write(prefix: str, uuid: UUID) -> str:
    return prefix + uuid.hex


def parse(prefix: str, text: str) -> UUID:
    """Parse `prefix` followed by 32 hexadecimal digits into a UUID, or raise `InvalidId`."""
    digits = text.removeprefix(prefix)
    if len(digits) == len(text) or not _HEX.fullmatch(digits):
        raise InvalidId(f"expected an ID of the form {prefix}<32 hexadecimal digits>")
    return UUID(hex=digits)
