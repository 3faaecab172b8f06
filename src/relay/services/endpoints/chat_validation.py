"""Validate the options of Telegram and Discord endpoints.

A chat endpoint has a chat URL and a token in its platform's format, and no signature or custom headers. Its platform's
address must pass the egress policy.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from pydantic import SecretStr

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import FOR_A_DAY
from relay.domain.egress.policy import Refusal, Target, check_url
from relay.domain.endpoints.chat import CHAT_TRANSPORTS, Chat, check_token, read_chat, refuse_token_in_url, transport_of
from relay.domain.endpoints.config import AckMode, SignatureProfile, Transport
from relay.domain.endpoints.signing import InvalidSecret
from relay.services.deps import ServiceDeps
from relay.services.endpoints.models import EndpointChange, EndpointNew, RetryRule
from relay.services.parsing import invalid_field
from relay.transports.registry import shown_url
from relay.web.problems import ErrorCode, FieldFault, pointer, refuse

_DEFAULTS: Mapping[str, object] = {
    "max_in_flight": 1,
    "rate_per_second": 2.0,
    "burst": 3,
    "retry": RetryRule.model_validate(FOR_A_DAY),
    "signature": SignatureProfile.NONE,
}
"""Defaults for chat endpoints. With one message in flight, a rate-limiting platform returns one 429 instead of many,
and messages arrive in order unless one is retried. The rate is slightly below Discord's limit per webhook, because each
429 counts toward an IP ban. Rate limiting can last for hours during a backlog, so retries span a day.
"""

_SETTINGS = {Transport.TELEGRAM: "RELAY_TELEGRAM_URL", Transport.DISCORD: "RELAY_DISCORD_URL"}


def transport_wanted(body: EndpointNew) -> Transport:
    """Return the explicit transport, or the one that the URL's scheme implies."""
    return body.transport if "transport" in body.model_fields_set else transport_of(body.url)


def with_defaults(transport: Transport, body: EndpointNew) -> EndpointNew:
    """Apply the chat defaults to omitted options."""
    if transport not in CHAT_TRANSPORTS:
        return body
    unnamed = {name: value for name, value in _DEFAULTS.items() if name not in body.model_fields_set}
    return body.model_copy(update=unnamed)


def faults(transport: Transport, body: EndpointNew | EndpointChange) -> Iterator[FieldFault]:
    """Yield an error for each option that chat endpoints do not support."""
    if transport not in CHAT_TRANSPORTS:
        return
    named = body.model_fields_set
    if "signature" in named and body.signature is not SignatureProfile.NONE:
        yield FieldFault(pointer("signature"), f"Messages to {transport} are not signed. Omit `signature`.")
    if body.headers:
        yield FieldFault(pointer("headers"), f"Custom headers are not supported for {transport}. Omit `headers`.")
    if "ack" in named and body.ack is not AckMode.RESPONSE:
        yield FieldFault(pointer("ack"), f"Explicit acknowledgments are not supported for {transport}. Use `response`.")


def read_token(transport: Transport, given: SecretStr | None) -> Secret:
    """Return a chat endpoint's token. Raise `Refused` if it is missing or malformed."""
    try:
        return check_token(transport, "" if given is None else given.get_secret_value())
    except InvalidSecret as error:
        raise invalid_field("secret", str(error)) from None


def check_no_token(deps: ServiceDeps, target: Target) -> None:
    """Raise `Refused` (`url_refused`) if an HTTP URL points to a chat platform and contains a token."""
    bases = {Transport.TELEGRAM: deps.platforms.telegram, Transport.DISCORD: deps.platforms.discord}
    refusal = refuse_token_in_url(target, bases)
    if refusal is not None:
        raise refuse(ErrorCode.URL_REFUSED, refusal.detail, reason=str(refusal.reason))


def judge_chat(deps: ServiceDeps, transport: Transport, url: str) -> Chat:
    """Parse a chat URL. Raise `Refused` (`url_refused`) if it is invalid or the platform's address is blocked."""
    chat = read_chat(transport, url)
    if isinstance(chat, Refusal):
        raise refuse(ErrorCode.URL_REFUSED, chat.detail, reason=str(chat.reason))
    judged = check_url(deps.egress, shown_url(chat, deps.platforms))
    if isinstance(judged, Refusal):
        detail = f"{_SETTINGS[transport]} points to a blocked address: {judged.detail}"
        raise refuse(ErrorCode.URL_REFUSED, detail, reason=str(judged.reason))
    return chat
