"""State shared by the fake chat services: messages, rate limits and scripted errors.

The state is limited in size and never includes tokens. Each platform's module implements its wire format.
"""

import itertools
import re
from collections import deque
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, field, replace

import msgspec

from relay.extras.testkit.modes import HeaderLines, InvalidOption, PlainResponse

MAX_MESSAGES = 10_000
MAX_STORED_BODY_BYTES = 16 * 1024
MAX_CHATS = 10_000
MAX_TIMES = 1_000_000  # The highest value of the options `times` and `limit`.
MAX_WAIT_SECONDS = 86_400.0

JSON: HeaderLines = ((b"content-type", b"application/json"),)

_NUMBER = re.compile(r"[0-9]{1,9}(\.[0-9]{1,6})?")
_CHAT = re.compile(r"-?[0-9]{1,19}")
_OPTIONS = ("error", "times", "retry_after", "header", "migrate_to", "limit", "seconds")


@dataclass(frozen=True, slots=True)
class RateLimit:
    """A limit of `requests` per `seconds`. Zero requests means no limit."""

    requests: int
    seconds: float


@dataclass(frozen=True, slots=True)
class ScriptedError:
    """An error that a chat is configured to return.

    `retry_after` is the delay for a rate limit error, and `migrate_to` is the new chat id for a Telegram migration
    error. `header` says whether a rate limit error has headers such as `Retry-After`.
    """

    error: str
    retry_after: float = 1.0
    header: bool = True
    migrate_to: int = -1001


@dataclass(frozen=True, slots=True)
class Message:
    """A message posted to a chat. `pings` lists the mentions that would have notified someone.

    `body` is the start of the request's body, which includes any blocks or embeds.
    """

    to: str
    text: str
    pings: tuple[str, ...]
    at: float
    thread_id: str | None = None
    body: str = ""


@dataclass(slots=True)
class _ChatState:
    """The state of a chat or webhook. The scripted error repeats forever if `remaining` is None."""

    limit: RateLimit
    request_times: deque[float] = field(default_factory=deque)
    script: ScriptedError | None = None
    remaining: int | None = None


class FakeChatService:
    """The in-memory state of one fake chat service. `default_limit` returns a new chat's rate limit."""

    def __init__(self, errors: tuple[str, ...], default_limit: Callable[[str], RateLimit]) -> None:
        self.errors = errors
        self._default_limit = default_limit
        self._message_numbers = itertools.count(1)
        self.reset(None)

    def reset(self, chat_id: str | None) -> None:
        """Clear the messages, errors and limits of one chat, or of all chats if `chat_id` is None."""
        if chat_id is None:
            self._chats: dict[str, _ChatState] = {}
            self._messages: deque[Message] = deque(maxlen=MAX_MESSAGES)
        else:
            self._chats.pop(chat_id, None)
            others = (message for message in self._messages if message.to != chat_id)
            self._messages = deque(others, maxlen=MAX_MESSAGES)

    def messages(self, chat_id: str | None) -> list[Message]:
        """Return one chat's messages, oldest first, or all messages if `chat_id` is None."""
        if chat_id is None:
            return list(self._messages)
        return [message for message in self._messages if message.to == chat_id]

    def store(self, message: Message, body: bytes) -> int:
        """Store a message, and return its number. A number is never reused, even after a reset."""
        self._messages.append(replace(message, body=body[:MAX_STORED_BODY_BYTES].decode(errors="replace")))
        return next(self._message_numbers)

    def next_scripted_error(self, chat_id: str) -> ScriptedError | None:
        """Return the error that the chat is configured to return, if any, and reduce its remaining count by one."""
        chat = self._get_chat(chat_id)
        if chat.script is None or chat.remaining is None:
            return chat.script
        if chat.remaining == 0:
            return None
        chat.remaining -= 1
        return chat.script

    def rate_limit_delay(self, chat_id: str, now: float) -> float:
        """Return the seconds until the chat's rate limit allows a request. If that is 0, count the request."""
        chat = self._get_chat(chat_id)
        while chat.request_times and chat.request_times[0] <= now - chat.limit.seconds:
            chat.request_times.popleft()
        if not chat.limit.requests:
            return 0.0
        if len(chat.request_times) >= chat.limit.requests:
            return chat.request_times[0] + chat.limit.seconds - now
        chat.request_times.append(now)
        return 0.0

    def configure(self, chat_id: str, options: Mapping[str, str]) -> None:
        """Set a chat's rate limit or scripted error. May raise `InvalidOption`."""
        for name in options:
            if name not in _OPTIONS:
                raise InvalidOption(f"Unknown option {name[:40]!r}. Allowed: {', '.join(_OPTIONS)}.")
        if not {"error", "limit"} & set(options):
            raise InvalidOption("Specify `error` or `limit`.")
        error = options.get("error")
        if error is not None and error not in self.errors:
            raise InvalidOption(f"Unknown error {error[:40]!r}. Allowed: {', '.join(self.errors)}.")
        chat = self._get_chat(chat_id)
        if "limit" in options:
            chat.limit = RateLimit(int(_number(options, "limit", 0, MAX_TIMES)), _number(options, "seconds", 2.0))
        if error is not None:
            migrate_to = options.get("migrate_to", "-1001")
            if not _CHAT.fullmatch(migrate_to):
                raise InvalidOption("`migrate_to` must be a numeric chat id.")
            chat.script = ScriptedError(
                error,
                retry_after=_number(options, "retry_after", 1.0),
                header=options.get("header", "1") != "0",
                migrate_to=int(migrate_to),
            )
            chat.remaining = int(_number(options, "times", 1, MAX_TIMES)) if "times" in options else None

    def _get_chat(self, chat_id: str) -> _ChatState:
        chat = self._chats.get(chat_id)
        if chat is None:
            if len(self._chats) >= MAX_CHATS:
                self._chats.clear()
            chat = self._chats[chat_id] = _ChatState(self._default_limit(chat_id))
        return chat


def control(
    service: FakeChatService, method: str, chat_id: str | None, options: Mapping[str, str]
) -> PlainResponse | None:
    """List messages, configure a chat or reset it. Return None for an unsupported method. May raise `InvalidOption`."""
    if method == "GET":
        return json_response(200, {"data": [asdict(message) for message in service.messages(chat_id)]})
    if method == "POST":
        if chat_id is None:
            raise InvalidOption("Specify the chat: /telegram/{chat}, /discord/{webhook} or /slack/{webhook}.")
        service.configure(chat_id, options)
        return PlainResponse(204, ())
    if method == "DELETE":
        service.reset(chat_id)
        return PlainResponse(204, ())
    return None


def json_response(status: int, value: object, *headers: tuple[bytes, bytes]) -> PlainResponse:
    return PlainResponse(status, (*JSON, *headers), msgspec.json.encode(value))


def _number(options: Mapping[str, str], name: str, default: float, maximum: float = MAX_WAIT_SECONDS) -> float:
    text = options.get(name)
    if text is None:
        return default
    if not _NUMBER.fullmatch(text) or float(text) > maximum:
        raise InvalidOption(f"`{name}` must be a number from 0 to {maximum:g}.")
    return float(text)
