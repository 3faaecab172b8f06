"""Start the version after a release. Run it as `make next-version`, on the released commit.

It names the release in the code and the changelog, freezes the release's functions, adds the migration that fences out
older releases, and sets the development version. The shims and the upgrade page can wait for the next release.
"""

import hashlib
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from relay import __version__
from relay.store.db.upgrade_gate import schema_number
from scripts.freeze_functions import freeze
from scripts.set_version import ROOT, updated_files

STORE = "src/relay/store"
FENCE_MIGRATION = """\
-- Fence out the releases before {release}, and extend the fence to {release}. See db/upgrade_gate.py.
-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release

select require_release('{release}', 'this migration');

-- Running processes have cached plans, which would skip the fence. PostgreSQL discards every cached plan when any
-- operator changes, and that locks no table.
create operator ~!~ (rightarg = integer, function = int4abs);
drop operator ~!~ (none, integer);
"""


@dataclass(frozen=True)
class Release:
    """A released version, with the number of its last migration."""

    version: str
    commit: str
    schema: int

    @property
    def next_version(self) -> str:
        major, minor, _ = self.version.split(".")
        return f"{major}.{int(minor) + 1}.0"


@dataclass(frozen=True)
class Edit:
    """The replacement of a pattern's only match in a file."""

    path: str
    pattern: str
    replacement: str


def naming_edits(release: Release) -> list[Edit]:
    """Return the edits that make `release` the previous release."""
    version, schema, next_version = release.version, release.schema, release.next_version
    escaped = re.escape(version)
    return [
        Edit(
            f"{STORE}/db/functions/upgrade/release_schema.sql",
            rf"when '{escaped}' then \d+",
            f"when '{version}' then {schema}\n        when '{next_version}' then {schema + 1}",
        ),
        Edit(f"{STORE}/db/functions/upgrade/passes_upgrade_fence.sql", rf"'{escaped}'", f"'{next_version}'"),
        Edit(f"{STORE}/db/schema.sql", r"(?<=upgrade_fence values \(release_schema\(')[\d.]+", version),
        Edit(f"{STORE}/db/upgrade_gate.py", r"(?<=PREVIOUS_SCHEMA = ).*", f'"{version}", {schema}'),
        Edit(
            "tests/support/releases.py",
            r"(?=\]\nPREVIOUS = )",
            f'    Release("{version}", "{release.commit}", {schema}),\n',
        ),
        Edit(
            "CHANGELOG.md",
            rf"## {escaped} - .*\n\n",
            rf"## Unreleased\n\n\g<0>This release is commit {release.commit[:9]}.\n",
        ),
    ]


def started_files(root: Path, release: Release) -> dict[str, str]:
    """Return the text of each file that the next version changes or adds. Raise `ValueError` if one does not fit."""
    texts = updated_files(root, f"{release.next_version}.dev0")
    for edit in naming_edits(release):
        text = (root / edit.path).read_text(encoding="utf-8")
        texts[edit.path], count = re.subn(edit.pattern, edit.replacement, text)
        if count != 1:
            raise ValueError(f"Found {count} places in {edit.path} instead of one. Update scripts/start_version.py.")
    name = f"{release.schema + 1:04}_fence_for_{release.version.replace('.', '_')}.sql"
    texts[f"{STORE}/migrations/{name}"] = FENCE_MIGRATION.format(release=release.version)
    return texts


def record_checksum(path: Path, checksums: Path) -> None:
    with checksums.open("a", encoding="utf-8") as file:
        file.write(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n")


def git(*arguments: str) -> str:
    return subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=True).stdout.strip()


def current_release() -> Release:
    """Return the release that is checked out. Raise `ValueError` if its migrations or functions may have changed."""
    if ".dev" in __version__:
        raise ValueError(f"{__version__} is already started. Only a release needs this command.")
    if not (ROOT / "tests/released" / __version__).exists():
        raise ValueError(f"{__version__} is not recorded. First record it, as RELEASING.md describes.")
    if git("status", "--porcelain", STORE):
        raise ValueError(f"{STORE} has uncommitted changes. Run `git stash -u`, this command and `git stash pop`.")
    return Release(__version__, git("rev-parse", "HEAD"), schema_number())


def main() -> None:
    try:
        release = current_release()
        texts = started_files(ROOT, release)
    except ValueError as error:
        sys.exit(str(error))
    migrations = ROOT / STORE / "migrations"
    record_checksum(freeze(migrations / "frozen_functions"), ROOT / "tests/store/db/frozen_functions.sha256")
    for name, text in texts.items():
        (ROOT / name).write_text(text, encoding="utf-8")
    record_checksum(max(migrations.glob("*.sql")), ROOT / "tests/store/db/migrations.sha256")
    print(f"Named commit {release.commit[:9]} as {release.version}, and started {release.next_version}.dev0.")
    print("Commit these changes before you make your own.")


if __name__ == "__main__":
    main()
