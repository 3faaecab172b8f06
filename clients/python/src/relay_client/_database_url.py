"""Connect to the database in a libpq, SQLAlchemy or Django URL, without ever revealing its password.

In a malformed URL, parts of the password can become the host, the database or another parameter, which libpq and the
server quote in their errors. So parsing errors quote no value, and connection errors hide any text that may be secret.
"""

import re
from contextlib import suppress
from urllib.parse import unquote

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo

_SCHEME = re.compile(r"(postgres(ql)?(_psycopg2)?|postgis|pg?sql|timescale(db|gis)?)(\+\w+)?", re.IGNORECASE)
_HOST = re.compile(r"(?:\[([^\]]+)\]|([^:@\[\]]*))(?::([0-9]*))?")
_ALIASES = {"database": "dbname", "timeout": "connect_timeout", "username": "user"}
_SSL_MODES = {"true": "require", "1": "require", "false": "disable", "0": "disable"}

# These options configure the application's driver, pool or framework, and mean nothing to libpq.
_IGNORED = re.compile(
    r"async_fallback|atomic_requests|autocommit|command_timeout|conn_health_checks|conn_max_age|engine|plugin"
    r"|disable_server_side_cursors|isolation_level|max_cacheable_statement_size|max_cached_statement_lifetime"
    r"|max_overflow|pgbouncer|pool(_\w+)?|prepare_threshold|(prepared_)?statement_cache_size|server_side_binding"
    r"|tcp_keepalive|checkout_timeout|connection_limit|encoding|prepared_statements|reaping_frequency|socket_timeout",
    re.IGNORECASE,
)

# With these, the kernel notices within 30 seconds that the server has vanished.
_DEFAULTS = {"connect_timeout": "10", "keepalives_idle": "10", "keepalives_interval": "5", "keepalives_count": "3"}


def connect(url: str, *, writable: bool = True) -> psycopg.Connection:
    """Open a connection in autocommit mode. With `writable`, skip the URL's hosts that are read-only."""
    params = _DEFAULTS | parse(url) | ({"target_session_attrs": "read-write"} if writable else {})
    params["client_encoding"] = "UTF8"  # Otherwise psycopg returns the text of a SQL_ASCII database as bytes.
    try:
        return psycopg.connect(make_conninfo("", **params), autocommit=True, prepare_threshold=None)
    except (psycopg.Error, ValueError) as error:
        kind = type(error) if isinstance(error, psycopg.Error) else psycopg.ProgrammingError
        message = _redact(str(error), url, params)
    raise kind(message)  # Outside the handler, the original error is not attached as context.


def parse(url: str) -> dict[str, str]:
    """Return the libpq parameters of a URL or of `key=value` pairs. Raise `psycopg.ProgrammingError`."""
    params = None
    if re.search(r"\x00|%00|[\ud800-\udfff]", url):
        raise _invalid("contains a NUL character or invalid Unicode")
    if match := re.fullmatch(r"([\w+.-]+)://(.*)", url.strip(), re.DOTALL):
        if not _SCHEME.fullmatch(match[1]):
            raise _invalid("is not for PostgreSQL")
        params = _parse_url(match[2])
    else:
        with suppress(psycopg.ProgrammingError):  # libpq's message quotes the text.
            params = {name: str(value) for name, value in conninfo_to_dict(url).items()}
    if params is None:
        raise _invalid("is malformed")
    return params


def _invalid(problem: str) -> psycopg.ProgrammingError:
    return psycopg.ProgrammingError(
        f"The database URL {problem}. Use postgresql://USER:PASSWORD@HOST:PORT/DATABASE, and percent-encode special "
        "characters."
    )


def _parse_url(text: str) -> dict[str, str]:
    credentials, location = _split_credentials(text)
    user, _, password = credentials.partition(":")
    location, _, query = location.partition("?")
    hosts, _, database = location.partition("/")
    if not hosts and database.startswith("/"):  # django-environ has the socket's directory in the path.
        hosts, _, database = database.rpartition("/")
    params = {"user": user, "password": password, "dbname": database, **_parse_hosts(hosts.split(","))}
    # An unknown parameter's name could be the rest of a password.
    may_quote = not re.search(r"(?i)@|password", location + query)
    return {name: unquote(value) for name, value in params.items() if value} | _parse_query(query, may_quote=may_quote)


def _split_credentials(text: str) -> tuple[str, str]:
    """Split at the `@` before the host. Django allows `@` in a password, and SQLAlchemy allows `/`."""
    match = re.fullmatch(r"(?!\?)([^/@]*(?:@[^/?]*)?)@(.*)", text, re.DOTALL)
    if not match and not all(map(_HOST.fullmatch, re.split("[/?]", text)[0].split(","))):
        match = re.fullmatch(r"([^@]*)@(.*)", text, re.DOTALL)
    return (match[1], match[2]) if match else ("", text)


def _parse_hosts(entries: list[str]) -> dict[str, str]:
    hosts, ports = [], []
    for entry in entries:
        if match := _HOST.fullmatch(entry):
            hosts.append(match[1] or match[2])
            ports.append(match[3] or "")
        elif re.fullmatch(r"[/@].*|[0-9a-fA-F]*(:[0-9a-fA-F.]*){2,}(%\w+)?", entry):  # A socket or an IPv6 address.
            hosts.append(entry)
            ports.append("")
        else:
            raise _invalid("has an invalid host or port")
    return {"host": ",".join(hosts)} | ({"port": ",".join(ports)} if any(ports) else {})


def _parse_query(query: str, *, may_quote: bool) -> dict[str, str]:
    known = {option.keyword.decode() for option in psycopg.pq.Conninfo.parse(b"")} | {"requiressl"}
    params, hosts, options = {}, [], []
    for pair in filter(None, query.split("&")):
        name, _, value = map(unquote, pair.partition("="))
        name = _ALIASES.get(name, name)
        if name == "host":  # SQLAlchemy repeats `host=name:port` for each server.
            hosts += value.split(",")
        elif name == "unix_sock":
            hosts.append(value.replace("/.s.PGSQL.", ":"))
        elif name == "ssl":
            params["sslmode"] = _SSL_MODES.get(value.lower(), value.replace("_", "-"))
        elif name == "options":  # SQLAlchemy and Django write a space as `+`.
            options.append(re.sub(r"(?<=-c)\+|\+(?=-)", " ", value))
        elif name in ("currentSchema", "schema", "search_path", "assume_role"):
            options.append(f"-c {'role' if name == 'assume_role' else 'search_path'}={value}")
        elif name in known:
            params[name] = value
        elif not _IGNORED.fullmatch(name):
            quoted = f" {name!r}" if may_quote and name.isidentifier() else ""
            raise _invalid(f"has an unknown parameter{quoted}")
    return params | (_parse_hosts(hosts) if hosts else {}) | ({"options": " ".join(options)} if options else {})


def _redact(message: str, url: str, params: dict[str, str]) -> str:
    """Hide the words of the password, of values with stray delimiters, and of the text where a password would be."""
    suspects = [value for name, value in params.items() if "password" in name or re.search(r"[@:=;&?\s]", value)]
    suspects += re.findall(r"(?s):(?!//)(.*)@", unquote(url))
    words = {word for suspect in suspects for word in re.findall(r"\w+", f"{suspect} {suspect!r}")}

    def hide(match: re.Match[str]) -> str:
        # The server truncates long names, so a quoted word may be incomplete.
        is_last = match.string.startswith(('"', "'"), match.end())
        return "***" if any(word == match[0] or (is_last and word.startswith(match[0])) for word in words) else match[0]

    for suspect in suspects:
        if re.search(r"\W", suspect):
            message = message.replace(suspect, "***")
    return re.sub(r"\w+", hide, message)
