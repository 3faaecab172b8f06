"""Generate the table of URLs and addresses that the egress (SSRF) policy rejects, with one row per reason."""

from collections.abc import Iterator

from relay.domain.egress.addresses import SPECIAL_IPV4, SPECIAL_IPV6
from relay.domain.egress.policy import ALLOWED_IN_DEVELOPMENT, NEVER_ALLOWED
from relay.domain.egress.rejection import EgressRejectionReason
from relay.domain.egress.url import MAX_URL_CHARACTERS

_DESCRIPTIONS = {
    EgressRejectionReason.MALFORMED: "invisible characters, backslashes, and `.` or `..` path segments",
    EgressRejectionReason.TOO_LONG: f"a URL longer than {MAX_URL_CHARACTERS:,} characters",
    EgressRejectionReason.SCHEME: "any scheme but `https`; `http` is allowed if `RELAY_REQUIRE_HTTPS` is false",
    EgressRejectionReason.USERINFO: "credentials before an `@`; send them in a header instead",
    EgressRejectionReason.FRAGMENT: "a `#` fragment",
    EgressRejectionReason.HOST: "non-canonical IP addresses (`127.1`, `0x7f000001`, `2130706433`, zone IDs)"
    " and invalid hostnames",
    EgressRejectionReason.PORT: "a port that is not in `RELAY_ALLOWED_PORTS` or is not a plain number",
    EgressRejectionReason.CREDENTIAL: (
        "a Discord webhook or Telegram bot URL that contains its token, checked when you save the endpoint; see "
        "[Chats](../guides/chats.md)"
    ),
    EgressRejectionReason.NO_ADDRESS: (
        "an empty list of addresses; a hostname that does not resolve fails with `dns_failed` instead, and is retried"
    ),
    EgressRejectionReason.UNREADABLE_ADDRESS: (
        "a resolved address that cannot be parsed or was not validated before connecting"
    ),
    EgressRejectionReason.OWN_ADDRESS: (
        "an address that Relay itself listens on; if a setting allows the address, only its own ports"
    ),
}
"""Descriptions of the reasons that are not defined by address ranges."""

FOR_DEVELOPMENT = "`RELAY_ALLOW_PRIVATE_ENDPOINTS`, `RELAY_EGRESS_ALLOW_CIDRS`"
BY_RANGE = "`RELAY_EGRESS_ALLOW_CIDRS`"
_ALLOWED_BY = {
    EgressRejectionReason.SCHEME: "`RELAY_REQUIRE_HTTPS`",
    EgressRejectionReason.PORT: "`RELAY_ALLOWED_PORTS`",
    EgressRejectionReason.OWN_ADDRESS: "`RELAY_ALLOW_PRIVATE_ENDPOINTS`",
    EgressRejectionReason.METADATA: f"{BY_RANGE} with that exact address",
}


def reference() -> str:
    """Render the table in the order in which a URL is checked."""
    return "\n".join(
        [
            "| reason | rejected | allowed by |",
            "|---|---|---|",
            *(f"| `{reason}` | {_describe(reason)} | {_allowed_by(reason)} |" for reason in EgressRejectionReason),
            "",
        ]
    )


def _describe(reason: EgressRejectionReason) -> str:
    return _DESCRIPTIONS.get(reason) or ", ".join(f"`{text}`" for text in _ranges(reason))


def _ranges(reason: EgressRejectionReason) -> Iterator[str]:
    for row in (*SPECIAL_IPV4, *SPECIAL_IPV6):
        if row.reason is reason:
            single = row.network.prefixlen == row.network.max_prefixlen
            yield str(row.network[0]) if single else str(row.network)


def _allowed_by(reason: EgressRejectionReason) -> str:
    if reason in _ALLOWED_BY:
        return _ALLOWED_BY[reason]
    if reason in _DESCRIPTIONS or reason in NEVER_ALLOWED:
        return "nothing"
    return FOR_DEVELOPMENT if reason in ALLOWED_IN_DEVELOPMENT else BY_RANGE
