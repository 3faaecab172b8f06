"""Translate a validated connection string into the arguments of `asyncpg.connect`."""

from __future__ import annotations

import os
import ssl
from typing import Any
from urllib.parse import urlencode

import certifi

from relay.settings.conninfo import SYSTEM_CAS, ConnectionInfo
from relay.store.db.errors import TlsFailed

_TLS_FILES = ("sslrootcert", "sslcert", "sslkey", "sslcrl")
_DRIVER_PARAMETERS = frozenset(
    {"dbname", "user", "password", "passfile", "target_session_attrs", "krbsrvname", "gsslib", *_TLS_FILES}
    | {"sslmode", "sslnegotiation", "sslpassword", "ssl_min_protocol_version", "ssl_max_protocol_version"}
)
"""The parameters that asyncpg implements. It would send any other to the server as a setting."""

_DEFAULT_PORT = 5432


def driver_arguments(info: ConnectionInfo) -> dict[str, Any]:
    """Return the arguments that select the servers, the login and TLS. Raise `TlsFailed` if a file is unreadable."""
    parameters = {name: value for name, value in info.parameters.items() if name in _DRIVER_PARAMETERS}
    if parameters.get("sslrootcert") == SYSTEM_CAS:
        parameters["sslrootcert"] = ssl.get_default_verify_paths().cafile or certifi.where()
    if parameters.get("sslmode") in {"require", "verify-ca", "verify-full"}:
        for name in _TLS_FILES:
            if name in parameters and not os.access(parameters[name], os.R_OK):
                raise TlsFailed(f"the {name} file {parameters[name]} cannot be read")
    hosts, ports = zip(*info.addresses, strict=True)
    arguments: dict[str, Any] = {"dsn": f"postgresql://?{urlencode(parameters)}", "host": None, "port": None}
    # If `host` or `port` stays None, asyncpg uses its own default.
    if all(hosts):
        arguments["host"] = list(hosts)
    if any(ports):
        arguments["port"] = [port or _DEFAULT_PORT for port in ports]
    seconds = int(info.parameters.get("connect_timeout", 0))
    if seconds > 0:
        arguments["timeout"] = seconds
    return arguments
