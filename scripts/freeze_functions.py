"""Copy the SQL functions that the unfrozen migrations name to `migrations/frozen_functions/`.

`make next-version` calls it on a release's code, before any function changes.
"""

from pathlib import Path

from relay.store.db.migrate import migrations
from relay.store.db.migrate.functions import declared_functions, frozen_functions, function_sources


def freeze(directory: Path) -> Path:
    """Write the copy to a new file in `directory`, and return its path."""
    unfrozen = migrations()[max(frozen_functions()) :]
    if not unfrozen:
        raise SystemExit("Every migration is already frozen.")
    sources, declared = function_sources(), {}
    for migration in unfrozen:
        declared.update(declared_functions(migration, sources))
    first, last = unfrozen[0].number, unfrozen[-1].number
    header = f"-- The functions that migrations {first:04} to {last:04} install, as released. Never edit this file.\n"
    path = directory / f"{last:04}.sql"
    path.write_text("\n".join([header, *(declared[name] for name in sorted(declared))]), encoding="utf-8")
    return path
