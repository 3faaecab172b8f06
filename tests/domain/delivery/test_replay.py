"""Test which events a replay selects, and its estimate of progress."""

from dataclasses import replace
from uuid import UUID

from relay.domain import ids
from relay.domain.delivery.replay import DeliveryHistory, Replay, ReplayMode, ReplaySpec, ReplayStatus

SPEC = ReplaySpec(ReplayMode.ALL, ids.EPOCH, ids.EPOCH)


def test_modes():
    assert {mode: {each for each in DeliveryHistory if mode.sends(each)} for mode in ReplayMode} == {
        "missing": {"missing", "skipped"},
        "failed": {"failed", "skipped"},
        "all": {"missing", "skipped", "failed", "delivered"},
    }


def test_types():
    types = ["invoice.paid", "refund.made", "relay.test"]

    assert [SPEC.includes(each) for each in types] == [True, True, False]
    assert replace(SPEC, as_listed=True).includes("relay.test")
    assert [replace(SPEC, types=("invoice.*", "relay.*")).includes(each) for each in types] == [True, False, False]


def test_only_an_unrestricted_recovery_resends_test_events():
    recovery = replace(SPEC, mode=ReplayMode.FAILED)

    assert recovery.recovers_test("relay.test")
    assert not recovery.recovers_test("invoice.paid")
    assert not replace(recovery, types=("invoice.*",)).recovers_test("relay.test")
    assert not SPEC.recovers_test("relay.test")


def test_progress():
    first, middle, last = (ids.uuid7(ms, bytes(10)) for ms in (100, 150, 199))
    new = Replay(
        UUID(int=1), "acct_a", UUID(int=2), SPEC, ReplayStatus.RUNNING, first, last, None, 0, 0, ids.EPOCH, None
    )

    assert new.progress == 0
    assert replace(new, reached=middle).progress == 0.5
    assert replace(new, status=ReplayStatus.DONE).progress == 1
    assert replace(new, total=8, examined=2).progress == 0.25
