"""Svix's id format: a prefix and a 160-bit number as 27 base-62 digits.

The id of a Relay resource encodes its UUID, so it needs no storage and sorts by time. A resource that was imported from
Svix stores its old id as `svix_id`, which replaces the derived id in responses. Both ids work in requests.
"""

import re
from uuid import UUID

from relay.domain.auth.references import ID_PREFIX, UidOrId, uid_first

APPLICATION = "app_"
ENDPOINT = "ep_"
MESSAGE = "msg_"
ATTEMPT = "atmpt_"
TASK = "qtask_"

_DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
_VALUES = {digit: value for value, digit in enumerate(_DIGITS)}
_LENGTH = 27
_NUMBER = re.compile(rf"[0-9A-Za-z]{{{_LENGTH}}}")
# A tenant ID that Relay generated: `acct_` and a UUID's hexadecimal digits.
_GENERATED_TENANT = re.compile(rf"{ID_PREFIX}([0-9a-f]{{32}})")


def encode_number(prefix: str, number: int) -> str:
    digits = ""
    while number:
        number, digit = divmod(number, len(_DIGITS))
        digits = _DIGITS[digit] + digits
    return prefix + digits.zfill(_LENGTH)


def decode_number(prefix: str, text: str) -> int | None:
    """Return the number in an id, or None if the text is not an id with this prefix."""
    if not text.startswith(prefix) or not _NUMBER.fullmatch(text, len(prefix)):
        return None
    number = 0
    for digit in text[len(prefix) :]:
        number = number * len(_DIGITS) + _VALUES[digit]
    return number


def encode(prefix: str, value: UUID) -> str:
    return encode_number(prefix, value.int)


def decode(prefix: str, text: str) -> UUID | None:
    """Return the UUID in an id, or None if it has none. The ids that Svix generates are too large to hold one."""
    number = decode_number(prefix, text)
    return None if number is None or number >> 128 else UUID(int=number)  # A UUID has 128 bits.


def application_id(tenant: str, svix_id: str | None = None) -> str:
    """Return a customer's id as a Svix application. A tenant id that an operator chose is returned unchanged."""
    generated = _GENERATED_TENANT.fullmatch(tenant)
    return svix_id or (tenant if generated is None else encode_number(APPLICATION, int(generated[1], 16)))


def customer_references(application: str) -> tuple[str, ...]:
    """Return the references to try, in order, to find the customer with this application id or uid.

    The first is the text itself. If the text encodes a UUID, the second is the tenant ID with that UUID.
    """
    derived = decode(APPLICATION, application)
    return (application,) if derived is None else (application, ID_PREFIX + derived.hex)


def customer_lookups(application: str) -> tuple[str | UidOrId, ...]:
    """Like `customer_references`, but also find a customer whose uid starts with `acct_`."""
    _, *derived_ids = customer_references(application)
    return (uid_first(application), *derived_ids)
