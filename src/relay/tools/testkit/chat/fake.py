"""State shared by the fake chat services: messages, rate limits and scripted errors.

The state is limited in size and never includes tokens. `telegram` and `discord` implement the wire formats.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, field

import msgspec

from relay.tools.testkit.modes import Answer, BadOption, HeaderLines

KEEP_MESSAGES = 10_000
PLACES_KEPT = 10_000
MOST_TIMES = 1_000_000
LONGEST_WAIT_SECONDS = 86_400.0

JSON: HeaderLines = ((b"content-type", b"application/json"),)

_NUMBER = re.compile(r"[0-9]{1,9}(\.[0-9]{1,6})?")
_CHAT = re.compile(r"-?[0-9]{1,19}")
_OPTIONS = ("error", "times", "retry_after", "header", "migrate_to", "limit", "seconds")


@dataclass(frozen=True, slots=True)
class Limit:
    """A limit of `requests` per `seconds`. Zero requests means no limit."""

    number: int
    seconds: float


@dataclass(frozen=True, slots=True)
class Script:
    """A named error to return, with its retry delay or migration target."""

    error: str
    retry_after: float = 1.0
    header: bool = True
    migrate_to: int = -1001


@dataclass(frozen=True, slots=True)
class Message:
    """A message posted to a chat. `pings` lists the mentions that would have notified someone."""

    to: str
    text: str
    pings: tuple[str, ...]
    at: float


@dataclass(slots=True)
class _Place:
    """The state of a chat or webhook. The scripted error repeats forever if `remaining` is None."""

    limit: Limit
    taken: deque[float] = field(default_factory=deque)
    script: Script | None = None
    left: int | None = None


class Service:
    """The chats of one service. `default_limit` returns the rate limit of a chat that has none configured."""

    def __init__(self, errors: tuple[str, ...], default_limit: Callable[[str], Limit]) -> None:
        self.errors = errors
        self._default_limit = default_limit
        self.forget(None)

    def forget(self, place: str | None) -> None:
        """Reset one chat, or all of them."""
        if place is None:
            self._places: dict[str, _Place] = {}
            self._messages: deque[Message] = deque(maxlen=KEEP_MESSAGES)
        else:
            self._places.pop(place, None)
            self._messages = deque((each for each in self._messages if each.to != place), maxlen=KEEP_MESSAGES)

    def messages(self, place: str | None) -> list[Message]:
        """Return the messages of one chat, or of all, oldest first."""
        return [each for each in self._messages if place is None or each.to == place]

    def take(self, message: Message) -> int:
        """Store a message and return its number."""
        self._messages.append(message)
        return len(self._messages)

    def script_of(self, place: str) -> Script | None:
        """Return the chat's scripted error, if any, and use up one repetition."""
        chat = self._place(place)
        if chat.script is None or chat.left is None:
            return chat.script
        script, chat.left = chat.script, chat.left - 1
        if not chat.left:
            chat.script = chat.left = None
        return script

    def wait_of(self, place: str, now: float) -> float:
        """Return the seconds until the chat accepts a request. If that is 0, count this request."""
        chat = self._place(place)
        while chat.taken and chat.taken[0] <= now - chat.limit.seconds:
            chat.taken.popleft()
        if not chat.limit.number:
            return 0.0
        if len(chat.taken) >= chat.limit.number:
            return chat.taken[0] + chat.limit.seconds - now
        chat.taken.append(now)
        return 0.0

    def tell(self, place: str, options: Mapping[str, str]) -> None:
        """Set a chat's rate limit or scripted error. May raise `BadOption`."""
        for name in options:
            if name not in _OPTIONS:
                raise BadOption(f"Unknown option {name[:40]!r}. Allowed: {', '.join(_OPTIONS)}.")
        if not {"error", "limit"} & set(options):
            raise BadOption("Specify `error` or `limit`.")
        error = options.get("error")
        if error is not None and error not in self.errors:
            raise BadOption(f"Unknown error {error[:40]!r}. Allowed: {', '.join(self.errors)}.")
        chat = self._place(place)
        if "limit" in options:
            chat.limit = Limit(int(_number(options, "limit", 0, MOST_TIMES)), _number(options, "seconds", 2.0))
        if error is not None:
            migrate_to = options.get("migrate_to", "-1001")
            if not _CHAT.fullmatch(migrate_to):
                raise BadOption("`migrate_to` must be a numeric chat id.")
            chat.script = Script(
                error, _number(options, "retry_after", 1.0), options.get("header", "1") != "0", int(migrate_to)
            )
            chat.left = int(_number(options, "times", 1, MOST_TIMES)) if "times" in options else None

    def _place(self, place: str) -> _Place:
        chat = self._places.get(place)
        if chat is None:
            if len(self._places) >= PLACES_KEPT:
                self._places.clear()
            chat = self._places[place] = _Place(self._default_limit(place))
        return chat


def control(service: Service, method: str, place: str | None, options: Mapping[str, str]) -> Answer | None:
    """Handle a control request, or return None for an unsupported method. May raise `BadOption`."""
    if method == "GET":
        return json_answer(200, {"data": [asdict(each) for each in service.messages(place)]})
    if method == "POST":
        if place is None:
            raise BadOption("Specify the chat: /telegram/{chat} or /discord/{webhook}.")
        service.tell(place, options)
        return Answer(204, ())
    if method == "DELETE":
        service.forget(place)
        return Answer(204, ())
    return None


def json_answer(status: int, value: object, *headers: tuple[bytes, bytes]) -> Answer:
    return Answer(status, (*JSON, *headers), msgspec.json.encode(value))


def _number(options: Mapping[str, str], name: str, default: float, most: float = LONGEST_WAIT_SECONDS) -> float:
    text = options.get(name)
    if text is None:
        return default
    if not _NUMBER.fullmatch(text) or float(text) > most:
        raise BadOption(f"`{name}` must be a number from 0 to {most:g}.")
    return float(text)
