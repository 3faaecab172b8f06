"""Describe missing database standbys for the list of problems, `relay doctor` and notices."""

from relay.domain.quorum import Redundancy

END_TITLE = "The database has a spare standby again"

REMEDY = (
    "Start the missing standby, or add one. With Patroni, compare `patronictl list` with your machines. If a member "
    "runs but does not return to `streaming`, rebuild it with `patronictl reinit CLUSTER MEMBER`."
)


def redundancy_title(redundancy: Redundancy) -> str:
    return "The database has no spare standby" if redundancy.has_quorum else "The database has lost its quorum"


def describe_redundancy(redundancy: Redundancy) -> str:
    if redundancy.has_quorum:
        return f"Only {redundancy.servers} servers are available, and one more failure stops ingestion. {REMEDY}"
    return f"New events get 503, because too few standbys confirm them. {REMEDY}"
