"""The rules that Relay applies to every event, whatever its settings, tenants and schemas.

`_outbox_function` repeats them in SQL. tests/system/clients/test_enqueue_rules.py compares both with a real gateway.
"""

import re

from relay_client._models import Event

MAX_PAYLOAD_BYTES = 64 * 1024 * 1024
"""The highest value of `RELAY_MAX_PAYLOAD_BYTES`."""

MAX_CHANNELS = 5

INVALID_CHANNELS = (
    f"`channels` must be up to {MAX_CHANNELS} names of 1 to 256 characters from A-Z a-z 0-9 _ - : and dots."
)
OTHER_SCHEMA = "`schema` must be a version of the event's own type, such as v1 or {type}/v1."
RESERVED_TYPE = "A customer's event types cannot start with 'relay.', which is reserved. Use another type."
TOO_LARGE = "The payload is larger than 64 MiB, which Relay never accepts. Send a link to the data."

FORMATS = {
    "type": (
        r"(?!\.\Z|(.*/)?\.\.(/|\Z))[A-Za-z0-9_/:.-]{1,256}",
        "1 to 256 characters from A-Z a-z 0-9 _ - / : and dots, and not a relative path such as `..`",
    ),
    "tenant": (
        r"acct_[A-Za-z0-9_-]{1,64}|(?!acct_|(\*|\.\.?)\Z)[!-.0-~]{1,256}",
        "a tenant's ID, or a customer's uid of 1 to 256 visible ASCII characters without spaces or slashes",
    ),
    "idempotency_key": (r"[!-~]{1,255}", "1 to 255 visible ASCII characters without spaces"),
    "ordering_key": (r"(?! )[ -~]{1,255}(?<! )", "1 to 255 printable ASCII characters without outer spaces"),
    "subject": (r"(?! ).{1,255}(?<! )", "1 to 255 printable characters without outer spaces"),
    "schema": (r"(.+/)?v[1-9][0-9]{0,8}", "a version of the event's type, such as v1 or invoice.paid/v1"),
}


def check_event(event: Event, payload: bytes) -> None:
    """Raise `TypeError` or `ValueError` if no Relay would accept the event with this encoded payload."""
    for name, (pattern, description) in FORMATS.items():
        value = getattr(event, name)
        if value is None and name != "type":
            continue
        if not isinstance(value, str):
            raise TypeError(f"`{name}` must be a string, not {type(value).__name__}.")
        if not (re.fullmatch(pattern, value) and value.isprintable()):
            raise ValueError(f"`{name}` must be {description}.")
    channels = event.channels or ()
    if len(channels) > MAX_CHANNELS or not all(re.fullmatch(r"[A-Za-z0-9_.:-]{1,256}", name) for name in channels):
        raise ValueError(INVALID_CHANNELS)
    if event.schema is not None and event.schema.rpartition("/")[0] not in ("", event.type):
        raise ValueError(OTHER_SCHEMA.format(type=event.type))
    if event.type.startswith("relay.") and event.tenant is not None and not event.tenant.startswith("acct_"):
        raise ValueError(RESERVED_TYPE)
    if len(payload.strip()) > MAX_PAYLOAD_BYTES:
        raise ValueError(TOO_LARGE)
