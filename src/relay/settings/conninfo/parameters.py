"""Decide what Relay does with each connection parameter.

Relay's driver, asyncpg, supports only some of libpq's parameters. One that asks for protection that Relay cannot give
is rejected. One that is safe to ignore causes a warning.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from ipaddress import ip_address

from relay.settings.conninfo.syntax import MALFORMED, SSL_MODES, InvalidConninfo, is_url, split

SYSTEM_CAS = "system"
"""The value of `sslrootcert` that selects the operating system's certificate authorities."""


@dataclass(frozen=True, slots=True)
class _Parameter:
    """A libpq parameter and its environment variable.

    `honored` is a regular expression for the values that Relay supports, and `ignored` is one for the values that only
    cause a warning. Any other value is rejected with `remedy`. An empty expression matches nothing, because parameters
    with empty values are dropped first.
    """

    variable: str | None = None
    honored: str = ".*"
    ignored: str = ""
    remedy: str = "remove it"


def _one_of(variable: str | None, *values: str) -> _Parameter:
    return _Parameter(variable, honored="|".join(map(re.escape, values)), remedy=f"use one of {', '.join(values)}")


def _number(variable: str | None = None) -> _Parameter:
    return _Parameter(variable, honored="-?[0-9]{1,9}", remedy="use an integer")


_VERIFY = "remove it, and use sslmode=verify-full to authenticate the server"
_PASSWORD_ONLY = _Parameter(honored="", remedy="log in with a password or a client certificate")
_TLS_VERSIONS = ("TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3")

LIBPQ_PARAMETERS: Mapping[str, _Parameter] = {
    "host": _Parameter("PGHOST"),
    "hostaddr": _Parameter("PGHOSTADDR"),
    "port": _Parameter("PGPORT"),
    "dbname": _Parameter("PGDATABASE"),
    "user": _Parameter("PGUSER"),
    "password": _Parameter("PGPASSWORD"),
    "passfile": _Parameter("PGPASSFILE"),
    "service": _Parameter("PGSERVICE"),
    "options": _Parameter("PGOPTIONS"),
    "connect_timeout": _number("PGCONNECT_TIMEOUT"),
    "keepalives": _number(),
    "keepalives_idle": _number(),
    "keepalives_interval": _number(),
    "keepalives_count": _number(),
    "tcp_user_timeout": _number(),
    "target_session_attrs": _one_of(
        "PGTARGETSESSIONATTRS", "any", "primary", "standby", "prefer-standby", "read-write", "read-only"
    ),
    "load_balance_hosts": _Parameter("PGLOADBALANCEHOSTS", honored="disable", ignored="random"),
    "application_name": _Parameter("PGAPPNAME", honored="", ignored=".*"),
    "fallback_application_name": _Parameter(),
    "client_encoding": _Parameter("PGCLIENTENCODING", honored="(?i:utf-?8)", ignored=".*"),
    "replication": _Parameter(honored="(?i:0|false|off|no)"),
    "min_protocol_version": _one_of("PGMINPROTOCOLVERSION", "3.0"),
    "max_protocol_version": _one_of("PGMAXPROTOCOLVERSION", "3.0", "3.2", "latest"),
    "sslmode": _one_of("PGSSLMODE", *SSL_MODES),
    "sslnegotiation": _one_of("PGSSLNEGOTIATION", "postgres", "direct"),
    "sslrootcert": _Parameter("PGSSLROOTCERT"),
    "sslcert": _Parameter("PGSSLCERT"),
    "sslkey": _Parameter("PGSSLKEY"),
    "sslpassword": _Parameter(),
    "sslcrl": _Parameter("PGSSLCRL"),
    "sslcrldir": _Parameter(
        "PGSSLCRLDIR", honored="", remedy="put the revocation lists in one file, and name it in sslcrl"
    ),
    "sslcertmode": _Parameter("PGSSLCERTMODE", honored="allow"),
    "sslsni": _Parameter("PGSSLSNI", honored="1"),
    "sslcompression": _Parameter("PGSSLCOMPRESSION", honored="0", ignored="1"),
    "sslkeylogfile": _Parameter(honored="", ignored=".*"),
    "ssl_min_protocol_version": _one_of("PGSSLMINPROTOCOLVERSION", *_TLS_VERSIONS),
    "ssl_max_protocol_version": _one_of("PGSSLMAXPROTOCOLVERSION", *_TLS_VERSIONS),
    "channel_binding": _Parameter("PGCHANNELBINDING", honored="disable|require", ignored="prefer"),
    "require_auth": _Parameter("PGREQUIREAUTH", honored="", remedy=_VERIFY),
    "requirepeer": _Parameter("PGREQUIREPEER", honored="", remedy="remove it, and restrict the socket's directory"),
    "gssencmode": _Parameter("PGGSSENCMODE", honored="disable", ignored="prefer", remedy=_VERIFY),
    "gssdelegation": _Parameter("PGGSSDELEGATION", honored="0", ignored="1"),
    "gsslib": _one_of("PGGSSLIB", "gssapi", "sspi"),
    "krbsrvname": _Parameter("PGKRBSRVNAME"),
    "scram_client_key": _PASSWORD_ONLY,
    "scram_server_key": _PASSWORD_ONLY,
    "oauth_issuer": _PASSWORD_ONLY,
    "oauth_client_id": _PASSWORD_ONLY,
    "oauth_client_secret": _PASSWORD_ONLY,
    "oauth_scope": _PASSWORD_ONLY,
}

_IGNORED = _Parameter(honored="", ignored=".*")
_OTHER_DRIVERS: Mapping[str, _Parameter] = {
    "schema": _Parameter(honored="", ignored="public", remedy="use options=-csearch_path%3DNAME"),
    **dict.fromkeys(("pgbouncer", "connection_limit", "pool_timeout", "socket_timeout", "pool_mode", "supa"), _IGNORED),
    **dict.fromkeys(
        ("statement_cache_size", "prepared_statement_cache_size", "uselibpqcompat", "workaround"), _IGNORED
    ),
}
"""Parameters that database hosting providers add to their URLs for Prisma, SQLAlchemy and node-postgres."""

_SERVER_SETTING = re.compile(r"(?!ssl|tls|gss|channel|require|.*passw)[a-z_][a-z0-9_.]{0,127}", re.IGNORECASE)
"""An unknown name in a URL's query that is sent to the server as a setting, such as `search_path`.

Names that look like a misspelled security parameter, such as `sslmod`, do not match.
"""


@dataclass(frozen=True, slots=True)
class ConnectionInfo:
    """A validated connection string.

    Attributes:
        addresses: The hosts and ports to try. None stands for the driver's default.
        parameters: The libpq parameters that Relay honors.
        server_settings: PostgreSQL settings from the URL's query, such as `search_path`.
        warnings: A message for each parameter that is ignored or replaced.
    """

    addresses: tuple[tuple[str | None, int | None], ...]
    parameters: Mapping[str, str] = field(repr=False)
    server_settings: Mapping[str, str] = field(repr=False)
    warnings: tuple[str, ...]


def parse_conninfo(text: str) -> ConnectionInfo:
    """Validate a connection string, or raise `InvalidConninfo`. See `with_defaults` for the environment."""
    parameters, settings, warnings = {}, {}, []
    for name, value in split(text).items():
        rule = LIBPQ_PARAMETERS.get(name) or _OTHER_DRIVERS.get(name)
        if rule is None:
            _check_server_setting(name, in_url=is_url(text))
            settings[name] = value
        elif re.fullmatch(rule.honored, value, re.DOTALL):
            parameters[name] = value
        elif re.fullmatch(rule.ignored, value, re.DOTALL):
            warnings.append(f"Relay ignores the connection parameter {name}.")
        else:
            raise InvalidConninfo(f"sets {name} to a value that Relay does not support: {rule.remedy}")
    addresses = _addresses(parameters)
    has_socket = any(host and host.startswith("/") for host, _ in addresses)
    warnings += _apply_implied_sslmode(parameters, has_socket=has_socket)
    if "hostaddr" in parameters and "host" in parameters and parameters.get("sslmode") == "verify-full":
        raise InvalidConninfo("sets both host and hostaddr, so Relay cannot verify the hostname: remove hostaddr")
    return ConnectionInfo(addresses, parameters, settings, tuple(warnings))


def _check_server_setting(name: str, *, in_url: bool) -> None:
    if not in_url:  # The name is not shown, because it could be the second word of a password.
        raise InvalidConninfo("has an unknown keyword: check the spelling, and put values with spaces in single quotes")
    if not _SERVER_SETTING.fullmatch(name):
        # This name could also be part of a password, so show it only if it looks like a security parameter.
        shown = f" {name}" if re.fullmatch(r"(?i)(ssl|tls|gss|channel|require)\w{0,30}", name) else ""
        raise InvalidConninfo(f"has an unknown parameter{shown}: use libpq's names, such as sslmode and password")


def _addresses(parameters: Mapping[str, str]) -> tuple[tuple[str | None, int | None], ...]:
    hosts = parameters.get("hostaddr", parameters.get("host", "")).split(",")
    ports = parameters.get("port", "").split(",")
    try:
        if "hostaddr" in parameters:
            hosts = [str(ip_address(host)) for host in hosts]
        if len(ports) == 1:  # A single port applies to every host.
            ports *= len(hosts)
        addresses = []
        for host, port in zip(hosts, ports, strict=True):
            port_number = int(port) if port else None
            addresses.append((host or None, port_number))
        return tuple(addresses)
    except ValueError:
        raise InvalidConninfo(MALFORMED) from None


def _apply_implied_sslmode(parameters: dict[str, str], *, has_socket: bool) -> list[str]:
    """Change `sslmode` in place to the level that the other parameters imply, and return any warnings."""
    warnings = []
    if parameters.get("sslrootcert") == SYSTEM_CAS:
        parameters.setdefault("sslmode", "verify-full")
        if parameters["sslmode"] != "verify-full":
            raise InvalidConninfo(
                "sets sslrootcert=system, which requires sslmode=verify-full: change or remove sslmode"
            )
    mode = parameters.get("sslmode", "prefer")
    if parameters.get("channel_binding") == "require":
        # The driver has no channel binding. Verifying the certificate and hostname also stops a man in the middle.
        if mode == "disable" or has_socket:
            raise InvalidConninfo("sets channel_binding=require, which needs TLS over TCP: enable TLS or remove it")
        if not mode.startswith("verify-"):  # The other modes trust only ~/.postgresql/root.crt by default.
            parameters.setdefault("sslrootcert", SYSTEM_CAS)
        mode = parameters["sslmode"] = "verify-full"
        warnings.append("Relay does not support channel_binding=require, and uses sslmode=verify-full instead.")
    if "sslrootcert" in parameters and SSL_MODES.index(mode) < SSL_MODES.index("require"):
        warnings.append(f"Relay ignores sslrootcert with sslmode={mode}. Set sslmode=verify-full.")
    return warnings
