"""Error codes and their RFC 9457 problem documents.

A code's meaning and status never change. A document reveals no internals, and includes client input only in escaped
form.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from itertools import islice
from typing import Any

import msgspec

from relay.domain.events.ingest_failure import IngestFailureReason, RejectReason
from relay.web.responses import Headers, HttpResponse

MEDIA_TYPE = b"application/problem+json"

MAX_FIELD_ERRORS = 50
"""Maximum field errors in one response, so that a client cannot make it arbitrarily large."""

MAX_DETAIL_CHARACTERS = 3_000
"""Maximum length of a problem's `detail`. It leaves room for a corrected URL."""

MAX_FIELD_CHARACTERS = 1_000
"""Maximum length of any other text in a problem, such as a field error or its pointer."""


class ErrorCode(StrEnum):
    """A stable, machine-readable error code."""

    MALFORMED = "malformed"
    TYPE_MISSING = "type_missing"
    DIGEST_MISMATCH = "digest_mismatch"
    BAD_CURSOR = "bad_cursor"
    BAD_FILTER = "bad_filter"
    RELAY_LOOP = "relay_loop"
    CREDENTIAL_MISSING = "credential_missing"
    CREDENTIAL_INVALID = "credential_invalid"
    SIGNATURE_INVALID = "signature_invalid"
    SCOPE_MISSING = "scope_missing"
    TYPE_FORBIDDEN = "type_forbidden"
    TRANSFORMATION_FORBIDDEN = "transformation_forbidden"
    NOT_FOUND = "not_found"
    METHOD_NOT_ALLOWED = "method_not_allowed"
    BODY_TIMEOUT = "body_timeout"
    IDEMPOTENCY_KEY_REUSED = "idempotency_key_reused"
    OUTCOME_UNKNOWN = "outcome_unknown"
    NOT_REDRIVABLE = "not_redrivable"
    ACK_REFUSED = "ack_refused"
    NOT_WAITING = "not_waiting"
    SCHEMA_EXISTS = "schema_exists"
    FIRST_KEY = "first_key"
    LAST_KEY = "last_key"
    TENANT_IN_USE = "tenant_in_use"
    LIMIT_REACHED = "limit_reached"
    UPGRADE_IN_PROGRESS = "upgrade_in_progress"
    PAYLOAD_ERASED = "payload_erased"
    PRECONDITION_FAILED = "precondition_failed"
    PAYLOAD_TOO_LARGE = "payload_too_large"
    CONTENT_TYPE = "content_type"
    SCHEMA_VIOLATION = "schema_violation"
    RESERVED_TYPE = "reserved_type"
    URL_REFUSED = "url_refused"
    INVALID = "invalid"
    UNSTORABLE = "unstorable"
    RATE_LIMITED = "rate_limited"
    INTERNAL = "internal"
    JOURNAL_QUORUM = "journal_quorum"
    DATABASE_UNAVAILABLE = "database_unavailable"
    OVERLOADED = "overloaded"
    DRAINING = "draining"
    SOURCE_NOT_READY = "source_not_ready"


@dataclass(frozen=True, slots=True)
class ErrorKind:
    """The HTTP status, title and documentation of an error code.

    `counted_as` is the `reason` under which the metrics count this error, or None if it is not counted.
    """

    status: int
    title: str
    meaning: str
    counted_as: RejectReason | IngestFailureReason | None = None


_R, _F = RejectReason, IngestFailureReason

ERRORS: Mapping[ErrorCode, ErrorKind] = {
    ErrorCode.MALFORMED: ErrorKind(
        400,
        "Malformed request",
        "A header or the body could not be parsed. Oversized headers get 431, and an unknown transfer coding 501.",
        _R.MALFORMED,
    ),
    ErrorCode.TYPE_MISSING: ErrorKind(
        400,
        "Event type missing",
        "The event has neither a top-level string `type` nor a `Relay-Event-Type` header.",
        _R.MALFORMED,
    ),
    ErrorCode.DIGEST_MISMATCH: ErrorKind(
        400,
        "Digest mismatch",
        "The body does not match `Relay-Content-Digest`. Nothing was stored. Send the request again.",
        _R.MALFORMED,
    ),
    ErrorCode.BAD_CURSOR: ErrorKind(
        400, "Invalid cursor", "`cursor` is not a `next_cursor` from this list. Start again without a cursor."
    ),
    ErrorCode.BAD_FILTER: ErrorKind(
        400,
        "Invalid filter",
        "A query parameter, or a filter in the body, has an unknown name or value. `detail` lists the valid ones.",
        _R.MALFORMED,
    ),
    ErrorCode.RELAY_LOOP: ErrorKind(
        400,
        "Relay loop",
        "The event passed through more than eight Relay instances. An endpoint's URL probably points back to Relay.",
        _R.LOOP,
    ),
    ErrorCode.CREDENTIAL_MISSING: ErrorKind(
        401, "Credential missing", "The request requires authentication.", _R.CREDENTIAL
    ),
    ErrorCode.CREDENTIAL_INVALID: ErrorKind(
        401, "Credential invalid", "The credential is unknown, revoked or expired.", _R.CREDENTIAL
    ),
    ErrorCode.SIGNATURE_INVALID: ErrorKind(
        401, "Signature invalid", "The request's signature or timestamp is invalid.", _R.SIGNATURE
    ),
    ErrorCode.SCOPE_MISSING: ErrorKind(
        403, "Scope missing", "The credential does not have permission for this request.", _R.SCOPE
    ),
    ErrorCode.TYPE_FORBIDDEN: ErrorKind(
        403, "Event type forbidden", "The type is not among the source's `event_types`.", _R.SCOPE
    ),
    ErrorCode.TRANSFORMATION_FORBIDDEN: ErrorKind(
        403,
        "Transformation forbidden",
        "The script is the organization's, `portal.transformations` is off, or Relay cannot confine scripts.",
    ),
    ErrorCode.NOT_FOUND: ErrorKind(404, "Not found", "The path or resource does not exist."),
    ErrorCode.METHOD_NOT_ALLOWED: ErrorKind(
        405,
        "Method not allowed",
        "The path does not support this method. The `Allow` header lists the supported methods.",
    ),
    ErrorCode.BODY_TIMEOUT: ErrorKind(
        408,
        "Body timeout",
        "The body did not arrive in time. Nothing was stored. Send the request again.",
        _R.MALFORMED,
    ),
    ErrorCode.IDEMPOTENCY_KEY_REUSED: ErrorKind(
        409,
        "Idempotency key reused",
        "This `Idempotency-Key` was already used with a different event type, path, body or channels. "
        "The new event was not stored.",
        _R.IDEMPOTENCY,
    ),
    ErrorCode.OUTCOME_UNKNOWN: ErrorKind(
        409,
        "Outcome unknown",
        "An earlier request with this `Idempotency-Key` was interrupted, and may have taken effect. If it did not, use "
        "a new key.",
    ),
    ErrorCode.NOT_REDRIVABLE: ErrorKind(
        409,
        "Cannot resend",
        (
            "The delivery is in flight, or its endpoint was removed. Or the event was canceled, is missing, or has "
            "lost its payload. Or the endpoint cannot get it: its subscription excludes the event, or a test or a "
            "notice was addressed elsewhere. See `detail` for the reason."
        ),
    ),
    ErrorCode.ACK_REFUSED: ErrorKind(
        409, "Ack refused", "Relay has not sent the delivery, or its endpoint does not use explicit acks."
    ),
    ErrorCode.NOT_WAITING: ErrorKind(
        409,
        "Delivery is not waiting",
        "Only a pending delivery can be canceled or sent now. This one is in flight or has finished.",
    ),
    ErrorCode.SCHEMA_EXISTS: ErrorKind(
        409,
        "Schema exists",
        "This schema version already exists with different content. Versions are immutable, so create a new one.",
    ),
    ErrorCode.FIRST_KEY: ErrorKind(
        409,
        "Admin key required",
        "No credential exists yet. The first one must be an API key with the `admin` or `operator` scope.",
    ),
    ErrorCode.LAST_KEY: ErrorKind(
        409, "Last admin key", "This is the last key that can create keys for its tenant. Create a replacement first."
    ),
    ErrorCode.TENANT_IN_USE: ErrorKind(
        409, "Tenant in use", "The tenant still has endpoints, sources or keys. Remove them first."
    ),
    ErrorCode.LIMIT_REACHED: ErrorKind(
        409, "Limit reached", "The tenant already has the number of endpoints, sources or event types in `limit`."
    ),
    ErrorCode.UPGRADE_IN_PROGRESS: ErrorKind(
        409,
        "Upgrade in progress",
        "A running gateway or dispatcher is too old for this feature. Finish the upgrade, then repeat the request.",
    ),
    ErrorCode.PAYLOAD_ERASED: ErrorKind(
        410, "Payload erased", "The event's payload was permanently erased, or a customer asked for a canceled event's."
    ),
    ErrorCode.PRECONDITION_FAILED: ErrorKind(
        412,
        "Precondition failed",
        "`If-Match` does not match the endpoint's current `ETag`, or `if-closed` found an open receipt. "
        "Nothing was changed. Fetch the resource again.",
    ),
    ErrorCode.PAYLOAD_TOO_LARGE: ErrorKind(
        413,
        "Payload too large",
        "The body, or a payload in it, exceeds the limit in `limit_bytes` or `limit_events`.",
        _R.SIZE,
    ),
    ErrorCode.CONTENT_TYPE: ErrorKind(
        415,
        "Unsupported content type",
        "The body's media type, charset or content encoding is not supported.",
        _R.CONTENT_TYPE,
    ),
    ErrorCode.SCHEMA_VIOLATION: ErrorKind(
        422,
        "Schema violation",
        "The payload does not match the schema for its event type. `errors` has a JSON Pointer for each error.",
        _R.SCHEMA,
    ),
    ErrorCode.RESERVED_TYPE: ErrorKind(
        422,
        "Reserved event type",
        "In this tenant, only Relay publishes event types that start with `relay.`. Use another type.",
        _R.MALFORMED,
    ),
    ErrorCode.URL_REFUSED: ErrorKind(
        422,
        "URL not allowed",
        "Relay does not send to this URL. `reason` is a machine-readable code, and `detail` says how to fix it.",
    ),
    ErrorCode.INVALID: ErrorKind(
        422, "Invalid", "The body is valid JSON but has invalid fields. `errors` has a JSON Pointer for each error."
    ),
    ErrorCode.UNSTORABLE: ErrorKind(
        422,
        "Unstorable",
        "The event contains data that the database cannot store, or that filters cannot examine. It was not stored.",
        _R.MALFORMED,
    ),
    ErrorCode.RATE_LIMITED: ErrorKind(
        429,
        "Rate limited",
        "The tenant exceeded its `events_per_second`, or a limit on a customer's changes or on exports. The event or "
        "change was not stored. Try again after `Retry-After`.",
        _R.RATE_LIMIT,
    ),
    ErrorCode.INTERNAL: ErrorKind(
        500, "Internal error", "An unexpected error occurred. Relay's log has the details.", _F.INTERNAL
    ),
    ErrorCode.JOURNAL_QUORUM: ErrorKind(
        503,
        "Journal quorum unavailable",
        "Too few replicas confirmed the event in time. Try again.",
        _F.JOURNAL_QUORUM,
    ),
    ErrorCode.DATABASE_UNAVAILABLE: ErrorKind(
        503,
        "Database unavailable",
        "The database did not respond, is read-only, has a full disk or is at its connection limit. Try again with the "
        "same `Idempotency-Key`.",
        _F.DATABASE_UNAVAILABLE,
    ),
    ErrorCode.OVERLOADED: ErrorKind(
        503,
        "Overloaded",
        "Too many requests are in progress, or another event of the batch failed. The event or change was not stored. "
        "Try again.",
        _F.OVERLOADED,
    ),
    ErrorCode.DRAINING: ErrorKind(
        503, "Draining", "This gateway is shutting down. The event was not stored. Try again.", _F.DRAINING
    ),
    ErrorCode.SOURCE_NOT_READY: ErrorKind(
        503,
        "Source not ready",
        "A vendor source has no secret yet, or the gateway cannot use a source's secret or options.",
        _R.CREDENTIAL,
    ),
}
"""Every error code, in documentation order."""


@dataclass(frozen=True, slots=True)
class FieldError:
    """An error in one part of a JSON body. `pointer` is an RFC 6901 JSON Pointer, empty for the whole body.

    `detail` is written for callers of the API. A form words some errors differently, from their `code` and `context`.
    For pydantic's errors, those are its `type` and `ctx`. Responses do not include them.
    """

    pointer: str
    detail: str
    code: str = ""
    context: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Problem:
    """An error to return to the client. `extra` adds fields to the document, and `headers` adds response headers.

    `status` replaces the code's usual status, where HTTP prescribes a more specific one. `errors` lists the invalid
    fields of a body or a filter.
    """

    code: ErrorCode
    detail: str
    extra: Mapping[str, object] = field(default_factory=dict)
    headers: Headers = ()
    status: int | None = None
    errors: Sequence[FieldError] = ()

    def __post_init__(self) -> None:
        # All of these can quote the client's input.
        object.__setattr__(self, "errors", tuple(map(_bound_error, self.errors[:MAX_FIELD_ERRORS])))
        object.__setattr__(self, "detail", _shorten(self.detail, MAX_DETAIL_CHARACTERS))
        object.__setattr__(self, "extra", _bound(self.extra))

    @property
    def kind(self) -> ErrorKind:
        kind = ERRORS[self.code]
        return kind if self.status is None else replace(kind, status=self.status)

    @property
    def all_errors(self) -> Sequence[FieldError]:
        """The field errors, or else the problem itself as an error about the whole request."""
        return self.errors or (FieldError("", self.detail),)

    def document(self) -> dict[str, object]:
        kind = self.kind
        is_listed = self.errors and self.code not in (ErrorCode.BAD_FILTER, ErrorCode.URL_REFUSED)  # Only for forms.
        errors = [{"pointer": error.pointer, "detail": error.detail} for error in self.errors]
        return {
            "type": f"/docs#{self.code}",
            "title": kind.title,
            "status": kind.status,
            "detail": self.detail,
            "code": str(self.code),
            **({"errors": errors} if is_listed else {}),
            **self.extra,
        }

    def to_response(self) -> HttpResponse:
        headers = self.headers
        if self.code in _CHALLENGES and b"www-authenticate" not in dict(headers):
            headers = (*headers, (b"www-authenticate", self._challenge()))
        if self.kind.status == 503:
            headers = (*headers, (b"retry-after", b"1"))
        return HttpResponse(self.kind.status, MEDIA_TYPE, msgspec.json.encode(self.document()), headers)

    def _challenge(self) -> bytes:
        """Return the `WWW-Authenticate` value (RFC 6750, section 3)."""
        error = _CHALLENGES[self.code]
        scope = f', scope="{self.extra["scope"]}"' if "scope" in self.extra else ""
        return f'Bearer realm="relay"{error}{scope}'.encode()


def _shorten(text: str, limit: int) -> str:
    return text if len(text) <= limit else f"{text[: limit - 3]}..."


def _bound_error(error: FieldError) -> FieldError:
    location, detail = (_shorten(text, MAX_FIELD_CHARACTERS) for text in (error.pointer, error.detail))
    return replace(error, pointer=location, detail=detail)


def _bound(value: object) -> object:
    """Shorten the strings and lists in a JSON value."""
    if isinstance(value, str):
        return _shorten(value, MAX_FIELD_CHARACTERS)
    if isinstance(value, list):
        return [_bound(item) for item in value[:MAX_FIELD_ERRORS]]
    if isinstance(value, dict):
        return {name: _bound(item) for name, item in value.items()}
    return value


# The codes whose response has a `WWW-Authenticate` header, each with the text that it adds to that header.
_CHALLENGES = {
    ErrorCode.CREDENTIAL_MISSING: "",
    ErrorCode.CREDENTIAL_INVALID: ', error="invalid_token"',
    ErrorCode.SIGNATURE_INVALID: "",
    ErrorCode.SCOPE_MISSING: ', error="insufficient_scope"',
}


class ProblemError(Exception):
    """An exception that ends a request with the given problem."""

    def __init__(self, problem: Problem) -> None:
        super().__init__(f"{problem.code}: {problem.detail}")
        self.problem = problem


class WriteRefused(ProblemError):
    """An outage that kept a change from being made. After other outages, the change may be in effect."""


def reject(code: ErrorCode, detail: str, **extra: object) -> ProblemError:
    return ProblemError(Problem(code, detail, extra))


def too_many_requests(detail: str, retry_after_seconds: int) -> Problem:
    """Return a `rate_limited` problem, with the wait in both its document and its `Retry-After` header."""
    header = (b"retry-after", b"%d" % retry_after_seconds)
    return Problem(ErrorCode.RATE_LIMITED, detail, {"retry_after_seconds": retry_after_seconds}, (header,))


def invalid(errors: Iterable[FieldError]) -> ProblemError:
    """Return a `ProblemError` with the code `invalid` that lists the field errors. There must be at least one."""
    listed = list(islice(errors, MAX_FIELD_ERRORS))
    first = listed[0]
    where = f"{first.pointer}: " if first.pointer else ""
    more = f" (and {len(listed) - 1} more)" if len(listed) > 1 else ""
    return ProblemError(Problem(ErrorCode.INVALID, f"{where}{first.detail}{more}", errors=listed))


def pointer(*parts: str | int) -> str:
    """Return the RFC 6901 JSON Pointer for a path."""
    return "".join(f"/{str(part).replace('~', '~0').replace('/', '~1')}" for part in parts)


INTERNAL_ERROR = Problem(ErrorCode.INTERNAL, "An internal error occurred. See Relay's log for details.")
