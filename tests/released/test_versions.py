"""A recorded version is finished, so its chores are done, and a schema change belongs to the next one."""

import pytest

from relay.store.db.migrate import migrations
from tests.released.chores import open_chores
from tests.released.versions import RELEASES, parse_version
from tests.support.releases import IS_IN_DEVELOPMENT, PREVIOUS, ROOT, THIS_RELEASE


def test_recorded_version_gains_no_migration():
    newest = RELEASES[0]
    recorded = (newest / "database/dump.sql").read_text(encoding="utf-8")
    added = [migration.name for migration in migrations() if migration.name not in recorded]
    is_released = parse_version(THIS_RELEASE) <= parse_version(newest.name)
    assert not (is_released and added), (
        f"{newest.name} is released, so it cannot gain {', '.join(added)}. First run `make next-version`."
    )


def test_changelog_names_the_commit_to_install_between_releases():
    entries = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8").split("\n## ")
    assert f"commit {PREVIOUS.commit[:8]}" in entries[2]


def test_release_has_no_open_chore():
    assert IS_IN_DEVELOPMENT or open_chores(ROOT, THIS_RELEASE) == []


FINISHED_FILES = {
    "src/shim.py": "# Remove in 1.3.0.",
    "src/migrations/0001_old.sql": "-- Remove in 1.1.0.",
    "src/relay/store/db/functions/upgrade/gated_features.sql": "return query values ('1.2.0', 'priority', true);",
    "docs/releases/1.2.0.md": "",
    "docs/releases/older.md": "",
    "docs/operations/upgrading.md": "[the steps](../releases/1.2.0.md)",
}


def write_files(root, files):
    for name, text in files.items():
        if text is not None:
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text, encoding="utf-8")


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("src/shim.py", "# Remove in 1.2.0."),
        ("ops/server/install", "# Remove in 1.2.0."),
        ("clients/typescript/src/client.ts", "// Remove in 1.2.0."),
        ("src/relay/store/db/functions/upgrade/gated_features.sql", "return query values ('1.1.0', 'priority', true);"),
        ("docs/releases/1.2.0.md", None),
        ("docs/releases/1.1.0.md", ""),
        ("docs/operations/upgrading.md", "[the steps](../releases/1.1.0.md)"),
    ],
)
def test_open_chore_names_its_file(tmp_path, name, text):
    write_files(tmp_path, FINISHED_FILES | {name: text})
    (chore,) = open_chores(tmp_path, "1.2.0")
    assert name in chore
