"""Check whether PostgreSQL's replication settings guarantee that each commit reaches enough servers (the quorum).

The guarantee must hold no matter which standbys respond first, and a commit counts only once it is flushed to disk.
"""

import re
from dataclasses import dataclass

DURABLE_COMMIT_LEVELS = frozenset({"on", "remote_apply"})
"""The values of `synchronous_commit` that make a commit wait until standbys have flushed it to disk."""

NO_QUORUM = "no_quorum"
"""The `cause` of lost redundancy while Relay rejects events."""

ANY_CLIENT = "*"
"""The wildcard standby name. It matches any replication client, including one that only archives WAL."""

# Matches "ANY 2 (a, b)", "FIRST 1 (a)", "2 (a, b)", or a bare list such as "a, b".
_SYNTAX = re.compile(
    r"\s*(?:(?:(?:FIRST|ANY)\s+)?(?P<count>[0-9]+)\s*\((?P<listed>.*)\)|(?P<bare>.*?))\s*", re.IGNORECASE | re.DOTALL
)
# One name in the list, plain or in double quotes, with the comma after it.
_NAME = re.compile(r'\s*(?:"(?P<quoted>(?:[^"]|"")*)"|(?P<plain>[^\s,"()]+))\s*(?:,|$)')


@dataclass(frozen=True, slots=True)
class SynchronousStandbys:
    """The parsed value of `synchronous_standby_names`.

    `names` lists the standbys in lowercase, and `awaited` is how many of them must confirm a commit.
    """

    awaited: int
    names: tuple[str, ...]


NO_STANDBYS = SynchronousStandbys(0, ())


def parse_standby_names(setting: str) -> SynchronousStandbys:
    """Parse `synchronous_standby_names`, or raise `ValueError` if PostgreSQL would reject the value.

    Names are case-insensitive, as they are in PostgreSQL.
    """
    if not setting.strip():
        return NO_STANDBYS
    parts = _SYNTAX.fullmatch(setting)
    assert parts is not None, "_SYNTAX must match any text, because its last alternative accepts everything"
    # PostgreSQL treats a list without a count as FIRST 1.
    count, listed = (int(parts["count"]), parts["listed"]) if parts["count"] else (1, parts["bare"])
    return SynchronousStandbys(count, tuple(dict.fromkeys(_names(listed))))


def _names(listed: str) -> list[str]:
    names, at = [], 0
    while at < len(listed):
        name = _NAME.match(listed, at)
        if name is None:
            raise ValueError(f"invalid list of standby names: {listed!r}")
        quoted = name["quoted"]
        names.append((name["plain"] if quoted is None else quoted.replace('""', '"')).lower())
        at = name.end()
    return names


@dataclass(frozen=True, slots=True)
class ReplicationSettings:
    """The primary's active replication settings, and whether Relay's role can see standby progress.

    `levels` holds the values of `synchronous_commit` for Relay's sessions and role.
    """

    standby_names: str
    levels: tuple[str, ...]
    fsync: str
    sees_standbys: bool


@dataclass(frozen=True, slots=True)
class Redundancy:
    """How many servers must confirm an event, and how many can. Both numbers include the primary.

    The number of listed standbys is no guide, because Patroni removes a missing one from the list.
    """

    quorum: int = 1
    servers: int = 1

    @property
    def is_lost(self) -> bool:
        """Whether Relay needs standbys, and has none to spare."""
        return not self.has_quorum or self.servers == self.quorum > 1

    @property
    def has_quorum(self) -> bool:
        return self.servers >= self.quorum

    @property
    def cause(self) -> str:
        return "no_spare_standby" if self.has_quorum else NO_QUORUM


def quorum_problem(settings: ReplicationSettings, quorum: int) -> str | None:
    """Return a message if the settings cannot guarantee that commits reach `quorum` servers, or None if they can.

    `quorum` includes the primary. The message says what is wrong and how to fix it.
    """
    standbys = parse_standby_names(settings.standby_names)
    needed = quorum - 1
    if needed == 0:
        return None
    weak = [level for level in settings.levels if level not in DURABLE_COMMIT_LEVELS]
    if not standbys.names:
        return (
            "synchronous_standby_names is empty, so commits do not wait for a standby: set it to 'ANY "
            f"{needed} (name, name)' with the names of your standbys, or restore the standbys that Patroni "
            "removed from it"
        )
    if ANY_CLIENT in standbys.names:
        return (
            "synchronous_standby_names contains *, which matches any replication client: list the standbys by "
            "name, or, if Patroni set * because no standby was available, restore a standby"
        )
    if standbys.awaited < needed:
        return (
            f"synchronous_standby_names waits for {standbys.awaited} standby, but "
            f"RELAY_JOURNAL_QUORUM={quorum} requires {needed}: set it to 'ANY {needed} (...)', or lower the "
            "quorum"
        )
    if standbys.awaited > len(standbys.names):
        return (
            f"synchronous_standby_names requires {standbys.awaited} standbys but lists only "
            f"{len(standbys.names)}, so no commit can be confirmed: list more standbys"
        )
    if weak:
        return (
            f"synchronous_commit is {weak[0]!r} for Relay's role, so commits do not wait for a standby to "
            "flush to disk: set it to 'on' with ALTER ROLE, ALTER DATABASE or the server configuration"
        )
    if settings.fsync != "on":
        return "the server runs with fsync=off, so a crash can lose confirmed commits: turn fsync on"
    if not settings.sees_standbys:
        return "Relay's role cannot see standby replication progress: grant it access with GRANT pg_monitor TO <role>"
    return None
