"""Connect to PostgreSQL with a DSN that may list several hosts.

With several hosts, a standby is used only if the DSN asks for one, and an unresponsive host does not block the others.
TCP keepalives make a connection to a dead machine fail instead of hanging.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable, Coroutine, Mapping
from typing import Any
from urllib.parse import parse_qs, urlencode, urlsplit, urlunsplit

import asyncpg
from asyncpg.connect_utils import SessionAttribute

from relay.domain.url_authority import parse_authority

NEXT_HOST_DELAY_SECONDS = 0.25
"""How long to wait for a host before also trying the next one, as in Happy Eyeballs (RFC 8305)."""

_TCP_OPTIONS = (("TCP_KEEPIDLE", 10), ("TCP_KEEPINTVL", 5), ("TCP_KEEPCNT", 3), ("TCP_USER_TIMEOUT", 25_000))
"""TCP keepalive options, set where supported. `TCP_USER_TIMEOUT` is in milliseconds, and other times are in seconds."""

BEGIN_READ_WRITE = "begin read write"
"""The statement that starts a writable transaction. On a standby, it fails with one of `STANDBY_ERRORS`."""

STANDBY_ERRORS = (asyncpg.FeatureNotSupportedError,)

_WRITABLE_TARGETS = frozenset({"read-write", "primary"})


Dial = Callable[..., Coroutine[Any, Any, asyncpg.Connection]]


async def connect(dsn: str | None = None, **arguments: Any) -> asyncpg.Connection:  # noqa: ANN401 - passed through to asyncpg
    """Connect like `asyncpg.connect`, but race multiple hosts and use the first writable one.

    asyncpg tries hosts in sequence, so an unresponsive first host could use up the whole timeout.
    """
    hosts = split_hosts(dsn or "")
    target = parse_qs(urlsplit(hosts[0]).query).get("target_session_attrs", ["read-write"])[-1]
    if len(hosts) == 1 or target not in _WRITABLE_TARGETS:
        return await _dial(dsn, **arguments)
    return await _connect_first(hosts, _dial, {"target_session_attrs": SessionAttribute.read_write, **arguments})


async def connect_through_pooler(
    dsn: str | None = None,
    **arguments: Any,  # noqa: ANN401 - passed through to asyncpg
) -> asyncpg.Connection:
    """Connect to a transaction pooler. If the DSN lists several, use the first whose server is writable."""
    # Disable asyncpg's check for a writable server, even if the DSN asks for it. It takes two steps, which a pooler
    # may send to different servers. Instead, each transaction checks for itself that it can write.
    arguments = {**arguments, "target_session_attrs": SessionAttribute.any}
    return await _connect_first(split_hosts(dsn or ""), _dial_pooler, arguments)


async def _dial_pooler(host: str, **arguments: Any) -> asyncpg.Connection:  # noqa: ANN401 - passed through to asyncpg
    connection = await _dial(host, **arguments)
    try:
        await connection.execute(f"{BEGIN_READ_WRITE}; rollback")
    except STANDBY_ERRORS as error:
        connection.terminate()
        raise asyncpg.TargetServerAttributeNotMatched("the server behind the pooler is a standby") from error
    except BaseException:
        connection.terminate()
        raise
    return connection


async def _connect_first(hosts: list[str], dial: Dial, arguments: Mapping[str, Any]) -> asyncpg.Connection:
    errors: list[Exception] = []
    attempts: set[asyncio.Task[asyncpg.Connection]] = set()
    try:
        while hosts or attempts:
            if hosts:
                attempts.add(asyncio.create_task(dial(hosts.pop(0), **arguments)))
            delay = NEXT_HOST_DELAY_SECONDS if hosts else None
            done, attempts = await asyncio.wait(attempts, timeout=delay, return_when=asyncio.FIRST_COMPLETED)
            connections = [each.result() for each in done if each.exception() is None]
            for spare in connections[1:]:
                spare.terminate()
            if connections:
                return connections[0]
            errors += [error for each in done if isinstance(error := each.exception(), Exception)]
    finally:
        await _cancel_attempts(attempts)
    raise min(errors, key=_rank)


async def _dial(dsn: str | None, **arguments: Any) -> asyncpg.Connection:  # noqa: ANN401 - passed through to asyncpg
    connection: asyncpg.Connection = await asyncpg.connect(dsn, **arguments)
    sock = connection._transport.get_extra_info("socket")  # type: ignore[attr-defined] # asyncpg has no public API for this
    if sock is not None and sock.family != socket.AF_UNIX:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in _TCP_OPTIONS:
            if hasattr(socket, option):
                sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)
    return connection


def split_hosts(dsn: str) -> list[str]:
    """Split a DSN into one DSN per host, in order."""
    authority = parse_authority(dsn)
    if authority is not None and "," in authority.hosts:
        return [authority.with_hosts(host) for host in authority.host_list]
    parts = urlsplit(dsn)
    hosts = parts.netloc.rpartition("@")[2]
    parameters = {name: values[-1] for name, values in parse_qs(parts.query).items()}
    if hosts or "," not in parameters.get("host", ""):
        return [dsn]
    names, ports = parameters["host"].split(","), parameters.get("port", "").split(",")
    ports = ports * len(names) if len(ports) == 1 else ports
    queries = [{**parameters, "host": name, "port": port} for name, port in zip(names, ports, strict=True)]
    return [
        urlunsplit(parts._replace(query=urlencode({name: value for name, value in query.items() if value})))
        for query in queries
    ]


def _rank(error: Exception) -> int:
    """Return a sort key that puts the most informative connection error first.

    An error from PostgreSQL ranks first, then a network error, and then an error that says the server is a standby.
    """
    if isinstance(error, asyncpg.PostgresError):
        return 0
    return 2 if isinstance(error, asyncpg.TargetServerAttributeNotMatched) else 1


async def _cancel_attempts(attempts: set[asyncio.Task[asyncpg.Connection]]) -> None:
    """Cancel the remaining connection attempts and close any that succeeded."""
    for attempt in attempts:
        attempt.cancel()
    for result in await asyncio.gather(*attempts, return_exceptions=True):
        if not isinstance(result, BaseException):
            result.terminate()
