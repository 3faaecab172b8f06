"""The current code keeps the interface of the latest release, except for the breaks that the upgrade page lists."""

import pytest

from tests.released import interface
from tests.released.corrections import BREAKS
from tests.released.interface.breaks import matches, promised_facts
from tests.released.interface.facts import Facts, breaking_changes, read_snapshot, to_facts
from tests.released.versions import RELEASES
from tests.support.releases import ROOT, THIS_RELEASE

SNAPSHOT = read_snapshot(RELEASES[0])
PAGE_PATH = ROOT / f"docs/releases/{THIS_RELEASE}.md"
# A version in development needs its page only for a break.
UPGRADE_PAGE = PAGE_PATH.read_text(encoding="utf-8") if PAGE_PATH.exists() else ""


def changes_to(current: dict[str, Facts]) -> list[str]:
    return [
        f"{surface}: {change}"
        for surface, facts in current.items()
        for change in breaking_changes(promised_facts(surface, SNAPSHOT.get(surface, {}), BREAKS, UPGRADE_PAGE), facts)
    ]


def test_only_the_latest_release_has_a_snapshot() -> None:
    assert [release for release in RELEASES if read_snapshot(release)] == RELEASES[:1]


def test_collectors_cover_the_snapshot() -> None:
    assert all(SNAPSHOT.values())
    assert SNAPSHOT.keys() <= interface.SURFACES.keys() | interface.CLIENT_SURFACES.keys()


@pytest.mark.parametrize("text", BREAKS)
def test_break_is_on_the_upgrade_page_and_names_released_facts(text: str) -> None:
    assert text in UPGRADE_PAGE
    for pattern in BREAKS[text]:
        assert any(matches(pattern, surface, key) for surface, facts in SNAPSHOT.items() for key in facts), pattern


@pytest.mark.parametrize("surface", interface.CLIENT_SURFACES)
def test_nothing_released_in_a_client_is_removed_or_changed(surface: str) -> None:
    assert surface in SNAPSHOT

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
