"""Get the AWS access key that signs an endpoint's requests.

The endpoint has a stored key, uses Relay's own AWS identity, or names an IAM role that Relay assumes. If that source of
keys fails, Relay never falls back to another one.
"""

from collections.abc import Awaitable, Callable
from functools import partial
from math import inf

from relay.domain.auth.secret import Secret
from relay.domain.delivery import results
from relay.domain.delivery.request import ErrorClass
from relay.transports.aws import calls
from relay.transports.aws.connector import identity
from relay.transports.aws.connector.client import Attempt, Client, KeySource
from relay.transports.aws.connector.shared_step import SharedStep
from relay.transports.aws.responses import Response
from relay.transports.aws.route import Route
from relay.transports.aws.sigv4 import AccessKey
from relay.transports.connector import SendFailed

ROLE_KEY_SECONDS = calls.ROLE_SESSION_SECONDS - 300
"""A role's key is renewed five minutes before it expires."""

OWN_KEY_SECONDS = 60
"""How long Relay's own key is cached. botocore replaces temporary ones at least ten minutes before they expire."""

SPARE_SECONDS = 240
"""How long a key is still used after its renewal is due. Both kinds of key are valid for longer."""

RENEWAL_PAUSE_SECONDS = 10
"""The pause between tries to renew a key that is still usable."""


class StaticKey:
    """A key that never changes."""

    def __init__(self, key: AccessKey) -> None:
        self._key = key

    async def get(self, _attempt: Attempt, /) -> AccessKey:
        return self._key

    def discard(self, _expired: AccessKey, /) -> None:
        """Do nothing, because only the user can replace the key."""


class CachedKey:
    """A key that is fetched again after `seconds`. During an outage, the old key is used for `SPARE_SECONDS`."""

    def __init__(self, fetch: Callable[[Attempt], Awaitable[AccessKey]], seconds: float) -> None:
        self._fetch = fetch
        self._seconds = seconds
        self._key: AccessKey | None = None
        self._renew_at = -inf  # When the key's renewal is due. `-inf` means that there is no usable key.
        self._retry_at = -inf  # The earliest time for another try to renew a key that is still usable.
        self._renewal = SharedStep(self._renew)

    async def get(self, attempt: Attempt, /) -> AccessKey:
        now = attempt.clock()
        if now >= self._renew_at + SPARE_SECONDS:  # There is no usable key.
            await self._renewal.run(attempt)
        elif now >= max(self._renew_at, self._retry_at):
            # The old key is still usable, so only this attempt waits for the renewal. It keeps half of its time for
            # sending its message.
            deadline = now + attempt.remaining_seconds / 2
            self._retry_at = deadline + RENEWAL_PAUSE_SECONDS
            try:
                await self._renewal.run(attempt._replace(deadline=deadline))
            except SendFailed as failure:
                # A refusal means that the role was revoked. An outage is reported only if it outlasts the key.
                if failure.result.error_class is ErrorClass.MISCONFIGURED:
                    self._renew_at = -inf
                    raise
        assert self._key is not None
        return self._key

    def discard(self, expired: AccessKey, /) -> None:
        if expired is self._key:
            self._renew_at = -inf

    async def _renew(self, attempt: Attempt) -> None:
        now = attempt.clock()
        if now >= self._renew_at:  # Another attempt may have renewed the key meanwhile.
            self._key = await self._fetch(attempt)
            self._renew_at = now + self._seconds


class Role:
    """A tenant's IAM role, which Relay assumes with its own identity. The methods raise `SendFailed`."""

    def __init__(self, route: Route, arn: str) -> None:
        self._arn = arn
        self._route = route
        self._sts = Client(route.sts_server, _relay_key_source(route))

    async def assume(self, attempt: Attempt) -> AccessKey:
        if not self._route.external_id:
            raise SendFailed(results.misconfigured("cannot assume the role: the tenant has no external ID"))
        response = await self._call(self._route.external_id, attempt)
        key_id, secret, token = map(response.fields.get, ("AccessKeyId", "SecretAccessKey", "SessionToken"))
        if not (response.is_complete_success and key_id and secret and token):
            raise SendFailed(response.failure("assume the role"))
        return AccessKey(key_id, Secret(secret), Secret(token))

    async def requires_external_id(self, attempt: Attempt) -> bool:
        """Return whether the role denies both a missing external ID and another tenant's."""
        for external_id in (None, "0" * 32):
            response = await self._call(external_id, attempt)
            if response.is_complete_success:
                return False
            if response.code != "AccessDenied":
                raise SendFailed(response.failure("check the role's trust policy"))
        return True

    async def _call(self, external_id: str | None, attempt: Attempt) -> Response:
        call = calls.assume_role(self._arn, tenant=self._route.tenant, external_id=external_id)
        response = await self._sts.call(call, attempt)
        # Report a blocked STS address as an outage. No tenant chose that address, and the original error would
        # dead-letter the backlog of every endpoint that uses a role.
        if response.result.error_class in (ErrorClass.REFUSED_URL, ErrorClass.REFUSED_ADDRESS):
            raise SendFailed(results.unavailable("Relay's egress policy blocks AWS STS; the operator must allow it"))
        return response


def key_source(route: Route) -> KeySource:
    credentials = route.credentials
    if credentials.access_key is not None:
        return StaticKey(credentials.access_key)
    if credentials.role_arn is not None:
        return CachedKey(Role(route, credentials.role_arn).assume, ROLE_KEY_SECONDS)
    if credentials.use_relay_identity:
        return _relay_key_source(route)
    raise ValueError("the AWS credentials name no identity")


def _relay_key_source(route: Route) -> KeySource:
    return CachedKey(partial(_load_relay_key, route), OWN_KEY_SECONDS)


async def _load_relay_key(route: Route, attempt: Attempt) -> AccessKey:
    if route.platforms.aws_principal is None:
        raise SendFailed(results.misconfigured("Relay has no AWS identity; the operator must set RELAY_AWS_PRINCIPAL"))
    return await identity.load_key(timeout=attempt.remaining_seconds)
