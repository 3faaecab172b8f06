"""Check for clock skew between this machine and a server.

A difference between the clocks counts as skew only if network latency cannot explain it.
"""

from datetime import datetime

from relay.operations.doctor.findings import Finding, ok, warning

TOLERANCE_SECONDS = 2.0
"""The largest clock skew that causes no warning. A clock that is synchronized with NTP is off by only milliseconds."""


def compare_clocks(
    component: str, remote_range: tuple[datetime, datetime], sent_at: datetime, received_at: datetime
) -> Finding:
    """Report whether a server's clock differs from this machine's.

    The server's timestamp may be imprecise, so `remote_range` gives its lower and upper bounds. `sent_at` and
    `received_at` are the local times of the request and the response.
    """
    check = f"{component} clock"
    earliest, latest = remote_range
    ahead = (earliest - received_at).total_seconds()
    behind = (sent_at - latest).total_seconds()
    if max(ahead, behind) <= TOLERANCE_SECONDS:
        return ok(check, f"In sync with this machine (within {TOLERANCE_SECONDS:g} s)")
    direction = f"{ahead:.0f} s ahead of" if ahead > behind else f"{behind:.0f} s behind"
    return warning(check, f"The {component} is {direction} this machine. Synchronize both clocks with NTP.")
