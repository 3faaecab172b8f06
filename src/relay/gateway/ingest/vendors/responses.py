"""The responses to requests at an ingest URL. None of them quotes the URL, because it contains a secret token."""

from datetime import datetime

from relay.domain.auth.vendor_sources import LastRejection, VendorSource
from relay.domain.events.ingest_failure import IngestFailureReason
from relay.domain.vendors.options import MAX_SOURCE_PAYLOAD_BYTES
from relay.domain.vendors.outcomes import Rejection, Reply
from relay.domain.vendors.provider import Provider
from relay.web.errors import ErrorCode, Problem
from relay.web.responses import HttpResponse

UNKNOWN_URL = Problem(ErrorCode.NOT_FOUND, "No source has this ingest URL. Copy the URL from the source again.")
EXPIRED_URL = Problem(
    ErrorCode.NOT_FOUND,
    "A rotation replaced this ingest URL. Paste the new one at the vendor.",
    {"cause": "url_expired"},
)
PATH_APPENDED = Problem(
    ErrorCode.NOT_FOUND,
    "The request added a path to the ingest URL. Turn that off at the vendor, or end the URL there with ?path= "
    "to make the addition a query parameter.",
    {"cause": "path_appended"},
)
INCOMPLETE = Problem(
    ErrorCode.BODY_TIMEOUT,
    "The connection closed before Relay had the whole request. The sender gave up, or too many requests were waiting.",
)
UNSUPPORTED_SOURCE = Problem(
    ErrorCode.SOURCE_NOT_READY, "This gateway does not support the source's provider or options. Upgrade it."
)
TOKEN_KEY_UNREADABLE = Problem(ErrorCode.SOURCE_NOT_READY, Rejection.SECRET_UNREADABLE.message)

_CODES = {
    400: ErrorCode.MALFORMED,
    401: ErrorCode.SIGNATURE_INVALID,
    405: ErrorCode.METHOD_NOT_ALLOWED,
    413: ErrorCode.PAYLOAD_TOO_LARGE,
    429: ErrorCode.RATE_LIMITED,
    503: ErrorCode.SOURCE_NOT_READY,
}


def reply_response(reply: Reply) -> HttpResponse:
    headers = tuple([(name.encode(), value.encode()) for name, value in reply.headers])
    return HttpResponse(reply.status, reply.content_type.encode(), reply.body, headers)


def rejection_problem(rejection: Rejection, provider: Provider) -> Problem:
    headers = ((b"allow", b"GET, HEAD, POST"),) if rejection is Rejection.METHOD_NOT_ALLOWED else ()
    if rejection.status == 401 and provider.uses_basic_authentication:
        headers = ((b"www-authenticate", b'Basic realm="relay"'),)
    return Problem(_CODES[rejection.status], rejection.message, {"cause": rejection.value}, headers)


def last_rejection(problem: Problem, source: VendorSource, at: datetime) -> LastRejection:
    """Reword a rejection for the source's owner. The response advised the sender, but the owner has other remedies."""
    detail, cause = problem.detail, str(problem.extra.get("cause", problem.code))
    if problem.extra.get("limit_bytes") == MAX_SOURCE_PAYLOAD_BYTES:
        detail += " That is the highest max_payload_bytes. Make the vendor send less, such as no attachments."
    elif "limit_bytes" in problem.extra:
        detail += " Raise the source's max_payload_bytes, then resend the event from the vendor."
        if source.revision.is_restricted:
            detail += " A restricted customer's source cannot exceed RELAY_MAX_PAYLOAD_BYTES."
    elif cause == Rejection.RATE_LIMITED:
        detail = Rejection.RATE_LIMITED.message
    elif cause == Rejection.METHOD_NOT_ALLOWED:
        detail += " If the vendor is testing the URL, set the source's challenge option, such as query:challenge."
    elif cause == Rejection.SIGNATURE_MISSING and source.options and source.options.provider.uses_basic_authentication:
        detail = "The request had no password, so Relay asked for one. If no event followed, enter it at the vendor."
    elif source.provider == "hmac" and problem.code is ErrorCode.SIGNATURE_INVALID:
        detail += " Also check the source's hmac options."
    elif isinstance(problem.kind.counted_as, IngestFailureReason):
        detail = f"{problem.kind.title}: Relay could not accept the event. Resend it unless the vendor retries."
    return LastRejection(at, cause, detail)
