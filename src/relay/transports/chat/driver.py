"""Validation, defaults and requests that are common to chat endpoints.

A chat URL identifies only the chat and an optional thread, as in `telegram://-1001234567890?thread_id=7`. The token is
the endpoint's secret, and the platform's base URL is a setting. The IDs and the token are inserted into a request URL,
so only forms that need no escaping are accepted. The token is sent only in the request URL.
"""

# ruff: noqa: ARG002 - all drivers share the same method signatures

import re
from abc import abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from hashlib import sha256
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, unquote, urlencode, urlsplit

import msgspec

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import CHAT_RETRY_OVERRIDES
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import ErrorClass, OutboundRequest, PlatformStatus, RequestOptions, SendResult
from relay.domain.egress.masking import MASK
from relay.domain.egress.policy import EgressPolicy, check_url
from relay.domain.egress.rejection import EgressRejection, EgressRejectionReason
from relay.domain.egress.url import ParsedUrl, parse_url
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.signing import InvalidSecret
from relay.transports.chat.authorship import Authorship
from relay.transports.chat.notice import ChatNotice, read_notice
from relay.transports.chat.written import MessageFields
from relay.transports.interface import (
    CustomerUse,
    Platforms,
    PreparedDestination,
    SecretKind,
    TransportDriver,
    ValidUrl,
)
from relay.transports.redaction import Redactor, find_credentials

_READS_BODY = RequestOptions(snippet_bytes=4096)

_PUBLIC_PLATFORMS = Platforms()

MAX_TOKEN_LENGTH = 256

CHAT_DEFAULTS: Mapping[str, object] = {
    # With one message at a time, a platform that is rate limiting returns one 429 instead of many, and messages arrive
    # in order unless one is retried.
    "max_in_flight": 1,
    # This is slightly below Discord's limit per webhook, because each 429 counts toward an IP ban.
    "rate_per_second": 2.0,
    "burst": 3,
    # Rate limiting can last for hours during a backlog, so retries span a day.
    "retry": dict(CHAT_RETRY_OVERRIDES),
    "signature": SignatureProfile.NONE,
}
"""The default options of chat endpoints, chosen to stay within the platforms' rate limits."""

_parse_base_url = lru_cache(parse_url)
"""Cached, because `reject_token_in_url` compares every new HTTP endpoint with the same few base URLs."""


class Chat(NamedTuple):
    """The parts of a chat URL: the chat or webhook, and the thread or forum topic in it."""

    id: str
    thread_id: str | None = None


class ChatDriver(TransportDriver):
    """The base class of chat transports."""

    signatures = (SignatureProfile.NONE,)
    secret_kind = SecretKind.TOKEN
    customer_use = CustomerUse.UNRESTRICTED_KEYS

    public_urls: tuple[str, ...]
    """The platform's public base URLs. URLs on their subdomains are also treated as belonging to the platform."""
    url_help: str
    """The error message for an invalid chat URL."""
    thread_parameter: str
    """The platform's own name for `thread_id`, which a chat URL may use instead."""
    thread_help: str
    """A description of a valid thread ID, for error messages."""
    token_format: re.Pattern[str]
    """The pattern of a valid token. Its capture group `secret` is the part that must not be shown."""
    credential_help: str
    """The error message for an invalid token."""
    log_redaction: tuple[str, re.Pattern[str]]
    """How to redact a token in logs: a substring that quickly identifies candidate lines, and a pattern for the token.

    The text in the pattern's capture group `kept` stays visible.
    """
    message_fields: MessageFields
    chat_urls: re.Pattern[str] | None = None
    """Matches the start of any URL with which a user means a chat on this platform."""
    webhook_example = ""
    """The form of the platform's own webhook URL, or an empty string if it has none."""
    webhook_pattern: re.Pattern[str] | None = None
    """The pattern of that URL, with the capture groups `chat`, `token` and `query`."""

    @abstractmethod
    def is_chat_id(self, text: str) -> bool: ...

    @abstractmethod
    def is_thread_id(self, text: str) -> bool: ...

    @abstractmethod
    def exposed_token_error(self, path: str, query: str) -> str | None:
        """Return an error message if a path below the base URL contains a token. The message must omit the token."""

    @abstractmethod
    def request_path(self, chat: Chat, token: str) -> str:
        """Return the path below the base URL that messages are posted to."""

    @abstractmethod
    def message(self, claimed: ClaimedDelivery) -> Mapping[str, object]:
        """Return the message that shows an event's type and payload."""

    @abstractmethod
    def notice_message(self, notice: ChatNotice) -> Mapping[str, object]:
        """Return the message that shows a notice's text as it is written, and then its link."""

    @abstractmethod
    def finish_message(self, message: dict[str, Any], authorship: Authorship) -> dict[str, Any]:
        """Fit a script's message to the platform's limits, and stop the event's text from mentioning anyone."""

    @abstractmethod
    def address(self, chat: Chat, message: Mapping[str, object]) -> Mapping[str, object]:
        """Return the JSON body that posts a message to the chat."""

    @abstractmethod
    def interpret(self, result: SendResult, base_url: str) -> SendResult:
        """Add the error details, retry delay and status from the platform's response body to the result."""

    def message_query(self, message: Mapping[str, object]) -> str:
        """Return the text that a script's message needs at the end of the request URL."""
        return ""

    def message_warnings(self, message: Mapping[str, object]) -> list[str]:
        """Describe the parts of a script's message that the platform may drop without an error."""
        return []

    def base_url(self, platforms: Platforms) -> str:
        """Return the URL that request paths are appended to."""
        url: str = getattr(platforms, self.name)
        return url

    def user_agent(self, default: str) -> str:
        """Return the `User-Agent` header, given Relay's usual `Relay/<version>`."""
        return default

    def parse_url(self, url: str) -> Chat | EgressRejection:
        """Return the chat and thread in an endpoint's URL. Never raises."""
        if not self.has_scheme(url):
            return EgressRejection(EgressRejectionReason.SCHEME, self.url_help)
        chat_id, has_query, query = url.partition("://")[2].partition("?")
        if not self.is_chat_id(chat_id):
            return EgressRejection(EgressRejectionReason.HOST, self.url_help)
        if not has_query:
            return Chat(chat_id)
        name, _, thread_id = query.partition("=")
        if name in ("thread_id", self.thread_parameter) and self.is_thread_id(thread_id):
            return Chat(chat_id, thread_id)
        detail = f"use {self.name}://{chat_id}, or add ?thread_id= followed by {self.thread_help}"
        return EgressRejection(EgressRejectionReason.HOST, detail)

    def split_webhook_url(self, url: str) -> tuple[str, str] | None:
        """Return the endpoint URL and the token for the platform's own webhook URL, or None for any other text."""
        match = self.webhook_pattern and self.webhook_pattern.fullmatch(url)
        if not match:
            return None
        options = dict(parse_qsl(match["query"].removeprefix("?")))  # Others, such as `wait`, do not select the chat.
        threads = [(name, options[name]) for name in ("thread_id", self.thread_parameter) if name in options]
        query = f"?{urlencode(threads[:1])}" if threads else ""
        return f"{self.name}://{match['chat']}{query}", match["token"]

    def pasted_url_error(self, url: str) -> str | None:
        """Say what to paste if a URL is on the platform's hosts, but is not a webhook that Relay can post to."""
        if self.chat_urls is None or not self.chat_urls.match(url) or self.split_webhook_url(url):
            return None
        return f"This is not a {self.label} webhook URL. Paste one that looks like {self.webhook_example}."

    def parse_token(self, text: str) -> str:
        """Return the secret part of a token, or raise `InvalidSecret` with a message that omits the token."""
        match = self.token_format.fullmatch(text) if len(text) <= MAX_TOKEN_LENGTH else None
        if match is None:
            raise InvalidSecret(f"{self.credential_help}; the maximum length is {MAX_TOKEN_LENGTH} characters")
        return match["secret"]

    def reject_token_in_url(self, target: ParsedUrl, platforms: Platforms) -> EgressRejection | None:
        """Reject an HTTP URL that points to this platform and contains a token."""
        path, _, query = target.path.partition("?")
        path = unquote(path)
        for base in map(_parse_base_url, (*self.public_urls, getattr(platforms, self.name))):
            if isinstance(base, ParsedUrl) and (target.host == base.host or target.host.endswith(f".{base.host}")):
                prefix = base.path.rstrip("/")
                if path.startswith(prefix) and (error := self.exposed_token_error(path.removeprefix(prefix), query)):
                    return EgressRejection(EgressRejectionReason.CREDENTIAL, error)
        return None

    def validate_url(self, url: str, policy: EgressPolicy, platforms: Platforms) -> ValidUrl | EgressRejection:
        chat = self.parse_url(url)
        if isinstance(chat, EgressRejection):
            return chat
        target = check_url(policy, self._request_url(platforms, chat, MASK))
        if isinstance(target, EgressRejection):
            # `target.detail` names the operator's host, and the caller can be a customer.
            return EgressRejection(target.reason, f"RELAY_{self.name.upper()}_URL points to a blocked address")
        query = "" if chat.thread_id is None else f"?thread_id={chat.thread_id}"
        return ValidUrl(f"{self.name}://{chat.id}{query}", self.name)

    def validate_secret(self, text: str | None, signature: SignatureProfile) -> Secret:
        token = text or ""
        self.parse_token(token)
        return Secret(token)

    def token_fingerprint(self, secret: Secret) -> bytes:
        # A 429 for one endpoint applies to all endpoints that use the same token.
        return sha256(f"{self.name}:{secret.expose()}".encode()).digest()

    def server_url(self, url: str, platforms: Platforms) -> str:
        return self.base_url(platforms)

    def prepare(
        self, destination: Destination, *, user_agent: str, timeout_seconds: float, platforms: Platforms, traces: bool
    ) -> PreparedDestination:
        token = destination.secret.expose()
        redactor = Redactor(find_credentials([self.parse_token(token)]))
        chat = self.parse_url(destination.url)
        if isinstance(chat, EgressRejection):
            raise ValueError(chat.detail)  # noqa: TRY004 - the URL's value is wrong, not its type
        return ChatDestination(
            driver=self,
            chat=chat,
            base_url=self.base_url(platforms),
            url=self._request_url(platforms, chat, token),
            # Customers read their attempts, and must not learn the operator's base URL.
            display_url=self._request_url(_PUBLIC_PLATFORMS, chat, MASK),
            redactor=redactor,
            headers=(("Content-Type", "application/json"), ("User-Agent", self.user_agent(user_agent))),
            timeout_seconds=destination.options.timeout_seconds or timeout_seconds,
            silence_seconds=destination.options.timeout_seconds or 0.0,
        )

    def _request_url(self, platforms: Platforms, chat: Chat, token: str) -> str:
        return self.base_url(platforms) + self.request_path(chat, token)


@dataclass(frozen=True, slots=True)
class ChatDestination:
    """A chat endpoint, with the parts of its requests that are the same for every delivery."""

    driver: ChatDriver
    chat: Chat
    base_url: str
    url: str = field(repr=False)
    display_url: str
    redactor: Redactor = field(repr=False)
    headers: tuple[tuple[str, str], ...]
    timeout_seconds: float
    silence_seconds: float
    """The endpoint's own timeout, or 0 if it has none. It replaces the default read timeout if it is longer."""
    written: Mapping[str, object] | None = field(default=None, repr=False)
    """The message that a script wrote for one delivery. If None, the default message is sent."""

    def request(self, claimed: ClaimedDelivery, *, timestamp: int, entropy: bytes) -> OutboundRequest:
        query = self.driver.message_query(self.written) if self.written else ""
        message = self.written or self._message(claimed)
        return OutboundRequest(
            url=self.url + query,
            display_url=self.display_url + query,
            headers=self.headers,
            body=msgspec.json.encode(self.driver.address(self.chat, message)),
            timeout_seconds=self.timeout_seconds,
            silence_seconds=self.silence_seconds,
            options=_READS_BODY,
        )

    def _message(self, claimed: ClaimedDelivery) -> Mapping[str, object]:
        """Return the default message, which shows a notice or an event's payload."""
        notice = read_notice(claimed)
        return self.driver.message(claimed) if notice is None else self.driver.notice_message(notice)

    def _with_public_host(self, text: str) -> str:
        actual, public = urlsplit(self.url).hostname, urlsplit(self.display_url).hostname
        return text.replace(actual, public) if actual and public else text

    def read(self, result: SendResult) -> SendResult:
        status = result.status_code
        if result.error_class is ErrorClass.REFUSED_URL:  # The URL may be too malformed to have a host.
            return result
        if status is None:  # A network error can name the host.
            return result._replace(detail=self._with_public_host(result.detail))
        if status == 429:
            result = result._replace(platform_status=PlatformStatus.THROTTLED)
        elif result.error_class is not None and 400 <= status < 500:
            # The body was cut off, and only it tells a permanent error from a temporary one.
            return self.redactor.redact(result._replace(status_code=None))
        return self.redactor.redact(self.driver.interpret(result, self.base_url))
