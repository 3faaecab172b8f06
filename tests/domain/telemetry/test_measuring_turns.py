"""Tenants take turns at being measured, and rest in proportion to their cost."""

from relay.domain.telemetry.measuring_turns import RETRY_SECONDS, MeasuringTurns


def test_tenant_that_has_waited_longest_goes_first():
    turns = MeasuringTurns()
    turns.record("b", 0, 0)
    turns.record("a", 1, 1)
    assert turns.due(["a", "b", "new"], 1) == ["new", "b", "a"]


def test_slow_or_failed_tenant_sits_out():
    turns = MeasuringTurns()
    turns.record("slow", 0, 10)
    turns.record("failed", 10, 10, failed=True)
    tenants = ["slow", "failed"]
    assert [turns.due(tenants, now) for now in (29, 30, 10 + RETRY_SECONDS)] == [[], ["slow"], tenants]
