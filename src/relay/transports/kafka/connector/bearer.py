"""Log in to a broker with SASL OAUTHBEARER (RFC 7628). The token is from an OAuth2 server, or signed for Amazon MSK."""

from collections.abc import Iterator
from contextlib import contextmanager

from relay.domain.auth.secret import Secret
from relay.domain.delivery import results
from relay.transports.aws.connector import client
from relay.transports.aws.connector.keys import key_source
from relay.transports.aws.route import Route
from relay.transports.connector import Network, SendFailed
from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import AUTHENTICATION_FAILED, BrokerError, ClusterError
from relay.transports.kafka.connector.sasl import Attempt, choose_mechanism, exchange
from relay.transports.kafka.msk import msk_token
from relay.transports.kafka.url import Broker
from relay.transports.redaction import Redactor, find_credentials


class OAuth2Login:
    """Logs in with the token of the endpoint's `oauth2` option."""

    def __init__(self, network: Network, user_agent: str) -> None:
        self._network = network
        self._user_agent = user_agent

    async def __call__(self, connection: Connection, _broker: Broker, attempt: Attempt) -> None:
        with _as_cluster_error():
            token = await self._network.access_token(user_agent=self._user_agent, deadline=attempt.deadline)
        with _redacting(token):
            try:
                await _present(connection, token)
            except BrokerError as error:
                if error.code == AUTHENTICATION_FAILED:
                    self._network.reject_token(token)
                raise


class MskLogin:
    """Logs in with a token that is signed with the endpoint's access key or role."""

    def __init__(self, network: Network, route: Route, user_agent: str) -> None:
        self._network = network
        self._keys = key_source(route)
        self._has_access_key = route.credentials.access_key is not None
        self._region = route.resource.region
        self._user_agent = user_agent

    async def __call__(self, connection: Connection, broker: Broker, attempt: Attempt) -> None:
        # A cluster can advertise any host as a broker, and that host could reuse the token with all of the identity's
        # permissions. Without an access key, the token therefore goes only to MSK hostnames.
        if not (self._has_access_key or broker.msk_region):
            raise SendFailed(results.misconfigured(f"{broker} is not an Amazon MSK hostname, so use an access key"))
        network = self._network
        with _as_cluster_error():
            aws_attempt = client.Attempt(network.request, network.clock, attempt.deadline, attempt.timestamp)
            key = await self._keys.get(aws_attempt)
        token = msk_token(key, self._region, attempt.timestamp, self._user_agent)
        with _redacting(token, key.session_token):
            await _present(connection, token)


async def _present(connection: Connection, token: Secret) -> None:
    """Send the token. The broker returns an empty response if it accepts the token, and otherwise a reason."""
    await choose_mechanism(connection, "OAUTHBEARER")
    if reason := await exchange(connection, f"n,,\x01auth=Bearer {token.expose()}\x01\x01"):
        raise BrokerError(AUTHENTICATION_FAILED, f"the broker rejected the token: {reason.decode(errors='replace')}")


@contextmanager
def _as_cluster_error() -> Iterator[None]:
    """Report a failure to get credentials as the whole cluster's, so that it is not repeated for each broker."""
    try:
        yield
    except SendFailed as error:
        raise ClusterError(error.result) from error


@contextmanager
def _redacting(*secrets: Secret | None) -> Iterator[None]:
    """Convert a broker's error to a `ClusterError` whose result does not contain the secrets."""
    try:
        yield
    except BrokerError as error:
        redactor = Redactor(find_credentials(secret.expose() for secret in secrets if secret))
        raise ClusterError(redactor.redact(error.result)) from None
