"""Tests for choosing the standby to promote and for recovering a stalled standby. No server is needed."""

import itertools
import re

import pytest

from relay.embedded.replication.monitor import MAX_STALL_SECONDS, RecoveryAction, StandbyStatus, StandbyWatchdog
from relay.embedded.replication.promotion import WalPosition, furthest

STANDSTILL_SECONDS = 20.0
STREAMING = StandbyStatus(streaming=True, connected=True, lost=False)
DISCONNECTED = StandbyStatus(streaming=False, connected=False, lost=False)
LOST = StandbyStatus(streaming=False, connected=False, lost=True)


@pytest.mark.parametrize(
    ("positions", "chosen"),
    [
        ({"r2": WalPosition(1, 500), "r3": WalPosition(1, 400)}, "r2"),
        ({"r2": WalPosition(1, 400), "r3": WalPosition(1, 500)}, "r3"),
        ({"r2": WalPosition(1, 900), "r3": WalPosition(2, 500)}, "r3"),
        ({"r3": WalPosition(1, 400), "r2": WalPosition(1, 400)}, "r2"),
        ({"r3": WalPosition(1, 400)}, "r3"),
    ],
)
def test_furthest_standby_is_chosen_by_timeline_then_lsn(positions: dict[str, WalPosition], chosen: str) -> None:
    assert furthest(positions) == chosen


def test_position_is_formatted_as_postgres_lsn() -> None:
    assert {"3/AB", "2"} <= set(re.findall(r"[\w/]+", str(WalPosition(2, (3 << 32) + 0xAB))))


def test_streaming_standby_needs_no_action() -> None:
    watchdog = StandbyWatchdog(STANDSTILL_SECONDS)
    assert {watchdog.decide(now, STREAMING, None) for now in range(0, 10_000, 100)} == {RecoveryAction.NONE}


def test_advancing_standby_needs_no_action() -> None:
    watchdog = StandbyWatchdog(STANDSTILL_SECONDS)
    actions = {watchdog.decide(now, DISCONNECTED, f"0/{now:X}") for now in range(0, 10_000, 10)}
    assert actions == {RecoveryAction.NONE}


@pytest.mark.parametrize("place", ["0/1", None], ids=["stalled", "unresponsive"])
def test_stalled_standby_is_restarted_then_rebuilt(place: str | None) -> None:
    watchdog = StandbyWatchdog(STANDSTILL_SECONDS)
    soon, late, later = STANDSTILL_SECONDS - 1, STANDSTILL_SECONDS, 2 * STANDSTILL_SECONDS
    actions = [watchdog.decide(now, DISCONNECTED, place) for now in (0.0, soon, late, late + soon, later)]
    assert actions == [
        RecoveryAction.NONE,
        RecoveryAction.NONE,
        RecoveryAction.RESTART,
        RecoveryAction.NONE,
        RecoveryAction.REBUILD,
    ]


def test_repeated_rebuilds_back_off() -> None:
    watchdog = StandbyWatchdog(STANDSTILL_SECONDS)
    times = [now for now in range(50_000) if watchdog.decide(float(now), DISCONNECTED, None) is RecoveryAction.REBUILD]
    gaps = [later - earlier for earlier, later in itertools.pairwise(times)]
    assert gaps == sorted(gaps)
    assert gaps[0] == 2 * STANDSTILL_SECONDS
    assert gaps[-1] == MAX_STALL_SECONDS


def test_streaming_again_resets_escalation() -> None:
    watchdog = StandbyWatchdog(STANDSTILL_SECONDS)
    watchdog.decide(0.0, DISCONNECTED, None)
    assert watchdog.decide(STANDSTILL_SECONDS, DISCONNECTED, None) is RecoveryAction.RESTART
    watchdog.decide(STANDSTILL_SECONDS + 1, STREAMING, None)
    watchdog.decide(1_000.0, DISCONNECTED, None)
    assert watchdog.decide(1_000.0 + STANDSTILL_SECONDS, DISCONNECTED, None) is RecoveryAction.RESTART


def test_standby_with_lost_wal_is_rebuilt_immediately() -> None:
    assert StandbyWatchdog(STANDSTILL_SECONDS).decide(0.0, LOST, "0/1") is RecoveryAction.REBUILD
