"""Validate endpoint options against the egress policy, the installation's limits and the signature profile.

Field errors are reported together. A rejected URL has its own error code and is checked last. The functions here raise
`Refused` for invalid input.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import RetryPolicy
from relay.domain.delivery.headers import InvalidHeaders, check_custom_headers, restored_headers
from relay.domain.egress.policy import EgressPolicy, Refusal, Target, check_url
from relay.domain.endpoints.chat import CHAT_TRANSPORTS
from relay.domain.endpoints.config import Endpoint, EndpointConfig, SignatureProfile, Transport
from relay.domain.endpoints.signing import InvalidSecret, check_secret
from relay.services.deps import ServiceDeps
from relay.services.endpoints import chat_validation
from relay.services.endpoints.models import LONGEST_NAME, EndpointChange, EndpointNew, RetryRule, SecretGiven
from relay.services.parsing import invalid_field
from relay.store.endpoints.config import ConfigChange
from relay.web.problems import ErrorCode, FieldFault, invalid, pointer, refuse

_SUFFIX_BYTES = 3


def read_new(deps: ServiceDeps, body: EndpointNew) -> EndpointConfig:
    """Return the configuration for a new endpoint, generating a name if it has none."""
    transport = chat_validation.transport_wanted(body)
    if faults := [*_limit_faults(deps, body), *chat_validation.faults(transport, body)]:
        raise invalid(faults)
    body = chat_validation.with_defaults(transport, body)
    url, place = _place(deps, transport, body.url)
    return EndpointConfig(
        name=body.name or _name_for(place, deps.ambient.entropy(_SUFFIX_BYTES)),
        url=url,
        transport=transport,
        event_types=tuple(body.event_types),
        rate_per_second=body.rate_per_second,
        burst=body.burst,
        max_in_flight=body.max_in_flight or deps.limits.in_flight,
        timeout_seconds=body.timeout_seconds,
        retry=body.retry.model_dump(exclude_unset=True) if body.retry else None,
        ack=body.ack,
        signature=body.signature,
        headers=_restored(body.headers, {}),
    )


def read_secret(body: EndpointNew) -> Secret | None:
    """Return the secret that the client supplied, or None if Relay should generate one."""
    transport = chat_validation.transport_wanted(body)
    if transport in CHAT_TRANSPORTS:
        return chat_validation.read_token(transport, body.secret)
    if body.secret is None:
        return None
    try:
        return check_secret(body.signature, body.secret.get_secret_value())
    except InvalidSecret as error:
        raise invalid_field("secret", str(error)) from None


def read_rotation(endpoint: Endpoint, given: SecretGiven) -> Secret | None:
    """Return a chat's new token, or None if Relay should generate the new secret."""
    transport = endpoint.config.transport
    if transport in CHAT_TRANSPORTS:
        return chat_validation.read_token(transport, given.secret)
    if given.secret is not None:
        detail = "Omit `secret`: Relay generates it. Only chat endpoints accept a token."
        raise invalid_field("secret", detail)
    return None


def check_change(deps: ServiceDeps, body: EndpointChange) -> None:
    """Run the checks that do not depend on the existing endpoint."""
    if faults := list(_limit_faults(deps, body)):
        raise invalid(faults)


def read_change(deps: ServiceDeps, transport: Transport, body: EndpointChange) -> ConfigChange:
    """Return a function that applies the change to the endpoint's latest configuration."""
    if faults := [*chat_validation.faults(transport, body)]:
        raise invalid(faults)
    changed: dict[str, Any] = {field: getattr(body, field) for field in body.model_fields_set}
    if body.url is not None:
        changed["url"], _ = _place(deps, transport, body.url)
    if body.event_types is not None:
        changed["event_types"] = tuple(body.event_types)
    if body.retry is not None:
        changed["retry"] = body.retry.model_dump(exclude_unset=True)
    return partial(_changed, changed=changed)


def _changed(newest: EndpointConfig, changed: Mapping[str, Any]) -> EndpointConfig:
    if "headers" in changed:
        changed = {**changed, "headers": _restored(changed["headers"], newest.headers)}
    return replace(newest, **changed)


def _restored(headers: Mapping[str, str], known: Mapping[str, str]) -> dict[str, str]:
    try:
        return dict(check_custom_headers(restored_headers(headers, known)))
    except InvalidHeaders as error:
        raise invalid([FieldFault(pointer("headers"), each) for each in error.faults]) from None


def _place(deps: ServiceDeps, transport: Transport, url: str) -> tuple[str, str]:
    """Return the normalized URL and the base for a generated name."""
    if transport in CHAT_TRANSPORTS:
        return chat_validation.judge_chat(deps, transport, url).url, transport
    target = judge_url(deps.egress, url)
    chat_validation.check_no_token(deps, target)
    return target.url, target.host


def check_profile(profile: SignatureProfile, secrets: Iterable[Secret]) -> None:
    """Check that the secrets are valid for the profile. A `stripe` secret may not be valid for `standard`."""
    for secret in secrets:
        try:
            check_secret(profile, secret.expose())
        except InvalidSecret:
            detail = (
                f"The current secret is not valid for {profile}. Rotate it first: generated secrets work with "
                "every profile."
            )
            raise invalid_field("signature", detail) from None


def judge_url(policy: EgressPolicy, url: str) -> Target:
    """Parse a URL and check it against the egress policy. Hostnames are not resolved, because DNS can change."""
    judged = check_url(policy, url)
    if isinstance(judged, Refusal):
        raise refuse(ErrorCode.URL_REFUSED, judged.detail, reason=str(judged.reason))
    return judged


def _name_for(place: str, chance: bytes) -> str:
    suffix = f"-{chance.hex()}"
    return place[: LONGEST_NAME - len(suffix)] + suffix


def _limit_faults(deps: ServiceDeps, body: EndpointNew | EndpointChange) -> Iterator[FieldFault]:
    max_in_flight, timeout_seconds = body.max_in_flight, body.timeout_seconds
    limits = deps.limits
    if max_in_flight is not None and max_in_flight > limits.most_in_flight:
        detail = f"Must be at most {limits.most_in_flight}, which is half of RELAY_GLOBAL_CONCURRENCY."
        yield FieldFault(pointer("max_in_flight"), detail)
    if timeout_seconds is not None and timeout_seconds > limits.most_timeout_seconds:
        detail = f"Must be at most {limits.most_timeout_seconds:g} seconds to fit within RELAY_LEASE_SECS."
        yield FieldFault(pointer("timeout_seconds"), detail)
    if body.retry is not None and (detail := _contradiction(limits.retry, body.retry)):
        yield FieldFault(pointer("retry"), detail)


def _contradiction(installation: RetryPolicy, body: RetryRule) -> str:
    """Describe a conflict between the rule and the defaults that it overrides, or return an empty string."""
    policy = installation.overridden(body.model_dump(exclude_unset=True))
    if policy.schedule:
        return ""
    if policy.base_seconds > policy.max_seconds:
        return (
            f"max_seconds is shorter than the first delay of {policy.base_seconds:g} seconds "
            "(RELAY_RETRY_BASE_SECS). Set base_seconds too."
        )
    if policy.base_seconds > policy.window_seconds:
        return (
            f"The first delay of {policy.base_seconds:g} seconds is longer than the window of "
            f"{policy.window_seconds:g}, so nothing would be retried. Lower base_seconds or raise "
            "window_seconds."
        )
    return ""
