"""The ways in which a request names a tenant: by its ID, or by a customer's uid."""

import re
from dataclasses import dataclass

from relay.domain.auth.source_names import InvalidName, check_tenant_id

ID_PREFIX = "acct_"

DEFAULT_TENANT = "acct_default"

ALL_TENANTS = "*"

MAX_UID_LENGTH = 256

# Visible ASCII without the slash, so that a uid fits in a header and in one segment of a path.
UID = rf"[!-.0-~]{{1,{MAX_UID_LENGTH}}}"

_UID = re.compile(UID)


@dataclass(frozen=True, slots=True)
class UidOrId:
    """A reference that starts with `acct_`. It is looked up first as a customer's uid, and then as a tenant ID.

    Only the Svix-compatible API has these. Everywhere else, such text is always an ID.
    """

    text: str

    def __str__(self) -> str:
        return self.text


CustomerKey = tuple[str, str | UidOrId]
"""The tenant that owns the request's credential, and the customer's id or uid."""


def check_uid(text: str) -> str:
    """Return a customer's uid unchanged, or raise `InvalidName`."""
    if not _UID.fullmatch(text):
        raise InvalidName(f"a uid must be 1 to {MAX_UID_LENGTH} visible ASCII characters without spaces or slashes")
    if text in (ALL_TENANTS, ".", ".."):
        raise InvalidName("a uid cannot be `*`, `.` or `..`")
    if text.startswith(ID_PREFIX):
        raise InvalidName(f"a uid cannot start with {ID_PREFIX}")
    return text


def check_stored_uid(text: str) -> str:
    """Like `check_uid`, but allow the prefix `acct_`, which a uid from the Svix-compatible API can have."""
    return text if isinstance(uid_first(text), UidOrId) else check_uid(text)


def check_reference(text: str) -> str:
    """Return a tenant ID or a customer's uid unchanged, or raise `InvalidName`."""
    return check_tenant_id(text) if text.startswith(ID_PREFIX) else check_uid(text)


def is_reference(text: str) -> bool:
    """Return whether the text could be a tenant ID or a customer's uid."""
    try:
        check_reference(text)
    except InvalidName:
        return False
    return True


def uid_first(text: str) -> str | UidOrId:
    """Wrap a uid that starts with `acct_` in `UidOrId`, so that it is tried as a uid first. Return other text as is."""
    return UidOrId(text) if text.startswith(ID_PREFIX) and _UID.fullmatch(text) else text


def names_tenant(reference: str, tenant: str, uid: str | None) -> bool:
    """Return whether a reference outside the Svix-compatible API names the tenant with this ID and uid."""
    return reference == (tenant if reference.startswith(ID_PREFIX) else uid)
