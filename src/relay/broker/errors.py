"""Translate redis-py exceptions into messages that say how to fix the problem.

Messages never contain credentials or command arguments.
"""

from redis.asyncio.sentinel import MasterNotFoundError
from redis.exceptions import AuthenticationError, BusyLoadingError, RedisError, ResponseError
from redis.exceptions import TimeoutError as SocketTimeout

from relay.broker.interface import BrokerUnavailable

MIN_REDIS_VERSION = 7

_MAX_MESSAGE_LENGTH = 200

_MESSAGES: dict[str, str] = {
    "LOADING": "is still loading its data from disk; wait for it to finish",
    "READONLY": "is a read-only replica: point RELAY_BROKER_URL at the primary or at its Sentinels",
    "MISCONF": (
        "rejects writes because it cannot save snapshots: check its disk and log (stop-writes-on-bgsave-error)"
    ),
    "OOM": "has reached maxmemory: raise the limit or remove other data; Relay stores only a few megabytes",
    "NOAUTH": "requires a password: add it to RELAY_BROKER_URL",
    "WRONGPASS": "rejected the user and password in RELAY_BROKER_URL",
    "NOPERM": (
        "denied a command to Relay's user: in that user's ACL, allow the key ~{stream} and the commands "
        "+@stream +eval +exists +info +time (and +select if the database number is not 0)"
    ),
    "WRONGTYPE": (
        "has a key named {stream} that is not a stream: delete it, or choose another key by adding ?stream=NAME "
        "to RELAY_BROKER_URL"
    ),
    "NOREPLICAS": "rejects writes because too few replicas are connected (min-replicas-to-write)",
    "MASTERDOWN": "is a replica that has lost its connection to the primary",
    "BUSY": "is busy running a script (stop it with SCRIPT KILL)",
    **dict.fromkeys(
        ("MOVED", "ASK", "CLUSTERDOWN", "CROSSSLOT", "TRYAGAIN"),
        "is a Redis Cluster, which Relay does not support: use a single server or Sentinel",
    ),
    **dict.fromkeys(
        ("NOGROUP", "UNBLOCKED"),
        (
            "keeps losing Relay's stream: set maxmemory-policy to noeviction, and check that no other program is "
            "flushing the database"
        ),
    ),
}


_TLS_HINT = "; RELAY_BROKER_URL uses TLS (rediss), so check that the server does too"

_ID_EXHAUSTED_ERRORS = ("invalid start ID for the interval", "exhausted the last possible ID")
_ID_EXHAUSTED = (
    "cannot add messages to the stream {stream} because another program wrote an entry with the highest "
    "possible ID: delete the stream (DEL {stream}), and Relay will publish the pending deliveries again"
)

_NO_PRIMARY = (
    "has no primary: check that a Sentinel is reachable, that sentinel_password is correct, and that the "
    "primary named in the URL is running and known to the Sentinel"
)
_NOT_SENTINEL = "is not a Sentinel: use redis:// or rediss:// to connect to a server directly"
_NO_STREAMS = "does not support streams: if it is a Sentinel, use redis+sentinel://host:26379/NAME"


class UnsupportedServer(RedisError):
    """The server is too old, or is not Redis or Valkey."""


def error_code(error: BaseException) -> str:
    """Return the Redis error code, such as `NOGROUP`, even if redis-py has removed it from the message."""
    if isinstance(error, BusyLoadingError):
        return "LOADING"
    return str(getattr(error, "status_code", None) or str(error).split(" ", 1)[0])


def is_group_missing(error: BaseException) -> bool:
    """Return whether the error means that the stream or consumer group no longer exists.

    Redis reports this as NOGROUP. Before version 7.2, it reports UNBLOCKED for a blocking read.
    """
    return isinstance(error, ResponseError) and error_code(error) in {"NOGROUP", "UNBLOCKED"}


def translate_error(error: Exception, *, display_url: str, stream: str, timeout: float) -> BrokerUnavailable:
    code = error_code(error)
    if isinstance(error, UnsupportedServer):
        reason, message = "unusable", str(error)
    elif code in _MESSAGES:
        reason, message = code, _MESSAGES[code].format(stream=stream)
    elif "unknown command" in str(error):  # Do not quote this error, because it has the command's arguments.
        asked_sentinel = "sentinel" in str(error).lower()
        reason, message = ("no_sentinel", _NOT_SENTINEL) if asked_sentinel else ("no_streams", _NO_STREAMS)
    elif isinstance(error, MasterNotFoundError):  # redis-py 8.2 also raises this for the unknown command above.
        reason, message = "no_primary", _NO_PRIMARY
    elif isinstance(error, AuthenticationError):
        reason, message = "WRONGPASS", _MESSAGES["WRONGPASS"]
    elif isinstance(error, (TimeoutError, SocketTimeout)):
        tls_hint = _TLS_HINT if display_url.startswith("rediss") else ""
        reason, message = "timeout", f"did not respond within {timeout:g} s{tls_hint}"
    elif any(text in str(error) for text in _ID_EXHAUSTED_ERRORS):
        reason, message = "last_id", _ID_EXHAUSTED.format(stream=stream)
    elif isinstance(error, ResponseError):
        reason, message = "refused", f"returned an error: {_one_line(error)}"
    else:
        reason, message = "unreachable", f"cannot be reached: {_one_line(error) or type(error).__name__}"
    return BrokerUnavailable(f"the broker at {display_url} {message}", reason=reason)


def _one_line(error: Exception) -> str:
    return " ".join(str(error).split())[:_MAX_MESSAGE_LENGTH]
