"""Validate the output of a transformation script.

Scripts run in worker processes. The parent process applies these rules, because it does not trust the worker. In
messages for a customer, "the provider" is its organization.
"""

from dataclasses import replace
from typing import TypeGuard

import msgspec

from relay.domain.delivery.headers import check_custom_headers, mentions_credential
from relay.domain.egress.masking import mask_endpoint_url
from relay.domain.egress.policy import EgressPolicy, check_url
from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import ParsedUrl, parse_url
from relay.domain.endpoints.config import HttpMethod
from relay.domain.transformations.body import encode_body, find_content_type, media_type
from relay.domain.transformations.script import (
    MAX_MESSAGE_LENGTH,
    Canceled,
    FailureKind,
    Script,
    ScriptFailure,
    ScriptInput,
    ScriptOutcome,
    Transformed,
)

_METHODS = tuple(HttpMethod)


class _Properties(msgspec.Struct):
    """The object that a script returned, without its payload."""

    method: str | None = None
    url: str | None = None
    headers: dict[str, str | int | float | bool] | None = None
    cancel: bool = False


class _InvalidOutput(Exception):
    pass


_decoder = msgspec.json.Decoder(_Properties)


def check_output(given: ScriptInput, properties: bytes, body: bytes | None, *, max_body_bytes: int) -> ScriptOutcome:
    """Validate the object that the script's `handler` function returned.

    `body` is its serialized payload: None if that is unchanged, and empty if it is missing. `properties` is the rest,
    as JSON. A missing method or URL keeps the endpoint's.
    """
    try:
        returned = _decoder.decode(properties)
        if returned.cancel:
            return Canceled()
        method = given.method if returned.method is None else returned.method.upper()
        url = given.url if returned.url is None else returned.url
        if not given.is_http and (method != given.method or url != given.url or returned.headers):
            raise _InvalidOutput("`method`, `url` and `headers` can change only for an HTTP endpoint")  # noqa: TRY301 - like the checks below
        method, url = _check_method(method), _check_url(url, given.url)
        headers: dict[str, str] = {}
        if returned.headers or given.required_headers:
            headers = _check_headers(returned.headers or {}, given)
        encoded, charset = _encode(given, body, find_content_type(headers), max_body_bytes)
        return Transformed(method, url, headers, encoded, charset=charset)
    except (_InvalidOutput, ValueError, msgspec.DecodeError, RecursionError) as error:
        return ScriptFailure(FailureKind.INVALID_OUTPUT, clean_message(f"The handler's result is invalid: {error}."))


def chooses_url(outcome: ScriptOutcome, given: ScriptInput) -> TypeGuard[Transformed]:
    """Return whether a script changed the URL. The script's author then counts as having chosen the URL."""
    return isinstance(outcome, Transformed) and outcome.url != given.url


def restrict_to_public(output: Transformed, policy: EgressPolicy) -> Transformed | ScriptFailure:
    """Allow only public addresses for a URL that was chosen by a restricted customer's script.

    A hostname's addresses are checked later, when the request is sent.
    """
    rejection = check_url(replace(policy, public_only=True), output.url)
    if isinstance(rejection, EgressRejection):
        message = f"A customer's script cannot change this `url` ({rejection.reason}). It must be a public address."
        return ScriptFailure(FailureKind.INVALID_OUTPUT, message)
    return replace(output, public_only=True)


def hide_from_customer(script: Script, given: ScriptInput, outcome: ScriptOutcome) -> ScriptOutcome:
    """Replace the error message of an organization's script if it may quote its secrets or its shared code.

    Masking is not enough, because the message may have only part of a secret, or an encoded one.
    """
    if not isinstance(outcome, ScriptFailure) or script.by_customer:
        return outcome
    can_read_secrets = script.variables or given.params or mask_endpoint_url(given.url) != given.url
    if script.is_shared or can_read_secrets or _quotes_code(script, outcome):
        message = f"The provider's script failed ({outcome.kind}). The provider can test it on this event for details."
        return replace(outcome, message=message)
    return outcome


def _quotes_code(script: Script, failure: ScriptFailure) -> bool:
    """Return whether a message may quote a credential that is written in the code, which a customer cannot read."""
    return failure.kind in (FailureKind.EXCEPTION, FailureKind.INVALID_OUTPUT) and mentions_credential(script.code)


def clean_message(text: str) -> str:
    """Shorten a script's text, and replace NUL, which PostgreSQL cannot store."""
    return text[:MAX_MESSAGE_LENGTH].replace("\0", "\N{REPLACEMENT CHARACTER}")


def _check_method(method: str) -> str:
    if method not in _METHODS:
        raise _InvalidOutput(f"`method` must be one of {', '.join(_METHODS)}")
    return method


def _check_url(url: str, endpoint_url: str) -> str:
    """Return the URL to send to. A script may change the path and the query, but not the origin."""
    if url == endpoint_url:
        return url
    new, old = parse_url(url), parse_url(endpoint_url)
    if isinstance(new, EgressRejection):
        # The rejection's detail can quote the URL, with the endpoint's token.
        raise _InvalidOutput(
            f"`url` must be an absolute URL without credentials, spaces or dot segments ({new.reason})"
        )
    if not isinstance(old, ParsedUrl) or (new.scheme, new.host, new.port) != (old.scheme, old.host, old.port):
        raise _InvalidOutput("`url` must keep the endpoint's scheme, host and port")
    return new.url


def _check_headers(headers: dict[str, str | int | float | bool], given: ScriptInput) -> dict[str, str]:
    if names := [name for name in headers if name.lower() in given.signature_headers]:
        raise _InvalidOutput(f"the endpoint's signature sets {', '.join(names)}")
    if missing := given.required_headers.difference(map(str.lower, headers)):
        raise _InvalidOutput(f"it must set {', '.join(sorted(missing))}, which the endpoint's hmac signs")
    texts = {name: value if isinstance(value, str) else str(value).lower() for name, value in headers.items()}
    return dict(check_custom_headers(texts))


def _encode(given: ScriptInput, body: bytes | None, content_type: str, max_bytes: int) -> tuple[bytes, str]:
    """Return the body to send and its charset. `body` is None if the script left the payload unchanged.

    `content_type` is the script's own `Content-Type` header, or empty. Unchanged plain text keeps its bytes, even if it
    looks like a JSON string.
    """
    payload = _check_size(given.payload if body is None else body, max_bytes)
    if not payload:
        raise _InvalidOutput("`payload` is missing; return the whole webhook object")
    content_type = content_type or given.endpoint_content_type
    is_same_text = body is None and media_type(content_type) == media_type(given.content_type) == "text/plain"
    if not content_type or is_same_text:
        return payload, "utf-8"
    encoded, charset = encode_body(payload, content_type)
    return _check_size(encoded, max_bytes), charset


def _check_size(body: bytes, max_bytes: int) -> bytes:
    if len(body) > max_bytes:
        raise _InvalidOutput(f"`payload` is larger than {max_bytes:,} bytes")
    return body
