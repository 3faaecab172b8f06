"""Log in to a broker with SASL PLAIN or SCRAM."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import NamedTuple

from aiokafka.conn import ScramAuthenticator
from aiokafka.protocol.admin import SaslAuthenticateRequest, SaslHandShakeRequest

from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import check_code, protocol_error, reading
from relay.transports.kafka.url import Broker
from relay.transports.login import Login, LoginMechanism

MIN_ITERATIONS, MAX_ITERATIONS = 4096, 16384
"""Kafka's own limits for SCRAM. Fewer iterations weaken the proof, and more would let a server waste Relay's CPU."""

USABLE_SESSION_SHARE = 0.8
"""Relay replaces a connection after this share of its session's lifetime, because a broker drops an expired session."""


class Attempt(NamedTuple):
    """The delivery attempt that needs a connection. `timestamp` is its time in Unix seconds."""

    deadline: float
    timestamp: int


LogIn = Callable[[Connection, Broker, Attempt], Awaitable[None]]
"""A function that logs in on a new connection. Only a login with a token needs the `Attempt`."""


class _BoundedScram(ScramAuthenticator):  # type: ignore[misc]  # aiokafka has no type annotations
    def create_salted_password(self, salt: bytes, iterations: int) -> None:
        if not MIN_ITERATIONS <= iterations <= MAX_ITERATIONS:
            raise protocol_error(f"SCRAM must use {MIN_ITERATIONS} to {MAX_ITERATIONS} iterations")
        super().create_salted_password(salt, iterations)


async def log_in_with_password(login: Login, connection: Connection, _broker: Broker, _attempt: Attempt) -> None:
    await choose_mechanism(connection, login.mechanism.value)
    if login.mechanism is LoginMechanism.PLAIN:
        await exchange(connection, f"\0{login.username}\0{login.password.expose()}")
        return
    scram = _BoundedScram(
        loop=None,
        sasl_plain_username=login.username,
        sasl_plain_password=login.password.expose(),
        sasl_mechanism=login.mechanism.value,
    )
    # A failure is reported as "cannot read or verify its SCRAM messages".
    with reading("or verify its SCRAM messages"):
        challenge = await exchange(connection, scram.first_message())
        await asyncio.to_thread(scram.process_server_first_message, challenge.decode())
        signature = await exchange(connection, scram.final_message())
        scram.process_server_final_message(signature.decode())


async def choose_mechanism(connection: Connection, mechanism: str) -> None:
    handshake = await connection.request(SaslHandShakeRequest(mechanism))
    offered = ", ".join(map(str, handshake.enabled_mechanisms or ()))
    error_message = f"the broker offers {offered}" if offered else ""
    check_code(handshake.error_code, error_message)


async def exchange(connection: Connection, message: str) -> bytes:
    """Send a SASL message and return the reply. If the session will expire, schedule the connection's retirement."""
    response = await connection.request(SaslAuthenticateRequest(message.encode()))
    check_code(response.error_code, response.error_message)
    if response.API_VERSION > 0 and response.session_lifetime_ms > 0:
        connection.retire_after(response.session_lifetime_ms / 1000 * USABLE_SESSION_SHARE)
    return response.sasl_auth_bytes or b""
