"""The current code keeps the interface of every recorded release."""

from pathlib import Path

import pytest

from tests.released import interface
from tests.released.corrections import corrected_facts
from tests.released.interface.facts import Facts, breaking_changes, read_snapshot, to_facts
from tests.released.versions import RELEASES


def changes_to(current: dict[str, Facts]) -> list[str]:
    return [
        f"{release.name} {surface}: {change}"
        for release in RELEASES
        for surface, released in read_snapshot(release).items()
        if surface in current
        for change in breaking_changes(corrected_facts(release.name, surface, released), current[surface])
    ]


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_release_has_a_snapshot_that_the_collectors_cover(release: Path) -> None:
    snapshot = read_snapshot(release)

    assert snapshot
    assert all(snapshot.values())
    assert snapshot.keys() <= interface.SURFACES.keys() | interface.CLIENT_SURFACES.keys()


@pytest.mark.parametrize("surface", interface.CLIENT_SURFACES)
def test_nothing_released_in_a_client_is_removed_or_changed(surface: str) -> None:
    assert surface in read_snapshot(RELEASES[0])

    changes = changes_to({surface: to_facts(interface.CLIENT_SURFACES[surface]())})

    assert not changes, "\n".join(changes)


# This is a single test so that a parallel run starts Relay only once.
def test_nothing_released_is_removed_or_changed() -> None:
    current, failures = interface.collect()

    changes = changes_to(current)

    report = "\n".join([f"{len(changes)} breaking change(s) to the released interface:", *changes])
    if failures:
        raise ExceptionGroup(f"Some surfaces could not be collected. In the others, {report}", failures)
    if changes:
        pytest.fail(report, pytrace=False)
