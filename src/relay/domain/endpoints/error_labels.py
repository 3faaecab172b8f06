"""Name a delivery's error for a customer, in the portal and in emails."""

from __future__ import annotations

from collections.abc import Mapping

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.request import ErrorClass

SIGNING_FAILED = "signing_failed"
OUR_ERROR = "An error on our side"

_LABELS: Mapping[object, str] = {
    ErrorClass.DNS_FAILED: "Hostname not found",
    ErrorClass.DNS_TIMEOUT: "Hostname lookup timed out",
    ErrorClass.CONNECT_REFUSED: "Connection refused",
    ErrorClass.CONNECT_FAILED: "Could not connect",
    ErrorClass.CONNECT_TIMEOUT: "Connection timed out",
    ErrorClass.TLS_FAILED: "TLS handshake failed",
    ErrorClass.TLS_CERTIFICATE: "Could not verify the TLS certificate",
    ErrorClass.RESET: "Connection closed early",
    ErrorClass.PROTOCOL: "Invalid HTTP response",
    ErrorClass.SILENCE_TIMEOUT: "Response timed out",
    ErrorClass.TOTAL_TIMEOUT: "Response timed out",
    ErrorClass.OAUTH2_FAILED: "Could not get an OAuth2 token",
    ErrorClass.REFUSED_URL: "URL not allowed",
    ErrorClass.REFUSED_ADDRESS: "Address is not public",
    ErrorClass.THROTTLED: "Rate limited or full",
    ErrorClass.UNAVAILABLE: "Service unavailable",
    ErrorClass.MISCONFIGURED: "Access denied or destination not found",
    ErrorClass.UNCONFIRMED: "Message not confirmed",
    ErrorClass.MESSAGE_REJECTED: "Message rejected",
    ErrorClass.MESSAGE_UNSUPPORTED: "Message not supported by the destination",
    DeadReason.TRANSFORMATION_FAILED: "Transformation failed",
    SIGNING_FAILED: "Cannot sign as the vendor",
    "rejected": "Rejected",
}


def has_label(error: str) -> bool:
    return error.startswith("http_") or error in _LABELS


def error_label(error: str, default: str = OUR_ERROR) -> str:
    """Return a few words for an `ErrorClass` or an endpoint's `last_error`.

    A known code without a label is an internal error, and gets the `default`. An unknown code is returned unchanged.
    """
    if not (has_label(error) or ErrorClass(error).is_known or DeadReason(error).is_known):
        return error
    return error.replace("http_", "HTTP ") if error.startswith("http_") else _LABELS.get(error, default)
