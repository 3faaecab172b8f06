"""`make next-version` finds every place that names a release."""

import shutil

import pytest

from scripts.set_version import updated_files
from scripts.start_version import STORE, Release, naming_edits, started_files
from tests.support.releases import ROOT, THIS_RELEASE

RELEASE = Release(THIS_RELEASE, "c0ffee" * 6 + "0000", 9000)


@pytest.fixture
def released(tmp_path):
    """A directory with the files that the command edits, as they are once this version is released."""
    for name in [*updated_files(ROOT, THIS_RELEASE), *(edit.path for edit in naming_edits(RELEASE))]:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / "CHANGELOG.md").write_text(f"# Changelog\n\n## {THIS_RELEASE} - 2030-01-01\n\nNews.\n")
    return tmp_path


def test_release_becomes_the_previous_one(released):
    texts = started_files(released, RELEASE)

    assert f'"{RELEASE.next_version}.dev0"' in texts["src/relay/__init__.py"]
    assert f'"{THIS_RELEASE}", 9000' in texts[f"{STORE}/db/upgrade_gate.py"]
    assert f"when '{RELEASE.next_version}' then 9001" in texts[f"{STORE}/db/functions/upgrade/release_schema.sql"]
    assert RELEASE.commit in texts["tests/support/releases.py"]
    _, unreleased, entry = texts["CHANGELOG.md"].split("\n## ")
    assert (unreleased.strip(), RELEASE.commit[:9] in entry) == ("Unreleased", True)
    (migration,) = (name for name in texts if name.startswith(f"{STORE}/migrations/9001_"))
    assert f"require_release('{THIS_RELEASE}'" in texts[migration]


def test_undated_changelog_is_reported(released):
    (released / "CHANGELOG.md").write_text("# Changelog\n\n## Unreleased\n")

    with pytest.raises(ValueError, match="CHANGELOG"):
        started_files(released, RELEASE)
