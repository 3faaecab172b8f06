"""The input and the results of a transformation. The same script and input always produce the same output."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum

MAX_CODE_LENGTH = 51_200
MAX_CPU_SECONDS = 0.25
MAX_MEMORY_BYTES = 128 * 1024 * 1024
MAX_LOG_LINES = 50
MAX_MESSAGE_LENGTH = 1000
"""The length at which an error message or a line of `console.log` is cut."""

PLACEHOLDER_CODE = "function handler(webhook) {\n  // No code has been set yet.\n  return webhook;\n}"
"""Stands in for the code if Svix's API sets up a transformation without code. Dispatchers do not run it."""


@dataclass(frozen=True, slots=True)
class Script:
    """JavaScript that declares `handler(webhook)`, and the variables that it reads from `webhook.env`."""

    code: str = field(repr=False)
    variables: Mapping[str, str] = field(default_factory=dict, repr=False)
    by_customer: bool = False
    """A customer's script runs only in a confined worker process, which never runs an organization's script."""
    is_shared: bool = False
    """Whether it is an organization's `chat_transformation`, which no endpoint owns."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ScriptInput:
    """Everything that a script can observe about a delivery."""

    payload: bytes = field(repr=False)
    event_type: str
    url: str = field(repr=False)
    now: datetime
    """The time that `Date` reports: the event's arrival."""
    seed: str
    """The seed of `Math.random`: the delivery ID."""
    params: bytes | None = field(default=None, repr=False)
    """The `transformationsParams` of a Svix message, as JSON."""
    event_id: str = ""
    forwarded: tuple[tuple[str, str], ...] = field(default=(), repr=False)
    """The event's stored headers. A script sees only some of them."""
    content_type: str = "application/json"
    """The content type of `payload`."""
    endpoint_content_type: str = ""
    """The endpoint's custom `Content-Type` header, if it has one."""
    method: str = "POST"
    signature_headers: frozenset[str] = frozenset()
    """The headers of the endpoint's signatures. A script cannot set them."""
    required_headers: frozenset[str] = frozenset()
    """The headers that the script must set, because the endpoint's `hmac` signs them."""
    is_http: bool = True
    """False for a chat or a queue, where a script cannot change the method, URL or headers."""
    platform: str | None = None
    """A chat's transport, such as `slack`."""


@dataclass(frozen=True, slots=True, repr=False)
class Transformed:
    """The request to send. `headers` holds only the script's headers, which override the endpoint's."""

    method: str
    url: str
    headers: Mapping[str, str]
    body: bytes
    public_only: bool = False
    """Whether the request must go to a public address, even if the endpoint's own URL need not."""
    charset: str = "utf-8"
    message: Mapping[str, object] | None = None
    """The chat message to send, without its recipient, if `body` is in the platform's own format."""
    omitted: tuple[str, ...] = ()
    """The fields of `body` that `message` lacks."""

    @property
    def text(self) -> str:
        return self.body.decode(self.charset, "replace")


@dataclass(frozen=True, slots=True)
class Canceled:
    """The script set `cancel`, so nothing is sent."""


class FailureKind(StrEnum):
    """The reason that a script produced no request."""

    EXCEPTION = "exception"
    TIME_LIMIT = "time_limit"
    MEMORY_LIMIT = "memory_limit"
    INVALID_PAYLOAD = "invalid_payload"
    INVALID_OUTPUT = "invalid_output"
    UNSUPPORTED = "unsupported"


@dataclass(frozen=True, slots=True)
class ScriptFailure:
    """A script's failure. `message` may quote the payload, so never log it, and store it only where erasure reaches."""

    kind: FailureKind
    message: str = field(repr=False)
    line: int | None = None

    @property
    def is_limit(self) -> bool:
        return self.kind in (FailureKind.TIME_LIMIT, FailureKind.MEMORY_LIMIT)

    @property
    def description(self) -> str:
        return self.message if self.line is None else f"{self.message} (line {self.line})"


OUT_OF_TIME = ScriptFailure(
    FailureKind.TIME_LIMIT, f"The script used over {MAX_CPU_SECONDS * 1000:.0f} ms of CPU time."
)
OUT_OF_MEMORY = ScriptFailure(FailureKind.MEMORY_LIMIT, f"The script used over {MAX_MEMORY_BYTES >> 20} MiB of memory.")

ScriptOutcome = Transformed | Canceled | ScriptFailure


@dataclass(frozen=True, slots=True)
class ScriptResult:
    """A run's outcome, its `console.log` lines, and the warnings for a preview."""

    outcome: ScriptOutcome
    logs: tuple[str, ...] = field(default=(), repr=False)
    warnings: tuple[str, ...] = field(default=(), repr=False)
