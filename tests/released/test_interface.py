"""The current code keeps the interface of every recorded release."""

from pathlib import Path

import pytest

from tests.released import interface
from tests.released.corrections import corrected_snapshot
from tests.released.interface.facts import breaking_changes, read_snapshot

RELEASES = sorted(path for path in Path(__file__).parent.glob("[0-9]*") if path.is_dir())


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_release_has_a_snapshot_that_the_collectors_cover(release: Path) -> None:
    snapshot = read_snapshot(release)

    assert snapshot
    assert all(snapshot.values())
    assert snapshot.keys() <= interface.SURFACES.keys()


# This is a single test so that a parallel run starts Relay only once.
def test_nothing_released_is_removed_or_changed() -> None:
    assert RELEASES
    current, failures = interface.collect()

    changes = [
        f"{release.name} {surface}: {change}"
        for release in RELEASES
        for surface, released in corrected_snapshot(read_snapshot(release)).items()
        if surface in current
        for change in breaking_changes(released, current[surface])
    ]

    report = "\n".join([f"{len(changes)} breaking change(s) to the released interface:", *changes])
    if failures:
        raise ExceptionGroup(f"Some surfaces could not be collected. In the others, {report}", failures)
    if changes:
        pytest.fail(report, pytrace=False)
