"""The reasons for rejecting a URL or address.

A rejection's message says how to fix the problem. It never contains a credential or a resolved internal address.
"""

from dataclasses import dataclass
from enum import StrEnum


class EgressRejectionReason(StrEnum):
    """The reason for an egress rejection. URL problems are listed first, then address problems."""

    MALFORMED = "malformed"
    TOO_LONG = "too_long"
    SCHEME = "scheme"
    USERINFO = "userinfo"
    FRAGMENT = "fragment"
    HOST = "host"
    PORT = "port"
    CREDENTIAL = "credential"

    NO_ADDRESS = "no_address"
    UNREADABLE_ADDRESS = "unreadable_address"
    OWN_ADDRESS = "own_address"
    UNSPECIFIED = "unspecified"
    LOOPBACK = "loopback"
    PRIVATE = "private"
    SHARED = "shared"
    LINK_LOCAL = "link_local"
    METADATA = "metadata"
    MULTICAST = "multicast"
    BROADCAST = "broadcast"
    DOCUMENTATION = "documentation"
    TRANSITION = "transition"
    RESERVED = "reserved"


@dataclass(frozen=True, slots=True)
class EgressRejection:
    """A rejected destination, with a reason code and a message for the user."""

    reason: EgressRejectionReason
    detail: str
    # The entry of RELAY_EGRESS_ALLOW_HOSTS that would allow the destination, if any.
    missing_entry: str | None = None
    # The parts of `detail`, if that setting may lift the rejection.
    problem: str = ""
    remedy: str = ""

    @classmethod
    def of(cls, reason: EgressRejectionReason, problem: str, remedy: str) -> EgressRejection:
        return cls(reason, f"{problem}; {remedy}" if remedy else problem, problem=problem, remedy=remedy)
