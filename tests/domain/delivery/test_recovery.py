from relay.domain.delivery.recovery import RecoveryCounts, may_enable
from relay.domain.endpoints.stops import StopCause


def test_only_naming_an_endpoint_overrides_its_410():
    causes = (*StopCause, None)
    assert [each for each in causes if may_enable(each, is_named=False)] == ["failing"]
    assert [each for each in causes if may_enable(each, is_named=True)] == ["failing", "gone"]


def test_progress_counts_endpoints_and_events():
    counts = RecoveryCounts(tenants=4, searched=2, found=2, recovered=1, listed=8, examined=4, redriven=1, replayed=2)
    assert (RecoveryCounts().progress, counts.progress, counts.queued) == (0, 0.25, 3)
