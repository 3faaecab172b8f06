"""The test receiver's modes (simulated behaviors such as `/slow`), as pure functions from a request to a `Reply`.

All options are validated here, which limits the duration and size of every reply. The `responses` module sends the
replies.
"""

import math
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from hashlib import blake2b
from http import HTTPStatus
from urllib.parse import quote
from uuid import UUID

import msgspec

from relay.domain import ids
from relay.extras.testkit.verification import VerificationFailure

MAX_WAIT_MS = 600_000
MAX_BODY_KB = 1024 * 1024
MAX_BOMB_MB = 1024
_BODILESS_STATUSES = (204, 205, 304)

HeaderLines = tuple[tuple[bytes, bytes], ...]

# Printable ASCII without a space at either end, or nothing.
_HEADER_VALUE = re.compile(r"[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?|")
_URL_CHARACTERS = "!#$%&'()*+,/:;=?@[]~-._"
_TEXT: HeaderLines = ((b"content-type", b"text/plain; charset=utf-8"),)
_PROBLEM: HeaderLines = ((b"content-type", b"application/problem+json"),)


class InvalidOption(ValueError):
    """A request has an invalid path or query option. The message says what is allowed."""


@dataclass(frozen=True, slots=True)
class PlainResponse:
    """An ordinary response that is sent immediately."""

    status: int
    headers: HeaderLines = _TEXT
    body: bytes = b""


@dataclass(frozen=True, slots=True)
class DelayedResponse:
    """An ordinary response that is sent after a delay."""

    seconds: float
    response: PlainResponse

    @property
    def status(self) -> int:
        return self.response.status


@dataclass(frozen=True, slots=True)
class LargeBody:
    """A body of `size` bytes, sent as fast as the client reads it."""

    status: int
    size: int


@dataclass(frozen=True, slots=True)
class Trickle:
    """An endless body, sent at one byte every `seconds`."""

    status: int
    seconds: float


@dataclass(frozen=True, slots=True)
class GzipBomb:
    """A small gzip body that expands to `mebibytes` of zeros."""

    mebibytes: int
    status: int = 200


@dataclass(frozen=True, slots=True)
class Hang:
    """No response. The connection stays open until the client disconnects."""

    status: None = None


@dataclass(frozen=True, slots=True)
class Reset:
    """A connection reset in the middle of the body, or before the first byte if `status` is None."""

    status: int | None = 200


@dataclass(frozen=True, slots=True)
class AckLater:
    """An immediate 202, followed by an explicit ack after `seconds`."""

    seconds: float
    receipt_id: str
    delivery_id: str
    status: int = 202


Reply = PlainResponse | DelayedResponse | LargeBody | Trickle | GzipBomb | Hang | Reset | AckLater


@dataclass(frozen=True, slots=True)
class ModeRequest:
    """The parts of a request from which a mode, such as `/slow`, chooses its reply."""

    path: str
    rest: tuple[str, ...]
    """The path segments after the mode."""
    query: Mapping[str, str]
    """The last value of each query parameter."""
    headers: Mapping[bytes, bytes]
    """The request headers, with lowercase names."""
    request_number: int
    """The request's sequence number among the requests to this path, starting at 1."""
    verify: Callable[[], VerificationFailure | None]
    """Checks the signature. It is a callback because only `/verify` needs the result."""


@dataclass(frozen=True, slots=True)
class Mode:
    """A mode's help text and the function that chooses its reply."""

    usage: str
    summary: str
    plan_reply: Callable[[ModeRequest], Reply]


def plan_reply(mode: str, request: ModeRequest) -> Reply | None:
    """Return the mode's reply, or None for an unknown mode. May raise `InvalidOption`."""
    known = MODES.get(mode)
    return None if known is None else known.plan_reply(request)


def problem(status: int, code: str, detail: str) -> PlainResponse:
    """Return an RFC 9457 problem response."""
    document = {"title": HTTPStatus(status).phrase, "status": status, "code": code, "detail": detail}
    return PlainResponse(status, _PROBLEM, msgspec.json.encode(document))


_OK = PlainResponse(200, body=b"ok\n")


def _verify(request: ModeRequest) -> Reply:
    rejection = request.verify()
    return _OK if rejection is None else problem(401, rejection.reason, rejection.detail)


def _status(request: ModeRequest) -> Reply:
    code = request.rest[0] if request.rest else ""
    if not re.fullmatch(r"[2-5][0-9]{2}", code):
        raise InvalidOption("Specify a status code from 200 to 599, for example /status/503.")
    return _plain(int(code))


def _slow(request: ModeRequest) -> Reply:
    return DelayedResponse(_seconds(request, 1_000), _plain(_status_option(request, 200)))


def _flaky(request: ModeRequest) -> Reply:
    failure_rate = _number(request, "pct", 50, maximum=100) / 100
    seed = request.query.get("seed", "")
    digest = blake2b(f"{seed}\0{request.path}\0{request.request_number}".encode(), digest_size=8).digest()
    # The hash acts as a repeatable random number below 2**64.
    fails = int.from_bytes(digest, "big") < failure_rate * 2**64
    return _plain(_status_option(request, 500)) if fails else _OK


def _too_many(request: ModeRequest) -> Reply:
    value = request.query.get("retry_after", "1")
    if not _HEADER_VALUE.fullmatch(value):
        raise InvalidOption("`retry_after` must be printable ASCII or empty.")
    return PlainResponse(429, (*_TEXT, (b"retry-after", value.encode("ascii"))), b"too many requests\n")


def _bigbody(request: ModeRequest) -> Reply:
    kibibytes = _number(request, "kb", 1024, maximum=MAX_BODY_KB)
    return _if_body_allowed(LargeBody(_status_option(request, 200), int(kibibytes * 1024)))


def _trickle(request: ModeRequest) -> Reply:
    return _if_body_allowed(Trickle(_status_option(request, 200), _seconds(request, 50, minimum=1)))


def _if_body_allowed(reply: LargeBody | Trickle) -> Reply:
    return _plain(reply.status) if reply.status in _BODILESS_STATUSES else reply


def _reset(request: ModeRequest) -> Reply:
    at = request.query.get("at", "body")
    if at not in ("body", "start"):
        raise InvalidOption("`at` must be body (mid-response) or start (before the first byte).")
    return Reset(200 if at == "body" else None)


def _redirect(request: ModeRequest) -> Reply:
    to = request.query.get("to", "/ok")
    status = _status_option(request, 302)
    if not 300 <= status <= 399:
        raise InvalidOption("`status` must be from 300 to 399.")
    return PlainResponse(status, (*_TEXT, (b"location", quote(to, safe=_URL_CHARACTERS).encode())))


def _gzipbomb(request: ModeRequest) -> Reply:
    return GzipBomb(int(_number(request, "mb", 100, minimum=1, maximum=MAX_BOMB_MB)))


def _toggle(request: ModeRequest) -> Reply:
    every = int(_number(request, "every", 1, minimum=1, maximum=1_000_000))
    is_up = (request.request_number - 1) // every % 2 == 0
    return _OK if is_up else _plain(_status_option(request, 500))


def _ack_later(request: ModeRequest) -> Reply:
    receipt_id = request.headers.get(b"relay-receipt-id", b"").decode("latin-1")
    delivery_id = request.headers.get(b"relay-delivery-id", b"").decode("latin-1")
    try:
        ids.parse(ids.RECEIPT, receipt_id)
        delivery = UUID(delivery_id)
    except ValueError:
        raise InvalidOption("An ack requires the Relay-Receipt-Id and Relay-Delivery-Id headers.") from None
    return AckLater(_seconds(request, 1_000), receipt_id, str(delivery))


MODES: Mapping[str, Mode] = {
    "ok": Mode("/ok", "200", lambda _: _OK),
    "verify": Mode("/verify", "200 if the signature, timestamp and digest are valid, otherwise 401", _verify),
    "always500": Mode("/always500", "500", lambda _: _plain(500)),
    "status": Mode("/status/{code}", "the given status, 200 to 599", _status),
    "slow": Mode("/slow?ms=1000&status=200", "responds after the given delay", _slow),
    "flaky": Mode(
        "/flaky?pct=50&seed=&status=500",
        "fails the given percentage of requests; the same seed fails the same requests",
        _flaky,
    ),
    "429": Mode("/429?retry_after=1", "429 with the given Retry-After, sent verbatim", _too_many),
    "bigbody": Mode("/bigbody?kb=1024&status=200", "a body of the given size", _bigbody),
    "trickle": Mode("/trickle?ms=50&status=200", "an endless body, one byte per interval", _trickle),
    "hang": Mode("/hang", "accepts the request and never responds", lambda _: Hang()),
    "reset": Mode("/reset?at=body", "resets the connection mid-response, or before it (at=start)", _reset),
    "redirect": Mode("/redirect?to=/ok&status=302", "redirects to the given location", _redirect),
    "gzipbomb": Mode("/gzipbomb?mb=100", "a small gzip body that expands to the given size", _gzipbomb),
    "toggle": Mode("/toggle?every=1&status=500", "alternates success and failure every N requests", _toggle),
    "ack-later": Mode("/ack-later?ms=1000", "202, then an explicit ack after the given delay", _ack_later),
}


def _plain(status: int) -> PlainResponse:
    """Return a response whose body is the status phrase, if the status allows a body."""
    if status in _BODILESS_STATUSES:
        return PlainResponse(status, ())
    try:
        phrase = HTTPStatus(status).phrase
    except ValueError:
        phrase = "Unknown Status"
    return PlainResponse(status, body=f"{status} {phrase}\n".encode())


def _number(request: ModeRequest, name: str, default: float, *, maximum: float, minimum: float = 0) -> float:
    text = request.query.get(name)
    if text is None:
        return default
    try:
        number = float(text)
    except ValueError:
        number = math.nan
    if not minimum <= number <= maximum:
        raise InvalidOption(f"`{name}` must be a number from {minimum:g} to {maximum:g}.")
    return number


def _seconds(request: ModeRequest, default_ms: float, *, minimum: float = 0) -> float:
    return _number(request, "ms", default_ms, minimum=minimum, maximum=MAX_WAIT_MS) / 1000


def _status_option(request: ModeRequest, default: int) -> int:
    return int(_number(request, "status", default, minimum=200, maximum=599))
