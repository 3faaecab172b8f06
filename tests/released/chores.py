"""The work that blocks a release, but no ordinary change. `RELEASING.md` describes it."""

import re

from tests.released.versions import parse_version

SHIM_MARKER = re.compile(r"Remove in (\d+\.\d+\.\d+)")
GATE = re.compile(r"\('(\d+\.\d+\.\d+)',")
GATES = "src/relay/store/db/functions/upgrade/gated_features.sql"
PROCEDURE = "docs/operations/upgrading.md"


def open_chores(root, release):
    """Return an instruction for each thing that must change before `release`."""
    chores = [f"Delete the overdue shims in {path}." for path in files_with_overdue_shims(root, release)]
    gated_releases = set(GATE.findall((root / GATES).read_text(encoding="utf-8")))
    if gated_releases - {release}:
        chores.append(f"Delete the earlier releases' gates in {GATES}.")
    pages = {path.name for path in (root / "docs/releases").glob("[0-9]*.md")}
    own_page = f"{release}.md"
    if own_page not in pages:
        chores.append(f"Write docs/releases/{own_page}.")
    chores += [f"Move the steps of docs/releases/{page} to older.md." for page in sorted(pages - {own_page})]
    if f"releases/{own_page}" not in (root / PROCEDURE).read_text(encoding="utf-8"):
        chores.append(f"Update the versions and links in {PROCEDURE}.")
    return chores


def files_with_overdue_shims(root, release):
    for path in sorted([*(root / "src").rglob("*"), *(root / "ops").rglob("*"), *root.glob("clients/*/src/**/*")]):
        is_code = path.is_file() and path.suffix in (".py", ".sql", ".sh", ".ts", "")
        if is_code and "migrations" not in path.parts:
            ends = SHIM_MARKER.findall(path.read_text(encoding="utf-8"))
            if any(parse_version(end) <= parse_version(release) for end in ends):
                yield path.relative_to(root).as_posix()
