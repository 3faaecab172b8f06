"""The receiver's control routes: the help page, `/received` and `/secret`.

Only `/secret` and `DELETE /received` affect how deliveries are handled. Long responses are rendered in chunks, so that
they do not block deliveries.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from itertools import islice

import msgspec

from relay.domain.auth.secret import Secret
from relay.extras.testkit.acks import Acknowledger
from relay.extras.testkit.arrivals import Arrival, ArrivalLog
from relay.extras.testkit.chat.fake import JSON
from relay.extras.testkit.chat.router import USAGE
from relay.extras.testkit.keyring import DEFAULT_NAME, Keyring
from relay.extras.testkit.modes import MODES, HeaderLines, InvalidOption, PlainResponse, problem

CHUNK_SIZE = 50
"""The number of arrivals to render before yielding to the event loop."""

_COUNTS_PER_CHUNK = 10 * CHUNK_SIZE
_NUMBER = re.compile(r"[0-9]{1,15}(\.[0-9]{1,9})?")
_MIN_TIMESTAMP = 1e9
_MIN_TIMESTAMP_MS = 1e12
_BINARY_HEADERS: HeaderLines = (
    (b"content-type", b"application/octet-stream"),
    (b"x-content-type-options", b"nosniff"),
)
_SECRET_TEXT = re.compile(r"[\x21-\x7e]{1,512}")
_FRONT_PAGE = """\
A test receiver for Relay. Add any path after a mode to distinguish endpoints: /ok/ledger-writer.
Add ?body=1 to keep the request body.

{modes}

  POST /secret[/NAME]              register a secret or public key for /verify, or only for /verify/NAME
  DELETE /secret[/NAME]            remove all secrets, or those of NAME
  GET /received                    list received requests; filter with ?since=NUMBER, ?since=TIME, ?path=,
                                   ?delivery_id=, ?limit=, ?headers=0
  GET /received/counts             count the requests per delivery id
  GET /received/DELIVERY_ID/body   get the body of the delivery's latest request
  DELETE /received                 clear the log and reset the modes

{chats}"""
_BOOLEANS = {"1": True, "true": True, "0": False, "false": False}


@dataclass(frozen=True, slots=True)
class StreamedJson:
    """A JSON response that is sent in chunks."""

    chunks: Iterator[bytes]
    status: int = 200
    headers: HeaderLines = JSON


@dataclass(frozen=True, slots=True)
class ControlRequest:
    """A request to a control route. If a query parameter is repeated, `query` holds its last value."""

    method: str
    segments: tuple[str, ...]
    query: Mapping[str, str]
    body: bytes


class ControlRoutes:
    """The control routes. `on_reset` is called when the log is cleared."""

    def __init__(
        self, log: ArrivalLog, keyring: Keyring, acknowledger: Acknowledger, on_reset: Callable[[], None]
    ) -> None:
        self._log = log
        self._keyring = keyring
        self._acknowledger = acknowledger
        self._on_reset = on_reset

    def respond(self, request: ControlRequest) -> PlainResponse | StreamedJson | None:
        """Handle a control request, or return None for any other path. May raise `InvalidOption`."""
        match request.segments:
            case ():
                routes: Mapping[str, Callable[[], PlainResponse | StreamedJson]] = {"GET": _front_page}
            case ("received",):
                routes = {"GET": lambda: self._received(request.query), "DELETE": self._clear}
            case ("received", "counts"):
                routes = {"GET": self._counts}
            case ("received", delivery_id, "body"):
                routes = {"GET": lambda: self._body(delivery_id)}
            case ("secret", *name):
                routes = {
                    "POST": lambda: self._add_secret("/".join(name), request.body),
                    "DELETE": lambda: self._remove_secrets("/".join(name)),
                }
            case _:
                return None
        respond = routes.get("GET" if request.method == "HEAD" else request.method)
        return _method_not_allowed(routes) if respond is None else respond()

    def _received(self, query: Mapping[str, str]) -> StreamedJson:
        limit, with_headers = _output_options(query)
        matching = filter(_arrival_filter(query), self._log.kept())
        arrivals = list(islice(matching, limit))
        summary = {
            "total": self._log.total,
            "dropped": self._log.dropped,
            "incomplete": self._log.incomplete,
            "acks": asdict(self._acknowledger.counts()),
            "next_since": arrivals[-1].number if arrivals else None,
        }
        ids = dict.fromkeys(arrival.delivery_id for arrival in arrivals if arrival.delivery_id is not None)
        counts = {delivery_id: self._log.count(delivery_id) for delivery_id in ids}
        return StreamedJson(_received_chunks(summary, arrivals, counts, with_headers=with_headers))

    def _counts(self) -> StreamedJson:
        counts = self._log.counts()
        summary = {
            "total": self._log.total,
            "distinct": len(counts),
            "forgotten": self._log.forgotten_ids,
            "duplicates": sum(counts.values()) - len(counts),
        }
        return StreamedJson(_count_chunks(summary, counts))

    def _body(self, delivery_id: str) -> PlainResponse:
        arrival = self._log.latest(delivery_id)
        if arrival is None:
            return problem(404, "not_found", "No request with this delivery id is recorded.")
        if arrival.body is None:
            return problem(404, "body_not_kept", "The body was not kept. Add ?body=1 to the endpoint's URL.")
        return PlainResponse(200, _BINARY_HEADERS, arrival.body)

    def _clear(self) -> PlainResponse:
        self._log.clear()
        self._on_reset()
        return PlainResponse(204, ())

    def _add_secret(self, name: str, body: bytes) -> PlainResponse:
        text = body.decode("ascii", "replace").strip()
        if not _SECRET_TEXT.fullmatch(text):
            raise InvalidOption("The body must be the secret: 1 to 512 visible ASCII characters.")
        return _change_keyring(lambda: self._keyring.add(Secret(text), name))

    def _remove_secrets(self, name: str) -> PlainResponse:
        # A path without a name has `DEFAULT_NAME`, and removes all secrets.
        return _change_keyring(lambda: self._keyring.forget(None if name == DEFAULT_NAME else name))


def _change_keyring(change: Callable[[], None]) -> PlainResponse:
    """Apply a change to the keyring. Return 500 if it could not be saved."""
    try:
        change()
    except OSError as error:
        return problem(
            500, "not_kept", f"The change could not be saved and lasts only until the receiver stops: {error.strerror}."
        )
    return PlainResponse(204, ())


def _front_page() -> PlainResponse:
    modes = "\n".join(f"  {mode.usage:<32} {mode.summary}" for mode in MODES.values())
    return PlainResponse(200, body=_FRONT_PAGE.format(modes=modes, chats=USAGE).encode())


def _method_not_allowed(methods: Iterable[str]) -> PlainResponse:
    allowed = ", ".join(methods)
    response = problem(405, "method_not_allowed", f"Allowed methods: {allowed}.")
    return PlainResponse(405, (*response.headers, (b"allow", allowed.encode())), response.body)


def _received_chunks(
    summary: Mapping[str, object], arrivals: Sequence[Arrival], counts: Mapping[str, int], *, with_headers: bool
) -> Iterator[bytes]:
    """Yield the JSON of `/received`, `CHUNK_SIZE` arrivals at a time."""
    yield _open_object(summary) + b',"data":['
    for start in range(0, len(arrivals), CHUNK_SIZE):
        rendered = [_render(arrival, with_headers=with_headers) for arrival in arrivals[start : start + CHUNK_SIZE]]
        separator = b"," if start else b""
        yield separator + _without_brackets(rendered)
    yield b'],"counts":{'
    yield from _count_members(counts)
    yield b"}}"


def _count_chunks(summary: Mapping[str, object], counts: Mapping[str, int]) -> Iterator[bytes]:
    """Yield the JSON of `/received/counts` in chunks."""
    yield _open_object(summary) + b',"counts":{'
    yield from _count_members(counts)
    yield b"}}"


def _count_members(counts: Mapping[str, int]) -> Iterator[bytes]:
    """Yield the members of the `counts` object in chunks, without its braces."""
    remaining, separator = iter(counts.items()), b""
    while chunk := dict(islice(remaining, _COUNTS_PER_CHUNK)):
        yield separator + _without_brackets(chunk)
        separator = b","


def _open_object(members: Mapping[str, object]) -> bytes:
    """Encode a JSON object without its closing brace, so that more members can follow."""
    return msgspec.json.encode(members)[:-1]


def _without_brackets(container: object) -> bytes:
    """Encode a JSON array or object without its outer brackets or braces."""
    return msgspec.json.encode(container)[1:-1]


def _render(arrival: Arrival, *, with_headers: bool) -> dict[str, object]:
    """Render an arrival. Repeated headers are joined with commas and listed in `repeated_headers`."""
    rendered: dict[str, object] = {
        "number": arrival.number,
        "at": datetime.fromtimestamp(arrival.at, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z"),
        "method": arrival.method,
        "path": arrival.path,
        "query": arrival.query,
        "delivery_id": arrival.delivery_id,
        "receipt_id": arrival.header("relay-receipt-id"),
        "event_id": arrival.header("relay-event-id"),
        "count": arrival.count,
        "size": arrival.size,
        "sha256": arrival.sha256,
        "status": arrival.status,
        "refusal": arrival.refusal,
    }
    if with_headers:
        values: dict[str, list[str]] = {}
        for name, value in arrival.headers:
            values.setdefault(name, []).append(value)
        rendered["headers"] = {name: ", ".join(lines) for name, lines in values.items()}
        rendered["repeated_headers"] = [name for name, lines in values.items() if len(lines) > 1]
    return rendered


def _output_options(query: Mapping[str, str]) -> tuple[int | None, bool]:
    """Return the `limit` and `headers` options of `/received`. Raise `InvalidOption` for a bad or unknown option."""
    known = ("since", "path", "delivery_id", "limit", "headers")
    for name in query:
        if name not in known:
            raise InvalidOption(f"Unknown option {name[:40]!r}. Allowed: {', '.join(known)}.")
    limit = query.get("limit")
    if limit is not None and not re.fullmatch(r"[0-9]{1,9}", limit):
        raise InvalidOption("`limit` must be a whole number.")
    headers = _BOOLEANS.get(query.get("headers", "1"))
    if headers is None:
        raise InvalidOption("`headers` must be 1 or 0.")
    return None if limit is None else int(limit), headers


def _arrival_filter(query: Mapping[str, str]) -> Callable[[Arrival], bool]:
    is_since = _since(query.get("since", "0"))
    path, delivery_id = query.get("path"), query.get("delivery_id")
    return lambda arrival: (
        (path is None or arrival.path == path)
        and (delivery_id is None or arrival.delivery_id == delivery_id)
        and is_since(arrival)
    )


def _since(text: str) -> Callable[[Arrival], bool]:
    """Parse the `since` query parameter into a filter for recorded requests.

    A number below one billion is a sequence number, and selects the requests after it. Any other value is a time (RFC
    3339, Unix seconds or Unix milliseconds), and selects the requests from that time on.
    """
    if not _NUMBER.fullmatch(text):
        return _since_timestamp(text)
    number = float(text)
    if number < _MIN_TIMESTAMP:
        return lambda arrival: arrival.number > number
    timestamp = number / 1000 if number >= _MIN_TIMESTAMP_MS else number
    return lambda arrival: arrival.at >= timestamp


def _since_timestamp(text: str) -> Callable[[Arrival], bool]:
    try:
        # A plus sign that was not escaped in the query arrives as a space.
        parsed = datetime.fromisoformat(text.replace(" ", "+"))
    except ValueError:
        raise InvalidOption("`since` must be a request's sequence number, an RFC 3339 time or Unix seconds.") from None
    timestamp = (parsed if parsed.tzinfo else parsed.replace(tzinfo=UTC)).timestamp()
    return lambda arrival: arrival.at >= timestamp
